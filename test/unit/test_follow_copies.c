/* test_follow_copies.c - copies that followers share, and copies of one key or a prefix. */
#include "reader_bed.h"

#include "reader/chain.h"
#include "reader/stored.h"

static const struct mk_selection one_key = {MK_SELECT_KEY, {(const uint8_t *)"k1", 2}};
static const struct mk_selection prefix = {MK_SELECT_PREFIX, {(const uint8_t *)"k1", 2}};

static void write_and_certify(struct bed *b, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        const unsigned at = (unsigned)b->truth.v[BED_MAP].index;
        char key[16], value[16];

        snprintf(key, sizeof key, "k%u", at % 25);
        snprintf(value, sizeof value, "v%u", at);
        bed_put(b, key, value);
    }
    bed_certify(b, 7);
}

static struct bed_reader *follow_at(struct bed *b, unsigned member, const struct mk_selection *s)
{
    struct bed_reader *r = bed_reader(b, 10);

    bed_dial(r, member);
    bed_follow_map(r);
    if (s != NULL)
        mk_follow_select(r->follow, s);
    return r;
}

/* The two selections above have "k1", and the prefix also "k10" to "k19". */
static void assert_selected(struct bed_reader *r, const struct mk_selection *s)
{
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value, truth;

    assert_true(bed_until_synced(r, 20000));
    assert_int_equal(mk_follow_map(r->follow)->count, s == &one_key ? 1 : 11);
    while (mk_trie_next(mk_follow_map(r->follow), &cursor, &key, &value)) {
        assert_memory_equal(key.p, "k1", 2);
        assert_int_equal(mk_trie_get(&r->bed->at_certificate, key, &truth), 0);
        assert_true(mk_bytes_eq(value, truth));
    }
}

/* --- shared copies --------------------------------------------------------------------------- */

static void test_one_copy_on_a_loop(void **state)
{
    struct bed *b = bed_new(1);
    struct bed_reader *first = follow_at(b, 0, NULL), *second = follow_at(b, 1, NULL), *refused;

    (void)state;
    for (unsigned round = 0; round < 20; round++) {
        mk_follow_pause(second->follow, round % 3 == 0); /* so it skips some heads */
        write_and_certify(b, 7);
        assert_true(bed_until_synced(first, 2000));
        if (round % 3 == 0)
            continue;
        assert_true(bed_until_synced(second, 2000));
        assert_ptr_equal(mk_follow_map(first->follow)->root, mk_follow_map(second->follow)->root);
        bed_assert_map(second);
    }
    for (unsigned i = 0; i < 2; i++) /* other bonds stay subject to their own admission */
        assert_int_equal(mk_serve_readers(b->members[i].serve), 1);
    b->gated = true;
    refused = follow_at(b, 2, NULL);
    assert_true(bed_until_said(refused, 1, 2000));
    assert_int_equal(mk_follow_map(refused->follow)->count, 0);
    bed_reader_free(refused);
    bed_reader_free(first);
    write_and_certify(b, 7);
    assert_true(bed_until_synced(second, 2000));
    bed_assert_map(second);
    bed_reader_free(second);
    bed_free(b);
}

static void test_a_copy_that_catches_up_checks_earlier_heads(void **state)
{
    struct bed *b = bed_new(1);
    struct bed_reader *r = bed_reader(b, 10);
    struct mk_certificate earlier;
    struct mk_head head;

    (void)state;
    bed_append(b, "a");
    bed_certify(b, 7);
    head = b->newest[BED_STREAM].head;
    head.commit.b[0] ^= 1;
    bed_sign(b, &earlier, &head, 7, (struct mk_peer_signature[BED_MEMBERS]){0});
    assert_int_equal(mk_reader_accept(r->memory, &earlier, NULL), 0);
    bed_append(b, "b");
    bed_certify(b, 7);
    bed_dial(r, 0);
    bed_follow_stream(r, mk_from_Oldest, 0);
    mk_follow_catch_up_first(r->follow);
    assert_true(bed_until_said(r, 1, 2000));
    assert_true(bed_said(r, "it continues at another commit"));
    bed_reader_free(r);
    bed_free(b);
}

/* Knowing a root gives no access to the map that another follower has under it. */
static void test_a_shared_copy_replaces_no_check(void **state)
{
    struct bed *b = bed_new(2);
    struct bed_reader *honest = follow_at(b, 0, NULL), *cheated;
    const struct mk_head *from = &b->before[BED_MAP].head, *to = &b->newest[BED_MAP].head;
    struct mk_copies *copies;
    struct mk_trie map;

    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        write_and_certify(b, 7);
        assert_true(bed_until_synced(honest, 2000));
    }
    b->members[1].lie = BED_SNAPSHOT_SHORT;
    cheated = follow_at(b, 1, NULL);
    assert_true(bed_until_said(cheated, 1, 2000));
    assert_int_equal(cheated->snapshots, 0);
    copies = mk_copies_join(honest->env, &b->deployment, &to->surface);
    assert_false(
        mk_copies_find(copies, &map, &(struct mk_copy_point){from->commit, MK_ZERO_ID}, to));
    assert_false(
        mk_copies_find(copies, &map, &(struct mk_copy_point){to->commit, from->state}, to));
    assert_true(
        mk_copies_find(copies, &map, &(struct mk_copy_point){from->commit, from->state}, to));
    mk_trie_done(&map);
    mk_copies_leave(copies);
    bed_reader_free(cheated);
    bed_reader_free(honest);
    bed_free(b);
}

/* --- shared subscriptions -------------------------------------------------------------------- */

/* Another follower with the identity and the memory of r. */
static void follow_beside(struct bed_reader *ret, const struct bed_reader *r,
                          const struct mk_selection *s)
{
    *ret = (struct bed_reader){.bed = r->bed,
                               .env = r->env,
                               .net = r->net,
                               .memory = r->memory,
                               .report = r->report,
                               .component = r->component};
    bed_follow_map(ret);
    if (s != NULL)
        mk_follow_select(ret->follow, s);
}

static void close_beside(struct bed_reader *r)
{
    mk_follow_close(r->follow);
    mk_buf_done(&r->items);
}

static unsigned subscriptions(const struct bed *b)
{
    unsigned n = 0;

    for (unsigned i = 0; i < BED_MEMBERS; i++)
        n += mk_serve_readers(b->members[i].serve);
    return n;
}

/* Followers pause, close in their callbacks and come back at random, and some rounds leave a gap.
 */
static void share_at_random(uint32_t seed)
{
    const struct mk_selection *selections[] = {NULL, &one_key, NULL, &prefix, NULL};
    struct bed *b = bed_new(seed);
    struct bed_reader *bond = bed_reader(b, 10), v[MK_COUNT(selections)];

    for (unsigned i = 0; i < BED_MEMBERS; i++)
        bed_dial(bond, i);
    write_and_certify(b, 30);
    for (size_t i = 0; i < MK_COUNT(v); i++)
        follow_beside(&v[i], bond, selections[i]);
    for (uint32_t round = 0; round < 30; round++) {
        const uint32_t input[] = {seed, round};
        const struct mk_id dice = mk_hash(MK_BYTES(input, sizeof input));

        v[dice.b[0] % MK_COUNT(v)].close_in_commit = dice.b[1] < 128;
        mk_follow_pause(v[dice.b[2] % MK_COUNT(v)].follow, dice.b[3] < 128);
        write_and_certify(b, dice.b[4] % 50);
        world_run(b->w, 200);
        for (size_t i = 0; i < MK_COUNT(v); i++) {
            v[i].close_in_commit = false;
            if (v[i].follow == NULL) {
                close_beside(&v[i]);
                follow_beside(&v[i], bond, selections[i]);
            }
            mk_follow_pause(v[i].follow, false);
            assert_true(bed_until_synced(&v[i], 2000));
            if (selections[i] != NULL)
                assert_selected(&v[i], selections[i]);
            else
                bed_assert_map(&v[i]);
            assert_int_equal(v[i].index, b->truth.v[BED_MAP].index);
            assert_false(v[i].out_of_order);
        }
    }
    write_and_certify(b, 1);
    world_run(b->w, 500);
    assert_int_equal(subscriptions(b), 1);
    b->gated = true;
    for (unsigned i = 0; i < BED_MEMBERS; i++)
        mk_serve_rejudge(b->members[i].serve, NULL);
    world_run(b->w, 10000);
    for (size_t i = 0; i < MK_COUNT(v); i++)
        assert_int_equal(v[i].failed, MK_EREFUSED);
    for (size_t i = 0; i < MK_COUNT(v); i++)
        close_beside(&v[i]);
    bed_reader_free(bond);
    bed_free(b);
}

static void test_one_subscription_for_a_bond(void **state)
{
    (void)state;
    for (uint32_t seed = 1; seed <= 8; seed++)
        share_at_random(seed);
}

/* --- partial copies -------------------------------------------------------------------------- */

static void test_a_fold_gives_the_root(void **state)
{
    struct mk_trie map = {0};

    (void)state;
    for (unsigned n = 0; n < 200; n++) {
        struct mk_trie_fold fold = {0};
        struct mk_id path = MK_ZERO_ID, folded, root = mk_trie_root(&map);
        struct mk_bytes key, value;

        while (mk_trie_next(&map, &path, &key, &value)) {
            assert_true(mk_trie_fold_add(&fold, &path, value));
            assert_false(mk_trie_fold_add(&fold, &path, value));
        }
        folded = mk_trie_fold_root(&fold);
        assert_memory_equal(folded.b, root.b, sizeof root.b);
        mk_trie_set(&map, MK_ID_BYTES(&root), MK_BYTES(root.b, n % sizeof root.b));
    }
    mk_trie_done(&map);
}

static void follow_through_faults(const struct mk_selection *s)
{
    struct bed *b = bed_new(3);
    struct bed_reader *r = follow_at(b, 0, s);
    struct mk_serve_stats stats;

    for (unsigned i = 0; i < 3; i++) {
        write_and_certify(b, 30);
        assert_selected(r, s);
    }
    mk_serve_stats(b->members[0].serve, &stats);
    assert_int_equal(stats.snapshots_sent, s == &prefix);
    assert_int_equal(stats.readers, 1);
    write_and_certify(b, 100); /* more than the members retain */
    assert_selected(r, s);
    assert_int_equal(r->said_n, 0);
    bed_dial(r, 1);
    world_kill(b->w, 0);
    bed_new_epoch(b);
    write_and_certify(b, 30);
    assert_selected(r, s);
    assert_int_equal(r->snapshots, 2);
    assert_int_equal(r->commits, 90);
    bed_reader_free(r);
    bed_free(b);
}

static void test_a_key_and_a_prefix(void **state)
{
    (void)state;
    follow_through_faults(&one_key);
    follow_through_faults(&prefix);
}

static void meet_a_liar(const struct mk_selection *s, enum bed_lie lie, bool later)
{
    struct bed *b = bed_new(4);
    struct bed_reader *r = follow_at(b, later ? 2 : 0, s);

    b->members[0].lie = lie;
    b->members[0].welcomes = true;
    write_and_certify(b, 30);
    if (later) {
        assert_selected(r, s);
        world_kill(b->w, 2);
        write_and_certify(b, 30);
        bed_dial(r, 0);
    }
    world_run(b->w, 20000);
    assert_true(bed_said(r, "dropped: "));
    assert_int_equal(r->snapshots + r->commits, later);
    bed_dial(r, 1);
    assert_selected(r, s);
    bed_reader_free(r);
    bed_free(b);
}

static void test_lies_about_a_part(void **state)
{
    (void)state;
    meet_a_liar(&one_key, BED_LOOKUP_FORGED, /* later= */ false);
    meet_a_liar(&one_key, BED_LOOKUP_ABSENT, /* later= */ false);
    meet_a_liar(&prefix, BED_SNAPSHOT_ALTERED, /* later= */ false);
    meet_a_liar(&prefix, BED_SNAPSHOT_SHORT, /* later= */ false);
    meet_a_liar(&prefix, BED_SNAPSHOT_TWICE, /* later= */ false);
    meet_a_liar(&one_key, BED_CHANGE_LEFT_OUT, /* later= */ true);
    meet_a_liar(&prefix, BED_CHANGE_ALTERED, /* later= */ true);
}

/* The member claims that the map is empty, with an anchor that says so. */
static void test_an_anchor_must_fit(void **state)
{
    const struct mk_head head = {.epoch = 2, .index = 9, .commit = {{9}}};
    const struct mk_head earlier = {.epoch = 2, .index = 1, .commit = {{1}}};
    const struct mk_head former = {.epoch = 1, .index = 9, .commit = {{9}}};
    struct mk_chain c;
    bool fresh;

    (void)state;
    mk_chain_init(&c, MK_SURFACE_MAP, &MK_ZERO_ID);
    c.partial = mk_partial_new(&prefix);
    mk_chain_begin(&c, head.index, &head.commit);
    assert_int_equal(mk_chain_certify(&c, &head, &fresh, NULL), MK_ENOTFOUND);
    mk_partial_anchor(c.partial, &earlier);
    assert_int_equal(mk_chain_certify(&c, &head, &fresh, NULL), MK_ESIGNATURE);
    mk_partial_anchor(c.partial, &former);
    assert_int_equal(mk_chain_certify(&c, &head, &fresh, NULL), MK_ESTALE);
    mk_partial_anchor(c.partial, &head);
    assert_int_equal(mk_chain_certify(&c, &head, &fresh, NULL), 0);
    mk_chain_done(&c);
}

static void test_a_key_of_a_retired_map(void **state)
{
    const struct mk_retirement_marker marker = {
        .effective_at = {.tag = mk_retirement_instant_AtTimestamp, .u.at_timestamp = {1}},
        .reason.tag = mk_retirement_reason_Rotation};
    const struct mk_id digest = mk_schema_digest(&mk_retirement_marker_type);
    struct bed *b = bed_new(5);
    struct bed_reader *r = follow_at(b, 0, &one_key);
    struct mk_buf payload = {0};

    (void)state;
    write_and_certify(b, 30);
    mk_encode(&payload, &mk_retirement_marker_type, &marker);
    mk_surface_commit(&b->truth.v[BED_MAP], &digest, mk_buf_bytes(&payload));
    mk_surface_commit(&b->members[0].surfaces.v[BED_MAP], &digest, mk_buf_bytes(&payload));
    b->members[0].surfaces.v[BED_MAP].retired = true;
    bed_certify(b, 7);
    assert_selected(r, &one_key);
    assert_int_equal(r->failed, MK_ERETIRED);
    mk_buf_done(&payload);
    bed_reader_free(r);
    bed_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_copy_on_a_loop),
        cmocka_unit_test(test_a_copy_that_catches_up_checks_earlier_heads),
        cmocka_unit_test(test_a_shared_copy_replaces_no_check),
        cmocka_unit_test(test_one_subscription_for_a_bond),
        cmocka_unit_test(test_a_fold_gives_the_root),
        cmocka_unit_test(test_a_key_and_a_prefix),
        cmocka_unit_test(test_lies_about_a_part),
        cmocka_unit_test(test_an_anchor_must_fit),
        cmocka_unit_test(test_a_key_of_a_retired_map),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
