/* merkle.c - the hashes of RFC 6962, and the verification of its proofs. A proof is checked along
 * the recursion that defines it, so its hashes are taken from the last to the first. */
#include "tlog/tlog.h"

#include <mosaik/crypto.h>
#include <string.h>

enum { MERKLE_LEAF = 0, MERKLE_NODE = 1 };

struct mk_b32 tlog_empty_hash(void)
{
    struct mk_b32 hash;

    mk_sha256(hash.b, MK_BYTES("", 0));
    return hash;
}

struct mk_b32 tlog_leaf_hash(struct mk_bytes entry)
{
    struct mk_buf input = {0};
    struct mk_b32 hash;

    mk_buf_reserve(&input, 1 + entry.n);
    mk_buf_put_u8(&input, MERKLE_LEAF);
    mk_buf_put(&input, entry.p, entry.n);
    mk_sha256(hash.b, mk_buf_bytes(&input));
    mk_buf_done(&input);
    return hash;
}

struct mk_b32 tlog_node_hash(const struct mk_b32 *left, const struct mk_b32 *right)
{
    struct mk_b32 hash;
    uint8_t input[1 + 2 * sizeof hash] = {MERKLE_NODE};

    memcpy(input + 1, left, sizeof hash);
    memcpy(input + 1 + sizeof hash, right, sizeof hash);
    mk_sha256(hash.b, MK_BYTES(input, sizeof input));
    return hash;
}

struct mk_b32 tlog_perfect_hash(const struct mk_b32 *v, size_t n)
{
    struct mk_b32 left, right;

    if (n == 1)
        return v[0];
    left = tlog_perfect_hash(v, n / 2);
    right = tlog_perfect_hash(v + n / 2, n / 2);
    return tlog_node_hash(&left, &right);
}

bool tlog_hash_eq(const struct mk_b32 *a, const struct mk_b32 *b)
{
    return memcmp(a->b, b->b, sizeof a->b) == 0;
}

uint64_t tlog_split(uint64_t n)
{
    return UINT64_C(1) << (63 - __builtin_clzll(n - 1));
}

static bool merkle_is_subtree(const struct tlog_subtree *t)
{
    uint64_t n = t->end - t->start;

    return t->start <= t->end && (n <= 1 || (t->start & (2 * tlog_split(n) - 1)) == 0);
}

struct merkle_walk {
    const struct tlog_subtree *part;
    const struct tlog_path *path;
    size_t unused;                 /* hashes of the path */
    struct mk_b32 root, part_root; /* of the node that was computed last, and of the part in it */
};

/** Computes the node over the leaves low to high - 1, which holds the part's last leaf. */
static bool merkle_walk(struct merkle_walk *w, uint64_t low, uint64_t high)
{
    const struct mk_b32 *given;
    uint64_t middle;

    if (low == w->part->start && high == w->part->end) {
        w->root = w->part_root = w->part->root;
        return true;
    }
    if (w->unused == 0)
        return false;
    given = &w->path->v[--w->unused];
    if (low > w->part->start && high == w->part->end) {
        w->root = w->part_root = *given;
        return true;
    }
    middle = low + tlog_split(high - low);
    if (w->part->end <= middle) {
        if (!merkle_walk(w, low, middle))
            return false;
        w->root = tlog_node_hash(&w->root, given);
        return true;
    }
    if (!merkle_walk(w, middle, high))
        return false;
    w->root = tlog_node_hash(given, &w->root);
    if (w->part->start < middle)
        w->part_root = tlog_node_hash(given, &w->part_root);
    return true;
}

bool tlog_extends(const struct tlog_subtree *tree, const struct tlog_subtree *part,
                  const struct tlog_path *path)
{
    struct merkle_walk w = {part, path, path->n};

    if (!merkle_is_subtree(tree) || !merkle_is_subtree(part) || part->start < tree->start ||
        part->end > tree->end)
        return false;
    if (part->start == part->end)
        w.part_root = tlog_empty_hash();
    else if (!merkle_walk(&w, tree->start, tree->end) || !tlog_hash_eq(&w.root, &tree->root))
        return false;
    return w.unused == 0 && tlog_hash_eq(&w.part_root, &part->root);
}

bool tlog_includes(const struct tlog_subtree *tree, uint64_t index, const struct mk_b32 *leaf,
                   const struct tlog_path *path)
{
    return tlog_extends(tree, &(struct tlog_subtree){index, index + 1, *leaf}, path);
}
