/* recorder.c - see recorder.h. It makes the records of each entry. */
#include "journal/recorder_int.h"

#include "base/assert.h"

#include <string.h>

static void recorder_attach(struct mk_state *s, struct mk_commit_sink *sink)
{
    for (unsigned i = 0; i <= mk_state_surfaces(s)->n; i++)
        mk_state_surface(s, i)->sink = sink;
}

void mk_recorder_applying(struct mk_recorder *r, uint64_t index)
{
    const bool records = (r->entry != 0 && index == r->entry + 1) || mk_recorder_resume(r, index);

    r->entry = records ? index : 0;
    mk_buf_clear(&r->commits);
    r->n_commits = r->n_cuts = 0;
    r->is_vouched = r->has_overflowed = false;
    recorder_attach(recorder_state(r), records ? &r->sink : NULL);
}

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
        mk_recorder_needs_barrier(r, recorder_last(r)))
        return;
    if (r->n_marks == RECORDER_MARKS)
        memmove(r->marks, r->marks + 1, --r->n_marks * sizeof *r->marks);
    mk_recorder_mark_of(r, &r->marks[r->n_marks++]);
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
        mk_recorder_renew(r);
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
        mk_recorder_drop_pending(r);
    if (r->pending.n == 0 || r->entry == 0)
        return;
    if (a->marked)
        recorder_note_mark(r);
    if (a->marked && r->pending.n >= RECORDER_BLOCK_BYTES)
        mk_recorder_close(r);
    if (!r->timer.armed || (a->marked && r->due_ns > mk_now(r->env) + RECORDER_GATHER_NS))
        mk_recorder_try_in(r, RECORDER_GATHER_NS);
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
    mk_recorder_try_in(r, RECORDER_GATHER_NS);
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
                              {mk_recorder_timer_cb},
                              .save_timer = {mk_recorder_save_timer_cb},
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
        mk_recorder_close(r);
    mk_timer_stop(&r->timer);
    mk_timer_stop(&r->save_timer);
    mk_journal_flush(r->journal);
    mk_buf_done(&r->pending);
    mk_buf_done(&r->stops);
    mk_buf_done(&r->commits);
    mk_free(r);
}
