/* test_peer_status.c - the causes and states that a node states, those of an older node, and
 * what it withholds from strangers. */
#include "node/proposals/wire.h"
#include "node/status.h"

#include <internal/peer_status.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static enum mk_why why_of(const char *text, const char *cause)
{
    json_t *json = json_pack("{s:[{s:s, s:s*}]}", "components", "why", text, "why_cause", cause);
    struct mk_peer_status *s = mk_peer_status_of(json);
    const enum mk_why why = s->components[0].why.cause;

    json_decref(json);
    mk_peer_status_free(s);
    return why;
}

static void a_stated_cause_counts_and_not_the_text(void **state)
{
    (void)state;
    assert_int_equal(why_of("no majority: 1 of 3 members linked", "other"), MK_WHY_OTHER);
    assert_int_equal(why_of("no majority: 1 of 3 members linked", "of_2030"), MK_WHY_OTHER);
    assert_int_equal(why_of("in other words", "no_majority"), MK_WHY_NO_MAJORITY);
    assert_int_equal(why_of("in other words", "none"), MK_WHY_OTHER);
    assert_int_equal(why_of("", "no_majority"), MK_WHY_NONE);
    assert_int_equal(why_of("no majority: 1 of 3 members linked", NULL), MK_WHY_OTHER);
}

static void a_roster_is_bounded(void **state)
{
    json_t *roster = json_array(), *json;
    struct mk_peer_status *s;

    (void)state;
    for (unsigned i = 0; i <= MK_ROSTER_MAX; i++)
        json_array_append_new(roster, json_id(&(struct mk_peer){{(uint8_t)i}}));
    json = json_pack("{s:[{s:o, s:i}]}", "components", "roster", roster, "epoch", -1);
    s = mk_peer_status_of(json);
    assert_int_equal(s->components[0].roster.n, MK_ROSTER_MAX);
    assert_true(s->components[0].has_malformed_roster);
    assert_int_equal(s->components[0].epoch, 0);
    assert_null(mk_peer_component(s, &MK_ZERO_ID));
    json_decref(json);
    mk_peer_status_free(s);
}

/* What a reader makes of a view that was sent over a link. */
static unsigned state_after(unsigned sent, bool ended, const char *note)
{
    const struct mk_proposal_committee committee = {{{1}}};
    const struct mk_proposal_header h = {MK_STR("rotation"), .committees = {&committee, 1}};
    struct mk_proposal_answer answer = {mk_proposal_answer_View};
    struct mk_arena a = {0};
    struct mk_bytes bytes;
    struct mk_key key;

    mk_key_from_seed(&key, (const uint8_t[32]){1});
    answer.u.view = (struct mk_proposal_view){.record = mk_proposal_sign(&h, &key),
                                              .note = mk_str_of(note),
                                              .ended = ended,
                                              .state = (uint8_t)sent};
    bytes = mk_encode_in(&a, &mk_proposal_answer_type, &answer);
    assert_int_equal(bytes.p[0], 5);
    assert_int_equal(mk_proposal_answer_read(&answer, bytes, &a, NULL), 0);
    assert_int_equal(answer.tag, mk_proposal_answer_View);
    mk_arena_done(&a);
    mk_key_done(&key);
    return answer.u.view.state;
}

static void a_proposal_states_how_far_it_is(void **state)
{
    (void)state;
    assert_int_equal(state_after(MK_PROPOSAL_DONE, true, "not done: x"), MK_PROPOSAL_DONE);
    assert_int_equal(state_after(MK_PROPOSAL_OPEN, false, "retiring x"), MK_PROPOSAL_OPEN);
    assert_int_equal(state_after(200, true, "x"), MK_PROPOSAL_NOT_DONE);
    assert_int_equal(state_after(MK_PROPOSAL_DONE, false, "x"), MK_PROPOSAL_OPEN);
}

static void a_stored_proposal_may_have_only_its_note(void **state)
{
    static const struct {
        enum mk_proposal_state state;
        const char *note;
    } cases[] = {
        {MK_PROPOSAL_DONE, "the rotation is complete"},
        {MK_PROPOSAL_NOT_DONE, "not done: its committees are retired"},
        {MK_PROPOSAL_CANCELLED, "not done: its proposer has cancelled it"},
    };

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++)
        assert_int_equal(mk_proposal_state_from_older(mk_str_of(cases[i].note)), cases[i].state);
}

static void a_field_that_is_not_listed_shows_no_client(void **state)
{
    const struct mk_peer host = {{0xaa}}, client = {{0xbb}}, asker = {{0xcc}};
    json_t *status =
        json_pack("{s:[{s:[s], s:o, s:{s:i}, s:[{s:s, s:i}]}], s:[s], s:s}", "components", "roster",
                  MK_HEX(&host), "later",
                  json_sprintf("%.16s, %.16s, %s, 192.0.2.7:4000, [2001:db8::1]:80; 0.7.0 [3]",
                               MK_HEX(&host), MK_HEX(&client), MK_HEX(&asker)),
                  "by_key", MK_HEX(&client), 1, "rows", "peer", MK_HEX(&client), "lag", 5, "relays",
                  "192.0.2.1:7700", "last_refusal", "client.example:80: too slow");
    json_t *expected =
        json_pack("{s:[{s:[s], s:o, s:{}, s:[{s:s, s:i}]}], s:[s]}", "components", "roster",
                  MK_HEX(&host), "later",
                  json_sprintf("%.16s, (withheld), %s, (withheld), (withheld); 0.7.0 [3]",
                               MK_HEX(&host), MK_HEX(&asker)),
                  "by_key", "rows", "peer", "(withheld)", "lag", 5, "relays", "192.0.2.1:7700");

    (void)state;
    mk_status_withhold(status, &asker);
    assert_true(json_equal(status, expected));
    json_decref(status);
    json_decref(expected);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stated_cause_counts_and_not_the_text),
        cmocka_unit_test(a_roster_is_bounded),
        cmocka_unit_test(a_proposal_states_how_far_it_is),
        cmocka_unit_test(a_stored_proposal_may_have_only_its_note),
        cmocka_unit_test(a_field_that_is_not_listed_shows_no_client),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
