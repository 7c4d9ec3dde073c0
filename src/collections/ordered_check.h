/* ordered_check.h - verifying what is claimed of an ordered map, without its trie. */
#ifndef COLLECTIONS_ORDERED_CHECK_H
#define COLLECTIONS_ORDERED_CHECK_H

#include <mosaik/range.h>

/* In a MapProof of an ordered map, the siblings are followed by the bits of their branches: u16be,
 * sixteen to an id, and padded with zeros. */
#define ORDERED_BITS_PER_WORD 16u

static inline size_t ordered_path_words(size_t depth)
{
    return depth + (depth + ORDERED_BITS_PER_WORD - 1) / ORDERED_BITS_PER_WORD;
}

static inline size_t ordered_page_limit(const struct mk_range *r)
{
    return r->limit > 0 && r->limit < MK_RANGE_ENTRIES_MAX ? r->limit : MK_RANGE_ENTRIES_MAX;
}

/** The state root of leaves and subtrees that pass by in ascending order. All zero at first. */
struct mk_ordered_fold {
    bool any, any_leaf;
    struct mk_sort_key last; /* of the last leaf */
    struct mk_id hash;       /* of the last leaf or subtree */
    struct mk_buf branches;  /* above that, from the root down: struct mk_range_sibling */
};
/** false: the key has no sort key, or is not above the last one; nothing is done. */
bool mk_ordered_fold_add(struct mk_ordered_fold *f, const struct mk_type *order,
                         struct mk_bytes key, const struct mk_id *value_hash);
struct mk_id mk_ordered_fold_root(const struct mk_ordered_fold *f);
void mk_ordered_fold_done(struct mk_ordered_fold *f);

#endif
