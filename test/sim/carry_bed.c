/* carry_bed.c - see carry_bed.h. */
#include "carry_bed.h"
#include "group/core/order.h"
#include "group/group_int.h"

#include "state/retirement.h"

#include <internal/carry.h>
#include <internal/freed.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define PATIENCE_MS 60000u

struct mk_reference bed_reference(const struct bed *b, unsigned deployment)
{
    const struct mk_id id = {{1, (uint8_t)deployment}};

    return (struct mk_reference){.label = MK_STR_INIT("toy"),
                                 .stable_id = {{2}},
                                 .operator_ = {true, b->operator_.peer},
                                 .has_version0 = true,
                                 .deployment = id,
                                 .deployed_content = {{3, (uint8_t)deployment}},
                                 .roster = {id, 1, .peers = {b->peers, b->n}},
                                 .addresses = b->addresses,
                                 .n_addresses = b->n,
                                 .trust = b->trust};
}

struct mk_group *bed_group(struct bed *b, unsigned member, unsigned deployment)
{
    const struct mk_id id = bed_reference(b, deployment).deployment;
    struct mk_node *node = b->members[member].node;
    const struct mk_host *h = node != NULL ? mk_node_host_of(node, &id) : NULL;

    return h != NULL ? h->group : NULL;
}

uint64_t *bed_counters(struct mk_group *g)
{
    return (uint64_t *)(mk_state_machine(g->st) + 1);
}

/* --- members ---------------------------------------------------------------------------------- */

static void member_add(struct bed_member *m, unsigned deployment)
{
    static const struct mk_acl_composition open_to_all;
    const struct mk_reference r = bed_reference(m->bed, deployment);
    const struct mk_id from = bed_reference(m->bed, deployment - 1).deployment;
    const struct mk_founding founding = {.default_operator = r.operator_};
    const struct mk_component_options o = {
        .label = r.label,
        .stable_id = r.stable_id,
        .content_hash = r.deployed_content,
        .deployment = r.deployment,
        .roster = &r.roster,
        .addresses = r.addresses,
        .n_addresses = r.n_addresses,
        .founding = &founding,
        .record = deployment == 0 ? m->bed->first_record : MK_BYTES(NULL, 0),
        .acl = deployment == 0 ? &m->bed->first_acl : &open_to_all,
        .machine = m->bed->toy_new(),
        .trust = r.trust,
        .found = true};

    if (mk_node_has_freed(m->node, &r.deployment)) {
        assert_int_equal(mk_node_add(m->node, &o, NULL), MK_ERETIRED);
        o.machine->ops->free(o.machine);
        return;
    }
    assert_int_equal(mk_node_add(m->node, &o, NULL), 0);
    if (deployment > 0 && !m->founds_empty)
        mk_node_carry(m->node, &r.deployment, &from);
}

static void *member_boot(struct mk_env *e, unsigned node, void *arg)
{
    struct bed_member *m = arg;
    const struct mk_id newest = bed_reference(m->bed, m->newest).deployment;
    const struct mk_node_options o = {.key = &m->bed->keys[node],
                                      .listen = strchr(m->bed->address[node], '@') + 1,
                                      .vouched = true};

    mk_env_vouch(e, &o.key->peer);
    assert_int_equal(mk_node_open(e, &m->node, &o, NULL), 0);
    if (m->loses_newest)
        assert_int_equal(mk_store_remove(mk_store_group(m->node->store, &newest), NULL), 0);
    m->loses_newest = false;
    for (unsigned d = m->oldest; d <= m->newest; d++)
        member_add(m, d);
    return m;
}

static void member_destroy(void *state)
{
    struct bed_member *m = state;

    mk_node_close(m->node);
    m->node = NULL;
}

void bed_open_late(struct bed *b, unsigned member, unsigned deployment)
{
    member_add(&b->members[member], deployment);
}

void bed_release(struct bed *b, unsigned member)
{
    struct bed_member *m = &b->members[member];

    m->newest++;
    if (m->node != NULL)
        member_add(m, m->newest);
}

struct awaited {
    struct bed *b;
    unsigned member, deployment;
    uint64_t count;
};

static bool is_ready(void *arg)
{
    const struct awaited *a = arg;
    struct mk_carry_status s;

    return mk_group_carry_status(bed_group(a->b, a->member, a->deployment), &s) && s.ready;
}

void bed_prepare(struct bed *b, unsigned members)
{
    for (unsigned i = 0; i < b->n; i++) {
        if ((members >> i & 1) != 0)
            bed_release(b, i);
    }
    for (unsigned i = 0; i < b->n; i++) {
        if ((members >> i & 1) != 0)
            assert_true(world_run_until(
                b->w, is_ready, &(struct awaited){b, i, b->members[i].newest}, PATIENCE_MS));
    }
}

int bed_retire(struct bed *b, unsigned deployment, const struct mk_retirement_marker *m,
               unsigned signers)
{
    struct mk_group *g = bed_group(b, 0, deployment);
    struct mk_peer_signature v[BED_MEMBERS_MAX];
    struct mk_buf message = {0};

    mk_retire_message(&message, &g->deployment, m);
    for (unsigned i = 0; i < mk_max(signers, 1); i++) {
        const struct mk_key *key = signers > 0 ? &b->keys[i] : &b->operator_;

        v[i].peer = key->peer;
        mk_sign(key, mk_buf_bytes(&message), &v[i].signature);
    }
    mk_buf_done(&message);
    return mk_group_retire(g, &(struct mk_retire){*m, {v, mk_max(signers, 1)}}, NULL);
}

void bed_carry(struct bed *b, unsigned deployment)
{
    const struct mk_reference next = bed_reference(b, deployment + 1);
    const struct mk_retirement_marker m = mk_carry_marker(&next);

    assert_int_equal(bed_retire(b, deployment, &m, b->n / 2 + 1), 0);
}

static bool is_voter(void *arg)
{
    const struct awaited *a = arg;
    const struct mk_group *g = bed_group(a->b, a->member, a->deployment);

    return (g->life.state == MK_GROUP_FOLLOWING || g->life.state == MK_GROUP_LEADING) &&
           mk_order_is(g, MK_ORDER_AVAILABLE) && !g->rejoin.sign_wait &&
           mk_state_level(g->st) >= MK_PROTOCOL_CARRY &&
           bed_counters((struct mk_group *)g)[0] >= a->count;
}

void bed_await_voter(struct bed *b, unsigned member, unsigned deployment)
{
    struct awaited a = {b, member, deployment, b->client.count};
    char why[256];

    if (world_run_until(b->w, is_voter, &a, PATIENCE_MS))
        return;
    mk_group_why(bed_group(b, member, deployment), why);
    fail_msg("member %u does not vote in deployment %u: %s", member, deployment, why);
}

/* --- clients ---------------------------------------------------------------------------------- */

static void client_send(struct bed_client *c)
{
    char text[32] = "add 0";

    if (c->appending)
        snprintf(text, sizeof text, "tick %llu", (unsigned long long)c->count);
    c->busy = c->writes || c->appending;
    if (c->busy)
        assert_int_equal(mk_execute(c->bond, &c->exec, mk_str_bytes(mk_str_of(text)),
                                    MK_STEP_CERTIFIED, 2 * PATIENCE_MS),
                         0);
}

static void client_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct bed_client *c = mk_container_of(x, struct bed_client, exec);
    char expected[32];

    if (c->bond == NULL)
        return;
    if (status != 0)
        fail_msg("a write failed: %s", fault->text);
    if (!c->appending) {
        snprintf(expected, sizeof expected, "%llu", (unsigned long long)++c->count);
        assert_true(mk_bytes_eq(outcome->answer, mk_str_bytes(mk_str_of(expected))));
    }
    c->appending = !c->appending;
    client_send(c);
}

static void client_item(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct bed_client *c = mk_feed_owner(f);

    assert_int_equal(index, ++c->items);
    assert_int_equal(mk_read_varint(&(struct mk_reader){item.p, item.n}), index);
}

static void client_gap(struct mk_feed *f, uint64_t from, uint64_t to)
{
    (void)f;
    fail_msg("the feed lost items %llu to %llu", (unsigned long long)from, (unsigned long long)to);
}

void bed_client_open(struct bed *b, struct bed_client *c, unsigned node, struct mk_reference r,
                     const struct mk_feed_cursor *from)
{
    static const struct mk_feed_cbs cbs = {.item = client_item, .gap = client_gap};
    struct mk_feed_options where = {.from = from != NULL ? MK_FEED_AFTER : MK_FEED_OLDEST};
    struct mk_env *e = world_node(b->w, node);
    struct mk_key key;

    *c = (struct bed_client){.exec.cb = client_answered, .items = from != NULL ? from->index : 0};
    if (from != NULL)
        where.after = *from;
    mk_key_from_seed(&key, (uint8_t[32]){'c', (uint8_t)node});
    mk_env_vouch(e, &key.peer);
    assert_int_equal(mk_network_open(e, &c->network,
                                     &(struct mk_network_options){.key = &key, .vouched = true},
                                     NULL),
                     0);
    assert_int_equal(mk_bond_open(c->network, &c->bond, &r, NULL), 0);
    assert_int_equal(mk_feed_open(c->bond, &c->feed, &cluster_surfaces[1], &where, &cbs, c), 0);
    mk_key_done(&key);
}

void bed_client_close(struct bed_client *c)
{
    c->bond = NULL;
    mk_feed_close(c->feed);
    mk_network_close(c->network);
}

static bool client_is_there(void *arg)
{
    const struct awaited *a = arg;
    const struct mk_id id = bed_reference(a->b, a->deployment).deployment;

    return mk_id_eq(&a->b->client.bond->component.deployment, &id) &&
           a->b->client.items >= a->count;
}

void bed_await_client(struct bed *b, unsigned deployment)
{
    struct awaited a = {b, .deployment = deployment};

    b->client.writes = true;
    if (!b->client.busy)
        client_send(&b->client);
    assert_true(world_run_until(b->w, client_is_there, &a, PATIENCE_MS));
    a.count = b->client.count + 3;
    assert_true(world_run_until(b->w, client_is_there, &a, PATIENCE_MS));
}

static bool client_is_done(void *client)
{
    const struct bed_client *c = client;

    return !c->busy && c->items == c->count;
}

void bed_check(struct bed *b, unsigned deployment)
{
    struct mk_group *first = NULL;

    b->client.writes = false;
    assert_true(world_run_until(b->w, client_is_done, &b->client, PATIENCE_MS));
    for (unsigned i = 0; i < b->n; i++) {
        struct mk_group *g = bed_group(b, i, deployment);

        if (g == NULL)
            continue;
        bed_await_voter(b, i, deployment);
        first = first != NULL ? first : g;
        assert_int_equal(bed_counters(g)[0], b->client.count);
        assert_int_equal(bed_counters(g)[1], 0);
        assert_int_equal(mk_group_ancestry(g).n, deployment);
        assert_memory_equal(g->found.founding.raft_ids.v, first->found.founding.raft_ids.v,
                            b->n * sizeof(uint64_t));
    }
}

/* --- the bed ---------------------------------------------------------------------------------- */

static int by_peer(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

struct bed *bed_new_of(uint64_t seed, unsigned n, bool majority, struct mk_machine *(*toy)(void))
{
    static const struct world_program program = {member_boot, member_destroy};
    struct bed *b = mk_alloc(sizeof *b);

    *b = (struct bed){world_new(seed), n, {majority ? MK_TRUST_MAJORITY : MK_TRUST_ALL, majority}};
    b->toy_new = toy;
    mk_key_from_seed(&b->operator_, (uint8_t[32]){'o'});
    for (unsigned i = 0; i < n; i++)
        mk_key_from_seed(&b->keys[i], (uint8_t[32]){'m', (uint8_t)i});
    qsort(b->keys, n, sizeof b->keys[0], by_peer);
    for (unsigned i = 0; i < n; i++) {
        b->peers[i] = b->keys[i].peer;
        snprintf(b->address[i], sizeof b->address[i], "%s@n%u:7000", MK_HEX(&b->peers[i]), i);
        b->addresses[i] = mk_str_of(b->address[i]);
        b->members[i] = (struct bed_member){b, i};
    }
    for (unsigned i = 0; i < n; i++)
        world_boot(b->w, i, &program, &b->members[i]);
    for (unsigned i = 0; i < n; i++)
        bed_await_voter(b, i, 0);
    bed_client_open(b, &b->client, BED_CLIENT, bed_reference(b, 0), NULL);
    bed_await_client(b, 0);
    return b;
}

struct bed *bed_new(uint64_t seed, unsigned n, bool majority)
{
    return bed_new_of(seed, n, majority, toy_new);
}

void bed_free(struct bed *b)
{
    bed_client_close(&b->client);
    world_free(b->w);
    mk_free(b);
}

void bed_reboot(struct bed *b, unsigned member)
{
    world_kill(b->w, member);
    world_restart(b->w, member);
}

void bed_carry_all(struct bed *b, unsigned from, unsigned members)
{
    bed_prepare(b, members);
    bed_carry(b, from);
    bed_await_client(b, from + 1);
    bed_check(b, from + 1);
}

struct catching_up {
    struct bed_client client;
    uint64_t items;
};

static bool has_items(void *arg)
{
    const struct catching_up *c = arg;

    return c->client.items == c->items;
}

void bed_check_new_client(struct bed *b, unsigned node, unsigned file,
                          const struct mk_feed_cursor *from)
{
    struct catching_up c = {.items = b->client.items};

    bed_client_open(b, &c.client, node, bed_reference(b, file), from);
    assert_true(world_run_until(b->w, has_items, &c, PATIENCE_MS));
    bed_client_close(&c.client);
}
