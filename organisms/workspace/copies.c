/* copies.c - keeps the maps and tables that follow from `artifacts` in step with it, so that no
 * command has to go through all copies.
 *
 *   medium   whole  in `pending`  in `files` or the table `spares`
 *   chunks   no     no            no
 *   chunks   yes    yes           no
 *   upload   no     yes           no
 *   file     yes    no            yes
 *
 * Before revision 4 every copy is in chunks, and there is only the total of their bytes. */
#include "workspace/state.h"

#include <internal/apply.h>
#include <internal/libc.h>

#include <string.h>

#define COMPACT_BYTES (8U << 20)

enum workspace_medium workspace_medium_of(struct mk_apply *a, const struct workspace_copy *copy,
                                          const struct workspace_artifact *artifact)
{
    const struct workspace_pending *p = mk_apply_get(a, WORKSPACE_PENDING, copy);

    if (p != NULL)
        return p->source.tag == workspace_source_Upload ? WORKSPACE_IN_UPLOAD : WORKSPACE_IN_CHUNKS;
    return artifact->whole && mk_apply_get(a, WORKSPACE_FILES, &copy->artifact) != NULL
               ? WORKSPACE_IN_FILE
               : WORKSPACE_IN_CHUNKS;
}

void workspace_renew(struct workspace_machine *w, struct mk_apply *a, struct workspace_artifact *io)
{
    io->until_ms = mk_apply_time_ms(a) + (io->whole ? w->terms.keep : WORKSPACE_UPLOAD_MS);
    if (io->whole && w->retention.retains)
        io->until_ms += SOCIETY_CENTURY_MS;
    else
        workspace_wake_at(w, a, io->until_ms);
}

/* --- usage and deadlines ---------------------------------------------------------------------- */

static void copies_add(uint64_t *io, uint64_t amount, bool adds)
{
    MK_ASSERT(adds || *io >= amount);
    *io = adds ? *io + amount : *io - amount;
}

static void copies_count(struct workspace_machine *w, const struct mk_peer *owner,
                         const struct workspace_artifact *x, enum workspace_medium medium,
                         bool adds)
{
    struct workspace_usage *own = coa_table_ensure(&w->usage, &(struct workspace_usage){*owner});
    const uint64_t chunk_bytes = medium == WORKSPACE_IN_CHUNKS ? x->bytes : 0;

    copies_add(&own->count, 1, adds);
    copies_add(&own->unfinished, !x->whole, adds);
    copies_add(&own->bytes, x->bytes, adds);
    copies_add(&own->chunk_bytes, chunk_bytes, adds);
    copies_add(&w->storage.chunk_bytes, chunk_bytes, adds);
    if (own->count == 0)
        coa_table_remove(&w->usage, owner);
}

/* All deadlines of one table lie equally far ahead when they are set, so its oldest is due first.
 */
static void copies_schedule(struct workspace_machine *w, const struct workspace_copy *copy,
                            const struct workspace_artifact *now)
{
    const struct workspace_deadline *was = coa_table_find(&w->expiring, copy);

    if (was != NULL && now != NULL && was->until_ms == now->until_ms)
        return;
    coa_table_remove(&w->unfinished, copy);
    coa_table_remove(&w->expiring, copy);
    if (now != NULL && !(now->whole && w->retention.retains))
        coa_table_put(now->whole ? &w->expiring : &w->unfinished,
                      &(struct workspace_deadline){*copy, now->until_ms});
}

static void copies_expire(struct workspace_machine *w, struct mk_apply *a,
                          const struct coa_table *t)
{
    const struct workspace_deadline *next;

    while ((next = coa_table_oldest(t)) != NULL && next->until_ms <= mk_apply_time_ms(a)) {
        const struct workspace_copy copy = next->copy;

        workspace_set_copy(w, a, &copy, NULL, WORKSPACE_IN_CHUNKS);
        MK_ASSERT(coa_table_find(t, &copy) == NULL);
    }
    if (next != NULL)
        workspace_wake_at(w, a, next->until_ms);
}

void workspace_expire_copies(struct workspace_machine *w, struct mk_apply *a)
{
    copies_expire(w, a, &w->unfinished);
    if (society_timers_run(&w->retention))
        copies_expire(w, a, &w->expiring);
}

/* --- the map `files` -------------------------------------------------------------------------- */

static void copies_name_file(struct workspace_machine *w, struct mk_apply *a,
                             const struct workspace_copy *copy, const struct workspace_artifact *x)
{
    coa_table_remove(&w->spares, copy);
    mk_apply_set(a, WORKSPACE_FILES, &copy->artifact,
                 &(struct workspace_file){x->bytes, copy->owner, x->name});
}

static void copies_link_file(struct workspace_machine *w, struct mk_apply *a,
                             const struct workspace_copy *copy, const struct workspace_artifact *x)
{
    const struct workspace_file *file = mk_apply_get(a, WORKSPACE_FILES, &copy->artifact);

    if (file != NULL)
        coa_table_put(&w->spares, &(struct workspace_copy){copy->artifact, file->owner});
    copies_name_file(w, a, copy, x);
}

static void copies_unlink_file(struct workspace_machine *w, struct mk_apply *a,
                               const struct workspace_copy *copy)
{
    const struct coa_range others =
        coa_table_range(&w->spares, &copy->artifact, sizeof copy->artifact);
    const struct workspace_artifact *x;
    struct workspace_copy heir;

    if (coa_table_find(&w->spares, copy) != NULL) {
        coa_table_remove(&w->spares, copy);
    } else if (others.first == others.end) {
        mk_apply_set(a, WORKSPACE_FILES, &copy->artifact, NULL);
    } else {
        heir = *(const struct workspace_copy *)coa_table_at(&w->spares, others.first);
        x = mk_apply_get(a, WORKSPACE_ARTIFACTS, &heir);
        MK_ASSERT(x != NULL && x->whole);
        copies_name_file(w, a, &heir, x);
    }
}

/* --- changing a copy -------------------------------------------------------------------------- */

static void copies_enter(struct workspace_machine *w, struct mk_apply *a,
                         const struct workspace_copy *copy, const struct workspace_artifact *now,
                         enum workspace_medium medium)
{
    const struct workspace_source source = {
        medium == WORKSPACE_IN_UPLOAD ? workspace_source_Upload : workspace_source_Chunks};

    MK_ASSERT(medium == WORKSPACE_IN_CHUNKS || now->whole == (medium == WORKSPACE_IN_FILE));
    copies_count(w, &copy->owner, now, medium, true);
    if (medium == WORKSPACE_IN_FILE)
        copies_link_file(w, a, copy, now);
    else if (medium == WORKSPACE_IN_UPLOAD || now->whole)
        workspace_add_pending(w, a, copy, now->bytes, source);
}

/* Removed chunks stay on disk, in the log or the last snapshot, until the next snapshot. */
static void copies_free_disk(struct workspace_machine *w, struct mk_apply *a, uint32_t bytes)
{
    w->storage.freed_bytes += bytes;
    if (w->storage.freed_bytes >= mk_max(COMPACT_BYTES, w->storage.chunk_bytes)) {
        w->storage.freed_bytes = 0;
        mk_apply_compact(a);
    }
}

void workspace_set_copy(struct workspace_machine *w, struct mk_apply *a,
                        const struct workspace_copy *copy, const struct workspace_artifact *now,
                        enum workspace_medium medium)
{
    const struct workspace_artifact *was = mk_apply_get(a, WORKSPACE_ARTIFACTS, copy);
    const enum workspace_medium before = was != NULL ? workspace_medium_of(a, copy, was) : medium;
    const bool leaves = was != NULL && (now == NULL || medium != before);

    for (uint32_t i = 0;
         leaves && before == WORKSPACE_IN_CHUNKS && i < workspace_chunks(was->bytes); i++)
        mk_apply_set(a, WORKSPACE_CHUNKS, &(struct workspace_place){*copy, i}, NULL);
    w->totals.artifact_bytes = mk_sub_sat(w->totals.artifact_bytes, was != NULL ? was->bytes : 0) +
                               (now != NULL ? now->bytes : 0);
    mk_apply_set(a, WORKSPACE_ARTIFACTS, copy, now);
    if (!workspace_has_files(w))
        return;
    if (was != NULL)
        copies_count(w, &copy->owner, was, before, false);
    if (leaves && before == WORKSPACE_IN_CHUNKS && was->whole)
        copies_free_disk(w, a, was->bytes);
    if (now == NULL)
        coa_table_remove(&w->adopted, copy);
    if (leaves && before == WORKSPACE_IN_FILE)
        copies_unlink_file(w, a, copy);
    if (now != NULL && medium == WORKSPACE_IN_FILE)
        copies_enter(w, a, copy, now, medium); /* first, so that the file is never unnamed */
    if (leaves)
        mk_apply_set(a, WORKSPACE_PENDING, copy, NULL);
    if (now != NULL && medium != WORKSPACE_IN_FILE)
        copies_enter(w, a, copy, now, medium);
    copies_schedule(w, copy, now);
}

static int copies_by_deadline(const void *x, const void *y)
{
    const struct workspace_entry *a = x, *b = y;
    const uint64_t a_ms = ((const struct workspace_artifact *)a->value)->until_ms;
    const uint64_t b_ms = ((const struct workspace_artifact *)b->value)->until_ms;

    if (a_ms != b_ms)
        return a_ms < b_ms ? -1 : 1;
    return memcmp(a->key, b->key, sizeof(struct workspace_copy));
}

void workspace_revise_copies(struct workspace_machine *w, struct mk_apply *a)
{
    const struct workspace_entries all = workspace_entries_of(a, WORKSPACE_ARTIFACTS);

    mk_sort(all.v, all.n, sizeof *all.v, copies_by_deadline);
    for (const struct workspace_entry *e = all.v; e < all.v + all.n; e++) {
        copies_enter(w, a, e->key, e->value, WORKSPACE_IN_CHUNKS);
        copies_schedule(w, e->key, e->value);
    }
}
