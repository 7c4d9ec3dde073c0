/* test_simplex_twins.c - Twins on the Simplex core: a liar is two correct nodes with one key, and
 * each view has its own partition of the network. Chains must agree, and grow after healing.
 *
 *   test_simplex_twins          a sample
 *   test_simplex_twins --all    every case of three views, and 100,000 longer ones */
#include "unit.h"

#include "base/planted.h"
#include "simplex_world.h"

#define PATIENCE (2000 * SX_TIMEOUT) /* timeouts may have doubled six times */
#define PARTITIONS_MAX 52u           /* of five nodes */

static bool all_cases;
static struct totals {
    unsigned cases, forks, convictions, wipes, jumps;
} totals;

static unsigned liars_of(const struct sx_world *w)
{
    unsigned liars = 0;

    for (unsigned i = 0; i < w->config.n; i++)
        liars |= (unsigned)w->node[i].liar << i;
    return liars;
}

static bool can_fork(const struct sx_world *w)
{
    return (unsigned)__builtin_popcount(liars_of(w)) >= 2 * w->config.quorum - w->config.n;
}

static void start_all(struct sx_world *w)
{
    for (unsigned i = 0; i < w->n_nodes; i++)
        if (w->node[i].core == NULL)
            sx_start(&w->node[i]);
}

/* The partition lasts until a node enters a new view. If no group has a quorum, none does. */
static void play_view(struct sx_world *w, const unsigned *groups,
                      void (*disturb)(struct sx_world *))
{
    uint64_t view = sx_view(w);

    sx_partition(w, groups);
    for (unsigned tick = 0; tick < 5 * SX_TIMEOUT && sx_view(w) <= view; tick++) {
        if (disturb != NULL)
            disturb(w);
        sx_run(w, 1);
    }
}

/* Whom an observer convicts from the certificates on the honest members' disks. */
static unsigned audit(struct sx_world *w)
{
    struct sx_node *auditor = sx_add(w, MK_SIMPLEX_PEERS_MAX - 1);

    sx_start(auditor);
    for (uint64_t view = 1; view <= sx_view(w) && !sx_status(auditor).forked; view++)
        for (const struct sx_node *node = w->node; node < auditor; node++)
            for (size_t i = 0; !node->liar && i < SX_COUNT(node->disk, struct mk_bytes); i++) {
                struct mk_simplex_record r = sx_record(node, i);

                if (r.fact.tag == mk_simplex_fact_Cert && mk_simplex_record_view(&r) == view)
                    assert_int_equal(sx_give_cert(auditor, 0, r.fact.u.cert), 0);
            }
    return sx_status(auditor).forked ? sx_status(auditor).convicted : 0;
}

static void check_progress(struct sx_world *w)
{
    uint64_t view;

    w->busy = false;
    start_all(w);
    sx_heal(w);
    sx_check(w, sx_commits(w, PATIENCE) || w->forked, "no commit after healing");
    for (unsigned i = 0; i < w->n_nodes; i++)
        if (w->node[i].liar)
            sx_stop(&w->node[i]);
    view = sx_view(w);
    sx_check(w, sx_commits(w, PATIENCE) || w->forked, "no commit without the liars");
    sx_check(w, sx_view(w) - view <= UINT64_C(2) * w->config.n, "a commit took over 2n views");
    sx_check(w, w->forked || sx_rests(w, PATIENCE) || w->forked, "the group never becomes idle");
}

/* Frees the world. Returns what went wrong, or NULL. */
static const char *finish(struct sx_world *w)
{
    const char *broken;
    bool convicted = false;

    check_progress(w);
    for (unsigned i = 0; i < w->n_nodes; i++)
        convicted |= !w->node[i].liar && w->node[i].evidence > 0;
    sx_check(w, !w->forked || can_fork(w), "the chain forked");
    if (w->forked && w->broken == NULL)
        sx_check(w, audit(w) == liars_of(w), "a fork does not convict the liar");
    totals.cases++;
    totals.forks += w->forked;
    totals.convictions += convicted;
    totals.jumps += (unsigned)w->jumps;
    broken = w->broken;
    sx_free(w);
    return broken;
}

static struct totals report(void)
{
    struct totals t = totals;

    print_message(
        "# %u cases: %u with a fork, %u with a conviction; %u wipes, %u snapshots installed\n",
        t.cases, t.forks, t.convictions, t.wipes, t.jumps);
    totals = (struct totals){0};
    return t;
}

/* --- every case of three views ---------------------------------------------------------------- */

struct partitions {
    unsigned n, groups[PARTITIONS_MAX][SX_NODES_MAX];
};

/* The number of the partition that groups the nodes in this way. A new one is added. */
static unsigned partition_number(struct partitions *p, const unsigned *groups, unsigned nodes)
{
    unsigned first[SX_NODES_MAX] = {0}; /* names each group by its first node */

    for (unsigned i = 0; i < nodes; i++)
        while (groups[first[i]] != groups[i])
            first[i]++;
    for (unsigned i = 0; i < p->n; i++)
        if (memcmp(p->groups[i], first, sizeof first) == 0)
            return i;
    assert_true(p->n < PARTITIONS_MAX);
    memcpy(p->groups[p->n], first, sizeof first);
    return p->n++;
}

static void list_partitions(struct partitions *p, unsigned nodes)
{
    unsigned groups[SX_NODES_MAX] = {0};

    while (groups[nodes] == 0) {
        partition_number(p, groups, nodes);
        for (unsigned i = 0; ++groups[i] == nodes; i++)
            groups[i] = 0;
    }
}

/* A case has a partition for each view as its digits. This is the case with the twins exchanged. */
static unsigned mirror_of(struct partitions *p, unsigned number, unsigned liar, unsigned twin)
{
    unsigned mirror = 0;

    for (unsigned view = 0, unit = 1; view < 3; view++, unit *= p->n) {
        const unsigned *groups = p->groups[number / unit % p->n];
        unsigned swapped[SX_NODES_MAX];

        memcpy(swapped, groups, sizeof swapped);
        swapped[liar] = groups[twin];
        swapped[twin] = groups[liar];
        mirror += unit * partition_number(p, swapped, twin + 1);
    }
    return mirror;
}

/* Leaders rotate, so up to the honest members' names, the liar's place decides who leads. */
static struct totals three_views(unsigned n, unsigned quorum, unsigned stride)
{
    struct partitions p = {0};

    list_partitions(&p, n + 1);
    for (unsigned liar = 0; liar < n; liar++)
        for (unsigned number = 0; number < p.n * p.n * p.n; number += stride) {
            struct sx_world *w;
            const char *broken;

            if (mirror_of(&p, number, liar, n) < number)
                continue;
            w = sx_new(n, quorum, number);
            w->busy = true;
            sx_add(w, liar);
            start_all(w);
            for (unsigned view = 0, unit = 1; view < 3; view++, unit *= p.n)
                play_view(w, p.groups[number / unit % p.n], NULL);
            sx_run(w, 2); /* the last votes to finalize */
            broken = finish(w);
            if (broken != NULL)
                fail_msg("liar %u, case %u: %s", liar, number, broken);
        }
    return report();
}

static void four_members_agree_in_three_views(void **state)
{
    (void)state;
    assert_true(three_views(4, 3, all_cases ? 1 : 211 * unit_stride()).convictions > 0);
}

static void each_fork_of_three_members_convicts_the_liar(void **state)
{
    (void)state;
    assert_true(three_views(3, 2, all_cases ? 1 : 7 * unit_stride()).forks > 0);
}

/* --- longer cases, with more faults ----------------------------------------------------------- */

/* What no correct node sends, and so no twin: a block on an old parent, with all votes for it. */
static void lie_about_parent(struct sx_world *w, const struct sx_node *liar)
{
    uint64_t view = sx_view(w) + 1;
    struct mk_simplex_block b = sx_block(w, view, sx_tip(liar).ref);

    for (struct sx_node *to = w->node; to < w->node + w->n_nodes; to++)
        if (to->core != NULL && to->peer != liar->peer && sx_give_block(to, liar->peer, b) == 0)
            for (mk_simplex_kind_d kind = 0; kind < MK_SIMPLEX_KINDS; kind++)
                sx_give_vote(to, liar->peer, sx_vote(w, liar->peer, kind, sx_ref(w, b)));
}

/* The same members have skipped the view of this number in an earlier epoch. */
static void replay_other_epoch(struct sx_world *w, const struct sx_node *liar, struct sx_node *to)
{
    struct mk_simplex_cert c;

    w->config.instance.b[0]--;
    c = sx_cert(w, (1u << w->config.quorum) - 1, SX_SKIP, (struct mk_simplex_ref){sx_view(w)});
    w->config.instance.b[0]++;
    if (to->core != NULL && to->peer != liar->peer)
        sx_give_cert(to, liar->peer, c);
}

/* Any prefix of the unsynced records may survive. An audit needs them all. */
static void crash(struct sx_world *w, struct sx_node *node)
{
    if (can_fork(w))
        sx_sync(node);
    node->durable += sx_below(w, SX_COUNT(node->disk, struct mk_bytes) - node->durable + 1);
    sx_stop(node);
}

/* One at a time, or too few might be left to commit the Seats. */
static void wipe(struct sx_world *w, struct sx_node *node)
{
    for (unsigned i = 0; i < w->config.n; i++)
        if (w->node[i].seat > 0 && (!sx_status(&w->node[i]).voting || w->node[i].sync_at != 0))
            return;
    sx_wipe(node);
    totals.wipes++;
}

static void disturb(struct sx_world *w)
{
    struct sx_node *node = &w->node[sx_below(w, w->n_nodes)];
    uint64_t dice = sx_below(w, 100);
    bool may_forget = !node->liar && !can_fork(w);

    if (node->core == NULL) {
        sx_start(node);
    } else if (dice < 4) {
        crash(w, node);
        if (dice < 3)
            sx_start(node);
    } else if (dice < 5 && may_forget) {
        wipe(w, node);
    } else if (dice < 10 && may_forget) {
        sx_snapshot(node);
    } else if (dice < 12 && node->liar) {
        lie_about_parent(w, node);
    } else if (dice < 15 && node->liar) {
        replay_other_epoch(w, node, &w->node[sx_below(w, w->n_nodes)]);
    } else if (dice < 30) {
        node->refuses = dice == 29;
        w->inputs++;
    }
}

static const char *longer_case(unsigned seed)
{
    static const struct {
        unsigned n, quorum, liars;
    } ROSTERS[] = {{4, 3, 1}, {3, 2, 0}, {4, 3, 1}, {3, 2, 1}, {4, 3, 1},
                   {5, 4, 1}, {4, 3, 1}, {3, 2, 1}, {4, 3, 1}, {7, 5, 2}};
    unsigned roster = seed % (sizeof ROSTERS / sizeof *ROSTERS), n = ROSTERS[roster].n;
    struct sx_world *w = sx_new(n, ROSTERS[roster].quorum, seed);
    unsigned groups[SX_NODES_MAX] = {0};

    for (unsigned i = 0; i < ROSTERS[roster].liars; i++)
        sx_add(w, (unsigned)sx_below(w, n));
    if (sx_below(w, 8) == 0)
        sx_add(w, n);
    w->config.block_bytes = sx_below(w, 4) == 0 ? 400 : 0; /* three blocks */
    w->busy = sx_below(w, 2) == 0;
    start_all(w);
    for (uint64_t views = 4 + sx_below(w, 9); views > 0 && !w->forked; views--) {
        uint64_t one_in = 1 + sx_below(w, 6); /* 1: the partition stays */

        for (unsigned i = 0; i < w->n_nodes && one_in > 1; i++)
            groups[i] = sx_below(w, one_in) == 0;
        w->jitter = sx_below(w, 2) == 0 ? 0 : (unsigned)sx_below(w, SX_TIMEOUT);
        w->loss = sx_below(w, 2) == 0 ? 0 : (unsigned)sx_below(w, 30);
        play_view(w, groups, disturb);
    }
    return finish(w);
}

static void longer_cases_with_restarts_wipes_and_losses(void **state)
{
    struct totals t;

    (void)state;
    for (unsigned seed = 0; seed < (all_cases ? 100000 : 1000 / unit_stride()); seed++) {
        const char *broken = longer_case(seed);

        if (broken != NULL)
            fail_msg("seed %u: %s", seed, broken);
    }
    t = report();
    assert_true(t.forks > 0 && t.wipes > 0 && t.jumps > 0);
}

static void planted_bugs_are_caught(void **state)
{
    static const struct {
        enum mk_planted bug;
        const char *name;
    } BUGS[] = {
        {MK_PLANTED_SIMPLEX_EARLY_VOTE, "a vote before its sync"},
        {MK_PLANTED_SIMPLEX_FORGOTTEN_SKIP, "a forgotten skip"},
        {MK_PLANTED_SIMPLEX_UNCHECKED_GAP, "an unchecked gap"},
        {MK_PLANTED_SIMPLEX_EARLY_REJOIN, "an early rejoin"},
        {MK_PLANTED_SIMPLEX_OTHER_EPOCH, "a vote of another epoch"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof BUGS / sizeof *BUGS; i++) {
        const char *broken = NULL;
        unsigned seeds = 0;

        if (!mk_plant(BUGS[i].bug))
            skip();
        while (broken == NULL && seeds < 1000)
            broken = longer_case(seeds++);
        mk_plant(MK_PLANTED_NONE);
        if (broken == NULL)
            fail_msg("%s was not caught", BUGS[i].name);
        else
            print_message("# %s, after %u seeds: %s\n", BUGS[i].name, seeds, broken);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(longer_cases_with_restarts_wipes_and_losses),
        cmocka_unit_test(four_members_agree_in_three_views),
        cmocka_unit_test(each_fork_of_three_members_convicts_the_liar),
        cmocka_unit_test(planted_bugs_are_caught),
    };

    all_cases = argc == 2 && strcmp(argv[1], "--all") == 0;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
