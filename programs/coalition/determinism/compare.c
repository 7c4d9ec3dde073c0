/* compare.c - runs steps on a replica of `check organism`, and reports the first that fails or
 * gives another result than before. */
#include "code.h"
#include "checker.h"
#include "self.h"

#include <mosaik/text.h>

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#define DAY_S INT64_C(86400)
#define STEP_SHOWN 1000      /* bytes */
#define WALL_MS_TIMED 60000u /* the limits count CPU time, and the machine may be busy */

#define ANOTHER_PROCESS                                                                            \
    "another process", "look for the clock, random numbers, addresses, and the order of a set or " \
                       "hash table"
#define ANOTHER_DATE \
    "another date and time zone", "use machine time in UTC instead of the clock, and sort sets"

/* Each has its own hash seed, since one seed orders a set of two alike half of the time. */
static const struct replica_kind kinds[CHECKER_REPLICAS] = {
    {ANOTHER_PROCESS},
    {ANOTHER_PROCESS},
    {ANOTHER_PROCESS},
    {ANOTHER_PROCESS},
    {ANOTHER_DATE, 4060 * DAY_S + 31037, "EAST-13:45"},
    {ANOTHER_DATE, -(3825 * DAY_S + 27143), "WEST+11"},
    {"restored snapshots", "keep all state in maps and streams, and none in global variables",
     .restores = true},
};

bool compare_restores(unsigned replica)
{
    return kinds[replica].restores;
}

static int compare_launch(const struct checker *c, const struct checker_run *run,
                          struct replica_launch *l, const struct organism_step *steps, size_t n,
                          struct mk_fault *reterr)
{
    const int fd = replica_write_steps(steps, n);
    struct mk_arena a = {0};
    const char *arguments[] = {"check", "organism", c->file, NULL, NULL, NULL, NULL, NULL};
    const char **next = arguments + 5;
    int rv;

    if (fd < 0)
        return mk_fault(reterr, MK_EIO, "cannot write a temporary file: %s", strerror(errno));
    arguments[3] = mk_arena_printf(&a, "--replica=%u", run->replica + 1);
    arguments[4] = mk_arena_printf(&a, "--steps=%d", fd);
    if (c->timeout_ms > 0)
        *next++ = mk_arena_printf(&a, "--timeout=%" PRIu32 "ms", c->timeout_ms);
    if (code_given_path() != NULL)
        *next = mk_arena_printf(&a, "--program=%s", code_given_path());
    l->kind = &kinds[run->replica];
    l->hash_seed = (uint32_t)(c->seed * CHECKER_REPLICAS + run->replica);
    l->timeout_ms = c->timeout_ms > 0 ? c->timeout_ms : WALL_MS_TIMED;
    l->words = words_join(
        &a, run->python != NULL ? words_join(&a, run->python, self_command() + 1) : self_command(),
        arguments);
    rv = replica_launch(l, reterr);
    close(fd);
    mk_arena_done(&a);
    return rv;
}

/* --- a run that is reported ------------------------------------------------------------------- */

struct comparison {
    struct checker *checker;
    struct checker_run *run;
    size_t first, n;
    bool out_of_time;
    struct mk_buf output;              /* of the step that runs */
    struct replica_record last, wrong; /* wrong: the earliest that failed or differs, if `done` */
};

static void compare_print_step(const struct checker *c, FILE *to, size_t step)
{
    struct mk_buf text = {0};
    size_t shown;

    organism_step_print(&text, c->organism, &organism_steps(&c->script.steps)[step]);
    shown = to == stdout ? text.n : mk_min(text.n, STEP_SHOWN);
    while (shown < text.n && !mk_utf8_valid(text.p, shown))
        shown--;
    (void)fprintf(to, "step %zu: %.*s%s\n", step + 1, (int)shown, mk_buf_text(&text),
                  shown < text.n ? "..." : "");
    mk_buf_done(&text);
}

static void compare_print_result(FILE *to, const char *replica, const struct replica_record *r)
{
    (void)fprintf(to, "  %s: state %.16s, %s%s\n", replica, MK_HEX(&r->state),
                  r->status == MK_EREFUSED  ? "refused: "
                  : r->status != 0          ? ""
                  : r->text.text[0] != '\0' ? "answer "
                                            : "accepted",
                  r->text.text);
}

/* Scripts expect two lines for each step on standard output. */
static void compare_print_output(struct mk_buf *output)
{
    if (output->n == 0)
        return;
    flush_output();
    (void)fputs(mk_buf_text(output), stderr);
}

static bool compare_take(void *arg, const struct replica_record *record)
{
    struct comparison *x = arg;
    struct replica_record *expected, *r = &x->last;

    if (record->note == REPLICA_FUEL)
        organism_fuel_note(&x->checker->fuel, record->text.text, record->fuel);
    if (record->note == REPLICA_OUTPUT)
        mk_buf_put_str(&x->output, record->text.text);
    if (record->note != REPLICA_NO_NOTE)
        return true;
    if (record->step >= x->n)
        return false;
    x->run->began = true;
    *r = *record;
    r->step += x->first;
    if (!r->done)
        return true;
    x->run->n_done++;
    expected = &checker_expected(x->checker)[r->step];
    if (!expected->done && x->checker->verbose) {
        compare_print_step(x->checker, stdout, r->step);
        compare_print_output(&x->output);
        compare_print_result(stdout, "result", r);
    }
    mk_buf_clear(&x->output);
    if (!expected->done)
        *expected = *r;
    if ((r->status == MK_EINVALID || r->status != expected->status ||
         !mk_id_eq(&r->state, &expected->state) || !mk_id_eq(&r->result, &expected->result)) &&
        (!x->wrong.done || r->step < x->wrong.step))
        x->wrong = *r;
    x->out_of_time = x->run->cpu_ms_max > 0 && r->cpu_ms > x->run->cpu_ms_max;
    /* The restoring replica goes backwards, so it may yet find an earlier step. */
    return r->status != MK_EINVALID && !x->out_of_time &&
           (!x->wrong.done || kinds[x->run->replica].restores);
}

static bool compare_is_first(const struct checker_run *run)
{
    return run->replica == 0 && run->python == NULL;
}

static int compare_report_failure(const struct comparison *x, const struct replica_record *r,
                                  const char *why, bool slow)
{
    compare_print_step(x->checker, stderr, r->step);
    if (x->run->python != NULL)
        return complain(STATUS_CHECK, "under %s, %s", x->run->python_name, why);
    if (r->out_of_fuel)
        complain(STATUS_CHECK,
                 "%s; raise `fuel` in the project's coalition-build.toml and build again, or make "
                 "the rule refuse this input before it does the work",
                 why);
    else
        complain(STATUS_CHECK, "%s; fix the rule, or make it refuse this input", why);
    if (compare_is_first(x->run))
        shrink_report(x->checker, r->step, slow);
    return STATUS_CHECK;
}

static int compare_report_difference(const struct comparison *x)
{
    const struct replica_kind *kind = &kinds[x->run->replica];

    compare_print_step(x->checker, stderr, x->wrong.step);
    compare_print_result(stderr, "the first replica", &checker_expected(x->checker)[x->wrong.step]);
    compare_print_result(stderr, x->run->python != NULL ? x->run->python_name : kind->differs,
                         &x->wrong);
    if (x->run->python != NULL)
        return complain(STATUS_CHECK,
                        "%s gives another result at this step, so hosts with that version would "
                        "disagree with this one: look for formatted enums, the texts of exceptions "
                        "and Unicode tables. If all hosts use one version, name it with --python",
                        x->run->python_name);
    return complain(STATUS_CHECK,
                    "replicas differ at this step, so a rule is not deterministic: %s",
                    kind->advice);
}

int compare_run(struct checker *c, struct checker_run *run, size_t first)
{
    const size_t end = organism_steps_count(&c->script.steps);
    const size_t more = end * sizeof(struct replica_record) - c->expected.n;
    struct comparison x = {c, run, first, end - first, .last.done = true};
    struct replica_launch l = {.quiet = run->python != NULL, .take = compare_take, .arg = &x};
    struct mk_fault fault = {"the process ended early"};
    int rv;

    if (more > 0)
        memset(mk_buf_grow(&c->expected, more), 0, more);
    rv = compare_launch(c, run, &l, organism_steps(&c->script.steps) + first, x.n, &fault);
    mk_buf_done(&x.output);
    if (x.wrong.done && (compare_is_first(run) || x.wrong.over_time))
        return compare_report_failure(&x, &x.wrong, x.wrong.text.text, x.wrong.over_time);
    if (x.wrong.done)
        return compare_report_difference(&x);
    if (!x.last.done)
        return compare_report_failure(&x, &x.last, fault.text, rv == MK_ETIMEDOUT);
    run->why = l.last_line.text[0] != '\0' ? l.last_line : fault;
    if (!run->began && run->python != NULL)
        return STATUS_CHECK;
    if (rv != 0 ||
        (!x.out_of_time && run->n_done != x.n * (compare_restores(run->replica) ? 2 : 1)))
        return complain_from(STATUS_CHECK, &fault, "%s", fault.text);
    if (kinds[run->replica].clock_shift_s > 0 && x.last.unix_s < unix_now() + DAY_S)
        complain(STATUS_DONE, "warning: the date cannot be changed on this system, so a rule that "
                              "reads the clock coarsely may pass");
    return STATUS_DONE;
}

/* --- a run that only looks for a failure ------------------------------------------------------ */

static bool compare_take_last(void *arg, const struct replica_record *r)
{
    if (r->note == REPLICA_NO_NOTE)
        *(struct replica_record *)arg = *r;
    return r->status != MK_EINVALID;
}

size_t compare_find_failure(const struct checker *c, const struct organism_step *steps, size_t n,
                            bool *ret_slow)
{
    struct replica_record last = {.done = true};
    struct replica_launch l = {.quiet = true, .take = compare_take_last, .arg = &last};
    const int rv = compare_launch(c, &(struct checker_run){0}, &l, steps, n, NULL);

    *ret_slow = last.over_time || rv == MK_ETIMEDOUT;
    return !last.done || last.status == MK_EINVALID ? mk_min(last.step, n) : n;
}
