/* rlp.c - Recursive Length Prefix. The reader accepts the shortest form alone, so a value has one
 * encoding and one hash. It does not recurse: the caller descends as far as its format goes. */
#include "evm/evm.h"

#include <string.h>

#define RLP_STRING 0x80u
#define RLP_LIST 0xc0u
#define RLP_SHORT_MAX 55u /* the longest payload whose length is in the first byte */

static struct mk_bytes rlp_significant(const struct evm_word *w)
{
    size_t zeros = 0;

    while (zeros < sizeof w->b && w->b[zeros] == 0)
        zeros++;
    return MK_BYTES(w->b + zeros, sizeof w->b - zeros);
}

/** Inserts the prefix of the payload that begins at start. */
static void rlp_prefix(struct mk_buf *out, size_t start, unsigned base)
{
    size_t n = out->n - start;
    struct evm_word word = evm_word_of(n > RLP_SHORT_MAX ? n : 0);
    struct mk_bytes length = rlp_significant(&word);

    mk_buf_grow(out, 1 + length.n);
    memmove(out->p + start + 1 + length.n, out->p + start, n);
    out->p[start] = (uint8_t)(base + (n > RLP_SHORT_MAX ? RLP_SHORT_MAX + length.n : n));
    memcpy(out->p + start + 1, length.p, length.n);
}

void evm_rlp_put(struct mk_buf *out, struct mk_bytes string)
{
    mk_buf_put(out, string.p, string.n);
    if (string.n != 1 || string.p[0] >= RLP_STRING)
        rlp_prefix(out, out->n - string.n, RLP_STRING);
}

void evm_rlp_put_word(struct mk_buf *out, const struct evm_word *number)
{
    evm_rlp_put(out, rlp_significant(number));
}

void evm_rlp_put_number(struct mk_buf *out, mk_u128_d number)
{
    struct evm_word word = evm_word_of(number);

    evm_rlp_put_word(out, &word);
}

void evm_rlp_wrap(struct mk_buf *out, size_t start)
{
    rlp_prefix(out, start, RLP_LIST);
}

static uint64_t rlp_length(struct mk_reader *r, unsigned stated)
{
    uint64_t n = 0;

    if (stated <= RLP_SHORT_MAX)
        return stated;
    for (unsigned i = RLP_SHORT_MAX; i < stated; i++) {
        n = n << 8 | mk_read_u8(r);
        r->failed |= n == 0;
    }
    r->failed |= n <= RLP_SHORT_MAX;
    return n;
}

struct evm_rlp evm_rlp_next(struct mk_reader *r)
{
    const struct mk_reader before = *r;
    unsigned first = mk_read_u8(r);
    struct evm_rlp item = {.list = first >= RLP_LIST, .payload = {before.p, 1}};

    if (first >= RLP_STRING)
        item.payload = mk_read_bytes(r, rlp_length(r, first - (item.list ? RLP_LIST : RLP_STRING)));
    if (!r->failed && first == RLP_STRING + 1 && item.payload.p[0] < RLP_STRING)
        r->failed = true;
    item.whole = MK_BYTES(before.p, before.n - r->n);
    return r->failed ? (struct evm_rlp){0} : item;
}

struct mk_bytes evm_rlp_string(struct mk_reader *r)
{
    struct evm_rlp item = evm_rlp_next(r);

    r->failed |= item.list;
    return r->failed ? (struct mk_bytes){0} : item.payload;
}

struct evm_word evm_rlp_word(struct mk_reader *r)
{
    struct mk_bytes s = evm_rlp_string(r);
    struct evm_word w = {{0}};

    r->failed |= s.n > sizeof w.b || (s.n > 0 && s.p[0] == 0);
    if (!r->failed && s.n > 0)
        memcpy(w.b + sizeof w.b - s.n, s.p, s.n);
    return w;
}

mk_u128_d evm_rlp_number(struct mk_reader *r, size_t max_bytes)
{
    struct evm_word w = evm_rlp_word(r);
    mk_u128_d number = 0;

    r->failed |= rlp_significant(&w).n > max_bytes || evm_word_number(&number, &w) != 0;
    return number;
}

struct mk_reader evm_rlp_list(struct mk_reader *r)
{
    struct evm_rlp item = evm_rlp_next(r);

    r->failed |= !item.list;
    return (struct mk_reader){item.payload.p, r->failed ? 0 : item.payload.n, r->failed};
}
