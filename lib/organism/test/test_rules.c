/* test_rules.c - what a rule can do (coalition/organism.h), on one replica. */
#include "unit.h"

#include "organism/script.h"

#include <mosaik/refusal.h>

#define KEYS 40u

#define NUMBER(F, S) F(S, mk_u64, n)
COA_STRUCT(number, "Number", NUMBER)

enum { MAP, EVENTS, LATER };
static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_MAP, "map", &mk_u64_type, &mk_u64_type},
    {MK_SURFACE_STREAM, "events", NULL, &mk_text_type},
    {MK_SURFACE_MAP, "later", &mk_blob_type, &mk_blob_type, .since = 1}};

static uint64_t model[KEYS]; /* 0: absent */

static void rules_expect_map(struct coa_context *c, const uint64_t *expected)
{
    struct mk_id cursor = {{0}}, before = cursor;
    uint64_t key, value, n = 0;

    for (key = 0; key < KEYS; key++) {
        value = 0;
        n += coa_get(c, MAP, &key, &value);
        assert_int_equal(value, expected[key]);
    }
    assert_int_equal(coa_count(c, MAP), n);
    for (; coa_next(c, MAP, &cursor, &key, &value); n--, before = cursor) {
        assert_int_equal(value, expected[key]);
        assert_true(memcmp(cursor.b, before.b, sizeof cursor.b) > 0);
    }
    assert_int_equal(n, 0);
}

/* Makes random changes, and keeps them if its input is odd. */
static int rules_shuffle(struct coa_context *c, const void *input)
{
    const struct number *seed = input;
    uint64_t state = seed->n, changed[KEYS];

    memcpy(changed, model, sizeof model);
    for (uint64_t left = organism_random(&state, 60); left > 0; left--) {
        const uint64_t key = organism_random(&state, KEYS);

        changed[key] = organism_random(&state, 3);
        if (changed[key] == 0)
            coa_delete(c, MAP, &key);
        else
            coa_set(c, MAP, &key, &changed[key]);
        if (organism_random(&state, 5) == 0)
            rules_expect_map(c, changed);
    }
    if (seed->n % 2 == 0)
        return coa_refuse(c, "even: no");
    memcpy(model, changed, sizeof model);
    return 0;
}

/* Changes a stream and a timer, and stores a value of n bytes. */
static int rules_store(struct coa_context *c, const void *input)
{
    static const uint8_t zeros[MK_VALUE_MAX];

    coa_append(c, EVENTS, &MK_STR("stored"));
    coa_set_timer(c, MK_STR("again"), 0);
    coa_set(c, LATER, &MK_BYTES("k", 1), &MK_BYTES(zeros, ((const struct number *)input)->n));
    return 0;
}

static int rules_who(struct coa_context *c, const void *input)
{
    (void)input;
    return coa_answer(c, &(uint64_t){c->from_member + 2u * c->from_operator});
}

static int rules_schedule(struct coa_context *c, const void *input)
{
    (void)input;
    coa_set_timer(c, MK_STR("moved"), c->time_ms + 1);
    coa_set_timer(c, MK_STR("canceled"), c->time_ms + 2);
    coa_set_timer(c, MK_STR("first"), c->time_ms + 255);
    coa_set_timer(c, MK_STR("moved"), c->time_ms + 256);
    coa_set_timer(c, MK_STR("canceled"), COA_NEVER);
    return 0;
}

static int rules_event(struct coa_context *c, const void *name)
{
    coa_append(c, EVENTS, name);
    if (mk_str_is(*(const struct mk_str *)name, "again"))
        coa_set_timer(c, MK_STR("again"), 0);
    return 0;
}

static int rules_enter(struct coa_context *c, const void *input)
{
    (void)input;
    return rules_event(c, c->revision == 0 ? &MK_STR("start") : &MK_STR("upgrade"));
}

static int rules_copy(struct coa_context *c, const void *value)
{
    assert_int_equal(c->source->b[0], 7);
    coa_set(c, MAP, c->source_key, value);
    return 0;
}

enum { SHUFFLE, STORE, SCHEDULE, WHO };
static const struct coa_handler handlers[] = {{"Shuffle", &number_type, NULL, rules_shuffle},
                                              {"Store", &number_type, NULL, rules_store},
                                              {"Schedule", NULL, NULL, rules_schedule},
                                              {"Who", NULL, &mk_u64_type, rules_who, .since = 1}};
static const struct coa_observed sources[] = {
    {"other", {MK_SURFACE_MAP, "map", &mk_u64_type, &mk_u64_type}, rules_copy}};
static const struct coa_organism organism = {.type = "rules",
                                             .revision = 1,
                                             COA_SURFACES(surfaces),
                                             COA_COMMANDS(handlers),
                                             COA_QUERIES(handlers),
                                             COA_SOURCES(sources),
                                             .start = rules_enter,
                                             .upgrade = rules_enter,
                                             .timer = rules_event};

static struct mk_fault fault;

static struct coa_test *rules_open(const struct coa_organism *o, uint16_t revision)
{
    struct coa_test *t = NULL;

    assert_int_equal(coa_test_open(&t, o, NULL, revision, &fault), 0);
    return t;
}

static int rules_send(struct coa_test *t, unsigned command, uint64_t n)
{
    return coa_test_execute(t, NULL, "alice", command, &(struct number){n}, &fault);
}

static void rules_expect_events(struct coa_test *t, uint64_t after_ms, const char *expected)
{
    struct mk_buf all = {0};
    struct mk_str item;

    assert_int_equal(coa_test_advance(t, after_ms, &fault), 0);
    for (uint64_t i = 1; coa_test_item(t, EVENTS, i, &item); i++)
        mk_buf_printf(&all, "%s%.*s", i > 1 ? " " : "", (int)item.n, item.p);
    assert_string_equal(mk_buf_text(&all), expected);
    mk_buf_done(&all);
}

static void test_reads_see_writes_and_a_refusal_drops_them(void **state)
{
    struct coa_test *t = rules_open(&organism, 0);

    (void)state;
    for (uint64_t seed = 0; seed < 400; seed++) {
        assert_int_equal(rules_send(t, SHUFFLE, seed), seed % 2 == 0 ? MK_EREFUSED : 0);
        rules_expect_map(coa_test_state(t), model);
    }
    coa_test_close(t);
}

static void test_mistakes_and_limits_change_nothing(void **state)
{
    struct coa_test *t = rules_open(&organism, 0);

    (void)state;
    assert_int_equal(rules_send(t, STORE, 1), MK_EINVALID);
    assert_non_null(strstr(fault.text, "later is used at revision 0"));
    assert_int_equal(coa_test_upgrade(t, &fault), 0);
    assert_int_equal(rules_send(t, STORE, MK_VALUE_MAX), MK_EREFUSED);
    assert_true(mk_fault_is(&fault, "size"));
    assert_int_equal(coa_test_query(t, NULL, STORE, &(struct number){1}, &fault), MK_EINVALID);
    rules_expect_events(t, 1000, "start upgrade");
    assert_int_equal(rules_send(t, STORE, MK_VALUE_MAX - 3), 0);
    rules_expect_events(t, 1000, "start upgrade stored again");
    coa_test_close(t);
}

static void test_timers_fire_once_and_in_order(void **state)
{
    struct coa_test *t = rules_open(&organism, 0);

    (void)state;
    assert_int_equal(rules_send(t, SCHEDULE, 0), 0);
    rules_expect_events(t, 254, "start");
    rules_expect_events(t, 2, "start first moved");
    rules_expect_events(t, 1000, "start first moved");
    coa_test_close(t);
}

static int rules_event_with_bug(struct coa_context *c, const void *name)
{
    if (c->revision > 0)
        return rules_event(c, name);
    return mk_str_is(*(const struct mk_str *)name, "first") ? coa_fail(c, "a bug")
                                                            : coa_refuse(c, "no");
}

static void test_a_timer_runs_again_after_a_failure_but_not_a_refusal(void **state)
{
    struct coa_organism buggy = organism;
    struct coa_test *t;

    (void)state;
    buggy.timer = rules_event_with_bug;
    t = rules_open(&buggy, 0);
    assert_int_equal(rules_send(t, SCHEDULE, 0), 0);
    assert_int_equal(coa_test_advance(t, 1000, &fault), MK_EINVALID);
    assert_int_equal(coa_test_upgrade(t, &fault), 0);
    rules_expect_events(t, COA_MINUTE_MS - 1, "start upgrade");
    rules_expect_events(t, 1, "start upgrade first");
    rules_expect_events(t, COA_DAY_MS, "start upgrade first");
    coa_test_close(t);
}

static unsigned rules_halts;

static int rules_halt_unless_other(struct coa_context *c, const void *name)
{
    if (mk_str_is(*(const struct mk_str *)name, "moved")) {
        coa_append(c, EVENTS, name);
        return 0;
    }
    rules_halts++;
    return coa_halt(c, "it does not finish");
}

static void rules_restore_from_snapshot(struct mk_machine *m)
{
    struct mk_buf saved = {0};

    m->ops->snapshot(m, &saved);
    assert_int_equal(m->ops->restore(m, mk_buf_bytes(&saved), NULL), 0);
    mk_buf_done(&saved);
}

static void test_a_skipped_timer_backs_off_across_snapshots(void **state)
{
    static const unsigned minutes[] = {1, 4, 16, 64, 256, 256};
    struct coa_organism halting = organism;
    struct coa_test *t;

    (void)state;
    halting.timer = rules_halt_unless_other;
    t = rules_open(&halting, 0);
    t->machine->in_test = false;
    assert_int_equal(rules_send(t, SCHEDULE, 0), 0);
    rules_expect_events(t, 1000, "start");
    rules_expect_events(t, 1, "start moved");
    for (unsigned i = 0; i < MK_COUNT(minutes); i++) {
        rules_restore_from_snapshot(&t->machine->base);
        rules_expect_events(t, minutes[i] * (uint64_t)COA_MINUTE_MS - 1 - (i == 0), "start moved");
        assert_int_equal(rules_halts, i + 1);
        rules_expect_events(t, 1, "start moved");
        assert_int_equal(rules_halts, i + 2);
    }
    /* After two skips in a row, the others wait for a minute. */
    assert_int_equal(rules_send(t, SCHEDULE, 0), 0);
    organism_timers_set(&t->machine->timers, mk_str_bytes(MK_STR("first")), COA_NEVER);
    rules_restore_from_snapshot(&t->machine->base);
    rules_expect_events(t, COA_MINUTE_MS - 1, "start moved");
    rules_expect_events(t, 1, "start moved moved");
    coa_test_close(t);
}

static void test_a_new_build_behaves_like_the_old_one_until_the_upgrade(void **state)
{
    struct coa_organism first = organism;
    const struct mk_peer sender = coa_test_peer("alice");
    struct coa_test *t[2];
    struct mk_fault refusals[2];
    struct mk_id hashes[2];
    struct mk_buf who = {0};
    struct mk_bytes answer;
    uint64_t flags = 9;

    (void)state;
    first.revision = 0;
    first.n_specs = LATER;
    first.n_commands = first.n_queries = WHO;
    mk_put_varint(&who, ORGANISM_TAG_COMPOSITE + WHO);
    for (unsigned i = 0; i < 2; i++) {
        t[i] = rules_open(i == 0 ? &first : &organism, 0);
        assert_int_equal(
            mk_solo_execute(t[i]->solo, &answer, &sender, mk_buf_bytes(&who), &refusals[i]),
            MK_EREFUSED);
        hashes[i] = coa_test_hash(t[i]);
    }
    assert_string_equal(refusals[0].text, refusals[1].text);
    assert_true(mk_id_eq(&hashes[0], &hashes[1]));
    assert_int_equal(t[0]->organism->ops.version, t[1]->organism->ops.version);
    first.n_commands--;
    assert_int_not_equal(organism_machine_ops(&first).version, t[1]->organism->ops.version);
    assert_int_equal(coa_test_upgrade(t[1], &fault), 0);
    for (unsigned i = 0; i < 3; i++) {
        static const char *const senders[] = {"alice", "member", "operator"};

        assert_int_equal(coa_test_execute(t[1], &flags, senders[i], WHO, NULL, &fault), 0);
        assert_int_equal(flags, i);
    }
    mk_buf_done(&who);
    coa_test_close(t[0]);
    coa_test_close(t[1]);
}

static int rules_caller(struct coa_context *c, const void *input)
{
    (void)input;
    return coa_answer(c, coa_caller(c));
}

static int rules_query_caller(struct coa_context *c, const void *input)
{
    assert_null(c->sender); /* by this, released rules tell a query from a command */
    assert_false(c->from_member || c->from_operator);
    return rules_caller(c, input);
}

static void test_commands_and_queries_know_their_caller(void **state)
{
    const struct coa_handler commands[] = {{"Caller", NULL, &mk_peer_type, rules_caller}};
    const struct coa_handler queries[] = {{"Caller", NULL, &mk_peer_type, rules_query_caller}};
    struct coa_organism o = {"caller", .revision = 1, COA_SURFACES(surfaces),
                             COA_COMMANDS(commands), COA_QUERIES(queries)};
    const struct mk_peer alice = coa_test_peer("alice"), member = coa_test_peer("member");
    struct coa_test *t = rules_open(&o, 0);
    struct mk_bytes answer;
    struct mk_peer caller;

    (void)state;
    assert_int_equal(coa_test_execute(t, &caller, "alice", 0, NULL, &fault), 0);
    assert_true(mk_peer_eq(&caller, &alice));
    assert_int_equal(coa_test_query_as(t, &caller, "member", 0, NULL, &fault), 0);
    assert_true(mk_peer_eq(&caller, &member));
    assert_int_equal(
        organism_test_call(t, &answer, ORGANISM_QUERY, 0, NULL, MK_BYTES(NULL, 0), &fault),
        MK_EREFUSED);
    assert_true(mk_fault_is(&fault, "caller"));
    coa_test_close(t);
    o.start = rules_caller;
    assert_int_equal(coa_test_open(&t, &o, NULL, 0, &fault), MK_EINVALID);
    assert_non_null(strstr(fault.text, "only a command or a query has a caller"));
}

static void test_start_comes_before_commands_and_upgrades(void **state)
{
    struct coa_test *started = rules_open(&organism, 0);
    struct coa_test *t = organism_test_new(started->organism, NULL);

    (void)state;
    assert_int_equal(coa_test_upgrade(t, &fault), 0);
    assert_int_equal(rules_send(t, STORE, 1), MK_EREFUSED);
    rules_expect_events(t, COA_TEST_START_MS, "start upgrade");
    coa_test_close(t);
    coa_test_close(started);
}

static int rules_fail(struct coa_context *c, const void *input)
{
    (void)input;
    return coa_fail(c, "a bug");
}

static void test_a_failed_upgrade_leaves_the_old_revision(void **state)
{
    struct coa_organism broken = organism;
    struct coa_test *t;

    (void)state;
    broken.upgrade = rules_fail;
    t = rules_open(&broken, 0);
    assert_int_equal(coa_test_upgrade(t, &fault), MK_EINVALID);
    assert_string_equal(fault.text, "the rule upgrade failed: a bug");
    assert_int_equal(coa_test_state(t)->revision, 0);
    broken.upgrade = organism.upgrade;
    assert_int_equal(coa_test_upgrade(t, &fault), 0);
    rules_expect_events(t, 1000, "start upgrade");
    coa_test_close(t);
}

static void test_nothing_runs_after_a_failed_upgrade_of_a_new_committee(void **state)
{
    struct coa_organism broken = organism;
    const struct coa_service *service;
    struct coa_test *t;

    (void)state;
    broken.upgrade = rules_fail;
    assert_int_equal(coa_organism_define(&service, &broken, &fault), 0);
    t = organism_test_new(organism_of(service), NULL);
    t->owned = service;
    t->machine->in_test = false;
    assert_int_equal(coa_test_upgrade(t, &fault), 0);
    assert_int_equal(coa_test_advance(t, COA_TEST_START_MS, &fault), MK_EINVALID);
    assert_int_equal(rules_send(t, STORE, 1), MK_EREFUSED);
    assert_true(mk_fault_is(&fault, "halted"));
    coa_test_close(t);
}

static void test_clients_cannot_send_reserved_commands(void **state)
{
    struct coa_test *t = rules_open(&organism, 0);
    const struct mk_peer sender = coa_test_peer("alice");
    const struct mk_id member = {{7}};
    uint64_t key = 300, value = 0;
    struct mk_bytes answer;

    (void)state;
    assert_int_equal(coa_test_observe(t, 0, &member, &key, &(uint64_t){5}, &fault), 0);
    assert_true(coa_get(coa_test_state(t), MAP, &key, &value));
    assert_int_equal(value, 5);
    t->machine->in_test = false;
    assert_int_equal(coa_test_observe(t, 0, &member, &key, &value, &fault), MK_EREFUSED);
    for (uint64_t tag = ORGANISM_TAG_POLL; tag <= ORGANISM_TAG_REPORT; tag++) {
        const struct mk_bytes command = mk_encode_in(&t->reading.arena, &mk_u64_type, &tag);

        assert_int_equal(mk_solo_execute(t->solo, &answer, &sender, command, &fault), MK_EREFUSED);
    }
    coa_test_close(t);
}

static void test_damaged_snapshots_are_refused_or_load(void **state)
{
    struct coa_test *t = rules_open(&organism, 0);
    struct mk_machine *m = &t->machine->base;
    struct mk_buf saved = {0};

    (void)state;
    assert_int_equal(rules_send(t, SCHEDULE, 0), 0);
    m->ops->snapshot(m, &saved);
    for (size_t i = 0; i < saved.n; i++) {
        assert_int_equal(m->ops->restore(m, MK_BYTES(saved.p, i), NULL), MK_EMALFORMED);
        for (unsigned change = 0; change < 256; change++) {
            saved.p[i]++;
            (void)m->ops->restore(m, mk_buf_bytes(&saved), NULL);
        }
    }
    rules_expect_events(t, 256, "start first moved");
    mk_buf_done(&saved);
    coa_test_close(t);
}

static void test_wrong_definitions_are_explained(void **state)
{
    const struct coa_handler twice[] = {handlers[0], handlers[0]};
    const struct coa_handler unordered[] = {handlers[WHO], handlers[0]};
    const struct coa_organism wrong[] = {
        {"two words", "type is a letter", 1, COA_SURFACES(surfaces)},
        {"x", "1 to 32 maps"},
        {"x", "raise the revision", 0, COA_SURFACES(surfaces)},
        {"x", "defined twice", 1, COA_SURFACES(surfaces), COA_COMMANDS(twice)},
        {"x", "must come later", 1, COA_SURFACES(surfaces), COA_QUERIES(unordered)}};
    const struct coa_service *service;

    (void)state;
    for (size_t i = 0; i < MK_COUNT(wrong); i++) {
        assert_int_equal(coa_organism_define(&service, &wrong[i], &fault), MK_EINVALID);
        assert_non_null(strstr(fault.text, wrong[i].about));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reads_see_writes_and_a_refusal_drops_them),
        cmocka_unit_test(test_mistakes_and_limits_change_nothing),
        cmocka_unit_test(test_timers_fire_once_and_in_order),
        cmocka_unit_test(test_a_timer_runs_again_after_a_failure_but_not_a_refusal),
        cmocka_unit_test(test_a_skipped_timer_backs_off_across_snapshots),
        cmocka_unit_test(test_a_new_build_behaves_like_the_old_one_until_the_upgrade),
        cmocka_unit_test(test_commands_and_queries_know_their_caller),
        cmocka_unit_test(test_start_comes_before_commands_and_upgrades),
        cmocka_unit_test(test_a_failed_upgrade_leaves_the_old_revision),
        cmocka_unit_test(test_nothing_runs_after_a_failed_upgrade_of_a_new_committee),
        cmocka_unit_test(test_clients_cannot_send_reserved_commands),
        cmocka_unit_test(test_damaged_snapshots_are_refused_or_load),
        cmocka_unit_test(test_wrong_definitions_are_explained),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
