/* node_bed.c - see node_bed.h. */
#include "node_bed.h"

#include <ftw.h>

const struct mk_surface_spec bed_board_surfaces[] = {
    {.kind = MK_SURFACE_MAP, .name = "map", .key = &mk_u8_type, .value = &mk_u8_type},
    {.kind = MK_SURFACE_STREAM, .name = "log", .value = &mk_u8_type},
};

static void answer(struct mk_apply *a, uint64_t v)
{
    struct mk_buf b = {0};

    mk_buf_put_u64le(&b, v);
    mk_answer(a, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

/* "=kov": key k from o to v, "-" for absent; "!": clear; "t": the time; "+v": append. */
static int board_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes c)
{
    bool changed = false;
    int rv = 0;

    (void)m;
    if (c.n == 4 && c.p[0] == '=') {
        struct mk_bytes expect = MK_BYTES(c.p + 2, 1);

        rv = mk_map_compare_set(a, BOARD_MAP, MK_BYTES(c.p + 1, 1), c.p[2] != '-' ? &expect : NULL,
                                MK_BYTES(c.p + 3, 1), &changed);
        if (rv != 0)
            return mk_refuse(a, "%c is not %c", c.p[1], c.p[2]);
    } else if (c.n == 1 && c.p[0] == '!') {
        rv = mk_map_clear(a, BOARD_MAP, &changed);
    } else if (c.n == 1 && c.p[0] == 't') {
        answer(a, mk_apply_time_ms(a));
        return 0;
    } else if (c.n == 2 && c.p[0] == '+') {
        mk_stream_append(a, BOARD_LOG, MK_BYTES(c.p + 1, 1));
    } else {
        return mk_refuse(a, "no such command");
    }
    answer(a, changed);
    return rv;
}

/* The keys, in the order of the map. */
static int board_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                       struct mk_buf *out, struct mk_fault *reterr)
{
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;

    (void)m;
    if (query.n > 0)
        return mk_fault(reterr, MK_EREFUSED, "a query has no bytes");
    while (mk_map_next(s, BOARD_MAP, &cursor, &key, &value)) {
        mk_buf_put(out, key.p, key.n);
        mk_buf_put(out, value.p, value.n);
    }
    return 0;
}

static void board_free(struct mk_machine *m)
{
    mk_free(m);
}

const struct mk_machine_ops board_ops = {.name = "board",
                                         .version = 1,
                                         .surfaces = bed_board_surfaces,
                                         .n_surfaces = 2,
                                         .apply = board_apply,
                                         .query = board_query,
                                         .free = board_free};

int add_board(struct mk_node *n, const struct mk_machine_ops *ops, const struct mk_peer *peers,
              size_t n_peers, struct mk_fault *fault)
{
    static const struct mk_acl_composition open;
    struct mk_id id = mk_id_of_text(MK_STR("board"));
    struct mk_str address = MK_STR("");
    struct mk_machine *m = mk_alloc(sizeof *m);
    struct mk_roster roster = {.deployment = id, .epoch = 1, .peers = {peers, n_peers}};
    struct mk_component_options o = {.label = MK_STR("board"),
                                     .stable_id = id,
                                     .content_hash = id,
                                     .deployment = id,
                                     .roster = &roster,
                                     .addresses = &address,
                                     .acl = &open,
                                     .machine = m,
                                     .found = true};

    m->ops = ops;
    return mk_node_add(n, &o, fault);
}

void open_node(struct bed *b)
{
    struct mk_fault fault = {{0}};

    if (mk_node_open(b->loop, &b->node,
                     &(struct mk_node_options){.key = &b->key, .listen = "127.0.0.1:0"},
                     &fault) != 0 ||
        add_board(b->node, &board_ops, &b->key.peer, 1, &fault) != 0)
        fail_msg("%s", fault.text);
}

void open_net(struct bed *b)
{
    struct mk_id id = mk_id_of_text(MK_STR("board"));
    char hex[MK_ID_HEX];
    struct mk_str address;
    struct mk_reference r = {.label = MK_STR("board"),
                             .stable_id = id,
                             .has_version0 = true,
                             .deployment = id,
                             .deployed_content = id,
                             .addresses = &address,
                             .n_addresses = 1};

    snprintf(b->address, sizeof b->address, "%s@127.0.0.1:%u", mk_peer_hex(&b->key.peer, hex),
             mk_node_port(b->node));
    address = mk_str_of(b->address);
    r.roster = (struct mk_roster){.deployment = id, .epoch = 1, .peers = {&b->key.peer, 1}};
    assert_int_equal(mk_network_open(b->loop, &b->net, &(struct mk_network_options){0}, NULL), 0);
    assert_int_equal(mk_bond_open(b->net, &b->bond, &r, NULL), 0);
}

int bed_up(void **state)
{
    static const uint8_t seed[32] = "a node of one";
    struct bed *b = mk_alloc(sizeof *b);

    snprintf(b->dir, sizeof b->dir, "/tmp/test_node.XXXXXX");
    assert_non_null(mkdtemp(b->dir));
    mk_key_from_seed(&b->key, seed);
    assert_int_equal(mk_loop_open(&b->loop, b->dir, NULL), 0);
    open_node(b);
    assert_int_not_equal(mk_node_port(b->node), 0);
    assert_int_equal(mk_node_port(b->node), mk_network_port(mk_node_network(b->node)));
    open_net(b);
    *state = b;
    return 0;
}

static int remove_one(const char *path, const struct stat *st, int what, struct FTW *f)
{
    (void)st;
    (void)what;
    (void)f;
    return remove(path);
}

int remove_tree(const char *dir)
{
    return nftw(dir, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

int bed_down(void **state)
{
    struct bed *b = *state;
    int rv;

    mk_network_close(b->net);
    mk_node_close(b->node);
    mk_loop_turn(b->loop, 0);
    mk_loop_free(b->loop);
    mk_key_done(&b->key);
    mk_arena_done(&b->arena);
    rv = remove_tree(b->dir);
    mk_free(b);
    return rv;
}

uint64_t put(struct bed *b, const char *command, const char *rule)
{
    struct mk_fault fault = {{0}};
    struct mk_outcome o;
    struct mk_reader r;
    int rv = mk_execute_wait(b->bond, &o, MK_BYTES(command, strlen(command)), MK_STEP_CERTIFIED,
                             WAIT_MS, &b->arena, &fault);

    if (rule != NULL) {
        assert_int_equal(rv, MK_EREFUSED);
        assert_string_equal(fault.text, rule);
        return UINT64_MAX;
    }
    if (rv != 0)
        fail_msg("%s: %s", command, fault.text);
    r = (struct mk_reader){.p = o.answer.p, .n = o.answer.n};
    return mk_read_u64le(&r);
}

void holds(struct bed *b, size_t n_keys, const char *has)
{
    struct mk_outcome o;

    for (unsigned linearizable = 0; linearizable < 2; linearizable++) {
        assert_int_equal(
            mk_query_wait(b->bond, &o, MK_BYTES(NULL, 0), linearizable, WAIT_MS, &b->arena, NULL),
            0);
        assert_int_equal(o.answer.n, 2 * n_keys);
        assert_true(has == NULL || memmem(o.answer.p, o.answer.n, has, 2) != NULL);
    }
}

bool has_six(void *last)
{
    return *(uint64_t *)last == 6;
}

void stream_item(struct mk_consumer *c, uint64_t seq, struct mk_bytes item)
{
    (void)item;
    *(uint64_t *)mk_consumer_owner(c) = seq;
}
