/* boost.c - see boost.h. */
#include "relay/boost.h"
#include "chains/ssz.h"
#include "threshold/bls.h"

#include <string.h>

MK_STRUCT_DEFINE(relay_bid_trace, "BidTrace", RELAY_BID_TRACE_TABLE)

#define BOOST_ROOT(array) signer_ssz_merkleize(MK_ID_BYTES(array), 0)

bool relay_boost_delivered(struct relay_delivered *ret, const json_t *answer,
                           const struct atelier_candidate *c)
{
    for (size_t i = 0; i < json_array_size(answer); i++) {
        const json_t *trace = json_array_get(answer, i);
        struct relay_delivered d = {c->slot};

        if (evm_boost_is_of(trace, c->slot) && EVM_BOOST_READ(&d.block, trace, "block_hash") &&
            evm_word_eq(&d.block, &c->block.v) &&
            EVM_BOOST_READ(&d.proposer, trace, "proposer_pubkey") &&
            EVM_BOOST_READ(&d.payee, trace, "proposer_fee_recipient") &&
            evm_json_get_decimal(&d.value, json_object_get(trace, "value")) == 0) {
            *ret = d;
            return true;
        }
    }
    return false;
}

/* --- submitting ------------------------------------------------------------------------------- */

struct relay_roots relay_bid_trace_roots(const struct relay_bid_trace *t, struct relay_fork fork)
{
    const struct signer_b4 type = signer_domain_bytes(SIGNER_DOMAIN_BUILDER);
    const struct mk_id fork_data = SIGNER_SSZ_CONTAINER(BOOST_ROOT(&fork), MK_ZERO_ID);
    struct mk_id value = MK_ZERO_ID;
    struct relay_roots r;

    for (size_t i = 0; i < sizeof t->value; i++)
        value.b[i] = (uint8_t)(t->value >> 8 * i);
    r.trace = SIGNER_SSZ_CONTAINER(
        signer_ssz_number(t->slot), BOOST_ROOT(&t->parent_hash), BOOST_ROOT(&t->block_hash),
        BOOST_ROOT(&t->builder_pubkey), BOOST_ROOT(&t->proposer_pubkey),
        BOOST_ROOT(&t->proposer_fee_recipient), signer_ssz_number(t->gas_limit),
        signer_ssz_number(t->gas_used), value);
    memcpy(r.domain.b, &type, sizeof type);
    memcpy(r.domain.b + sizeof type, fork_data.b, sizeof r.domain - sizeof type);
    r.signing = SIGNER_SSZ_CONTAINER(r.trace, r.domain);
    return r;
}

static json_t *boost_message(const struct relay_bid_trace *t)
{
    json_t *j = json_object();

    for (size_t i = 0; i < relay_bid_trace_type.n_fields; i++) {
        const struct mk_field *f = &relay_bid_trace_type.fields[i];
        const void *at = (const char *)t + f->offset;

        if (f->type->kind == MK_KIND_ARRAY)
            json_object_set_new(j, f->name, evm_json_data(MK_BYTES(at, f->type->size)));
        else
            json_object_set_new(
                j, f->name, evm_json_decimal(at == &t->value ? t->value : *(const uint64_t *)at));
    }
    return j;
}

static json_t *boost_payload(const json_t *header, struct lattice_blobs txs)
{
    static const char *const data[][2] = {
        {"parent_hash", "parentHash"},     {"fee_recipient", "miner"},  {"state_root", "stateRoot"},
        {"receipts_root", "receiptsRoot"}, {"logs_bloom", "logsBloom"}, {"prev_randao", "mixHash"},
        {"extra_data", "extraData"},       {"block_hash", "hash"},
    };
    static const char *const numbers[][2] = {
        {"block_number", "number"},
        {"gas_limit", "gasLimit"},
        {"gas_used", "gasUsed"},
        {"timestamp", "timestamp"},
        {"base_fee_per_gas", "baseFeePerGas"},
        {"blob_gas_used", "blobGasUsed"},
        {"excess_blob_gas", "excessBlobGas"},
    };
    json_t *j = json_pack("{sos[]}", "transactions", evm_json_raw_txs(txs.v, txs.n), "withdrawals");
    mk_u128_d number;

    for (size_t i = 0; i < MK_COUNT(data); i++)
        json_object_set(j, data[i][0], json_object_get(header, data[i][1]));
    for (size_t i = 0; i < MK_COUNT(numbers); i++) {
        if (evm_json_get_quantity(&number, json_object_get(header, numbers[i][1])) == 0)
            json_object_set_new(j, numbers[i][0], evm_json_decimal(number));
    }
    return j;
}

/** Puts the key's public half into the trace, and signs that. */
static json_t *boost_sign(struct relay_bid_trace *io, const struct mk_scalar *key,
                          struct relay_fork fork)
{
    struct mk_buf signature = {0};
    struct mk_point point;
    struct mk_id root;
    json_t *j;

    mk_point_mul(&mk_bls_g1, &point, key, NULL);
    mk_point_encode(&mk_bls_g1, io->builder_pubkey.b, &point);
    root = relay_bid_trace_roots(io, fork).signing;
    threshold_bls_sign(&threshold_bls_ethereum, &signature, key, MK_ID_BYTES(&root));
    j = json_pack("{soso}", "message", boost_message(io), "signature",
                  evm_json_data(mk_buf_bytes(&signature)));
    mk_buf_done(&signature);
    return j;
}

int relay_boost_submission(json_t **ret, const struct relay_offer *o, const struct relay_duty *duty,
                           const struct mk_scalar *key, struct relay_fork fork,
                           struct mk_fault *reterr)
{
    const struct atelier_candidate *c = &o->candidate;
    struct relay_bid_trace trace = {c->slot,
                                    c->parent,
                                    c->block.v,
                                    .proposer_pubkey = duty->proposer,
                                    .proposer_fee_recipient = duty->fee_recipient,
                                    .value = c->value};
    json_t *header = evm_header_decode(o->block.header);

    if (json_object_get(header, "parentBeaconBlockRoot") == NULL ||
        evm_json_get_u64(&trace.gas_limit, json_object_get(header, "gasLimit")) != 0 ||
        evm_json_get_u64(&trace.gas_used, json_object_get(header, "gasUsed")) != 0) {
        json_decref(header);
        return mk_fault(reterr, MK_EMALFORMED,
                        "the block has no header of Deneb or later; atelier needs `payer`");
    }
    *ret = boost_sign(&trace, key, fork);
    json_object_set_new(*ret, "execution_payload", boost_payload(header, o->block.txs));
    json_object_set_new(*ret, "blobs_bundle",
                        json_pack("{s[]s[]s[]}", "commitments", "proofs", "blobs"));
    if (json_object_get(header, "requestsHash") != NULL)
        json_object_set_new(*ret, "execution_requests",
                            json_pack("{s[]s[]s[]}", "deposits", "withdrawals", "consolidations"));
    json_decref(header);
    return 0;
}
