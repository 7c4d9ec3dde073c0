/* carried.c - see carried.h.
 *
 * Markers, refusals and Deployments are only reasons to ask. The bond moves on one thing alone: a
 * quorum of the newest roster that it knows has signed the successor's first roster and state. That
 * is as good as a roster change, so it also moves a bond whose file names a committee and a trust.
 *
 * A round asks every linked member, replica and stranger (strangers.h), and ends when all have
 * answered or time is up. */
#include "node/client/carried.h"

#include "node/client/ended.h"
#include "node/client/strangers.h"
#include "node/evidence.h"
#include "node/proof/ancestry.h"
#include "reader/carried.h"

#include <mosaik/distance.h>

#define CARRIED_ASKED_MAX (2 * MK_ROSTER_MAX + MK_STRANGERS_MAX)
#define CARRIED_ROUND_MS 2000u
#define CARRIED_TRIPS 4u
#define CARRIED_PAUSE_MIN_MS 20u /* between rounds; it doubles */
#define CARRIED_PAUSE_MAX_MS 1000u
#define CARRIED_DOUBT_NS MK_S
#define CARRIED_DEFER_NS (10 * MK_S) /* for which an expected certificate holds up a Deployment */

/* A move to a successor, with what proves it to others. */
struct carried_departure {
    const struct carried_departure *earlier;
    struct mk_id from;
    struct mk_roster_changes chain;
    struct mk_bytes carried;
};

/* It outlasts a move to a successor. */
struct carried_past {
    struct mk_buf ancestors; /* ids of the deployments whose state the present one has */
    struct mk_bytes origin;  /* pc(Carried) that founded the present one; may be empty */
    const struct carried_departure *latest;
    struct mk_arena arena;
};

struct mk_bond_carried {
    struct mk_bond *bond;
    struct carried_past past;

    /* All below is of the present deployment. */
    struct mk_conv *asked[CARRIED_ASKED_MAX];
    unsigned n_open;
    bool in_round, again; /* again: another round is due at once */
    bool complete;        /* the round has reached every member that could be reached */
    struct mk_timer timer;
    uint64_t pause_ms;
    uint64_t round_ns;    /* when the last one began */
    uint64_t expected_ns; /* since when a certificate is expected; 0: it is not */
    uint64_t deferred;    /* the version of the Deployment that a round was made for */
    bool tracing;
    uint64_t traced_ns;  /* until when the last complete round counts */
    unsigned n_linked;   /* members, when a round was last begun for `tracing` */
    struct mk_buf found; /* pc(Carried), verified */
};

/* A pinned content hash excludes any successor, and a file without an operator binds one
 * deployment alone. Exhibits and replicas need the operator's Deployment. */
static bool carried_may_move(const struct mk_bond *b)
{
    if (!b->bound || !b->reference.operator_.some || b->reference.content_hash.some ||
        b->hosts.n > 0 || b->state == MK_BOND_FAILED)
        return false;
    mk_list_each_of (const struct mk_bond_part, part, &b->parts, node) {
        if (!part->follows_state)
            return false;
    }
    return true;
}

/* A bond that the operator's Deployment will move has nothing to report. */
static bool carried_must_report(const struct mk_bond *b)
{
    mk_list_each_of (const struct mk_bond_part, part, &b->parts, node) {
        if (part->outdated != NULL)
            return b->bound && !b->component.rebinds;
    }
    return b->bound && b->reference.content_hash.some && b->state == MK_BOND_CONNECTING;
}

bool mk_bond_continues(const struct mk_bond *b, const struct mk_id *deployment)
{
    const struct mk_buf *all = b->carried != NULL ? &b->carried->past.ancestors : NULL;

    return b->bound && (mk_id_eq(&b->component.deployment, deployment) ||
                        (all != NULL && mk_id_among(deployment, (const void *)all->p,
                                                    all->n / sizeof *deployment)));
}

static void carried_note_ancestor(struct mk_bond_carried *x, const struct mk_id *deployment)
{
    if (!mk_bond_continues(x->bond, deployment))
        mk_buf_put(&x->past.ancestors, deployment, sizeof *deployment);
}

static void carried_wake(struct mk_bond_carried *x, uint64_t after_ms)
{
    struct mk_env *e = x->bond->network->env;

    mk_timer_start(e, &x->timer, mk_now(e) + after_ms * MK_MS);
}

/* --- answers ---------------------------------------------------------------------------------- */

static void carried_take_origin(struct mk_bond_carried *x, const struct mk_carried *c)
{
    const struct mk_bond *b = x->bond;
    const struct mk_roster *first = &b->component.roster;
    const uint8_t rule =
        mk_trust_tolerates_liars(&b->component.trust, 1) ? b->component.trust.rule : MK_TRUST_ALL;

    if (!mk_id_eq(&c->carry.founding.deployment, &first->deployment) ||
        mk_bond_continues(b, &c->carry.from) || mk_carried_check(c, &first->peers, rule, NULL) != 0)
        return;
    x->past.origin = mk_encode_in(&x->past.arena, &mk_carried_type, c);
    carried_note_ancestor(x, &c->carry.from);
    for (size_t i = 0; i < c->carry.earlier.n; i++)
        carried_note_ancestor(x, &c->carry.earlier.v[i]);
}

static void carried_take_next(struct mk_bond_carried *x, const struct mk_carried *c)
{
    const struct mk_bond *b = x->bond;

    if (x->found.n > 0 || (!carried_may_move(b) && !carried_must_report(b)) ||
        mk_bond_continues(b, &c->carry.founding.deployment) ||
        mk_carried_follows(c, mk_bond_newest_roster(b), mk_reader_trust(b->memory), NULL) != 0)
        return;
    if (carried_may_move(b)) {
        mk_encode(&x->found, &mk_carried_type, c);
        carried_wake(x, 0);
        return;
    }
    if (b->reference.content_hash.some)
        mk_bond_ended_by_pin(x->bond, &c->carry);
    mk_list_each_of (struct mk_bond_part, part, &b->parts, node) {
        if (part->outdated != NULL)
            part->outdated(part, &c->carry.founding.deployment);
    }
}

static void carried_take_answer(struct mk_bond_carried *x, const struct mk_carried_answer *a)
{
    struct mk_reader_memory *memory = x->bond->memory;
    const uint64_t epoch = mk_reader_epoch(memory);

    if (a->origin.some)
        carried_take_origin(x, &a->origin.v);
    for (size_t i = 0; i < mk_min(a->changes.n, MK_CARRIED_CHANGES_MAX); i++) {
        if (mk_reader_learn(memory, &a->changes.v[i], NULL) != 0)
            break;
    }
    x->again |= mk_reader_epoch(memory) > epoch;
    if (a->next.some)
        carried_take_next(x, &a->next.v);
}

static void carried_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_bond_carried *x = c->owner;

    (void)close;
    (void)detail;
    for (unsigned i = 0; i < CARRIED_ASKED_MAX; i++) {
        if (x->asked[i] == c)
            x->asked[i] = NULL;
    }
    if (--x->n_open == 0)
        carried_wake(x, 0);
}

static void carried_on_answer(struct mk_conv *c, struct mk_bytes m)
{
    struct mk_arena arena = {0};
    struct mk_carried_answer a;

    if (mk_decode(&a, &mk_carried_answer_type, m, &arena, NULL) == 0)
        carried_take_answer(c->owner, &a);
    mk_arena_done(&arena);
    carried_on_closed(c, MK_CLOSE_NONE, NULL);
    mk_conv_close(c, MK_CLOSE_NONE, NULL);
}

/* --- rounds ----------------------------------------------------------------------------------- */

static void carried_ask_on(struct mk_bond_carried *x, struct mk_link *link)
{
    static const struct mk_conv_cbs cbs = {.message = carried_on_answer,
                                           .closed = carried_on_closed};
    const struct mk_bond *b = x->bond;
    const struct mk_carried_question q = {b->component.deployment, mk_reader_epoch(b->memory)};

    if (link != NULL && x->n_open < CARRIED_ASKED_MAX &&
        mk_conv_open_datum(link, &x->asked[x->n_open], MK_CARRIED_PROTO, &mk_carried_question_type,
                           &q, &cbs, x) == 0)
        x->n_open++;
}

static void carried_ask(struct mk_bond_carried *x, const struct mk_peer *peers, size_t n)
{
    const struct mk_bond *b = x->bond;

    for (size_t i = 0; i < n && x->n_open < CARRIED_ASKED_MAX; i++) {
        struct mk_link *link = mk_net_link(b->network->net, &peers[i]);

        if (link == NULL)
            x->complete &= !mk_net_first_dial(b->network->net, &peers[i]);
        carried_ask_on(x, link);
    }
}

static void carried_begin_round(struct mk_bond_carried *x)
{
    const struct mk_bond *b = x->bond;

    if (x->in_round || x->found.n > 0)
        return;
    x->in_round = x->complete = true;
    x->again = false;
    x->round_ns = mk_now(b->network->env);
    carried_ask(x, b->members, b->n_members);
    carried_ask(x, b->component.through, b->component.n_through);
    /* A member that takes long to dial must not hold up a reader whom a majority can answer. */
    x->complete = x->n_open > 0 && (x->complete || x->n_open > b->n_members / 2);
    /* A stranger that knows of no successor proves nothing, so it completes no round. */
    for (unsigned i = 0; i < MK_STRANGERS_MAX; i++) {
        if (mk_stranger_peer(b, i) != NULL && (carried_may_move(b) || carried_must_report(b)))
            carried_ask_on(x, mk_stranger_link(b, mk_stranger_peer(b, i)));
    }
    carried_wake(x, x->n_open > 0 ? mk_bond_patience_ms(b, CARRIED_ROUND_MS, CARRIED_TRIPS) : 0);
}

static void carried_close_round(struct mk_bond_carried *x)
{
    for (unsigned i = 0; i < CARRIED_ASKED_MAX; i++) {
        if (x->asked[i] != NULL)
            mk_conv_close(x->asked[i], MK_CLOSE_NONE, NULL);
        x->asked[i] = NULL;
    }
    x->n_open = 0;
    x->in_round = false;
}

static void carried_end_round(struct mk_bond_carried *x)
{
    struct mk_bond *b = x->bond;
    const bool traced = x->tracing && x->complete && !x->again;

    carried_close_round(x);
    if (x->complete && !x->again)
        x->traced_ns = mk_now(b->network->env) + CARRIED_DOUBT_NS;
    x->tracing &= !traced;
    x->pause_ms = mk_min(mk_max(2 * x->pause_ms, CARRIED_PAUSE_MIN_MS), CARRIED_PAUSE_MAX_MS);
    if (x->again)
        carried_begin_round(x);
    else if (x->expected_ns != 0 || x->tracing)
        carried_wake(x, x->pause_ms);
    mk_list_each_of (struct mk_bond_part, part, &b->parts, node) {
        if (traced && part->traced != NULL)
            part->traced(part);
    }
    mk_bond_advance(b);
}

static void carried_note_departure(struct mk_bond_carried *x)
{
    struct carried_past *past = &x->past;
    struct carried_departure *d = mk_arena_take(&past->arena, sizeof *d);
    struct mk_arena arena = {0};
    const struct mk_roster_changes chain =
        mk_bond_chain_to(x->bond, mk_reader_epoch(x->bond->memory), &arena);

    past->origin = mk_arena_bytes(&past->arena, mk_buf_bytes(&x->found));
    *d = (struct carried_departure){past->latest, x->bond->component.deployment,
                                    .carried = past->origin};
    mk_datum_copy(&d->chain, &mk_roster_changes_type, &chain, &past->arena);
    past->latest = d;
    mk_arena_done(&arena);
}

static void carried_move(struct mk_bond_carried *x)
{
    struct mk_arena arena = {0};
    struct mk_carried c;
    const int rv = mk_decode(&c, &mk_carried_type, mk_arena_bytes(&arena, mk_buf_bytes(&x->found)),
                             &arena, NULL);

    MK_ASSERT(rv == 0);
    mk_bond_remember_successor(x->bond, &c);
    mk_bond_store_successor(x->bond, &c);
    if (!c.carry.other_attestation || !mk_reference_relies_on_quotes(&x->bond->reference)) {
        carried_note_departure(x);
        mk_buf_put(&x->past.ancestors, &c.carry.from, sizeof c.carry.from);
        mk_bond_inherit(x->bond, &c.carry);
    } else {
        mk_bond_refuse_successor(x->bond);
    }
    mk_arena_done(&arena);
}

static void carried_timer_cb(struct mk_timer *t)
{
    struct mk_bond_carried *x = mk_container_of(t, struct mk_bond_carried, timer);

    if (x->bond->state == MK_BOND_FAILED) {
        carried_close_round(x);
        return;
    }
    if (!carried_may_move(x->bond)) {
        mk_buf_clear(&x->found);
        x->expected_ns = 0;
    }
    if (x->found.n > 0)
        carried_move(x);
    else if (x->in_round)
        carried_end_round(x);
    else
        carried_begin_round(x);
}

/* --- for the bond ----------------------------------------------------------------------------- */

/* Most bonds never need it. */
static struct mk_bond_carried *carried_of(struct mk_bond *b)
{
    if (b->carried == NULL) {
        b->carried = mk_alloc(sizeof *b->carried);
        b->carried->bond = b;
        b->carried->timer.cb = carried_timer_cb;
    }
    return b->carried;
}

bool mk_carried_expect(struct mk_bond *b)
{
    struct mk_bond_carried *x;

    if (!carried_may_move(b))
        return false;
    x = carried_of(b);
    if (x->expected_ns == 0) {
        x->expected_ns = mk_now(b->network->env) + 1;
        x->pause_ms = 0;
        carried_begin_round(x);
    }
    return true;
}

void mk_carried_doubt(struct mk_bond *b)
{
    if ((carried_may_move(b) || carried_must_report(b)) &&
        (carried_of(b)->round_ns == 0 ||
         mk_now(b->network->env) >= b->carried->round_ns + CARRIED_DOUBT_NS))
        carried_begin_round(b->carried);
}

bool mk_carried_is_asking(const struct mk_bond *b)
{
    return b->carried != NULL && (b->carried->in_round || b->carried->found.n > 0);
}

static bool carried_has_something_to_lose(const struct mk_bond *b)
{
    mk_list_each_of (const struct mk_bond_part, part, &b->parts, node) {
        if (part->is_lease)
            return true;
    }
    return mk_client_is_busy(b->client) || mk_reference_relies_on_quotes(&b->reference);
}

bool mk_carried_defers(struct mk_bond *b, uint64_t version)
{
    struct mk_bond_carried *x;

    if (!carried_may_move(b) || !carried_has_something_to_lose(b))
        return false;
    x = carried_of(b);
    if (x->deferred != version) {
        x->deferred = version;
        x->again = x->in_round; /* that round may be older than the successor */
        carried_begin_round(x);
        return true;
    }
    if (x->expected_ns != 0)
        return mk_now(b->network->env) < x->expected_ns + CARRIED_DEFER_NS || x->found.n > 0;
    return mk_carried_is_asking(b);
}

bool mk_bond_trace(struct mk_bond *b)
{
    struct mk_bond_carried *x = carried_of(b);

    if (mk_now(b->network->env) < x->traced_ns)
        return true;
    x->tracing = true;
    carried_begin_round(x);
    return false;
}

void mk_carried_advance(struct mk_bond *b)
{
    struct mk_bond_carried *x = b->carried;

    if (x != NULL && x->tracing && !x->complete && x->n_linked != mk_bond_linked(b)) {
        x->n_linked = mk_bond_linked(b);
        x->again = x->in_round;
        carried_begin_round(x);
    }
}

/* A successor that was verified before needs no member, so former ones cannot hold a reader back.
 */
static void carried_recall(struct mk_bond *b)
{
    struct mk_arena arena = {0};
    struct mk_buf pc = {0};
    struct mk_carried c;

    if (carried_may_move(b) &&
        (mk_bond_recall_successor(b, &pc) || mk_bond_stored_successor(b, &pc)) &&
        mk_decode(&c, &mk_carried_type, mk_buf_bytes(&pc), &arena, NULL) == 0)
        carried_take_next(carried_of(b), &c);
    mk_buf_done(&pc);
    mk_arena_done(&arena);
}

void mk_carried_bound(struct mk_bond *b, bool inherited)
{
    struct carried_past past = {0};

    if (inherited) {
        past = b->carried->past;
        b->carried->past = (struct carried_past){0};
    }
    mk_carried_close(b);
    if (inherited)
        carried_of(b)->past = past;
    carried_recall(b);
    if (inherited) /* that one may have a successor too */
        carried_begin_round(b->carried);
}

void mk_carried_close(struct mk_bond *b)
{
    struct mk_bond_carried *x = b->carried;

    if (x == NULL)
        return;
    carried_close_round(x);
    mk_timer_stop(&x->timer);
    mk_buf_done(&x->past.ancestors);
    mk_arena_done(&x->past.arena);
    mk_buf_done(&x->found);
    mk_free(x);
    b->carried = NULL;
}

/* --- for drivers ------------------------------------------------------------------------------ */

struct mk_bytes mk_bond_origin(const struct mk_bond *b)
{
    return b->carried != NULL ? b->carried->past.origin : MK_BYTES(NULL, 0);
}

bool mk_bond_departure(const struct mk_bond *b, const struct mk_id *from,
                       struct mk_roster_changes *ret_chain, struct mk_bytes *ret_carried)
{
    const struct carried_departure *d = b->carried != NULL ? b->carried->past.latest : NULL;

    while (d != NULL && !mk_id_eq(&d->from, from))
        d = d->earlier;
    if (d == NULL)
        return false;
    *ret_chain = d->chain;
    *ret_carried = d->carried;
    return true;
}

bool mk_bond_continued_record(struct mk_bond *b, struct mk_deployment *ret)
{
    return b->reference.operator_.some &&
           mk_discovery_deployment(b->network->discovery, ret, &b->reference.stable_id,
                                   &b->operator_) == 0 &&
           mk_bond_continues(b, &ret->deployment);
}
