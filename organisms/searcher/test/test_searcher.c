/* test_searcher.c - the machine on two replicas, and the detector against trying every pair. */
#include "span/test/bed.h"
#include "twins.h"

#include "searcher/bot.h"

#include <mosaik/deployment.h>

#define OWN_BID 1u
#define OTHER_BID 2u

struct books {
    struct twins *twins;
    struct bed scratch;
    struct bed_member unseal, offer, tally;
    struct mk_exhibit evidence[2]; /* for the next command */
    size_t n_evidence;
};

static struct lattice_source books_source(const struct bed_member *m)
{
    return (struct lattice_source){m->stable_id, m->deployment, m->operator_.peer};
}

static int books_open(void **state, enum searcher_kind_tag kind)
{
    struct searcher_content c = {{kind},
                                 {{1}},
                                 1,
                                 .mission = {{1}},
                                 .model.weights = {{1}},
                                 .loss = 90,
                                 .loss_slots = 20,
                                 .experiment_bps = 300,
                                 .least = 5,
                                 .margin_bps = 500};
    struct books *b = *state = mk_alloc(sizeof *b);
    struct mk_buf text = {0};

    b->unseal = bed_member(1, unseal_evidence);
    b->offer = bed_member(2, offer_evidence);
    b->tally = bed_member(3, tally_evidence);
    c.unseal = books_source(&b->unseal);
    c.offer = books_source(&b->offer);
    c.tally = books_source(&b->tally);
    mk_buf_put_str(
        &text,
        "schema_version = 1\nkind = \"organism\"\nname = \"s\"\n[content]\ntype = \"searcher\"\n");
    coa_print_toml(&text, &searcher_service.content, &c);
    b->twins = twins_open(&searcher_service, mk_arena_str(&b->scratch.arena, mk_buf_str(&text)).p);
    mk_buf_done(&text);
    return 0;
}

static int books_of_searcher(void **state)
{
    return books_open(state, searcher_kind_Searcher);
}

static int books_of_maker(void **state)
{
    return books_open(state, searcher_kind_MarketMaker);
}

static int books_close(void **state)
{
    struct books *b = *state;
    const bool alike = twins_close(b->twins);

    mk_arena_done(&b->scratch.arena);
    mk_free(b);
    return !alike;
}

static struct mk_opt_evidence_pointer books_cite(struct books *b, struct bed_member *m,
                                                 const void *value)
{
    struct mk_exhibit *e = &b->evidence[b->n_evidence++];

    *e = bed_commit(&b->scratch, m, value);
    e->record =
        (struct mk_opt_deployment){true,
                                   {m->stable_id, m->deployment, .version = 1,
                                    .roster = {m->deployment, 1, .peers = {&m->key.peer, 1}}}};
    mk_deployment_sign(&e->record.v, &m->operator_);
    return (struct mk_opt_evidence_pointer){true, e->pointer};
}

/** These return the refusal, or "". */
static const char *books_send_as(struct books *b, const struct mk_key *sender,
                                 struct searcher_command c)
{
    struct mk_buf inner = {0}, outer = {0};

    mk_encode(&inner, &searcher_command_type, &c);
    mk_evidenced_put(&outer, mk_buf_bytes(&inner), b->evidence, b->n_evidence);
    b->n_evidence = 0;
    twins_execute(b->twins, sender, mk_buf_bytes(&outer));
    mk_buf_done(&inner);
    mk_buf_done(&outer);
    return mk_arena_str(&b->scratch.arena, b->twins->outcome.rule).p;
}
#define books_send(b, Variant, ...)       \
    books_send_as(b, (b)->twins->members, \
                  (struct searcher_command){searcher_command_##Variant, {__VA_ARGS__}})
#define assert_taken(call) assert_string_equal(call, "")

static const char *books_bid(struct books *b, uint64_t slot)
{
    assert_taken(books_send(b, Observe, .observe = {slot}));
    return books_send(b, Intend, .intend = {slot, {{OWN_BID}}, {{1}}, 1});
}

/** The bot claims an offer of 1 and a price of 1; the auction says 70 and 60. */
static const char *books_report(struct books *b, uint64_t slot, uint8_t winner, unsigned result,
                                mk_i128_d gain)
{
    const struct offer_outcome outcome = {
        slot, .winner = {true, {{{winner}}, .offered = 70, .price = 60}}};

    return books_send(
        b, Report,
        .report = {slot, {result}, 1, 1, gain, true, books_cite(b, &b->offer, &outcome)});
}

static const char *books_refund(struct books *b, uint64_t slot, uint64_t of)
{
    return books_send(b, Report,
                      .report = {slot, .gain = 999999,
                                 .refund = books_cite(b, &b->tally, &(struct tally_refund){of})});
}

static struct searcher_report books_outcome(struct books *b, uint64_t slot)
{
    struct searcher_report r;

    assert_true(searcher_report_find(&r, &(struct searcher_machine){.content.lattice = {{1}}},
                                     twins_surfaces(b->twins), slot));
    return r;
}

static struct searcher_summary books_summary(struct books *b)
{
    struct searcher_summary s;
    struct mk_buf answer = {0};

    assert_int_equal(twins_query(b->twins, MK_BYTES("", 0), &answer), 0);
    assert_int_equal(mk_decode(&s, &searcher_summary_type, mk_buf_bytes(&answer), NULL, NULL), 0);
    mk_buf_done(&answer);
    return s;
}

/* --- the machine ------------------------------------------------------------------------------ */

static void slots_and_versions_rise(void **state)
{
    struct books *b = *state;

    assert_non_null(
        strstr(books_send_as(b, &b->twins->stranger, (struct searcher_command){.u.observe = {5}}),
               "only its roster"));
    assert_taken(books_bid(b, 5));
    assert_string_equal(books_send(b, Observe, .observe = {5}), "slot: not above 5");
    assert_string_equal(books_send(b, Observe, .observe = {4, {{1}}}), "slot: not above 5");
    assert_taken(books_send(b, Observe, .observe = {5, {{1}}}));
    assert_string_equal(
        books_send(b, Observe,
                   .observe = {6, .pool = books_cite(b, &b->unseal, &(struct unseal_pool){5})}),
        "pool: of another slot");
    assert_string_equal(books_send(b, Intend, .intend = {5, .version = 1}), "version: not above 1");
    assert_string_equal(books_send(b, Intend, .intend = {6, .version = 1}),
                        "slot: 6 has no observation");
    assert_taken(books_send(b, Intend, .intend = {5, .version = 2}));
    assert_string_equal(books_report(b, 5, OWN_BID, searcher_result_Landed, 1),
                        "slot: 5 has no intent");
    assert_int_equal(books_summary(b).slots, 1);
}

static void the_auction_says_who_won(void **state)
{
    struct books *b = *state;
    struct searcher_report r;

    assert_taken(books_bid(b, 5));
    assert_taken(books_report(b, 5, OTHER_BID, searcher_result_Landed, 1000));
    r = books_outcome(b, 5);
    assert_true(r.result.tag == searcher_result_Outbid && r.offered == 70 && r.price == 60 &&
                r.gain == 0 && r.final);
    assert_string_equal(books_refund(b, 5, 5), "report: it is final");
    assert_taken(books_bid(b, 6));
    assert_string_equal(books_report(b, 6, OWN_BID, searcher_result_Outbid, 0),
                        "result: this bid won");
    assert_taken(books_send(b, Report, .report = {6, .gain = 1000, .final = true}));
    assert_int_equal(books_outcome(b, 6).result.tag, searcher_result_Failed);
    assert_taken(books_send(b, Observe, .observe = {7}));
    assert_taken(books_report(b, 7, OTHER_BID, searcher_result_Shadow, 1000));
    assert_true(books_summary(b).budget.operating == 0);
}

static void a_shuffled_trade_is_final_by_the_next_slots_refund(void **state)
{
    struct books *b = *state;

    assert_taken(books_send(b, Observe, .observe = {5}));
    assert_taken(books_send(b, Intend, .intend = {5, {{9}}, {{9}}, SEARCHER_SHUFFLED}));
    assert_string_equal(books_report(b, 5, OTHER_BID, searcher_result_Landed, 1000),
                        "result: a shuffled trade is in no auction");
    assert_taken(books_send(b, Report, .report = {5, {searcher_result_Landed}, .gain = 1000}));
    assert_false(books_outcome(b, 5).final);
    assert_string_equal(books_refund(b, 5, 5), "refunds: of another slot");
    assert_taken(books_refund(b, 5, 6));
    assert_true(books_outcome(b, 5).final && books_summary(b).budget.operating == 970);
}

static void only_a_refund_funds_the_budget(void **state)
{
    struct books *b = *state;

    assert_taken(books_bid(b, 5));
    assert_taken(books_report(b, 5, OWN_BID, searcher_result_Landed, 1000));
    assert_taken(books_send(b, Observe, .observe = {7205})); /* tally is a day late */
    assert_false(books_outcome(b, 5).final);
    assert_string_equal(books_send(b, Spend, .spend = {false, 1}), "budget: 0 wei, 1 needed");
    assert_string_equal(books_refund(b, 5, 4), "refunds: of another slot");
    assert_string_equal(books_refund(b, 5, 260), "refunds: of another slot");
    assert_taken(books_refund(b, 5, 5));
    assert_string_equal(books_refund(b, 5, 5), "report: it is final");
    assert_string_equal(books_send(b, Spend, .spend = {true, 31}), "budget: 30 wei, 31 needed");
    assert_taken(books_send(b, Spend, .spend = {false, 900}));
    assert_true(books_summary(b).budget.operating == 70);
    assert_true(books_summary(b).landed == 1 && books_summary(b).gain == 1000);
    assert_taken(books_send(b, Report, .report = {5, {searcher_result_Reorged}}));
    assert_true(books_summary(b).budget.operating == 0 && books_summary(b).budget.experiment == 0 &&
                books_outcome(b, 5).gain == 0);
    assert_true(books_summary(b).landed == 0 && books_summary(b).gain == 0);
}

static void ten_losing_slots_stop_the_bids(void **state)
{
    struct books *b = *state;

    for (uint64_t slot = 1; slot <= 10; slot++) {
        assert_taken(books_bid(b, slot));
        assert_taken(books_report(b, slot, OWN_BID, searcher_result_Landed, -10));
    }
    assert_string_equal(books_bid(b, 11), "loss: limit reached");
    assert_string_equal(books_bid(b, 21), "loss: limit reached");
    assert_taken(books_bid(b, 22));
}

static const char *books_judge(struct books *b, struct bed_member *candidate, uint64_t from,
                               uint32_t slots)
{
    return books_send(
        b, Judge,
        .judge = {.from = from,
                  .to = from + 9,
                  .own = 100,
                  .other = 105,
                  .slots = slots,
                  .verdict = {agent_verdict_Reject},
                  .last = books_cite(b, candidate, &(struct searcher_observation){25}).v});
}

static void it_judges_its_operators_candidates(void **state)
{
    struct bed_member candidate = bed_member(4, searcher_evidence);
    struct books *b = *state;

    assert_non_null(strstr(books_judge(b, &candidate, 1, 5), "another operator"));
    memcpy(&candidate.operator_, &b->twins->operator_, sizeof candidate.operator_);
    assert_taken(books_judge(b, &candidate, 1, 0));
    assert_int_equal(books_summary(b).experiment.verdict.tag, agent_verdict_Inconclusive);
    assert_string_equal(books_judge(b, &candidate, 10, 5), "from: slots up to 10 are judged");
    assert_taken(books_judge(b, &candidate, 11, 5));
    assert_int_equal(books_summary(b).experiment.verdict.tag, agent_verdict_Adopt);
    assert_non_null(strstr(books_judge(b, &candidate, 21, 5), "has not observed"));
    assert_non_null(strstr(books_send(b, Quote, .quote = {1}), "only a market maker"));
}

static void a_maker_books_each_fill_once(void **state)
{
    struct books *b = *state;

    assert_taken(books_send(b, Observe, .observe = {5}));
    assert_taken(books_send(b, Quote, .quote = {1}));
    assert_string_equal(books_send(b, Quote, .quote = {1}), "seq: the next one is 2");
    assert_taken(books_send(b, Fill, .fill = {.log = 1}));
    assert_taken(books_send(b, Fill, .fill = {.log = 2}));
    assert_string_equal(books_send(b, Fill, .fill = {.log = 1}), "fill: it is known");
    assert_taken(books_send(b, Report, .report = {5, .gain = -91}));
    assert_string_equal(books_send(b, Quote, .quote = {2}), "loss: limit reached");
}

/* --- properties ------------------------------------------------------------------------------- */

static mk_u128_d draw_bits(struct mk_id *seed, unsigned bits)
{
    mk_u128_d drawn;

    *seed = mk_hash(MK_ID_BYTES(seed));
    memcpy(&drawn, seed->b, sizeof drawn);
    return drawn & (((mk_u128_d)1 << bits) - 1);
}

static void the_budget_is_the_sum_of_final_gains(void **state)
{
    enum { SLOTS = 16, COMMANDS = 80 };
    struct mk_id seed = {{1}};
    struct books *b = *state;

    for (uint64_t slot = 1; slot <= SLOTS; slot++) {
        const mk_i128_d gain = (mk_i128_d)draw_bits(&seed, 60);

        assert_taken(books_bid(b, slot));
        assert_taken(
            books_report(b, slot, slot % 4 ? OWN_BID : OTHER_BID, searcher_result_Landed, gain));
    }
    for (unsigned i = 0; i < COMMANDS; i++) {
        const uint64_t slot = 1 + (uint64_t)draw_bits(&seed, 4);
        mk_i128_d sum = 0;

        if (i % 2)
            books_refund(b, slot, slot);
        else
            books_report(b, slot, OWN_BID, draw_bits(&seed, 8) % SEARCHER_RESULTS, 5);
        for (uint64_t s = 1; s <= SLOTS; s++)
            sum += books_outcome(b, s).final ? books_outcome(b, s).gain : 0;
        assert_true(books_summary(b).budget.operating + books_summary(b).budget.experiment ==
                    (evm_wei)sum);
    }
}

/** Reserves of every size, which differ in any number of their low bits, down to ties. */
static void draw_pools(struct mk_id *seed, struct searcher_pool *pools, size_t n)
{
    const unsigned coin_bits = 1 + draw_bits(seed, 16) % 113,
                   token_bits = 1 + draw_bits(seed, 16) % 113;
    const unsigned noise_bits = draw_bits(seed, 16) % coin_bits;
    const mk_u128_d coin = draw_bits(seed, coin_bits), amount = draw_bits(seed, token_bits);

    for (size_t i = 0; i < n; i++) {
        pools[i] = (struct searcher_pool){{(uint8_t)i}, {(uint8_t)draw_bits(seed, 1)}};
        pools[i].coin = coin ^ draw_bits(seed, noise_bits);
        pools[i].amount = amount >> (draw_bits(seed, 3) == 0);
        pools[i].fee_bps = draw_bits(seed, 1) ? 0 : SEARCHER_UNISWAP_FEE_BPS;
    }
}

static void the_detector_agrees_with_trying_every_pair(void **state)
{
    enum { POOLS = 8, CASES = 1000 };
    struct searcher_pool pools[POOLS];
    struct mk_id seed = {{2}};
    unsigned found = 0;

    (void)state;
    for (unsigned round = 0; round < CASES; round++) {
        struct searcher_trade wanted = {0}, got = {0}, t;

        draw_pools(&seed, pools, POOLS);
        for (unsigned i = 0; i < POOLS * POOLS; i++) {
            const struct searcher_pool *buy = &pools[i / POOLS], *sell = &pools[i % POOLS];

            if (buy->token[0] == sell->token[0] && searcher_best(&t, buy, sell) &&
                t.y - t.x > wanted.y - wanted.x)
                wanted = t;
        }
        found += searcher_detect(&got, pools, POOLS);
        assert_memory_equal(&got, &wanted, sizeof got);
    }
    assert_in_range(found, CASES / 2, CASES - 1);
}

static void machines_follow_the_load(void **state)
{
    struct searcher_load load = {0};

    (void)state;
    for (unsigned i = 0; i < 100; i++) /* 7 of any 32 */
        searcher_load_note(&load, i % 5 == 0, 0, 2);
    assert_int_equal(load.machines, 0);
    load = (struct searcher_load){0};
    for (unsigned i = 1; i <= 24; i++) {
        searcher_load_note(&load, true, 0, 2);
        assert_int_equal(load.machines, i < 16 ? i / 8 : 2);
    }
    for (unsigned i = 1; i <= 600; i++) {
        searcher_load_note(&load, false, 1, 2);
        assert_int_equal(load.machines, i < 256 ? 2 : 1);
    }
}

static void a_rented_machine_gives_nothing_away(void **state)
{
    const struct searcher_view v = {
        .terms = {.contract = {{1}}, .wrapped = {{2}}},
        .desk = {true, {{{3}}, 18, 100000000, 4000000, {4}, 0, 20, 1000}}};
    struct searcher_answer answer = {0};

    (void)state;
    searcher_two_pools(NULL, &v, &answer);
    assert_true(answer.n_quotes == SEARCHER_SIDES && searcher_answer_is_modest(&answer, &v));
    for (unsigned side = 0; side < SEARCHER_SIDES; side++) {
        struct searcher_answer cheap = answer, large = answer;

        cheap.quotes[side].price -= cheap.quotes[side].price / 100;
        assert_false(searcher_answer_is_modest(&cheap, &v));
        large.quotes[large.n_quotes++] = answer.quotes[side];
        assert_false(searcher_answer_is_modest(&large, &v));
    }
    answer = (struct searcher_answer){.calls = {{{1}}, {{2}}}, .n_calls = 1};
    assert_true(searcher_answer_is_modest(&answer, &v));
    answer.n_calls++;
    assert_false(searcher_answer_is_modest(&answer, &v));
}

static void a_rented_machine_diverts_no_trade(void **state)
{
    struct searcher_pool pools[] = {{{4}, {3}, 1000000, 1000000}, {{5}, {3}, 2000000, 1000000}};
    struct searcher_view v = {.pools = pools,
                              .n_pools = 2,
                              .terms = {.settlement = {{6}}, .gas = 100, .share_bps = 9000}};
    uint8_t *const addresses[] = {pools[0].address, pools[1].address, v.terms.settlement.b};
    struct searcher_answer answer = {0};

    (void)state;
    searcher_two_pools(NULL, &v, &answer);
    assert_true(answer.n_calls == 1 && searcher_answer_is_modest(&answer, &v));
    for (size_t i = 0; i < MK_COUNT(addresses); i++) {
        addresses[i][1]++;
        assert_false(searcher_answer_is_modest(&answer, &v));
        addresses[i][1]--;
    }
    answer.calls[0].gas++;
    assert_false(searcher_answer_is_modest(&answer, &v));
}

static void a_false_slot_ends_with_its_members_removal(void **state)
{
    const uint64_t far = UINT64_MAX - 1;
    struct books *b = *state;
    const struct mk_key *liar = &b->twins->members[2];

    twins_advance(b->twins, 1000);
    twins_distrust(b->twins);
    assert_taken(books_bid(b, 5));
    assert_taken(books_report(b, 5, OWN_BID, searcher_result_Landed, 7));
    assert_taken(books_bid(b, 6));
    assert_taken(books_report(b, 6, OWN_BID, searcher_result_Landed, -1000));
    assert_taken(books_send_as(
        b, liar, (struct searcher_command){searcher_command_Observe, .u.observe = {far}}));
    assert_taken(books_send_as(
        b, liar,
        (struct searcher_command){searcher_command_Intend,
                                  .u.intend = {far, {{1}}, {{1}}, SEARCHER_SHUFFLED}}));
    assert_taken(books_send_as(
        b, liar,
        (struct searcher_command){searcher_command_Report, .u.report = {far, .gain = -1000}}));
    assert_string_not_equal(books_send(b, Observe, .observe = {6}), "");
    twins_remove(b->twins);
    assert_string_not_equal(books_send(b, Observe, .observe = {far - 1}), ""); /* a slow clock */
    assert_taken(books_bid(b, 6));
    assert_true(books_outcome(b, 5).gain == 7);
    assert_string_not_equal(books_send(b, Observe, .observe = {5}), "");
}

#define books_test(f) cmocka_unit_test_setup_teardown(f, books_of_searcher, books_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        books_test(slots_and_versions_rise),
        books_test(a_false_slot_ends_with_its_members_removal),
        books_test(the_auction_says_who_won),
        books_test(a_shuffled_trade_is_final_by_the_next_slots_refund),
        books_test(only_a_refund_funds_the_budget),
        books_test(ten_losing_slots_stop_the_bids),
        books_test(it_judges_its_operators_candidates),
        cmocka_unit_test_setup_teardown(a_maker_books_each_fill_once, books_of_maker, books_close),
        books_test(the_budget_is_the_sum_of_final_gains),
        cmocka_unit_test(the_detector_agrees_with_trying_every_pair),
        cmocka_unit_test(machines_follow_the_load),
        cmocka_unit_test(a_rented_machine_gives_nothing_away),
        cmocka_unit_test(a_rented_machine_diverts_no_trade),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
