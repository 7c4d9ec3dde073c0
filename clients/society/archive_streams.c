/* archive_streams.c - copies mail and traces to the archive (archive.h). */
#include "archive.h"

#include <internal/filestore.h>
#include <mosaik/erasure.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define SEGMENT_BYTES (4u << 20)
#define SEGMENT_ITEMS 16384u
#define SEGMENTS_AT_ONCE 4U

struct stream {
    const struct mk_hosted *of;
    unsigned surface;
    json_t *(*row)(const struct society_local *l, const void *item);
};

static json_t *archive_mail_row(const struct society_local *l, const void *item)
{
    const struct workspace_letter *letter = item;
    json_t *row = web_json_of(&workspace_letter_type, letter);

    json_object_del(json_object_get(row, "act"), "body");
    json_object_set_new(row, "by", society_archive_name(l, &letter->author));
    json_object_set_new(row, "text", society_archive_text(letter->act.body));
    return row;
}

static json_t *archive_trace_row(const struct society_local *l, const void *item)
{
    const struct board_trace *trace = item;
    struct board_trace rest = *trace;
    json_t *row;

    rest.body.n = 0; /* printing and parsing it as hex would slow an import down */
    row = web_json_of(&board_trace_type, &rest);
    json_object_del(row, "body");
    json_object_set_new(row, "by", society_archive_name(l, &trace->author));
    json_object_set_new(row, "text", society_archive_text(trace->body));
    return row;
}

static void archive_put_row(struct mk_buf *out, json_t *taken, uint64_t index)
{
    web_set_number(taken, "index", index);
    web_put(out, taken);
    mk_buf_put_u8(out, '\n');
}

static int archive_segment(const struct society_local *l, const struct stream *s,
                           struct society_stream_cursor *io, struct mk_fault *reterr)
{
    const struct mk_surface_spec *spec = &s->of->machine->ops->surfaces[s->surface];
    struct mk_buf lines = {0};
    struct mk_arena a = {0};
    struct mk_bytes item;
    int rv;

    for (uint64_t i = io->written + 1; i <= io->measured; i++) {
        const void *value = mk_stream_get(s->of->surfaces, s->surface, i, &item) == 0
                                ? mk_decode_in(&a, spec->value, item)
                                : NULL;

        if (value != NULL)
            archive_put_row(&lines, s->row(l, value), i);
    }
    rv = society_archive_write(
        l, mk_arena_printf(&a, "%s/%012" PRIu64 ".jsonl", spec->name, io->measured), &lines,
        reterr);
    if (rv == 0)
        *io = (struct society_stream_cursor){true, io->measured, io->measured};
    mk_arena_done(&a);
    return rv;
}

uint64_t society_archive_last_index(const char *path)
{
    struct mk_str name = mk_str_of(strrchr(path, '/') + 1);
    uint64_t last;

    return mk_str_u64(&last, mk_str_cut(&name, '.'), UINT64_MAX) == 0 ? last : 0;
}

static void archive_load_cursor(const struct society_local *l, const char *part,
                                struct society_stream_cursor *ret)
{
    struct mk_arena a = {0};

    for (const char **p = society_archive_list(l->folder, part, ".jsonl", &a);
         p != NULL && *p != NULL; p++)
        ret->written = mk_max(ret->written, society_archive_last_index(*p));
    ret->measured = ret->written;
    ret->loaded = true;
    mk_arena_done(&a);
}

static int archive_stream(const struct society_local *l, const struct stream *s,
                          struct society_stream_cursor *io, struct mk_fault *reterr)
{
    const uint64_t last = mk_surface_index(s->of->surfaces, s->surface);
    struct mk_bytes item;
    int rv = 0;

    if (!io->loaded)
        archive_load_cursor(l, s->of->machine->ops->surfaces[s->surface].name, io);
    while (rv == 0) {
        if (io->bytes >= SEGMENT_BYTES || io->measured - io->written >= SEGMENT_ITEMS)
            rv = archive_segment(l, s, io, reterr);
        else if (io->measured >= last)
            break;
        else if (mk_stream_get(s->of->surfaces, s->surface, ++io->measured, &item) == 0)
            io->bytes += item.n;
        /* Unless it is erased, it was dropped before this host saw it. */
        else if (!mk_stream_is_erased(s->of->surfaces, s->surface, io->measured))
            *io = (struct society_stream_cursor){true, io->measured, io->measured};
    }
    return rv;
}

int society_archive_mail(const struct society_local *l, struct society_stream_cursor *io,
                         struct mk_fault *reterr)
{
    return archive_stream(l, &(struct stream){&l->workspace, WORKSPACE_MAIL, archive_mail_row}, io,
                          reterr);
}

int society_archive_traces(const struct society_local *l, struct society_stream_cursor *io,
                           struct mk_fault *reterr)
{
    return archive_stream(l, &(struct stream){&l->board, BOARD_TRACES, archive_trace_row}, io,
                          reterr);
}

/* --- mail that the workspace has archived ----------------------------------------------------- */

void society_archive_put_message(const struct society_local *l, struct mk_buf *out,
                                 struct mk_bytes item, uint64_t index)
{
    struct mk_arena a = {0};
    const void *letter = mk_decode_in(&a, &workspace_letter_type, item);

    if (letter != NULL)
        archive_put_row(out, archive_mail_row(l, letter), index);
    mk_arena_done(&a);
}

uint64_t society_archive_find_mail(const struct society_local *l, struct workspace_segment *ret,
                                   uint64_t after, struct mk_arena *a)
{
    const struct workspace_segment *next =
        society_local_get(&l->workspace, WORKSPACE_MAIL_ARCHIVE, &(uint64_t){after + 1}, a);
    struct workspace_segment segment;
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;
    uint64_t found = 0, first;

    if (next != NULL) {
        *ret = *next;
        return after + 1;
    }
    while (mk_map_next(l->workspace.surfaces, WORKSPACE_MAIL_ARCHIVE, &cursor, &key, &value)) {
        if (mk_decode(&first, &mk_u64_type, key, NULL, NULL) == 0 &&
            mk_decode(&segment, &workspace_segment_type, value, a, NULL) == 0 &&
            segment.last > after && (found == 0 || first < found)) {
            found = first;
            *ret = segment;
        }
    }
    return found;
}

bool society_archive_read_segment(struct mk_filestore *store, struct mk_buf *out,
                                  const struct mk_file_id *id)
{
    struct mk_id hash;
    int rv = 0;

    while (rv == 0 && out->n < id->size)
        rv =
            mk_filestore_read(store, out, id, out->n, mk_min(id->size - out->n, MK_FILE_PIECE_MAX));
    hash = mk_hash(mk_buf_bytes(out));
    if (rv == 0 && mk_id_eq(&hash, &id->hash))
        return true;
    mk_buf_done(out);
    return false;
}

/* MK_ENOTFOUND: the file has not arrived. */
static int archive_write_mail(const struct society_local *l, struct mk_filestore *store,
                              uint64_t first, const struct workspace_segment *segment,
                              uint64_t after, struct mk_arena *a, struct mk_fault *reterr)
{
    const struct mk_file_id id = {segment->file, segment->bytes};
    const struct workspace_mail_items *items;
    struct mk_buf file = {0}, lines = {0};

    if (!society_archive_read_segment(store, &file, &id))
        return MK_ENOTFOUND;
    items = mk_decode_in(a, &workspace_mail_items_type, mk_str_bytes(mk_arena_keep(a, &file)));
    if (items == NULL)
        return MK_ENOTFOUND;
    for (uint64_t i = mk_max(first, after + 1); i - first < items->n; i++)
        society_archive_put_message(l, &lines, items->v[i - first], i);
    return society_archive_write(l, mk_arena_printf(a, "mail/%012" PRIu64 ".jsonl", segment->last),
                                 &lines, reterr);
}

int society_archive_mail_segments(const struct society_local *l, struct mk_filestore *store,
                                  struct society_stream_cursor *io, struct mk_fault *reterr)
{
    const uint64_t version = mk_surface_index(l->workspace.surfaces, WORKSPACE_MAIL_ARCHIVE);
    struct mk_filestore_status status;
    int rv = 0;

    if (!io->loaded)
        archive_load_cursor(l, "mail", io);
    mk_filestore_status(store, &status);
    for (unsigned n = 0; rv == 0 && n < SEGMENTS_AT_ONCE && io->version != version; n++) {
        struct workspace_segment segment = {0};
        struct mk_arena a = {0};
        const uint64_t first = society_archive_find_mail(l, &segment, io->written, &a);
        const bool is_final = segment.stored && segment.erasing.n == 0;

        if (!is_final)
            io->version = version;
        else
            rv = archive_write_mail(l, store, first, &segment, io->written, &a, reterr);
        /* The file store reports a lost file, which must not hold up later ones. */
        if (is_final &&
            (rv == 0 || (rv == MK_ENOTFOUND && status.lost > 0 && status.lost == status.missing)))
            io->written = io->measured = segment.last;
        mk_arena_done(&a);
    }
    return rv == MK_ENOTFOUND ? 0 : rv;
}
