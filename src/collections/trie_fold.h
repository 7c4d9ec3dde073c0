/* trie_fold.h - the state root of a map whose entries pass by in the order of their paths. It
 * keeps one hash for each level of the trie, and no entry. */
#ifndef COLLECTIONS_TRIE_FOLD_H
#define COLLECTIONS_TRIE_FOLD_H

#include "collections/trie.h"

/** All zero is an empty map. */
struct mk_trie_fold {
    bool any;
    struct mk_id path, leaf; /* of the last entry */
    unsigned n;
    struct {
        struct mk_id left; /* the hash of its finished side */
        unsigned bit;
    } branches[256]; /* above the last entry, from the root down */
};

/** False: path = H(key) is not above the last one; nothing is done. */
bool mk_trie_fold_add(struct mk_trie_fold *f, const struct mk_id *path, struct mk_bytes value);
struct mk_id mk_trie_fold_root(const struct mk_trie_fold *f);

#endif
