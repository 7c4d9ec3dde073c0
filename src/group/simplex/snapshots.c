/* snapshots.c - the driver's part in a snapshot: naming its block, and cutting the log. */
#include "base/planted.h"
#include "group/simplex/driver_int.h"

#define SNAPSHOTS_ENTRY_BYTES 256u /* of memory that a kept entry takes beside its content */

bool mk_sx_snapshot_stored(const struct mk_sx *x, struct mk_sx_snapshot *ret)
{
    struct mk_store_state disk;

    mk_store_state(x->g->disk, &disk);
    return disk.snapshot_index > 0 &&
           mk_decode(ret, &mk_sx_snapshot_type, disk.snapshot, NULL, NULL) == 0;
}

struct mk_order_snapshot mk_sx_snapshot_file(const struct mk_sx_snapshot *s)
{
    return (struct mk_order_snapshot){s->index, {s->size, s->hash}, .branch = s->block.view};
}

static bool snapshots_can_cut(const struct mk_sx *x, struct mk_simplex_ref *ret, uint64_t index)
{
    return index >= x->log.snapshot + 2 && index <= x->journal.stored &&
           mk_sx_anchor_get(x, ret, index - 1);
}

/* It stays so until it has passed the newest snapshot, since it may be fetching an older one. */
void mk_sx_snapshot_note_needs(struct mk_member *m)
{
    struct mk_sx *x = m->g->simplex;

    if (x->peers[m->i].stored + 1 < x->log.first)
        x->returning |= 1u << m->i;
    else if (x->peers[m->i].stored >= x->log.snapshot)
        x->returning &= ~(1u << m->i);
}

/* Any two members can have the log cut, and so much faster than a snapshot crosses a slow link.
 * The returning member would then need another one, for ever. */
static unsigned snapshots_trailing(const struct mk_sx *x, const struct mk_order_snapshot *s)
{
    uint64_t had = s->index, bytes = 0, n = 0;
    const struct mk_sx_entry *e;

    for (unsigned i = 0; i < x->g->members.n && !MK_PLANTED(CUT_UNDER_FETCH); i++) {
        const struct mk_member *m = x->g->members.v[i];

        if ((x->returning >> i & 1) != 0 && (m->up || m->giving != NULL))
            had = mk_min(had, x->peers[i].stored);
    }
    for (; s->index - n > had && (e = mk_sx_log_at(x, s->index - n)) != NULL; n++) {
        bytes += e->blob->n + SNAPSHOTS_ENTRY_BYTES;
        if (bytes > s->spare_bytes)
            break;
    }
    return (unsigned)mk_max(s->trailing, n);
}

static int snapshots_store(struct mk_sx *x, struct mk_order_snapshot *s)
{
    struct mk_sx_snapshot stored = {s->index, s->info.size, s->info.hash};
    struct mk_buf tail = {0}, pc = {0};
    struct mk_store_state disk;
    int rv;

    if (!snapshots_can_cut(x, &stored.block, s->index))
        return MK_ESTALE;
    s->trailing = snapshots_trailing(x, s);
    mk_sx_block_collect(x, &tail, s->index + 1);
    stored.tail = mk_buf_bytes(&tail);
    stored.log = mk_sx_log_hash(x, s->index - 2);
    stored.entry = mk_order_entry_hash(mk_sx_entry(x->g, s->index));
    mk_encode(&pc, &mk_sx_snapshot_type, &stored);
    mk_store_state(x->g->disk, &disk);
    rv = mk_store_set_snapshot(x->g->disk, &s->lsn, s->index, mk_buf_bytes(&pc),
                               mk_max(mk_sub_sat(s->index, s->trailing) + 1, disk.first_index),
                               false);
    mk_buf_done(&tail);
    mk_buf_done(&pc);
    return rv;
}

static int snapshots_cut(struct mk_sx *x, const struct mk_order_snapshot *s)
{
    MK_ASSERT(s->lsn <= mk_store_durable(x->g->store));
    x->log.base = mk_sx_log_hash(x, s->index);
    x->log.snapshot = s->index;
    mk_sx_log_drop_below(x, mk_sub_sat(s->index, s->trailing) + 1);
    return 0;
}

int mk_sx_snapshot(struct mk_group *g, enum mk_snapshot_step step, struct mk_order_snapshot *s)
{
    struct mk_sx *x = g->simplex;
    struct mk_sx_snapshot stored;

    switch (step) {
    case MK_SNAPSHOT_BEGUN:
        return snapshots_can_cut(x, &stored.block, s->index) ? 0 : MK_EINVALID;
    case MK_SNAPSHOT_WRITTEN:
        return snapshots_store(x, s);
    case MK_SNAPSHOT_DURABLE:
        return snapshots_cut(x, s);
    case MK_SNAPSHOT_WANTED:
        if (!mk_sx_snapshot_stored(x, &stored))
            return MK_ENOTFOUND;
        *s = mk_sx_snapshot_file(&stored);
        return 0;
    case MK_SNAPSHOT_OFFERED:
        return mk_sx_transfer_allows(x, s->giver, s->info.size) ? 0 : MK_ELIMIT;
    case MK_SNAPSHOT_ABANDONED:
        mk_sx_transfer_end(x);
        return 0;
    case MK_SNAPSHOT_RECEIVED:
        x->transfer.sealed = *s->sealed;
        return 0;
    case MK_SNAPSHOT_VERIFIED:
        x->transfer.is_verified = true;
        return 0;
    case MK_SNAPSHOT_AWAITED: /* transfer.c asks for as long as the member is behind */
    case MK_SNAPSHOT_INSTALLED:
        return 0;
    }
    return MK_EINVALID;
}
