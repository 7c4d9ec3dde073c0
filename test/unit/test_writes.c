/* Write and Admit entries, as the state of a committee of four applies them (spec/trust.md). */
#include "base/planted.h"
#include "state/admissions.h"
#include "state/cancellations.h"
#include "state/writes.h"

#include <internal/levels.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define MEMBERS 4u
#define WRITERS 3u
#define T0 UINT64_C(1700000000000)
#define MINUTE UINT64_C(60000)

static struct {
    struct mk_key members[MEMBERS], writers[WRITERS];
    struct mk_peer peers[MEMBERS];
    struct mk_roster roster;
    struct mk_state *s;
    struct mk_applied a;
    uint64_t last_index; /* that the machine was given */
    unsigned runs[256];  /* of each command, which is one byte */
} bed;

static int count_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    (void)m;
    assert_true(mk_apply_index(a) > bed.last_index);
    bed.last_index = mk_apply_index(a);
    bed.runs[command.p[0]]++;
    mk_answer(a, command);
    return 0;
}

static void count_free(struct mk_machine *m)
{
    mk_free(m);
}

static struct mk_state *state_new(void)
{
    static const struct mk_machine_ops ops = {
        .name = "count", .apply = count_apply, .free = count_free};
    struct mk_machine *m = mk_alloc(sizeof *m);

    m->ops = &ops;
    return mk_state_new(&(struct mk_state_options){
        .roster = &bed.roster, .trust = {MK_TRUST_MAJORITY, 1}, .machine = m});
}

static void apply(const struct mk_logged *e)
{
    struct mk_buf b = {0};

    mk_buf_put_u8(&b, 0);
    mk_encode(&b, &mk_logged_type, e);
    mk_state_apply(bed.s, mk_state_index(bed.s) + 1, mk_buf_bytes(&b), &bed.a);
    mk_buf_done(&b);
}

static void advance(uint64_t unix_ms)
{
    struct mk_buf m = {0};

    mk_buf_put_str(&m, "mosaik.time.v1");
    mk_buf_put(&m, bed.roster.deployment.b, sizeof bed.roster.deployment.b);
    mk_buf_put_u64le(&m, unix_ms);
    for (unsigned i = 0; i < MEMBERS - 1; i++) {
        struct mk_logged e = {mk_logged_Advance, .u.advance = {bed.peers[i], unix_ms}};

        mk_sign(&bed.members[i], mk_buf_bytes(&m), &e.u.advance.signature);
        apply(&e);
    }
    mk_buf_done(&m);
    assert_int_equal(mk_state_time_ms(bed.s), unix_ms);
}

static struct mk_admit_share share(const struct mk_key *by, const struct mk_peer *writer,
                                   uint64_t until_ms)
{
    return mk_admit_sign(by, &bed.roster.deployment, writer, until_ms);
}

static int share_cmp(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_admit_share *)a)->member,
                       &((const struct mk_admit_share *)b)->member);
}

static uint64_t admit(const struct mk_peer *writer, struct mk_admit_share *v, size_t n)
{
    qsort(v, n, sizeof *v, share_cmp);
    apply(&(struct mk_logged){mk_logged_Admit, .u.admit = {*writer, {v, n}}});
    return mk_state_admitted_ms(bed.s, writer);
}

static void admit_anybody(void)
{
    struct mk_admit_share v[] = {share(&bed.members[0], &mk_anybody, UINT64_MAX),
                                 share(&bed.members[1], &mk_anybody, UINT64_MAX)};

    admit(&mk_anybody, v, 2);
}

static int status_of(const struct mk_applied *command)
{
    struct mk_reader in = {command->outcome.p, command->outcome.n, false};

    return -(int)mk_read_varint(&in);
}

static int write_all(const struct mk_key *key, const struct mk_write_command *v, size_t n)
{
    struct mk_logged e = {mk_logged_Write, .u.write = {{v, n}}};

    mk_write_sign(&e.u.write, key, &bed.roster.deployment);
    apply(&e);
    return status_of(&bed.a.commands[n - 1]);
}

static int write_one(const struct mk_key *key, uint64_t session, uint64_t end_ms, uint8_t command)
{
    return write_all(key, &(struct mk_write_command){session, 1, end_ms, MK_BYTES(&command, 1)}, 1);
}

static void through_snapshot(void)
{
    struct mk_id before = mk_state_hash(bed.s), after;
    struct mk_buf bytes = {0};

    mk_state_snapshot(bed.s, &bytes);
    mk_state_free(bed.s);
    bed.s = state_new();
    assert_int_equal(mk_state_restore(bed.s, mk_buf_bytes(&bytes), NULL), 0);
    mk_buf_done(&bytes);
    after = mk_state_hash(bed.s);
    assert_true(mk_id_eq(&before, &after));
}

static int key_cmp(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static int bed_open(void **state)
{
    static const uint64_t ids[MEMBERS] = {1, 2, 3, 4};

    (void)state;
    memset(&bed, 0, sizeof bed);
    for (uint8_t i = 0; i < MEMBERS + WRITERS; i++)
        mk_key_from_seed(i < MEMBERS ? &bed.members[i] : &bed.writers[i - MEMBERS],
                         (uint8_t[32]){i, 1});
    qsort(bed.members, MEMBERS, sizeof bed.members[0], key_cmp);
    for (unsigned i = 0; i < MEMBERS; i++)
        bed.peers[i] = bed.members[i].peer;
    bed.roster = (struct mk_roster){.epoch = 1, .peers = {bed.peers, MEMBERS}};
    bed.s = state_new();
    apply(&(struct mk_logged){mk_logged_Genesis,
                              .u.genesis = {.roster = bed.roster, .raft_ids = {ids, MEMBERS}}});
    advance(T0);
    return 0;
}

static int bed_close(void **state)
{
    (void)state;
    mk_plant(MK_PLANTED_NONE);
    mk_state_free(bed.s);
    return 0;
}

static void test_the_signature_covers_every_field(void **state)
{
    (void)state;
    admit_anybody();
    for (unsigned field = 0; field <= 8; field++) {
        struct mk_write_command v[2] = {{1, 1, T0 + MINUTE, MK_BYTES("a", 1)},
                                        {2, 1, T0 + MINUTE, MK_BYTES("b", 1)}};
        struct mk_logged e = {mk_logged_Write, .u.write = {{v, 2}}};

        mk_write_sign(&e.u.write, &bed.writers[0],
                      field == 0 ? &MK_UNIVERSE : &bed.roster.deployment);
        v[1].session += field == 1;
        v[1].number += field == 2;
        v[1].end_ms += field == 3;
        v[1].command = MK_BYTES(field == 4 ? "c" : "b", 1);
        e.u.write.commands.n -= field == 5;
        e.u.write.barrier = field == 6;
        e.u.write.sender = bed.writers[field == 7].peer;
        apply(&e);
        assert_int_equal(bed.a.refused, field < 8);
        assert_int_equal(bed.a.commands[0].receipt, field == 8);
        assert_int_equal(bed.runs['a'], field == 8);
    }
}

/* The first leader can replace entry 2, which nobody knows to be committed yet. */
static void test_nothing_runs_before_the_founding(void **state)
{
    const struct mk_write_command c = {1, 1, MINUTE, MK_BYTES("a", 1)};
    struct mk_logged e = {mk_logged_Write, .u.write = {{&c, 1}}};

    (void)state;
    mk_state_free(bed.s);
    bed.s = state_new();
    mk_write_sign(&e.u.write, &bed.members[0], &bed.roster.deployment);
    apply(&e);
    assert_int_equal(bed.runs['a'], 0);
}

static void test_an_admission_takes_two_members(void **state)
{
    const struct mk_peer *w = &bed.writers[0].peer;
    const struct mk_admit_share liar = share(&bed.members[0], w, UINT64_MAX);

    (void)state;
    assert_int_equal(admit(w, (struct mk_admit_share[]){liar}, 1), 0);
    assert_int_equal(
        admit(w, (struct mk_admit_share[]){liar, share(&bed.writers[1], w, T0 + MINUTE)}, 2), 0);
    assert_int_equal(admit(w,
                           (struct mk_admit_share[]){
                               liar, share(&bed.members[1], &bed.writers[1].peer, T0 + MINUTE)},
                           2),
                     0);
    assert_int_equal(admit(w, (struct mk_admit_share[]){liar, liar}, 2), 0);
    assert_int_equal(write_one(&bed.writers[0], 1, T0 + 5 * MINUTE, 'a'), MK_EREFUSED);
    assert_int_equal(bed.a.commands[0].receipt, 0);
    assert_int_equal(write_one(&bed.members[3], 1, T0 + 5 * MINUTE, 'm'), 0);
    for (unsigned again = 0; again < 2; again++) {
        struct mk_admit_share v[] = {liar, share(&bed.members[1], w, T0 + MINUTE),
                                     share(&bed.members[2], w, T0 + 1)};

        assert_int_equal(admit(w, v, 3), again ? 0 : T0 + MINUTE);
        through_snapshot();
        assert_int_equal(mk_state_waits_for(bed.s), again ? UINT64_MAX : T0 + MINUTE);
        assert_int_equal(write_one(&bed.writers[0], 1 + again, T0 + 5 * MINUTE, 'a'),
                         again ? MK_EREFUSED : 0);
        assert_int_equal(write_one(&bed.writers[1], 1, T0 + 5 * MINUTE, 'b'), MK_EREFUSED);
        advance(T0 + MINUTE + again);
    }
}

static void test_a_command_has_an_end(void **state)
{
    const struct mk_key *w = &bed.writers[0];

    (void)state;
    admit_anybody();
    assert_int_equal(write_one(w, 1, T0 + MK_WRITE_AHEAD_MS + 1, 'a'), MK_EREFUSED);
    assert_int_equal(write_one(w, 1, T0, 'a'), MK_ETIMEDOUT);
    assert_int_equal(bed.a.commands[0].receipt, 1);
    assert_int_equal(write_one(w, 1, T0 + MK_WRITE_AHEAD_MS, 'a'), 0);
    assert_int_equal(write_one(w, 1, T0 + MK_WRITE_AHEAD_MS, 'b'), MK_EREFUSED);
    assert_int_equal(bed.a.commands[0].receipt, 0);
    advance(T0 + 20 * MINUTE);
    assert_int_equal(write_one(w, 1, T0 + MK_WRITE_AHEAD_MS, 'a'), 0);
    assert_int_equal(bed.a.commands[0].receipt, 3);
    advance(T0 + 200 * MINUTE);
    through_snapshot();
    assert_int_equal(write_one(w, 1, T0 + MK_WRITE_AHEAD_MS, 'a'), MK_EUNKNOWN);
    assert_int_equal(bed.runs['a'], 1);
    if (!mk_plant(MK_PLANTED_ENDLESS_WRITE))
        return;
    assert_int_equal(write_one(w, 1, T0 + MK_WRITE_AHEAD_MS, 'a'), 0);
    assert_int_equal(bed.runs['a'], 2);
}

/* New sessions of that key, until one is refused or the table would be full. */
static unsigned flood(const struct mk_key *key, uint64_t first, uint64_t end_ms)
{
    struct mk_write_command v[MK_WRITE_COMMANDS_MAX];
    unsigned before = bed.runs['f'];
    int rv = 0;

    while (rv == 0 && bed.runs['f'] - before < MK_SESSIONS_MAX) {
        for (size_t i = 0; i < MK_COUNT(v); i++)
            v[i] = (struct mk_write_command){first++, 1, end_ms, MK_BYTES("f", 1)};
        rv = write_all(key, v, MK_COUNT(v));
    }
    assert_true(rv == 0 || rv == MK_EFULL);
    return bed.runs['f'] - before;
}

static void test_a_flood_forgets_no_session_before_its_end(void **state)
{
    const struct mk_key *victim = &bed.writers[0];

    (void)state;
    admit_anybody();
    assert_int_equal(write_one(victim, 1, T0 + MINUTE, 'a'), 0);
    assert_in_range(flood(&bed.writers[1], 1, T0 + MINUTE), MK_SESSIONS_MAX / 4 * 3,
                    MK_SESSIONS_MAX / 5 * 4);
    assert_int_equal(write_one(victim, 1, T0 + MINUTE, 'a'), 0);
    assert_int_equal(bed.runs['a'], 1);
    assert_int_equal(write_one(&bed.writers[2], 1, T0 + MINUTE, 'b'), 0);
    advance(T0 + MINUTE);
    assert_int_equal(write_one(&bed.writers[1], 0, T0 + 2 * MINUTE, 'c'), 0);
    assert_int_equal(write_one(victim, 1, T0 + MINUTE, 'a'), MK_EUNKNOWN);
    if (!mk_plant(MK_PLANTED_EARLY_EVICTION))
        return;
    assert_int_equal(write_one(victim, 2, T0 + 2 * MINUTE, 'd'), 0);
    flood(&bed.writers[1], MK_SESSIONS_MAX, T0 + 2 * MINUTE);
    assert_int_equal(write_one(victim, 2, T0 + 2 * MINUTE, 'd'), 0);
    assert_int_equal(bed.runs['d'], 2);
}

/* Whatever was ever signed is logged in any order, again and again, while time jumps. */
static void test_no_command_runs_twice(void **state)
{
    struct mk_write_command made[MK_COUNT(bed.runs)];
    uint8_t bytes[MK_COUNT(bed.runs)];
    bool ended[MK_COUNT(bed.runs)] = {false};
    unsigned seed = 33, n = 0, ran = 0;

    (void)state;
    admit_anybody();
    while (n < MK_COUNT(made)) {
        uint64_t now = mk_state_time_ms(bed.s);
        unsigned r = (unsigned)rand_r(&seed), pick[4];
        struct mk_write_command v[MK_COUNT(pick)];

        bytes[n] = (uint8_t)n;
        made[n] = (struct mk_write_command){r % 16, n, now + r % 13 * MINUTE, {&bytes[n], 1}};
        n++;
        for (size_t i = 0; i < MK_COUNT(v); i++, r /= 11) {
            pick[i] = n - 1 - r % (i == 0 ? n : mk_min(n, 4u));
            v[i] = made[pick[i]];
        }
        write_all(&bed.writers[0], v, MK_COUNT(v));
        for (size_t i = 0; i < MK_COUNT(v); i++)
            ended[pick[i]] |= status_of(&bed.a.commands[i]) == MK_ETIMEDOUT;
        if (n % 3 == 0)
            advance(now + (n % 30 == 0 ? 70 : 2) * MINUTE);
        if (n % 7 == 0)
            through_snapshot();
    }
    for (size_t i = 0; i < MK_COUNT(made); i++) {
        assert_in_range(bed.runs[i], 0, ended[i] ? 0 : 1);
        ran += bed.runs[i];
    }
    assert_true(ran > MK_COUNT(made) / 4);
}

static int cancel(const struct mk_key *key, uint64_t session, uint64_t end_ms)
{
    const struct mk_write_command c = {session, 1, end_ms,
                                       MK_BYTES(MK_CANCEL_COMMAND, strlen(MK_CANCEL_COMMAND))};
    struct mk_logged e = {mk_logged_Write, .u.write = {{&c, 1}, /* barrier= */ true}};

    mk_write_sign(&e.u.write, key, &bed.roster.deployment);
    apply(&e);
    return status_of(&bed.a.commands[0]);
}

static void test_a_cancellation_succeeds_only_if_the_command_never_runs(void **state)
{
    const struct mk_key *w = &bed.writers[0];
    const uint64_t end_ms = T0 + MK_WRITE_AHEAD_MS;

    (void)state;
    assert_int_equal(cancel(w, 1, end_ms), MK_EREFUSED);
    for (uint16_t level = mk_state_level(bed.s) + 1; level <= MK_PROTOCOL_CANCEL; level++)
        apply(&(struct mk_logged){mk_logged_Level, .u.level = {level}});
    assert_int_equal(cancel(w, 1, end_ms + 1), MK_EREFUSED);
    assert_int_equal(cancel(w, 1, end_ms), 0);
    assert_int_equal(cancel(&bed.writers[1], 2, end_ms), 0);
    through_snapshot();
    admit_anybody();
    assert_int_equal(write_one(w, 1, end_ms, 'a'), MK_EREFUSED);
    assert_int_equal(write_one(w, 2, end_ms, 'b'), 0);
    assert_int_equal(cancel(w, 2, end_ms), MK_EUNKNOWN);

    for (uint64_t session = 3; session <= MK_CANCELLATIONS_MAX; session++)
        assert_int_equal(cancel(&bed.writers[1], session, end_ms), 0);
    assert_int_equal(cancel(w, 3, end_ms), MK_EUNKNOWN);
    assert_int_equal(write_one(w, 1, end_ms, 'a'), MK_EREFUSED);
    assert_int_equal(write_one(w, 4, end_ms, 'c'), 0);

    advance(T0 + 20 * MINUTE);
    assert_int_equal(cancel(w, 3, end_ms), 0);
    advance(T0 + 200 * MINUTE);
    assert_int_equal(cancel(w, 2, end_ms), MK_EUNKNOWN);
    assert_int_equal(bed.runs['a'], 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_the_signature_covers_every_field, bed_open, bed_close),
        cmocka_unit_test_setup_teardown(test_nothing_runs_before_the_founding, bed_open, bed_close),
        cmocka_unit_test_setup_teardown(test_an_admission_takes_two_members, bed_open, bed_close),
        cmocka_unit_test_setup_teardown(test_a_command_has_an_end, bed_open, bed_close),
        cmocka_unit_test_setup_teardown(test_a_flood_forgets_no_session_before_its_end, bed_open,
                                        bed_close),
        cmocka_unit_test_setup_teardown(test_no_command_runs_twice, bed_open, bed_close),
        cmocka_unit_test_setup_teardown(test_a_cancellation_succeeds_only_if_the_command_never_runs,
                                        bed_open, bed_close),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
