/* cutover.c - when a member signs the marker of an old deployment, and the changes of hosts that
 * the successor must repeat. */
#include "rotation/following.h"

#include <coalition/retirement.h>
#include <internal/assert.h>
#include <mosaik/text.h>

#define CUTOVER_SLACK_MS 900000U /* by which a marker's grace may differ from the agreed one */
#define CUTOVER_FINE_MS 5000U
#define CUTOVER_COARSE_MS 300000U

static int cutover_has_majority(struct rotation *r, const struct rotation_view *v, void *unused)
{
    (void)r;
    (void)unused;
    return v->health.majority && !v->health.writes_blocked && !v->marked ? 0 : MK_EUNREACHABLE;
}

bool rotation_successor_runs(struct following *x, const struct mk_reference *new)
{
    struct mk_retirement_marker marker;
    struct mk_hosted state;

    if (!mk_hosted_runs(x->f->node, &new->deployment) || !mk_roster_has(&new->roster, x->self))
        return rotation_await(&x->p.r, new, cutover_has_majority, NULL) == 0;
    return mk_hosted_state(x->f->node, &state, &new->deployment) && state.has_leader &&
           state.applied > 0 && !mk_hosted_marker(x->f->node, &marker, &new->deployment);
}

/* Kept state stays with the same members. So the quorum that signs is a quorum that is ready. */
static bool cutover_can_carry(struct following *x, const struct rotation_move *m)
{
    const struct mk_roster *next = &follow_new(m)->roster;
    struct mk_hosted old;

    if (!rotation_is_member(x, &old, follow_old(m)))
        return true;
    if (rotation_has_succeeded(x, m))
        return rotation_successor_runs(x, follow_new(m));
    return rotation_has_peers(old.roster, next->peers) &&
           mk_hosted_can_carry(x->f->node, &follow_new(m)->deployment);
}

static int cutover_check_successors(struct following *x)
{
    struct rotation *r = &x->p.r;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->starts &&
            !(m->carries ? cutover_can_carry(x, m) : rotation_successor_runs(x, follow_new(m))))
            return mk_fault(r->fault, MK_ETIMEDOUT,
                            m->carries ? "the new %s is not ready here; `coalition status` says why"
                                       : "waits until the new %s runs",
                            follow_new(m)->label.p);
    }
    return 0;
}

struct cutover_hosts {
    struct mk_peer v[MK_ROSTER_MAX];
    size_t n;
};

static int cutover_read_hosts(struct rotation *r, const struct rotation_view *v, void *ret)
{
    struct cutover_hosts *hosts = ret;

    (void)r;
    for (hosts->n = 0; hosts->n < v->health.n; hosts->n++)
        hosts->v[hosts->n] = v->health.members[hosts->n].peer;
    return 0;
}

static bool cutover_was_removed(struct following *x, const struct rotation_move *m,
                                const struct mk_peer *host)
{
    const struct mk_roster *present;

    return mk_seating_roster(x->f->node, &present, &follow_old(m)->deployment) &&
           !mk_roster_has(present, host) &&
           mk_seating_is_done(x->f->node,
                              &(struct mk_seating){rotation_named(x, m), .leaves = host});
}

/* The new file was written before the owners removed that host, perhaps for a stolen key. */
static int cutover_check_removed(struct following *x, const struct rotation_move *m)
{
    struct rotation *r = &x->p.r;
    struct cutover_hosts asked = {0};
    struct mk_peers hosts = {asked.v};
    struct mk_hosted new;

    if (rotation_is_member(x, &new, follow_new(m))) {
        hosts = new.roster->peers;
    } else {
        rotation_await(r, follow_new(m), cutover_read_hosts, &asked);
        hosts.n = asked.n;
    }
    for (size_t i = 0; i < hosts.n; i++) {
        if (cutover_was_removed(x, m, &hosts.v[i]))
            return mk_fault(
                r->fault, MK_ETIMEDOUT,
                "%.16s was removed after the proposal, but is a host of the successor; "
                "%s",
                MK_HEX(&hosts.v[i]),
                m->keeps_hosts
                    ? "if a new host replaces it, that must run, and its owner may have to agree"
                    : "use `coalition host remove`, or `host join` with the new handshake");
    }
    return 0;
}

int rotation_repeat_host_changes(struct following *x)
{
    struct rotation *r = &x->p.r;
    int rv = 0;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        struct mk_fault why = {"the members have signed it"};
        struct mk_proposal_committee since;

        if (!m->keeps_hosts || m->carries)
            continue;
        since = rotation_named(x, m);
        if (mk_gather_succession(x->f->node, &since, &follow_new(m)->deployment, &why) !=
            MK_EEXISTS)
            rv = mk_fault_from(r->fault, MK_ETIMEDOUT, &why, "%s: %s", follow_new(m)->label.p,
                               why.text);
    }
    return rv;
}

/* Members must sign the same instant, and nobody names one. So each signs the next two multiples of
 * a fine unit, and of a coarse one for clocks that differ. The first with a quorum is committed. */
int rotation_sign_with_grace(struct following *x, const struct mk_id *deployment,
                             struct mk_retirement_marker marker)
{
    static const uint64_t units_ms[] = {CUTOVER_FINE_MS, CUTOVER_COARSE_MS};
    struct rotation *r = &x->p.r;
    const uint64_t end_ms = mk_wall_ms(r->o->loop) + r->o->grace_ms;
    int rv = MK_ENOMAJORITY;

    for (size_t i = 0; rv == MK_ENOMAJORITY && i < 2 * MK_COUNT(units_ms); i++) {
        const uint64_t unit_ms = units_ms[i / 2];

        marker.effective_at = coa_at_timestamp((end_ms / unit_ms + 1 + i % 2) * unit_ms);
        rv = mk_gather_retirement(x->f->node, deployment, &marker, r->fault);
    }
    return rv;
}

static int cutover_sign(struct following *x, const struct rotation_move *m)
{
    struct rotation *r = &x->p.r;
    const uint64_t at = x->update.due.v.effective_ms;
    const uint64_t agreed = mk_wall_ms(r->o->loop) + r->o->grace_ms;
    const struct mk_retirement_marker marker = rotation_marker(m, at);
    const struct mk_id proposal = mk_proposal_hash(&x->record->header);
    const struct mk_id *old = &follow_old(m)->deployment;
    int rv;

    MK_ASSERT(x->phase == ROTATION_NODE_READY || x->phase == ROTATION_NODE_SIGNED);
    MK_ASSERT(rotation_move_phase(x, m) == ROTATION_MOVE_PENDING && !r->is_abandoned);
    if (!m->carries && !r->is_detached &&
        (at < mk_sub_sat(agreed, CUTOVER_SLACK_MS) || at > agreed + CUTOVER_SLACK_MS))
        return mk_fault(r->fault, MK_ETIMEDOUT,
                        "the marker of %s lacks the agreed grace; the operator must run `coalition "
                        "rotate` again",
                        follow_old(m)->label.p);
    rv = cutover_check_successors(x);
    if (rv == 0 && m->starts && !m->carries)
        rv = cutover_check_removed(x, m);
    if (rv == 0 && !x->must_finish && !mk_proposals_is_open(x->f->proposals, &proposal))
        return mk_fault(r->fault, MK_ETIMEDOUT, "it was withdrawn a moment ago");
    if (rv != 0 && r->is_detached)
        return rv; /* it can still be withdrawn */
    if (rv == 0) {
        x->memory.has_signed = true;
        rv = rotation_save_memory(x);
    }
    MK_ASSERT(rv != 0 || x->phase == ROTATION_NODE_SIGNED); /* and a restart will know that */
    if (rv == 0)
        rv = r->is_detached && !m->carries
                 ? rotation_sign_with_grace(x, old, marker)
                 : mk_gather_retirement(x->f->node, old, &marker, r->fault);
    if (rv == 0 || rv == MK_EEXISTS)
        mk_fault(r->fault, 0, "the marker is submitted");
    x->state = MK_PROPOSAL_RETIRING;
    return rotation_blame(
        r, MK_ETIMEDOUT,
        mk_arena_printf(&r->arena, ROTATION_NOTE_RETIRING "%s", follow_old(m)->label.p));
}

/* The window begins when this node first sees the successors ready, whatever the operator says. */
int rotation_open_window(struct following *x)
{
    int rv;

    if (x->progress.ready_ms != 0)
        return 0;
    rv = cutover_check_successors(x);
    if (rv != 0)
        return rv;
    x->progress.seal = x->update.seal;
    x->progress.ready_ms = mk_max(mk_wall_ms(x->f->loop), 1);
    return rotation_save_progress(x);
}

/* One at a time, and organisms first as in steps.c, so two rotations cannot each win a part. */
static const struct rotation_move *cutover_next(const struct following *x)
{
    const struct rotation *r = &x->p.r;
    const struct rotation_opt_due *due = &x->update.due;
    const struct rotation_move *next = NULL;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (rotation_move_phase(x, m) != ROTATION_MOVE_PENDING ||
            !(r->is_detached ||
              (due->some && mk_id_eq(&follow_old(m)->deployment, &due->v.deployment))))
            continue;
        if (!m->change.before->component.is_module)
            return m;
        if (next == NULL)
            next = m;
    }
    return next;
}

int rotation_retire_old(struct following *x)
{
    struct rotation *r = &x->p.r;
    const struct rotation_move *next = cutover_next(x);
    struct mk_hosted old;
    char date[MK_DATE_TEXT];
    int rv = rotation_open_window(x);
    const uint64_t since_ms = mk_max(x->progress.ready_ms, r->journal.started_ms);

    if (rv == 0)
        rv = rotation_append_entries(x);
    if (rv != 0)
        return rv;
    if (mk_sub_sat(mk_wall_ms(r->o->loop), since_ms) < r->journal.window_ms)
        return mk_fault(r->fault, MK_ETIMEDOUT, "the agreed window of %s is still open, until %s",
                        rotation_duration(&r->arena, r->journal.window_ms),
                        mk_date_text((since_ms + r->journal.window_ms) / 1000, date));
    if (next != NULL && rotation_is_member(x, &old, follow_old(next)))
        return cutover_sign(x, next);
    return mk_fault(r->fault, MK_ETIMEDOUT, "waits for the %s to finish the rotation",
                    r->is_detached ? "other hosts" : "operator");
}
