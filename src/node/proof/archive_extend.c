/* archive_extend.c - fetches a stream's older items, or the rest of a map (internal/archive.h).
 *
 * A second follower, the loader, does that, so the archive stays readable meanwhile. The loader of
 * a map then takes the first follower's place. That of a stream is closed once its items have
 * reached those that the archive holds. */
#include "node/proof/archive_int.h"

#define EXTEND_ITEM_BYTES 1024u /* assumed of an item that has not been seen */
#define EXTEND_STORED_MIN 32u   /* fewer items are fetched without reading the stored ones */

static struct mk_archive_item **extend_items(const struct mk_archive_run *r)
{
    return (struct mk_archive_item **)(void *)r->items.p;
}

static uint64_t extend_count(const struct mk_archive_run *r)
{
    return r->items.n / sizeof(struct mk_archive_item *);
}

void mk_archive_run_done(struct mk_archive_run *r)
{
    for (size_t i = 0; i < extend_count(r); i++)
        mk_free(extend_items(r)[i]);
    mk_buf_done(&r->items);
    *r = (struct mk_archive_run){0};
}

bool mk_archive_run_confirm(struct mk_archive *a, const struct mk_follow *f)
{
    struct mk_archive_run *r = &a->run;
    struct mk_id commit;
    uint64_t index;
    bool continues, differs;

    if (!r->restored)
        return true;
    r->restored = false;
    continues = mk_follow_position(f, &index, &commit) && index + 1 == r->first + extend_count(r);
    differs = continues && !mk_id_eq(&commit, &extend_items(r)[extend_count(r) - 1]->commit);
    if (!continues || differs) {
        mk_archive_run_done(r);
        mk_archive_disk_drop(a);
    }
    return !differs;
}

void mk_archive_run_prepend(struct mk_archive *a)
{
    struct mk_archive_status *held = &a->status;
    struct mk_archive_run *r = &a->run;

    while (held->first > r->first && held->first <= r->first + extend_count(r)) {
        struct mk_archive_item **item = &extend_items(r)[held->first - 1 - r->first];

        if (held->last + 1 - held->first >= MK_ARCHIVE_ITEMS_MAX ||
            a->bytes + (*item)->n > MK_ARCHIVE_BYTES_MAX)
            break;
        a->items[--held->first % MK_ARCHIVE_ITEMS_MAX] = *item;
        a->bytes += (*item)->n;
        *item = NULL;
    }
    mk_archive_run_done(r);
}

/* --- the loader ------------------------------------------------------------------------------- */

/* The stored commit is compared afterwards. Given to the follower, a false one would discredit
 * honest members. */
int mk_archive_follow_from(struct mk_archive *a, struct mk_follow **io, uint64_t from)
{
    const bool keyed = mk_surface_keyed(a->spec->kind);
    struct mk_follow_options o = {.from = keyed      ? mk_from_Snapshot
                                          : from > 1 ? mk_from_After
                                                     : mk_from_Oldest,
                                  .after.index = from - 1};
    int rv;

    if (!keyed && (a->newest == NULL || a->status.first > from + EXTEND_STORED_MIN))
        mk_archive_disk_restore_items(a, from);
    if (a->run.restored) {
        o.from = mk_from_After;
        o.after.index = a->run.first + extend_count(&a->run) - 1;
    }
    rv = mk_bond_follow(a->bond, io, a->spec, o, &mk_archive_follow_cbs, a);
    if (rv == 0 && !keyed)
        mk_follow_catch_up_first(*io);
    if (rv == 0 && keyed)
        mk_archive_disk_restore_map(a, *io);
    return rv;
}

/* Each extension fetches the held items again, so it at least doubles their number. */
void mk_archive_load_wanted(struct mk_archive *a)
{
    const uint64_t held = a->status.last + 1 - a->status.first;
    int rv;

    if (a->loader != NULL || a->newest == NULL || a->wanted == MK_ARCHIVE_NOTHING ||
        mk_archive_covers(a, a->wanted))
        return;
    a->loading = mk_max(1, mk_min(a->wanted, mk_sub_sat(a->status.first, held)));
    rv = mk_archive_follow_from(a, &a->loader, a->loading);
    if (rv != 0)
        mk_archive_fail(a, rv, NULL);
}

static void extend_finish(struct mk_archive *a)
{
    const bool whole = a->run.whole;

    mk_archive_run_prepend(a);
    mk_archive_erase(a);
    a->covered = whole || a->status.first > a->loading ? 1 : mk_min(a->covered, a->loading);
    mk_follow_close(a->loader);
    a->loader = NULL;
    mk_archive_disk_schedule(a);
    mk_archive_notify(a);
    mk_archive_load_wanted(a);
}

void mk_archive_loader_certified(struct mk_archive *a)
{
    struct mk_id commit;
    uint64_t index;

    if (!mk_archive_run_confirm(a, a->loader)) {
        const int rv = mk_archive_follow_from(a, &a->loader, a->loading);

        if (rv != 0)
            mk_archive_fail(a, rv, NULL);
    } else if (mk_follow_position(a->loader, &index, &commit) && index + 1 >= a->status.first) {
        extend_finish(a);
    }
}

void mk_archive_loader_commit(struct mk_archive *a, uint64_t index, struct mk_bytes payload)
{
    struct mk_archive_item *item = mk_archive_item_delivered(a, a->loader, index, payload);

    if (index != a->run.first + extend_count(&a->run)) {
        mk_archive_run_done(&a->run);
        a->run.first = index;
    }
    mk_buf_put(&a->run.items, (const void *)&item, sizeof(struct mk_archive_item *));
    if (index + 1 >= a->status.first)
        extend_finish(a);
}

/* --- what owners ask -------------------------------------------------------------------------- */

void mk_archive_extend(struct mk_archive *a, uint64_t from)
{
    from = mk_surface_keyed(a->spec->kind) ? 1 : mk_max(from, 1);
    if (from >= a->wanted)
        return;
    a->wanted = from;
    if (from == 1 && a->newest == NULL && a->bond->bound && a->status.error == 0)
        mk_archive_restart(a);
    else
        mk_archive_load_wanted(a);
}

bool mk_archive_covers(const struct mk_archive *a, uint64_t from)
{
    if (a->newest == NULL || mk_surface_keyed(a->spec->kind))
        return a->newest != NULL && a->covered == 1;
    return mk_min(a->covered, a->status.first) <= mk_max(from, 1);
}

uint64_t mk_archive_extension_bytes(const struct mk_archive *a, uint64_t from)
{
    const uint64_t held = a->status.last + 1 - a->status.first;

    if (mk_archive_covers(a, from))
        return 0;
    return a->bytes +
           (a->status.first - from) * mk_max(a->bytes / mk_max(held, 1), EXTEND_ITEM_BYTES);
}

uint64_t mk_archive_downloading(const struct mk_archive *a)
{
    const struct mk_follow *f = a->loader != NULL ? a->loader : a->follow;

    return f != NULL ? mk_follow_unverified_bytes(f) : 0;
}
