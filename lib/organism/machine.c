/* machine.c - decides which rule an entry runs, and what its result does.
 *
 * Machine time stands still while a committee is idle. The members bring it up before they order a
 * command or answer a query (spec/committees.md, "Rest"), so this machine asks only for the times
 * at which it has work of its own. */
#include "organism/growth.h"
#include "organism/guard.h"
#include "organism/queries.h"
#include "organism/reports.h"
#include "organism/state_limit.h"
#include "organism/succession.h"

#include <internal/access.h>
#include <internal/apply.h>
#include <internal/fiber.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define TICK_MS 1000u
#define TIMERS_PER_TICK 1024u
#define TIMER_RETRY_MS COA_MINUTE_MS
#define SAVED_STARTED 1u /* in the first byte of a snapshot */
#define SAVED_WAITS 2u
/* The reason may hold addresses and paths, which differ between members. */
#define FAILED_TEXT "failed: the rule has a bug and changed nothing; see a member's log"
#define SKIPPED_TEXT "failed: the rule %.48s did not finish and changed nothing; see a member's log"

/* --- running a rule --------------------------------------------------------------------------- */

/* A new committee has no earlier state with which it could go on. */
static bool machine_must_succeed(const struct organism_run *r)
{
    return r->machine->starting;
}

static const char *machine_describe(struct organism_run *r, const char *name)
{
    const char *verb = r->result == ORGANISM_HALTED ? "could not run here" : "failed";

    if (r->kind == ORGANISM_UPGRADE && !r->machine->in_test)
        return mk_arena_printf(&r->arena, "the rule %s %s: %s (revision %u)", name, verb, r->why,
                               r->context.revision);
    return mk_arena_printf(&r->arena, "the rule %s %s: %s", name, verb, r->why);
}

static void machine_note_error(struct organism_run *r, struct mk_apply *a, const char *name)
{
    struct organism_machine *m = r->machine;
    enum mk_cause cause = MK_CAUSE_RULE_FAILED;

    if (r->result == ORGANISM_HALTED)
        cause = r->kind == ORGANISM_START ? MK_CAUSE_LIMIT : MK_CAUSE_NONE;
    m->n_errors++;
    mk_fault_for(&m->error, 0, cause, "%s", machine_describe(r, name));
    m->error_in_timer = r->kind == ORGANISM_TIMER;
    organism_diagnostics_failed(r, a, m->error.text);
    if (a != NULL && (r->result == ORGANISM_HALTED || machine_must_succeed(r))) {
        mk_apply_halt_for(a, cause, m->error.text);
        m->halted = !m->in_test;
    } else if (a != NULL) {
        organism_failures_add(&m->failures, a, r->input);
    }
    r->why = FAILED_TEXT;
    if (r->kind == ORGANISM_QUERY && r->result == ORGANISM_HALTED)
        r->why = mk_arena_printf(&r->arena, "failed: the query %.48s did not finish: %s", name,
                                 r->cause != NULL ? r->cause : "see the member's log");
}

static bool machine_guard(const struct organism_call *c, struct mk_apply *a,
                          struct mk_attempt *attempt)
{
    struct organism_watch *w = c->run->machine->watch;
    bool expensive;

    if (w != NULL)
        w->begins(w, c->name, attempt);
    if (c->run->kind == ORGANISM_UPGRADE)
        organism_reads_clear(&c->run->machine->reads);
    expensive = organism_guard_entry(c, &mk_apply_roster(a)->deployment, attempt);
    if (c->run->kind == ORGANISM_UPGRADE && c->run->result != ORGANISM_OK)
        organism_reads_explain(c->run);
    if (c->run->kind == ORGANISM_UPGRADE && c->run->machine->organism->n_modules > 0) {
        organism_state_enforce(c->run, a);
        expensive = true; /* members without the module vote to skip it, so answers must wait */
    }
    if (w != NULL)
        w->ended(w, c->run);
    return expensive;
}

/* Whatever went wrong, the committee must not go on with unconverted state. So the member abandons
 * the run, and the revision begins only if a quorum completes it. */
static void machine_abandon_upgrade(struct organism_run *r)
{
    struct organism_machine *m = r->machine;

    if (r->result != ORGANISM_HALTED) {
        r->result = ORGANISM_FAILED;
        r->halt_cause = MK_RUN_HALT;
    }
    m->failed_revision = r->context.revision;
    mk_fault(&m->upgrade_error, 0, "%s", r->why);
    if (m->in_test) {
        m->n_errors++;
        mk_fault(&m->error, 0, "%s", machine_describe(r, "upgrade"));
    }
}

static struct organism_suspect machine_suspect(const struct organism_run *r)
{
    const struct coa_context *c = &r->context;
    struct organism_suspect s = {ORGANISM_TIMERS, .command = r->index, .input = r->input};

    if (r->kind == ORGANISM_COMMAND) {
        s.origin = c->from_member || c->from_operator ? ORGANISM_INSIDERS : ORGANISM_STRANGERS;
        s.sender = *c->sender;
    } else if (c->source != NULL) {
        s.origin = ORGANISM_SOURCES;
        memcpy(s.sender.b, c->source->b, sizeof s.sender.b);
    }
    return s;
}

/* Refuses a command that must not run now. Timers and sources are held back earlier. */
static bool machine_is_paused(struct organism_run *r)
{
    const struct organism_machine *m = r->machine;
    struct organism_suspect s;
    struct mk_fault why;

    if (r->kind != ORGANISM_COMMAND || m->penalties.n == 0)
        return false;
    s = machine_suspect(r);
    if (organism_penalties_admit(&m->penalties, &s, m->time_ms, &why) == 0)
        return false;
    organism_refuse(r, MK_CAUSE_PAUSED, "%s", why.text);
    return true;
}

/* A gap's rule follows each skipped commit, so it must not end a row of skips. */
static bool machine_ends_streak(const struct organism_run *r, const struct mk_apply *a)
{
    return r->result == ORGANISM_OK && r->kind != ORGANISM_TIMER &&
           (r->kind != ORGANISM_GAP || !mk_apply_counts_losses(a));
}

static void machine_account(const struct organism_run *r, const struct mk_apply *a)
{
    struct organism_machine *m = r->machine;

    if (a == NULL || r->kind == ORGANISM_START)
        return;
    if (r->kind == ORGANISM_UPGRADE) {
        if (r->result == ORGANISM_OK)
            organism_penalties_clear(&m->penalties); /* the bug may be fixed */
    } else if (r->skipped) {
        const struct organism_suspect s = machine_suspect(r);

        organism_penalties_charge(&m->penalties, &s, a, m->time_ms);
    } else if (machine_ends_streak(r, a)) {
        organism_penalties_succeeded(&m->penalties);
    }
}

/* Neither the outcome nor its text may depend on the cause, which can differ between members. */
static void machine_attempt(const struct organism_call *c, struct mk_apply *a)
{
    struct organism_run *r = c->run;
    struct mk_attempt attempt;

    if (mk_run_enter(a, c->name, &attempt)) {
        const bool expensive = machine_guard(c, a, &attempt);

        if (r->kind == ORGANISM_UPGRADE && r->result != ORGANISM_OK && !mk_fiber_is_cancelled()) {
            machine_abandon_upgrade(r);
        } else if (r->result != ORGANISM_HALTED) {
            mk_run_leave(a, expensive);
            return;
        }
        organism_diagnostics_failed(r, a, machine_describe(r, c->name));
        if (!mk_run_abandon(a, r->halt_cause, organism_guard_entry_ms(r, &attempt),
                            machine_describe(r, c->name))) {
            r->result = ORGANISM_HALTED;
            return;
        }
    }
    r->result = ORGANISM_FAILED;
    r->skipped = true;
    r->why = mk_arena_printf(&r->arena, SKIPPED_TEXT, c->name);
}

static void machine_invoke(const struct organism_call *c, struct mk_apply *a)
{
    const struct organism_run *r = c->run;

    if (a == NULL) {
        organism_guard_query(c);
    } else if (machine_must_succeed(r) || (r->machine->in_test && r->kind != ORGANISM_UPGRADE)) {
        mk_apply_name_rule(a, c->name);
        organism_guard_start(c, &mk_apply_roster(a)->deployment, mk_apply_index(a));
    } else {
        machine_attempt(c, a);
    }
    organism_diagnostics_ran(r, a, c->name);
}

/* A timer or a source has no sender who would see the refusal, so it is logged. */
static void machine_check_room(struct organism_run *r, const struct mk_apply *a, const char *name)
{
    struct organism_machine *m = r->machine;

    organism_state_enforce(r, a);
    if (r->need > 0 && r->kind != ORGANISM_COMMAND && !m->in_test) {
        m->n_errors++;
        mk_fault(&m->error, 0, "the rule %s changed nothing: %s", name, r->why);
    }
}

static bool machine_must_wait(const struct organism_run *r, const struct mk_apply *a)
{
    return r->result == ORGANISM_REFUSED && r->need > 0 && mk_apply_has_capacities(a);
}

static void machine_pace_source(const struct organism_run *r, const struct mk_apply *a)
{
    struct organism_machine *m = r->machine;

    if (machine_must_wait(r, a))
        organism_waits_add_source(&m->waits, r->context.source, r->need, m->time_ms);
    else
        organism_waits_end_source(&m->waits, r->context.source);
}

/* a is NULL for a query. */
static void machine_run(struct organism_run *r, struct mk_apply *a, const char *name,
                        coa_rule *rule, const void *input)
{
    const struct coa_handler *h = organism_handler(r->machine->organism, r->kind, r->index);

    if (r->machine->halted) {
        organism_refuse(r, MK_CAUSE_REFUSED, "halted: this member has stopped");
        return;
    }
    if (machine_is_paused(r))
        return;
    if (a != NULL)
        organism_state_begin(r, a);
    if (rule != NULL)
        machine_invoke(&(struct organism_call){r, name, rule, input}, a);
    machine_account(r, a);
    if (r->skipped || mk_fiber_is_cancelled())
        return;
    if (h != NULL && h->answer != NULL && r->answer.n == 0)
        coa_fail(&r->context, "it gave no answer");
    if (a != NULL)
        machine_check_room(r, a, name);
    if (r->result == ORGANISM_REFUSED && machine_must_succeed(r))
        r->result = ORGANISM_FAILED;
    if (r->result == ORGANISM_FAILED || r->result == ORGANISM_HALTED)
        machine_note_error(r, a, name);
    else if (r->result == ORGANISM_OK && a != NULL)
        organism_run_commit(r, a);
}

static uint64_t machine_index_of(uint64_t tag)
{
    return tag >= MK_FULL_ANSWER_TAG ? tag - MK_FULL_ANSWER_TAG : tag;
}

/* A command of a later revision is refused in the same words as by a build that lacks it. */
static void machine_call(struct organism_run *r, struct mk_apply *a, uint64_t tag,
                         struct mk_reader in)
{
    const bool full = tag >= MK_FULL_ANSWER_TAG;
    const uint64_t index = machine_index_of(tag);
    const struct coa_handler *h = organism_handler(r->machine->organism, r->kind, index);
    const void *input;

    if (in.failed || h == NULL || h->since > r->context.revision ||
        (full && !organism_has_full_answer(h, r->context.revision))) {
        organism_refuse(r, MK_CAUSE_UNKNOWN_COMMAND, "command: unknown variant at revision %u",
                        r->context.revision);
        return;
    }
    r->index = (unsigned)index;
    r->input = MK_BYTES(in.p, in.n);
    input = organism_run_arguments(r, h);
    if (input == NULL)
        organism_refuse(r, MK_CAUSE_BAD_ARGUMENTS, "command: the arguments do not fit its layout");
    else
        machine_run(r, a, h->name, h->rule, input);
    if (!full)
        organism_run_shorten_answer(r, h);
}

static int machine_do_nothing(struct coa_context *c, const void *input)
{
    (void)c;
    (void)input;
    return 0;
}

/* Each Revise entry has a run, even if there is nothing to convert yet. A program that lacks the
 * revision counts on that (state/revision.c). */
static void machine_enter_revision(struct organism_machine *m, struct mk_apply *a,
                                   unsigned revision)
{
    const struct coa_organism *o = m->organism->author;
    struct organism_run r;

    organism_run_begin(&r, m, mk_apply_surfaces(a),
                       revision == 0 ? ORGANISM_START : ORGANISM_UPGRADE);
    r.context.revision = (uint16_t)revision;
    if (revision == 0)
        machine_run(&r, a, "start", o->start, NULL);
    else
        machine_run(&r, a, "upgrade",
                    m->started && o->upgrade != NULL ? o->upgrade : machine_do_nothing, NULL);
    mk_arena_done(&r.arena);
}

static int machine_upgrade_steps(struct coa_context *c, const void *from)
{
    const struct organism_run *r = organism_run_of(c);
    coa_rule *upgrade = r->machine->organism->author->upgrade;
    int rv = 0;

    for (unsigned revision = *(const uint16_t *)from + 1u;
         upgrade != NULL && rv == 0 && r->result == ORGANISM_OK &&
         revision <= r->machine->base.revision && mk_guard_expired() == MK_GUARD_FINISHED;
         revision++) {
        c->revision = (uint16_t)revision;
        rv = upgrade(c, NULL);
    }
    return rv;
}

bool organism_machine_upgrade(struct organism_machine *m, struct mk_apply *a, uint16_t from)
{
    struct organism_run r;

    organism_run_begin(&r, m, mk_apply_surfaces(a), ORGANISM_UPGRADE);
    machine_run(&r, a, "upgrade", machine_upgrade_steps, &from);
    mk_arena_done(&r.arena);
    return r.result == ORGANISM_OK;
}

const struct coa_code_module *organism_module_in_force(const struct organism_machine *m)
{
    return &m->organism->modules[m->in_force];
}

/* A new committee may reach a revision before it knows the time. The rules always see `start`
 * first, and then each upgrade. */
static void machine_start(struct organism_machine *m, struct mk_apply *a)
{
    if (m->started)
        return;
    m->started = m->starting = true;
    if (m->organism->n_modules > 0)
        organism_succession_start(m, a);
    for (unsigned revision = 0; revision <= m->base.revision; revision++)
        machine_enter_revision(m, a, revision);
    m->starting = false;
}

int organism_machine_observe(struct organism_machine *m, struct mk_apply *a, unsigned source,
                             const struct mk_id *member, struct mk_bytes input,
                             struct mk_fault *reterr)
{
    const struct coa_observed *s = &m->organism->author->sources[source];
    struct organism_run r;
    const void *value;
    bool lost;
    int rv;

    machine_start(m, a);
    organism_run_begin(&r, m, mk_apply_surfaces(a), ORGANISM_SOURCE);
    r.index = source;
    r.input = input;
    r.context.source = member;
    value = organism_run_commit_value(&r, s, m->in_test);
    if (value == NULL)
        organism_refuse(&r, MK_CAUSE_BAD_ARGUMENTS, "source: the commit does not fit its layout");
    else
        machine_run(&r, a, s->surface.name, s->rule, value);
    machine_pace_source(&r, a);
    lost = r.skipped ? mk_apply_counts_losses(a) : r.need > 0 && !machine_must_wait(&r, a);
    rv =
        r.result == ORGANISM_OK ? 0 : mk_fault(reterr, lost ? MK_ELIMIT : MK_EREFUSED, "%s", r.why);
    mk_arena_done(&r.arena);
    return rv;
}

struct mk_bytes organism_gap_input(uint64_t first, uint64_t last, struct mk_arena *arena)
{
    struct mk_buf input = {0};

    mk_put_varint(&input, first);
    mk_put_varint(&input, last);
    return mk_arena_keep_bytes(arena, &input);
}

int organism_machine_miss(struct organism_machine *m, struct mk_apply *a, unsigned source,
                          const struct mk_id *member, struct mk_bytes input,
                          struct mk_fault *reterr)
{
    struct mk_reader in = {input.p, input.n};
    struct coa_gap gap = {source, mk_read_varint(&in)};
    const bool follows_skip = mk_run_was_skipped(a);
    struct organism_run r;
    int rv;

    gap.last = mk_read_varint(&in);
    if (in.failed || in.n > 0 || gap.first == 0 || gap.last < gap.first)
        return mk_fault(reterr, MK_EREFUSED, "gap: expected 1 <= first <= last");
    machine_start(m, a);
    organism_run_begin(&r, m, mk_apply_surfaces(a), ORGANISM_GAP);
    r.index = source;
    r.input = input;
    r.context.source = member;
    machine_run(&r, a, "gap", m->organism->author->gap, &gap);
    if (!follows_skip) /* waiting would run the skipped commit again */
        machine_pace_source(&r, a);
    rv = r.result == ORGANISM_OK ? 0 : mk_fault(reterr, MK_EREFUSED, "%s", r.why);
    mk_arena_done(&r.arena);
    return rv;
}

/* --- entries ---------------------------------------------------------------------------------- */

/* The sender stands for the observed member. */
static int machine_apply_test_source(struct organism_machine *m, struct mk_apply *a, uint64_t tag,
                                     struct mk_reader in)
{
    const uint64_t source = mk_read_varint(&in);
    struct mk_fault why;
    struct mk_id member;

    if (source >= m->organism->author->n_sources)
        return mk_refuse(a, "source: there is no source %" PRIu64, source);
    if (m->organism->author->sources[source].since > m->base.revision)
        return mk_refuse(a, "source: it is not observed at revision %u", m->base.revision);
    memcpy(member.b, mk_apply_sender(a)->b, sizeof member.b);
    if ((tag == ORGANISM_TAG_TEST_GAP ? organism_machine_miss : organism_machine_observe)(
            m, a, (unsigned)source, &member, MK_BYTES(in.p, in.n), &why) != 0)
        return mk_refuse(a, "%s", why.text);
    return 0;
}

static bool machine_is_report(const struct organism_machine *m, uint64_t tag)
{
    const struct coa_handler *h =
        organism_handler(m->organism, ORGANISM_COMMAND, machine_index_of(tag));

    return h != NULL && organism_report_since(m->organism->author, h) <= m->base.revision;
}

static int machine_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes command)
{
    struct organism_machine *m = organism_machine_of(base);
    struct mk_reader in = {command.p, command.n};
    const uint64_t tag = mk_read_varint(&in);
    struct organism_run r;
    int rv = 0;

    if (tag == ORGANISM_TAG_POLL || tag == ORGANISM_TAG_REPORT)
        return organism_failures_apply(&m->failures, a, tag, in);
    if ((tag == ORGANISM_TAG_TEST_SOURCE || tag == ORGANISM_TAG_TEST_GAP) && m->in_test)
        return machine_apply_test_source(m, a, tag, in);
    if (m->time_ms == 0)
        return mk_refuse_for(a, MK_CAUSE_STARTING,
                             "starting: the members have not agreed on the time yet; try again");
    if (tag == ORGANISM_TAG_APPROVE && m->organism->n_modules > 0)
        return organism_succession_approve(m, a, in);
    /* The runtime has refused every sender that is neither a writer nor on the roster. */
    if (!machine_is_report(m, tag - m->organism->first_tag) && mk_apply_require_writer(a) != 0)
        return MK_EREFUSED;
    organism_run_begin(&r, m, mk_apply_surfaces(a), ORGANISM_COMMAND);
    r.context.sender = mk_apply_sender(a);
    r.context.from_member = mk_roster_has(mk_apply_roster(a), r.context.sender);
    r.context.from_operator = mk_apply_is_operator(a, r.context.sender);
    machine_call(&r, a, tag - m->organism->first_tag, in);
    if (r.result == ORGANISM_OK)
        mk_answer(a, r.answer);
    else
        rv = mk_refuse_for(a, organism_run_cause(&r), "%s", r.why);
    mk_arena_done(&r.arena);
    return rv;
}

static int machine_query(struct mk_machine *base, const struct mk_surfaces *s,
                         struct mk_bytes query, struct mk_buf *answer, struct mk_fault *reterr)
{
    struct mk_reader in = {query.p, query.n};
    const uint64_t tag = mk_read_varint(&in);
    struct organism_run r;
    int rv = 0;

    organism_run_begin(&r, organism_machine_of(base), s, ORGANISM_QUERY);
    machine_call(&r, NULL, tag, in);
    if (r.result == ORGANISM_OK)
        mk_buf_put(answer, r.answer.p, r.answer.n);
    else
        rv = mk_fault_for(reterr, MK_EREFUSED, organism_run_cause(&r), "%s", r.why);
    mk_arena_done(&r.arena);
    return rv;
}

static void machine_fire(struct organism_machine *m, struct mk_apply *a, struct mk_str name,
                         uint8_t skips)
{
    struct organism_run r;

    organism_run_begin(&r, m, mk_apply_surfaces(a), ORGANISM_TIMER);
    name = mk_arena_str(&r.arena, name);
    r.input = mk_str_bytes(name);
    machine_run(&r, a, "timer", m->organism->author->timer, &name);
    if (!machine_must_wait(&r, a))
        organism_waits_end_timer(&m->waits, r.input);
    /* A periodic timer sets itself again, so one bad input would otherwise end it permanently. */
    if (r.skipped)
        organism_timers_back_off(&m->timers, r.input, m->time_ms, skips);
    else if (machine_must_wait(&r, a))
        organism_timers_set(&m->timers, r.input,
                            organism_waits_add_timer(&m->waits, r.input, r.need, m->time_ms));
    else if (r.result == ORGANISM_FAILED || r.need > 0)
        organism_timers_set(&m->timers, r.input, mk_add_sat(m->time_ms, TIMER_RETRY_MS));
    m->timers.last_skipped = r.skipped;
    mk_arena_done(&r.arena);
}

/* A timer that has waited for room comes before those that are due. */
static bool machine_take_timer(struct organism_machine *m, struct mk_apply *a,
                               struct mk_buf *ret_name, uint8_t *ret_skips)
{
    if (m->waits.timers.n == 0 || m->time_ms < m->timers.resume_ms ||
        !organism_waits_next_timer(&m->waits, ret_name, organism_state_room(m, a)))
        return organism_timers_take(&m->timers, m->time_ms, ret_name, ret_skips);
    organism_timers_set(&m->timers, mk_buf_bytes(ret_name), COA_NEVER);
    *ret_skips = 0;
    return true;
}

static void machine_advanced(struct mk_machine *base, struct mk_apply *a)
{
    struct organism_machine *m = organism_machine_of(base);
    struct mk_buf name = {0};
    uint8_t skips;

    m->time_ms = mk_apply_time_ms(a);
    organism_penalties_expire(&m->penalties, m->time_ms);
    machine_start(m, a);
    if (m->organism->n_modules > 0)
        organism_succession_step(m, a);
    for (unsigned i = 0;
         i < TIMERS_PER_TICK && !organism_penalties_hold_timers(&m->penalties, m->time_ms) &&
         machine_take_timer(m, a, &name, &skips);
         i++) {
        machine_fire(m, a, mk_buf_str(&name), skips);
        mk_buf_clear(&name);
    }
    mk_buf_done(&name);
    organism_waits_release_sources(&m->waits, organism_state_room(m, a), m->time_ms);
}

/* Pauses, waits for room and the comparison of failures are rare, and all end by machine time. */
static bool machine_needs_every_tick(const struct organism_machine *m)
{
    return !m->started || m->penalties.n > 0 || !organism_waits_are_empty(&m->waits) ||
           !mk_id_eq(&m->failures.hash, &m->failures.settled);
}

static uint64_t machine_waits_for(const struct mk_machine *base)
{
    const struct organism_machine *m = organism_machine_of(base);
    const uint64_t tick_ms = mk_add_sat(m->time_ms, TICK_MS);

    return machine_needs_every_tick(m) ? tick_ms
                                       : mk_max(tick_ms, organism_timers_next(&m->timers));
}

static void machine_revised(struct mk_machine *base, struct mk_apply *a)
{
    machine_enter_revision(organism_machine_of(base), a, base->revision);
}

/* --- snapshots, opening and closing ----------------------------------------------------------- */

static void machine_snapshot(const struct mk_machine *base, struct mk_buf *out)
{
    const struct organism_machine *m = organism_machine_of(base);
    const bool waits = !organism_waits_are_empty(&m->waits);

    mk_buf_put_u8(out, (m->started ? SAVED_STARTED : 0) | (waits ? SAVED_WAITS : 0));
    mk_put_varint(out, m->time_ms);
    organism_failures_save(&m->failures, out);
    organism_timers_save(&m->timers, out);
    if (waits)
        organism_waits_save(&m->waits, out);
    organism_penalties_save(&m->penalties, out);
}

static int machine_restore(struct mk_machine *base, struct mk_bytes snapshot,
                           struct mk_fault *reterr)
{
    struct organism_machine *m = organism_machine_of(base);
    struct mk_reader in = {snapshot.p, snapshot.n};
    const uint8_t flags = mk_read_u8(&in);

    m->started = (flags & SAVED_STARTED) != 0;
    m->halted = false; /* a member in doubt puts that off, and may rewind instead */
    m->time_ms = mk_read_varint(&in);
    organism_failures_load(&m->failures, &in);
    organism_timers_load(&m->timers, &in);
    organism_waits_clear(&m->waits);
    if ((flags & SAVED_WAITS) != 0)
        organism_waits_load(&m->waits, &in);
    organism_penalties_load(&m->penalties, &in);
    in.failed |=
        m->organism->n_modules > 0 && organism_module_in_force(m)->revision != base->revision;
    if (in.failed || in.n != 0 || flags > (SAVED_STARTED | SAVED_WAITS))
        return mk_fault(reterr, MK_EMALFORMED, "the snapshot of %s is malformed", base->ops->name);
    return 0;
}

static void machine_caps(const struct mk_machine *base, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    const struct organism_machine *m = organism_machine_of(base);

    mk_caps_put(io, (struct mk_cap){"timers", m->timers.by_name.n, ORGANISM_TIMERS_MAX,
                                    .remedy = "wait until some have fired"});
    if (m->organism->n_modules > 0)
        mk_caps_put(io, (struct mk_cap){
                            "state_bytes", organism_state_size(m, s),
                            organism_module_in_force(m)->state_limit,
                            .remedy = "delete data, or upgrade to a module with a higher limit"});
}

static void machine_free(struct mk_machine *base)
{
    struct organism_machine *m = organism_machine_of(base);

    organism_timers_clear(&m->timers);
    organism_waits_clear(&m->waits);
    organism_penalties_clear(&m->penalties);
    mk_buf_done(&m->scratch);
    organism_diagnostics_done(&m->diagnostics);
    organism_reads_clear(&m->reads);
    mk_arena_done(&m->arena);
    mk_free(m);
}

/* A build whose first commands were reordered or retyped would read an old log differently. With
 * their layouts in its signature, it can neither open that log nor join that committee. */
static uint32_t machine_version(const struct coa_organism *o)
{
    struct mk_buf text = {0};
    struct mk_id hash;

    for (unsigned i = 0; i < o->n_commands && o->commands[i].since == 0; i++) {
        struct mk_type input = *organism_type_or_empty(o->commands[i].input);

        input.name = o->commands[i].name;
        mk_layout(&text, &input);
    }
    hash = mk_hash(mk_buf_bytes(&text));
    mk_buf_done(&text);
    return mk_read_u32le(&(struct mk_reader){hash.b, sizeof hash.b});
}

struct mk_machine_ops organism_machine_ops(const struct coa_organism *author)
{
    return (struct mk_machine_ops){.name = author->type,
                                   .version = machine_version(author),
                                   .surfaces = author->specs,
                                   .n_surfaces = author->n_specs,
                                   .apply = machine_apply,
                                   .query = machine_query,
                                   .snapshot = machine_snapshot,
                                   .restore = machine_restore,
                                   .advanced = machine_advanced,
                                   .waits_for = machine_waits_for,
                                   .free = machine_free,
                                   .revision = author->revision,
                                   .skips_inputs = true,
                                   .revised = machine_revised,
                                   .query_hooks = &organism_query_hooks,
                                   .caps = machine_caps,
                                   .describe = organism_describe};
}

struct organism_machine *organism_machine_new(const struct organism *o, const void *content)
{
    const struct mk_type *t = o->author->content.type;
    struct organism_machine *m = mk_alloc(sizeof *m);

    m->base.ops = &o->ops;
    m->organism = o;
    if (o->n_modules > 0)
        m->base.revision = o->modules[0].revision;
    if (t != NULL) {
        m->encoded = mk_encode_in(&m->arena, t, content);
        m->content = mk_decode_in(&m->arena, t, m->encoded);
    }
    organism_timers_init(&m->timers);
    organism_waits_init(&m->waits);
    return m;
}
