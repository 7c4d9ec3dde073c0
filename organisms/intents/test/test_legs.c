/* test_legs.c - the router's rules for signed intents with legs. */
#include "span/test/bed.h"

#include "intents/intents.h"
#include "span/test/observers/lattices.h"
#include "unseal/unseal.h"

#define STEP_MS 1000u
#define WINDOW_MS 2000u
#define OPEN_MS 600000u
#define FEED 9u

static const struct mk_member_id lattices[2] = {{{0xa1}}, {{0xa2}}};
static const struct mk_id router = {{0xee}}; /* the bed's machines have this stable id */
static struct bed_member unseals[2];
static struct bed b;

static struct evm_account account(uint8_t number)
{
    struct evm_account a = {{number}};

    assert_int_equal(mk_evm_address(a.address.b, a.key), 0);
    return a;
}

static struct intents_signed sign(struct intents_terms terms, uint8_t user)
{
    const struct evm_account by = account(user);
    struct intents_signed x = {terms};

    intents_sign(&x, &router, &by);
    return x;
}

/** Of the account 1, with a leg of so much data for each of the first n lattices. */
static struct intents_terms terms(uint64_t nonce, unsigned n, size_t data)
{
    const struct evm_account by = account(1);
    const struct evm_tx tx = {EVM_TX_DYNAMIC_FEE, 1, nonce,
                              .data = {mk_arena_take(&b.arena, data + 1), data}};
    struct intents_leg *legs = mk_arena_take(&b.arena, n * sizeof *legs);

    for (unsigned i = 0; i < n; i++)
        legs[i] = (struct intents_leg){lattices[i], evm_tx_signed(&tx, &by, &b.arena)};
    return (struct intents_terms){{.nonce = nonce,
                                   .open_deadline = BED_START_MS + OPEN_MS,
                                   .fill_deadline = BED_START_MS + OPEN_MS,
                                   .targets = {lattices, n}},
                                  {legs, n}};
}

static int publish(struct intents_signed x)
{
    return bed_send(
        &b, &b.operator_, &intents_command_type,
        &(struct intents_command){intents_command_PublishSigned, .u.publish_signed = x});
}

/** Returns the route that the pool has closed. x may be NULL. */
static const struct lattice_route *pool(unsigned lattice, uint64_t slot,
                                        const struct intents_signed *x)
{
    struct unseal_order order = {0};
    struct mk_buf tx = {0};

    mk_buf_put_str(&tx, INTENTS_SIGNED_PREFIX);
    if (x != NULL)
        mk_encode(&tx, &intents_signed_type, x);
    order.tx = mk_buf_bytes(&tx);
    bed_done(&b,
             bed_say(&b, &unseals[lattice], &(struct unseal_pool){slot, .orders = {&order, 1}}));
    mk_buf_done(&tx);
    return bed_item(&b, INTENTS_ROUTES, 0);
}

static void open_router(const char *keys)
{
    lattices_start(&b, &intents_service, keys, &unseal_evidence, lattices, unseals, 2);
    pool(0, 10, NULL);
    pool(1, 50, NULL);
}

static void end_window(void)
{
    bed_pass(&b, STEP_MS);
    bed_pass(&b, WINDOW_MS);
}

static void each_leg_goes_to_its_lattice_and_each_slot_is_closed_once(void **state)
{
    const struct lattice_route *route;
    struct intents_signed x;
    struct mk_id id;

    (void)state;
    open_router("lead = 2");
    x = sign(terms(1, 2, 0), 1);
    id = intents_terms_id(&router, &x.terms);
    assert_int_equal(pool(0, 11, &x)->slot, 12);
    pool(1, 51, &x);
    bed_refused(
        &b,
        bed_send(&b, &b.operator_, &intents_command_type,
                 &(struct intents_command){intents_command_Quote, .u.quote = {id, lattices[0]}}),
        "it has legs");
    end_window();
    assert_non_null(bed_entry(&b, INTENTS_ROUTED, &(struct society_at){lattices[1], 53}));
    pool(1, 51, NULL);
    assert_int_equal(bed_length(&b, INTENTS_ROUTES), 4);
    route = pool(1, 52, &x);
    assert_true(route->slot == 53 && route->target.b[0] == 0xa2 && route->legs.n == 1);
    assert_true(mk_id_eq(&route->legs.v[0].origin.intent, &id) &&
                route->legs.v[0].origin.legs == 2);
    assert_true(route->legs.v[0].origin.member.b[0] == 0xa1 && route->legs.v[0].origin.slot == 11);
    route = pool(0, 15, NULL); /* it has skipped slots */
    assert_true(route->slot == 16 && route->legs.n == 1);
    end_window();
    assert_int_equal(pool(1, 53, NULL)->legs.n, 0);
    bed_close(&b);
}

static void only_its_user_signs_an_intent_and_its_legs(void **state)
{
    const struct evm_account user = account(1);
    struct intents_terms t;
    struct intents_signed x;

    (void)state;
    open_router("");
    x = sign(terms(1, 2, 0), 1);
    x.terms.intent.nonce++;
    bed_refused(&b, publish(x), "signature:");
    pool(0, 11, &x);
    intents_sign(&x, &(struct mk_id){{1}}, &user);
    bed_refused(&b, publish(x), "signature:");
    bed_refused(&b, publish(sign(terms(1, 2, 0), 2)), "legs: each must be");
    t = terms(1, 2, 0);
    t.legs.n = 1;
    bed_refused(&b, publish(sign(t, 1)), "legs: targets");
    t = terms(1, 2, 0);
    t.intent.targets.n = 1;
    bed_refused(&b, publish(sign(t, 1)), "legs: targets");
    bed_refused(&b, publish(sign(terms(1, 2, INTENTS_LEGS_BYTES_MAX / 2), 1)), "legs: together");
    t = terms(1, 1, 0);
    t.at_most.some = true;
    bed_refused(&b, publish(sign(t, 1)), "limit:");
    assert_int_equal(bed_cap(&b, "open_intents").used, 0);
    bed_close(&b);
}

static void an_intent_waits_until_all_its_legs_have_room(void **state)
{
    (void)state;
    open_router("");
    for (uint64_t nonce = 1; nonce <= 3; nonce++)
        bed_done(&b, publish(sign(terms(nonce, 1, 3900), 1)));
    bed_done(&b, publish(sign(terms(4, 2, 1000), 1)));
    end_window();
    assert_int_equal(pool(1, 51, NULL)->legs.n, 0);
    assert_int_equal(pool(0, 11, NULL)->legs.n, 3);
    bed_pass(&b, 20ull * WINDOW_MS);
    pool(0, 12, NULL);
    end_window(); /* the second lattice has stalled */
    assert_int_equal(pool(0, 13, NULL)->legs.n, 0);
    pool(1, 52, NULL);
    end_window();
    assert_true(pool(0, 14, NULL)->legs.n == 1 && pool(1, 53, NULL)->legs.n == 1);
    bed_close(&b);
}

static void a_limit_waits_for_a_fresh_tick_and_cites_it(void **state)
{
    static struct mk_surface_spec ticks;
    struct price_tick tick = {BED_START_MS, {MK_STR_INIT("EUR"), MK_STR_INIT("USD")}, {108500, 5}};
    const struct lattice_route *route;
    struct intents_terms t;
    struct bed_member feed;

    (void)state;
    ticks = price_feed_surface("EUR/USD");
    feed = bed_member(FEED, (struct mk_evidence_surface){&ticks, "seq"});
    lattices_start_unrevised(&b, &intents_service, "pair = 'EUR/USD'\npatience = 0",
                             &unseal_evidence, lattices, unseals, 2, &feed);
    bed_revise(&b);
    pool(0, 10, NULL);
    t = terms(1, 1, 0);
    t.at_least = (struct intents_limit){true, {1, 0}};
    t.at_most = (struct intents_limit){true, {1085, 3}};
    tick.seq++;
    bed_done(&b, bed_say(&b, &feed, &tick));
    bed_pass(&b, COA_MINUTE_MS);
    bed_done(&b, publish(sign(t, 1)));
    end_window(); /* that tick is too old */
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(pool(0, 11 + i, NULL)->legs.n, 0);
        tick.timestamp_ms = b.now_ms;
        tick.price = (struct price_decimal[]){{108501, 5}, {99999, 5}, {108500, 5}}[i];
        tick.seq++;
        bed_done(&b, bed_say(&b, &feed, &tick));
        end_window();
    }
    route = pool(0, 14, NULL);
    assert_true(route->legs.n == 1 && route->legs.v[0].origin.tick.v.clock == 4);
    assert_true(mk_id_eq(&route->legs.v[0].origin.tick.v.commit, &feed.commit));

    /* These overflow on the way to the other's scale. */
    t.at_least.v = (struct price_decimal){(mk_i128_d)1 << 125, 0};
    bed_refused(&b, publish(sign(t, 1)), "at_least is above at_most");
    t.at_least.v = (struct price_decimal){2, 255};
    bed_done(&b, publish(sign(t, 1)));
    bed_close(&b);
}

static void before_revision_1_there_are_no_legs(void **state)
{
    struct intents_signed x;

    (void)state;
    lattices_start_unrevised(&b, &intents_service, "", &unseal_evidence, lattices, unseals, 2,
                             NULL);
    x = sign(terms(1, 1, 0), 1);
    bed_refused(&b, publish(x), "unknown variant");
    assert_null(pool(0, 10, &x));
    assert_int_equal(bed_cap(&b, "open_intents").used, 0);
    bed_revise(&b);
    assert_int_equal(pool(0, 11, &x)->slot, 11);
    assert_int_equal(bed_cap(&b, "open_intents").used, 1);
    bed_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_leg_goes_to_its_lattice_and_each_slot_is_closed_once),
        cmocka_unit_test(only_its_user_signs_an_intent_and_its_legs),
        cmocka_unit_test(an_intent_waits_until_all_its_legs_have_room),
        cmocka_unit_test(a_limit_waits_for_a_fresh_tick_and_cites_it),
        cmocka_unit_test(before_revision_1_there_are_no_legs),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
