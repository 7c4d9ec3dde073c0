/* ordered.h - the trie of an ordered map: a crit-bit tree over sort keys (spec/identity.md,
 * "Ordered maps"). It has the nodes of trie_int.h, and trie.c passes on to these functions.
 *
 *     no leaf:   ZERO
 *     leaf:      H("item|" || H(key) || H(value))
 *     branch:    H("br|" || u16be bit || left || right)
 *
 * Whoever chooses the keys chooses the depth, up to ORDERED_DEPTH_MAX. So nothing here recurses. */
#ifndef COLLECTIONS_ORDERED_H
#define COLLECTIONS_ORDERED_H

#include "collections/trie_int.h"

#define ORDERED_DEPTH_MAX ((size_t)8 * MK_SORT_KEY_MAX)

/* What `hash` of an ordered map's branch points to. */
struct ordered_hashes {
    _Alignas(32) struct hashes hashes;
    size_t count; /* of the leaves below */
};

static inline size_t *ordered_count_of(const struct branch *b)
{
    return &mk_container_of(b->hash, struct ordered_hashes, hashes)->count;
}

static inline size_t ordered_count(const struct mk_trie_node *n)
{
    return is_leaf(n) ? 1 : *ordered_count_of(as_branch(n));
}

static inline struct mk_bytes ordered_bytes(const struct mk_sort_key *k)
{
    return MK_BYTES(k->b, k->n);
}

/* A sort key counts as followed by zeros. */
static inline unsigned ordered_bit(struct mk_bytes key, unsigned bit)
{
    return bit / 8 < key.n ? key.p[bit / 8] >> (7 - bit % 8) & 1u : 0;
}

/* The first bit in which two strings differ; LEAF_BIT if there is none. */
static inline unsigned ordered_first_difference(struct mk_bytes a, struct mk_bytes b)
{
    for (size_t i = 0; i < a.n || i < b.n; i++) {
        const unsigned x = (i < a.n ? a.p[i] : 0u) ^ (i < b.n ? b.p[i] : 0u);

        if (x != 0)
            return (unsigned)i * 8 + (unsigned)__builtin_clz(x) - (unsigned)(sizeof x - 1) * 8;
    }
    return LEAF_BIT;
}

static inline void ordered_branch_tag(char tag[5], unsigned bit)
{
    tag[0] = 'b';
    tag[1] = 'r';
    tag[2] = '|';
    tag[3] = (char)(bit >> 8);
    tag[4] = (char)bit;
}

static inline struct mk_id ordered_hash_branch(unsigned bit, const struct mk_id *left,
                                               const struct mk_id *right)
{
    char tag[5];

    ordered_branch_tag(tag, bit);
    return trie_hash_tagged(tag, left, right);
}

#define ORDERED_LEAF_TAG "item|"

/* The leaf that a search for key ends at. t is not empty. */
static inline const struct leaf *ordered_nearest(const struct mk_trie *t, struct mk_bytes key)
{
    const struct mk_trie_node *n = t->root;

    while (!is_leaf(n))
        n = as_branch(n)->child[ordered_bit(key, n->bit)];
    return as_leaf(n);
}

/* One step towards the leaf at a position below b. Returns the side, and makes the position
 * relative to it. */
static inline unsigned ordered_side_of(const struct branch *b, size_t *io_position)
{
    const size_t left = ordered_count(b->child[0]);

    if (*io_position < left)
        return 0;
    *io_position -= left;
    return 1;
}

/** NULL: the key is absent. */
const struct leaf *mk_ordered_find(const struct mk_trie *t, struct mk_bytes key);
[[nodiscard]] bool mk_ordered_store(struct mk_trie *t, const struct mk_id *path,
                                    struct mk_bytes key, struct mk_trie_entry e);
[[nodiscard]] bool mk_ordered_append(struct mk_trie *t, struct mk_trie_edge *e,
                                     const struct mk_id *path, struct mk_bytes key,
                                     struct mk_bytes value);
bool mk_ordered_remove(struct mk_trie *t, struct mk_bytes key);
/** How many sort keys are below `bound`; with or_equal, also one that equals it. */
size_t mk_ordered_rank(const struct mk_trie *t, struct mk_bytes bound, bool or_equal);
/** NULL: the position is past the end. */
const struct leaf *mk_ordered_at(const struct mk_trie *t, size_t position);
/** The next leaf for mk_trie_next() and for mk_trie_walk_next(); NULL at the end. */
const struct leaf *mk_ordered_next(const struct mk_trie *t, struct mk_id *cursor);
const struct leaf *mk_ordered_walk_next(struct mk_trie_walk *w);

/** The hash of a subtree. What is missing below it is computed and kept. */
struct mk_id mk_ordered_hash(const struct mk_trie_node *n);
void mk_ordered_prove(struct mk_trie *t, struct mk_map_proof *ret, struct mk_bytes key,
                      struct mk_arena *arena);

#endif
