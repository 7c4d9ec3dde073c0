/* eth2_request.c - the bodies of Ethereum's remote signing API, with the sizes of the mainnet
 * preset. */
#include "signer/eth2.h"
#include "web/reader.h"

#include <string.h>
#include <strings.h>

#define REQUEST_SLOTS_PER_EPOCH 32u
#define REQUEST_COMMITTEE_BITS 2048u /* MAX_VALIDATORS_PER_COMMITTEE */
#define REQUEST_COMMITTEES 64u /* MAX_COMMITTEES_PER_SLOT; from Electra an aggregate spans them */
#define REQUEST_CHUNK_BITS 256u
#define REQUEST_SIGNATURE_LEN 96u
#define REQUEST_SYNC_BITS_LEN 16u
#define REQUEST_ADDRESS_LEN 20u

struct request {
    struct web_reader json;
    struct signer_duty duty;
    uint64_t epoch; /* chooses the fork's version */
};

/* --- fields, as hash tree roots --------------------------------------------------------------- */

static struct mk_id request_number(struct request *r, const json_t *o, const char *key)
{
    return signer_ssz_number(web_read_number(&r->json, o, key));
}

static struct mk_id request_bytes(struct request *r, const json_t *o, const char *key, size_t n)
{
    uint8_t bytes[REQUEST_SIGNATURE_LEN];

    web_read_fixed(&r->json, bytes, n, o, key);
    return signer_ssz_merkleize(MK_BYTES(bytes, n), 0);
}

static struct mk_id request_root(struct request *r, const json_t *o, const char *key)
{
    return request_bytes(r, o, key, sizeof(struct mk_id));
}

/* The highest set bit marks the end of a bit list. */
static struct mk_id request_bits(struct request *r, const json_t *o, const char *key, size_t limit)
{
    struct mk_bytes given = web_read_hex(&r->json, o, key);
    size_t length = SIZE_MAX;
    uint8_t *bits;

    for (unsigned bit = 0; given.n > 0 && given.p[given.n - 1] >> bit != 0; bit++)
        length = 8 * (given.n - 1) + bit;
    if (length > limit) {
        web_reader_fail(&r->json, key, "it is no SSZ bit list within this fork's limit");
        return MK_ZERO_ID;
    }
    bits = mk_arena_copy(r->json.arena, given.p, given.n);
    bits[length / 8] ^= (uint8_t)(1u << length % 8);
    return SIGNER_SSZ_CONTAINER(
        signer_ssz_merkleize(MK_BYTES(bits, (length + 7) / 8), limit / REQUEST_CHUNK_BITS),
        signer_ssz_number(length));
}

/* These two also note the epoch. */
static struct mk_id request_slot(struct request *r, const json_t *o)
{
    r->epoch = web_read_number(&r->json, o, "slot") / REQUEST_SLOTS_PER_EPOCH;
    return request_number(r, o, "slot");
}

static struct mk_id request_epoch(struct request *r, const json_t *o)
{
    r->epoch = web_read_number(&r->json, o, "epoch");
    return signer_ssz_number(r->epoch);
}

/* --- objects ---------------------------------------------------------------------------------- */

static struct signer_block request_block(struct request *r, const json_t *o)
{
    const json_t *header = web_read_object(&r->json, o, "block_header");

    request_slot(r, header);
    return (struct signer_block){
        web_read_number(&r->json, header, "slot"),
        web_read_number(&r->json, header, "proposer_index"), request_root(r, header, "parent_root"),
        request_root(r, header, "state_root"), request_root(r, header, "body_root")};
}

static struct signer_vote request_vote(struct request *r, const json_t *o)
{
    const json_t *source = web_read_object(&r->json, o, "source");
    const json_t *target = web_read_object(&r->json, o, "target");

    request_epoch(r, target);
    return (struct signer_vote){
        web_read_number(&r->json, o, "slot"),    web_read_number(&r->json, o, "index"),
        request_root(r, o, "beacon_block_root"), web_read_number(&r->json, source, "epoch"),
        request_root(r, source, "root"),         r->epoch,
        request_root(r, target, "root")};
}

/* Clients send Electra's form under both types, so its extra field tells it apart. */
static struct mk_id request_aggregate(struct request *r, const json_t *o)
{
    const json_t *proof = web_has(o, "data") ? web_read_object(&r->json, o, "data") : o;
    const json_t *a = web_read_object(&r->json, proof, "aggregate");
    const json_t *data = web_read_object(&r->json, a, "data");
    bool electra = web_has(a, "committee_bits");
    struct signer_vote vote = request_vote(r, data);
    struct mk_id aggregate = SIGNER_SSZ_CONTAINER(
        request_bits(r, a, "aggregation_bits",
                     REQUEST_COMMITTEE_BITS * (electra ? REQUEST_COMMITTEES : 1)),
        signer_ssz_vote(&vote), request_bytes(r, a, "signature", REQUEST_SIGNATURE_LEN),
        electra ? request_bytes(r, a, "committee_bits", REQUEST_COMMITTEES / 8) : MK_ZERO_ID);

    request_slot(r, data);
    return SIGNER_SSZ_CONTAINER(request_number(r, proof, "aggregator_index"), aggregate,
                                request_bytes(r, proof, "selection_proof", REQUEST_SIGNATURE_LEN));
}

static struct mk_id request_exit(struct request *r, const json_t *o)
{
    return SIGNER_SSZ_CONTAINER(request_epoch(r, o), request_number(r, o, "validator_index"));
}

static struct mk_id request_sync_message(struct request *r, const json_t *o)
{
    request_slot(r, o);
    return request_root(r, o, "beacon_block_root");
}

static struct mk_id request_sync_selection(struct request *r, const json_t *o)
{
    return SIGNER_SSZ_CONTAINER(request_slot(r, o), request_number(r, o, "subcommittee_index"));
}

/* The minimal preset has a shorter vector of bits, with the same root. */
static struct mk_id request_contribution(struct request *r, const json_t *o)
{
    const json_t *c = web_read_object(&r->json, o, "contribution");
    struct mk_bytes bits = web_read_hex(&r->json, c, "aggregation_bits");
    struct mk_id contribution = SIGNER_SSZ_CONTAINER(
        request_slot(r, c), request_root(r, c, "beacon_block_root"),
        request_number(r, c, "subcommittee_index"), signer_ssz_merkleize(bits, 0),
        request_bytes(r, c, "signature", REQUEST_SIGNATURE_LEN));

    if (bits.n > REQUEST_SYNC_BITS_LEN)
        web_reader_fail(&r->json, "aggregation_bits", "it has at most 16 bytes");
    return SIGNER_SSZ_CONTAINER(request_number(r, o, "aggregator_index"), contribution,
                                request_bytes(r, o, "selection_proof", REQUEST_SIGNATURE_LEN));
}

static struct mk_id request_registration(struct request *r, const json_t *o)
{
    return SIGNER_SSZ_CONTAINER(request_bytes(r, o, "fee_recipient", REQUEST_ADDRESS_LEN),
                                request_number(r, o, "gas_limit"),
                                request_number(r, o, "timestamp"),
                                request_bytes(r, o, "pubkey", SIGNER_ETH2_KEY_LEN));
}

static struct mk_id request_deposit(struct request *r, const json_t *o)
{
    web_read_fixed(&r->json, &r->duty.version, sizeof r->duty.version, o, "genesis_fork_version");
    return SIGNER_SSZ_CONTAINER(request_bytes(r, o, "pubkey", SIGNER_ETH2_KEY_LEN),
                                request_root(r, o, "withdrawal_credentials"),
                                request_number(r, o, "amount"));
}

static const struct request_type {
    const char *name, *field;
    enum signer_domain domain;
    struct mk_id (*root)(struct request *r, const json_t *o);
} request_types[] = {
    {"BLOCK_V2", "beacon_block", SIGNER_DOMAIN_BLOCK},
    {"ATTESTATION", "attestation", SIGNER_DOMAIN_VOTE},
    {"RANDAO_REVEAL", "randao_reveal", SIGNER_DOMAIN_RANDAO, request_epoch},
    {"DEPOSIT", "deposit", SIGNER_DOMAIN_DEPOSIT, request_deposit},
    {"VOLUNTARY_EXIT", "voluntary_exit", SIGNER_DOMAIN_EXIT, request_exit},
    {"AGGREGATION_SLOT", "aggregation_slot", SIGNER_DOMAIN_SELECTION, request_slot},
    {"AGGREGATE_AND_PROOF", "aggregate_and_proof", SIGNER_DOMAIN_AGGREGATE, request_aggregate},
    {"AGGREGATE_AND_PROOF_V2", "aggregate_and_proof", SIGNER_DOMAIN_AGGREGATE, request_aggregate},
    {"SYNC_COMMITTEE_MESSAGE", "sync_committee_message", SIGNER_DOMAIN_SYNC, request_sync_message},
    {"SYNC_COMMITTEE_SELECTION_PROOF", "sync_aggregator_selection_data",
     SIGNER_DOMAIN_SYNC_SELECTION, request_sync_selection},
    {"SYNC_COMMITTEE_CONTRIBUTION_AND_PROOF", "contribution_and_proof", SIGNER_DOMAIN_CONTRIBUTION,
     request_contribution},
    {"VALIDATOR_REGISTRATION", "validator_registration", SIGNER_DOMAIN_BUILDER,
     request_registration},
    {0},
};

/* --- the whole body --------------------------------------------------------------------------- */

static void request_fork(struct request *r)
{
    const json_t *info = web_read_object(&r->json, r->json.root, "fork_info");
    const json_t *fork = web_read_object(&r->json, info, "fork");
    const char *version = r->epoch < web_read_number(&r->json, fork, "epoch")
                              ? web_reader_either(fork, "previousVersion", "previous_version")
                              : web_reader_either(fork, "currentVersion", "current_version");

    web_read_fixed(&r->json, &r->duty.version, sizeof r->duty.version, fork, version);
    r->duty.chain = request_root(r, info, "genesis_validators_root");
}

static void request_read(struct request *r, const struct request_type *type)
{
    const json_t *o = web_read_object(&r->json, r->json.root, type->field);
    const char *stated_key = web_reader_either(r->json.root, "signingRoot", "signing_root");
    struct mk_id stated, computed;

    if (type->domain == SIGNER_DOMAIN_BLOCK)
        r->duty.duty = (struct signer_object){signer_object_Block, .u.block = request_block(r, o)};
    else if (type->domain == SIGNER_DOMAIN_VOTE)
        r->duty.duty = (struct signer_object){signer_object_Vote, .u.vote = request_vote(r, o)};
    else
        r->duty.duty = (struct signer_object){
            signer_object_Other, .u.other = {signer_domain_bytes(type->domain), type->root(r, o)}};
    if (type->domain != SIGNER_DOMAIN_DEPOSIT && type->domain != SIGNER_DOMAIN_BUILDER)
        request_fork(r);
    if (!web_has(r->json.root, stated_key))
        return;
    stated = request_root(r, r->json.root, stated_key);
    computed = signer_duty_root(&r->duty);
    if (!mk_id_eq(&stated, &computed))
        web_reader_fail(&r->json, stated_key,
                        type->domain == SIGNER_DOMAIN_BUILDER
                            ? "it is not this object's; is --genesis-fork right?"
                            : "it is not this object's");
}

int signer_duty_parse(struct signer_duty *ret, struct mk_bytes json, struct signer_b4 genesis_fork,
                      struct mk_fault *reterr)
{
    const struct request_type *type = request_types;
    struct request r = {.duty.version = genesis_fork};
    struct mk_arena arena = {0};
    struct mk_str name;

    web_reader_open(&r.json, json, &arena);
    name = web_read_text(&r.json, r.json.root, "type");
    while (type->name != NULL && strcasecmp(type->name, name.p) != 0)
        type++;
    if (type->name != NULL)
        request_read(&r, type);
    else
        web_reader_fail(&r.json, "type", "it is no duty of Bellatrix or a later fork");
    *ret = r.duty;
    mk_arena_done(&arena);
    return web_reader_close(&r.json, reterr);
}
