/* hash_long.c - inputs of a few chunks, several at a time.
 *
 * The library hashes the chunks of one input side by side, so an input of four chunks leaves half
 * of eight lanes idle, and its parent nodes use one or two. Here each lane has an input of its own,
 * and all go through the same tree (BLAKE3 paper, 2.1). */
#include "base/assert.h"
#include "crypto/blake3_names.h"
#include "crypto/hashes.h"

#include <blake3_impl.h>
#include <string.h>

#define LANES 16u

struct lanes {
    const uint8_t *const *inputs;
    size_t n;
};

/* The chaining values of the len bytes at `at`, which are one chunk. */
static void long_chunk(struct mk_id *ret, struct lanes l, size_t at, size_t len)
{
    size_t whole = len / BLAKE3_BLOCK_LEN, rest = len % BLAKE3_BLOCK_LEN;
    uint64_t counter = at / BLAKE3_CHUNK_LEN;
    const uint8_t *chunks[LANES] = {0};

    for (size_t i = 0; i < l.n; i++)
        chunks[i] = l.inputs[i] + at;
    if (whole > 0)
        blake3_hash_many(chunks, l.n, whole, IV, counter, /* increment_counter= */ false,
                         /* flags= */ 0, CHUNK_START, rest == 0 ? CHUNK_END : 0, ret[0].b);
    for (size_t i = 0; i < l.n && rest > 0; i++) {
        uint8_t last[BLAKE3_BLOCK_LEN] = {0};
        uint32_t cv[8];

        memcpy(cv, whole > 0 ? (const void *)ret[i].b : IV, sizeof cv);
        memcpy(last, chunks[i] + len - rest, rest);
        blake3_compress_in_place(cv, last, (uint8_t)rest, counter,
                                 whole > 0 ? CHUNK_END : CHUNK_START | CHUNK_END);
        memcpy(ret[i].b, cv, sizeof cv);
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the logarithm of len */
static void long_subtree(struct mk_id *ret, struct lanes l, size_t at, size_t len, uint8_t flags)
{
    uint8_t blocks[LANES * BLAKE3_BLOCK_LEN + MK_HASH_EACH_BEHIND];
    const uint8_t *parents[LANES] = {0};
    struct mk_id right[LANES];
    size_t left_len = BLAKE3_CHUNK_LEN;

    if (len <= BLAKE3_CHUNK_LEN) {
        long_chunk(ret, l, at, len);
        return;
    }
    while (2 * left_len < len)
        left_len *= 2;
    long_subtree(ret, l, at, left_len, /* flags= */ 0);
    long_subtree(right, l, at + left_len, len - left_len, /* flags= */ 0);
    for (size_t i = 0; i < l.n; i++) {
        uint8_t *block = blocks + i * BLAKE3_BLOCK_LEN;

        memcpy(block, ret[i].b, BLAKE3_OUT_LEN);
        memcpy(block + BLAKE3_OUT_LEN, right[i].b, BLAKE3_OUT_LEN);
        parents[i] = block;
    }
    blake3_hash_many(parents, l.n, /* blocks= */ 1, IV, /* counter= */ 0,
                     /* increment_counter= */ false, PARENT | flags, 0, 0, ret[0].b);
}

void mk_hash_each_long(struct mk_id *ret, const uint8_t *const *inputs, size_t n, size_t len)
{
    size_t chunks = len / BLAKE3_CHUNK_LEN;

    MK_ASSERT(len > MK_HASH_EACH_MAX);
    for (size_t i = 0; i < n;) {
        struct lanes l = {inputs + i, mk_min(n - i, LANES)};

        if (l.n > chunks) {
            long_subtree(ret + i, l, 0, len, ROOT);
            i += l.n;
        } else { /* its own chunks fill more lanes */
            ret[i] = mk_hash(MK_BYTES(inputs[i], len));
            i++;
        }
    }
}
