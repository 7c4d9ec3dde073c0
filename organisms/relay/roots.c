/* roots.c - see roots.h. The tables follow the consensus and builder specifications. */
#include "relay/roots.h"
#include "chains/ssz.h"
#include "web/json.h"

#include <string.h>

#define CHUNK sizeof(struct mk_id)
#define CHUNK_BITS 256u
#define LIMIT_MAX ((uint64_t)1 << 40)

enum roots_kind {
    ROOTS_U64,
    ROOTS_U256,
    ROOTS_BYTES,     /* `size` of them; 0: a bitvector, whose size the preset decides */
    ROOTS_BYTE_LIST, /* these three have at most `limit` x `times` items */
    ROOTS_BIT_LIST,
    ROOTS_LIST,
    ROOTS_VECTOR,    /* of `size` items */
    ROOTS_CONTAINER, /* `of` are its fields, up to one without a name */
};
struct roots_field {
    const char *name;
    enum roots_kind kind;
    size_t size;
    const struct roots_field *of;
    const char *limit, *times; /* names of constants */
};

/* clang-format off */
#define U64(name) {name, ROOTS_U64}
#define BYTES(name, n) {name, ROOTS_BYTES, n}
#define HASH(name) BYTES(name, 32)
#define KEY(name) BYTES(name, 48)
#define SIGNATURE(name) BYTES(name, 96)
#define ADDRESS(name) BYTES(name, 20)
#define FIELDS(...) ((const struct roots_field[]){__VA_ARGS__, {0}})
#define OBJECT(name, fields) {name, ROOTS_CONTAINER, .of = (fields)}
#define LIST(name, max, items) {name, ROOTS_LIST, .of = (items), .limit = (max)}
#define OBJECTS(name, max, fields) LIST(name, max, FIELDS(OBJECT("", fields)))
#define SIGNED(fields) FIELDS(OBJECT("message", fields), SIGNATURE("signature"))
#define COMMITMENTS LIST("blob_kzg_commitments", "MAX_BLOB_COMMITMENTS_PER_BLOCK", FIELDS(KEY("")))
#define OF_A_SLOT .limit = "MAX_VALIDATORS_PER_COMMITTEE", .times = "MAX_COMMITTEES_PER_SLOT"
/* clang-format on */

static const struct roots_field header[] = {
    HASH("parent_hash"),
    ADDRESS("fee_recipient"),
    HASH("state_root"),
    HASH("receipts_root"),
    BYTES("logs_bloom", 256),
    HASH("prev_randao"),
    U64("block_number"),
    U64("gas_limit"),
    U64("gas_used"),
    U64("timestamp"),
    {"extra_data", ROOTS_BYTE_LIST, .limit = "MAX_EXTRA_DATA_BYTES"},
    {"base_fee_per_gas", ROOTS_U256},
    HASH("block_hash"),
    HASH("transactions_root"),
    HASH("withdrawals_root"),
    U64("blob_gas_used"),
    U64("excess_blob_gas"),
    {0}};
static const struct roots_field requests[] = {
    OBJECTS("deposits", "MAX_DEPOSIT_REQUESTS_PER_PAYLOAD",
            FIELDS(KEY("pubkey"), HASH("withdrawal_credentials"), U64("amount"),
                   SIGNATURE("signature"), U64("index"))),
    OBJECTS("withdrawals", "MAX_WITHDRAWAL_REQUESTS_PER_PAYLOAD",
            FIELDS(ADDRESS("source_address"), KEY("validator_pubkey"), U64("amount"))),
    OBJECTS("consolidations", "MAX_CONSOLIDATION_REQUESTS_PER_PAYLOAD",
            FIELDS(ADDRESS("source_address"), KEY("source_pubkey"), KEY("target_pubkey"))),
    {0}};
static const struct roots_field block_header[] = {U64("slot"),         U64("proposer_index"),
                                                  HASH("parent_root"), HASH("state_root"),
                                                  HASH("body_root"),   {0}};
static const struct roots_field checkpoint[] = {U64("epoch"), HASH("root"), {0}};
static const struct roots_field vote[] = {U64("slot"),
                                          U64("index"),
                                          HASH("beacon_block_root"),
                                          OBJECT("source", checkpoint),
                                          OBJECT("target", checkpoint),
                                          {0}};
static const struct roots_field indexed_attestation[] = {
    {"attesting_indices", ROOTS_LIST, .of = FIELDS(U64("")), OF_A_SLOT},
    OBJECT("data", vote),
    SIGNATURE("signature"),
    {0}};
static const struct roots_field attestation[] = {{"aggregation_bits", ROOTS_BIT_LIST, OF_A_SLOT},
                                                 OBJECT("data", vote),
                                                 SIGNATURE("signature"),
                                                 BYTES("committee_bits", 0),
                                                 {0}};
static const struct roots_field deposit[] = {
    {"proof", ROOTS_VECTOR, 33, FIELDS(HASH(""))},
    OBJECT("data", FIELDS(KEY("pubkey"), HASH("withdrawal_credentials"), U64("amount"),
                          SIGNATURE("signature"))),
    {0}};
static const struct roots_field body_fields[RELAY_BODY_FIELDS] = {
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
    OBJECT("sync_aggregate",
           FIELDS(BYTES("sync_committee_bits", 0), SIGNATURE("sync_committee_signature"))),
    OBJECT("execution_payload_header", header),
    OBJECTS("bls_to_execution_changes", "MAX_BLS_TO_EXECUTION_CHANGES",
            SIGNED(FIELDS(U64("validator_index"), KEY("from_bls_pubkey"),
                          ADDRESS("to_execution_address")))),
    COMMITMENTS,
    OBJECT("execution_requests", requests),
};
static const struct roots_field objects[] = {
    [RELAY_REGISTRATION] = OBJECT("message", FIELDS(ADDRESS("fee_recipient"), U64("gas_limit"),
                                                    U64("timestamp"), KEY("pubkey"))),
    [RELAY_TRANSACTIONS] = {"transactions", ROOTS_LIST,
                            .of =
                                FIELDS({"", ROOTS_BYTE_LIST, .limit = "MAX_BYTES_PER_TRANSACTION"}),
                            .limit = "MAX_TRANSACTIONS_PER_PAYLOAD"},
    [RELAY_WITHDRAWALS] =
        OBJECTS("withdrawals", "MAX_WITHDRAWALS_PER_PAYLOAD",
                FIELDS(U64("index"), U64("validator_index"), ADDRESS("address"), U64("amount"))),
    [RELAY_BID] = OBJECT("message", FIELDS(OBJECT("header", header), COMMITMENTS,
                                           OBJECT("execution_requests", requests),
                                           {"value", ROOTS_U256}, KEY("pubkey"))),
};

static void roots_expect(struct relay_hasher *h, bool holds, const char *name, const char *what)
{
    if (!holds && !h->failed)
        mk_fault(&h->fault, 0, "%s: %s", *name != 0 ? name : "an item of a list", what);
    h->failed |= !holds;
}

static uint64_t roots_constant(struct relay_hasher *h, const char *name)
{
    uint64_t value = 1;

    if (name != NULL)
        roots_expect(h, web_get_u64(&value, h->spec, name) && value <= UINT32_MAX, name,
                     "the beacon node's /eth/v1/config/spec lacks it");
    return value;
}

/** The root of a list of n items, of which `per_chunk` share a chunk. */
static struct mk_id roots_list(struct relay_hasher *h, const struct roots_field *f,
                               struct mk_bytes chunks, uint64_t n, uint64_t per_chunk)
{
    const uint64_t limit = roots_constant(h, f->limit) * roots_constant(h, f->times);

    roots_expect(h, n <= limit && limit <= LIMIT_MAX, f->name, "it is too long");
    if (h->failed)
        return MK_ZERO_ID;
    return SIGNER_SSZ_CONTAINER(signer_ssz_merkleize(chunks, (limit + per_chunk - 1) / per_chunk),
                                signer_ssz_number(n));
}

static struct mk_id roots_bytes(struct relay_hasher *h, const struct roots_field *f,
                                const json_t *j, struct mk_buf *b)
{
    unsigned last = 7;

    roots_expect(h, evm_json_get_data(b, j) == 0 && (f->size == 0 || b->n == f->size), f->name,
                 "expected hex digits of its length");
    if (f->kind == ROOTS_BYTES)
        return signer_ssz_merkleize(mk_buf_bytes(b), 0);
    if (f->kind == ROOTS_BYTE_LIST)
        return roots_list(h, f, mk_buf_bytes(b), b->n, CHUNK);
    /* The highest bit that is set marks the end. */
    roots_expect(h, b->n > 0 && b->p[b->n - 1] != 0, f->name, "it lacks the bit that ends it");
    if (h->failed)
        return MK_ZERO_ID;
    while (b->p[b->n - 1] >> last == 0)
        last--;
    b->p[b->n - 1] ^= (uint8_t)(1u << last);
    return roots_list(h, f, MK_BYTES(b->p, b->n - (last == 0)), 8 * (b->n - 1) + last, CHUNK_BITS);
}

static struct mk_id roots_number(struct relay_hasher *h, const struct roots_field *f,
                                 const json_t *j)
{
    struct mk_id chunk = MK_ZERO_ID;
    mk_u128_d number = 0;

    roots_expect(
        h, evm_json_get_decimal(&number, j) == 0 && (f->kind == ROOTS_U256 || number <= UINT64_MAX),
        f->name, "expected a number as decimal text");
    for (size_t i = 0; i < sizeof number; i++)
        chunk.b[i] = (uint8_t)(number >> 8 * i);
    return chunk;
}

static struct mk_id roots_of(struct relay_hasher *h, const struct roots_field *f, const json_t *j);

static struct mk_id roots_field(struct relay_hasher *h, const struct roots_field *f,
                                const json_t *object)
{
    return roots_of(h, f, json_object_get(object, f->name));
}

static struct mk_id roots_items(struct relay_hasher *h, const struct roots_field *f,
                                const json_t *j, struct mk_buf *b)
{
    const size_t n = json_array_size(j),
                 width = f->of->kind == ROOTS_U64 ? sizeof(uint64_t) : CHUNK;

    roots_expect(h, json_is_array(j) && (f->kind == ROOTS_LIST || n == f->size), f->name,
                 "expected a list of its length");
    for (size_t i = 0; i < n && !h->failed; i++) {
        const struct mk_id root = roots_of(h, f->of, json_array_get(j, i));

        mk_buf_put(b, root.b, width);
    }
    return f->kind == ROOTS_LIST ? roots_list(h, f, mk_buf_bytes(b), n, CHUNK / width)
                                 : signer_ssz_merkleize(mk_buf_bytes(b), 0);
}

static struct mk_id roots_of(struct relay_hasher *h, const struct roots_field *f, const json_t *j)
{
    struct mk_id root = MK_ZERO_ID;
    struct mk_buf b = {0};

    switch (f->kind) {
    case ROOTS_U64:
    case ROOTS_U256:
        return roots_number(h, f, j);
    case ROOTS_BYTES:
    case ROOTS_BYTE_LIST:
    case ROOTS_BIT_LIST:
        root = roots_bytes(h, f, j, &b);
        break;
    case ROOTS_LIST:
    case ROOTS_VECTOR:
        root = roots_items(h, f, j, &b);
        break;
    case ROOTS_CONTAINER:
        for (const struct roots_field *field = f->of; field->name != NULL; field++) {
            root = roots_field(h, field, j);
            mk_buf_put(&b, root.b, CHUNK);
        }
        root = signer_ssz_merkleize(mk_buf_bytes(&b), 0);
        break;
    }
    mk_buf_done(&b);
    return root;
}

struct mk_id relay_root(struct relay_hasher *h, enum relay_object what, const json_t *j)
{
    return roots_of(h, &objects[what], j);
}

struct relay_body relay_body_roots(struct relay_hasher *h, const json_t *body)
{
    struct relay_body roots;

    for (size_t i = 0; i < RELAY_BODY_FIELDS; i++)
        roots.fields[i] = roots_field(h, &body_fields[i], body);
    return roots;
}

bool relay_body_has(struct relay_hasher *h, const struct relay_body *body, const json_t *bid)
{
    static const unsigned places[] = {RELAY_BODY_PAYLOAD, RELAY_BODY_COMMITMENTS,
                                      RELAY_BODY_REQUESTS};
    bool same = true;

    for (size_t i = 0; i < MK_COUNT(places); i++) {
        const struct mk_id root = roots_field(h, &objects[RELAY_BID].of[i], bid);

        same &= mk_id_eq(&root, &body->fields[places[i]]);
    }
    return same && !h->failed;
}

struct mk_id relay_domain(uint32_t domain, struct relay_fork fork, struct mk_id validators_root)
{
    const struct signer_b4 type = signer_domain_bytes(domain);
    const struct mk_id fork_data =
        SIGNER_SSZ_CONTAINER(signer_ssz_merkleize(MK_ID_BYTES(&fork), 0), validators_root);
    struct mk_id out;

    memcpy(out.b, &type, sizeof type);
    memcpy(out.b + sizeof type, fork_data.b, sizeof out - sizeof type);
    return out;
}

struct mk_id relay_signing_root(struct mk_id object, uint32_t domain, struct relay_fork fork,
                                struct mk_id validators_root)
{
    return SIGNER_SSZ_CONTAINER(object, relay_domain(domain, fork, validators_root));
}

struct mk_id relay_body_root(const struct relay_body *body)
{
    return signer_ssz_merkleize(MK_BYTES(body, sizeof *body), 0);
}

struct mk_id relay_block_root(const struct relay_proposal *p)
{
    return SIGNER_SSZ_CONTAINER(signer_ssz_number(p->slot), signer_ssz_number(p->proposer_index),
                                signer_ssz_merkleize(MK_ID_BYTES(&p->parent_root), 0),
                                signer_ssz_merkleize(MK_ID_BYTES(&p->state_root), 0),
                                relay_body_root(&p->body));
}
