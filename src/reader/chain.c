/* chain.c - a follower's own arithmetic over what a member sends.
 *
 * Each commit is hashed onto the one before as it comes, which costs little; the map is
 * moved only when a certified head is there to hold its root against, on a fork, so that
 * a member whose changes do not add up has changed nothing. What lies before the base
 * needs no trust: a wrong commit hash there cannot lead to the certified one. */
#include "reader/chain.h"

#include "base/assert.h"
#include "crypto/hashes.h"

#define KEYS_AT_ONCE 64u

void mk_chain_init(struct mk_chain *c, enum mk_surface_kind kind, const struct mk_id *schema)
{
    *c = (struct mk_chain){.is_map = mk_surface_keyed(kind),
                           .schema = *schema,
                           .marker_digest = mk_schema_digest(&mk_retirement_marker_type)};
}

void mk_chain_order(struct mk_chain *c, const struct mk_type *order)
{
    MK_ASSERT(!c->have && !c->based && c->map.order == NULL);
    mk_trie_init(&c->map, order);
}

static void chain_drop_first(struct mk_chain *c)
{
    struct mk_chain_commit *p = &c->v[c->first];

    c->bytes -= p->n_payload;
    mk_free(p->payload);
    p->payload = NULL;
    c->first++;
    c->n--;
}

static void chain_drop_base(struct mk_chain *c)
{
    mk_trie_done(&c->base);
    mk_partial_reset(c->partial);
    mk_free(c->edge);
    c->edge = NULL;
}

void mk_chain_forget(struct mk_chain *c)
{
    while (c->n > c->n_verified) {
        struct mk_chain_commit *p = &c->v[c->first + --c->n];

        c->bytes -= p->n_payload;
        mk_free(p->payload);
    }
    chain_drop_base(c);
    c->based = c->fresh = false;
}

void mk_chain_done(struct mk_chain *c)
{
    while (c->n > 0)
        chain_drop_first(c);
    mk_free(c->v);
    chain_drop_base(c);
    mk_trie_done(&c->map);
    mk_copies_leave(c->copies);
    mk_partial_free(c->partial);
    *c = (struct mk_chain){.have = false};
}

void mk_chain_continue(struct mk_chain *c)
{
    MK_ASSERT(c->have);
    mk_chain_forget(c);
    c->based = true;
    c->base_index = c->index;
    c->base_commit = c->commit;
}

void mk_chain_begin(struct mk_chain *c, uint64_t index, const struct mk_id *commit)
{
    mk_chain_forget(c);
    mk_trie_init(&c->base, c->map.order);
    c->based = c->fresh = true;
    c->base_index = index;
    c->base_commit = *commit;
    c->unordered = false;
    c->received = 0;
}

/* Members send items in the order of their paths; an item out of order costs a walk. */
static int chain_add_item(struct mk_chain *c, const struct mk_id *path,
                          const struct mk_snap_item *item, struct mk_fault *reterr)
{
    struct mk_bytes key = item->key, value = item->value;
    size_t count = c->base.count;

    if (key.n > MK_KEY_MAX || value.n > MK_VALUE_MAX)
        return mk_fault(reterr, MK_ELIMIT, "the snapshot has a key or value over its limit");
    c->received += key.n + value.n;
    if (c->received > MK_CHAIN_SNAPSHOT_MAX)
        return mk_fault(reterr, MK_ELIMIT, "the snapshot has more than %u bytes",
                        MK_CHAIN_SNAPSHOT_MAX);
    if (c->partial != NULL)
        return mk_partial_scan(c->partial, &c->base, path, item, reterr);
    if (c->edge == NULL)
        c->edge = mk_alloc(sizeof *c->edge);
    c->unordered = c->unordered || !mk_trie_append(&c->base, c->edge, path, key, value);
    if (c->unordered)
        mk_trie_put(&c->base, path, key, value);
    if (c->base.count == count)
        return mk_fault(reterr, MK_ESIGNATURE, "the snapshot has a key twice%s",
                        c->base.order != NULL ? ", or a malformed one" : "");
    return 0;
}

/* Hashes the first key, and with it those that follow and have its length. Returns how many. */
static size_t chain_hash_keys(struct mk_id paths[KEYS_AT_ONCE], const struct mk_snap_item *v,
                              size_t n)
{
    const uint8_t *keys[KEYS_AT_ONCE] = {0};
    size_t len = v[0].key.n, same = 0;

    if (len > MK_HASH_EACH_MAX || !mk_hash_each_alone(len)) {
        paths[0] = mk_hash(v[0].key);
        return 1;
    }
    for (; same < mk_min(n, KEYS_AT_ONCE) && v[same].key.n == len; same++)
        keys[same] = v[same].key.p;
    mk_hash_each(paths, keys, same, len);
    return same;
}

int mk_chain_items(struct mk_chain *c, const struct mk_snap_item *v, size_t n,
                   struct mk_fault *reterr)
{
    struct mk_id paths[KEYS_AT_ONCE];
    int rv = 0;

    MK_ASSERT(c->based && c->fresh && c->is_map);
    for (size_t i = 0; i < n && rv == 0;) {
        size_t hashed = chain_hash_keys(paths, v + i, n - i);

        for (size_t k = 0; k < hashed && rv == 0; k++)
            rv = chain_add_item(c, &paths[k], &v[i++], reterr);
    }
    return rv;
}

static void chain_make_room(struct mk_chain *c)
{
    size_t cap = c->cap < 16 ? 16 : c->cap * 2;

    if (c->n == 0)
        c->first = 0; /* that place is still in the processor's cache */
    if (c->first + c->n < c->cap)
        return;
    if (c->first > 0 && c->first >= c->cap / 2) {
        for (size_t i = 0; i < c->n; i++)
            c->v[i] = c->v[c->first + i];
        c->first = 0;
        return;
    }
    c->v = mk_realloc(c->v, cap * sizeof *c->v);
    c->cap = cap;
}

uint64_t mk_chain_last(const struct mk_chain *c)
{
    return c->base_index + (c->n - c->n_verified);
}

static const struct mk_id *chain_last_hash(const struct mk_chain *c)
{
    return c->n > c->n_verified ? &c->v[c->first + c->n - 1].hash : &c->base_commit;
}

/* Fills in the rest of p. */
static int chain_add(struct mk_chain *c, struct mk_chain_commit p, struct mk_bytes payload,
                     const struct mk_id *payload_hash, struct mk_fault *reterr)
{
    MK_ASSERT(c->based);
    if (p.omitted)
        payload = MK_ID_BYTES(payload_hash);
    if (c->bytes + payload.n > MK_CHAIN_PENDING_MAX || (p.erased && c->n >= MK_RETAIN_COMMITS_MAX))
        return mk_fault(reterr, MK_ELIMIT, "more than %u bytes of commits and no certificate",
                        MK_CHAIN_PENDING_MAX);
    p.index = mk_chain_last(c) + 1;
    p.before = *chain_last_hash(c);
    p.hash =
        mk_commit_hash(&p.before, p.index, p.marker ? &c->marker_digest : &c->schema, payload_hash);
    p.payload = mk_memdup(payload.p, payload.n);
    p.n_payload = (uint32_t)payload.n;
    chain_make_room(c);
    c->v[c->first + c->n++] = p;
    c->bytes += payload.n;
    return 0;
}

int mk_chain_push(struct mk_chain *c, struct mk_bytes payload, bool marker, struct mk_fault *reterr)
{
    const struct mk_id payload_hash = mk_hash(payload);
    const bool omitted = c->omits && !marker && c->bytes + payload.n > MK_CHAIN_KEPT_MAX;

    if (payload.n > MK_PAYLOAD_MAX)
        return mk_fault(reterr, MK_ELIMIT, "commit %llu is over the limit",
                        (unsigned long long)mk_chain_last(c) + 1);
    return chain_add(c, (struct mk_chain_commit){.marker = marker, .omitted = omitted}, payload,
                     &payload_hash, reterr);
}

int mk_chain_push_erased(struct mk_chain *c, const struct mk_id *payload_hash,
                         struct mk_fault *reterr)
{
    return chain_add(c, (struct mk_chain_commit){.omitted = true, .erased = true},
                     MK_BYTES(NULL, 0), payload_hash, reterr);
}

void mk_chain_erase(struct mk_chain *c, size_t i)
{
    struct mk_chain_commit *p = &c->v[c->first + i];

    MK_ASSERT(i < c->n);
    if (!p->omitted) {
        const struct mk_id payload_hash = mk_hash(MK_BYTES(p->payload, p->n_payload));

        c->bytes = c->bytes - p->n_payload + sizeof payload_hash;
        mk_free(p->payload);
        p->payload = mk_memdup(&payload_hash, sizeof payload_hash);
        p->n_payload = sizeof payload_hash;
    }
    p->omitted = p->erased = true;
}

bool mk_chain_pass(struct mk_chain *c, const struct mk_chain *from)
{
    MK_ASSERT(c->based);
    for (size_t i = 0; i < from->n_verified; i++) {
        struct mk_chain_commit one = from->v[from->first + i];

        if (!mk_id_eq(&one.before, chain_last_hash(c)))
            return false;
        one.payload = mk_memdup(one.payload, one.n_payload);
        chain_make_room(c);
        c->v[c->first + c->n++] = one;
        c->bytes += one.n_payload;
    }
    return mk_id_eq(&from->commit, chain_last_hash(c));
}

/* --- against a certified head ---------------------------------------------------------- */

static int chain_apply_one(const struct mk_chain *c, struct mk_trie *map,
                           const struct mk_chain_commit *p, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_map_op op;
    bool changed = true;
    int rv;

    if (p->marker)
        return 0; /* the state root stays */
    rv = mk_decode(&op, &mk_map_op_type, MK_BYTES(p->payload, p->n_payload), &arena, NULL);
    if (rv == 0 && c->partial != NULL)
        mk_partial_apply(c->partial, map, &op);
    else if (rv == 0)
        rv = mk_map_apply(map, &op, &changed);
    mk_arena_done(&arena);
    if (rv != 0 || !changed)
        return mk_fault(reterr, MK_ESIGNATURE, "change %llu is malformed",
                        (unsigned long long)p->index);
    return 0;
}

static int chain_compute_map(struct mk_chain *c, size_t n, const struct mk_head *head,
                             struct mk_trie *ret, struct mk_fault *reterr)
{
    struct mk_trie map;
    struct mk_id root;
    int rv = 0;

    mk_trie_fork(&map, c->fresh ? &c->base : &c->map);
    for (size_t i = 0; i < n && rv == 0; i++)
        rv = chain_apply_one(c, &map, &c->v[c->first + c->n_verified + i], reterr);
    if (rv == 0 && c->partial == NULL) {
        root = mk_trie_root(&map);
        if (!mk_id_eq(&root, &head->state))
            rv = mk_fault(reterr, MK_ESIGNATURE,
                          "%s does not add up to the certified root of index %llu",
                          !c->fresh ? "the changes that it served"
                          : n > 0   ? "its snapshot with the changes after it"
                                    : "its snapshot",
                          (unsigned long long)head->index);
    }
    if (rv != 0) {
        mk_trie_done(&map);
        return rv;
    }
    *ret = map;
    return 0;
}

/* The anchor must be the base, or the marker after it, which leaves the map as it is. */
static int chain_check_anchor(const struct mk_chain *c, size_t n, const struct mk_head *head,
                              struct mk_fault *reterr)
{
    const struct mk_chain_commit *next = n > 0 ? &c->v[c->first + c->n_verified] : NULL;
    const struct mk_id *anchor = &c->partial->anchor.commit;

    if (!c->partial->anchored)
        return MK_ENOTFOUND;
    if (!mk_id_eq(anchor, &c->base_commit) &&
        !(next != NULL && next->marker && mk_id_eq(anchor, &next->hash)))
        return mk_fault(reterr, MK_ESIGNATURE, "its commits do not begin where its entries end");
    return mk_partial_check(c->partial, head, reterr);
}

/* The map after n more commits, whose hashes lead to the head. */
static int chain_certify_map(struct mk_chain *c, size_t n, const struct mk_head *head,
                             struct mk_trie *ret, struct mk_fault *reterr)
{
    struct mk_copy_point from;
    int rv;

    if (c->partial != NULL) {
        rv = c->fresh ? chain_check_anchor(c, n, head, reterr) : 0;
        return rv == 0 ? chain_compute_map(c, n, head, ret, reterr) : rv;
    }
    from = (struct mk_copy_point){c->commit, mk_trie_root(&c->map)};
    if (!c->fresh && mk_copies_find(c->copies, ret, &from, head))
        return 0;
    rv = chain_compute_map(c, n, head, ret, reterr);
    if (rv == 0)
        mk_copies_add(c->copies, ret, c->fresh ? NULL : &from, head);
    if (rv == 0 && !c->fresh && n == 0) /* a renewed head: the map is idle */
        mk_copies_trim(c->copies, head->index);
    return rv;
}

static bool chain_reaches(const struct mk_chain *c, const struct mk_head *head)
{
    return c->based && head->index >= c->base_index && head->index <= mk_chain_last(c);
}

bool mk_chain_contradicts(const struct mk_chain *c, const struct mk_head *head)
{
    const size_t n = (size_t)(head->index - c->base_index);

    return chain_reaches(c, head) &&
           !mk_id_eq(n == 0 ? &c->base_commit : &c->v[c->first + c->n_verified + n - 1].hash,
                     &head->commit);
}

int mk_chain_certify(struct mk_chain *c, const struct mk_head *head, bool *ret_fresh,
                     struct mk_fault *reterr)
{
    struct mk_trie map = {0};
    size_t n;
    int rv;

    if (!chain_reaches(c, head))
        return MK_ENOTFOUND;
    n = (size_t)(head->index - c->base_index);
    if (mk_chain_contradicts(c, head))
        return mk_fault(reterr, MK_ESIGNATURE,
                        "what it served does not add up to the certified commit of index %llu",
                        (unsigned long long)head->index);
    if (c->is_map) {
        rv = chain_certify_map(c, n, head, &map, reterr);
        if (rv != 0)
            return rv;
        mk_trie_done(&c->map);
        c->map = map;
    }
    *ret_fresh = c->fresh;
    chain_drop_base(c);
    c->fresh = false;
    c->have = true;
    c->index = c->base_index = head->index;
    c->commit = c->base_commit = head->commit;
    c->n_verified += n;
    return 0;
}

bool mk_chain_take(struct mk_chain *c, struct mk_chain_commit *ret)
{
    if (c->n_verified == 0)
        return false;
    *ret = c->v[c->first];
    c->v[c->first].payload = NULL;
    c->n_verified--;
    chain_drop_first(c);
    return true;
}
