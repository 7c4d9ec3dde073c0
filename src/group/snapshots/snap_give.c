/* Serving snapshots: a member that was away too long asks for one chunk after the other.
 *
 * The asker sets the pace: it asks for some chunks ahead, each is read and checked on a
 * thread and sent, one at a time per member. What lies behind the content is the table of the
 * chunks' hashes, which it asks for first.
 *
 * Wants and chunks have a conversation of their own, so that the group's other messages pass them,
 * and the next chunk is read only when that has taken the last.
 *
 * While commits are under way it gives half of the time only: each chunk is followed by a pause
 * as long as it took, since the asker's disk, the links and the processors are often shared with
 * those that the commits wait for.
 *
 * The file stays open while somebody asks for it, a newer one or not, and for a minute
 * after a link was lost: a member that reconnects resumes where it was. It counts as being given
 * until the asker has nearly all of the log behind it, too, so that the log is not cut before.
 *
 * Failure modes: the file is gone (a restart): an empty chunk says so, and consensus offers
 * another. A chunk is not what its hash says: our disk has flipped a bit; the chunk is not given,
 * and a new snapshot is taken of the state in memory, which is whole. The disk cannot be read: this
 * member stops, and another leads. */
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/snapshots/snapshots.h"

#include <stdio.h>

#define KEPT_NS (60 * MK_S)
#define BUSY_NS (200 * MK_MS) /* after a write this recent, commits come first */
#define PAUSE_MAX_NS (50 * MK_MS)

struct mk_giving {
    struct mk_member *m;
    struct mk_snap_reader *reader;
    uint64_t index;
    struct mk_snap_info info;
    struct mk_sealed_copy sealed; /* where a minority may lie; they go before the table */
    uint64_t until_ns;
    uint64_t opened_ns, bytes;  /* given since */
    uint64_t sent_ns, pause_ns; /* when the last chunk left; how long the next one waits for it */
    struct mk_timer pause;
    bool given;                        /* it has had the last chunk */
    uint64_t wants[MK_SNAP_WANTS_MAX]; /* offsets; a ring */
    unsigned first, n;
    struct mk_work work;
    bool working;
    /* work's own while it works */
    uint64_t offset;
    struct mk_buf chunk;
    int status;
};

static void give_send_chunk(struct mk_member *m, uint64_t index, uint64_t offset,
                            struct mk_bytes bytes)
{
    struct mk_buf head = {0};

    if (m->chunks.conv == NULL) /* it was closed during the read */
        return;
    mk_put_varint(&head, index); /* a SnapChunk, without a copy of its bytes */
    mk_put_varint(&head, offset);
    mk_put_varint(&head, bytes.n);
    /* An outbox is full only if the member asks and does not read. */
    (void)mk_outbox_put(&m->chunks, (struct mk_bytes[]){mk_buf_bytes(&head), bytes}, 2);
    mk_buf_done(&head);
}

void mk_snap_give_stop(struct mk_member *m)
{
    struct mk_giving *x = m->giving;

    if (x == NULL)
        return;
    m->giving = NULL;
    mk_timer_stop(&x->pause);
    if (x->working)
        mk_work_cancel(&x->work);
    mk_snap_close(x->reader);
    mk_buf_done(&x->chunk);
    mk_free(x);
}

void mk_snap_give_stop_below(struct mk_group *g, uint64_t index)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->giving != NULL && g->members.v[i]->giving->index < index)
            mk_snap_give_stop(g->members.v[i]);
}

bool mk_snap_gives(const struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->giving != NULL)
            return true;
    return false;
}

uint64_t mk_snap_give_deadline(const struct mk_group *g)
{
    uint64_t at = UINT64_MAX;

    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->giving != NULL && g->members.v[i]->giving->until_ns < at)
            at = g->members.v[i]->giving->until_ns;
    return at;
}

/* It is not needed any more: the asker has it, and the log. */
static bool give_is_over(const struct mk_group *g, const struct mk_member *m)
{
    uint64_t match;

    if (!m->giving->given || m->giving->n > 0 || m->giving->working)
        return false;
    if (!mk_order_is_hub(m->g))
        return true;
    match = g->ordering->stored_by(m);
    return match >= m->giving->index && match + g->options.trailing / 2 >= g->order.committed;
}

void mk_snap_give_old(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (m->giving != NULL && (give_is_over(g, m) || mk_now(g->env) >= m->giving->until_ns))
            mk_snap_give_stop(m);
    }
}

/* It cannot be given any more. */
static void give_up(struct mk_giving *x, int status)
{
    struct mk_member *m = x->m;
    struct mk_group *g = m->g;
    struct mk_fault f = {{0}};

    give_send_chunk(m, x->index, x->offset, MK_BYTES(NULL, 0));
    if (status == MK_ECORRUPT) {
        (void)mk_snap_place(x->reader, x->offset / MK_SNAP_CHUNK, &f);
        mk_group_damaged(g, f.text);
        mk_snap_again(g);
    } else {
        mk_group_fail(g, status, "the snapshot could not be read");
    }
    mk_snap_give_stop(m);
}

static void give_next(struct mk_giving *x);

static void give_pause_over(struct mk_timer *t)
{
    give_next(mk_container_of(t, struct mk_giving, pause));
}

/* A chunk leaves: how long did it take, and is anybody else to be served meanwhile? */
static void give_note_sent(struct mk_giving *x)
{
    struct mk_group *g = x->m->g;
    uint64_t now = mk_now(g->env), took = now - x->sent_ns - x->pause_ns;

    x->pause_ns = 0;
    if (x->sent_ns != 0 && now < g->apply.moved_ns + BUSY_NS)
        x->pause_ns = took < PAUSE_MAX_NS ? took : PAUSE_MAX_NS;
    MK_ORDER_NOTIFY(g, MK_ORDER_MEMBER_SERVED, x->m, x->chunk.n);
    x->pause_ns = mk_max(x->pause_ns, mk_sub_sat(x->m->unserved_ns, now));
    x->sent_ns = now;
    if (x->pause_ns > 0)
        mk_timer_start(g->env, &x->pause, now + x->pause_ns);
}

/* The log follows the snapshot, and need not find out again what the path carries. */
static void give_tell_consensus(const struct mk_giving *x)
{
    struct mk_member *m = x->m;
    uint64_t ms = (mk_now(m->g->env) - x->opened_ns) / MK_MS;
    uint64_t buffered = 2 * MK_NET_WINDOW; /* given, but perhaps not sent yet */

    if (m->up && m->g->order.is_open && x->bytes > buffered)
        MK_ORDER_NOTIFY(m->g, MK_ORDER_MEMBER_PATH, m,
                        (x->bytes - buffered) / (ms + 1) * mk_link_rtt(m->conv->link).srtt_ms);
}

static void give_read_done(struct mk_work *w)
{
    struct mk_giving *x = mk_container_of(w, struct mk_giving, work);

    x->working = false;
    if (x->status != 0) {
        give_up(x, x->status);
        return;
    }
    x->m->g->snap_give.bytes += x->chunk.n;
    give_send_chunk(x->m, x->index, x->offset, mk_buf_bytes(&x->chunk));
    give_note_sent(x);
    x->bytes += x->chunk.n;
    x->until_ns = mk_now(x->m->g->env) + KEPT_NS;
    if (x->offset + x->chunk.n == x->info.size) {
        x->given = true;
        give_tell_consensus(x);
    }
    give_next(x);
}

static void give_read_run(struct mk_work *w)
{
    struct mk_giving *x = mk_container_of(w, struct mk_giving, work);

    mk_buf_clear(&x->chunk);
    x->status = mk_snap_chunk(x->reader, &x->chunk, x->offset / MK_SNAP_CHUNK);
}

static void give_send_seals(struct mk_giving *x)
{
    struct mk_sealed sealed = mk_sealed_of(&x->sealed);
    struct mk_buf pc = {0};

    mk_encode(&pc, &mk_sealed_type, &sealed);
    give_send_chunk(x->m, x->index, MK_SNAP_SEALS_AT, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
}

static void give_send_table(struct mk_giving *x, uint64_t at)
{
    uint64_t size = mk_snap_chunks(x->info.size) * sizeof(struct mk_id);
    uint64_t n = at < size ? size - at : 0;

    if (at == 0 && x->sealed.point.index == x->index)
        give_send_seals(x);
    if (n > MK_WIRE_CHUNK)
        n = MK_WIRE_CHUNK;
    give_send_chunk(x->m, x->index, x->info.size + at,
                    MK_BYTES((const uint8_t *)mk_snap_table(x->reader) + (n > 0 ? at : 0), n));
}

static void give_next(struct mk_giving *x)
{
    while (!x->working && !x->pause.armed && x->n > 0 && x->m->chunks.held.n == 0) {
        uint64_t offset = x->wants[x->first];

        x->first = (x->first + 1) % MK_SNAP_WANTS_MAX;
        x->n--;
        if (offset >= x->info.size) {
            give_send_table(x, offset - x->info.size);
            continue;
        }
        x->offset = offset;
        x->working = true;
        mk_work_start(x->m->g->env, &x->work);
    }
}

static int give_open(struct mk_group *g, struct mk_member *m, uint64_t index,
                     struct mk_fault *reterr)
{
    struct mk_giving *x;
    int rv;

    if (m->giving != NULL && m->giving->index == index)
        return 0;
    mk_snap_give_stop(m);
    x = mk_alloc(sizeof *x);
    rv = mk_snap_open(g->disk, &x->reader, &x->info, index, reterr);
    if (rv != 0) {
        mk_free(x);
        return rv;
    }
    x->m = m;
    x->index = index;
    (void)mk_fact_get_sealed(g, &x->sealed, FACT_SNAPSHOT_SEALS);
    x->opened_ns = mk_now(g->env);
    x->work = (struct mk_work){.run = give_read_run, .done = give_read_done};
    x->pause.cb = give_pause_over;
    if (m->unserved_ns > x->opened_ns) /* or it could ask for another snapshot to end its pause */
        mk_timer_start(g->env, &x->pause, m->unserved_ns);
    m->giving = x;
    return 0;
}

static void give_wanted(struct mk_group *g, struct mk_member *m, const struct mk_snap_want *w)
{
    struct mk_fault f = {{0}};
    struct mk_giving *x;
    int rv = !g->order.is_open ? MK_ENOTFOUND : give_open(g, m, w->index, &f);

    if (rv != 0) {
        give_send_chunk(m, w->index, w->offset, MK_BYTES(NULL, 0));
        if (rv == MK_ECORRUPT) {
            mk_group_damaged(g, f.text);
            mk_snap_again(g);
        } else if (rv != MK_ENOTFOUND) {
            mk_group_fail(g, rv, "the snapshot could not be read");
        }
        return;
    }
    x = m->giving;
    x->until_ns = mk_now(g->env) + KEPT_NS;
    if (x->n > 0 && w->offset <= x->wants[(x->first + x->n - 1) % MK_SNAP_WANTS_MAX])
        x->n = 0; /* it resumes, and asks again for all that it lacks */
    if (x->n == MK_SNAP_WANTS_MAX || (w->offset < x->info.size && w->offset % MK_SNAP_CHUNK != 0))
        return; /* nobody of us asks so */
    x->wants[(x->first + x->n++) % MK_SNAP_WANTS_MAX] = w->offset;
    give_next(x);
}

/* --- the conversation "snapshot" ----------------------------------------------------------- */

static void give_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_member *m = c->owner;

    (void)close;
    (void)detail;
    mk_outbox_done(&m->chunks);
    if (m->giving != NULL)
        m->giving->n = 0;
}

void mk_snap_give_close(struct mk_member *m)
{
    struct mk_conv *c = m->chunks.conv;

    if (c == NULL)
        return;
    give_on_closed(c, MK_CLOSE_NONE, NULL);
    mk_conv_close(c, MK_CLOSE_NONE, NULL);
}

static void give_on_message(struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_member *m = c->owner;
    struct mk_arena arena = {0};
    struct mk_fault f = {{0}};
    struct mk_snap_want want;

    mk_conv_consumed(c, bytes.n);
    if (mk_decode(&want, &mk_snap_want_type, bytes, &arena, &f) != 0)
        mk_member_drop(m, MK_CLOSE_MALFORMED, f.text);
    else
        give_wanted(m->g, m, &want);
    mk_arena_done(&arena);
}

static void give_on_writable(struct mk_conv *c)
{
    struct mk_member *m = c->owner;

    mk_outbox_flush(&m->chunks);
    if (m->giving != NULL)
        give_next(m->giving);
}

unsigned mk_snap_give_accept(struct mk_group *g, struct mk_conv *c, char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {
        .message = give_on_message, .writable = give_on_writable, .closed = give_on_closed};
    struct mk_member *m = mk_member_of_peer(g, mk_link_peer(c->link));

    if (m == NULL || !m->up) {
        snprintf(detail, MK_REASON_MAX, "only a member that is admitted is given a snapshot");
        return MK_CLOSE_REFUSED;
    }
    mk_snap_give_close(m);
    m->chunks.conv = c;
    c->cbs = &cbs;
    c->owner = m;
    return 0;
}
