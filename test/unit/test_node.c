/* test_node.c - what the public headers promise of machines, queries, bonds and status. */
#include "node_bed.h"

static void test_a_machines_map(void **state)
{
    struct bed *b = *state;
    struct mk_map *m;

    assert_int_equal(put(b, "=a-1", NULL), 1);
    put(b, "=a-2", "a is not -");
    put(b, "=a52", "a is not 5");
    assert_int_equal(put(b, "=a11", NULL), 0); /* as it was: no commit */
    assert_int_equal(put(b, "=a12", NULL), 1);
    assert_int_equal(put(b, "=b-9", NULL), 1);
    put(b, "?", "no such command");
    holds(b, 2, "a2");
    assert_int_equal(mk_map_open(b->bond, &m, &bed_board_surfaces[BOARD_MAP], NULL, NULL), 0);
    assert_int_equal(mk_map_size(m), 0); /* nothing is shown before it is verified */
    assert_int_equal(mk_map_wait(m, 0, WAIT_MS, NULL), 0);
    assert_int_equal(mk_map_size(m), 2);
    mk_map_close(m);
    assert_int_equal(put(b, "!", NULL), 1);
    assert_int_equal(put(b, "!", NULL), 0);
    holds(b, 0, NULL);
}

static void test_a_machines_time(void **state)
{
    struct bed *b = *state;
    uint64_t first = 0, next;

    for (unsigned i = 0; i < 1000 && first == 0; i++) { /* until its committee has spoken */
        first = put(b, "t", NULL);
        mk_loop_turn(b->loop, 10);
    }
    assert_true(first > 1700000000000ull);
    next = put(b, "t", NULL);
    assert_true(next >= first && next - first < 60000);
}

static void test_a_query_is_refused(void **state)
{
    struct bed *b = *state;
    struct mk_fault fault = {{0}};
    struct mk_outcome o;

    assert_int_equal(mk_query_wait(b->bond, &o, MK_BYTES("x", 1), true, WAIT_MS, &b->arena, &fault),
                     MK_EREFUSED);
    assert_string_equal(fault.text, "a query has no bytes");
}

struct watcher {
    struct mk_bond_watch watch;
    unsigned n;
    struct mk_bond_status last;
};

static void bond_changed(struct mk_bond_watch *w, struct mk_bond *bond)
{
    struct watcher *x = mk_container_of(w, struct watcher, watch);

    x->n++;
    mk_bond_status(bond, &x->last);
}

static bool left_ready(void *arg)
{
    return ((struct watcher *)arg)->last.state != MK_BOND_READY;
}

static void test_a_bond_is_watched(void **state)
{
    struct bed *b = *state;
    struct watcher stays = {.watch.changed = bond_changed}, goes = stays;

    mk_bond_watch(b->bond, &stays.watch);
    mk_bond_watch(b->bond, &goes.watch);
    assert_int_equal(mk_bond_wait(b->bond, WAIT_MS, NULL), 0);
    mk_loop_turn(b->loop, 0);
    assert_int_equal(stays.last.state, MK_BOND_READY);
    assert_true(stays.n > 0 && goes.n == stays.n);
    mk_bond_unwatch(b->bond, &goes.watch);
    mk_node_close(b->node);
    b->node = NULL;
    assert_true(mk_loop_run_until(b->loop, left_ready, &stays, WAIT_MS));
    assert_true(stays.n > goes.n);
    mk_bond_unwatch(b->bond, &stays.watch);
}

static void test_status_is_asked(void **state)
{
    struct bed *b = *state;
    struct mk_fault fault = {{0}};
    struct mk_buf json = {0};
    char hex[MK_ID_HEX], gone[128];

    assert_int_equal(mk_node_ask_status(b->net, mk_str_of(b->address), WAIT_MS, &json, &fault), 0);
    mk_peer_hex(&b->key.peer, hex);
    assert_non_null(memmem(json.p, json.n, hex, 64));
    assert_non_null(memmem(json.p, json.n, "\"component\":\"board\"", 19));
    mk_buf_clear(&json);
    memset(hex, 'a', 64);
    snprintf(gone, sizeof gone, "%.64s@127.0.0.1:%u", hex, mk_node_port(b->node));
    assert_int_equal(mk_node_ask_status(b->net, mk_str_of(gone), 4000, &json, &fault),
                     MK_EUNREACHABLE);
    assert_non_null(strstr(fault.text, "another peer answered"));
    assert_int_equal(json.n, 0);
    mk_buf_done(&json);
}

static void test_the_network_says_what_it_bound(void **state)
{
    struct bed *b = *state;
    struct mk_buf json = {0};

    assert_int_equal(mk_bond_wait(b->bond, WAIT_MS, NULL), 0);
    mk_network_status(b->net, &json);
    mk_buf_put_u8(&json, 0);
    assert_non_null(strstr((const char *)json.p, "\"bonds\":[{\"component\":\"board\""));
    assert_non_null(strstr((const char *)json.p, "\"state\":\"ready\",\"why\":\"\""));
    mk_buf_done(&json);
}

static bool in_metrics(struct mk_node *n, const char *line)
{
    struct mk_buf text = {0};
    bool found;

    mk_node_metrics(n, &text);
    mk_buf_put_u8(&text, 0);
    found = strstr((const char *)text.p, line) != NULL;
    mk_buf_done(&text);
    return found;
}

static void test_streams_are_measured(void **state)
{
    static const struct mk_consumer_cbs cbs = {.item = stream_item};
    struct bed *b = *state;
    struct mk_network *n = mk_node_network(b->node);
    struct mk_producer_options o = {.surface = {{0xab}}};
    struct mk_consumer_options c = {
        .surface = {{0xab}}, .producer = b->key.peer, .address = strchr(b->address, '@') + 1};
    struct mk_producer *p;
    struct mk_consumer *got, *own;
    uint64_t last = 0, none = 0;

    assert_int_equal(mk_producer_open(n, &p, &o), 0);
    assert_int_equal(mk_consumer_open(b->net, &got, &c, &cbs, &last), 0);
    c.surface.b[1] = 1; /* that nobody produces, at somebody else */
    c.producer = *mk_network_peer(b->net);
    c.address = NULL;
    assert_int_equal(mk_consumer_open(n, &own, &c, &cbs, &none), 0);
    assert_int_equal(mk_consumer_wait_subscribed(got, WAIT_MS, NULL), 0);
    for (unsigned i = 0; i < 6; i++)
        mk_producer_send(p, MK_BYTES("x", 1));
    assert_true(mk_loop_run_until(b->loop, has_six, &last, WAIT_MS));
    assert_true(in_metrics(b->node, "stream_subscribers{surface=\"ab00000000000000\"} 1\n"));
    assert_true(in_metrics(b->node, "stream_items_total{surface=\"ab00000000000000\"} 6\n"));
    assert_true(
        in_metrics(b->node, "consumer_subscribed{surface=\"ab01000000000000\",producer=\""));
    assert_string_equal(mk_consumer_why(got), "");
    assert_true(strlen(mk_consumer_why(own)) > 0);
    mk_consumer_close(got);
    mk_consumer_close(own);
    mk_producer_close(p);
    assert_false(in_metrics(b->node, "stream_subscribers{"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_A_NODE(test_a_machines_map),       ON_A_NODE(test_a_machines_time),
        ON_A_NODE(test_a_query_is_refused),   ON_A_NODE(test_a_bond_is_watched),
        ON_A_NODE(test_status_is_asked),      ON_A_NODE(test_the_network_says_what_it_bound),
        ON_A_NODE(test_streams_are_measured),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
