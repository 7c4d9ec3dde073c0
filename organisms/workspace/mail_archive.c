/* mail_archive.c - moves mail into segments, which are files, and so makes room for more.
 *
 *   archived < index <= closed    in segments that wait for a quorum
 *   closed < index <= counted     in no segment yet
 *
 * Both kinds count against the cap, which is below what the stream retains. So a message leaves the
 * stream only when a quorum has it and all earlier ones as files. The machine computes each file's
 * hash itself, so no member can alter a message or leave one out. */
#include "workspace/state.h"

#include <mosaik/erasure.h>

#include <string.h>

#define SEGMENT_KIB 1024u
#define SEGMENTS_OF_CAP 8u /* at least, so that one closes long before an author has its share */

static bool mail_archive_retains(const struct mk_surfaces *s, uint64_t index)
{
    return mk_stream_get(s, WORKSPACE_MAIL, index, &(struct mk_bytes){0}) == 0 ||
           mk_stream_is_erased(s, WORKSPACE_MAIL, index);
}

bool workspace_segment_encode(struct mk_buf *out, const struct mk_surfaces *s, uint64_t first,
                              uint64_t last)
{
    struct mk_bytes item;

    mk_put_varint(out, last - first + 1);
    for (uint64_t i = first; i <= last; i++) {
        if (mk_stream_get(s, WORKSPACE_MAIL, i, &item) == 0)
            mk_encode(out, &mk_blob_type, &item);
        else if (mk_stream_is_erased(s, WORKSPACE_MAIL, i))
            workspace_segment_put_erased(out, i);
        else
            return false;
    }
    return true;
}

/* Returns the item's cost. An erased item has no author, but still takes its room in the stream. */
static uint64_t mail_archive_charge(struct workspace_machine *w, struct mk_apply *a, uint64_t index)
{
    const struct mk_surfaces *s = mk_apply_surfaces(a);
    const uint64_t cost = mk_stream_item_size(s, WORKSPACE_MAIL, index) + WORKSPACE_MAIL_OVERHEAD;
    struct workspace_author key = {{{0}}}, *author;
    struct mk_bytes item;

    MK_ASSERT(mail_archive_retains(s, index));
    if (mk_stream_get(s, WORKSPACE_MAIL, index, &item) == 0 && item.n >= sizeof key.author)
        memcpy(&key.author, item.p, sizeof key.author); /* a message begins with it */
    author = coa_table_ensure(&w->authors, &key);
    author->cost += cost;
    w->totals.mail_bytes += cost;
    return cost;
}

static void mail_archive_recount(struct workspace_machine *w, struct mk_apply *a)
{
    coa_table_clear(&w->authors);
    w->totals.mail_bytes = 0;
    for (uint64_t i = w->storage.archived + 1; i <= w->storage.counted; i++)
        mail_archive_charge(w, a, i);
}

void workspace_segment_close(struct workspace_machine *w, struct mk_apply *a, uint64_t first,
                             struct workspace_segment *io)
{
    struct mk_buf file = {0};
    const bool is_whole = workspace_segment_encode(&file, mk_apply_surfaces(a), first, io->last);

    MK_ASSERT(is_whole);
    io->file = mk_hash(mk_buf_bytes(&file));
    io->bytes = (uint32_t)file.n;
    mk_buf_done(&file);
    mk_apply_set(a, WORKSPACE_MAIL_ARCHIVE, &first, io);
    workspace_add_pending(w, a, &(struct workspace_copy){io->file}, io->bytes,
                          (struct workspace_source){workspace_source_Mail, .u.mail.first = first});
}

static void mail_archive_close(struct workspace_machine *w, struct mk_apply *a)
{
    struct workspace_segment segment = {w->storage.counted, .closed_ms = mk_apply_time_ms(a)};

    workspace_segment_close(w, a, w->storage.closed + 1, &segment);
    w->storage.closed = segment.last;
    w->storage.open_cost = 0;
}

/* A fork empties the stream, but keeps the rest of the state. */
static bool mail_archive_fits_stream(const struct workspace_storage *x, const struct mk_surfaces *s)
{
    const uint64_t last = mk_surface_index(s, WORKSPACE_MAIL);

    return x->archives_mail && last >= x->counted &&
           (last == x->archived || mail_archive_retains(s, x->archived + 1));
}

/* The archive goes on with the oldest item that the stream has. */
static void mail_archive_start(struct workspace_machine *w, struct mk_apply *a)
{
    const struct workspace_entries pending = workspace_entries_of(a, WORKSPACE_PENDING);
    const struct mk_surfaces *s = mk_apply_surfaces(a);
    uint64_t before = mk_surface_index(s, WORKSPACE_MAIL);
    bool changed;

    if (before < w->storage.counted)
        mk_map_clear(a, WORKSPACE_MAIL_ARCHIVE, &changed);
    for (const struct workspace_entry *e = pending.v; e < pending.v + pending.n; e++) {
        const struct workspace_source *source =
            &((const struct workspace_pending *)e->value)->source;

        if (source->tag == workspace_source_Mail) {
            mk_apply_set(a, WORKSPACE_MAIL_ARCHIVE, &source->u.mail.first, NULL);
            mk_apply_set(a, WORKSPACE_PENDING, e->key, NULL);
        } else if (source->tag == workspace_source_Rewrite && before < w->storage.counted) {
            mk_apply_set(a, WORKSPACE_PENDING, e->key, NULL);
        }
    }
    while (before > 0 && mail_archive_retains(s, before))
        before--;
    w->storage.archives_mail = true;
    w->storage.archived = w->storage.closed = w->storage.counted = before;
    w->storage.open_cost = 0;
    mail_archive_recount(w, a);
}

void workspace_archive_mail(struct workspace_machine *w, struct mk_apply *a)
{
    const uint64_t full =
        mk_min(SEGMENT_KIB << 10, ((uint64_t)w->terms.mail_kib << 10) / SEGMENTS_OF_CAP);

    if (!workspace_has_files(w) || !w->retention.retains)
        return;
    if (!mail_archive_fits_stream(&w->storage, mk_apply_surfaces(a)))
        mail_archive_start(w, a);
    while (w->storage.counted < mk_surface_index(mk_apply_surfaces(a), WORKSPACE_MAIL)) {
        w->storage.open_cost += mail_archive_charge(w, a, ++w->storage.counted);
        if (w->storage.open_cost >= full)
            mail_archive_close(w, a);
    }
}

void workspace_segment_stored(struct workspace_machine *w, struct mk_apply *a, uint64_t first)
{
    struct workspace_segment *segment;

    workspace_archive_mail(w, a);
    segment = mk_apply_get(a, WORKSPACE_MAIL_ARCHIVE, &first);
    if (segment == NULL)
        return;
    segment->stored = true;
    mk_apply_set(a, WORKSPACE_MAIL_ARCHIVE, &first, segment);
    if (first != w->storage.archived + 1)
        return;
    while (segment != NULL && segment->stored) {
        w->storage.archived = segment->last;
        segment = mk_apply_get(a, WORKSPACE_MAIL_ARCHIVE, &(uint64_t){segment->last + 1});
    }
    mail_archive_recount(w, a);
}
