/* log.c - a segment in memory.
 *
 * Entries are found by (author, nonce) in a digital search tree over the hash of the two. Authors
 * choose those keys, and a machine has no secret seed for a hash table; in this tree each further
 * level costs an attacker twice the work. */
#include "chronicle/log.h"

#include <string.h>

struct log_slot {
    struct mk_id digest;  /* after this entry */
    struct mk_b16 key;    /* of its author and nonce */
    uint32_t children[2]; /* indexes; 0: none, since the first entry is the root */
    uint32_t end;         /* of its bytes in `bundles` */
};

static struct log_slot *log_slot(const struct chronicle_log *l, uint64_t index)
{
    return (struct log_slot *)l->slots.p + index;
}

static struct mk_b16 log_key(const struct chronicle_entry *e)
{
    struct mk_hasher h;
    struct mk_b16 key;
    struct mk_id hash;

    mk_hasher_init(&h);
    mk_hasher_put(&h, e->author.b, sizeof e->author.b);
    mk_hasher_put_u64le(&h, e->author_nonce);
    hash = mk_hasher_end(&h);
    memcpy(key.b, hash.b, sizeof key.b);
    return key;
}

/** The index with that key. Without one, *ret_link is where it belongs, unless the log is empty. */
static uint64_t log_search(const struct chronicle_log *l, uint32_t **ret_link, struct mk_b16 key)
{
    for (uint32_t at = 0, bit = 0; l->tree.size > 0 && (bit == 0 || at != 0); bit++) {
        struct log_slot *slot = log_slot(l, at);

        if (memcmp(slot->key.b, key.b, sizeof key.b) == 0)
            return at;
        *ret_link = &slot->children[key.b[bit / 8] >> bit % 8 & 1];
        at = **ret_link;
    }
    return CHRONICLE_NOWHERE;
}

uint64_t chronicle_log_find(const struct chronicle_log *l, const struct chronicle_entry *e)
{
    uint32_t *link;

    return log_search(l, &link, log_key(e));
}

struct chronicle_log chronicle_log_new(const struct mk_id *module,
                                       const struct coa_opt_continuation *continues)
{
    struct chronicle_log l = {.module = *module};

    if (continues->some)
        l.before = continues->v;
    return l;
}

void chronicle_log_done(struct chronicle_log *l)
{
    tlog_tree_done(&l->tree);
    mk_buf_done(&l->bundles);
    mk_buf_done(&l->slots);
}

static const struct mk_id *log_digest(const struct chronicle_log *l, uint64_t size)
{
    return size > 0 ? &log_slot(l, size - 1)->digest : &l->before.digest;
}

int chronicle_log_append(struct chronicle_log *l, struct mk_bytes entry)
{
    struct chronicle_entry e;
    struct log_slot slot;
    uint32_t *link = NULL;
    struct mk_hasher h;

    if (mk_decode(&e, &chronicle_entry_type, entry, NULL, NULL) != 0)
        return MK_EMALFORMED;
    mk_hasher_init(&h);
    mk_hasher_put(&h, log_digest(l, l->tree.size), sizeof(struct mk_id));
    mk_hasher_put(&h, entry.p, entry.n);
    tlog_bundle_put(&l->bundles, entry);
    slot = (struct log_slot){mk_hasher_end(&h), log_key(&e), .end = (uint32_t)l->bundles.n};
    if (log_search(l, &link, slot.key) == CHRONICLE_NOWHERE && link != NULL)
        *link = (uint32_t)l->tree.size;
    mk_buf_put(&l->slots, &slot, sizeof slot);
    tlog_tree_append(&l->tree, tlog_leaf_hash(entry));
    return 0;
}

int chronicle_log_append_all(struct chronicle_log *l, struct mk_bytes bundles)
{
    struct mk_reader r = {bundles.p, bundles.n, false};
    int rv = 0;

    while (r.n > 0 && rv == 0)
        rv = chronicle_log_append(l, tlog_bundle_next(&r));
    return rv;
}

static struct mk_bytes log_range(const struct chronicle_log *l, uint64_t first, uint64_t n)
{
    size_t start = first > 0 ? log_slot(l, first - 1)->end : 0;

    return MK_BYTES(l->bundles.p + start, log_slot(l, first + n - 1)->end - start);
}

struct mk_bytes chronicle_log_bytes(const struct chronicle_log *l, uint64_t index)
{
    struct mk_bytes framed = log_range(l, index, 1);

    return tlog_bundle_next(&(struct mk_reader){framed.p, framed.n, false});
}

struct chronicle_entry chronicle_log_entry(const struct chronicle_log *l, uint64_t index)
{
    struct chronicle_entry e = {0};

    mk_decode(&e, &chronicle_entry_type, chronicle_log_bytes(l, index), NULL, NULL);
    return e;
}

uint64_t chronicle_log_seq(const struct chronicle_log *l, uint64_t index)
{
    return l->before.size + index + 1;
}

struct mk_id chronicle_log_previous(const struct chronicle_log *l, uint64_t index)
{
    return index > 0 ? mk_hash(chronicle_log_bytes(l, index - 1)) : MK_ZERO_ID;
}

struct coa_continuation chronicle_log_state(const struct chronicle_log *l, uint64_t size)
{
    return (struct coa_continuation){l->module, l->before.size + size,
                                     tlog_tree_root(&l->tree, size), *log_digest(l, size)};
}

bool chronicle_log_has_state(const struct chronicle_log *l, const struct coa_continuation *state)
{
    uint64_t size = state->size - l->before.size;

    return chronicle_log_has_root(l, size, &state->root) &&
           mk_id_eq(log_digest(l, size), &state->digest);
}

bool chronicle_log_has_root(const struct chronicle_log *l, uint64_t size, const struct mk_b32 *root)
{
    struct mk_b32 own;

    if (size > l->tree.size)
        return false;
    own = tlog_tree_root(&l->tree, size);
    return tlog_hash_eq(&own, root);
}

struct mk_bytes chronicle_log_tile(const struct chronicle_log *l, struct tlog_tile tile)
{
    return tile.level == TLOG_ENTRIES ? log_range(l, tile.index * TLOG_WIDTH, tile.width)
                                      : tlog_tree_tile(&l->tree, tile);
}
