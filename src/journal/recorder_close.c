/* recorder_close.c - turns pending records into blocks once they are certified (recorder.h). */
#include "journal/recorder_int.h"

#include "base/assert.h"
#include "state/runs.h"
#include "state/slices.h"

void mk_recorder_mark_of(const struct mk_recorder *r, struct recorder_mark *ret)
{
    struct mk_state *s = recorder_state(r);

    *ret = (struct recorder_mark){recorder_last(r), recorder_receipts(s)->index};
    for (unsigned i = 0; i < r->ends.n; i++) {
        const struct mk_surface *x = mk_surfaces_find(mk_state_surfaces(s), &r->ends.v[i].surface);

        ret->indexes[i] = x != NULL ? x->index : 0;
    }
}

struct recorder_certificates {
    struct mk_certificate v[MK_SURFACES_MAX + 1];
    struct mk_peer_signature rooms[MK_SURFACES_MAX + 1][MK_ROSTER_MAX];
    size_t n;
};

static bool recorder_certify(const struct mk_recorder *r, struct recorder_certificates *io,
                             unsigned surface, uint64_t index)
{
    const size_t at = io->n++;

    return r->ops->certificate(r->arg, surface, index, &io->v[at], io->rooms[at]) &&
           (io->v[at].head.time_ms + 2 * (uint64_t)RECORDER_STALE_MS >= r->since_ms ||
            mk_now(r->env) >= r->since_ns + RECORDER_RENEW_NS);
}

static bool recorder_certify_all(const struct mk_recorder *r, struct recorder_certificates *ret,
                                 const struct recorder_mark *m)
{
    struct mk_surfaces *all = mk_state_surfaces(recorder_state(r));

    ret->n = 0;
    if (m->receipts > r->ends.receipts && !recorder_certify(r, ret, all->n, m->receipts))
        return false;
    for (unsigned i = 0; i < r->ends.n; i++) {
        const struct mk_surface *x = mk_surfaces_find(all, &r->ends.v[i].surface);

        if (m->indexes[i] > r->ends.v[i].index &&
            (x == NULL || !recorder_certify(r, ret, (unsigned)(x - all->v), m->indexes[i])))
            return false;
    }
    return true;
}

static void recorder_forget_before(struct mk_recorder *r, struct recorder_stop end)
{
    size_t n_stops = 0;
    unsigned n_marks = 0;

    for (size_t i = 0; i < recorder_n_stops(r); i++) {
        struct recorder_stop stop = recorder_stops(r)[i];

        stop.offset -= mk_min(stop.offset, end.offset);
        if (stop.offset > 0)
            recorder_stops(r)[n_stops++] = stop;
    }
    r->stops.n = n_stops * sizeof end;
    for (unsigned i = 0; i < r->n_marks; i++) {
        if (r->marks[i].stop.offset <= end.offset)
            continue;
        r->marks[n_marks] = r->marks[i];
        r->marks[n_marks++].stop.offset -= end.offset;
    }
    r->n_marks = n_marks;
    /* A busy member keeps the buffer. */
    if (end.offset == r->pending.n &&
        (end.offset < RECORDER_BLOCK_BYTES || r->pending.cap > (size_t)4 * RECORDER_BLOCK_BYTES))
        mk_buf_done(&r->pending);
    else
        mk_buf_drop_front(&r->pending, end.offset);
    r->base = (struct recorder_stop){end.entry, 0, end.point};
    r->final_entry = mk_max(r->final_entry, end.entry);
    r->since_ns = mk_now(r->env);
    r->since_ms = mk_wall_ms(r->env);
}

/* A reader could not tell such commits from those of a command whose receipt is withheld. */
bool mk_recorder_needs_barrier(const struct mk_recorder *r, struct recorder_stop end)
{
    return end.unproven != 0 && mk_state_tolerates_liars(recorder_state(r));
}

static bool recorder_close_at(struct mk_recorder *r, const struct recorder_mark *m)
{
    struct recorder_certificates *found = mk_realloc(NULL, sizeof *found);
    struct mk_journal_block b = recorder_block(r, &m->stop);
    const bool is_certified =
        !mk_recorder_needs_barrier(r, m->stop) && recorder_certify_all(r, found, m);

    if (is_certified) {
        b.head.certificates = (struct mk_block_certificates){found->v, found->n};
        (void)mk_journal_append(r->journal, &b, r->ops->reserve(r->arg));
        mk_block_after(&r->ends, &b.head);
        recorder_forget_before(r, m->stop);
        b = recorder_block(r, &r->base);
        MK_ASSERT(mk_block_start(&b.head).count == r->base.point.count);
    }
    mk_free(found);
    return is_certified;
}

/* The present state counts as a mark, since the last one may have been before a restart. */
void mk_recorder_close(struct mk_recorder *r)
{
    struct mk_state *s = recorder_state(r);
    struct recorder_mark now;

    if (r->pending.n == 0 || mk_state_in_doubt(s))
        return;
    if (!mk_state_is_partial(s) && mk_state_index(s) == r->entry &&
        recorder_count_of(s) == recorder_last(r).point.count) {
        mk_recorder_mark_of(r, &now);
        if (recorder_close_at(r, &now))
            return;
    }
    for (unsigned i = r->n_marks; i > 0 && !recorder_close_at(r, &r->marks[i - 1]); i--)
        continue;
}

void mk_recorder_renew(struct mk_recorder *r)
{
    if (r->renewed_ns != 0 && mk_now(r->env) < r->renewed_ns + RECORDER_RENEW_NS)
        return;
    r->renewed_ns = mk_now(r->env);
    r->ops->renew(r->arg);
}

static void recorder_ask_for_barrier(struct mk_recorder *r)
{
    if (!mk_recorder_needs_barrier(r, recorder_last(r)) || mk_now(r->env) < r->barrier_ns)
        return;
    r->barrier_ns = mk_now(r->env) + RECORDER_GATHER_NS;
    r->ops->barrier(r->arg);
}

void mk_recorder_try_in(struct mk_recorder *r, uint64_t ns)
{
    r->due_ns = mk_now(r->env) + ns;
    mk_timer_start(r->env, &r->timer, r->due_ns);
}

void mk_recorder_timer_cb(struct mk_timer *t)
{
    struct mk_recorder *r = mk_container_of(t, struct mk_recorder, timer);
    uint64_t waited_ns;

    mk_recorder_close(r);
    if (r->pending.n == 0)
        return;
    recorder_ask_for_barrier(r);
    waited_ns = mk_now(r->env) - r->since_ns;
    if (waited_ns >= RECORDER_RENEW_NS)
        mk_recorder_renew(r);
    mk_recorder_try_in(
        r, waited_ns == 0 ? RECORDER_GATHER_NS
                          : mk_min(mk_max(waited_ns / 8, RECORDER_POLL_NS), RECORDER_POLL_MAX_NS));
}

void mk_recorder_hurry(struct mk_recorder *r)
{
    mk_recorder_close(r);
    mk_journal_hurry(r->journal);
}

void mk_recorder_end_segment(struct mk_recorder *r, uint64_t before_ms)
{
    const struct mk_segment *v;
    struct mk_journal_block b;
    size_t n;

    mk_journal_flush(r->journal);
    v = mk_journal_segments(r->journal, &n);
    if (n == 0 || v[n - 1].end.time_ms == 0 || v[n - 1].end.time_ms >= before_ms)
        return;
    b = recorder_block(r, &r->base);
    mk_journal_end_segment(r->journal);
    (void)mk_journal_append(r->journal, &b, /* reserve= */ 0);
    mk_journal_flush(r->journal);
}

void mk_recorder_save_timer_cb(struct mk_timer *t)
{
    const struct mk_recorder *r = mk_container_of(t, struct mk_recorder, save_timer);

    r->ops->wake(r->arg);
}

static bool recorder_has_pending(const struct mk_recorder *r, uint64_t index)
{
    return r->stops.n > 0 && recorder_stops(r)[0].entry <= index;
}

static void recorder_save_now(struct mk_recorder *r, uint64_t index)
{
    struct recorder_stop end = {0};
    struct mk_buf tail = {0};
    struct mk_journal_block b;

    for (size_t i = 0; i < recorder_n_stops(r) && recorder_stops(r)[i].entry <= index; i++)
        end = recorder_stops(r)[i];
    mk_journal_flush(r->journal);
    if (end.offset == 0 || mk_journal_error(r->journal) != 0 ||
        end.offset > mk_journal_memory_limit(r->env) / 2) /* it is copied twice */
        return;
    b = recorder_block(r, &end);
    mk_block_put(&tail, &b);
    (void)mk_journal_store_file(r->journal, RECORDER_TAIL, mk_buf_bytes(&tail));
    mk_buf_done(&tail);
}

/* Blocking the loop for a disk would delay every write of the committee. */
bool mk_recorder_save(struct mk_recorder *r, uint64_t index, bool may_wait)
{
    const uint64_t now = mk_now(r->env);
    bool is_pending;

    if (may_wait && r->save_timer.armed)
        return false;
    if (index != r->save_index)
        r->save_since_ns = now;
    r->save_index = index;
    if (recorder_has_pending(r, index))
        mk_recorder_close(r);
    is_pending = recorder_has_pending(r, index);
    if (!is_pending && !mk_journal_lacks(r->journal, index))
        return true;
    if (!may_wait ||
        now - r->save_since_ns >= (is_pending ? RECORDER_GATHER_NS : RECORDER_DISK_NS)) {
        recorder_save_now(r, index);
        return true;
    }
    mk_journal_hurry(r->journal);
    mk_timer_start(r->env, &r->save_timer, now + RECORDER_POLL_NS);
    return false;
}
