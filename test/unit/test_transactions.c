/* The edges of transactions and leases: earlier builds, limits, clocks. The ordinary course is in
 * test_transactions_model.c. */
#include "log_bed.h"
#include "unit.h"

#include "collections/leases.h"
#include "collections/request.h"

#include <internal/outcome.h>
#include <mosaik/cap.h>

#define T0 1700000000000ull
#define HOUR 3600000ull
#define TEXT(s) MK_BYTES(s, sizeof(s) - 1)
#define MAP (&log_bed_specs[BED_MAP])

static struct log_bed bed;
static uint8_t large[MK_VALUE_MAX];

static int bed_up(void **state)
{
    (void)state;
    log_bed_open(&bed, 3, NULL);
    return 0;
}

static int bed_down(void **state)
{
    (void)state;
    log_bed_close(&bed);
    return 0;
}

static void put(struct mk_bytes key, struct mk_bytes value)
{
    struct mk_op op = {.tag = mk_op_Extend, .u.extend = {{&(struct mk_op_entry){key, value}, 1}}};

    assert_int_equal(log_bed_write(&bed, BED_MAP, &op), 0);
}

static uint64_t version_of(struct mk_bytes key)
{
    struct mk_txn *t = mk_txn_new();

    mk_txn_get(t, MK_TXN_THEN, MAP, key, false);
    assert_int_equal(log_bed_commit(&bed, t), 0);
    return bed.result.steps.v->version;
}

static uint64_t grant(uint32_t ttl_ms)
{
    assert_int_equal(log_bed_lease(&bed, 0, mk_request_Grant, ttl_ms), 0);
    return bed.leases.v->info.id;
}

static bool alive(uint64_t lease)
{
    return log_bed_lease(&bed, 1, mk_request_TimeToLive, lease) == 0;
}

static void assert_refused(struct mk_txn *t, const char *words)
{
    struct mk_id before = mk_surfaces_hash(mk_state_surfaces(bed.s)), after;

    assert_int_equal(log_bed_commit(&bed, t), MK_EREFUSED);
    assert_non_null(strstr(mk_arena_str(&bed.arena, bed.outcome.rule).p, words));
    after = mk_surfaces_hash(mk_state_surfaces(bed.s));
    assert_true(mk_id_eq(&before, &after));
}

/* --- earlier builds --------------------------------------------------------------------------- */

/* The machine of protocol 2, for writes to the map. The refusal is that build's, word for word. */
static int earlier_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    struct mk_collection_command c;
    struct mk_buf answer = {0};
    struct mk_written written;

    (void)m;
    if (mk_decode(&c, &mk_collection_command_type, command, &bed.arena, NULL) != 0)
        return mk_refuse(
            a, "not a write to a collection: offset 1, field surface: a name must not be empty");
    assert_int_equal(mk_collection_apply(a, BED_MAP, &c.op, &written, NULL), 0);
    mk_encode(&answer, &mk_written_type, &written);
    mk_answer(a, mk_buf_bytes(&answer));
    mk_buf_done(&answer);
    return 0;
}

static void earlier_free(struct mk_machine *m)
{
    (void)m;
}

static void test_below_protocol_3_it_is_the_earlier_machine(void **state)
{
    static const struct mk_machine_ops ops = {.name = "bed",
                                              .version = 1,
                                              .surfaces = log_bed_specs,
                                              .n_surfaces = BED_SURFACES,
                                              .apply = earlier_apply,
                                              .free = earlier_free};
    static struct mk_machine earlier = {&ops};
    struct mk_id ours, theirs = mk_machine_signature(&ops);

    (void)state;
    log_bed_open(&bed, 2, &earlier);
    ours = mk_machine_signature(mk_state_machine(bed.s)->ops);
    assert_true(mk_id_eq(&ours, &theirs));
    put(TEXT("a"), TEXT("1"));
    assert_int_equal(log_bed_lease(&bed, 0, mk_request_Grant, 5000), MK_EREFUSED);
    assert_int_equal(log_bed_commit(&bed, mk_txn_new()), MK_EREFUSED);
    log_bed_advance(&bed, 0, T0);
    log_bed_advance(&bed, 1, T0);
    put(TEXT("a"), TEXT("2"));
}

/* One member has the keys from its log, its twin from snapshots without versions. */
static void test_keys_from_before_the_upgrade_get_one_version(void **state)
{
    (void)state;
    log_bed_open(&bed, 2, NULL);
    put(TEXT("a"), TEXT("1"));
    put(TEXT("b"), TEXT("1"));
    put(TEXT("c"), TEXT("1"));
    log_bed_level(&bed, 3);
    put(TEXT("b"), TEXT("2"));
    put(TEXT("c"), TEXT("1"));
    assert_int_equal(version_of(TEXT("a")), 3);
    assert_int_equal(version_of(TEXT("b")), 4);
    assert_int_equal(version_of(TEXT("c")), 3);
}

/* --- limits ----------------------------------------------------------------------------------- */

static void test_a_commit_too_large_undoes_the_other_surfaces(void **state)
{
    struct mk_bytes items[] = {MK_BYTES(large, sizeof large), MK_BYTES(large, sizeof large - 1)};
    struct mk_op push = {.tag = mk_op_PushBack};
    struct mk_txn *t = mk_txn_new();

    (void)state;
    put(TEXT("a"), TEXT("1"));
    for (unsigned i = 0; i < 2; i++) {
        push.u.push_back.items = (struct mk_op_values){&items[i], 1};
        assert_int_equal(log_bed_write(&bed, BED_VEC, &push), 0);
    }
    mk_txn_write(t, MK_TXN_THEN, MAP, &(struct mk_op){.tag = mk_op_Clear}, 0);
    mk_txn_put(t, MK_TXN_THEN, MAP, TEXT("a"), TEXT("2"), 0);
    mk_txn_write(t, MK_TXN_THEN, &log_bed_specs[BED_VEC],
                 &(struct mk_op){.tag = mk_op_Swap, .u.swap = {0, 1}}, 0);
    mk_txn_write(t, MK_TXN_THEN, &log_bed_specs[BED_VEC], &push, 0);
    assert_refused(t, "vec: it changes more bytes than one commit takes");
    assert_int_equal(version_of(TEXT("a")), 1);
}

static void test_mistakes_are_named(void **state)
{
    struct mk_surface_spec other = *MAP;
    struct mk_txn *t;

    (void)state;
    put(TEXT("a"), MK_BYTES(large, MK_ANSWER_MAX));
    mk_txn_get(t = mk_txn_new(), MK_TXN_THEN, MAP, TEXT("a"), true);
    mk_txn_remove(t, MK_TXN_THEN, MAP, TEXT("a"));
    assert_refused(t, "reads over 64 KiB");
    mk_txn_get(t = mk_txn_new(), MK_TXN_ELSE, &log_bed_specs[BED_VEC], TEXT("a"), true);
    assert_refused(t, "vec: it has no keys");
    mk_txn_if_absent(t = mk_txn_new(), MAP, MK_BYTES(large, MK_KEY_MAX + 1));
    assert_refused(t, "the key is over the limit");
    other.value = &mk_text_type;
    mk_txn_if_absent(t = mk_txn_new(), &other, TEXT("a"));
    assert_refused(t, "has other types");
    mk_txn_put(t = mk_txn_new(), MK_TXN_THEN, &log_bed_specs[BED_VEC], TEXT("a"), TEXT("1"), 0);
    assert_int_equal(log_bed_commit(&bed, t), MK_EINVALID);
    t = mk_txn_new();
    for (unsigned i = 0; i <= MK_TXN_MAX; i++)
        mk_txn_if_absent(t, MAP, TEXT("a"));
    assert_int_equal(log_bed_commit(&bed, t), MK_ELIMIT);
    assert_int_equal(log_bed_lease(&bed, 0, mk_request_Grant, MK_LEASE_TTL_MIN_MS - 1),
                     MK_EREFUSED);
    assert_int_equal(log_bed_lease(&bed, 0, mk_request_Grant, MK_LEASE_TTL_MAX_MS + 1),
                     MK_EREFUSED);
}

static void all_log(uint64_t unix_ms)
{
    for (unsigned i = 0; i < 3; i++)
        log_bed_advance(&bed, i, unix_ms);
}

static void test_full_leases_end_in_one_commit_each(void **state)
{
    uint8_t key[1024 - MK_LEASE_KEY_COST] = {0};
    uint64_t leases[] = {grant(1000), grant(1000)};
    struct mk_txn *t;

    (void)state;
    for (key[0] = 0; key[0] < 4; key[0]++) {
        t = mk_txn_new();
        for (key[1] = 0; key[1] < MK_TXN_MAX; key[1]++)
            mk_txn_put(t, MK_TXN_THEN, MAP, MK_BYTES(key, sizeof key), TEXT("1"),
                       leases[key[0] % 2]);
        assert_int_equal(log_bed_commit(&bed, t), 0);
    }
    mk_txn_put(t = mk_txn_new(), MK_TXN_THEN, MAP, TEXT(""), TEXT("1"), leases[0]);
    assert_refused(t, "would be over 256 KiB");
    all_log(T0);
    all_log(T0 + 1000);
    assert_int_equal(mk_map_count(mk_state_surfaces(bed.s), BED_MAP), 0);
    assert_int_equal(mk_surface_index(mk_state_surfaces(bed.s), BED_MAP), 4 + 2);
    assert_int_equal(mk_state_waits_for(bed.s), UINT64_MAX);
}

/* --- clocks ----------------------------------------------------------------------------------- */

static void test_a_ttl_does_not_start_at_an_old_reading(void **state)
{
    uint64_t lease;

    (void)state;
    for (unsigned i = 0; i < 3; i++)
        log_bed_advance(&bed, i, T0 + i);
    lease = grant(60000);
    log_bed_advance(&bed, 0, T0 + HOUR);
    assert_int_equal(mk_state_time_ms(bed.s), T0 + 2);
    log_bed_advance(&bed, 1, T0 + HOUR);
    assert_true(alive(lease));
    assert_int_equal(bed.leases.v->deadline_ms, T0 + HOUR + 60000);
    assert_int_equal(mk_state_waits_for(bed.s), T0 + HOUR + 60000 - MK_LEASE_GRACE_MS);
}

static void test_one_wrong_clock_moves_no_deadline(void **state)
{
    uint64_t lease = grant(2000);

    (void)state;
    for (uint64_t ms = 0; ms <= 2000; ms += 1000) {
        log_bed_advance(&bed, 2, T0 + HOUR + ms);
        assert_true(alive(lease));
        log_bed_advance(&bed, 0, T0 + ms);
        log_bed_advance(&bed, 1, T0 + ms);
    }
    assert_false(alive(lease));
}

static void test_an_outage_gives_grace_once(void **state)
{
    uint64_t running = grant(2000), renewed = grant(2000);

    (void)state;
    all_log(T0);
    assert_int_equal(log_bed_lease(&bed, 0, mk_request_KeepAlive, renewed), 0);
    for (uint64_t ms = 0; ms <= MK_LEASE_GRACE_MS; ms += 1000) {
        assert_true(alive(running) && alive(renewed));
        all_log(T0 + HOUR + ms);
    }
    assert_false(alive(running) || alive(renewed));
}

/* --- shares ----------------------------------------------------------------------------------- */

enum { CARELESS, OTHER, OPERATOR };

/* The twin would go through a snapshot of thousands of leases after each entry. */
static struct mk_state *twin_set_aside(void)
{
    struct mk_state *twin = bed.twin;

    bed.twin = NULL;
    return twin;
}

static void twin_catch_up(struct mk_state *twin)
{
    struct mk_buf snapshot = {0};

    mk_state_snapshot(bed.s, &snapshot);
    assert_int_equal(mk_state_restore(twin, mk_buf_bytes(&snapshot), NULL), 0);
    mk_buf_done(&snapshot);
    bed.twin = twin;
}

static void assert_rule(const char *start)
{
    if (!mk_str_starts(bed.outcome.rule, start))
        fail_msg("%.*s", (int)bed.outcome.rule.n, bed.outcome.rule.p);
}

static unsigned grant_until_refused(unsigned sender)
{
    unsigned n = 0;

    while (log_bed_lease(&bed, sender, mk_request_Grant, 1000) == 0)
        n++;
    return n;
}

static void test_one_key_leaves_leases_to_the_others(void **state)
{
    struct mk_state *twin = twin_set_aside();
    const uint64_t first = grant(1000);

    (void)state;
    assert_int_equal(grant_until_refused(CARELESS), MK_LEASES_MAX - 1);
    assert_int_equal(grant_until_refused(OPERATOR), 0);
    assert_rule("the component has 65536 leases; revoke some");
    log_bed_revise(&bed);
    assert_int_equal(grant_until_refused(CARELESS), 0);
    assert_rule("full: this key has its share, 65536 of 81920 leases");
    assert_int_equal(log_bed_lease(&bed, OPERATOR, mk_request_Revoke, first), 0);
    assert_int_equal(grant_until_refused(CARELESS), 1);
    assert_int_equal(grant_until_refused(OTHER), 13108);
    assert_int_equal(grant_until_refused(OPERATOR), 81920 + 5120 - 65536 - 13108);
    twin_catch_up(twin);
    assert_int_equal(grant_until_refused(OTHER), 0);
}

/* Puts 128 KiB of fresh keys under a new lease. */
static int lease_keys(unsigned sender)
{
    uint8_t key[1024 - MK_LEASE_KEY_COST] = {0};
    struct mk_txn *t = mk_txn_new();
    uint64_t lease;

    assert_int_equal(log_bed_lease(&bed, sender, mk_request_Grant, 1000), 0);
    lease = bed.leases.v->info.id;
    memcpy(key + 1, &lease, sizeof lease);
    for (key[0] = 0; key[0] < MK_TXN_MAX; key[0]++)
        mk_txn_put(t, MK_TXN_THEN, MAP, MK_BYTES(key, sizeof key), TEXT("1"), lease);
    mk_buf_clear(&bed.command);
    assert_int_equal(mk_txn_command_put(&bed.command, t, NULL), 0);
    mk_txn_free(t);
    return log_bed_execute(&bed, sender, mk_buf_bytes(&bed.command));
}

static unsigned lease_kib_until_refused(unsigned sender)
{
    unsigned kib = 0;

    while (lease_keys(sender) == 0)
        kib += 128;
    return kib;
}

static void assert_holders(struct mk_state *s)
{
    static const struct {
        unsigned sender, kib;
    } largest_first[] = {{CARELESS, 16384}, {OTHER, 3328}, {OPERATOR, 2048}};
    struct mk_caps caps = {.n = 0};
    struct mk_holders holders;

    mk_machine_caps(mk_state_machine(s), mk_state_surfaces(s), &caps);
    assert_int_equal(mk_cap_holders(&caps.v[0]).n, 0); /* of the leases, which are few */
    holders = mk_cap_holders(&caps.v[1]);
    mk_holders_put(&holders, &(struct mk_peer){{1}}, 1);
    assert_int_equal(holders.n, MK_HOLDERS_MAX);
    for (unsigned i = 0; i < holders.n; i++) {
        assert_true(mk_peer_eq(&holders.v[i].key, &bed.peers[largest_first[i].sender]));
        assert_int_equal(holders.v[i].held >> 10, largest_first[i].kib);
    }
}

static void test_one_key_leaves_leased_bytes_to_the_others(void **state)
{
    struct mk_state *twin = twin_set_aside();

    (void)state;
    assert_int_equal(lease_kib_until_refused(CARELESS), MK_LEASES_BYTES_MAX >> 10);
    assert_int_equal(lease_kib_until_refused(OPERATOR), 0);
    assert_rule("the keys under all leases would be over 16 MiB");
    log_bed_revise(&bed);
    assert_int_equal(lease_kib_until_refused(CARELESS), 0);
    assert_rule("full: this key has its share");
    assert_int_equal(lease_kib_until_refused(OTHER), 3328);
    assert_int_equal(lease_kib_until_refused(OPERATOR), 20480 + 1280 - 16384 - 3328);
    twin_catch_up(twin);
    assert_holders(twin);
    assert_int_equal(version_of(TEXT("a")), 0); /* what takes no room goes on */
    bed.twin = NULL;
    all_log(T0);
    all_log(T0 + 1000);
    assert_int_equal(lease_keys(CARELESS), 0);
    bed.twin = twin;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_below_protocol_3_it_is_the_earlier_machine, bed_down),
        cmocka_unit_test_teardown(test_keys_from_before_the_upgrade_get_one_version, bed_down),
#define ON_BED(test) cmocka_unit_test_setup_teardown(test, bed_up, bed_down)
        ON_BED(test_a_commit_too_large_undoes_the_other_surfaces),
        ON_BED(test_mistakes_are_named),
        ON_BED(test_full_leases_end_in_one_commit_each),
        ON_BED(test_a_ttl_does_not_start_at_an_old_reading),
        ON_BED(test_one_wrong_clock_moves_no_deadline),
        ON_BED(test_an_outage_gives_grace_once),
        ON_BED(test_one_key_leaves_leases_to_the_others),
        ON_BED(test_one_key_leaves_leased_bytes_to_the_others),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
