/* The swarm: each seed draws a committee, its weather, and which faults may come (faults.h);
 * clients read and write meanwhile, a reader follows. First safety, then a core is healed and
 * must go on while the rest is away, then everything heals and must come together. Every eighth
 * seed is a long life: many such storms with minutes of calm between, an hour or more in all. In
 * every third the nodes are far apart, and get more time for each round trip. The
 * checkers of cluster.h run after every event, the history is judged at the end. Every seed
 * runs twice, and both runs must be the same to the last event. Each run ends with a minority that
 * fails for good (liveness.h).
 *
 *     swarm                     seeds SIM_FROM (1) to SIM_SEEDS (200), every SIM_STEP-th (1)
 *     swarm --seed N            one, with a line
 *     swarm --seed N --print    ... and every event of both runs
 *     swarm --seed N --bug NAME ... with a planted bug
 *     swarm --seed N --days D   ... once, as a life of D days with a storm on each
 *     swarm --trust [--seed N]  committees of four, or five, in which a minority may lie
 *     swarm --switch [--seed N] the same, and the storm meets their switch to Simplex
 *     swarm --liveness [--trust] [--seed N]   three to seven members, a short storm, played once
 *     swarm --once              seeds that found something once
 *     swarm --hunt              each planted bug: HUNT_SEEDS (1000) at most until it is caught
 *     swarm --hunt NAME         one of them
 *
 * Ends with 1 and a line that repeats the failure. */
#include "attested.h"
#include "group/group_int.h"
#include "hunt.h"
#include "liveness.h"
#include "watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DAY_MS 86400000u

static const struct planted *bug; /* NULL: none */
static uint64_t days;             /* 0: as long as the seed says */
static bool trust, switches;
static bool liveness; /* little but the last phase, and each seed once */
static const struct plan *running;
static FILE *print_to;
static uint64_t simulated_ms; /* in both runs of all seeds */

/* --- a run --------------------------------------------------------------------------------- */

/* What a member says of the others, for whoever has to find out. */
static void print_members(struct mk_group *g)
{
    char detail[MK_REASON_MAX];
    struct mk_peer peer;
    uint64_t match;
    bool linked;

    for (unsigned i = 0; g != NULL && mk_group_member(g, i, &peer, &linked, &match, detail); i++)
        fprintf(stderr, "    %02x.. %s match %llu %s\n", peer.b[0], linked ? "linked" : "away",
                (unsigned long long)match, detail);
}

static void demand(bool ok, struct cluster *c, const char *what)
{
    struct mk_group_status s;

    if (ok)
        return;
    for (unsigned i = 0; i < c->n; i++) {
        cluster_status(c, i, &s);
        fprintf(stderr, "  member %u %s term %llu applied %llu of %llu: %s\n", i,
                mk_group_state_name(s.state), (unsigned long long)s.term,
                (unsigned long long)s.applied, (unsigned long long)s.last, s.why);
        print_members(cluster_group(c, i));
    }
    fprintf(stderr, "  round trip %u ms, loss %u ppm, %llu bytes/s%s\n", running->distance.rtt_ms,
            running->link.loss_ppm, (unsigned long long)running->link.bytes_per_s,
            running->distance.forgets ? ", NATs that forget" : "");
    cluster_violation("no progress after all healed: %s", what);
}

/* For everything that is demanded after a storm. */
static uint64_t patience_ms(void)
{
    return plan_patience_ms(running, 60000, 60);
}

static bool idle(void *arg)
{
    return cluster_workload_idle(arg);
}

struct growth {
    struct cluster *c;
    uint64_t from;
};

static bool has_grown(void *arg)
{
    struct growth *g = arg;

    return cluster_operations(g->c) >= g->from + 10;
}

/* What a disk refused before may only come to light later: such members start once more. */
static void demand_until(struct cluster *c, bool (*until)(struct cluster *, uint64_t ms),
                         const char *what)
{
    for (unsigned i = 0; i < 3; i++) {
        if (until(c, 2000 + 10 * running->distance.rtt_ms))
            return;
        heal_failed(c);
    }
    demand(until(c, patience_ms()), c, what);
}

static bool until_answers(struct cluster *c, uint64_t ms)
{
    struct growth g = {c, cluster_operations(c)};

    return world_run_until(c->w, has_grown, &g, ms);
}

static uint64_t highest_sealed(struct cluster *c)
{
    uint64_t index = 0;

    for (unsigned i = 0; i < c->n; i++)
        if (cluster_group(c, i) != NULL)
            index = mk_max(index, cluster_group(c, i)->seals.durable);
    return index;
}

static bool has_sealed(void *arg)
{
    struct growth *g = arg;

    return highest_sealed(g->c) > g->from;
}

static bool until_sealed(struct cluster *c, uint64_t ms)
{
    struct growth g = {c, highest_sealed(c)};

    return world_run_until(c->w, has_sealed, &g, ms);
}

static bool has_switched(void *arg)
{
    const int leader = cluster_leader(arg);

    return leader >= 0 && cluster_group(arg, (unsigned)leader)->simplex != NULL;
}

static bool until_switched(struct cluster *c, uint64_t ms)
{
    return world_run_until(c->w, has_switched, c, ms);
}

/* A majority alone must answer clients, then all come together. */
static void demand_progress(struct cluster *c)
{
    heal_core(c);
    demand_until(c, until_answers, "answers by a healed core");
    if (trust && c->o.spares == 0 && c->wiped == 0)
        demand_until(c, until_sealed, "a newer sealed point in a healed core");
    heal_all(c);
    demand_until(c, cluster_until_ready, "a leader that commits");
    demand_until(c, cluster_until_settled, "every peer of the roster votes");
    if (switches)
        demand_until(c, until_switched, "the switch");
    world_run(c->w, 500);
    heal_failed(c);
}

static void demand_evenness(struct cluster *c, struct watch *w)
{
    cluster_workload_stop(c);
    demand(world_run_until(c->w, idle, c, patience_ms()), c, "answers for every client");
    demand_until(c, cluster_until_equal, "all members at one index");
    if (trust)
        demand_until(c, cluster_until_certified, "certificates of all commits at every member");
    if (w != NULL)
        demand(watch_until_even(w, patience_ms()), c, "a reader that has what the members have");
}

static void demand_liveness(struct cluster *c, const struct plan *plan)
{
    const char *missing = liveness_run(c, plan);

    demand(missing == NULL, c, missing);
}

static void storm(struct cluster *c, const struct plan *plan)
{
    for (unsigned i = 0; i < plan->faults; i++) {
        world_run(c->w, world_chaos(c->w, 2 * plan->mean_ms));
        fault(c, plan);
    }
    if (liveness) {
        heal_all(c);
        demand_until(c, cluster_until_settled, "every peer of the roster votes");
        return;
    }
    if (cluster_operations(c) == 0) { /* perhaps before the founding, which needs all */
        heal_all(c);
        demand_until(c, cluster_until_ready, "founding");
    }
    demand_progress(c);
}

/* Nothing breaks, clients ask now and then, and in the end members must have one state. */
static void calm(struct cluster *c, const struct plan *plan, struct watch *w)
{
    cluster_workload(c, plan->keys, 500 + (unsigned)world_chaos(c->w, 20000));
    world_run(c->w, world_chaos(c->w, plan->calm_ms));
    demand_evenness(c, w);
    cluster_workload(c, plan->keys, plan->pause_ms);
}

/* Nobody asks until the day is over. The next storm shows whether the committee still answers. */
static void night(struct cluster *c, const struct plan *plan)
{
    cluster_workload_stop(c);
    world_run(c->w, DAY_MS - world_time(c->w) % DAY_MS);
    printf("# day %llu: %llu operations answered\n",
           (unsigned long long)(world_time(c->w) / DAY_MS),
           (unsigned long long)cluster_operations(c));
    fflush(stdout);
    cluster_workload(c, plan->keys, plan->pause_ms);
}

static bool is_switching(void *arg)
{
    const int leader = cluster_leader(arg);

    return leader >= 0 && cluster_group(arg, (unsigned)leader)->order.next_roster != NULL;
}

static void begin_switch(struct cluster *c)
{
    cluster_allow_switch(c);
    for (unsigned i = 0; i < c->n; i++) {
        world_kill(c->w, i);
        world_restart(c->w, i);
    }
    demand(world_run_until(c->w, is_switching, c, patience_ms()), c, "the switch");
}

static bool is_long_life(uint64_t seed)
{
    return seed % LONG_LIFE_EVERY == 3;
}

static uint64_t run(uint64_t seed, uint64_t *ret_operations)
{
    const unsigned far_every = liveness ? 4 * FAR_EVERY : FAR_EVERY;
    struct plan plan = plan_draw(seed);
    struct cluster *c;
    struct watch *w;
    uint64_t hash;

    if (liveness)
        liveness_plan(&plan, trust);
    else if (days > 0)
        plan_days(&plan, (unsigned)days);
    else if (seed % ATTESTED_EVERY == 0)
        attested_plan(&plan);
    else if (is_long_life(seed))
        plan_long_life(&plan);
    if (trust && !liveness)
        plan_trust(&plan);
    if (days == 0 && bug == NULL && seed % far_every == 2) /* a hunt wants many operations */
        plan_distance(&plan);
    plan.o.on_raft = switches;
    running = &plan;
    c = cluster_new(&plan.o);
    if (plan.o.attest != NULL)
        world_hash_bytes(c->w, false); /* the nonces of ECDSA are OpenSSL's own */
    if (print_to != NULL)
        world_print(c->w, print_to);
    plan_weather(c, &plan);
    if (bug != NULL)
        planted_on(bug, c->w, c->n);
    if (!plan.early || switches)
        demand(cluster_until_ready(c, 30000 + 30 * plan.distance.rtt_ms), c, "founding");
    cluster_workload(c, plan.keys, plan.pause_ms);
    w = plan.reader ? watch_new(c) : NULL;
    if (switches)
        begin_switch(c);
    for (unsigned i = 0; i < plan.storms; i++) {
        storm(c, &plan);
        if (i + 1 < plan.storms)
            calm(c, &plan, w);
        if (i < days)
            night(c, &plan);
    }
    demand_evenness(c, w);
    if (w != NULL)
        watch_check_ticks(w);
    demand_liveness(c, &plan);
    cluster_check_history(c);
    *ret_operations = cluster_operations(c);
    simulated_ms += world_time(c->w);
    hash = world_hash(c->w);
    watch_free(w);
    cluster_free(c);
    running = NULL;
    return hash;
}

static const char *again(uint64_t seed)
{
    static char text[160];

    snprintf(text, sizeof text, "%stest/sim/swarm --seed %llu%s%s%s%s",
             world_uses_simplex() ? "" : "SIM_RAFT=1 ", (unsigned long long)seed,
             liveness ? " --liveness" : "",
             switches ? " --switch"
             : trust  ? " --trust"
                      : "",
             bug != NULL ? " --bug " : "", bug != NULL ? bug->name : "");
    return text;
}

static uint64_t play(uint64_t seed)
{
    uint64_t operations, hash;

    cluster_again = again(seed);
    hash = run(seed, &operations);
    if (!liveness && run(seed, &operations) != hash)
        cluster_violation("two runs of seed %llu differ", (unsigned long long)seed);
    return operations;
}

static int all(void)
{
    uint64_t from = hunt_env("SIM_FROM", 1), step = hunt_env("SIM_STEP", 1);
    uint64_t seeds = hunt_env("SIM_SEEDS", 200), operations = 0;

    printf("1..1\n");
    if (from > seeds) {
        printf("not ok 1 - no seed from SIM_FROM=%llu to SIM_SEEDS=%llu\n",
               (unsigned long long)from, (unsigned long long)seeds);
        return 1;
    }
    for (uint64_t seed = from; seed <= seeds; seed += step)
        operations += play(seed);
    liveness_print_coverage();
    printf("ok 1 - seeds %llu to %llu by %llu, each %s: %llu operations answered, %.2f hours "
           "simulated\n",
           (unsigned long long)from, (unsigned long long)seeds, (unsigned long long)step,
           liveness ? "once" : "twice", (unsigned long long)operations,
           (double)simulated_ms / 3600000);
    return 0;
}

/* Seeds that found something once. What they draw changes with the options that there are; the
 * commit that mended each says what it was. */
static const struct {
    uint64_t seed;
    const char *what;
} once_failed[] = {
    {234, "the protocol was raised past a member that left and still had the log"},
    {289, "no snapshot was fetched any more after the log had overtaken one"},
    {396, "a leader asked where logs agree with all its tail in each question"},
    {8608,
     "a wiped member whose first roster's peers knew no later one refused the newest members"},
    {9236, "the test cut off the majority of a roster that had just been proposed"},
};

static int again_once(void)
{
    unsigned n = sizeof once_failed / sizeof once_failed[0];

    printf("1..%u\n", n);
    for (unsigned i = 0; i < n; i++) {
        play(once_failed[i].seed);
        printf("ok %u - seed %llu: %s\n", i + 1, (unsigned long long)once_failed[i].seed,
               once_failed[i].what);
    }
    return 0;
}

/* --- hunting --------------------------------------------------------------------------------- */

/* The seed that caught a bug last is tried first, which saves most of a hunt's time. When a change
 * of the protocol makes it miss, the hunt starts at 1 and prints the seed to put here. */
static uint64_t hunt_hint(const struct planted *b)
{
    static const struct {
        const char *name;
        uint64_t seed;
    } hints[] = {
        {"skipped-vote-sync", 47},
        {"double-vote", 25},
        {"early-ack", 112},
        {"lost-truncation", 33},
        {"stale-read", 15},
        {"quiet-behind", 16},
        {"unbounded-queue", 4},
        {"long-lease", 15},
        {"transferred-lease", 16},
        {"broken-promise", 15},
        {"skipped-snapshot-sync", 13},
        {"wrong-quorum", 6},
        {"time-back", 1},
    };

    for (size_t i = 0; i < sizeof hints / sizeof hints[0]; i++)
        if (strcmp(hints[i].name, b->name) == 0)
            return hints[i].seed;
    return 2; /* a short one, which catches most of the others */
}

/* A long life costs many times as much as another seed. */
static void play_short(uint64_t seed)
{
    uint64_t operations;

    if (!is_long_life(seed))
        run(seed, &operations);
}

static int hunts(const char *name)
{
    const struct planted *one = name == NULL ? NULL : planted_find(name);
    bool all_caught = true;

    if (name != NULL && one == NULL) {
        fprintf(stderr, "no planted bug is called %s\n", name);
        return 2;
    }
    printf("1..%u\n", one != NULL ? 1 : planted_n);
    fflush(stdout);
    for (unsigned i = 0; i < (one != NULL ? 1 : planted_n); i++) {
        bug = one != NULL ? one : &planted_bugs[i];
        all_caught = hunt(bug, i + 1, hunt_hint(bug), play_short) && all_caught;
    }
    return all_caught ? 0 : 1;
}

static int one(uint64_t seed, bool print)
{
    uint64_t operations;

    cluster_again = days > 0 ? NULL : again(seed);
    if (bug != NULL && bug->code != 0 && !planted_begin(bug))
        return 2;
    if (print) {
        print_to = stdout;
        run(seed, &operations);
        printf("--- again\n");
        run(seed, &operations);
        return 0;
    }
    if (days > 0)
        run(seed, &operations);
    else
        operations = play(seed);
    printf("seed %llu: %llu operations answered\n", (unsigned long long)seed,
           (unsigned long long)operations);
    return 0;
}

static const char usage[] =
    "usage: swarm                      seeds SIM_FROM (1) to SIM_SEEDS (200), every SIM_STEP-th\n"
    "       swarm --seed N [--print] [--bug NAME] [--days D]\n"
    "       swarm --trust [--seed N]   committees in which a minority may lie\n"
    "       swarm --switch [--seed N]  the same, and the storm meets their switch to Simplex\n"
    "       swarm --liveness [--trust] [--seed N]   a short storm, then a minority fails\n"
    "       swarm --once               seeds that found something once\n"
    "       swarm --hunt [NAME]        planted bugs, until each is caught\n";

static int misused(const char *word)
{
    fprintf(stderr, "swarm: %s: not understood\n%s", word, usage);
    return 2;
}

static bool read_number(const char *text, uint64_t *ret)
{
    return mk_str_u64(ret, mk_str_of(text), UINT64_MAX) == 0;
}

int main(int argc, char **argv)
{
    uint64_t seed = 0;
    bool print = false, single = false;

    if (argc >= 2 && strcmp(argv[1], "--help") == 0) {
        fputs(usage, stdout);
        return 0;
    }

    if (argc >= 2 && argc <= 3 && strcmp(argv[1], "--hunt") == 0)
        return hunts(argc > 2 ? argv[2] : NULL);
    if (argc == 2 && strcmp(argv[1], "--once") == 0)
        return again_once();
    for (int i = 1; i < argc; i++) {
        const char *next = i + 1 < argc ? argv[i + 1] : "";

        if (strcmp(argv[i], "--print") == 0) {
            print = true;
        } else if (strcmp(argv[i], "--trust") == 0) {
            trust = true;
        } else if (strcmp(argv[i], "--switch") == 0) {
            trust = switches = true;
        } else if (strcmp(argv[i], "--liveness") == 0) {
            liveness = true;
        } else if (strcmp(argv[i], "--bug") == 0 && (bug = planted_find(next)) != NULL) {
            i++;
        } else if (strcmp(argv[i], "--days") == 0 && read_number(next, &days)) {
            i++;
        } else if (strcmp(argv[i], "--seed") == 0 && read_number(next, &seed)) {
            single = true;
            i++;
        } else {
            return misused(argv[i]);
        }
    }
    return single ? one(seed, print) : all();
}
