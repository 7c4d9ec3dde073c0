/* recorder_resume.c - where a journal goes on after a restart, a rewind or a gap (recorder.h). */
#include "journal/recorder_int.h"

#include "base/assert.h"
#include "state/runs.h"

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
void mk_recorder_drop_pending(struct mk_recorder *r)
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
bool mk_recorder_resume(struct mk_recorder *r, uint64_t index)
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
