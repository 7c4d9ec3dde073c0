/* evidence.c - keeps certificates until they are compared (spec/simplex.md, "Evidence").
 *
 * In a fork, two honest members hold conflicting certificates of one view. They may meet only after
 * both logs were cut. So each member stores its certificates as facts, asks every other member for
 * those of the same views, and reuses a fact only after all have answered. A conflict goes to
 * certificates/conflicts.c, which verifies it, writes it to a file and passes it on.
 *
 * A member may never answer. So each one holds back only its share of the room, for the first
 * certificates after its last answer. One more share is for the newest. */
#include "collections/signatures.h"
#include "group/certificates/conflicts.h"
#include "group/core/core.h"
#include "group/simplex/driver_int.h"

#include <string.h>

#define FACT_COMPARED "compared" /* pc(Seq(Compared)) */

#define EVIDENCE_ASK_EVERY 32u /* certificates */
#define EVIDENCE_BATCH 64u     /* an answer ends with the view that reaches this many */

struct evidence_kept {
    struct mk_sx_position at;
    struct mk_simplex_statement says;
    unsigned fact;
    struct mk_id origin; /* a recovery uses the lost views again */
};

struct mk_sx_evidence {
    struct evidence_kept *v; /* by position; their facts are 0 to n - 1 */
    size_t n;
    struct mk_sx_compared compared[MK_ROSTER_MAX]; /* by place on the roster */
    bool compared_is_stored;
    unsigned unasked; /* certificates since all members were asked */
};

static bool evidence_is_before(struct mk_sx_position a, struct mk_sx_position b)
{
    return a.epoch != b.epoch ? a.epoch < b.epoch : a.view < b.view;
}

static struct mk_sx_position evidence_position(const struct mk_statement *s)
{
    return (struct mk_sx_position){s->u.votes.epoch, s->u.votes.says.block.view};
}

static struct mk_sx_position evidence_tip(const struct mk_sx *x)
{
    return (struct mk_sx_position){x->current->roster.epoch, x->current->tip.view};
}

/* --- what is kept ----------------------------------------------------------------------------- */

static size_t evidence_count_up_to(const struct mk_sx_evidence *e, struct mk_sx_position at)
{
    size_t n = e->n;

    while (n > 0 && evidence_is_before(at, e->v[n - 1].at))
        n--;
    return n;
}

static void evidence_insert(struct mk_sx_evidence *e, const struct mk_statement *s, unsigned fact)
{
    const size_t i = evidence_count_up_to(e, evidence_position(s));

    MK_ASSERT(e->n < MK_TESTIMONY_VOTES_MAX);
    e->v = mk_realloc(e->v, (e->n + 1) * sizeof *e->v);
    memmove(e->v + i + 1, e->v + i, (e->n++ - i) * sizeof *e->v);
    e->v[i] =
        (struct evidence_kept){evidence_position(s), s->u.votes.says, fact, s->u.votes.origin};
}

/* Returns its fact. */
static unsigned evidence_remove(struct mk_sx_evidence *e, size_t i)
{
    const unsigned fact = e->v[i].fact;

    memmove(e->v + i, e->v + i + 1, (--e->n - i) * sizeof *e->v);
    return fact;
}

static struct mk_sx_evidence *evidence_of(struct mk_sx *x)
{
    struct mk_sx_comparisons stored;
    struct mk_arena arena = {0};
    struct mk_statement s;
    struct mk_bytes pc;

    if (x->evidence != NULL)
        return x->evidence;
    x->evidence = mk_alloc(sizeof *x->evidence);
    for (unsigned fact = 0; mk_testimony_get_votes(x->g->disk, &s, fact, &arena); fact++)
        evidence_insert(x->evidence, &s, fact);
    if (mk_store_get(x->g->disk, &pc, FACT_COMPARED) == 0 &&
        mk_decode(&stored, &mk_sx_comparisons_type, pc, &arena, NULL) == 0)
        for (size_t i = 0; i < stored.n; i++)
            x->evidence->compared[i] = stored.v[i];
    mk_arena_done(&arena);
    return x->evidence;
}

void mk_sx_evidence_close(struct mk_sx *x)
{
    if (x->evidence != NULL)
        mk_free(x->evidence->v);
    mk_free(x->evidence);
    x->evidence = NULL;
}

/* Up to where that peer's certificates are compared. NULL: it is no other member of the roster.
 * One that has a new place there starts over. */
static struct mk_sx_position *evidence_compared(struct mk_sx *x, const struct mk_peer *peer)
{
    for (size_t i = 0; x->current != NULL && i < x->current->roster.peers.n; i++) {
        struct mk_sx_compared *c = &evidence_of(x)->compared[i];

        if (!mk_peer_eq(&x->current->peers[i], peer) || mk_peer_eq(peer, mk_net_self(x->g->net)))
            continue;
        if (!mk_peer_eq(&c->member, peer))
            *c = (struct mk_sx_compared){*peer};
        return &c->up_to;
    }
    return NULL;
}

/* That of the oldest certificate which no member holds back, or else a new one. */
static unsigned evidence_take_fact(struct mk_sx *x)
{
    struct mk_sx_evidence *e = x->evidence;
    const size_t n = x->current->roster.peers.n, share = (MK_TESTIMONY_VOTES_MAX - 1) / n;
    size_t first[MK_ROSTER_MAX];

    for (size_t k = 0; k < n; k++) {
        const struct mk_sx_position *compared = evidence_compared(x, &x->current->peers[k]);

        first[k] = compared != NULL ? evidence_count_up_to(e, *compared) : e->n;
    }
    for (size_t i = 0; i < e->n; i++) {
        bool is_held = false;

        for (size_t k = 0; k < n && !is_held; k++)
            is_held = i >= first[k] && (i < first[k] + share || i + share >= e->n);
        if (!is_held)
            return evidence_remove(e, i);
    }
    return (unsigned)e->n;
}

/* --- conflicts -------------------------------------------------------------------------------- */

/* A kept certificate that s claims to conflict with; NULL: there is none. */
static const struct evidence_kept *evidence_find_rival(const struct mk_sx_evidence *e,
                                                       const struct mk_statement *s)
{
    const struct mk_sx_position at = evidence_position(s);

    for (size_t i = evidence_count_up_to(e, at); i-- > 0 && !evidence_is_before(e->v[i].at, at);)
        if (mk_id_eq(&e->v[i].origin, &s->u.votes.origin) &&
            mk_simplex_conflict(&e->v[i].says, &s->u.votes.says))
            return &e->v[i];
    return NULL;
}

static void evidence_compare(struct mk_sx *x, const struct mk_statement *s)
{
    const struct evidence_kept *rival = evidence_find_rival(x->evidence, s);
    struct mk_statement pair[2] = {*s};
    struct mk_arena arena = {0};

    if (rival != NULL && mk_testimony_get_votes(x->g->disk, &pair[1], rival->fact, &arena))
        mk_conflicts_submit_pair(x->g, pair);
    mk_arena_done(&arena);
}

/* Its signatures are put into `room`. */
static struct mk_statement evidence_statement(const struct mk_sx_instance *in,
                                              const struct mk_simplex_cert *c,
                                              struct mk_peer_signature *room)
{
    size_t n = 0;

    for (size_t i = 0; i < in->roster.peers.n; i++)
        if ((c->signers >> i & 1) != 0)
            mk_signatures_insert(room, &n, &in->peers[i], &c->signatures.v[n]);
    return (struct mk_statement){
        mk_statement_Votes,
        .u.votes = {in->roster.deployment, in->roster.epoch, in->origin, c->says, {room, n}}};
}

void mk_sx_evidence_accuse(const struct mk_sx_instance *in, unsigned member,
                           const struct mk_simplex_vote *a, const struct mk_simplex_vote *b)
{
    const uint16_t signer = (uint16_t)(1u << member);
    const struct mk_simplex_cert votes[] = {{a->says, signer, {&a->signature, 1}},
                                            {b->says, signer, {&b->signature, 1}}};
    struct mk_peer_signature room[2][MK_ROSTER_MAX];
    const struct mk_statement pair[] = {evidence_statement(in, &votes[0], room[0]),
                                        evidence_statement(in, &votes[1], room[1])};

    mk_conflicts_submit_pair(in->x->g, pair);
}

/* The place of a kept certificate for the same block or skip; e->n: there is none. */
static size_t evidence_find_same(const struct mk_sx_evidence *e, const struct mk_statement *s)
{
    const struct mk_sx_position at = evidence_position(s);

    for (size_t i = evidence_count_up_to(e, at); i-- > 0 && !evidence_is_before(e->v[i].at, at);)
        if (mk_id_eq(&e->v[i].origin, &s->u.votes.origin) &&
            mk_simplex_ref_eq(&e->v[i].says.block, &s->u.votes.says.block))
            return i;
    return e->n;
}

/* The facts share a frame with the core's record, so they cost no sync and precede any seal. */
void mk_sx_evidence_keep(const struct mk_sx_instance *in, const struct mk_simplex_cert *c)
{
    struct mk_peer_signature room[MK_ROSTER_MAX];
    const struct mk_statement s = evidence_statement(in, c, room);
    struct mk_sx *x = in->x;
    struct mk_sx_evidence *e = evidence_of(x);
    const size_t same = evidence_find_same(e, &s);
    unsigned fact;

    evidence_compare(x, &s);
    /* A finalization conflicts with all that its notarization does, and so replaces it. */
    if (!mk_roster_has(&x->current->roster, mk_net_self(x->g->net)) ||
        (same < e->n && c->says.kind != mk_simplex_kind_Finalize))
        return;
    e->unasked += same == e->n;
    fact = same < e->n ? evidence_remove(e, same) : evidence_take_fact(x);
    evidence_insert(e, &s, fact);
    mk_testimony_put_votes(x->g, fact, &s);
    if (!e->compared_is_stored)
        mk_fact_put(x->g, FACT_COMPARED, &mk_sx_comparisons_type,
                    &(struct mk_sx_comparisons){e->compared, x->current->roster.peers.n});
    e->compared_is_stored = true;
    if (e->unasked >= EVIDENCE_ASK_EVERY)
        mk_sx_evidence_ask_all(x);
}

/* --- comparing with the others ---------------------------------------------------------------- */

void mk_sx_evidence_ask(struct mk_member *m)
{
    struct mk_sx *x = m->g->simplex;
    const struct mk_sx_position *compared = evidence_compared(x, &m->peer);

    if (compared != NULL && evidence_is_before(*compared, evidence_tip(x)))
        (void)mk_sx_send(m, &(struct mk_sx_message){mk_sx_message_AskCerts,
                                                    .u.ask_certs = {*compared, evidence_tip(x)}});
}

void mk_sx_evidence_ask_all(struct mk_sx *x)
{
    evidence_of(x)->unasked = 0;
    for (unsigned i = 0; i < x->g->members.n; i++)
        mk_sx_evidence_ask(x->g->members.v[i]);
}

/* A certificate that is no longer here was compared here, unless the room ran out. */
void mk_sx_evidence_asked(struct mk_member *m, const struct mk_sx_span *span)
{
    struct mk_sx *x = m->g->simplex;
    const struct mk_sx_evidence *e = evidence_of(x);
    struct mk_sx_position up_to = span->up_to;
    struct mk_arena arena = {0};
    struct mk_statement *v;
    size_t n = 0;

    if (x->current == NULL || !mk_sx_has_room(m))
        return;
    if (evidence_is_before(evidence_tip(x), up_to))
        up_to = evidence_tip(x);
    v = mk_arena_take(&arena, MK_DOSSIER_STATEMENTS_MAX * sizeof *v);
    for (size_t i = evidence_count_up_to(e, span->after);
         i < e->n && !evidence_is_before(up_to, e->v[i].at) && n < MK_DOSSIER_STATEMENTS_MAX; i++) {
        n += mk_testimony_get_votes(x->g->disk, &v[n], e->v[i].fact, &arena);
        if (n == EVIDENCE_BATCH)
            up_to = e->v[i].at;
    }
    (void)mk_sx_send(m, &(struct mk_sx_message){mk_sx_message_Certs, .u.certs = {up_to, {v, n}}});
    mk_arena_done(&arena);
}

/* A liar's answer frees only the share that it holds back itself. */
void mk_sx_evidence_answered(struct mk_member *m, const struct mk_sx_certs *answer)
{
    struct mk_sx *x = m->g->simplex;
    struct mk_sx_position *compared = evidence_compared(x, &m->peer);

    if (compared == NULL || !evidence_is_before(*compared, answer->up_to) ||
        evidence_is_before(evidence_tip(x), answer->up_to))
        return;
    for (size_t i = 0; i < answer->certs.n; i++) {
        const struct mk_statement *s = &answer->certs.v[i];

        if (s->tag != mk_statement_Votes || evidence_find_rival(x->evidence, s) == NULL)
            continue;
        if (!mk_conflicts_may_read(m))
            return; /* the next question covers these views again */
        evidence_compare(x, s);
        break;
    }
    *compared = answer->up_to;
    x->evidence->compared_is_stored = false;
    if (answer->certs.n >= EVIDENCE_BATCH)
        mk_sx_evidence_ask(m);
}
