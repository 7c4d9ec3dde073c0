/* scenario_addresses.c - hosts move and are replaced, while all keep their first files. */
#include "toy.h"

#include "discovery/confine.h"
#include "group/group_int.h"
#include "group/roster/carry_int.h"
#include "node/node.h"
#include "state/retirement.h"

#include <internal/carry.h>
#include <mosaik/text.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define HOSTS 3u
#define CLIENT 10u
#define PATIENCE_MS 60000u

static struct {
    struct world *w;
    struct mk_arena arena;
    struct mk_key operator_, keys[HOSTS];
    unsigned ports[HOSTS], n_keys;
    struct mk_node *nodes[HOSTS];
    struct mk_reference files[2]; /* of each deployment */
    unsigned newest;              /* of those */
    bool successors_move;
    struct mk_network *client;
    struct mk_bond *bond;
} t;

static int by_peer(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

static const char *address_of(unsigned i)
{
    return mk_arena_printf(&t.arena, "n%u:%u", i, 7000 + t.ports[i]);
}

static void new_key(unsigned i)
{
    mk_key_from_seed(&t.keys[i], (uint8_t[32]){'m', (uint8_t)t.n_keys++});
}

/* A file that names the present hosts. */
static struct mk_reference present_file(void)
{
    struct mk_peer *peers = mk_arena_take(&t.arena, HOSTS * sizeof *peers);
    struct mk_str *contacts = mk_arena_take(&t.arena, HOSTS * sizeof *contacts);
    const struct mk_id id = {{1, (uint8_t)t.newest}};

    for (unsigned i = 0; i < HOSTS; i++) {
        peers[i] = t.keys[i].peer;
        contacts[i] =
            mk_str_of(mk_arena_printf(&t.arena, "%s@%s", MK_HEX(&peers[i]), address_of(i)));
    }
    qsort(peers, HOSTS, sizeof *peers, by_peer);
    return (struct mk_reference){.label = MK_STR_INIT("toy"),
                                 .stable_id = {{2}},
                                 .operator_ = {true, t.operator_.peer},
                                 .has_version0 = true,
                                 .deployment = id,
                                 .deployed_content = id,
                                 .roster = {id, 1, .peers = {peers, HOSTS}},
                                 .addresses = contacts,
                                 .n_addresses = HOSTS};
}

/* --- hosts ------------------------------------------------------------------------------------ */

static void host_add(unsigned i)
{
    static const struct mk_acl_composition open_to_all;
    const struct mk_reference *r = &t.files[t.newest];
    const struct mk_founding founding = {.default_operator = r->operator_};
    const bool founder = mk_roster_has(&r->roster, &t.keys[i].peer);
    const struct mk_component_options o = {.label = r->label,
                                           .stable_id = r->stable_id,
                                           .content_hash = r->deployed_content,
                                           .deployment = r->deployment,
                                           .roster = &r->roster,
                                           .addresses =
                                               founder ? r->addresses : present_file().addresses,
                                           .n_addresses = HOSTS,
                                           .founding = &founding,
                                           .acl = &open_to_all,
                                           .machine = toy_new(),
                                           .found = founder,
                                           .join = !founder};

    assert_int_equal(mk_node_add(t.nodes[i], &o, NULL), 0);
    if (founder && t.newest > 0)
        mk_node_carry(t.nodes[i], &r->deployment, &t.files[0].deployment);
}

static void *host_boot(struct mk_env *e, unsigned i, void *arg)
{
    const struct mk_node_options o = {.key = &t.keys[i], .listen = address_of(i), .vouched = true};

    (void)arg;
    mk_env_vouch(e, &o.key->peer);
    assert_int_equal(mk_node_open(e, &t.nodes[i], &o, NULL), 0);
    host_add(i);
    return &t.nodes[i];
}

static void host_destroy(void *node)
{
    mk_node_close(*(struct mk_node **)node);
    *(struct mk_node **)node = NULL;
}

static struct mk_group *group_of(unsigned i, unsigned deployment)
{
    return mk_node_host_of(t.nodes[i], &t.files[deployment].deployment)->group;
}

static bool all_vote(void *arg)
{
    (void)arg;
    for (unsigned i = 0; i < HOSTS; i++) {
        const struct mk_group *g = t.nodes[i] != NULL ? group_of(i, t.newest) : NULL;

        if (g != NULL && (g->drive.leader == 0 || (g->life.state != MK_GROUP_FOLLOWING &&
                                                   g->life.state != MK_GROUP_LEADING)))
            return false;
    }
    return true;
}

/* The run outlasts gossip, and the pause between two writes of an address. */
static void settle(void)
{
    world_run(t.w, 12000);
    assert_true(world_run_until(t.w, all_vote, NULL, PATIENCE_MS));
}

static void move(unsigned i)
{
    world_crash(t.w, i);
    t.ports[i]++;
    world_restart(t.w, i);
    settle();
}

/* Takes the message. */
static struct mk_peer_signatures signed_by(const struct mk_key *keys, size_t n, struct mk_buf *m)
{
    struct mk_peer_signature *v = mk_arena_take(&t.arena, n * sizeof *v);

    for (size_t i = 0; i < n; i++) {
        v[i].peer = keys[i].peer;
        mk_sign(&keys[i], mk_buf_bytes(m), &v[i].signature);
    }
    mk_buf_done(m);
    qsort(v, n, sizeof *v, by_peer);
    return (struct mk_peer_signatures){v, n};
}

/* --- the client ------------------------------------------------------------------------------- */

static void client_start(void)
{
    struct mk_env *e = world_node(t.w, CLIENT);
    struct mk_key key;

    mk_network_close(t.client);
    mk_key_from_seed(&key, (uint8_t[32]){'c'});
    mk_env_vouch(e, &key.peer);
    assert_int_equal(mk_network_open(e, &t.client,
                                     &(struct mk_network_options){.key = &key, .vouched = true},
                                     NULL),
                     0);
    assert_int_equal(mk_bond_open(t.client, &t.bond, &t.files[0], NULL), 0);
    mk_key_done(&key);
}

struct write {
    struct mk_wait wait;
    struct mk_exec exec;
};

static void client_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    (void)outcome;
    (void)fault;
    mk_container_of(x, struct write, exec)->wait = (struct mk_wait){true, status};
}

static bool client_writes(uint32_t within_ms)
{
    struct write w = {.exec.cb = client_answered};

    assert_int_equal(
        mk_execute(t.bond, &w.exec, MK_BYTES("add 0", 5), MK_STEP_CERTIFIED, within_ms), 0);
    assert_true(world_run_until(t.w, mk_wait_done, &w.wait, within_ms + PATIENCE_MS));
    return w.wait.status == 0;
}

static int begin(void **state)
{
    static const struct world_program program = {host_boot, host_destroy};

    (void)state;
    memset(&t, 0, sizeof t);
    t.w = world_new(1);
    mk_key_from_seed(&t.operator_, (uint8_t[32]){'o'});
    for (unsigned i = 0; i < HOSTS; i++)
        new_key(i);
    t.files[0] = present_file();
    for (unsigned i = 0; i < HOSTS; i++)
        world_boot(t.w, i, &program, NULL);
    settle();
    return 0;
}

static int end(void **state)
{
    (void)state;
    mk_network_close(t.client);
    world_free(t.w);
    mk_arena_done(&t.arena);
    return 0;
}

/* --- hosts that move -------------------------------------------------------------------------- */

static void reboot_all_but_the_last(void)
{
    for (unsigned i = 0; i < HOSTS; i++)
        world_crash(t.w, i);
    world_run(t.w, 2ULL * MK_DISCOVERY_LIFE_MS);
    world_restart(t.w, 0);
    world_restart(t.w, 1);
    settle();
}

static void test_moved_hosts_meet_after_a_power_cut(void **state)
{
    (void)state;
    assert_int_equal(world_disk_used(t.w, 0, "addresses/"), 0);
    for (unsigned i = 0; i < 3 * HOSTS; i++)
        move(i % HOSTS);
    reboot_all_but_the_last();
}

static void test_a_failed_write_of_an_address_is_repeated(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++)
        world_disk_fail(t.w, i, "addresses/", MK_EIO, 1);
    move(1);
    world_run(t.w, 20000);
    assert_true(world_disk_used(t.w, 0, "addresses/") > 0);
}

static void test_a_restless_member_cannot_keep_a_disk_busy(void **state)
{
    uint64_t size = 0;
    unsigned writes = 0;

    (void)state;
    for (int i = 1; i <= 40; i++) { /* each address is longer, so each write shows */
        const struct mk_str address = mk_str_of(mk_arena_printf(&t.arena, "n1:%0*d", i, 1));

        assert_int_equal(mk_discovery_advertise(t.nodes[1]->network->discovery, &address.p, 1), 0);
        world_run(t.w, 1500);
        writes += world_disk_used(t.w, 0, "addresses/") != size;
        size = world_disk_used(t.w, 0, "addresses/");
    }
    assert_in_range(writes, 10, 14);
}

static void test_a_client_remembers_hosts_that_all_moved(void **state)
{
    (void)state;
    client_start();
    for (unsigned i = 0; i < HOSTS; i++)
        move(i);
    client_start();
    assert_true(client_writes(3000));
}

static void test_a_file_with_other_addresses_does_not_lead_to_the_original(void **state)
{
    (void)state;
    client_start();
    move(0);
    for (unsigned i = 0; i < HOSTS; i++)
        t.ports[i] = 100;
    t.files[0] = present_file();
    client_start();
    assert_false(client_writes(3000));
}

/* --- hosts that are replaced ------------------------------------------------------------------ */

static void replace_all(void)
{
    for (unsigned i = 0; i < HOSTS; i++) {
        struct mk_group *g = group_of((i + 1) % HOSTS, t.newest);
        const struct mk_roster *now = mk_group_roster(g);
        struct mk_proposal p = {{now->deployment, now->epoch + 1, mk_roster_id(now)}};
        struct mk_buf m = {0};

        world_crash(t.w, i);
        world_lose_disk(t.w, i);
        new_key(i);
        t.ports[i] += t.successors_move;
        world_restart(t.w, i);
        world_run(t.w, 8000);
        p.roster.peers = present_file().roster.peers;
        mk_proposal_message(&m, &p.roster);
        p.signatures = signed_by(&t.operator_, 1, &m);
        assert_int_equal(mk_group_propose(g, &p, NULL), 0);
        settle();
    }
}

static void rotate(void)
{
    struct mk_buf m = {0};
    struct mk_retire r;

    t.newest = 1;
    t.files[1] = present_file();
    for (unsigned i = 0; i < HOSTS; i++)
        host_add(i);
    world_run(t.w, 8000);
    r.marker = mk_carry_marker(&t.files[1]);
    mk_retire_message(&m, &t.files[0].deployment, &r.marker);
    r.signatures = signed_by(t.keys, HOSTS, &m);
    assert_int_equal(mk_group_retire(group_of(0, 0), &r, NULL), 0);
    settle();
}

static void test_the_first_file_needs_one_served_address(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 12; i++) /* more changes than one answer holds */
        replace_all();
    move(0);
    move(1);
    client_start();
    assert_true(client_writes(3000));
}

static void test_the_first_file_leads_to_hosts_that_joined_a_successor(void **state)
{
    (void)state;
    replace_all();
    rotate();
    replace_all();
    client_start();
    assert_true(client_writes(3000));
}

/* It has a first member's address, and claims to be the next roster. */
static struct {
    struct mk_net *net;
    struct mk_service services[7];
    unsigned asked, shown;
    bool silent;
} squatter;

static void squatter_ignore(struct mk_conv *c, struct mk_bytes m)
{
    mk_conv_consumed(c, m.n);
}

static unsigned squatter_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = squatter_ignore};
    const struct mk_roster *r = &t.files[0].roster;
    struct mk_roster_change change = {
        .roster = {r->deployment, 2, mk_roster_id(r), {&t.keys[0].peer, 1}}};
    struct mk_buf m = {0};

    (void)first;
    detail[0] = '\0';
    c->cbs = &cbs;
    squatter.shown += s > &squatter.services[1];
    squatter.asked += s == &squatter.services[0];
    if (s != &squatter.services[0] || squatter.silent)
        return 0;
    mk_roster_change_message(&m, &change);
    change.old = change.new = signed_by(t.keys, 1, &m);
    assert_int_equal(mk_conv_send_datum(c, &mk_roster_change_type, &change), 0);
    return 0;
}

static void *squatter_boot(struct mk_env *e, unsigned i, void *arg)
{
    static const char *const protos[] = {"rosters", "carried", "exec",     "surface",
                                         "relay",   "tickets", "discovery"};
    const struct mk_net_options o = {.key = &t.keys[i], .network = MK_UNIVERSE, .vouched = true};

    (void)arg;
    new_key(i);
    mk_env_vouch(e, &o.key->peer);
    assert_int_equal(mk_net_open(e, &squatter.net, &o), 0);
    assert_int_equal(mk_net_listen(squatter.net, address_of(i), NULL), 0);
    for (size_t k = 0; k < MK_COUNT(protos); k++) {
        squatter.services[k] = (struct mk_service){protos[k], squatter_accept};
        assert_int_equal(mk_net_serve(squatter.net, &squatter.services[k]), 0);
    }
    return squatter.net;
}

static void squatter_destroy(void *net)
{
    mk_net_close(net);
}

static void squat(bool silent)
{
    static const struct world_program program = {squatter_boot, squatter_destroy};

    memset(&squatter, 0, sizeof squatter);
    squatter.silent = silent;
    world_crash(t.w, 0);
    world_boot(t.w, 0, &program, NULL);
}

static void test_a_squatter_is_not_believed_and_sees_no_ticket_or_command(void **state)
{
    (void)state;
    world_crash(t.w, 1);
    world_crash(t.w, 2);
    squat(/* silent= */ false);
    client_start();
    assert_false(client_writes(10000));
    assert_int_equal(mk_network_renew(t.client, NULL, 0, NULL), 0);
    world_restart(t.w, 1);
    world_restart(t.w, 2);
    settle();
    assert_true(squatter.asked > 0);
    assert_int_equal(squatter.shown, 0);
    assert_int_equal(t.bond->epoch, 1);
    assert_true(client_writes(10000));
    settle();
    assert_null(mk_net_next_link(squatter.net, NULL));
}

static void test_a_silent_squatter_delays_nobody(void **state)
{
    (void)state;
    replace_all();
    squat(/* silent= */ true);
    settle();
    client_start();
    assert_true(client_writes(1000));
    assert_true(squatter.asked > 0);
    assert_int_equal(squatter.shown, 0);
}

/* --- a web page ------------------------------------------------------------------------------- */

static void page_start(void)
{
    client_start();
    mk_discovery_confine(t.client->discovery, /* prefer_secure= */ false);
}

static void test_a_page_follows_hosts_that_move_or_are_replaced(void **state)
{
    (void)state;
    page_start();
    for (unsigned i = 0; i < HOSTS; i++)
        move(i);
    assert_true(client_writes(3000));
    t.successors_move = true;
    replace_all();
    assert_true(client_writes(3000));
}

/* The stranger announces an address, claims to run the deployment, and asks to be called back. */
static void test_a_page_never_links_to_a_stranger(void **state)
{
    const struct mk_network_options o = {
        .listen = "n20:7000", .vouched = true, .key = &t.operator_};
    struct mk_network *stranger;

    (void)state;
    mk_env_vouch(world_node(t.w, 20), &o.key->peer);
    assert_int_equal(mk_network_open(world_node(t.w, 20), &stranger, &o, NULL), 0);
    for (unsigned i = 0; i < HOSTS; i++)
        assert_int_equal(mk_network_hint(stranger, t.files[0].addresses[i], NULL), 0);
    mk_network_offer(stranger, NULL, 0, &t.files[0].deployment, 1);
    page_start();
    mk_discovery_want(stranger->discovery, mk_network_peer(t.client), NULL);
    for (unsigned tenth = 0; tenth < 600; tenth++) {
        for (unsigned i = 0; tenth == 200 && i < HOSTS; i++)
            world_kill(t.w, i);
        world_run(t.w, 100);
        assert_null(mk_net_link(t.client->net, &o.key->peer));
    }
    assert_true(mk_discovery_count(t.client->discovery, &t.files[0].deployment) > HOSTS);
    mk_network_close(stranger);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_moved_hosts_meet_after_a_power_cut),
        CASE(test_a_failed_write_of_an_address_is_repeated),
        CASE(test_a_restless_member_cannot_keep_a_disk_busy),
        CASE(test_a_client_remembers_hosts_that_all_moved),
        CASE(test_a_file_with_other_addresses_does_not_lead_to_the_original),
        CASE(test_the_first_file_needs_one_served_address),
        CASE(test_the_first_file_leads_to_hosts_that_joined_a_successor),
        CASE(test_a_squatter_is_not_believed_and_sees_no_ticket_or_command),
        CASE(test_a_silent_squatter_delays_nobody),
        CASE(test_a_page_follows_hosts_that_move_or_are_replaced),
        CASE(test_a_page_never_links_to_a_stranger),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
