/* scenario_shared_key.c - three clients with one key, two of which listen, write and watch at once.
 */
#include "toy.h"

#include "node/node.h"

#include <mosaik/map.h>
#include <mosaik/text.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define HOSTS 4u
#define CLIENTS 3u
#define ROUNDS 20u
#define PATIENCE_MS 60000u

struct client {
    struct mk_network *network;
    struct mk_bond *bond;
    struct mk_map *map;
    struct mk_exec exec;
    struct mk_wait wait;
    unsigned changes;
};

static struct {
    struct world *w;
    struct mk_arena arena;
    struct mk_key keys[HOSTS], shared;
    struct mk_peer peers[HOSTS];
    struct mk_str contacts[HOSTS];
    struct mk_node *nodes[HOSTS];
    struct mk_reference file;
    struct client clients[CLIENTS];
    unsigned answered[ROUNDS * CLIENTS + 1]; /* how often the counter had each value */
} t;

static int by_peer(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

static const char *address_of(unsigned i)
{
    return mk_arena_printf(&t.arena, "n%u:7000", i);
}

static void host_start(unsigned i)
{
    static const struct mk_acl_composition open_to_all;
    const struct mk_node_options node = {
        .key = &t.keys[i], .listen = address_of(i), .vouched = true};
    const struct mk_component_options o = {.label = t.file.label,
                                           .stable_id = t.file.stable_id,
                                           .content_hash = t.file.deployed_content,
                                           .deployment = t.file.deployment,
                                           .roster = &t.file.roster,
                                           .addresses = t.contacts,
                                           .n_addresses = HOSTS,
                                           .acl = &open_to_all,
                                           .machine = toy_new(),
                                           .trust = t.file.trust,
                                           .found = true};

    mk_env_vouch(world_node(t.w, i), &t.keys[i].peer);
    assert_int_equal(mk_node_open(world_node(t.w, i), &t.nodes[i], &node, NULL), 0);
    assert_int_equal(mk_node_add(t.nodes[i], &o, NULL), 0);
}

static void client_changed(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                           uint64_t version)
{
    (void)key;
    (void)value;
    (void)version;
    ((struct client *)mk_map_owner(m))->changes++;
}

static bool client_is_ready(void *client)
{
    struct mk_bond_status status;

    mk_bond_status(((struct client *)client)->bond, &status);
    return status.linked == HOSTS;
}

static void client_start(unsigned i)
{
    static const struct mk_map_cbs cbs = {.changed = client_changed};
    const struct mk_network_options o = {
        .key = &t.shared, .listen = i > 0 ? address_of(HOSTS + i) : NULL, .vouched = true};
    struct mk_env *e = world_node(t.w, HOSTS + i);
    struct client *c = &t.clients[i];

    mk_env_vouch(e, &t.shared.peer);
    assert_int_equal(mk_network_open(e, &c->network, &o, NULL), 0);
    assert_int_equal(mk_bond_open(c->network, &c->bond, &t.file, NULL), 0);
    assert_true(world_run_until(t.w, client_is_ready, c, PATIENCE_MS));
    assert_int_equal(mk_map_open(c->bond, &c->map, &cluster_surfaces[0], &cbs, c), 0);
}

static void client_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    uint64_t n;

    if (status != 0)
        fail_msg("%s", fault->text);
    if (mk_str_u64(&n, (struct mk_str){(const char *)outcome->answer.p, outcome->answer.n},
                   UINT32_MAX) == 0) {
        assert_in_range(n, 1, ROUNDS * CLIENTS);
        t.answered[n]++;
    }
    mk_container_of(x, struct client, exec)->wait.done = true;
}

/* Every client sends its command at the same moment. With breaks, one loses its connections. */
static void all_send(const char *verb, unsigned round, bool breaks)
{
    for (unsigned i = 0; i < CLIENTS; i++) {
        struct client *c = &t.clients[i];
        const char *command =
            verb != NULL ? mk_arena_printf(&t.arena, "%s %u/%u x", verb, i, round) : "add 0";

        c->exec = (struct mk_exec){.cb = client_answered};
        c->wait.done = false;
        assert_int_equal(mk_execute(c->bond, &c->exec, mk_str_bytes(mk_str_of(command)),
                                    MK_STEP_CERTIFIED, PATIENCE_MS),
                         0);
    }
    world_run(t.w, 1 + round % 3);
    for (unsigned host = 0; breaks && host < HOSTS; host++)
        world_break(t.w, HOSTS + round % CLIENTS, host);
    for (unsigned i = 0; i < CLIENTS; i++)
        assert_true(world_run_until(t.w, mk_wait_done, &t.clients[i].wait, 2ULL * PATIENCE_MS));
}

static int begin(void **state)
{
    const bool majority = *(bool *)*state;
    const struct mk_id id = {{1}};

    memset(&t, 0, sizeof t);
    t.w = world_new(1);
    mk_key_from_seed(&t.shared, (uint8_t[32]){'c'});
    for (unsigned i = 0; i < HOSTS; i++) {
        mk_key_from_seed(&t.keys[i], (uint8_t[32]){'m', (uint8_t)i});
        t.peers[i] = t.keys[i].peer;
        t.contacts[i] =
            mk_str_of(mk_arena_printf(&t.arena, "%s@%s", MK_HEX(&t.peers[i]), address_of(i)));
    }
    qsort(t.peers, HOSTS, sizeof *t.peers, by_peer);
    t.file =
        (struct mk_reference){.label = MK_STR_INIT("toy"),
                              .stable_id = {{2}},
                              .has_version0 = true,
                              .deployment = id,
                              .deployed_content = id,
                              .roster = {id, 1, .peers = {t.peers, HOSTS}},
                              .addresses = t.contacts,
                              .n_addresses = HOSTS,
                              .trust = {majority ? MK_TRUST_MAJORITY : MK_TRUST_ALL, majority}};
    for (unsigned i = 0; i < HOSTS; i++)
        host_start(i);
    world_run(t.w, 5000);
    for (unsigned i = 0; i < CLIENTS; i++)
        client_start(i);
    world_run(t.w, 5000);
    return 0;
}

static int end(void **state)
{
    (void)state;
    for (unsigned i = 0; i < CLIENTS; i++) {
        mk_map_close(t.clients[i].map);
        mk_network_close(t.clients[i].network);
    }
    for (unsigned i = 0; i < HOSTS; i++)
        mk_node_close(t.nodes[i]);
    world_free(t.w);
    mk_arena_done(&t.arena);
    return 0;
}

static void write_and_watch(bool breaks)
{
    for (unsigned round = 0; round < ROUNDS; round++) {
        all_send(NULL, round, breaks);
        all_send("set", round, breaks && round % 4 == 0);
    }
    world_run(t.w, 15000);
    for (unsigned n = 1; n <= ROUNDS * CLIENTS; n++)
        assert_int_equal(t.answered[n], 1);
    for (unsigned i = 0; i < CLIENTS; i++) {
        assert_int_equal(mk_map_size(t.clients[i].map), ROUNDS * CLIENTS);
        assert_int_equal(t.clients[i].changes, ROUNDS * CLIENTS);
    }
}

static uint64_t dials(void)
{
    struct mk_net_stats stats;
    uint64_t n = 0;

    for (unsigned i = 0; i < CLIENTS; i++) {
        mk_net_stats(t.clients[i].network->net, &stats);
        n += stats.dials;
    }
    return n;
}

static void test_all_write_and_watch_and_none_dials_again(void **state)
{
    const uint64_t before = dials();

    (void)state;
    write_and_watch(/* breaks= */ false);
    assert_int_equal(dials(), before);
    for (unsigned i = 0; i < CLIENTS; i++)
        assert_true(mk_discovery_synced(t.clients[i].network->discovery, &t.peers[0]));
}

static void test_retries_act_once(void **state)
{
    (void)state;
    write_and_watch(/* breaks= */ true);
}

static struct mk_peer_entry shared_entry(void)
{
    struct mk_peer_entry e;

    assert_int_equal(mk_discovery_entry(t.nodes[0]->network->discovery, &e, &t.shared.peer), 0);
    return e;
}

static void test_the_entry_settles_and_outlasts_one_departure(void **state)
{
    uint64_t version = 0;
    unsigned versions = 0;

    (void)state;
    world_run(t.w, 240000);
    for (unsigned second = 0; second < 120; second++) {
        world_run(t.w, 1000);
        versions += shared_entry().version != version;
        version = shared_entry().version;
    }
    assert_in_range(versions, 1, 8);
    mk_map_close(t.clients[2].map);
    mk_network_close(t.clients[2].network);
    t.clients[2] = (struct client){0};
    world_run(t.w, 3000);
    assert_true(mk_str_is(shared_entry().addresses.v[0], address_of(HOSTS + 1)));
}

static bool trusts[] = {false, true};

int main(void)
{
    const struct CMUnitTest tests[] = {
        {"no dials", test_all_write_and_watch_and_none_dials_again, begin, end, &trusts[0]},
        {"no dials, majority", test_all_write_and_watch_and_none_dials_again, begin, end,
         &trusts[1]},
        {"retries", test_retries_act_once, begin, end, &trusts[0]},
        {"retries, majority", test_retries_act_once, begin, end, &trusts[1]},
        {"entry", test_the_entry_settles_and_outlasts_one_departure, begin, end, &trusts[0]},
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
