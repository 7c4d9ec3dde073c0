/* test_market.c - the market's rules. Cheats are numbered as in lib/span/test/cheats.txt. */
#include "span/test/bed.h"

#include "market/market.h"
#include "reputation/reputation.h"

#include <mosaik/standing.h>
#include <stdio.h>

#define ALMANAC "0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a"
#define BIDDING_MS 5000u
#define OPENING_MS 10000u
#define HOUR_MS 3600000u

static struct bed the_bed, *const b = &the_bed;
static struct mk_key seller, ann, bob;
static struct mk_id lot;

static int setup(void **state)
{
    (void)state;
    mk_key_from_seed(&seller, (uint8_t[32]){10});
    mk_key_from_seed(&ann, (uint8_t[32]){11});
    mk_key_from_seed(&bob, (uint8_t[32]){12});
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    bed_close(b);
    return 0;
}

#define send(by, Tag, member, ...)        \
    bed_send(b, by, &market_command_type, \
             &(struct market_command){market_command_##Tag, .u.member = {__VA_ARGS__}})

static int post(const struct mk_key *by, bool reverse, uint64_t reserve)
{
    int rv = send(by, Post, post, b->index, reverse, 1, reserve, b->now_ms + BIDDING_MS);

    if (rv == 0)
        memcpy(&lot, b->answer.p, sizeof lot);
    return rv;
}

static int bid(const struct mk_key *by, uint64_t amount)
{
    return send(by, Bid, bid, lot, {&(struct market_entry){1, amount}, 1});
}

static int envelope(const struct mk_key *by, uint64_t amount)
{
    const struct market_offer offer = {lot, {&(struct market_entry){1, amount}, 1}};

    return send(by, Envelope, envelope, lot, market_digest(&offer, &by->peer));
}

static const struct market_step *last(enum market_step_tag tag)
{
    const struct market_event *e = bed_item(b, MARKET_ROUNDS, 0);

    assert_int_equal(e->event.tag, tag);
    return &e->event;
}

static bool has_card(const struct mk_key *key)
{
    return bed_entry(b, MARKET_SETTLEMENTS, &key->peer) != NULL;
}

static void sell(const struct mk_key *by, const struct mk_key *to)
{
    bed_done(b, post(by, false, 10));
    bed_done(b, bid(to, 50));
    bed_pass(b, BIDDING_MS);
}

static void test_a_sealed_lot_from_post_to_settlement(void **state) /* 22, 24, 27 */
{
    const struct market_awards *awards;

    (void)state;
    bed_start(b, &market_service, "");
    bed_done(b, post(&seller, false, 10));
    bed_refused(b, envelope(&seller, 45), "poster:");
    bed_done(b, envelope(&ann, 20));
    bed_done(b, envelope(&ann, 50));
    bed_done(b, envelope(&bob, 30));
    bed_refused(b, bid(&ann, 50), "early:");
    bed_pass(b, HOUR_MS); /* an outage does not take the opening away */
    bed_refused(b, envelope(&bob, 60), "late:");
    bed_refused(b, bid(&ann, 20), "envelope:");
    bed_refused(b, bid(&seller, 45), "envelope:");
    bed_done(b, bid(&ann, 50));
    bed_done(b, bid(&bob, 30));
    bed_pass(b, OPENING_MS);
    bed_refused(b, bid(&bob, 30), "late:");
    awards = &last(market_step_Cleared)->u.cleared.awards;
    assert_true(awards->n == 1 && mk_peer_eq(&awards->v[0].peer, &ann.peer) &&
                awards->v[0].pays == 30);
    bed_refused(b, send(&seller, Settle, settle, lot, bob.peer), "with:");
    bed_done(b, send(&seller, Settle, settle, lot, ann.peer));
    bed_pass(b, HOUR_MS);
    assert_int_equal(last(market_step_Settled)->u.settled.amount, 30);
    assert_false(has_card(&ann) || has_card(&seller)); /* it has no payees */
}

static void test_an_unopened_envelope_benches(void **state) /* 23 */
{
    (void)state;
    bed_start(b, &market_service, "bench = '1h'");
    bed_done(b, post(&seller, false, 10));
    bed_done(b, envelope(&ann, 50));
    bed_pass(b, BIDDING_MS);
    bed_pass(b, OPENING_MS);
    assert_int_equal(last(market_step_Cleared)->u.cleared.unopened.n, 1);
    bed_refused(b, post(&ann, false, 10), "benched:");
    bed_advance(b, BIDDING_MS + OPENING_MS + 1000);
    assert_int_equal(mk_state_waits_for(b->replicas[0]), b->now_ms - 1000 + HOUR_MS);
    bed_pass(b, HOUR_MS);
    bed_done(b, post(&ann, false, 10));
}

static void test_unpaid_benches_and_contested_does_not(void **state) /* 25, 26 */
{
    (void)state;
    bed_start(b, &market_service, "sealed = false");
    sell(&seller, &ann);
    bed_done(b, send(&ann, Settle, settle, lot, seller.peer));
    bed_pass(b, HOUR_MS);
    assert_true(last(market_step_Failed)->u.failed.contested && !has_card(&ann));
    sell(&seller, &ann);
    bed_pass(b, HOUR_MS);
    assert_false(last(market_step_Failed)->u.failed.contested);
    bed_refused(b, send(&seller, Settle, settle, lot, ann.peer), "late:");
    bed_done(b, post(&seller, false, 10));
    bed_refused(b, bid(&ann, 50), "benched:");
}

static void test_only_a_listed_payee_gives_a_card(void **state) /* 27 */
{
    char content[128], hex[MK_ID_HEX];

    (void)state;
    snprintf(content, sizeof content, "sealed = false\npayees = ['%s']",
             mk_peer_hex(&seller.peer, hex));
    bed_start(b, &market_service, content);
    sell(&bob, &ann);
    bed_done(b, send(&bob, Settle, settle, lot, ann.peer));
    assert_false(has_card(&ann));
    bed_done(b, post(&ann, true, 100)); /* reverse, so the poster pays */
    bed_done(b, bid(&seller, 40));
    bed_done(b, bid(&bob, 70));
    bed_pass(b, BIDDING_MS);
    bed_done(b, send(&seller, Settle, settle, lot, ann.peer));
    assert_true(last(market_step_Settled)->u.settled.amount == 70 && has_card(&ann));
}

static void test_a_lot_before_the_first_time_is_early(void **state)
{
    (void)state;
    bed_start(b, &market_service,
              "opening = 10\nsettling = 100\nbench = 100\nclock = { almanac = '" ALMANAC
              "', cadence_ms = 1000 }\n"
              "members = [{ role = 'clock', stable_id = '" ALMANAC "', operator = '" ALMANAC
              "' }]");
    bed_refused(b, send(&seller, Post, post, 0, false, 1, 0, 1000 * 3600), "early:");
}

static void test_limits_of_lots_and_bids(void **state)
{
    (void)state;
    bed_start(b, &market_service, "sealed = false\nclearing = 'items'");
    bed_refused(b, send(&seller, Post, post, 0, false, 33, 0, b->now_ms + 1), "units:");
    bed_refused(b, send(&seller, Post, post, 0, false, 1, 0, b->now_ms), "closes:");
    bed_refused(b, send(&seller, Post, post, 0, false, 1, 0, b->now_ms + 32 * COA_DAY_MS),
                "closes:");
    for (unsigned i = 0; i < 2; i++)
        bed_done(b, send(&seller, Post, post, 0, false, 1, 0, b->now_ms + 1));
    assert_null(bed_item(b, MARKET_ROUNDS, 2));
    bed_done(b, post(&seller, false, 0));
    bed_refused(b, bid(&ann, MARKET_AMOUNT_MAX + 1), "entries:");
    bed_refused(b, envelope(&ann, 1), "sealed:");
    for (uint8_t i = 0; i < MARKET_BIDS_MAX; i++)
        bed_done(b, bid(&(struct mk_key){{{i}}}, i));
    bed_refused(b, bid(&ann, 1), "full:");
    bed_pass(b, BIDDING_MS);
    assert_int_equal(last(market_step_Cleared)->u.cleared.bids.n, MARKET_BIDS_MAX);
}

static void rank_ann(struct bed_member *reputation, int32_t fresh_bps)
{
    const struct reputation_entry entry = {.key = {true, ann.peer}, .fresh_bps = fresh_bps};

    bed_speak(b, reputation, &(struct reputation_ranks){.entries = {&entry, 1}});
}

static void test_a_pool_pays_by_the_first_ranks_after_it_closed(void **state)
{
    struct bed_member reputation;

    (void)state;
    bed_start(b, &market_service, "clearing = 'pool'\nenrol = 'curated'");
    reputation = bed_join(b, 1, &reputation_surfaces[REPUTATION_RANKS], SPAN_RANKS);
    bed_done(b, post(&seller, false, 0));
    bed_done(b, envelope(&ann, 1000));
    bed_done(b, envelope(&bob, 1000));
    rank_ann(&reputation, 0);
    bed_pass(b, BIDDING_MS);
    rank_ann(&reputation, 9000);
    rank_ann(&reputation, 0);
    bed_done(b, bid(&ann, 1000));
    bed_done(b, bid(&bob, 1000));
    bed_pass(b, OPENING_MS);
    bed_done(b, send(&ann, Settle, settle, lot, seller.peer));
    assert_int_equal(last(market_step_Settled)->u.settled.amount, 100);
    bed_done(b, send(&seller, Settle, settle, lot, bob.peer));
    assert_true(mk_peer_eq(&last(market_step_Settled)->u.settled.payer, &bob.peer));
}

static void test_a_pool_without_ranks_treats_all_alike(void **state)
{
    (void)state;
    bed_start(b, &market_service, "clearing = 'pool'\nsealed = false");
    sell(&seller, &ann);
    last(market_step_Posted);
    bed_pass(b, HOUR_MS);
    assert_int_equal(last(market_step_Cleared)->u.cleared.awards.v[0].pays, 60);
}

static void test_time_moves_while_a_card_can_be_earned(void **state)
{
    (void)state;
    bed_start(b, &market_service, "sealed = false\nvalid = '10m'");
    sell(&seller, &ann);
    bed_advance(b, BIDDING_MS + 1000);
    assert_in_range(mk_state_waits_for(b->replicas[0]) - b->now_ms, 1, 60000);
}

/* --- price tiers ------------------------------------------------------------------------------ */

#define TIERS                                                                                 \
    "tiers = [{floor = 0.4, max_price = '0.000020'}, {floor = 0.6, max_price = '0.000100'}, " \
    "{floor = 0.9}]\n"

static struct bed_member scorer;

static const char *with_scorer(const char *lines)
{
    static char content[1024];
    char id[MK_ID_HEX], key[MK_ID_HEX];

    scorer = bed_member(1, (struct mk_evidence_surface){&reputation_surfaces[REPUTATION_SCORES]});
    snprintf(content, sizeof content,
             "%s\nmembers = [{stable_id = '%s', operator = '%s', role = 'ranks'}]", lines,
             mk_id_hex(&scorer.stable_id, id), mk_peer_hex(&scorer.operator_.peer, key));
    return content;
}

static void start_tiers(const char *lines)
{
    bed_start(b, &market_service, with_scorer(lines));
    bed_done(b, bed_enrol(b, &b->node, &scorer, SPAN_RANKS));
}

static int score_by(struct bed_member *reputation, const struct mk_key *key, uint16_t score_bps)
{
    const struct mk_exhibit card =
        bed_insert(b, reputation, &key->peer, &(struct mk_score){score_bps, b->now_ms + HOUR_MS});

    return bed_observe(b, &card, 1);
}

static uint64_t price(void)
{
    const struct market_cleared *c = &last(market_step_Cleared)->u.cleared;

    assert_int_equal(c->awards.n, 1);
    return c->awards.v[0].pays;
}

static void test_a_tier_limits_the_work_that_a_seller_may_take(void **state)
{
    (void)state;
    start_tiers(TIERS "sealed = false");
    bed_done(b, score_by(&scorer, &ann, 6000));
    bed_done(b, score_by(&scorer, &bob, 5999));
    bed_done(b, post(&seller, true, 100)); /* a buyer needs no score */
    bed_refused(b, bid(&bob, 1), "tier: with a score of 5999 this key may sell for up to 20 ");
    bed_done(b, bid(&ann, 70));
    bed_pass(b, BIDDING_MS);
    assert_int_equal(price(), 100);
    bed_done(b, post(&seller, true, 20));
    bed_done(b, bid(&bob, 1));
    bed_done(b, score_by(&scorer, &bob, 3999));
    bed_refused(b, bid(&bob, 1), "tier: a seller needs a score of 4000, and this key has 3999");
    bed_done(b, post(&seller, true, MARKET_AMOUNT_MAX));
    bed_refused(b, bid(&ann, 1), "tier:");
    bed_done(b, score_by(&scorer, &ann, 9000));
    bed_done(b, bid(&ann, 1));
}

static void test_an_envelope_within_a_tier_can_be_opened(void **state)
{
    (void)state;
    start_tiers(TIERS);
    bed_done(b, score_by(&scorer, &ann, 6000));
    bed_done(b, post(&seller, true, 100));
    bed_refused(b, envelope(&bob, 50), "tier:");
    bed_done(b, envelope(&ann, 50));
    bed_done(b, score_by(&scorer, &ann, 0));
    bed_pass(b, BIDDING_MS);
    bed_done(b, bid(&ann, 50));
    bed_pass(b, OPENING_MS);
    assert_int_equal(price(), 100);
}

static void test_a_tier_limits_what_a_poster_gets(void **state)
{
    static const struct {
        uint16_t score_bps; /* when the lot is cleared */
        uint64_t price;
    } rows[] = {{4000, 20}, {6000, 100}, {9000, 500}, {0, 10}};

    (void)state;
    start_tiers(TIERS "sealed = false\nclearing = 'first'");
    bed_refused(b, post(&seller, false, 0), "tier: a seller needs");
    for (size_t i = 0; i < MK_COUNT(rows); i++) {
        struct market_record r = {.clearing = market_clearing_First, .bound = 1};

        bed_done(b, score_by(&scorer, &seller, 4000));
        bed_refused(b, post(&seller, false, 21), "tier:");
        bed_done(b, post(&seller, false, 10));
        r.lot = lot;
        r.posted = last(market_step_Posted)->u.posted;
        bed_done(b, bid(&ann, 500));
        bed_done(b, score_by(&scorer, &seller, rows[i].score_bps));
        bed_pass(b, BIDDING_MS);
        assert_int_equal(price(), rows[i].price);
        r.cleared = last(market_step_Cleared)->u.cleared;
        assert_int_equal(market_verify(&r, NULL), 0);
    }
}

static void test_a_tier_limits_each_unit_of_a_package(void **state)
{
    (void)state;
    start_tiers(
        "tiers = [{floor = 0, max_price = '0.000020'}]\nsealed = false\nclearing = 'packages'");
    bed_done(b, send(&seller, Post, post, 1, false, 3, 0, b->now_ms + BIDDING_MS));
    memcpy(&lot, b->answer.p, sizeof lot);
    bed_done(b, send(&ann, Bid, bid, lot, {&(struct market_entry){3, 900}, 1}));
    bed_done(b, send(&bob, Bid, bid, lot, {&(struct market_entry){3, 800}, 1}));
    bed_pass(b, BIDDING_MS);
    assert_int_equal(price(), 60);
}

static void test_a_score_ends_with_its_card(void **state)
{
    (void)state;
    start_tiers(TIERS);
    bed_done(b, score_by(&scorer, &seller, 9000));
    bed_advance(b, 1000);
    assert_int_equal(mk_state_waits_for(b->replicas[0]), BED_START_MS + HOUR_MS);
    bed_advance(b, HOUR_MS - 1);
    bed_done(b, post(&seller, false, 1000));
    bed_pass(b, 1);
    bed_refused(b, post(&seller, false, 0), "tier: a seller needs");
    assert_int_equal(bed_cap(b, "scores").used, 0);
}

static void test_only_the_pinned_reputation_moves_a_tier(void **state)
{
    struct bed_member other, forger;

    (void)state;
    start_tiers(TIERS "enrol = 'curated'");
    other = bed_join(b, 2, &reputation_surfaces[REPUTATION_SCORES], SPAN_RANKS);
    bed_done(b, score_by(&other, &seller, 9000));
    forger = scorer;
    forger.key = b->node;
    score_by(&forger, &seller, 9000);
    bed_refused(b, post(&seller, false, 0), "tier: a seller needs");
    bed_done(b, score_by(&scorer, &seller, 9000));
    bed_done(b, post(&seller, false, 0));
}

static void test_wrong_tiers_are_explained(void **state)
{
    static const char *const rows[][2] = {
        {"tiers = []", "without a tier"},
        {"tiers = [{floor = 0.6, max_price = '1.00'}, {floor = 0.4, max_price = '2.00'}]",
         "sort the tiers"},
        {"tiers = [{floor = 0.4, max_price = '1.00'}, {floor = 0.4, max_price = '2.00'}]",
         "overlaps"},
        {"tiers = [{floor = 0.4, max_price = '2.00'}, {floor = 0.6, max_price = '2.00'}]",
         "must be above"},
        {"tiers = [{floor = 0.4}, {floor = 0.6}]", "only the last"},
        {"tiers = [{floor_bps = 10001}]", "10000"},
        {"tiers = [{floor = 0.4, max_price = 1099511627777}]", "2^40"},
        {"tiers = [{floor = 0.4, price = 1}]", "price"},
        {TIERS "clearing = 'pool'", "no sellers"},
        {TIERS, "exactly one member"}};
    struct mk_arena arena = {0};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(rows); i++) {
        const char *text = i + 1 < MK_COUNT(rows) ? with_scorer(rows[i][0]) : rows[i][0];
        struct mk_fault fault = {{0}};
        struct market content;

        assert_int_equal(
            coa_read(&content, &market_service.content, "content", mk_str_of(text), &arena, &fault),
            MK_EMALFORMED);
        if (strstr(fault.text, rows[i][1]) == NULL)
            fail_msg("wanted \"%s\", got \"%s\"", rows[i][1], fault.text);
    }
    mk_arena_done(&arena);
}

/* --- revision 1 ------------------------------------------------------------------------------- */

static const struct market_listing *listing(void)
{
    return bed_entry(b, MARKET_LOTS, &lot);
}

/* Posts until it is refused, and returns how many lots that were. */
static unsigned fill(const struct mk_key *by)
{
    unsigned n = 0;

    for (b->hurried = true; post(by, false, 0) == 0;)
        n++;
    b->hurried = false;
    assert_non_null(strstr(b->rule, "full:"));
    return n;
}

static void test_one_key_leaves_room_and_its_lots_can_be_withdrawn(void **state)
{
    struct mk_holders holders;
    uint64_t n, left;

    (void)state;
    bed_start(b, &market_service, "");
    left = fill(&ann);
    assert_int_equal(left, SPAN_CASES_MAX * 4 / 5 + 1);
    bed_done(b, post(&seller, false, 0));
    b->hurried = true;
    holders = mk_cap_holders((struct mk_cap[]){bed_cap(b, "lots")});
    assert_true(mk_peer_eq(&holders.v[0].key, &ann.peer) && holders.v[0].held == left);
    bed_refused(b, send(&bob, WithdrawAll, withdraw_all, ann.peer), "sender:");
    for (; left > 0; left -= n) {
        bed_done(b, send(left > 1000 ? &ann : &b->operator_, WithdrawAll, withdraw_all, ann.peer));
        assert_int_equal(mk_decode(&n, &mk_u64_type, b->answer, NULL, NULL), 0);
        assert_int_equal(n, mk_min(left, MARKET_WITHDRAWALS_MAX));
    }
    b->hurried = false;
    bed_done(b, post(&ann, false, 0));
    assert_int_equal(bed_cap(b, "lots").used, 2);
}

static void test_a_full_market_takes_its_operators_lot(void **state)
{
    (void)state;
    bed_start_unrevised(b, &market_service, "");
    assert_int_equal(fill(&ann), SPAN_CASES_MAX);
    assert_string_equal(b->rule, "full: 4096 lots are under way; try again later");
    b->hurried = true;
    bed_revise(b);
    bed_refused(b, post(&bob, false, 0), "full:");
    assert_int_equal(fill(&b->operator_), SPAN_CASES_MAX / 16);
    bed_pass(b, BIDDING_MS); /* lots in the reserve go on to their next phase too */
    assert_int_equal(bed_cap(b, "lots").used, SPAN_CASES_MAX + SPAN_CASES_MAX / 16);
}

static void test_a_withdrawn_lot_benches_nobody(void **state)
{
    struct market_record record = {.clearing = market_clearing_Uniform, .bound = 1};

    (void)state;
    bed_start(b, &market_service, "");
    bed_done(b, post(&seller, false, 10));
    bed_done(b, envelope(&ann, 50));
    bed_refused(b, send(&ann, Withdraw, withdraw, lot), "sender:");
    for (unsigned twice = 0; twice < 2; twice++) {
        uint64_t n = 2;

        bed_done(b, send(&seller, Withdraw, withdraw, lot));
        assert_int_equal(mk_decode(&n, &mk_u64_type, b->answer, NULL, NULL), 0);
        assert_int_equal(n, 1 - twice);
    }
    assert_true(listing()->state == market_state_Withdrawn && bed_length(b, MARKET_ROUNDS) == 2);
    record.lot = lot;
    record.posted = listing()->posted;
    record.cleared = last(market_step_Cleared)->u.cleared;
    assert_int_equal(market_verify(&record, NULL), 0);
    bed_refused(b, bid(&ann, 50), "late: this lot was withdrawn");

    bed_done(b, post(&seller, false, 10));
    bed_done(b, envelope(&ann, 50));
    bed_pass(b, BIDDING_MS);
    bed_refused(b, send(&seller, Withdraw, withdraw, lot),
                "late: this lot closed at 2023-11-14T22:13:25Z");
    bed_done(b, send(&b->operator_, Withdraw, withdraw, lot));
    bed_pass(b, HOUR_MS);
    assert_true(bed_cap(b, "benched_keys").used == 0 && bed_cap(b, "lots").used == 0);
}

static void test_a_nonce_with_other_terms_is_refused(void **state)
{
    const struct market_post first = {7, false, 1, 10, BED_START_MS + HOUR_MS};
    struct market_post others[4] = {first, first, first, first}, later = first;

    (void)state;
    others[0].reverse = true;
    others[1].units = 2;
    others[2].reserve = 11;
    others[3].about.b[0] = 1;
    later.closes += 1000;
    bed_start(b, &market_service, "sealed = false");
    bed_done(b, send(&ann, PostFor, post_for, first, HOUR_MS));
    bed_done(b, send(&bob, PostFor, post_for, first, 0));
    for (unsigned over = 0; over < 2; over++) {
        for (size_t i = 0; i < MK_COUNT(others); i++)
            bed_refused(b, send(&ann, PostFor, post_for, others[i], HOUR_MS), "nonce:");
        bed_done(b, send(&ann, PostFor, post_for, later, HOUR_MS));
        bed_refused(b, send(&ann, PostFor, post_for, later, HOUR_MS + 1000), "nonce:");
        bed_done(b, send(&bob, PostFor, post_for, first, 0));
        bed_refused(b, send(&bob, PostFor, post_for, later, 0), "nonce:");
        /* As a client of the first release sends it. */
        bed_done(b, send(&ann, Post, post, 7, false, 1, 10, later.closes));
        bed_refused(b, send(&ann, Post, post, 7, false, 1, 11, later.closes), "nonce:");
        bed_refused(b, send(&ann, Post, post, 7, false, 1, 10, first.closes - 1), "nonce:");
        bed_refused(b, send(&ann, Post, post, 7, false, 1, 10, first.closes + 2 * COA_DAY_MS),
                    "nonce:");
        bed_pass(b, HOUR_MS);
    }
    assert_int_equal(bed_length(b, MARKET_ROUNDS), 4);
}

static void test_revision_2_ends_cards_without_payees(void **state)
{
    (void)state;
    bed_start_unrevised(b, &market_service, "sealed = false");
    sell(&seller, &ann);
    bed_done(b, send(&seller, Settle, settle, lot, ann.peer));
    bed_revise(b);
    sell(&seller, &bob);
    bed_done(b, send(&seller, Settle, settle, lot, bob.peer));
    assert_true(has_card(&ann) && !has_card(&bob));
}

static void test_revision_1_lists_what_is_under_way(void **state)
{
    (void)state;
    bed_start_unrevised(b, &market_service, "sealed = false");
    sell(&seller, &ann);
    bed_refused(b, bid(&bob, 1), "late: this lot closed at 1700000005000");
    bed_refused(b, send(&seller, Withdraw, withdraw, lot), "command:");
    bed_revise(b);
    assert_true(listing()->state == market_state_Cleared && listing()->awards.v[0].pays == 10);
    bed_refused(b, send(&b->operator_, Withdraw, withdraw, lot), "late:");
    bed_pass(b, HOUR_MS);
    assert_true(listing()->posted.reserve == 10 && bed_cap(b, "past_awards").used == 1);
}

static void test_an_idle_market_takes_a_lot_of_30_days(void **state)
{
    const struct market_post p = {.units = 1,
                                  .closes = BED_START_MS + COA_DAY_MS + MARKET_OPEN_MAX_MS};

    (void)state;
    bed_start(b, &market_service, "");
    bed_refused(b, send(&ann, PostFor, post_for, p, MARKET_OPEN_MAX_MS + 1), "closes:");
    bed_done(b, send(&ann, PostFor, post_for, p, MARKET_OPEN_MAX_MS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_sealed_lot_from_post_to_settlement, setup, teardown),
        cmocka_unit_test_setup_teardown(test_an_unopened_envelope_benches, setup, teardown),
        cmocka_unit_test_setup_teardown(test_unpaid_benches_and_contested_does_not, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_only_a_listed_payee_gives_a_card, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_lot_before_the_first_time_is_early, setup, teardown),
        cmocka_unit_test_setup_teardown(test_limits_of_lots_and_bids, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_pool_pays_by_the_first_ranks_after_it_closed, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_pool_without_ranks_treats_all_alike, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_time_moves_while_a_card_can_be_earned, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_tier_limits_the_work_that_a_seller_may_take, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_an_envelope_within_a_tier_can_be_opened, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_tier_limits_what_a_poster_gets, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_tier_limits_each_unit_of_a_package, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_score_ends_with_its_card, setup, teardown),
        cmocka_unit_test_setup_teardown(test_only_the_pinned_reputation_moves_a_tier, setup,
                                        teardown),
        cmocka_unit_test(test_wrong_tiers_are_explained),
        cmocka_unit_test_setup_teardown(test_one_key_leaves_room_and_its_lots_can_be_withdrawn,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_full_market_takes_its_operators_lot, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_a_withdrawn_lot_benches_nobody, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_nonce_with_other_terms_is_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(test_revision_2_ends_cards_without_payees, setup, teardown),
        cmocka_unit_test_setup_teardown(test_revision_1_lists_what_is_under_way, setup, teardown),
        cmocka_unit_test_setup_teardown(test_an_idle_market_takes_a_lot_of_30_days, setup,
                                        teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
