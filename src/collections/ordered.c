/* ordered.c - changing and reading the trie of an ordered map; see ordered.h.
 *
 * Each branch counts the leaves below it, so an entry can be found by its position. Ranges,
 * cursors and walks all come down to positions. */
#include "collections/ordered.h"

#define ORDERED_PREFETCH_LEAVES 64u

/* --- the key's type --------------------------------------------------------------------------- */

/* A copy may outlive the reader whose type it was made with, since readers share copies. */
static const struct mk_type *ordered_copy_type(const struct mk_type *t, struct mk_arena *a)
{
    struct mk_field *fields;
    struct mk_type *copy;

    if (t == NULL || t == &mk_unit_type)
        return t;
    fields = mk_arena_take(a, t->n_fields * sizeof *fields);
    for (size_t i = 0; i < t->n_fields; i++)
        fields[i] = (struct mk_field){.type = ordered_copy_type(t->fields[i].type, a),
                                      .tag = t->fields[i].tag};
    copy = mk_arena_take(a, sizeof *copy);
    *copy = (struct mk_type){.kind = t->kind,
                             .size = t->size,
                             .inner = ordered_copy_type(t->inner, a),
                             .fields = fields,
                             .n_fields = t->n_fields};
    return copy;
}

void mk_trie_init(struct mk_trie *t, const struct mk_type *order)
{
    *t = (struct mk_trie){0};
    if (order == NULL)
        return;
    t->pool = mk_trie_pool_new(sizeof(struct ordered_hashes));
    t->order = ordered_copy_type(order, &t->pool->arena);
}

void mk_trie_clear(struct mk_trie *t)
{
    struct mk_trie old = *t;

    mk_trie_init(t, old.order);
    mk_trie_done(&old);
}

/* --- changes ---------------------------------------------------------------------------------- */

static const struct leaf *ordered_find(const struct mk_trie *t, struct mk_bytes sort)
{
    const struct leaf *l = t->root != NULL ? ordered_nearest(t, sort) : NULL;

    return l != NULL && mk_bytes_eq(leaf_sort_key(l), sort) ? l : NULL;
}

const struct leaf *mk_ordered_find(const struct mk_trie *t, struct mk_bytes key)
{
    struct mk_sort_key sort;

    if (mk_sort_key_of(&sort, t->order, key, NULL) != 0)
        return NULL;
    return ordered_find(t, ordered_bytes(&sort));
}

/* The place of the child that the sort key takes, to be changed by `more` leaves. */
static struct mk_trie_node **ordered_descend(struct mk_trie *t, struct mk_trie_node **slot,
                                             struct mk_bytes sort, int more)
{
    const struct branch *shared = as_branch(*slot);
    struct branch *b = trie_own_branch(t->pool, slot);
    const unsigned side = ordered_bit(sort, b->node.bit);

    *ordered_count_of(b) = *ordered_count_of(shared) + (size_t)more;
    b->node.hashed &= (uint16_t)~(1u << side);
    return &b->child[side];
}

/* Adds a leaf whose sort key parts from all others at bit d. */
static void ordered_insert(struct mk_trie *t, struct mk_trie_node *fresh, unsigned d)
{
    const struct leaf *l = as_leaf(fresh);
    const struct mk_bytes sort = leaf_sort_key(l);
    struct mk_trie_node **slot = &t->root;
    struct branch *b;

    t->hashed = false;
    t->bytes += (size_t)l->n_key + l->n_value;
    t->count++;
    if (t->root == NULL) {
        t->root = fresh;
        return;
    }
    MK_ASSERT(d < ORDERED_DEPTH_MAX);
    while ((*slot)->bit < d)
        slot = ordered_descend(t, slot, sort, 1);
    MK_ASSERT((*slot)->bit > d);
    b = trie_branch_new(t->pool);
    b->node.bit = (uint16_t)d;
    b->child[ordered_bit(sort, d)] = fresh;
    b->child[!ordered_bit(sort, d)] = *slot;
    *ordered_count_of(b) = ordered_count(*slot) + 1;
    *slot = &b->node;
}

bool mk_ordered_store(struct mk_trie *t, const struct mk_id *path, struct mk_bytes key,
                      struct mk_trie_entry e)
{
    struct mk_trie_node **slot = &t->root;
    const struct leaf *near = NULL;
    struct mk_sort_key room;
    struct mk_bytes sort;
    unsigned d = 0;

    if (mk_sort_key_of(&room, t->order, key, NULL) != 0)
        return false;
    sort = ordered_bytes(&room);
    if (t->root != NULL) {
        near = ordered_nearest(t, sort);
        d = ordered_first_difference(leaf_sort_key(near), sort);
    }
    if (near == NULL || d != LEAF_BIT) {
        ordered_insert(t, mk_trie_leaf_new(t->pool, path, key, sort, e), d);
        return true;
    }
    if (mk_bytes_eq(leaf_value(near), e.value))
        return false;
    t->hashed = false;
    t->bytes = t->bytes - near->n_value + e.value.n;
    while (!is_leaf(*slot))
        slot = ordered_descend(t, slot, sort, 0);
    mk_trie_leaf_replace(t->pool, slot, e);
    return true;
}

bool mk_ordered_append(struct mk_trie *t, struct mk_trie_edge *e, const struct mk_id *path,
                       struct mk_bytes key, struct mk_bytes value)
{
    struct mk_sort_key room;
    struct mk_bytes sort;
    unsigned d = 0;

    if (mk_sort_key_of(&room, t->order, key, NULL) != 0)
        return false;
    sort = ordered_bytes(&room);
    if (e->last != NULL) {
        d = ordered_first_difference(leaf_sort_key(as_leaf(e->last)), sort);
        if (d == LEAF_BIT || ordered_bit(sort, d) == 0)
            return false;
    }
    e->last = mk_trie_leaf_new(t->pool, path, key, sort, (struct mk_trie_entry){.value = value});
    ordered_insert(t, e->last, d);
    e->ordered_root = t->root;
    return true;
}

bool mk_ordered_remove(struct mk_trie *t, struct mk_bytes key)
{
    struct mk_trie_node **slot = &t->root, **parent = NULL;
    const struct leaf *l = mk_ordered_find(t, key);
    struct mk_trie_node *gone;

    if (l == NULL)
        return false;
    t->hashed = false;
    t->count--;
    t->bytes -= (size_t)l->n_key + l->n_value;
    while (!is_leaf(*slot)) {
        parent = slot;
        slot = ordered_descend(t, slot, leaf_sort_key(l), -1);
    }
    gone = *slot;
    if (parent == NULL) {
        t->root = NULL;
    } else {
        struct branch *b = as_branch(*parent); /* not shared, so its other child just moves up */

        *parent = b->child[b->child[0] == gone];
        trie_branch_free(t->pool, b);
    }
    mk_trie_unref(t->pool, gone);
    return true;
}

/* --- positions -------------------------------------------------------------------------------- */

size_t mk_ordered_rank(const struct mk_trie *t, struct mk_bytes bound, bool or_equal)
{
    const struct mk_trie_node *n = t->root;
    struct mk_bytes near;
    size_t below = 0;
    unsigned d;

    if (n == NULL)
        return 0;
    near = leaf_sort_key(ordered_nearest(t, bound));
    d = ordered_first_difference(near, bound);
    while (n->bit < d) {
        const unsigned side = ordered_bit(bound, n->bit);

        below += side == 1 ? ordered_count(as_branch(n)->child[0]) : 0;
        n = as_branch(n)->child[side];
    }
    /* All leaves below n compare with the bound as the nearest one does. */
    return below + (mk_bytes_cmp(near, bound) < (int)or_equal ? ordered_count(n) : 0);
}

const struct leaf *mk_ordered_at(const struct mk_trie *t, size_t position)
{
    const struct mk_trie_node *n = t->root;

    if (position >= t->count)
        return NULL;
    while (!is_leaf(n))
        n = as_branch(n)->child[ordered_side_of(as_branch(n), &position)];
    return as_leaf(n);
}

/* The cursor holds how many entries were returned, then the end of H(key) of the last one. If
 * another entry is in that position now, the last one was removed. */
const struct leaf *mk_ordered_next(const struct mk_trie *t, struct mk_id *cursor)
{
    const struct leaf *l;
    uint64_t n;

    memcpy(&n, cursor->b, sizeof n);
    if (n > t->count)
        return NULL;
    l = mk_ordered_at(t, n > 0 ? (size_t)n - 1 : 0);
    if (l == NULL)
        return NULL;
    if (n == 0)
        n = 1;
    else if (memcmp(l->path.b + sizeof n, cursor->b + sizeof n, sizeof cursor->b - sizeof n) == 0)
        l = mk_ordered_at(t, (size_t)n++);
    if (l != NULL) {
        *cursor = l->path;
        memcpy(cursor->b, &n, sizeof n);
    }
    return l;
}

static const struct leaf *ordered_range_next(const struct mk_trie *t, const struct mk_range *r,
                                             const struct mk_range_cursor *c)
{
    const struct mk_bytes last = ordered_bytes(&c->last);
    size_t end = t->count;

    if (!r->reverse)
        return mk_ordered_at(t, mk_ordered_rank(t, c->count > 0 ? last : r->from, c->count > 0));
    if (c->count > 0 || r->to.some)
        end = mk_ordered_rank(t, c->count > 0 ? last : r->to.v, false);
    return end > 0 ? mk_ordered_at(t, end - 1) : NULL;
}

bool mk_trie_range_next(const struct mk_trie *t, const struct mk_range *r,
                        struct mk_range_cursor *cursor, struct mk_bytes *ret_key,
                        struct mk_bytes *ret_value)
{
    const struct leaf *l;
    struct mk_bytes sort;

    if (t->order == NULL || (r->limit > 0 && cursor->count >= r->limit))
        return false;
    l = ordered_range_next(t, r, cursor);
    if (l == NULL)
        return false;
    sort = leaf_sort_key(l);
    if (mk_bytes_cmp(sort, r->from) < 0 || (r->to.some && mk_bytes_cmp(sort, r->to.v) >= 0))
        return false;
    cursor->count++;
    cursor->last.n = sort.n;
    memcpy(cursor->last.b, sort.p, sort.n);
    *ret_key = leaf_key(l);
    *ret_value = leaf_value(l);
    return true;
}

/* --- walks ------------------------------------------------------------------------------------ */

/* A path may be deeper than the stack. The walk then forgets what is on it, and later finds its
 * way again from the root. */
static void ordered_walk_push(struct mk_trie_walk *w, const struct mk_trie_node *n)
{
    if (w->n == MK_COUNT(w->stack))
        w->n = w->cold = 0;
    w->stack[w->n++] = n;
}

const struct leaf *mk_ordered_walk_next(struct mk_trie_walk *w)
{
    const struct mk_trie_node *n = w->ordered_root;
    size_t position = w->position;
    bool cold = true;

    if (position >= ordered_count(n))
        return NULL;
    if (w->n > 0) {
        n = w->stack[--w->n];
        position = 0;
        cold = w->n < w->cold;
    }
    while (!is_leaf(n)) {
        const unsigned side = position > 0 ? ordered_side_of(as_branch(n), &position) : 0;

        if (cold && ordered_count(n) <= ORDERED_PREFETCH_LEAVES) {
            cold = false;
            w->cold = w->n;
            mk_trie_prefetch_below(n);
        }
        if (side == 0)
            ordered_walk_push(w, as_branch(n)->child[1]);
        n = as_branch(n)->child[side];
    }
    if (cold)
        w->cold = w->n;
    w->position++;
    return as_leaf(n);
}
