/* archive.c - a verified copy of a surface that proves its pages (mosaik/archive.h).
 *
 * Members keep only their newest certificate, and a proof grows by a link for each commit between
 * its page and its certificate. So a stream keeps some of the certificates that pass as
 * checkpoints. The states of a collection are forks of the follower's trie and share its nodes. */
#include "node/proof/archive_int.h"

#include "collections/surface.h"

#include <internal/changes.h>
#include <mosaik/rollback.h>

#include <string.h>

#define CHECKPOINT_EVERY 32u /* commits */

/* One allocation, with the signatures behind the certificate. */
struct mk_certificate *mk_archive_copy_certificate(const struct mk_certificate *c)
{
    size_t size = c->signatures.n * sizeof *c->signatures.v;
    struct mk_certificate *copy = mk_alloc(sizeof *copy + size);

    *copy = *c;
    copy->signatures.v = memcpy(copy + 1, c->signatures.v, size);
    return copy;
}

static struct mk_archive_item *archive_at(const struct mk_archive *a, uint64_t index)
{
    bool held = index >= a->status.first && index <= a->status.last;

    return held ? a->items[index % MK_ARCHIVE_ITEMS_MAX] : NULL;
}

static void archive_drop_oldest(struct mk_archive *a)
{
    struct mk_archive_item *item = archive_at(a, a->status.first);

    a->status.first++;
    a->bytes -= item->n;
    mk_free(item->checkpoint);
    mk_free(item);
}

static void archive_begin_at(struct mk_archive *a, uint64_t index)
{
    while (a->status.first <= a->status.last)
        archive_drop_oldest(a);
    a->status.first = index;
    a->status.last = a->checkpoint = index - 1;
}

void mk_archive_state_drop(struct mk_archive_state *s)
{
    mk_free(s->certificate);
    mk_trie_done(&s->map);
    mk_trie_done(&s->proofs);
    *s = (struct mk_archive_state){0};
}

static void archive_clear(struct mk_archive *a)
{
    archive_begin_at(a, 1);
    for (unsigned i = 0; i < MK_ARCHIVE_STATES_MAX; i++)
        mk_archive_state_drop(&a->states[i]);
    mk_follow_close(a->follow);
    mk_follow_close(a->loader);
    mk_archive_run_done(&a->run);
    mk_archive_lookups_end(a);
    mk_free(a->newest);
    a->follow = a->loader = NULL;
    a->covered = MK_ARCHIVE_NOTHING;
    a->wanted = a->wanted == 1 ? 1 : MK_ARCHIVE_NOTHING;
    a->disk.written = false;
    a->newest = NULL;
    a->status = (struct mk_archive_status){.first = 1};
}

/* --- following -------------------------------------------------------------------------------- */

void mk_archive_notify(struct mk_archive *a)
{
    mk_later(a->bond->network->env, &a->tell);
}

void mk_archive_set_newest(struct mk_archive *a, const struct mk_certificate *c)
{
    const struct mk_head *old = a->newest != NULL ? &a->newest->head : NULL;
    struct mk_archive_item *item =
        old != NULL && old->time_ms != 0 ? archive_at(a, old->index) : NULL;

    /* Keeping one whenever time moves dates each item to when it was first seen certified. */
    if (item != NULL && item->checkpoint == NULL &&
        (old->time_ms != c->head.time_ms || old->index >= a->checkpoint + CHECKPOINT_EVERY)) {
        item->checkpoint = a->newest;
        a->checkpoint = old->index;
    } else {
        mk_free(a->newest);
    }
    a->status.newest = a->newest = mk_archive_copy_certificate(c);
    a->status.heard_ns = mk_now(a->bond->network->env);
    mk_bond_remember(a->bond, false);
    mk_archive_notify(a);
}

/* False: the stored items were of another history, so the archive has begun again. */
static bool archive_begin_stream(struct mk_archive *a)
{
    struct mk_id commit;
    uint64_t index = 0;

    if (!mk_archive_run_confirm(a, a->follow)) {
        mk_archive_restart(a);
        return false;
    }
    mk_follow_position(a->follow, &index, &commit);
    archive_begin_at(a, index + 1);
    mk_archive_run_prepend(a);
    return true;
}

static void archive_certified(struct mk_follow *f, const struct mk_certificate *c)
{
    struct mk_archive *a = mk_follow_owner(f);
    const bool keyed = mk_surface_keyed(a->spec->kind);

    if (f == a->loader && !keyed) {
        mk_archive_loader_certified(a);
        return;
    }
    if (a->newest == NULL && !keyed && !archive_begin_stream(a))
        return;
    if (f == a->loader || (a->newest == NULL && a->wanted == 1))
        a->covered = 1;
    if (f == a->loader) {
        mk_follow_close(a->follow);
        a->follow = f;
        a->loader = NULL;
        mk_archive_lookups_end(a);
    }
    mk_archive_lookups_trim(a, &c->head);
    mk_archive_set_newest(a, c);
    mk_archive_load_wanted(a);
    mk_archive_disk_schedule(a);
}

static struct mk_archive_item *archive_item_new(const struct mk_archive *a,
                                                const struct mk_id *before, uint64_t index,
                                                struct mk_id payload_hash, struct mk_bytes payload)
{
    struct mk_archive_item *item = mk_alloc(sizeof *item + payload.n);

    item->before = *before;
    item->link = (struct mk_chain_link){a->schema, payload_hash};
    item->commit = mk_commit_hash(before, index, &a->schema, &item->link.payload);
    item->n = payload.n;
    if (payload.n > 0)
        memcpy(item->payload, payload.p, payload.n);
    return item;
}

struct mk_archive_item *mk_archive_item_new(const struct mk_archive *a, const struct mk_id *before,
                                            uint64_t index, struct mk_bytes payload)
{
    return archive_item_new(a, before, index, mk_hash(payload), payload);
}

struct mk_archive_item *mk_archive_item_new_erased(const struct mk_archive *a,
                                                   const struct mk_id *before, uint64_t index,
                                                   const struct mk_id *payload_hash)
{
    struct mk_archive_item *item =
        archive_item_new(a, before, index, *payload_hash, MK_BYTES(NULL, 0));

    item->erased = true;
    return item;
}

struct mk_archive_item *mk_archive_item_delivered(const struct mk_archive *a,
                                                  const struct mk_follow *f, uint64_t index,
                                                  struct mk_bytes payload)
{
    struct mk_id hash;

    if (!mk_follow_is_erased(f))
        return mk_archive_item_new(a, mk_follow_before(f), index, payload);
    hash = mk_follow_payload_hash(f, payload);
    return mk_archive_item_new_erased(a, mk_follow_before(f), index, &hash);
}

static void archive_append(struct mk_archive *a, uint64_t index, struct mk_bytes payload,
                           bool marker)
{
    if (index != a->status.last + 1)
        archive_begin_at(a, index);
    if (marker) {
        a->marker = mk_exhibit_link(a->spec, payload, true);
        return;
    }
    while (index - a->status.first >= MK_ARCHIVE_ITEMS_MAX ||
           a->bytes + payload.n > MK_ARCHIVE_BYTES_MAX) {
        archive_drop_oldest(a);
        a->covered = 1;
    }
    a->items[index % MK_ARCHIVE_ITEMS_MAX] =
        mk_archive_item_delivered(a, a->follow, index, payload);
    a->bytes += a->items[index % MK_ARCHIVE_ITEMS_MAX]->n;
    a->status.last = index;
}

static void archive_commit(struct mk_follow *f, uint64_t index, struct mk_bytes payload,
                           bool marker)
{
    struct mk_archive *a = mk_follow_owner(f);

    if (f == a->loader)
        mk_archive_loader_commit(a, index, payload);
    else if (!mk_surface_keyed(a->spec->kind))
        archive_append(a, index, payload, marker);
    else if (a->covered != 1 && !marker)
        mk_archive_lookups_apply(a, index, payload);
}

static void archive_gap(struct mk_follow *f, uint64_t from, uint64_t to)
{
    struct mk_archive *a = mk_follow_owner(f);

    (void)from;
    if (f == a->loader)
        return;
    if (mk_surface_keyed(a->spec->kind)) { /* the entries of a partial map may have changed */
        mk_archive_restart(a);
        return;
    }
    archive_begin_at(a, to + 1);
    a->covered = 1;
}

void mk_archive_fail(struct mk_archive *a, int status, const struct mk_fault *fault)
{
    a->status.error = mk_fault_from(&a->status.fault, status, fault, "%s",
                                    fault != NULL ? fault->text : mk_strerror(status));
    mk_archive_notify(a);
}

/* A partial map cannot go on after a gap, and a retired one answers no look-ups. */
static void archive_failed(struct mk_follow *f, int status, const struct mk_fault *fault)
{
    struct mk_archive *a = mk_follow_owner(f);
    const bool partial_map =
        mk_surface_keyed(a->spec->kind) && f == a->follow && a->newest != NULL && a->covered != 1;

    if (status == MK_ECONFLICT || (fault != NULL && mk_is_rollback(fault)))
        mk_archive_disk_drop(a);
    if (partial_map && status == MK_ERETIRED)
        a->wanted = 1;
    if (partial_map && (status == MK_ERETIRED || status == MK_ENOTFOUND))
        mk_archive_restart(a);
    else
        mk_archive_fail(a, status, fault);
}

/* What the loader of a stream brings is looked at once the archive shows it. */
static void archive_erased(struct mk_follow *f)
{
    struct mk_archive *a = mk_follow_owner(f);

    if (f == a->follow)
        mk_archive_erase(a);
}

const struct mk_follow_cbs mk_archive_follow_cbs = {.certified = archive_certified,
                                                    .gap = archive_gap,
                                                    .commit = archive_commit,
                                                    .failed = archive_failed,
                                                    .erased = archive_erased};

void mk_archive_restart(struct mk_archive *a)
{
    int rv = 0;

    archive_clear(a);
    if (a->wanted == 1)
        rv = mk_archive_follow_from(a, &a->follow, 1);
    else if (mk_surface_keyed(a->spec->kind))
        mk_archive_lookups_begin(a);
    else
        rv = mk_bond_follow(a->bond, &a->follow, a->spec,
                            (struct mk_follow_options){.from = mk_from_Newest},
                            &mk_archive_follow_cbs, a);
    if (rv != 0)
        mk_archive_fail(a, rv, NULL);
    else if (a->wanted != 1 && a->follow != NULL)
        mk_follow_check_remembered(a->follow);
}

static void archive_rebind(struct mk_bond_part *part)
{
    mk_archive_restart(mk_container_of(part, struct mk_archive, part));
}

static void archive_unbound(struct mk_bond_part *part, int status, const struct mk_fault *fault)
{
    struct mk_archive *a = mk_container_of(part, struct mk_archive, part);

    archive_clear(a);
    mk_archive_fail(a, status, fault);
}

static void archive_tell(struct mk_task *t)
{
    struct mk_archive *a = mk_container_of(t, struct mk_archive, tell);

    a->changed(a->arg);
}

struct mk_archive *mk_archive_open(struct mk_bond *b, const struct mk_surface_spec *spec,
                                   void (*changed)(void *arg), void *arg)
{
    return mk_archive_open_with(b, spec, 0, changed, arg);
}

static struct mk_archive *archive_new(struct mk_bond *b, const struct mk_surface_spec *spec,
                                      unsigned flags, void (*changed)(void *arg), void *arg)
{
    struct mk_archive *a = mk_alloc(sizeof *a);

    *a = (struct mk_archive){.part = {.rebind = archive_rebind,
                                      .end = archive_unbound,
                                      .follows_state = true,
                                      .is_copy = true},
                             .bond = b,
                             .spec = spec,
                             .schema = mk_surface_schema(spec),
                             .status.first = 1,
                             .tell.cb = archive_tell,
                             .changed = changed,
                             .arg = arg,
                             .wanted = (flags & MK_ARCHIVE_PARTIAL) != 0 ? MK_ARCHIVE_NOTHING : 1,
                             .covered = MK_ARCHIVE_NOTHING,
                             .disk.enabled = (flags & MK_ARCHIVE_STORED) != 0};
    mk_list_init(&a->lookups.open);
    if (!mk_surface_keyed(spec->kind)) /* not zeroed, so a short stream touches few pages */
        a->items = mk_realloc(NULL, MK_ARCHIVE_ITEMS_MAX * sizeof *a->items);
    mk_list_add_tail(&b->parts, &a->part.node);
    return a;
}

struct mk_archive *mk_archive_open_with(struct mk_bond *b, const struct mk_surface_spec *spec,
                                        unsigned flags, void (*changed)(void *arg), void *arg)
{
    struct mk_archive *a = archive_new(b, spec, flags, changed, arg);

    if (b->state == MK_BOND_FAILED)
        mk_archive_fail(a, b->error, &b->why);
    else if (b->bound)
        archive_rebind(&a->part);
    return a;
}

static void archive_tell_nobody(void *arg)
{
    (void)arg;
}

static void archive_forget_stored(struct mk_bond_part *part)
{
    archive_clear(mk_container_of(part, struct mk_archive, part));
}

struct mk_archive *mk_archive_open_stored(struct mk_bond *b, const struct mk_surface_spec *spec)
{
    struct mk_archive *a;
    bool loaded;

    if (!b->bound || b->state == MK_BOND_FAILED)
        return NULL;
    a = archive_new(b, spec, MK_ARCHIVE_STORED, archive_tell_nobody, NULL);
    a->part.rebind = archive_forget_stored;
    loaded = mk_archive_disk_load(a);
    a->disk.enabled = false;
    if (loaded)
        return a;
    mk_archive_close(a);
    return NULL;
}

void mk_archive_close(struct mk_archive *a)
{
    if (a == NULL)
        return;
    mk_archive_store(a);
    archive_clear(a);
    mk_list_del(&a->part.node);
    mk_later_cancel(&a->tell);
    mk_free(a->items);
    mk_free(a);
}

bool mk_archive_is_resuming(struct mk_archive *a)
{
    return a->follow != NULL && mk_follow_resuming_ms(a->follow) > 0 &&
           !mk_follow_is_current(a->follow);
}

const struct mk_archive_status *mk_archive_status(const struct mk_archive *a)
{
    return &a->status;
}

unsigned mk_archive_members(const struct mk_archive *a, const struct mk_certificate *c)
{
    return (unsigned)mk_reader_roster(a->bond->memory, c->head.epoch)->peers.n;
}

/* --- streams ---------------------------------------------------------------------------------- */

bool mk_archive_item(const struct mk_archive *a, uint64_t index, struct mk_bytes *ret_payload,
                     struct mk_id *ret_commit)
{
    const struct mk_archive_item *item = archive_at(a, index);

    if (item != NULL && ret_payload != NULL)
        *ret_payload = MK_BYTES(item->payload, item->n);
    if (item != NULL && ret_commit != NULL)
        *ret_commit = item->commit;
    return item != NULL;
}

struct mk_evidence_pointer mk_archive_pointer(const struct mk_archive *a, uint64_t index)
{
    const struct mk_evidence_surface by_seq = {a->spec, "seq"};
    const struct mk_archive_item *item = archive_at(a, index);
    struct mk_evidence_pointer p = {.member = mk_member_id_of(&a->bond->reference.stable_id),
                                    .surface = a->newest->head.surface,
                                    .commit = item->commit};

    if (mk_evidence_clock(&by_seq, index, false, MK_BYTES(item->payload, item->n), &p.clock) != 0)
        p.clock = index;
    return p;
}

static const struct mk_certificate *archive_covering(const struct mk_archive *a, uint64_t index)
{
    for (; index <= a->checkpoint; index++) {
        if (archive_at(a, index)->checkpoint != NULL)
            return archive_at(a, index)->checkpoint;
    }
    return a->newest;
}

void mk_archive_prove_items(const struct mk_archive *a, struct mk_answer_proof *ret, uint64_t first,
                            uint64_t last, struct mk_arena *arena)
{
    const struct mk_certificate *c = archive_covering(a, last);
    const struct mk_archive_item *item = archive_at(a, first);
    size_t n_links = c->head.index - first, n_payloads = last - first;
    struct mk_chain_link *links = mk_arena_take(arena, n_links * sizeof *links);
    struct mk_bytes *payloads = mk_arena_take(arena, n_payloads * sizeof *payloads);
    struct mk_exhibit trust;

    for (size_t i = 0; i < n_links; i++) {
        const struct mk_archive_item *later = archive_at(a, first + 1 + i);

        links[i] = later != NULL ? later->link : a->marker;
    }
    for (size_t i = 0; i < n_payloads; i++)
        mk_archive_item(a, first + 1 + i, &payloads[i], NULL);
    mk_exhibit_certify(&trust, a->bond, c, arena);
    ret->tag = mk_answer_proof_Items;
    ret->u.items.payloads = (struct mk_page_payloads){payloads, n_payloads};
    ret->u.items.first = (struct mk_page_exhibit){.pointer = mk_archive_pointer(a, first),
                                                  .stable_id = trust.stable_id,
                                                  .record = trust.record,
                                                  .chain = trust.chain,
                                                  .index = first,
                                                  .before = item->before,
                                                  .payload = MK_BYTES(item->payload, item->n),
                                                  .between = {links, n_links},
                                                  .certificate = *c};
}

/* --- states ----------------------------------------------------------------------------------- */

static struct mk_archive_state *archive_find_state(struct mk_archive *a, uint64_t index)
{
    for (unsigned age = 0; age < MK_ARCHIVE_STATES_MAX; age++) {
        struct mk_archive_state *s =
            &a->states[(a->latest + MK_ARCHIVE_STATES_MAX - age) % MK_ARCHIVE_STATES_MAX];

        if (s->certificate != NULL && s->certificate->head.index == index)
            return s;
    }
    return NULL;
}

struct mk_archive_state *mk_archive_state_of(struct mk_archive *a, const struct mk_certificate *c)
{
    struct mk_archive_state *s = archive_find_state(a, c->head.index);

    if (s == NULL) {
        a->latest = (a->latest + 1) % MK_ARCHIVE_STATES_MAX;
        s = &a->states[a->latest];
        mk_archive_state_drop(s);
        s->partial = mk_surface_keyed(a->spec->kind);
    }
    if (s->certificate == NULL || s->certificate->head.time_ms != c->head.time_ms ||
        s->certificate->head.epoch != c->head.epoch) {
        mk_free(s->certificate);
        s->certificate = mk_archive_copy_certificate(c);
    }
    return s;
}

struct mk_archive_state *mk_archive_state(struct mk_archive *a, uint64_t index)
{
    struct mk_archive_state *s;

    if (a->newest == NULL || a->newest->head.index != index)
        return archive_find_state(a, index);
    s = mk_archive_state_of(a, a->newest);
    if (s->partial && a->covered == 1) {
        mk_trie_fork(&s->map, mk_follow_map(a->follow));
        s->partial = false;
    }
    return s;
}

bool mk_archive_state_is_partial(const struct mk_archive_state *s)
{
    return s->partial;
}

const struct mk_head *mk_archive_head(const struct mk_archive_state *s)
{
    return &s->certificate->head;
}

int mk_archive_get(const struct mk_archive_state *s, struct mk_bytes key, struct mk_bytes *ret)
{
    return s->partial ? MK_ESTALE : mk_trie_get(&s->map, key, ret);
}

bool mk_archive_each(const struct mk_archive_state *s, struct mk_id *cursor,
                     struct mk_bytes *ret_key, struct mk_bytes *ret_value)
{
    return mk_trie_next(&s->map, cursor, ret_key, ret_value);
}

bool mk_archive_entry_after(const struct mk_archive_state *s, struct mk_sort_key *io_place,
                            struct mk_bytes *ret_key, struct mk_bytes *ret_value)
{
    struct mk_id path = {0};

    if (s->map.order != NULL) {
        struct mk_range_cursor cursor = {io_place->n > 0, *io_place};

        if (!mk_trie_range_next(&s->map, &(struct mk_range){0}, &cursor, ret_key, ret_value))
            return false;
        *io_place = cursor.last;
        return true;
    }
    memcpy(path.b, io_place->b, mk_min(io_place->n, sizeof path.b));
    if (!mk_trie_next(&s->map, &path, ret_key, ret_value))
        return false;
    memcpy(io_place->b, path.b, sizeof path.b);
    io_place->n = sizeof path.b;
    return true;
}

void mk_archive_diff(const struct mk_archive_state *from, const struct mk_archive_state *to,
                     void (*changed)(void *arg, struct mk_bytes key, struct mk_bytes was,
                                     struct mk_bytes is),
                     void *arg)
{
    mk_trie_diff(from != NULL ? &from->map : &(struct mk_trie){0}, &to->map, changed, arg);
}

void mk_archive_prove_entries(const struct mk_archive *a, struct mk_archive_state *s,
                              struct mk_answer_proof *ret, const struct mk_bytes *keys, size_t n,
                              struct mk_arena *arena)
{
    struct mk_page_entry *entries = mk_arena_take(arena, n * sizeof *entries);
    struct mk_exhibit trust;

    for (size_t i = 0; i < n; i++) {
        entries[i].key = keys[i];
        entries[i].value.some = mk_trie_get(&s->map, keys[i], &entries[i].value.v) == 0;
        mk_trie_prove(&s->map, &entries[i].proof, keys[i], arena);
    }
    mk_exhibit_certify(&trust, a->bond, s->certificate, arena);
    ret->tag = mk_answer_proof_Entries;
    ret->u.entries = (struct mk_answer_entries){
        trust.stable_id, trust.record, trust.chain, *s->certificate, {entries, n}};
}
