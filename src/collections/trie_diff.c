/* trie_diff.c - the keys in which two maps differ. */
#include "collections/trie_int.h"

/* The subtrees that are still to be compared, the next one last. An ordered map can be thousands of
 * levels deep, so they are on the heap. */
struct diff_stack {
    const struct mk_trie_node **v;
    size_t n, cap;
};

static void diff_push(struct diff_stack *s, const struct mk_trie_node *n)
{
    if (s->n == s->cap) {
        s->cap = s->cap > 0 ? 2 * s->cap : 64;
        s->v = mk_realloc(s->v, s->cap * sizeof(const struct mk_trie_node *));
    }
    s->v[s->n++] = n;
}

/* NULL if it is empty. */
static const struct mk_trie_node *diff_top(const struct diff_stack *s)
{
    MK_ASSERT(s->n <= s->cap && (s->n == 0 || s->v != NULL));
    return s->n > 0 ? s->v[s->n - 1] : NULL;
}

/* Replaces the branch on top by its children. */
static void diff_split(struct diff_stack *s)
{
    const struct branch *b = as_branch(s->v[--s->n]);

    diff_push(s, b->child[1]);
    diff_push(s, b->child[0]);
}

/* Takes the next leaves that differ; *ret_was or *ret_is is NULL if only one map has the key.
 * false: there are no more. */
static bool diff_next(struct diff_stack *old, struct diff_stack *fresh, bool ordered,
                      const struct leaf **ret_was, const struct leaf **ret_is)
{
    while (old->n > 0 || fresh->n > 0) {
        const struct mk_trie_node *x = diff_top(old), *y = diff_top(fresh);
        const unsigned x_bit = x != NULL ? x->bit : LEAF_BIT, y_bit = y != NULL ? y->bit : LEAF_BIT;
        int order = 0;

        if (x != y && (x_bit != LEAF_BIT || y_bit != LEAF_BIT)) {
            diff_split(x_bit <= y_bit ? old : fresh);
            continue;
        }
        if (x == NULL || y == NULL)
            order = x == NULL ? 1 : -1;
        else if (x != y && ordered)
            order = mk_bytes_cmp(leaf_sort_key(as_leaf(x)), leaf_sort_key(as_leaf(y)));
        else if (x != y)
            order = mk_id_cmp(&as_leaf(x)->path, &as_leaf(y)->path);
        old->n -= order <= 0;
        fresh->n -= order >= 0;
        if (x == y)
            continue;
        *ret_was = order <= 0 ? as_leaf(x) : NULL;
        *ret_is = order >= 0 ? as_leaf(y) : NULL;
        if (order != 0 || !mk_bytes_eq(leaf_value(*ret_was), leaf_value(*ret_is)))
            return true;
    }
    return false;
}

void mk_trie_diff(const struct mk_trie *from, const struct mk_trie *to,
                  void (*changed)(void *arg, struct mk_bytes key, struct mk_bytes was,
                                  struct mk_bytes is),
                  void *arg)
{
    struct diff_stack old = {0}, fresh = {0};
    const struct mk_bytes absent = {0};
    const struct leaf *was, *is;

    if (from->root == NULL) { /* a walk is faster, since it prefetches */
        struct mk_bytes key, value;
        struct mk_trie_walk walk;

        mk_trie_walk_begin(&walk, to);
        while (mk_trie_walk_next(&walk, &key, &value))
            changed(arg, key, absent, value);
        return;
    }
    diff_push(&old, from->root);
    if (to->root != NULL) {
        MK_ASSERT((from->order != NULL) == (to->order != NULL));
        diff_push(&fresh, to->root);
    }
    while (diff_next(&old, &fresh, from->order != NULL, &was, &is))
        changed(arg, leaf_key(was != NULL ? was : is), was != NULL ? leaf_value(was) : absent,
                is != NULL ? leaf_value(is) : absent);
    mk_free(old.v);
    mk_free(fresh.v);
}
