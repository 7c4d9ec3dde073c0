/* trie_fold.c - see trie_fold.h. */
#include "collections/trie_fold.h"

#include "collections/trie_int.h"

/* The hash of the subtree at `depth` that has the last entry. *io_n loses the branches in it. */
static struct mk_id fold_close(const struct mk_trie_fold *f, unsigned *io_n, unsigned depth)
{
    struct mk_id hash = f->leaf;

    /* A single leaf has the same hash at every depth, so hashing begins at the lowest branch. */
    for (unsigned at = *io_n > 0 ? f->branches[*io_n - 1].bit + 1 : 0; at > depth; at--) {
        const struct mk_id *beside = &MK_ZERO_ID;

        if (*io_n > 0 && f->branches[*io_n - 1].bit == at - 1)
            beside = &f->branches[--*io_n].left;
        hash = trie_hash_up(&f->path, at - 1, &hash, beside);
    }
    return hash;
}

bool mk_trie_fold_add(struct mk_trie_fold *f, const struct mk_id *path, struct mk_bytes value)
{
    const struct mk_id value_hash = mk_hash(value);

    if (f->any && mk_id_cmp(path, &f->path) <= 0)
        return false;
    if (f->any) {
        const unsigned bit = trie_first_difference(&f->path, path);
        const struct mk_id left = fold_close(f, &f->n, bit + 1);

        MK_ASSERT(f->n < MK_COUNT(f->branches));
        f->branches[f->n].left = left;
        f->branches[f->n++].bit = bit;
    }
    f->any = true;
    f->path = *path;
    f->leaf = trie_hash_tagged("leaf|", path, &value_hash);
    return true;
}

struct mk_id mk_trie_fold_root(const struct mk_trie_fold *f)
{
    unsigned n = f->n;

    return fold_close(f, &n, 0);
}
