/* schema.c - see schema.h. */
#include "signer/ethereum/schema.h"

#include "chains/beacon.h"

#define SCHEMA_CHUNK sizeof(struct mk_id)
#define SCHEMA_GROWTH 4u /* of each subtree of a progressive tree over the one before */

/* --- the tables ------------------------------------------------------------------------------- */

#define NUMBER(name) {name, SCHEMA_U64}
#define ROOT(name) {name, SCHEMA_BYTES, 32}
#define ADDRESS(name) {name, SCHEMA_BYTES, 20}
#define KEY(name) {name, SCHEMA_BYTES, CHAINS_KEY_LEN}
#define SIGNATURE(name) {name, SCHEMA_BYTES, CHAINS_SIGNATURE_LEN}
#define FIELDS(...) ((const struct signer_schema[]){__VA_ARGS__, {0}})
#define CONTAINER(name, ...) {name, SCHEMA_CONTAINER, .of = FIELDS(__VA_ARGS__)}
#define LIST(name, ...) {name, SCHEMA_LIST, .of = FIELDS(CONTAINER(name, __VA_ARGS__))}

const struct signer_schema signer_schema_exit[] = {NUMBER("epoch"), NUMBER("validator_index"), {0}};
const struct signer_schema signer_schema_sync_selection[] = {
    NUMBER("slot"), NUMBER("subcommittee_index"), {0}};
const struct signer_schema signer_schema_contribution[] = {
    NUMBER("aggregator_index"),
    CONTAINER("contribution", NUMBER("slot"), ROOT("beacon_block_root"),
              NUMBER("subcommittee_index"), {"aggregation_bits", SCHEMA_SHORT_BYTES, 16},
              SIGNATURE("signature")),
    SIGNATURE("selection_proof"),
    {0}};
const struct signer_schema signer_schema_registration[] = {
    ADDRESS("fee_recipient"), NUMBER("gas_limit"), NUMBER("timestamp"), KEY("pubkey"), {0}};
const struct signer_schema signer_schema_deposit[] = {
    KEY("pubkey"), ROOT("withdrawal_credentials"), NUMBER("amount"), {0}};
const struct signer_schema signer_schema_vote[] = {
    NUMBER("slot"),
    NUMBER("index"),
    ROOT("beacon_block_root"),
    CONTAINER("source", NUMBER("epoch"), ROOT("root")),
    CONTAINER("target", NUMBER("epoch"), ROOT("root")),
    {0}};

const struct signer_schema signer_schema_payload_vote[] = {ROOT("beacon_block_root"),
                                                           NUMBER("slot"),
                                                           {"payload_present", SCHEMA_BOOL},
                                                           {"blob_data_available", SCHEMA_BOOL},
                                                           {0}};
const struct signer_schema signer_schema_preferences[] = {
    ROOT("dependent_root"),   NUMBER("proposal_slot"),    NUMBER("validator_index"),
    ADDRESS("fee_recipient"), NUMBER("target_gas_limit"), {0}};
const struct signer_schema signer_schema_builder_auth[] = {
    {"data", SCHEMA_BYTE_LIST, 4096}, NUMBER("slot"), {0}};
const struct signer_schema signer_schema_bid[] = {
    ROOT("parent_block_hash"),
    ROOT("parent_block_root"),
    ROOT("block_hash"),
    ROOT("prev_randao"),
    ADDRESS("fee_recipient"),
    NUMBER("gas_limit"),
    NUMBER("builder_index"),
    NUMBER("slot"),
    NUMBER("value"),
    NUMBER("execution_payment"),
    {"blob_kzg_commitments", SCHEMA_LIST, .of = FIELDS(KEY("blob_kzg_commitments"))},
    ROOT("execution_requests_root"),
    {0}};

static const struct signer_schema schema_payload[] = {
    ROOT("parent_hash"),
    ADDRESS("fee_recipient"),
    ROOT("state_root"),
    ROOT("receipts_root"),
    {"logs_bloom", SCHEMA_BYTES, 256},
    ROOT("prev_randao"),
    NUMBER("block_number"),
    NUMBER("gas_limit"),
    NUMBER("gas_used"),
    NUMBER("timestamp"),
    {"extra_data", SCHEMA_BYTE_LIST, 32},
    {"base_fee_per_gas", SCHEMA_U256},
    ROOT("block_hash"),
    {"transactions", SCHEMA_LIST,
     .of = FIELDS({"transactions", SCHEMA_BYTE_LIST, SCHEMA_PROGRESSIVE})},
    LIST("withdrawals", NUMBER("index"), NUMBER("validator_index"), ADDRESS("address"),
         NUMBER("amount")),
    NUMBER("blob_gas_used"),
    NUMBER("excess_blob_gas"),
    {"block_access_list", SCHEMA_BYTE_LIST, SCHEMA_PROGRESSIVE},
    NUMBER("slot_number"),
    {0}};
static const struct signer_schema schema_requests[] = {
    LIST("deposits", KEY("pubkey"), ROOT("withdrawal_credentials"), NUMBER("amount"),
         SIGNATURE("signature"), NUMBER("index")),
    LIST("withdrawals", ADDRESS("source_address"), KEY("validator_pubkey"), NUMBER("amount")),
    LIST("consolidations", ADDRESS("source_address"), KEY("source_pubkey"), KEY("target_pubkey")),
    LIST("builder_deposits", KEY("pubkey"), ROOT("withdrawal_credentials"), NUMBER("amount"),
         SIGNATURE("signature")),
    LIST("builder_exits", ADDRESS("source_address"), KEY("pubkey")),
    {0}};
const struct signer_schema signer_schema_envelope[] = {
    {"payload", SCHEMA_PROGRESSIVE_CONTAINER, .of = schema_payload},
    {"execution_requests", SCHEMA_PROGRESSIVE_CONTAINER, .of = schema_requests},
    NUMBER("builder_index"),
    ROOT("beacon_block_root"),
    ROOT("parent_beacon_block_root"),
    {0}};

/* --- roots ------------------------------------------------------------------------------------ */

static struct mk_id schema_progressive(struct mk_bytes data, size_t chunks)
{
    size_t n = mk_min(data.n, chunks * SCHEMA_CHUNK);

    if (n == 0)
        return MK_ZERO_ID;
    return SIGNER_SSZ_CONTAINER(
        signer_ssz_merkleize(MK_BYTES(data.p, n), chunks),
        schema_progressive(MK_BYTES(data.p + n, data.n - n), SCHEMA_GROWTH * chunks));
}

/* `mixed` is a list's length, or the bits of a container's active fields. */
static struct mk_id schema_mix(struct mk_bytes data, size_t limit_bytes, uint64_t mixed)
{
    struct mk_id tree =
        limit_bytes == SCHEMA_PROGRESSIVE
            ? schema_progressive(data, 1)
            : signer_ssz_merkleize(data, (limit_bytes + SCHEMA_CHUNK - 1) / SCHEMA_CHUNK);

    return SIGNER_SSZ_CONTAINER(tree, signer_ssz_number(mixed));
}

/* The highest set bit marks the end of a bit list. */
static struct mk_id schema_bits(struct web_reader *j, const struct signer_schema *f,
                                struct mk_bytes given)
{
    size_t length = SIZE_MAX;
    uint8_t *bits;

    for (unsigned bit = 0; given.n > 0 && given.p[given.n - 1] >> bit != 0; bit++)
        length = 8 * (given.n - 1) + bit;
    if (length == SIZE_MAX || (f->size != SCHEMA_PROGRESSIVE && length > f->size)) {
        web_reader_fail(j, f->name, "it is no SSZ bit list within this fork's limit");
        return MK_ZERO_ID;
    }
    bits = mk_arena_copy(j->arena, given.p, given.n);
    bits[length / 8] ^= (uint8_t)(1u << length % 8);
    return schema_mix(MK_BYTES(bits, (length + 7) / 8), f->size / 8, length);
}

static struct mk_id schema_hex(struct web_reader *j, const struct signer_schema *f, const json_t *o)
{
    struct mk_bytes given = web_read_hex(j, o, f->name);

    if (f->kind == SCHEMA_BIT_LIST)
        return schema_bits(j, f, given);
    if (f->size != SCHEMA_PROGRESSIVE && given.n > f->size)
        web_reader_fail(j, f->name, "it has too many bytes");
    return f->kind == SCHEMA_BYTE_LIST ? schema_mix(given, f->size, given.n)
                                       : signer_ssz_merkleize(given, 0);
}

static struct mk_id schema_list(struct web_reader *j, const struct signer_schema *f,
                                const json_t *o)
{
    const json_t *list = web_read_list(j, o, f->name);
    size_t n = json_array_size(list);
    json_t *holder = json_object(); /* the reader takes values by their keys */
    struct mk_buf roots = {0};
    struct mk_id root;

    for (size_t i = 0; i < n && !j->failed; i++) {
        json_object_set(holder, f->of->name, json_array_get(list, i));
        root = signer_schema_field(j, f->of, holder);
        mk_buf_put(&roots, root.b, sizeof root.b);
    }
    root = schema_mix(mk_buf_bytes(&roots), SCHEMA_PROGRESSIVE, n);
    json_decref(holder);
    mk_buf_done(&roots);
    return root;
}

struct mk_id signer_schema_container(struct web_reader *j, const struct signer_schema *fields,
                                     bool progressive, const json_t *o)
{
    struct mk_id *roots;
    size_t n = 0;

    while (fields[n].name != NULL)
        n++;
    roots = mk_arena_take(j->arena, n * sizeof *roots);
    for (size_t i = 0; i < n; i++)
        roots[i] = signer_schema_field(j, &fields[i], o);
    return progressive
               ? schema_mix(MK_BYTES(roots, n * sizeof *roots), SCHEMA_PROGRESSIVE, (1ull << n) - 1)
               : signer_ssz_merkleize(MK_BYTES(roots, n * sizeof *roots), 0);
}

struct mk_id signer_schema_field(struct web_reader *j, const struct signer_schema *f,
                                 const json_t *o)
{
    const json_t *value = json_object_get(o, f->name);
    struct mk_id root = {{0}};
    uint8_t *bytes;

    switch (f->kind) {
    case SCHEMA_U64:
        return signer_ssz_number(web_read_number(j, o, f->name));
    case SCHEMA_U256:
        if (!chains_decimal(root.b, sizeof root.b, json_string_value(value)))
            web_reader_fail(j, f->name, "it must be the decimal text of a number below 2^256");
        break;
    case SCHEMA_BOOL:
        if (!json_is_boolean(value))
            web_reader_fail(j, f->name, "it must be true or false");
        return signer_ssz_number(json_is_true(value));
    case SCHEMA_BYTES:
        bytes = mk_arena_take(j->arena, f->size);
        web_read_fixed(j, bytes, f->size, o, f->name);
        return signer_ssz_merkleize(MK_BYTES(bytes, f->size), 0);
    case SCHEMA_SHORT_BYTES:
    case SCHEMA_BYTE_LIST:
    case SCHEMA_BIT_LIST:
        return schema_hex(j, f, o);
    case SCHEMA_LIST:
        return schema_list(j, f, o);
    case SCHEMA_CONTAINER:
    case SCHEMA_PROGRESSIVE_CONTAINER:
        return signer_schema_container(j, f->of, f->kind == SCHEMA_PROGRESSIVE_CONTAINER,
                                       web_read_object(j, o, f->name));
    }
    return root;
}
