/* Nodes and agents that cannot be dialed: for whom a member relays, call backs, several addresses.
 */
#include "shelf.h"
#include "../unit/unit.h"

#include "discovery/callback.h"
#include "group/core/admission.h"
#include "group/requests/exec.h"
#include "node/node.h"
#include "node/status.h"
#include "node/status/question.h"
#include <internal/asker.h>
#include <mosaik/reach.h>

#include <stdio.h>
#include <string.h>

enum { ANN = 20, BEN };

struct pair {
    struct mk_net *net;
    const struct mk_peer *peer;
    enum mk_path_kind kind;
};

static bool has_path(void *arg)
{
    const struct pair *p = arg;
    const struct mk_link *l = mk_net_link(p->net, p->peer);

    return l != NULL && mk_link_path(l).kind == p->kind;
}

static bool reaches(struct shelf *c, struct mk_network *from, const struct mk_network *to,
                    enum mk_path_kind kind, uint64_t ms)
{
    return world_run_until(c->w, has_path, &(struct pair){from->net, &to->key.peer, kind}, ms);
}

static struct mk_network *member(struct shelf *c, unsigned i)
{
    return mk_node_network(c->members[i].node);
}

static struct shelf *far(struct shelf *c)
{
    world_link(c->w, WORLD_ALL, WORLD_ALL, (struct world_link){.min_us = 40000, .mean_us = 41000});
    return c;
}

static void limit(struct shelf *c, const struct mk_acl_composition *acl, uint32_t peers)
{
    for (unsigned i = 0; i < SHELF_MEMBERS; i++)
        assert_int_equal(
            mk_node_relay(c->members[i].node, &(struct mk_relay_options){acl, 1, peers}, NULL), 0);
}

static bool all_founded(void *arg)
{
    struct shelf *c = arg;

    for (unsigned i = 0; i < SHELF_MEMBERS; i++) {
        if (!mk_host_founded(c->members[i].host))
            return false;
    }
    return true;
}

/* Whichever is the public one, and also if nobody else is relayed for. */
static void test_two_members_behind_two_nats(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 2 * SHELF_MEMBERS; k++) {
        struct shelf *c = far(k < SHELF_MEMBERS ? shelf_new(k) : shelf_new_private(k));
        unsigned a = (k + 1) % SHELF_MEMBERS, b = (k + 2) % SHELF_MEMBERS;

        world_nat(c->w, a, 1);
        world_nat(c->w, b, 2);
        limit(c, NULL, 0);
        assert_true(world_run_until(c->w, all_founded, c, 6000));
        assert_true(reaches(c, member(c, a), member(c, b), MK_PATH_RELAYED, 2000));
        shelf_free(c);
    }
}

static void test_a_desk_reaches_a_member_and_guests_each_other(void **state)
{
    struct shelf *c = far(shelf_new(7));
    struct mk_network *ann, *ben;
    struct mk_bond *bond;

    (void)state;
    world_nat(c->w, 0, 1);
    ann = shelf_agent(c, ANN, /* listen= */ false, &bond);
    ben = shelf_agent(c, BEN, /* listen= */ false, NULL);
    assert_true(reaches(c, ann, member(c, 0), MK_PATH_RELAYED, 2000));
    mk_discovery_want(ann->discovery, &ben->key.peer, NULL);
    assert_true(reaches(c, ann, ben, MK_PATH_RELAYED, 1000));
    mk_network_close(ann);
    mk_network_close(ben);
    shelf_free(c);
}

/* Ben is on the list and Ann is not: first that of the component, then that of the relay. */
static void test_who_is_admitted(void **state)
{
    (void)state;
    for (unsigned of_relay = 0; of_relay < 2; of_relay++) {
        struct shelf *c = far(shelf_new(8));
        struct mk_network *ann = shelf_agent(c, ANN, false, NULL),
                          *ben = shelf_agent(c, BEN, false, NULL);
        struct mk_acl_clause clauses[] = {{.tag = mk_acl_clause_PeerList},
                                          {.tag = mk_acl_clause_GateReaders}};
        struct mk_acl_composition acl = {{clauses, 2}};
        char why[MK_FAULT_MAX];

        clauses[0].u.peer_list.peers = (struct mk_peer_list){&ben->key.peer, 1};
        c->acl = of_relay ? NULL : &acl;
        for (unsigned i = 0; i < SHELF_MEMBERS; i++) {
            world_kill(c->w, i);
            world_restart(c->w, i);
        }
        limit(c, of_relay ? &acl : NULL, 8);
        world_nat(c->w, 0, 1);
        mk_discovery_want(ann->discovery, &ben->key.peer, NULL);
        mk_discovery_want(ann->discovery, &c->peers[0], NULL);
        assert_false(reaches(c, ann, ben, MK_PATH_RELAYED, 10000));
        mk_network_why_not(ann, &ben->key.peer, why);
        assert_non_null(strstr(why, "refuses: clause"));
        assert_int_equal(reaches(c, ann, member(c, 0), MK_PATH_RELAYED, 6000), !of_relay);
        mk_discovery_want(ben->discovery, &ann->key.peer, NULL);
        assert_true(reaches(c, ben, ann, MK_PATH_RELAYED, 1000));
        mk_network_close(ann);
        ann = shelf_agent(c, BEN + 1, false, NULL); /* another stranger, whom a member asks for */
        mk_discovery_want(member(c, 0)->discovery, &ann->key.peer, NULL);
        assert_int_equal(reaches(c, member(c, 0), ann, MK_PATH_RELAYED, 6000), !of_relay);
        mk_network_close(ann);
        mk_network_close(ben);
        shelf_free(c);
    }
}

/* Whoever listens on loopback may have no ACL, so neither a relay nor a call back lets Ann in. */
static void test_a_listener_on_loopback_stays_hidden(void **state)
{
    struct shelf *c = far(shelf_new(10));
    struct mk_network *ann = shelf_agent(c, ANN, /* listen= */ true, NULL), *ben;
    struct mk_key key;

    (void)state;
    mk_key_from_seed(&key, (const uint8_t[32]){"on loopback"});
    mk_env_vouch(world_node(c->w, BEN), &key.peer);
    world_nat(c->w, BEN, 1);
    assert_int_equal(mk_network_open(world_node(c->w, BEN), &ben,
                                     &(struct mk_network_options){.key = &key,
                                                                  .listen = "127.0.0.1:7000",
                                                                  .hints = c->addresses,
                                                                  .n_hints = SHELF_MEMBERS,
                                                                  .vouched = true},
                                     NULL),
                     0);
    world_run(c->w, 10000);
    mk_discovery_want(ann->discovery, &key.peer, NULL);
    world_run(c->w, 20000);
    assert_null(mk_net_link(ann->net, &key.peer));
    mk_network_expose(ben);
    assert_true(reaches(c, ann, ben, MK_PATH_DIRECT, 120000));
    mk_network_close(ann);
    mk_network_close(ben);
    mk_key_done(&key);
    shelf_free(c);
}

/* --- call backs ------------------------------------------------------------------------------- */

struct scene {
    struct shelf *c;
    struct mk_network *ann, *ben; /* he is behind a NAT */
};

/* Nothing is relayed, and both have neighbours enough. Ben wants to be reached. */
static struct scene scene_new(void)
{
    struct scene s = {.c = far(shelf_new(9))};

    limit(s.c, NULL, 0);
    world_nat(s.c->w, BEN, 1);
    s.ann = shelf_agent(s.c, ANN, /* listen= */ true, NULL);
    s.ben = shelf_agent(s.c, BEN, /* listen= */ false, NULL);
    mk_network_expose(s.ben);
    world_run(s.c->w, 10000);
    assert_null(mk_net_link(s.ann->net, &s.ben->key.peer));
    return s;
}

static void scene_free(struct scene s)
{
    mk_network_close(s.ann);
    mk_network_close(s.ben);
    shelf_free(s.c);
}

static void test_a_call_back(void **state)
{
    struct scene s = scene_new();

    (void)state;
    mk_discovery_want(s.ann->discovery, &s.ben->key.peer, NULL);
    assert_true(reaches(s.c, s.ann, s.ben, MK_PATH_DIRECT, 700));
    world_break(s.c->w, ANN, BEN);
    world_run(s.c->w, 60000);
    assert_true(reaches(s.c, s.ann, s.ben, MK_PATH_DIRECT, 0));
    scene_free(s);
}

/* Whoever knows a client's key can reach it only through a relay, which hides its address. */
static void test_a_client_calls_nobody_back(void **state)
{
    struct scene s = {.c = far(shelf_new(9))};

    (void)state;
    s.ann = shelf_agent(s.c, ANN, /* listen= */ true, NULL);
    s.ben = shelf_agent(s.c, BEN, /* listen= */ false, NULL);
    world_run(s.c->w, 10000);
    assert_int_equal(
        mk_discovery_entry(s.ann->discovery, &(struct mk_peer_entry){}, &s.ben->key.peer),
        MK_ENOTFOUND);
    mk_discovery_want(s.ann->discovery, &s.ben->key.peer, NULL);
    assert_true(reaches(s.c, s.ann, s.ben, MK_PATH_RELAYED, 2000));
    assert_false(reaches(s.c, s.ann, s.ben, MK_PATH_DIRECT, 20000));
    scene_free(s);
}

/* Does member 0 tell Ann that? With `of`, it answers for that member. */
static bool tells(struct scene s, const struct mk_peer *of, const char *text)
{
    struct mk_status_answer a = {};
    struct mk_question q = {s.ann, &a, s.c->peers[0]};
    bool found;

    mk_question_poll(&q, of != NULL ? MK_STATUS_OF : "status",
                     of != NULL ? MK_ID_BYTES(of) : MK_BYTES(NULL, 0));
    world_run(s.c->w, 1000);
    mk_question_finish(&q, 1000);
    assert_int_equal(a.status, 0);
    found = strstr(mk_buf_text(&a.json), text) != NULL;
    mk_buf_done(&a.json);
    return found;
}

static void test_a_stranger_is_told_of_no_client(void **state)
{
    struct scene s = scene_new();
    const char *ben = MK_HEX(&s.ben->key.peer);
    struct mk_verdict refusal = {.admitted = false};

    (void)state;
    snprintf(refusal.reason, sizeof refusal.reason, "%s is refused", ben);
    mk_admission_note(s.c->members[1].host->group, &refusal);
    assert_false(tells(s, NULL, ben));
    assert_true(tells(s, &s.c->peers[1], "(withheld) is refused"));

    /* A host sees the warrants that others send it. */
    mk_network_ask_as(s.ben, &s.c->keys[2]);
    memcpy(s.ann->warrant, s.ben->warrant, sizeof s.ann->warrant);
    s.ann->has_warrant = true;
    assert_false(tells(s, NULL, ben));

    mk_network_ask_as(s.ann, &s.c->keys[2]);
    assert_true(tells(s, NULL, ben));
    assert_true(tells(s, &s.c->peers[1], ben));
    scene_free(s);
}

static void ignore(struct mk_conv *c, struct mk_bytes m)
{
    (void)c;
    (void)m;
}

/* A member hands the request to Ben; returns whether he dials Ann. */
static bool is_obeyed(struct scene s, const struct mk_buf *request)
{
    static const struct mk_conv_cbs cbs = {.message = ignore};
    struct mk_net_stats before, after;
    struct mk_conv *conv;

    mk_net_stats(s.ben->net, &before);
    assert_int_equal(mk_conv_open(mk_net_link(member(s.c, 0)->net, &s.ben->key.peer), &conv,
                                  "callback", mk_buf_bytes(request), &cbs, NULL),
                     0);
    world_run(s.c->w, 100);
    mk_net_stats(s.ben->net, &after);
    return after.dials > before.dials;
}

static void test_call_backs_that_are_ignored(void **state)
{
    static const struct mk_str local[] = {MK_STR_INIT("127.0.0.1:22"), MK_STR_INIT("[::1]:22"),
                                          MK_STR_INIT("localhost:22"), MK_STR_INIT("[fe80::1]:80")};
    struct scene s = scene_new();
    struct mk_buf request = {0};

    (void)state;
    mk_callback_put(&request, s.ann->discovery, &s.ben->key.peer);
    request.p[request.n - 1] ^= 1;
    assert_false(is_obeyed(s, &request));
    request.p[request.n - 1] ^= 1;
    world_run(s.c->w, MK_DISCOVERY_DRIFT_MS);
    assert_false(is_obeyed(s, &request));

    for (size_t n = 4; n > 0; n = n == 4 ? 1 : 0) {
        assert_int_equal(mk_network_advertise(s.ann, n == 4 ? local : &MK_STR("n20:0"), n, NULL),
                         0);
        world_run(s.c->w, 3000);
        mk_buf_clear(&request);
        mk_callback_put(&request, s.ann->discovery, &s.ben->key.peer);
        assert_int_equal(is_obeyed(s, &request), n == 1);
    }
    mk_buf_done(&request);
    scene_free(s);
}

/* The first address is the gateway's, which does not hairpin. */
static void test_neighbours_behind_one_nat(void **state)
{
    static const struct mk_str both[] = {MK_STR_INIT("n40:7000"), MK_STR_INIT("n20:7000")};
    struct scene s = scene_new();

    (void)state;
    world_nat(s.c->w, ANN, 1);
    assert_int_equal(mk_network_advertise(s.ann, both, 1, NULL), 0);
    world_run(s.c->w, 3000);
    mk_discovery_want(s.ben->discovery, &s.ann->key.peer, NULL);
    assert_false(reaches(s.c, s.ben, s.ann, MK_PATH_DIRECT, 10000));
    assert_int_equal(mk_network_advertise(s.ann, both, 2, NULL), 0);
    assert_true(reaches(s.c, s.ben, s.ann, MK_PATH_DIRECT, 2000));
    assert_int_equal(mk_network_advertise(s.ann, &MK_STR("no port"), 1, NULL), MK_EINVALID);
    scene_free(s);
}

struct own_write {
    struct mk_exec exec;
    bool done;
};

static void own_write_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                         const struct mk_fault *fault)
{
    (void)outcome, (void)fault;
    assert_int_equal(status, 0);
    mk_container_of(x, struct own_write, exec)->done = true;
}

static bool is_set(void *flag)
{
    return *(bool *)flag;
}

/* Of the last of several writes, by which time the bond has found the leader. */
static uint64_t trips_of_a_write(struct shelf *c, struct mk_bond *bond, enum mk_step step)
{
    uint64_t began = 0;

    for (unsigned i = 0; i < 3; i++) {
        struct own_write w = {.exec.cb = own_write_cb};
        struct mk_buf number = {0}, command = {0};
        const struct mk_bytes pc = shelf_number(&number, world_time(c->w));
        struct mk_op_entry entry = {pc, pc};

        mk_collection_command_put(&command, &shelf_specs[SHELF_MAP],
                                  &(struct mk_op){.tag = mk_op_Extend, .u.extend = {{&entry, 1}}});
        world_run(c->w, 1000);
        began = world_time(c->w);
        assert_int_equal(mk_execute(bond, &w.exec, mk_buf_bytes(&command), step, 5000), 0);
        assert_true(world_run_until(c->w, is_set, &w.done, 6000));
        mk_buf_done(&command);
        mk_buf_done(&number);
    }
    return (world_time(c->w) - began) / 80;
}

static void lead(struct shelf *c, unsigned leader)
{
    for (unsigned i = 0; i < SHELF_MEMBERS; i++)
        (void)mk_group_transfer(c->members[i].host->group, &c->peers[leader]);
    world_run(c->w, 2000);
    assert_int_equal(c->members[leader].host->group->life.state, MK_GROUP_LEADING);
}

static void test_a_node_reaches_its_own_leader(void **state)
{
    struct shelf *c = far(shelf_new(11));
    const struct mk_reference reference = shelf_reference(c);
    const struct mk_acl_clause attested = {.tag = mk_acl_clause_TdxInSet};
    struct mk_group *own;
    struct mk_bond *bond;

    (void)state;
    assert_true(world_run_until(c->w, all_founded, c, 6000));
    world_run(c->w, 3000);
    own = c->members[0].host->group;
    lead(c, 0);
    assert_int_equal(mk_bond_open(member(c, 0), &bond, &reference, NULL), 0);
    assert_int_equal(trips_of_a_write(c, bond, MK_STEP_COMMITTED), 1);
    assert_int_equal(trips_of_a_write(c, bond, MK_STEP_CERTIFIED), 2);
    lead(c, 1);
    assert_int_equal(trips_of_a_write(c, bond, MK_STEP_COMMITTED), 2);
    assert_int_equal(own->exec.n_clients, 0);
    lead(c, 0);
    assert_int_equal(trips_of_a_write(c, bond, MK_STEP_COMMITTED), 1);

    /* Only the others admit it now, as when they alone have seen its quote. */
    own->acl = (struct mk_acl_composition){{&attested, 1}};
    mk_exec_rejudge(own, NULL);
    assert_int_equal(trips_of_a_write(c, bond, MK_STEP_COMMITTED), 3);
    own->acl = (struct mk_acl_composition){0};
    for (unsigned i = 1; i < SHELF_MEMBERS; i++) { /* a member names the same leader only once */
        lead(c, i);
        assert_int_equal(trips_of_a_write(c, bond, MK_STEP_COMMITTED), 2);
    }
    world_run(c->w, 30000);
    lead(c, 0);
    assert_int_equal(trips_of_a_write(c, bond, MK_STEP_COMMITTED), 1);
    shelf_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_two_members_behind_two_nats),
        cmocka_unit_test(test_a_desk_reaches_a_member_and_guests_each_other),
        cmocka_unit_test(test_who_is_admitted),
        cmocka_unit_test(test_a_listener_on_loopback_stays_hidden),
        cmocka_unit_test(test_a_call_back),
        cmocka_unit_test(test_a_client_calls_nobody_back),
        cmocka_unit_test(test_a_stranger_is_told_of_no_client),
        cmocka_unit_test(test_call_backs_that_are_ignored),
        cmocka_unit_test(test_neighbours_behind_one_nat),
        cmocka_unit_test(test_a_node_reaches_its_own_leader),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
