/* test_reputation.c - the seven rules, and cards. Numbers cite lib/span/test/cheats.txt. */
#include "span/test/bed.h"

#include "compute/compute.h"
#include "market/market.h"
#include "offer/offer.h"
#include "reputation/reputation.h"
#include "searcher/searcher.h"
#include "tally/tally.h"

#include <mosaik/standing.h>

#define PLAIN \
    "enrol = 'curated'\nper_operator = 2\nleast = 1\nprior_weight = 0\n" /* a score is the mean */
#define VOICES 4u
#define OPEN_MS 10000u
#define WINDOW_MS 60000u
#define VALID_MS 600000u
#define NO_CARD (-1)

static struct bed the_bed, *const b = &the_bed;
static struct bed_member voices[VOICES + 1], source; /* source: a judge or a market */
static struct mk_id topic;                           /* the present question or lot */

static int teardown(void **state)
{
    (void)state;
    bed_close(b);
    return 0;
}

static void start(const char *content, enum voice_stream stream)
{
    bed_start(b, &reputation_service, content);
    for (unsigned i = 0; i < VOICES; i++)
        voices[i] = bed_join(b, i, &voice_surfaces[stream], SPAN_VOICE);
    if (stream == VOICE_RATINGS)
        source = bed_join(b, 10, &market_surfaces[MARKET_ROUNDS], SPAN_MARKET);
    else
        source =
            bed_join(b, 10, &voice_surfaces[stream == VOICE_ACTS ? VOICE_GAMES : VOICE_QUESTIONS],
                     SPAN_JUDGE);
}

static const struct reputation_entry *end_round(void)
{
    const struct reputation_ranks *ranks;

    bed_pass(b, WINDOW_MS);
    ranks = bed_item(b, REPUTATION_RANKS, 0);
    return ranks != NULL ? ranks->entries.v : NULL;
}

static int card(const struct mk_key *key)
{
    const struct mk_score *score = bed_entry(b, REPUTATION_SCORES, &key->peer);

    return score != NULL && score->valid_until_ms > b->now_ms ? score->score_bps : NO_CARD;
}

/* --- forecasts -------------------------------------------------------------------------------- */

static void ask(void)
{
    bed_speak(
        b, &source,
        &(struct voice_question){0, topic, {voice_event_Ask, .u.ask = {2, b->now_ms + OPEN_MS}}});
}

static void forecast(unsigned voice, uint16_t yes, uint16_t no)
{
    bed_speak(b, &voices[voice], &(struct voice_forecast){0, topic, {(uint16_t[]){yes, no}, 2}});
}

static void answer(struct bed_member *judge, uint8_t outcome)
{
    bed_speak(b, judge,
              &(struct voice_question){0, topic, {voice_event_Answer, .u.answer = {outcome}}});
}

static void comes_true(void)
{
    bed_pass(b, OPEN_MS);
    answer(&source, 0);
    topic.b[0]++;
}

static void test_late_and_malformed_forecasts_count_as_silence(void **state) /* 11 */
{
    const struct reputation_entry *e;

    (void)state;
    start(PLAIN, VOICE_FORECASTS);
    forecast(0, 0, 10000);
    forecast(0, 9000, 1000); /* observed before its question */
    ask();
    bed_done(b, bed_say(b, &voices[0],
                        &(struct voice_forecast){
                            1, topic, {(uint16_t[]){0, 10000}, 2}})); /* an old seq */
    forecast(1, 9999, 0);
    bed_speak(b, &voices[2], &(struct voice_forecast){0, topic, {(uint16_t[]){10000, 0, 0}, 3}});
    bed_advance(b, OPEN_MS / 2);
    assert_int_equal(mk_state_waits_for(b->replicas[0]), BED_START_MS + OPEN_MS);
    bed_pass(b, OPEN_MS / 2);
    ask(); /* does not move its end */
    forecast(3, 10000, 0);
    assert_int_equal(b->counts.late, 1);
    answer(&source, 0);
    e = end_round();
    assert_true(e[0].score_bps == 9800 && e[0].rank == 1 && e[0].last.v.clock == 2);
    for (unsigned i = 1; i < VOICES; i++)
        assert_true(e[i].score_bps == 5000 && e[i].samples == 1 && e[i].rank == 2);
}

static void test_picking_questions_and_lying_do_not_pay(void **state) /* 12, 13 */
{
    const struct reputation_entry *e;

    (void)state;
    start(PLAIN, VOICE_FORECASTS);
    forecast(0, 10000, 0);
    for (unsigned i = 0; i < 4; i++) {
        ask();
        forecast(1, 8000, 2000);
        forecast(2, 2000, 8000);
        comes_true();
    }
    e = end_round();
    assert_true(e[0].score_bps == 6250 && e[1].score_bps == 9200 && e[2].fresh_bps == -2800);
    assert_int_equal(card(&voices[2].key), 0);
    assert_int_equal(card(&voices[3].key), NO_CARD); /* it never signed */
}

static void test_a_new_name_waits_for_its_card(void **state) /* 14 */
{
    (void)state;
    start("enrol = 'curated'\nrule = 'log'", VOICE_FORECASTS);
    ask();
    voices[VOICES] = bed_join(b, VOICES, &voice_surfaces[VOICE_FORECASTS], SPAN_VOICE);
    for (unsigned samples = 0; samples <= 10; samples++) {
        forecast(0, 2500, 7500);
        forecast(VOICES, 5000, 5000);
        comes_true();
        assert_int_equal(end_round()[0].fresh_bps, 0);
        if (samples < 10)
            assert_int_equal(card(&voices[VOICES].key), NO_CARD);
        ask();
    }
    assert_int_equal(card(&voices[VOICES].key), 5000);
}

static void test_a_lying_judge_is_outvoted(void **state) /* 18 */
{
    struct bed_member liar, third;

    (void)state;
    start(PLAIN, VOICE_FORECASTS);
    liar = bed_join(b, 11, source.surface.spec, SPAN_JUDGE);
    third = bed_join(b, 12, source.surface.spec, SPAN_JUDGE);
    ask();
    forecast(0, 10000, 0);
    answer(&third, 1); /* too early */
    bed_pass(b, OPEN_MS);
    answer(&liar, 1);
    answer(&liar, 0); /* its second */
    answer(&source, 0);
    assert_null(end_round());
    answer(&third, 0);
    assert_int_equal(end_round()[0].score_bps, 10000);
}

static void test_a_void_question_scores_nobody(void **state)
{
    (void)state;
    start(PLAIN, VOICE_FORECASTS);
    ask();
    bed_speak(b, &source, &(struct voice_question){0, topic, {voice_event_Void}});
    ask();
    comes_true();
    assert_null(end_round());
}

/* --- cards ------------------------------------------------------------------------------------ */

static void test_a_key_has_the_lowest_score_of_its_members(void **state) /* 19 */
{
    (void)state;
    start(PLAIN, VOICE_FORECASTS);
    voices[1].key = voices[0].key;
    bed_redeploy(&voices[1]);
    bed_done(b, bed_enrol(b, &b->operator_, &voices[1], SPAN_VOICE));
    ask();
    forecast(0, 10000, 0);
    forecast(1, 4000, 6000);
    comes_true();
    end_round();
    assert_int_equal(card(&voices[0].key), 2800);
    bed_done(b, bed_dismiss(b, &voices[1].operator_, &voices[1]));
    bed_pass(b, VALID_MS);
    assert_int_equal(card(&voices[0].key), 2800);
}

static void test_a_key_that_never_signed_keeps_its_card(void **state) /* 20 */
{
    const struct voice_forecast wrong = {1, topic, {(uint16_t[]){0, 10000}, 2}};
    struct bed_member *bad = &voices[1];
    struct mk_peer_signature forged;
    struct mk_exhibit e[2];
    struct bed_member listed;

    (void)state;
    start(PLAIN, VOICE_FORECASTS);
    ask();
    forecast(0, 10000, 0);
    /* A refused Observe leaves the genuine head known. It must not vouch for other signers. */
    e[0] = e[1] = bed_commit(b, bad, &wrong);
    e[1].index++;
    bed_refused(b, bed_observe(b, e, 2), "evidence 1");
    e[1] = e[0];
    forged = (struct mk_peer_signature){voices[0].key.peer};
    e[1].certificate.signatures.v = &forged;
    bed_refused(b, bed_observe(b, &e[1], 1), "evidence 0");
    bed_done(b, bed_observe(b, e, 1));
    listed = *bad;
    listed.key = voices[0].key;
    bed_redeploy(&listed);
    bed_done(b, bed_enrol(b, &bad->operator_, &listed, SPAN_VOICE));
    comes_true();
    end_round();
    assert_true(card(&voices[0].key) == 10000 && card(&bad->key) == 0);
}

static void test_cards_are_renewed_and_end_by_themselves(void **state) /* 21 */
{
    const struct reputation_command staff = {reputation_command_Staff,
                                             .u.staff = {{&b->node.peer, 1}}};
    const struct mk_score *score;

    (void)state;
    start(PLAIN, VOICE_FORECASTS);
    ask();
    forecast(0, 10000, 0);
    forecast(1, 10000, 0);
    comes_true();
    end_round();
    bed_refused(b, bed_send(b, &b->node, &reputation_command_type, &staff), "sender:");
    bed_done(b, bed_send(b, &b->operator_, &reputation_command_type, &staff));
    bed_done(b, bed_dismiss(b, &b->operator_, &voices[1]));
    bed_pass(b, VALID_MS / 2);
    score = bed_entry(b, REPUTATION_SCORES, &voices[0].key.peer);
    assert_int_equal(score->valid_until_ms, b->now_ms + VALID_MS);
    assert_int_equal(card(&voices[1].key), 10000);
    bed_pass(b, VALID_MS / 2);
    assert_null(bed_entry(b, REPUTATION_SCORES, &voices[1].key.peer));
    assert_int_equal(card(&b->node), 10000);
    assert_null(bed_item(b, REPUTATION_RANKS, 2));
}

/* Guests take every seat that is new, and then that of the member who left first. */
static struct bed_member take_a_vacant_seat(enum voice_stream stream)
{
    bed_pass(b, 1);
    b->hurried = true;
    for (unsigned i = VOICES + 1; i < SPAN_DEPLOYMENTS_MAX; i++) {
        const struct bed_member guest = bed_join(b, 1000 + i, &voice_surfaces[stream], SPAN_VOICE);

        bed_done(b, bed_dismiss(b, &guest.operator_, &guest));
    }
    b->hurried = false;
    return bed_join(b, 2000, &voice_surfaces[stream], SPAN_VOICE);
}

static void test_a_seat_passes_on_no_score_and_clears_no_key(void **state)
{
    const struct reputation_entry *e;
    struct bed_member renamed;

    (void)state;
    start(PLAIN, VOICE_FORECASTS);
    ask();
    forecast(0, 0, 10000);
    forecast(1, 10000, 0);
    comes_true();
    end_round();
    ask();
    bed_done(b, bed_dismiss(b, &voices[0].operator_, &voices[0]));
    take_a_vacant_seat(VOICE_FORECASTS);
    comes_true();
    e = end_round();
    assert_true(e[0].member.b[1] == 1 && e[0].samples == 2);
    assert_true(e[VOICES - 1].member.b[2] == 2000 >> 8 && e[VOICES - 1].samples == 0);
    renamed = bed_member(VOICES, voices[0].surface);
    renamed.key = voices[0].key;
    voices[0] = renamed;
    bed_done(b, bed_enrol(b, &b->operator_, &renamed, SPAN_VOICE));
    ask();
    forecast(0, 10000, 0);
    comes_true();
    end_round();
    assert_in_range(card(&renamed.key), 1, 500);
}

/* --- ratings, games, grants ------------------------------------------------------------------- */

static void settle(unsigned payer, unsigned payee, uint64_t amount)
{
    bed_speak(b, &source,
              &(struct market_event){
                  0,
                  topic,
                  {market_step_Settled,
                   .u.settled = {voices[payer].key.peer, voices[payee].key.peer, amount}}});
}

static void rate(unsigned rater, unsigned rated, uint16_t value_bps)
{
    bed_speak(
        b, &voices[rater],
        &(struct voice_rating){0, mk_member_id_of(&voices[rated].stable_id), topic, value_bps});
}

static void trade(unsigned x, unsigned y, uint64_t amount, uint16_t value_bps)
{
    topic.b[0]++;
    settle(x, y, amount);
    rate(x, y, value_bps);
    rate(y, x, value_bps);
}

static void test_a_rating_needs_a_settled_lot_and_another_operator(void **state) /* 16 */
{
    const struct reputation_entry *e;

    (void)state;
    start(PLAIN "rule = 'share'", VOICE_RATINGS);
    voices[VOICES] = bed_member(VOICES, voices[0].surface);
    voices[VOICES].operator_ = voices[3].operator_;
    bed_done(b, bed_enrol(b, &b->operator_, &voices[VOICES], SPAN_VOICE));
    trade(3, VOICES, 1000, 10000);
    rate(0, 1, 10000);
    rate(1, 0, 10000);
    assert_null(end_round());
    settle(0, 1, 7); /* 3 bits */
    rate(0, 1, 0);   /* its second */
    trade(1, 2, 1, 2000);
    e = end_round();
    assert_true(e[1].samples == 2 && e[1].score_bps == 8000);
    assert_true(e[2].score_bps == 2000 && e[3].samples == 0);
}

static void test_a_ring_that_praises_itself_has_no_trust(void **state) /* 17 */
{
    const struct reputation_entry *e;

    (void)state;
    start(PLAIN "rule = 'trust'\nseeds = "
                "['0100000000000000000000000000000000000000000000000000000000000000']",
          VOICE_RATINGS);
    trade(0, 1, 10, 6000);
    trade(2, 3, 1000000, 10000);
    e = end_round();
    assert_true(e[0].score_bps == 10000 && e[1].score_bps > 7000);
    assert_true(card(&voices[2].key) == 0 && card(&voices[3].key) == 0);
}

static void test_ratings_wait_for_the_backlog_of_the_market(void **state)
{
    const uint16_t lots = 300;

    (void)state;
    start(PLAIN "rule = 'share'", VOICE_RATINGS);
    rate(1, 0, 0); /* shows its key */
    b->hurried = true;
    for (uint16_t i = 0; i < 2 * lots; i++) {
        topic = mk_hash(MK_BYTES(&(uint16_t){i % lots}, sizeof i));
        if (i < lots)
            rate(0, 1, 10000);
        else
            settle(0, 1, 1);
    }
    b->hurried = false;
    assert_int_equal(end_round()[1].samples, lots);
}

static void test_trust_ends_with_the_seat(void **state)
{
    const struct reputation_entry *e;
    struct bed_member guest;

    (void)state;
    start(PLAIN "rule = 'trust'\nseeds = "
                "['0100000000000000000000000000000000000000000000000000000000000000']",
          VOICE_RATINGS);
    trade(0, 1, 10, 10000);
    trade(0, 2, 10, 10000);
    bed_done(b, bed_dismiss(b, &voices[1].operator_, &voices[1]));
    guest = take_a_vacant_seat(VOICE_RATINGS);
    bed_done(b, bed_dismiss(b, &guest.operator_, &guest));
    bed_done(b, bed_enrol(b, &b->operator_, &voices[1], SPAN_VOICE));
    e = end_round();
    assert_true(e[1].samples == 0 && e[1].score_bps == 0 && e[2].score_bps > 7000);
}

static void test_a_game_moves_both_ratings(void **state)
{
    const struct reputation_entry *e;

    (void)state;
    start(PLAIN "rule = 'elo'", VOICE_ACTS);
    bed_speak(b, &voices[0], &(struct voice_act){0});
    bed_speak(b, &source, &(struct voice_game){0, {{1, 0}}, {{1, 1}}, 10000});
    bed_speak(b, &source, &(struct voice_game){0, {{1, 0}}, {{9}}, 10000}); /* against a stranger */
    e = end_round();
    assert_true(card(&voices[0].key) == 5230 && e[1].score_bps == 4770);
    assert_int_equal(e[0].rank, 0); /* two are no ranking */
}

static void test_a_provider_is_scored_by_what_its_logs_cover(void **state)
{
    struct bed_member grants,
        cards = bed_member(10, (struct mk_evidence_surface){&compute_surfaces[COMPUTE_PROVIDERS]});
    const struct mk_key *provider = &cards.operator_;
    const struct compute_grant grant = {topic, compute_party_id(&provider->peer),
                                        .valid_from = BED_START_MS,
                                        .valid_to = BED_START_MS + 1000};
    struct compute_log log = {topic, grant.provider, BED_START_MS, BED_START_MS + 750,
                              .usage = {1}};
    struct mk_exhibit e[2];

    (void)state;
    bed_start(b, &reputation_service, PLAIN "rule = 'served'");
    source = bed_join(b, 10, &compute_surfaces[COMPUTE_LOGS], SPAN_MARKET);
    grants = bed_member(10, (struct mk_evidence_surface){&compute_surfaces[COMPUTE_GRANTS]});
    bed_done(b, bed_say(b, &source, &log));
    e[0] = bed_insert(b, &grants, &topic, &grant);
    e[1] = bed_insert(b, &cards, &topic, &(struct compute_card){topic, provider->peer});
    bed_done(b, bed_observe(b, e, 2));
    log = (struct compute_log){topic, grant.provider, log.end, grant.valid_to, .final = true};
    bed_done(b, bed_say(b, &source, &log));
    bed_pass(b, 1000 + WINDOW_MS);
    end_round();
    assert_int_equal(card(provider), 7500);
}

static int send_report(struct reputation_report report, const struct mk_key *signer)
{
    reputation_report_sign(&report, signer);
    return bed_send(b, &b->node, &reputation_command_type,
                    &(struct reputation_command){reputation_command_Report, .u.report = report});
}

/* The sample of a grant of 100 s, of which two logs cover 80 s and state 1000 of each measure. */
static int32_t reported_sample(struct reputation_measured measured)
{
    struct bed_member grants =
        bed_member(10, (struct mk_evidence_surface){&compute_surfaces[COMPUTE_GRANTS]});
    const struct mk_key *requester = &grants.operator_;
    struct reputation_report report = {grants.deployment,
                                       {.requester_key = requester->peer, .duration_sec = 100},
                                       measured},
                             other = report;
    const struct mk_id id = compute_request_id(&report.request, &report.module_id);
    struct mk_exhibit e;

    bed_start_unrevised(b, &reputation_service, PLAIN "rule = 'served'");
    bed_refused(b, send_report(report, requester), "command:");
    bed_revise(b);
    source = bed_join(b, 10, &compute_surfaces[COMPUTE_LOGS], SPAN_MARKET);
    bed_done(
        b, bed_say(b, &source, &(struct compute_log){id, .end = 40000, .usage = {500, 500, 500}}));
    bed_refused(b, send_report(report, requester), "grant:");
    e = bed_insert(
        b, &grants, &id,
        &(struct compute_grant){id, .valid_from = BED_START_MS, .valid_to = BED_START_MS + 100000});
    bed_done(b, bed_observe(b, &e, 1));
    bed_refused(b, send_report(report, &b->node), "signature:");
    other.request.requester_key = b->node.peer;
    bed_refused(b, send_report(other, &b->node), "grant:");
    bed_done(b, send_report(report, requester));
    bed_done(b, send_report(report, requester));
    report.measured.seconds = (struct reputation_measure){true, 1};
    bed_refused(b, send_report(report, requester), "report:");
    bed_done(
        b, bed_say(b, &source, &(struct compute_log){id, .end = 40000, .usage = {500, 500, 500}}));
    bed_pass(b, 100000 + WINDOW_MS);
    bed_refused(b, send_report(report, requester), "grant:");
    return end_round()->fresh_bps;
}

static void test_a_requesters_report_counts(void **state)
{
    static const struct {
        struct reputation_measured measured;
        int32_t sample;
    } cases[] = {
        {{{true, 100}, {true, UINT64_MAX}}, 8000},
        {{.cpu_core_seconds = {true, 909}}, 8000},
        {{.cpu_core_seconds = {true, 908}}, 7632},
        {{{true, 40}}, 6000},
        {{{true, 40}, .ram_mib_seconds = {true, 250}}, 5000},
        {{.net_bytes = {true, 0}}, 4000},
    };

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        assert_int_equal(reported_sample(cases[i].measured), cases[i].sample);
        bed_close(b);
    }
    bed_start(b, &reputation_service, PLAIN "rule = 'elo'");
    bed_refused(b, send_report((struct reputation_report){0}, &b->node), "rule:");
}

/* --- searchers -------------------------------------------------------------------------------- */

static struct bed_member auction_bids, auction_outcomes;

/** Voices 0 and 1 bid, and so does a stranger. Without a winner the auction ends Late. */
static void auction(uint64_t slot, const struct mk_key *winner)
{
    const struct offer_entry bids[] = {
        {{{1}}, voices[0].key.peer}, {{{2}}, voices[1].key.peer}, {{{3}}, b->node.peer}};
    struct offer_outcome o = {slot, {winner != NULL ? lattice_cause_Done : lattice_cause_Late}};

    if (winner != NULL)
        o.winner = (struct offer_opt_winner){true, {.searcher = winner->peer, .price = 100}};
    bed_done(b, bed_say(b, &auction_outcomes, &o));
    bed_done(b, bed_say(b, &auction_bids, &(struct offer_bids){slot, {bids, MK_COUNT(bids)}}));
}

static void refund(uint64_t slot, enum tally_why_tag why, unsigned amount)
{
    const struct tally_payment payment = {.amount = amount, .why.tag = why};

    bed_done(b, bed_say(b, &source, &(struct tally_refund){slot, .payments = {&payment, 1}}));
}

static void test_a_searcher_is_scored_by_the_bids_that_tally_paid_out(void **state)
{
    const struct mk_evidence_surface intents = {&searcher_surfaces[SEARCHER_INTENTS], "slot"};

    (void)state;
    bed_start(b, &reputation_service, PLAIN "rule = 'landed'");
    auction_bids =
        bed_member(10, (struct mk_evidence_surface){&offer_surfaces[OFFER_BIDS], "slot"});
    auction_outcomes = bed_member(10, offer_evidence);
    source = bed_member(11, tally_evidence);
    bed_done(b, bed_enrol(b, &b->operator_, &auction_bids, SPAN_JUDGE));
    bed_done(b, bed_enrol(b, &b->operator_, &source, SPAN_MARKET));
    for (unsigned i = 0; i < 3; i++) {
        voices[i] = bed_member(i, intents);
        bed_done(b, bed_enrol(b, &b->operator_, &voices[i], SPAN_VOICE));
        bed_done(b, bed_say(b, &voices[i], &(struct searcher_intent){1}));
    }
    refund(1, tally_why_Builder, 2); /* observed before its auction */
    auction(1, &voices[0].key);
    auction(2, &voices[0].key); /* its block never comes */
    auction(3, &voices[0].key);
    refund(3, tally_why_Proposer, 99); /* tips alone: the bundle was left out */
    auction(4, NULL);
    auction(5, &voices[1].key);
    refund(5, tally_why_Proposer, 100);
    auction(6, &voices[0].key);
    refund(6, tally_why_Order, 90);
    auction(7, &voices[1].key); /* which waits for tally */
    end_round();
    assert_int_equal(card(&voices[0].key), 3333);
    assert_int_equal(card(&voices[1].key), 2000);
    assert_int_equal(card(&voices[2].key), NO_CARD);
    assert_int_equal(card(&b->node), NO_CARD);
    assert_int_equal(bed_cap(b, "open_bids").used, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_late_and_malformed_forecasts_count_as_silence, teardown),
        cmocka_unit_test_teardown(test_picking_questions_and_lying_do_not_pay, teardown),
        cmocka_unit_test_teardown(test_a_new_name_waits_for_its_card, teardown),
        cmocka_unit_test_teardown(test_a_lying_judge_is_outvoted, teardown),
        cmocka_unit_test_teardown(test_a_void_question_scores_nobody, teardown),
        cmocka_unit_test_teardown(test_a_key_has_the_lowest_score_of_its_members, teardown),
        cmocka_unit_test_teardown(test_a_key_that_never_signed_keeps_its_card, teardown),
        cmocka_unit_test_teardown(test_cards_are_renewed_and_end_by_themselves, teardown),
        cmocka_unit_test_teardown(test_a_rating_needs_a_settled_lot_and_another_operator, teardown),
        cmocka_unit_test_teardown(test_a_ring_that_praises_itself_has_no_trust, teardown),
        cmocka_unit_test_teardown(test_a_seat_passes_on_no_score_and_clears_no_key, teardown),
        cmocka_unit_test_teardown(test_ratings_wait_for_the_backlog_of_the_market, teardown),
        cmocka_unit_test_teardown(test_trust_ends_with_the_seat, teardown),
        cmocka_unit_test_teardown(test_a_game_moves_both_ratings, teardown),
        cmocka_unit_test_teardown(test_a_provider_is_scored_by_what_its_logs_cover, teardown),
        cmocka_unit_test_teardown(test_a_requesters_report_counts, teardown),
        cmocka_unit_test_teardown(test_a_searcher_is_scored_by_the_bids_that_tally_paid_out,
                                  teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
