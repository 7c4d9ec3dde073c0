/* test_world.c - a correlator of three over three price feeds, each a whole node in the simulated
 * world: the frame's driver through rest, crashes, cut links, floods and new deployments. */
#include "unit.h"
#include "world.h"

#include "correlate/correlate.h"
#include "node/node.h"
#include "price-feed/price_feed.h"
#include "span/driver.h"

#include <mosaik/deployment.h>
#include <stdlib.h>

#define PEERS 3u /* nodes 0 to 2; the feeds follow */
#define FEEDS 3u
#define NODES (PEERS + FEEDS)

static struct {
    struct world *w;
    uint64_t window, start_ms, said;
    struct mk_key keys[NODES], operator_;
    struct mk_peer peers[NODES];
    char texts[NODES][128];
    struct mk_str addresses[NODES];
    struct span_member feeds[FEEDS];
    uint64_t versions[FEEDS];
    struct span_driver *drivers[PEERS];
} t;

static void boot_feed(unsigned feed, struct mk_component_options *o, struct mk_roster *roster,
                      struct mk_buf *record)
{
    const struct coa_pair pair = {MK_STR("EUR"), MK_STR("USD"), 0};
    struct mk_deployment d = {.stable_id = t.feeds[feed].stable_id, .version = t.versions[feed]};
    struct mk_buf content = {0};

    o->stable_id = o->deployment = d.stable_id;
    o->deployment.b[1] = (uint8_t)d.version;
    d.deployment = roster->deployment = o->deployment;
    roster->peers = (struct mk_peers){&t.peers[PEERS + feed], 1};
    d.roster = *roster;
    mk_deployment_sign(&d, &t.operator_);
    mk_encode(record, &mk_deployment_type, &d);
    o->record = mk_buf_bytes(record);
    mk_encode(&content, &coa_price_feed_content_type,
              &(struct coa_price_feed_content){.pairs = {&pair, 1}});
    assert_int_equal(
        price_feed_machine_new(&o->machine, mk_buf_bytes(&content), &d.stable_id, NULL), 0);
    assert_int_equal(price_feed_driver_new(&o->driver, mk_buf_bytes(&content), "-", NULL), 0);
    mk_buf_done(&content);
}

static void boot_peer(unsigned i, struct mk_component_options *o, struct mk_roster *roster)
{
    struct correlate content = {
        {.members = {t.feeds, FEEDS}, .per_operator = 1, .window = t.window, .quorum = 2},
        MK_STR("EUR"),
        MK_STR("USD")};

    o->stable_id = o->deployment = roster->deployment = mk_id_of_text(MK_STR("correlator"));
    o->addresses = t.addresses;
    o->n_addresses = PEERS;
    roster->peers = (struct mk_peers){t.peers, PEERS};
    assert_int_equal(correlate_machine_new(&o->machine, &content, NULL), 0);
    o->driver = span_driver_new(o->machine);
    t.drivers[i] = mk_container_of(o->driver, struct span_driver, driver);
}

static void *boot(struct mk_env *e, unsigned i, void *arg)
{
    static const struct mk_acl_composition everybody;
    struct mk_node_options options = {.key = &t.keys[i],
                                      .listen = strchr(t.texts[i], '@') + 1,
                                      .hints = t.addresses,
                                      .n_hints = NODES,
                                      .vouched = true};
    struct mk_roster roster = {.epoch = 1};
    struct mk_component_options o = {
        .label = MK_STR("x"), .roster = &roster, .acl = &everybody, .found = true};
    struct mk_buf record = {0};
    struct mk_node *node = NULL;
    struct mk_fault fault;

    (void)arg;
    mk_env_vouch(e, &t.peers[i]);
    if (i < PEERS)
        boot_peer(i, &o, &roster);
    else
        boot_feed(i - PEERS, &o, &roster, &record);
    if (mk_node_open(e, &node, &options, &fault) != 0 || mk_node_add(node, &o, &fault) != 0)
        fail_msg("%s", fault.text);
    mk_buf_done(&record);
    return node;
}

static void destroy(void *node)
{
    mk_node_close(node);
}

static int by_peer(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static void open_world(uint64_t seed, uint64_t window)
{
    static const struct world_program program = {boot, destroy};
    char hex[MK_ID_HEX];

    t.w = world_new(seed);
    t.window = window;
    t.said = 0;
    for (uint8_t i = 0; i <= NODES; i++)
        mk_key_from_seed(i < NODES ? &t.keys[i] : &t.operator_, (uint8_t[32]){i});
    qsort(t.keys, PEERS, sizeof t.keys[0], by_peer);
    for (unsigned i = 0; i < NODES; i++) {
        t.peers[i] = t.keys[i].peer;
        snprintf(t.texts[i], sizeof t.texts[i], "%s@n%u:7000", mk_peer_hex(&t.peers[i], hex), i);
        t.addresses[i] = mk_str_of(t.texts[i]);
    }
    for (unsigned i = 0; i < FEEDS; i++) {
        t.feeds[i] = (struct span_member){{{(uint8_t)(i + 1)}}, SPAN_VOICE, t.operator_.peer};
        t.versions[i] = 1;
    }
    for (unsigned i = 0; i < NODES; i++)
        world_boot(t.w, i, &program, NULL);
    t.start_ms = mk_wall_ms(world_node(t.w, 0));
    world_run(t.w, 2 * window - t.start_ms % window + 10); /* to the beginning of a bin */
}

static void say(unsigned feed, unsigned price)
{
    char line[128];

    snprintf(line, sizeof line, "{\"pair\":\"EUR/USD\",\"price\":\"%u\",\"time_ms\":%llu}\n", price,
             (unsigned long long)(t.start_ms + world_time(t.w)));
    assert_true(world_input(t.w, PEERS + feed, "fd:0", line));
    t.said++;
}

static unsigned leader(void)
{
    unsigned i = 0;

    while (!mk_host_leads(t.drivers[i]->host))
        assert_true(++i < PEERS);
    return i;
}

static bool all_is_observed(void *arg)
{
    (void)arg;
    for (unsigned i = 0; i < PEERS; i++) {
        const struct span *s = t.drivers[i]->span;
        const struct span_counts *n = &s->progress.counts;

        assert_int_equal(s->progress.lost, 0);
        if (n->taken + n->late + n->flood != t.said || s->n_cases > 0)
            return false;
    }
    return true;
}

/* Each feed says a price, and every peer publishes a bin with all three. */
static void assert_a_round_joins(unsigned median)
{
    for (unsigned i = 0; i < FEEDS; i++)
        say(i, median - 1 + i);
    assert_true(world_run_until(t.w, all_is_observed, NULL, 2 * t.window + 3000));
    for (unsigned i = 0; i < PEERS; i++) {
        const struct mk_surfaces *s = mk_host_surfaces(t.drivers[i]->host);
        struct mk_arena arena = {0};
        struct correlate_joined j;
        struct mk_bytes item;

        assert_int_equal(
            mk_stream_get(s, CORRELATE_JOINED, mk_surface_index(s, CORRELATE_JOINED), &item), 0);
        assert_int_equal(mk_decode(&j, &correlate_joined_type, item, &arena, NULL), 0);
        assert_int_equal(j.rows.n, FEEDS);
        assert_int_equal((unsigned)j.median, median);
        mk_arena_done(&arena);
    }
}

static uint64_t applied(void)
{
    struct mk_group_status s;

    mk_group_glance(t.drivers[0]->host->group, &s);
    return s.applied;
}

static void test_it_rests_and_wakes_in_time_for_the_next_tick(void **state)
{
    uint64_t before;

    (void)state;
    open_world(1, 1000);
    assert_a_round_joins(100);
    world_run(t.w, 5000);
    before = applied();
    world_run(t.w, 60000);
    assert_int_equal(applied(), before);
    assert_a_round_joins(200);
    assert_int_equal(t.drivers[0]->span->progress.counts.repeated, 0);
    world_free(t.w);
}

static void test_a_feed_that_the_leader_leaves_out_is_heard(void **state) /* cheat 3 */
{
    unsigned deaf;

    (void)state;
    open_world(2, 5000);
    deaf = leader();
    world_cut(t.w, PEERS, deaf);
    assert_a_round_joins(100);
    assert_int_equal(leader(), deaf);
    world_free(t.w);
}

static void test_a_flood_delays_nobody_else(void **state) /* cheat 6 */
{
    const struct span *s;
    uint64_t flooded;

    (void)state;
    open_world(3, 5000);
    assert_a_round_joins(100);
    s = t.drivers[leader()]->span;
    for (unsigned i = 0; i < 1200; i++)
        say(0, 100);
    while ((flooded = s->seats[0].histories->cursors->index) < 50)
        assert_true(world_step(t.w) && world_time(t.w) < 60000);
    say(1, 100);
    while (s->seats[1].histories->cursors->index < 2)
        assert_true(world_step(t.w) && world_time(t.w) < 60000);
    assert_in_range(s->seats[0].histories->cursors->index - flooded, 0, 8 * MK_EVIDENCE_MAX);
    assert_true(world_run_until(t.w, all_is_observed, NULL, 30000));
    assert_int_equal(s->progress.counts.flood, 0);
    world_free(t.w);
}

/* The feeds stand in for agents here, whose voices are held to the rate. */
static void test_a_paced_backlog_is_observed_a_minute_later(void **state)
{
    const struct span *s;

    (void)state;
    open_world(3, 5000);
    assert_a_round_joins(100);
    for (unsigned i = 0; i < PEERS; i++)
        ((struct span *)(uintptr_t)t.drivers[i]->span)->rules.unpaced = false;
    s = t.drivers[leader()]->span;
    for (unsigned i = 0; i < 1200; i++)
        say(0, 100);
    world_run(t.w, 30000);
    assert_int_equal(s->seats[0].histories->cursors->index, 1 + SPAN_RATE_MAX);
    assert_true(world_run_until(t.w, all_is_observed, NULL, 45000));
    assert_int_equal(s->progress.counts.flood, 0);
    world_free(t.w);
}

/* As after a rewind, in which a commit that had been taken has to wait. */
static void test_commits_are_fetched_again_when_the_cursor_goes_back(void **state)
{
    struct span_cursor before;

    (void)state;
    open_world(6, 1000);
    assert_a_round_joins(100);
    before = t.drivers[0]->span->seats[0].histories->cursors[0];
    assert_a_round_joins(200);
    for (unsigned i = 0; i < PEERS; i++) {
        struct span *s = span_of(t.drivers[i]->host->machine);

        s->seats[0].histories->cursors[0] = before;
        s->progress.counts.taken--;
    }
    assert_a_round_joins(300);
    world_free(t.w);
}

static void test_a_new_deployment_of_a_feed_is_followed(void **state)
{
    (void)state;
    open_world(4, 1000);
    assert_a_round_joins(100);
    world_kill(t.w, PEERS);
    world_lose_disk(t.w, PEERS);
    t.versions[0]++;
    world_restart(t.w, PEERS);
    world_run(t.w, 10000);
    assert_a_round_joins(200);
    assert_int_equal(t.drivers[0]->span->seats[0].record.version, 2);
    world_free(t.w);
}

static void test_a_record_that_is_refused_stops_its_feed_alone(void **state)
{
    struct mk_buf json = {0};

    (void)state;
    open_world(5, 1000);
    world_kill(t.w, PEERS);
    world_lose_disk(t.w, PEERS);
    t.versions[0] += 1ull << 32; /* discovery takes this step; the frame counts from 0 */
    world_restart(t.w, PEERS);
    for (unsigned i = 0; i < 30; i++) {
        world_run(t.w, 500);
        say(i % FEEDS, 100);
    }
    t.said -= 10;
    assert_true(world_run_until(t.w, all_is_observed, NULL, 10000));
    assert_int_equal(t.drivers[0]->span->progress.counts.taken, 20);
    mk_node_status(world_state(t.w, leader()), &json);
    mk_buf_put_u8(&json, 0);
    assert_non_null(strstr((char *)json.p, "\"trouble\":\"version: "));
    mk_buf_done(&json);
    world_free(t.w);
}

static uint64_t run_with_faults(uint64_t seed)
{
    uint64_t hash;

    open_world(seed, 1000);
    for (unsigned round = 0; round < 5; round++) {
        uint64_t struck = 1 + world_chaos(t.w, 7); /* any of the peers, or all */
        bool cut = world_chaos(t.w, 3) == 0;

        for (unsigned i = 0; i < 8; i++) {
            say((unsigned)world_workload(t.w, FEEDS), 100);
            world_run(t.w, world_workload(t.w, i == 3 ? 6 : 800));
            for (unsigned k = 0; k < PEERS && i == 3; k++)
                if ((struck >> k & 1) != 0)
                    (cut ? world_isolate : world_crash)(t.w, k);
        }
        world_heal(t.w);
        for (unsigned k = 0; k < PEERS; k++)
            if (!world_is_up(t.w, k))
                world_restart(t.w, k);
    }
    if (!world_run_until(t.w, all_is_observed, NULL, 120000))
        fail_msg("seed %llu: not every tick was observed once", (unsigned long long)seed);
    world_run(t.w, 20000);
    assert_a_round_joins(200);
    hash = world_hash(t.w);
    world_free(t.w);
    return hash;
}

static void test_crashes_and_partitions_lose_and_repeat_nothing(void **state)
{
    (void)state;
    assert_int_equal(run_with_faults(1), run_with_faults(1));
    for (uint64_t seed = 2; seed <= 5; seed++)
        run_with_faults(seed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_rests_and_wakes_in_time_for_the_next_tick),
        cmocka_unit_test(test_a_feed_that_the_leader_leaves_out_is_heard),
        cmocka_unit_test(test_a_flood_delays_nobody_else),
        cmocka_unit_test(test_a_paced_backlog_is_observed_a_minute_later),
        cmocka_unit_test(test_commits_are_fetched_again_when_the_cursor_goes_back),
        cmocka_unit_test(test_a_new_deployment_of_a_feed_is_followed),
        cmocka_unit_test(test_a_record_that_is_refused_stops_its_feed_alone),
        cmocka_unit_test(test_crashes_and_partitions_lose_and_repeat_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
