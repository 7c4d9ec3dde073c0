/* test_vote.c - the vote's rules. Cheats are numbered as in lib/span/test/cheats.txt. */
#include "span/test/bed.h"

#include "vote/vote.h"

static const struct mk_id input = {{7}};
static struct bed_member voices[3];
static struct bed b;

static void open_vote(const char *content, unsigned n)
{
    bed_start(&b, &vote_service, content);
    for (unsigned i = 0; i < n; i++)
        voices[i] = bed_join(&b, i + 1, &voice_surfaces[VOICE_OPINIONS], SPAN_VOICE);
}

/* Returns the verdict, or NULL while there is none. */
static const struct vote_verdict *say(unsigned voice, uint32_t label)
{
    const struct voice_opinion opinion = {voices[voice].index + 1, input, label};

    bed_done(&b, bed_say(&b, &voices[voice], &opinion));
    return bed_entry(&b, VOTE_LABELS, &input);
}

static void the_last_opinions_decide_once(void **state)
{
    const struct vote_dissent *dissent;
    const struct vote_verdict *v;

    (void)state;
    open_vote("enrol = 'curated'", 3);
    assert_null(say(0, 5));
    assert_null(say(1, 5));
    assert_null(say(0, 6));
    v = say(2, 6);
    assert_true(v->label.some && v->label.v == 6 && v->spoke == 3 && v->voices == 3);
    assert_int_equal(v->votes.v[0].clock, 2);
    dissent = bed_item(&b, VOTE_DISSENTS, 1);
    assert_memory_equal(&dissent->member, &voices[1].stable_id, sizeof dissent->member);
    assert_int_equal(dissent->label, 5);
    assert_int_equal(say(2, 5)->label.v, 6);
    assert_int_equal(b.counts.late, 1);
    assert_int_equal(bed_length(&b, VOTE_DISSENTS), 1);
    bed_close(&b);
}

static void after_a_long_silence_one_voice_does_not_decide(void **state)
{
    const struct vote_verdict *v;

    (void)state;
    open_vote("enrol = 'curated'", 3);
    bed_advance(&b, 200000);
    assert_null(say(0, 5));
    bed_advance(&b, 210000);
    bed_done(&b, bed_seal(&b));
    v = bed_entry(&b, VOTE_LABELS, &input);
    assert_true(!v->label.some && v->spoke == 1 && v->voices == 3);
    bed_close(&b);
}

static void a_case_waits_for_as_many_voices_as_a_label_needs(void **state)
{
    (void)state;
    open_vote("enrol = 'curated'\nneeds = 3", 3);
    bed_advance(&b, 200000);
    assert_null(say(0, 5));
    assert_null(say(1, 5));
    assert_true(say(2, 5)->label.some);
    bed_close(&b);
}

static void cheat_36_three_labels_give_three_dissents(void **state)
{
    (void)state;
    open_vote("enrol = 'curated'", 3);
    say(0, 1);
    say(1, 2);
    assert_false(say(2, 3)->label.some);
    assert_int_equal(bed_length(&b, VOTE_DISSENTS), 3);
    bed_close(&b);
}

static void cheat_37_two_operator_keys_win_only_an_open_vote(void **state)
{
    (void)state;
    open_vote("enrol = 'open'", 1);
    for (unsigned i = 1; i < 3; i++) {
        voices[i] = bed_member(i + 1, voices[0].surface);
        bed_done(&b, bed_enrol(&b, &voices[i].operator_, &voices[i], SPAN_VOICE));
        say(i, 9);
    }
    assert_int_equal(say(0, 1)->label.v, 9);
    bed_close(&b);
    open_vote("enrol = 'curated'", 1);
    bed_refused(&b, bed_enrol(&b, &voices[1].operator_, &voices[1], SPAN_VOICE), "enrol:");
    bed_close(&b);
}

static void after_a_long_silence_a_split_waits_for_the_third_voice(void **state)
{
    (void)state;
    open_vote("enrol = 'curated'", 3);
    bed_advance(&b, 200000);
    assert_null(say(0, 5));
    assert_null(say(1, 6));
    assert_int_equal(say(2, 6)->label.v, 6);
    bed_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_opinions_decide_once),
        cmocka_unit_test(after_a_long_silence_one_voice_does_not_decide),
        cmocka_unit_test(a_case_waits_for_as_many_voices_as_a_label_needs),
        cmocka_unit_test(cheat_36_three_labels_give_three_dissents),
        cmocka_unit_test(cheat_37_two_operator_keys_win_only_an_open_vote),
        cmocka_unit_test(after_a_long_silence_a_split_waits_for_the_third_voice),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
