/* trie.c - the map's trie, in memory a crit-bit tree over H(key).
 *
 * A branch exists only where two leaves diverge, and remembers the bit at which they do; a run of
 * single children between two branches is not stored. So a map of n keys has n leaves and n - 1
 * branches, whatever the keys are, and a change touches one path. The root that the specification
 * names does have the runs in it: a branch at bit b under a parent at bit p is hashed at b and then
 * lifted, once with ZERO beside it for each bit between. The lifted hash of a child is kept in its
 * parent: there the depth is known, whatever other parent the same (shared) child has in another
 * fork; and hashing a changed path needs the hashes of all siblings beside it, which are then in
 * nodes that it visits anyway, instead of each being a cache miss. A hash that is not valid is
 * computed when it is asked for.
 *
 * Memory: a walk down a large map is a chain of cache misses, one per branch, and costs more than
 * all else that a change does but hashing. So branches are 32 bytes, in cells side by side, with
 * their hashes, which a walk does not need, elsewhere. The cells belong to all forks of a map
 * together and go with the last.
 *
 * Sharing: a node with one reference may be changed in place; any other is
 * copied first, which gives its children one more reference each, so that they
 * are copied in turn when the change goes on downwards. Hashing is recursive; the depth
 * is at most 256, the bits of a hash.
 *
 * Proofs: siblings of all levels from the root down to where the key's leaf
 * is or would be. Three ends are possible there: its own leaf, another single leaf (then that one
 * is shown), nothing (then the proof starts from ZERO). Since leaf and node have different tags,
 * and a real trie has one node at each place, no second set of siblings adds up to the same
 * root. */
#include "collections/ordered.h"
#include "crypto/hashes.h"

#include <string.h>

#define ENTRY_OVERHEAD 256u /* about: a leaf, and the branches that a change of it has copied */
#define CACHE_LINE 64u
#define PREFETCH_LEAVES 128u /* about so many are fetched together, ahead of a walk */
#define PREFETCH_BYTES 256u  /* of each; the processor foresees the rest of a long value */

struct mk_trie_node *mk_trie_leaf_new(struct mk_trie_pool *p, const struct mk_id *path,
                                      struct mk_bytes key, struct mk_bytes sort,
                                      struct mk_trie_entry e)
{
    const struct mk_bytes value = e.value;
    size_t behind = value.n > MK_HASH_EACH_MAX ? MK_HASH_EACH_BEHIND : 0; /* hashed where it lies */
    struct leaf *l = mk_realloc(NULL, sizeof *l + key.n + sort.n + value.n + behind);

    l->node = (struct mk_trie_node){.refs = 1, .bit = LEAF_BIT, .n_sort = (uint16_t)sort.n};
    p->leaves++;
    p->leaf_bytes += key.n + value.n;
    l->path = *path;
    l->version = e.version;
    l->n_key = (uint32_t)key.n;
    l->n_value = (uint32_t)value.n;
    if (key.n > 0)
        memcpy(l->bytes, key.p, key.n);
    if (sort.n > 0)
        memcpy(l->bytes + key.n, sort.p, sort.n);
    if (value.n > 0)
        memcpy(l->bytes + key.n + sort.n, value.p, value.n);
    return &l->node;
}

static struct mk_trie_pool *trie_pool_of(struct mk_trie *t)
{
    if (t->pool == NULL)
        t->pool = mk_trie_pool_new(sizeof(struct hashes));
    return t->pool;
}

static struct mk_trie_node *trie_leaf_new(struct mk_trie *t, const struct mk_id *path,
                                          struct mk_bytes key, struct mk_bytes value,
                                          uint64_t version)
{
    return mk_trie_leaf_new(trie_pool_of(t), path, key, MK_BYTES(NULL, 0),
                            (struct mk_trie_entry){value, version});
}

void mk_trie_leaf_replace(struct mk_trie_pool *p, struct mk_trie_node **slot,
                          struct mk_trie_entry e)
{
    struct leaf *l = as_leaf(*slot);

    if (l->node.refs == 1 && l->n_value == e.value.n) {
        memmove(l->bytes + l->n_key + l->node.n_sort, e.value.p, e.value.n);
        l->version = e.version;
        return;
    }
    *slot = mk_trie_leaf_new(p, &l->path, leaf_key(l), leaf_sort_key(l), e);
    mk_trie_unref(p, &l->node);
}

static void trie_leaf_free(struct mk_trie_pool *p, struct leaf *l)
{
    p->leaves--;
    p->leaf_bytes -= (size_t)l->n_key + l->n_value;
    mk_free(l);
}

/* Branches whose right side is still to be released are linked through their left side. */
void mk_trie_unref(struct mk_trie_pool *p, struct mk_trie_node *n)
{
    struct mk_trie_node *waiting = NULL;

    while (n != NULL) {
        struct branch *b;

        if (--n->refs == 0 && !is_leaf(n)) {
            b = as_branch(n);
            n = b->child[0];
            b->child[0] = waiting;
            waiting = &b->node;
            continue;
        }
        if (n->refs == 0)
            trie_leaf_free(p, as_leaf(n));
        if (waiting == NULL)
            return;
        b = as_branch(waiting);
        waiting = b->child[0];
        n = b->child[1];
        trie_branch_free(p, b);
    }
}

/* The place of the child that path takes, to be changed: its hash is void then. */
static struct mk_trie_node **trie_descend(struct mk_trie_pool *p, struct mk_trie_node **slot,
                                          const struct mk_id *path)
{
    struct branch *b = trie_own_branch(p, slot);
    unsigned side = bit_at(path, b->node.bit);

    b->node.hashed &= (uint16_t)~(1u << side);
    __builtin_prefetch(b->hash, /* write= */ 1); /* the next root needs the other side's */
    return &b->child[side];
}

/* The leaf that shares the longest path with `path`, as far as branches can tell. */
static struct leaf *trie_nearest(const struct mk_trie *t, const struct mk_id *path)
{
    struct mk_trie_node *n = t->root;

    MK_ASSERT(n != NULL);
    while (!is_leaf(n))
        n = as_branch(n)->child[bit_at(path, n->bit)];
    return as_leaf(n);
}

void mk_trie_done(struct mk_trie *t)
{
    struct mk_trie_pool *p = t->pool;

    mk_trie_unref(p, t->root);
    *t = (struct mk_trie){0};
    if (p == NULL || --p->refs > 0)
        return;
    mk_cells_done(&p->branches);
    mk_cells_done(&p->hashes);
    mk_arena_done(&p->arena);
    mk_free(p);
}

struct mk_trie_pool *mk_trie_pool_new(size_t hash_size)
{
    struct mk_trie_pool *p = mk_alloc(sizeof *p);

    p->refs = 1;
    mk_cells_init(&p->branches, sizeof(struct branch));
    mk_cells_init(&p->hashes, hash_size);
    return p;
}

void mk_trie_fork(struct mk_trie *dst, const struct mk_trie *src)
{
    *dst = *src;
    if (dst->root != NULL)
        dst->root->refs++;
    if (dst->pool != NULL)
        dst->pool->refs++;
}

uint64_t mk_trie_forks_memory(const struct mk_trie *fork, const struct mk_trie *present)
{
    const struct mk_trie_pool *p = fork->pool;
    const bool is_shared = p == present->pool;

    if (p == NULL)
        return 0;
    return p->leaf_bytes - (is_shared ? present->bytes : 0) +
           (uint64_t)(p->leaves - (is_shared ? present->count : 0)) * ENTRY_OVERHEAD;
}

bool mk_trie_find(const struct mk_trie *t, const struct mk_id *path, struct mk_bytes key,
                  struct mk_trie_entry *ret)
{
    const struct leaf *l;

    if (t->root == NULL)
        return false;
    l = t->order != NULL ? mk_ordered_find(t, key) : trie_nearest(t, path);
    if (l == NULL || (t->order == NULL && !mk_id_eq(&l->path, path)))
        return false;
    *ret = (struct mk_trie_entry){leaf_value(l), l->version};
    return true;
}

int mk_trie_get(const struct mk_trie *t, struct mk_bytes key, struct mk_bytes *ret_value)
{
    struct mk_id path = t->order == NULL ? mk_hash(key) : MK_ZERO_ID;
    struct mk_trie_entry e;

    if (!mk_trie_find(t, &path, key, &e))
        return MK_ENOTFOUND;
    *ret_value = e.value;
    return 0;
}

static void trie_replace(struct mk_trie *t, const struct mk_id *path, struct mk_trie_entry e)
{
    struct mk_trie_node **slot = &t->root;

    while (!is_leaf(*slot))
        slot = trie_descend(t->pool, slot, path);
    mk_trie_leaf_replace(t->pool, slot, e);
}

/* Inserts a leaf at bit d, where its path diverges from all others. */
static void trie_insert(struct mk_trie *t, const struct mk_id *path, unsigned d,
                        struct mk_trie_node *fresh)
{
    struct mk_trie_node **slot = &t->root;
    struct branch *b;

    while ((*slot)->bit < d)
        slot = trie_descend(t->pool, slot, path);
    MK_ASSERT((*slot)->bit > d);
    b = trie_branch_new(trie_pool_of(t));
    b->node.bit = (uint16_t)d;
    b->child[bit_at(path, d)] = fresh;
    b->child[!bit_at(path, d)] = *slot;
    *slot = &b->node;
}

bool mk_trie_set(struct mk_trie *t, struct mk_bytes key, struct mk_bytes value)
{
    struct mk_id path = mk_hash(key);

    return mk_trie_put(t, &path, key, value);
}

bool mk_trie_put(struct mk_trie *t, const struct mk_id *path, struct mk_bytes key,
                 struct mk_bytes value)
{
    return mk_trie_store(t, path, key, (struct mk_trie_entry){.value = value});
}

bool mk_trie_store(struct mk_trie *t, const struct mk_id *path, struct mk_bytes key,
                   struct mk_trie_entry e)
{
    const struct mk_bytes value = e.value;
    const struct leaf *l;
    unsigned d;

    if (t->order != NULL)
        return mk_ordered_store(t, path, key, e);
    if (t->root == NULL) {
        t->root = trie_leaf_new(t, path, key, value, e.version);
        t->count = 1;
        t->bytes = key.n + value.n;
        t->hashed = false;
        return true;
    }
    l = trie_nearest(t, path);
    d = trie_first_difference(&l->path, path);
    if (d == DEPTH_MAX && mk_bytes_eq(leaf_value(l), value))
        return false;
    t->hashed = false;
    if (d == DEPTH_MAX) {
        t->bytes = t->bytes - l->n_value + value.n;
        trie_replace(t, path, e);
        return true;
    }
    trie_insert(t, path, d, trie_leaf_new(t, path, key, value, e.version));
    t->count++;
    t->bytes += key.n + value.n;
    return true;
}

/* The branch at bit d takes the place of what hangs below the last branch above d: all of that lies
 * on its left, and is never looked at again. */
bool mk_trie_append(struct mk_trie *t, struct mk_trie_edge *e, const struct mk_id *path,
                    struct mk_bytes key, struct mk_bytes value)
{
    struct mk_trie_node **slot = &t->root;
    struct branch *b;
    unsigned d;

    if (t->order != NULL)
        return mk_ordered_append(t, e, path, key, value);
    if (e->last == NULL) {
        MK_ASSERT(t->root == NULL);
        mk_trie_put(t, path, key, value);
        e->last = t->root;
        return true;
    }
    d = trie_first_difference(&as_leaf(e->last)->path, path);
    if (d == DEPTH_MAX || bit_at(path, d) == 0)
        return false;
    while (e->n > 0 && e->spine[e->n - 1]->bit > d)
        e->n--;
    if (e->n > 0)
        slot = &as_branch(e->spine[e->n - 1])->child[1];
    b = trie_branch_new(trie_pool_of(t));
    b->node.bit = (uint16_t)d;
    b->child[0] = *slot;
    b->child[1] = e->last = trie_leaf_new(t, path, key, value, 0);
    *slot = e->spine[e->n++] = &b->node;
    t->hashed = false;
    t->count++;
    t->bytes += key.n + value.n;
    return true;
}

void mk_trie_edge_version(struct mk_trie_edge *e, uint64_t version)
{
    as_leaf(e->last)->version = version;
}

bool mk_trie_remove(struct mk_trie *t, struct mk_bytes key)
{
    struct mk_trie_node **slot = &t->root, **parent = NULL, *rest;
    struct mk_id path;
    struct branch *b;
    const struct leaf *l;

    if (t->root == NULL)
        return false;
    if (t->order != NULL)
        return mk_ordered_remove(t, key);
    path = mk_hash(key);
    l = trie_nearest(t, &path);
    if (!mk_id_eq(&l->path, &path))
        return false;
    t->hashed = false;
    t->count--;
    t->bytes -= (size_t)l->n_key + l->n_value;
    while (!is_leaf(*slot)) {
        parent = slot;
        slot = trie_descend(t->pool, slot, &path);
    }
    if (parent == NULL) {
        mk_trie_unref(t->pool, t->root);
        t->root = NULL;
        return true;
    }
    b = as_branch(*parent); /* ours alone, so its other child just moves up */
    rest = b->child[!bit_at(&path, b->node.bit)];
    mk_trie_unref(t->pool, *slot);
    *parent = rest;
    trie_branch_free(t->pool, b);
    return true;
}

/* --- order ----------------------------------------------------------------------- */

static const struct leaf *trie_next(const struct mk_trie *t, struct mk_id *cursor)
{
    const struct mk_trie_node *n = t->root, *greater = NULL;
    const struct leaf *l;
    unsigned d;

    if (n == NULL)
        return NULL;
    d = trie_first_difference(&trie_nearest(t, cursor)->path, cursor);
    while (n->bit < d) {
        unsigned side = bit_at(cursor, n->bit);

        if (side == 0)
            greater = as_branch(n)->child[1];
        n = as_branch(n)->child[side];
    }
    /* All below n agree with the cursor up to d and differ from it there. */
    if (d < DEPTH_MAX && bit_at(cursor, d) == 0)
        greater = n;
    if (greater == NULL)
        return NULL;
    l = any_leaf(greater); /* leftmost */
    *cursor = l->path;
    return l;
}

bool mk_trie_next(const struct mk_trie *t, struct mk_id *cursor, struct mk_bytes *ret_key,
                  struct mk_bytes *ret_value)
{
    const struct leaf *l = t->order != NULL ? mk_ordered_next(t, cursor) : trie_next(t, cursor);

    if (l == NULL)
        return false;
    *ret_key = leaf_key(l);
    *ret_value = leaf_value(l);
    return true;
}

/* Nodes lie scattered, and a walk learns of each only from the one before: it would wait for one
 * cache miss after the other. Breadth first, the misses of a whole level overlap. */
void mk_trie_prefetch_below(const struct mk_trie_node *top)
{
    const struct mk_trie_node *queue[4 * PREFETCH_LEAVES];
    size_t n = 0;

    queue[n++] = top;
    for (size_t i = 0; i < n; i++) {
        if (is_leaf(queue[i])) {
            const struct leaf *l = as_leaf(queue[i]);
            size_t bytes = mk_min((size_t)l->n_key + l->n_value, PREFETCH_BYTES);

            for (size_t at = 0; at < bytes; at += CACHE_LINE)
                __builtin_prefetch(l->bytes + at);
            __builtin_prefetch(l->bytes + bytes);
            continue;
        }
        for (unsigned side = 0; side < 2 && n < MK_COUNT(queue); side++) {
            queue[n] = as_branch(queue[i])->child[side];
            __builtin_prefetch(queue[n]);
            __builtin_prefetch((const uint8_t *)queue[n++] + offsetof(struct leaf, n_value));
        }
    }
}

void mk_trie_walk_begin(struct mk_trie_walk *w, const struct mk_trie *t)
{
    w->n = 0;
    w->cold = 1;
    w->prefetch_bit = 0;
    w->ordered_root = t->order != NULL ? t->root : NULL;
    w->position = 0;
    for (size_t leaves = t->count; leaves > PREFETCH_LEAVES; leaves /= 2)
        w->prefetch_bit++;
    if (t->root != NULL)
        w->stack[w->n++] = t->root;
}

/* The leftmost node below n that parts at `bit` or later. */
static const struct mk_trie_node *trie_walk_down(struct mk_trie_walk *w,
                                                 const struct mk_trie_node *n, unsigned bit)
{
    while (n->bit < bit) {
        w->stack[w->n++] = as_branch(n)->child[1];
        n = as_branch(n)->child[0];
    }
    return n;
}

static const struct leaf *trie_walk_next(struct mk_trie_walk *w)
{
    const struct mk_trie_node *n;

    if (w->n == 0)
        return NULL;
    n = w->stack[--w->n];
    if (w->n < w->cold) {
        n = trie_walk_down(w, n, w->prefetch_bit);
        w->cold = w->n;
        mk_trie_prefetch_below(n);
    }
    return as_leaf(trie_walk_down(w, n, LEAF_BIT));
}

bool mk_trie_walk_next(struct mk_trie_walk *w, struct mk_bytes *ret_key, struct mk_bytes *ret_value)
{
    const struct leaf *l = w->ordered_root != NULL ? mk_ordered_walk_next(w) : trie_walk_next(w);

    if (l == NULL)
        return false;
    w->version = l->version;
    *ret_key = leaf_key(l);
    *ret_value = leaf_value(l);
    return true;
}

/* --- proofs ----------------------------------------------------------------------- */

struct siblings {
    struct mk_id v[DEPTH_MAX];
    size_t n;
};

static struct mk_id trie_child_hash(struct branch *b, unsigned side)
{
    if ((b->node.hashed >> side & 1) == 0) {
        b->hash->v[side] = mk_trie_hash_below(b->child[side], b->node.bit + 1u);
        b->node.hashed |= (uint16_t)(1u << side);
    }
    return b->hash->v[side];
}

/* Walks to the place of path; returns the leaf there, NULL for none. */
static struct leaf *trie_walk(struct mk_trie *t, const struct mk_id *path, struct siblings *s)
{
    struct mk_trie_node *n = t->root;
    unsigned d;

    if (n == NULL)
        return NULL;
    d = trie_first_difference(&trie_nearest(t, path)->path, path);
    while (!is_leaf(n)) {
        struct branch *b = as_branch(n);
        unsigned side;

        if (d < n->bit) { /* the key would diverge from a run, and be alone there */
            while (s->n < d)
                s->v[s->n++] = MK_ZERO_ID;
            s->v[s->n] = mk_trie_hash_below(n, (unsigned)s->n + 1);
            s->n++;
            return NULL;
        }
        while (s->n < n->bit)
            s->v[s->n++] = MK_ZERO_ID;
        side = bit_at(path, n->bit);
        s->v[s->n++] = trie_child_hash(b, !side);
        n = b->child[side];
    }
    return as_leaf(n);
}

void mk_trie_prove(struct mk_trie *t, struct mk_map_proof *ret, struct mk_bytes key,
                   struct mk_arena *arena)
{
    struct mk_id path = mk_hash(key);
    struct siblings s = {.n = 0};
    const struct leaf *l;

    if (t->order != NULL) {
        mk_ordered_prove(t, ret, key, arena);
        return;
    }
    l = trie_walk(t, &path, &s);
    *ret = (struct mk_map_proof){0};
    ret->siblings.v = s.n == 0 ? NULL : mk_arena_copy(arena, s.v, s.n * sizeof s.v[0]);
    ret->siblings.n = s.n;
    if (l != NULL && !mk_id_eq(&l->path, &path)) {
        ret->other.some = true;
        ret->other.v.key = l->path;
        ret->other.v.value = mk_hash(leaf_value(l));
    }
}

int mk_map_proof_check(const struct mk_id *root, struct mk_bytes key, const struct mk_bytes *value,
                       const struct mk_map_proof *proof, struct mk_fault *reterr)
{
    struct mk_id path = mk_hash(key), h = MK_ZERO_ID;

    if (proof->siblings.n > DEPTH_MAX)
        return mk_fault(reterr, MK_ESIGNATURE, "the proof has more than 256 levels");
    if (value != NULL && proof->other.some)
        return mk_fault(reterr, MK_ESIGNATURE, "the proof shows another leaf beside a present key");
    if (value != NULL) {
        struct mk_id hv = mk_hash(*value);

        h = trie_hash_tagged("leaf|", &path, &hv);
    } else if (proof->other.some) {
        unsigned d = trie_first_difference(&path, &proof->other.v.key);

        if (d == DEPTH_MAX || d < proof->siblings.n)
            return mk_fault(reterr, MK_ESIGNATURE,
                            "the proof shows a leaf that does not stand where the key would");
        h = trie_hash_tagged("leaf|", &proof->other.v.key, &proof->other.v.value);
    }
    for (size_t i = proof->siblings.n; i > 0; i--)
        h = trie_hash_up(&path, (unsigned)i - 1, &h, &proof->siblings.v[i - 1]);
    if (!mk_id_eq(&h, root))
        return mk_fault(reterr, MK_ESIGNATURE, "the proof does not add up to the certified root");
    return 0;
}
