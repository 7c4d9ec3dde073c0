/* steps.c - the steps of a rotation. Each may find any part of its work done already. */
#include "rotation/internal.h"

#include <internal/assert.h>
#include <mosaik/redeploy.h>

/* --- what the committees must show ------------------------------------------------------------ */

static int steps_works(struct rotation *r, const struct rotation_view *v, void *unused)
{
    (void)unused;
    if (v->marked || v->health.majority)
        return 0;
    return mk_fault(r->fault, MK_ETIMEDOUT, "the old %s does not work: %.300s", v->of->label.p,
                    v->health.why);
}

static int steps_works_and_fits(struct rotation *r, const struct rotation_view *v, void *move)
{
    const struct rotation_move *m = move;
    const int rv = steps_works(r, v, NULL);

    if (rv == 0 && v->marked && (!r->o->propose || (r->proposal == NULL && !m->starts)))
        return rotation_check_winner(r, m);
    /* Once it is proposed, the members apply later changes of hosts to the successor. */
    if (rv != 0 || !m->starts || v->marked || r->proposal != NULL)
        return rv;
    return rotation_check_committee(r, v, &m->change.after->component.reference);
}

static int steps_is_spent(struct rotation *r, const struct rotation_view *v)
{
    return mk_fault(r->fault, MK_EREFUSED,
                    "the new %s is a deployment that was retired before, and that is final; change "
                    "its content or its name",
                    v->of->label.p);
}

static int steps_answers(struct rotation *r, const struct rotation_view *v, void *unused)
{
    const size_t quorum = mk_trust_quorum(&v->of->trust, &v->of->roster);
    /* Hosts of two releases do not found together (spec/committees.md, "Reserved seats"). */
    const bool can_found = mk_max(v->n_answered - v->n_outdated, v->n_outdated) >= quorum;

    (void)unused;
    if (v->marked)
        return steps_is_spent(r, v);
    if (!can_found && v->n_answered >= quorum && v->health.with_log == 0)
        return mk_fault(r->fault, v->silent.n > 0 ? MK_ETIMEDOUT : MK_EREFUSED,
                        "%zu hosts of the new %s must run this version of coalition to found it; "
                        "upgrade %s first",
                        quorum, v->of->label.p, v->outdated.p);
    if (v->silent.n == 0)
        return 0;
    if (v->n_answered >= quorum) {
        rotation_note(r, "%s of the new %s does not answer; a quorum is enough, and it can follow",
                      v->silent.p, v->of->label.p);
        return 0;
    }
    return mk_fault(
        r->fault, MK_ETIMEDOUT,
        "%s of the new %s does not answer; start that node, or name the present members "
        "in `committee`",
        v->silent.p, v->of->label.p);
}

/* Disks that were replaced since the first start are older than this release. They could take
 * reserved seats again and found the deployment empty, unless a majority with the log refuses. */
static int steps_may_start(struct rotation *r, const struct rotation_view *v, void *unused)
{
    if (v->marked || v->health.with_log == 0 || v->health.majority)
        return steps_answers(r, v, unused);
    return mk_fault(
        r->fault, MK_ETIMEDOUT,
        "the new %s has data from an earlier start, but no majority; start its members, "
        "or change its content or its name",
        v->of->label.p);
}

/* A quorum will do. A member that runs the release and does not vote yet gets half of the time. */
static bool steps_is_founded(const struct rotation *r, const struct rotation_view *v)
{
    bool joins = false;

    for (unsigned i = 0; i < v->health.n; i++)
        joins |= v->health.members[i].component >= 0 && !v->health.members[i].votes;
    return v->health.majority && !v->health.edited && !v->health.writes_blocked &&
           (!joins || v->left_ms <= r->o->timeout_ms / 2);
}

static int steps_runs(struct rotation *r, const struct rotation_view *v, void *unused)
{
    (void)unused;
    if (v->marked)
        return steps_is_spent(r, v);
    if (r->step == ROTATION_DEPLOY ? v->health.why[0] == '\0' : v->health.majority)
        return 0;
    if (r->step == ROTATION_DEPLOY && steps_is_founded(r, v)) {
        rotation_note(r, "the new %s runs with %u of %u members; the others join once they have %s",
                      v->of->label.p, v->health.voting, v->health.n,
                      r->proposal != NULL ? "agreed" : r->o->folder);
        return 0;
    }
    if (v->n_answered == 0 && v->silent.n > 0)
        return mk_fault(r->fault, MK_ETIMEDOUT,
                        "the new %s is not ready: member %.16s gives no status (%.200s)",
                        v->of->label.p, v->silent.p, v->silent_why);
    return mk_fault(r->fault, MK_ETIMEDOUT,
                    "the new %s is not ready (%.200s); is %s in `releases` of each member's node?",
                    v->of->label.p,
                    v->best.n > 0 ? v->health.why : "no member that answers runs it", r->o->folder);
}

static int steps_is_unused(struct rotation *r, const struct rotation_view *v, void *unused)
{
    if (v->marked || v->readers + v->clients == 0)
        return steps_works(r, v, unused);
    return mk_fault(r->fault, MK_ETIMEDOUT,
                    "clients and readers of the old %s: %" PRIu64
                    "; wait until they have moved, or add --force (a `coalition watch` of the old "
                    "file counts too: restart it with the new one)",
                    v->of->label.p, v->readers + v->clients);
}

/* A follower leaves once it has read up to the marker. */
static int steps_is_read_out(struct rotation *r, const struct rotation_view *v, void *unused)
{
    (void)unused;
    if (v->readers == 0)
        return rotation_need_answers(r, v);
    return mk_fault(r->fault, MK_ETIMEDOUT,
                    "followers that have not reached the marker of %s: %" PRIu64
                    "; wait for them, or add --force, and they skip what they lack",
                    v->of->label.p, v->readers);
}

static int steps_is_unspent(struct rotation *r, const struct rotation_view *v, void *unused)
{
    (void)unused;
    return v->marked ? steps_is_spent(r, v) : rotation_need_answers(r, v);
}

/* One that inherits a state has the old members, and cannot run before the old one is retired. */
static int steps_await_successor(struct rotation *r, const struct rotation_move *m)
{
    int rv = r->step == ROTATION_CHECK && r->proposal == NULL ? rotation_check_carry(r, m) : 0;

    if (rv == 0)
        rv = rotation_await(r, &m->change.after->component.reference, steps_is_unspent, NULL);
    return rv != 0 || r->step == ROTATION_CHECK ? rv : rotation_await_ready(r, m);
}

/* The Deployment is signed only once the successor runs. From then on, the nodes may free the old
 * one, so a command that resumes must not ask it. */
static bool steps_has_moved(struct rotation *r, const struct rotation_move *m)
{
    const struct mk_id *new = m->carries ? &m->change.after->component.reference.deployment : NULL;
    struct mk_bytes record;

    return new != NULL && r->step == ROTATION_RETIRE &&
           rotation_read(r->o->loop, &record, rotation_path(r, rotation_record_name(r, new)),
                         &r->arena, NULL) == 0;
}

static int steps_await_new(struct rotation *r, rotation_judge *judge)
{
    int rv = 0;

    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (m->carries)
            rv = steps_has_moved(r, m) ? rotation_await_carried(r, m) : steps_await_successor(r, m);
        else if (m->starts)
            rv = rotation_await(r, &m->change.after->component.reference, judge, NULL);
    }
    return rv;
}

/* --- up to the publication -------------------------------------------------------------------- */

static int steps_check(struct rotation *r)
{
    int rv = rotation_rebase_files(r);

    for (struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (m->ends)
            rv = rotation_await(r, &m->change.before->component.reference, steps_works_and_fits, m);
        if (rv == 0 && m->ends && m->starts && r->proposal == NULL)
            rv = rotation_check_writers(r, m);
    }
    if (rv == 0)
        rv = rotation_check_tickets(r);
    if (rv == 0)
        rv = rotation_check_seal(r);
    if (rv == 0 && rotation_starts_signers(r))
        rv = rotation_await(r, &r->after.issuer, steps_answers, NULL);
    if (rv == 0)
        rv = steps_await_new(r, steps_may_start);
    return rv == 0 && r->o->propose && r->ends ? rotation_propose(r) : rv;
}

static int steps_announce(struct rotation *r)
{
    int rv = rotation_tell_announcement(r);

    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (m->ends && !r->is_detached) /* the owners may still refuse */
            rv = rotation_mark_card(r, &m->change, /* retired= */ false);
    }
    return rv;
}

/* Where a stable id stays, its next Deployment moves every reader, so it waits for the cutover. */
static int steps_prepare(struct rotation *r)
{
    struct mk_bytes record;
    int rv = rotation_complete_file(r, NULL);

    if (rv == 0 && rotation_starts_signers(r) &&
        rotation_key(r, &r->after.issuer.operator_) != NULL)
        rv = rotation_sign_record(r, &record, &r->after.issuer);
    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (!m->starts || coa_change_stays(&m->change))
            continue;
        if (!m->change.after->component.is_module) /* it may have had Deployments before */
            rv = rotation_gossip(r, &m->change.after->component.reference);
        if (rv == 0)
            rv = rotation_sign_record(r, &record, &m->change.after->component.reference);
    }
    if (rv == 0 && r->republishes)
        rotation_note(r, "the new fingerprint is %s", MK_HEX(&r->after.ids.coalition_id));
    return rv;
}

static int steps_deploy(struct rotation *r)
{
    int rv = rotation_rebase_files(r);

    if (rv == 0)
        rv = rotation_deliver(r, rotation_stage_Founding);
    if (rv == 0)
        rv = steps_await_new(r, steps_runs);
    return rv != 0 ? rv : rotation_deliver(r, rotation_stage_Running);
}

static int steps_publish(struct rotation *r)
{
    int rv = r->republishes ? rotation_tell_publication(r) : 0;

    if (rv == 0)
        rv = rotation_rebase_files(r);
    if (rv == 0)
        rv = rotation_carry_cards(r);
    return rv != 0 ? rv : rotation_write_handshake(r);
}

/* --- the cutover ------------------------------------------------------------------------------ */

/* Followers of a stable id that stays are not waited for: only the marker moves them. */
static int steps_drain(struct rotation *r)
{
    uint64_t now = mk_wall_ms(r->o->loop), end = r->journal.published_ms + r->journal.window_ms;
    int rv = 0;

    if (end > now + r->o->timeout_ms)
        return mk_fault(r->fault, MK_ETIMEDOUT, "the window is open for another %s (%s)",
                        rotation_duration(&r->arena, end - now),
                        r->proposal != NULL ? "the owners' nodes do not shorten it"
                                            : "--window changes it");
    if (end > now)
        rotation_pause(r, (uint32_t)(end - now));
    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (m->ends && !coa_change_stays(&m->change) && !r->o->force)
            rv = rotation_await(r, &m->change.before->component.reference, steps_is_unused, NULL);
    }
    return rv;
}

/** Moves the followers of a stable id to its new deployment. */
static int steps_spread(struct rotation *r, const struct rotation_move *m)
{
    const struct mk_reference *old = &m->change.before->component.reference,
                              *new = &m->change.after->component.reference;
    struct mk_bytes record = {0};
    int rv = m->carries    ? rotation_await_carried(r, m)
             : r->o->force ? 0
                           : rotation_await(r, old, steps_is_read_out, NULL);

    if (rv == 0)
        rv = rotation_gossip(r, m->carries ? new : old);
    if (rv == 0)
        rv = rotation_sign_record(r, &record, new);
    if (rv == 0 && record.n > 0)
        rv = mk_network_publish(r->o->network, record, r->fault);
    if (rv == 0)
        rv = rotation_gossip(r, new);
    return rv != 0 || m->carries ? rv : rotation_gossip(r, old);
}

/* The marker fixes the hosts of a carried state, so the files are updated after it. */
static int steps_retire_organism(struct rotation *r, size_t i)
{
    int rv = rotation_mark(r, &r->moves[i]);
    const struct rotation_move *m;

    if (rv == 0)
        rv = rotation_rebase_files(r);
    if (rv != 0)
        return rv;
    m = &r->moves[i];
    return coa_change_stays(&m->change) ? steps_spread(r, m)
                                        : rotation_mark_card(r, &m->change, /* retired= */ true);
}

/* Only a log that still answers can be copied, and only a retired one cannot grow any more. */
static int steps_retire_chronicle(struct rotation *r, const struct rotation_move *m)
{
    bool marked = false;
    int rv = rotation_is_marked(r, &marked, &m->change.before->component.reference);

    if (rv == 0 && !marked)
        rv = rotation_archive(r);
    if (rv == 0)
        rv = rotation_mark(r, m);
    if (rv != 0)
        return rv;
    if (rotation_archive(r) != 0)
        rotation_note(r, "the archive may lack entries of the last moment (%s)", r->fault->text);
    rotation_note(r, "keep %s.chronicle, the old log, for `chronicle verify --earlier`",
                  r->o->folder);
    return 0;
}

static bool steps_ends_chronicle(const struct rotation_move *m)
{
    return m->ends && m->change.before->component.is_module &&
           m->change.before->component.kind == COA_CHRONICLE;
}

/* An old Chronicle that has no successor stays until it has recorded the others' end. */
static int steps_retire(struct rotation *r)
{
    int rv = rotation_rebase_files(r);

    /* The window has passed. The last delivery lets the nodes delete the old copies. */
    MK_ASSERT(rotation_phase(r) == ROTATION_PHASE_RETIRING);
    if (rv == 0 && !r->is_detached)
        rv = steps_await_new(r, steps_runs);
    for (size_t i = 0; rv == 0 && r->moves + i < r->moves_end; i++) {
        const struct rotation_move *m = &r->moves[i];

        if (m->ends && !m->change.before->component.is_module && !steps_has_moved(r, m))
            rv = steps_retire_organism(r, i);
    }
    if (rv == 0 && r->after.path != NULL && (r->is_detached || rotation_was_rebased(r)))
        rv = rotation_write_handshake(r);
    if (rv == 0)
        rv = rotation_carry_cards(r); /* those that changed during the window */
    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (steps_ends_chronicle(m))
            rv = m->starts ? steps_retire_chronicle(r, m) : 0;
        else if (m->ends && m->change.before->component.is_module)
            rv = rotation_mark(r, m);
    }
    if (rv == 0 && !r->starts && r->proposal != NULL)
        return rotation_send_stage(r, NULL, /* complete= */ true);
    return rv == 0 && r->starts ? rotation_deliver(r, rotation_stage_Complete) : rv;
}

static int steps_record(struct rotation *r)
{
    const struct rotation_side *home =
        rotation_ships(r->new_home, COA_CHRONICLE) ? r->new_home : r->old_home;
    const struct rotation_move *last_log = NULL;
    int rv = 0;

    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (steps_ends_chronicle(m) && !m->starts)
            last_log = m;
        rv = rotation_amend_card(r, &m->change);
    }
    if (rv != 0)
        return rv;
    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (m != last_log)
            rv = rotation_tell_cutover(r, home, m);
    }
    if (last_log != NULL && (rv == 0 || rv == MK_ERETIRED))
        rv = steps_retire_chronicle(r, last_log);
    if (rv == 0 && r->proposal != NULL && last_log != NULL)
        rv = rotation_send_stage(r, NULL, /* complete= */ true);
    return rv;
}

static const struct {
    const char *name;
    int (*take)(struct rotation *r);
} steps[ROTATION_STEPS] = {
    [ROTATION_CHECK] = {"check", steps_check},
    [ROTATION_ANNOUNCE] = {"announce", steps_announce},
    [ROTATION_SEAL] = {"seal", rotation_seal},
    [ROTATION_PREPARE] = {"prepare", steps_prepare},
    [ROTATION_TICKETS] = {"tickets", rotation_issue_tickets},
    [ROTATION_DEPLOY] = {"deploy", steps_deploy},
    [ROTATION_PUBLISH] = {"publish", steps_publish},
    [ROTATION_DRAIN] = {"drain", steps_drain},
    [ROTATION_RETIRE] = {"retire", steps_retire},
    [ROTATION_RECORD] = {"record", steps_record},
};

const char *rotation_step_name(enum rotation_step step)
{
    return steps[step].name;
}

int rotation_take_step(struct rotation *r)
{
    int rv = steps[r->step].take(r);

    rotation_unbind(r); /* or `drain` would count the operator as a client */
    return rotation_blame(r, rv, steps[r->step].name);
}
