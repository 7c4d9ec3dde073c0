/* Read transactions and scans (mosaik/read_transaction.h), and what a member holds for them
 * (group/readers/held.h). The members that lie are in generated/. */
#include "vouching_bed.h"

#include "group/readers/held.h"
#include "group/requests/polled.h"
#include "group/upkeep/headroom.h"
#include "node/client/read_transaction.h"

#include <mosaik/values.h>

#define BULK_BYTES (UINT64_C(64) * 4000u) /* that the toy's "bulk" stores */

static void open_committee(bool doubts, uint64_t seed)
{
    bed_open((struct cluster_options){
        .seed = seed, .n = doubts ? 4 : 3, .trust = doubts ? MK_TRUST_MAJORITY : MK_TRUST_ALL});
}

static struct mk_read_transaction *begin(unsigned client)
{
    struct mk_read_transaction *t;

    assert_succeeds(
        mk_read_begin_wait(bed_bond(client), &t, &(struct mk_read_request){BED_MS}, &bed.fault));
    return t;
}

static struct mk_bytes pc(const char *text)
{
    const struct mk_str s = mk_str_of(text);

    return mk_encode_in(&bed.arena, &mk_text_type, &s);
}

static int look_up(struct mk_read_transaction *t, struct mk_read_entry *ret, const char *key)
{
    return mk_read_lookup_wait(t, ret, &bed_map, &(struct mk_key_request){pc(key), BED_MS},
                               &bed.arena, &bed.fault);
}

/* NULL: the key is absent. */
static void expect(struct mk_read_transaction *t, const char *key, const char *value)
{
    struct mk_read_entry e;

    assert_succeeds(look_up(t, &e, key));
    assert_int_equal(e.present, value != NULL);
    assert_true(value == NULL || mk_bytes_eq(e.value, pc(value)));
}

static void expect_ended(struct mk_read_transaction *t)
{
    const uint64_t began_ms = world_time(bed.w);
    struct mk_read_entry e;

    assert_int_equal(look_up(t, &e, "a"), MK_ESTALE);
    assert_int_equal(mk_fault_cause(&bed.fault), MK_CAUSE_TRANSACTION_ENDED);
    assert_in_range(world_time(bed.w) - began_ms, 0, 1000);
}

/* The most that any member has, once the messages on their way have arrived. */
static struct mk_serve_stats held(void)
{
    struct mk_serve_stats most = {0};

    world_run(bed.w, 100);
    for (unsigned i = 0; i < bed.c->n; i++) {
        const struct mk_group *g = cluster_group(bed.c, i);

        if (g == NULL)
            continue;
        most.transactions = mk_max(most.transactions, mk_held_count(g->serve));
        most.transaction_bytes = mk_max(most.transaction_bytes, mk_held_memory(g->serve));
    }
    return most;
}

static void restart_all(void)
{
    for (unsigned i = 0; i < bed.c->n; i++) {
        world_kill(bed.w, i);
        world_restart(bed.w, i);
    }
    assert_true(cluster_until_ready(bed.c, BED_MS));
    world_run(bed.w, 3000);
}

/* --- one moment ------------------------------------------------------------------------------- */

static void test_keys_pages_and_proofs_stay_at_one_moment(void **state)
{
    for (unsigned run = 0; run < 3; run++) {
        const struct mk_range_request all = {.timeout_ms = BED_MS, .with_proof = true};
        struct mk_proven_answer moment;
        struct mk_proven_page proven;
        struct mk_read_transaction *t;
        struct mk_range_page page;
        uint64_t version;

        bed_open((struct cluster_options){.seed = 1,
                                          .n = run == 0 ? 1 : 4,
                                          .trust = run == 2 ? MK_TRUST_MAJORITY : MK_TRUST_ALL});
        assert_succeeds(mk_read_begin_wait(bed_bond(0), &t, &(struct mk_read_request){BED_MS, true},
                                           &bed.fault));
        bed_write("set a 2");
        bed_write("set b 2");
        expect(t, "a", "1");
        expect(t, "b", NULL);
        assert_succeeds(mk_read_range_wait(t, &page, &bed_map, &all, &bed.arena, &bed.fault));
        assert_succeeds(
            mk_page_proof_check(&proven, page.proof, &bed.reference, NULL, &bed.arena, &bed.fault));
        assert_succeeds(mk_query_proof_check(&moment, mk_read_moment(t)->proof, &bed.reference,
                                             NULL, &bed.arena, &bed.fault));
        assert_succeeds(mk_read_version_of(t, &version, &bed_map));
        assert_true(moment.is_read && page.entries.n == 1 && version == 1);
        assert_int_equal(proven.page.version, version);
        mk_read_end(t);
        (void)bed_close(state);
    }
}

static void test_under_load_a_transaction_has_each_acknowledged_write(void **state)
{
    for (unsigned run = 0; run < 3; run++) {
        bed_open((struct cluster_options){.seed = 10 + run,
                                          .n = 4,
                                          .trust = run > 0 ? MK_TRUST_MAJORITY : MK_TRUST_ALL,
                                          .on_raft = run == 2});
        world_link(bed.w, WORLD_ALL, WORLD_ALL, (struct world_link){1000, 3000});
        bed_write("bump");
        bed_keep_writing();
        for (unsigned i = 0; i < 10; i++) {
            const uint64_t least = bed.acknowledged;
            struct mk_read_transaction *t;
            struct mk_read_entry e;

            assert_succeeds(mk_read_begin_wait(
                bed_bond(0), &t, &(struct mk_read_request){2000, i % 2 == 1}, &bed.fault));
            world_run(bed.w, 30);
            assert_succeeds(look_up(t, &e, "hot"));
            assert_int_equal(bed_number(MK_BYTES(e.value.p + 1, e.value.n - 1)), e.version - 1);
            assert_true(e.version - 1 >= least);
            mk_read_end(t);
        }
        assert_int_equal(held().transactions, 0);
        (void)bed_close(state);
    }
}

static void test_readers_share_a_transaction_and_add_nothing_to_the_log(void **state)
{
    for (unsigned doubts = 0; doubts < 2; doubts++) {
        struct mk_read_transaction *t[3];
        uint64_t index;

        open_committee(doubts, 20);
        mk_read_end(begin(0)); /* the last write may lack its mark */
        (void)bed_bond(1);
        world_run(bed.w, 100);
        index = mk_state_index(cluster_group(bed.c, 0)->st);
        for (unsigned i = 0; i < 3; i++)
            t[i] = begin(i / 2);
        assert_int_equal(mk_state_index(cluster_group(bed.c, 0)->st), index);
        assert_int_equal(held().transactions, 1);
        bed_write("set a 2");
        for (unsigned i = 0; i < 3; i++) {
            assert_int_equal(held().transactions, 1);
            expect(t[i], "a", "1");
            mk_read_end(t[i]);
        }
        assert_int_equal(held().transactions, 0);
        (void)bed_close(state);
    }
}

static void test_a_transaction_outlasts_any_one_member(void **state)
{
    for (unsigned run = 0; run < 7; run++) {
        struct mk_read_transaction *t;

        open_committee(run >= 3, 30);
        (void)bed_bond(0);
        world_run(bed.w, 100);
        t = begin(0);
        bed_write("set a 2");
        world_kill(bed.w, run >= 3 ? run - 3 : run);
        expect(t, "a", "1");
        mk_read_end(t);
        (void)bed_close(state);
    }
}

static void test_transactions_go_on_through_a_roster_change(void **state)
{
    for (unsigned doubts = 0; doubts < 2; doubts++) {
        struct mk_read_transaction *before, *after;

        bed_open((struct cluster_options){
            .seed = 40, .n = 4, .spares = 1, .trust = doubts ? MK_TRUST_MAJORITY : MK_TRUST_ALL});
        before = begin(0);
        assert_int_equal(cluster_propose(bed.c, 0x1d), 0);
        assert_true(cluster_until_settled(bed.c, UINT64_C(6) * BED_MS));
        after = begin(1);
        expect(after, "a", "1");
        mk_read_end(after);
        bed_write("set a 2");
        after = begin(0);
        expect(after, "a", "2");
        expect(before, "a", "1");
        mk_read_end(before);
        mk_read_end(after);
        (void)bed_close(state);
    }
}

/* --- limits ----------------------------------------------------------------------------------- */

static void test_the_client_that_holds_most_loses_its_oldest(void **state)
{
    struct mk_read_transaction *modest, *greedy[MK_HELD_KEPT_MAX + 4];

    (void)state;
    open_committee(false, 50);
    modest = begin(1);
    for (unsigned i = 0; i < MK_COUNT(greedy); i++) {
        bed_write("set a g%u", i);
        greedy[i] = begin(0);
    }
    assert_int_equal(held().transactions, MK_HELD_KEPT_MAX);
    expect(modest, "a", "1");
    expect_ended(greedy[0]);
    expect(greedy[10], "a", "g10");
    for (unsigned i = 0; i < MK_COUNT(greedy); i++)
        mk_read_end(greedy[i]);
    assert_int_equal(held().transactions, 1);
    mk_read_end(modest);
}

static void test_an_idle_transaction_ends_after_a_minute_and_any_after_ten(void **state)
{
    struct mk_read_transaction *idle, *busy;

    (void)state;
    open_committee(false, 60);
    idle = begin(0);
    bed_write("set a 2");
    busy = begin(0);
    bed_write("set a 3");
    for (unsigned i = 1; i < 12; i++) {
        world_run(bed.w, MK_HELD_LIFE_MS / 12);
        expect(busy, "a", "2");
        if (i == 2)
            expect_ended(idle);
    }
    world_run(bed.w, MK_HELD_LIFE_MS / 12);
    assert_int_equal(held().transactions, 0);
    expect_ended(busy);
    mk_read_end(idle);
    mk_read_end(busy);
}

/* Each round replaces all values, so each transaction keeps its own. */
static void replace_bulk(unsigned round)
{
    for (unsigned i = 0; i < 64; i++)
        bed_write("set bulk-1-%u %u", i, round);
    bed_write("bulk 1");
}

static void test_earlier_values_count_as_memory_until_the_release(void **state)
{
    struct mk_read_transaction *t;

    (void)state;
    open_committee(false, 70);
    bed_write("bulk 1");
    t = begin(0);
    assert_int_equal(held().transaction_bytes, 0);
    replace_bulk(0);
    assert_in_range(held().transaction_bytes, BULK_BYTES, BULK_BYTES * 5 / 4);
    mk_read_end(t);
    assert_int_equal(held().transaction_bytes, 0);
}

static void test_a_budget_ends_the_oldest_transactions(void **state)
{
    const uint64_t budget = UINT64_C(4) * BULK_BYTES;
    struct mk_read_transaction *t[6];

    (void)state;
    open_committee(false, 80);
    for (unsigned i = 0; i < bed.c->n; i++)
        mk_headroom_set_budget(cluster_group(bed.c, i), budget);
    for (unsigned i = 0; i < MK_COUNT(t); i++) {
        replace_bulk(i);
        t[i] = begin(0);
    }
    assert_in_range(held().transaction_bytes, BULK_BYTES, budget - BULK_BYTES);
    expect_ended(t[0]);
    expect(t[MK_COUNT(t) - 2], "a", "1");
    for (unsigned i = 0; i < MK_COUNT(t); i++)
        mk_read_end(t[i]);
}

/* --- endings ---------------------------------------------------------------------------------- */

static void test_an_erasure_ends_the_transactions_that_have_the_value(void **state)
{
    for (unsigned doubts = 0; doubts < 2; doubts++) {
        struct mk_read_transaction *t;

        open_committee(doubts, 90);
        world_run(bed.w, 3000);
        t = begin(0);
        expect(t, "a", "1");
        bed_write("erase");
        assert_int_equal(held().transactions, 0);
        expect_ended(t);
        mk_read_end(t);
        t = begin(0);
        expect(t, "a", "erased");
        mk_read_end(t);
        (void)bed_close(state);
    }
}

/* The second one has the same versions, and so the same id. */
static void test_after_a_restart_another_transaction_can_begin(void **state)
{
    for (unsigned doubts = 0; doubts < 2; doubts++) {
        struct mk_read_transaction *first, *second;

        open_committee(doubts, 100);
        first = begin(0);
        restart_all();
        expect_ended(first);
        second = begin(0);
        expect(second, "a", "1");
        mk_read_end(first);
        bed_write("set a 2");
        assert_int_equal(held().transactions, 1);
        expect(second, "a", "1");
        mk_read_end(second);
        (void)bed_close(state);
    }
}

static void test_a_member_that_installs_a_snapshot_lets_go(void **state)
{
    struct mk_read_transaction *t;
    unsigned behind;

    (void)state;
    bed_open((struct cluster_options){.seed = 110, .snapshot_entries = 16});
    behind = cluster_follower(bed.c);
    (void)bed_bond(0);
    world_run(bed.w, 100);
    t = begin(0);
    world_run(bed.w, 100);
    assert_int_equal(mk_held_count(cluster_group(bed.c, behind)->serve), 1);
    world_isolate(bed.w, behind);
    for (unsigned i = 0; i < 400; i++) {
        bed_write("set a %u", i + 2);
        world_run(bed.w, 100);
    }
    world_heal(bed.w);
    assert_true(cluster_until_equal(bed.c, BED_MS));
    assert_true(cluster_group(bed.c, behind)->snap_fetch.bytes > 0);
    assert_int_equal(mk_held_count(cluster_group(bed.c, behind)->serve), 0);
    expect(t, "a", "1");
    mk_read_end(t);
}

static struct {
    struct mk_read_transaction *t;
    struct mk_read_beginning beginnings[2];
    struct mk_key_reading readings[2];
    unsigned ended;
    bool closes;
} reading;

static void close_bond(void)
{
    struct mk_bond *b = bed.clients[0].bond;

    bed.clients[0].bond = NULL;
    mk_bond_close(b);
}

static void end_all(int status)
{
    reading.ended++;
    if (status == MK_ECANCELED)
        return;
    assert_int_equal(status, 0);
    if (reading.closes)
        close_bond();
    for (unsigned i = 0; i < 2; i++) {
        mk_read_beginning_cancel(&reading.beginnings[i]);
        mk_key_reading_cancel(&reading.readings[i]);
    }
    mk_read_end(reading.t);
    reading.t = NULL;
}

static void begun(struct mk_read_beginning *x, int status, struct mk_read_transaction *t,
                  const struct mk_fault *fault)
{
    (void)x;
    (void)fault;
    if (status == 0)
        reading.t = t;
    end_all(status);
}

static void found(struct mk_key_reading *r, int status, const struct mk_read_entry *entry,
                  const struct mk_fault *fault)
{
    (void)r;
    (void)fault;
    end_all(status);
    assert_true(status != 0 || mk_bytes_eq(entry->value, pc("1")));
}

static void test_a_callback_may_cancel_end_or_close_the_bond(void **state)
{
    for (unsigned run = 0; run < 4; run++) {
        open_committee(true, 120);
        memset(&reading, 0, sizeof reading);
        reading.closes = run % 2 == 1;
        reading.t = run >= 2 ? begin(0) : NULL;
        for (unsigned i = 0; i < 2; i++) {
            reading.beginnings[i].cb = begun;
            reading.readings[i].cb = found;
            assert_succeeds(run >= 2 ? mk_read_lookup(reading.t, &reading.readings[i], &bed_map,
                                                      &(struct mk_key_request){pc("a"), BED_MS},
                                                      &bed.fault)
                                     : mk_read_begin(bed_bond(0), &reading.beginnings[i],
                                                     &(struct mk_read_request){BED_MS}));
        }
        world_run(bed.w, reading.closes ? MK_HELD_IDLE_MS + 1000 : 1000);
        assert_in_range(reading.ended, 1, reading.closes ? 2 : 1);
        assert_int_equal(held().transactions, 0);
        (void)bed_close(state);
    }
}

static void test_a_transaction_can_be_ended_after_its_bond(void **state)
{
    struct mk_read_transaction *t;

    (void)state;
    open_committee(false, 130);
    t = begin(0);
    close_bond();
    expect_ended(t);
    mk_read_end(t);
}

/* --- scans ------------------------------------------------------------------------------------ */

static void write_again(void)
{
    bed_write("set c 2");
}

/* Reads "a", "b" and "c" a page at a time. Returns whether all were of one version. */
static bool scan_is_of_one_version(void (*between)(void), enum mk_cause why_not)
{
    struct mk_range_request request = {{.limit = 1}, .timeout_ms = BED_MS};
    struct mk_range_page pages[3];
    struct mk_scan *s;

    bed_write("set b 1");
    bed_write("set c 1");
    world_run(bed.w, 500);
    mk_scan_open(bed_bond(0), &s, &bed_map);
    for (unsigned i = 0; i < 3; i++) {
        assert_succeeds(mk_scan_read_wait(s, &pages[i], &request, &bed.arena, &bed.fault));
        assert_true(pages[i].entries.n == 1 && pages[i].more == (i < 2));
        request.range = pages[i].next;
        if (i == 0) {
            between();
            write_again();
            world_run(bed.w, 500);
        }
    }
    assert_int_equal(mk_scan_why_not_held(s) != NULL ? mk_fault_cause(mk_scan_why_not_held(s))
                                                     : MK_CAUSE_NONE,
                     why_not);
    mk_scan_close(s);
    assert_int_equal(held().transactions, 0);
    return pages[0].version == pages[2].version;
}

static void test_a_scan_stays_in_one_transaction(void **state)
{
    (void)state;
    open_committee(true, 140);
    assert_true(scan_is_of_one_version(write_again, MK_CAUSE_NONE));
}

static void test_a_scan_goes_on_when_its_transaction_ends(void **state)
{
    (void)state;
    open_committee(false, 150);
    assert_false(scan_is_of_one_version(restart_all, MK_CAUSE_TRANSACTION_ENDED));
}

/* Sends KEEP to every member that the writer talks to, as if its ticket allowed only that. */
static void keep_as_writer(const struct mk_id *transaction, bool may_read)
{
    const struct mk_exec_steer keep = {0, MK_STEER_KEEP, {true, *transaction}};

    for (unsigned i = 0; i < bed.c->n; i++) {
        mk_list_each_of (struct mk_exec_conv, x, &cluster_group(bed.c, i)->exec.clients, node) {
            if (!mk_peer_eq(mk_link_peer(x->conv->link), &bed.clients[BED_CLIENTS - 1].key.peer))
                continue;
            x->may_read = may_read;
            mk_polled_steer(x, &keep);
        }
    }
}

static void test_only_a_reader_can_keep_a_transaction(void **state)
{
    for (unsigned may_read = 0; may_read < 2; may_read++) {
        struct mk_read_transaction *t;
        struct mk_held_ref ref;
        struct mk_bond *bond;

        open_committee(true, 150);
        t = begin(0);
        assert_succeeds(mk_read_locate(t, &bond, &ref, &bed_map, &bed.fault));
        assert_int_equal(held().transactions, 1);
        keep_as_writer(&ref.id, may_read);
        mk_read_end(t);
        world_run(bed.w, 15000);
        assert_int_equal(held().transactions, may_read);
        (void)bed_close(state);
    }
}

static void test_a_scan_needs_no_majority(void **state)
{
    struct mk_range_page page;
    struct mk_scan *s;

    (void)state;
    open_committee(false, 170);
    bed_write("set b 1");
    assert_true(cluster_until_certified(bed.c, BED_MS));
    world_kill(bed.w, 0);
    world_kill(bed.w, 1);
    world_run(bed.w, 3000);
    mk_scan_open(bed_bond(0), &s, &bed_map);
    assert_succeeds(
        mk_scan_read_wait(s, &page, &(struct mk_range_request){{.limit = 1}, .timeout_ms = BED_MS},
                          &bed.arena, &bed.fault));
    assert_true(page.more && mk_scan_why_not_held(s) != NULL);
    mk_scan_close(s);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        BED_TEST(test_keys_pages_and_proofs_stay_at_one_moment),
        BED_TEST(test_under_load_a_transaction_has_each_acknowledged_write),
        BED_TEST(test_readers_share_a_transaction_and_add_nothing_to_the_log),
        BED_TEST(test_a_transaction_outlasts_any_one_member),
        BED_TEST(test_transactions_go_on_through_a_roster_change),
        BED_TEST(test_the_client_that_holds_most_loses_its_oldest),
        BED_TEST(test_an_idle_transaction_ends_after_a_minute_and_any_after_ten),
        BED_TEST(test_earlier_values_count_as_memory_until_the_release),
        BED_TEST(test_a_budget_ends_the_oldest_transactions),
        BED_TEST(test_an_erasure_ends_the_transactions_that_have_the_value),
        BED_TEST(test_after_a_restart_another_transaction_can_begin),
        BED_TEST(test_a_member_that_installs_a_snapshot_lets_go),
        BED_TEST(test_a_callback_may_cancel_end_or_close_the_bond),
        BED_TEST(test_a_transaction_can_be_ended_after_its_bond),
        BED_TEST(test_a_scan_stays_in_one_transaction),
        BED_TEST(test_a_scan_goes_on_when_its_transaction_ends),
        BED_TEST(test_only_a_reader_can_keep_a_transaction),
        BED_TEST(test_a_scan_needs_no_majority),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
