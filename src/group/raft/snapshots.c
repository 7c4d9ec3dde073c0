/* snapshots.c - Raft's part in a snapshot: its term and configuration, and cutting the log. */
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/raft/frozen/intake.h"
#include "group/raft/raft_int.h"
#include "group/replication/replication.h"

#include <string.h>

void mk_snap_name(struct mk_snapshot_meta *meta, const struct mk_snap_info *info)
{
    for (unsigned i = 0; i < 8; i++)
        meta->handle[i] = (uint8_t)(info->size >> (8 * i));
    memcpy(meta->handle + 8, info->hash.b, sizeof info->hash.b);
    meta->handle_n = MK_SNAP_HANDLE;
}

/* One turn's records are one frame, so a crash leaves the old entries or all of the new ones. */
void mk_raft_rewrite_log(struct mk_group *g)
{
    struct mk_store_state st;
    int rv = 0;

    mk_store_state(g->disk, &st);
    if (st.first_index < mk_consensus_first(g->drive.raft) ||
        st.last_index != mk_consensus_last(g->drive.raft))
        return;
    mk_store_rewriting(g->disk);
    for (uint64_t i = st.first_index; i <= st.last_index && rv == 0; i++) {
        const struct mk_entry *e = mk_consensus_entry(g->drive.raft, i);

        rv = mk_store_append(g->disk, NULL,
                             &(struct mk_store_entry){i, e->term, (uint8_t)e->type,
                                                      MK_BYTES(e->blob->p, e->blob->n)});
    }
    if (rv != 0)
        mk_group_fail(g, rv, "the log could not be written");
}

bool mk_snap_handle_get(const struct mk_snapshot_meta *m, struct mk_snap_info *ret)
{
    struct mk_reader r = {m->handle, m->handle_n, false};

    if (m->handle_n != MK_SNAP_HANDLE)
        return false;
    ret->size = mk_read_u64le(&r);
    memcpy(ret->hash.b, r.p, sizeof ret->hash.b);
    return ret->size <= MK_SNAP_MAX;
}

struct mk_order_snapshot mk_raft_snapshot_of(const struct mk_snapshot_meta *meta)
{
    struct mk_order_snapshot s = {meta->index, .branch = meta->term};

    if (!mk_snap_handle_get(meta, &s.info))
        s.info.size = UINT64_MAX;
    return s;
}

void mk_raft_install(struct mk_group *g, const struct mk_snapshot_meta *meta)
{
    const struct mk_order_snapshot s = mk_raft_snapshot_of(meta);
    struct mk_buf description = {0};

    mk_snapshot_meta_encode(meta, &description);
    mk_snap_install(g, &s, mk_buf_bytes(&description));
    mk_buf_done(&description);
}

static int snapshots_begin(struct mk_group *g, struct mk_order_snapshot *s)
{
    struct mk_snapshot_meta meta = {0};
    const int rv = mk_consensus_describe(g->drive.raft, &meta, s->index);

    if (rv == 0)
        mk_buf_put(&s->position, &meta, sizeof meta);
    return rv;
}

static struct mk_snapshot_meta snapshots_meta_of(const struct mk_order_snapshot *s)
{
    struct mk_snapshot_meta meta;

    MK_ASSERT(s->position.n == sizeof meta);
    memcpy(&meta, s->position.p, sizeof meta);
    MK_ASSERT(meta.index == s->index);
    mk_snap_name(&meta, &s->info);
    return meta;
}

static int snapshots_store(struct mk_group *g, struct mk_order_snapshot *s)
{
    const struct mk_snapshot_meta meta = snapshots_meta_of(s);
    const uint64_t keep =
        mk_max(mk_sub_sat(s->index, s->trailing) + 1, mk_consensus_first(g->drive.raft));
    struct mk_buf description = {0};
    int rv;

    /* A snapshot that was installed meanwhile is newer; one that was taken again for its file alone
     * is the same. */
    if (mk_consensus_installing(g->drive.raft) ||
        mk_consensus_snapshot(g->drive.raft) + (s->trailing != 0) > s->index)
        return MK_ESTALE;
    mk_snapshot_meta_encode(&meta, &description);
    rv = mk_store_set_snapshot(g->disk, &s->lsn, s->index, mk_buf_bytes(&description), keep, false);
    mk_buf_done(&description);
    return rv;
}

static int snapshots_cut(struct mk_group *g, const struct mk_order_snapshot *s)
{
    const struct mk_snapshot_meta meta = snapshots_meta_of(s);

    MK_ASSERT(s->lsn <= mk_store_durable(g->store));
    return mk_consensus_compact(g->drive.raft, &meta, s->trailing, mk_drive_now_ms(g));
}

static int snapshots_find_stored(struct mk_group *g, struct mk_order_snapshot *ret)
{
    struct mk_snapshot_meta meta;
    struct mk_store_state stored;

    mk_store_state(g->disk, &stored);
    if (mk_snapshot_meta_decode(&meta, stored.snapshot) != 0)
        return MK_ENOTFOUND;
    *ret = mk_raft_snapshot_of(&meta);
    return ret->info.size <= MK_SNAP_MAX ? 0 : MK_ENOTFOUND;
}

int mk_raft_snapshot(struct mk_group *g, enum mk_snapshot_step step, struct mk_order_snapshot *s)
{
    switch (step) {
    case MK_SNAPSHOT_BEGUN:
        return snapshots_begin(g, s);
    case MK_SNAPSHOT_WRITTEN:
        return snapshots_store(g, s);
    case MK_SNAPSHOT_DURABLE:
        return snapshots_cut(g, s);
    case MK_SNAPSHOT_WANTED:
        return snapshots_find_stored(g, s);
    case MK_SNAPSHOT_OFFERED:
        return mk_intake_allows_snapshot(mk_member_of_raft(g, s->from), s->info.size) ? 0
                                                                                      : MK_ELIMIT;
    case MK_SNAPSHOT_ABANDONED:
        mk_consensus_fetch_failed(g->drive.raft, s->index);
        return 0;
    case MK_SNAPSHOT_AWAITED:
        return mk_consensus_ask_again(g->drive.raft, mk_drive_now_ms(g));
    case MK_SNAPSHOT_RECEIVED:
        return mk_rollback_refuses_snapshot(g, s->from, s->index, s->content) ? MK_ECONFLICT : 0;
    case MK_SNAPSHOT_VERIFIED:
        return mk_consensus_fetched(g->drive.raft, s->index, mk_drive_now_ms(g));
    case MK_SNAPSHOT_INSTALLED:
        return mk_consensus_installed(g->drive.raft, s->index, mk_drive_now_ms(g));
    }
    return MK_EINVALID;
}
