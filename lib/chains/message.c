/* message.c - light client messages from the beacon API's JSON and from SSZ.
 *
 * Both decoders reduce a header's fields to their SSZ roots, by one table. Whatever is kept of a
 * header is read back from those roots, so nothing is kept that the hashes do not cover. */
#include "chains/beacon.h"

#include <string.h>

#define BLOOM_LEN 256u

/* Positions in the table below: a BeaconBlockHeader, then an ExecutionPayloadHeader. */
enum {
    FIELD_SLOT = 0,
    FIELD_BEACON_STATE = 3,
    FIELD_BODY = 4,
    FIELD_PAYLOAD = 5,
    FIELD_EXECUTION_STATE = 7,
    FIELD_NUMBER = 11,
    FIELD_TIMESTAMP = 14,
    FIELD_EXTRA_DATA = 15,
    FIELD_HASH = 17,
    FIELDS_CAPELLA = 20,
    FIELDS = 22,
};

static const struct message_field {
    const char *name;
    size_t size; /* of extra_data, the limit */
    bool number;
} message_table[FIELDS] = {
    [FIELD_SLOT] = {"slot", 8, true},
    {"proposer_index", 8, true},
    {"parent_root", 32},
    [FIELD_BEACON_STATE] = {"state_root", 32},
    [FIELD_BODY] = {"body_root", 32},
    [FIELD_PAYLOAD] = {"parent_hash", 32},
    {"fee_recipient", 20},
    [FIELD_EXECUTION_STATE] = {"state_root", 32},
    {"receipts_root", 32},
    {"logs_bloom", BLOOM_LEN},
    {"prev_randao", 32},
    [FIELD_NUMBER] = {"block_number", 8, true},
    {"gas_limit", 8, true},
    {"gas_used", 8, true},
    [FIELD_TIMESTAMP] = {"timestamp", 8, true},
    [FIELD_EXTRA_DATA] = {"extra_data", 32},
    {"base_fee_per_gas", 32, true},
    [FIELD_HASH] = {"block_hash", 32},
    {"transactions_root", 32},
    {"withdrawals_root", 32},
    [FIELDS_CAPELLA] = {"blob_gas_used", 8, true},
    {"excess_blob_gas", 8, true},
};

struct message_decoder {
    const struct chains_network *network;
    enum chains_fork fork; /* whose layout the message has */
    const char *bad;       /* the first part that was malformed */
};

struct message_header {
    struct evm_word roots[FIELDS];
    struct chains_branch branch;
    bool nonzero;
};

static void message_expect(struct message_decoder *d, bool holds, const char *part)
{
    if (!holds && d->bad == NULL)
        d->bad = part;
}

static size_t message_fields(enum chains_fork fork)
{
    if (fork >= CHAINS_GLOAS)
        return FIELD_PAYLOAD;
    return fork < CHAINS_DENEB ? FIELDS_CAPELLA : FIELDS;
}

static void message_set(struct message_decoder *d, struct message_header *h, size_t i,
                        struct mk_bytes value)
{
    bool list = i == FIELD_EXTRA_DATA;

    message_expect(d, list ? value.n <= message_table[i].size : value.n == message_table[i].size,
                   message_table[i].name);
    if (d->bad != NULL)
        return;
    h->roots[i] = chains_merkleize(value.p, value.n);
    if (list)
        h->roots[i] = chains_hash_pair(h->roots[i], (struct evm_word){{(uint8_t)value.n}});
    h->nonzero |= list ? value.n > 0 : !chains_is_zero(value.p, value.n);
}

static uint64_t message_number(const struct message_header *h, size_t i)
{
    return mk_read_u64le(&(struct mk_reader){h->roots[i].b, sizeof h->roots[i].b});
}

static void message_reduce(const struct message_decoder *d, struct chains_header *out,
                           const struct message_header *h)
{
    enum chains_fork fork = chains_fork_at(d->network, message_number(h, FIELD_SLOT));
    size_t n = message_fields(fork), chunk = sizeof h->roots[0];

    if (!h->nonzero && chains_is_zero(&h->branch, sizeof h->branch))
        return;
    out->slot = message_number(h, FIELD_SLOT);
    out->root = chains_merkleize(h->roots, FIELD_PAYLOAD * chunk);
    out->state_root = h->roots[FIELD_BEACON_STATE];
    if (d->fork >= CHAINS_GLOAS) { /* also for a header of an earlier fork */
        out->block = (struct chains_block){.hash = h->roots[FIELD_HASH], .hash_only = true};
        out->payload_proven =
            fork >= CHAINS_CAPELLA &&
            chains_branch_holds(&h->branch, out->block.hash, chains_gindices_of(fork).block_hash,
                                h->roots[FIELD_BODY]);
        return;
    }
    out->block = (struct chains_block){
        .number = message_number(h, FIELD_NUMBER),
        .time_s = message_number(h, FIELD_TIMESTAMP),
        .payload_root = chains_merkleize(h->roots + FIELD_PAYLOAD, (n - FIELD_PAYLOAD) * chunk),
        .hash = h->roots[FIELD_HASH],
        .state_root = h->roots[FIELD_EXECUTION_STATE]};
    out->payload_proven =
        fork >= CHAINS_CAPELLA && fork < CHAINS_GLOAS &&
        chains_is_zero(h->roots + n, (FIELDS - n) * chunk) &&
        chains_branch_holds(&h->branch, out->block.payload_root, chains_gindices_of(fork).payload,
                            h->roots[FIELD_BODY]);
}

static int message_verdict(const struct message_decoder *d, struct mk_fault *reterr)
{
    if (d->fork < CHAINS_CAPELLA)
        return mk_fault(reterr, MK_ENOTSUP, "data from before Capella has no payload header");
    if (d->bad != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "`%s` is missing or malformed", d->bad);
    return 0;
}

/* --- JSON --- */

bool chains_decimal(uint8_t *number, size_t size, const char *text)
{
    memset(number, 0, size);
    if (text == NULL || *text == 0 || text[strspn(text, "0123456789")] != 0)
        return false;
    for (; *text != 0; text++) {
        unsigned carry = (unsigned)(*text - '0');

        for (size_t i = 0; i < size; i++, carry >>= 8) {
            carry += number[i] * 10u;
            number[i] = (uint8_t)carry;
        }
        if (carry != 0)
            return false;
    }
    return true;
}

static void message_json_bytes(struct message_decoder *d, void *out, size_t size,
                               const json_t *object, const char *key)
{
    message_expect(d, evm_json_get_exact(out, size, json_object_get(object, key)) == 0, key);
}

static void message_json_vector(struct message_decoder *d, void *out, size_t n, size_t size,
                                const json_t *object, const char *key)
{
    const json_t *list = json_object_get(object, key);
    uint8_t *item = out;

    message_expect(d, json_array_size(list) == n, key);
    for (size_t i = 0; i < n; i++, item += size)
        message_expect(d, evm_json_get_exact(item, size, json_array_get(list, i)) == 0, key);
}

static void message_json_branch(struct message_decoder *d, struct chains_branch *out,
                                unsigned gindex, const json_t *object, const char *key)
{
    size_t n = chains_gindex_depth(gindex);

    message_json_vector(d, out->nodes + CHAINS_BRANCH_MAX - n, n, sizeof out->nodes[0], object,
                        key);
}

static void message_json_header(struct message_decoder *d, struct chains_header *out,
                                const json_t *data, const char *key)
{
    const json_t *header = json_object_get(data, key);
    struct chains_gindices at = chains_gindices_of(d->fork);
    struct message_header h = {0};
    struct mk_buf value = {0};

    message_expect(d, json_is_object(header), key);
    for (size_t i = 0; i < message_fields(d->fork); i++) {
        const json_t *part = json_object_get(header, i < FIELD_PAYLOAD ? "beacon" : "execution");
        const json_t *j = json_object_get(part, message_table[i].name);
        bool read = message_table[i].number
                        ? chains_decimal(mk_buf_grow(&value, message_table[i].size),
                                         message_table[i].size, json_string_value(j))
                        : evm_json_get_data(&value, j) == 0;

        message_expect(d, read, message_table[i].name);
        message_set(d, &h, i, mk_buf_bytes(&value));
        mk_buf_clear(&value);
    }
    if (d->fork >= CHAINS_GLOAS) {
        message_json_bytes(d, &h.roots[FIELD_HASH], sizeof h.roots[0], header,
                           "execution_block_hash");
        h.nonzero |= !chains_is_zero(&h.roots[FIELD_HASH], sizeof h.roots[0]);
    }
    message_json_branch(d, &h.branch, d->fork >= CHAINS_GLOAS ? at.block_hash : at.payload, header,
                        "execution_branch");
    message_reduce(d, out, &h);
    mk_buf_done(&value);
}

static void message_json_committee(struct message_decoder *d, struct chains_update *out,
                                   const json_t *data, const char *key, const char *branch_key)
{
    const json_t *j = json_object_get(data, key);

    message_json_vector(d, out->committee.keys, d->network->committee_size, CHAINS_KEY_LEN, j,
                        "pubkeys");
    message_json_bytes(d, out->committee.aggregate, CHAINS_KEY_LEN, j, "aggregate_pubkey");
    message_json_branch(d, &out->committee_branch, chains_gindices_of(d->fork).committee, data,
                        branch_key);
}

static void message_json_update(struct message_decoder *d, struct chains_update *out,
                                const json_t *data)
{
    const json_t *aggregate = json_object_get(data, "sync_aggregate");

    message_json_header(d, &out->attested, data, "attested_header");
    if (json_is_object(json_object_get(data, "next_sync_committee")))
        message_json_committee(d, out, data, "next_sync_committee", "next_sync_committee_branch");
    if (json_is_object(json_object_get(data, "finalized_header"))) {
        message_json_header(d, &out->finalized, data, "finalized_header");
        message_json_branch(d, &out->finality_branch, chains_gindices_of(d->fork).finality, data,
                            "finality_branch");
    }
    message_json_bytes(d, out->bits, d->network->committee_size / 8, aggregate,
                       "sync_committee_bits");
    message_json_bytes(d, out->signature, sizeof out->signature, aggregate,
                       "sync_committee_signature");
    message_expect(d, web_get_u64(&out->signature_slot, data, "signature_slot"), "signature_slot");
}

int chains_message_of_json(struct chains_update *out, const struct chains_network *n,
                           enum chains_message kind, const json_t *message, struct mk_fault *reterr)
{
    const char *version = json_string_value(json_object_get(message, "version"));
    const json_t *data = json_object_get(message, "data");
    struct message_decoder d = {n};

    memset(out, 0, sizeof *out);
    if (version == NULL)
        return mk_fault(reterr, MK_EMALFORMED, "`version` is missing or malformed");
    d.fork = chains_fork_named(version);
    if (d.fork == CHAINS_FORK_UNKNOWN)
        return mk_fault(reterr, MK_ENOTSUP, "fork not known: %s; a newer release is needed",
                        version);
    if (d.fork == CHAINS_GLOAS && !n->forks[d.fork].scheduled)
        return mk_fault(reterr, MK_ENOTSUP,
                        "fork not known: %s; give its version and epoch in a chain file", version);
    if (kind == CHAINS_BOOTSTRAP) {
        message_json_header(&d, &out->attested, data, "header");
        message_json_committee(&d, out, data, "current_sync_committee",
                               "current_sync_committee_branch");
    } else {
        message_json_update(&d, out, data);
    }
    return message_verdict(&d, reterr);
}

/* --- SSZ --- */

static void message_ssz_bytes(void *out, size_t size, struct mk_reader *r)
{
    struct mk_bytes b = mk_read_bytes(r, size);

    if (!r->failed)
        memcpy(out, b.p, size);
}

static void message_ssz_branch(struct chains_branch *out, unsigned gindex, struct mk_reader *r)
{
    size_t n = chains_gindex_depth(gindex);

    message_ssz_bytes(out->nodes + CHAINS_BRANCH_MAX - n, n * sizeof out->nodes[0], r);
}

static void message_ssz_header(struct message_decoder *d, struct chains_header *out,
                               struct mk_bytes ssz)
{
    struct mk_reader r = {ssz.p, ssz.n};
    struct message_header h = {0};
    size_t payload_at, extra_at = 0;

    for (size_t i = 0; i < FIELD_PAYLOAD; i++)
        message_set(d, &h, i, mk_read_bytes(&r, message_table[i].size));
    payload_at = mk_read_u32le(&r);
    message_ssz_branch(&h.branch, chains_gindices_of(d->fork).payload, &r);
    message_expect(d, payload_at == ssz.n - r.n, "execution");
    for (size_t i = FIELD_PAYLOAD; i < message_fields(d->fork); i++) {
        if (i == FIELD_EXTRA_DATA)
            extra_at = payload_at + mk_read_u32le(&r);
        else
            message_set(d, &h, i, mk_read_bytes(&r, message_table[i].size));
    }
    message_expect(d, !r.failed && extra_at == ssz.n - r.n, "extra_data");
    message_set(d, &h, FIELD_EXTRA_DATA, MK_BYTES(r.p, r.n));
    message_reduce(d, out, &h);
}

int chains_message_of_ssz(struct chains_update *out, const struct chains_network *n,
                          enum chains_message kind, struct mk_bytes ssz, struct mk_fault *reterr)
{
    struct mk_reader r = {ssz.p, ssz.n}, ahead = r;
    size_t attested_at = mk_read_u32le(&r), finalized_at = ssz.n;
    struct message_decoder d = {n};

    memset(out, 0, sizeof *out);
    mk_read_bytes(&ahead, attested_at);
    d.fork = chains_fork_at(n, mk_read_u64le(&ahead));
    if (d.fork >= CHAINS_GLOAS)
        return mk_fault(reterr, MK_ENOTSUP,
                        "fork not known: SSZ is read up to Fulu; check the names in `forks`");
    message_ssz_bytes(out->committee.keys, n->committee_size * CHAINS_KEY_LEN, &r);
    message_ssz_bytes(out->committee.aggregate, CHAINS_KEY_LEN, &r);
    message_ssz_branch(&out->committee_branch, chains_gindices_of(d.fork).committee, &r);
    if (kind == CHAINS_UPDATE) {
        finalized_at = mk_read_u32le(&r);
        message_ssz_branch(&out->finality_branch, chains_gindices_of(d.fork).finality, &r);
        message_ssz_bytes(out->bits, n->committee_size / 8, &r);
        message_ssz_bytes(out->signature, sizeof out->signature, &r);
        out->signature_slot = mk_read_u64le(&r);
    }
    if (r.failed || attested_at != ssz.n - r.n || finalized_at < attested_at ||
        finalized_at > ssz.n)
        return mk_fault(reterr, MK_EMALFORMED, "not uncompressed SSZ of this preset and fork");
    message_ssz_header(&d, &out->attested, mk_read_bytes(&r, finalized_at - attested_at));
    if (kind == CHAINS_UPDATE)
        message_ssz_header(&d, &out->finalized, MK_BYTES(r.p, r.n));
    return message_verdict(&d, reterr);
}
