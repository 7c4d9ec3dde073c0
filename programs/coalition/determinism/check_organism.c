/* check_organism.c - `coalition check organism`: do replicas of an author's organism agree? */
#include "audit/check.h"
#include "replica.h"
#include "target.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define COUNT_DEFAULT 1000u
#define COUNT_MAX 200000u
#define DAY_S INT64_C(86400)

#define ANOTHER_PROCESS                                                                            \
    "another process", "look for the clock, random numbers, addresses, and the order of a set or " \
                       "hash table"
#define ANOTHER_DATE \
    "another date and time zone", "use machine time in UTC instead of the clock, and sort sets"

/* Each has its own hash seed, since one seed orders a set of two alike half of the time. */
static const struct replica_kind kinds[] = {
    {ANOTHER_PROCESS},
    {ANOTHER_PROCESS},
    {ANOTHER_PROCESS},
    {ANOTHER_PROCESS},
    {ANOTHER_DATE, 4060 * DAY_S + 31037, "EAST-13:45"},
    {ANOTHER_DATE, -(3825 * DAY_S + 27143), "WEST+11"},
    {"restored snapshots", "keep all state in maps and streams, and none in global variables",
     .restores = true},
};

struct check {
    const char *file, *samples;
    uint64_t count, seed, replica; /* replica: counts from 1; 0 in the first process */
    uint32_t timeout_ms;
    bool verbose;
    struct replica_plan plan;
    struct replica_record *expected;   /* from the first replica */
    struct replica_record last, wrong; /* wrong: the earliest that failed or differs, if `done` */
    size_t n_done;
};

static void organism_print_step(const struct check *c, FILE *to, size_t step)
{
    struct mk_buf text = {0};

    organism_step_print(&text, c->plan.organism, &c->plan.steps[step]);
    fprintf(to, "step %zu: %s\n", step + 1, mk_buf_text(&text));
    mk_buf_done(&text);
}

static void organism_print_result(FILE *to, const char *replica, const struct replica_record *r)
{
    fprintf(to, "  %s: state %.16s, %s%s\n", replica, MK_HEX(&r->state),
            r->status == MK_EREFUSED  ? "refused: "
            : r->status != 0          ? ""
            : r->text.text[0] != '\0' ? "answer "
                                      : "accepted",
            r->text.text);
}

static bool organism_take(void *arg, const struct replica_record *r)
{
    struct check *c = arg;
    struct replica_record *expected;

    if (r->step >= c->plan.n_steps)
        return false;
    c->last = *r;
    if (!r->done)
        return true;
    c->n_done++;
    expected = &c->expected[r->step];
    if (!expected->done && c->verbose) {
        organism_print_step(c, stdout, r->step);
        organism_print_result(stdout, "result", r);
    }
    if (!expected->done)
        *expected = *r;
    if ((r->status == MK_EINVALID || r->status != expected->status ||
         !mk_id_eq(&r->state, &expected->state) || !mk_id_eq(&r->result, &expected->result)) &&
        (!c->wrong.done || r->step < c->wrong.step))
        c->wrong = *r;
    return r->status != MK_EINVALID;
}

static int organism_report_wrong(const struct check *c, const struct replica_kind *kind)
{
    organism_print_step(c, stderr, c->wrong.step);
    if (kind == &kinds[0])
        return complain(STATUS_CHECK, "%s; fix the rule, or make it refuse this input",
                        c->wrong.text.text);
    organism_print_result(stderr, "the first replica", &c->expected[c->wrong.step]);
    organism_print_result(stderr, kind->differs, &c->wrong);
    return complain(STATUS_CHECK,
                    "replicas differ at this step, so a rule is not deterministic: %s",
                    kind->advice);
}

static int organism_launch(struct check *c, unsigned replica, struct mk_fault *reterr)
{
    char number[32], count[32], seed[32];
    const char *with_samples = c->samples != NULL ? "--commands" : NULL;
    const char *arguments[] = {"check", "organism",   c->file,    number, count,
                               seed,    with_samples, c->samples, NULL};

    snprintf(number, sizeof number, "--replica=%u", replica + 1);
    snprintf(count, sizeof count, "--count=%" PRIu64, c->count);
    snprintf(seed, sizeof seed, "--seed=%" PRIu64, c->seed);
    c->n_done = 0;
    c->last = (struct replica_record){.done = true};
    return replica_launch(&kinds[replica], (uint32_t)(c->seed * MK_COUNT(kinds) + replica),
                          arguments, c->timeout_ms, organism_take, c, reterr);
}

static int organism_compare(struct check *c, unsigned replica)
{
    const struct replica_kind *kind = &kinds[replica];
    struct mk_fault fault = {"the process ended early"};
    const int rv = organism_launch(c, replica, &fault);

    if (c->wrong.done)
        return organism_report_wrong(c, kind);
    if (!c->last.done)
        organism_print_step(c, stderr, c->last.step);
    if (rv != 0 || c->n_done != c->plan.n_steps * (kind->restores ? 2 : 1))
        return complain(STATUS_CHECK, "%s", fault.text);
    if (kind->clock_shift_s > 0 && c->last.unix_s < unix_now() + DAY_S)
        complain(STATUS_DONE, "warning: the date cannot be changed on this system, so a rule that "
                              "reads the clock coarsely may pass");
    return STATUS_DONE;
}

/* Generated input may never get past a rule's first condition. */
static void organism_warn_untested(const struct check *c, enum organism_kind kind)
{
    const struct coa_handler *h;

    for (unsigned index = 0; (h = organism_handler(c->plan.organism, kind, index)) != NULL;
         index++) {
        bool accepted = false;

        for (size_t i = 0; i < c->plan.n_steps && !accepted; i++)
            accepted = c->plan.steps[i].kind == kind && c->plan.steps[i].index == index &&
                       c->expected[i].status == 0;
        if (!accepted)
            complain(STATUS_DONE, "warning: no %s was accepted; give samples with --commands",
                     h->name);
    }
}

static void organism_print_summary(const struct check *c, bool json)
{
    size_t refused = 0;
    struct mk_hasher h;
    struct mk_id hash;

    mk_hasher_init(&h);
    for (size_t i = 0; i < c->plan.n_steps; i++) {
        refused += c->expected[i].status != 0;
        mk_hasher_put(&h, c->expected[i].state.b, sizeof hash.b);
        mk_hasher_put(&h, c->expected[i].result.b, sizeof hash.b);
    }
    hash = mk_hasher_end(&h);
    organism_warn_untested(c, ORGANISM_COMMAND);
    organism_warn_untested(c, ORGANISM_QUERY);
    if (json)
        print_json(json_pack("{s:I, s:I, s:s}", "steps", (json_int_t)c->plan.n_steps, "refused",
                             (json_int_t)refused, "state_hash", MK_HEX(&hash)));
    else
        printf("%zu replicas agree on %zu steps, of which %zu were refused\n"
               "a snapshot restores at every step\nstate hash %s\n",
               MK_COUNT(kinds), c->plan.n_steps, refused, MK_HEX(&hash));
}

static int organism_compare_all(struct check *c, bool json)
{
    int status = STATUS_DONE;

    c->expected = mk_alloc(c->plan.n_steps * sizeof *c->expected);
    for (unsigned i = 0; i < MK_COUNT(kinds) && status == STATUS_DONE; i++) {
        if (isatty(STDERR_FILENO))
            fprintf(stderr, "running replica %u of %zu\n", i + 1, MK_COUNT(kinds));
        status = organism_compare(c, i);
    }
    if (status == STATUS_DONE)
        organism_print_summary(c, json);
    mk_free(c->expected);
    return status;
}

static int organism_check_file(struct check *c, const struct coa_organism_file *f, bool json)
{
    struct organism_script script = {organism_of(f->service), c->seed};
    struct mk_fault fault = {{0}};
    struct mk_bytes text;
    int status;

    if (script.organism == NULL)
        return complain(STATUS_USAGE,
                        "%s: this command checks organisms of your own; run it with the program "
                        "that defines this type",
                        c->file);
    if (c->samples != NULL &&
        (load_kept(&script.arena, c->samples, &text, &fault) != 0 ||
         organism_script_read(&script, c->samples, mk_bytes_str(text), &fault) != 0)) {
        organism_script_done(&script);
        return complain(STATUS_USAGE, "%s", fault.text);
    }
    c->plan = (struct replica_plan){script.organism, f->content};
    c->plan.n_steps = organism_script_make(&script, &c->plan.steps, c->count);
    status = c->replica > 0 ? replica_run(&c->plan, kinds[c->replica - 1].restores)
                            : organism_compare_all(c, json);
    organism_script_done(&script);
    return status;
}

static void organism_expect_file(const char *path)
{
    struct stat st;

    if (path != NULL && (strcmp(path, "-") == 0 || (stat(path, &st) == 0 && !S_ISREG(st.st_mode))))
        wrong_usage("%s must be a regular file, because each replica reads it", path);
}

int check_organism(int argc, char **argv)
{
    struct check c = {.count = COUNT_DEFAULT, .seed = 1, .timeout_ms = TIMEOUT_MS_DEFAULT};
    const struct cli_option options[] = {
        {"commands", 0, "FILE", "Also run the samples in this file", .text = &c.samples},
        {"count", 0, "N", "Generate this many inputs (default: 1000)", .number = &c.count,
         .max = COUNT_MAX},
        {"seed", 0, "N", "Generate other inputs (default: 1)", .number = &c.seed,
         .max = UINT32_MAX},
        {"verbose", 0, NULL, "Print each step and its result", .given = &c.verbose},
        OPTION_TIMEOUT(&c, "one step"),
        {"replica", 0, "N", "Run as this replica", .number = &c.replica, .max = MK_COUNT(kinds),
         .hidden = true},
        {0}};
    struct coa_organism_file file;
    struct words w;
    int status;

    parse_command(&w, &(struct syntax){"FILE", options, JSON_ONE, .least = 1, .most = 1}, argc,
                  argv);
    c.file = target_organism_file(w.v[0]);
    organism_expect_file(c.file);
    organism_expect_file(c.samples);
    status = load_organism(&file, c.file);
    if (status != STATUS_DONE)
        return status;
    status = organism_check_file(&c, &file, w.json);
    coa_organism_file_done(&file);
    return status;
}
