/* writer.c - writes one file as its bytes come, verifies its hash, and then gives it its name.
 *
 *   open --> resuming (reads what an earlier attempt left) --> writing --> rename --> folder sync
 *
 * Each batch of blocks is synced on the disk's thread before the next begins, so a large file never
 * piles up unwritten pages that the log's next sync would have to wait for. */
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/files/disk.h"
#include "group/files/parts.h"
#include "group/files/wire.h"

#define WRITER_BATCH (4 * (size_t)MK_FILE_PIECE_MAX)

struct writer_partial {
    struct mk_list node;
    struct mk_file_id id;
    struct mk_peer sender;
};

struct mk_file_writer {
    struct mk_list node;
    struct mk_filestore *store; /* NULL: it has closed, and a write is still in flight */
    struct mk_file_id id;
    struct mk_peer sender;
    const struct mk_file_writer_cbs *cbs; /* NULL: canceled */
    void *owner;
    struct mk_file *file;
    struct mk_file_path folder;
    struct mk_timer timer;
    struct mk_write_sync write;
    struct mk_hasher hasher;
    uint64_t offset; /* bytes that are hashed, and written or in flight */
    struct mk_buf waiting, flight;
    bool resuming, in_flight, renamed;
};

/* --- the starts of files ---------------------------------------------------------------------- */

static struct mk_file_path writer_path(const struct mk_file_writer *w)
{
    return mk_file_path(&w->store->g->deployment, &w->id, &w->sender);
}

void mk_file_partial_add(struct mk_filestore *s, const struct mk_file_id *id,
                         const struct mk_peer *sender)
{
    struct writer_partial *p = mk_alloc(sizeof *p);

    *p = (struct writer_partial){.id = *id, .sender = *sender};
    mk_list_add_tail(&s->partials, &p->node);
    mk_filestore_wake(s);
}

static void writer_claim_partial(struct mk_file_writer *w)
{
    mk_list_each_of (struct writer_partial, p, &w->store->partials, node) {
        if (mk_file_id_eq(&p->id, &w->id) && mk_peer_eq(&p->sender, &w->sender)) {
            mk_list_del(&p->node);
            mk_free(p);
        }
    }
}

void mk_file_partials_sweep(struct mk_filestore *s)
{
    const bool current = mk_filestore_is_current(s);

    mk_list_each_of (struct writer_partial, p, &s->partials, node) {
        const struct mk_file_entry *f = mk_file_find(s, &p->id);
        const bool wanted = mk_file_expects(f, &p->sender) ||
                            (f != NULL && mk_peer_eq(&p->sender, mk_net_self(s->g->net)));

        if ((f == NULL || !f->present) && (wanted || !current))
            continue;
        (void)mk_unlink(s->env, mk_file_path(&s->g->deployment, &p->id, &p->sender).text);
        mk_list_del(&p->node);
        mk_free(p);
    }
}

bool mk_file_has_writer(const struct mk_filestore *s, const struct mk_file_id *id)
{
    mk_list_each_of (const struct mk_file_writer, w, &s->writers, node) {
        if (mk_file_id_eq(&w->id, id))
            return true;
    }
    return false;
}

/* --- ending ----------------------------------------------------------------------------------- */

static void writer_free(struct mk_file_writer *w)
{
    mk_list_del(&w->node);
    mk_timer_stop(&w->timer);
    mk_file_close(w->file);
    mk_buf_done(&w->waiting);
    mk_buf_done(&w->flight);
    mk_free(w);
}

static void writer_note_result(struct mk_filestore *s, int status)
{
    if (status == MK_ECORRUPT)
        return;
    s->write_error = status;
    s->write_error_ns = mk_now(s->env);
    if (status == 0)
        s->room_ns = 0;
    else
        s->last_error = status;
    mk_group_changed(s->g);
}

static int writer_error(int status)
{
    return status == MK_ENOSPACE || status == MK_ELIMIT ? MK_ENOSPACE : MK_EIO;
}

static void writer_end(struct mk_file_writer *w, int status)
{
    const struct mk_file_writer_cbs *cbs = w->cbs;
    const struct mk_file_path path = writer_path(w);
    const struct mk_file_id id = w->id;
    struct mk_filestore *s = w->store;
    void *owner = w->owner;

    writer_free(w);
    if (status != 0)
        (void)mk_unlink(s->env, path.text);
    writer_note_result(s, status);
    if (cbs != NULL)
        cbs->done(owner, status);
    if (status == 0)
        mk_file_arrived(s, &id);
}

static void writer_abandon(struct mk_file_writer *w)
{
    if (w->offset > 0 || w->resuming)
        mk_file_partial_add(w->store, &w->id, &w->sender);
    else
        (void)mk_unlink(w->store->env, writer_path(w).text);
    writer_free(w);
}

void mk_file_writer_cancel(struct mk_file_writer *w)
{
    if (w == NULL)
        return;
    w->cbs = NULL;
    if (!w->in_flight)
        writer_abandon(w);
}

void mk_file_writers_close(struct mk_filestore *s)
{
    mk_list_each_of (struct mk_file_writer, w, &s->writers, node) {
        MK_ASSERT(w->cbs == NULL && w->in_flight);
        mk_list_del(&w->node);
        w->store = NULL;
        if (mk_env_is_dead(s->env))
            writer_free(w);
    }
    mk_list_each_of (struct writer_partial, p, &s->partials, node)
        mk_free(p);
}

/* --- writing ---------------------------------------------------------------------------------- */

static size_t writer_writable(const struct mk_file_writer *w)
{
    const size_t n = mk_min(w->waiting.n, WRITER_BATCH);

    return w->offset + n == w->id.size ? n : n - n % MK_FILE_BLOCK;
}

/* At the end of the file it may write nothing, and only sync. */
static void writer_write(struct mk_file_writer *w)
{
    const struct mk_bytes batch = {w->waiting.p, writer_writable(w)};
    struct mk_env *e = w->store->env;
    const uint64_t position = batch.n > 0 ? mk_file_position(e, w->offset) : 0;

    if (batch.n == 0 && w->offset < w->id.size)
        return;
    mk_buf_clear(&w->flight);
    mk_buf_reserve(&w->flight, 1);
    if (batch.n > 0) {
        mk_hasher_put(&w->hasher, batch.p, batch.n);
        mk_file_put_blocks(e, &w->flight, &w->id, w->offset, batch);
        mk_buf_drop_front(&w->waiting, batch.n);
    }
    w->offset += batch.n;
    w->in_flight = true;
    mk_write_sync(w->file, &w->write, w->flight.p, w->flight.n, position);
}

static void writer_finish(struct mk_file_writer *w)
{
    const struct mk_id hash = mk_hasher_end(&w->hasher);
    const struct mk_filestore *s = w->store;
    int rv;

    if (!mk_id_eq(&hash, &w->id.hash)) {
        writer_end(w, MK_ECORRUPT);
        return;
    }
    rv = mk_rename(s->env, writer_path(w).text, mk_file_path(&s->g->deployment, &w->id, NULL).text);
    if (rv != 0) {
        writer_end(w, writer_error(rv));
        return;
    }
    w->renamed = w->in_flight = true;
    mk_dir_sync_start(w->file, &w->write, w->folder.text);
}

static void writer_written(struct mk_write_sync *req, int status)
{
    struct mk_file_writer *w = mk_container_of(req, struct mk_file_writer, write);

    w->in_flight = false;
    if (w->store == NULL) {
        writer_free(w);
    } else if (status != 0 || w->renamed) {
        writer_end(w, status != 0 ? writer_error(status) : 0);
    } else if (w->cbs == NULL) {
        writer_abandon(w);
    } else if (w->offset == w->id.size) {
        writer_finish(w);
    } else {
        const uint64_t durable = w->offset;

        writer_write(w);
        w->cbs->ready(w->owner, durable);
    }
}

void mk_file_writer_put(struct mk_file_writer *w, struct mk_bytes bytes)
{
    MK_ASSERT(!w->resuming && bytes.n <= w->id.size - w->offset - w->waiting.n);
    mk_buf_put(&w->waiting, bytes.p, bytes.n);
    if (!w->in_flight && !w->timer.armed) /* more may come in this turn */
        mk_timer_start(w->store->env, &w->timer, 0);
}

/* Keeps one more slice of an earlier attempt; false: there is no more. */
static bool writer_resume_slice(struct mk_file_writer *w)
{
    for (size_t done = 0; done < MK_FILE_PIECE_MAX; done += MK_FILE_BLOCK) {
        const size_t n = mk_min(w->id.size - w->offset, MK_FILE_BLOCK);

        mk_buf_clear(&w->flight);
        if (n == 0 || mk_file_get_blocks(w->file, &w->flight, &w->id, w->offset, n) != 0)
            return false;
        mk_hasher_put(&w->hasher, w->flight.p, n);
        w->offset += n;
    }
    return true;
}

static void writer_timer_cb(struct mk_timer *t)
{
    struct mk_file_writer *w = mk_container_of(t, struct mk_file_writer, timer);
    int rv;

    if (w->resuming && writer_resume_slice(w)) {
        mk_timer_start(w->store->env, t, 0);
        return;
    }
    if (!w->resuming || w->offset == w->id.size) {
        w->resuming = false;
        writer_write(w);
        return;
    }
    w->resuming = false;
    rv = mk_file_truncate(w->file, mk_file_position(w->store->env, w->offset));
    if (rv != 0)
        writer_end(w, writer_error(rv));
    else
        w->cbs->ready(w->owner, w->offset);
}

static int writer_open_file(struct mk_file_writer *w)
{
    struct mk_filestore *s = w->store;
    const struct mk_file_path path = writer_path(w);
    int rv = s->has_folder ? 0 : mk_file_make_folder(s->env, &s->g->deployment);

    if (rv == 0)
        rv = mk_file_open(s->env, &w->file, path.text, MK_OPEN_CREATE);
    if (rv == MK_EEXISTS)
        rv = mk_file_open(s->env, &w->file, path.text, MK_OPEN_WRITE);
    s->has_folder =
        rv == 0 || (s->has_folder && rv != MK_ENOTFOUND); /* somebody may have removed it */
    return rv == 0 ? 0 : writer_error(rv);
}

/* Files stop well before the log and the snapshots would lack room, so that a file can still be
 * removed, and everything else goes on. */
static bool writer_fits(const struct mk_file_writer *w)
{
    const struct mk_filestore *s = w->store;
    uint64_t needed = mk_headroom_disk_needed(s->g), kept = 0;

    needed += needed / 4;
    mk_list_each_of (const struct mk_file_writer, other, &s->writers, node)
        needed += other->cbs != NULL ? other->id.size - other->offset : 0;
    (void)mk_file_size(w->file, &kept);
    return mk_add_sat(mk_env_headroom(s->env).disk_free, kept) >= needed;
}

int mk_file_writer_open(struct mk_filestore *s, struct mk_file_writer **ret,
                        const struct mk_file_id *id, const struct mk_peer *sender,
                        const struct mk_file_writer_cbs *cbs, void *owner)
{
    struct mk_file_writer *w;
    int rv;

    /* A canceled write that lands late would change bytes that are hashed already. */
    mk_list_each_of (const struct mk_file_writer, other, &s->writers, node) {
        if (mk_file_id_eq(&other->id, id) && mk_peer_eq(&other->sender, sender))
            return MK_EINUSE;
    }
    w = mk_alloc(sizeof *w);
    *w = (struct mk_file_writer){.store = s,
                                 .id = *id,
                                 .sender = *sender,
                                 .cbs = cbs,
                                 .owner = owner,
                                 .folder = mk_file_folder(&s->g->deployment),
                                 .timer.cb = writer_timer_cb,
                                 .write.cb = writer_written,
                                 .resuming = true};
    mk_list_add_tail(&s->writers, &w->node);
    rv = writer_open_file(w);
    if (rv == 0 && !writer_fits(w)) {
        (void)mk_unlink(s->env, writer_path(w).text);
        rv = MK_ENOSPACE;
    }
    if (rv != 0) {
        writer_note_result(s, rv);
        writer_free(w);
        return rv;
    }
    writer_claim_partial(w);
    mk_hasher_init(&w->hasher);
    mk_timer_start(s->env, &w->timer, 0);
    *ret = w;
    return 0;
}
