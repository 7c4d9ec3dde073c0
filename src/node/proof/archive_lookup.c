/* archive_lookup.c - the entries of a partial map (internal/archive.h).
 *
 * The first look-up gives a certified head, and the follower delivers every change after it. A
 * look-up is never older than a head that the reader knows, so no change lies between its answer
 * and the follower. An entry therefore holds at its own version, and at any later head. */
#include "node/proof/archive_int.h"

#include <mosaik/rollback.h>

#include <string.h>

#define LOOKUP_TIMEOUT_MS 60000u
/* A rollback shows only when a look-up expires, so the first one expires soon. */
#define LOOKUP_PROBE_MS 1000u
#define LOOKUP_PROBE_DOUBLINGS 5u
#define LOOKUP_OPEN_MAX 128u /* members allow 256 */
#define LOOKUP_HEADER 9u     /* bytes before the value in `known` */
#define LOOKUP_OVERHEAD 160u /* bytes of memory for an entry, beside its key and value */
#define LOOKUP_IDLE_BYTES (4u << 20)
#define LOOKUP_BUSY_BYTES (512u << 20)
#define LOOKUP_IDLE_NS (10 * MK_S)
#define LOOKUP_ROUNDS_FREE 4u     /* one task takes fewer */
#define LOOKUP_ENTRY_BYTES 1024u  /* assumed until an entry has been found */
#define LOOKUP_BYTES_PER_MS 1250u /* what 10 Mbit/s would carry in that time */
#define LOOKUP_TRIP_MAX_MS 300u   /* a longer wait means a slow line, where a copy is no help */
#define LOOKUP_TINY_MAP (16u << 10)
#define LOOKUP_SMALL_MAP (512u << 10)
#define LOOKUP_ANSWER_BYTES 800u /* a typical proof with its certificate */
#define LOOKUP_DEPTH_MAX 32u

struct archive_get {
    struct mk_list node;
    struct mk_get get;
    struct mk_archive *archive; /* NULL: it no longer waits */
    uint64_t deadline_ns;
    size_t n;
    uint8_t key[];
};

static uint64_t lookup_version_of(struct mk_bytes entry)
{
    return mk_read_u64le(&(struct mk_reader){entry.p, entry.n});
}

static void lookup_keep(struct mk_archive_lookups *l, struct mk_bytes key, uint64_t version,
                        struct mk_opt_blob value)
{
    struct mk_buf entry = {0};

    mk_buf_put_u64le(&entry, version);
    mk_buf_put_u8(&entry, value.some);
    if (value.some)
        mk_buf_put(&entry, value.v.p, value.v.n);
    mk_trie_set(&l->known, key, mk_buf_bytes(&entry));
    l->bytes += key.n + entry.n + LOOKUP_OVERHEAD;
    mk_buf_done(&entry);
}

static void lookup_forget_all(struct mk_archive *a)
{
    mk_trie_done(&a->lookups.known);
    for (unsigned i = 0; i < MK_ARCHIVE_STATES_MAX; i++)
        mk_trie_done(&a->states[i].proofs);
    a->lookups.bytes = 0;
}

/* Former members could sign a true commit with a false root, and no later head would show it. */
void mk_archive_lookups_trim(struct mk_archive *a, const struct mk_head *next)
{
    const bool idle = mk_now(a->bond->network->env) - a->lookups.asked_ns > LOOKUP_IDLE_NS;

    if (a->lookups.bytes > (idle ? LOOKUP_IDLE_BYTES : LOOKUP_BUSY_BYTES) ||
        (a->newest != NULL && a->newest->head.epoch != next->epoch))
        lookup_forget_all(a);
}

/* --- changes ---------------------------------------------------------------------------------- */

static void lookup_change(struct mk_archive_lookups *l, uint64_t index, struct mk_bytes key,
                          struct mk_opt_blob value)
{
    struct mk_bytes entry;

    if (mk_trie_get(&l->known, key, &entry) == 0 ? lookup_version_of(entry) < index
                                                 : l->bytes <= LOOKUP_IDLE_BYTES)
        lookup_keep(l, key, index, value);
}

static void lookup_apply(struct mk_archive_lookups *l, uint64_t index, const struct mk_map_op *op)
{
    switch ((enum mk_map_op_tag)op->tag) {
    case mk_map_op_Insert:
        lookup_change(l, index, op->u.insert.key, (struct mk_opt_blob){true, op->u.insert.value});
        return;
    case mk_map_op_Remove:
        lookup_change(l, index, op->u.remove.key, (struct mk_opt_blob){0});
        return;
    case mk_map_op_CompareSet:
        lookup_change(l, index, op->u.compare_set.key,
                      (struct mk_opt_blob){true, op->u.compare_set.value});
        return;
    case mk_map_op_Many:
        for (size_t i = 0; i < op->u.many.changes.n; i++) {
            const struct mk_map_change *c = &op->u.many.changes.v[i];

            lookup_change(l, index, c->key, (struct mk_opt_blob){c->value.some, c->value.v});
        }
        return;
    case mk_map_op_Clear:
        mk_trie_done(&l->known);
        return;
    }
}

void mk_archive_lookups_apply(struct mk_archive *a, uint64_t index, struct mk_bytes op)
{
    struct mk_arena arena = {0};
    struct mk_map_op decoded;

    if (mk_decode(&decoded, &mk_map_op_type, op, &arena, NULL) == 0)
        lookup_apply(&a->lookups, index, &decoded);
    else
        mk_trie_done(&a->lookups.known);
    mk_arena_done(&arena);
}

/* --- answers ---------------------------------------------------------------------------------- */

/* A map is copied once the look-ups have cost as much as that would, in bytes or in time. A path
 * has about log2(entries) steps. */
static bool lookup_copy_is_cheaper(const struct mk_archive_lookups *l)
{
    const uint64_t depth = mk_min((l->depths + l->answers / 2) / l->answers, LOOKUP_DEPTH_MAX);
    const uint64_t entry_bytes = l->values > 0 ? l->value_bytes / l->values : LOOKUP_ENTRY_BYTES;
    const uint64_t spent = l->answers * LOOKUP_ANSWER_BYTES + l->waited_ms * LOOKUP_BYTES_PER_MS;

    if (l->rounds <= LOOKUP_ROUNDS_FREE)
        return l->rounds > 1 && entry_bytes << depth <= LOOKUP_TINY_MAP;
    return entry_bytes << depth <= mk_max(LOOKUP_SMALL_MAP, spent);
}

static void lookup_follow_changes(struct mk_archive *a, const struct mk_certificate *c)
{
    const struct mk_follow_options o = {.from = mk_from_After,
                                        .after = {c->head.index, c->head.commit}};
    const int rv = mk_bond_follow(a->bond, &a->follow, a->spec, o, &mk_archive_follow_cbs, a);

    mk_archive_set_newest(a, c);
    if (rv != 0)
        mk_archive_fail(a, rv, NULL);
}

static void lookup_found(struct mk_archive *a, const struct mk_page_entry *entry,
                         const struct mk_certificate *c)
{
    struct mk_archive_lookups *l = &a->lookups;
    struct mk_buf proof = {0};

    if (a->newest == NULL)
        lookup_follow_changes(a, c);
    if (c->head.index < a->newest->head.index) /* a change in between would go unnoticed */
        return;
    lookup_keep(l, entry->key, c->head.index, entry->value);
    mk_encode(&proof, &mk_page_entry_type, entry);
    mk_trie_set(&mk_archive_state_of(a, c)->proofs, entry->key, mk_buf_bytes(&proof));
    l->bytes += proof.n + LOOKUP_OVERHEAD;
    mk_buf_done(&proof);
    l->answers++;
    if (l->asked.count == 0 && l->rounds > 0)
        l->waited_ms +=
            mk_min((mk_now(a->bond->network->env) - l->asked_ns) / MK_MS, LOOKUP_TRIP_MAX_MS);
    l->depths += entry->proof.siblings.n;
    l->values += entry->value.some;
    l->value_bytes += entry->value.some ? entry->key.n + entry->value.v.n : 0;
    if (lookup_copy_is_cheaper(l))
        mk_archive_extend(a, 1);
}

/* A whole copy says why a surface cannot be read, and stays readable once it is retired. An error
 * that comes before the deadline means that no member will answer. */
static void lookup_failed(struct mk_archive *a, const struct archive_get *g, int status,
                          const struct mk_fault *fault)
{
    if (status == MK_ECANCELED)
        return;
    if (mk_now(a->bond->network->env) < g->deadline_ns || (fault != NULL && mk_is_rollback(fault)))
        mk_archive_extend(a, 1);
    else if (a->newest == NULL && g->n == 0)
        mk_archive_lookups_begin(a);
}

static void lookup_answered(struct mk_get *get, int status, struct mk_bytes value,
                            const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct archive_get *g = mk_container_of(get, struct archive_get, get);
    const struct mk_bytes key = MK_BYTES(g->key, g->n);
    struct mk_archive *a = g->archive;

    if (a != NULL) {
        mk_list_del(&g->node);
        mk_trie_remove(&a->lookups.asked, key);
        if (c != NULL) {
            lookup_found(a, &(struct mk_page_entry){key, {status == 0, value}, *get->path}, c);
            mk_archive_notify(a);
        } else {
            lookup_failed(a, g, status, fault);
        }
    }
    mk_free(g);
}

/* --- asking ----------------------------------------------------------------------------------- */

static void lookup_send(struct mk_archive *a, struct mk_bytes key, uint32_t timeout_ms)
{
    const struct mk_id surface = mk_surface_id(a->spec, &a->bond->reference.stable_id);
    struct mk_archive_lookups *l = &a->lookups;
    struct archive_get *g = mk_alloc(sizeof *g + key.n);

    *g = (struct archive_get){.get.cb = lookup_answered, .archive = a, .n = key.n};
    g->get.order = mk_surface_order(a->spec);
    g->deadline_ns = mk_now(a->bond->network->env) + timeout_ms * MK_MS;
    if (key.n > 0)
        memcpy(g->key, key.p, key.n);
    if (mk_client_get(a->bond->client, &g->get, &surface, key, 0, timeout_ms) != 0) {
        mk_free(g);
        return;
    }
    mk_list_add_tail(&l->open, &g->node);
    mk_trie_set(&l->asked, key, MK_BYTES(NULL, 0));
}

static bool lookup_may_send(const struct mk_archive *a, struct mk_bytes key)
{
    struct mk_bytes unused;

    return a->bond->bound && a->bond->client != NULL && a->status.error == 0 &&
           (a->newest != NULL || a->wanted > 1) && a->lookups.asked.count < LOOKUP_OPEN_MAX &&
           mk_trie_get(&a->lookups.asked, key, &unused) != 0;
}

void mk_archive_lookups_begin(struct mk_archive *a)
{
    if (lookup_may_send(a, MK_BYTES(NULL, 0)))
        lookup_send(a, MK_BYTES(NULL, 0),
                    LOOKUP_PROBE_MS << mk_min(a->lookups.probes, LOOKUP_PROBE_DOUBLINGS));
    a->lookups.probes++;
}

static int lookup_ask(struct mk_archive *a, struct mk_bytes key)
{
    if (lookup_may_send(a, key)) {
        a->lookups.rounds += a->lookups.asked.count == 0;
        a->lookups.asked_ns = mk_now(a->bond->network->env);
        lookup_send(a, key, LOOKUP_TIMEOUT_MS);
    }
    return MK_ESTALE;
}

void mk_archive_lookups_end(struct mk_archive *a)
{
    struct mk_list *at;

    while ((at = mk_list_pop(&a->lookups.open)) != NULL)
        mk_container_of(at, struct archive_get, node)->archive = NULL;
    mk_trie_done(&a->lookups.asked);
    mk_trie_done(&a->lookups.known);
    a->lookups = (struct mk_archive_lookups){0};
    mk_list_init(&a->lookups.open);
}

int mk_archive_lookup(struct mk_archive *a, struct mk_bytes *ret, struct mk_bytes key,
                      uint64_t least)
{
    struct mk_bytes entry;

    if (key.n > MK_KEY_MAX)
        return MK_ENOTFOUND;
    if (mk_archive_covers(a, 1))
        return a->newest->head.index < least
                   ? MK_ESTALE
                   : mk_archive_get(mk_archive_state(a, a->newest->head.index), key, ret);
    if (mk_trie_get(&a->lookups.known, key, &entry) != 0)
        return lookup_ask(a, key);
    if (mk_max(lookup_version_of(entry), a->newest->head.index) < least)
        return MK_ESTALE;
    if (entry.p[LOOKUP_HEADER - 1] == 0)
        return MK_ENOTFOUND;
    *ret = MK_BYTES(entry.p + LOOKUP_HEADER, entry.n - LOOKUP_HEADER);
    return 0;
}

/* --- proofs ----------------------------------------------------------------------------------- */

bool mk_archive_prove_key_at(const struct mk_archive *a, struct mk_archive_state *s,
                             struct mk_answer_proof *ret, struct mk_bytes key,
                             struct mk_arena *arena)
{
    struct mk_page_entry *entry = mk_arena_take(arena, sizeof *entry);
    struct mk_bytes encoded;

    if (!s->partial) {
        mk_archive_prove_entries(a, s, ret, &key, 1, arena);
        return true;
    }
    if (mk_trie_get(&s->proofs, key, &encoded) != 0 ||
        mk_decode(entry, &mk_page_entry_type, encoded, arena, NULL) != 0)
        return false;
    mk_archive_prove_entries(a, s, ret, NULL, 0, arena);
    ret->u.entries.entries = (struct mk_page_entries){entry, 1};
    return true;
}

int mk_archive_prove_key(struct mk_archive *a, struct mk_answer_proof *ret, struct mk_bytes key,
                         uint64_t least, struct mk_arena *arena)
{
    struct mk_archive_state *present;

    if (a->newest == NULL)
        return lookup_ask(a, key);
    present = mk_archive_state(a, a->newest->head.index);
    if (a->newest->head.index >= least && mk_archive_prove_key_at(a, present, ret, key, arena))
        return 0;
    for (unsigned age = 0; present->partial && age < MK_ARCHIVE_STATES_MAX; age++) {
        struct mk_archive_state *s =
            &a->states[(a->latest + MK_ARCHIVE_STATES_MAX - age) % MK_ARCHIVE_STATES_MAX];

        if (s->certificate != NULL && s->certificate->head.index >= least &&
            mk_archive_prove_key_at(a, s, ret, key, arena))
            return 0;
    }
    return present->partial && a->newest->head.index >= least ? lookup_ask(a, key) : MK_ESTALE;
}
