/* The swarm of skipped inputs (docs/development/simulation.md, "Skipped inputs"): many seeds, what
 * happened in them, and hunts for rules that are switched off.
 *
 * Ends with 1, or aborts with a line that repeats the failure. */
#include "base/planted.h"
#include "hunt.h"
#include "life.h"
#include "preempt.h"

#include <inttypes.h>
#include <string.h>

#define SAMPLE 24u
#define ENOUGH 200u /* seeds, in which everything must have happened */

static struct life_options options;
static const struct planted *bug; /* NULL: none */

static uint64_t run(uint64_t seed)
{
    static char again[160];

    (void)snprintf(again, sizeof again, "%s%stest/sim/skips/swarm_skips --seed %" PRIu64 "%s%s%s",
                   preempt_is_used() ? "SIM_PREEMPT=1 " : "",
                   world_uses_simplex() ? "" : "SIM_RAFT=1 ", seed,
                   options.switches ? " --switch"
                   : options.liar   ? " --liar"
                                    : "",
                   bug != NULL ? " --bug " : "", bug != NULL ? bug->name : "");
    cluster_again = again;
    return life_run(seed, &options);
}

/* --- many seeds ------------------------------------------------------------------------------- */

/* false: something never happened. */
static bool report(void)
{
    const struct life_counts *c = &life_counts;
    const struct {
        uint64_t n;
        const char *what;
        bool without_liar, only_raft, only_preempted;
    } rows[] = {{c->ran[JOB_GOOD], "good jobs ran"},
                {c->ran[JOB_BORDERLINE], "borderline jobs ran"},
                {c->skipped[JOB_BORDERLINE], "borderline jobs were skipped"},
                {c->ran[JOB_UNEVEN], "uneven jobs ran"},
                {c->skipped[JOB_UNEVEN], "uneven jobs were skipped"},
                {c->ran[JOB_FLAKY], "flaky jobs ran"},
                {c->skipped[JOB_FLAKY], "flaky jobs were skipped"},
                {c->skipped[JOB_ENDLESS], "endless jobs were skipped"},
                {c->skipped[JOB_CRASH], "crashing jobs were skipped"},
                {c->skipped[JOB_HALT], "halting jobs were skipped"},
                {c->skipped[JOB_DEPENDENT], "jobs were skipped for an earlier outcome"},
                {c->jobs.retries, "runs with larger limits"},
                {c->jobs.later_runs, "runs that followed another in their entry"},
                {c->jobs.timers, "entries that fired timers"},
                {c->jobs.upgrades, "runs of an upgrade"},
                {c->jobs.deaths, "processes that a run ended"},
                {c->jobs.yields, "yields inside a run", .only_preempted = true},
                {c->jobs.cancelled, "suspended runs that were cancelled", .only_preempted = true},
                {c->jobs.query_yields, "yields inside a query", true, .only_preempted = true},
                {c->jobs.cancelled_queries, "cancelled queries", true, .only_preempted = true},
                {c->restarts, "other restarts"},
                {c->partitions, "partitions"},
                {c->snapshots, "snapshots installed"},
                {c->wipes, "lost disks", true},
                {c->replacements, "members replaced", true},
                {c->replays.skips, "skips in replays"},
                {c->replays.undecided, "replays that ended before an undecided run"},
                {c->liars, "seeds with a liar"},
                {c->lies.votes, "of its ballots"},
                {c->lies.reports, "of its reports"},
                {c->lies.replays, "old ballots that it logged again"},
                {c->lies.forgeries, "ballots that it forged"},
                {c->lies.forks, "times that it showed a member another log", .only_raft = true}};
    bool all = true;

    for (size_t i = 0; i < MK_COUNT(rows); i++) {
        printf("# %8" PRIu64 " %s\n", rows[i].n, rows[i].what);
        all = all && (rows[i].n > 0 || options.switches || (rows[i].without_liar && options.liar) ||
                      (rows[i].only_preempted && !preempt_is_used()) ||
                      (rows[i].only_raft && world_uses_simplex()));
    }
    return all;
}

static void reset_counts(void)
{
    life_counts = (struct life_counts){0};
}

static int many(const struct hunt_swarm *s)
{
    const uint64_t from = hunt_env("SKIPS_FROM", 1), n = hunt_env("SKIPS_SEEDS", SAMPLE);
    bool all;

    printf("1..1\n");
    hunt_play_seeds(s, from, from + n - 1);
    all = report() || n < ENOUGH;
    printf("%s 1 - seeds %" PRIu64 " to %" PRIu64 "%s\n", all ? "ok" : "not ok", from, from + n - 1,
           all ? "" : ", but a count above is 0");
    return all ? 0 : 1;
}

/* --- rules that are switched off -------------------------------------------------------------- */

static const struct hunt_rule rules[] = {
    {{"few-votes", "one vote fewer than a quorum decides", MK_PLANTED_FEW_VOTES}, 5},
    {{"unsigned-ballot", "a ballot needs no signature", MK_PLANTED_UNSIGNED_BALLOT}, 17},
    {{"replayed-ballot", "a withdrawn vote counts again", MK_PLANTED_REPLAYED_BALLOT}, 32},
    {{"undoubted-result", "a member in doubt reports and answers", MK_PLANTED_UNDOUBTED_RESULT}, 1},
    {{"forgotten-vote", "a restart forgets a vote", MK_PLANTED_FORGOTTEN_VOTE}, 41},
    {{"early-answer", "an expensive run is answered at once", MK_PLANTED_EARLY_ANSWER}, 85},
    {{"ignored-answer", "an answer does not prevent a skip", MK_PLANTED_IGNORED_ANSWER}, 3},
};

static const struct hunt_swarm swarm = {run, reset_counts, &bug, rules, MK_COUNT(rules)};

/* --- the command ------------------------------------------------------------------------------ */

static const char usage[] =
    "usage: swarm_skips [--liar]               SKIPS_SEEDS seeds from SKIPS_FROM on\n"
    "       swarm_skips --seed N [--liar] [--print] [--bug NAME]\n"
    "       swarm_skips --hunt [--bug NAME]    rules switched off, until each is caught\n"
    "--liar gives every seed a liar. --switch lets every seed switch to Simplex.\n";

int main(int argc, char **argv)
{
    bool hunting = false, understood = true;
    uint64_t seed = 0;

    for (int i = 1; i < argc && understood; i++) {
        if (strcmp(argv[i], "--liar") == 0)
            options.liar = true;
        else if (strcmp(argv[i], "--switch") == 0)
            options.switches = true;
        else if (strcmp(argv[i], "--hunt") == 0)
            hunting = true;
        else if (strcmp(argv[i], "--print") == 0)
            options.print = true;
        else if (strcmp(argv[i], "--bug") == 0 && i + 1 < argc)
            understood = (bug = hunt_find_rule(&swarm, argv[++i])) != NULL;
        else
            understood = strcmp(argv[i], "--seed") == 0 && i + 1 < argc &&
                         mk_str_u64(&seed, mk_str_of(argv[++i]), UINT64_MAX) == 0;
    }
    if (!understood) {
        (void)fputs(usage, stderr);
        return 2;
    }
    if (hunting)
        return hunt_rules(&swarm);
    if (bug != NULL && !planted_begin(bug))
        return 2;
    if (seed == 0)
        return many(&swarm);
    run(seed);
    (void)report();
    return 0;
}
