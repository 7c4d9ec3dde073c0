/* archive.c - a log as static files. An archive only grows: a log that does not extend it is never
 * written over it, because the archive is then the evidence. */
#include "chronicle/log.h"

#include <internal/checked.h>
#include <mosaik/files.h>
#include <string.h>

#define ARCHIVE_BATCH_BYTES (2u << 20)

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
void chronicle_batch_add(struct mk_buf *batch, const char *folder, const char *path,
                         struct mk_bytes content)
{
    if (folder != NULL)
        mk_buf_printf(batch, "%s/", folder);
    mk_buf_put(batch, path, strlen(path) + 1);
    mk_put_varint(batch, content.n);
    mk_buf_put(batch, content.p, content.n);
}

int chronicle_batch_write(struct mk_buf *batch, struct mk_env *loop, unsigned flags,
                          struct mk_fault *reterr)
{
    struct mk_reader r = {batch->p, batch->n, false};
    int rv = 0;

    while (r.n > 0 && rv == 0) {
        const char *path = (const char *)r.p;

        mk_read_bytes(&r, strlen(path) + 1);
        rv = mk_files_write(loop, path, flags, mk_read_stated(&r, mk_read_varint(&r)), reterr);
    }
    mk_buf_done(batch);
    return rv;
}

/** Adds a tile as the planned entries have it. False: it is not new, or is to grow first. */
static bool archive_add_tile(struct chronicle_archive *a, const struct chronicle_log *l, int level,
                             uint64_t index)
{
    struct tlog_tile tile = tlog_tile_of(level, index, a->planned);
    char path[TLOG_TILE_PATH_MAX];

    if (tile.width <= tlog_tile_of(level, index, a->size).width ||
        (tile.width < TLOG_WIDTH && !a->last))
        return false;
    chronicle_batch_add(&a->batch, a->folder, tlog_tile_path(tile, path),
                        chronicle_log_tile(l, tile));
    return true;
}

/* A bundle and its hashes go together, so that a dropped bundle is read back once. */
static int archive_add_bundles(struct chronicle_archive *a, const struct chronicle_log *l,
                               uint64_t size, struct mk_fault *reterr)
{
    a->planned = a->written;
    a->last = a->planned == size;
    while (!a->last && a->batch.n < ARCHIVE_BATCH_BYTES) {
        uint64_t number = a->planned / TLOG_WIDTH;
        int rv = chronicle_log_load(l, a->planned, reterr);

        if (rv != 0) {
            mk_buf_done(&a->batch);
            return rv;
        }
        a->planned = mk_min(size, (number + 1) * TLOG_WIDTH);
        a->last = a->planned == size;
        archive_add_tile(a, l, TLOG_ENTRIES, number);
        archive_add_tile(a, l, 0, number);
    }
    return 0;
}

int chronicle_archive_plan(struct chronicle_archive *a, const struct chronicle_log *l,
                           uint64_t size, struct mk_bytes checkpoint, struct mk_bytes manifest,
                           struct mk_fault *reterr)
{
    int rv;

    if (size < a->written)
        return mk_fault(reterr, MK_ESTALE, "%s has more entries than this log", a->folder);
    rv = chronicle_log_load(l, a->written, reterr);
    if (rv != 0)
        return rv;
    if (!chronicle_log_has_root(l, a->written, &a->written_root))
        return mk_fault(reterr, MK_ECONFLICT,
                        "%s holds another history and is left as it is; `coalition chronicle "
                        "verify --archive` shows the difference",
                        a->folder);
    rv = archive_add_bundles(a, l, size, reterr);
    if (rv != 0)
        return rv;
    a->planned_root = chronicle_log_root(l, a->planned);
    for (int level = 1; level < TLOG_LEVELS; level++) {
        uint64_t index = tlog_level_size(level, a->written) / TLOG_WIDTH;

        while (archive_add_tile(a, l, level, index))
            index++;
    }
    if (a->last) {
        chronicle_batch_add(&a->batch, a->folder, "manifest", manifest);
        chronicle_batch_add(&a->batch, a->folder, "checkpoint", checkpoint);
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
    int rv = chronicle_batch_write(&a->batch, a->loop, a->flags, reterr);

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
