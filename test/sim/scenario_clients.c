/* Clients beside a follower that is cut off or hangs; reading one's own writes; readers' barriers.
 */
#include "group/core/core.h"
#include "group/requests/barriers.h"
#include "group/raft/leader_checks.h"
#include "group/signed.h"
#include "reader/client_int.h"
#include "reader/newest.h"
#include "readers.h"
#include "raft_only.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

struct bed {
    struct cluster *c;
    struct reader *r;
    struct mk_id map;
    unsigned follower;
};

/* The reader's look-ups and its copy use `follower`, and it has links to all members. */
static struct bed bed_open(uint64_t seed, enum mk_trust_rule trust)
{
    struct bed b = {
        .c = cluster_new(&(struct cluster_options){.seed = seed, .n = 4, .trust = trust})};
    struct call x;

    assert_true(cluster_until_ready(b.c, 10000));
    assert_int_equal(cluster_set(b.c, "k", "old", 5000), 0);
    assert_true(cluster_until_certified(b.c, 5000));
    b.map = mk_surface_id(&cluster_surfaces[CLUSTER_MAP], &b.c->stable_id);
    b.follower = cluster_follower(b.c);
    b.r = reader_new(b.c, READER_NODE);
    world_isolate(b.c->w, READER_NODE);
    world_mend(b.c->w, READER_NODE, b.follower);
    world_mend(b.c->w, b.follower, READER_NODE);
    b.r->map = reader_follow(b.r, CLUSTER_MAP);
    assert_int_equal(reader_get(b.r, &x, "k", 0), 0);
    assert_int_equal(reader_query(b.r, &x, "get k", true), 0);
    world_heal(b.c->w);
    world_run(b.c->w, 6000);
    assert_int_equal(reader_get(b.r, &x, "k", 0), 0);
    return b;
}

static void bed_close(struct bed *b)
{
    reader_free(b->r);
    cluster_free(b->c);
}

static void cut_off(struct bed *b)
{
    for (unsigned i = 0; i < b->c->n; i++) {
        if (i == b->follower)
            continue;
        world_cut(b->c->w, i, b->follower);
        world_cut(b->c->w, b->follower, i);
    }
}

static void assert_reads(struct bed *b, const char *value, uint64_t max_age_ms, uint64_t within_ms)
{
    const uint64_t began = world_time(b->c->w);
    struct call x;

    assert_int_equal(reader_get(b->r, &x, "k", max_age_ms), 0);
    assert_string_equal(x.text, value);
    assert_in_range(world_time(b->c->w) - began, 0, within_ms);
}

static bool copy_is_new(void *arg)
{
    return ((struct reader *)arg)->index == 2;
}

static void test_own_writes_are_read_beside_a_faulty_follower(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 8; i++) {
        struct bed b = bed_open(i + 1, i & 1U ? MK_TRUST_MAJORITY : MK_TRUST_ALL);
        struct call x;

        if (i & 2U)
            world_pause(b.c->w, b.follower);
        else
            cut_off(&b);
        assert_int_equal(
            reader_execute(b.r, &x, "set k new", i & 4U ? MK_WANT_CERTIFIED : MK_WANT_COMMITTED),
            0);
        assert_reads(&b, "new", 0, 1200);
        assert_true(world_run_until(b.c->w, copy_is_new, b.r, 1500));
        bed_close(&b);
    }
}

static void test_a_new_copy_begins_with_own_writes(void **state)
{
    struct bed b = bed_open(10, MK_TRUST_ALL);
    struct reader *other = reader_through(b.c, READER_NODE + 1, &b.c->peers[b.follower],
                                          b.follower == 0 ? "n0:7000" : "n1:7000");
    struct call x;

    (void)state;
    cut_off(&b);
    assert_int_equal(reader_execute(b.r, &x, "set k new", MK_WANT_COMMITTED), 0);
    other->component.acks = &b.r->acks;
    other->map = reader_follow(other, CLUSTER_MAP);
    world_run(b.c->w, 20000);
    assert_int_equal(other->snapshots, 0);
    world_heal(b.c->w);
    assert_true(world_run_until(b.c->w, copy_is_new, other, 30000));
    reader_free(other);
    bed_close(&b);
}

static void test_a_reader_leaves_only_a_member_that_stands_still(void **state)
{
    struct bed b = bed_open(11, MK_TRUST_ALL);

    (void)state;
    for (unsigned i = 0; i < 60; i++) {
        if (i == 4) /* a new committee may skip one renewal */
            b.r->n_said = 0;
        world_run(b.c->w, 5000);
        assert_reads(&b, "old", 0, 100);
    }
    assert_int_equal(b.r->n_said, 0);
    cut_off(&b);
    assert_int_equal(cluster_set(b.c, "k", "new", 5000), 0);
    assert_true(world_run_until(b.c->w, copy_is_new, b.r, 7500));
    assert_reads(&b, "new", 6000, 1200);
    bed_close(&b);
}

static void test_a_false_acknowledgement_stops_counting(void **state)
{
    struct bed b = bed_open(12, MK_TRUST_MAJORITY);
    struct call x;

    (void)state;
    mk_acks_record(&b.r->acks, b.r->env, &b.map, UINT64_MAX, 0);
    assert_reads(&b, "old", 0, MK_ACK_HOLDS_MS + 5000);
    assert_int_equal(reader_execute(b.r, &x, "set k new", MK_WANT_COMMITTED), 0);
    assert_int_equal(mk_acks_newest(&b.r->acks, &b.map).index, 2);
    for (unsigned i = 0; i < 2 * MK_SURFACES_MAX; i++)
        mk_acks_record(&b.r->acks, b.r->env, &(struct mk_id){{(uint8_t)i}}, 1, 0);
    assert_int_equal(b.r->acks.n, MK_SURFACES_MAX);
    bed_close(&b);
}

static void call_ended(struct mk_call *call, int status, const struct mk_outcome *outcome,
                       const struct mk_fault *fault)
{
    struct call *x = mk_container_of(call, struct call, call);

    (void)outcome;
    (void)fault;
    x->n++;
    x->status = status;
}

static void test_the_newest_version_includes_the_writes_of_others(void **state)
{
    struct bed b = bed_open(13, MK_TRUST_ALL);
    struct call x = {.call.cb = call_ended};
    struct mk_buf query = {0};

    (void)state;
    mk_follow_close(b.r->map);
    b.r->map = NULL;
    cut_off(&b);
    assert_int_equal(cluster_set(b.c, "k", "new", 5000), 0);
    assert_reads(&b, "old", 0, 100);
    mk_buf_put_str(&query, MK_QUERY_NEWEST);
    mk_buf_put(&query, b.map.b, sizeof b.map.b);
    assert_int_equal(
        mk_client_query(b.r->client, &x.call, mk_buf_bytes(&query), MK_READ_LINEAR, 2500), 0);
    assert_int_equal(reader_finish(b.r, &x), 0);
    assert_reads(&b, "new", 0, 1200);
    mk_buf_done(&query);
    bed_close(&b);
}

static uint64_t receipts(struct bed *b)
{
    struct mk_group *g = cluster_group(b->c, b->follower);

    return mk_state_surface(g->st, mk_state_surfaces(g->st)->n)->index;
}

static void test_only_a_surface_id_is_logged_as_a_barrier(void **state)
{
    static const size_t sizes[] = {0, sizeof(struct mk_id), 250000};
    static const uint8_t bytes[250000];
    struct bed b = bed_open(14, MK_TRUST_MAJORITY);
    const uint64_t before = receipts(&b);

    (void)state;
    for (size_t i = 0; i < MK_COUNT(sizes); i++) {
        struct call x = {.call.cb = call_ended};

        assert_int_equal(mk_client_execute(b.r->client, &x.call, MK_BYTES(bytes, sizes[i]),
                                           MK_WANT_CERTIFIED, 9000),
                         0);
        ((struct mk_client_call *)x.call.impl)->barrier = true;
        assert_int_equal(reader_finish(b.r, &x), MK_EREFUSED);
    }
    assert_int_equal(receipts(&b), before);
    bed_close(&b);
}

static void test_the_leader_checks_a_forwarded_barrier(void **state)
{
    struct bed b = bed_open(16, MK_TRUST_MAJORITY);
    struct mk_group *leader = cluster_group(b.c, (unsigned)cluster_leader(b.c));
    const uint64_t before = receipts(&b);

    (void)state;
    for (unsigned valid = 0; valid < 2; valid++) {
        const struct mk_id *id = valid ? &b.map : &b.c->deployment;
        const struct mk_write_command command = {.command = MK_ID_BYTES(id)};
        struct mk_forward_write f = {.write = {.commands = {&command, 1}, .barrier = true}};

        mk_write_sign(&f.write, &b.r->key, &b.c->deployment);
        /* An Overdue message is the other way by which a follower's write reaches the log. */
        assert_int_equal(
            mk_commands_is_write(leader, &(struct mk_logged){mk_logged_Write, .u.write = f.write}),
            valid);
        mk_signed_forwarded_in(mk_member_of_peer(leader, &b.c->peers[b.follower]), &f);
        world_run(b.c->w, 1000);
        assert_int_equal(receipts(&b), before + valid);
    }
    bed_close(&b);
}

/* How many barriers a new conversation gets at once, of 5,000. */
static unsigned burst(struct bed *b, bool may_write)
{
    struct mk_exec_conv x = {.g = cluster_group(b->c, 0), .may_write = may_write};
    const struct mk_write_command command = {.command = MK_ID_BYTES(&b->map)};
    const struct mk_signed_write write = {.commands = {&command, 1}, .barrier = true};
    unsigned n = 0;

    while (n < 5000 && mk_barriers_admit(&x, &x.g->exec.barriers_ns, &write, NULL) == 0)
        n++;
    return n;
}

static void test_readers_have_a_bounded_share_of_barriers(void **state)
{
    struct bed b = bed_open(15, MK_TRUST_MAJORITY);

    (void)state;
    for (unsigned i = 0; i < MK_BARRIERS_OF_ALL_READERS / MK_BARRIERS_OF_READER; i++)
        assert_int_equal(burst(&b, false), MK_BARRIERS_OF_READER);
    assert_int_equal(burst(&b, false), 0);
    assert_int_equal(burst(&b, true), 5000);
    world_run(b.c->w, 1000);
    assert_int_equal(burst(&b, false), MK_BARRIERS_OF_READER);
    bed_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_own_writes_are_read_beside_a_faulty_follower),
        cmocka_unit_test(test_a_new_copy_begins_with_own_writes),
        cmocka_unit_test(test_a_reader_leaves_only_a_member_that_stands_still),
        cmocka_unit_test(test_a_false_acknowledgement_stops_counting),
        cmocka_unit_test(test_the_newest_version_includes_the_writes_of_others),
        cmocka_unit_test(test_only_a_surface_id_is_logged_as_a_barrier),
        RAFT_ONLY(test_the_leader_checks_a_forwarded_barrier),
        cmocka_unit_test(test_readers_have_a_bounded_share_of_barriers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
