/* test_sealed.c - sealing, the ceremony, and the rules of unseal and offer with their cheats. */
#include "rules.h"

#include "lattice/ceremony.h"

#include <mosaik/text.h>

#define TEXT(literal) MK_BYTES(literal, sizeof(literal) - 1)

static struct mk_bytes sealed(struct rules *r, const struct lattice_key *to,
                              struct lattice_label label, struct mk_bytes plain)
{
    struct mk_buf b = {0};

    assert_int_equal(lattice_seal(r->bed->loop, &b, &to->public, &label, plain), 0);
    return rules_keep(r, &b);
}

static struct lattice_shares shares_of(struct rules *r, unsigned seat, uint8_t kind,
                                       const struct mk_bytes *ciphertexts, size_t n)
{
    const enum lattice_organism o = kind == LATTICE_ORDER ? LATTICE_UNSEAL : LATTICE_OFFER;
    struct mk_b32 *heads = mk_arena_take(&r->bed->arena, n * sizeof *heads);
    struct lattice_shares s;
    struct mk_scalar nonce;

    for (size_t i = 0; i < n; i++)
        memcpy(&heads[i], ciphertexts[i].p, sizeof *heads);
    lattice_scalar_draw(r->bed->loop, &nonce);
    assert_int_equal(lattice_shares_make(&s, &r->plan->seats[o][seat - 1],
                                         &(struct lattice_label){r->deployment, kind, SLOT},
                                         (struct lattice_points){heads, n}, &nonce, &r->bed->arena),
                     0);
    return s;
}

static const char *share(struct rules *r, struct lattice_shares s)
{
    if (r->service->command == &offer_command_type)
        return rules_send(r, &(struct offer_command){offer_command_Shares, .u.shares = s}, NULL, 0);
    return rules_send(r, &(struct unseal_command){unseal_command_Shares, .u.shares = s}, NULL, 0);
}

static void open_all(struct rules *r, uint8_t kind, const struct mk_bytes *ciphertexts, size_t n)
{
    assert_taken(share(r, shares_of(r, 3, kind, ciphertexts, n)));
    assert_taken(share(r, shares_of(r, 2, kind, ciphertexts, n)));
}

/* --- sealing ---------------------------------------------------------------------------------- */

static void a_changed_ciphertext_does_not_check_and_one_seat_opens_nothing(void **state)
{
    struct rules *r = *state;
    const struct lattice_label label = {r->deployment, LATTICE_ORDER, SLOT};
    const struct mk_bytes c = sealed(r, &r->plan->unseal.key, label, TEXT("hello"));
    const struct lattice_shares shares[] = {shares_of(r, 1, LATTICE_ORDER, &c, 1),
                                            shares_of(r, 3, LATTICE_ORDER, &c, 1)};
    const struct mk_b32 one = lattice_shares_combine(shares, 1, 0),
                        both = lattice_shares_combine(shares, 2, 0);
    struct mk_buf plain = {0};

    assert_true(lattice_sealed_check(&label, c));
    for (size_t i = 0; i < c.n; i++) {
        uint8_t *changed = mk_arena_copy(&r->bed->arena, c.p, c.n);

        changed[i] ^= (uint8_t)(1u << i % 8);
        assert_false(lattice_sealed_check(&label, MK_BYTES(changed, c.n)));
        assert_false(lattice_sealed_check(&label, MK_BYTES(c.p, i)));
    }
    assert_int_equal(lattice_open(&plain, &label, c, &one), MK_ESIGNATURE);
    assert_int_equal(lattice_open(&plain, &label, c, &both), 0);
    assert_true(mk_bytes_eq(rules_keep(r, &plain), TEXT("hello")));
}

static void who_deals_wrongly_is_named(void **state)
{
    struct rules *r = *state;
    const struct lattice_ceremony c = {"offer", {{1}}, {r->plan->peers, 3}, 2, 1};
    const struct mk_key *members = r->plan->members;
    struct mk_arena *a = &r->bed->arena;
    struct lattice_deal deals[3];
    struct lattice_seat seat;
    struct lattice_key key;
    struct mk_fault fault;
    char hex[MK_ID_HEX];

    for (uint8_t i = 0; i < 3; i++)
        assert_int_equal(lattice_deal_make(&c, &deals[i], &members[i], (uint8_t[32]){i}, a, NULL),
                         0);
    assert_int_equal(lattice_deals_join(&c, &key, &seat, members, deals, 3, a, NULL), 0);
    assert_true(lattice_key_has_seat(&key, &seat));
    key.public = key.shares.v[0];
    assert_int_equal(lattice_key_check(&key, NULL), MK_EMALFORMED);

    deals[1].shares = deals[2].shares;
    assert_int_equal(lattice_deals_join(&c, &key, &seat, members, deals, 3, a, &fault),
                     MK_EREFUSED);
    assert_non_null(strstr(fault.text, "signature"));
    lattice_record_sign((struct lattice_signer){&members[1]}, "offer", &deals[1].ceremony,
                        &lattice_deal_type, &deals[1]);
    assert_int_equal(lattice_deals_join(&c, &key, &seat, members, deals, 3, a, &fault),
                     MK_EREFUSED);
    assert_non_null(strstr(fault.text, mk_arena_printf(&r->plan->arena, "%s is wrong",
                                                       mk_peer_hex(&members[1].peer, hex))));
}

static void a_seat_is_read_as_editors_save_it(void **state)
{
#define DIGITS "AB00000000000000000000000000000000000000000000000000000000000000"
    struct lattice_seat seat;

    (void)state;
    assert_int_equal(
        lattice_seat_parse(&seat, TEXT("\xef\xbb\xbflattice-seat-v1 offer 12 " DIGITS " \r\n\r\n"),
                           "offer", NULL),
        0);
    assert_true(seat.number == 12 && seat.secret[0] == 0xab);
    assert_int_equal(
        lattice_seat_parse(&seat, TEXT("lattice-seat-v1 offer 16 " DIGITS), "offer", NULL),
        MK_EMALFORMED);
    assert_int_equal(
        lattice_seat_parse(&seat, TEXT("lattice-seat-v1 offer 1 " DIGITS), "unseal", NULL),
        MK_EMALFORMED);
}

/* --- unseal ----------------------------------------------------------------------------------- */

static struct mk_bytes order_for(struct rules *r, const struct lattice_key *to, uint64_t slot,
                                 struct mk_bytes tx)
{
    struct mk_buf padded = {0};

    lattice_pad(&padded, r->plan->unseal.payload - LATTICE_SEAL_MORE, &unseal_order_type,
                &(struct unseal_order){tx});
    return sealed(r, to, (struct lattice_label){r->deployment, LATTICE_ORDER, slot},
                  rules_keep(r, &padded));
}

static struct mk_exhibit broadcast(struct rules *r, struct zipnet_broadcast b)
{
    return rules_commit(r, &r->plan->unseal.zipnet, &zipnet_evidence, b.slot, &b);
}

static const char *take(struct rules *r, struct mk_exhibit e)
{
    return rules_send(r, &(struct unseal_command){unseal_command_Take, .u.take = {e.pointer}}, &e,
                      1);
}

static const struct unseal_pool *pool_of(struct rules *r, uint64_t slot)
{
    return rules_item(r, UNSEAL_POOL, slot);
}

static void cheats_16_to_18_of_ciphertexts_and_shares(void **state)
{
    struct rules *r = *state;
    const struct lattice_key *key = &r->plan->unseal.key;
    struct lattice_shares s;
    struct mk_bytes items[5];

    rules_open(r, LATTICE_UNSEAL);
    items[0] = order_for(r, key, SLOT, TEXT("first"));
    items[1] = order_for(r, key, SLOT, TEXT("first"));
    items[2] = order_for(r, &r->plan->offer.key, SLOT, TEXT("to another key"));
    items[3] = order_for(r, key, SLOT, TEXT("second"));
    items[4] = order_for(r, key, SLOT - 1, TEXT("of the last slot"));
    assert_string_equal(share(r, shares_of(r, 1, LATTICE_ORDER, items, 4)),
                        "slot: 1234 has not begun");
    assert_taken(take(r, broadcast(r, (struct zipnet_broadcast){SLOT, .items = {items, 5}})));
    assert_string_equal(take(r, broadcast(r, (struct zipnet_broadcast){SLOT, .items = {items, 5}})),
                        "broadcast: it is taken already");
    assert_string_equal(share(r, shares_of(r, 1, LATTICE_ORDER, items, 5)),
                        "shares: of other ciphertexts");

    s = shares_of(r, 1, LATTICE_ORDER, items, 4);
    s.seat = 2;
    assert_string_equal(share(r, s), "shares: the proof is wrong");
    s.seat = 4;
    assert_string_equal(share(r, s), "shares: there is no seat 4");
    s.seat = 1;
    s.points.v =
        (const struct mk_b32[]){s.points.v[0], s.points.v[1], s.points.v[3], s.points.v[2]};
    assert_string_equal(share(r, s), "shares: the proof is wrong");
    assert_taken(share(r, shares_of(r, 1, LATTICE_ORDER, items, 4)));
    assert_string_equal(share(r, shares_of(r, 1, LATTICE_ORDER, items, 4)),
                        "shares: this seat has spoken");
    assert_null(pool_of(r, SLOT));
    assert_taken(share(r, shares_of(r, 3, LATTICE_ORDER, items, 4)));
    assert_int_equal(pool_of(r, SLOT)->voided, 3);
    assert_int_equal(pool_of(r, SLOT)->orders.n, 2);
    assert_true(mk_bytes_eq(pool_of(r, SLOT)->orders.v[1].tx, TEXT("second")));
}

static void cheats_19_and_20_of_broadcasts(void **state)
{
    struct rules *r = *state;
    struct mk_exhibit e;

    rules_open(r, LATTICE_UNSEAL);
    e = broadcast(r, (struct zipnet_broadcast){SLOT, .lost = 1});
    e.certificate = broadcast(r, (struct zipnet_broadcast){SLOT}).certificate;
    assert_non_null(strstr(take(r, e), "of another history"));
    r->plan->unseal.zipnet.deployment.b[0] ^= 1;
    assert_string_equal(take(r, broadcast(r, (struct zipnet_broadcast){SLOT})),
                        "broadcast: of another deployment");
    assert_null(pool_of(r, SLOT));
}

static void an_empty_pool_says_why(void **state)
{
    struct rules *r = *state;
    struct mk_bytes item;

    rules_open(r, LATTICE_UNSEAL);
    rules_turn(r, 1, 0);
    assert_int_equal(pool_of(r, 1)->cause.tag, lattice_cause_NoInput);
    assert_string_equal(take(r, broadcast(r, (struct zipnet_broadcast){1})), "slot: 1 is over");
    item = order_for(r, &r->plan->unseal.key, 2, TEXT("overtaken"));
    assert_taken(take(r, broadcast(r, (struct zipnet_broadcast){2, .items = {&item, 1}})));
    assert_taken(take(r, broadcast(r, (struct zipnet_broadcast){3, {lattice_cause_TooFew}})));
    assert_int_equal(pool_of(r, 2)->cause.tag, lattice_cause_Overtaken);
    assert_int_equal(pool_of(r, 3)->cause.tag, lattice_cause_TooFew);
    item = order_for(r, &r->plan->unseal.key, SLOT, TEXT("late"));
    assert_taken(take(r, broadcast(r, (struct zipnet_broadcast){SLOT, .items = {&item, 1}})));
    rules_turn(r, SLOT, 0);
    assert_int_equal(pool_of(r, SLOT)->cause.tag, lattice_cause_Late);
    assert_string_equal(share(r, shares_of(r, 1, LATTICE_ORDER, &item, 1)), "slot: 1234 is over");
}

/* --- offer ------------------------------------------------------------------------------------ */

/** offered 0 withdraws. The bundle's payee tells the searcher. */
static struct offer_bid bid_of(struct rules *r, uint8_t searcher, uint64_t version, evm_wei offered)
{
    const struct offer_bidder by = {
        r->bed->loop, {rules_key(r, searcher)}, r->deployment, &r->plan->offer};
    struct offer_bid b;

    assert_int_equal(offer_bid_make(&b, &by, SLOT, version, offered,
                                    offered > 0 ? &(struct offer_bundle){{{searcher}}} : NULL,
                                    &r->bed->arena, NULL),
                     0);
    return b;
}

static const char *bid(struct rules *r, unsigned signer, struct offer_bid b)
{
    return rules_sign(r, rules_key(r, signer),
                      &(struct offer_command){offer_command_Bid, .u.bid = b});
}

static void cheats_21_to_26_of_bids(void **state)
{
    struct rules *r = *state;
    const struct offer_outcome *outcome;
    struct offer_bid b;

    r->plan->offer.max_bids = 1;
    rules_open(r, LATTICE_OFFER);
    b = bid_of(r, 1, 2, 50);
    assert_string_equal(bid(r, 1, b), "slot: 1234 has not begun");
    rules_turn(r, SLOT, 0);
    assert_string_equal(bid(r, 2, b), "price: not sealed by its sender");
    assert_taken(bid(r, 1, b));
    assert_string_equal(bid(r, 1, bid_of(r, 1, 1, 90)), "version: 2 is known");
    assert_string_equal(share(r, shares_of(r, 1, LATTICE_PRICE, &b.sealed.v.price, 1)),
                        "shares: nothing is to be opened");
    b.version = 3;
    b.signature = bid_of(r, 2, 3, 50).signature;
    assert_string_equal(
        rules_send(r, &(struct offer_command){offer_command_Bid, .u.bid = b}, NULL, 0),
        "signature: not this peer's");
    b.sealed.v.bundle = bid_of(r, 2, 3, 50).sealed.v.bundle;
    assert_string_equal(bid(r, 1, b), "bundle: not sealed by its sender");
    b.sealed.v.bundle = MK_BYTES(mk_arena_take(&r->bed->arena, 700), 700);
    assert_string_equal(bid(r, 1, b), "bundle: 700 bytes, 656 are due");

    assert_string_equal(bid(r, 2, bid_of(r, 2, 1, 60)), "bid: the slot is full");
    assert_taken(bid(r, 1, bid_of(r, 1, 3, 0)));
    assert_string_equal(bid(r, 1, bid_of(r, 1, 2, 50)), "version: 3 is known");
    assert_taken(bid(r, 2, bid_of(r, 2, 1, 60)));
    rules_turn(r, SLOT, 1);
    assert_string_equal(bid(r, 2, bid_of(r, 2, 2, 70)), "slot: 1234 is closed");
    rules_turn(r, SLOT, 2);
    outcome = rules_item(r, OFFER_OUTCOMES, SLOT);
    assert_true(outcome->cause.tag == lattice_cause_Late && outcome->bids == 1 &&
                !outcome->winner.some);
}

/** Six searchers offer 60, 50, ... 10, and the bundles of the first `spoiled` are garbage. */
static const struct offer_outcome *auction(struct rules *r, unsigned spoiled)
{
    enum { N = 6 };
    const struct mk_bytes zeros = {mk_arena_take(&r->bed->arena, r->plan->offer.bundle_bytes),
                                   r->plan->offer.bundle_bytes};
    const struct offer_bids *listed;
    struct mk_bytes prices[N];
    struct offer_bid bids[N];

    r->plan->offer.rule.tag = offer_rule_SecondPrice;
    rules_open(r, LATTICE_OFFER);
    rules_turn(r, SLOT, 0);
    for (uint8_t i = 0; i < N; i++) {
        bids[i] = bid_of(r, i, 1, 60u - 10u * i);
        if (i < spoiled)
            bids[i].sealed.v.bundle = sealed(
                r, &r->plan->offer.key,
                (struct lattice_label){r->deployment, LATTICE_BUNDLE, SLOT, bids[i].peer}, zeros);
        assert_taken(bid(r, i, bids[i]));
    }
    rules_turn(r, SLOT, 1);
    listed = rules_item(r, OFFER_BIDS, SLOT);
    for (unsigned i = 0; i < N * N; i++) {
        if (mk_peer_eq(&listed->bids.v[i / N].searcher, &bids[i % N].peer))
            prices[i / N] = bids[i % N].sealed.v.price;
    }
    open_all(r, LATTICE_PRICE, prices, N);
    for (unsigned i = 0; rules_item(r, OFFER_OUTCOMES, SLOT) == NULL; i++) {
        assert_string_equal(
            share(r, shares_of(r, 1, LATTICE_BUNDLE, &bids[i + 1].sealed.v.bundle, 1)),
            "shares: of other ciphertexts");
        open_all(r, LATTICE_BUNDLE, &bids[i].sealed.v.bundle, 1);
    }
    return rules_item(r, OFFER_OUTCOMES, SLOT);
}

static void cheats_27_and_28_only_the_leader_is_opened_and_garbage_gives_way(void **state)
{
    const struct offer_opt_winner w = auction(*state, 3)->winner;

    assert_true(w.some && w.v.bundle.payee.b[0] == 3 && w.v.offered == 30 && w.v.price == 20);
}

static void garbage_gives_way_three_times_at_most(void **state)
{
    assert_false(auction(*state, 4)->winner.some);
}

/* --- shuffled bids ---------------------------------------------------------------------------- */

#define SHUFFLED_PAYLOAD 1024u

static void open_for_shuffled(struct rules *r)
{
    r->plan->offer.unseal.some = true;
    rules_open(r, LATTICE_OFFER);
    rules_turn(r, SLOT, 0);
}

/** The nonce and the bundle's payee tell the searcher. */
static struct unseal_order shuffled_of(struct rules *r, uint8_t searcher, uint64_t slot,
                                       evm_wei offered)
{
    const struct offer_bidder by = {r->bed->loop, {0}, r->deployment, &r->plan->offer};
    struct unseal_order order = {0};

    assert_int_equal(
        offer_shuffled_make(&order.tx, &by, SHUFFLED_PAYLOAD, slot, &(struct mk_b16){{searcher}},
                            offered, &(struct offer_bundle){{{searcher}}}, &r->bed->arena, NULL),
        0);
    return order;
}

static struct mk_exhibit pool_with(struct rules *r, uint64_t slot, const struct unseal_order *v,
                                   size_t n)
{
    return rules_commit(r, &r->plan->atelier.unseal, &unseal_evidence, slot,
                        &(struct unseal_pool){slot, .orders = {v, n}});
}

static const char *take_pool(struct rules *r, struct mk_exhibit e)
{
    return rules_send(r, &(struct offer_command){offer_command_Route, .u.route = {e}}, NULL, 0);
}

static struct offer_entries close_bids(struct rules *r)
{
    rules_turn(r, SLOT, 1);
    return ((const struct offer_bids *)rules_item(r, OFFER_BIDS, SLOT))->bids;
}

static void cheat_41_a_shuffled_bid_is_bound_to_its_nonce_and_slot(void **state)
{
    enum { NONCE_AT = 4 };
    struct rules *r = *state;
    struct unseal_order orders[6];
    struct offer_entries listed;
    struct offer_shuffled own, other;
    struct mk_buf mixed = {0};
    struct mk_id id;

    open_for_shuffled(r);
    orders[0] = shuffled_of(r, 1, SLOT, 50);
    orders[1] = shuffled_of(r, 1, SLOT, 60); /* of one nonce the first counts */
    orders[2] = shuffled_of(r, 2, SLOT - 1, 70);
    orders[3].tx = mk_arena_bytes(&r->bed->arena, orders[0].tx);
    ((uint8_t *)(uintptr_t)orders[3].tx.p)[NONCE_AT] = 3;
    assert_true(offer_shuffled_read(&own, shuffled_of(r, 4, SLOT, 80).tx));
    assert_true(offer_shuffled_read(&other, orders[0].tx));
    own.sealed.bundle = other.sealed.bundle;
    mk_buf_put(&mixed, orders[0].tx.p, NONCE_AT);
    mk_encode(&mixed, &offer_shuffled_type, &own);
    orders[4].tx = rules_keep(r, &mixed);
    orders[5].tx = TEXT("an order");
    orders[3].refund = orders[4].refund = orders[5].refund = (struct lattice_opt_address){0};
    assert_taken(take_pool(r, pool_with(r, SLOT, orders, MK_COUNT(orders))));

    listed = close_bids(r);
    id = offer_shuffled_id(&r->deployment, SLOT, &(struct mk_b16){{1}});
    assert_int_equal(listed.n, 1);
    assert_memory_equal(&listed.v[0].bid, &id, sizeof id);
    assert_memory_equal(&listed.v[0].searcher, &id, sizeof id);
    id = mk_hash(other.sealed.bundle);
    assert_memory_equal(&listed.v[0].bundle, &id, sizeof id);
}

static void cheat_42_only_this_slots_pool_of_unseal_is_taken(void **state)
{
    struct rules *r = *state;
    struct unseal_order order;
    struct mk_exhibit e;

    open_for_shuffled(r);
    order = shuffled_of(r, 1, SLOT, 50);
    e = pool_with(r, SLOT, &order, 1);
    e.certificate = pool_with(r, SLOT, &order, 0).certificate;
    assert_non_null(strstr(take_pool(r, e), "pool: it is not resolved"));
    assert_string_equal(take_pool(r, pool_with(r, SLOT - 1, &order, 1)), "slot: 1233 is over");
    r->plan->atelier.unseal.deployment.b[0] ^= 1;
    assert_string_equal(take_pool(r, pool_with(r, SLOT, &order, 1)), "pool: of another deployment");
    r->plan->atelier.unseal.deployment.b[0] ^= 1;
    assert_taken(bid(r, 2, bid_of(r, 2, 1, 60)));
    assert_int_equal(close_bids(r).n, 1);
    assert_string_equal(take_pool(r, pool_with(r, SLOT, &order, 1)),
                        "pool: slot 1234 has its pool, or is closed");
}

static void cheat_43_shuffled_bids_take_no_direct_bids_place(void **state)
{
    struct rules *r = *state;
    struct unseal_order orders[2];

    r->plan->offer.max_bids = 1;
    open_for_shuffled(r);
    orders[0] = shuffled_of(r, 1, SLOT, 50);
    orders[1] = shuffled_of(r, 2, SLOT, 60);
    assert_taken(take_pool(r, pool_with(r, SLOT, orders, 2)));
    assert_string_equal(take_pool(r, pool_with(r, SLOT, orders, 2)),
                        "pool: slot 1234 has its pool, or is closed");
    assert_taken(bid(r, 3, bid_of(r, 3, 1, 70)));
    assert_string_equal(bid(r, 4, bid_of(r, 4, 1, 80)), "bid: the slot is full");
    assert_int_equal(close_bids(r).n, 2);
}

static void without_the_key_a_pool_is_refused_as_before(void **state)
{
    struct rules *r = *state;
    struct unseal_order order;

    rules_open(r, LATTICE_OFFER);
    rules_turn(r, SLOT, 0);
    order = shuffled_of(r, 1, SLOT, 50);
    assert_string_equal(take_pool(r, pool_with(r, SLOT, &order, 1)), "route: by none of `routers`");
}

static void a_shuffled_bid_fits_its_message(void **state)
{
    struct rules *r = *state;
    const struct offer_bidder by = {r->bed->loop, {0}, {{1}}, &r->plan->offer};
    struct unseal_content unseal = r->plan->unseal;

    r->plan->offer.bundle_bytes = offer_defaults.bundle_bytes;
    assert_int_equal(offer_shuffled_room(by.content, SHUFFLED_PAYLOAD), 547);
    for (unseal.payload = ZIPNET_PAYLOAD_MIN; unseal.payload <= ZIPNET_PAYLOAD_MAX;
         unseal.payload *= 2) {
        struct unseal_letter letter = {0};
        struct unseal_order order = {0};
        const int rv =
            offer_shuffled_make(&order.tx, &by, unseal.payload, SLOT, &(struct mk_b16){0}, 1,
                                &(struct offer_bundle){0}, &r->bed->arena, NULL);

        assert_int_equal(rv, unseal.payload == ZIPNET_PAYLOAD_MIN ? MK_ELIMIT : 0);
        assert_int_equal(
            unseal_letter_init(&letter, by.loop, &by.deployment, &unseal, &order, NULL), 0);
        unseal_letter_done(&letter);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        rules_test(a_changed_ciphertext_does_not_check_and_one_seat_opens_nothing),
        rules_test(who_deals_wrongly_is_named),
        cmocka_unit_test(a_seat_is_read_as_editors_save_it),
        rules_test(cheats_16_to_18_of_ciphertexts_and_shares),
        rules_test(cheats_19_and_20_of_broadcasts),
        rules_test(an_empty_pool_says_why),
        rules_test(cheats_21_to_26_of_bids),
        rules_test(cheats_27_and_28_only_the_leader_is_opened_and_garbage_gives_way),
        rules_test(garbage_gives_way_three_times_at_most),
        rules_test(cheat_41_a_shuffled_bid_is_bound_to_its_nonce_and_slot),
        rules_test(cheat_42_only_this_slots_pool_of_unseal_is_taken),
        rules_test(cheat_43_shuffled_bids_take_no_direct_bids_place),
        rules_test(without_the_key_a_pool_is_refused_as_before),
        rules_test(a_shuffled_bid_fits_its_message),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
