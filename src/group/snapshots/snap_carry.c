/* snap_carry.c - see snap_carry.h.
 *
 * Each slice goes to the file and into the next state, as the chunks of a fetched snapshot do. So
 * nothing is read back at the end, and the other groups of the process keep running. */
#include "group/snapshots/snap_carry.h"

#include "group/core/wake.h"
#include "state/image.h"
#include "store/snap_block.h"

#define COPY_CHUNKS 4u      /* of one turn */
#define COPY_PENDING_MAX 3u /* blocks on their way to the disk above which reading waits */

static void copy_release(struct mk_snap_copy *c)
{
    mk_timer_stop(&c->timer);
    mk_image_free(c->image);
    c->image = NULL;
    mk_buf_done(&c->slice);
    if (c->writer != NULL) {
        mk_snap_cancel(c->writer);
        c->writer = NULL;
    }
}

static void copy_end(struct mk_snap_copy *c, int status)
{
    if (status != 0 && c->why.text[0] == '\0')
        mk_fault(&c->why, status, "%s", mk_strerror(status));
    c->status = status;
    copy_release(c);
    mk_group_changed(c->g);
}

static void copy_go_on(void *arg)
{
    struct mk_snap_copy *c = arg;

    if (!c->finishing)
        mk_timer_start(c->g->env, &c->timer, mk_now(c->g->env));
}

static void copy_finished(void *arg, int status, const struct mk_snap_info *info)
{
    struct mk_snap_copy *c = arg;

    c->writer = NULL;
    c->finishing = false;
    if (status != 0) {
        copy_end(c, status);
    } else if (c->filling == NULL) {
        mk_snap_remove(c->g->disk, c->index);
        copy_end(c, 0);
    } else {
        c->info = *info;
        copy_go_on(c);
    }
}

static int copy_next_chunk(struct mk_snap_copy *c)
{
    struct mk_bytes chunk;
    int rv = 0;

    if (c->image != NULL && !mk_image_read(c->image, &c->slice, MK_SNAP_CHUNK)) {
        mk_image_free(c->image);
        c->image = NULL;
    }
    chunk = MK_BYTES(c->slice.p, mk_min(c->slice.n, MK_SNAP_CHUNK));
    if (chunk.n == 0)
        return 0;
    mk_snap_put(c->writer, chunk, NULL);
    if (c->filling != NULL)
        rv = mk_filling_put(c->filling, chunk, &c->why);
    c->bytes += chunk.n;
    mk_buf_drop_front(&c->slice, chunk.n);
    return rv;
}

static void copy_write(struct mk_snap_copy *c)
{
    int rv = mk_snap_status(c->writer);

    if (rv == 0 && mk_snap_pending(c->writer) > COPY_PENDING_MAX * mk_snap_block(c->writer))
        return;
    for (unsigned i = 0; i < COPY_CHUNKS && rv == 0; i++)
        rv = copy_next_chunk(c);
    if (rv != 0) {
        copy_end(c, rv);
    } else if (c->image != NULL || c->slice.n > 0) {
        copy_go_on(c);
    } else {
        c->finishing = true;
        mk_snap_finish(c->writer, NULL, copy_finished, c);
    }
}

static void copy_timer_cb(struct mk_timer *t)
{
    struct mk_snap_copy *c = mk_container_of(t, struct mk_snap_copy, timer);

    if (c->finishing)
        return;
    if (c->writer != NULL) {
        copy_write(c);
    } else if (!mk_filling_is_whole(c->filling)) {
        copy_end(c, MK_EMALFORMED);
    } else {
        c->hash = mk_filling_hash_carried(c->filling);
        copy_end(c, 0);
    }
}

struct mk_snap_copy *mk_snap_copy_start(struct mk_group *g, struct mk_image *image, uint64_t index,
                                        bool trial)
{
    struct mk_snap_copy *c = mk_alloc(sizeof *c);
    int rv;

    *c = (struct mk_snap_copy){MK_COPY_RUNNING, .index = index, .image = image, .g = g,
                               .timer.cb = copy_timer_cb};
    rv = mk_snap_create(g->disk, &c->writer, index);
    if (rv != 0) {
        copy_end(c, rv);
        return c;
    }
    c->filling = trial ? NULL : mk_state_fill(g->st);
    mk_snap_watch(c->writer, copy_go_on, c);
    copy_go_on(c);
    return c;
}

void mk_snap_copy_free(struct mk_snap_copy *c)
{
    if (c == NULL)
        return;
    copy_release(c);
    mk_filling_free(c->filling);
    mk_free(c);
}
