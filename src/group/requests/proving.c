/* proving.c - step two of a client's command (exec.c): the proof that it is certified.
 *
 * It waits until the certificate of each surface that the command committed to
 * covers its commits; the proof is that certificate and the payload hashes between. A
 * refusal, and a command without a commit, has nothing to prove and ends with step one.
 * A proof covers every commit up to its certificate, so a client's later commands share it.
 *
 * A signed command always has its receipt to prove. One proof covers all receipts up to the
 * certificate, so the answers that follow it need none of their own. A receipt also vouches for the
 * command's commits, so a surface's certificate is sent once, and without the hashes between. */
#include "group/certificates/heads.h"
#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/requests/exec.h"
#include "group/requests/pending.h"
#include "group/requests/proving.h"
#include "group/signed.h"
#include "state/carry.h"
#include "state/retirement.h"
#include "state/writes.h"

#include <internal/cause.h>

#include <string.h>

#define QUICK_NS (MK_SAY_NS / 2) /* from a request to its commit */
#define TIME_NEAR_MS 60000u      /* well within the life of a signed command */
#define PROOFS_MAX (900u << 10)  /* bytes of the proofs of one answer */
#define PIECES_MAX (MK_OUTBOX_MAX - MK_NET_MESSAGE_MAX) /* of links that are sent in pieces */

/* Answers that are sent together, and so under the same certificates. The proofs of one surface
 * then end alike, and are cut from one list. */
struct proving_round {
    struct mk_group *g;
    uint64_t number;
    struct mk_buf links[MK_SURFACES_MAX]; /* of the last commits up to the certificate */
};

static void proving_round_begin(struct proving_round *r, struct mk_group *g)
{
    *r = (struct proving_round){g, ++g->proving.rounds};
}

static void proving_round_end(struct proving_round *r)
{
    for (unsigned i = 0; i < mk_state_n_signed(r->g->st); i++)
        mk_buf_done(&r->links[i]);
}

static unsigned proving_receipts(const struct mk_group *g)
{
    return mk_state_surfaces(g->st)->n;
}

/* 0: nothing is certified. */
static uint64_t proving_receipts_certified(const struct mk_group *g)
{
    const struct mk_surface_heads *heads = &g->heads.surfaces[proving_receipts(g)];

    return heads->has_certificate ? heads->certificate.head.index : 0;
}

/* The surfaces that a proving waiter waits for, as bits. */
static uint64_t proving_surfaces_of(struct mk_group *g, const struct mk_waiter *w,
                                    const struct mk_outcome *o)
{
    uint64_t bits = w->is_signed ? 1ull << proving_receipts(g) : 0;

    for (size_t i = 0; i < o->commits.n; i++) {
        int n = mk_heads_surface(g, &o->commits.v[i].surface);

        if (n >= 0)
            bits |= 1ull << n;
    }
    return bits;
}

static void proving_interest(struct mk_group *g, uint64_t bits, int more)
{
    for (unsigned i = 0; i < MK_SURFACES_MAX; i++)
        if ((bits >> i & 1) != 0)
            mk_heads_interest(g, i, more);
}

static bool proving_covered(const struct mk_group *g, const struct mk_waiter *w,
                            const struct mk_outcome *o)
{
    if (w->is_signed && proving_receipts_certified(g) < w->receipt)
        return false;
    for (size_t i = 0; i < o->commits.n; i++) {
        int n = mk_heads_surface(g, &o->commits.v[i].surface);

        if (n < 0 || !g->heads.surfaces[n].has_certificate ||
            g->heads.surfaces[n].certificate.head.index < o->commits.v[i].index)
            return false;
    }
    return true;
}

/* A commit that is not retained has zeros. */
static void proving_put_links(const struct mk_surface *s, uint64_t after, uint64_t last,
                              struct mk_buf *out)
{
    for (uint64_t i = after + 1; i <= last; i++) {
        struct mk_commit commit;
        struct mk_id payload = {{0}}, digest = {{0}};

        if (mk_surface_commit_at(s, i, &commit) == 0) {
            payload = mk_commit_payload_hash(&commit);
            digest = commit.digest;
        }
        mk_buf_put(out, digest.b, sizeof digest.b);
        mk_buf_put(out, payload.b, sizeof payload.b);
    }
}

static void proving_put_proof(struct proving_round *r, const struct mk_commit_ref *ref,
                              struct mk_buf *out)
{
    unsigned n = (unsigned)mk_heads_surface(r->g, &ref->surface);
    const struct mk_certificate *c = &r->g->heads.surfaces[n].certificate;
    const size_t bytes = (c->head.index - ref->index) * sizeof(struct mk_chain_link);
    struct mk_buf *links = &r->links[n];

    MK_ASSERT(ref->index <= c->head.index);
    if (links->n < bytes) {
        mk_buf_clear(links);
        proving_put_links(mk_state_surface(r->g->st, n), ref->index, c->head.index, links);
    }
    mk_encode(out, &mk_commit_ref_type, ref);
    mk_encode(out, &mk_certificate_type, c);
    mk_put_varint(out, c->head.index - ref->index);
    if (bytes > 0)
        mk_buf_put(out, links->p + links->n - bytes, bytes);
}

static void proving_send_proof(struct proving_round *r, const struct mk_waiter *w,
                               const struct mk_commit_ref *ref)
{
    struct mk_buf outcome = {0}, proof = {0};

    mk_outcome_plain(&outcome, 0, "");
    mk_put_varint(&proof, 1);
    proving_put_proof(r, ref, &proof);
    mk_exec_send_answer(w->client, w->id, MK_EXEC_STEP_PROOF, mk_buf_bytes(&outcome),
                        mk_buf_bytes(&proof));
    mk_buf_done(&outcome);
    mk_buf_done(&proof);
}

/* The proof of the commit before the receipt has it as its first link. false: it is not retained.
 */
static bool proving_send_receipts(struct proving_round *r, const struct mk_waiter *w)
{
    const struct mk_group *g = r->g;
    const struct mk_surface *s = mk_state_surface(g->st, proving_receipts(g));
    struct mk_commit_ref before = {.surface = s->id, .index = w->receipt - 1};
    struct mk_exec_conv *x = w->client;

    if (w->receipt > x->proven_after && w->receipt <= x->proven_to)
        return true;
    if (mk_surface_hash_at(s, before.index, &before.commit) != 0 ||
        proving_receipts_certified(g) - before.index > MK_WIRE_BATCH_MAX)
        return false;
    proving_send_proof(r, w, &before);
    x->proven_after = before.index;
    x->proven_to = proving_receipts_certified(g);
    return true;
}

static void proving_answer_signed(struct proving_round *r, const struct mk_waiter *w,
                                  const struct mk_outcome *o)
{
    const struct mk_group *g = r->g;

    if (!proving_send_receipts(r, w)) {
        mk_exec_error(w->client, w->id, MK_EXEC_STEP_TURNED_AWAY, MK_ETIMEDOUT,
                      "its receipt is not retained any more");
        return;
    }
    for (size_t i = 0; i < o->commits.n; i++) {
        int n = mk_heads_surface(g, &o->commits.v[i].surface);
        const struct mk_head *h = &g->heads.surfaces[n].certificate.head;

        if (o->commits.v[i].index < w->client->unshown[n])
            continue;
        proving_send_proof(r, w, &(struct mk_commit_ref){h->surface, h->index, h->commit});
        w->client->unshown[n] = h->index + 1;
    }
    mk_exec_plain(w->client, w->id, 2, mk_buf_bytes(&w->outcome));
}

static bool proving_is_shared(const struct proving_round *r, const struct mk_exec_conv *x,
                              const struct mk_outcome *o)
{
    bool shared = x->shared_round == r->number;

    for (size_t i = 0; i < o->commits.n && shared; i++)
        shared =
            o->commits.v[i].index >= x->shared[mk_heads_surface(r->g, &o->commits.v[i].surface)];
    return shared;
}

/* The proofs of this outcome go to the client, which keeps what they cover if they are complete. */
static void proving_share(const struct proving_round *r, struct mk_exec_conv *x,
                          const struct mk_outcome *o)
{
    memset(x->shared, 0xff, sizeof x->shared);
    for (size_t i = 0; i < o->commits.n; i++) {
        const struct mk_commit_ref *ref = &o->commits.v[i];
        unsigned n = (unsigned)mk_heads_surface(r->g, &ref->surface);

        if (ref->index < mk_surface_oldest(mk_state_surface(r->g->st, n)))
            return;
        x->shared[n] = mk_min(x->shared[n], ref->index);
    }
    x->shared_round = r->number;
}

/* The bytes of links in an answer with one proof for each commit; SIZE_MAX if a proof has too many
 * links, or needs those of a surface that has been closed since. */
static size_t proving_links_bytes(const struct mk_group *g, const struct mk_outcome *o)
{
    size_t bytes = 0;

    for (size_t i = 0; i < o->commits.n; i++) {
        const struct mk_commit_ref *ref = &o->commits.v[i];
        const unsigned surface = (unsigned)mk_heads_surface(g, &ref->surface);
        const uint64_t n = g->heads.surfaces[surface].certificate.head.index - ref->index;

        if (n > MK_WIRE_BATCH_MAX || (n > 0 && mk_state_surface(g->st, surface)->closed.is))
            return SIZE_MAX;
        bytes += n * sizeof(struct mk_chain_link);
    }
    return bytes;
}

static void proving_send_piece(struct mk_exec_conv *x, const struct mk_surface *s,
                               const struct mk_certificate *c, struct mk_commit_ref *io_at)
{
    const uint64_t n = mk_min(c->head.index - io_at->index, MK_WIRE_BATCH_MAX);
    struct mk_buf outcome = {0}, proof = {0};

    mk_outcome_plain(&outcome, 0, "");
    mk_put_varint(&proof, 1);
    mk_encode(&proof, &mk_commit_ref_type, io_at);
    mk_encode(&proof, &mk_certificate_type, c);
    mk_put_varint(&proof, n);
    proving_put_links(s, io_at->index, io_at->index + n, &proof);
    mk_exec_send_answer(x, 0, MK_EXEC_STEP_PIECE, mk_buf_bytes(&outcome), mk_buf_bytes(&proof));
    io_at->index += n;
    mk_surface_hash_at(s, io_at->index, &io_at->commit);
    mk_buf_done(&outcome);
    mk_buf_done(&proof);
}

/* One chain of links for each surface. Nothing is sent if a link is no longer retained, or if the
 * conversation could not hold them all. */
static void proving_send_pieces(struct mk_group *g, struct mk_exec_conv *x,
                                const struct mk_outcome *o)
{
    const struct mk_commit_ref *first[MK_SURFACES_MAX] = {0};
    uint64_t bytes = x->out.held.n - x->out.at;

    for (size_t i = 0; i < o->commits.n; i++) {
        const struct mk_commit_ref *ref = &o->commits.v[i];
        const unsigned n = (unsigned)mk_heads_surface(g, &ref->surface);

        if (first[n] != NULL)
            continue;
        first[n] = ref;
        bytes += (g->heads.surfaces[n].certificate.head.index - ref->index) *
                 sizeof(struct mk_chain_link);
        if (ref->index + 1 < mk_surface_oldest(mk_state_surface(g->st, n)) || bytes > PIECES_MAX ||
            mk_state_surface(g->st, n)->closed.is)
            return;
    }
    for (unsigned n = 0; n < MK_SURFACES_MAX; n++) {
        struct mk_commit_ref at;

        if (first[n] == NULL)
            continue;
        at = *first[n];
        do
            proving_send_piece(x, mk_state_surface(g->st, n), &g->heads.surfaces[n].certificate,
                               &at);
        while (at.index < g->heads.surfaces[n].certificate.head.index);
    }
}

static void proving_answer_unsigned(struct proving_round *r, const struct mk_waiter *w,
                                    const struct mk_outcome *o)
{
    struct mk_exec_conv *x = w->client;
    struct mk_buf proofs = {0};
    bool fits;

    if (proving_is_shared(r, x, o)) {
        mk_exec_plain(x, w->id, MK_EXEC_STEP_SHARED, mk_buf_bytes(&w->outcome));
        return;
    }
    x->shared_round = 0;
    mk_put_varint(&proofs, o->commits.n);
    fits = proving_links_bytes(r->g, o) <= PROOFS_MAX;
    for (size_t i = 0; i < o->commits.n && fits; i++) {
        proving_put_proof(r, &o->commits.v[i], &proofs);
        fits = proofs.n <= PROOFS_MAX;
    }
    if (!fits) {
        mk_buf_clear(&proofs);
        proving_send_pieces(r->g, x, o);
    } else if (x->conv != NULL) {
        proving_share(r, x, o);
    }
    mk_exec_send_answer(x, w->id, 2, mk_buf_bytes(&w->outcome), mk_buf_bytes(&proofs));
    mk_buf_done(&proofs);
}

/* The oldest head that tells the writer enough: either that its clock is not far ahead, or what the
 * time is. A writer whose clock is right does not wait for a committee that rested a short while.
 */
static uint64_t proving_least_time_ms(struct mk_group *g, uint64_t wall_ms)
{
    const uint64_t continued_ms = mk_sub_sat(mk_time_continued_ms(g), TIME_NEAR_MS);

    if (wall_ms < continued_ms)
        return continued_ms;
    return mk_min(mk_sub_sat(mk_time_reading_ms(g), TIME_NEAR_MS),
                  mk_sub_sat(wall_ms, MK_WRITE_CLOCK_AHEAD_MS - TIME_NEAR_MS / 2));
}

static void proving_send_time(struct mk_exec_conv *x, uint64_t id, const struct mk_head *h)
{
    struct proving_round r;

    mk_exec_send_chain(x, id);
    proving_round_begin(&r, x->g);
    proving_send_proof(&r, &(struct mk_waiter){.client = x, .id = id},
                       &(struct mk_commit_ref){h->surface, h->index, h->commit});
    proving_round_end(&r);
    x->proven_after = x->proven_to = 0; /* a client keeps only the last proof's receipts */
    mk_exec_error(x, id, MK_EXEC_STEP_TIME, 0, MK_TIME_PROVEN);
}

void mk_proving_time(struct mk_exec_conv *x, const struct mk_exec_time *request)
{
    struct mk_group *g = x->g;
    const struct mk_surface_heads *heads;
    struct mk_fault why;

    /* A client that never sends its command here knows that only the successor can apply it. */
    if (mk_carry_has_successor(g)) {
        mk_fault(&why, 0, MK_CARRY_RULE);
        mk_fault_set_carried(&why);
        mk_exec_fault(x, request->id, MK_EXEC_STEP_TIME, MK_ERETIRED, &why);
        return;
    }
    if (!mk_state_tolerates_liars(g->st) || mk_state_retired(g->st)) {
        mk_exec_error(x, request->id, MK_EXEC_STEP_TIME, 0, "");
        return;
    }
    /* A command that is never signed needs no cancellation (reader/refusals.c). */
    if (!x->may_write) {
        const int rv = mk_exec_refusal(x, &why);

        mk_exec_fault(x, request->id, MK_EXEC_STEP_TIME, rv, &why);
        return;
    }
    mk_admit_ready(g, x, &why); /* a write follows, so its admission can be on its way meanwhile */
    mk_heads_assemble(g, proving_receipts(g));
    heads = &g->heads.surfaces[proving_receipts(g)];
    if (heads->has_certificate &&
        heads->certificate.head.time_ms >= proving_least_time_ms(g, request->wall_ms)) {
        proving_send_time(x, request->id, &heads->certificate.head);
    } else if (request->wall_ms < mk_sub_sat(mk_time_continued_ms(g), TIME_NEAR_MS)) {
        mk_time_want(g);
        mk_fault(&why, 0,
                 "the committee's time is ahead of this host's clock, and not certified yet");
        mk_exec_fault(x, request->id, MK_EXEC_STEP_TIME, MK_ETIMEDOUT, &why);
    } else {
        mk_time_holds_write(g);
        mk_fault(&why, 0, "%s", mk_signed_why_held(g));
        mk_exec_fault(x, request->id, MK_EXEC_STEP_TIME, MK_ETIMEDOUT, &why);
    }
}

void mk_proving_stop(struct mk_group *g, struct mk_waiter *w)
{
    proving_interest(g, w->surfaces, -1);
    w->surfaces = 0;
    g->proving.n--;
}

static void proving_answer(struct proving_round *r, struct mk_waiter *w, const struct mk_outcome *o)
{
    mk_exec_send_chain(w->client, w->id);
    if (w->is_signed)
        proving_answer_signed(r, w, o);
    else
        proving_answer_unsigned(r, w, o);
    mk_proving_stop(r->g, w);
    mk_exec_waiter_done(w);
}

static void proving_try(struct proving_round *r, struct mk_waiter *w)
{
    struct mk_arena arena = {0};
    struct mk_outcome o;

    MK_ASSERT(mk_decode(&o, &mk_outcome_type, mk_buf_bytes(&w->outcome), &arena, NULL) == 0);
    if (proving_covered(r->g, w, &o))
        proving_answer(r, w, &o);
    mk_arena_done(&arena);
}

void mk_proving_certified(struct mk_group *g, unsigned surface)
{
    struct proving_round r;

    proving_round_begin(&r, g);
    mk_list_each_of (struct mk_waiter, w, &g->proving.waiters, node) {
        if ((w->surfaces >> surface & 1) != 0)
            proving_try(&r, w);
    }
    proving_round_end(&r);
}

/* To a client that waits for step two it only shows progress, so a quick answer goes without it. */
static void proving_send_step_one(struct mk_waiter *w)
{
    if (w->owes_step_one)
        mk_exec_plain(w->client, w->id, 1, mk_buf_bytes(&w->outcome));
    w->owes_step_one = false;
}

void mk_proving_start(struct mk_group *g, struct mk_waiter *w, const struct mk_outcome *o,
                      struct mk_bytes outcome)
{
    struct proving_round r;

    mk_buf_put(&w->outcome, outcome.p, outcome.n);
    w->surfaces = proving_surfaces_of(g, w, o);
    mk_list_add_tail(&g->proving.waiters, &w->node);
    w->owes_step_one = true;
    if (mk_now(g->env) >= w->since_ns + QUICK_NS)
        proving_send_step_one(w);
    w->since_ns = mk_now(g->env);
    if (g->proving.n++ == 0)
        g->proving.say_ns = w->since_ns + MK_SAY_NS;
    proving_interest(g, w->surfaces, 1);
    if (!proving_covered(g, w, o)) {
        mk_group_wake(g);
        return;
    }
    proving_round_begin(&r, g);
    proving_answer(&r, w, o);
    proving_round_end(&r);
}

/* Only while the paths explain it: after that, silence sends the client to the next member. That
 * would log a signed command again and wait as long, if the cause is a slow disk. So its client is
 * left to its own limit, which grows with each member that it has tried. */
void mk_proving_say(struct mk_group *g)
{
    uint64_t now = mk_now(g->env);

    if (g->proving.n == 0 || now < g->proving.say_ns)
        return;
    g->proving.say_ns = now + MK_SAY_NS;
    mk_list_each_of (struct mk_waiter, w, &g->proving.waiters, node) {
        proving_send_step_one(w);
        if (w->is_signed || mk_exec_in_time(g, w->since_ns))
            mk_exec_say(w->client, w->id, 0, "waiting for the members' signatures", true);
    }
}

uint64_t mk_proving_deadline(const struct mk_group *g)
{
    return g->proving.n > 0 ? g->proving.say_ns : UINT64_MAX;
}

void mk_proving_init(struct mk_group *g)
{
    mk_list_init(&g->proving.waiters);
}
