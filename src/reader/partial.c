/* partial.c - see partial.h. */
#include "reader/partial.h"

#include "base/assert.h"

bool mk_selection_has(const struct mk_selection *s, struct mk_bytes key)
{
    struct mk_sort_key sorted;
    size_t at = 0;

    if (s->kind == MK_SELECT_RANGE)
        return mk_sort_key_of(&sorted, s->order, key, NULL) == 0 &&
               mk_range_contains(&s->range, &sorted);
    if (s->kind == MK_SELECT_KEY)
        return mk_bytes_eq(key, s->bytes);
    for (bool more = s->kind == MK_SELECT_SIZED_PREFIX; more && at < key.n; at++)
        more = (key.p[at] & 0x80) != 0;
    return s->bytes.n == 0 ||
           (key.n - at >= s->bytes.n && mk_bytes_eq(MK_BYTES(key.p + at, s->bytes.n), s->bytes));
}

struct mk_partial *mk_partial_new(const struct mk_selection *s)
{
    struct mk_partial *p = mk_alloc(sizeof *p);

    p->selection = *s;
    return p;
}

void mk_partial_reset(struct mk_partial *p)
{
    if (p == NULL)
        return;
    mk_free(p->fold);
    p->fold = NULL;
    if (p->ordered_fold != NULL)
        mk_ordered_fold_done(p->ordered_fold);
    mk_free(p->ordered_fold);
    p->ordered_fold = NULL;
    p->anchored = p->proven = false;
    p->last.n = 0;
}

void mk_partial_free(struct mk_partial *p)
{
    mk_partial_reset(p);
    mk_free(p);
}

void mk_partial_anchor(struct mk_partial *p, const struct mk_head *head)
{
    p->anchored = true;
    p->anchor = p->paged = *head;
}

/* value NULL removes the key. */
static void partial_set(const struct mk_partial *p, struct mk_trie *entries, struct mk_bytes key,
                        const struct mk_bytes *value)
{
    if (!mk_selection_has(&p->selection, key))
        return;
    if (value != NULL)
        mk_trie_set(entries, key, *value);
    else
        mk_trie_remove(entries, key);
}

static bool partial_fold_ordered(struct mk_partial *p, const struct mk_type *order,
                                 const struct mk_snap_item *item)
{
    const struct mk_id value = mk_hash(item->value);

    if (p->ordered_fold == NULL)
        p->ordered_fold = mk_alloc(sizeof *p->ordered_fold);
    return mk_ordered_fold_add(p->ordered_fold, order, item->key, &value);
}

static bool partial_fold(struct mk_partial *p, const struct mk_id *path, struct mk_bytes value)
{
    if (p->fold == NULL)
        p->fold = mk_alloc(sizeof *p->fold);
    return mk_trie_fold_add(p->fold, path, value);
}

static struct mk_id partial_root(const struct mk_partial *p)
{
    if (p->ordered_fold != NULL)
        return mk_ordered_fold_root(p->ordered_fold);
    return p->fold != NULL ? mk_trie_fold_root(p->fold) : MK_ZERO_ID;
}

int mk_partial_scan(struct mk_partial *p, struct mk_trie *entries, const struct mk_id *path,
                    const struct mk_snap_item *item, struct mk_fault *reterr)
{
    if (entries->order != NULL ? !partial_fold_ordered(p, entries->order, item)
                               : !partial_fold(p, path, item->value))
        return mk_fault(reterr, MK_ESIGNATURE, "the snapshot has a key twice or out of order");
    partial_set(p, entries, item->key, &item->value);
    return 0;
}

int mk_partial_prove(struct mk_partial *p, struct mk_trie *entries, const struct mk_found *found,
                     struct mk_fault *reterr)
{
    const struct mk_bytes *value = found->value.some ? &found->value.v : NULL;
    int rv;

    MK_ASSERT(p->anchored && p->selection.kind == MK_SELECT_KEY);
    rv = mk_entry_proof_check(&p->anchor.state, entries->order, p->selection.bytes, value,
                              &found->proof, reterr);
    if (rv == 0) {
        partial_set(p, entries, p->selection.bytes, value);
        p->proven = true;
    }
    return rv;
}

struct mk_range mk_partial_rest(const struct mk_partial *p, struct mk_arena *arena)
{
    struct mk_range rest = p->selection.range;

    if (p->last.n > 0)
        mk_range_narrow(&rest, MK_RANGE_AFTER, &p->last, arena);
    return rest;
}

bool mk_partial_move(struct mk_partial *p, const struct mk_head *head)
{
    MK_ASSERT(p->anchored);
    if (head->epoch != p->anchor.epoch || head->index < p->paged.index)
        return false;
    p->paged = *head;
    return true;
}

int mk_partial_page(struct mk_partial *p, struct mk_trie *entries,
                    const struct mk_range_proof *proof, struct mk_fault *reterr)
{
    const struct mk_range_entries page = proof->entries;
    struct mk_arena arena = {0};
    const struct mk_range rest = mk_partial_rest(p, &arena);
    bool more;
    int rv;

    MK_ASSERT(p->anchored && !p->proven && p->selection.kind == MK_SELECT_RANGE);
    rv = mk_range_proof_check(&more, &p->paged.state, p->selection.order, &rest, proof, reterr);
    mk_arena_done(&arena);
    if (rv != 0)
        return rv;
    for (size_t i = 0; i < page.n; i++)
        mk_trie_set(entries, page.v[i].key, page.v[i].value);
    p->proven = !more;
    MK_ASSERT(p->proven || page.n > 0);
    return more ? mk_sort_key_of(&p->last, p->selection.order, page.v[page.n - 1].key, reterr) : 0;
}

int mk_partial_check(const struct mk_partial *p, const struct mk_head *newest,
                     struct mk_fault *reterr)
{
    const struct mk_id root = partial_root(p);

    MK_ASSERT(p->anchored);
    if (!p->proven && !mk_id_eq(&root, &p->anchor.state))
        return mk_fault(reterr, MK_ESIGNATURE,
                        "its snapshot does not add up to the certified root of index %llu",
                        (unsigned long long)p->anchor.index);
    /* Former members could sign a true commit with a false root, and no later head would show it.
     */
    if (p->anchor.epoch != newest->epoch)
        return mk_fault(reterr, MK_ESTALE, "its entries are certified by an earlier roster");
    return newest->index >= p->paged.index ? 0 : MK_ENOTFOUND;
}

void mk_partial_apply(const struct mk_partial *p, struct mk_trie *entries,
                      const struct mk_map_op *op)
{
    switch ((enum mk_map_op_tag)op->tag) {
    case mk_map_op_Insert:
        partial_set(p, entries, op->u.insert.key, &op->u.insert.value);
        return;
    case mk_map_op_Remove:
        partial_set(p, entries, op->u.remove.key, NULL);
        return;
    case mk_map_op_CompareSet:
        partial_set(p, entries, op->u.compare_set.key, &op->u.compare_set.value);
        return;
    case mk_map_op_Many:
        for (size_t i = 0; i < op->u.many.changes.n; i++) {
            const struct mk_map_change *c = &op->u.many.changes.v[i];

            partial_set(p, entries, c->key, c->value.some ? &c->value.v : NULL);
        }
        return;
    case mk_map_op_Clear:
        mk_trie_clear(entries);
        return;
    }
}
