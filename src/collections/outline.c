/* outline.c - see outline.h. */
#include "collections/outline.h"

#include "collections/history.h"
#include "collections/ordered.h"
#include "collections/versions.h"

#define OUTLINE_ALLOCATION 16u /* that the allocator adds to a block */
#define OUTLINE_PLACE 64u      /* a node of a view, without its key */

/* Hashing a branch needs the path of one leaf below it, so an empty leaf takes the side's place. */
static void outline_prune_left(struct mk_trie *t, struct branch *b)
{
    struct mk_trie_node *left = b->child[0];

    MK_ASSERT(b->node.refs == 1);
    if ((b->node.hashed & 1) == 0)
        b->hash->v[0] =
            t->order != NULL ? mk_ordered_hash(left) : mk_trie_hash_below(left, b->node.bit + 1u);
    b->node.hashed |= 1;
    b->child[0] = mk_trie_leaf_new(t->pool, &any_leaf(left)->path, MK_BYTES(NULL, 0),
                                   MK_BYTES(NULL, 0), (struct mk_trie_entry){0});
    mk_trie_unref(t->pool, left);
}

void mk_trie_prune(struct mk_trie *t)
{
    for (struct mk_trie_node *n = t->root; n != NULL && !is_leaf(n); n = as_branch(n)->child[1])
        outline_prune_left(t, as_branch(n));
}

void mk_surfaces_drop_data(struct mk_surfaces *s)
{
    for (struct mk_surface *v = s->v; v < s->v + s->n; v++) {
        mk_versions_free(v->versions);
        v->versions = NULL;
        mk_view_clear(&v->view);
        mk_trie_clear(&v->map);
        mk_history_reset(v->history, &v->commit);
    }
}

uint64_t mk_surface_entry_overhead(const struct mk_surface *s)
{
    return sizeof(struct leaf) + OUTLINE_ALLOCATION + sizeof(struct branch) +
           (s->map.order != NULL ? sizeof(struct ordered_hashes) : sizeof(struct hashes));
}

uint64_t mk_surface_commit_overhead(void)
{
    return sizeof(struct mk_past) + OUTLINE_ALLOCATION;
}

uint64_t mk_surfaces_data_memory(const struct mk_surfaces *s)
{
    uint64_t bytes = mk_surfaces_bytes(s);

    for (const struct mk_surface *v = s->v; v < s->v + s->n; v++)
        bytes += v->map.count * mk_surface_entry_overhead(v) +
                 v->history->n * mk_surface_commit_overhead() - v->history->erased_bytes;
    return bytes;
}

uint64_t mk_surface_view_overhead(const struct mk_surface *s, struct mk_bytes key)
{
    if (s->view.kind == MK_SURFACE_QUEUE)
        return 2 * (OUTLINE_PLACE + key.n);
    return s->view.kind == MK_SURFACE_VEC ? OUTLINE_PLACE + key.n : 0;
}

uint64_t mk_surfaces_views_memory(const struct mk_surfaces *s)
{
    uint64_t bytes = 0;

    for (const struct mk_surface *v = s->v; v < s->v + s->n; v++) {
        const struct mk_order *keys =
            v->view.kind == MK_SURFACE_QUEUE ? &v->view.priorities : &v->view.places;

        for (size_t i = 0; i < mk_order_count(keys); i++)
            bytes += mk_surface_view_overhead(v, mk_order_at(keys, i));
    }
    return bytes;
}
