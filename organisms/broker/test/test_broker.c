/* test_broker.c - the broker's rules on two replicas. Numbers are those of spec/agents.md, part 7.
 */
#include "span/test/bed.h"

#include "broker/state.h"
#include "prng.h"
#include "span/ranks.h"
#include "span/state.h"
#include "unseal/unseal.h"

#define WORKERS 3u
#define WINDOW_MS 10000u
#define ROOM 64u

static const struct mk_id deployment = {{0xee}}; /* the bed's */
static const struct mk_scalar mint_secret = {{7}}, other_secret = {{8}}, blind = {{9}},
                              nonce = {{10}};

static struct bed bed, *const b = &bed;
static struct bed_member workers[WORKERS], unseal, market, ranks;
static struct broker_seat seats[WORKERS];
static struct span_member members[WORKERS + 3];
static struct broker_content content;
static struct mk_key buyer;
static uint64_t slot;

struct sealed {
    struct unseal_order order;
    struct broker_channel channels[WORKERS];
};

/* *state: surfaces in place of the broker's, or NULL. */
static int setup_with(void **state, bool shares)
{
    struct bed_member *all[] = {&workers[0], &workers[1], &workers[2], &unseal, &market, &ranks};
    struct mk_machine *machines[2];

    for (unsigned i = 0; i < WORKERS; i++) {
        workers[i] =
            bed_member(i + 1, (struct mk_evidence_surface){&voice_surfaces[VOICE_ANSWERS], "seq"});
        members[i] = bed_listed(&workers[i], SPAN_VOICE);
        seats[i].peer = workers[i].key.peer;
        mk_x25519(seats[i].dh.b, workers[i].key.secret, NULL);
    }
    unseal = bed_member(WORKERS + 1, unseal_evidence);
    market = bed_member(WORKERS + 2,
                        (struct mk_evidence_surface){&market_surfaces[MARKET_ROUNDS], "seq"});
    members[WORKERS] = bed_listed(&unseal, SPAN_JUDGE);
    members[WORKERS + 1] = bed_listed(&market, SPAN_MARKET);
    content = (struct broker_content){SOCIETY_FRAME(WINDOW_MS, 0), .workers = {seats, WORKERS},
                                      .mint = broker_mint_public(&mint_secret),
                                      .prompt_bytes = ROOM, .answer_bytes = ROOM};
    ranks = bed_member(WORKERS + 3,
                       (struct mk_evidence_surface){&reputation_surfaces[REPUTATION_RANKS], "seq"});
    members[WORKERS + 2] = bed_listed(&ranks, SPAN_RANKS);
    content.frame.members = (struct span_members){members, WORKERS + 2 + shares};
    content.take_bps = shares ? 1250 : 0;
    content.forget_bps = shares ? 2000 : 0;
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(broker_machine_open(&machines[i], &(struct coa_start){&content}, NULL), 0);
    for (unsigned i = 0; i < 2 && *state != NULL; i++)
        span_of(machines[i])->ops.surfaces = *state;
    bed_open(b, machines[0], machines[1]);
    for (unsigned i = 0; i < content.frame.members.n; i++)
        bed_done(b, bed_enrol(b, &b->node, all[i], members[i].role));
    mk_key_from_seed(&buyer, (uint8_t[32]){99});
    return 0;
}

static int setup(void **state)
{
    return setup_with(state, false);
}

static int setup_shares(void **state)
{
    return setup_with(state, true);
}

static int teardown(void **state)
{
    (void)state;
    bed_close(b);
    return 0;
}

/* --- prompts ---------------------------------------------------------------------------------- */

static struct sealed seal(uint8_t coupon)
{
    static struct broker_secrets secrets;
    struct mk_buf tx = {0};
    struct sealed s = {0};

    secrets = (struct broker_secrets){mk_derive(&secrets.k, MK_STR("k")), secrets.k};
    assert_int_equal(broker_prompt_seal(&content, &tx, s.channels, MK_STR("why?"),
                                        &(struct broker_coupon){{{coupon}}}, &secrets, NULL),
                     0);
    s.order.tx = MK_BYTES(mk_arena_copy(&b->arena, tx.p, tx.n), tx.n);
    mk_buf_done(&tx);
    return s;
}

static void pool(const struct unseal_order *orders, size_t n)
{
    bed_done(b, bed_say(b, &unseal, &(struct unseal_pool){++slot, .orders = {orders, n}}));
}

static struct sealed ask(uint8_t coupon)
{
    struct sealed s = seal(coupon);

    pool(&s.order, 1);
    return s;
}

static struct voice_said say(unsigned worker, const struct sealed *s, const char *text)
{
    struct voice_said said = {0};

    broker_answer_seal(&s->channels[worker], &said, mk_str_of(text), ROOM, &seats[worker].peer,
                       &b->arena);
    bed_speak(b, &workers[worker], &(struct voice_answer){0, slot, {&said, 1}});
    return said;
}

static void decline(unsigned worker, const char *rule)
{
    bed_speak(b, &workers[worker],
              &(struct voice_answer){
                  0, slot, .declines = {&(struct voice_declined){0, mk_str_of(rule)}, 1}});
}

static void expect_workers(struct broker_numbers got, const char *digits)
{
    assert_int_equal(got.n, strlen(digits));
    for (size_t i = 0; i < got.n; i++)
        assert_int_equal(got.v[i], digits[i] - '0');
}

static const struct broker_result *expect(enum broker_outcome_tag outcome, const char *agree,
                                          const char *dissent)
{
    const struct broker_result *r = bed_item(b, BROKER_RESULTS, 0);

    assert_non_null(r);
    assert_int_equal(r->outcome.tag, outcome);
    expect_workers(r->agree, agree);
    expect_workers(r->dissent, dissent);
    return r;
}

static void expect_declined(const char *rule)
{
    assert_true(mk_str_is(expect(broker_outcome_Declined, "", "")->outcome.u.declined.rule, rule));
}

static const struct broker_books *books(void)
{
    bed_pass(b, WINDOW_MS);
    return bed_item(b, BROKER_BOOKS, 0);
}

/* --- sales ------------------------------------------------------------------------------------ */

static void win(uint8_t lot, const struct mk_key *poster, const struct mk_id *about, uint16_t n,
                uint64_t pays)
{
    const struct market_award award = {buyer.peer, 0, n, pays};

    bed_speak(b, &market,
              &(struct market_event){
                  0, {{lot}}, {market_step_Posted, .u.posted = {poster->peer, .about = *about}}});
    bed_speak(
        b, &market,
        &(struct market_event){0, {{lot}}, {market_step_Cleared, .u.cleared.awards = {&award, 1}}});
}

static void pay(uint8_t lot)
{
    bed_speak(b, &market,
              &(struct market_event){0, {{lot}}, {market_step_Settled, .u.settled = {buyer.peer}}});
}

static int issue(uint8_t lot, uint8_t n, const struct mk_key *signer)
{
    struct mk_b32 blinded[BROKER_BATCH_MAX];
    struct broker_command c = {broker_command_Issue, .u.issue = {{{lot}}, {blinded, n}}};

    for (uint8_t i = 0; i < n; i++)
        blinded[i] = broker_coupon_blind(&(struct mk_b16){{i}}, &blind);
    lattice_record_sign((struct lattice_signer){signer}, "broker", &deployment, &broker_issue_type,
                        &c.u.issue);
    c.u.issue.peer = buyer.peer;
    return bed_send(b, signer, &broker_command_type, &c);
}

static int mint(const struct mk_key *sender, const struct mk_scalar *secret)
{
    const struct broker_issue *asked =
        &((const struct broker_job *)bed_item(b, BROKER_JOBS, 0))->work.u.issue;
    struct mk_b32 evaluated[BROKER_BATCH_MAX];
    struct broker_command c = {
        broker_command_Mint, .u.mint = {0, asked->lot, asked->peer, {evaluated, asked->blinded.n}}};

    assert_int_equal(
        broker_mint_evaluate(secret, evaluated, &c.u.mint.proof, asked->blinded, &nonce), 0);
    return bed_send(b, sender, &broker_command_type, &c);
}

static void buy(uint8_t lot, uint8_t n, uint64_t pays)
{
    win(lot, &b->operator_, &deployment, n, pays);
    pay(lot);
    bed_done(b, issue(lot, n, &buyer));
    bed_done(b, mint(&workers[0].key, &mint_secret));
}

/* --- cases ------------------------------------------------------------------------------------ */

static void test_43_the_first_prompt_has_the_coupon(void **state)
{
    const struct sealed first = seal(1), second = seal(1);

    (void)state;
    pool((struct unseal_order[]){first.order, second.order}, 2);
    expect_declined("held");
    say(0, &first, "yes");
    say(1, &first, "yes");
    assert_true(
        mk_id_eq(&expect(broker_outcome_Agreed, "01", "")->request, &first.channels[0].request));
    pool(&second.order, 1);
    expect_declined("spent");
    assert_int_equal(bed_length(b, BROKER_JOBS), 1);
    assert_int_equal(
        ((const struct broker_job *)bed_item(b, BROKER_JOBS, 0))->work.u.infer.orders.n, 1);
}

static void test_44_a_made_up_coupon_spends_nothing(void **state)
{
    (void)state;
    assert_false(broker_coupon_valid(&mint_secret, &(struct broker_coupon){{{1}}}));
    ask(1);
    decline(0, "coupon");
    assert_int_equal(bed_length(b, BROKER_RESULTS), 0);
    decline(2, "coupon");
    expect_declined("coupon");
    assert_int_equal(bed_length(b, BROKER_SPENT), 0);
}

static void test_45_46_a_liar_dissents_and_its_first_answer_counts(void **state)
{
    const struct sealed s = ask(1);

    (void)state;
    say(2, &s, "no");
    say(0, &s, "yes");
    say(2, &s, "yes");
    assert_int_equal(bed_length(b, BROKER_RESULTS), 0);
    say(1, &s, "yes");
    assert_int_equal(expect(broker_outcome_Agreed, "01", "2")->of.n, 4);
}

static void test_47_a_copy_has_no_vote_and_no_wages(void **state)
{
    const struct sealed s = ask(1);
    const struct voice_said copied = say(0, &s, "yes");

    (void)state;
    buy(1, 1, 100);
    bed_speak(b, &workers[2], &(struct voice_answer){0, slot, {&copied, 1}});
    assert_int_equal(bed_length(b, BROKER_RESULTS), 0);
    say(1, &s, "yes");
    expect(broker_outcome_Agreed, "01", "");
    assert_int_equal(books()->accounts.v[0].microusd, 50);
    assert_int_equal(books()->accounts.v[2].microusd, 0);
}

static void test_48_three_answers_are_split(void **state)
{
    const struct sealed s = ask(1);

    (void)state;
    say(0, &s, "yes");
    say(1, &s, "no");
    say(2, &s, "maybe");
    expect(broker_outcome_Split, "", "012");
    ask(1);
    expect_declined("spent");
}

static void test_a_prompt_that_nobody_answers_keeps_the_coupon(void **state)
{
    struct sealed s;

    (void)state;
    ask(1);
    decline(0, "model");
    decline(1, "answer");
    decline(2, "prompt");
    expect_declined("model");
    s = ask(1);
    say(0, &s, "yes");
    say(1, &s, "yes");
    expect(broker_outcome_Agreed, "01", "");
}

static void test_51_late_keeps_the_coupon(void **state)
{
    const struct sealed s = ask(1);

    (void)state;
    say(0, &s, "yes");
    bed_pass(b, WINDOW_MS - 1);
    assert_int_equal(bed_length(b, BROKER_RESULTS), 0);
    bed_pass(b, 1);
    say(1, &s, "yes");
    expect(broker_outcome_Late, "", "");
    pool(&s.order, 1);
    say(0, &s, "yes");
    say(2, &s, "yes");
    expect(broker_outcome_Agreed, "02", "");
}

static void test_52_a_mint_with_another_key_is_refused(void **state)
{
    (void)state;
    win(1, &b->operator_, &deployment, 2, 0);
    bed_done(b, issue(1, 2, &buyer));
    bed_refused(b, mint(&workers[0].key, &other_secret), "proof:");
    bed_refused(b, mint(&buyer, &mint_secret), "sender:");
    assert_int_equal(bed_length(b, BROKER_MINT), 0);
    bed_done(b, mint(&workers[1].key, &mint_secret));
    bed_done(b, mint(&workers[2].key, &mint_secret));
    assert_int_equal(books()->totals.sold, 2);
}

static void test_53_a_prompt_that_comes_again_has_one_result(void **state)
{
    const struct sealed s = ask(1);

    (void)state;
    pool(&s.order, 1);
    slot--;
    say(0, &s, "yes");
    say(1, &s, "yes");
    slot++;
    pool(&s.order, 1);
    assert_int_equal(books()->totals.used, 1);
    assert_int_equal(bed_length(b, BROKER_RESULTS), 1);
    assert_int_equal(bed_length(b, BROKER_JOBS), 1);
}

static void test_only_the_operators_paid_lots_are_issued_once(void **state)
{
    (void)state;
    win(1, &workers[0].key, &deployment, 2, 0);
    win(2, &b->operator_, &MK_ZERO_ID, 2, 0);
    win(3, &b->operator_, &deployment, 2, 10);
    for (uint8_t lot = 1; lot <= 3; lot++)
        bed_refused(b, issue(lot, 2, &buyer), "unpaid:");
    pay(3);
    bed_refused(b, issue(3, 2, &workers[0].key), "signature:");
    bed_refused(b, issue(3, 3, &buyer), "blinded:");
    bed_done(b, issue(3, 2, &buyer));
    bed_done(b, issue(3, 2, &buyer));
    bed_pass(b, WINDOW_MS);
    bed_done(b, issue(3, 2, &buyer));
    assert_int_equal(b->answer.n, 0);
    assert_int_equal(bed_length(b, BROKER_JOBS), 2);
    bed_done(b, mint(&workers[0].key, &mint_secret));
    bed_refused(b, issue(3, 1, &buyer), "issued:");
    bed_done(b, issue(3, 2, &buyer));
    assert_int_equal(b->answer.n, mk_encoded_len(&broker_mint_type, bed_item(b, BROKER_MINT, 1)));
}

static void test_damaged_prompts_and_false_digests_do_not_open(void **state)
{
    struct sealed s = seal(1);
    uint8_t *tx = mk_arena_copy(&b->arena, s.order.tx.p, s.order.tx.n);
    struct voice_said said = say(0, &s, "yes");
    struct mk_buf text = {0};
    size_t opened = 0;

    (void)state;
    for (size_t i = 0; i < s.order.tx.n; i++) {
        struct broker_channel channel;
        struct broker_prompt p;

        tx[i] ^= 1;
        opened += broker_prompt_decode(&content, &p, MK_BYTES(tx, s.order.tx.n), &b->arena) == 0 &&
                  broker_prompt_open(&p, &text, &channel, 0, workers[0].key.secret) == 0;
        tx[i] ^= 1;
        mk_buf_done(&text);
    }
    assert_int_equal(opened, sizeof(struct broker_coupon) + 2 * sizeof(struct mk_b48));
    pool((struct unseal_order[]){{{tx, s.order.tx.n - 1}}, {{tx, 3}}}, 2);
    expect_declined("prompt");
    assert_int_equal(bed_length(b, BROKER_RESULTS), 1);
    assert_int_equal(broker_answer_open(&s.channels[1], &text, &said), MK_ESIGNATURE);
    s.channels[0].k.b[0] ^= 1; /* it still decrypts, but the digest is another text's */
    assert_int_equal(broker_answer_open(&s.channels[0], &text, &said), MK_ESIGNATURE);
}

static void test_random_workers_neither_make_nor_lose_money(void **state)
{
    static const char *const texts[] = {"yes", "yes", "yes", "no", "maybe"};
    struct prng dice = prng_of(21, 0);
    uint64_t paid = 0;

    (void)state;
    for (uint8_t i = 1; i <= 24; i++) {
        const uint64_t price = prng_below(&dice, 1000);
        const struct sealed s = ask(i);
        const struct broker_books *now;
        uint64_t sum;

        buy(i, 1, price);
        paid += price;
        for (uint64_t n = prng_below(&dice, 8); n > 0; n--) {
            unsigned worker = (unsigned)prng_below(&dice, WORKERS);

            if (prng_one_in(&dice, 5))
                decline(worker, "model");
            else
                say(worker, &s, texts[prng_below(&dice, 5)]);
        }
        now = books();
        sum = now->totals.prepaid_microusd + now->totals.kept_microusd;
        for (unsigned k = 0; k < WORKERS; k++)
            sum += now->accounts.v[k].microusd;
        assert_int_equal(sum, paid);
        assert_int_equal(bed_length(b, BROKER_RESULTS), i);
        assert_int_equal(bed_length(b, BROKER_SPENT), now->totals.used);
        assert_int_equal(now->totals.agreed + now->totals.split, now->totals.used);
    }
}

static void test_a_payment_counts_on_a_busy_market(void **state)
{
    (void)state;
    win(1, &b->operator_, &deployment, 2, 10);
    b->hurried = true;
    bed_speak_often(b, &market, &(struct market_event){.lot = {{2}}}, SPAN_RATE_MAX);
    b->hurried = false;
    pay(1);
    bed_done(b, issue(1, 2, &buyer));
}

static void test_coupons_that_left_the_stream_are_minted_again(void **state)
{
    const struct broker_mint *first, *again;

    (void)state;
    buy(1, 2, 10);
    first = bed_item(b, BROKER_MINT, 0);
    buy(2, 3, 10);
    assert_null(bed_item(b, BROKER_MINT, 1));
    bed_pass(b, WINDOW_MS);
    bed_refused(b, issue(1, 1, &buyer), "issued:");
    bed_done(b, issue(1, 2, &buyer));
    for (unsigned i = 0; i < 2; i++)
        bed_done(b, mint(&workers[i].key, &mint_secret));
    bed_done(b, issue(1, 2, &buyer));
    again = mk_decode_in(&b->arena, &broker_mint_type, b->answer);
    assert_int_equal(again->seq, 3);
    assert_memory_equal(again->evaluated.v, first->evaluated.v, 2 * sizeof(struct mk_b32));
    assert_true(books()->totals.sold == 5 && books()->totals.prepaid_microusd == 20);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

/* Worker 2 gives `third`. What was paid is always somewhere in the books. */
static const struct broker_shares *answer_and_book(uint8_t coupon, const char *third, uint64_t paid)
{
    const struct sealed s = ask(coupon);
    const struct broker_books *now;
    uint64_t sum;

    say(0, &s, "yes");
    say(1, &s, "yes");
    say(2, &s, third);
    now = books();
    sum = now->totals.prepaid_microusd + now->totals.kept_microusd;
    for (size_t i = 0; i < WORKERS; i++)
        sum += now->accounts.v[i].microusd;
    assert_int_equal(sum, paid);
    return bed_item(b, BROKER_SHARES, 0);
}

static void test_the_take_adds_up_and_a_steady_liars_weight_falls(void **state)
{
    const uint64_t price = 100003, paid = 8 * price, take = 12500;
    const struct reputation_entry half = {.key = {true, seats[1].peer}, .score_bps = 5000};
    const uint16_t falling[] = {8000, 6400, 5120, 4096};
    const struct broker_shares *shares;
    const struct broker_books *now;

    (void)state;
    buy(1, 8, paid);
    for (uint8_t i = 0; i < 4; i++) {
        shares = answer_and_book(i, "no", paid);
        assert_int_equal(shares->taken_microusd, (i + 1) * take);
        assert_true(shares->weights.v[0] == 10000 && shares->weights.v[2] == falling[i]);
    }
    bed_speak(b, &ranks, &(struct reputation_ranks){.entries = {&half, 1}});
    shares = answer_and_book(4, "yes", paid);
    assert_true(shares->weights.v[1] == 5000 && shares->weights.v[2] == 5277);
    now = books();
    assert_int_equal(now->seq, shares->books);
    assert_int_equal(now->accounts.v[1].microusd,
                     4 * ((price - take) / 2) + (price - take) * 5000 / 19096);
    assert_int_equal(now->accounts.v[2].microusd, (price - take) * 4096 / 19096);
}

int main(void)
{
    static struct mk_surface_spec forgetful[BROKER_ALL_SURFACES];
    const struct CMUnitTest tests[] = {
        CASE(test_43_the_first_prompt_has_the_coupon),
        CASE(test_44_a_made_up_coupon_spends_nothing),
        CASE(test_45_46_a_liar_dissents_and_its_first_answer_counts),
        CASE(test_47_a_copy_has_no_vote_and_no_wages),
        CASE(test_48_three_answers_are_split),
        CASE(test_a_prompt_that_nobody_answers_keeps_the_coupon),
        CASE(test_51_late_keeps_the_coupon),
        CASE(test_52_a_mint_with_another_key_is_refused),
        CASE(test_53_a_prompt_that_comes_again_has_one_result),
        CASE(test_only_the_operators_paid_lots_are_issued_once),
        CASE(test_damaged_prompts_and_false_digests_do_not_open),
        CASE(test_random_workers_neither_make_nor_lose_money),
        cmocka_unit_test_setup_teardown(test_the_take_adds_up_and_a_steady_liars_weight_falls,
                                        setup_shares, teardown),
        CASE(test_a_payment_counts_on_a_busy_market),
        cmocka_unit_test_prestate_setup_teardown(test_coupons_that_left_the_stream_are_minted_again,
                                                 setup, teardown, forgetful),
    };

    memcpy(forgetful, broker_all_surfaces, sizeof forgetful);
    forgetful[BROKER_MINT].retain_commits = 1;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
