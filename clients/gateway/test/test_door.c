/* test_door.c - the rules that need no network: pages, mandates, consent, the agent's machine. */
#include "unit.h"

#include "agent/agent.h"
#include "gateway/directory/purse.h"
#include "gateway/protocols/rpc.h"
#include "twins.h"

#include <string.h>

static unsigned test_draw(uint64_t *seed, unsigned below)
{
    struct mk_id hash = mk_hash(MK_BYTES(seed, sizeof *seed));

    memcpy(seed, hash.b, sizeof *seed);
    return (unsigned)(*seed % below);
}

static void test_pages_are_bounded(void **state)
{
    static const char *const pieces[] = {"a", "\"", "\u202e", "\U000e0041", "\U0001f468", "\n"};
    uint64_t seed = 1;

    (void)state;
    for (unsigned round = 0; round < 40; round++) {
        json_t *items = json_array(), *page, *shown, *text;

        for (unsigned n = 1 + test_draw(&seed, 12); n > 0; n--) {
            const char *piece = pieces[test_draw(&seed, sizeof pieces / sizeof pieces[0])];
            struct mk_buf words = {0};

            for (unsigned i = test_draw(&seed, 2500); i > 0; i--)
                mk_buf_put_str(&words, piece);
            json_array_append_new(
                items, json_pack("{s:s,s:o}", "ref", "r", "untrusted", web_json_string(&words)));
        }
        page = door_page(items, 10);
        shown = json_object_get(page, "items");
        text = door_mcp_text(shown);
        assert_in_range(json_array_size(shown), 1, 10);
        assert_true(json_string_length(text) <= DOOR_PAGE_BYTES + strlen("[]"));
        assert_null(strstr(json_string_value(text), "\u202e"));
        assert_int_equal(json_is_true(json_object_get(page, "more")),
                         json_array_size(shown) < json_array_size(items));
        json_decref(text);
        json_decref(page);
        json_decref(items);
    }
}

/* A long list has no long string, so it is paged as its JSON text. */
static void test_verify_pages_any_value(void **state)
{
    json_t *list = json_array(), *items = json_pack("[{s:o}]", "untrusted", list), *restored;
    struct door_layout layout = {.whole = true};
    struct mk_buf text = {0};

    (void)state;
    for (int i = 0; i < 9000; i++)
        json_array_append_new(list, json_integer(i));
    do {
        json_t *page = door_page_in(items, 1, &layout);
        json_t *item = json_array_get(json_object_get(page, "items"), 0);
        const char *shown = web_get_text(item, "untrusted");

        assert_true(door_size(item) <= DOOR_PAGE_BYTES);
        mk_buf_put(&text, shown, strcspn(shown, " "));
        layout.offset = web_get_number(item, "next_offset");
        json_decref(page);
    } while (layout.offset > 0);
    restored = door_parse(mk_buf_bytes(&text));
    assert_true(json_equal(restored, list));
    json_decref(restored);
    json_decref(items);
    mk_buf_done(&text);
}

/* JSON that is written with single quotes. */
static json_t *test_json(const char *text)
{
    struct mk_buf b = {0};
    json_t *v;

    for (; *text != '\0'; text++)
        mk_buf_put_u8(&b, *text == '\'' ? '"' : (uint8_t)*text);
    v = door_parse(mk_buf_bytes(&b));
    mk_buf_done(&b);
    return v;
}

static void test_arguments_are_read_as_meant(void **state)
{
    static const char tool[] =
        "{'inputSchema': {'required': ['text'], 'properties': {'text': {'type': 'string'},"
        "'key': {'type': 'string'}, 'kind': {'type': 'string', 'enum': ['say', 'done']},"
        "'n': {'type': 'integer', 'minimum': 1, 'maximum': 9}, 'flag': {'type': 'boolean'},"
        "'tags': {'type': 'array', 'items': {'type': 'string'}, 'maxItems': 2},"
        "'sums': {'type': 'array', 'items': {'type': 'integer'}, 'minItems': 1}}}}";
    /* What is sent, and what a step sees or how the refusal begins. */
    static const char *const cases[][2] = {
        {"{'text': '', 'key': '', 'kind': '', 'n': '', 'flag': '', 'tags': '', 'sums': []}",
         "{'text': ''}"},
        {"{'text': 'null', 'key': null, 'kind': 'None', 'n': 'null'}", "{'text': 'null'}"},
        {"{'text': ' ', 'n': ' 5', 'flag': 'False', 'kind': 'DONE'}",
         "{'text': ' ', 'n': 5, 'flag': false, 'kind': 'done'}"},
        {"{'text': 4, 'key': [0.1], 'n': '3.0'}", "{'text': '4', 'key': '[0.1]', 'n': 3}"},
        {"{'text': 'a', 'tags': '[\\'x\\', \\'\\']', 'sums': ['1', 2.0]}",
         "{'text': 'a', 'tags': ['x'], 'sums': [1, 2]}"},
        {"{'text': 'a', 'tags': '7', 'sums': '7'}", "{'text': 'a', 'tags': ['7'], 'sums': [7]}"},
        {"'{\\'text\\': \\'a\\'}'", "{'text': 'a'}"},
        {"{'text': null}", "text: it is missing"},
        {"{'text': 'a', 'n': '10'}", "n: an integer, 1 to 9"},
        {"{'text': 'a', 'n': '1.5'}", "n: an integer"},
        {"{'text': 'a', 'n': 'five'}", "n: an integer"},
        {"{'text': 'a', 'flag': 'perhaps'}", "flag: true or false"},
        {"{'text': 'a', 'kind': 'sing'}", "kind: one of say, done"},
        {"{'text': 'a', 'sums': [1, '', 3]}", "sums: an integer"},
        {"{'text': 'a', 'tags': '[1, 2, 3]'}", "tags: a list of 0 to 2"},
        {"{'text': 'a', 'other': 1}", "other: the tool has no such"},
        {"[]", "arguments: an object"}};
    json_t *schema = test_json(tool), *empty = test_json("{'text': 'a', 'key': ''}"), *kept;

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        struct mk_fault fault = {""};
        json_t *sent = test_json(cases[i][0]), *meant = test_json(cases[i][1]);
        json_t *read = door_schema_check(schema, sent, false, &fault);

        if (meant != NULL ? !json_equal(read, meant)
                          : read != NULL || strstr(fault.text, cases[i][1]) != fault.text)
            fail_msg("%s: %s", cases[i][0], fault.text);
        json_decref(read);
        json_decref(meant);
        json_decref(sent);
    }
    kept = door_schema_check(schema, empty, true, NULL);
    assert_true(json_equal(kept, empty));
    json_decref(kept);
    json_decref(empty);
    json_decref(schema);
}

static json_t *test_mandate(const char *text, struct mk_fault *fault)
{
    return door_mandate_read("m", MK_BYTES(text, strlen(text)), fault);
}

static void test_mandate_file(void **state)
{
    static const char *const bad[] = {
        "may.say = '5/w'",  "may.say = '/h'",           "may.sing = '5/h'", "until = 2027",
        "until = 10:00:00", "spend.per_day = '500000'", "per_act = '5'"};
    struct mk_fault fault;
    json_t *m = test_mandate("until = 2027-01-31T02:00:00+02:00\nspend.per_act = '0.05'", &fault);

    (void)state;
    assert_int_equal(web_get_number(m, "until"), 1801353600000);
    assert_int_equal(web_get_number(m, "per_act"), 50000);
    json_decref(m);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_null(test_mandate(bad[i], &fault));
        assert_memory_equal(fault.text, "m:1:", 4);
    }
}

static void test_no_day_overspends(void **state)
{
    json_t *m = test_mandate("may.bid = '2/h'\nspend = {per_act = 80, per_day = 900}", NULL);
    struct door_deed done[1000], deed = {"bid"};
    struct door_deeds past = {0};
    uint64_t seed = 2;
    size_t n = 0;

    (void)state;
    for (size_t round = 0; round < sizeof done / sizeof done[0]; round++) {
        uint64_t spent = 0;

        deed.at_ms += test_draw(&seed, DOOR_DAY_MS / 24);
        deed.microusd = test_draw(&seed, 100);
        if (door_mandate_judge(m, &past, &deed).refused != NULL)
            continue;
        door_deeds_add(&past, &deed);
        done[n++] = deed;
        for (size_t i = 0; i < n; i++)
            spent += deed.at_ms - done[i].at_ms < DOOR_DAY_MS ? done[i].microusd : 0;
        assert_true(spent <= 900 && deed.microusd <= 80);
        assert_true(n < 3 || deed.at_ms - done[n - 3].at_ms >= DOOR_DAY_MS / 24);
    }
    assert_true(n > 100);
    door_deeds_done(&past);
    json_decref(m);
}

/* Against a plain list, with deeds that fail and a clock that is set back. */
static void test_deeds_agree_with_a_list(void **state)
{
    static const char *const tools[] = {"say", "bid"};
    struct door_deeds deeds = {0};
    struct door_deed list[1500];
    uint64_t seed = 3, now_ms = DOOR_DAY_MS;
    size_t n = 0;

    (void)state;
    for (size_t round = 0; round < MK_COUNT(list); round++) {
        uint64_t spent = 0, at_ms = 0, later = 0, equal = 0, nth = 1 + test_draw(&seed, 40),
                 of_tool = 0;
        const size_t failed = test_draw(&seed, 400);
        size_t kept = 0;
        bool has;

        now_ms = now_ms + test_draw(&seed, 5) * UINT64_C(600000) - 600000;
        list[n] = (struct door_deed){tools[test_draw(&seed, 2)], now_ms, test_draw(&seed, 3)};
        door_deeds_add(&deeds, &list[n++]);
        for (size_t i = 0; i < n; i++) {
            if (i == failed)
                door_deeds_remove(&deeds, &list[i]);
            else if (list[i].at_ms + DOOR_DAY_MS > now_ms)
                spent += (list[kept++] = list[i]).microusd;
        }
        n = kept;
        assert_int_equal(door_deeds_spent(&deeds, now_ms), spent);
        has = door_deeds_latest(&deeds, &at_ms, tools[0], nth);
        for (size_t i = 0; i < n; i++) {
            of_tool += list[i].tool == tools[0];
            later += list[i].tool == tools[0] && list[i].at_ms > at_ms;
            equal += list[i].tool == tools[0] && list[i].at_ms == at_ms;
        }
        assert_true(has ? later < nth && nth <= later + equal : of_tool < nth);
    }
    door_deeds_done(&deeds);
}

static int test_step(json_t *purse, const char *verb, unsigned id)
{
    json_t *step = json_pack("{s:s,s:o,s:i,s:s}", "do", verb, "id", json_sprintf("%u", id),
                             "amount", verb[0] == 'e' ? 3 : 1, "part", "operating");
    const int rv = door_purse_check(purse, step, NULL);

    if (rv == 0)
        door_purse_apply(purse, step);
    json_decref(step);
    return rv;
}

static void test_a_purse_levels_off(void **state)
{
    const unsigned full = DOOR_PURSE_FIRST + DOOR_PURSE_RECENT, end = full + 1000;
    json_t *purse = door_purse_new();
    size_t size = 0;

    (void)state;
    for (unsigned id = 0; id < end; id++) {
        assert_int_equal(test_step(purse, "earn", id), 0);
        assert_int_equal(test_step(purse, "hold", id), 0);
        assert_true(id == 0 || test_step(purse, "pay", id) == 0);
        size = id == full ? door_size(purse) : size;
    }
    assert_int_equal(door_size(purse), size);
    assert_int_equal(test_step(purse, "earn", 0), MK_EEXISTS);
    assert_int_equal(test_step(purse, "earn", end - DOOR_PURSE_RECENT), MK_EEXISTS);
    assert_int_equal(test_step(purse, "hold", end - DOOR_PURSE_RECENT), MK_EEXISTS);
    assert_int_equal(test_step(purse, "pay", end - DOOR_PURSE_RECENT), MK_EEXISTS);
    assert_int_equal(test_step(purse, "pay", 0), 0); /* a hold stays until it is paid */
    assert_int_equal(web_get_number(json_object_get(purse, "free"), "operating"), 2 * end);
    json_decref(purse);
}

/* Case 16 of spec/agents.md. */
static void test_consent_expires(void **state)
{
    json_t *params = json_pack("{s:s}", "name", "coalition_bid");

    (void)state;
    json_object_set_new(params, "requestState", door_consent_state(&MK_UNIVERSE, "a", params, 100));
    assert_true(door_consent_holds(&MK_UNIVERSE, "a", params, 99));
    assert_false(door_consent_holds(&MK_UNIVERSE, "a", params, 100));
    assert_false(door_consent_holds(&MK_ZERO_ID, "a", params, 99));
    json_decref(params);
}

/* The commits that a vote made, or its error. */
static int test_speak(struct twins *t, const struct mk_key *key, const struct mk_id *deployment,
                      const char *text)
{
    struct voice_act act = {.seq = 1, .body = MK_BYTES(text, strlen(text))};
    struct agent_speak speak = {.surface = 1};
    struct mk_buf payload = {0};
    int rv;

    mk_encode(&payload, &voice_act_type, &act);
    speak.payload = mk_buf_bytes(&payload);
    agent_speak_sign(&speak, deployment, key);
    rv = twins_send(t, &t->stranger, &agent_speak_type, &speak);
    mk_buf_done(&payload);
    return rv != 0 ? rv : (int)t->outcome.commits.n;
}

static void test_a_majority_speaks(void **state)
{
    struct twins *t = twins_open(&agent_service, NULL);
    const struct mk_id *own = &t->roster.deployment;

    (void)state;
    assert_int_equal(test_speak(t, &t->members[0], own, "yes"), 0);
    assert_int_equal(test_speak(t, &t->members[0], own, "yes"), 0);
    assert_int_equal(test_speak(t, &t->stranger, own, "yes"), MK_EREFUSED);
    assert_int_equal(test_speak(t, &t->members[1], &MK_UNIVERSE, "yes"), MK_EREFUSED);
    assert_int_equal(test_speak(t, &t->members[1], own, "no"), 0);
    assert_int_equal(test_speak(t, &t->members[2], own, "yes"), 1);
    /* 30: another process of the agent speaks with the same `seq`. */
    assert_int_equal(test_speak(t, &t->members[1], own, "yes"), MK_ESTALE);
    assert_true(twins_close(t));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pages_are_bounded),
        cmocka_unit_test(test_mandate_file),
        cmocka_unit_test(test_no_day_overspends),
        cmocka_unit_test(test_consent_expires),
        cmocka_unit_test(test_a_majority_speaks),
        cmocka_unit_test(test_deeds_agree_with_a_list),
        cmocka_unit_test(test_a_purse_levels_off),
        cmocka_unit_test(test_verify_pages_any_value),
        cmocka_unit_test(test_arguments_are_read_as_meant),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
