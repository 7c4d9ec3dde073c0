/* order.c - a treap: a search tree by key and a heap by random priority, so that it is balanced
 * whatever the order of the insertions. The priorities are a fixed sequence; the shape of the tree
 * is not observable. Depth is a few times log2 n, so recursion is bounded by that. */
#include "collections/order.h"

#include "base/assert.h"
#include <mosaik/error.h>

#include <string.h>

struct mk_order_node {
    struct mk_order_node *left, *right;
    size_t count; /* of this subtree */
    uint64_t note;
    uint32_t dice;
    uint32_t n;
    uint8_t key[];
};

static size_t order_count_of(const struct mk_order_node *t)
{
    return t != NULL ? t->count : 0;
}

static struct mk_bytes order_key_of(const struct mk_order_node *t)
{
    return MK_BYTES(t->key, t->n);
}

static struct mk_order_node *order_recount(struct mk_order_node *t)
{
    t->count = 1 + order_count_of(t->left) + order_count_of(t->right);
    return t;
}

/* Keys below `key` to *below, the others to *rest. */
static void order_split(struct mk_order_node *t, struct mk_bytes key, struct mk_order_node **below,
                        struct mk_order_node **rest)
{
    if (t == NULL) {
        *below = *rest = NULL;
    } else if (mk_bytes_cmp(order_key_of(t), key) < 0) {
        order_split(t->right, key, &t->right, rest);
        *below = order_recount(t);
    } else {
        order_split(t->left, key, below, &t->left);
        *rest = order_recount(t);
    }
}

/* Every key of a is smaller than every key of b. */
static struct mk_order_node *order_merge(struct mk_order_node *a, struct mk_order_node *b)
{
    if (a == NULL)
        return b;
    if (b == NULL)
        return a;
    if (a->dice > b->dice) {
        a->right = order_merge(a->right, b);
        return order_recount(a);
    }
    b->left = order_merge(a, b->left);
    return order_recount(b);
}

static uint32_t order_roll(struct mk_order *o)
{
    uint64_t x = o->dice != 0 ? o->dice : 0x9e3779b97f4a7c15u;

    x ^= x << 13;
    x ^= x >> 7;
    x ^= x << 17;
    o->dice = x;
    return (uint32_t)(x >> 32);
}

static struct mk_order_node *order_find(const struct mk_order *o, struct mk_bytes key)
{
    struct mk_order_node *t = o->root;

    while (t != NULL) {
        int c = mk_bytes_cmp(key, order_key_of(t));

        if (c == 0)
            return t;
        t = c < 0 ? t->left : t->right;
    }
    return NULL;
}

static void order_free_all(struct mk_order_node *t)
{
    if (t == NULL)
        return;
    order_free_all(t->left);
    order_free_all(t->right);
    mk_free(t);
}

void mk_order_done(struct mk_order *o)
{
    order_free_all(o->root);
    *o = (struct mk_order){.root = NULL};
}

size_t mk_order_count(const struct mk_order *o)
{
    return order_count_of(o->root);
}

void mk_order_put(struct mk_order *o, struct mk_bytes key, uint64_t note)
{
    struct mk_order_node *t = order_find(o, key), *below, *rest;

    if (t != NULL) {
        t->note = note;
        return;
    }
    t = mk_alloc(sizeof *t + key.n);
    t->count = 1;
    t->note = note;
    t->dice = order_roll(o);
    t->n = (uint32_t)key.n;
    if (key.n > 0)
        memcpy(t->key, key.p, key.n);
    order_split(o->root, key, &below, &rest);
    o->root = order_merge(order_merge(below, t), rest);
}

/* t without the node of `key`, which is there. */
static struct mk_order_node *order_without(struct mk_order_node *t, struct mk_bytes key)
{
    int c = mk_bytes_cmp(key, order_key_of(t));

    if (c == 0) {
        struct mk_order_node *rest = order_merge(t->left, t->right);

        mk_free(t);
        return rest;
    }
    if (c < 0)
        t->left = order_without(t->left, key);
    else
        t->right = order_without(t->right, key);
    return order_recount(t);
}

bool mk_order_remove(struct mk_order *o, struct mk_bytes key)
{
    if (order_find(o, key) == NULL)
        return false;
    o->root = order_without(o->root, key);
    return true;
}

int mk_order_find(const struct mk_order *o, struct mk_bytes key, uint64_t *ret_note)
{
    const struct mk_order_node *t = order_find(o, key);

    if (t == NULL)
        return MK_ENOTFOUND;
    *ret_note = t->note;
    return 0;
}

struct mk_bytes mk_order_at(const struct mk_order *o, size_t i)
{
    const struct mk_order_node *t = o->root;

    MK_ASSERT(i < order_count_of(t));
    while (i != order_count_of(t->left)) {
        if (i < order_count_of(t->left)) {
            t = t->left;
        } else {
            i -= order_count_of(t->left) + 1;
            t = t->right;
        }
    }
    return order_key_of(t);
}

size_t mk_order_rank(const struct mk_order *o, struct mk_bytes key)
{
    const struct mk_order_node *t = o->root;
    size_t n = 0;

    while (t != NULL) {
        if (mk_bytes_cmp(order_key_of(t), key) < 0) {
            n += order_count_of(t->left) + 1;
            t = t->right;
        } else {
            t = t->left;
        }
    }
    return n;
}
