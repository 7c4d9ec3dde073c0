/* archive_streams.c - copies mail and traces to the archive (archive.h). */
#include "archive.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define SEGMENT_BYTES (4u << 20)
#define SEGMENT_ITEMS 16384u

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
    json_t *row = web_json_of(&board_trace_type, trace);

    json_object_del(row, "body");
    json_object_set_new(row, "by", society_archive_name(l, &trace->author));
    json_object_set_new(row, "text", society_archive_text(trace->body));
    return row;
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
        json_t *row;

        if (value == NULL)
            continue;
        row = s->row(l, value);
        web_set_number(row, "index", i);
        web_put(&lines, row);
        mk_buf_put_u8(&lines, '\n');
    }
    rv = society_archive_write(
        l, mk_arena_printf(&a, "%s/%012" PRIu64 ".jsonl", spec->name, io->measured), &lines,
        reterr);
    if (rv == 0)
        *io = (struct society_stream_cursor){true, io->measured, io->measured};
    mk_arena_done(&a);
    return rv;
}

static void archive_load_cursor(const struct society_local *l, const char *part,
                                struct society_stream_cursor *ret)
{
    struct mk_arena a = {0};

    for (const char **p = society_archive_list(l->folder, part, ".jsonl", &a);
         p != NULL && *p != NULL; p++) {
        struct mk_str name = mk_str_of(strrchr(*p, '/') + 1);
        uint64_t last;

        if (mk_str_u64(&last, mk_str_cut(&name, '.'), UINT64_MAX) == 0)
            ret->written = mk_max(ret->written, last);
    }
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
        else /* it was dropped before this host saw it */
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
