/* test_clearing.c - properties of the clearings. Numbers cite lib/span/test/cheats.txt. */
#include "unit.h"

#include "market/market.h"

#define SEEDS 300u

static struct mk_arena arena;
static struct market_entry entries[MARKET_BIDS_MAX][MARKET_ENTRIES_MAX];
static struct market_bid bids[MARKET_BIDS_MAX];
static uint64_t drawn;

static int setup(void **state)
{
    (void)state;
    for (unsigned i = 0; i < MARKET_BIDS_MAX; i++)
        bids[i] = (struct market_bid){{{1, (uint8_t)i}}, {entries[i], 1}};
    drawn = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    mk_arena_done(&arena);
    return 0;
}

static uint64_t below(uint64_t n)
{
    struct mk_id hash = mk_hash(MK_BYTES(&drawn, sizeof drawn));

    memcpy(&drawn, hash.b, sizeof drawn);
    return drawn % n;
}

static struct market_record clear(uint8_t clearing, uint16_t units, uint64_t reserve, size_t n)
{
    struct market_record r = {.clearing = clearing,
                              .bound = 1000,
                              .posted = {.units = units, .reserve = reserve},
                              .cleared.bids = {bids, n}};

    market_clear(&r, &arena);
    return r;
}

static void draw_bids(size_t n, size_t n_entries, unsigned units, uint64_t top)
{
    for (size_t i = 0; i < n; i++) {
        bids[i].entries.n = n_entries;
        for (size_t k = 0; k < n_entries; k++)
            entries[i][k] = (struct market_entry){(uint16_t)below(units + 1), below(top)};
    }
}

/* What the first bidder gains, if these are its true values. */
static int64_t gain(struct market_record r, const struct market_entry *truth)
{
    const struct market_award *a = r.cleared.awards.v;
    uint64_t value = 0;

    if (r.cleared.awards.n == 0 || !mk_peer_eq(&a->peer, &bids[0].peer))
        return 0;
    for (size_t k = 0; k < bids[0].entries.n; k++)
        if (truth[k].item == (r.clearing == market_clearing_Items ? a->item : a->quantity) &&
            truth[k].amount > value)
            value = truth[k].amount;
    return (int64_t)value - (int64_t)a->pays;
}

static void test_no_lie_beats_the_truth_under_vcg(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        uint8_t clearing = seed % 2 ? market_clearing_Items : market_clearing_Packages;
        struct market_entry truth[MARKET_ENTRIES_MAX];
        int64_t honest;

        draw_bids(10, 4, 8, 30);
        memcpy(truth, entries[0], sizeof truth);
        honest = gain(clear(clearing, 8, 2, 10), truth);
        assert_true(honest >= 0);
        for (size_t k = 0; k < 4; k++)
            entries[0][k].amount = below(60);
        assert_true(gain(clear(clearing, 8, 2, 10), truth) <= honest);
    }
}

static void test_the_largest_lots_sell_each_unit_once(void **state)
{
    (void)state;
    for (uint8_t clearing = 0; clearing < market_clearing_Fund; clearing++) {
        uint16_t units = clearing == market_clearing_Items ? MARKET_ITEMS_MAX : MARKET_UNITS_MAX;
        struct market_awards awards;
        uint64_t sold = 0, items = 0;

        draw_bids(MARKET_BIDS_MAX, MARKET_ENTRIES_MAX, units, MARKET_AMOUNT_MAX);
        awards = clear(clearing, units, 7, MARKET_BIDS_MAX).cleared.awards;
        for (const struct market_award *a = awards.v; a < awards.v + awards.n; a++) {
            assert_in_range(a->pays, 7 * a->quantity, MARKET_AMOUNT_MAX * a->quantity);
            sold += a->quantity;
            items |= 1ull << a->item;
        }
        assert_int_equal(sold, units);
        assert_int_equal(__builtin_popcountll(items),
                         clearing >= market_clearing_Items ? units : 1);
    }
}

static void test_a_stake_under_two_names_is_paid_as_one(void **state) /* 15 */
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        uint64_t stake = 1 + below(MARKET_AMOUNT_MAX), part = below(stake),
                 other = below(MARKET_AMOUNT_MAX), merit = below(20001);
        uint64_t merits[] = {merit, below(20001), merit};
        uint64_t one[] = {stake, other}, two[] = {stake - part, other, part};

        market_pool(one, merits, 2, 5000);
        market_pool(two, merits, 3, 5000);
        assert_in_range(two[0] + two[2], one[0] - 2, one[0] + 2);
        assert_int_equal(two[0] + two[1] + two[2], stake + other + 5000);
    }
}

static void test_two_givers_cannot_drain_a_fund(void **state) /* 28 */
{
    (void)state;
    entries[0][0] = entries[1][0] = (struct market_entry){0, MARKET_AMOUNT_MAX};
    assert_int_equal(clear(market_clearing_Fund, 1, MARKET_AMOUNT_MAX, 2).cleared.matched.v[0],
                     1999);
}

static void test_two_keys_pay_less_for_a_package(void **state) /* 29: it works */
{
    struct market_awards awards;

    (void)state;
    entries[0][0] = (struct market_entry){2, 90};
    entries[1][0] = (struct market_entry){2, 160};
    assert_int_equal(clear(market_clearing_Packages, 2, 0, 2).cleared.awards.v[0].pays, 90);
    entries[1][0] = entries[2][0] = (struct market_entry){1, 80};
    awards = clear(market_clearing_Packages, 2, 0, 3).cleared.awards;
    assert_int_equal(awards.v[0].pays + awards.v[1].pays, 20);
}

static void test_a_losing_bid_changes_who_wins_a_tie(void **state) /* 30 */
{
    unsigned first_wins = 0;

    (void)state;
    entries[0][0] = entries[1][0] = (struct market_entry){1, 1000};
    for (unsigned amount = 0; amount < 100; amount++) {
        entries[2][0] = (struct market_entry){1, amount};
        first_wins += mk_peer_eq(&clear(market_clearing_First, 1, 0, 3).cleared.awards.v[0].peer,
                                 &bids[0].peer);
    }
    assert_in_range(first_wins, 35, 65);
}

static void test_other_awards_than_the_bids_give_are_found(void **state) /* 31 */
{
    struct market_record r;
    struct market_award award;

    (void)state;
    draw_bids(8, 4, 1, 100);
    r = clear(market_clearing_Uniform, 1, 0, 8);
    award = r.cleared.awards.v[0];
    r.cleared.awards.v = &award;
    assert_int_equal(market_verify(&r, NULL), 0);
    award.pays++;
    assert_int_equal(market_verify(&r, NULL), MK_EREFUSED);
    award.pays--;
    r.cleared.bids.n--;
    assert_int_equal(market_verify(&r, NULL), MK_EREFUSED);
    r.clearing = market_clearing_Pool; /* and it has no merits */
    assert_int_equal(market_verify(&r, NULL), MK_EREFUSED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_no_lie_beats_the_truth_under_vcg, setup, teardown),
        cmocka_unit_test_setup_teardown(test_the_largest_lots_sell_each_unit_once, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_stake_under_two_names_is_paid_as_one, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_two_givers_cannot_drain_a_fund, setup, teardown),
        cmocka_unit_test_setup_teardown(test_two_keys_pay_less_for_a_package, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_losing_bid_changes_who_wins_a_tie, setup, teardown),
        cmocka_unit_test_setup_teardown(test_other_awards_than_the_bids_give_are_found, setup,
                                        teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
