/* block.c - see block.h. */
#include "evm/block.h"

#include <mosaik/crypto.h>

#include <string.h>

/* In the header's order. Each fork has added fields at the end. */
static const struct {
    const char *name;
    bool quantity;
} header_fields[] = {
    {"parentHash"},
    {"sha3Uncles"},
    {"miner"},
    {"stateRoot"},
    {"transactionsRoot"},
    {"receiptsRoot"},
    {"logsBloom"},
    {"difficulty", true},
    {"number", true},
    {"gasLimit", true},
    {"gasUsed", true},
    {"timestamp", true},
    {"extraData"},
    {"mixHash"},
    {"nonce"},
    {"baseFeePerGas", true},
    {"withdrawalsRoot"},
    {"blobGasUsed", true},
    {"excessBlobGas", true},
    {"parentBeaconBlockRoot"},
    {"requestsHash"},
    {"blockAccessListHash"},
    {"slotNumber", true},
};
#define HEADER_FIELDS                                                          \
    (MK_COUNT(header_fields) - 2) /* no block of Amsterdam is built or relayed \
                                   */

int evm_block_read(struct evm_block *ret, const json_t *j, struct mk_fault *reterr)
{
    struct evm_block b = {.txs = json_object_get(j, "transactions"),
                          .amsterdam = json_is_string(json_object_get(j, "slotNumber"))};

    if (evm_json_get_exact(&b.hash, sizeof b.hash, json_object_get(j, "hash")) != 0 ||
        evm_json_get_exact(&b.parent, sizeof b.parent, json_object_get(j, "parentHash")) != 0 ||
        evm_json_get_u64(&b.number, json_object_get(j, "number")) != 0 ||
        evm_json_get_u64(&b.time, json_object_get(j, "timestamp")) != 0 ||
        evm_json_get_u64(&b.gas_limit, json_object_get(j, "gasLimit")) != 0)
        return mk_fault(reterr, MK_EPROTOCOL, "the node's answer is no block");
    *ret = b;
    return 0;
}

static bool block_is_hash_of(const json_t *hash, struct mk_bytes bytes)
{
    struct evm_word stated, real = evm_keccak(bytes);

    return evm_json_get_exact(&stated, sizeof stated, hash) == 0 && evm_word_eq(&stated, &real);
}

bool evm_block_ends_with(const struct evm_block *b, const struct mk_bytes *txs, size_t n)
{
    const size_t all = json_array_size(b->txs);
    bool same = all >= n;

    for (size_t i = 0; same && i < n; i++)
        same = block_is_hash_of(json_array_get(b->txs, all - n + i), txs[i]);
    return same;
}

static int block_encode(struct mk_bytes *ret, const json_t *block, size_t n, struct mk_arena *a)
{
    struct mk_buf rlp = {0}, data = {0};
    mk_u128_d number;
    bool whole;

    for (size_t i = 0; i < n; i++) {
        const json_t *field = json_object_get(block, header_fields[i].name);

        mk_buf_clear(&data);
        if (header_fields[i].quantity && evm_json_get_quantity(&number, field) == 0)
            evm_rlp_put_number(&rlp, number);
        else if (evm_json_get_data(&data, field) == 0)
            evm_rlp_put(&rlp, mk_buf_bytes(&data));
    }
    evm_rlp_wrap(&rlp, 0);
    whole = block_is_hash_of(json_object_get(block, "hash"), mk_buf_bytes(&rlp));
    if (whole)
        *ret = MK_BYTES(mk_arena_copy(a, rlp.p, rlp.n), rlp.n);
    mk_buf_done(&rlp);
    mk_buf_done(&data);
    return whole ? 0 : MK_EMALFORMED;
}

static json_t *block_decode(struct mk_bytes header, size_t n)
{
    struct mk_reader all = {header.p, header.n}, fields = evm_rlp_list(&all);
    json_t *j = json_object();
    struct evm_word hash = evm_keccak(header);

    for (size_t i = 0; i < n && fields.n > 0; i++)
        json_object_set_new(j, header_fields[i].name,
                            header_fields[i].quantity
                                ? evm_json_quantity(evm_rlp_number(&fields, sizeof(mk_u128_d)))
                                : evm_json_data(evm_rlp_string(&fields)));
    if (fields.failed || fields.n > 0 || all.n > 0) {
        json_decref(j);
        return NULL;
    }
    json_object_set_new(j, "hash", evm_json_data(MK_ID_BYTES(&hash)));
    return j;
}

int evm_header_encode(struct mk_bytes *ret, const json_t *block, struct mk_arena *a)
{
    return block_encode(ret, block, HEADER_FIELDS, a);
}

json_t *evm_header_decode(struct mk_bytes header)
{
    return block_decode(header, HEADER_FIELDS);
}

/* The values are read back from the hashed bytes, since JSON could give them under other names. */
json_t *evm_header_verified(const json_t *block, const struct evm_word *hash)
{
    struct mk_arena arena = {0};
    struct mk_bytes rlp;
    json_t *header = NULL;

    if (block_encode(&rlp, block, MK_COUNT(header_fields), &arena) == 0) {
        struct evm_word real = evm_keccak(rlp);

        header = evm_word_eq(&real, hash) ? block_decode(rlp, MK_COUNT(header_fields)) : NULL;
    }
    mk_arena_done(&arena);
    return header;
}

/* --- transactions ----------------------------------------------------------------------------- */

static json_t *block_quantity(struct evm_word number)
{
    char digits[2 * sizeof number.b + 1];
    size_t zeros;

    mk_hex(digits, number.b, sizeof number.b);
    zeros = strspn(digits, "0");
    return json_sprintf("0x%s", digits[zeros] != 0 ? digits + zeros : "0");
}

static json_t *block_access_list(struct mk_bytes items)
{
    json_t *list = json_array();

    for (struct mk_reader r = {items.p, items.n}; r.n > 0;) {
        struct mk_reader pair = evm_rlp_list(&r);
        json_t *address = evm_json_data(evm_rlp_string(&pair)), *keys = json_array();

        for (struct mk_reader k = evm_rlp_list(&pair); k.n > 0;)
            json_array_append_new(keys, evm_json_data(evm_rlp_string(&k)));
        json_array_append_new(list, json_pack("{soso}", "address", address, "storageKeys", keys));
    }
    return list;
}

static json_t *block_authorizations(struct mk_bytes items)
{
    json_t *list = json_array();

    for (struct mk_reader r = {items.p, items.n}; r.n > 0;) {
        const struct evm_authorization a = evm_authorization_next(&r);

        json_array_append_new(
            list, json_pack("{sosososososo}", "chainId", block_quantity(a.chain_id), "address",
                            evm_json_address(&a.code), "nonce", evm_json_quantity(a.nonce),
                            "yParity", evm_json_quantity(a.parity), "r", block_quantity(a.r), "s",
                            block_quantity(a.s)));
    }
    return list;
}

json_t *evm_json_tx(const struct evm_tx *tx, const struct evm_address *sender)
{
    const bool dynamic = tx->type >= EVM_TX_DYNAMIC_FEE;
    json_t *j = json_pack("{sosososososo}", "from", evm_json_address(sender), "nonce",
                          evm_json_quantity(tx->nonce), "gas", evm_json_quantity(tx->gas), "value",
                          evm_json_quantity(tx->value), "input", evm_json_data(tx->data),
                          dynamic ? "maxFeePerGas" : "gasPrice", evm_json_quantity(tx->max_fee));

    if (!tx->creates)
        json_object_set_new(j, "to", evm_json_address(&tx->to));
    if (dynamic)
        json_object_set_new(j, "maxPriorityFeePerGas", evm_json_quantity(tx->max_priority_fee));
    if (tx->type != EVM_TX_LEGACY)
        json_object_set_new(j, "accessList", block_access_list(tx->access_list));
    if (tx->type == EVM_TX_SET_CODE)
        json_object_set_new(j, "authorizationList", block_authorizations(tx->authorizations));
    return j;
}

json_t *evm_json_signed_tx(struct mk_bytes raw)
{
    static const char *const names[] = {"v", "r", "s"};
    struct mk_reader all = {raw.p, raw.n}, signature, ahead;
    struct evm_address sender;
    struct evm_tx tx;
    json_t *j;

    if (evm_tx_decode(&tx, &sender, raw, NULL) != 0)
        return NULL;
    j = evm_json_tx(&tx, &sender);
    if (tx.type != EVM_TX_LEGACY)
        mk_read_u8(&all);
    signature = ahead = evm_rlp_list(&all);
    for (size_t i = 0; ahead.n > 0; i++) {
        evm_rlp_next(&ahead);
        if (i >= MK_COUNT(names))
            evm_rlp_next(&signature);
    }
    for (size_t i = 0; i < MK_COUNT(names); i++)
        json_object_set_new(j, names[i], block_quantity(evm_rlp_word(&signature)));
    return j;
}

json_t *evm_json_raw_txs(const struct mk_bytes *txs, size_t n)
{
    json_t *list = json_array();

    for (size_t i = 0; i < n; i++)
        json_array_append_new(list, evm_json_data(txs[i]));
    return list;
}

bool evm_json_succeeded(const json_t *j)
{
    uint64_t status;

    return evm_json_get_u64(&status, json_object_get(j, "status")) == 0 && status == 1;
}
