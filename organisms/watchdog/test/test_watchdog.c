/* test_watchdog.c - the watchdog's rules. */
#include "span/test/bed.h"

#include "watchdog/watchdog.h"
#include "voice/voice.h"

#define VOICES 5u

static struct bed_member voices[VOICES];
static struct bed b;

static void open_watchdog(void)
{
    bed_start(&b, &watchdog_service, "enrol = 'curated'\nwindow = '10s'");
    for (unsigned i = 0; i < VOICES; i++)
        voices[i] = bed_join(&b, i + 1, &voice_surfaces[VOICE_ACTS], SPAN_VOICE);
}

/* `cited` has a digit for each pointer. */
static void act(struct bed_member *voice, const char *cited)
{
    struct mk_evidence_pointer cites[8] = {0};
    const struct voice_act item = {voice->index + 1, .cites = {cites, strlen(cited)}};

    for (size_t i = 0; i < item.cites.n; i++)
        cites[i].member = mk_member_id_of(&voices[cited[i] - '0'].stable_id);
    bed_done(&b, bed_say(&b, voice, &item));
}

static const struct watchdog_report *report(unsigned window, unsigned voice)
{
    while (bed_length(&b, WATCHDOG_REPORTS) <= window * VOICES) {
        uint64_t before = bed_length(&b, WATCHDOG_REPORTS);

        bed_advance(&b, (before / VOICES + 1) * 10000);
        bed_done(&b, bed_seal(&b));
        assert_int_equal(bed_length(&b, WATCHDOG_REPORTS), before + VOICES);
    }
    return bed_item(&b, WATCHDOG_REPORTS, window * VOICES + voice + 1);
}

static void each_verdict_follows_from_what_others_cite(void **state)
{
    struct bed_member twin;

    (void)state;
    open_watchdog();
    act(&voices[0], "1113");
    act(&voices[1], "00");
    act(&voices[2], "0222"); /* citing oneself counts for nothing */
    twin = voices[4];
    act(&voices[4], "");
    act(&twin, "4");
    for (unsigned i = 0; i < VOICES; i++)
        assert_int_equal(report(0, i)->verdict.tag, i);
    assert_true(report(0, 0)->cites == 3 && report(0, 0)->readers == 2);
    assert_false(report(0, 3)->latest.some);
    bed_close(&b);
}

static void windows_follow_each_other_and_start_from_nothing(void **state)
{
    (void)state;
    open_watchdog();
    act(&voices[0], "");
    act(&voices[1], "0");
    assert_int_equal(report(0, 0)->from, BED_START_MS);
    assert_int_equal(report(1, 0)->from, report(0, 0)->to);
    assert_true(report(1, 0)->commits == 0 && report(1, 0)->cites == 0);
    assert_int_equal(report(1, 0)->latest.v.clock, 1);
    bed_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_verdict_follows_from_what_others_cite),
        cmocka_unit_test(windows_follow_each_other_and_start_from_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
