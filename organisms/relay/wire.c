/* wire.c - see wire.h. */
#include "relay/wire.h"
#include "web/http.h"

#include <mosaik/handover.h>

#include <string.h>

#define BY_NO_PROPOSER "ack: by no proposer"

void relay_answer(struct mk_http_asked *a, enum relay_status status, const char *message)
{
    if (status < RELAY_BAD_REQUEST)
        mk_http_answer(a, &(struct mk_http_message){status}, /* more= */ false);
    else
        web_answer_json(a, status, json_pack("{siss}", "code", (int)status, "message", message),
                        NULL);
}

/* --- the offer -------------------------------------------------------------------------------- */

/** A block with a payload is also shown as engine_newPayload takes it. */
static void wire_add_payload(json_t *offer, const struct atelier_block *b)
{
    struct mk_arena arena = {0};
    struct lattice_payload p;

    if (lattice_payload_decode(&p, b->header, &arena) == 0) {
        json_t *j = lattice_json_of(&lattice_payload_type, &p, LATTICE_ENGINE);

        json_object_set(json_object_get(j, "executionPayload"), "transactions",
                        json_object_get(offer, "txs"));
        json_object_set_new(offer, "payload", j);
        json_object_set_new(offer, "header", web_json_hex(b->header));
    }
    mk_arena_done(&arena);
}

json_t *relay_offer_json(const struct relay_offer *o, const char *lattice,
                         struct lattice_opt_address fee_recipient)
{
    const struct atelier_candidate *c = &o->candidate;
    json_t *j = json_pack("{ss}", "lattice", lattice);
    struct mk_buf proof = {0};

    mk_encode(&proof, &mk_exhibit_type, &o->proof);
    json_object_set_new(j, "slot", evm_json_decimal(c->slot));
    json_object_set_new(j, "parent", evm_json_data(MK_ID_BYTES(&c->parent)));
    json_object_set_new(j, "number", evm_json_decimal(c->number));
    json_object_set_new(j, "time", evm_json_decimal(c->time));
    json_object_set_new(j, "fee_recipient",
                        fee_recipient.some ? evm_json_address(&fee_recipient.v) : json_null());
    json_object_set_new(j, "gas", evm_json_decimal(c->gas));
    json_object_set_new(j, "value", evm_json_decimal(c->value));
    json_object_set_new(j, "candidate", json_string(MK_HEX(&o->proof.pointer.commit)));
    json_object_set_new(j, "txs", evm_json_raw_txs(o->block.txs.v, o->block.txs.n));
    json_object_set_new(j, "proof", web_json_hex(mk_buf_bytes(&proof)));
    wire_add_payload(j, &o->block);
    mk_buf_done(&proof);
    return j;
}

static bool wire_unhex(struct mk_bytes *ret, const json_t *j, struct mk_arena *a)
{
    return json_is_string(j) && web_unhex(ret, mk_str_of(json_string_value(j)), a) == 0;
}

static int wire_resolve(const struct mk_exhibit *proof, const struct lattice_source *atelier,
                        struct mk_fault *reterr)
{
    struct mk_evidence_anchor anchor = {atelier->stable_id, .operator_.some = true,
                                        .surfaces = &atelier_evidence, .n_surfaces = 1,
                                        .knows_trust = true};
    struct mk_evidence_book book = {0};
    struct mk_resolved resolved;
    int rv;

    anchor.operator_.v = atelier->operator;
    mk_handover_follow(&anchor, proof);
    rv = mk_evidence_resolve(&book, &anchor, proof, &resolved, reterr);
    mk_evidence_book_done(&book);
    if (rv == 0 && (resolved.marker || !mk_id_eq(&resolved.deployment, &atelier->deployment)))
        rv = mk_fault(reterr, MK_EREFUSED, "proof: no candidate of this deployment");
    return rv;
}

int relay_offer_verify(struct relay_offer *ret, const json_t *j,
                       const struct lattice_source *atelier, struct mk_arena *a,
                       struct mk_fault *reterr)
{
    const json_t *list = json_object_get(j, "txs");
    struct mk_bytes proof, *txs = mk_arena_take(a, json_array_size(list) * sizeof *txs);
    struct relay_offer o = {.block.txs = {txs, json_array_size(list)}};
    struct mk_id body;
    int rv;

    if (!wire_unhex(&proof, json_object_get(j, "proof"), a) ||
        mk_decode(&o.proof, &mk_exhibit_type, proof, a, NULL) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "proof: expected the hex of an Exhibit");
    rv = wire_resolve(&o.proof, atelier, reterr);
    if (rv == 0)
        rv = mk_decode(&o.candidate, &atelier_candidate_type, o.proof.payload, a, reterr);
    if (rv != 0)
        return rv;
    for (size_t i = 0; i < o.block.txs.n; i++) {
        if (!wire_unhex(&txs[i], json_array_get(list, i), a))
            return mk_fault(reterr, MK_EMALFORMED, "txs: expected hex texts");
    }
    if (web_has(j, "header") && !wire_unhex(&o.block.header, json_object_get(j, "header"), a))
        return mk_fault(reterr, MK_EMALFORMED, "header: expected hex digits");
    o.block.slot = o.candidate.slot;
    body = atelier_block_id(&o.block);
    if (!mk_id_eq(&body, &o.candidate.body))
        return mk_fault(reterr, MK_EMALFORMED, "txs: not the candidate's");
    *ret = o;
    return 0;
}

/* --- the acknowledgement ---------------------------------------------------------------------- */

struct evm_word relay_ack_digest(uint64_t chain_id, const struct relay_ack *ack,
                                 const struct mk_id *candidate)
{
    const struct evm_abi fields[] = {evm_abi_uint(ack->slot), evm_abi_word(candidate->b),
                                     evm_abi_address(&ack->payee)};

    return evm_typed_digest(
        "Lattice", "1", chain_id, NULL,
        evm_typed_hash("Ack(uint64 slot,bytes32 candidate,address payee)", fields, 3));
}

json_t *relay_ack_json(const struct relay_offer *o, uint64_t chain_id,
                       const struct evm_account *proposer)
{
    struct relay_ack ack = {o->candidate.slot, proposer->address};
    const struct evm_word digest = relay_ack_digest(chain_id, &ack, &o->proof.pointer.commit);

    mk_evm_sign(ack.signature.b, proposer->key, digest.b);
    return json_pack("{soso}", "payee", evm_json_address(&ack.payee), "signature",
                     evm_json_data(MK_ID_BYTES(&ack.signature)));
}

int relay_ack_read(struct relay_ack *io, const json_t *j)
{
    int rv = evm_json_get_exact(&io->payee, sizeof io->payee, json_object_get(j, "payee"));

    return rv != 0 ? rv
                   : evm_json_get_exact(&io->signature, sizeof io->signature,
                                        json_object_get(j, "signature"));
}

const char *relay_proposer_check(const struct relay_content *c, const struct evm_address *who,
                                 uint64_t slot)
{
    const char *broken = BY_NO_PROPOSER;

    if (c->policy.tag == relay_policy_MevBoost)
        return "ack: the policy is another";
    for (size_t i = 0; i < c->proposers.n; i++) {
        if (!evm_address_eq(&c->proposers.v[i], who))
            continue;
        if (c->policy.tag == relay_policy_Sequencer || i == slot % c->proposers.n)
            return NULL;
        broken = "ack: not this slot's proposer";
    }
    return broken;
}

const char *relay_ack_check(const struct relay_content *c, struct evm_address *ret_signer,
                            const struct relay_ack *ack, const struct mk_id *candidate)
{
    const struct evm_word digest = relay_ack_digest(c->chain_id, ack, candidate);

    if (mk_evm_recover(ret_signer->b, digest.b, ack->signature.b) != 0)
        return BY_NO_PROPOSER;
    return relay_proposer_check(c, ret_signer, ack->slot);
}
