/* check_organism.c - `coalition check organism`: its options, its phases (checker.h) and its
 * summary. */
#include "code.h"
#include "checker.h"
#include "target.h"

#include "organism/code.h"
#include "wasm/module.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define COUNT_DEFAULT 1000u
#define COUNT_MAX 200000u

struct organism_check {
    struct checker checker;
    struct checker_pythons pythons;
    const char *samples, *against;
    uint64_t replica, steps_fd; /* replica: counts from 1; 0 in the first process */
    uint64_t from_revision;
    size_t n_extremes;
    bool json, partial;
};

void checker_progress(const char *what)
{
    if (isatty(STDERR_FILENO))
        (void)fprintf(stderr, "running %s\n", what);
}

/* Generated input may never get past a rule's first condition. */
static void organism_warn_untested(const struct checker *c, enum organism_kind kind)
{
    const struct organism_step *steps = organism_steps(&c->script.steps);
    const struct coa_handler *h;

    for (unsigned index = 0; (h = organism_handler(c->organism, kind, index)) != NULL; index++) {
        bool accepted = false;

        for (size_t i = 0; i < c->n_generated && !accepted; i++)
            accepted = steps[i].kind == kind && steps[i].index == index &&
                       checker_expected(c)[i].status == 0;
        if (!accepted)
            complain(STATUS_DONE, "warning: no %s was accepted; give samples with --commands",
                     h->name);
    }
}

static void organism_print_pythons(const struct checker_pythons *p)
{
    const size_t n = json_array_size(p->ran);

    for (size_t i = 0; i < n; i++)
        printf("%s%s", i == 0 ? "ran under Python " : ", ",
               json_string_value(json_array_get(p->ran, i)));
    if (n > 0)
        puts(n > 1 ? ", which agree" : " only");
    for (size_t i = 0, on_line = 0; i < json_array_size(p->not_run); i++) {
        const char *reason = text_at(json_array_get(p->not_run, i), "reason");

        printf("%s%s", on_line++ == 0 ? "not run under Python " : ", ",
               text_at(json_array_get(p->not_run, i), "version"));
        if (strcmp(reason, text_at(json_array_get(p->not_run, i + 1), "reason")) != 0) {
            printf(": %s\n", reason);
            on_line = 0;
        }
    }
}

static void organism_print_fuel(const struct checker *c)
{
    struct wasm_module *const *chain;
    const size_t n = wasm_service_chain(&c->organism->service, &chain);

    if (n == 0)
        return;
    printf("greatest use of fuel by one run (fuel = %" PRIu64 "):\n",
           chain[n - 1]->manifest.limits.fuel);
    for (size_t i = 0; i < c->fuel.n; i++)
        printf("  %-24s %12" PRIu64 "\n", c->fuel.v[i].rule, c->fuel.v[i].most);
}

static json_t *organism_fuel_json(const struct organism_fuel *fuel)
{
    json_t *o = json_object();

    for (size_t i = 0; i < fuel->n; i++)
        json_object_set_new(o, fuel->v[i].rule, json_integer((json_int_t)fuel->v[i].most));
    return o;
}

static void organism_print_extras(const struct organism_check *x)
{
    if (x->checker.count > 0)
        printf("no rule fails on %zu large, deep and empty inputs%s\n", x->n_extremes,
               x->partial ? "; a higher --count tries more" : "");
    if (x->against != NULL)
        printf("its layouts are compatible with %s\n", x->against);
    organism_print_pythons(&x->pythons);
    organism_print_fuel(&x->checker);
}

/* Unlike the state hash, it is the same natively and for a WebAssembly module of that source. */
static json_t *organism_surfaces_hash(const struct checker *c)
{
    struct mk_hasher h;
    struct mk_id hash;

    mk_hasher_init(&h);
    for (size_t i = 0; i < c->n_generated; i++) {
        mk_hasher_put(&h, checker_expected(c)[i].surfaces.b, sizeof hash.b);
        mk_hasher_put(&h, checker_expected(c)[i].result.b, sizeof hash.b);
    }
    hash = mk_hasher_end(&h);
    return json_id(&hash);
}

static void organism_print_json(const struct organism_check *x, size_t refused,
                                const struct mk_id *hash)
{
    json_t *o = json_pack("{s:I, s:I, s:s, s:I, s:b}", "steps", (json_int_t)x->checker.n_generated,
                          "refused", (json_int_t)refused, "state_hash", MK_HEX(hash), "extremes",
                          (json_int_t)x->n_extremes, "all_extremes", !x->partial);

    json_object_set_new(o, "surfaces_hash", organism_surfaces_hash(&x->checker));
    if (x->checker.fuel.n > 0)
        json_object_set_new(o, "fuel", organism_fuel_json(&x->checker.fuel));
    if (x->pythons.ran != NULL)
        json_object_set_new(
            o, "python",
            json_pack("{s:O, s:O}", "ran", x->pythons.ran, "not_run", x->pythons.not_run));
    print_json(o);
}

static void organism_print_summary(const struct organism_check *x)
{
    const struct checker *c = &x->checker;
    size_t refused = 0;
    struct mk_hasher h;
    struct mk_id hash;

    mk_hasher_init(&h);
    for (size_t i = 0; i < c->n_generated; i++) {
        refused += checker_expected(c)[i].status != 0;
        mk_hasher_put(&h, checker_expected(c)[i].state.b, sizeof hash.b);
        mk_hasher_put(&h, checker_expected(c)[i].result.b, sizeof hash.b);
    }
    hash = mk_hasher_end(&h);
    if (c->count > 0 || x->against == NULL) { /* else only the layouts were of interest */
        organism_warn_untested(c, ORGANISM_COMMAND);
        organism_warn_untested(c, ORGANISM_QUERY);
    }
    if (x->json) {
        organism_print_json(x, refused, &hash);
        return;
    }
    flush_output(); /* the steps of --verbose come before the lines on standard error */
    printf("%u replicas agree on %zu steps, of which %zu were refused\n"
           "a snapshot restores at every step\n",
           CHECKER_REPLICAS, c->n_generated, refused);
    organism_print_extras(x);
    printf("state hash %s\n", MK_HEX(&hash));
}

static int organism_run_phases(struct organism_check *x)
{
    struct checker *c = &x->checker;
    const struct organism_step *steps;
    int status = STATUS_DONE;

    c->n_generated = organism_script_make(&c->script, &steps, c->count);
    for (unsigned i = 0; i < CHECKER_REPLICAS && status == STATUS_DONE; i++) {
        checker_progress(
            mk_arena_printf(&c->script.arena, "replica %u of %u", i + 1, CHECKER_REPLICAS));
        status = compare_run(c, &(struct checker_run){i}, 0);
    }
    if (status == STATUS_DONE && c->count > 0) {
        checker_progress("large, deep and empty inputs");
        status = trials_run(c, &x->n_extremes, &x->partial);
    }
    if (status == STATUS_DONE)
        status = pythons_compare(&x->pythons, c);
    if (status == STATUS_DONE)
        organism_print_summary(x);
    return status;
}

static int organism_check_file(struct organism_check *x, const struct coa_organism_file *f)
{
    struct checker *c = &x->checker;
    struct mk_fault fault = {{0}};
    struct mk_bytes text;
    int status = STATUS_DONE;

    c->organism = organism_of(f->service);
    if (c->organism == NULL)
        return complain(STATUS_USAGE,
                        "%s: this command checks organisms of your own; run it with the program "
                        "that defines this type",
                        c->file);
    if (x->replica > 0)
        return replica_run(c->organism, f->content, (int)x->steps_fd,
                           compare_restores((unsigned)x->replica - 1), c->timeout_ms == 0);
    if (c->organism->n_modules > 0)
        x->from_revision = mk_max(x->from_revision, c->organism->modules[0].revision);
    if (x->from_revision > c->organism->author->revision)
        return complain(STATUS_USAGE, "--from-revision: the newest revision is %u",
                        c->organism->author->revision);
    c->script = (struct organism_script){c->organism, c->seed, (unsigned)x->from_revision};
    if (x->samples != NULL &&
        (load_kept(&c->script.arena, x->samples, &text, &fault) != 0 ||
         organism_script_read(&c->script, x->samples, mk_bytes_str(text), &fault) != 0))
        status = complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    if (status == STATUS_DONE) {
        against_warn_if_too_long(f);
        status = defaults_check(f->service);
    }
    if (status == STATUS_DONE && x->against != NULL)
        status = against_check(f, x->against);
    if (status == STATUS_DONE && !code_is_type(f->service->type)) /* a module has its own Python */
        status = pythons_find(&x->pythons);
    if (status == STATUS_DONE)
        status = organism_run_phases(x);
    pythons_done(&x->pythons);
    mk_buf_done(&c->expected);
    mk_free(c->fuel.v);
    organism_script_done(&c->script);
    return status;
}

int check_organism(int argc, char **argv)
{
    struct organism_check x = {.checker = {.count = COUNT_DEFAULT, .seed = 1}};
    struct checker *c = &x.checker;
    const struct cli_option options[] = {
        {"commands", 0, "FILE", "Also run the samples in this file", .text = &x.samples},
        {"against", 0, "DIR",
         "Also compare the layouts with a published handshake or organism file, or with the data "
         "of "
         "a node, a backup or `up`",
         .text = &x.against},
        {"count", 0, "N", "Generate this many inputs (default: 1000)", .number = &c->count,
         .max = COUNT_MAX},
        {"seed", 0, "N", "Generate other inputs (default: 1)", .number = &c->seed,
         .max = UINT32_MAX},
        {"from-revision", 0, "N",
         "Start at this revision, as its WebAssembly module does (default: 0)",
         .number = &x.from_revision, .max = UINT16_MAX},
        {"python", 0, "VERSION",
         "Compare only with this Python, such as 3.15 or a path; may be repeated (default: all "
         "that are installed)",
         .text = x.pythons.chosen, .count = &x.pythons.n_chosen, .max = CHECKER_PYTHONS_MAX},
        {"verbose", 0, NULL, "Print each step, its result, and what a WebAssembly module prints",
         .given = &c->verbose},
        {"timeout", 't', "S",
         "How long to wait for one step (default: 5s of CPU time, and 2s for a query)",
         .ms = &c->timeout_ms},
        {"replica", 0, "N", "Run as this replica", .number = &x.replica, .max = CHECKER_REPLICAS,
         .hidden = true},
        {"steps", 0, "FD", "Read a replica's steps from this descriptor", .number = &x.steps_fd,
         .max = INT_MAX, .hidden = true},
        {0}};
    struct coa_organism_file file;
    struct words w;
    struct stat st;
    int status;

    parse_command(&w, &(struct syntax){"FILE", options, JSON_ONE, .least = 1, .most = 1}, argc,
                  argv);
    x.json = w.json;
    c->file = target_organism_file(w.v[0]);
    if (strcmp(c->file, "-") == 0 || (stat(c->file, &st) == 0 && !S_ISREG(st.st_mode)))
        wrong_usage("%s must be a regular file, because each replica reads it", c->file);
    status = load_organism(&file, code_given_file(c->file));
    if (status != STATUS_DONE)
        return status;
    status = code_attach_ready(&file, c->file);
    if (status == STATUS_DONE)
        status = organism_check_file(&x, &file);
    coa_organism_file_done(&file);
    return status;
}
