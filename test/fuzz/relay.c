/* relay.c - the JSON that a lattice's relay and its proposer take from each other, and that of a
 * MEV-Boost relay. Every reader gets every input. The corpus has a certified offer. */
#include "targets.h"

#include "relay/boost.h"

#define SLOT 7u

static const struct relay_offer offered = {{SLOT, .block = {true, {{1}}}}};

/** Believes the operator that the proof names, so that an offer of any lattice gets through. */
static bool relay_read_offer(const json_t *j)
{
    struct lattice_source source = {0};
    struct mk_arena arena = {0};
    struct mk_buf proof = {0};
    struct relay_offer o;
    struct mk_exhibit e;
    bool accepted;

    if (evm_json_get_data(&proof, json_object_get(j, "proof")) == 0 &&
        mk_decode(&e, &mk_exhibit_type, mk_buf_bytes(&proof), &arena, NULL) == 0 && e.record.some)
        source = (struct lattice_source){e.stable_id, e.record.v.deployment, e.record.v.operator};
    accepted = relay_offer_verify(&o, j, &source, &arena, NULL) == 0;
    if (accepted) {
        json_t *again = relay_offer_json(&o, "", (struct lattice_opt_address){0});

        FUZZ_CHECK(relay_offer_verify(&o, again, &source, &arena, NULL) == 0);
        json_array_append_new(json_object_get(again, "txs"), json_string("0x"));
        FUZZ_CHECK(relay_offer_verify(&o, again, &source, &arena, NULL) != 0);
        json_decref(again);
    }
    mk_buf_done(&proof);
    mk_arena_done(&arena);
    return accepted;
}

bool fuzz_relay(const uint8_t *p, size_t n)
{
    json_t *j = relay_json_of(&(struct mk_http_message){.body = {p, n}});
    struct relay_delivered delivered;
    struct relay_ack ack = {SLOT};
    struct evm_address signer;
    struct relay_duty duty;
    bool accepted = relay_read_offer(j);

    accepted |= relay_duty_find(&duty, j, SLOT, NULL) == 0;
    if (relay_ack_read(&ack, j) == 0) {
        /* This content has no proposers. */
        FUZZ_CHECK(relay_ack_check(&(struct relay_content){0}, &signer, &ack, &MK_ZERO_ID) != NULL);
        accepted = true;
    }
    if (relay_boost_delivered(&delivered, j, &offered.candidate)) {
        FUZZ_CHECK(evm_word_eq(&delivered.block, &offered.candidate.block.v));
        accepted = true;
    }
    json_decref(j);
    return accepted;
}

void fuzz_make_relay(struct fuzz_random *r, struct mk_buf *out)
{
    const unsigned long long number = fuzz_odd_number(r);
    const uint64_t kind = fuzz_below(r, 3);

    if (kind == 0)
        evm_json_put(out, relay_ack_json(&offered, number, &(struct evm_account){{1}}));
    else if (kind == 1)
        mk_buf_printf(out,
                      "[{\"slot\":\"%u\",\"entry\":{\"message\":{\"pubkey\":\"0x%096llx\","
                      "\"fee_recipient\":\"0x%040llx\",\"gas_limit\":\"%llu\"}}}]",
                      SLOT, number, number, number);
    else
        mk_buf_printf(
            out,
            "[{\"slot\":\"%u\",\"block_hash\":\"0x01%062d\",\"value\":\"%llu\","
            "\"proposer_pubkey\":\"0x%096llx\",\"proposer_fee_recipient\":\"0x%040llx\"}]",
            SLOT, 0, number, number, number);
}
