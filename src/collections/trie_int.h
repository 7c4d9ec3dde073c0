/* trie_int.h - what the parts of the trie share: trie.c (its shape), trie_hash.c (its root). */
#ifndef COLLECTIONS_TRIE_INT_H
#define COLLECTIONS_TRIE_INT_H

#include "collections/trie.h"

#include "base/assert.h"
#include "collections/cells.h"

#include <string.h>

#define DEPTH_MAX 256u /* bits of H(key) */
#define LEAF_BIT 0xffffu

struct mk_trie_node {
    uint32_t refs;
    uint16_t bit; /* branch: where its children part; leaf: LEAF_BIT */
    union {
        uint16_t hashed; /* branch: bits 0 and 1: hash[0], hash[1] are valid */
        uint16_t n_sort; /* leaf: bytes of its sort key; 0 unless the map is ordered */
    };
};

struct hashes {
    struct mk_id v[2]; /* root of what lies below child[i], seen from depth bit + 1 */
};

struct branch {
    struct mk_trie_node node;
    struct mk_trie_node *child[2];
    struct hashes *hash;
};

_Static_assert(sizeof(struct branch) <= 32, "a branch fits the smallest cell");

struct mk_trie_pool {
    size_t refs;               /* forks */
    size_t leaves, leaf_bytes; /* in all of them; the latter of keys and values */
    struct mk_cells branches, hashes;
    struct mk_arena arena; /* for mk_trie.order */
};

struct leaf {
    struct mk_trie_node node;
    struct mk_id path; /* H(key) */
    uint64_t version;
    uint32_t n_key;
    uint32_t n_value;
    uint8_t bytes[]; /* key, sort key, value */
};

static inline bool is_leaf(const struct mk_trie_node *n)
{
    return n->bit == LEAF_BIT;
}

static inline struct branch *as_branch(const struct mk_trie_node *n)
{
    MK_ASSERT(!is_leaf(n));
    return mk_container_of(n, struct branch, node);
}

static inline struct leaf *as_leaf(const struct mk_trie_node *n)
{
    MK_ASSERT(is_leaf(n));
    return mk_container_of(n, struct leaf, node);
}

static inline unsigned bit_at(const struct mk_id *path, unsigned bit)
{
    MK_ASSERT(bit < DEPTH_MAX);
    return path->b[bit / 8] >> (7 - bit % 8) & 1u;
}

static inline struct mk_bytes leaf_key(const struct leaf *l)
{
    return MK_BYTES(l->bytes, l->n_key);
}

static inline struct mk_bytes leaf_sort_key(const struct leaf *l)
{
    return MK_BYTES(l->bytes + l->n_key, l->node.n_sort);
}

static inline struct mk_bytes leaf_value(const struct leaf *l)
{
    return MK_BYTES(l->bytes + l->n_key + l->node.n_sort, l->n_value);
}

static inline const struct leaf *any_leaf(const struct mk_trie_node *n)
{
    while (!is_leaf(n))
        n = as_branch(n)->child[0];
    return as_leaf(n);
}

/* The first bit in which two paths differ; DEPTH_MAX when they are equal. */
static inline unsigned trie_first_difference(const struct mk_id *a, const struct mk_id *b)
{
    for (unsigned i = 0; i < sizeof a->b; i++) {
        unsigned x = a->b[i] ^ b->b[i];

        if (x != 0)
            return i * 8 + (unsigned)__builtin_clz(x) - (unsigned)(sizeof x - 1) * 8;
    }
    return DEPTH_MAX;
}

static inline struct mk_id trie_hash_tagged(const char tag[5], const struct mk_id *a,
                                            const struct mk_id *b)
{
    uint8_t x[5 + 2 * sizeof a->b];

    memcpy(x, tag, 5);
    memcpy(x + 5, a->b, sizeof a->b);
    memcpy(x + 5 + sizeof a->b, b->b, sizeof b->b);
    return mk_hash(MK_BYTES(x, sizeof x));
}

static inline struct mk_id trie_hash_node(const struct mk_id *zero_side,
                                          const struct mk_id *one_side)
{
    return trie_hash_tagged("node|", zero_side, one_side);
}

/* The root of the level above, when `below` is on the side that `path` takes there. */
static inline struct mk_id trie_hash_up(const struct mk_id *path, unsigned depth,
                                        const struct mk_id *below, const struct mk_id *beside)
{
    return bit_at(path, depth) == 0 ? trie_hash_node(below, beside) : trie_hash_node(beside, below);
}

static inline struct branch *trie_branch_new(struct mk_trie_pool *p)
{
    struct branch *b = mk_cells_take(&p->branches);

    b->node = (struct mk_trie_node){.refs = 1};
    b->hash = mk_cells_take(&p->hashes);
    return b;
}

static inline void trie_branch_free(struct mk_trie_pool *p, struct branch *b)
{
    mk_cells_give(&p->hashes, b->hash);
    mk_cells_give(&p->branches, b);
}

/* Makes the branch in *slot ours alone, to be changed. */
static inline struct branch *trie_own_branch(struct mk_trie_pool *p, struct mk_trie_node **slot)
{
    struct branch *b = as_branch(*slot);
    struct branch *copy;

    if (b->node.refs == 1)
        return b;
    copy = trie_branch_new(p);
    copy->node.bit = b->node.bit;
    copy->node.hashed = b->node.hashed;
    copy->child[0] = b->child[0];
    copy->child[1] = b->child[1];
    *copy->hash = *b->hash;
    copy->child[0]->refs++;
    copy->child[1]->refs++;
    b->node.refs--;
    *slot = &copy->node;
    return copy;
}

/* hash_size: the bytes that `hash` of a branch points to. */
struct mk_trie_pool *mk_trie_pool_new(size_t hash_size);
struct mk_trie_node *mk_trie_leaf_new(struct mk_trie_pool *p, const struct mk_id *path,
                                      struct mk_bytes key, struct mk_bytes sort,
                                      struct mk_trie_entry e);
/* Gives the leaf in *slot another value: in place if nobody shares it. */
void mk_trie_leaf_replace(struct mk_trie_pool *p, struct mk_trie_node **slot,
                          struct mk_trie_entry e);
void mk_trie_unref(struct mk_trie_pool *p, struct mk_trie_node *n);
void mk_trie_prefetch_below(const struct mk_trie_node *top);

/* The root of what lies below n, seen from `depth`; what is missing below is computed and kept. */
struct mk_id mk_trie_hash_below(struct mk_trie_node *n, unsigned depth);

#endif
