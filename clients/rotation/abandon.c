/* abandon.c - a node's part after a rotation was withdrawn, or has lost to another.
 *
 * The successors retire with markers that point back, and leave the release after the grace. An old
 * deployment and its successor must never both retire. So a member signs only one of the two
 * markers, and a withdrawal that comes after an old marker is ignored. */
#include "rotation/following.h"

#include <coalition/retirement.h>
#include <internal/assert.h>

#define ABANDON_PATIENCE_MS 15000U /* with a successor that has no leader */

/* Early in the window, no honest member can have signed an old marker. Later, a liar may hold such
 * signatures back, so enough members must confirm that they have made none. */
static int abandon_check_old_markers(struct following *x)
{
    const struct mk_id proposal = mk_proposal_hash(&x->record->header);
    struct rotation *r = &x->p.r;
    int rv = 0;

    if (x->memory.has_signed)
        return mk_fault(r->fault, MK_ETIMEDOUT,
                        "this member has signed the retirement of an old deployment");
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        struct mk_fault why;

        if (m->ends &&
            mk_gather_renunciation(x->f->node, &follow_old(m)->deployment, &proposal, &why) != 0 &&
            mk_hosted_runs(x->f->node, &follow_old(m)->deployment))
            rv = mk_fault_from(r->fault, MK_ETIMEDOUT, &why, "%s", why.text);
    }
    return mk_sub_sat(x->memory.abandoned_ms, r->journal.started_ms) < r->journal.window_ms / 2
               ? 0
               : rv;
}

static int abandon_read_life(struct rotation *r, const struct rotation_view *v, void *is_alive)
{
    *(bool *)is_alive = rotation_need_answers(r, v) != 0 || 2 * v->health.with_log > v->health.n;
    return 0;
}

static struct rotation_successor_facts abandon_examine(struct following *x,
                                                       const struct rotation_move *m)
{
    const struct mk_reference *new = follow_new(m);
    struct mk_node *node = x->f->node;
    struct mk_retirement_marker marker;
    struct mk_hosted own;
    const bool has_leader = mk_hosted_state(node, &own, &new->deployment) && own.has_leader;
    struct rotation_successor_facts f = {
        .runs_here = mk_hosted_runs(node, &new->deployment),
        .carries = m->carries,
        .is_elsewhere = x->f->has_elsewhere(x->f->arg, &new->deployment),
        .is_marked = mk_hosted_marker(node, &marker, &new->deployment),
        .is_in_effect = mk_hosted_is_retired(node, &new->deployment)};
    struct rotation *r = &x->p.r;
    bool is_alive = true;

    if (rotation_successor_phase_of(&f) != ROTATION_SUCCESSOR_NEEDLESS && !has_leader &&
        mk_wall_ms(r->o->loop) >=
            x->memory.abandoned_ms + mk_max(r->o->grace_ms, ABANDON_PATIENCE_MS))
        rotation_await(r, new, abandon_read_life, &is_alive);
    f.is_deserted = !is_alive;
    return f;
}

/** 0: the node need not run m's successor any longer. */
static int abandon_successor(struct following *x, const struct rotation_move *m,
                             const struct rotation_successor_facts *f, bool has_lost)
{
    const struct mk_reference *new = follow_new(m);
    const struct mk_retirement_instant later = {0};
    struct rotation *r = &x->p.r;
    int rv;

    switch (rotation_successor_phase_of(f)) {
    case ROTATION_SUCCESSOR_NEEDLESS:
        return 0;
    case ROTATION_SUCCESSOR_IN_GRACE:
        return mk_fault(r->fault, MK_ETIMEDOUT,
                        "the new %s has retired, and is dropped after the grace", new->label.p);
    case ROTATION_SUCCESSOR_RUNNING:
        break;
    }
    rv = has_lost ? 0 : abandon_check_old_markers(x);
    MK_ASSERT(x->undoing == ROTATION_UNDOING_BEGUN);
    MK_ASSERT(rv != 0 || has_lost || !x->memory.has_signed); /* only one of the two markers */
    if (rv == 0)
        rv = rotation_sign_with_grace(x, &new->deployment,
                                      m->ends ? coa_rotation(later, m->change.before->ref)
                                              : coa_retired(later));
    if (rv == 0)
        mk_fault(r->fault, 0, "the marker is submitted");
    return rotation_blame(r, MK_ETIMEDOUT,
                          mk_arena_printf(&r->arena, "abandoning the new %s", new->label.p));
}

/* The progress is reset first, so that the release is written again if it is needed after all. */
static int abandon_begin(struct following *x)
{
    struct rotation *r = &x->p.r;
    int rv;

    x->progress.update = MK_ZERO_ID;
    rv = rotation_save_progress(x);
    if (rv == 0)
        rv = rotation_deliver(r, x->progress.stage.tag == rotation_stage_Signing
                                     ? rotation_stage_Signing
                                     : rotation_stage_Running);
    x->memory.abandoned_ms = mk_max(mk_wall_ms(r->o->loop), 1);
    return rv != 0 ? rv : rotation_save_memory(x);
}

/* The node then closes the successors, and deletes those that have retired. facts: of each move. */
static int abandon_drop(struct following *x, const struct rotation_successor_facts *facts)
{
    struct rotation *r = &x->p.r;
    const struct rotation_file flag = {MK_STR(ROTATION_ABANDONED), mk_hash(MK_BYTES("", 0))};
    const struct rotation_release empty = {
        r->journal.started_ms, {rotation_stage_Running}, .files = {&flag, 1}};
    int rv;

    MK_ASSERT(r->is_abandoned && x->undoing == ROTATION_UNDOING_BEGUN);
    for (size_t i = 0; i < x->memory.moves.n; i++)
        MK_ASSERT(rotation_successor_phase_of(&facts[i]) == ROTATION_SUCCESSOR_NEEDLESS);
    rv = rotation_write_json(r, ROTATION_MANIFEST, &rotation_release_type, &empty);
    x->memory.is_dropped = true;
    if (rv == 0)
        rv = rotation_save_memory(x);
    return rv != 0 ? rv : mk_fault(r->fault, 0, "its new deployments are dropped");
}

/* Another proposal may have the same successor, and then completes it itself. */
static bool abandon_is_too_late(const struct following *x)
{
    for (const struct rotation_move *m = x->p.r.moves; m < x->p.r.moves_end; m++) {
        if (rotation_has_succeeded(x, m) &&
            !x->f->has_elsewhere(x->f->arg, &follow_new(m)->deployment))
            return true;
    }
    return false;
}

static int abandon_finish_instead(struct following *x, bool has_lost)
{
    int rv;

    x->must_finish = x->p.r.is_detached = true;
    rv = has_lost ? mk_fault(x->p.r.fault, 0,
                             "a part of it is done, so its new deployments keep running")
                  : rotation_follow_advance(x);
    x->memory.is_closed = rv == 0;
    return rv != 0 ? rv : rotation_save_memory(x);
}

static int abandon_round(struct following *x)
{
    struct rotation *r = &x->p.r;
    const bool has_lost = rotation_check_rivals(x) != 0;
    struct rotation_successor_facts *facts =
        mk_arena_take(&r->arena, (x->memory.moves.n + 1) * sizeof *facts);
    int rv;

    if (abandon_is_too_late(x))
        return abandon_finish_instead(x, has_lost);
    r->is_abandoned = true;
    rv = r->starts && x->memory.abandoned_ms == 0 ? abandon_begin(x) : 0;
    if (rv != 0)
        return rv;
    for (const struct rotation_move *m = r->moves; !x->memory.is_dropped && m < r->moves_end; m++) {
        if (!m->starts)
            continue;
        facts[m - r->moves] = abandon_examine(x, m);
        if (abandon_successor(x, m, &facts[m - r->moves], has_lost) != 0)
            rv = MK_ETIMEDOUT;
    }
    if (rv != 0)
        return rv;
    x->memory.is_closed = !r->starts;
    for (size_t i = 0; i < x->memory.moves.n; i++)
        x->memory.is_closed |= x->old[i].is_marked;
    if (r->starts && !x->memory.is_dropped)
        return abandon_drop(x, facts);
    rv = rotation_save_memory(x);
    return rv != 0 ? rv : MK_ENOTFOUND;
}

static bool abandon_has_work(const struct following *x)
{
    const struct mk_proposal_committees *all = &x->record->header.committees;
    bool has_work = !x->memory.is_dropped;
    struct mk_retirement_marker unused;

    for (size_t i = 0; i < all->n; i++)
        has_work |= mk_hosted_marker(x->f->node, &unused, &all->v[i].deployment);
    return has_work && !x->memory.is_closed;
}

static int abandon_read(struct following *x, struct mk_bytes *ret, const char *name,
                        struct mk_fault *reterr)
{
    return coa_disk_read(x->f->loop, ret, mk_files_join(&x->p.arena, x->f->folder, mk_str_of(name)),
                         MK_PROPOSAL_CONTENT_MAX, &x->p.arena, reterr);
}

/* A host that was away has nothing to drop, but the others may need its word. One that followed the
 * rotation under 0.5.0 has a release, and no record of what it has signed. */
static void abandon_answer_others(struct following *x)
{
    const struct mk_proposal_header *h = &x->record->header;
    const struct mk_id proposal = mk_proposal_hash(h);
    const char *release = mk_files_join(&x->p.arena, x->f->folder, MK_STR(ROTATION_MANIFEST));

    if (x->memory.has_signed || (!x->memory.is_dropped && mk_files_exists(x->f->loop, release, 0)))
        return;
    for (size_t i = 0; i < h->committees.n; i++)
        mk_gather_answer_renunciation(x->f->node, &h->committees.v[i].deployment, &proposal);
}

int rotation_abandon(const struct rotation_follower *f, const struct mk_proposal_record *proposal,
                     struct mk_fault *reterr)
{
    struct following x;
    int rv = rotation_follow_open(&x, f, proposal, reterr);

    if (rv == 0)
        abandon_answer_others(&x);
    if (rv == 0 && !abandon_has_work(&x))
        rv = MK_ENOTFOUND;
    if (rv == 0)
        rv = abandon_read(&x, &x.terms, FOLLOW_TERMS, reterr);
    if (rv == 0)
        rv = abandon_read(&x, &x.encoded, FOLLOW_UPDATE, reterr);
    if (rv == 0)
        rv = rotation_follow_plan(&x, reterr);
    if (rv == 0)
        rv = abandon_round(&x);
    return rotation_follow_close(&x, rv, reterr);
}
