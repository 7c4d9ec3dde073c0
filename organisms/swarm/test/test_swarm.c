/* test_swarm.c - the swarm's rules. Cheats are numbered as in lib/span/test/cheats.txt. */
#include "span/test/bed.h"

#include "reputation/reputation.h"
#include "swarm/swarm.h"

#include <stdlib.h>

#define VOICES 9u
#define OPEN_MS 10000u

static struct bed the_bed, *const b = &the_bed;
static struct bed_member voices[VOICES], judge, reputation;

static int setup(void **state)
{
    (void)state;
    bed_start(b, &swarm_service, "enrol = 'curated'");
    for (unsigned i = 0; i < VOICES; i++)
        voices[i] = bed_join(b, i, &voice_surfaces[VOICE_FORECASTS], SPAN_VOICE);
    judge = bed_join(b, 20, &voice_surfaces[VOICE_QUESTIONS], SPAN_JUDGE);
    reputation = bed_join(b, 21, &reputation_surfaces[REPUTATION_RANKS], SPAN_RANKS);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    bed_close(b);
    return 0;
}

static void score(const uint16_t scores[VOICES], unsigned ranked)
{
    struct reputation_entry entries[VOICES];

    for (unsigned i = 0; i < VOICES; i++)
        entries[i] = (struct reputation_entry){mk_member_id_of(&voices[i].stable_id),
                                               .score_bps = scores[i], .rank = i < ranked};
    bed_speak(b, &reputation, &(struct reputation_ranks){.entries = {entries, VOICES}});
}

static const struct swarm_forecast *forecast(const uint16_t *yes, unsigned n)
{
    const struct mk_id question = {{(uint8_t)judge.index}};

    bed_speak(b, &judge,
              &(struct voice_question){
                  0, question, {voice_event_Ask, .u.ask = {2, b->now_ms + OPEN_MS}}});
    for (unsigned i = 0; i < n; i++)
        bed_speak(
            b, &voices[i],
            &(struct voice_forecast){0, question, {(uint16_t[]){yes[i], VOICE_BPS - yes[i]}, 2}});
    bed_pass(b, OPEN_MS);
    return bed_item(b, SWARM_FORECASTS, 0);
}

static void test_without_ranks_all_count_alike_from_the_quorum_on(void **state)
{
    const uint16_t yes[] = {1000, 9000, 6000};
    const struct swarm_forecast *f = forecast(yes, 2);

    (void)state;
    assert_true(f->p.n == 0 && f->of.n == 0);
    f = forecast(yes, 3);
    assert_true(f->p.v[0] == 6000 && f->of.n == 3 && !f->ranks.some);
    assert_true(mk_id_eq(&f->of.v[2].commit, &voices[2].commit));
}

static void test_liars_and_newcomers_weigh_nothing(void **state) /* 13 */
{
    const struct swarm_forecast *f;

    (void)state;
    score((uint16_t[]){6000, 900, 900, 4999, 5000, 9000, 9000, 9000, 9000}, 5);
    f = forecast((uint16_t[VOICES]){7000}, VOICES);
    assert_true(f->p.v[0] == 7000 && mk_id_eq(&f->ranks.v.commit, &reputation.commit));
}

static void test_three_top_scorers_cannot_leave_the_honest_range(void **state) /* 46 */
{
    (void)state;
    score((uint16_t[]){6000, 6000, 6000, 6000, 6000, 6000, 10000, 10000, 10000}, VOICES);
    assert_int_equal(
        forecast((uint16_t[]){6800, 6900, 7000, 7100, 7200, 7300, 100, 100, 100}, VOICES)->p.v[0],
        6900);
}

static void test_questions_that_never_close_make_way(void **state)
{
    struct voice_question ask = {.event = {voice_event_Ask, .u.ask = {2, UINT64_MAX}}};
    struct mk_exhibit batch[MK_EVIDENCE_MAX];

    (void)state;
    for (ask.seq = 1; ask.seq <= SPAN_CASES_MAX; ask.seq++) {
        ask.question = mk_hash(MK_BYTES(&ask.seq, sizeof ask.seq));
        batch[(ask.seq - 1) % MK_EVIDENCE_MAX] = bed_commit(b, &judge, &ask);
        if (ask.seq % MK_EVIDENCE_MAX == 0)
            bed_done(b, bed_observe(b, batch, MK_EVIDENCE_MAX));
        if (ask.seq % SPAN_RATE_MAX == 0)
            bed_pass(b, 60000);
    }
    assert_non_null(forecast((uint16_t[]){1000, 9000, 6000}, 3));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_without_ranks_all_count_alike_from_the_quorum_on,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_liars_and_newcomers_weigh_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(test_three_top_scorers_cannot_leave_the_honest_range, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_questions_that_never_close_make_way, setup, teardown),
    };

    if (getenv("TEST_LONG") == NULL)
        cmocka_set_skip_filter("test_questions_that_never_close_make_way");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
