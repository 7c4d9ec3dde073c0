/* start.c - how a log begins, and how it is opened.
 *
 * Every member writes the same beginning by itself: a header of view 0 and the Genesis, or else a
 * snapshot of a carried state or of Raft's last. One that joins such a committee has no log until
 * it has fetched a snapshot. */
#include "group/certificates/heads.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/roster/carry.h"
#include "group/roster/roster.h"
#include "group/simplex/driver_int.h"
#include "group/skips/doubts.h"

static void start_with_genesis(struct mk_sx *x)
{
    const struct mk_founding *f = &x->g->found.founding;
    struct mk_blob *genesis =
        mk_input_encode(&(struct mk_logged){mk_logged_Genesis, .u.genesis = *f});
    struct mk_buf header = {0};
    bool is_logged;

    mk_sx_log_reset(x);
    MK_ASSERT(mk_sx_last(x) == 0);
    mk_encode(&header, &mk_sx_header_type, &(struct mk_sx_header){f->roster.epoch});
    is_logged = mk_sx_log_append(x, MK_SX_HEADER, mk_buf_bytes(&header)) &&
                mk_sx_log_append(x, MK_SX_INPUT, MK_BYTES(genesis->p, genesis->n));
    MK_ASSERT(is_logged);
    mk_buf_done(&header);
    mk_blob_unref(genesis);
    mk_sx_epoch_resume(x, &(struct mk_simplex_ref){0});
    mk_sx_journal_flush(x);
}

int mk_sx_take_over(struct mk_group *g, struct mk_order_snapshot *first, bool may_vote)
{
    struct mk_store_state disk;
    struct mk_buf pc = {0};
    int rv = may_vote ? mk_sx_seat_admit(g->simplex) : 0;

    MK_ASSERT(g->found.known && !g->order.is_open);
    if (g->restored.epoch != 0) /* the backup may be from before votes that this member has cast */
        mk_sx_restart_note_backup(g->simplex);
    if (rv != 0 || first == NULL)
        return rv;
    mk_store_state(g->disk, &disk);
    MK_ASSERT(disk.last_index == 0); /* the snapshot replaces no log */
    mk_trusted_store(g);
    mk_encode(&pc, &mk_sx_snapshot_type,
              &(struct mk_sx_snapshot){first->index, first->info.size, first->info.hash});
    rv = mk_store_set_snapshot(g->disk, &first->lsn, first->index, mk_buf_bytes(&pc),
                               first->index + 1, true);
    mk_buf_done(&pc);
    return rv;
}

/* The Genesis follows from the stored Founding, so it is written when the log is opened. */
int mk_sx_begin(struct mk_group *g, struct mk_order_snapshot *first)
{
    return mk_sx_take_over(g, first, /* may_vote= */ true);
}

static int start_recover_entry(void *arg, const struct mk_store_entry *e)
{
    struct mk_sx *x = arg;
    struct mk_sx_header h;

    if (e->type == MK_SX_RECORD)
        return mk_sx_journal_recover(x, e->bytes) ? 0 : MK_ENOTSUP;
    if (e->index != mk_sx_last(x) + 1 || !mk_sx_log_append(x, e->type, e->bytes))
        return MK_ENOTSUP;
    if (e->index <= x->log.snapshot)
        return 0;
    if (e->type == MK_SX_INPUT)
        mk_sx_epoch_follow(x, MK_BYTES(e->bytes.p + 1, e->bytes.n - 1));
    else if (mk_decode(&h, &mk_sx_header_type, e->bytes, NULL, NULL) == 0)
        x->current->tip = h.block;
    return 0;
}

static int start_from_store(struct mk_sx *x, struct mk_fault *reterr)
{
    struct mk_group *g = x->g;
    struct mk_sx_snapshot s = {0};
    struct mk_store_state disk;
    int rv;

    mk_store_state(g->disk, &disk);
    mk_seals_open(g);
    if (disk.last_index == 0)
        return 0;
    if (disk.snapshot_index > 0) {
        struct mk_order_snapshot file;

        if (!mk_sx_snapshot_stored(x, &s))
            return mk_fault(reterr, MK_ENOTSUP, "the stored snapshot was not ordered by Simplex");
        file = mk_sx_snapshot_file(&s);
        rv = mk_snap_recover(g, &file, reterr);
        if (rv != 0)
            return rv;
    }
    mk_sx_log_reset(x);
    x->log.first = disk.first_index;
    mk_sx_epoch_resume(x, &s.block);
    rv = mk_store_each_entry(g->disk, start_recover_entry, x);
    mk_store_forget(g->disk);
    return rv == 0 ? 0 : mk_fault(reterr, rv, "the stored log was not ordered by Simplex");
}

int mk_sx_open(struct mk_group *g, enum mk_order_start start, const struct mk_order_snapshot *first,
               struct mk_fault *reterr)
{
    struct mk_sx *x = g->simplex;
    int rv = mk_sx_restart_open(x, reterr);
    struct mk_store_state disk;

    MK_ASSERT(!g->order.is_open);
    if (rv == 0 && start == MK_ORDER_FROM_STORE)
        rv = start_from_store(x, reterr);
    if (rv != 0)
        return rv;
    if (first != NULL) {
        mk_sx_log_reset(x);
        mk_sx_epoch_resume(x, &(struct mk_simplex_ref){0});
    }
    g->order.committed = x->journal.durable = x->journal.stored = mk_sx_last(x);
    if (x->current == NULL && !mk_carry_has_founded(g) && g->switched.proof == NULL)
        start_with_genesis(x);
    mk_store_state(g->disk, &disk);
    x->seat.is_admitted = disk.vote == g->found.raft_id;
    x->opened_at = mk_sx_last(x);
    g->order.is_open = true;
    mk_life_move(g, x->seat.is_admitted ? MK_GROUP_FOLLOWING : MK_GROUP_LOST_DISK);
    mk_heads_start_after(g, x->opened_at);
    mk_stances_open(g);
    mk_group_wake(g);
    return 0;
}
