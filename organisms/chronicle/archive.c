/* archive.c - a log as static files. An archive only grows: a log that does not extend it is never
 * written over it, because the archive is then the evidence. */
#include "chronicle/log.h"

#include <mosaik/files.h>
#include <string.h>

#define ARCHIVE_BATCH_ENTRIES (16u * TLOG_WIDTH)

int chronicle_archive_open(struct chronicle_archive *a, struct mk_fault *reterr)
{
    struct tlog_checkpoint c = {.root = tlog_empty_hash()};
    struct mk_arena arena = {0};
    struct mk_buf file = {0};
    const char *path = mk_files_join(&arena, a->folder, MK_STR("checkpoint"));
    int rv = mk_files_read(a->loop, &file, path, a->flags, TLOG_NOTE_MAX, reterr);

    if (rv == 0 &&
        tlog_checkpoint_parse(&c, tlog_text_clean(mk_buf_bytes(&file), &arena), NULL) != 0)
        rv = mk_fault(reterr, MK_ECORRUPT, "%s is no checkpoint; move the archive away", path);
    a->size = a->written = c.size;
    a->written_root = c.root;
    mk_buf_done(&file);
    mk_arena_done(&arena);
    return rv == MK_ENOTFOUND ? 0 : rv;
}

/* A batch is a row of files: the path with its terminator, then the length and the content. */
static void archive_add(struct chronicle_archive *a, const char *path, struct mk_bytes content)
{
    mk_buf_printf(&a->batch, "%s/%s%c", a->folder, path, 0);
    mk_put_varint(&a->batch, content.n);
    mk_buf_put(&a->batch, content.p, content.n);
}

static void archive_add_tiles(struct chronicle_archive *a, const struct chronicle_log *l, int level)
{
    char path[TLOG_TILE_PATH_MAX];

    for (uint64_t i = tlog_level_size(level, a->written) / TLOG_WIDTH;; i++) {
        struct tlog_tile tile = tlog_tile_of(level, i, a->planned);

        if (tile.width <= tlog_tile_of(level, i, a->size).width ||
            (tile.width < TLOG_WIDTH && !a->last))
            return;
        archive_add(a, tlog_tile_path(tile, path), chronicle_log_tile(l, tile));
    }
}

int chronicle_archive_plan(struct chronicle_archive *a, const struct chronicle_log *l,
                           uint64_t size, struct mk_bytes checkpoint, struct mk_bytes manifest,
                           struct mk_fault *reterr)
{
    if (size < a->written)
        return mk_fault(reterr, MK_ESTALE, "%s has more entries than this log", a->folder);
    if (!chronicle_log_has_root(l, a->written, &a->written_root))
        return mk_fault(reterr, MK_ECONFLICT,
                        "%s holds another history and is left as it is; `coalition chronicle "
                        "verify --archive` shows the difference",
                        a->folder);
    a->last = size - a->written <= ARCHIVE_BATCH_ENTRIES;
    a->planned = a->last ? size : a->written + ARCHIVE_BATCH_ENTRIES;
    a->planned_root = tlog_tree_root(&l->tree, a->planned);
    for (int level = TLOG_ENTRIES; level < TLOG_LEVELS; level++)
        archive_add_tiles(a, l, level);
    if (a->last) {
        archive_add(a, "manifest", manifest);
        archive_add(a, "checkpoint", checkpoint);
    }
    return 0;
}

/** Removes the partial tiles that a full one has replaced, and their folder. */
static void archive_prune(const struct chronicle_archive *a, int level)
{
    struct tlog_tile tile =
        tlog_tile_of(level, tlog_level_size(level, a->size) / TLOG_WIDTH, a->size);
    char name[TLOG_TILE_PATH_MAX];
    struct mk_buf path = {0};

    if (tile.width == 0 || tlog_tile_of(level, tile.index, a->written).width < TLOG_WIDTH)
        return;
    for (; tile.width > 0; tile.width--) {
        mk_buf_clear(&path);
        mk_buf_printf(&path, "%s/%s%c", a->folder, tlog_tile_path(tile, name), 0);
        mk_files_remove(a->loop, (char *)path.p, a->flags);
    }
    *strrchr((char *)path.p, '/') = '\0';
    mk_files_remove(a->loop, (char *)path.p, a->flags);
    mk_buf_done(&path);
}

int chronicle_archive_write(struct chronicle_archive *a, struct mk_fault *reterr)
{
    struct mk_reader r = {a->batch.p, a->batch.n, false};
    int rv = 0;

    while (r.n > 0 && rv == 0) {
        const char *path = (const char *)r.p;

        mk_read_bytes(&r, strlen(path) + 1);
        rv = mk_files_write(a->loop, path, a->flags, mk_read_bytes(&r, mk_read_varint(&r)), reterr);
    }
    mk_buf_done(&a->batch);
    if (rv != 0)
        return rv;
    a->written = a->planned;
    a->written_root = a->planned_root;
    if (a->last) {
        for (int level = TLOG_ENTRIES; level < TLOG_LEVELS; level++)
            archive_prune(a, level);
        a->size = a->written;
    }
    return 0;
}
