/* abi.c - Solidity's contract ABI. A tuple is the heads of its items, then the contents of the
 * dynamic ones, whose heads are offsets from the tuple's start. */
#include "evm/evm.h"

#include <mosaik/crypto.h>
#include <string.h>

#define ABI_WORD sizeof(struct evm_word)
#define ABI_SELECTOR 4u

struct evm_abi evm_abi_uint(mk_u128_d number)
{
    return (struct evm_abi){.word = evm_word_of(number)};
}

struct evm_abi evm_abi_int(mk_i128_d number)
{
    struct evm_abi v = evm_abi_uint((mk_u128_d)number);

    memset(v.word.b, number < 0 ? 0xff : 0, ABI_WORD - sizeof number);
    return v;
}

struct evm_abi evm_abi_address(const struct evm_address *a)
{
    struct evm_abi v = {0};

    memcpy(v.word.b + ABI_WORD - sizeof a->b, a->b, sizeof a->b);
    return v;
}

struct evm_abi evm_abi_word(const uint8_t word[32])
{
    struct evm_abi v = {0};

    memcpy(v.word.b, word, ABI_WORD);
    return v;
}

struct evm_abi evm_abi_bytes(struct mk_bytes bytes)
{
    return (struct evm_abi){.kind = EVM_ABI_BYTES, .bytes = bytes};
}

struct evm_abi evm_abi_tuple(const struct evm_abi *items, size_t n)
{
    return (struct evm_abi){.kind = EVM_ABI_TUPLE, .items = items, .n_items = n};
}

struct evm_abi evm_abi_array(const struct evm_abi *items, size_t n)
{
    return (struct evm_abi){.kind = EVM_ABI_ARRAY, .items = items, .n_items = n};
}

static bool abi_is_dynamic(const struct evm_abi *v)
{
    bool dynamic = v->kind == EVM_ABI_BYTES || v->kind == EVM_ABI_ARRAY;

    for (size_t i = 0; i < v->n_items && !dynamic; i++)
        dynamic = abi_is_dynamic(&v->items[i]);
    return dynamic;
}

static size_t abi_heads_size(const struct evm_abi *items, size_t n)
{
    size_t size = 0;

    for (size_t i = 0; i < n; i++) {
        bool in_place = items[i].kind == EVM_ABI_TUPLE && !abi_is_dynamic(&items[i]);

        size += in_place ? abi_heads_size(items[i].items, items[i].n_items) : ABI_WORD;
    }
    return size;
}

static void abi_put_size(struct mk_buf *out, size_t size)
{
    struct evm_word word = evm_word_of(size);

    mk_buf_put(out, word.b, ABI_WORD);
}

static void abi_put(struct mk_buf *out, const struct evm_abi *v)
{
    static const struct evm_word padding;

    switch (v->kind) {
    case EVM_ABI_WORD:
        mk_buf_put(out, v->word.b, ABI_WORD);
        break;
    case EVM_ABI_BYTES:
        abi_put_size(out, v->bytes.n);
        mk_buf_put(out, v->bytes.p, v->bytes.n);
        mk_buf_put(out, padding.b, (ABI_WORD - v->bytes.n % ABI_WORD) % ABI_WORD);
        break;
    case EVM_ABI_ARRAY:
        abi_put_size(out, v->n_items);
        evm_abi_encode(out, v->items, v->n_items);
        break;
    case EVM_ABI_TUPLE:
        evm_abi_encode(out, v->items, v->n_items);
        break;
    }
}

void evm_abi_encode(struct mk_buf *out, const struct evm_abi *args, size_t n)
{
    size_t heads = abi_heads_size(args, n);
    struct mk_buf tails = {0};

    for (size_t i = 0; i < n; i++) {
        bool dynamic = abi_is_dynamic(&args[i]);

        if (dynamic)
            abi_put_size(out, heads + tails.n);
        abi_put(dynamic ? &tails : out, &args[i]);
    }
    mk_buf_put(out, tails.p, tails.n);
    mk_buf_done(&tails);
}

void evm_abi_call(struct mk_buf *out, const char *signature, const struct evm_abi *args, size_t n)
{
    mk_buf_put(out, evm_keccak(MK_BYTES(signature, strlen(signature))).b, ABI_SELECTOR);
    evm_abi_encode(out, args, n);
}

int evm_abi_get(struct evm_word *ret, struct mk_bytes data, size_t i)
{
    if (i >= data.n / ABI_WORD)
        return MK_EMALFORMED;
    memcpy(ret->b, data.p + i * ABI_WORD, ABI_WORD);
    return 0;
}

int evm_abi_get_u64(uint64_t *ret, struct mk_bytes data, size_t i)
{
    struct evm_word word;
    mk_u128_d number;

    if (evm_abi_get(&word, data, i) != 0 || evm_word_number(&number, &word) != 0 ||
        number > UINT64_MAX)
        return MK_EMALFORMED;
    *ret = (uint64_t)number;
    return 0;
}

int evm_abi_get_dynamic(struct mk_bytes *ret, struct mk_bytes data, size_t i, size_t item_size)
{
    uint64_t offset, count;

    if (evm_abi_get_u64(&offset, data, i) != 0 || offset > data.n)
        return MK_EMALFORMED;
    data = MK_BYTES(data.p + offset, data.n - offset);
    if (evm_abi_get_u64(&count, data, 0) != 0 || count > (data.n - ABI_WORD) / item_size)
        return MK_EMALFORMED;
    *ret = MK_BYTES(data.p + ABI_WORD, count * item_size);
    return 0;
}

static struct evm_abi abi_text_hash(const char *text)
{
    return (struct evm_abi){.word = evm_keccak(MK_BYTES(text, strlen(text)))};
}

struct evm_word evm_typed_hash(const char *type, const struct evm_abi *fields, size_t n)
{
    const struct evm_abi parts[] = {abi_text_hash(type), evm_abi_tuple(fields, n)};
    struct mk_buf encoded = {0};
    struct evm_word hash;

    evm_abi_encode(&encoded, parts, 2);
    mk_keccak256(hash.b, mk_buf_bytes(&encoded));
    mk_buf_done(&encoded);
    return hash;
}

struct evm_word evm_typed_digest(const char *name, const char *version, uint64_t chain_id,
                                 const struct evm_address *contract, struct evm_word hash)
{
    struct evm_abi domain[4] = {abi_text_hash(name), abi_text_hash(version),
                                evm_abi_uint(chain_id)};
    struct {
        uint8_t prefix[2];
        struct evm_word domain, hash;
    } message = {{0x19, 0x01}, .hash = hash};

    if (contract != NULL) {
        domain[3] = evm_abi_address(contract);
        message.domain = evm_typed_hash(
            "EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)",
            domain, 4);
    } else {
        message.domain =
            evm_typed_hash("EIP712Domain(string name,string version,uint256 chainId)", domain, 3);
    }
    return evm_keccak(MK_BYTES(&message, sizeof message));
}
