/* blocks.c - what a beacon node and a proposer send to a lattice: the stream of payload attributes,
 * which may be cut anywhere, and blinded blocks; and payloads, from a node and from the log. */
#include "blocks.h"

#include "atelier/beacon.h"
#include "relay/boost.h"
#include "relay/roots.h"
#include "relay/ssz.h"
#include "web/json.h"

#include <mosaik/values.h>

#define SLOT 7u

bool fuzz_payload_attributes(const uint8_t *p, size_t n)
{
    struct atelier_beacon whole = {0}, cut = {0};
    bool found;

    atelier_beacon_read(&whole, MK_BYTES(p, n));
    for (size_t i = 0; i < n; i++)
        atelier_beacon_read(&cut, MK_BYTES(p + i, 1));
    found = atelier_beacon_find(&whole, SLOT, NULL) != NULL;
    FUZZ_CHECK(found == (atelier_beacon_find(&cut, SLOT, NULL) != NULL));
    atelier_beacon_stop(&whole);
    atelier_beacon_stop(&cut);
    return found;
}

void fuzz_make_payload_attributes(struct fuzz_random *r, struct mk_buf *out)
{
    const struct lattice_withdrawal w[] = {{fuzz_odd_number(r)}, {.amount = fuzz_odd_number(r)}};
    const struct lattice_announcement a = {
        SLOT, .payload_attributes = {fuzz_odd_number(r), .withdrawals = {w, fuzz_below(r, 3)}}};

    mk_buf_put_str(out, "event: payload_attributes\ndata: ");
    evm_json_put(out, json_pack("{so}", "data",
                                lattice_json_of(&lattice_announcement_type, &a, LATTICE_BEACON)));
    mk_buf_put_str(out, fuzz_below(r, 2) == 0 ? "\n\n" : "\r\n\r\n");
}

/* --- a blinded block's body ------------------------------------------------------------------- */

json_t *fuzz_beacon_spec(void)
{
    static const char *const limits[] = {"MAX_EXTRA_DATA_BYTES",
                                         "MAX_DEPOSIT_REQUESTS_PER_PAYLOAD",
                                         "MAX_WITHDRAWAL_REQUESTS_PER_PAYLOAD",
                                         "MAX_CONSOLIDATION_REQUESTS_PER_PAYLOAD",
                                         "MAX_VALIDATORS_PER_COMMITTEE",
                                         "MAX_COMMITTEES_PER_SLOT",
                                         "MAX_PROPOSER_SLASHINGS",
                                         "MAX_ATTESTER_SLASHINGS_ELECTRA",
                                         "MAX_ATTESTATIONS_ELECTRA",
                                         "MAX_DEPOSITS",
                                         "SYNC_COMMITTEE_SIZE",
                                         "MAX_WITHDRAWALS_PER_PAYLOAD",
                                         "MAX_TRANSACTIONS_PER_PAYLOAD",
                                         "MAX_VOLUNTARY_EXITS",
                                         "MAX_BLS_TO_EXECUTION_CHANGES",
                                         "MAX_BLOB_COMMITMENTS_PER_BLOCK"};
    static json_t *spec;

    for (size_t i = json_object_size(spec); i < MK_COUNT(limits); i++) {
        spec = spec != NULL ? spec : json_object();
        web_set_number(spec, limits[i], 32);
    }
    return spec;
}

/* A body has the bid that is made of its own parts, and no bid with another header. */
bool fuzz_blinded_block(const uint8_t *p, size_t n)
{
    json_t *body = relay_json_of(&(struct mk_http_message){.body = {p, n}});
    json_t *header = json_object_get(body, "execution_payload_header");
    struct relay_hasher h = {fuzz_beacon_spec()};
    const struct relay_body roots = relay_body_roots(&h, body);
    const bool accepted = !h.failed;

    FUZZ_CHECK(h.failed == (h.fault.text[0] != '\0'));
    if (accepted) {
        uint64_t gas = 0;

        (void)web_get_u64(&gas, header, "gas_used"); /* what the input lacks stays zero */
        json_object_set(body, "header", header);
        FUZZ_CHECK(relay_body_has(&h, &roots, body));
        json_object_set_new(header, "gas_used", evm_json_decimal(gas ^ 1));
        FUZZ_CHECK(!relay_body_has(&h, &roots, body));
    }
    json_decref(body);
    return accepted;
}

#define POINT "{'epoch':'#','root':$32}"
#define VOTE \
    "'data':{'slot':'#','index':'#','beacon_block_root':$32,'source':" POINT ",'target':" POINT "}"
#define VOTES "{'attesting_indices':['#','#']," VOTE ",'signature':$96}"

void fuzz_make_blinded_block(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const lists[][2] = {
        {"attester_slashings", "{'attestation_1':" VOTES ",'attestation_2':" VOTES "}"},
        {"attestations",
         "{'aggregation_bits':'0xff01'," VOTE ",'signature':$96,'committee_bits':$4}"},
        {"voluntary_exits", "{'message':{'epoch':'#','validator_index':'#'},'signature':$96}"},
        {"blob_kzg_commitments", "$48"},
        {"proposer_slashings", ""},
        {"deposits", ""},
        {"bls_to_execution_changes", ""}};

    fuzz_put_json(r, out,
                  "{'randao_reveal':$96,'graffiti':$32,"
                  "'eth1_data':{'deposit_root':$32,'deposit_count':'#','block_hash':$32},"
                  "'sync_aggregate':{'sync_committee_bits':$4,'sync_committee_signature':$96},"
                  "'execution_requests':{'deposits':[],'consolidations':[],'withdrawals':"
                  "[{'source_address':$20,'validator_pubkey':$48,'amount':'#'}]},"
                  "'execution_payload_header':{'parent_hash':$32,'fee_recipient':$20,"
                  "'state_root':$32,'receipts_root':$32,'logs_bloom':$256,'prev_randao':$32,"
                  "'block_number':'#','gas_limit':'#','gas_used':'#','timestamp':'#',"
                  "'extra_data':$5,'base_fee_per_gas':'#','block_hash':$32,'transactions_root':$32,"
                  "'withdrawals_root':$32,'blob_gas_used':'#','excess_blob_gas':'#'}");
    for (size_t i = 0; i < MK_COUNT(lists); i++) {
        mk_buf_printf(out, ",\"%s\":[", lists[i][0]);
        fuzz_put_json(r, out, fuzz_below(r, 2) == 0 ? lists[i][1] : "");
        mk_buf_put_u8(out, ']');
    }
    mk_buf_put_u8(out, '}');
}

/* A value has only one encoding. */
bool fuzz_blinded_ssz(const uint8_t *p, size_t n)
{
    struct mk_buf again = {0};
    json_t *block;

    if (relay_ssz_decode(&block, RELAY_SIGNED_BLOCK, MK_BYTES(p, n), fuzz_beacon_spec(), NULL) != 0)
        return false;
    FUZZ_CHECK(relay_ssz_encode(&again, RELAY_SIGNED_BLOCK, block, fuzz_beacon_spec(), NULL) == 0);
    FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&again), MK_BYTES(p, n)));
    mk_buf_done(&again);
    json_decref(block);
    return true;
}

void fuzz_make_blinded_ssz(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_buf text = {0};
    json_t *block;

    fuzz_put_json(r, &text,
                  "{'signature':$96,'message':{'slot':'#','proposer_index':'#','parent_root':$32,'"
                  "state_root':$32,'body':");
    fuzz_make_blinded_block(r, &text);
    mk_buf_put_str(&text, "}}");
    block = web_parse(mk_buf_bytes(&text), NULL);
    FUZZ_CHECK(relay_ssz_encode(out, RELAY_SIGNED_BLOCK, block, fuzz_beacon_spec(), NULL) == 0);
    json_decref(block);
    mk_buf_done(&text);
}

/* --- payloads --------------------------------------------------------------------------------- */

/** The encoding of the payload that j is in this dialect; empty if it is none. */
static struct mk_bytes blocks_read(const json_t *j, enum lattice_dialect d, struct mk_arena *a)
{
    struct lattice_execution x = {0};

    if (lattice_json_read(&x, &lattice_execution_type, j, d, a, NULL) != 0)
        return MK_BYTES(NULL, 0);
    FUZZ_CHECK(mk_validate(&lattice_execution_type, &x, NULL) == 0);
    return mk_encode_in(a, &lattice_execution_type, &x);
}

/* What a node has said reaches a beacon node unchanged. */
bool fuzz_payload_json(const uint8_t *p, size_t n)
{
    json_t *j = relay_json_of(&(struct mk_http_message){.body = {p, n}});
    struct mk_arena arena = {0};
    const struct mk_bytes read = blocks_read(j, LATTICE_ENGINE, &arena);

    if (read.n > 0) {
        json_t *passed =
            lattice_json_of(&lattice_execution_type,
                            mk_decode_in(&arena, &lattice_execution_type, read), LATTICE_BEACON);

        FUZZ_CHECK(mk_bytes_eq(read, blocks_read(passed, LATTICE_BEACON, &arena)));
        json_decref(passed);
    }
    json_decref(j);
    mk_arena_done(&arena);
    return read.n > 0;
}

static struct lattice_execution blocks_make_execution(struct fuzz_random *r, struct mk_arena *a)
{
    struct mk_buf made = {0};
    struct lattice_execution x;

    fuzz_make_datum(&lattice_execution_type, r, &made);
    FUZZ_CHECK(mk_decode(&x, &lattice_execution_type, mk_arena_keep_bytes(a, &made), a, NULL) == 0);
    return x;
}

void fuzz_make_payload_json(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_arena arena = {0};
    const struct lattice_execution x = blocks_make_execution(r, &arena);

    evm_json_put(out, lattice_json_of(&lattice_execution_type, &x, LATTICE_ENGINE));
    mk_arena_done(&arena);
}

/* The header of a block in the log: a payload with its requests, or RLP. */
bool fuzz_payload(const uint8_t *p, size_t n)
{
    struct lattice_opt_hash root = {0};
    struct mk_arena arena = {0};
    json_t *contents;

    if (relay_boost_contents(&contents, &root, &(struct atelier_block){.header = MK_BYTES(p, n)},
                             NULL) != 0)
        return false;
    FUZZ_CHECK(root.some);
    FUZZ_CHECK(
        blocks_read(json_object_get(contents, "execution_payload"), LATTICE_BEACON, &arena).n > 0);
    json_decref(contents);
    mk_arena_done(&arena);
    return true;
}

void fuzz_make_payload(struct fuzz_random *r, struct mk_buf *out)
{
    static const uint8_t deposit[1 + 192], withdrawals[1 + 2 * 76] = {1}, merger[1 + 116] = {2};
    const struct mk_bytes requests[] = {
        {deposit, sizeof deposit}, {withdrawals, sizeof withdrawals}, {merger, sizeof merger}};
    struct mk_arena arena = {0};
    struct lattice_payload x = {blocks_make_execution(r, &arena),
                                .parent_beacon_block_root = {true}};
    struct mk_bytes header;

    x.execution_requests = (struct lattice_opt_blobs){true, {requests, fuzz_below(r, 4)}};
    x.execution_payload.slot_number.some = false;
    header = lattice_payload_encode(&x, &arena);
    mk_buf_put(out, header.p, header.n);
    mk_arena_done(&arena);
}
