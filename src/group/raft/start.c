/* start.c - how a Raft log begins, and how it is opened.
 *
 * Every founder writes the same beginning by itself, in term 1: either the configuration and the
 * Genesis as entries 1 and 2, or a snapshot with that configuration. */
#include "base/planted.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/written.h"
#include "group/raft/raft.h"
#include "group/raft/raft_int.h"
#include "group/raft/frozen/removal.h"
#include "group/roster/roster.h"

#include <internal/cleanup.h>

#define START_ENTRIES 2u

static struct mk_configuration start_configuration(const struct mk_founding *f)
{
    struct mk_configuration c = {.n = (unsigned)f->raft_ids.n};

    for (unsigned i = 0; i < c.n; i++)
        c.servers[i] = (struct mk_server){f->raft_ids.v[i], MK_SERVER_VOTER};
    MK_ASSERT(mk_configuration_check(&c) == 0);
    return c;
}

struct mk_snapshot_meta mk_raft_first_snapshot(const struct mk_founding *f, uint64_t index,
                                               const struct mk_snap_info *info)
{
    struct mk_snapshot_meta meta = {index, .term = 1, .configuration_index = 1,
                                    .configuration = start_configuration(f)};

    mk_snap_name(&meta, info);
    return meta;
}

/* The blobs are given. */
static void start_entries(const struct mk_founding *f, struct mk_entry ret[START_ENTRIES])
{
    const struct mk_configuration c = start_configuration(f);
    struct mk_buf b = {0};

    mk_configuration_encode(&c, &b);
    ret[0] = (struct mk_entry){1, MK_ENTRY_CHANGE, mk_blob_new(b.p, b.n)};
    ret[1] =
        (struct mk_entry){1, MK_ENTRY_COMMAND,
                          mk_input_encode(&(struct mk_logged){mk_logged_Genesis, .u.genesis = *f})};
    mk_buf_done(&b);
}

static int start_store_entries(struct mk_group *g)
{
    struct mk_entry v[START_ENTRIES];
    int rv = 0;

    start_entries(&g->found.founding, v);
    for (unsigned i = 0; i < START_ENTRIES; i++) {
        if (rv == 0)
            rv = mk_store_append(g->disk, NULL,
                                 &(struct mk_store_entry){i + 1, v[i].term, (uint8_t)v[i].type,
                                                          MK_BYTES(v[i].blob->p, v[i].blob->n)});
        mk_blob_unref(v[i].blob);
    }
    return rv != 0 ? rv : mk_store_set_term(g->disk, NULL, 1, 0);
}

static int start_store_snapshot(struct mk_group *g, struct mk_order_snapshot *s)
{
    const struct mk_snapshot_meta meta =
        mk_raft_first_snapshot(&g->found.founding, s->index, &s->info);
    MK_AUTO_BUF(description);

    MK_TRY(mk_store_set_term(g->disk, NULL, meta.term, 0));
    mk_trusted_store(g);
    mk_snapshot_meta_encode(&meta, &description);
    return mk_store_set_snapshot(g->disk, &s->lsn, s->index, mk_buf_bytes(&description),
                                 s->index + 1, true);
}

int mk_raft_begin(struct mk_group *g, struct mk_order_snapshot *first)
{
    MK_ASSERT(g->found.known && !g->order.is_open);
    return first != NULL ? start_store_snapshot(g, first) : start_store_entries(g);
}

static int start_from_entries(struct mk_group *g, struct mk_fault *reterr)
{
    struct mk_entry v[START_ENTRIES];
    const struct mk_consensus_start start = {
        .term = 1, .first_index = 1, .entries = v, .n_entries = START_ENTRIES};
    int rv;

    start_entries(&g->found.founding, v);
    rv = mk_drive_open(g, &start, reterr);
    for (unsigned i = 0; i < START_ENTRIES; i++)
        mk_blob_unref(v[i].blob);
    return rv;
}

static int start_from_snapshot(struct mk_group *g, const struct mk_order_snapshot *s,
                               struct mk_fault *reterr)
{
    const struct mk_snapshot_meta meta =
        mk_raft_first_snapshot(&g->found.founding, s->index, &s->info);
    const struct mk_consensus_start start = {
        .term = 1, .snapshot = &meta, .first_index = s->index + 1};

    return mk_drive_open(g, &start, reterr);
}

struct recovery {
    struct mk_entry *v;
    unsigned n, room;
};

static void start_recover_entry(void *arg, const struct mk_store_entry *e)
{
    struct recovery *r = arg;

    if (r->n == r->room) {
        r->room = r->room > 0 ? 2 * r->room : 256;
        r->v = mk_realloc(r->v, r->room * sizeof *r->v);
    }
    r->v[r->n++] = (struct mk_entry){e->term, (enum mk_entry_type)e->type,
                                     mk_blob_new(e->bytes.p, e->bytes.n)};
}

static int start_from_store(struct mk_group *g, struct mk_fault *reterr)
{
    struct mk_consensus_start start = {0};
    struct mk_snapshot_meta meta;
    struct mk_order_snapshot stored;
    struct mk_store_state s;
    struct recovery r = {0};
    int rv;

    mk_store_state(g->disk, &s);
    start.term = s.term;
    mk_seals_open(g);
    start.committed = mk_rollback_open(g);
    if (!MK_PLANTED(FORGOTTEN_SEAL))
        start.committed = mk_max(start.committed, mk_seals_floor(g));
    start.vote = MK_PLANTED(DOUBLE_VOTE) ? 0 : s.vote;
    if (s.snapshot_index > 0) {
        rv = mk_snapshot_meta_decode(&meta, s.snapshot);
        if (rv != 0)
            return mk_fault(reterr, MK_ECORRUPT, "the snapshot's description is corrupt");
        stored = mk_raft_snapshot_of(&meta);
        rv = mk_snap_recover(g, &stored, reterr);
        if (rv != 0)
            return rv;
        start.snapshot = &meta;
    }
    mk_store_drain(g->disk, start_recover_entry, &r);
    start.first_index = s.first_index;
    start.entries = r.v;
    start.n_entries = r.n;
    rv = mk_drive_open(g, &start, reterr);
    for (unsigned i = 0; i < r.n; i++)
        mk_blob_unref(r.v[i].blob);
    mk_free(r.v);
    return rv;
}

int mk_raft_open(struct mk_group *g, enum mk_order_start start,
                 const struct mk_order_snapshot *first, struct mk_fault *reterr)
{
    MK_ASSERT(!g->order.is_open);
    switch (start) {
    case MK_ORDER_FROM_STORE:
        return mk_removal_halts(g) ? 0 : start_from_store(g, reterr);
    case MK_ORDER_FROM_BEGINNING:
        return first != NULL ? start_from_snapshot(g, first, reterr)
                             : start_from_entries(g, reterr);
    case MK_ORDER_FROM_NOTHING:
        break;
    }
    return mk_drive_open(g, &(struct mk_consensus_start){0}, reterr);
}

int mk_raft_erase(struct mk_group *g)
{
    mk_rollback_erase(g);
    mk_store_set(g->disk, NULL, FACT_REMOVAL, MK_BYTES(NULL, 0));
    return mk_store_drop_log(g->disk);
}
