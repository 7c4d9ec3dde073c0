/* whole_world.c - all six organisms and a chain in the simulated world, under faults. With
 * TEST_LONG=1 it runs 1,000 slots. */
#include "chain.h"

#include "tally/internal.h"

#include <inttypes.h>

#define FAULT_SLOTS_MAX 6u /* long enough for every back-off to reach its limit */
#define OFFERED 100000u

enum { CHAIN_AWAY = BED_FAULTS, PROPOSER_MUTE, PROPOSER_LIES, FAULTS };

static void strike(struct chain *c, unsigned fault)
{
    if (fault < BED_FAULTS)
        lattice_bed_strike(c->bed, fault);
    if (fault == CHAIN_AWAY)
        world_isolate(c->bed->w, CHAIN_NODE);
    c->mute = fault == PROPOSER_MUTE;
    c->lying = fault == PROPOSER_LIES;
}

/** Runs a slot with an order and a bid; FAULTS is none. True if the proposer has chosen both. */
static bool run_slot(struct chain *c, unsigned fault)
{
    struct lattice_bed *b = c->bed;
    const uint64_t slot = lattice_bed_next_slot(b);
    const bool early = world_chaos(b->w, 2) == 0;
    struct mk_bytes payment;

    /* The last slot's block is not mined yet. */
    const struct atelier_candidate *last =
        lattice_bed_item(b, LATTICE_ATELIER, ATELIER_CANDIDATES, slot - 1);
    const uint64_t nonce =
        chain_nonce(c, CHAIN_WALLET) + (c->chosen.n > 0 && (last == NULL || last->orders.n > 0));

    b->secret = chain_sign(b, CHAIN_WALLET, (struct evm_tx){.nonce = nonce});
    lattice_bed_order(b, &(struct unseal_order){b->secret});
    /* Faults meet the round and the last block's refund, or the building and the offer. */
    world_run(b->w, 5 + world_chaos(b->w, 60));
    if (early)
        strike(c, fault);
    lattice_bed_run_to(b, slot, b->plan.unseal.done_ms);
    payment = chain_sign(b, CHAIN_SEARCHER,
                         (struct evm_tx){.nonce = chain_nonce(c, CHAIN_SEARCHER),
                                         .to = b->plan.atelier.settlement,
                                         .value = OFFERED + slot});
    lattice_bed_bid(b, slot, OFFERED + slot, &(struct offer_bundle){.txs = {&payment, 1}});
    lattice_bed_run_to(b, slot, b->plan.offer.close_ms - (uint32_t)world_chaos(b->w, 60));
    if (!early)
        strike(c, fault);
    lattice_bed_run_to(b, slot, 10);
    return c->chosen.n == 2;
}

/** Each block of the lattice is paid out exactly, and nothing else is. */
static void check_payments(struct chain *c)
{
    const struct mk_surfaces *tally = mk_host_surfaces(lattice_bed_host(c->bed, 0, LATTICE_TALLY));
    uint64_t blocks = 0;

    for (const struct chain_block *b = c->blocks + 1; b <= c->blocks + c->head; b++) {
        const struct tally_refund *r =
            lattice_bed_item(c->bed, LATTICE_TALLY, TALLY_REFUNDS, b->slot);
        evm_wei paid = 0;

        if ((r != NULL) != (b->txs.n > 0))
            fail_msg("slot %" PRIu64 " has %zu transactions\n%s", b->slot, b->txs.n, c->bed->log.p);
        for (size_t i = 0; r != NULL && i < r->payments.n; i++)
            paid += r->payments.v[i].amount;
        assert_true(paid == b->earned - b[-1].earned);
        blocks += r != NULL;
    }
    assert_int_equal(mk_surface_index(tally, TALLY_REFUNDS), blocks);
    assert_int_equal(mk_surface_index(tally, TALLY_ATTESTATIONS), blocks);
}

/** Returns how many slots it took. */
static uint64_t run_faults(uint64_t seed)
{
    struct lattice_bed *b = lattice_bed_new(seed, COA_LATTICE_ORGANISMS, 0);
    struct chain *c = chain_open(b);
    uint64_t slots;

    lattice_bed_start(b);
    assert_true(run_slot(c, FAULTS));
    for (unsigned fault = 0; fault < FAULTS; fault++) {
        run_slot(c, fault);
        for (uint64_t more = (seed + fault) % 4 == 0 ? FAULT_SLOTS_MAX - 1 : 0; more > 0; more--)
            run_slot(c, FAULTS);
        lattice_bed_heal(b);
        for (unsigned lost = 1; !run_slot(c, FAULTS); lost++) {
            if (lost > 1)
                fail_msg("seed %" PRIu64 ": slot %" PRIu64 " is stuck after fault %u\n%s", seed,
                         c->slot, fault, b->log.p);
        }
    }
    lattice_bed_run_to(b, c->slot + b->plan.tally.confirmations + 1, 0);
    check_payments(c);
    slots = c->slot;
    chain_close(c);
    return slots;
}

static void blocks_go_on_after_faults_and_each_is_paid_once(void **state)
{
    (void)state;
    for (uint64_t seed = 1, slots = 0; slots < (getenv("TEST_LONG") != NULL ? 1000 : 1); seed++)
        slots += run_faults(seed);
}

/* As a corrupt leader's snapshot could. */
static void forge_payee(struct lattice_bed *b, unsigned member, struct lattice_machine *m)
{
    struct tally_open *o = NULL;

    (void)b;
    (void)member;
    if (m->rules->command == &tally_command_type)
        o = coa_table_oldest(&mk_container_of(m, struct tally, base)->slots.open);
    if (o != NULL)
        o->proposer = (struct evm_address){{0xbd}};
}

static void a_forged_refund_gets_no_signature(void **state)
{
    struct lattice_bed *b = lattice_bed_new(1, COA_LATTICE_ORGANISMS, 0);
    struct chain *c = chain_open(b);
    uint64_t slot;

    (void)state;
    b->applied = forge_payee;
    lattice_bed_start(b);
    assert_true(run_slot(c, FAULTS));
    slot = c->slot;
    lattice_bed_run_to(b, slot + 2, 0);
    assert_non_null(lattice_bed_item(b, LATTICE_TALLY, TALLY_REFUNDS, slot));
    assert_null(lattice_bed_item(b, LATTICE_TALLY, TALLY_ATTESTATIONS, slot));
    chain_close(c);
}

static void what_is_not_sealed_gets_no_shares_and_no_signature(void **state)
{
    struct lattice_bed *b = lattice_bed_new(1, COA_LATTICE_ORGANISMS, 0);
    struct chain *c = chain_open(b);
    const struct unseal_pool *pool;
    uint64_t slot;

    (void)state;
    b->trust = (struct mk_trust){MK_TRUST_MAJORITY, 1};
    lattice_bed_start(b);
    lattice_bed_withhold_seals(b, LATTICE_TALLY, true);
    assert_true(run_slot(c, FAULTS));
    slot = c->slot;
    lattice_bed_run_to(b, slot + 2, 0);
    assert_non_null(lattice_bed_item(b, LATTICE_TALLY, TALLY_REFUNDS, slot));
    assert_null(lattice_bed_item(b, LATTICE_TALLY, TALLY_ATTESTATIONS, slot));
    lattice_bed_withhold_seals(b, LATTICE_TALLY, false);
    lattice_bed_withhold_seals(b, LATTICE_UNSEAL, true);
    assert_false(run_slot(c, FAULTS));
    assert_non_null(lattice_bed_item(b, LATTICE_TALLY, TALLY_ATTESTATIONS, slot));
    pool = lattice_bed_item(b, LATTICE_UNSEAL, UNSEAL_POOL, lattice_bed_next_slot(b) - 1);
    assert_int_equal(pool->cause.tag, lattice_cause_Late);
    chain_close(c);
}

/** Runs a slot in which a shuffled bundle of two transactions meets a direct bid of OFFERED. */
static const struct offer_outcome *run_shuffled(struct chain *c, struct mk_id *ret_id,
                                                evm_wei offered)
{
    struct lattice_bed *b = c->bed;
    const uint64_t slot = lattice_bed_next_slot(b);
    const struct offer_bidder by = {
        b->loop, {0}, b->plan.ids[LATTICE_OFFER].organism_id, &b->plan.offer};
    const struct mk_b16 nonce = {{7}};
    struct evm_tx pay = {.to = b->plan.atelier.settlement, .value = offered};
    struct mk_bytes txs[2], payment;
    struct unseal_order order = {0};

    txs[0] = chain_sign(b, CHAIN_SEARCHER, (struct evm_tx){0});
    pay.nonce = 1;
    txs[1] = chain_sign(b, CHAIN_SEARCHER, pay);
    b->secret = offered < OFFERED ? txs[1] : (struct mk_bytes){0};
    assert_int_equal(offer_shuffled_make(&order.tx, &by, b->plan.zipnet.payload, slot, &nonce,
                                         offered, &(struct offer_bundle){{{1}}, {txs, 2}},
                                         &b->arena, NULL),
                     0);
    lattice_bed_order(b, &order);
    lattice_bed_run_to(b, slot, b->plan.unseal.done_ms);
    pay.value = OFFERED;
    pay.nonce = chain_nonce(c, CHAIN_WALLET);
    payment = chain_sign(b, CHAIN_WALLET, pay);
    lattice_bed_bid(b, slot, OFFERED, &(struct offer_bundle){.txs = {&payment, 1}});
    lattice_bed_run_to(b, slot + b->plan.tally.confirmations + 1, 0);
    *ret_id = offer_shuffled_id(&by.deployment, slot, &nonce);
    return lattice_bed_item(b, LATTICE_OFFER, OFFER_OUTCOMES, slot);
}

static void a_shuffled_bundle_loses_and_wins_by_its_bid(void **state)
{
    struct lattice_bed *b = lattice_bed_new(1, COA_LATTICE_ORGANISMS, 0);
    struct chain *c = chain_open(b);
    const struct tally_refund *refund;
    const struct offer_outcome *o;
    struct mk_id id;

    (void)state;
    b->plan.zipnet.payload = zipnet_defaults.payload;
    b->plan.offer.unseal.some = true;
    b->plan.offer.rule.tag = offer_rule_SecondPrice;
    b->plan.offer.reserve = 1;
    b->trust = (struct mk_trust){MK_TRUST_MAJORITY, 1};
    lattice_bed_start(b);
    o = run_shuffled(c, &id, OFFERED - 5);
    assert_true(o->bids == 2 && o->winner.some && o->winner.v.price == OFFERED - 5);
    assert_true(mk_peer_eq(&o->winner.v.searcher, mk_network_peer(b->network)));
    assert_int_equal(chain_nonce(c, CHAIN_SEARCHER), 0);

    o = run_shuffled(c, &id, OFFERED + 5);
    assert_true(o->bids == 2 && o->winner.some && o->winner.v.price == OFFERED);
    assert_memory_equal(&o->winner.v.bid, &id, sizeof id);
    assert_memory_equal(&o->winner.v.searcher, &id, sizeof id);
    assert_int_equal(chain_nonce(c, CHAIN_SEARCHER), 2);
    refund = lattice_bed_item(b, LATTICE_TALLY, TALLY_REFUNDS, o->slot);
    assert_true(refund->payments.v[0].why.tag == tally_why_Searcher &&
                refund->payments.v[0].amount == 5);
    assert_memory_equal(&refund->payments.v[0].why.u.searcher, &id, sizeof id);
    check_payments(c);
    chain_close(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(blocks_go_on_after_faults_and_each_is_paid_once),
        cmocka_unit_test(a_forged_refund_gets_no_signature),
        cmocka_unit_test(what_is_not_sealed_gets_no_shares_and_no_signature),
        cmocka_unit_test(a_shuffled_bundle_loses_and_wins_by_its_bid),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
