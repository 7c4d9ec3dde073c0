/* test_left_behind.c - which notes the hosts archive, and who may ask for a member's belongings. */
#include "unit.h"

#include "collections/authored.h"
#include "society/belongings.h"
#include "society/old_notes.h"

#include <mosaik/values.h>

#define NOW_S 1000u
enum { MEMBER = 1, REMOVED, FREED, DROPPED_JOB };

static struct membership_list list_of_three(const struct mk_peer *member,
                                            const struct mk_peer *removed)
{
    const struct membership_record v[] = {
        {{{MEMBER}}, .name = MK_STR("a"), .peer = {true, *member}},
        {{{REMOVED}},
         .name = MK_STR("b"),
         .peer = {true, *removed},
         .ended = membership_standing_Removed},
        {{{FREED}},
         .name = MK_STR("c"),
         .peer = {true, {{FREED}}},
         .ended = membership_standing_Removed,
         .details.removal.free_space = true}};
    struct membership_list l = {0};

    membership_list_set(&l, v, MK_COUNT(v));
    return l;
}

/* Versions 1 to n have ended, and the four authors wrote them in turn. Each claims 1 MiB. */
static struct mk_authored versions_of(uint64_t n)
{
    struct mk_authored t = {0};
    struct mk_buf snapshot = {0};

    mk_put_varint(&snapshot, 2 * n);
    mk_put_varint(&snapshot, 0);
    mk_put_varint(&snapshot, n);
    for (uint64_t id = 1; id <= n; id++) {
        const struct mk_authored_version v = {id, .bytes = (1u << 20) - MK_AUTHORED_OVERHEAD,
                                              .author = {true, {{(uint8_t)(1 + (id - 1) % 4)}}},
                                              .ended = n + id};

        mk_put_varint(&snapshot, mk_encoded_len(&mk_authored_version_type, &v));
        mk_encode(&snapshot, &mk_authored_version_type, &v);
    }
    assert_true(mk_authored_restore(&t, &(struct mk_reader){snapshot.p, snapshot.n}));
    mk_buf_done(&snapshot);
    return t;
}

static void expect_batch(uint64_t used_mib, const uint64_t ids[4])
{
    struct membership_list l =
        list_of_three(&(struct mk_peer){{MEMBER}}, &(struct mk_peer){{REMOVED}});
    struct mk_authored t = versions_of(used_mib);
    struct society_notes_batch batch;

    society_old_notes_choose(&batch, &t, &l, NOW_S);
    assert_int_equal(batch.n, 4);
    for (size_t i = 0; i < batch.n; i++)
        assert_int_equal(batch.v[i]->id, ids[i]);
    mk_authored_done(&t);
    membership_list_done(&l);
}

static void test_former_members_notes_move_on_request_or_when_crowded(void **state)
{
    (void)state;
    expect_batch(85, (const uint64_t[]){3, 7, 11, 15});
    expect_batch(86, (const uint64_t[]){2, 3, 7, 11});
    expect_batch(128, (const uint64_t[]){2, 3, 4, 6});
}

static void test_only_a_member_learns_of_belongings(void **state)
{
    const struct mk_id workspace = {{7}};
    const struct mk_peer link = {{8}}, other_link = {{9}};
    struct membership_list l;
    struct mk_key keys[3];

    (void)state;
    for (uint8_t i = 0; i < 3; i++)
        mk_key_from_seed(&keys[i], (const uint8_t[32]){i});
    l = list_of_three(&keys[0].peer, &keys[1].peer);
    for (size_t i = 0; i < 3; i++) {
        struct society_belongings_request r = {.link = link, .author = keys[i].peer};

        mk_sign_value(&society_belongings_request_type, &r, SOCIETY_BELONGINGS_TAG, &workspace,
                      &keys[i]);
        assert_int_equal(society_belongings_may_ask(&r, &link, &l, &workspace, NOW_S), i == 0);
        assert_false(society_belongings_may_ask(&r, &other_link, &l, &workspace, NOW_S));
        r.author = keys[0].peer;
        assert_int_equal(society_belongings_may_ask(&r, &link, &l, &workspace, NOW_S), i == 0);
    }
    membership_list_done(&l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_former_members_notes_move_on_request_or_when_crowded),
        cmocka_unit_test(test_only_a_member_learns_of_belongings),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
