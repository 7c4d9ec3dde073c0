/* What live data is made of: read transactions that wait for a change (group/requests/awaiting.h),
 * and copies of a range (mosaik/watch.h). The members that lie are in generated/ and test/browser.
 */
#include "vouching_bed.h"

#include "group/requests/awaiting.h"
#include "node/map.h"
#include "reader/follow_int.h"

#include <mosaik/values.h>
#include <mosaik/watch.h>

#define WAIT_MS 20000u
#define SOON_MS 500u

static struct {
    struct mk_read_beginning beginning;
    struct mk_read_version version;
    uint64_t entry;
    unsigned begun;
    int status;
} reader;

static void open_committee(bool doubts, uint64_t seed)
{
    bed_open((struct cluster_options){
        .seed = seed, .n = doubts ? 4 : 3, .trust = doubts ? MK_TRUST_MAJORITY : MK_TRUST_ALL});
    memset(&reader, 0, sizeof reader);
}

/* --- waiting for a change --------------------------------------------------------------------- */

static void begun(struct mk_read_beginning *x, int status, struct mk_read_transaction *t,
                  const struct mk_fault *fault)
{
    (void)x;
    (void)fault;
    reader.begun++;
    reader.status = status;
    if (status != 0)
        return;
    reader.version.surface = mk_surface_id(&bed_map, &bed.reference.stable_id);
    reader.entry = mk_read_moment(t)->entry;
    assert_succeeds(mk_read_version_of(t, &reader.version.version, &bed_map));
    mk_read_end(t);
}

static void await(uint32_t wait_ms, bool of_any)
{
    const struct mk_read_change change = {{&reader.version, 1}, of_any ? reader.entry : 0, wait_ms};

    reader.begun = 0;
    reader.beginning.cb = begun;
    assert_succeeds(mk_read_begin(bed_bond(0), &reader.beginning,
                                  &(struct mk_read_request){BED_MS, .change = &change}));
}

static void expect_begun_within(uint64_t ms, uint64_t version)
{
    world_run(bed.w, ms);
    assert_int_equal(reader.begun, 1);
    assert_int_equal(reader.status, 0);
    assert_int_equal(reader.version.version, version);
}

static void expect_waiting(uint64_t ms)
{
    world_run(bed.w, ms);
    assert_int_equal(reader.begun, 0);
}

static void read_once(void)
{
    await(0, false);
    expect_begun_within(2000, 1);
}

static unsigned members_that_wait(void)
{
    unsigned n = 0;

    world_run(bed.w, 100);
    for (unsigned i = 0; i < bed.c->n; i++)
        n += cluster_group(bed.c, i) != NULL &&
             !mk_list_empty(&cluster_group(bed.c, i)->awaiting.all);
    return n;
}

static void test_a_transaction_waits_for_its_map_or_its_time(void **state)
{
    for (unsigned doubts = 0; doubts < 2; doubts++) {
        open_committee(doubts, 1);
        read_once();
        await(WAIT_MS, false);
        bed_write("tick 1"); /* changes only the stream */
        expect_waiting(WAIT_MS / 2);
        assert_int_equal(members_that_wait(), bed.c->n);
        bed_write("set a 2");
        expect_begun_within(SOON_MS, 2);
        assert_int_equal(members_that_wait(), 0);

        bed_write("set a 3");
        await(WAIT_MS, false);
        expect_begun_within(SOON_MS, 3);

        await(WAIT_MS, false);
        expect_waiting(WAIT_MS - SOON_MS);
        expect_begun_within(UINT64_C(2) * SOON_MS, 3);
        (void)bed_close(state);
    }
}

static void test_a_transaction_can_wait_for_any_surface(void **state)
{
    (void)state;
    open_committee(true, 2);
    read_once();
    await(SOON_MS, true); /* the members learn only now when their surfaces have last changed */
    expect_begun_within(UINT64_C(2) * SOON_MS, 1);
    await(WAIT_MS, true);
    expect_waiting(WAIT_MS / 2);
    bed_write("tick 1");
    expect_begun_within(SOON_MS, 1);
    bed_write("tick 1");
    await(WAIT_MS, true);
    expect_begun_within(SOON_MS, 1);
}

static void test_a_wait_outlasts_any_member_and_ends_with_its_client(void **state)
{
    (void)state;
    open_committee(true, 3);
    read_once();
    for (unsigned i = 0; i < bed.c->n; i++) {
        await(WAIT_MS, false);
        expect_waiting(SOON_MS);
        world_kill(bed.w, i);
        bed_write("set a member%u", i);
        expect_begun_within(3000, 2 + i);
        world_restart(bed.w, i);
        assert_true(cluster_until_ready(bed.c, BED_MS));
        world_run(bed.w, 3000);
    }
    await(WAIT_MS, false);
    assert_int_not_equal(members_that_wait(), 0);
    mk_read_beginning_cancel(&reader.beginning);
    assert_int_equal(members_that_wait(), 0);
    await(WAIT_MS, false);
    assert_int_not_equal(members_that_wait(), 0);
    mk_network_close(bed.clients[0].network);
    bed.clients[0].network = NULL;
    assert_int_equal(members_that_wait(), 0);
}

static void test_a_client_that_may_no_longer_read_gets_no_transaction(void **state)
{
    (void)state;
    open_committee(true, 4);
    read_once();
    await(WAIT_MS, false);
    expect_waiting(SOON_MS);
    for (unsigned i = 0; i < bed.c->n; i++) {
        mk_list_each_of (struct mk_exec_conv, x, &cluster_group(bed.c, i)->exec.clients, node)
            x->may_read = x->n_awaiting == 0;
    }
    bed_write("set a 2");
    world_run(bed.w, 2000);
    assert_int_equal(reader.begun, 1);
    assert_int_equal(reader.status, MK_EREFUSED);
}

static void test_a_client_has_a_limited_number_of_waits(void **state)
{
    const struct mk_exec_await request = {1000, WAIT_MS};
    struct mk_exec_conv *mine = NULL;

    (void)state;
    open_committee(true, 5);
    read_once();
    await(WAIT_MS, false);
    expect_waiting(SOON_MS);
    mk_list_each_of (struct mk_exec_conv, x, &cluster_group(bed.c, 0)->exec.clients, node)
        mine = x->n_awaiting > 0 ? x : mine;
    assert_non_null(mine);
    for (unsigned i = 0; i < 2 * MK_AWAITING_OF_CLIENT_MAX; i++)
        mk_awaiting_add(mine, &request);
    assert_int_equal(mine->n_awaiting, MK_AWAITING_OF_CLIENT_MAX);
    mk_read_beginning_cancel(&reader.beginning);
}

/* --- copies of a range ------------------------------------------------------------------------ */

static struct mk_bytes pc(const char *text)
{
    const struct mk_str s = mk_str_of(text);

    return mk_encode_in(&bed.arena, &mk_text_type, &s);
}

static uint64_t snapshots_sent(void)
{
    uint64_t n = 0;

    for (unsigned i = 0; i < bed.c->n; i++) {
        struct mk_serve_stats stats;

        mk_serve_stats(cluster_group(bed.c, i)->serve, &stats);
        n += stats.snapshots_sent;
    }
    return n;
}

/* The members are at rest. */
static void expect_copy(struct mk_map *m, const char *prefix, size_t least)
{
    const struct mk_surface *truth = &mk_group_surfaces(cluster_group(bed.c, 0))->v[CLUSTER_MAP];
    const struct mk_selection selected = {MK_SELECT_SIZED_PREFIX, TEXT(prefix)};
    struct mk_bytes key, value, copied;
    struct mk_id cursor = {0};
    size_t n = 0;

    assert_int_equal(mk_map_version(m), truth->index);
    while (mk_trie_next(&truth->map, &cursor, &key, &value)) {
        if (!mk_selection_has(&selected, key))
            continue;
        assert_int_equal(mk_map_read(m, key, &copied), 0);
        assert_true(mk_bytes_eq(value, copied));
        n++;
    }
    assert_int_equal(mk_map_size(m), n);
    assert_true(n >= least);
}

/* Each "bulk" is about one page. The writes change the pages that were read, and those to come. */
static void test_a_range_of_several_pages_is_exact_beside_writes(void **state)
{
    unsigned of_several_heads = 0;

    for (unsigned seed = 0; seed < 6; seed++) {
        struct mk_map *m;

        open_committee(seed % 2 == 1, 10 + seed);
        for (unsigned i = 0; i < 6; i++)
            bed_write("bulk %u", i);
        world_link(bed.w, BED_NODE, WORLD_ALL, (struct world_link){30000, 60000});
        world_link(bed.w, WORLD_ALL, BED_NODE, (struct world_link){30000, 60000});
        assert_succeeds(mk_map_watch_prefix(bed_bond(0), &m, &bed_map, TEXT("bulk-"), NULL, NULL));
        for (unsigned i = 0; !mk_map_synced(m); i++) {
            const struct mk_partial *p = m->follow->chain.partial;

            assert_in_range(i, 0, 2000);
            bed_write(i % 3 == 0 ? "remove bulk-%u-%u" : "set bulk-%u-%u x", (i * 5 + seed) % 7,
                      i * 11 % 70);
            of_several_heads += p->anchored && p->paged.index > p->anchor.index;
        }
        bed_write("set bulk-later 1");
        bed_write("set bulk 1");
        bed_write("set bulk. 1");
        world_run(bed.w, 2000);
        expect_copy(m, "bulk-", 200);
        assert_int_equal(mk_map_read(m, pc("bulk."), &(struct mk_bytes){0}), MK_EINVALID);
        assert_int_equal(snapshots_sent(), 0);
        mk_map_close(m);
        (void)bed_close(state);
    }
    assert_int_not_equal(of_several_heads, 0);
}

static void test_a_prefix_that_ends_inside_a_character_is_still_watched(void **state)
{
    struct mk_map *m;

    (void)state;
    open_committee(true, 20);
    bed_write("set \xc3\xa9 1");
    bed_write("set \xc3\xa8 2");
    assert_succeeds(mk_map_watch_prefix(bed_bond(0), &m, &bed_map, TEXT("\xc3"), NULL, NULL));
    assert_succeeds(mk_map_wait(m, 0, BED_MS, &bed.fault));
    expect_copy(m, "\xc3", 2);
    mk_map_close(m);
    assert_int_equal(
        mk_map_watch_range(bed_bond(0), &m, &bed_map, &(struct mk_range){.limit = 1}, NULL, NULL),
        MK_EINVALID);
}

static void test_a_range_is_proven_again_after_a_gap(void **state)
{
    struct mk_map *m;

    (void)state;
    open_committee(true, 21);
    bed_write("set ab 1");
    assert_succeeds(mk_map_watch_prefix(bed_bond(0), &m, &bed_map, TEXT("a"), NULL, NULL));
    assert_succeeds(mk_map_wait(m, 0, BED_MS, &bed.fault));
    world_run(bed.w, 10000);
    bed_write("remove ab");
    bed_write("erase");
    bed_write("set ac 1");
    world_run(bed.w, 5000);
    expect_copy(m, "a", 2);
    assert_int_equal(snapshots_sent(), 0);
    mk_map_close(m);
}

/* Former members could sign a page with a false root, which no later commit would expose. */
static void test_pages_of_another_roster_or_an_earlier_head_are_refused(void **state)
{
    struct mk_partial *p = mk_partial_new(&(struct mk_selection){MK_SELECT_RANGE});

    (void)state;
    mk_partial_anchor(p, &(struct mk_head){.epoch = 2, .index = 5});
    assert_false(mk_partial_move(p, &(struct mk_head){.epoch = 1, .index = 6}));
    assert_false(mk_partial_move(p, &(struct mk_head){.epoch = 2, .index = 4}));
    assert_true(mk_partial_move(p, &(struct mk_head){.epoch = 2, .index = 7}));
    p->proven = true;
    assert_int_equal(mk_partial_check(p, &(struct mk_head){.epoch = 2, .index = 6}, NULL),
                     MK_ENOTFOUND);
    assert_int_equal(mk_partial_check(p, &(struct mk_head){.epoch = 2, .index = 7}, NULL), 0);
    mk_partial_free(p);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        BED_TEST(test_a_transaction_waits_for_its_map_or_its_time),
        BED_TEST(test_a_transaction_can_wait_for_any_surface),
        BED_TEST(test_a_wait_outlasts_any_member_and_ends_with_its_client),
        BED_TEST(test_a_client_that_may_no_longer_read_gets_no_transaction),
        BED_TEST(test_a_client_has_a_limited_number_of_waits),
        BED_TEST(test_a_range_of_several_pages_is_exact_beside_writes),
        BED_TEST(test_a_prefix_that_ends_inside_a_character_is_still_watched),
        BED_TEST(test_a_range_is_proven_again_after_a_gap),
        BED_TEST(test_pages_of_another_roster_or_an_earlier_head_are_refused),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
