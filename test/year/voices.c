/* voices.c - the workloads of the organisms that listen to voices (frame.h). */
#include "frame.h"

#include "correlate/correlate.h"
#include "fabric/fabric.h"
#include "price-feed/price_feed.h"
#include "reputation/reputation.h"
#include "shards/shards.h"
#include "swarm/swarm.h"
#include "vote/vote.h"
#include "watchdog/watchdog.h"

#define ASKED_MS COA_MINUTE_MS /* until a question closes */

/** All voices speak of n subjects, after which the surface must have so many more commits. */
static void voices_use(struct run *r, unsigned n, unsigned surface, unsigned commits)
{
    const struct span_frame *frame = r->c->example.start.content;
    const uint64_t before = run_commits(r, surface);

    frame_all_say(r, frame_subjects(r, n), n);
    run_pass(r, mk_max(COA_MINUTE_MS, frame->window));
    run_await(r, surface, before + commits, "what the voices said was not published");
}

/* --- vote, shards, roll, watchdog, correlate -------------------------------------------------- */

static void *vote_item(struct run *r, const struct frame_member *voice, struct mk_id subject,
                       uint64_t now_ms)
{
    (void)now_ms;
    return FRAME_ITEM(r, voice_opinion, 0, subject,
                      voice == ((const struct frame *)r->own)->voices /* one dissents */);
}

static void vote_begin(struct run *r)
{
    frame_begin(r, vote_item);
}

static void vote_use(struct run *r, unsigned n)
{
    voices_use(r, n, VOTE_LABELS, n);
}

static void *shards_item(struct run *r, const struct frame_member *voice, struct mk_id subject,
                         uint64_t now_ms)
{
    (void)voice;
    return FRAME_ITEM(r, voice_available, 0, subject, 4096, now_ms + 7 * COA_DAY_MS, MK_STR("da"));
}

static void shards_begin(struct run *r)
{
    frame_begin(r, shards_item);
}

static void shards_use(struct run *r, unsigned n)
{
    voices_use(r, n, SHARDS_AVAILABLE, n);
}

static void *roll_item(struct run *r, const struct frame_member *voice, struct mk_id subject,
                       uint64_t now_ms)
{
    struct mk_peer peer;

    (void)voice;
    memcpy(peer.b, subject.b, sizeof peer.b);
    return FRAME_ITEM(r, span_attested, 0, peer, FABRIC_ACCEPTED_BPS, now_ms + COA_DAY_MS);
}

static void roll_begin(struct run *r)
{
    frame_begin(r, roll_item);
}

static void roll_use(struct run *r, unsigned n)
{
    voices_use(r, n, FABRIC_ATTESTED, n);
}

static void *watchdog_item(struct run *r, const struct frame_member *voice, struct mk_id subject,
                           uint64_t now_ms)
{
    const struct frame_member *first = ((const struct frame *)r->own)->voices;
    const struct mk_evidence_pointer *cited =
        FRAME_ITEM(r, mk_evidence_pointer, mk_member_id_of(&first->bed.stable_id));

    (void)now_ms;
    return FRAME_ITEM(r, voice_act, 0, subject, .cites = {cited, voice != first});
}

static void watchdog_begin(struct run *r)
{
    frame_begin(r, watchdog_item);
}

static void watchdog_use(struct run *r, unsigned n)
{
    voices_use(r, n, WATCHDOG_REPORTS, FRAME_VOICES);
}

static void *correlate_item(struct run *r, const struct frame_member *voice, struct mk_id subject,
                            uint64_t now_ms)
{
    return FRAME_ITEM(r, price_tick, now_ms, {MK_STR("EUR"), MK_STR("USD")},
                      {108000 + subject.b[0], 5}, .seq = voice->bed.index + 1);
}

static void correlate_begin(struct run *r)
{
    frame_begin(r, correlate_item);
}

static void correlate_use(struct run *r, unsigned n)
{
    voices_use(r, n, CORRELATE_JOINED, 1);
}

/* The frame's own cap is the same for all, so the quick suite fills it for vote and reputation. */
static const struct fill vote_fills[] = {
    {"members", frame_add_member},
    {"cases", frame_add_case, "window = \"1h\"", "window = \"1h\""},
    {"barred_members", frame_add_barred, .slow = true},
    {"labels", .slow = true},
    {0},
};
static const struct fill shards_fills[] = {
    {"members", frame_add_member, .slow = true}, {"blobs", .slow = true}, {0}};
static const struct fill roll_fills[] = {
    {"members", frame_add_member, .slow = true}, {"cards", .slow = true}, {0}};
static const struct fill watchdog_fills[] = {{"members", frame_add_member, .slow = true}, {0}};
static const struct fill correlate_fills[] = {{"members", frame_add_member, .slow = true}, {0}};

const struct workload vote_workload = {FRAME_WORKLOAD("vote", vote)};
const struct workload shards_workload = {FRAME_WORKLOAD("shards", shards)};
const struct workload roll_workload = {FRAME_WORKLOAD("roll", roll)};
const struct workload watchdog_workload = {FRAME_WORKLOAD("watchdog", watchdog)};
const struct workload correlate_workload = {FRAME_WORKLOAD("correlate", correlate)};

/* --- reputation and swarm: a judge asks, and the voices forecast ------------------------------ */

static void *forecast_item(struct run *r, const struct frame_member *voice, struct mk_id subject,
                           uint64_t now_ms)
{
    static const uint16_t p[] = {7000, 3000};

    (void)voice;
    (void)now_ms;
    return FRAME_ITEM(r, voice_forecast, 0, subject, {p, MK_COUNT(p)});
}

static void forecast_begin(struct run *r)
{
    struct frame *f = frame_begin(r, forecast_item);

    f->roles[SPAN_JUDGE] = frame_join(r, SPAN_JUDGE);
}

static void forecast_judge(struct run *r, const struct mk_id *questions, unsigned n,
                           struct voice_event event)
{
    struct frame *f = r->own;

    for (unsigned i = 0; i < n; i++)
        frame_say(r, &f->roles[SPAN_JUDGE], &(struct voice_question){0, questions[i], event});
    frame_flush(r);
}

static void forecast_round(struct run *r, unsigned n)
{
    const struct mk_id *questions = frame_subjects(r, n);

    forecast_judge(r, questions, n,
                   (struct voice_event){voice_event_Ask,
                                        .u.ask = {2, run_now_ms(r) + ASKED_MS, MK_STR("Rain?")}});
    frame_all_say(r, questions, n);
    run_pass(r, ASKED_MS);
    forecast_judge(r, questions, n, (struct voice_event){.tag = voice_event_Answer});
    run_pass(r, COA_MINUTE_MS + COA_SECOND_MS);
}

static void reputation_use(struct run *r, unsigned n)
{
    const uint64_t ranks = run_commits(r, REPUTATION_RANKS);

    forecast_round(r, n);
    run_await(r, REPUTATION_RANKS, ranks + 1, "a round was not ranked");
}

static void swarm_use(struct run *r, unsigned n)
{
    const uint64_t forecasts = run_commits(r, SWARM_FORECASTS);

    forecast_round(r, n);
    run_await(r, SWARM_FORECASTS, forecasts + n, "a question got no forecast");
}

static int forecast_add_question(struct run *r, const struct mk_key *writer)
{
    (void)writer;
    forecast_judge(r, frame_subjects(r, MK_EVIDENCE_MAX), MK_EVIDENCE_MAX,
                   (struct voice_event){voice_event_Ask,
                                        .u.ask = {2, run_now_ms(r) + COA_DAY_MS, MK_STR("Rain?")}});
    return 0;
}

static const struct fill reputation_fills[] = {
    {"members", frame_add_member, .reserve = true},
    {"open_questions", forecast_add_question},
    {"past_questions", .slow = true},
    {0},
};
static const struct fill swarm_fills[] = {
    {"members", frame_add_member, .slow = true, .reserve = true},
    {"cases open_questions", forecast_add_question},
    {"past_questions", .slow = true},
    {0},
};

const struct workload reputation_workload = {
    "reputation",     reputation_use,          frame_careless,
    reputation_fills, .begin = forecast_begin, .daily = frame_daily};
const struct workload swarm_workload = {
    "swarm", swarm_use, frame_careless, swarm_fills, .begin = forecast_begin, .daily = frame_daily};
