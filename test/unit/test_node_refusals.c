/* test_node_refusals.c - the errors for wrong components, deployments, machines and silent
 * members. */
#include "net/net_int.h"
#include "node_bed.h"

#include <mosaik/cause.h>

#include <arpa/inet.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>

static void test_the_same_component_twice(void **state)
{
    struct bed *b = *state;
    struct mk_fault fault = {{0}};

    assert_int_equal(add_board(b->node, &board_ops, &b->key.peer, 1, &fault), MK_EEXISTS);
    assert_non_null(strstr(fault.text, "already"));
    assert_int_equal(put(b, "=a-1", NULL), 1); /* the first one goes on */
}

static void test_a_roster_of_another_deployment(void **state)
{
    struct bed *b = *state;
    struct mk_fault fault = {{0}};
    struct mk_id id = mk_id_of_text(MK_STR("zero"));
    struct mk_roster roster = {.epoch = 1, .peers = {&b->key.peer, 1}};
    static const struct mk_acl_composition open;
    struct mk_machine m = {.ops = &board_ops};
    struct mk_component_options o = {.label = MK_STR("zero"),
                                     .stable_id = id,
                                     .deployment = id,
                                     .roster = &roster,
                                     .acl = &open,
                                     .machine = &m};
    struct mk_reference r = {.label = MK_STR("zero"),
                             .stable_id = id,
                             .has_version0 = true,
                             .deployment = id,
                             .roster = roster};
    struct mk_bond *bond;

    assert_int_equal(mk_node_add(b->node, &o, &fault), MK_EINVALID);
    assert_string_equal(fault.text, "zero: the roster's deployment is not the component's");
    assert_int_equal(mk_bond_open(b->net, &bond, &r, &fault), MK_EINVALID);
    assert_string_equal(fault.text, "zero: the roster's deployment is not the reference's");
    roster.deployment = id;
    o.replica = true;
    assert_int_equal(mk_node_add(b->node, &o, &fault), MK_EINVALID);
    assert_non_null(strstr(fault.text, "zero: replica = true, but this node's key is a"));
}

/* A deployment of one member at an address; both lent. */
static struct mk_reference reference_of(const char *label, const struct mk_peer *member,
                                        const struct mk_str *address)
{
    struct mk_id id = mk_id_of_text(mk_str_of(label));

    return (struct mk_reference){.label = mk_str_of(label),
                                 .stable_id = id,
                                 .has_version0 = true,
                                 .deployment = id,
                                 .deployed_content = id,
                                 .roster = {.deployment = id, .epoch = 1, .peers = {member, 1}},
                                 .addresses = address,
                                 .n_addresses = 1};
}

/* Returns a socket that takes connections and says nothing, and the address of the peer 07...
 * there.
 */
static int listen_silently(char ret[128])
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t n = sizeof at;
    const int s = socket(AF_INET, SOCK_STREAM, 0);

    assert_true(s >= 0);
    assert_int_equal(bind(s, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(s, 8), 0);
    assert_int_equal(getsockname(s, (struct sockaddr *)&at, &n), 0);
    snprintf(ret, 128, "07%062d@127.0.0.1:%u", 0, ntohs(at.sin_port));
    return s;
}

/* Whoever takes connections and says nothing is named, long before a handshake is given up. */
static void test_a_silent_member(void **state)
{
    static const struct mk_peer silent = {{7}};
    struct bed *b = *state;
    struct mk_fault fault = {{0}};
    char text[128], why[MK_FAULT_MAX];
    const int s = listen_silently(text);
    const struct mk_str address = mk_str_of(text);
    struct mk_reference r = reference_of("silent", &silent, &address);
    struct mk_bond *bond;

    assert_int_equal(mk_bond_open(b->net, &bond, &r, NULL), 0);
    assert_int_equal(mk_bond_wait(bond, 700, &fault), MK_EUNREACHABLE);
    assert_non_null(strstr(fault.text, "accepted the connection and was silent for "));
    mk_network_why_not(b->net, &silent, why);
    assert_non_null(strstr(why, text + 65));
    assert_non_null(strstr(why, "accepted the connection and was silent for "));
    mk_bond_close(bond);
    close(s);
}

static void test_nobody_answers(void **state)
{
    static const struct mk_peer nobody = {{7}};
    struct bed *b = *state;
    struct mk_fault fault = {{0}};
    struct mk_str address =
        MK_STR("0700000000000000000000000000000000000000000000000000000000000000@127.0.0.1:1");
    struct mk_reference r = reference_of("elsewhere", &nobody, &address);
    struct mk_bond *bond;

    assert_int_equal(mk_bond_open(b->net, &bond, &r, &fault), 0); /* at once */
    assert_int_equal(mk_bond_wait(bond, 1000, &fault), MK_EUNREACHABLE);
    assert_non_null(strstr(fault.text, "07000000"));
    assert_non_null(strstr(fault.text, "nobody answered"));
    mk_bond_close(bond);
}

static void test_what_a_component_must_have(void **state)
{
    static const struct mk_acl_composition open;
    struct bed *b = *state;
    struct mk_id id = mk_id_of_text(MK_STR("another"));
    struct mk_roster roster = {.deployment = id, .epoch = 1, .peers = {&b->key.peer, 1}};
    struct mk_machine m = {.ops = &board_ops};
    static const char *const names[] = {"`roster`", "`acl`", "`machine`"};

    for (unsigned i = 0; i < 3; i++) {
        struct mk_component_options o = {.label = MK_STR("another"), .deployment = id};
        struct mk_fault fault = {{0}};

        o.roster = i == 0 ? NULL : &roster;
        o.acl = i == 1 ? NULL : &open;
        o.machine = i == 2 ? NULL : &m;
        assert_int_equal(mk_node_add(b->node, &o, &fault), MK_EINVALID);
        assert_non_null(strstr(fault.text, "another: "));
        assert_non_null(strstr(fault.text, names[i]));
    }
}

static void test_a_member_of_another_deployment(void **state)
{
    static const struct mk_acl_composition open;
    struct bed *b = *state;
    struct mk_fault fault = {{0}};
    struct mk_id id = mk_id_of_text(MK_STR("elsewhere"));
    struct mk_str address = mk_str_of(b->address);
    struct mk_reference r = reference_of("elsewhere", &b->key.peer, &address);
    struct mk_component_options o = {.label = MK_STR("elsewhere"),
                                     .stable_id = id,
                                     .content_hash = id,
                                     .deployment = id,
                                     .roster = &r.roster,
                                     .acl = &open,
                                     .found = true};
    struct mk_machine *m = mk_alloc(sizeof *m);
    struct mk_bond_status st;
    struct mk_bond *bond;

    assert_int_equal(mk_bond_open(b->net, &bond, &r, &fault), 0);
    for (unsigned i = 0; i < 3; i++) { /* long before the deadline, each time asked anew */
        assert_int_equal(mk_bond_wait(bond, 10 * WAIT_MS, &fault), MK_EUNREACHABLE);
        assert_non_null(strstr(fault.text, "not run by any member that can be reached"));
        assert_non_null(strstr(fault.text, "the peer runs another deployment"));
        assert_non_null(strstr(fault.text, "nor another one of this component"));
        assert_int_equal(mk_cause_of(MK_EUNREACHABLE, &fault), MK_CAUSE_NOT_RUN);
        assert_int_equal(mk_effect_of(MK_EUNREACHABLE, &fault), MK_EFFECT_NONE);
    }
    mk_bond_status(bond, &st);
    assert_int_equal(st.state, MK_BOND_CONNECTING);
    assert_non_null(strstr(st.text, "is not run here"));
    assert_int_equal(st.linked, 1);
    assert_int_equal(mk_bond_wait(b->bond, WAIT_MS, &fault), 0); /* the one that it runs */
    m->ops = &board_ops;
    o.machine = m;
    assert_int_equal(mk_node_add(b->node, &o, &fault), 0);
    assert_int_equal(mk_bond_wait(bond, WAIT_MS, &fault), 0); /* it came */
    mk_bond_close(bond);
}

static void test_another_deployment_is_named(void **state)
{
    struct bed *b = *state;
    struct mk_id expected = mk_id_of_text(MK_STR("the next board"));
    struct mk_id actual = mk_id_of_text(MK_STR("board"));
    struct mk_str addresses[2] = {
        mk_str_of(b->address),
        MK_STR("0700000000000000000000000000000000000000000000000000000000000000@127.0.0.1:1")};
    struct mk_peer peers[2] = {{{7}}, b->key.peer};
    struct mk_reference r = {.label = MK_STR("board"),
                             .stable_id = actual,
                             .has_version0 = true,
                             .deployment = expected,
                             .deployed_content = expected,
                             .roster = {.deployment = expected, .epoch = 1, .peers = {peers, 2}},
                             .addresses = addresses,
                             .n_addresses = 2};
    struct mk_fault fault = {{0}};
    char text[MK_FAULT_MAX], was[MK_ID_HEX], is[MK_ID_HEX];
    struct mk_bond *bond;

    if (mk_peer_cmp(&peers[0], &peers[1]) > 0) {
        peers[0] = b->key.peer;
        peers[1] = (struct mk_peer){{7}};
    }
    snprintf(text, sizeof text, "deployment %.16s is not run here, but %.16s is",
             mk_id_hex(&expected, was), mk_id_hex(&actual, is));
    assert_int_equal(mk_bond_open(b->net, &bond, &r, &fault), 0);
    assert_int_equal(mk_bond_wait(bond, 10 * WAIT_MS, &fault), MK_EUNREACHABLE);
    assert_non_null(strstr(fault.text, text)); /* the other member is not there */
    mk_bond_close(bond);
}

/* A paused member may be the one that runs the deployment, however long its handshake takes. */
static void test_a_silent_member_is_waited_for(void **state)
{
    struct bed *b = *state;
    char text[128];
    const int s = listen_silently(text);
    const struct mk_str addresses[2] = {mk_str_of(b->address), mk_str_of(text)};
    struct mk_peer peers[2] = {{{7}}, {{7}}};
    struct mk_reference r = reference_of("elsewhere", peers, addresses);
    struct mk_fault fault = {{0}};
    struct mk_bond *bond;

    peers[mk_peer_cmp(&b->key.peer, &peers[0]) > 0] = b->key.peer;
    r.roster.peers.n = r.n_addresses = 2;
    assert_int_equal(mk_bond_wait(b->bond, WAIT_MS, NULL), 0); /* so the other one is linked */
    b->net->net->handshake_ms = 50;
    assert_int_equal(mk_bond_open(b->net, &bond, &r, NULL), 0);
    assert_int_equal(mk_bond_wait(bond, 700, &fault), MK_EUNREACHABLE);
    assert_non_null(strstr(fault.text, "not reachable within 700 ms"));
    mk_bond_close(bond);
    close(s);
}

static void test_one_node_a_loop(void **state)
{
    struct mk_node_options o = {.listen = "127.0.0.1:0"};
    struct bed *b = *state;
    struct mk_fault fault = {{0}};
    struct mk_node *other;
    struct mk_env *loop;

    o.key = &b->key;
    assert_int_equal(mk_node_open(b->loop, &other, &o, &fault), MK_EINUSE);
    assert_non_null(strstr(fault.text, "a node is open on this loop already"));
    assert_int_equal(mk_node_set_aside(b->loop, "why", &fault), MK_EINUSE);
    assert_int_equal(put(b, "=a-1", NULL), 1); /* the first is as it was */
    assert_int_equal(mk_loop_open(&loop, b->dir, NULL), 0);
    assert_int_equal(mk_node_open(loop, &other, &o, &fault), MK_EINUSE);
    assert_non_null(strstr(fault.text, "by another node of this one"));
    mk_loop_free(loop);
    mk_node_close(b->node);
    open_node(b); /* what was written is there: on this loop again */
    b->bond = NULL;
    mk_network_close(b->net);
    open_net(b);
    assert_int_equal(put(b, "=b-1", NULL), 1);
    holds(b, 2, "a1");
}

/* What the process says that frees a loop on which a node is open. */
static void test_a_loop_with_a_node_is_not_freed(void **state)
{
    char dir[] = "/tmp/test_node.XXXXXX", said[1024] = {0};
    int out[2], status;
    pid_t child;

    (void)state;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(pipe(out), 0);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        struct bed b = {0};
        uint8_t seed[32] = {9};

        signal(SIGABRT, SIG_DFL);
        dup2(out[1], 2);
        mk_key_from_seed(&b.key, seed);
        if (mk_loop_open(&b.loop, dir, NULL) == 0 &&
            mk_node_open(b.loop, &b.node,
                         &(struct mk_node_options){.key = &b.key, .listen = "127.0.0.1:0"},
                         NULL) == 0)
            mk_loop_free(b.loop);
        _exit(0);
    }
    close(out[1]);
    for (ssize_t n = 1, at = 0; n > 0 && at < (ssize_t)sizeof said - 1; at += n > 0 ? n : 0)
        n = read(out[0], said + at, sizeof said - 1 - (size_t)at);
    close(out[0]);
    assert_true(waitpid(child, &status, 0) == child);
    assert_false(WIFEXITED(status) && WEXITSTATUS(status) == 0);
    assert_non_null(strstr(said, "a node is still open on this loop"));
    assert_int_equal(remove_tree(dir), 0);
}

struct pair {
    struct mk_env *loops[2];
    struct mk_key keys[2];
    struct mk_node *nodes[2];
    char dirs[2][64];
};

static bool says_machine(void *arg)
{
    struct pair *p = arg;
    struct mk_buf json = {0};
    bool found;

    mk_loop_turn(p->loops[1], 0);
    mk_node_status(p->nodes[0], &json);
    mk_buf_put_u8(&json, 0);
    found = strstr((const char *)json.p, "runs machine board version 1 (") != NULL &&
            strstr((const char *)json.p, " board version 2 (") != NULL;
    mk_buf_done(&json);
    return found;
}

static void test_another_machine_is_refused_by_name(void **state)
{
    struct mk_machine_ops other = board_ops;
    struct mk_fault fault = {{0}};
    struct pair p = {.dirs = {"/tmp/test_node.XXXXXX", "/tmp/test_node.XXXXXX"}};
    struct mk_peer peers[2];
    char address[2][128] = {""}, hex[MK_ID_HEX];

    (void)state;
    other.version = 2;
    for (unsigned i = 0; i < 2; i++) {
        uint8_t seed[32] = {(uint8_t)(i + 1)};

        mk_key_from_seed(&p.keys[i], seed);
        peers[i] = p.keys[i].peer;
    }
    if (mk_peer_cmp(&peers[0], &peers[1]) > 0) {
        peers[0] = p.keys[1].peer;
        peers[1] = p.keys[0].peer;
    }
    for (unsigned i = 0; i < 2; i++) {
        struct mk_node_options o = {.key = &p.keys[i], .listen = "127.0.0.1:0"};
        struct mk_str hint = mk_str_of(address[0]);

        o.hints = &hint;
        o.n_hints = i; /* the second knows the first */
        assert_non_null(mkdtemp(p.dirs[i]));
        assert_int_equal(mk_loop_open(&p.loops[i], p.dirs[i], NULL), 0);
        if (mk_node_open(p.loops[i], &p.nodes[i], &o, &fault) != 0 ||
            add_board(p.nodes[i], i == 0 ? &board_ops : &other, peers, 2, &fault) != 0)
            fail_msg("%s", fault.text);
        snprintf(address[i], sizeof address[i], "%s@127.0.0.1:%u",
                 mk_peer_hex(&p.keys[i].peer, hex), mk_node_port(p.nodes[i]));
    }
    assert_true(mk_loop_run_until(p.loops[0], says_machine, &p, WAIT_MS));
    for (unsigned i = 0; i < 2; i++) {
        mk_node_close(p.nodes[i]);
        mk_loop_turn(p.loops[i], 0);
        mk_loop_free(p.loops[i]);
        mk_key_done(&p.keys[i]);
    }
    assert_int_equal(remove_tree(p.dirs[0]), 0);
    assert_int_equal(remove_tree(p.dirs[1]), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_A_NODE(test_the_same_component_twice),
        ON_A_NODE(test_a_roster_of_another_deployment),
        ON_A_NODE(test_a_silent_member),
        ON_A_NODE(test_nobody_answers),
        ON_A_NODE(test_a_member_of_another_deployment),
        ON_A_NODE(test_another_deployment_is_named),
        ON_A_NODE(test_a_silent_member_is_waited_for),
        ON_A_NODE(test_one_node_a_loop),
        ON_A_NODE(test_what_a_component_must_have),
        cmocka_unit_test(test_a_loop_with_a_node_is_not_freed),
        cmocka_unit_test(test_another_machine_is_refused_by_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
