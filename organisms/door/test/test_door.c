/* test_door.c - the rules that need no network: pages, mandates, consent, the agent's machine. */
#include "unit.h"

#include "agent/agent.h"
#include "door/rpc.h"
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
    struct door_deeds past = {done, 0};
    uint64_t seed = 2;

    (void)state;
    for (size_t round = 0; round < sizeof done / sizeof done[0]; round++) {
        uint64_t spent = 0;

        deed.at_ms += test_draw(&seed, DOOR_DAY_MS / 24);
        deed.microusd = test_draw(&seed, 100);
        if (door_mandate_judge(m, past, &deed).refused != NULL)
            continue;
        done[past.n++] = deed;
        for (size_t i = 0; i < past.n; i++)
            spent += deed.at_ms - done[i].at_ms < DOOR_DAY_MS ? done[i].microusd : 0;
        assert_true(spent <= 900 && deed.microusd <= 80);
        assert_true(past.n < 3 || deed.at_ms - done[past.n - 3].at_ms >= DOOR_DAY_MS / 24);
    }
    assert_true(past.n > 100);
    json_decref(m);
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
        cmocka_unit_test(test_pages_are_bounded), cmocka_unit_test(test_mandate_file),
        cmocka_unit_test(test_no_day_overspends), cmocka_unit_test(test_consent_expires),
        cmocka_unit_test(test_a_majority_speaks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
