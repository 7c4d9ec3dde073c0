/* guard.c - see guard.h. */
#include "organism/guard.h"
#include "organism/note.h"
#include "organism/offline.h"
#include "organism/state_limit.h"

#include <internal/checked.h>
#include <coalition/file.h>
#include <internal/fiber.h>
#include <internal/fatal_run.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define GUARD_QUERY_MS 4000u
#define GUARD_MEMORY_MIB 1024u
#define GUARD_HOST_SHARE 4u /* by default a rule gets at most a quarter of the host's memory */
#define GUARD_RETRY_FACTOR 10u
#define GUARD_LAST_FACTOR 100u
#define GUARD_COMPLETED_FUEL 1000u /* times a WebAssembly module's fuel */

static struct coa_rule_limits guard_limits = {ORGANISM_TIME_MS, GUARD_QUERY_MS, GUARD_MEMORY_MIB};

uint32_t organism_guard_query_ms(void)
{
    return guard_limits.query_ms;
}

static const char *guard_describe(struct mk_arena *a, uint32_t cause, int signo, bool is_query)
{
    switch ((enum mk_guard_cause)cause) {
    case MK_GUARD_TIME:
        return mk_arena_printf(a, "it exceeded the time limit (%s = %u)",
                               is_query ? "query_ms" : "time_ms",
                               is_query ? guard_limits.query_ms : guard_limits.time_ms);
    case MK_GUARD_MEMORY:
        return mk_arena_printf(a, "it exceeded the memory limit (memory_mib = %u)",
                               guard_limits.memory_mib);
    case MK_GUARD_STACK:
        return ORGANISM_OUT_OF_STACK;
    case MK_GUARD_SIGNALED:
        return mk_arena_printf(a, "it crashed (%s)", strsignal(signo));
    case MK_GUARD_EXITED:
        return "it ended its process";
    case MK_GUARD_FINISHED:
    case MK_GUARD_LEAKED:
        break;
    }
    return "its process was killed or ended meanwhile, perhaps for lack of memory";
}

static void guard_report_death(struct mk_fault *ret, const struct organism_death *d)
{
    struct mk_arena a = {0};
    const char *cause = guard_describe(&a, d->cause, (int)d->signo, d->place.run.index == 0);

    if (d->cause == MK_GUARD_LEAKED)
        mk_fault(ret, 0, "the node restarted to free the memory of rules that it had ended");
    else if (d->place.run.index == 0)
        mk_fault(ret, 0,
                 "the node restarted after the query %s did not finish: %s; that query now runs in "
                 "a child process",
                 d->rule, cause);
    else
        mk_fault(ret, 0,
                 "the node restarted after the rule %s did not finish in entry %" PRIu64 ": %s",
                 d->rule, d->place.run.index, cause);
    mk_arena_done(&a);
}

void organism_guard_set_limits(const struct coa_rule_limits *limits)
{
    const uint64_t share_mib = (mk_guard_host_memory() >> 20) / GUARD_HOST_SHARE;

    guard_limits = (struct coa_rule_limits){
        limits->time_ms != 0 ? limits->time_ms : ORGANISM_TIME_MS,
        limits->query_ms != 0 ? limits->query_ms : GUARD_QUERY_MS,
        limits->memory_mib != 0 ? limits->memory_mib
                                : (uint32_t)mk_min(GUARD_MEMORY_MIB, share_mib)};
}

const char *organism_guard_describe(struct mk_arena *a, struct mk_guard_outcome death)
{
    return guard_describe(a, death.cause, death.signo, /* is_query= */ false);
}

int organism_guard_open_trial(void (*dies)(struct mk_guard_outcome why), struct mk_fault *reterr)
{
    organism_note_open_in_memory();
    return mk_guard_start((const char *const[]){"", NULL}, dies, reterr);
}

int organism_guard_open(struct mk_fault *ret_previous, const struct coa_rule_limits *limits,
                        const char *dir, const char *const *command, struct mk_fault *reterr)
{
    struct organism_death last;

    organism_guard_set_limits(limits);
    if (organism_note_open(&last, dir, reterr) != 0)
        return MK_EIO;
    if (last.times > 0) {
        guard_report_death(ret_previous, &last);
        mk_note_fatal_run();
    }
    return mk_guard_start(command, organism_note_restarting, reterr);
}

void organism_guard_close(void)
{
    organism_note_close();
}

/* Without any limit. A crash ends the process. */
static void guard_call(void *call)
{
    const struct organism_call *c = call;

    if (c->rule(&c->run->context, c->input) != 0)
        coa_fail(&c->run->context, "it returned an error without coa_refuse()");
    organism_state_require_memory(c->run);
}

/* A module has a stack of its own, and may yield. Native code gets the thread's. */
static void guard_on_its_stack(const struct organism_call *c, void (*call)(void *arg), void *arg)
{
    if (c->run->machine->organism->guest != NULL)
        call(arg);
    else
        mk_fiber_call_outside(call, arg);
}

static void guard_plain(const struct organism_call *c)
{
    struct organism_call call = *c;

    guard_on_its_stack(c, guard_call, &call);
}

/* A binding that halts an expired rule adds where the rule was. */
void organism_guard_halt(struct organism_run *r, struct mk_guard_outcome outcome)
{
    const enum mk_guard_cause cause = outcome.cause;
    const char *text =
        outcome.is_short
            ? "it needs more memory than the node has left; do less in one run"
            : guard_describe(&r->arena, cause, outcome.signo, r->kind == ORGANISM_QUERY);

    coa_halt(&r->context, r->result == ORGANISM_HALTED
                              ? mk_arena_printf(&r->arena, "%s; %s", text, r->why)
                              : text);
    r->cause = text;
    r->halt_cause = cause == MK_GUARD_TIME     ? MK_RUN_TIME
                    : cause == MK_GUARD_MEMORY ? MK_RUN_MEMORY
                    : cause == MK_GUARD_STACK  ? MK_RUN_STACK
                                               : MK_RUN_CRASH;
}

static struct mk_guard_limits guard_limits_of(const struct organism_run *r, uint32_t factor)
{
    return (struct mk_guard_limits){
        .ms = r->kind == ORGANISM_QUERY ? guard_limits.query_ms : guard_limits.time_ms,
        .bytes = (uint64_t)guard_limits.memory_mib << 20,
        .factor = factor,
        .may_jump = !r->machine->organism->has_binding,
        .returns = r->machine->organism->guest != NULL,
        .keeps_reserve = factor != 0 && r->factor != GUARD_COMPLETED_FUEL,
        .forgives_load = r->kind != ORGANISM_QUERY}; /* a query's client relies on the deadline */
}

struct guard_limited {
    struct organism_call call;
    struct mk_guard_limits limits;
    struct mk_guard_outcome outcome;
};

static void guard_call_limited(void *limited)
{
    struct guard_limited *x = limited;

    x->outcome = mk_guard_call(&x->limits, guard_call, &x->call);
}

struct mk_guard_outcome organism_guard_run(const struct organism_call *c, uint32_t factor)
{
    struct guard_limited x = {*c, guard_limits_of(c->run, factor)};

    guard_on_its_stack(c, guard_call_limited, &x);
    /* Every member refuses it at the same write, and nothing that follows can change that. */
    if (x.outcome.is_short && c->run->need > 0) {
        c->run->result = ORGANISM_REFUSED;
        x.outcome.cause = MK_GUARD_FINISHED;
    }
    if (x.outcome.cause != MK_GUARD_FINISHED)
        organism_guard_halt(c->run, x.outcome);
    return x.outcome;
}

static void guard_yield_unnoted(void)
{
    organism_note_pause(mk_fiber_yield);
}

bool organism_guard_yield(void)
{
    if (mk_fiber_should_yield())
        mk_guard_pause(mk_guard_is_in_call() ? guard_yield_unnoted : mk_fiber_yield);
    return !mk_fiber_is_cancelled() && mk_guard_expired() == MK_GUARD_FINISHED;
}

/* A stranger's code never runs without a limit. One member can make the others try again, so
 * further attempts get no more time than the second. */
static uint32_t guard_factor_of(const struct organism_run *r, const struct mk_attempt *attempt)
{
    if (r->machine->organism->guest == NULL)
        return attempt->factor;
    if (attempt->factor == 0)
        return GUARD_LAST_FACTOR;
    return attempt->id.attempt > 0 ? mk_min(attempt->factor, GUARD_RETRY_FACTOR) : attempt->factor;
}

/* A run that a member has completed must not lack fuel here, though the engine may be another. */
static void guard_set_fuel(struct organism_run *r, const struct mk_attempt *attempt)
{
    const bool completed =
        attempt->factor == 0 || (attempt->factor == GUARD_LAST_FACTOR && organism_offline_is_on());

    r->factor = completed ? GUARD_COMPLETED_FUEL : attempt->factor;
}

void organism_guard_start(const struct organism_call *c, const struct mk_id *deployment,
                          uint64_t entry)
{
    const struct mk_attempt attempt = {.id.index = entry, .factor = !organism_offline_is_on()};

    if (organism_offline_is_on() || c->run->machine->organism->guest != NULL)
        (void)organism_guard_entry(c, deployment, &attempt);
    else
        guard_plain(c);
}

static struct mk_guard_outcome guard_watch(struct organism_call c,
                                           const struct organism_place *place, uint32_t factor)
{
    struct mk_guard_outcome outcome;

    organism_note_enter(place, c.name);
    outcome = organism_guard_run(&c, factor);
    organism_note_leave();
    return outcome;
}

bool organism_guard_entry(const struct organism_call *c, const struct mk_id *deployment,
                          const struct mk_attempt *attempt)
{
    const struct organism_place place = {*deployment, attempt->id};
    const struct organism_death *death;

    guard_set_fuel(c->run, attempt);
    if (organism_offline_is_on()) {
        organism_offline_run(c, deployment, attempt);
        return false;
    }
    if (!mk_guard_is_ready()) {
        guard_plain(c);
        return c->run->expensive;
    }
    death = organism_note_death(&place);
    /* Without limits the run may be a long one that its owner has interrupted. */
    if (death == NULL || (death->cause == MK_GUARD_FINISHED && attempt->factor == 0))
        return guard_watch(*c, &place, guard_factor_of(c->run, attempt)).expensive ||
               c->run->expensive;
    organism_guard_halt(c->run, (struct mk_guard_outcome){death->cause, (int)death->signo});
    return true;
}

uint64_t organism_guard_entry_ms(const struct organism_run *r, const struct mk_attempt *attempt)
{
    return (guard_limits.time_ms + organism_run_earned_ns(r) / 1000000) *
           guard_factor_of(r, attempt);
}

/* --- queries ---------------------------------------------------------------------------------- */

static void guard_put_bytes(struct mk_buf *out, struct mk_bytes bytes)
{
    mk_put_varint(out, bytes.n);
    mk_buf_put(out, bytes.p, bytes.n);
}

static void guard_query_in_child(void *call, struct mk_buf *out)
{
    const struct organism_run *r = ((const struct organism_call *)call)->run;

    guard_plain(call);
    mk_buf_put_u8(out, (uint8_t)r->result);
    guard_put_bytes(out, mk_str_bytes(mk_str_of(r->why != NULL ? r->why : "")));
    guard_put_bytes(out, mk_str_bytes(mk_str_of(r->cause != NULL ? r->cause : "")));
    guard_put_bytes(out, r->answer);
}

static struct mk_str guard_take(struct mk_arena *a, struct mk_reader *in)
{
    return mk_arena_str(a, mk_bytes_str(mk_read_stated(in, mk_read_varint(in))));
}

static void guard_take_result(struct organism_run *r, struct mk_reader in)
{
    struct mk_str cause;

    r->result = mk_min(mk_read_u8(&in), ORGANISM_HALTED);
    r->why = guard_take(&r->arena, &in).p;
    cause = guard_take(&r->arena, &in);
    r->cause = cause.n > 0 ? cause.p : NULL;
    r->answer = mk_str_bytes(guard_take(&r->arena, &in));
}

/* True: the child did not finish the query. */
static bool guard_isolate(struct organism_call c)
{
    const struct mk_guard_child child = {c.run->machine->organism->fork, guard_query_in_child, &c};
    const struct mk_guard_limits limits = guard_limits_of(c.run, 1);
    struct mk_guard_outcome outcome = {0};
    struct mk_buf result = {0};
    struct mk_fault why;

    if (mk_guard_call_in_child(&outcome, &result, &limits, &child, &why) != 0)
        coa_halt(&c.run->context, why.text);
    else if (outcome.cause != MK_GUARD_FINISHED)
        organism_guard_halt(c.run, outcome);
    else
        guard_take_result(c.run, (struct mk_reader){result.p, result.n});
    mk_buf_done(&result);
    return outcome.cause != MK_GUARD_FINISHED;
}

/* A jump loses what the query has allocated. One that returns may have kept memory as well. */
static void guard_query_in_place(const struct organism_call *c, const struct organism_place *place)
{
    const struct mk_guard_outcome outcome = guard_watch(*c, place, 1);

    if (outcome.jumped)
        organism_note_isolate(place);
    else if (outcome.cause != MK_GUARD_FINISHED)
        organism_note_suspect(place);
}

static struct organism_place guard_place_of_query(const struct organism_call *c)
{
    return (struct organism_place){c->run->machine->organism->type_hash, {.number = c->run->index}};
}

static void guard_query_isolated(void *call)
{
    const struct organism_call *c = call;
    const struct organism_place place = guard_place_of_query(c);

    if (guard_isolate(*c))
        organism_note_isolate(&place);
}

/* The node waits for a child, so a mere suspicion does not isolate a module, which is sandboxed. */
void organism_guard_query(const struct organism_call *c)
{
    const struct organism_machine *m = c->run->machine;
    const struct organism_place place = guard_place_of_query(c);
    struct organism_call call = *c;

    if (!mk_guard_is_ready())
        guard_plain(c);
    else if (organism_note_is_isolated(&place) || (m->query_is_risky && m->organism->guest == NULL))
        mk_fiber_call_outside(guard_query_isolated, &call);
    else
        guard_query_in_place(c, &place);
}
