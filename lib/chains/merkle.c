/* merkle.c - SSZ's binary Merkle trees over SHA-256, and branches in them. */
#include "chains/beacon.h"

#include <mosaik/crypto.h>
#include <string.h>

struct chains_gindices chains_gindices_of(enum chains_fork fork)
{
    /* Deneb's payload has more than 16 fields and Electra's state more than 32, which adds a level
     * each. Gloas' trees are progressive. */
    if (fork < CHAINS_ELECTRA)
        return (struct chains_gindices){25, 105, 54, 55, fork < CHAINS_DENEB ? 412 : 812};
    return fork < CHAINS_GLOAS ? (struct chains_gindices){25, 169, 86, 87, 812}
                               : (struct chains_gindices){0, 735, 2945, 2946, 2856};
}

unsigned chains_gindex_depth(unsigned gindex)
{
    unsigned depth = 0;

    for (; gindex > 1; gindex /= 2)
        depth++;
    return depth;
}

bool chains_is_zero(const void *p, size_t n)
{
    const uint8_t *bytes = p;

    return n == 0 || (bytes[0] == 0 && memcmp(bytes, bytes + 1, n - 1) == 0);
}

struct evm_word chains_hash_pair(struct evm_word left, struct evm_word right)
{
    struct evm_word pair[] = {left, right}, hash;

    mk_sha256(hash.b, MK_BYTES(pair, sizeof pair));
    return hash;
}

/* The root of the `width` bytes from `offset` on. */
static struct evm_word merkle_subtree(struct mk_bytes all, size_t offset, size_t width)
{
    struct evm_word chunk = {{0}};

    /* A list may have room for 2^25 chunks, so padding is hashed once a level. */
    for (; offset >= all.n && width > sizeof chunk; width /= 2)
        chunk = chains_hash_pair(chunk, chunk);
    if (width > sizeof chunk)
        return chains_hash_pair(merkle_subtree(all, offset, width / 2),
                                merkle_subtree(all, offset + width / 2, width / 2));
    if (offset < all.n)
        memcpy(chunk.b, all.p + offset, all.n - offset < width ? all.n - offset : width);
    return chunk;
}

struct evm_word chains_merkleize_padded(struct mk_bytes data, size_t chunks)
{
    size_t width = sizeof(struct evm_word);

    while (width < data.n || width < chunks * sizeof(struct evm_word))
        width *= 2;
    return merkle_subtree(data, 0, width);
}

struct evm_word chains_merkleize(const void *p, size_t n)
{
    return chains_merkleize_padded(MK_BYTES(p, n), 0);
}

bool chains_branch_holds(const struct chains_branch *b, struct evm_word leaf, unsigned gindex,
                         struct evm_word root)
{
    size_t padding = CHAINS_BRANCH_MAX - chains_gindex_depth(gindex);
    struct evm_word node = leaf;

    for (size_t i = padding; i < CHAINS_BRANCH_MAX; i++, gindex /= 2)
        node = gindex % 2 == 1 ? chains_hash_pair(b->nodes[i], node)
                               : chains_hash_pair(node, b->nodes[i]);
    return chains_is_zero(b->nodes, padding * sizeof node) && evm_word_eq(&node, &root);
}
