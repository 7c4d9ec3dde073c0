/* run.c - opens a rotation, and takes its steps as the journal says. */
#include "rotation/propose.h"

#include <internal/assert.h>
#include <internal/cleanup.h>
#include <mosaik/member.h>
#include <stdio.h>

#define RUN_NOTE_MAX 1024u

MK_STRUCT_DEFINE(rotation_journal, "RotationJournal", ROTATION_JOURNAL_TABLE)

static void run_report(struct rotation *r, const char *event, const char *text)
{
    if (text != NULL)
        r->o->report(r->o->arg, event, r->step, text);
}

void rotation_note(struct rotation *r, const char *fmt, ...)
{
    char text[RUN_NOTE_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    run_report(r, "note", text);
}

int rotation_blame(struct rotation *r, int rv, const char *what)
{
    struct mk_fault why = *r->fault;

    return rv != 0 ? mk_fault_from(r->fault, rv, &why, "%s: %s", what, why.text) : 0;
}

int rotation_open(struct rotation *r, const struct rotation_options *o)
{
    const struct mk_bytes *shown;
    int rv;

    *r = (struct rotation){o, .before.path = o->before, .after.path = o->after,
                           .coalition.path = o->coalition};
    r->keeps = o->empties   ? ROTATION_KEEPS_NONE
               : o->propose ? ROTATION_KEEPS_CHANGED
                            : ROTATION_KEEPS_REVISED;
    r->fault = mk_arena_take(&r->arena, sizeof *r->fault);
    if (o->keys.n == 0)
        return mk_fault(r->fault, MK_EINVALID, "it needs an operator's key");
    shown = o->network != NULL ? mk_network_tickets(o->network, &r->n_tickets) : NULL;
    rv = mk_tickets_fit(shown, r->n_tickets, r->fault);
    if (rv != 0)
        return rv;
    for (size_t i = 0; i < r->n_tickets; i++)
        r->tickets[i] = mk_arena_bytes(&r->arena, shown[i]);
    rv = rotation_load(r, &r->before);
    if (rv == 0)
        rv = rotation_load(r, &r->after);
    return rv != 0 ? rv : rotation_load(r, &r->coalition);
}

int rotation_close(struct rotation *r, int rv, struct mk_fault *reterr)
{
    if (rv != 0)
        mk_fault_from(reterr, rv, r->fault, "%s", r->fault->text);
    rotation_unbind(r);
    coa_coalition_file_done(&r->before.file);
    coa_coalition_file_done(&r->after.file);
    coa_coalition_file_done(&r->coalition.file);
    mk_arena_done(&r->arena);
    return rv;
}

/* Clients follow a state that is kept by themselves, and cannot use the successor any earlier. */
static uint64_t run_default_window_ms(const struct rotation *r)
{
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->ends && !m->carries)
            return ROTATION_DAY_MS;
    }
    return r->ends ? 0 : ROTATION_DAY_MS;
}

/* A rotation goes on as it began. The caller compares the plans. */
static int run_plan_as_begun(struct rotation *r)
{
    int rv = 0;

    for (unsigned level = ROTATION_KEEPS_NONE;
         rv == 0 && level <= ROTATION_KEEPS_CHANGED && !mk_id_eq(&r->journal.plan, &r->plan);
         level++) {
        r->keeps = level;
        rv = rotation_plan(r);
    }
    return rv;
}

static int run_read_journal(struct rotation *r)
{
    struct rotation_journal *j = &r->journal;
    int rv = rotation_read_json(r->o->loop, j, &rotation_journal_type,
                                rotation_path(r, ROTATION_JOURNAL), &r->arena, r->fault);

    if (rv == MK_ENOTFOUND)
        *j = (struct rotation_journal){r->plan, .started_ms = mk_wall_ms(r->o->loop),
                                       .window_ms = run_default_window_ms(r)};
    else if (rv == 0 && rotation_was_rebased(r))
        j->plan = r->plan; /* the files are compared with the proposal instead */
    else if (rv != 0 || (rv = run_plan_as_begun(r)) != 0)
        return rv;
    if (r->o->window_ms != NULL)
        j->window_ms = *r->o->window_ms;
    if (mk_id_eq(&j->plan, &r->plan) &&
        (!j->fingerprint.some || mk_id_eq(&j->fingerprint.v, &r->after.ids.coalition_id)))
        return 0;
    return mk_fault(r->fault, MK_EINVALID,
                    "%s belongs to another rotation; to go on with that one, give the same files, "
                    "keys and --retire as before, and for a new one, another folder",
                    r->o->folder);
}

/** Says what the operator must see to, while the rotation can still be abandoned. */
static void run_warn(struct rotation *r)
{
    if (!rotation_ships(r->old_home, COA_CHRONICLE))
        rotation_note(r, "there is no Chronicle to announce it in%s: tell integrators yourself",
                      r->o->notes != NULL ? ", so --notes reach nobody" : "");
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->carries)
            rotation_describe_carry(r, m);
        else if (m->starts && m->ends && !m->change.after->component.is_module)
            rotation_note(r, "the new %s starts empty", m->change.after->ref.role.p);
        else if (m->starts && m->ends && m->change.after->component.kind == COA_ATLAS)
            rotation_note(r, "the old atlas ends; " ROTATION_CARDS_FATE);
        else if (rotation_loses(m))
            rotation_note(r, "the old %s ends, and its data is left behind",
                          m->change.before->ref.role.p);
        if (rotation_reverts_code(m))
            rotation_note(r, "the new %s " ROTATION_REVERTS_CODE ". " ROTATION_REVERTS_ADVICE,
                          m->change.after->ref.role.p);
    }
}

static void run_pass(struct rotation *r, unsigned steps_done, bool by_nodes)
{
    MK_ASSERT(steps_done >= r->journal.steps_done && steps_done <= ROTATION_STEPS);
    MK_ASSERT(rotation_may_pass(rotation_phase(r), rotation_phase_after(steps_done), by_nodes));
    r->journal.steps_done = (uint8_t)steps_done;
}

static int run_step(struct rotation *r)
{
    const char *text = rotation_describe(r, r->step);
    int rv;

    if (r->step < r->journal.steps_done || r->o->dry_run) {
        run_report(r, r->step < r->journal.steps_done ? "skipped" : "planned", text);
        return 0;
    }
    MK_ASSERT(r->step == r->journal.steps_done); /* no step is left out */
    run_report(r, "started", text);
    rv = text != NULL ? rotation_take_step(r) : 0;
    if (rv != 0 && r->o->news_is_optional && r->coalition.path != NULL &&
        (r->step == ROTATION_ANNOUNCE || r->step == ROTATION_RECORD)) {
        rotation_note(r, "the coalition has not recorded it (%s); tell integrators yourself",
                      r->fault->text);
        rv = 0;
    }
    if (rv == MK_ETIMEDOUT && r->proposal != NULL && r->step > ROTATION_CHECK &&
        r->step != ROTATION_DRAIN)
        rv = rotation_note_members(r);
    if (rv == MK_ETIMEDOUT && r->step > ROTATION_CHECK) /* the window may have been changed */
        /* The timeout is the error to report. */
        (void)rotation_write_json(r, ROTATION_JOURNAL, &rotation_journal_type, &r->journal);
    if (rv != 0)
        return rv;
    run_pass(r, r->step + 1, /* by_nodes= */ false);
    /* Not on later runs, which must work after the old deployments are gone. */
    if (r->step == ROTATION_RETIRE && r->proposal != NULL && r->starts)
        rotation_note_absent_owners(r);
    if (r->step == ROTATION_SEAL)
        r->journal.fingerprint = (struct mk_opt_id){true, r->after.ids.coalition_id};
    if (r->step == ROTATION_PUBLISH)
        r->journal.published_ms = mk_wall_ms(r->o->loop);
    return rotation_write_json(r, ROTATION_JOURNAL, &rotation_journal_type, &r->journal);
}

/* Finds the plan, and how far an earlier run has come. Always end with rotation_close(). */
static int run_find_plan(struct rotation *r, const struct rotation_options *o)
{
    int rv = rotation_open(r, o);

    if (rv == 0)
        rv = rotation_plan(r);
    if (rv == 0)
        rv = run_read_journal(r);
    return rv == 0 ? rotation_read_proposal(r) : rv;
}

/* The same for a command that takes steps. Once it retires or has detached, a refusal would save
 * nothing. */
static int run_resume(struct rotation *r, const struct rotation_options *o)
{
    MK_TRY(run_find_plan(r, o));
    if (rotation_phase(r) >= ROTATION_PHASE_RETIRING || rotation_was_detached(r))
        return 0;
    if (r->proposal == NULL && rotation_phase(r) == ROTATION_PHASE_NEW)
        MK_TRY(rotation_check_choices(r));
    return rotation_check_losses(r);
}

/** Takes the steps from `first` to `last`, but none after --until. */
static int run_steps(struct rotation *r, unsigned first, unsigned last)
{
    int rv = 0;

    for (unsigned step = first; rv == 0 && step <= mk_min(last, r->o->until); step++) {
        r->step = step;
        rv = run_step(r);
        if (rv == 0 && step == ROTATION_CHECK && rotation_phase(r) < ROTATION_PHASE_RETIRED)
            run_warn(r);
    }
    return rv;
}

static int run_begin(struct rotation *r)
{
    const enum rotation_phase phase = rotation_phase(r);
    const bool was_detached = r->proposal != NULL && rotation_was_detached(r);
    int rv = r->o->dry_run ? 0 : rotation_introduce(r);

    r->is_detached = was_detached || (r->o->detach && r->ends && phase < ROTATION_PHASE_RETIRING);
    if (rv == 0 && was_detached && r->o->until < ROTATION_RETIRE)
        rv = mk_fault(r->fault, MK_EINVALID,
                      "--until cannot stop a rotation that the nodes carry out; use --withdraw");
    if (rv == 0 && r->is_detached && !was_detached)
        rv = rotation_check_detach(r);
    if (rv == 0 && !r->o->dry_run && r->proposal != NULL && phase != ROTATION_PHASE_NEW &&
        phase < ROTATION_PHASE_RETIRED)
        rv = rotation_check_resumed(r);
    return rv;
}

/* After a later rotation, this one's Deployments and cards would point readers back. */
static int run_catch_up(struct rotation *r)
{
    bool is_outdated = false;
    int rv = 0;

    for (const struct rotation_move *m = r->moves; rv == 0 && !is_outdated && m < r->moves_end;
         m++) {
        if (m->starts)
            rv = rotation_is_marked(r, &is_outdated, &m->change.after->component.reference);
    }
    run_pass(r, is_outdated ? ROTATION_STEPS : ROTATION_RETIRE, /* by_nodes= */ true);
    return rv;
}

/** Hands the rotation to the nodes. *ret_leaves: the command has nothing to do until they finish.
 */
static int run_detach(struct rotation *r, bool *ret_leaves)
{
    int rv = 0;

    *ret_leaves = false;
    if (!r->is_detached || r->o->dry_run || rotation_phase(r) >= ROTATION_PHASE_RETIRED)
        return 0;
    if (rotation_most_members_say(r, MK_PROPOSAL_COMPLETE))
        return run_catch_up(r);
    if (!rotation_was_detached(r))
        rv = rotation_detach(r);
    *ret_leaves = true;
    if (rv == 0 && !r->o->detach) {
        mk_fault(r->fault, 0, "the nodes carry this rotation out, and have not finished");
        return rotation_note_members(r);
    }
    if (rv == 0)
        run_report(r, "detached", MK_HEX(&r->proposal->hash));
    return rv;
}

int rotation_run(const struct rotation_options *o, struct mk_fault *reterr)
{
    struct rotation r;
    bool leaves = false;
    int rv = run_resume(&r, o);

    if (rv == 0)
        rv = run_begin(&r);
    if (rv == 0)
        rv = run_steps(&r, ROTATION_CHECK, ROTATION_TICKETS);
    if (rv == 0)
        rv = run_detach(&r, &leaves);
    if (rv != 0 || leaves)
        return rotation_close(&r, rv, reterr);
    rv = run_steps(&r, ROTATION_DEPLOY, ROTATION_RECORD);
    if (rv == 0 && rotation_phase(&r) == ROTATION_PHASE_FINISHED && r.starts && r.proposal == NULL)
        rotation_note(
            &r, "send %s, as it is now, to the operators of any hosts that lack this last copy",
            o->folder);
    if (rv == 0 && rotation_phase(&r) == ROTATION_PHASE_FINISHED)
        run_report(&r, "finished", "the rotation is complete");
    else if (rv == 0)
        run_report(&r, "paused",
                   o->dry_run ? "a dry run: nothing was changed"
                              : "run it without --until to go on");
    return rotation_close(&r, rv, reterr);
}

int rotation_await_consent(const struct rotation_options *o, uint64_t wait_ms,
                           struct mk_fault *reterr)
{
    struct rotation r;
    int rv = run_resume(&r, o);

    if (rv == 0)
        rv = rotation_introduce(&r);
    if (rv == 0 && r.proposal != NULL)
        rv = rotation_wait_for_owners(&r, wait_ms);
    return rotation_close(&r, rv, reterr);
}

int rotation_withdraw(const struct rotation_options *o, struct mk_fault *reterr)
{
    struct rotation r;
    int rv = run_find_plan(&r, o);

    if (rv == 0)
        rv = rotation_introduce(&r);
    if (rv == 0)
        rv = rotation_cancel_proposal(&r);
    return rotation_close(&r, rv, reterr);
}

int rotation_list_losses(const struct rotation_options *o, rotation_loss_cb *cb,
                         struct mk_fault *reterr)
{
    struct rotation r;
    int rv = run_resume(&r, o);

    if (rv == 0 && r.ends && rotation_phase(&r) < ROTATION_PHASE_RETIRED)
        rv = rotation_measure_losses(&r, cb);
    return rotation_close(&r, rv, reterr);
}

static int run_record(struct rotation *r, const struct coa_part *retired,
                      const struct mk_opt_component_ref *next)
{
    const struct coa_part successor = {.ref = next->v, .content = next->v.content_hash};
    const struct rotation_move m = {{retired, next->some ? &successor : NULL}, .ends = true};
    int rv = rotation_introduce(r);

    r->plan = retired->ref.deployment.v;
    r->step = ROTATION_RECORD;
    r->old_home = r->new_home = &r->before;
    if (rv == 0)
        rv = rotation_mark_card(r, &m.change, /* retired= */ true);
    if (rv == 0)
        rv = rotation_tell_cutover(r, &r->before, &m);
    if (rv == 0)
        rv = rotation_amend_card(r, &m.change);
    return rv == MK_ERETIRED ? 0 : rv; /* a retired module records nothing, not even its own end */
}

int rotation_record_marker(const struct rotation_options *o, const struct mk_id *stable_id,
                           const struct mk_retirement_marker *marker, struct mk_fault *reterr)
{
    struct rotation r;
    struct coa_changes all;
    int rv = rotation_open(&r, o);

    if (rv != 0)
        return rotation_close(&r, rv, reterr);
    all = coa_file_changes(&r.before.file, NULL, &r.arena);
    rv = mk_fault(r.fault, MK_ENOTFOUND, "it is neither a member nor a module of %s", o->before);
    for (size_t i = 0; i < all.n; i++) {
        if (mk_id_eq(&all.v[i].before->ref.stable_id, stable_id))
            rv = run_record(&r, all.v[i].before, &marker->replacement);
    }
    return rotation_close(&r, rv, reterr);
}
