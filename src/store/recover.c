/* recover.c - from files to state.
 *
 *   1. Read every slot's first frame. The highest segment is the tail; its checkpoint
 *      names the other segments that hold live entries, and where each ends.
 *   2. Read those, oldest first, up to their ends, then the tail up to the first bad
 *      frame. Entries below the floor (the tail's checkpoint knows each group's first
 *      index) are not even copied.
 *   3. Look behind the end of the tail, and into slots with a bad first frame, for a
 *      valid frame that is newer: there is none after a crash, since a frame is
 *      written when the one before is durable. One that is there means damage.
 *      Of a damaged frame the good runs are read; whose the lost ones were, the frame's
 *      index says (frame.h). At the end a group is marked damaged if they mattered to it: what an
 *      older slot lost below a group's first entry did not. The log as a whole is damaged only when
 *      that cannot be decided.
 *   4. Sync the tail: what was read may still be in the kernel's memory only (a killed
 *      process), and from now on it is taken for durable.
 *   5. Compare the tail with the segment that was noted as the newest (top.c): an older one means
 *      that a whole file is gone.
 *
 * Slots of no use are spares; those that never had a valid frame are removed. A store without
 * log/key is begun, or refused: begin.c. */
#include "base/assert.h"
#include "store/store_int.h"

#include <internal/libc.h>
#include <mosaik/key.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A slot as found. */
struct found {
    uint32_t file;
    struct mk_buf content; /* in a lean store, only while it is `held` */
    uint64_t size;
    uint64_t segment; /* of its first frame, which may be damaged; 0: none is known */
    uint64_t seq;
    bool listed;
    uint64_t end; /* when listed */
};

/* A run that cannot be read any more. */
struct loss {
    const struct found *in;
    struct mk_run run;
};

struct recovery {
    struct mk_store *s;
    struct found *a;
    size_t n;
    struct found *tail;
    struct found *held; /* in a lean store, the one whose content is in memory */
    struct loss *losses;
    size_t n_losses;
    uint32_t unread; /* a file that could not be read; 0: none */
    struct mk_fault *reterr;
};

static int recover_damage(struct recovery *r, uint32_t file, uint64_t off, const char *what)
{
    char path[32];

    mk_slot_path(path, file);
    return mk_fault(r->reterr, MK_ECORRUPT, "%s: %s at offset %" PRIu64, path, what, off);
}

/* --- reading files --------------------------------------------------------------------- */

static void recover_list_cb(void *arg, const char *name)
{
    struct recovery *r = arg;
    uint32_t file = 0;
    char path[32];

    /* Each purge takes a new number, so there may be more than six digits. */
    for (const char *c = name; *c >= '0' && *c <= '9'; c++)
        file = 10 * file + (uint32_t)(*c - '0');
    mk_slot_path(path, file);
    if (strcmp(path + strlen("log/"), name) != 0)
        return;
    r->a = mk_realloc(r->a, (r->n + 1) * sizeof *r->a);
    r->a[r->n++] = (struct found){.file = file};
}

/* Only a checkpoint, which is the first frame of each slot, begins with a run of no group. */
static bool recover_is_checkpoint(const struct mk_salvage *left)
{
    return left->n_runs > 0 && left->runs[0].group == 0;
}

/* Whose slot is it? A first frame that is damaged counts when a newer one follows it; what is left
 * of a later one is not a first frame, and says that all before it are gone. */
static void recover_read_first(struct mk_store *s, struct found *f)
{
    struct mk_bytes file = mk_buf_bytes(&f->content);
    struct mk_salvage left;
    struct mk_frame frame;
    uint64_t off;

    if (mk_frame_at(&frame, file, 0, s->key)) {
        f->segment = frame.segment;
        f->seq = frame.seq;
        return;
    }
    if (!mk_frame_salvage(&left, file, 0, s->key, 0, 0))
        return;
    if (recover_is_checkpoint(&left) &&
        mk_frame_scan(&frame, &off, file, left.size, s->key, left.segment, left.seq + 1) &&
        frame.segment == left.segment) {
        f->segment = left.segment;
        f->seq = left.seq;
    }
    mk_free(left.runs);
}

static int recover_read_file(struct mk_store *s, struct found *f)
{
    struct mk_file *file;
    uint64_t size;
    char path[32];
    size_t got = 0;
    int rv;

    mk_slot_path(path, f->file);
    rv = mk_file_open(s->env, &file, path, MK_OPEN_READ);
    if (rv != 0)
        return rv;
    rv = mk_file_size(file, &size);
    if (rv == 0)
        rv = mk_file_read(file, mk_buf_grow(&f->content, size), size, 0, &got);
    f->content.n = got;
    mk_file_close(file);
    if (rv == 0)
        mk_frames_decrypt(f->content.p, f->content.n, s->env);
    return rv;
}

static void recover_release(struct recovery *r)
{
    if (r->held != NULL)
        mk_buf_done(&r->held->content);
    r->held = NULL;
}

/* Lent until the next call. It is empty if the file cannot be read again, which is noted. */
static struct mk_bytes recover_content(struct recovery *r, struct found *f)
{
    if (r->s->state.lean && r->held != f) {
        recover_release(r);
        r->held = f;
        if (recover_read_file(r->s, f) != 0 || f->content.n != f->size) {
            r->unread = f->file;
            f->content.n = 0;
        }
    }
    return mk_buf_bytes(&f->content);
}

static int recover_read_all(struct recovery *r)
{
    int rv = mk_dir_list(r->s->env, "log", recover_list_cb, r);

    for (size_t i = 0; i < r->n && rv == 0; i++) {
        struct found *f = &r->a[i];

        rv = recover_read_file(r->s, f);
        f->size = f->content.n;
        if (rv == 0)
            recover_read_first(r->s, f);
        else
            r->unread = f->file;
        if (r->s->state.lean)
            mk_buf_done(&f->content);
    }
    for (size_t i = 0; i < r->n; i++)
        if (r->a[i].segment != 0 && (r->tail == NULL || r->a[i].segment > r->tail->segment))
            r->tail = &r->a[i];
    return rv;
}

/* --- the tail's checkpoint ------------------------------------------------------------------ */

static int recover_list_segment(struct recovery *r, uint64_t segment, uint64_t end)
{
    for (size_t i = 0; i < r->n; i++) {
        struct found *f = &r->a[i];

        if (f->segment != segment || f == r->tail)
            continue;
        f->listed = true;
        f->end = end;
        return end <= f->size ? 0 : recover_damage(r, f->file, f->size, "the file is too short");
    }
    for (size_t i = 0; i < r->n; i++) {
        struct mk_frame frame;
        uint64_t off;

        if (r->a[i].segment == 0 &&
            mk_frame_scan(&frame, &off, recover_content(r, &r->a[i]), 0, r->s->key, segment, 0) &&
            frame.segment == segment)
            return recover_damage(r, r->a[i].file, 0, "a damaged frame with valid ones after it");
    }
    return mk_fault(r->reterr, MK_ECORRUPT, "log: segment %" PRIu64 " is missing", segment);
}

static void recover_floor_set(struct mk_stored *st, uint32_t group, uint64_t first)
{
    if (group >= st->n_floor) {
        size_t n = group + 1;

        st->floor = mk_realloc(st->floor, n * sizeof *st->floor);
        while (st->n_floor < n)
            st->floor[st->n_floor++] = 0;
    }
    st->floor[group] = first;
}

static int recover_read_run(struct recovery *r, const struct mk_run *run)
{
    struct mk_bytes b = run->records;
    struct mk_record rec;
    int rv = 0;

    while (rv == 0 && mk_record_take(&rec, &b)) {
        if (rec.kind == MK_REC_SLOT)
            rv = recover_list_segment(r, rec.index, rec.first);
        else if (rec.kind == MK_REC_EXTENT)
            recover_floor_set(&r->s->state, rec.group, rec.first);
    }
    return rv;
}

static int recover_read_checkpoint(struct recovery *r)
{
    const struct mk_bytes tail = recover_content(r, r->tail);
    struct mk_salvage left;
    bool slots = false;
    int rv = 0;

    r->held = NULL; /* the runs point into it, and other slots may be read meanwhile */
    if (!mk_frame_salvage(&left, tail, 0, r->s->key, r->tail->segment, r->tail->seq))
        return recover_damage(r, r->tail->file, 0, "a damaged checkpoint");
    for (unsigned i = 0; i < left.n_runs && rv == 0; i++) {
        slots = slots || (left.runs[i].good && left.runs[i].group == 0);
        if (left.runs[i].good)
            rv = recover_read_run(r, &left.runs[i]);
    }
    mk_free(left.runs);
    recover_release(r);
    if (r->s->state.lean)
        mk_buf_done(&r->tail->content);
    if (r->tail->segment == 1) /* begin.c made it: of nothing */
        slots = true;
    return rv == 0 && !slots ? recover_damage(r, r->tail->file, 0, "a damaged checkpoint") : rv;
}

/* --- replaying ------------------------------------------------------------------------------- */

static int recover_replay_record(struct recovery *r, struct mk_slot *slot,
                                 const struct mk_record *rec)
{
    struct mk_stored *st = &r->s->state;
    int rv = mk_stored_apply(st, rec, /* keep= */ true);

    if (rv == 0 && rec->kind == MK_REC_ENTRY && rec->group < st->n_numbers &&
        st->by_number[rec->group] != NULL)
        mk_slot_note(slot, st->by_number[rec->group], rec->index);
    return rv;
}

static int recover_replay_frame(struct recovery *r, struct found *f, struct mk_slot *slot,
                                uint64_t off, const struct mk_frame *frame)
{
    struct mk_bytes left = frame->runs, now = {0};
    struct mk_record rec;
    int rv = 0;

    while (rv == 0 && mk_frame_record(&rec, &left, &now))
        rv = recover_replay_record(r, slot, &rec);
    return rv == 0 && left.n == 0 && now.n == 0
               ? 0
               : recover_damage(r, f->file, off, "an invalid record");
}

static void recover_note_loss(struct recovery *r, const struct found *f, const struct mk_run *run)
{
    r->losses = mk_realloc(r->losses, (r->n_losses + 1) * sizeof *r->losses);
    r->losses[r->n_losses++] = (struct loss){f, *run};
}

/* A lost run of a checkpoint that is no group's had its beginning, or its end. */
static int recover_replay_lost(struct recovery *r, struct found *f, const struct mk_run *run,
                               bool first)
{
    struct mk_record rec = {.kind = first ? MK_REC_BEGIN : MK_REC_END};

    if (run->group == 0)
        return mk_stored_apply(&r->s->state, &rec, true);
    recover_note_loss(r, f, run);
    rec = (struct mk_record){.kind = MK_REC_GROUP, .group = run->group, .id = run->id};
    return run->named ? mk_stored_apply(&r->s->state, &rec, true) : 0;
}

static int recover_replay_run(struct recovery *r, struct mk_slot *slot, const struct mk_run *run)
{
    struct mk_bytes b = run->records;
    struct mk_record rec;
    int rv = 0;

    while (rv == 0 && b.n > 0)
        rv = mk_record_take(&rec, &b) ? recover_replay_record(r, slot, &rec) : MK_ECORRUPT;
    return rv;
}

/* What is left of the frame at off. */
static int recover_replay_damaged(struct recovery *r, struct found *f, struct mk_slot *slot,
                                  uint64_t off, uint64_t seq, uint64_t *ret_size)
{
    struct mk_salvage left;
    int rv = 0;

    if (!mk_frame_salvage(&left, mk_buf_bytes(&f->content), off, r->s->key, slot->segment, seq))
        return recover_damage(r, f->file, off, "a damaged frame");
    for (unsigned i = 0; i < left.n_runs && rv == 0; i++)
        rv = left.runs[i].good ? recover_replay_run(r, slot, &left.runs[i])
                               : recover_replay_lost(r, f, &left.runs[i], i == 0);
    mk_free(left.runs);
    *ret_size = left.size;
    return rv == 0 ? 0 : recover_damage(r, f->file, off, "an invalid record");
}

/* Was the frame at off durable once, so that a crash did not tear it? */
static bool recover_was_durable(struct recovery *r, const struct found *f, uint64_t off,
                                uint64_t seq)
{
    struct mk_frame frame;
    uint64_t at;

    return f != r->tail ||
           mk_frame_scan(&frame, &at, mk_buf_bytes(&f->content), off, r->s->key, f->segment, seq);
}

static int recover_replay_slot(struct recovery *r, struct found *f)
{
    struct mk_slot *slot = mk_slot_add(r->s, f->file, f->size);
    struct mk_bytes file = recover_content(r, f);
    uint64_t seq = f->seq, off = 0, size = 0;
    struct mk_frame frame;
    int rv = 0;

    slot->segment = f->segment;
    slot->use = f == r->tail ? MK_SLOT_CURRENT : MK_SLOT_LIVE;
    slot->listed = f->listed;
    while (rv == 0 && (f == r->tail || off < f->end)) {
        if (mk_frame_at(&frame, file, off, r->s->key) && frame.segment == slot->segment &&
            frame.seq == seq) {
            rv = recover_replay_frame(r, f, slot, off, &frame);
            size = frame.size;
            r->s->sealed = frame.n_runs == 0;
        } else if (recover_was_durable(r, f, off, seq)) {
            rv = recover_replay_damaged(r, f, slot, off, seq, &size);
        } else {
            break;
        }
        off += size;
        seq++;
    }
    slot->end = off;
    if (rv == 0 && f != r->tail && off != f->end)
        return recover_damage(r, f->file, off, "a damaged frame");
    if (f == r->tail)
        r->s->frame = seq;
    return rv;
}

static int recover_found_cmp(const void *a, const void *b)
{
    const struct found *x = a, *y = b;

    return x->segment < y->segment ? -1 : x->segment > y->segment ? 1 : 0;
}

/* Nothing newer may be in a slot whose first frame is bad. */
static int recover_look_for_damage(struct recovery *r)
{
    struct mk_frame frame;
    uint64_t off;

    for (size_t i = 0; i < r->n; i++)
        if (r->a[i].segment == 0 && mk_frame_scan(&frame, &off, recover_content(r, &r->a[i]), 0,
                                                  r->s->key, r->tail->segment + 1, r->s->frame))
            return recover_damage(r, r->a[i].file, 0, "a damaged frame with valid ones after it");
    return 0;
}

/* Whose were they, and do they matter? Everything but entries is in the tail's checkpoint, too. */
static void recover_judge_losses(struct recovery *r)
{
    struct mk_stored *st = &r->s->state;

    for (size_t i = 0; i < r->n_losses; i++) {
        const struct loss *l = &r->losses[i];
        struct mk_store_group *g =
            l->run.group < st->n_numbers ? st->by_number[l->run.group] : NULL;
        char path[32];

        if (g == NULL || (l->in != r->tail && l->run.greatest < g->dropped))
            continue;
        mk_slot_path(path, l->in->file);
        snprintf(g->damage, sizeof g->damage, "%s: damaged records in the frame at offset %" PRIu64,
                 path, l->run.at);
        mk_stored_forget(g);
    }
}

/* A copy of a running log may join an old tail with a slot that was purged since (purge.c). */
static bool recover_has_blank(const struct mk_store_group *g)
{
    for (size_t i = 0; i < g->n_kept; i++)
        if (g->kept[i].type == 0)
            return true;
    return false;
}

/* Every entry between first and last was found. */
static int recover_check_extents(struct recovery *r)
{
    for (size_t i = 0; i < r->s->state.n; i++) {
        const struct mk_store_group *g = r->s->state.groups[i];

        if (g->damage[0] != 0)
            continue;
        if (g->last + 1 - g->first != g->n_kept || (g->n_kept > 0 && g->kept_first != g->first) ||
            recover_has_blank(g))
            return mk_fault(r->reterr, MK_ECORRUPT,
                            "log: entries %" PRIu64 " to %" PRIu64 " of a group are not all there",
                            g->first, g->last);
    }
    return 0;
}

static int recover_replay(struct recovery *r)
{
    int rv = recover_read_checkpoint(r);
    uint64_t tail = r->tail->segment;

    if (rv != 0)
        return rv;
    mk_sort(r->a, r->n, sizeof *r->a, recover_found_cmp);
    for (size_t i = 0; i < r->n; i++)
        if (r->a[i].segment == tail)
            r->tail = &r->a[i];
    for (size_t i = 0; i < r->n && rv == 0; i++)
        if (r->a[i].listed || &r->a[i] == r->tail)
            rv = recover_replay_slot(r, &r->a[i]);
    if (rv == 0)
        rv = recover_look_for_damage(r);
    if (rv == 0) {
        recover_judge_losses(r);
        rv = recover_check_extents(r);
    }
    r->s->segment = tail;
    return rv;
}

/* --- afterwards ------------------------------------------------------------------------------ */

static int recover_keep_or_remove_spares(struct recovery *r)
{
    int rv = 0;

    for (size_t i = 0; i < r->n && rv == 0; i++) {
        struct found *f = &r->a[i];
        char path[32];

        if (f->listed || f == r->tail)
            continue;
        mk_slot_path(path, f->file);
        if (f->segment != 0)
            mk_slot_add(r->s, f->file, f->size)->segment = f->segment;
        else
            rv = mk_unlink(r->s->env, path);
        if (f->file >= r->s->next_file)
            r->s->next_file = f->file + 1;
    }
    return rv;
}

/* What was read need not be durable: after a sync that failed a kernel shows what it could not
 * write as if it had, and its next sync, with nothing left to do, succeeds. An entry that is
 * acknowledged on the strength of such a read is gone when power fails, and a later frame that is
 * durable makes a damaged log of it. So the segment is written once more, and that is synced. Those
 * before it were durable before it was begun. */
static int recover_write_again(struct mk_store *s, uint64_t n)
{
    struct mk_buf b = {0};
    size_t got = 0;
    int rv = mk_file_read(s->file, mk_buf_grow(&b, n), n, 0, &got);

    if (rv == 0 && got != n)
        rv = MK_EIO; /* it was there a moment ago */
    if (rv == 0)
        rv = mk_file_write(s->file, b.p, n, 0);
    mk_buf_done(&b);
    return rv;
}

static int recover_open_tail(struct mk_store *s)
{
    const struct mk_slot *slot = mk_slot_current(s);
    char path[32];
    int rv;

    mk_slot_path(path, slot->file);
    rv = mk_file_open(s->env, &s->file, path, MK_OPEN_WRITE);
    if (rv == 0)
        rv = recover_write_again(s, slot->end);
    return rv != 0 ? rv : mk_file_sync(s->file);
}

/* A build of another age wrote it: nothing here is damaged. */
static int recover_other_format(struct recovery *r, uint64_t file, char format)
{
    char path[32];

    mk_slot_path(path, file);
    return mk_fault(r->reterr, MK_ENOTSUP,
                    "%s: the log is of format %c, %s build's; this build understands format %c: "
                    "start that build, or give this member an empty directory, which it fills "
                    "from the others",
                    path, format, format < MK_FRAME_FORMAT ? "an earlier" : "a later",
                    MK_FRAME_FORMAT);
}

static int recover_no_tail(struct recovery *r)
{
    struct mk_frame frame;
    uint64_t off;

    for (size_t i = 0; i < r->n; i++) {
        char format = mk_frame_format(recover_content(r, &r->a[i]));

        if (format >= '0' && format <= '9' && format != MK_FRAME_FORMAT)
            return recover_other_format(r, r->a[i].file, format);
    }
    for (size_t i = 0; i < r->n; i++)
        if (mk_frame_scan(&frame, &off, recover_content(r, &r->a[i]), 0, r->s->key, 0, 0))
            return recover_damage(r, r->a[i].file, 0, "a damaged frame with valid ones after it");
    return mk_fault(r->reterr, MK_ECORRUPT, "log: no valid segment");
}

static int recover_unread(struct recovery *r, int status)
{
    char path[32];

    mk_slot_path(path, r->unread);
    return mk_fault(r->reterr, status, "%s: it cannot be read (%s)", path, mk_strerror(status));
}

static int recover_run(struct recovery *r)
{
    struct mk_top top = {0};
    int rv = mk_top_read(r->s, &top, r->reterr); /* first: a writer may go on meanwhile */

    if (rv != 0)
        return rv;
    rv = recover_read_all(r);
    if (r->unread != 0)
        return recover_unread(r, rv);
    if (rv != 0)
        return mk_fault(r->reterr, rv, "log: %s", mk_strerror(rv));
    if (r->tail == NULL)
        return recover_no_tail(r);
    rv = recover_replay(r);
    if (r->unread != 0)
        return recover_unread(r, MK_EIO);
    if (rv == 0)
        rv = mk_top_check(r->s, &top, r->reterr);
    if (rv != 0 || r->s->read_only)
        return rv;
    rv = recover_keep_or_remove_spares(r);
    if (rv == 0)
        rv = recover_open_tail(r->s);
    if (rv == 0)
        rv = mk_top_open(r->s);
    return rv == 0 ? 0 : mk_fault(r->reterr, rv, "log: %s", mk_strerror(rv));
}

/* A wrong or missing store key is no damage, or the operator would be told to give up the log. */
static int recover_read_key(struct mk_store *s, struct mk_fault *reterr)
{
    struct mk_buf file = {0}, opened = {0};
    const struct mk_buf *key = mk_env_encrypts(s->env) ? &opened : &file;
    int rv = mk_file_load_raw(s->env, MK_STORE_KEY_PATH, MK_FRAME_KEY + MK_CIPHER_FILE_MORE, &file);

    if (rv != 0)
        rv = mk_fault(reterr, rv == MK_ELIMIT ? MK_ECORRUPT : rv, MK_STORE_KEY_PATH ": %s",
                      mk_strerror(rv == MK_ELIMIT ? MK_ECORRUPT : rv));
    else if (key == &opened)
        rv = mk_cipher_open_file(s->env, &opened, MK_STORE_KEY_PATH, mk_buf_bytes(&file), reterr);
    else if (mk_cipher_is_file(mk_buf_bytes(&file)))
        rv = mk_fault(reterr, MK_EINVALID,
                      MK_STORE_KEY_PATH ": the store is encrypted, but no key is given; name its "
                                        "key as `store_key` in the node file");
    if (rv == 0 && key->n != MK_FRAME_KEY)
        rv = mk_fault(reterr, MK_ECORRUPT, MK_STORE_KEY_PATH ": %s", mk_strerror(MK_ECORRUPT));
    if (rv == 0)
        memcpy(s->key, key->p, MK_FRAME_KEY);
    mk_buf_wipe(&opened);
    mk_buf_done(&file);
    return rv;
}

int mk_recover(struct mk_store *s, struct mk_fault *reterr)
{
    struct recovery r = {.s = s, .reterr = reterr};
    struct mk_fault why = {{0}};
    int rv = recover_read_key(s, &why);

    if (rv == MK_ENOTFOUND && !s->read_only)
        return mk_begin(s, reterr);
    if (rv != 0)
        return mk_fault_from(reterr, rv, &why, "%s", why.text);
    rv = recover_run(&r);
    for (size_t i = 0; i < r.n; i++)
        mk_buf_done(&r.a[i].content);
    mk_free(r.a);
    mk_free(r.losses);
    return rv;
}
