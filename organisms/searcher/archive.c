/* archive.c - keeps each view's line, so that whoever is given it can decide again.
 *
 * The files views/DEPLOYMENT/N.jsonl in the node's directory form a ring of a week's slots. Another
 * thread writes them, so no bid waits for the disk. */
#include "searcher/bot.h"

#include <mosaik/files.h>

#include <inttypes.h>
#include <stdio.h>

#define KEPT_MS (7ull * 24 * 3600 * 1000)
#define PATH_ROOM 64u

struct searcher_archive {
    struct searcher_bot *bot;
    uint64_t slot;
    struct mk_buf lines; /* of that slot */
    bool dirty, writing;
    /* The other thread's, while it writes. */
    struct mk_work work;
    struct mk_env *loop;
    char path[PATH_ROOM];
    struct mk_buf content;
    int status;
    struct mk_fault fault;
};

static void archive_write(struct mk_work *w)
{
    struct searcher_archive *a = mk_container_of(w, struct searcher_archive, work);

    a->status =
        mk_files_write(a->loop, a->path, MK_FILES_OWN, mk_buf_bytes(&a->content), &a->fault);
}

static void archive_flush(struct searcher_archive *a)
{
    const uint64_t ring = KEPT_MS / a->bot->base.clock.slot_ms + 1;

    if (!a->dirty || a->writing)
        return;
    snprintf(a->path, sizeof a->path, "views/%.16s/%" PRIu64 ".jsonl",
             MK_HEX(&a->bot->machine->base.deployment), a->slot % ring);
    mk_buf_clear(&a->content);
    mk_buf_put(&a->content, a->lines.p, a->lines.n);
    a->dirty = false;
    a->writing = true;
    mk_work_start(a->loop, &a->work);
}

static void archive_written(struct mk_work *w)
{
    struct searcher_archive *a = mk_container_of(w, struct searcher_archive, work);

    a->writing = false;
    if (a->status != 0)
        searcher_trouble(a->bot, "views: %s", a->fault.text);
    archive_flush(a);
}

void searcher_archive_add(struct searcher_archive *a)
{
    const struct searcher_round *r = &a->bot->round;

    if (a->slot != r->slot)
        mk_buf_clear(&a->lines);
    a->slot = r->slot;
    mk_buf_put(&a->lines, r->line.p, r->line.n);
    mk_buf_put_u8(&a->lines, '\n');
    a->dirty = true;
    archive_flush(a);
}

void searcher_archive_open(struct searcher_bot *b)
{
    b->archive = mk_arena_take(&b->base.arena, sizeof *b->archive);
    *b->archive = (struct searcher_archive){b, .work = {archive_write, archive_written},
                                            .loop = b->base.loop};
}

void searcher_archive_close(struct searcher_archive *a)
{
    mk_work_cancel(&a->work);
    mk_buf_done(&a->lines);
    mk_buf_done(&a->content);
}
