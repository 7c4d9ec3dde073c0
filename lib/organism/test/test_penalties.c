/* test_penalties.c - inputs that are skipped get a bounded share of the time (penalties.h).
 *
 * One state that decides alone runs the real machine. A rule that halts stands for one that does
 * not finish, and each skip costs SKIP_MS of machine time. */
#include "unit.h"

#include "base/protocol.h"
#include "organism/machine.h"
#include "organism/script.h"
#include "state/readings.h"
#include "state/runs.h"

#include <mosaik/refusal.h>

#include <stdio.h>
#include <string.h>

#define SKIP_MS 15000u
#define BURST 7u
#define COMMANDS 12u
#define BAD 1000000u /* arguments from here on do not finish */
#define HOUR_MS (60 * COA_MINUTE_MS)

#define NUMBER(F, S) F(S, mk_u64, n)
COA_STRUCT(number, "Number", NUMBER)

static struct world {
    const struct coa_service *service;
    struct organism_machine *machine;
    struct mk_state *state;
    struct mk_key member;
    uint64_t sessions, runs, skips, good_timers;
    struct mk_fault fault;
} w;

static int penalties_act(struct coa_context *c, const void *input)
{
    w.runs++;
    if (((const struct number *)input)->n < BAD)
        return 0;
    w.skips++;
    return coa_halt(c, "it does not finish");
}

/* Sets n timers, which are good and bad in turn. */
static int penalties_schedule(struct coa_context *c, const void *input)
{
    for (unsigned i = 0; i < ((const struct number *)input)->n; i++) {
        char name[16];

        (void)snprintf(name, sizeof name, "%c%u", i % 2 == 0 ? 'b' : 'g', i);
        coa_set_timer(c, mk_str_of(name), c->time_ms + i);
    }
    return 0;
}

static int penalties_timer(struct coa_context *c, const void *name)
{
    const bool is_good = ((const struct mk_str *)name)->p[0] == 'g';

    w.good_timers += is_good;
    return penalties_act(c, &(struct number){is_good ? 0 : BAD});
}

#define ACT(name) {name, &number_type, NULL, penalties_act}
static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_MAP, "map", &mk_u64_type, &mk_u64_type}};
static const struct coa_handler commands[COMMANDS + 1] = {
    ACT("A"),
    ACT("B"),
    ACT("C"),
    ACT("D"),
    ACT("E"),
    ACT("F"),
    ACT("G"),
    ACT("H"),
    ACT("I"),
    ACT("J"),
    ACT("K"),
    ACT("L"),
    {"Schedule", &number_type, NULL, penalties_schedule}};
static const struct coa_organism organism = {.type = "penalties",
                                             .revision = 1,
                                             COA_SURFACES(surfaces),
                                             COA_COMMANDS(commands),
                                             .timer = penalties_timer};

static struct mk_applied penalties_apply(struct mk_logged e)
{
    struct mk_buf entry = {0};
    struct mk_applied applied;

    mk_buf_put_u8(&entry, 0);
    mk_encode(&entry, &mk_logged_type, &e);
    mk_state_apply(w.state, mk_state_index(w.state) + 1, mk_buf_bytes(&entry), &applied);
    mk_buf_done(&entry);
    return applied;
}

static uint64_t penalties_now(void)
{
    return mk_state_time_ms(w.state);
}

static void penalties_wait(uint64_t ms)
{
    penalties_apply((struct mk_logged){
        mk_logged_Advance, .u.advance = mk_reading_sign(w.state, &w.member, penalties_now() + ms)});
}

static int penalties_open(void **state)
{
    static const uint8_t seed[32] = {1};
    static const uint64_t raft_id = 1;
    const struct mk_id id = {{7}};
    const struct mk_roster roster = {.deployment = id, .epoch = 1, .peers = {&w.member.peer, 1}};

    (void)state;
    w = (struct world){0};
    mk_key_from_seed(&w.member, seed);
    assert_int_equal(coa_organism_define(&w.service, &organism, &w.fault), 0);
    w.machine = organism_machine_new(organism_of(w.service), NULL);
    w.state = mk_state_new(&(struct mk_state_options){
        .deployment = id, .stable_id = id, .roster = &roster, .machine = &w.machine->base});
    mk_state_stand_alone(w.state);
    penalties_apply((struct mk_logged){
        mk_logged_Genesis,
        .u.genesis = {.deployment = id, .roster = roster, .raft_ids = {&raft_id, 1}}});
    for (unsigned level = 2; level <= MK_PROTOCOL_NEWEST; level++)
        penalties_apply((struct mk_logged){mk_logged_Level, .u.level = {(uint16_t)level}});
    penalties_wait(COA_TEST_START_MS);
    return 0;
}

static int penalties_close(void **state)
{
    (void)state;
    mk_state_free(w.state);
    coa_organism_undefine(w.service);
    return 0;
}

static struct mk_peer penalties_key(uint64_t n)
{
    struct mk_peer peer = {{1}};

    memcpy(peer.b + 1, &n, sizeof n);
    return peer;
}

static struct mk_peer penalties_fresh(void)
{
    return penalties_key(BAD + w.sessions);
}

/* The rule of the refusal, or "" after a success. */
static const char *penalties_send(struct mk_peer sender, unsigned command, uint64_t n)
{
    struct mk_buf bytes = {0};
    struct mk_arena arena = {0};
    const struct mk_outcome *o;

    mk_put_varint(&bytes, command);
    mk_put_varint(&bytes, n);
    o = mk_decode_in(
        &arena, &mk_outcome_type,
        penalties_apply((struct mk_logged){mk_logged_Execute, .u.execute = {sender, ++w.sessions, 1,
                                                                            mk_buf_bytes(&bytes)}})
            .outcome);
    mk_fault(&w.fault, 0, "%.*s", (int)o->rule.n, o->rule.p);
    mk_buf_done(&bytes);
    mk_arena_done(&arena);
    if (mk_fault_is(&w.fault, "paused"))
        return "paused";
    return mk_fault_is(&w.fault, "failed") ? "failed" : w.fault.text;
}

static uint64_t penalties_told_ms(void)
{
    const char *text = strstr(w.fault.text, "try again in ");
    struct mk_str rest;
    uint64_t seconds = 0;

    assert_non_null(text);
    rest = mk_str_of(text + strlen("try again in "));
    assert_int_equal(mk_str_u64(&seconds, mk_str_cut(&rest, ' '), UINT32_MAX), 0);
    return 1000 * seconds;
}

static size_t penalties_saved(void)
{
    struct mk_buf out = {0};
    size_t n;

    organism_penalties_save(&w.machine->penalties, &out);
    n = out.n;
    mk_buf_done(&out);
    return n;
}

static void test_one_mistake_costs_only_its_own_arguments(void **state)
{
    (void)state;
    assert_string_equal(penalties_send(penalties_key(1), 0, 1), "");
    assert_int_equal(penalties_saved(), 0);
    assert_string_equal(penalties_send(penalties_key(2), 0, BAD), "failed");
    assert_string_equal(penalties_send(penalties_key(2), 0, BAD), "paused");
    assert_int_equal(penalties_told_ms(), 10 * COA_MINUTE_MS);
    assert_string_equal(penalties_send(penalties_fresh(), 0, BAD), "paused");
    assert_int_equal(penalties_told_ms(), 2 * COA_MINUTE_MS);
    assert_int_equal(w.skips, 1);
    assert_string_equal(penalties_send(penalties_fresh(), 0, 2), "");
    assert_string_equal(penalties_send(penalties_key(2), 0, 2), "");
    /* Nobody can bar a regular from arguments, or from a command that has none. */
    assert_string_equal(penalties_send(penalties_key(1), 0, BAD), "failed");
    penalties_wait(10 * COA_MINUTE_MS);
    assert_int_equal(penalties_saved(), 0);
}

static void test_a_batch_of_one_sender_pauses_only_that_sender(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 100; i++)
        assert_string_equal(penalties_send(penalties_key(1), 0, BAD + i),
                            i < 2 ? "failed" : "paused");
    assert_string_equal(penalties_send(penalties_fresh(), 0, 1), "");
    assert_string_equal(penalties_send(penalties_key(1), 1, 1), "");
    assert_string_equal(penalties_send(penalties_key(1), 0, 1), "paused");
    penalties_wait(penalties_told_ms() - 1000);
    assert_string_equal(penalties_send(penalties_key(1), 0, 1), "paused");
    penalties_wait(1000);
    assert_string_equal(penalties_send(penalties_key(1), 0, 1), "");
}

static void test_a_batch_of_fresh_keys_pauses_one_command_for_strangers(void **state)
{
    (void)state;
    assert_string_equal(penalties_send(penalties_key(1), 1, 1), "");
    assert_string_not_equal(penalties_send(penalties_key(2), COMMANDS + 1, 1), "");
    for (unsigned i = 0; i < 100; i++)
        assert_string_equal(penalties_send(penalties_fresh(), 0, BAD + i),
                            i < 2 ? "failed" : "paused");
    assert_int_equal(penalties_told_ms(), ORGANISM_PRICE_MS);
    assert_string_equal(penalties_send(penalties_key(1), 0, 1), "");
    assert_string_equal(penalties_send(w.member.peer, 0, 1), "");
    assert_string_equal(penalties_send(penalties_key(2), 0, 1), "paused");
    /* A success during the trouble makes no regular. */
    assert_string_equal(penalties_send(penalties_key(3), 1, 1), "");
    assert_string_equal(penalties_send(penalties_fresh(), 2, BAD), "failed");
    assert_string_equal(penalties_send(penalties_key(3), 0, 1), "paused");
    penalties_apply((struct mk_logged){mk_logged_Revise, .u.revise = {MK_STR("penalties"), 1}});
    assert_string_equal(penalties_send(penalties_fresh(), 0, 1), "");
}

static void test_bad_timers_between_good_ones_are_paced_and_none_is_lost(void **state)
{
    const uint64_t began_ms = penalties_now();

    (void)state;
    assert_string_equal(penalties_send(penalties_key(1), COMMANDS, 40), "");
    while (w.good_timers < 20) {
        penalties_wait(SKIP_MS);
        assert_true(w.skips <= BURST + (penalties_now() - began_ms) / ORGANISM_PRICE_MS);
        assert_true(penalties_now() < began_ms + HOUR_MS);
        assert_string_equal(penalties_send(penalties_fresh(), 0, 1), "");
    }
}

static void penalties_restore(void)
{
    const struct mk_id hash = mk_state_hash(w.state);
    struct mk_buf image = {0};
    struct mk_id after;

    mk_state_snapshot(w.state, &image);
    organism_penalties_clear(&w.machine->penalties);
    assert_int_equal(mk_state_restore(w.state, mk_buf_bytes(&image), &w.fault), 0);
    after = mk_state_hash(w.state);
    assert_true(mk_id_eq(&hash, &after));
    mk_buf_done(&image);
}

/* The attacker has fresh keys, mixes in good commands to look harmless, and with `insiders` also
 * has a member's key and keys that have succeeded before. Returns the hash of the final state. */
static struct mk_id penalties_attack(uint64_t seed, bool insiders, bool restores)
{
    const uint64_t classes = insiders ? 3 : 1, n_commands = 1 + seed % COMMANDS;
    uint64_t random = seed, skipped_ms[512], n = 0;
    struct mk_id hash;

    penalties_open(NULL);
    for (uint64_t key = 0; key <= 30; key++)
        assert_string_equal(penalties_send(penalties_key(key), 0, 1), "");
    while (penalties_now() < COA_TEST_START_MS + HOUR_MS) {
        const uint64_t before = w.skips;

        for (uint64_t left = organism_random(&random, 12); left > 0; left--) {
            const uint64_t who = insiders ? organism_random(&random, 40) : 31;
            const struct mk_peer sender = who == 0    ? w.member.peer
                                          : who <= 30 ? penalties_key(who)
                                                      : penalties_fresh();
            const unsigned command = (unsigned)organism_random(&random, n_commands);
            const bool is_good = organism_random(&random, 4) < seed % 3;

            if (penalties_send(sender, command, is_good ? 1 : BAD + w.sessions)[0] == 'p')
                assert_true(penalties_told_ms() <= 4 * ORGANISM_PRICE_MS);
        }
        for (; n < w.skips; n++)
            skipped_ms[n] = penalties_now();
        if (!insiders)
            assert_string_equal(penalties_send(penalties_key(0), 0, 1), "");
        assert_true(w.machine->penalties.n < ORGANISM_OFFENCES_MAX);
        if (restores && w.skips > before)
            penalties_restore();
        penalties_wait((w.skips - before) * SKIP_MS + 1000 + organism_random(&random, 60000));
    }
    assert_true(n >= 10);
    for (uint64_t i = 0; i < n; i++) {
        for (uint64_t k = i; k < n; k++)
            assert_true(k - i + 1 <=
                        classes * (BURST + (skipped_ms[k] - skipped_ms[i]) / ORGANISM_PRICE_MS));
    }
    hash = mk_state_hash(w.state);
    penalties_wait(3 * ORGANISM_PRICE_MS);
    assert_string_equal(penalties_send(penalties_fresh(), 0, 1), "");
    penalties_wait(HOUR_MS / 2);
    assert_int_equal(penalties_saved(), 0);
    penalties_close(NULL);
    return hash;
}

static void test_no_attack_exceeds_the_bound_and_snapshots_change_nothing(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 48; seed += unit_stride()) {
        const struct mk_id plain = penalties_attack(seed, seed > 24, false);
        const struct mk_id restored = penalties_attack(seed, seed > 24, true);

        assert_true(mk_id_eq(&plain, &restored));
    }
}

static void test_a_damaged_snapshot_is_refused_or_usable(void **state)
{
    struct organism_penalties *p = &w.machine->penalties;
    struct mk_buf saved = {0};

    (void)state;
    for (uint64_t key = 0; key < 3; key++)
        penalties_send(penalties_key(key), 0, 1);
    for (unsigned i = 0; i < 3; i++)
        penalties_send(penalties_fresh(), i, BAD);
    organism_penalties_save(p, &saved);
    for (size_t i = 0; i < 8 * saved.n; i++) {
        struct mk_reader flipped = {saved.p, saved.n}, cut = {saved.p, 1 + i / 8};

        saved.p[i / 8] ^= (uint8_t)(1u << i % 8);
        organism_penalties_load(p, &flipped);
        if (!flipped.failed)
            assert_string_not_equal(penalties_send(penalties_fresh(), 4, BAD), "");
        saved.p[i / 8] ^= (uint8_t)(1u << i % 8);
        organism_penalties_load(p, &cut);
        assert_int_equal(cut.failed, 1 + i / 8 < saved.n);
    }
    mk_buf_done(&saved);
}

#define WITH_STATE(test) cmocka_unit_test_setup_teardown(test, penalties_open, penalties_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_STATE(test_one_mistake_costs_only_its_own_arguments),
        WITH_STATE(test_a_batch_of_one_sender_pauses_only_that_sender),
        WITH_STATE(test_a_batch_of_fresh_keys_pauses_one_command_for_strangers),
        WITH_STATE(test_bad_timers_between_good_ones_are_paced_and_none_is_lost),
        cmocka_unit_test(test_no_attack_exceeds_the_bound_and_snapshots_change_nothing),
        WITH_STATE(test_a_damaged_snapshot_is_refused_or_usable),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
