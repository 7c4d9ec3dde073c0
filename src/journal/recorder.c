/* recorder.c - see recorder.h. */
#include "journal/recorder.h"

#include "base/assert.h"
#include "state/runs.h"
#include "state/slices.h"
#include "state/writes.h"

#include <string.h>

#define RECORDER_TAIL "tail" /* a block without certificates, which the log no longer has */
#define RECORDER_MARKS 16u
#define RECORDER_BLOCK_BYTES (256u << 10)
#define RECORDER_PENDING_MAX (MK_BLOCK_MAX - (1u << 20))
#define RECORDER_GATHER_NS (250 * MK_MS)
#define RECORDER_POLL_NS (10 * MK_MS)
#define RECORDER_POLL_MAX_NS (60 * MK_S)
#define RECORDER_DISK_NS (10 * MK_S) /* that a snapshot waits for the journal */
#define RECORDER_RENEW_NS MK_S
#define RECORDER_STALE_MS 5000u /* machine time stands still unless somebody asks for it */

/** The end of one entry's records. */
struct recorder_stop {
    uint64_t entry;
    size_t offset; /* in `pending` */
    struct mk_block_point point;
    uint64_t unproven; /* bit i: that chain has commits without a receipt, and no barrier since */
};

/** A stop at which the members may sign. */
struct recorder_mark {
    struct recorder_stop stop;
    uint64_t receipts;
    uint64_t indexes[MK_SURFACES_MAX]; /* by chain */
};

/** Where the commits of one signed command end in `commits`. */
struct recorder_cut {
    size_t offset, n;
    bool is_vouched;
};

struct mk_recorder {
    struct mk_env *env;
    struct mk_journal *journal;
    struct mk_id deployment;
    const struct mk_recorder_ops *ops;
    void *arg;
    struct mk_timer timer;
    uint64_t due_ns;
    struct mk_timer save_timer;
    uint64_t save_index, save_since_ns;
    unsigned divergences;
    uint64_t first_epoch;

    bool has_closed; /* a record may have commits of a closed surface */
    bool has_base;
    struct mk_chain_ends ends; /* before the pending records, */
    struct recorder_stop base; /* and likewise */
    uint64_t final_entry;      /* no entry up to it is recorded again */
    uint64_t replay_count;     /* where the state was when that began; UINT64_MAX: it has not */

    struct mk_buf pending, stops;
    struct recorder_mark marks[RECORDER_MARKS]; /* oldest first */
    unsigned n_marks;
    uint64_t since_ns, since_ms, renewed_ns; /* the first two: of the oldest pending record */
    uint64_t barrier_ns;                     /* it asks for none before */

    uint64_t entry; /* that is being recorded, or was last; 0: none is */
    struct mk_commit_sink sink;
    struct mk_buf commits;
    size_t n_commits;
    bool has_overflowed; /* they do not fit into memory, so the journal will have a gap */
    bool is_vouched;     /* the commits after the last cut have a receipt of their own */
    struct recorder_cut cuts[MK_WRITE_COMMANDS_MAX];
    unsigned n_cuts;
};

static struct mk_state *recorder_state(const struct mk_recorder *r)
{
    return r->ops->state(r->arg);
}

static struct mk_surface *recorder_receipts(struct mk_state *s)
{
    return mk_state_surface(s, mk_state_surfaces(s)->n);
}

static size_t recorder_n_stops(const struct mk_recorder *r)
{
    return r->stops.n / sizeof(struct recorder_stop);
}

static struct recorder_stop *recorder_stops(const struct mk_recorder *r)
{
    return (void *)r->stops.p;
}

static struct recorder_stop recorder_last(const struct mk_recorder *r)
{
    return r->stops.n > 0 ? recorder_stops(r)[recorder_n_stops(r) - 1] : r->base;
}

static struct mk_journal_block recorder_block(const struct mk_recorder *r,
                                              const struct recorder_stop *end)
{
    return (struct mk_journal_block){{r->deployment,
                                      r->ends.receipts,
                                      r->ends.receipt,
                                      {r->ends.v, r->ends.n},
                                      r->base.point.entry,
                                      end->point,
                                      end->entry},
                                     MK_BYTES(r->pending.p, end->offset)};
}

/* --- closing a block -------------------------------------------------------------------------- */

static void recorder_mark_of(const struct mk_recorder *r, struct recorder_mark *ret)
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
static bool recorder_needs_barrier(const struct mk_recorder *r, struct recorder_stop end)
{
    return end.unproven != 0 && mk_state_tolerates_liars(recorder_state(r));
}

static bool recorder_close_at(struct mk_recorder *r, const struct recorder_mark *m)
{
    struct recorder_certificates *found = mk_realloc(NULL, sizeof *found);
    struct mk_journal_block b = recorder_block(r, &m->stop);
    const bool is_certified =
        !recorder_needs_barrier(r, m->stop) && recorder_certify_all(r, found, m);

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

static uint64_t recorder_count_of(struct mk_state *s)
{
    uint64_t count = 0;

    for (unsigned i = 0; i <= mk_state_surfaces(s)->n; i++)
        count += mk_state_surface(s, i)->index;
    return count;
}

/* The present state counts as a mark, since the last one may have been before a restart. */
static void recorder_close(struct mk_recorder *r)
{
    struct mk_state *s = recorder_state(r);
    struct recorder_mark now;

    if (r->pending.n == 0 || mk_state_in_doubt(s))
        return;
    if (!mk_state_is_partial(s) && mk_state_index(s) == r->entry &&
        recorder_count_of(s) == recorder_last(r).point.count) {
        recorder_mark_of(r, &now);
        if (recorder_close_at(r, &now))
            return;
    }
    for (unsigned i = r->n_marks; i > 0 && !recorder_close_at(r, &r->marks[i - 1]); i--)
        continue;
}

static void recorder_renew(struct mk_recorder *r)
{
    if (r->renewed_ns != 0 && mk_now(r->env) < r->renewed_ns + RECORDER_RENEW_NS)
        return;
    r->renewed_ns = mk_now(r->env);
    r->ops->renew(r->arg);
}

static void recorder_ask_for_barrier(struct mk_recorder *r)
{
    if (!recorder_needs_barrier(r, recorder_last(r)) || mk_now(r->env) < r->barrier_ns)
        return;
    r->barrier_ns = mk_now(r->env) + RECORDER_GATHER_NS;
    r->ops->barrier(r->arg);
}

static void recorder_try_in(struct mk_recorder *r, uint64_t ns)
{
    r->due_ns = mk_now(r->env) + ns;
    mk_timer_start(r->env, &r->timer, r->due_ns);
}

static void recorder_timer_cb(struct mk_timer *t)
{
    struct mk_recorder *r = mk_container_of(t, struct mk_recorder, timer);
    uint64_t waited_ns;

    recorder_close(r);
    if (r->pending.n == 0)
        return;
    recorder_ask_for_barrier(r);
    waited_ns = mk_now(r->env) - r->since_ns;
    if (waited_ns >= RECORDER_RENEW_NS)
        recorder_renew(r);
    recorder_try_in(r, waited_ns == 0
                           ? RECORDER_GATHER_NS
                           : mk_min(mk_max(waited_ns / 8, RECORDER_POLL_NS), RECORDER_POLL_MAX_NS));
}

void mk_recorder_hurry(struct mk_recorder *r)
{
    recorder_close(r);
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

static void recorder_save_timer_cb(struct mk_timer *t)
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
        recorder_close(r);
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

/* --- following the state ---------------------------------------------------------------------- */

static void recorder_ends_of(struct mk_state *s, struct mk_chain_ends *ret)
{
    const struct mk_surfaces *all = mk_state_surfaces(s);

    ret->receipts = recorder_receipts(s)->index;
    ret->receipt = recorder_receipts(s)->commit;
    ret->n = 0;
    for (const struct mk_surface *x = all->v; x < all->v + all->n; x++) {
        if (x->index > 0)
            ret->v[ret->n++] = (struct mk_block_chain){x->id, x->schema, x->index, x->commit};
    }
}

/* An empty block records where the journal goes on, even if nothing is written for a long time. */
static void recorder_begin_anew(struct mk_recorder *r, uint64_t entry)
{
    struct mk_state *s = recorder_state(r);
    struct mk_journal_block b;

    MK_ASSERT(!mk_state_in_doubt(s));
    mk_buf_done(&r->pending);
    mk_buf_clear(&r->stops);
    r->n_marks = 0;
    recorder_ends_of(s, &r->ends);
    r->base = (struct recorder_stop){entry, 0, {recorder_count_of(s)}};
    r->final_entry = entry;
    r->has_base = true;
    b = recorder_block(r, &r->base);
    if (r->base.point.count > 0)
        (void)mk_journal_append(r->journal, &b, r->ops->reserve(r->arg));
}

static bool recorder_fits_state(const struct mk_recorder *r, uint64_t count)
{
    struct mk_chain_ends ends;
    struct mk_id ours, theirs;

    if (count != recorder_last(r).point.count || r->pending.n > 0)
        return count == recorder_last(r).point.count;
    recorder_ends_of(recorder_state(r), &ends);
    ours = mk_chain_ends_hash(&r->ends);
    theirs = mk_chain_ends_hash(&ends);
    return mk_id_eq(&ours, &theirs);
}

static void recorder_forget_from(struct mk_recorder *r, uint64_t entry)
{
    while (r->stops.n > 0 && recorder_last(r).entry >= entry)
        r->stops.n -= sizeof(struct recorder_stop);
    while (r->n_marks > 0 && r->marks[r->n_marks - 1].stop.entry >= entry)
        r->n_marks--;
    r->pending.n = recorder_last(r).offset;
}

/* A state in doubt may be rewound, so the journal must not go on from it. Nothing is recorded until
 * the doubt is resolved. */
static void recorder_drop_pending(struct mk_recorder *r)
{
    if (!mk_state_in_doubt(recorder_state(r))) {
        recorder_begin_anew(r, r->entry);
        return;
    }
    recorder_forget_from(r, r->final_entry + 1);
    if (r->pending.n == 0)
        mk_buf_done(&r->pending);
    r->entry = 0;
}

/* False: that entry is not recorded. A log that has come to another state at the journal's end was
 * restored from a backup, and the histories parted somewhere in what it has replayed. */
static bool recorder_resume(struct mk_recorder *r, uint64_t index)
{
    const uint64_t count = recorder_count_of(recorder_state(r));

    recorder_forget_from(r, mk_max(index, r->final_entry + 1));
    if (r->has_base && index <= r->final_entry) {
        r->replay_count = mk_min(r->replay_count, count);
        return false;
    }
    if (!r->has_base || !recorder_fits_state(r, count)) {
        if (mk_state_in_doubt(recorder_state(r)))
            return false;
        if (r->has_base && (index == r->final_entry + 1 || count <= r->base.point.count) &&
            (r->pending.n == 0 || count < r->base.point.count)) {
            r->divergences++;
            r->first_epoch = 0;
            mk_journal_abandon(r->journal, mk_min(r->replay_count, mk_sub_sat(count, 1)));
        }
        recorder_begin_anew(r, index - 1);
    }
    r->replay_count = UINT64_MAX;
    return true;
}

static void recorder_attach(struct mk_state *s, struct mk_commit_sink *sink)
{
    for (unsigned i = 0; i <= mk_state_surfaces(s)->n; i++)
        mk_state_surface(s, i)->sink = sink;
}

void mk_recorder_applying(struct mk_recorder *r, uint64_t index)
{
    const bool records = (r->entry != 0 && index == r->entry + 1) || recorder_resume(r, index);

    r->entry = records ? index : 0;
    mk_buf_clear(&r->commits);
    r->n_commits = r->n_cuts = 0;
    r->is_vouched = r->has_overflowed = false;
    recorder_attach(recorder_state(r), records ? &r->sink : NULL);
}

/* --- records ---------------------------------------------------------------------------------- */

/* A member that replays a long log has no certificates until it has caught up. */
static bool recorder_lacks_room(const struct mk_recorder *r, size_t more)
{
    const size_t bytes = r->pending.n + more;

    return bytes > RECORDER_BLOCK_BYTES &&
           bytes > mk_min(RECORDER_PENDING_MAX, mk_journal_memory_limit(r->env));
}

/* A receipt follows its command's commits, so it separates the commands of one entry. */
static void recorder_commit_cb(struct mk_commit_sink *sink, const struct mk_surface *s,
                               struct mk_bytes payload, bool is_marker)
{
    struct mk_recorder *r = mk_container_of(sink, struct mk_recorder, sink);
    const struct mk_block_chain *chain;

    r->has_overflowed = r->has_overflowed || recorder_lacks_room(r, r->commits.n + payload.n) ||
                        !mk_journal_reserve(&r->commits, payload.n);
    if (r->has_overflowed)
        return;
    if (s == recorder_receipts(recorder_state(r))) {
        const bool is_of_spans = mk_receipt_is_of_spans(payload);

        if (!is_of_spans && r->n_cuts < MK_COUNT(r->cuts))
            r->cuts[r->n_cuts++] = (struct recorder_cut){r->commits.n, r->n_commits, r->is_vouched};
        r->is_vouched = is_of_spans;
        return;
    }
    chain = mk_chain_find(&r->ends, &s->id);
    if (chain == NULL) {
        MK_ASSERT(r->ends.n < MK_COUNT(r->ends.v));
        r->ends.v[r->ends.n] = (struct mk_block_chain){s->id, s->schema, s->index, s->commit};
        chain = &r->ends.v[r->ends.n++];
    }
    r->ends.v[chain - r->ends.v].closed = s->closed.digest;
    r->has_closed |= s->closed.is;
    mk_block_record_put_commit(
        &r->commits, &(struct mk_block_record_commit){(unsigned)(chain - r->ends.v), is_marker,
                                                      payload, s->closed.is && !is_marker});
    r->n_commits++;
}

struct recorder_entry {
    struct recorder_cut taken; /* the commits that records have so far */
    struct mk_block_point point;
    uint64_t unproven;
};

static uint64_t recorder_unproven_after(const struct mk_recorder *r, uint64_t unproven,
                                        const struct mk_block_record *record)
{
    struct mk_reader in = {record->commits.p, record->commits.n};
    const bool has_unnamed =
        record->kind == MK_RECORD_NO_COMMAND || record->n_commits > MK_COMMITS_MAX;
    struct mk_block_record_commit commit;

    while ((has_unnamed || r->has_closed) && !record->is_vouched &&
           mk_block_record_next_commit(&in, &commit)) {
        if (commit.is_closed || (has_unnamed && !commit.is_marker))
            unproven |= UINT64_C(1) << (commit.chain % MK_SURFACES_MAX);
    }
    if (record->kind != MK_RECORD_BARRIER || record->outcome.n == 0)
        return unproven;
    if (record->outcome.p[0] != 0) /* its status */
        return record->outcome.p[0] == -MK_ERETIRED ? 0 : unproven;
    for (unsigned i = 0; i < r->ends.n; i++) {
        if (mk_bytes_eq(record->command, MK_ID_BYTES(&r->ends.v[i].surface)))
            unproven &= ~(UINT64_C(1) << i);
    }
    return unproven;
}

static void recorder_put(struct mk_recorder *r, struct recorder_entry *io,
                         struct mk_block_record record, struct recorder_cut until)
{
    record.time_ms = mk_state_time_ms(recorder_state(r));
    record.n_commits = until.n - io->taken.n;
    record.is_vouched = until.is_vouched;
    if (record.n_commits > 0)
        record.commits = MK_BYTES(r->commits.p + io->taken.offset, until.offset - io->taken.offset);
    r->has_overflowed =
        r->has_overflowed ||
        !mk_journal_reserve(&r->pending, record.command.n + record.outcome.n + record.commits.n);
    if (r->has_overflowed)
        return;
    mk_block_record_put(&r->pending, &record);
    io->point = mk_block_record_end(io->point, &record);
    io->unproven = recorder_unproven_after(r, io->unproven, &record);
    io->taken = until;
}

static void recorder_put_write(struct mk_recorder *r, struct recorder_entry *io,
                               const struct mk_signed_write *w, const struct mk_applied *a)
{
    for (unsigned i = 0, cut = 0; i < a->n_commands && cut < r->n_cuts; i++) {
        const struct mk_write_command *c = &w->commands.v[i];

        if (a->commands[i].receipt != 0)
            recorder_put(r, io,
                         (struct mk_block_record){w->barrier ? MK_RECORD_BARRIER : MK_RECORD_SIGNED,
                                                  .sender = w->sender, c->session, c->number,
                                                  c->end_ms, .command = c->command,
                                                  a->commands[i].outcome},
                         r->cuts[cut++]);
    }
}

static void recorder_put_entry(struct mk_recorder *r, struct recorder_entry *io,
                               struct mk_bytes entry, const struct mk_applied *a)
{
    const struct recorder_cut all = {r->commits.n, r->n_commits, r->is_vouched};
    const bool is_unsigned = a->kind == mk_logged_Execute && !a->refused && !a->repeated;
    struct mk_arena arena = {0};
    struct mk_logged e;

    if ((is_unsigned || r->n_cuts > 0) &&
        mk_decode(&e, &mk_logged_type, MK_BYTES(entry.p + 1, entry.n - 1), &arena, NULL) == 0) {
        if (is_unsigned)
            recorder_put(r, io,
                         (struct mk_block_record){MK_RECORD_UNSIGNED, .sender = a->sender,
                                                  a->session, a->number, .entry = r->entry,
                                                  e.u.execute.command, a->outcome},
                         all);
        else
            recorder_put_write(r, io, &e.u.write, a);
    }
    if (io->taken.n < all.n)
        recorder_put(r, io, (struct mk_block_record){MK_RECORD_NO_COMMAND}, all);
    mk_arena_done(&arena);
}

static void recorder_note_mark(struct mk_recorder *r)
{
    if ((r->n_marks > 0 && r->marks[r->n_marks - 1].stop.offset == r->pending.n) ||
        recorder_needs_barrier(r, recorder_last(r)))
        return;
    if (r->n_marks == RECORDER_MARKS)
        memmove(r->marks, r->marks + 1, --r->n_marks * sizeof *r->marks);
    recorder_mark_of(r, &r->marks[r->n_marks++]);
}

static void recorder_note_stop(struct mk_recorder *r, const struct recorder_entry *x)
{
    const struct recorder_stop stop = {r->entry, r->pending.n, x->point, x->unproven};

    if (r->stops.n == 0) {
        r->since_ns = mk_now(r->env);
        r->since_ms = mk_wall_ms(r->env);
    }
    mk_buf_put(&r->stops, &stop, sizeof stop);
    if (mk_state_time_ms(recorder_state(r)) + RECORDER_STALE_MS < r->since_ms)
        recorder_renew(r);
}

void mk_recorder_applied(struct mk_recorder *r, struct mk_bytes entry, const struct mk_applied *a)
{
    struct recorder_entry x = {.point = recorder_last(r).point, recorder_last(r).unproven};
    struct mk_state *s = recorder_state(r);
    const size_t had = r->pending.n;

    recorder_attach(s, NULL);
    if (r->entry == 0)
        return;
    recorder_put_entry(r, &x, entry, a);
    if (r->commits.cap > RECORDER_BLOCK_BYTES)
        mk_buf_done(&r->commits);
    if (r->pending.n > had)
        recorder_note_stop(r, &x);
    if (r->has_overflowed || recorder_lacks_room(r, 0) || x.point.count != recorder_count_of(s))
        recorder_drop_pending(r);
    if (r->pending.n == 0 || r->entry == 0)
        return;
    if (a->marked)
        recorder_note_mark(r);
    if (a->marked && r->pending.n >= RECORDER_BLOCK_BYTES)
        recorder_close(r);
    if (!r->timer.armed || (a->marked && r->due_ns > mk_now(r->env) + RECORDER_GATHER_NS))
        recorder_try_in(r, RECORDER_GATHER_NS);
}

struct mk_block_point mk_recorder_end(const struct mk_recorder *r)
{
    return recorder_last(r).point;
}

uint64_t mk_recorder_first_epoch(const struct mk_recorder *r)
{
    return r->first_epoch;
}

unsigned mk_recorder_divergences(const struct mk_recorder *r)
{
    return r->divergences;
}

/* --- opening ---------------------------------------------------------------------------------- */

static void recorder_load_end(struct mk_recorder *r, struct mk_buf *room, struct mk_arena *arena)
{
    struct mk_journal_block b;

    if (mk_journal_last_block(r->journal, room) != 0 ||
        mk_block_open(&b, mk_buf_bytes(room), arena) != 0)
        return;
    mk_block_after(&r->ends, &b.head);
    r->first_epoch = b.head.certificates.n > 0 ? b.head.certificates.v->head.epoch : 0;
    r->base = (struct recorder_stop){b.head.entry, 0, b.head.end};
    r->final_entry = b.head.entry;
    r->has_base = true;
}

/* The file stays when its records have become a block, and then begins before the journal's end. */
static void recorder_load_tail(struct mk_recorder *r, struct mk_buf *room, struct mk_arena *arena)
{
    struct mk_block_record record;
    struct mk_journal_block b;
    struct recorder_stop stop;
    struct mk_reader in;

    if (mk_journal_load_file(r->env, mk_journal_folder_of(r->journal), RECORDER_TAIL, room) != 0 ||
        mk_block_open(&b, mk_buf_bytes(room), arena) != 0 || b.head.entry <= r->final_entry ||
        mk_block_point_cmp(mk_block_start(&b.head), r->base.point) != 0)
        return;
    mk_block_before(&r->ends, &b.head);
    mk_buf_put(&r->pending, b.records.p, b.records.n);
    r->has_closed = true;
    stop = (struct recorder_stop){b.head.entry, b.records.n, b.head.end};
    for (in = (struct mk_reader){b.records.p, b.records.n}; mk_block_record_next(&in, &record);)
        stop.unproven = recorder_unproven_after(r, stop.unproven, &record);
    mk_buf_put(&r->stops, &stop, sizeof stop);
    r->final_entry = b.head.entry;
    r->has_base = true;
    r->since_ns = mk_now(r->env);
    recorder_try_in(r, RECORDER_GATHER_NS);
}

struct mk_recorder *mk_recorder_new(struct mk_env *e, struct mk_journal *j,
                                    const struct mk_id *deployment,
                                    const struct mk_recorder_ops *ops, void *arg)
{
    struct mk_recorder *r = mk_alloc(sizeof *r);
    struct mk_arena arena = {0};
    struct mk_buf room = {0};

    *r = (struct mk_recorder){e,
                              j,
                              *deployment,
                              ops,
                              arg,
                              {recorder_timer_cb},
                              .save_timer = {recorder_save_timer_cb},
                              .replay_count = UINT64_MAX,
                              .sink = {recorder_commit_cb}};
    recorder_load_end(r, &room, &arena);
    recorder_load_tail(r, &room, &arena);
    mk_buf_done(&room);
    mk_arena_done(&arena);
    return r;
}

void mk_recorder_free(struct mk_recorder *r)
{
    if (r == NULL)
        return;
    recorder_attach(recorder_state(r), NULL);
    if (!mk_env_is_dead(r->env))
        recorder_close(r);
    mk_timer_stop(&r->timer);
    mk_timer_stop(&r->save_timer);
    mk_journal_flush(r->journal);
    mk_buf_done(&r->pending);
    mk_buf_done(&r->stops);
    mk_buf_done(&r->commits);
    mk_free(r);
}
