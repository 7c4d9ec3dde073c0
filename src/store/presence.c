/* presence.c - see presence.h.
 *
 * A write to an open file succeeds although the file has no name any more, and an idle member
 * writes nothing at all. So a timer looks, and the path of a write has no system call for it. */
#include "store/presence.h"

#include "base/assert.h"
#include "store/store_int.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PRESENCE_PERIOD_NS (2 * MK_S)
/* Before the directory is made again for the note, whoever deletes its parent gets time to finish.
 */
#define PRESENCE_CONFIRM_NS (500 * MK_MS)
#define PRESENCE_GROUPS 256u /* whose snapshots are looked at in one period */

static bool presence_is_loss(int status)
{
    return status == MK_ENOTFOUND || status == MK_EEXISTS;
}

static const char *presence_verb(int status)
{
    return status == MK_ENOTFOUND ? "deleted or moved" : "replaced";
}

/* For a file that is not written any more. The first look only takes its stamp. */
static int presence_look_at_closed(struct mk_store *s, struct mk_file_stamp *io, const char *path)
{
    struct mk_file_stamp now;
    const int rv = mk_place_look(s->env, &now, path, NULL);

    if (rv != 0)
        return rv;
    if (io->size == 0)
        *io = now;
    return now.size > 0 && memcmp(io, &now, sizeof now) == 0 ? 0 : MK_EEXISTS;
}

/* --- the log ---------------------------------------------------------------------------------- */

static uint64_t presence_durable_end(struct mk_store *s)
{
    return mk_slot_current(s)->end - (s->writing ? s->flight.n : 0);
}

/* Reads n bytes back. MK_EEXISTS: they are not frames of that segment. ret_last is the offset of
 * the last frame in them. */
static int presence_read_frames(const struct mk_store *s, uint64_t *ret_last, struct mk_file *file,
                                struct mk_frame_mark from, size_t n)
{
    struct mk_buf bytes = {0};
    size_t n_read = 0;
    int rv = mk_file_read(file, mk_buf_grow(&bytes, n), n, from.offset, &n_read);

    if (rv == 0 &&
        (n_read < n || !mk_frames_are_of(ret_last, mk_buf_bytes(&bytes), s->key, from.segment)))
        rv = MK_EEXISTS;
    mk_buf_done(&bytes);
    return rv;
}

/* `cp` keeps the inode, and later frames may have been written over the copy. So the headers of
 * all frames since the last look are read back. */
static bool presence_was_overwritten(struct mk_store *s, const struct mk_slot *slot)
{
    struct mk_frame_mark *from = &s->presence.from;
    const uint64_t end = presence_durable_end(s);
    uint64_t last = 0;
    int rv;

    if (from->segment != s->segment)
        *from = (struct mk_frame_mark){s->segment, 0};
    MK_ASSERT(from->offset <= end && end <= slot->size);
    if (from->offset == end || s->status != 0) /* a failed write may have left a torn frame */
        return false;
    rv = presence_read_frames(s, &last, s->file, *from, end - from->offset);
    if (rv == 0) /* an idle store reads its last frame again */
        from->offset += last;
    return rv == MK_EEXISTS;
}

/* Another date or inode is only a reason to look. If it counted as a loss, one `touch` on each host
 * would stop a committee. */
static int presence_read_slot_again(struct mk_store *s, struct mk_slot *slot, const char *path)
{
    struct mk_file *file;
    int rv = mk_file_open(s->env, &file, path, MK_OPEN_READ);

    if (rv != 0)
        return rv;
    rv = presence_read_frames(s, &(uint64_t){0}, file, (struct mk_frame_mark){slot->segment, 0},
                              slot->end);
    mk_file_close(file);
    return rv != 0 ? rv : mk_place_look(s->env, &slot->stamp, path, NULL);
}

static int presence_look_at_slot(struct mk_store *s, struct mk_slot *slot, const char *path)
{
    int rv;

    if (slot->use == MK_SLOT_LIVE) {
        rv = presence_look_at_closed(s, &slot->stamp, path);
        if (rv == MK_EEXISTS)
            rv = presence_read_slot_again(s, slot, path);
        return rv == 0 && slot->stamp.size < slot->end ? MK_EEXISTS : rv;
    }
    if (slot->use == MK_SLOT_SPARE)
        return 0;
    rv = mk_place_look(s->env, NULL, path, s->file);
    return rv == 0 && presence_was_overwritten(s, slot) ? MK_EEXISTS : rv;
}

/* It sets `why` if so. */
static bool presence_lacks_log(struct mk_store *s)
{
    struct mk_presence *p = &s->presence;
    char path[32] = "the data directory";
    int rv = mk_place_look(s->env, NULL, "", NULL);

    for (size_t i = 0; i < s->n_slots && !presence_is_loss(rv); i++) {
        mk_slot_path(path, s->slots[i].file);
        rv = presence_look_at_slot(s, &s->slots[i], path);
    }
    if (presence_is_loss(rv))
        (void)snprintf(p->why, sizeof p->why, "%s was %s while the node ran", path,
                       presence_verb(rv));
    return presence_is_loss(rv);
}

static void presence_give_up(struct mk_store *s)
{
    struct mk_presence *p = &s->presence;

    MK_ASSERT(!p->is_lost && p->why[0] != '\0');
    p->is_lost = true;
    mk_store_die(s, MK_ENOTFOUND); /* first: nothing after the note's position is acknowledged */
    mk_lost_leave_note(s, p->why, p->cbs->has_copies(p->arg));
}

/* Their content is in memory, and without them the slots could not be opened. */
static void presence_keep_small_files(struct mk_store *s)
{
    struct mk_presence *p = &s->presence;

    if (presence_is_loss(presence_look_at_closed(s, &p->key, MK_STORE_KEY_PATH)) &&
        mk_file_store(s->env, MK_STORE_KEY_PATH, MK_BYTES(s->key, sizeof s->key)) == 0) {
        p->key = (struct mk_file_stamp){0};
        p->cbs->rewritten(p->arg, MK_STORE_KEY_PATH);
    }
    if (!(s->writing && s->rotating) &&
        presence_is_loss(mk_place_look(s->env, NULL, MK_TOP_PATH, s->top_file)) &&
        mk_top_make_again(s) == 0)
        p->cbs->rewritten(p->arg, MK_TOP_PATH);
}

/* --- snapshots -------------------------------------------------------------------------------- */

static void presence_look_at_snapshot(struct mk_store *s, struct mk_store_group *g)
{
    char path[128], why[192];
    int rv;

    if (g->snap_index == 0 || g->damaged == NULL || g->snap_watch == MK_SNAP_REPORTED)
        return;
    mk_snap_path(path, &g->id, g->snap_index, "snap");
    if (g->snap_watch == MK_SNAP_REWRITING)
        g->snap_stamp = (struct mk_file_stamp){0};
    rv = presence_look_at_closed(s, &g->snap_stamp, path);
    if (!presence_is_loss(rv))
        return;
    g->snap_watch = MK_SNAP_REPORTED;
    (void)snprintf(why, sizeof why, "%s was %s while the node ran", path, presence_verb(rv));
    g->damaged(g->damaged_arg, why, /* in_log= */ false);
}

static void presence_look_at_snapshots(struct mk_store *s)
{
    if (mk_place_look(s->env, NULL, "snap", NULL) == MK_ENOTFOUND && mk_mkdir(s->env, "snap") == 0)
        (void)mk_dir_sync(s->env, "");
    for (size_t i = 0; i < mk_min(s->state.n, PRESENCE_GROUPS); i++)
        presence_look_at_snapshot(s, s->state.groups[s->presence.group++ % s->state.n]);
}

/* --- the timer -------------------------------------------------------------------------------- */

static void presence_cb(struct mk_timer *t)
{
    struct mk_store *s = mk_container_of(t, struct mk_store, presence.timer);
    struct mk_presence *p = &s->presence;
    const bool was_suspected = p->is_suspected;

    MK_ASSERT(!s->closing);
    p->is_suspected = !p->is_lost && presence_lacks_log(s);
    if (p->is_suspected && was_suspected)
        presence_give_up(s);
    if (p->is_lost) {
        p->cbs->lost(p->arg, p->why);
        return;
    }
    mk_timer_start(s->env, t,
                   mk_now(s->env) + (p->is_suspected ? PRESENCE_CONFIRM_NS : PRESENCE_PERIOD_NS));
    if (!p->is_suspected && s->status == 0) {
        presence_keep_small_files(s);
        presence_look_at_snapshots(s);
    }
}

void mk_presence_watch(struct mk_store *s, const struct mk_presence_cbs *cbs, void *arg)
{
    MK_ASSERT(!s->read_only && s->presence.cbs == NULL);
    if (!mk_place_is_known(s->env))
        return;
    s->presence.cbs = cbs;
    s->presence.arg = arg;
    s->presence.from = (struct mk_frame_mark){s->segment, presence_durable_end(s)};
    (void)mk_file_load_raw(s->env, MK_STORE_KEY_PATH, MK_FRAME_KEY + MK_CIPHER_FILE_MORE,
                           &s->presence.key_file);
    s->presence.timer.cb = presence_cb;
    presence_cb(&s->presence.timer);
}

const char *mk_presence_settle(struct mk_store *s)
{
    struct mk_presence *p = &s->presence;

    if (p->cbs != NULL && !p->is_lost && presence_lacks_log(s)) {
        presence_give_up(s);
        mk_timer_start(s->env, &p->timer, mk_now(s->env));
    }
    return p->is_lost ? p->why : NULL;
}
