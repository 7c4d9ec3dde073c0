/* boost.c - see boost.h. */
#include "relay/boost.h"
#include "chains/ssz.h"
#include "relay/roots.h"
#include "threshold/bls.h"
#include "web/json.h"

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
    struct mk_id value = MK_ZERO_ID;
    struct relay_roots r;

    for (size_t i = 0; i < sizeof t->value; i++)
        value.b[i] = (uint8_t)(t->value >> 8 * i);
    r.trace = SIGNER_SSZ_CONTAINER(
        signer_ssz_number(t->slot), BOOST_ROOT(&t->parent_hash), BOOST_ROOT(&t->block_hash),
        BOOST_ROOT(&t->builder_pubkey), BOOST_ROOT(&t->proposer_pubkey),
        BOOST_ROOT(&t->proposer_fee_recipient), signer_ssz_number(t->gas_limit),
        signer_ssz_number(t->gas_used), value);
    r.domain = relay_domain(SIGNER_DOMAIN_BUILDER, fork, MK_ZERO_ID);
    r.signing = SIGNER_SSZ_CONTAINER(r.trace, r.domain);
    return r;
}

struct mk_b48 relay_public_key(const struct mk_scalar *key)
{
    struct mk_point point;
    struct mk_b48 out;

    mk_point_mul(&mk_bls_g1, &point, key, NULL);
    mk_point_encode(&mk_bls_g1, out.b, &point);
    return out;
}

json_t *relay_sign(const struct mk_scalar *key, struct mk_id signing_root)
{
    struct mk_buf signature = {0};
    json_t *j;

    threshold_bls_sign(&threshold_bls_ethereum, &signature, key, MK_ID_BYTES(&signing_root));
    j = evm_json_data(mk_buf_bytes(&signature));
    mk_buf_done(&signature);
    return j;
}

bool relay_verifies(const struct mk_b48 *key, struct mk_id signing_root,
                    const struct relay_signature *s)
{
    struct mk_point point;

    return mk_point_decode(&mk_bls_g1, &point, key->b) == 0 &&
           threshold_bls_verify(&threshold_bls_ethereum, &point, MK_ID_BYTES(&signing_root),
                                MK_ID_BYTES(s)) == 0;
}

/** The lists of the consensus layer. NULL if a request is of another type, or cut off. */
static json_t *boost_requests(struct lattice_blobs requests)
{
    /* By type. A field of eight bytes is a little-endian number. */
    static const struct {
        const char *list;
        struct {
            const char *name;
            size_t size;
        } fields[6];
    } types[] = {
        {"deposits",
         {{"pubkey", 48},
          {"withdrawal_credentials", 32},
          {"amount", 8},
          {"signature", 96},
          {"index", 8}}},
        {"withdrawals", {{"source_address", 20}, {"validator_pubkey", 48}, {"amount", 8}}},
        {"consolidations", {{"source_address", 20}, {"source_pubkey", 48}, {"target_pubkey", 48}}},
    };
    json_t *j = json_pack("{s[]s[]s[]}", types[0].list, types[1].list, types[2].list);

    for (size_t i = 0; i < requests.n; i++) {
        struct mk_reader r = {requests.v[i].p, requests.v[i].n};
        const uint8_t type = mk_read_u8(&r);

        while (type < MK_COUNT(types) && r.n > 0 && !r.failed) {
            json_t *one = json_object();

            for (size_t k = 0; types[type].fields[k].name != NULL; k++) {
                const size_t size = types[type].fields[k].size;

                json_object_set_new(one, types[type].fields[k].name,
                                    size == sizeof(uint64_t)
                                        ? evm_json_decimal(mk_read_u64le(&r))
                                        : evm_json_data(mk_read_bytes(&r, size)));
            }
            json_array_append_new(json_object_get(j, types[type].list), one);
        }
        if (r.failed || type >= MK_COUNT(types)) {
            json_decref(j);
            return NULL;
        }
    }
    return j;
}

/** The payload of a block that has only its header, and so no withdrawals or requests. */
static int boost_payload_of_header(struct lattice_payload *io, struct mk_bytes rlp,
                                   struct mk_arena *a)
{
    static const char *const renamed[][2] = {{"feeRecipient", "miner"},
                                             {"prevRandao", "mixHash"},
                                             {"blockHash", "hash"},
                                             {"blockNumber", "number"}};
    json_t *header = evm_header_decode(rlp);
    struct evm_word requests, none;
    int rv;

    for (size_t i = 0; i < MK_COUNT(renamed); i++)
        json_object_set(header, renamed[i][0], json_object_get(header, renamed[i][1]));
    json_object_set_new(header, "withdrawals", json_array());
    rv = lattice_json_read(&io->execution_payload, &lattice_execution_type, header, LATTICE_ENGINE,
                           a, NULL);
    io->parent_beacon_block_root.some =
        EVM_BOOST_READ(&io->parent_beacon_block_root.v, header, "parentBeaconBlockRoot");
    io->execution_requests.some = EVM_BOOST_READ(&requests, header, "requestsHash");
    mk_sha256(none.b, (struct mk_bytes){0});
    json_decref(header);
    return io->execution_requests.some && !evm_word_eq(&requests, &none) ? MK_EMALFORMED : rv;
}

int relay_boost_contents(json_t **ret, struct lattice_opt_hash *ret_root,
                         const struct atelier_block *b, struct mk_fault *reterr)
{
    struct lattice_payload p = {0};
    struct mk_arena arena = {0};
    json_t *requests = NULL, *payload;
    int rv = lattice_is_payload(b->header) ? lattice_payload_decode(&p, b->header, &arena)
                                           : boost_payload_of_header(&p, b->header, &arena);

    if (rv != 0 || !p.parent_beacon_block_root.some)
        rv = mk_fault(reterr, MK_EMALFORMED,
                      "the block has no whole payload; atelier needs `payer` and beacon_url");
    else if (p.execution_payload.slot_number.some ||
             (p.execution_requests.some &&
              (requests = boost_requests(p.execution_requests.v)) == NULL))
        rv = mk_fault(reterr, MK_EMALFORMED,
                      "the block is of a fork after Fulu, which has no relays");
    if (rv == 0) {
        payload = lattice_json_of(&lattice_execution_type, &p.execution_payload, LATTICE_BEACON);
        json_object_set_new(payload, "transactions", evm_json_raw_txs(b->txs.v, b->txs.n));
        *ret = json_pack("{sos{s[]s[]s[]}so*}", "execution_payload", payload, "blobs_bundle",
                         "commitments", "proofs", "blobs", "execution_requests", requests);
        *ret_root = p.parent_beacon_block_root;
    }
    mk_arena_done(&arena);
    return rv;
}

int relay_boost_submission(json_t **ret, const struct relay_offer *o, const struct relay_duty *duty,
                           const struct mk_scalar *key, struct relay_fork fork,
                           struct mk_fault *reterr)
{
    const struct atelier_candidate *c = &o->candidate;
    struct relay_bid_trace trace = {
        c->slot,        c->parent,           c->block.v,       relay_public_key(key),
        duty->proposer, duty->fee_recipient, .value = c->value};
    const int rv = relay_boost_contents(ret, &(struct lattice_opt_hash){0}, &o->block, reterr);

    if (rv != 0)
        return rv;
    /* The payload was just written, with both fields. */
    (void)web_get_u64(&trace.gas_limit, json_object_get(*ret, "execution_payload"), "gas_limit");
    (void)web_get_u64(&trace.gas_used, json_object_get(*ret, "execution_payload"), "gas_used");
    json_object_set_new(*ret, "message",
                        lattice_json_of(&relay_bid_trace_type, &trace, LATTICE_BEACON));
    json_object_set_new(*ret, "signature",
                        relay_sign(key, relay_bid_trace_roots(&trace, fork).signing));
    return 0;
}
