/* test_rounds.c - the machine's rules on two replicas, and whole members under faults.
 *
 * "dirty N" is input N of lib/sources/test/dirty_inputs.txt. */
#include "unit.h"

#include "price-oracle/history.h"
#include "sim_committee.h"
#include "twins.h"

#include <mosaik/crypto.h>
#include <string.h>

#define SOURCES 7u /* six of A/B, and one of C/D, which is due in even rounds */
#define PRICES(...) ((const int64_t[SOURCES]){__VA_ARGS__})
#define READER "cd -- '.' && exec 'coalition' oracle read -"

static const char file[] =
    "schema_version = 1\nkind = 'organism'\nname = 'test'\n"
    "[content]\ntype = 'price-oracle'\ncadence = '1s'\n"
    "evm = {deviation_bps = 50, heartbeat = '1h'}\n"
    "[[content.pairs]]\nbase = 'A'\nquote = 'B'\nscale = 2\nmin_sources = 1\nfresh_sources = 2\n"
    "sources = [{file='0'}, {file='1'}, {file='2'}, {file='3'}, {file='4'}, {file='5'}]\n"
    "[[content.pairs]]\nbase = 'C'\nquote = 'D'\nscale = 2\nevery = 2\nsources = [{file='6'}]\n";

static struct twins *twins;

static int rounds_open(void **state)
{
    (void)state;
    twins = twins_open(&price_oracle_service, file);
    return 0;
}

static int rounds_done(void **state)
{
    (void)state;
    return twins_close(twins) ? 0 : -1;
}

static struct price_oracle_command rounds_signed(const struct mk_key *key,
                                                 const struct mk_id *deployment, uint64_t round,
                                                 const struct price_oracle_quote *quotes, size_t n)
{
    struct price_oracle_observation o = {round, .quotes = {quotes, n}};
    struct mk_buf message = {0};

    mk_buf_put_str(&message, "oracle.obs.v1");
    mk_buf_put(&message, deployment, sizeof *deployment);
    price_oracle_put_unsigned(&message, &o);
    mk_sign(key, mk_buf_bytes(&message), &o.signature);
    mk_buf_done(&message);
    return (struct price_oracle_command){price_oracle_command_Observe, .u.observe = {o}};
}

static int rounds_send(const struct mk_key *sender, struct price_oracle_command c)
{
    return twins_send(twins, sender, &price_oracle_command_type, &c);
}

static int rounds_quote(const struct mk_key *key, uint64_t round,
                        const struct price_oracle_quote *quotes, size_t n)
{
    return rounds_send(key, rounds_signed(key, &twins->example.start.deployment, round, quotes, n));
}

static int rounds_observe(unsigned member, uint64_t round, const int64_t *prices)
{
    struct price_oracle_quote quotes[SOURCES];
    size_t n = 0;

    for (uint16_t i = 0; i < SOURCES; i++)
        if (prices[i] > 0)
            quotes[n++] = (struct price_oracle_quote){i, prices[i]};
    return rounds_quote(&twins->members[member], round, quotes, n);
}

static int rounds_close(uint64_t round)
{
    return rounds_send(&twins->members[0], (struct price_oracle_command){price_oracle_command_Close,
                                                                         .u.close = {round}});
}

static struct price_tick rounds_tick(const struct mk_surfaces *s, uint64_t seq)
{
    struct price_tick t = {0};
    struct mk_bytes item;

    if (mk_stream_get(s, 0, seq, &item) == 0)
        assert_int_equal(mk_decode(&t, &price_tick_type, item, NULL, NULL), 0);
    return t;
}

static struct price_tick rounds_last(void)
{
    return rounds_tick(twins_surfaces(twins), mk_surface_index(twins_surfaces(twins), 0));
}

static struct price_tick rounds_all_see(uint64_t round, const int64_t *prices)
{
    for (unsigned member = 0; member < TWINS_MEMBERS; member++)
        assert_int_equal(rounds_observe(member, round, prices), 0);
    return rounds_last();
}

static void rounds_expect(struct price_tick t, uint64_t price, uint64_t confidence, unsigned count,
                          bool stale)
{
    assert_int_equal((uint64_t)t.price.mantissa, price);
    assert_int_equal((uint64_t)t.confidence.mantissa, confidence);
    assert_int_equal(t.source_count, count);
    assert_int_equal(t.stale, stale);
}

static void rounds_expect_report(const struct mk_surfaces *s, uint64_t seq, size_t vouchers)
{
    struct mk_arena arena = {0};
    struct price_oracle_report r;
    struct mk_bytes value;

    assert_int_equal(mk_map_get(s, 2, MK_BYTES("\003A/B", 4), &value), 0);
    assert_int_equal(mk_decode(&r, &price_oracle_report_type, value, &arena, NULL), 0);
    assert_int_equal(r.tick.seq, seq);
    assert_int_equal(r.vouchers.n, vouchers);
    mk_arena_done(&arena);
}

static void dirty_41_42_43_44_outliers(void **state)
{
    (void)state;
    rounds_expect(rounds_all_see(1, PRICES(2000, 20000, 2001)), 2000, 1, 2, false);
    rounds_expect(rounds_all_see(2, PRICES(2000, 20000)), 2000, 18000, 2, true);
    rounds_expect(rounds_all_see(3, PRICES(2000, 2000, 20000, 20000)), 2000, 18000, 4, true);
    rounds_expect(rounds_all_see(4, PRICES(2000, 2000, 2000, 2000, 2000, 2001)), 2000, 1, 6, false);
}

static void dirty_45_one_source_and_none(void **state)
{
    (void)state;
    rounds_expect(rounds_all_see(1, PRICES(2000)), 2000, 0, 1, true);
    assert_int_equal(rounds_all_see(2, PRICES(0)).seq, 1);
    assert_int_equal(rounds_all_see(3, PRICES(2000)).seq, 2);
    assert_int_equal(rounds_last().timestamp_ms, 3000);
}

static void dirty_46_a_liar_wins_only_where_two_report(void **state)
{
    (void)state;
    for (uint64_t round = 1; round <= 2; round++) {
        rounds_observe(0, round, PRICES(2000, 2000));
        rounds_observe(1, round, PRICES(1, 1, 1));
        assert_int_equal(
            round == 1 ? rounds_observe(2, round, PRICES(2000, 2000)) : rounds_close(round), 0);
        rounds_expect(rounds_last(), round == 1 ? 2000 : 1, 0, 2, false);
    }
}

static void a_removed_members_quotes_do_not_count(void **state)
{
    (void)state;
    assert_int_equal(rounds_observe(2, 1, PRICES(1, 1, 1)), 0);
    assert_int_equal(rounds_observe(0, 1, PRICES(2000, 2000)), 0);
    twins_remove(twins);
    assert_int_not_equal(rounds_close(1), 0);
    assert_int_equal(rounds_observe(1, 1, PRICES(2000, 2000)), 0);
    assert_int_equal(rounds_close(1), 0);
}

static void dirty_47_a_clock_an_hour_ahead(void **state)
{
    (void)state;
    assert_int_equal(rounds_observe(0, 3601, PRICES(1)), 0);
    assert_int_equal(rounds_close(3601), MK_EREFUSED);
    rounds_observe(0, 3602, PRICES(1));
    rounds_observe(1, 2, PRICES(2000));
    rounds_observe(2, 2, PRICES(2000));
    assert_int_equal(rounds_last().seq, 0);
    rounds_observe(1, 3, PRICES(5)); /* moving on closes round 2 */
    rounds_expect(rounds_last(), 2000, 0, 1, true);
    assert_int_equal(rounds_close(2), MK_ESTALE);
}

static void a_member_returns_once_its_clock_is_right(void **state)
{
    (void)state;
    assert_true(twins_close(twins));
    twins = twins_open_unrevised(&price_oracle_service, file);
    assert_int_equal(rounds_observe(0, 3601, PRICES(1)), 0);
    assert_int_equal(rounds_observe(0, 2, PRICES(2000)), MK_ESTALE);
    twins_revise(twins);
    assert_int_equal(rounds_observe(1, 3601, PRICES(1)), 0); /* a majority, which must not close */
    assert_int_equal(rounds_all_see(2, PRICES(2000)).timestamp_ms, 2000);
    assert_int_equal(rounds_observe(0, 4, PRICES(2000)), 0);
    assert_int_equal(rounds_observe(0, 3, PRICES(2000)), MK_ESTALE); /* only overtaken */
}

static void dirty_51_replayed_and_foreign_observations(void **state)
{
    const struct mk_key *first = &twins->members[0], *second = &twins->members[1];

    (void)state;
    assert_int_equal(rounds_quote(first, 1, NULL, 0), 0);
    assert_int_equal(rounds_quote(first, 1, NULL, 0), MK_ESTALE);
    assert_int_equal(rounds_send(second, rounds_signed(second, &(struct mk_id){{1}}, 1, NULL, 0)),
                     MK_EREFUSED);
    assert_int_equal(
        rounds_send(second, rounds_signed(first, &twins->example.start.deployment, 1, NULL, 0)),
        MK_EREFUSED);
    assert_int_equal(rounds_quote(&twins->stranger, 1, NULL, 0), MK_EREFUSED);
    assert_int_equal(rounds_quote(second, UINT64_MAX, NULL, 0), MK_EREFUSED);
}

static void dirty_50_52_bad_quotes(void **state)
{
    const struct price_oracle_quote bad[] = {{6, 1}, {1, 1, 10001}, {7, 1},
                                             {0, 1}, {1, 0},        {1, SOURCES_PRICE_MAX + 1}};

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        const struct price_oracle_quote quotes[] = {{0, 1}, bad[i]};

        assert_int_equal(rounds_quote(&twins->members[0], 1, quotes, 2), MK_EREFUSED);
    }
    rounds_all_see(2, PRICES([6] = 1));
    assert_int_equal(mk_surface_index(twins_surfaces(twins), 1), 1);
}

static void reports_follow_moves_and_take_one_voucher_each(void **state)
{
    struct price_oracle_command c = {price_oracle_command_Vouch, .u.vouch = {.seq = 1, .v = 27}};
    uint8_t signature[65], any[32] = {1};

    (void)state;
    rounds_all_see(1, PRICES(2000, 2000));
    assert_int_equal(rounds_send(&twins->members[0], c), MK_EREFUSED);
    mk_evm_sign(signature, any, any);
    memcpy(&c.u.vouch.signature, signature, sizeof c.u.vouch.signature);
    assert_int_equal(rounds_send(&twins->members[0], c), 0);
    assert_int_equal(rounds_send(&twins->members[0], c), MK_ESTALE);
    rounds_all_see(2, PRICES(2009, 2009));
    rounds_all_see(3, PRICES(9000)); /* stale */
    rounds_expect_report(twins_surfaces(twins), 1, 1);
    rounds_all_see(4, PRICES(2010, 2010));
    assert_int_equal(rounds_send(&twins->members[1], c), MK_ESTALE);
    rounds_expect_report(twins_surfaces(twins), 4, 0);
}

/* --- whole members --- */

/* Speaks for each member's reader. The price is a thousand times the round. */
static void rounds_play(struct sim_committee *c, unsigned round)
{
    char lines[256];

    snprintf(lines, sizeof lines,
             "{\"round\":%u,\"evidence\":\"%064d\",\"quotes\":[[0,\"%u000\",0],[1,\"%u000\",0]]}"
             "\nnoise\n{\"close\":%u}\n",
             round, 0, round, round, round);
    for (unsigned i = 0; i < c->members; i++)
        if (world_is_up(c->w, i))
            assert_true(world_input(c->w, i, READER, lines));
}

static void dirty_48_a_lone_member_whose_clock_goes_back(void **state)
{
    struct world *w = world_new(1);
    struct sim_committee *c = sim_committee_open(
        w, &(struct sim_committee_options){&price_oracle_service, file, .members = 1});

    (void)state;
    rounds_play(c, 10);
    world_run(w, 100);
    assert_true(world_input_end(w, 0, READER, MK_EIO)); /* the driver starts it again */
    for (unsigned round = 8; round <= 11; round++) {
        world_run(w, 1100);
        rounds_play(c, round);
    }
    world_run(w, 100);
    assert_int_equal(rounds_tick(sim_committee_surfaces(c), 2).timestamp_ms, 11000);
    world_free(w);
    sim_committee_free(c);
}

static void a_committee_takes_no_prices_without_quotes(void **state)
{
    const struct price_oracle_price price = {0, 100, 0, 1, 1};
    const struct price_oracle_command c = {price_oracle_command_Publish,
                                           .u.publish = {1, {&price, 1}}};

    (void)state;
    assert_int_equal(rounds_send(&twins->members[0], c), MK_EREFUSED);
    assert_int_equal(rounds_last().seq, 0);
}

static int rounds_publish(struct sim_committee *c, uint64_t round,
                          const struct price_oracle_price *v, size_t n)
{
    struct mk_buf b = {0};
    int rv;

    mk_encode(
        &b, &price_oracle_command_type,
        &(struct price_oracle_command){price_oracle_command_Publish, .u.publish = {round, {v, n}}});
    rv = sim_committee_say(c, 0, mk_buf_bytes(&b));
    mk_buf_done(&b);
    return rv;
}

static void a_sole_member_commits_prices_that_fit_the_content(void **state)
{
    static const struct price_oracle_price good = {0, 100, 2, 0x3, 0x7};
    static const struct price_oracle_price bad[] = {
        {2, 100, 2, 1, 1},    /* no such pair */
        {1, 100, 2, 1, 1},    /* not due in an odd round */
        {0, 0, 2, 1, 1},      /* no price */
        {0, 100, -1, 1, 1},   /* a negative distance */
        {0, 100, 2, 0, 1},    /* no source counted */
        {0, 100, 2, 3, 1},    /* one counted without a quote */
        {0, 100, 2, 1, 0x41}, /* a seventh source */
    };
    struct world *w = world_new(3);
    struct sim_committee *c = sim_committee_open(
        w, &(struct sim_committee_options){&price_oracle_service, file, .members = 1});
    struct price_tick t;

    (void)state;
    world_run(w, 5000);
    for (size_t i = 0; i < MK_COUNT(bad); i++)
        assert_int_equal(rounds_publish(c, 1, &bad[i], 1), MK_EREFUSED);
    assert_int_equal(rounds_publish(c, 1, (struct price_oracle_price[]){good, good}, 2),
                     MK_EREFUSED);
    assert_int_equal(rounds_publish(c, UINT64_MAX, &good, 1), MK_EREFUSED);
    assert_int_equal(rounds_publish(c, 1, &good, 1), 0);
    assert_int_equal(rounds_publish(c, 1, &good, 1), MK_ESTALE);
    t = rounds_tick(sim_committee_surfaces(c), 1);
    assert_true(t.price.mantissa == 100 && t.confidence.mantissa == 2 && t.source_count == 2 &&
                t.timestamp_ms == 1000);
    world_free(w);
    sim_committee_free(c);
}

static void ticks_and_vouchers_survive_every_fault(void **state)
{
    struct world *w = world_new(2);
    struct sim_committee *c =
        sim_committee_open(w, &(struct sim_committee_options){&price_oracle_service, file});
    struct price_tick last = {0};
    unsigned round = 0;

    (void)state;
    for (unsigned fault = 0; fault < SIM_FAULTS; fault++) {
        rounds_play(c, ++round);
        world_run(w, world_chaos(w, 5));
        sim_committee_strike(c, fault);
        rounds_play(c, ++round);
        world_run(w, 5000);
        if (fault == SIM_KILL_LEADER || fault == SIM_KILL_FOLLOWER)
            rounds_expect_report(sim_committee_surfaces(c), round, 2);
        sim_committee_recover(c);
        rounds_play(c, ++round);
        world_run(w, 10000);
        for (struct price_tick t;
             (t = rounds_tick(sim_committee_surfaces(c), last.seq + 1)).seq > 0; last = t)
            assert_true(t.seq == last.seq + 1 && t.timestamp_ms > last.timestamp_ms &&
                        t.price.mantissa == t.timestamp_ms);
        assert_int_equal(last.timestamp_ms, round * 1000);
        rounds_expect_report(sim_committee_surfaces(c), last.seq, 3);
    }
    world_free(w);
    sim_committee_free(c);
}

static void a_guest_runs_only_the_content_that_it_was_launched_for(void **state)
{
    const struct mk_id content = {{1}};

    (void)state;
    assert_false(price_oracle_launched_for_other(&content, (const uint8_t[48]){0}));
    assert_false(price_oracle_launched_for_other(&content, (const uint8_t[48]){1}));
    assert_true(price_oracle_launched_for_other(&content, (const uint8_t[48]){1, [31] = 1}));
}

static void history_keeps_an_hour_and_rebuilds_proofs(void **state)
{
    enum { TICKS = 5, SPACING_S = 1200 };
    struct mk_buf items[TICKS] = {{0}}, proof = {0}, expected = {0};
    struct mk_peer_signature signature = {twins->members[0].peer};
    struct mk_chain_link links[TICKS];
    struct price_oracle_history h = {0};

    (void)state;
    for (unsigned i = 0; i < TICKS; i++) {
        struct price_tick t = {
            (i + 1) * SPACING_S * 1000, {MK_STR("A"), MK_STR("B")}, {(i + 1) * 100}, .seq = i + 1};

        mk_encode(&items[i], &price_tick_type, &t);
        links[i] = (struct mk_chain_link){mk_schema_digest(&price_tick_type),
                                          mk_hash(mk_buf_bytes(&items[i]))};
    }
    for (unsigned i = 0; i < TICKS; i++) {
        struct mk_exhibit e = {.index = i + 1,
                               .payload = mk_buf_bytes(&items[i]),
                               .between = {links + i + 1, TICKS - i - 1},
                               .certificate.signatures = {&signature, 1}};

        price_oracle_history_add(&h, &e);
        if (e.index == 3)
            mk_encode(&expected, &mk_exhibit_type, &e);
        mk_buf_done(&items[i]);
    }
    assert_true(h.latest->mean_price == 400);
    assert_null(price_oracle_history_at(&h, 2 * SPACING_S));
    assert_null(price_oracle_history_at(&h, TICKS * SPACING_S + 1));
    price_oracle_history_prove(&proof, price_oracle_history_at(&h, 2 * SPACING_S + 1));
    assert_true(mk_bytes_eq(mk_buf_bytes(&proof), mk_buf_bytes(&expected)));
    price_oracle_history_clear(&h);
    mk_buf_done(&proof);
    mk_buf_done(&expected);
}

int main(void)
{
#define ROUNDS_TEST(f) cmocka_unit_test_setup_teardown(f, rounds_open, rounds_done)
    const struct CMUnitTest tests[] = {
        ROUNDS_TEST(dirty_41_42_43_44_outliers),
        ROUNDS_TEST(dirty_45_one_source_and_none),
        ROUNDS_TEST(dirty_46_a_liar_wins_only_where_two_report),
        ROUNDS_TEST(a_removed_members_quotes_do_not_count),
        ROUNDS_TEST(dirty_47_a_clock_an_hour_ahead),
        ROUNDS_TEST(a_member_returns_once_its_clock_is_right),
        ROUNDS_TEST(dirty_51_replayed_and_foreign_observations),
        ROUNDS_TEST(dirty_50_52_bad_quotes),
        ROUNDS_TEST(reports_follow_moves_and_take_one_voucher_each),
        ROUNDS_TEST(dirty_48_a_lone_member_whose_clock_goes_back),
        ROUNDS_TEST(a_committee_takes_no_prices_without_quotes),
        ROUNDS_TEST(a_sole_member_commits_prices_that_fit_the_content),
        ROUNDS_TEST(ticks_and_vouchers_survive_every_fault),
        cmocka_unit_test(a_guest_runs_only_the_content_that_it_was_launched_for),
        ROUNDS_TEST(history_keeps_an_hour_and_rebuilds_proofs),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
