/* Heads, signatures, certificates (spec/committees.md, "Heads and certificates").
 *
 *   marked entry applied --> head of each surface due --> withheld (results.h) --> signed, sent
 *   signatures of others, kept unverified --> enough for a majority of one of our own
 *   heads? --> verify as many as are needed --> certificate
 *
 * A signature costs 18 us to make and 49 us to verify, so: one per batch and surface, off the
 * latency path; verified only when somebody waits for a certificate (a reader, a client's step two,
 * the status) and only up to the majority. After a restart old marks are passed over: of the
 * entries that were in the log already only the newest head is signed. The replay has then given
 * the recorded results, so signing it twice is harmless.
 *
 * Of each member the newest signatures per surface are kept (kept.c), whatever it sends. Only
 * heads that we computed ourselves become certificates here.
 *
 * A signature over another commit or state at an index that we know is verified at
 * once. Its signer is dropped, and the members look for evidence (conflicts.c). Once a majority
 * signed the other one, two certificates exist: under trust = "all" this member stops. */
#include "group/certificates/heads.h"

#include "base/planted.h"
#include "collections/history.h"
#include "collections/signatures.h"
#include "group/certificates/certificates.h"
#include "group/certificates/conflicts.h"
#include "group/certificates/kept.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/readers/serve.h"
#include "state/runs.h"

#include <stdio.h>
#include <string.h>

#define SIGN_LATE_NS (2 * MK_MS) /* a leader that is otherwise idle puts signing off so long */
#define LATELY_MARKS 8u          /* a surface without a head in so many is at rest */
#define RECEIPTS_KEPT_MAX (UINT64_C(8) * MK_WIRE_BATCH_MAX)

/* Its signature counts for heads of the present epoch. */
static bool heads_counts(const struct mk_group *g, unsigned member)
{
    return g->members.v[member]->used && g->members.v[member]->in_roster;
}

/* --- conflicts ---------------------------------------------------------------------------- */

static void heads_put_signers(struct mk_group *g, unsigned surface, const struct mk_head *h,
                              struct mk_certificate *ret)
{
    struct mk_peer_signature v[MK_ROSTER_MAX];
    size_t n = 0;

    for (unsigned m = 0; m < g->members.n; m++) {
        struct mk_kept_signature *k = mk_kept_find(g, surface, m, h);

        if (k == NULL || !heads_counts(g, m))
            continue;
        if (!k->verified && mk_head_verify(h, &g->members.v[m]->peer, &k->signature) != 0)
            continue;
        k->verified = true;
        mk_signatures_insert(v, &n, &g->members.v[m]->peer, &k->signature);
    }
    ret->head = *h;
    ret->signatures.v = mk_arena_copy(&g->heads.conflict_mem, v, n * sizeof *v);
    ret->signatures.n = n;
}

static void heads_conflict(struct mk_group *g, unsigned surface, unsigned member,
                           struct mk_kept_signature *theirs, const struct mk_head *ours)
{
    if (mk_head_verify(&theirs->head, &g->members.v[member]->peer, &theirs->signature) != 0) {
        theirs->have = false;
        return;
    }
    theirs->verified = true;
    g->heads.conflicted = true;
    mk_arena_done(&g->heads.conflict_mem);
    heads_put_signers(g, surface, &theirs->head, &g->heads.conflict[0]);
    heads_put_signers(g, surface, ours, &g->heads.conflict[1]);
    mk_signed_both(&g->heads.conflict[0], &g->heads.conflict[1], &g->heads.guilty,
                   &g->heads.conflict_mem);
    if (g->heads.guilty.n > 0)
        mk_conflicts_submit(g, &g->heads.conflict[0], &g->heads.conflict[1]);
    mk_conflicts_suspect(g);
    if (g->heads.conflict[0].signatures.n >= mk_group_quorum(g)) {
        if (!mk_trusted_doubts(g)) /* else the owners need it, to choose a side */
            mk_conflicts_stop(g, "a majority signed another history than this member has");
        return;
    }
    snprintf(g->members.v[member]->detail, MK_REASON_MAX,
             "signed another commit or state at index %llu", (unsigned long long)ours->index);
    g->members.v[member]->lied = true;
    mk_group_wake(g);
}

/* Compares what a member signed with what we computed or committed at that index. */
static void heads_check_conflict(struct mk_group *g, unsigned surface, unsigned member,
                                 struct mk_kept_signature *k)
{
    struct mk_surface_heads *known = &g->heads.surfaces[surface];
    const struct mk_surface *s = mk_state_surface(g->st, surface);
    struct mk_commit c;

    for (uint64_t i = known->first_own; i < known->n_own; i++) {
        const struct mk_head *o = &mk_kept_own(known, i)->head;

        if (o->index == k->head.index && o->epoch == k->head.epoch &&
            (!mk_id_eq(&o->commit, &k->head.commit) || !mk_id_eq(&o->state, &k->head.state))) {
            heads_conflict(g, surface, member, k, o);
            return;
        }
    }
    if (k->head.index == 0 || k->head.index > s->index || k->head.epoch != g->reseat.roster.epoch ||
        mk_surface_commit_at(s, k->head.index, &c) != 0 || mk_id_eq(&c.hash, &k->head.commit) ||
        mk_results_may_differ(g->members.v[member]))
        return;
    heads_conflict(g, surface, member, k,
                   &(struct mk_head){g->deployment, g->reseat.roster.epoch, s->id, c.index, c.hash,
                                     MK_ZERO_ID, mk_state_time_ms(g->st)});
}

/* --- certificates --------------------------------------------------------------------------- */

/* Verifies what is needed; how many good signatures there are, at most the majority. */
static unsigned heads_verify_some(struct mk_group *g, unsigned surface, const struct mk_head *h)
{
    unsigned good = 0, majority = (unsigned)mk_group_quorum(g);

    for (unsigned m = 0; m < g->members.n; m++) {
        struct mk_kept_signature *k = mk_kept_find(g, surface, m, h);

        good += k != NULL && k->verified && heads_counts(g, m);
    }
    for (unsigned m = 0; m < g->members.n && good < majority; m++) {
        struct mk_kept_signature *k = mk_kept_find(g, surface, m, h);

        if (k == NULL || k->verified || !heads_counts(g, m))
            continue;
        k->verified = mk_head_verify(h, &g->members.v[m]->peer, &k->signature) == 0;
        k->have = k->verified;
        good += k->verified;
    }
    return good;
}

static unsigned heads_count(struct mk_group *g, unsigned surface, const struct mk_head *h)
{
    unsigned n = 0;

    for (unsigned m = 0; m < g->members.n; m++)
        n += heads_counts(g, m) && mk_kept_find(g, surface, m, h) != NULL;
    return n;
}

static struct mk_certificate heads_collect(struct mk_group *g, unsigned surface,
                                           const struct mk_head *h,
                                           struct mk_peer_signature room[MK_ROSTER_MAX])
{
    size_t n = 0;

    for (unsigned m = 0; m < g->members.n; m++) {
        struct mk_kept_signature *k = mk_kept_find(g, surface, m, h);

        if (k != NULL && k->verified && heads_counts(g, m))
            mk_signatures_insert(room, &n, &g->members.v[m]->peer, &k->signature);
    }
    MK_ASSERT_RULE(n >= mk_group_quorum(g));
    return (struct mk_certificate){*h, {room, n}};
}

static bool heads_has_quorum(struct mk_group *g, unsigned surface, const struct mk_head *h)
{
    const size_t quorum = mk_group_quorum(g);

    return heads_count(g, surface, h) >= quorum && heads_verify_some(g, surface, h) >= quorum;
}

bool mk_heads_find(struct mk_group *g, unsigned surface, uint64_t index, struct mk_certificate *ret,
                   struct mk_peer_signature room[MK_ROSTER_MAX])
{
    const struct mk_surface_heads *known = &g->heads.surfaces[surface];
    const struct mk_certificate *newest = &known->certificate;

    if (mk_state_draft(g->st) != NULL)
        return false;
    for (uint64_t i = known->n_own; i > known->first_own; i--) {
        const struct mk_head h = mk_kept_own(known, i - 1)->head;

        if (h.index == index && heads_has_quorum(g, surface, &h)) {
            *ret = heads_collect(g, surface, &h, room);
            return true;
        }
    }
    if (!known->has_certificate || newest->head.index != index ||
        newest->head.epoch != g->reseat.roster.epoch)
        return false;
    memcpy(room, newest->signatures.v, newest->signatures.n * sizeof *room);
    *ret = (struct mk_certificate){newest->head, {room, newest->signatures.n}};
    return true;
}

static void heads_certify(struct mk_group *g, unsigned surface, const struct mk_head *h)
{
    struct mk_surface_heads *known = &g->heads.surfaces[surface];

    known->certificate = heads_collect(g, surface, h, known->signatures);
    known->has_certificate = true;
    g->heads.n_certificates++;
    if (h->time_ms > g->heads.certified_ms)
        g->heads.certified_ms = h->time_ms;
    mk_serve_certified(g->serve, surface, &known->certificate);
    MK_GROUP_REPORT(g, MK_EVENT_CERTIFIED, .surface = surface);
    mk_group_changed(g);
}

/* Certifies the newest head up to that index that has a quorum. false: none is newer than the
 * certificate. */
static bool heads_assemble_to(struct mk_group *g, unsigned surface, uint64_t index)
{
    struct mk_surface_heads *known = &g->heads.surfaces[surface];

    for (uint64_t i = known->n_own; i > known->first_own; i--) {
        const struct mk_head h = mk_kept_own(known, i - 1)->head;

        if (known->has_certificate && !mk_head_is_newer(&h, &known->certificate.head)) {
            known->settled_n = mk_max(known->settled_n, i);
            break;
        }
        if (h.index <= index && heads_has_quorum(g, surface, &h)) {
            known->settled_n = mk_max(known->settled_n, i);
            heads_certify(g, surface, &h);
            return true;
        }
    }
    return false;
}

/* The proof of a receipt has a link for each later one, and is one message. */
static bool heads_needs_step(const struct mk_group *g, unsigned surface)
{
    const struct mk_surface_heads *known = &g->heads.surfaces[surface];

    return surface == mk_state_surfaces(g->st)->n && known->interest > 0 &&
           known->has_certificate &&
           mk_state_surface(g->st, surface)->index >
               known->certificate.head.index + MK_WIRE_BATCH_MAX;
}

void mk_heads_assemble(struct mk_group *g, unsigned surface)
{
    struct mk_surface_heads *known = &g->heads.surfaces[surface];

    if (mk_state_draft(g->st) != NULL)
        return; /* nobody could verify it: the chain does not reach this epoch yet */
    known->has_news = false;
    while (heads_needs_step(g, surface) &&
           heads_assemble_to(g, surface, known->certificate.head.index + MK_WIRE_BATCH_MAX))
        continue;
    (void)heads_assemble_to(g, surface, UINT64_MAX);
}

static struct mk_lag heads_lag_of(const struct mk_group *g, const struct mk_surface_heads *known)
{
    if (known->settled_n == known->n_own)
        return (struct mk_lag){0};
    return (struct mk_lag){
        known->n_own - known->settled_n,
        mk_sub_sat(g->seals.sealed_bytes,
                   mk_kept_own(known, mk_max(known->settled_n, known->first_own))->bytes)};
}

/* The rings of a surface at rest lose nothing, and its last head may never get a quorum. */
struct mk_lag mk_heads_lag(const struct mk_group *g)
{
    struct mk_lag most = {0};

    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++) {
        const struct mk_surface_heads *known = &g->heads.surfaces[i];
        const struct mk_lag lag = heads_lag_of(g, known);

        if (lag.marks > 0 &&
            mk_kept_own(known, known->n_own - 1)->mark + LATELY_MARKS > g->heads.n_marks)
            most = (struct mk_lag){mk_max(most.marks, lag.marks), mk_max(most.bytes, lag.bytes)};
    }
    return most;
}

static bool heads_would_slow_ordering(struct mk_group *g, const struct mk_surface_heads *known)
{
    const struct mk_lag lag = heads_lag_of(g, known);

    return (lag.marks >= MK_LAG_UNVERIFIED_MARKS || lag.bytes >= MK_LAG_UNVERIFIED_BYTES) &&
           mk_order_is(g, MK_ORDER_LEADERLESS);
}

bool mk_heads_newest(struct mk_group *g, unsigned surface, struct mk_certificate *ret,
                     struct mk_arena *arena)
{
    const struct mk_surface_heads *known = &g->heads.surfaces[surface];
    size_t quorum = mk_group_quorum(g);

    for (uint64_t i = known->n_own; i > known->first_own; i--) {
        const struct mk_head *h = &mk_kept_own(known, i - 1)->head;
        struct mk_peer_signature v[MK_ROSTER_MAX];
        size_t n = 0;

        if (known->has_certificate && h->index <= known->certificate.head.index)
            break;
        for (unsigned m = 0; m < g->members.n; m++) {
            const struct mk_kept_signature *k = mk_kept_find(g, surface, m, h);

            if (k != NULL && heads_counts(g, m))
                mk_signatures_insert(v, &n, &g->members.v[m]->peer, &k->signature);
        }
        if (n >= quorum) {
            *ret = (struct mk_certificate){*h, {mk_arena_copy(arena, v, n * sizeof *v), n}};
            return true;
        }
    }
    *ret = known->certificate;
    return known->has_certificate;
}

void mk_heads_interest(struct mk_group *g, unsigned surface, int more)
{
    struct mk_surface_heads *known = &g->heads.surfaces[surface];

    known->interest += (unsigned)more;
    MK_ASSERT(more == 1 || more == -1);
    MK_ORDER_NOTIFY(g, more > 0 ? MK_ORDER_WAITER_CAME : MK_ORDER_WAITER_WENT);
    if (more > 0) {
        known->ask = true;
        mk_heads_hurry(g);
    }
    mk_group_wake(g);
}

/* --- signing ---------------------------------------------------------------------------------- */

static void heads_add_signature(struct mk_head_signature *v, size_t *n, const struct mk_head *h,
                                const struct mk_signature *s)
{
    v[*n].head = *h;
    v[*n].signature = *s;
    ++*n;
}

static void heads_send_signatures(struct mk_group *g, struct mk_member *to,
                                  const struct mk_head_signature *v, size_t n)
{
    struct mk_member_message msg = {.tag = mk_member_message_Signatures, .u.signatures = {v, n}};

    if (n == 0)
        return;
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (i == g->members.self || (to != NULL && m != to))
            continue;
        if (to == NULL && mk_order_member_is(m, MK_ORDER_SENDS_SOON))
            mk_member_send_late(m, &msg);
        else
            mk_member_send(m, &msg);
    }
}

static size_t heads_sign_surface(struct mk_group *g, unsigned surface, struct mk_head_signature *v)
{
    struct mk_surface_heads *known = &g->heads.surfaces[surface];
    size_t n = 0;

    known->signed_n = mk_max(known->signed_n, known->first_own);
    for (; known->signed_n < known->n_own; known->signed_n++) {
        const struct mk_head h = mk_kept_own(known, known->signed_n)->head;
        struct mk_signature s;

        MK_ASSERT_RULE(!g->seals.paused);
        mk_head_sign(g->key, &h, &s);
        g->heads.n_signed++;
        mk_kept_add(g, surface, g->members.self, &(struct mk_kept_signature){true, true, h, s});
        known->has_news = true;
        heads_add_signature(v, &n, &h, &s);
        if (MK_PLANTED(SIGNED_TWICE) && g->members.self == 0 && h.index % 16 == 0 && n == 1) {
            struct mk_head other = h;

            other.commit.b[0] ^= 1;
            mk_head_sign(g->key, &other, &s);
            heads_add_signature(v, &n, &other, &s);
        }
    }
    return n;
}

/* Another slice of the log that it started with is about to be applied. */
static bool heads_is_replaying(struct mk_group *g)
{
    uint64_t next = mk_state_index(g->st) + 1;

    return next <= mk_min(g->heads.caught_up, g->order.committed) && mk_order_entry(g, next).exists;
}

static void heads_sign_due(struct mk_timer *t)
{
    struct mk_group *g = mk_container_of(t, struct mk_group, heads.sign_timer);
    struct mk_head_signature v[MK_KEPT_MAX + 1];

    if (!mk_group_may(g, MK_SIGN_HEAD))
        return;
    if (heads_is_replaying(g)) { /* a certificate of this state would show new readers the past */
        mk_timer_start(g->env, t, mk_now(g->env));
        return;
    }
    mk_heads_settle(g);
    if (g->life.state == MK_GROUP_FAILED)
        return; /* a majority signed another one */
    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++) {
        size_t n = heads_sign_surface(g, i, v);

        heads_send_signatures(g, NULL, v, n);
        if (n > 0 && (g->heads.surfaces[i].interest > 0 ||
                      heads_would_slow_ordering(g, &g->heads.surfaces[i])))
            mk_heads_assemble(g, i);
    }
    MK_GROUP_REPORT(g, MK_EVENT_SIGNED);
}

const struct mk_kept_signature *mk_heads_own_covering(struct mk_group *g, unsigned surface,
                                                      uint64_t index)
{
    const struct mk_surface_heads *known = &g->heads.surfaces[surface];
    const struct mk_kept_signature *first = NULL;

    for (uint64_t i = known->signed_n;
         i > known->first_own && mk_kept_own(known, i - 1)->head.index >= index; i--) {
        const struct mk_kept_signature *k =
            mk_kept_find(g, surface, g->members.self, &mk_kept_own(known, i - 1)->head);

        first = k != NULL ? k : first;
    }
    return first;
}

/* It was promoted only when it had all that was committed, and so all that it may have signed. */
static bool heads_was_promoted(const struct mk_group *g)
{
    return g->order.is_open && heads_counts(g, g->members.self) &&
           (g->life.state == MK_GROUP_FOLLOWING || g->life.state == MK_GROUP_LEADING) &&
           mk_state_seat(g->st, mk_net_self(g->net)) == g->found.raft_id &&
           mk_state_index(g->st) >= mk_order_index(g, MK_ORDER_VOTERS_SET);
}

/* A member that came with an empty disk does not know what it signed before: it signs
 * nothing up to the highest index that a majority reports. Once promoted it is one of that
 * majority, which it may be needed for. */
static void heads_try_end_wait(struct mk_group *g)
{
    unsigned reports = 0, others = (unsigned)g->reseat.roster.peers.n, need;
    uint64_t highest = 0;

    if (!g->rejoin.sign_wait)
        return;
    if (mk_trusted_doubts(g))
        return; /* rejoin.c decides */
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i == g->members.self || !heads_counts(g, i) || !m->reported)
            continue;
        reports++;
        if (m->highest_signed > highest)
            highest = m->highest_signed;
    }
    need = (unsigned)mk_group_quorum(g) - heads_was_promoted(g);
    if (heads_counts(g, g->members.self))
        others--;
    if (reports >= mk_min(need, others) && mk_state_index(g->st) > highest)
        mk_rejoin_end(g);
}

static bool heads_may_sign(const struct mk_group *g)
{
    return !g->rejoin.sign_wait && heads_counts(g, g->members.self);
}

/* Released heads that somebody waits for do not wait for the timer. */
static void heads_sign_awaited(struct mk_group *g)
{
    if (!g->heads.sign_timer.armed || g->heads.marked != 0 || !mk_order_is(g, MK_ORDER_MARKS_FAST))
        return;
    mk_timer_stop(&g->heads.sign_timer);
    heads_sign_due(&g->heads.sign_timer);
}

void mk_heads_turn(struct mk_group *g)
{
    heads_sign_awaited(g);
    /* Also without a head to sign: an idle committee that took the trust with most of its members
     * still waiting could never seal again. */
    if (g->heads.marked == 0)
        heads_try_end_wait(g);
    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++) {
        if (g->heads.surfaces[i].has_news && heads_would_slow_ordering(g, &g->heads.surfaces[i]))
            mk_heads_assemble(g, i);
        if (!g->heads.surfaces[i].ask)
            continue;
        g->heads.surfaces[i].ask = false;
        mk_heads_assemble(g, i);
        if (g->heads.surfaces[i].has_certificate) /* for a reader who came after it */
            mk_serve_certified(g->serve, i, &g->heads.surfaces[i].certificate);
        else if (g->heads.caught_up > 0) /* after restarts, only the next Advance may sign it */
            mk_time_want(g);
    }
}

/* old: those before it are not signed any more. */
static void heads_add_own(struct mk_group *g, unsigned surface, const struct mk_head *h, bool old)
{
    struct mk_surface_heads *known = &g->heads.surfaces[surface];

    if (old)
        known->signed_n = known->settled_n = known->n_own;
    mk_kept_add_own(g, surface, &(struct mk_own_head){*h, g->heads.n_marks, g->seals.sealed_bytes});
    known->has_news = true;
    for (unsigned m = 0; m < g->members.n; m++) {
        struct mk_kept_signature *ring = mk_kept_ring(g, surface, m);

        for (struct mk_kept_signature *k = ring; k < ring + known->room; k++)
            if (k->have && k->head.index == h->index)
                heads_check_conflict(g, surface, m, k);
    }
}

void mk_heads_release(struct mk_group *g, unsigned surface, const struct mk_head *h, uint64_t index)
{
    MK_ASSERT_RULE(index <= g->results.durable && !mk_state_in_doubt(g->st));
    MK_ASSERT_RULE(!mk_state_tolerates_liars(g->st) ||
                   (index <= g->seals.durable && !g->rejoin.sign_wait));
    g->heads.n_marks += index != g->heads.mark_index;
    g->heads.mark_index = index;
    heads_add_own(g, surface, h, index <= g->heads.caught_up);
    mk_timer_start(g->env, &g->heads.sign_timer, mk_now(g->env));
}

/* The heads of the last mark: computed before the state moves on, but not before those
 * who wait for the entries of its batch are answered. */
void mk_heads_settle(struct mk_group *g)
{
    uint64_t surfaces = g->heads.marked;
    bool old;

    if (surfaces == 0)
        return;
    g->heads.marked = 0;
    if (mk_state_index(g->st) > g->heads.caught_up)
        heads_try_end_wait(g);
    old = mk_state_index(g->st) <= g->heads.caught_up || !heads_may_sign(g);
    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++) {
        struct mk_head h;

        if ((surfaces >> i & 1) == 0)
            continue;
        mk_state_head(g->st, i, &h);
        if (MK_PLANTED(FORGED_HEAD) && h.index % 8 == 0)
            h.state.b[0] ^= 1;
        mk_serve_marked(g->serve, i);
        if (mk_state_tolerates_liars(g->st) || !g->rejoin.sign_wait || !mk_trusted_doubts(g))
            mk_withheld_add(g, i, &h);
    }
    if (!old)
        g->heads.highest_signed = mk_state_index(g->st);
}

/* A leader that has answered waits for its clients' next commands, and signs while those are on
 * their way to the disks; unless somebody waits for a certificate. */
static bool heads_may_sign_late(struct mk_group *g, uint64_t surfaces)
{
    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++)
        if ((surfaces >> i & 1) != 0 && g->heads.surfaces[i].interest > 0)
            return false;
    return mk_order_is_hub(g);
}

/* A writer that waits here needs every receipt from its own up to the next certificate. */
static void heads_keep_receipts(struct mk_group *g)
{
    const unsigned receipts = mk_state_surfaces(g->st)->n;
    const struct mk_surface_heads *known = &g->heads.surfaces[receipts];
    const struct mk_surface *s = mk_state_surface(g->st, receipts);
    const uint64_t open = mk_sub_sat(s->index, known->certificate.head.index);

    mk_history_keep(s->history,
                    known->interest > 0 ? mk_min(open + MK_WIRE_BATCH_MAX / 4, RECEIPTS_KEPT_MAX)
                                        : 0,
                    0, 0, NULL);
}

void mk_heads_marked(struct mk_group *g, uint64_t surfaces)
{
    MK_ASSERT(g->heads.marked == 0);
    if (mk_state_tolerates_liars(g->st))
        heads_keep_receipts(g);
    g->heads.marked = surfaces;
    g->heads.sign_timer.cb = heads_sign_due;
    if (!g->heads.sign_timer.armed)
        mk_timer_start(g->env, &g->heads.sign_timer,
                       mk_now(g->env) + (heads_may_sign_late(g, surfaces) ? SIGN_LATE_NS : 0));
}

void mk_heads_hurry(struct mk_group *g)
{
    if (g->heads.sign_timer.armed)
        mk_timer_start(g->env, &g->heads.sign_timer, mk_now(g->env));
}

void mk_heads_greet(struct mk_group *g, struct mk_member *m)
{
    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++) {
        struct mk_surface_heads *known = &g->heads.surfaces[i];
        struct mk_head_signature v[1];
        struct mk_kept_signature *k;
        size_t n = 0;

        if (known->signed_n <= known->first_own)
            continue;
        k = mk_kept_find(g, i, g->members.self, &mk_kept_own(known, known->signed_n - 1)->head);
        if (k == NULL)
            continue;
        heads_add_signature(v, &n, &k->head, &k->signature);
        heads_send_signatures(g, m, v, n);
    }
}

/* Heads of before the snapshot are of no use: what is signed next comes after it. They may be of
 * an epoch before the snapshot's, whose signatures the present roster must not count. */
void mk_heads_replaced(struct mk_group *g)
{
    g->heads.marked = 0;
    mk_results_replaced(g);
    mk_heads_epoch(g);
    mk_heads_start_after(g, mk_state_index(g->st));
}

/* A certificate that is ahead of the state has no use until the next one. */
void mk_heads_rewound(struct mk_group *g, uint64_t index)
{
    mk_heads_replaced(g);
    mk_heads_start_after(g, index);
    for (unsigned i = 0; i <= mk_state_surfaces(g->st)->n; i++)
        g->heads.surfaces[i].has_certificate = false;
}

void mk_heads_start_after(struct mk_group *g, uint64_t index)
{
    g->heads.caught_up = index;
    mk_overdue_forget(g);
}

/* What was signed of the new epoch by members that applied its beginning before us stays. */
void mk_heads_epoch(struct mk_group *g)
{
    mk_withheld_clear(g);
    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++) {
        struct mk_surface_heads *known = &g->heads.surfaces[i];

        known->first_own = known->n_own = known->signed_n = known->settled_n = 0;
        for (unsigned m = 0; m < g->members.n; m++)
            for (unsigned k = 0; k < known->room; k++)
                if (mk_kept_ring(g, i, m)[k].head.epoch < g->reseat.roster.epoch)
                    mk_kept_ring(g, i, m)[k].have = false;
    }
}

void mk_heads_ask_all(struct mk_group *g)
{
    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++)
        g->heads.surfaces[i].ask = g->heads.surfaces[i].ask || g->heads.surfaces[i].interest > 0;
    mk_group_wake(g);
}

/* --- receiving ------------------------------------------------------------------------------- */

int mk_heads_surface(const struct mk_group *g, const struct mk_id *id)
{
    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++)
        if (mk_id_eq(&mk_state_surface(g->st, i)->id, id))
            return (int)i;
    return -1;
}

static int heads_surface_of(struct mk_group *g, const struct mk_head *h)
{
    if (!mk_id_eq(&h->deployment, &g->deployment) || h->epoch < g->reseat.roster.epoch ||
        h->epoch > g->reseat.roster.epoch + 1)
        return -1;
    return mk_heads_surface(g, &h->surface);
}

void mk_heads_received(struct mk_group *g, struct mk_member *m,
                       const struct mk_head_signatures *signatures)
{
    for (size_t i = 0; i < signatures->n; i++) {
        const struct mk_head_signature *s = &signatures->v[i];
        int surface = heads_surface_of(g, &s->head);
        struct mk_kept_signature *k;

        if (surface < 0)
            continue;
        mk_kept_add(g, (unsigned)surface, m->i,
                    &(struct mk_kept_signature){true, false, s->head, s->signature});
        k = mk_kept_find(g, (unsigned)surface, m->i, &s->head);
        if (k != NULL && !k->verified && s->head.epoch == g->reseat.roster.epoch)
            heads_check_conflict(g, (unsigned)surface, m->i, k);
        g->heads.surfaces[surface].has_news = true;
        if (g->heads.surfaces[surface].interest > 0) {
            g->heads.surfaces[surface].ask = true;
            mk_group_wake(g);
        } else if (heads_would_slow_ordering(g, &g->heads.surfaces[surface])) {
            mk_group_wake(g);
        }
    }
}

/* --- open, close ----------------------------------------------------------------------------- */

void mk_heads_open(struct mk_group *g)
{
    g->heads.surfaces = mk_alloc((mk_state_surfaces(g->st)->n + 1) * sizeof *g->heads.surfaces);
    mk_kept_open(g);
}

void mk_heads_close(struct mk_group *g)
{
    mk_timer_stop(&g->heads.sign_timer);
    mk_kept_close(g);
    mk_free(g->heads.surfaces);
    mk_arena_done(&g->heads.conflict_mem);
}

int mk_group_certificate(const struct mk_group *g, const struct mk_id *surface,
                         const struct mk_certificate **ret)
{
    struct mk_group *mine = (struct mk_group *)g; /* assembling is only a cache being filled */
    const struct mk_surfaces *s = mk_state_surfaces(mine->st);

    for (unsigned i = 0; i < s->n; i++) {
        if (!mk_id_eq(&s->v[i].id, surface))
            continue;
        mk_heads_assemble(mine, i);
        if (!g->heads.surfaces[i].has_certificate)
            return MK_ENOTFOUND;
        *ret = &g->heads.surfaces[i].certificate;
        return 0;
    }
    return MK_ENOTFOUND;
}

bool mk_group_conflict(const struct mk_group *g, const struct mk_certificate **a,
                       const struct mk_certificate **b, struct mk_peers *ret_guilty)
{
    if (!g->heads.conflicted)
        return false;
    *a = &g->heads.conflict[0];
    *b = &g->heads.conflict[1];
    *ret_guilty = g->heads.guilty;
    return true;
}
