/* trie.h - the map behind a Map surface: a trie over the bits of H(key), most
 * significant first (spec/identity.md, "map state root").
 *
 *            node                 root of no leaf:   ZERO
 *           /    \                one leaf:          H("leaf|" || H(key) || H(value))
 *        node    leaf             more:              H("node|" || left || right)
 *        /  \
 *     leaf  leaf
 *
 * Nodes are immutable once shared and reference counted, so a fork is O(1) and a
 * change copies one path. Hashes are computed when a root is asked for, each
 * node once. Paths of single children are compressed in memory, not in the
 * hashes: a node with one empty side hashes with ZERO there only where more than
 * one leaf lies below it.
 *
 * An ordered map has the same interface. Its leaves are placed by their sort keys and hashed as
 * ordered.h says, and "the order of paths" below is then that of the keys. */
#ifndef COLLECTIONS_TRIE_H
#define COLLECTIONS_TRIE_H

#include <mosaik/range.h>

struct mk_trie_node;
struct mk_trie_pool;

/** All zero is an empty map. */
struct mk_trie {
    struct mk_trie_node *root;
    struct mk_trie_pool *pool;   /* shared by all forks */
    const struct mk_type *order; /* of the keys of an ordered map, in the pool; else NULL */
    size_t count;
    size_t bytes; /* of keys and values */
    bool hashed;  /* hash is the state root */
    struct mk_id hash;
};

/** The key type of an ordered map, and NULL for any other surface. */
static inline const struct mk_type *mk_surface_order(const struct mk_surface_spec *s)
{
    return s->kind == MK_SURFACE_ORDERED ? s->key : NULL;
}

/** An empty map, which is ordered unless `order` is NULL. The type is copied. */
void mk_trie_init(struct mk_trie *t, const struct mk_type *order);
/** Removes all entries. An ordered map stays ordered. */
void mk_trie_clear(struct mk_trie *t);
/** Leaves t all zero. */
void mk_trie_done(struct mk_trie *t);
/** dst (empty) becomes a copy of src in O(1). */
void mk_trie_fork(struct mk_trie *dst, const struct mk_trie *src);
/** About the memory that `fork` and all its sibling forks take beyond the map `present`. */
uint64_t mk_trie_forks_memory(const struct mk_trie *fork, const struct mk_trie *present);
/** lent until the next change of t. MK_ENOTFOUND. */
int mk_trie_get(const struct mk_trie *t, struct mk_bytes key, struct mk_bytes *ret_value);
/** true when the state changed. Copies. An ordered map ignores a key that has no sort key. */
bool mk_trie_set(struct mk_trie *t, struct mk_bytes key, struct mk_bytes value);
/** As mk_trie_set for a caller that knows path = H(key) already. */
bool mk_trie_put(struct mk_trie *t, const struct mk_id *path, struct mk_bytes key,
                 struct mk_bytes value);
bool mk_trie_remove(struct mk_trie *t, struct mk_bytes key);

/** A value with its key's version: a number that the trie keeps and does not hash. The functions
 * above set it to 0. */
struct mk_trie_entry {
    struct mk_bytes value;
    uint64_t version;
};
/** As mk_trie_get; false: absent. */
bool mk_trie_find(const struct mk_trie *t, const struct mk_id *path, struct mk_bytes key,
                  struct mk_trie_entry *ret);
/** As mk_trie_put; where the value is there already, its version stays too. */
bool mk_trie_store(struct mk_trie *t, const struct mk_id *path, struct mk_bytes key,
                   struct mk_trie_entry e);

/** The right edge of a map that is filled in the order of its paths. All zero for an empty map;
 * void once anything else has changed or hashed the map, or forked it. */
struct mk_trie_edge {
    struct mk_trie_node *spine[256]; /* branches, from the root on */
    unsigned n;
    struct mk_trie_node *last;         /* leaf */
    struct mk_trie_node *ordered_root; /* in place of the spine */
};
/** Adds a leaf behind all others, without a walk from the root. Copies. path is H(key). false: the
 * key does not come after the last one, or has no sort key; nothing is done. */
[[nodiscard]] bool mk_trie_append(struct mk_trie *t, struct mk_trie_edge *e,
                                  const struct mk_id *path, struct mk_bytes key,
                                  struct mk_bytes value);
/** Sets the version of the leaf that was appended last. */
void mk_trie_edge_version(struct mk_trie_edge *e, uint64_t version);
/** Hashes what can be hashed already, so that the root is quick at the end; e stays good. */
void mk_trie_edge_hash(struct mk_trie_edge *e);
/** The state root; computes what is missing. */
struct mk_id mk_trie_root(struct mk_trie *t);

/** A part of a large map whose hash is missing: other threads may compute the hashes of parts, each
 * of its own, while nobody changes the map or its forks. */
struct mk_trie_part {
    struct mk_trie_node *parent;
    unsigned side;
    bool ordered;
};
/** Splits what is not hashed into parts of similar size, none below another. Their number, at most
 * max; 0: there is too little. */
size_t mk_trie_parts(struct mk_trie *t, struct mk_trie_part *parts, size_t max);
void mk_trie_part_hash(const struct mk_trie_part *part);
/** On the owner's thread, after mk_trie_part_hash(): mk_trie_root() finds it. */
void mk_trie_part_done(const struct mk_trie_part *part);
/** The first leaf with H(key) > *cursor (or >= zero when first); updates *cursor. For an ordered
 * map, see mosaik/range.h. */
bool mk_trie_next(const struct mk_trie *t, struct mk_id *cursor, struct mk_bytes *ret_key,
                  struct mk_bytes *ret_value);

/** As mk_view_range_next() and mk_range_prove() of mosaik/range.h. */
bool mk_trie_range_next(const struct mk_trie *t, const struct mk_range *r,
                        struct mk_range_cursor *cursor, struct mk_bytes *ret_key,
                        struct mk_bytes *ret_value);
int mk_trie_range_prove(const struct mk_trie *t, struct mk_range_proof *ret,
                        const struct mk_range *r, struct mk_arena *arena);

/** All leaves in that order, each in O(1): what mk_trie_next() does with a descent for each.
 *
 * t must not change meanwhile; its forks may, and a fork that is left alone may be walked on
 * another thread while they do: what two forks share is copied before it is changed, but for
 * counts of references and hashes, which a walk does not look at. */
struct mk_trie_walk {
    const struct mk_trie_node *stack[257]; /* a leaf's depth is at most 256 */
    unsigned n;
    unsigned cold;         /* so many at the bottom of the stack are not prefetched yet */
    unsigned prefetch_bit; /* from this depth on a subtree is prefetched whole */
    uint64_t version;      /* of the leaf that was given last */
    const struct mk_trie_node *ordered_root; /* NULL unless the map is ordered and has entries */
    size_t position;                         /* of its next leaf */
};
void mk_trie_walk_begin(struct mk_trie_walk *w, const struct mk_trie *t);
/** Lent until t is freed. Returns false at the end. */
bool mk_trie_walk_next(struct mk_trie_walk *w, struct mk_bytes *ret_key,
                       struct mk_bytes *ret_value);

/** Calls changed() for each key whose value differs; p is NULL on the side that lacks the key. It
 * skips what two forks share, so the cost follows the number of changes. Unless one is empty,
 * both maps must have the same order. */
void mk_trie_diff(const struct mk_trie *from, const struct mk_trie *to,
                  void (*changed)(void *arg, struct mk_bytes key, struct mk_bytes was,
                                  struct mk_bytes is),
                  void *arg);

/** Proof of presence or absence; siblings from the root down, lent from arena. */
void mk_trie_prove(struct mk_trie *t, struct mk_map_proof *ret, struct mk_bytes key,
                   struct mk_arena *arena);
/** Checks a proof against a certified root. value NULL claims absence. 0 or MK_ESIGNATURE
 * ("the proof does not add up to the certified root"). */
[[nodiscard]] int mk_map_proof_check(const struct mk_id *root, struct mk_bytes key,
                                     const struct mk_bytes *value, const struct mk_map_proof *proof,
                                     struct mk_fault *reterr);
/** The same for any keyed surface; order is mk_surface_order() of it. */
[[nodiscard]] int mk_entry_proof_check(const struct mk_id *root, const struct mk_type *order,
                                       struct mk_bytes key, const struct mk_bytes *value,
                                       const struct mk_map_proof *proof, struct mk_fault *reterr);

#endif
