/* test_follow_forged.c - readers that are served forged, outdated or conflicting data. */
#include "reader_bed.h"

#include "reader/rollback.h"

/* Before: the reader follows an honest state through the liar or another; after: what is said. */
static void lie_from_snapshot(enum bed_lie lie, bool many, const char *said, uint64_t ms)
{
    struct bed *b = bed_new(100 + (uint64_t)lie);
    struct bed_reader *r = bed_reader(b, 10);

    bed_put_n(b, 0, 12);
    bed_certify(b, 7);
    if (many)
        bed_put_many(b);
    bed_put_n(b, 12, 4);
    bed_certify(b, 7);
    b->members[0].lie = lie;
    bed_dial(r, 0);
    bed_follow_map(r);
    assert_true(bed_until_said(r, 1, ms));
    if (!bed_said(r, said))
        fail_msg("\"%s\" does not say \"%s\"", r->said[0], said);
    assert_int_equal(r->said_of[0], 1);
    assert_int_equal(r->snapshots + r->commits + r->certified, 0); /* nothing was shown */
    assert_int_equal(r->failed, 0);
    bed_dial(r, 2);
    assert_true(bed_until_synced(r, 20000));
    bed_assert_map(r);
    bed_reader_free(r);
    bed_free(b);
}

static void lie_in_changes(enum bed_lie lie, const char *said, uint64_t ms)
{
    struct bed *b = bed_new(200 + (uint64_t)lie);
    struct bed_reader *r = bed_reader(b, 10);

    bed_put_n(b, 0, 12);
    bed_certify(b, 7);
    bed_sync_map(r, 1);
    bed_assert_map(r);
    b->members[0].lie = lie;
    bed_dial(r, 0);
    world_run(b->w, 1000);
    world_kill(b->w, 1);
    bed_put_n(b, 12, 6);
    bed_certify(b, 7);
    assert_true(bed_until_said(r, 2, ms)); /* member 1 was lost, member 0 lied */
    if (!bed_said(r, said))
        fail_msg("\"%s\", \"%s\" do not say \"%s\"", r->said[0], r->said[1], said);
    assert_int_equal(r->commits, 0);
    assert_int_equal(r->index, 12);
    bed_dial(r, 2);
    assert_true(bed_until_synced(r, 40000));
    bed_assert_map(r);
    assert_int_equal(r->snapshots, 1);
    assert_int_equal(r->commits, 6); /* from where it was, in order */
    assert_false(r->out_of_order);
    bed_reader_free(r);
    bed_free(b);
}

static void test_forged_snapshots(void **state)
{
    const char *adds = "dropped: its snapshot does not add up";

    (void)state;
    for (unsigned many = 0; many < 2; many++) {
        lie_from_snapshot(BED_SNAPSHOT_ALTERED, many, adds, 2000);
        lie_from_snapshot(BED_SNAPSHOT_SHORT, many, adds, 2000);
        lie_from_snapshot(BED_SNAPSHOT_TWICE, many, "dropped: the snapshot has a key twice", 2000);
    }
}

static void test_forged_changes(void **state)
{
    (void)state;
    lie_in_changes(BED_CHANGE_ALTERED, "dropped: what it served does not add up", 40000);
    lie_in_changes(BED_CHANGE_SKIPPED, "dropped: it skipped commits", 40000);
    lie_in_changes(BED_CHANGE_INVENTED, "dropped: certificate: 1 signatures", 40000);
    lie_in_changes(BED_CHANGE_LEFT_OUT, "dropped: it skipped commits", 40000);
    lie_in_changes(BED_OLD_CERTIFICATE, "silent", 60000);
}

static void test_forged_certificates(void **state)
{
    (void)state;
    lie_from_snapshot(BED_FEW_SIGNATURES, false, "dropped: certificate: 1 signatures, 2 of 3",
                      2000);
    lie_from_snapshot(BED_FOREIGN_SIGNATURE, false, "is not of the roster of epoch 1", 2000);
    lie_from_snapshot(BED_OTHER_SURFACE, false, "dropped: a certificate of another surface", 2000);
    lie_from_snapshot(BED_SILENT, false, "silent", 10000);
    lie_from_snapshot(BED_NO_WELCOME, false, "dropped: it does not begin with a welcome", 2000);
    lie_from_snapshot(BED_GARBAGE, false, "dropped: offset", 2000);
}

/* What no certificate covers is not shown, whatever else the member does right. */
static void test_uncertified(void **state)
{
    struct bed *b = bed_new(9);
    struct bed_reader *r = bed_reader(b, 10);

    (void)state;
    bed_put_n(b, 0, 5);
    bed_certify(b, 7);
    bed_sync_map(r, 0);
    bed_put_n(b, 5, 5);
    bed_certify(b, 1); /* one signature: honest members would not call it a certificate */
    assert_true(bed_until_said(r, 1, 2000));
    assert_true(bed_said(r, "1 signatures, 2 of 3"));
    assert_int_equal(r->index, 5);
    assert_int_equal(r->commits, 0);
    bed_reader_free(r);
    bed_free(b);
}

/* A member that shows an earlier state as the newest gets nowhere with a reader that knows more,
 * not even after the reader's restart. */
static void test_rollback(void **state)
{
    struct bed *b = bed_new(10);
    struct bed_reader *r = bed_reader(b, 10), *again;
    struct mk_reader_memory *memory;
    struct mk_buf bytes = {0};

    (void)state;
    bed_put_n(b, 0, 8);
    bed_certify(b, 7);
    bed_put_n(b, 8, 4);
    bed_certify(b, 7);
    bed_sync_map(r, 1);
    mk_reader_memory_encode(r->memory, &bytes);
    assert_int_equal(mk_reader_memory_decode(&memory, mk_buf_bytes(&bytes), NULL), 0);
    bed_reader_free(r);

    again = bed_reader(b, 11);
    mk_reader_memory_free(again->memory);
    mk_client_close(again->client);
    again->client = NULL;
    again->memory = memory;
    b->members[0].lie = BED_OLD_CERTIFICATE;
    b->newest[BED_MAP] = b->before[BED_MAP]; /* the liar's world */
    bed_dial(again, 0);
    bed_follow_map(again);
    world_run(b->w, 10000);
    assert_int_equal(again->snapshots + again->commits + again->certified, 0);
    mk_buf_done(&bytes);
    bed_reader_free(again);
    bed_free(b);
}

/* A reader that has verified item `index` of a history which the members do not have. */
static struct bed_reader *reader_of_lost_item(struct bed *b, uint64_t index, uint64_t time_ms)
{
    struct bed_reader *r = bed_reader(b, 10);
    struct mk_peer_signature signatures[BED_MEMBERS + 1];
    struct mk_certificate lost;
    struct mk_head head;

    bed_head(b, BED_STREAM, &head);
    head.index = index;
    head.time_ms = time_ms;
    head.commit.b[0] ^= 1;
    bed_sign(b, &lost, &head, 7, signatures);
    assert_int_equal(mk_reader_accept(r->memory, &lost, NULL), 0);
    for (unsigned i = 0; i < BED_MEMBERS; i++)
        bed_dial(r, i);
    return r;
}

static void test_restored_committee(void **state)
{
    static const struct {
        uint64_t index;
        int ahead_ms; /* of the reader's certificate */
        enum mk_from_tag from;
        bool reported;
    } rows[] = {
        {12, -1, mk_from_Oldest, true}, /* the reader starts again */
        {12, -1, mk_from_After, true},  /* it kept running */
        {5, -1, mk_from_Oldest, true},  /* the committee has passed it again */
        {12, 0, mk_from_After, false},  /* the members are only behind */
        {12, 1, mk_from_Oldest, false},
    };

    (void)state;
    for (size_t i = 0; i < MK_COUNT(rows); i++) {
        struct bed *b = bed_new(i + 1);
        struct bed_reader *r;

        bed_put_n(b, 0, 8);
        bed_certify(b, 7);
        bed_put_n(b, 8, 4);
        r = reader_of_lost_item(b, rows[i].index, b->machine_ms + (uint64_t)rows[i].ahead_ms);
        bed_follow_stream(r, rows[i].from, rows[i].index);
        world_run(b->w, 2000);
        assert_int_equal(r->commits + r->certified, 0);
        assert_int_equal(r->failed != 0, rows[i].reported);
        assert_int_equal(mk_is_rollback(&r->why), rows[i].reported);
        bed_reader_free(r);
        bed_free(b);
    }
}

static void test_former_members_prove_no_rollback(void **state)
{
    struct bed *b = bed_new(1);
    struct bed_reader *r;
    struct mk_head served;

    (void)state;
    bed_put_n(b, 0, 8);
    bed_certify(b, 7);
    served = b->newest[BED_STREAM].head;
    bed_put_n(b, 8, 4);
    r = reader_of_lost_item(b, 10, served.time_ms - 1);
    assert_true(mk_rollback_is_proven(r->memory, &served, NULL));
    bed_new_epoch(b);
    assert_int_equal(mk_reader_learn(r->memory, &b->change, NULL), 0);
    assert_false(mk_rollback_is_proven(r->memory, &served, NULL));
    bed_reader_free(r);
    bed_free(b);
}

/* Two certificates of one index that exclude each other: the reader stops and has the proof. */
static void test_conflict(void **state)
{
    struct bed *b = bed_new(11);
    struct bed_reader *r = bed_reader(b, 10);
    const struct mk_certificate *one, *two;
    struct mk_peer_signature sigs[4];
    struct mk_certificate other;
    struct mk_peers guilty;
    struct mk_head head;

    (void)state;
    bed_put_n(b, 0, 8);
    bed_certify(b, 3); /* members 0 and 1 */
    bed_sync_map(r, 2);
    bed_head(b, BED_MAP, &head);
    head.state.b[0] ^= 1;
    bed_sign(b, &other, &head, 6, sigs); /* members 1 and 2 */
    b->members[0].lie = BED_SNAPSHOT_ALTERED;
    b->newest[BED_MAP] = other;
    memcpy(b->signatures[BED_MAP][0], sigs, sizeof b->signatures[BED_MAP][0]);
    b->newest[BED_MAP].signatures.v = b->signatures[BED_MAP][0];
    bed_dial(r, 0);
    world_run(b->w, 1000);
    world_kill(b->w, 2);
    world_run(b->w, 20000);
    assert_int_equal(r->failed, MK_ECONFLICT);
    assert_true(mk_reader_conflict(r->memory, &one, &two, &guilty));
    assert_int_equal(guilty.n, 1);
    assert_memory_equal(guilty.v[0].b, b->peers[1].b, 32);
    bed_reader_free(r);
    bed_free(b);
}

/* The change of rosters comes before the first certificate that needs it; after it a certificate
 * of the old epoch beyond its last head is refused, whoever signed it. */
static void test_epochs(void **state)
{
    struct bed *b = bed_new(15);
    struct bed_reader *r = bed_reader(b, 10), *late = bed_reader(b, 11);

    (void)state;
    bed_put_n(b, 0, 8);
    bed_certify(b, 7);
    bed_sync_map(r, 1);
    bed_new_epoch(b);
    bed_put_n(b, 8, 4);
    bed_certify(b, 7);
    assert_true(bed_until_synced(r, 2000));
    assert_int_equal(mk_reader_epoch(r->memory), 2);
    assert_int_equal(r->commits, 4);
    bed_sync_map(late, 2); /* knows the first roster only */
    assert_int_equal(mk_reader_epoch(late->memory), 2);
    b->members[0].lie = BED_OLD_EPOCH;
    bed_dial(r, 0);
    world_run(b->w, 1000);
    bed_put_n(b, 12, 4);
    world_kill(b->w, 1);
    bed_certify(b, 7);
    assert_true(bed_until_said(r, 2, 60000));
    assert_true(bed_said(r, "of the old epoch 1, for index 16 beyond its last, 8"));
    assert_int_equal(r->commits, 4);
    bed_dial(r, 2);
    assert_true(bed_until_synced(r, 20000));
    bed_assert_map(r);
    bed_reader_free(r);
    bed_reader_free(late);
    bed_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forged_snapshots),
        cmocka_unit_test(test_forged_changes),
        cmocka_unit_test(test_forged_certificates),
        cmocka_unit_test(test_uncertified),
        cmocka_unit_test(test_rollback),
        cmocka_unit_test(test_restored_committee),
        cmocka_unit_test(test_former_members_prove_no_rollback),
        cmocka_unit_test(test_conflict),
        cmocka_unit_test(test_epochs),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
