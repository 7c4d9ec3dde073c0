/* purge.c - removes from the log's files every entry that no group keeps (mk_store_purge()).
 *
 *   delete the used spares --> begin a slot that was never used --> delete the slots that this
 *   frees --> rewrite each older slot with its dead entries blanked, the newest first
 *
 * A rewritten slot has the same frames at the same offsets, and replaces the old file by a rename.
 * So a crash leaves one of two files that recover alike, and the other groups need not take part,
 * or even run. Writes go on meanwhile. */
#include "base/assert.h"
#include "store/store_int.h"

#include <string.h>

#define PURGE_PATH "log/purge.tmp"
#define PURGE_FACT "purge" /* u64le: the last segment before one; putting it causes the write */
#define PURGE_POLL_NS (20 * MK_MS)

static void purge_later(struct mk_store *s, uint64_t ns)
{
    mk_timer_start(s->env, &s->purge.timer, mk_now(s->env) + ns);
}

static void purge_release(struct mk_purge *p)
{
    if (p->file != NULL)
        mk_file_close(p->file);
    p->file = NULL;
    mk_buf_done(&p->content);
}

/* The next round is set off first, since a callback may close the store. */
static void purge_end(struct mk_store *s, int status)
{
    struct mk_purge *p = &s->purge;
    struct mk_list served, *at;

    purge_release(p);
    (void)mk_unlink(s->env, PURGE_PATH);
    if (status == 0)
        status = p->status != 0 ? p->status : mk_dir_sync(s->env, "log");
    mk_free(p->kept);
    p->kept = NULL;
    p->stage = MK_PURGE_IDLE;
    mk_list_init(&served);
    while ((at = mk_list_pop(&p->served)) != NULL)
        mk_list_add_tail(&served, at);
    if (!mk_list_empty(&p->waiting))
        purge_later(s, 0);
    while ((at = mk_list_pop(&served)) != NULL) {
        struct mk_store_wait *w = mk_container_of(at, struct mk_store_wait, node);

        w->cb(w, status);
    }
}

void mk_purge_spares(struct mk_store *s)
{
    for (size_t i = s->n_slots; i > 0 && s->purge.stage != MK_PURGE_IDLE; i--) {
        struct mk_slot *slot = &s->slots[i - 1];
        char path[32];
        int rv;

        if (slot->use != MK_SLOT_SPARE || slot->segment == 0)
            continue;
        mk_slot_path(path, slot->file);
        rv = mk_unlink(s->env, path);
        if (rv != 0) {
            s->purge.status = rv;
            continue;
        }
        mk_free(slot->extents);
        *slot = s->slots[--s->n_slots];
    }
}

/* --- one slot --------------------------------------------------------------------------------- */

/* It is asked about the newest entry first. An entry replaces all earlier ones from its index on.
 */
static bool purge_is_dead(struct mk_purge *p, const struct mk_record *r)
{
    struct mk_purge_kept *kept = r->group < p->n_kept ? &p->kept[r->group] : NULL;

    if (kept == NULL || r->index >= kept->end)
        return true;
    kept->end = r->index;
    return r->index < kept->first;
}

/* Lists the slot's entries and facts, in order. MK_ECORRUPT: a frame is damaged. */
static int purge_list_records(const struct mk_store *s, struct mk_buf *out)
{
    const struct mk_bytes content = mk_buf_bytes(&s->purge.content);
    struct mk_frame frame;

    for (uint64_t at = 0; at < content.n; at += frame.size) {
        struct mk_bytes now = {0};
        struct mk_record r;

        if (!mk_frame_at(&frame, content, at, s->key))
            return MK_ECORRUPT;
        while (mk_frame_record(&r, &frame.runs, &now))
            if (r.kind == MK_REC_ENTRY || r.kind == MK_REC_FACT)
                mk_buf_put(out, &r, sizeof r);
    }
    return 0;
}

/* Every fact of an older slot is dead, since the newest checkpoint repeats those that count. */
static int purge_blank(struct mk_store *s, bool *ret_changed)
{
    struct mk_purge *p = &s->purge;
    struct mk_buf list = {0};
    const int rv = purge_list_records(s, &list);
    const struct mk_record *v = (const struct mk_record *)(const void *)list.p;

    for (size_t i = list.n / sizeof *v; rv == 0 && i > 0; i--)
        if (v[i - 1].kind == MK_REC_FACT || purge_is_dead(p, &v[i - 1]))
            *ret_changed |= mk_record_blank(p->content.p, &v[i - 1]);
    mk_buf_done(&list);
    return rv;
}

static int purge_read(struct mk_store *s, const struct mk_slot *slot)
{
    struct mk_buf *content = &s->purge.content;
    struct mk_file *file;
    char path[32];
    size_t got = 0;
    int rv;

    mk_slot_path(path, slot->file);
    rv = mk_file_open(s->env, &file, path, MK_OPEN_READ);
    if (rv != 0)
        return rv;
    mk_buf_clear(content);
    rv = mk_file_read(file, mk_buf_grow(content, slot->end), slot->end, 0, &got);
    mk_file_close(file);
    if (rv == 0 && got != slot->end)
        rv = MK_ECORRUPT;
    if (rv == 0)
        mk_frames_decrypt(content->p, content->n, s->env);
    return rv;
}

/* The newest live slot up to that segment; NULL: there is none. */
static struct mk_slot *purge_slot_upto(struct mk_store *s, uint64_t segment)
{
    struct mk_slot *best = NULL;

    for (size_t i = 0; i < s->n_slots; i++) {
        struct mk_slot *slot = &s->slots[i];

        if (slot->use == MK_SLOT_LIVE && slot->segment <= segment &&
            (best == NULL || slot->segment > best->segment))
            best = slot;
    }
    return best;
}

/* The slot may be used again at any time, so the rename must be durable at once. */
static int purge_replace(struct mk_store *s)
{
    struct mk_slot *slot = purge_slot_upto(s, s->purge.segment);
    char path[32];
    int rv;

    if (slot == NULL || slot->segment != s->purge.segment) /* it was deleted meanwhile */
        return 0;
    mk_slot_path(path, slot->file);
    rv = mk_rename(s->env, PURGE_PATH, path);
    if (rv != 0)
        return rv;
    slot->size = slot->end;
    slot->stamp = (struct mk_file_stamp){0};
    rv = mk_dir_sync(s->env, "log");
    if (rv != 0)
        mk_store_die(s, rv);
    return rv;
}

static void purge_written(struct mk_write_sync *w, int status)
{
    struct mk_store *s = mk_container_of(w, struct mk_store, purge.write);

    s->purge.writing = false;
    purge_release(&s->purge);
    if (s->closing) {
        mk_store_closed(s);
        return;
    }
    if (status == 0)
        status = s->status != 0 ? s->status : purge_replace(s);
    if (status != 0) {
        purge_end(s, status);
        return;
    }
    s->purge.segment--;
    purge_later(s, 0);
}

static int purge_write(struct mk_store *s)
{
    struct mk_purge *p = &s->purge;
    int rv = mk_unlink(s->env, PURGE_PATH);

    if (rv == 0 || rv == MK_ENOTFOUND)
        rv = mk_file_open(s->env, &p->file, PURGE_PATH, MK_OPEN_CREATE);
    if (rv != 0)
        return rv;
    mk_frames_reseal(p->content.p, p->content.n, s->key, s->env);
    p->writing = true;
    p->write.cb = purge_written;
    mk_write_sync(p->file, &p->write, p->content.p, p->content.n, 0);
    return 0;
}

/* What lies behind a slot's last frame is from an earlier use, or a torn write, and is cut off. */
static void purge_next_slot(struct mk_store *s)
{
    const struct mk_slot *slot = purge_slot_upto(s, s->purge.segment);
    bool changed = false;
    int rv;

    if (slot == NULL) {
        purge_end(s, 0);
        return;
    }
    s->purge.segment = slot->segment;
    rv = purge_read(s, slot);
    if (rv == 0)
        rv = purge_blank(s, &changed);
    if (rv == 0 && (changed || slot->size > slot->end))
        rv = purge_write(s);
    if (rv != 0) {
        purge_end(s, rv);
    } else if (!s->purge.writing) {
        s->purge.segment--;
        purge_later(s, 0);
    }
}

/* --- the steps before ------------------------------------------------------------------------- */

static void purge_rotated(struct mk_store_wait *w, int status)
{
    struct mk_store *s = mk_container_of(w, struct mk_store, purge.rotation);

    MK_ASSERT(status != 0 || s->segment > s->purge.segment);
    s->purge.stage = MK_PURGE_REWRITES;
    purge_later(s, 0);
}

/* What the groups keep now is durable once the next frame is, and that frame begins a slot. */
static int purge_rotate(struct mk_store *s)
{
    struct mk_purge *p = &s->purge;
    struct mk_buf fact = {0};
    uint64_t lsn = 0;
    int rv;

    p->n_kept = s->state.n_numbers;
    p->kept = mk_alloc((p->n_kept + 1) * sizeof *p->kept);
    for (size_t i = 0; i < p->n_kept; i++) {
        const struct mk_store_group *g = s->state.by_number[i];

        if (g != NULL) /* the extent of a damaged group is not to be relied on */
            p->kept[i] = g->damage[0] != 0 ? (struct mk_purge_kept){0, UINT64_MAX}
                                           : (struct mk_purge_kept){g->first, g->last + 1};
    }
    p->segment = s->segment;
    mk_buf_put_u64le(&fact, s->segment);
    rv = mk_store_put(mk_store_group(s, &mk_top_own), &lsn, PURGE_FACT, mk_buf_bytes(&fact));
    mk_buf_done(&fact);
    if (rv != 0)
        return rv;
    s->rotate_now = true;
    p->stage = MK_PURGE_ROTATES;
    p->rotation.cb = purge_rotated;
    mk_store_wait(s, &p->rotation, lsn);
    return 0;
}

/* Without a spare at hand the rotation would hold up all writes, on a full disk for long. */
static int purge_prepare(struct mk_store *s)
{
    mk_purge_spares(s);
    if (s->purge.status != 0)
        return s->purge.status;
    if (!s->rotating && mk_slot_spare(s, 0) != NULL)
        return purge_rotate(s);
    if (mk_store_is_full(s))
        return MK_ENOSPACE;
    mk_slot_prepare(s, 0);
    purge_later(s, PURGE_POLL_NS);
    return 0;
}

static void purge_step(struct mk_timer *t)
{
    struct mk_store *s = mk_container_of(t, struct mk_store, purge.timer);
    struct mk_purge *p = &s->purge;
    struct mk_list *at;
    int rv = s->status;

    MK_ASSERT(p->stage != MK_PURGE_ROTATES && !p->writing);
    if (p->stage == MK_PURGE_IDLE) {
        while ((at = mk_list_pop(&p->waiting)) != NULL)
            mk_list_add_tail(&p->served, at);
        p->stage = MK_PURGE_PREPARES;
        p->status = 0;
    }
    if (rv == 0 && p->stage == MK_PURGE_REWRITES)
        purge_next_slot(s);
    else if (rv != 0 || (rv = purge_prepare(s)) != 0)
        purge_end(s, rv);
}

void mk_store_purge(struct mk_store *s, struct mk_store_wait *w)
{
    MK_ASSERT(!s->read_only);
    mk_list_add_tail(&s->purge.waiting, &w->node);
    if (s->purge.stage == MK_PURGE_IDLE)
        purge_later(s, 0);
}

void mk_purge_init(struct mk_store *s)
{
    mk_list_init(&s->purge.waiting);
    mk_list_init(&s->purge.served);
    s->purge.timer.cb = purge_step;
}

void mk_purge_stop(struct mk_store *s)
{
    mk_timer_stop(&s->purge.timer);
    mk_store_wait_cancel(&s->purge.rotation);
    while (mk_list_pop(&s->purge.waiting) != NULL || mk_list_pop(&s->purge.served) != NULL)
        continue;
}

void mk_purge_done(struct mk_store *s)
{
    purge_release(&s->purge);
    mk_free(s->purge.kept);
}
