/* schema.c - see schema.h. The tables follow the consensus and builder specifications. */
#include "relay/schema.h"
#include "web/json.h"

/* clang-format off */
#define U64(name) {name, FIELD_U64}
#define BYTES(name, n) {name, FIELD_BYTES, n}
#define HASH(name) BYTES(name, 32)
#define KEY(name) BYTES(name, 48)
#define SIGNATURE(name) BYTES(name, 96)
#define ADDRESS(name) BYTES(name, 20)
#define FIELDS(...) ((const struct relay_field[]){__VA_ARGS__, {0}})
#define OBJECT(name, fields) {name, FIELD_CONTAINER, .of = (fields)}
#define LIST(name, max, items) {name, FIELD_LIST, .of = (items), .limit = (max)}
#define OBJECTS(name, max, fields) LIST(name, max, FIELDS(OBJECT("", fields)))
#define SIGNED(fields) FIELDS(OBJECT("message", fields), SIGNATURE("signature"))
#define COMMITMENTS OF_BLOBS("blob_kzg_commitments", 48)
#define OF_A_SLOT .limit = "MAX_VALIDATORS_PER_COMMITTEE", .times = "MAX_COMMITTEES_PER_SLOT"
#define BITS(name, count) {name, FIELD_BYTES, .limit = (count)}
#define OF_BLOBS(name, n) LIST(name, "MAX_BLOB_COMMITMENTS_PER_BLOCK", FIELDS(BYTES("", n)))
#define TRANSACTIONS LIST("transactions", "MAX_TRANSACTIONS_PER_PAYLOAD", \
    FIELDS({"", FIELD_BYTE_LIST, .limit = "MAX_BYTES_PER_TRANSACTION"}))
#define WITHDRAWALS OBJECTS("withdrawals", "MAX_WITHDRAWALS_PER_PAYLOAD", \
    FIELDS(U64("index"), U64("validator_index"), ADDRESS("address"), U64("amount")))
/* A payload and its header differ in two fields. */
#define EXECUTION(...) { \
    HASH("parent_hash"), ADDRESS("fee_recipient"), HASH("state_root"), HASH("receipts_root"), \
    BYTES("logs_bloom", 256), HASH("prev_randao"), U64("block_number"), U64("gas_limit"), \
    U64("gas_used"), U64("timestamp"), \
    {"extra_data", FIELD_BYTE_LIST, .limit = "MAX_EXTRA_DATA_BYTES"}, \
    {"base_fee_per_gas", FIELD_U256}, HASH("block_hash"), __VA_ARGS__, U64("blob_gas_used"), \
    U64("excess_blob_gas"), {0}}
/* clang-format on */

static const struct relay_field header[] =
    EXECUTION(HASH("transactions_root"), HASH("withdrawals_root"));
static const struct relay_field payload[] = EXECUTION(TRANSACTIONS, WITHDRAWALS);
/* Fulu allows more proofs, but a lattice's blocks have no blobs. */
static const struct relay_field blobs[] = {
    OF_BLOBS("commitments", 48), OF_BLOBS("proofs", 48), OF_BLOBS("blobs", 131072), {0}};
static const struct relay_field requests[] = {
    OBJECTS("deposits", "MAX_DEPOSIT_REQUESTS_PER_PAYLOAD",
            FIELDS(KEY("pubkey"), HASH("withdrawal_credentials"), U64("amount"),
                   SIGNATURE("signature"), U64("index"))),
    OBJECTS("withdrawals", "MAX_WITHDRAWAL_REQUESTS_PER_PAYLOAD",
            FIELDS(ADDRESS("source_address"), KEY("validator_pubkey"), U64("amount"))),
    OBJECTS("consolidations", "MAX_CONSOLIDATION_REQUESTS_PER_PAYLOAD",
            FIELDS(ADDRESS("source_address"), KEY("source_pubkey"), KEY("target_pubkey"))),
    {0}};
static const struct relay_field block_header[] = {U64("slot"),         U64("proposer_index"),
                                                  HASH("parent_root"), HASH("state_root"),
                                                  HASH("body_root"),   {0}};
static const struct relay_field checkpoint[] = {U64("epoch"), HASH("root"), {0}};
static const struct relay_field vote[] = {U64("slot"),
                                          U64("index"),
                                          HASH("beacon_block_root"),
                                          OBJECT("source", checkpoint),
                                          OBJECT("target", checkpoint),
                                          {0}};
static const struct relay_field indexed_attestation[] = {
    {"attesting_indices", FIELD_LIST, .of = FIELDS(U64("")), OF_A_SLOT},
    OBJECT("data", vote),
    SIGNATURE("signature"),
    {0}};
static const struct relay_field attestation[] = {{"aggregation_bits", FIELD_BIT_LIST, OF_A_SLOT},
                                                 OBJECT("data", vote),
                                                 SIGNATURE("signature"),
                                                 BITS("committee_bits", "MAX_COMMITTEES_PER_SLOT"),
                                                 {0}};
static const struct relay_field deposit[] = {
    {"proof", FIELD_VECTOR, 33, FIELDS(HASH(""))},
    OBJECT("data", FIELDS(KEY("pubkey"), HASH("withdrawal_credentials"), U64("amount"),
                          SIGNATURE("signature"))),
    {0}};
const struct relay_field relay_body_fields[RELAY_BODY_FIELDS + 1] = {
    SIGNATURE("randao_reveal"),
    OBJECT("eth1_data", FIELDS(HASH("deposit_root"), U64("deposit_count"), HASH("block_hash"))),
    HASH("graffiti"),
    OBJECTS("proposer_slashings", "MAX_PROPOSER_SLASHINGS",
            FIELDS(OBJECT("signed_header_1", SIGNED(block_header)),
                   OBJECT("signed_header_2", SIGNED(block_header)))),
    OBJECTS("attester_slashings", "MAX_ATTESTER_SLASHINGS_ELECTRA",
            FIELDS(OBJECT("attestation_1", indexed_attestation),
                   OBJECT("attestation_2", indexed_attestation))),
    OBJECTS("attestations", "MAX_ATTESTATIONS_ELECTRA", attestation),
    OBJECTS("deposits", "MAX_DEPOSITS", deposit),
    OBJECTS("voluntary_exits", "MAX_VOLUNTARY_EXITS",
            SIGNED(FIELDS(U64("epoch"), U64("validator_index")))),
    OBJECT("sync_aggregate", FIELDS(BITS("sync_committee_bits", "SYNC_COMMITTEE_SIZE"),
                                    SIGNATURE("sync_committee_signature"))),
    OBJECT("execution_payload_header", header),
    OBJECTS("bls_to_execution_changes", "MAX_BLS_TO_EXECUTION_CHANGES",
            SIGNED(FIELDS(U64("validator_index"), KEY("from_bls_pubkey"),
                          ADDRESS("to_execution_address")))),
    COMMITMENTS,
    OBJECT("execution_requests", requests),
};
static const struct relay_field blinded_block[] = {U64("slot"),
                                                   U64("proposer_index"),
                                                   HASH("parent_root"),
                                                   HASH("state_root"),
                                                   OBJECT("body", relay_body_fields),
                                                   {0}};
static const struct relay_field bid[] = {
    OBJECT("header", header), COMMITMENTS,   OBJECT("execution_requests", requests),
    {"value", FIELD_U256},    KEY("pubkey"), {0}};

const struct relay_field relay_objects[] = {
    [RELAY_TRANSACTIONS] = TRANSACTIONS,
    [RELAY_WITHDRAWALS] = WITHDRAWALS,
    [RELAY_BID] = OBJECT("message", bid),
    [RELAY_SIGNED_BID] = OBJECT("the bid", SIGNED(bid)),
    [RELAY_SIGNED_BLOCK] = OBJECT("the signed blinded block", SIGNED(blinded_block)),
    [RELAY_PAYLOAD_AND_BLOBS] = OBJECT(
        "the payload", FIELDS(OBJECT("execution_payload", payload), OBJECT("blobs_bundle", blobs))),
};

void relay_expect(struct relay_hasher *h, bool holds, const char *name, const char *what)
{
    if (!holds && !h->failed)
        mk_fault(&h->fault, 0, "%s: %s", *name != 0 ? name : "an item of a list", what);
    h->failed |= !holds;
}

static uint64_t schema_constant(struct relay_hasher *h, const char *name)
{
    uint64_t value = 1;

    if (name != NULL)
        relay_expect(h, web_get_u64(&value, h->spec, name) && value <= UINT32_MAX, name,
                     "the beacon node's /eth/v1/config/spec lacks it");
    return value;
}

uint64_t relay_field_limit(struct relay_hasher *h, const struct relay_field *f)
{
    return schema_constant(h, f->limit) * schema_constant(h, f->times);
}
