/* test_authored.c - authors, earlier versions and quotas of a society's notes. */
#include "unit.h"

#include "base/protocol.h"
#include "collections/authored.h"
#include "collections/request.h"
#include "state/state_int.h"
#include "state/writes.h"
#include "twins.h"

#include <mosaik/transaction.h>
#include <mosaik/values.h>

#include <string.h>

#define FILE_OF(name)                                                          \
    "schema_version = 1\nkind = \"organism\"\nname = \"" name "\"\n"           \
    "acl = [{ require = \"issuer\", root = \"11111111111111111111111111111111" \
    "11111111111111111111111111111111\" }, { require = \"readers\" }]\n"       \
    "[content]\ntype = \"collections\"\n"                                      \
    "[[surface]]\nkind = \"map\"\nname = \"notes\"\nlayout = \"str>str\"\n"

extern const struct coa_service collections_service;
static const struct mk_surface_spec spec = {MK_SURFACE_MAP, "notes", &mk_text_type, &mk_text_type};
static struct mk_arena arena;

static struct mk_bytes test_text(const char *s)
{
    const struct mk_str text = mk_str_of(s);

    return mk_encode_in(&arena, &mk_text_type, &text);
}

static struct mk_bytes test_keep(struct mk_buf *b)
{
    const struct mk_bytes kept = mk_arena_bytes(&arena, mk_buf_bytes(b));

    mk_buf_done(b);
    return kept;
}

/* A NULL value clears the map. */
static int test_write(struct twins *t, unsigned who, const char *value, uint64_t lease)
{
    struct mk_txn *txn = mk_txn_new();
    struct mk_buf command = {0};

    if (value != NULL)
        mk_txn_put(txn, MK_TXN_THEN, &spec, test_text("plan"), test_text(value), lease);
    else
        mk_txn_write(txn, MK_TXN_THEN, &spec, &(struct mk_op){.tag = mk_op_Clear}, 0);
    assert_int_equal(mk_txn_command_put(&command, txn, NULL), 0);
    mk_txn_free(txn);
    return twins_execute(t, &t->members[who], test_keep(&command));
}

static int test_request(struct twins *t, unsigned who, struct mk_request r)
{
    struct mk_buf command = {0};

    mk_request_put(&command, &r);
    return twins_execute(t, &t->members[who], test_keep(&command));
}

static struct mk_authored_versions test_history(struct twins *t)
{
    const struct mk_authored_query q = {.from = UINT64_MAX, .limit = 10};
    struct mk_authored_page page;
    struct mk_buf answer = {0};

    assert_int_equal(twins_query(t, mk_encode_in(&arena, &mk_authored_query_type, &q), &answer), 0);
    assert_int_equal(mk_decode(&page, &mk_authored_page_type, test_keep(&answer), &arena, NULL), 0);
    return page.versions;
}

static void test_older_notes_are_protected(void **state)
{
    struct twins *t = twins_open_unrevised(&collections_service, FILE_OF("team.memory"));
    struct mk_authored_versions h;

    (void)state;
    while (mk_state_level(t->plain) < MK_PROTOCOL_TRANSACTIONS)
        twins_apply(
            t, &(struct mk_logged){mk_logged_Level, .u.level = {mk_state_level(t->plain) + 1}});
    assert_int_equal(test_write(t, 0, "old", 0), 0);
    assert_int_equal(test_write(t, 1, NULL, 0), 0);
    assert_int_equal(test_write(t, 0, "old", 0), 0);
    twins_revise(t);
    assert_int_equal(test_write(t, 1, NULL, 0), MK_EREFUSED);
    assert_int_equal(test_write(t, 1, "new", 0), 0);
    twins_advance(t, 2 * MK_AUTHORED_KEEP_MS); /* the committee had been idle */
    twins_advance(t, MK_AUTHORED_KEEP_MS - 1);
    h = test_history(t);
    assert_int_equal(h.n, 2);
    assert_true(mk_peer_eq(&h.v[0].author.v, &t->members[1].peer) && !h.v[1].author.some);
    assert_true(mk_str_is(mk_bytes_str(h.v[1].value), "old"));
    twins_advance(t, 1);
    assert_int_equal(test_history(t).n, 1);
    assert_int_equal(test_write(t, 1, NULL, 0), 0);
    assert_true(twins_close(t));
}

static void test_other_collections_keep_their_rules(void **state)
{
    struct twins *t = twins_open(&collections_service, FILE_OF("team.cache"));

    (void)state;
    assert_int_equal(test_write(t, 0, "x", 0), 0);
    assert_int_equal(test_write(t, 1, NULL, 0), 0);
    assert_true(twins_close(t));
}

static void test_a_lease_destroys_nothing(void **state)
{
    (void)state;
    for (int revoked = 0; revoked < 2; revoked++) {
        struct twins *t = twins_open(&collections_service, FILE_OF("team.memory"));
        struct mk_authored_versions h;
        struct mk_lease_answer lease;

        assert_int_equal(test_write(t, 0, "kept", 0), 0);
        assert_int_equal(
            test_request(t, 1, (struct mk_request){mk_request_Grant, .u.grant = {1000}}), 0);
        assert_int_equal(mk_decode(&lease, &mk_lease_answer_type, t->outcome.answer, &arena, NULL),
                         0);
        assert_int_equal(test_write(t, 1, "kept", lease.v[0].info.id), 0);
        if (revoked)
            test_request(t, 1,
                         (struct mk_request){mk_request_Revoke, .u.revoke = {lease.v[0].info.id}});
        for (int i = 0; i < 10; i++)
            twins_advance(t, 1000);
        h = test_history(t);
        assert_true(h.n == 1 && h.v[0].deleted && h.v[0].ended_by.some == revoked);
        assert_true(mk_str_is(mk_bytes_str(h.v[0].value), "kept"));
        assert_true(twins_close(t));
    }
}

static int test_write_large(struct twins *t, const char *key, size_t bytes)
{
    const struct mk_str text = {memset(mk_arena_take(&arena, bytes + 1), 'x', bytes), bytes};
    struct mk_txn *txn = mk_txn_new();
    struct mk_buf command = {0};

    mk_txn_put(txn, MK_TXN_THEN, &spec, test_text(key), mk_encode_in(&arena, &mk_text_type, &text),
               0);
    assert_int_equal(mk_txn_command_put(&command, txn, NULL), 0);
    mk_txn_free(txn);
    return twins_execute(t, &t->members[0], test_keep(&command));
}

static void test_the_quota_ends_with_revision_3(void **state)
{
    struct twins *t = twins_open_unrevised(&collections_service, FILE_OF("team.memory"));
    const struct mk_str machine = mk_str_of(mk_state_machine(t->plain)->ops->name);
    const size_t bytes = MK_VALUE_MAX - 16,
                 fitting = MK_AUTHORED_QUOTA / (MK_VALUE_MAX + MK_AUTHORED_OVERHEAD);

    (void)state;
    while (mk_state_level(t->plain) < MK_PROTOCOL_REVISIONS)
        twins_apply(
            t, &(struct mk_logged){mk_logged_Level, .u.level = {mk_state_level(t->plain) + 1}});
    for (uint16_t revision = 1; revision <= 2; revision++)
        twins_apply(t, &(struct mk_logged){mk_logged_Revise, .u.revise = {machine, revision}});
    for (size_t i = 0; i < fitting; i++)
        assert_int_equal(test_write_large(t, (char[]){(char)('0' + i), '\0'}, bytes), 0);
    assert_int_equal(test_write_large(t, "more", bytes), MK_EREFUSED);
    twins_revise(t);
    assert_int_equal(test_write_large(t, "more", bytes), 0);
    assert_int_equal(test_write_large(t, "again", bytes), 0);
    assert_true(twins_close(t));
}

static struct mk_bytes test_report(uint64_t first, size_t n)
{
    const uint64_t ids[] = {first, first + 1, first + 2};
    struct mk_buf command = {0};

    mk_buf_put(&command, MK_AUTHORED_ARCHIVED_PREFIX.p, MK_AUTHORED_ARCHIVED_PREFIX.n);
    mk_encode(&command, &mk_authored_archived_type, &(struct mk_authored_archived){{ids, n}});
    return test_keep(&command);
}

static void test_only_a_member_reports_archived_versions(void **state)
{
    struct twins *t = twins_open(&collections_service, FILE_OF("team.memory"));

    (void)state;
    assert_int_equal(test_write(t, 0, "first", 0), 0);
    assert_int_equal(test_write(t, 0, "second", 0), 0);
    assert_int_equal(twins_execute(t, &t->stranger, test_report(1, 1)), MK_EREFUSED);
    assert_int_equal(twins_execute(t, &t->operator_, test_report(1, 1)), MK_EREFUSED);
    assert_int_equal(test_history(t).n, 2);
    assert_int_equal(twins_execute(t, &t->members[1], test_report(1, 3)), 0);
    assert_int_equal(test_history(t).n, 1); /* the current one stays */
    assert_true(twins_close(t));
}

/* Returns how many versions there are afterwards. */
static size_t test_under_majority(struct twins *t, unsigned who, struct mk_bytes command)
{
    const struct mk_write_command one = {
        .session = ++t->number, .number = 1, .end_ms = t->now_ms + 1000, .command = command};
    struct mk_logged entry = {mk_logged_Write, .u.write = {{&one, 1}}};

    t->plain->trust = t->restored->trust = (struct mk_trust){MK_TRUST_MAJORITY, 1};
    mk_write_sign(&entry.u.write, &t->members[who], &t->roster.deployment);
    twins_apply(t, &entry);
    return test_history(t).n;
}

static void test_a_version_goes_once_a_majority_has_archived_it(void **state)
{
    struct twins *t = twins_open(&collections_service, FILE_OF("team.memory"));

    (void)state;
    twins_advance(t, 1000);
    assert_int_equal(test_write(t, 0, "first", 0), 0);
    assert_int_equal(test_write(t, 0, "second", 0), 0);
    /* A report from before a version ended does not count. */
    assert_int_equal(twins_execute(t, &t->members[1], test_report(2, 1)), 0);
    assert_int_equal(test_write(t, 0, "third", 0), 0);
    for (int repeat = 0; repeat < 2; repeat++)
        assert_int_equal(test_under_majority(t, 0, test_report(1, 3)), 3);
    assert_int_equal(test_under_majority(t, 1, test_report(1, 1)), 2);
    /* Nor does one that its member has replaced. */
    assert_int_equal(test_under_majority(t, 0, test_report(1, 0)), 2);
    assert_int_equal(test_under_majority(t, 2, test_report(2, 2)), 2);
    assert_int_equal(test_under_majority(t, 0, test_report(2, 2)), 1);
    assert_true(twins_close(t));
}

static struct mk_bytes test_command(struct mk_bytes prefix, const struct mk_type *type,
                                    const void *value)
{
    struct mk_buf command = {0};

    mk_buf_put(&command, prefix.p, prefix.n);
    mk_encode(&command, type, value);
    return test_keep(&command);
}

static struct mk_bytes test_erase(uint64_t id, struct mk_authored_cuts cuts)
{
    return test_command(MK_AUTHORED_ERASE_PREFIX, &mk_authored_erase_type,
                        &(struct mk_authored_erase){{&id, 1}, cuts});
}

static int test_erase_as(struct twins *t, const struct mk_key *sender, uint64_t id)
{
    return twins_execute(t, sender, test_erase(id, (struct mk_authored_cuts){0}));
}

static struct mk_bytes test_admin(const struct mk_key *admin)
{
    return test_command(MK_AUTHORED_ADMINS_PREFIX, &mk_authored_admins_type,
                        &(struct mk_authored_admins){&admin->peer, 1});
}

static void test_an_author_erases_its_versions(void **state)
{
    struct twins *t = twins_open(&collections_service, FILE_OF("team.memory"));
    const struct mk_authored_cut cut = {2, 6}, beyond = {2, 60};
    struct mk_authored_versions h;

    (void)state;
    assert_int_equal(test_write(t, 0, "old secret", 0) | test_write(t, 0, "a secret!", 0), 0);
    assert_int_equal(test_erase_as(t, &t->members[1], 1), MK_EREFUSED);
    assert_int_equal(
        twins_execute(t, &t->members[0], test_erase(2, (struct mk_authored_cuts){&beyond, 1})),
        MK_EREFUSED);
    assert_int_equal(
        twins_execute(t, &t->members[0], test_erase(2, (struct mk_authored_cuts){&cut, 1})), 0);
    assert_int_equal(test_erase_as(t, &t->members[0], 1), 0);
    assert_int_equal(test_erase_as(t, &t->members[0], 1), MK_EREFUSED);
    h = test_history(t);
    assert_true(h.n == 3 && mk_str_is(mk_bytes_str(h.v[0].value), "a [erased]!"));
    assert_true(!mk_authored_is_erased(&h.v[0]) && mk_authored_is_erased(&h.v[1]) &&
                mk_authored_is_erased(&h.v[2]));
    assert_int_equal(test_erase_as(t, &t->members[0], 3), 0);
    assert_int_equal(mk_map_count(twins_surfaces(t), 0), 0);
    assert_true(twins_close(t));
}

static void test_an_admin_erases_few_versions_of_others_a_day(void **state)
{
    struct twins *t = twins_open(&collections_service, FILE_OF("team.memory"));
    const uint64_t next = MK_AUTHORED_ERASED_OF_OTHERS + 1;

    (void)state;
    for (uint64_t i = 0; i <= next; i++)
        assert_int_equal(test_write(t, 0, i % 2 == 0 ? "even" : "odd", 0), 0);
    assert_int_equal(twins_execute(t, &t->stranger, test_admin(&t->stranger)), MK_EREFUSED);
    assert_int_equal(test_erase_as(t, &t->stranger, 1), MK_EREFUSED);
    assert_int_equal(twins_execute(t, &t->members[1], test_admin(&t->stranger)), 0);
    for (uint64_t id = 1; id < next; id++)
        assert_int_equal(test_erase_as(t, &t->stranger, id), 0);
    twins_advance(t, MK_AUTHORED_KEEP_MS / 10); /* the committee had been idle */
    assert_int_equal(test_erase_as(t, &t->stranger, next), MK_EREFUSED);
    twins_advance(t, MK_AUTHORED_KEEP_MS / 90);
    assert_int_equal(test_erase_as(t, &t->stranger, next), 0);
    assert_true(twins_close(t));
}

static void test_a_majority_names_the_admins(void **state)
{
    struct twins *t = twins_open(&collections_service, FILE_OF("team.memory"));

    (void)state;
    twins_advance(t, 1000);
    assert_int_equal(test_write(t, 0, "first", 0), 0);
    for (unsigned voter = 1; voter <= 2; voter++) {
        test_under_majority(t, voter, test_admin(&t->members[1]));
        test_under_majority(t, 1, test_erase(1, (struct mk_authored_cuts){0}));
        assert_int_equal(mk_authored_is_erased(&test_history(t).v[0]), voter == 2);
    }
    assert_true(twins_close(t));
}

/* --- the quotas, without a machine, whose twin would copy megabytes after each write ---------- */

struct store {
    struct mk_authored versions;
    struct mk_surface surface;
    uint64_t writes;
};

/* 0 bytes delete the key. */
static bool test_put(struct store *s, uint8_t who, uint16_t key, size_t bytes)
{
    static uint64_t value[MK_VALUE_MAX / sizeof(uint64_t)];
    const struct mk_peer writer = {{who}};
    struct mk_trie before = {0};
    struct mk_fault fault;
    struct mk_stage st = {&s->surface, &fault};
    bool admitted;

    value[0] = ++s->writes;
    mk_trie_fork(&before, &s->surface.map);
    if (bytes > 0)
        mk_trie_set(&s->surface.map, MK_BYTES(&key, sizeof key), MK_BYTES(value, bytes));
    else
        mk_trie_remove(&s->surface.map, MK_BYTES(&key, sizeof key));
    admitted = mk_authored_admit(&s->versions, &before, &st, &writer) == 0;
    if (!admitted) {
        mk_trie_done(&s->surface.map);
        mk_trie_fork(&s->surface.map, &before);
    }
    mk_authored_record(&s->versions, &before, &s->surface.map, &writer);
    mk_trie_done(&before);
    return admitted;
}

static uint64_t test_sum(const struct mk_order *sums, uint8_t who)
{
    const struct mk_peer author = {{who}};
    uint64_t sum = 0;

    mk_order_find(sums, MK_BYTES(&author, sizeof author), &sum);
    return sum;
}

static void test_nobody_displaces_anothers_versions(void **state)
{
    struct store s = {.surface.spec = &spec};
    uint64_t kept[3] = {0};
    unsigned refused = 0;

    (void)state;
    for (uint32_t seed = 0; seed < 2000; seed++) {
        const struct mk_id dice = mk_hash(MK_BYTES(&seed, sizeof seed));
        const uint8_t who = dice.b[0] % MK_COUNT(kept);

        refused += !test_put(&s, who, dice.b[1], dice.b[2] < 30 ? 0 : (size_t)dice.b[2] * 500);
        kept[who] = test_sum(&s.versions.all_bytes, who);
        assert_true(kept[who] <= 2ull * MK_AUTHORED_QUOTA);
        assert_true(test_sum(&s.versions.current_bytes, who) <= MK_AUTHORED_QUOTA);
        assert_int_equal(s.versions.bytes, kept[0] + kept[1] + kept[2]);
        assert_int_equal(mk_order_count(&s.versions.current), s.surface.map.count);
    }
    assert_in_range(refused, 1, 1000);
    mk_authored_done(&s.versions);
    mk_trie_done(&s.surface.map);
}

static void test_many_keys_meet_the_total(void **state)
{
    struct store s = {.surface.spec = &spec};
    uint16_t key = 0;

    (void)state;
    while (key < 2000 && test_put(&s, (uint8_t)key, key, MK_VALUE_MAX))
        key++;
    assert_true(test_put(&s, 0, 0, MK_VALUE_MAX)); /* an author can still edit */
    assert_in_range(s.versions.bytes, MK_AUTHORED_TOTAL - 2 * MK_VALUE_MAX, MK_AUTHORED_TOTAL);
    assert_true(test_put(&s, 0, 0, 0) && test_put(&s, 1, key, MK_VALUE_MAX));
    mk_authored_done(&s.versions);
    mk_trie_done(&s.surface.map);
}

static void test_the_largest_writer_is_refused_first(void **state)
{
    struct store s = {.versions.shares_total = true, .surface.spec = &spec};
    uint16_t key = 0;

    (void)state;
    while (test_put(&s, 0, key, MK_VALUE_MAX))
        key++;
    assert_in_range(s.versions.bytes, MK_AUTHORED_TOTAL / 100 * 79, MK_AUTHORED_TOTAL / 100 * 81);
    while (test_put(&s, 1, key, MK_VALUE_MAX))
        key++;
    assert_true(test_put(&s, 2, key, MK_VALUE_MAX));
    assert_true(test_put(&s, 0, 0, MK_VALUE_MAX) && test_put(&s, 0, 0, 0));
    assert_true(s.versions.bytes <= MK_AUTHORED_TOTAL);
    mk_authored_done(&s.versions);
    mk_trie_done(&s.surface.map);
}

static void test_a_large_writer_keeps_its_history(void **state)
{
    struct store s = {.versions.shares_total = true, .surface.spec = &spec};
    const uint16_t n = 3 * MK_AUTHORED_QUOTA / MK_VALUE_MAX;

    (void)state;
    for (uint16_t key = 0; key < n; key++)
        assert_true(test_put(&s, 0, key, MK_VALUE_MAX));
    assert_true(test_put(&s, 0, 0, MK_VALUE_MAX));
    assert_int_equal(mk_order_count(&s.versions.by_end), 1);
    for (uint16_t key = 0; key < n; key++)
        assert_true(test_put(&s, 1, key, 0));
    assert_true(test_put(&s, 0, 0, 8));
    assert_int_equal(mk_order_count(&s.versions.by_end), n);
    mk_authored_done(&s.versions);
    mk_trie_done(&s.surface.map);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_older_notes_are_protected),
        cmocka_unit_test(test_other_collections_keep_their_rules),
        cmocka_unit_test(test_a_lease_destroys_nothing),
        cmocka_unit_test(test_nobody_displaces_anothers_versions),
        cmocka_unit_test(test_many_keys_meet_the_total),
        cmocka_unit_test(test_the_quota_ends_with_revision_3),
        cmocka_unit_test(test_only_a_member_reports_archived_versions),
        cmocka_unit_test(test_a_version_goes_once_a_majority_has_archived_it),
        cmocka_unit_test(test_an_author_erases_its_versions),
        cmocka_unit_test(test_an_admin_erases_few_versions_of_others_a_day),
        cmocka_unit_test(test_a_majority_names_the_admins),
        cmocka_unit_test(test_the_largest_writer_is_refused_first),
        cmocka_unit_test(test_a_large_writer_keeps_its_history),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);

    mk_arena_done(&arena);
    return failed;
}
