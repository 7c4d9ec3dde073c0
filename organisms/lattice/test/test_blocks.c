/* test_blocks.c - the rules of atelier, relay and tally with cheats 29 to 37, and the executor. */
#include "chain.h"
#include "rules.h"

#include "atelier/executor.h"
#include "tally/internal.h"

#define TX(account, ...) chain_sign(r->bed, account, (struct evm_tx){__VA_ARGS__})
#define MEMBER(i) (&r->twins->members[i])

/* --- atelier ---------------------------------------------------------------------------------- */

static const char *take_input(struct rules *r, struct mk_exhibit e)
{
    return rules_send(r, &(struct atelier_command){atelier_command_Take, .u.take = {e.pointer}}, &e,
                      1);
}

static const char *built(struct rules *r, const struct mk_key *by, uint8_t kept)
{
    return rules_sign(
        r, by,
        &(struct atelier_command){atelier_command_Built, .u.built = {SLOT, .kept = {&kept, 1}}});
}

static void cheats_29_30_32_33_a_majority_builds_a_whole_block(void **state)
{
    struct rules *r = *state;
    const struct unseal_order orders[] = {{TX(2, .gas = 40000000)},
                                          {TX(3, .max_priority_fee = 1)},
                                          {TX(4, .chain_id = 2)},
                                          {MK_BYTES("noise", 5)}};
    const struct mk_bytes bundle[] = {TX(5, .nonce = 0), TX(5, .nonce = 1)};
    const struct evm_word needed = evm_tx_hash(orders[1].tx);
    const struct offer_outcome outcome = {
        SLOT, .winner = {true,
                         {.offered = 1000,
                          .price = 700,
                          .bundle = {.txs = {bundle, 2}, .depends_on = {&needed, 1}}}}};
    const struct atelier_candidate *c;
    struct mk_exhibit pool;

    chain_plan(r->plan);
    rules_open(r, LATTICE_ATELIER);
    pool = rules_commit(r, &r->plan->atelier.unseal, &unseal_evidence, 1,
                        &(struct unseal_pool){SLOT, .orders = {orders, 4}});
    assert_taken(take_input(r, pool));
    assert_string_equal(take_input(r, pool), "input: it is taken already");
    assert_string_equal(built(r, MEMBER(0), 0x1), "built: the list is not fixed");
    assert_taken(
        take_input(r, rules_commit(r, &r->plan->atelier.offer, &offer_evidence, 1, &outcome)));

    assert_string_equal(built(r, &r->twins->stranger, 0xd), "peer: no member");
    assert_string_equal(built(r, MEMBER(0), 0x5), "kept: half a bundle");
    assert_string_equal(built(r, MEMBER(0), 0xc), "kept: a depends_on is missing");
    assert_string_equal(built(r, MEMBER(0), 0x1d), "kept: not of a list of 4");
    assert_string_equal(built(r, MEMBER(0), 0xf), "kept: it may use more than 30000000 gas");
    assert_string_equal(
        rules_sign(r, MEMBER(0),
                   &(struct atelier_command){
                       atelier_command_Built,
                       .u.built = {SLOT, .kept = MK_BYTES("\1", 1), .tail = {bundle, 2}}}),
        "tail: not the payer's");
    assert_taken(built(r, MEMBER(0), 0x1));
    assert_taken(built(r, MEMBER(0), 0x1));
    assert_taken(built(r, MEMBER(1), 0xd));
    assert_null(rules_item(r, ATELIER_CANDIDATES, SLOT));
    assert_taken(built(r, MEMBER(0), 0xd));
    c = rules_item(r, ATELIER_CANDIDATES, SLOT);
    assert_true(c->gas == 63000 && c->flow == 630 && c->back == 300 && c->orders.n == 1);
    assert_true(evm_word_eq(&c->orders.v[0].tx, &needed));

    assert_taken(
        take_input(r, rules_commit(r, &r->plan->atelier.unseal, &unseal_evidence, 2,
                                   &(struct unseal_pool){SLOT + 1, .orders = {orders, 4}})));
    rules_turn(r, SLOT + 1, 1);
    c = rules_item(r, ATELIER_CANDIDATES, SLOT + 1);
    assert_int_equal(c->cause.tag, lattice_cause_Late);
}

static const char *built_whole(struct rules *r, unsigned member, const struct lattice_payload *p)
{
    return rules_sign(r, MEMBER(member),
                      &(struct atelier_command){
                          atelier_command_Built,
                          .u.built = {SLOT, .kept = MK_BYTES("\1", 1),
                                      .header = lattice_payload_encode(p, &r->bed->arena)}});
}

static void a_majority_agrees_on_the_payload_of_this_block(void **state)
{
    struct rules *r = *state;
    const struct unseal_order order = {TX(2, .nonce = 0)};
    struct lattice_payload p = {0};
    const struct atelier_block *block;

    chain_plan(r->plan);
    rules_open(r, LATTICE_ATELIER);
    assert_taken(take_input(r, rules_commit(r, &r->plan->atelier.unseal, &unseal_evidence, 1,
                                            &(struct unseal_pool){SLOT, .orders = {&order, 1}})));
    rules_turn(r, SLOT, 0);
    p.execution_payload.fee_recipient = r->plan->atelier.fee_recipient;
    assert_string_equal(built_whole(r, 0, &p), "header: not this block's payload");
    p.execution_payload.timestamp = lattice_time_ms(&r->plan->atelier.clock, SLOT, 0) / 1000;
    assert_taken(built_whole(r, 0, &p));
    p.execution_payload.prev_randao.b[0] = 1;
    assert_taken(built_whole(r, 1, &p));
    assert_null(rules_item(r, ATELIER_BLOCKS, SLOT));
    assert_taken(built_whole(r, 0, &p));
    block = rules_item(r, ATELIER_BLOCKS, SLOT);
    assert_true(mk_bytes_eq(block->header, lattice_payload_encode(&p, &r->bed->arena)));
}

static void ran(struct atelier_executor *x, const struct mk_fault *fault)
{
    (void)x;
    assert_null(fault);
}

/** An account's authorization with the nonce 0, for any chain. */
static struct mk_bytes authorization(struct rules *r, unsigned account)
{
    static const uint8_t message[] = {5, 0xd7, 0x80, 0x94, [24] = 0x80};
    const struct evm_account by = chain_account(account);
    struct evm_word digest, signature[3];
    struct mk_buf rlp = {0};

    mk_keccak256(digest.b, MK_BYTES(message, sizeof message));
    mk_evm_sign((uint8_t *)signature, by.key, digest.b);
    mk_buf_put(&rlp, message + 2, sizeof message - 2);
    evm_rlp_put_number(&rlp, signature[2].b[0] - 27u);
    evm_rlp_put_word(&rlp, &signature[0]);
    evm_rlp_put_word(&rlp, &signature[1]);
    evm_rlp_wrap(&rlp, 0);
    return rules_keep(r, &rlp);
}

static void cheat_31_the_executor_keeps_what_runs_and_pays(void **state)
{
    struct rules *r = *state;
    struct chain *chain = chain_open(lattice_bed_new(1, COA_LATTICE_ORGANISMS, 0));
    const struct atelier_content *content = &chain->bed->plan.atelier;
    const struct {
        bool stays;
        struct mk_bytes raw;
    } cases[] = {
        {true, TX(2, .value = CHAIN_BALANCE / 2)},
        {false, TX(2, .nonce = 1, .value = CHAIN_BALANCE / 2)},
        {false, TX(3, .nonce = 1)},
        {false, TX(4, .max_fee = CHAIN_BASE_FEE - 1)},
        {false, TX(4, .max_fee = (evm_wei)1 << 127)},
        {false, TX(5, .gas = content->gas_limit / 8 + 1)},
        {false, TX(6, .value = CHAIN_REVERTS)},
        {false, TX(6, .nonce = 1)},
        {false, TX(7, .value = CHAIN_BREAKS)},
        {false, TX(11, .value = CHAIN_INVALID)},
        {true, TX(8, .authorizations = authorization(r, 9))},
        {false, TX(9, .nonce = 0)},
        {true, TX(9, .nonce = 1, .to = content->settlement, .value = 50)},
        {true, TX(10, .to = content->settlement, .value = 100)},
    };
    enum { ORDERS = sizeof cases / sizeof cases[0] - 1 };
    struct atelier_entry v[ORDERS + 1] = {0};
    struct atelier_list list = {SLOT, true, .orders = {v, ORDERS}, .bundle = {v + ORDERS, 1}};
    struct atelier_executor x = {ran, chain->bed->loop, content, chain->url};

    assert_int_equal(lattice_plan_link(&chain->bed->plan, NULL), 0);
    for (size_t i = 0; i <= ORDERS; i++) {
        v[i].raw = cases[i].raw;
        assert_int_equal(evm_tx_decode(&(struct evm_tx){0}, &v[i].sender, v[i].raw, NULL), 0);
    }
    for (list.winner.offered = 100; list.winner.offered <= 101; list.winner.offered++) {
        atelier_executor_start(&x, &list);
        world_run(chain->bed->w, 500);
        assert_false(x.running);
        for (size_t i = 0; i < ORDERS; i++)
            assert_int_equal(lattice_bit(x.run.built.kept, i), cases[i].stays);
        assert_int_equal(lattice_bit(x.run.built.kept, ORDERS), list.winner.offered == 100);
    }
    v[ORDERS].raw = TX(10, .to = content->settlement, .value = 200, .gas = (1u << 24) + 1);
    atelier_executor_start(&x, &list);
    world_run(chain->bed->w, 500);
    assert_int_equal(x.run.left_out[atelier_why_gas], 2);
    atelier_executor_stop(&x);
    chain_close(chain);
}

static void the_bounds_on_gas_are_those_of_the_fork(void **state)
{
    struct rules *r = *state;
    struct chain *chain = chain_open(lattice_bed_new(1, COA_LATTICE_ORGANISMS, 0));
    const struct {
        uint64_t gas;
        bool stays[2]; /* before Amsterdam, and from then on */
    } cases[] = {{11999, {false, false}},  {12000, {false, true}},
                 {20999, {false, true}},   {21000, {true, true}},
                 {1u << 24, {true, true}}, {(1u << 24) + 1, {false, true}}};
    struct atelier_entry entry = {0};
    const struct atelier_list list = {SLOT, true, .bundle = {&entry, 1}};
    struct atelier_executor x = {ran, chain->bed->loop, &chain->bed->plan.atelier, chain->url};

    assert_int_equal(lattice_plan_link(&chain->bed->plan, NULL), 0);
    for (size_t i = 0; i < 2 * MK_COUNT(cases); i++) {
        chain->amsterdam = i % 2;
        assert_true(atelier_entry_decode(&entry, TX(2, .gas = cases[i / 2].gas), 1));
        atelier_executor_start(&x, &list);
        world_run(chain->bed->w, 500);
        assert_false(x.running);
        assert_int_equal(lattice_bit(x.run.built.kept, 0), cases[i / 2].stays[i % 2]);
        assert_int_equal(x.run.left_out[atelier_why_gas], !cases[i / 2].stays[i % 2]);
    }
    atelier_executor_stop(&x);
    chain_close(chain);
}

/* --- relay ------------------------------------------------------------------------------------ */

static struct mk_exhibit candidate(struct rules *r, uint64_t slot)
{
    return rules_commit(r, &r->plan->relay.atelier, &atelier_evidence, slot,
                        &(struct atelier_candidate){slot, .value = 7, .earned = 7});
}

static const char *ack(struct rules *r, unsigned account, const struct mk_id *commit)
{
    const struct evm_account by = chain_account(account);
    struct relay_command c = {relay_command_Ack, .u.ack = {SLOT}};
    const struct evm_word digest = relay_ack_digest(1, &c.u.ack, commit);

    mk_evm_sign(c.u.ack.signature.b, by.key, digest.b);
    return rules_send(r, &c, NULL, 0);
}

static void cheats_34_35_only_the_proposer_in_turn_takes_a_block(void **state)
{
    const struct evm_address proposers[] = {chain_account(1).address, chain_account(2).address};
    struct relay_command take = {relay_command_Take};
    struct rules *r = *state;
    struct mk_exhibit e;

    chain_plan(r->plan);
    r->plan->relay.policy.tag = relay_policy_Leaders;
    r->plan->relay.proposers = (struct relay_proposers){proposers, 2};
    rules_open(r, LATTICE_RELAY);
    e = candidate(r, SLOT);
    take.u.take.candidate = e.pointer;
    assert_string_equal(ack(r, 1, &e.pointer.commit), "slot: 1234 has no candidate");
    assert_taken(rules_send(r, &take, &e, 1));
    assert_string_equal(ack(r, 2, &e.pointer.commit), "ack: not this slot's proposer");
    assert_string_equal(ack(r, 1, &MK_ZERO_ID), "ack: by no proposer");
    assert_string_equal(
        rules_sign(r, MEMBER(0),
                   &(struct relay_command){relay_command_Delivered, .u.delivered = {SLOT}}),
        "delivered: the policy is another");
    assert_taken(ack(r, 1, &e.pointer.commit));
    assert_non_null(rules_item(r, RELAY_ACCEPTED, SLOT));
    assert_string_equal(rules_send(r, &take, &e, 1), "slot: 1234 is over");
}

static const char *proposal(struct rules *r, unsigned member, uint8_t block, uint8_t signature)
{
    return rules_sign(r, MEMBER(member),
                      &(struct relay_command){
                          relay_command_Proposal,
                          .u.proposal = {SLOT, {{block}}, .proposer_signature = {{signature}}}});
}

static void a_signature_counts_when_a_majority_has_checked_it(void **state)
{
    struct rules *r = *state;
    const struct relay_accepted *accepted;
    struct mk_exhibit e;

    chain_plan(r->plan);
    r->plan->relay.policy.tag = relay_policy_MevBoost;
    rules_open(r, LATTICE_RELAY);
    e = rules_commit(r, &r->plan->relay.atelier, &atelier_evidence, SLOT,
                     &(struct atelier_candidate){SLOT, .block = {true, {{1}}}});
    assert_taken(
        rules_send(r, &(struct relay_command){relay_command_Take, .u.take = {e.pointer}}, &e, 1));
    assert_string_equal(proposal(r, 0, 2, 7), "block: not the candidate's");
    assert_taken(proposal(r, 0, 1, 6));
    assert_taken(proposal(r, 0, 1, 6));
    assert_taken(proposal(r, 1, 1, 7));
    assert_null(rules_item(r, RELAY_ACCEPTED, SLOT));
    assert_taken(proposal(r, 2, 1, 7));
    accepted = rules_item(r, RELAY_ACCEPTED, SLOT);
    assert_true(accepted->signature.n == 208 && accepted->signature.p[112] == 7);
}

/* --- tally ------------------------------------------------------------------------------------ */

static const char *take_accepted(struct rules *r, uint64_t slot, uint64_t of)
{
    const struct mk_exhibit e[] = {
        candidate(r, of), rules_commit(r, &r->plan->tally.relay, &relay_evidence, slot,
                                       &(struct relay_accepted){slot, candidate(r, slot).pointer})};

    return rules_send(
        r, &(struct tally_command){tally_command_Take, .u.take = {e[0].pointer, e[1].pointer}}, e,
        2);
}

static const char *seen(struct rules *r, unsigned member, uint64_t slot, evm_wei earned)
{
    return rules_sign(
        r, MEMBER(member),
        &(struct tally_command){tally_command_Seen, .u.seen = {slot, .earned = earned}});
}

static const char *attest(struct rules *r, const uint8_t key[32], struct evm_word digest)
{
    struct tally_command c = {tally_command_Attest, .u.attest = {SLOT}};

    mk_evm_sign(c.u.attest.signature.b, key, digest.b);
    return rules_send(r, &c, NULL, 0);
}

static void cheats_36_37_a_block_is_divided_and_signed_once(void **state)
{
    struct rules *r = *state;
    const struct lattice_seat *seats = r->plan->seats[LATTICE_TALLY];
    const struct tally_attestation *attestation;
    struct evm_word digest = {0};
    struct evm_address signer;

    chain_plan(r->plan);
    r->plan->tally.threshold = LATTICE_PLAN_MEMBERS;
    rules_open(r, LATTICE_TALLY);
    assert_string_equal(seen(r, 0, SLOT, 7), "slot: 1234 was not accepted");
    assert_string_equal(take_accepted(r, SLOT, SLOT - 1), "accepted: not of this candidate");
    assert_taken(take_accepted(r, SLOT, SLOT));
    assert_string_equal(seen(r, 0, SLOT, 5), "earned: 5, the candidate has 7");
    assert_taken(seen(r, 0, SLOT, 99));
    assert_taken(seen(r, 1, SLOT, 8));
    assert_string_equal(attest(r, seats[0].secret, digest), "slot: 1234 has no refund yet");
    assert_taken(seen(r, 2, SLOT, 8));
    assert_string_equal(seen(r, 0, SLOT, 8), "slot: 1234 is over");

    digest = tally_refund_digest(&r->plan->tally, rules_item(r, TALLY_REFUNDS, SLOT));
    assert_string_equal(attest(r, (const uint8_t[32]){9}, digest), "attest: by no signer");
    assert_taken(attest(r, seats[1].secret, digest));
    assert_string_equal(attest(r, seats[1].secret, digest), "attest: this signer has signed");
    assert_taken(attest(r, seats[0].secret, digest));
    assert_taken(attest(r, seats[2].secret, digest));
    attestation = rules_item(r, TALLY_ATTESTATIONS, SLOT);
    for (size_t i = 0; i < LATTICE_PLAN_MEMBERS; i++) {
        assert_int_equal(mk_evm_recover(signer.b, digest.b, attestation->signatures.v[i].b), 0);
        assert_true(evm_address_eq(&signer, &r->plan->tally.signers.v[i]));
    }
    assert_string_equal(take_accepted(r, SLOT, SLOT), "slot: 1234 is over");
    assert_taken(take_accepted(r, SLOT + 1, SLOT + 1));
    assert_string_equal(seen(r, 0, SLOT + 1, 8), "block: another slot has divided it");
}

static int watched_status;

static void watched(struct tally_watcher *, int status, const struct mk_fault *)
{
    watched_status = status;
}

/* Otherwise the member would wait for blocks that exist, and log nothing. */
static void a_head_that_is_no_number_is_the_nodes_failure(void **)
{
    struct chain *chain = chain_open(lattice_bed_new(1, COA_LATTICE_ORGANISMS, 0));
    struct tally_watcher w = {watched, chain->bed->loop, &chain->bed->plan.tally, chain->url};

    assert_int_equal(lattice_plan_link(&chain->bed->plan, NULL), 0);
    for (unsigned garbled = 0; garbled < 2; garbled++) {
        chain->garbled = garbled;
        tally_watcher_start(&w, &(struct atelier_candidate){SLOT, .number = CHAIN_BLOCKS_MAX},
                            &(struct atelier_block){0});
        world_run(chain->bed->w, 500);
        assert_int_equal(watched_status, garbled ? MK_EPROTOCOL : MK_ESTALE);
    }
    tally_watcher_stop(&w);
    chain_close(chain);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        rules_test(cheats_29_30_32_33_a_majority_builds_a_whole_block),
        rules_test(a_majority_agrees_on_the_payload_of_this_block),
        rules_test(a_signature_counts_when_a_majority_has_checked_it),
        rules_test(cheat_31_the_executor_keeps_what_runs_and_pays),
        rules_test(the_bounds_on_gas_are_those_of_the_fork),
        cmocka_unit_test(a_head_that_is_no_number_is_the_nodes_failure),
        rules_test(cheats_34_35_only_the_proposer_in_turn_takes_a_block),
        rules_test(cheats_36_37_a_block_is_divided_and_signed_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
