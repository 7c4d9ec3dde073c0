/* swarm.c - generated liars beside unequal honest hosts (docs/development/simulation.md). Speaks
 * TAP.
 *
 *   swarm_generated HOSTS FIRST COUNT   plays those seeds, and shrinks each that fails
 *   swarm_generated --plan 'WORDS'      plays a plan that it has printed
 *   swarm_generated --scenarios FILE    plays the named plans of that file
 *   swarm_generated --hunt              finds a seed that fails only with each of `bugs`
 *
 *   --plant BUG   with one of `bugs` below       --no-shrink   prints failing plans as they are
 *   --verbose     prints calls and positions     --stop        ends at the first failure */
#include "alter.h"
#include "trial.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#define SWARM_PROGRESS_SEEDS 100u
#define SWARM_HUNT_SEEDS 2000u

#define FAILURE_NAME(name) #name,
static const char *const failure_names[] = {FAILURES(FAILURE_NAME)};

static const struct bug {
    const char *name;
    enum mk_planted planted;
    enum failure symptom;
    unsigned seed; /* of four hosts, that caught it last */
} bugs[] = {
    {"none", MK_PLANTED_NONE},
    {"unpaced-order", MK_PLANTED_UNPACED_ORDER, FAILURE_late, 253},
    {"early-refusal", MK_PLANTED_EARLY_REFUSAL, FAILURE_error, 803},
    {"cut-under-fetch", MK_PLANTED_CUT_UNDER_FETCH, FAILURE_behind, 22},
    {"one-vote", MK_PLANTED_ONE_VOTE, FAILURE_untrue, 11},
    {"easy-fallback", MK_PLANTED_EASY_FALLBACK, FAILURE_fallback, 4},
    {"any-version", MK_PLANTED_ANY_VERSION, FAILURE_moment, 23},
};

static struct {
    const struct bug *bug;
    enum trial_output output;
    bool shrinks, stops;
} options = {bugs, TRIAL_ERRORS, true};

static struct {
    unsigned tests, failures;
    unsigned calls, answers, stalls, slowest_percent, slowest_seed;
    bool was_used[KINDS_MAX];
} totals;

static void swarm_report(bool is_ok, const char *name)
{
    printf("%s %u - %s\n", is_ok ? "ok" : "not ok", ++totals.tests, name);
    totals.failures += !is_ok;
}

static void swarm_explain(const struct plan *p, const struct outcome *o)
{
    struct mk_buf words = {0};

    plan_print(&words, p);
    printf("# %s: %s\n#   --plan '%s'\n", failure_names[o->failure], o->text, mk_buf_text(&words));
    mk_buf_done(&words);
}

static void swarm_check_signers(void)
{
    const struct mk_type *unlisted = NULL;

    for (size_t i = 0; i < kinds_count() && unlisted == NULL; i++)
        if (kinds_at(i)->type != NULL)
            unlisted = alter_find_unlisted(kinds_at(i)->type);
    if (unlisted == NULL)
        unlisted = alter_find_unlisted(&mk_exec_answer_type);
    if (unlisted != NULL)
        printf("# add %s to the signers of alter.c\n", unlisted->token);
    swarm_report(unlisted == NULL, "each signed type of the tables has an entry");
}

/* --- seeds ------------------------------------------------------------------------------------ */

static void swarm_count(const struct plan *p, const struct outcome *o)
{
    totals.calls += o->calls;
    totals.answers += o->answers;
    totals.stalls += o->has_stalled;
    if (o->failure == FAILURE_none && o->slowest_percent > totals.slowest_percent) {
        totals.slowest_percent = o->slowest_percent;
        totals.slowest_seed = p->seed;
    }
    for (size_t i = 0; i < p->n_rules; i++)
        totals.was_used[p->rules[i].kind - kinds_at(0)] |= o->was_used[i];
}

static void swarm_print_progress(unsigned seeds, unsigned failed)
{
    struct rusage r;
    unsigned used = 0;

    (void)getrusage(RUSAGE_CHILDREN, &r);
    for (size_t i = 0; i < kinds_count(); i++)
        used += totals.was_used[i];
    printf("# %u seeds, %u failed, %ld s of CPU; %u of %zu kinds, %u stalls, %u answers, %u calls, "
           "the slowest "
           "at %u%% of its bound (seed %u)\n",
           seeds, failed, (long)(r.ru_utime.tv_sec + r.ru_stime.tv_sec), used, kinds_count(),
           totals.stalls, totals.answers, totals.calls, totals.slowest_percent,
           totals.slowest_seed);
}

static bool swarm_play_seed(unsigned n, unsigned seed)
{
    struct outcome o;
    struct plan p;

    plan_draw(&p, n, seed);
    o = trial_play(&p, options.bug->planted, options.output);
    swarm_count(&p, &o);
    if (o.failure != FAILURE_none)
        printf("# seed %u of %u hosts fails\n", seed, n);
    if (o.failure != FAILURE_none && options.shrinks)
        trial_shrink(&p, &o, options.bug->planted);
    if (o.failure != FAILURE_none || options.output == TRIAL_VERBOSE)
        swarm_explain(&p, &o);
    return o.failure == FAILURE_none;
}

static void swarm_play_seeds(unsigned n, unsigned first, unsigned count)
{
    unsigned played = 0, failed = 0;
    char name[80];

    while (played < count && !(options.stops && failed > 0)) {
        failed += !swarm_play_seed(n, first + played);
        if (++played % SWARM_PROGRESS_SEEDS == 0 && played < count)
            swarm_print_progress(played, failed);
    }
    swarm_print_progress(played, failed);
    (void)snprintf(name, sizeof name, "%u hosts, seeds %u to %u", n, first, first + played - 1);
    swarm_report(failed == 0, name);
}

static bool swarm_catches(const struct bug *bug, unsigned seed)
{
    struct plan p;

    plan_draw(&p, 4, seed);
    return trial_play(&p, bug->planted, TRIAL_ERRORS).failure == bug->symptom &&
           trial_play(&p, MK_PLANTED_NONE, TRIAL_ERRORS).failure == FAILURE_none;
}

/* Which seed catches a bug shifts when the members' messages change. */
static void swarm_hunt(const struct bug *bug)
{
    unsigned seed = bug->seed;
    bool is_caught = swarm_catches(bug, seed);

    for (unsigned next = 1; !is_caught && next <= SWARM_HUNT_SEEDS; next++)
        is_caught = swarm_catches(bug, seed = next);
    if (is_caught && seed != bug->seed)
        printf("# seed %u catches it now: put that into swarm.c\n", seed);
    swarm_report(is_caught, bug->name);
}

/* --- plans ------------------------------------------------------------------------------------ */

static void swarm_play_plan(const char *name, const char *words)
{
    struct outcome o = {FAILURE_setup, "this is no plan"};
    struct plan p;

    if (plan_parse(&p, words))
        o = trial_play(&p, options.bug->planted, options.output);
    if (o.failure != FAILURE_none)
        swarm_explain(&p, &o);
    swarm_report(o.failure == FAILURE_none, name);
}

static void swarm_play_scenarios(const char *path)
{
    FILE *f = fopen(path, "r");
    char *line = NULL;
    size_t room = 0;

    if (f == NULL) {
        swarm_report(false, path);
        return;
    }
    while (getline(&line, &room, f) > 0) {
        char *words = line;
        const char *name = strsep(&words, " ");

        if (name[0] != '#' && words != NULL)
            swarm_play_plan(name, words);
    }
    free(line);
    (void)fclose(f);
}

/* --- the command line ------------------------------------------------------------------------- */

static const struct bug *swarm_find_bug(const char *name)
{
    for (size_t i = 0; i < MK_COUNT(bugs) && name != NULL; i++)
        if (strcmp(bugs[i].name, name) == 0)
            return &bugs[i];
    return NULL;
}

/* Leaves the other arguments in argv, and returns their number. */
static int swarm_take_options(char **argv)
{
    int n = 0;

    for (char **word = argv; *word != NULL; word++) {
        if (strcmp(*word, "--verbose") == 0)
            options.output = TRIAL_VERBOSE;
        else if (strcmp(*word, "--no-shrink") == 0)
            options.shrinks = false;
        else if (strcmp(*word, "--stop") == 0)
            options.stops = true;
        else if (strcmp(*word, "--plant") == 0 && swarm_find_bug(word[1]) != NULL)
            options.bug = swarm_find_bug(*++word);
        else
            argv[n++] = *word;
    }
    return n;
}

/* 0: it is none. */
static unsigned swarm_number(const char *word)
{
    uint64_t value;

    return mk_str_u64(&value, mk_str_of(word), INT32_MAX) == 0 ? (unsigned)value : 0;
}

int main(int argc, char **argv)
{
    argc = swarm_take_options(argv);
    if (argc == 3 && strcmp(argv[1], "--plan") == 0) {
        swarm_play_plan("the plan", argv[2]);
    } else if (argc == 3 && strcmp(argv[1], "--scenarios") == 0) {
        swarm_check_signers();
        swarm_play_scenarios(argv[2]);
    } else if (argc == 2 && strcmp(argv[1], "--hunt") == 0) {
        for (size_t i = 1; i < MK_COUNT(bugs); i++)
            swarm_hunt(&bugs[i]);
    } else if (argc == 4 && swarm_number(argv[1]) >= 4 &&
               swarm_number(argv[1]) <= CLUSTER_MEMBERS_MAX && swarm_number(argv[2]) > 0 &&
               swarm_number(argv[3]) > 0) {
        swarm_play_seeds(swarm_number(argv[1]), swarm_number(argv[2]), swarm_number(argv[3]));
    } else {
        (void)fprintf(
            stderr, "usage: swarm_generated HOSTS FIRST COUNT | --plan WORDS | "
                    "--scenarios FILE | --hunt [--plant BUG] [--verbose] [--no-shrink] [--stop]\n");
        return 2;
    }
    printf("1..%u\n", totals.tests);
    return totals.failures > 0;
}
