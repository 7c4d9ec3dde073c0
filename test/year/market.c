/* market.c - the market's workload: lots are posted, get sealed bids, clear and are paid for. */
#include "frame.h"
#include "meter.h"

#include "market/market.h"

#define BIDDING_MS (5 * COA_MINUTE_MS)
#define BIDDERS 2u

static int market_send(struct run *r, const struct mk_key *sender, struct market_command c)
{
    return frame_send_own(r, sender, &market_command_type, &c);
}

static int market_post(struct run *r, const struct mk_key *poster, uint64_t closes)
{
    return market_send(r, poster,
                       (struct market_command){market_command_Post,
                                               .u.post = {run_serial(r), false, 1, 10000, closes}});
}

static int market_post_for_weeks(struct run *r, const struct mk_key *poster)
{
    return market_post(r, poster, run_now_ms(r) + 29 * COA_DAY_MS);
}

/* The last bidder offers most. */
static void market_bid(struct run *r, const struct mk_id *lots, unsigned n, bool sealed)
{
    for (unsigned k = 1; k <= BIDDERS; k++) {
        const struct mk_key *bidder = run_writer(r, k);
        const struct market_entry entry = {1, 20000 * k};

        for (unsigned i = 0; i < n; i++) {
            const struct market_offer bid = {lots[i], {&entry, 1}, lots[i]};

            run_must(r, market_send(r, bidder, market_offer_command(&bid, &bidder->peer, sealed)));
        }
    }
}

static void market_use(struct run *r, unsigned n)
{
    const struct market *content = r->c->example.start.content;
    const struct mk_key *poster = run_writer(r, 0), *winner = run_writer(r, BIDDERS);
    struct mk_id *lots = mk_arena_take(&r->scratch, n * sizeof *lots);
    const uint64_t closes = run_now_ms(r) + BIDDING_MS;
    uint64_t events;

    for (unsigned i = 0; i < n; i++) {
        run_must(r, market_post(r, poster, closes));
        lots[i] = *(const struct mk_id *)run_answer(r, &mk_id_type);
    }
    market_bid(r, lots, n, true);
    run_pass(r, mk_sub_sat(closes, run_now_ms(r)));
    events = run_commits(r, MARKET_ROUNDS);
    market_bid(r, lots, n, false);
    run_pass(r, content->opening);
    run_await(r, MARKET_ROUNDS, events + n, "a lot was not cleared");
    for (unsigned i = 0; i < n; i++)
        run_must(r, market_send(r, poster,
                                (struct market_command){market_command_Settle,
                                                        .u.settle = {lots[i], winner->peer}}));
    run_expect(r, meter.unrevised || run_get(r, MARKET_SETTLEMENTS, &winner->peer) == NULL,
               "a market without payees gave a card");
}

/* A lot that nobody bids on, and an envelope that is never opened. */
static void market_daily(struct run *r)
{
    struct market_command c = {.tag = market_command_Envelope};

    run_must(r, market_post_for_weeks(r, run_writer(r, 3)));
    c.u.envelope.lot = *(const struct mk_id *)run_answer(r, &mk_id_type);
    run_must(r, market_send(r, run_stranger(r), c));
}

static void market_careless(struct run *r)
{
    for (unsigned i = 0; i < 8; i++)
        market_post(r, run_stranger(r), run_wrong_ms(r));
    run_flood(r, market_post_for_weeks);
}

/* All envelopes of a lot stay unopened. */
static int market_add_benched(struct run *r, const struct mk_key *poster)
{
    const struct market *content = r->c->example.start.content;
    struct market_command c = {.tag = market_command_Envelope};

    run_must(r, market_post(r, poster, run_now_ms(r) + COA_MINUTE_MS));
    c.u.envelope.lot = *(const struct mk_id *)run_answer(r, &mk_id_type);
    for (unsigned i = 0; i < MARKET_BIDS_MAX; i++)
        market_send(r, run_stranger(r), c);
    run_pass(r, COA_MINUTE_MS);
    run_pass(r, content->opening + COA_MINUTE_MS);
    return 0;
}

static const struct fill fills[] = {
    {"benched_keys", market_add_benched, .large = "bench = \"30d\"", .slow = true},
    {"lots", market_post_for_weeks, .reserve = true},
    {"past_lots", .slow = true},
    {0},
};

const struct workload market_workload = {"market", market_use, market_careless, fills,
                                         .daily = market_daily};
