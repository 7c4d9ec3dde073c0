/* The swarm of liars (docs/development/simulation.md, "Liars"): many seeds, what happened in them,
 * and hunts for rules that are switched off.
 *
 * Ends with 1, or aborts with a line that repeats the failure. */
#include "base/planted.h"
#include "hunt.h"
#include "life.h"
#include "signatures.h"

#include <inttypes.h>
#include <string.h>

static const char *const event_names[EVENTS] = {
    [EVENT_CRASH] = "crashes of honest members",
    [EVENT_PARTITION] = "partitions",
    [EVENT_WIPE] = "honest members that lost their disk",
    [EVENT_REMOVAL] = "removals, with writes certified afterwards",
    [EVENT_REMOVAL_APART] = "of these, with honest members on different logs",
    [EVENT_RIVAL] = "rival removals that the liars asked for",
    [EVENT_NO_QUORUM] = "no removal: with a wiped member, too few could sign",
    [EVENT_NEWCOMER] = "no removal: with a new member that never came to sign, too few could",
    [EVENT_FORK] = "forks",
    [EVENT_CONVICTION] = "of these, with the liar convicted",
    [EVENT_SNAPSHOT] = "snapshots installed",
    [EVENT_REPLACEMENT] = "members replaced",
    [EVENT_UPGRADE] = "upgrades that took the trust or switched",
    [EVENT_REST] = "rests",
    [EVENT_SERVED] = "inputs certified within the bound, beside active liars",
    [EVENT_TRUCE] = "times that a wiped member needed the liars' votes to rejoin",
    [EVENT_TOO_FEW] = "of these, without progress: the liars had stopped on forged snapshots",
};

static const struct mode *mode;
static const struct planted *bug; /* NULL: none */
static bool print;

static uint64_t run(uint64_t seed)
{
    static char again[160];

    snprintf(again, sizeof again, "%stest/sim/liars/swarm_liars %s --seed %" PRIu64 "%s%s",
             world_uses_simplex() ? "" : "SIM_RAFT=1 ", mode->name, seed,
             bug != NULL ? " --bug " : "", bug != NULL ? bug->name : "");
    cluster_again = again;
    return life_run(mode, seed, print);
}

/* --- many seeds ------------------------------------------------------------------------------- */

/* false: something that this mode is there for never happened. */
static bool report(void)
{
    const struct peaks *p = &tally.peaks;
    bool all = true;

    printf("# ordered by %s\n", world_uses_simplex() ? "Simplex" : "Raft");
    for (enum lie lie = 0; lie < LIES && mode->n_liars > 0; lie++) {
        if (!lie_fits_protocol(lie))
            continue;
        printf("# %8" PRIu64 " told, %8" PRIu64 " chances: %s\n", tally.lies.told[lie],
               tally.lies.chances[lie], lie_name(lie));
        all =
            all && (tally.lies.chances[lie] > 0 || (lie == LIE_FLOOD && tally.lies.told[lie] == 0));
    }
    for (enum event e = 0; e < EVENTS; e++) {
        bool needed = (mode->events >> e & 1) != 0;

        if (tally.events[e] > 0 || needed)
            printf("# %8" PRIu64 " %s\n", tally.events[e], event_names[e]);
        all = all && (tally.events[e] > 0 || !needed);
    }
    if (tally.events[EVENT_SERVED] > 0)
        printf("# at most %" PRIu64 " views and %" PRIu64 " ms for an input; a member kept %" PRIu64
               " views, %" PRIu64 " bytes of blocks, %" PRIu64 " entries and %" PRIu64
               " bytes of disk\n",
               p->views_to_certify, p->ms_to_certify, p->views, p->block_bytes, p->entries,
               p->disk_bytes);
    if (p->bound_by_time > 0)
        printf("# %" PRIu64 " inputs took more views while a member fetched a snapshot\n",
               p->bound_by_time);
    return all;
}

static void reset_counts(void)
{
    tally = (struct tally){0};
}

static int many(const struct hunt_swarm *s, bool full)
{
    uint64_t from = hunt_env("LIARS_FROM", 1);
    uint64_t to = hunt_env("LIARS_SEEDS", full ? mode->full : mode->sample);
    bool all;

    if (to < from) {
        fputs("LIARS_SEEDS is the last seed, so it must not be below LIARS_FROM\n", stderr);
        return 2;
    }
    printf("1..1\n");
    hunt_play_seeds(s, from, to);
    all = report();
    printf("%s 1 - %s, seeds %" PRIu64 " to %" PRIu64 ": %" PRIu64 " writes and %" PRIu64
           " heads certified%s\n",
           all ? "ok" : "not ok", mode->name, from, to, tally.writes, tally.certificates,
           all ? "" : ", but a count above is 0");
    return all ? 0 : 1;
}

/* --- rules that are switched off -------------------------------------------------------------- */

static const struct hunt_rule rules[] = {
    {{"unsealed-heads", "heads are signed without a sealed point", MK_PLANTED_UNSEALED_HEADS}, 15},
    {{"forgotten-seal", "a restart forgets the last seal", MK_PLANTED_FORGOTTEN_SEAL}, 3},
    {{"unsealed-snapshot", "a snapshot needs no seals", MK_PLANTED_UNSEALED_SNAPSHOT}, 5},
    {{"unhashed-versions", "seals do not cover all state", MK_PLANTED_UNHASHED_VERSIONS}, 50},
    {{"unsigned-seat", "a Seat needs no signature", MK_PLANTED_UNSIGNED_SEAT}, 8},
    {{"eager-rejoin", "a member that lost its data signs at once", MK_PLANTED_EAGER_REJOIN}, 92},
    {{"leader-erases", "a leader's word erases a log", MK_PLANTED_LEADER_ERASES}, 4},
    {{"unsigned-write", "a command needs no signature", MK_PLANTED_UNSIGNED_WRITE}, 15},
    {{"endless-write", "a command counts after its end", MK_PLANTED_ENDLESS_WRITE}, 20},
    {{"early-eviction", "a session is forgotten before its end", MK_PLANTED_EARLY_EVICTION}, 7},
    {{"unadmitted-write", "a writer needs no admission", MK_PLANTED_UNADMITTED_WRITE}, 2},
    {{"unproven-answer", "a client needs no receipt", MK_PLANTED_UNPROVEN_ANSWER}, 17},
    {{"time-back", "machine time is one member's word", MK_PLANTED_TIME_BACK}, 8},
    {{"low-order", "a removal may drop a sealed point", MK_PLANTED_LOW_ORDER}, 1},
    {{"forgotten-round", "a restart forgets a confirmed removal", MK_PLANTED_FORGOTTEN_ROUND}, 14},
};

static const struct hunt_swarm swarm = {run, reset_counts, &bug, rules, MK_COUNT(rules)};

/* --- the command ------------------------------------------------------------------------------ */

static const char usage[] =
    "usage: swarm_liars MODE [--full]        a sample or all seeds; or LIARS_FROM to LIARS_SEEDS\n"
    "       swarm_liars MODE --seed N [--print] [--bug NAME]\n"
    "       swarm_liars MODE --hunt [--bug NAME]   rules switched off, until each is caught\n"
    "MODE is four, seven, three, honest or switch. --ed25519 uses real signatures.\n"
    "They run on Simplex. With SIM_RAFT=1 they run on Raft, which switch and --hunt need.\n";

int main(int argc, char **argv)
{
    bool full = false, hunting = false, understood = true;
    uint64_t seed = 0;

    mode = argc > 1 ? life_mode(argv[1]) : NULL;
    for (int i = 2; i < argc && understood; i++) {
        if (strcmp(argv[i], "--full") == 0)
            full = true;
        else if (strcmp(argv[i], "--hunt") == 0)
            hunting = true;
        else if (strcmp(argv[i], "--print") == 0)
            print = true;
        else if (strcmp(argv[i], "--ed25519") == 0)
            signatures_use_ed25519();
        else if (strcmp(argv[i], "--bug") == 0 && i + 1 < argc)
            understood = (bug = hunt_find_rule(&swarm, argv[++i])) != NULL;
        else
            understood = strcmp(argv[i], "--seed") == 0 && i + 1 < argc &&
                         mk_str_u64(&seed, mk_str_of(argv[++i]), UINT64_MAX) == 0;
    }
    if (mode == NULL || !understood || (hunting && world_uses_simplex())) {
        fputs(usage, stderr);
        return 2;
    }
    if (hunting)
        return hunt_rules(&swarm);
    if (bug != NULL && !planted_begin(bug))
        return 2;
    if (seed == 0)
        return many(&swarm, full);
    run(seed);
    report();
    return 0;
}
