/* observe.c - the command Observe: each pointer is resolved, then each commit is taken (span.h).
 *
 * All pointers are resolved before any is taken, because a refusal must come before the first
 * change. A member that certified two histories is no reason to refuse: the command succeeds, and
 * marks that member as forked.
 *
 * A voice that is ahead of its allowance waits: its cursor stays, so the drivers send those commits
 * again later. At revision 0 the rate held for every role, and what exceeded it was dropped. */
#include "span/state.h"

#include <mosaik/distrust.h>

#include <string.h>

MK_STRUCT_DEFINE(span_counts, "SpanCounts", SPAN_COUNTS_TABLE)

#define MINUTE_MS 60000u

struct observed {
    struct span_seat *seat;
    struct mk_resolved commit;
    bool forked; /* then commit is empty */
};

/* --- resolving -------------------------------------------------------------------------------- */

static bool observe_same(const struct mk_evidence_pointer *a, const struct mk_evidence_pointer *b)
{
    return memcmp(&a->member, &b->member, sizeof a->member) == 0 && a->clock == b->clock &&
           mk_id_eq(&a->surface, &b->surface) && mk_id_eq(&a->commit, &b->commit);
}

struct mk_evidence_anchor span_seat_anchor(const struct span *s, const struct span_seat *seat)
{
    return (struct mk_evidence_anchor){.stable_id = seat->member.stable_id,
                                       .first = &seat->record.roster,
                                       .surfaces = s->rules.cited[seat->member.role],
                                       .n_surfaces = span_role_surfaces(s, seat->member.role),
                                       .knows_trust = span_revision(s) > 0,
                                       .trust = span_seat_trust(seat)};
}

static int observe_resolve(struct span *s, const struct mk_evidence_pointer *p, struct mk_exhibit e,
                           struct observed *ret, struct mk_fault *reterr)
{
    struct span_seat *seat = span_seat_find(s, &p->member);
    struct mk_evidence_anchor anchor;
    int rv;

    if (!observe_same(p, &e.pointer))
        return mk_fault(reterr, MK_EREFUSED, "the exhibit is of another pointer");
    if (seat == NULL || seat->activity.bars != 0)
        return mk_fault(reterr, MK_EREFUSED, "its member is %s",
                        seat == NULL ? "not enrolled" : span_seat_state(s, seat));
    if (seat->n_histories == 0 ||
        !mk_id_eq(&e.certificate.head.deployment, &seat->record.deployment))
        return mk_fault(reterr, MK_EREFUSED, "its deployment is not the enrolled one");
    anchor = span_seat_anchor(s, seat);
    e.record.some = false; /* Enrol has verified it once */
    rv = mk_evidence_resolve(&seat->book, &anchor, &e, &ret->commit, reterr);
    if (rv == MK_ECONFLICT && e.chain.n > 0) {
        /* A change that contradicts a known roster may be unsigned. Only certificates convict. */
        e.chain.n = 0;
        rv = mk_evidence_resolve(&seat->book, &anchor, &e, &ret->commit, reterr);
    }
    if (rv == 0 && span_awaits_carry(s, seat, &p->surface, e.index, &e.before))
        return mk_fault(reterr, MK_EREFUSED, SPAN_AWAITS_CARRY);
    ret->seat = seat;
    ret->forked = rv == MK_ECONFLICT;
    return ret->forked ? 0 : rv;
}

bool span_contradicts(const struct span_cursor *last, const struct mk_exhibit *e)
{
    if (!span_cursor_has_hash(last))
        return false;
    if (e->index == last->index)
        return !mk_id_eq(&e->pointer.commit, &last->commit);
    return e->index - 1 == last->index && !mk_id_eq(&e->before, &last->commit);
}

/* --- taking ----------------------------------------------------------------------------------- */

static bool observe_within_rate(struct span_activity *x, uint64_t time_ms)
{
    if (time_ms - x->minute_ms >= MINUTE_MS) {
        x->minute_ms = time_ms;
        x->sent = 0;
    }
    if (x->sent >= SPAN_RATE_MAX)
        return false;
    x->sent++;
    return true;
}

static bool observe_paced(const struct span *s, const struct span_seat *seat)
{
    return span_revision(s) == 0 || (seat->member.role == SPAN_VOICE && !s->rules.unpaced);
}

/* Without a window, a voice that waited for room might wait for ever. */
static bool observe_has_case_share(const struct span *s, const struct span_seat *seat)
{
    const struct mk_cap cap = span_cases_cap(s);

    return s->rules.fold == NULL || s->frame.window == 0 ||
           mk_cap_has_share(&cap, seat->n_cases, 1);
}

static bool observe_is_deferred(const struct span *s, const struct span_seat *seat)
{
    return s->rules.defers != NULL && s->rules.defers(s->inner, &seat->member.stable_id);
}

size_t span_allowance(const struct span *s, const struct span_seat *seat)
{
    const struct span_activity *x = &seat->activity;

    if (observe_is_deferred(s, seat) ||
        (s->rules.holds != NULL && s->rules.holds(s->inner, &seat->member.stable_id)))
        return 0;
    if (span_revision(s) == 0 || !observe_paced(s, seat))
        return SIZE_MAX;
    if (!observe_has_case_share(s, seat))
        return 0;
    return s->progress.time_ms - x->minute_ms >= MINUTE_MS ? SPAN_RATE_MAX
                                                           : mk_sub_sat(SPAN_RATE_MAX, x->sent);
}

static bool observe_reports_gaps(const struct span *s, const struct span_seat *seat)
{
    return span_revision(s) >= SPAN_REVISION_RUNS && !s->rules.recent_only[seat->member.role];
}

bool span_needs_every_commit(const struct span *s, const struct span_seat *seat)
{
    return observe_reports_gaps(s, seat) && !observe_paced(s, seat);
}

/* The cursor is about to move from `after` to c. */
static void observe_gap(struct span *s, struct mk_apply *a, const struct span_seat *seat,
                        uint64_t after, const struct mk_resolved *c)
{
    const struct span_missed gap = {&seat->member.stable_id, c->spec, after + 1, c->index - 1};

    if (observe_reports_gaps(s, seat) && s->rules.missed != NULL &&
        seat->member.role != SPAN_FABRIC)
        s->rules.missed(s->inner, a, &gap);
    if (observe_is_deferred(s, seat))
        return;
    if (after > 0 || observe_reports_gaps(s, seat))
        s->progress.lost += gap.last - after;
    if (observe_reports_gaps(s, seat))
        span_missing_add(s, seat, c->spec, gap.first, gap.last);
}

void span_report_unreadable(struct span *s, struct mk_apply *a, const struct mk_resolved *c)
{
    struct mk_resolved next = *c;

    next.index++;
    observe_gap(s, a, span_seat_find(s, &c->pointer.member), c->index - 1, &next);
}

void span_pass(struct span *s, struct mk_apply *a, const struct span_seat *seat,
               struct span_cursor *cursor, const struct mk_resolved *c)
{
    if (c->index <= cursor->index || cursor->retired ||
        span_is_carry_marker(s, c->marker, c->payload))
        return;
    if (c->index - cursor->index > 1)
        observe_gap(s, a, seat, cursor->index, c);
    if (!observe_is_deferred(s, seat))
        *cursor = (struct span_cursor){c->index, c->pointer.commit, c->marker};
}

static void observe_for_organism(struct span *s, struct mk_apply *a, struct span_seat *seat,
                                 const struct span_datum *d, struct span_counts *counts)
{
    const uint64_t flood = counts->flood;
    struct mk_buf key = {0};
    int rv = s->rules.key(s->inner, s, a, d, &key);

    if (rv == MK_ESTALE)
        counts->late++;
    else if ((rv == MK_ELIMIT && span_revision(s) > 0) ||
             (rv == 0 && !span_case_fold(s, a, mk_buf_bytes(&key), seat, d)))
        counts->flood++;
    else if (!observe_is_deferred(s, seat))
        counts->taken++;
    if (counts->flood > flood && span_needs_every_commit(s, seat))
        span_missing_add(s, seat, d->commit->spec, d->commit->index, d->commit->index);
    mk_buf_done(&key);
}

/* Markers, ticks and cards have no rate: a dropped one would stop the clock or keep a card. */
static bool observe_for_frame(struct span *s, const struct span_datum *d)
{
    if (d->commit->marker)
        return true;
    if (d->role == SPAN_CLOCK)
        span_advance(s, d->commit->pointer.clock);
    if (d->role == SPAN_FABRIC && d->value != NULL)
        span_cards_learn(s, d->value);
    return d->role == SPAN_CLOCK || d->role == SPAN_FABRIC;
}

static bool observe_loses_data(const struct span *s, const struct span_datum *d)
{
    return !d->commit->marker &&
           (!span_cards_cover(s, d) ||
            (s->rules.backlog_room != NULL && s->rules.backlog_room(s->inner) == 0));
}

void span_take(struct span *s, struct mk_apply *a, struct span_seat *seat,
               struct span_cursor *cursor, const struct span_datum *d, uint64_t through,
               struct span_counts *counts)
{
    const struct mk_resolved *c = d->commit;
    const struct span_cursor last = *cursor;
    struct span_cursor passed;

    if (c->index <= cursor->index || cursor->retired) {
        counts->repeated++;
        return;
    }
    if (span_allowance(s, seat) == 0)
        return;
    if (observe_loses_data(s, d) && !span_loss_agree(s, a, seat, cursor, c->index, through))
        return;
    span_pass(s, a, seat, cursor, c);
    if (observe_is_deferred(s, seat))
        return;
    /* The driver runs while a rule is suspended, and drops whatever the cursor has passed. So a
     * commit that may have to wait is passed only after its rule. A gap before it stays passed. */
    passed = *cursor;
    if (s->rules.defers != NULL)
        *cursor = c->index - last.index > 1 ? (struct span_cursor){c->index - 1, d->before} : last;
    seat->activity.heard = span_now(s);
    if (observe_for_frame(s, d))
        counts->taken++;
    else if (observe_paced(s, seat) && !observe_within_rate(&seat->activity, s->progress.time_ms))
        counts->flood++;
    else if (!span_cards_cover(s, d))
        counts->unattested++;
    else
        observe_for_organism(s, a, seat, d, counts);
    if (s->rules.defers != NULL && !observe_is_deferred(s, seat))
        *cursor = passed;
}

const void *span_value_of(const struct mk_resolved *c, struct mk_arena *arena)
{
    const struct mk_map_op *op;

    if (c->marker)
        return NULL;
    if (!mk_surface_keyed(c->spec->kind))
        return mk_decode_in(arena, c->spec->value, c->payload);
    op = mk_decode_in(arena, &mk_map_op_type, c->payload);
    if (op == NULL || op->tag != mk_map_op_Insert)
        return NULL;
    return mk_decode_in(arena, c->spec->value, op->u.insert.value);
}

static void observe_one(struct span *s, struct mk_apply *a, const struct observed *o,
                        const struct mk_exhibit *e, struct span_counts *counts)
{
    struct span_seat *seat = o->seat;
    struct span_cursor *cursor = seat->histories[0].cursors;
    struct mk_peer signers[MK_ROSTER_MAX];
    struct span_datum d = {&o->commit, (enum span_role)seat->member.role, &seat->member.operator,
                           signers, e->certificate.signatures.n};

    for (size_t i = 0; !o->forked && s->rules.cited[d.role][i].spec != o->commit.spec; i++)
        cursor++;
    if (o->forked || span_contradicts(cursor, e))
        seat->activity.bars |= SPAN_FORKED;
    if (seat->activity.bars != 0) {
        mk_apply_cite(a, &e->pointer, /* resolved= */ false, "its member certified two histories");
        return;
    }
    mk_apply_cite(a, &e->pointer, /* resolved= */ true, "");
    if (!span_may_skip(
            s, mk_apply_trust(a), mk_apply_roster(a),
            &(struct span_skip){e->pointer.member, (uint8_t)(cursor - seat->histories[0].cursors),
                                seat->record.deployment, cursor->index, o->commit.index}))
        return; /* it waits, like a commit beyond the allowance */
    for (size_t i = 0; i < d.n_signers; i++)
        signers[i] = e->certificate.signatures.v[i].peer;
    d.before = e->before;
    d.value = span_value_of(&o->commit, mk_apply_arena(a));
    span_take(s, a, seat, cursor, &d, e->certificate.head.index, counts);
}

void span_answer_counts(struct span *s, struct mk_apply *a, const struct span_counts *counts)
{
    struct span_counts *total = &s->progress.counts;

    total->taken += counts->taken;
    total->repeated += counts->repeated;
    total->late += counts->late;
    total->flood += counts->flood;
    total->unattested += counts->unattested;
    mk_apply_answer(a, &span_counts_type, counts);
}

int span_apply_observe(struct span *s, struct mk_apply *a, const struct span_pointers *pointers,
                       const struct mk_exhibits *evidence)
{
    struct observed v[MK_EVIDENCE_MAX] = {{0}};
    struct span_counts counts = {0};
    struct mk_fault why;

    for (size_t i = 0; i < pointers->n; i++) {
        if (observe_resolve(s, &pointers->v[i], evidence->v[i], &v[i], &why) == 0)
            continue;
        mk_apply_cite(a, &pointers->v[i], /* resolved= */ false, why.text);
        return mk_refuse(a, "evidence %zu is not resolved: %.120s", i, why.text);
    }
    for (size_t i = 0; i < pointers->n; i++)
        observe_one(s, a, &v[i], &evidence->v[i], &counts);
    span_answer_counts(s, a, &counts);
    return 0;
}
