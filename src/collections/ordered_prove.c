/* ordered_prove.c - making proofs of one key and of a range of an ordered map. ordered_check.c
 * verifies them. */
#include "collections/ordered.h"
#include "collections/ordered_check.h"

static struct mk_range_sibling ordered_sibling(struct branch *b, unsigned side)
{
    if ((b->node.hashed >> side & 1) == 0) {
        b->hash->v[side] = mk_ordered_hash(b->child[side]);
        b->node.hashed |= (uint16_t)(1u << side);
    }
    return (struct mk_range_sibling){b->node.bit, b->hash->v[side]};
}

void mk_ordered_prove(struct mk_trie *t, struct mk_map_proof *ret, struct mk_bytes key,
                      struct mk_arena *arena)
{
    const struct mk_trie_node *n;
    struct mk_sort_key room;
    struct mk_bytes sort;
    struct mk_id *words;
    size_t depth = 0;
    uint8_t *bits;

    *ret = (struct mk_map_proof){0};
    if (t->root == NULL || mk_sort_key_of(&room, t->order, key, NULL) != 0)
        return;
    sort = ordered_bytes(&room);
    for (n = t->root; !is_leaf(n); depth++)
        n = as_branch(n)->child[ordered_bit(sort, n->bit)];
    if (!mk_bytes_eq(leaf_sort_key(as_leaf(n)), sort))
        ret->other = (struct mk_opt_map_leaf){
            true, {.key = as_leaf(n)->path, .value = mk_hash(leaf_value(as_leaf(n)))}};
    ret->siblings.n = ordered_path_words(depth);
    ret->siblings.v = words = mk_arena_take(arena, ret->siblings.n * sizeof *words);
    bits = (uint8_t *)(words + depth);
    memset(bits, 0, (ret->siblings.n - depth) * sizeof *words);
    for (n = t->root; !is_leaf(n);) {
        const unsigned side = ordered_bit(sort, n->bit);

        *words++ = ordered_sibling(as_branch(n), !side).hash;
        *bits++ = (uint8_t)(n->bit >> 8);
        *bits++ = (uint8_t)n->bit;
        n = as_branch(n)->child[side];
    }
}

/* The leaf at a position, with the subtrees on one side of its path. */
static struct mk_opt_range_edge ordered_edge(const struct mk_trie *t, size_t position,
                                             unsigned outer, struct mk_arena *arena)
{
    struct mk_range_edge edge = {0};
    const struct mk_trie_node *n = t->root;
    struct mk_buf beyond = {0};

    while (!is_leaf(n)) {
        const unsigned side = ordered_side_of(as_branch(n), &position);

        if (side != outer) {
            const struct mk_range_sibling s = ordered_sibling(as_branch(n), outer);

            mk_buf_put(&beyond, &s, sizeof s);
        }
        n = as_branch(n)->child[side];
    }
    edge.key = leaf_key(as_leaf(n));
    edge.value = mk_hash(leaf_value(as_leaf(n)));
    edge.beyond.v = mk_arena_copy(arena, beyond.p, beyond.n);
    edge.beyond.n = beyond.n / sizeof *edge.beyond.v;
    mk_buf_done(&beyond);
    return (struct mk_opt_range_edge){true, edge};
}

int mk_trie_range_prove(const struct mk_trie *t, struct mk_range_proof *ret,
                        const struct mk_range *r, struct mk_arena *arena)
{
    size_t from, to, most, n = 0, bytes = 0;
    struct mk_range_entry *entries;

    if (t->order == NULL)
        return MK_EINVALID;
    from = mk_ordered_rank(t, r->from, false);
    to = r->to.some ? mk_ordered_rank(t, r->to.v, false) : t->count;
    most = mk_min(to > from ? to - from : 0, ordered_page_limit(r));
    entries = mk_arena_take(arena, most * sizeof *entries);
    for (; n < most && bytes < MK_RANGE_BYTES; n++) {
        const struct leaf *l = mk_ordered_at(t, r->reverse ? to - 1 - n : from + n);

        entries[n] = (struct mk_range_entry){leaf_key(l), leaf_value(l)};
        bytes += (size_t)l->n_key + l->n_value;
    }
    if (r->reverse)
        from = to - n;
    to = from + n;
    *ret = (struct mk_range_proof){.entries = {entries, n}};
    if (from > 0)
        ret->lower = ordered_edge(t, from - 1, 0, arena);
    if (to < t->count)
        ret->higher = ordered_edge(t, to, 1, arena);
    return 0;
}
