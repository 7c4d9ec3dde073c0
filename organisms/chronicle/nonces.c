/* nonces.c - see nonces.h.
 *
 * A generation is a digital search tree over the hash of author and nonce. Authors choose those
 * keys, and a machine has no secret seed for a hash table; in this tree each further level costs an
 * attacker twice the work. */
#include "chronicle/nonces.h"

#include <string.h>

/* A key is part of the hash of author and nonce, then part of the hash of the author alone. */
#define NONCES_AUTHOR_AT 10u
#define NONCES_AUTHOR_BYTES (sizeof(struct mk_b16) - NONCES_AUTHOR_AT)

struct nonces_node {
    struct mk_b16 key;
    uint32_t children[2]; /* places in the tree; 0: none, since the first is the root */
};

static size_t nonces_count(const struct mk_buf *tree)
{
    return tree->n / sizeof(struct nonces_node);
}

static struct nonces_node *nonces_node(const struct mk_buf *tree, size_t place)
{
    return (struct nonces_node *)tree->p + place;
}

struct mk_id chronicle_nonce_hash(const struct mk_peer *author, uint64_t nonce)
{
    uint8_t both[sizeof author->b + sizeof nonce];

    memcpy(both, author->b, sizeof author->b);
    for (unsigned i = 0; i < sizeof nonce; i++)
        both[sizeof author->b + i] = (uint8_t)(nonce >> 8 * i);
    return mk_hash(MK_BYTES(both, sizeof both));
}

static struct mk_b16 nonces_key(const struct mk_peer *author, uint64_t nonce)
{
    struct mk_id alone = mk_hash(MK_ID_BYTES(author)), both = chronicle_nonce_hash(author, nonce);
    struct mk_b16 key;

    memcpy(key.b, both.b, NONCES_AUTHOR_AT);
    memcpy(key.b + NONCES_AUTHOR_AT, alone.b, NONCES_AUTHOR_BYTES);
    return key;
}

/** The place of that key. Without one, *ret_link is where it belongs, unless the tree is empty. */
static uint64_t nonces_search(const struct mk_buf *tree, uint32_t **ret_link, struct mk_b16 key)
{
    for (uint32_t at = 0, bit = 0; tree->n > 0 && (bit == 0 || at != 0); bit++) {
        struct nonces_node *node = nonces_node(tree, at);

        if (memcmp(node->key.b, key.b, sizeof key.b) == 0)
            return at;
        *ret_link = &node->children[key.b[bit / 8] >> bit % 8 & 1];
        at = **ret_link;
    }
    return CHRONICLE_NOWHERE;
}

static void nonces_insert(struct mk_buf *tree, struct mk_b16 key)
{
    uint32_t *link = NULL;

    if (nonces_search(tree, &link, key) == CHRONICLE_NOWHERE && link != NULL)
        *link = (uint32_t)nonces_count(tree);
    mk_buf_put(tree, &(struct nonces_node){key}, sizeof(struct nonces_node));
}

static unsigned nonces_generation(const struct chronicle_nonces *n, uint64_t index)
{
    return index / n->span % CHRONICLE_GENERATIONS;
}

static uint32_t nonces_class(const struct chronicle_nonces *n, struct mk_b16 key)
{
    const uint8_t *p = key.b + NONCES_AUTHOR_AT;

    return ((uint32_t)p[0] << 16 | (uint32_t)p[1] << 8 | p[2]) % n->span;
}

static void nonces_keep(struct chronicle_nonces *n, struct mk_b16 key, uint64_t index)
{
    nonces_insert(&n->kept, key);
    mk_buf_put(&n->kept_indexes, &index, sizeof index);
}

static void nonces_forget(struct chronicle_nonces *n, struct mk_buf *tree)
{
    struct mk_b16 own = nonces_key(&n->operator_.v, 0);

    if (n->forgotten.n == 0)
        memset(mk_buf_grow(&n->forgotten, n->span / 8), 0, n->span / 8);
    for (size_t i = 0; i < nonces_count(tree); i++) {
        struct mk_b16 key = nonces_node(tree, i)->key;

        if (n->operator_.some &&
            memcmp(key.b + NONCES_AUTHOR_AT, own.b + NONCES_AUTHOR_AT, NONCES_AUTHOR_BYTES) == 0)
            nonces_keep(n, key, chronicle_nonces_first(n) + i);
        else
            n->forgotten.p[nonces_class(n, key) / 8] |= (uint8_t)(1u << nonces_class(n, key) % 8);
    }
    mk_buf_clear(tree);
}

void chronicle_nonces_done(struct chronicle_nonces *n)
{
    for (unsigned i = 0; i < CHRONICLE_GENERATIONS; i++)
        mk_buf_done(&n->generations[i]);
    mk_buf_done(&n->kept);
    mk_buf_done(&n->kept_indexes);
    mk_buf_done(&n->forgotten);
    n->size = 0;
}

void chronicle_nonces_add(struct chronicle_nonces *n, const struct chronicle_entry *e)
{
    struct mk_buf *tree = &n->generations[nonces_generation(n, n->size)];

    if (nonces_count(tree) == n->span)
        nonces_forget(n, tree);
    nonces_insert(tree, nonces_key(&e->author, e->author_nonce));
    n->size++;
}

uint64_t chronicle_nonces_first(const struct chronicle_nonces *n)
{
    return mk_sub_sat(mk_sub_sat(n->size, 1) / n->span, CHRONICLE_GENERATIONS - 1) * n->span;
}

uint64_t chronicle_nonces_find(const struct chronicle_nonces *n, const struct chronicle_entry *e)
{
    struct mk_b16 key = nonces_key(&e->author, e->author_nonce);
    uint32_t *link;
    uint64_t place = nonces_search(&n->kept, &link, key);

    if (place != CHRONICLE_NOWHERE)
        return ((const uint64_t *)n->kept_indexes.p)[place];
    for (uint64_t first = chronicle_nonces_first(n); first < n->size; first += n->span) {
        place = nonces_search(&n->generations[nonces_generation(n, first)], &link, key);
        if (place != CHRONICLE_NOWHERE)
            return first + place;
    }
    return CHRONICLE_NOWHERE;
}

bool chronicle_nonces_may_lack(const struct chronicle_nonces *n, const struct mk_peer *author)
{
    uint32_t bit;

    if (n->forgotten.n == 0 || (n->operator_.some && mk_peer_eq(author, &n->operator_.v)))
        return false;
    bit = nonces_class(n, nonces_key(author, 0));
    return n->forgotten.p[bit / 8] >> bit % 8 & 1;
}

/* --- as bytes: the trees are rebuilt from the keys -------------------------------------------- */

void chronicle_nonces_put(struct mk_buf *out, const struct chronicle_nonces *n)
{
    mk_put_varint(out, n->size);
    mk_buf_put_u8(out, n->operator_.some);
    if (n->operator_.some)
        mk_buf_put(out, n->operator_.v.b, sizeof n->operator_.v.b);
    for (uint64_t i = chronicle_nonces_first(n); i < n->size; i++)
        mk_buf_put(out, nonces_node(&n->generations[nonces_generation(n, i)], i % n->span)->key.b,
                   sizeof(struct mk_b16));
    mk_put_varint(out, nonces_count(&n->kept));
    for (size_t i = 0; i < nonces_count(&n->kept); i++) {
        mk_buf_put(out, nonces_node(&n->kept, i)->key.b, sizeof(struct mk_b16));
        mk_put_varint(out, ((const uint64_t *)n->kept_indexes.p)[i]);
    }
    mk_buf_put(out, n->forgotten.p, n->forgotten.n);
}

void chronicle_read_exactly(struct mk_reader *in, void *ret, size_t n)
{
    struct mk_bytes bytes = mk_read_bytes(in, n);

    if (!in->failed)
        memcpy(ret, bytes.p, n);
}

void chronicle_nonces_read(struct chronicle_nonces *n, struct mk_reader *in)
{
    struct mk_b16 key = {{0}};
    uint8_t some;

    n->size = mk_read_varint(in);
    some = mk_read_u8(in);
    in->failed |= some > 1 || n->size > INT64_MAX;
    n->operator_ = (struct mk_opt_peer){some == 1};
    if (n->operator_.some)
        chronicle_read_exactly(in, n->operator_.v.b, sizeof n->operator_.v.b);
    for (uint64_t i = chronicle_nonces_first(n); i < n->size && !in->failed; i++) {
        chronicle_read_exactly(in, key.b, sizeof key.b);
        nonces_insert(&n->generations[nonces_generation(n, i)], key);
    }
    for (uint64_t left = mk_read_varint(in); left > 0 && !in->failed; left--) {
        chronicle_read_exactly(in, key.b, sizeof key.b);
        nonces_keep(n, key, mk_read_varint(in));
    }
    if (chronicle_nonces_first(n) > 0 && !in->failed)
        chronicle_read_exactly(in, mk_buf_grow(&n->forgotten, n->span / 8), n->span / 8);
    if (in->failed)
        chronicle_nonces_done(n);
}
