/* transfer.c - catching up by a snapshot, when the others no longer have the blocks.
 *
 *   ask all for their snapshots --> fetch one, from each member in turn --> its state is sealed
 *   --> the sealed hash of the log has its anchor --> install it, and append its block's tail
 *
 * A giver that is too slow loses its turn to the next one. The cause may be this member's own link,
 * so each such turn doubles the time allowed, until an honest giver meets it. */
#include "group/core/core.h"
#include "group/replication/replication.h"
#include "group/requests/pending.h"
#include "group/roster/switched.h"
#include "group/simplex/driver_int.h"
#include "group/snapshots/snapshots.h"

#define TRANSFER_FREE_BYTES (UINT64_C(64) << 20) /* of a snapshot, on one member's word */
/* A giver has one period, and one more for each step that arrives. */
#define TRANSFER_PERIOD_NS (5 * MK_S)
#define TRANSFER_STEP_BYTES (UINT64_C(16) << 20)
#define TRANSFER_DOUBLINGS_MAX 12u

static bool transfer_decode(struct mk_sx_snapshot *ret, const struct mk_buf *pc)
{
    return pc->n > 0 && mk_decode(ret, &mk_sx_snapshot_type, mk_buf_bytes(pc), NULL, NULL) == 0;
}

void mk_sx_transfer_asked(struct mk_member *m)
{
    struct mk_sx_message msg = {mk_sx_message_Snapshot};

    mk_sx_snapshot_note_needs(m);
    if (!mk_sx_snapshot_stored(m->g->simplex, &msg.u.snapshot))
        return;
    if (msg.u.snapshot.block.view == 0 &&
        m->g->switched.proof == NULL) /* a carried state has no seals */
        mk_snap_again(m->g);
    else
        (void)mk_sx_send(m, &msg);
}

void mk_sx_transfer_offered(struct mk_member *m, const struct mk_sx_snapshot *s)
{
    struct mk_sx_peer *p = &m->g->simplex->peers[m->i];

    p->snapshot_size = s->size;
    mk_buf_clear(&p->offer);
    mk_encode(&p->offer, &mk_sx_snapshot_type, s);
}

/* Seals do not cover the size, so more members than may lie must report a similar one. */
bool mk_sx_transfer_allows(const struct mk_sx *x, const struct mk_member *m, uint64_t size)
{
    const struct mk_group *g = x->g;
    const struct mk_roster *r = mk_rosters_newest(g);
    const uint64_t least = mk_sub_sat(size, TRANSFER_FREE_BYTES) / 2;
    size_t n = 0;

    for (unsigned i = 0; i < g->members.n; i++)
        n += g->members.v[i]->up && mk_roster_has(r, &g->members.v[i]->peer) &&
             (g->members.v[i] == m || x->peers[i].snapshot_size >= least);
    return least <= g->snap_take.bytes || n > (r->peers.n - 1) / 3 || mk_sx_restart_relies_on(x, m);
}

void mk_sx_transfer_end(struct mk_sx *x)
{
    mk_buf_done(&x->transfer.fetched);
    x->transfer.is_verified = false;
}

static bool transfer_is_anchored(const struct mk_sx_snapshot *s, const struct mk_log_point *sealed)
{
    struct mk_buf anchor = {0};
    struct mk_id hash, log;

    mk_sx_anchor_put(&anchor, &s->block, s->tail);
    hash = mk_hash(mk_buf_bytes(&anchor));
    mk_buf_done(&anchor);
    log = mk_log_hash(&s->log, s->index - 1, &hash);
    log = mk_log_hash(&log, s->index, &s->entry);
    return s->index == sealed->index && mk_id_eq(&log, &sealed->log);
}

/* Raft's last state has no block, even if its leader has logged something like an anchor. */
static bool transfer_has_true_block(const struct mk_sx *x, const struct mk_sx_snapshot *s)
{
    const struct mk_log_point end = mk_switched_end(x->g);

    if (x->transfer.sealed.epoch > end.epoch)
        return transfer_is_anchored(s, &x->transfer.sealed);
    return mk_log_point_eq(&x->transfer.sealed, &end) && s->tail.n == 0 &&
           mk_simplex_ref_eq(&s->block, &(struct mk_simplex_ref){0});
}

static void transfer_install(struct mk_sx *x, const struct mk_sx_snapshot *s)
{
    const struct mk_order_snapshot file = mk_sx_snapshot_file(s);
    struct mk_group *g = x->g;
    struct mk_store_state disk;

    mk_snap_install(g, &file, mk_buf_bytes(&x->transfer.fetched));
    mk_store_state(g->disk, &disk);
    if (disk.snapshot_index != s->index) { /* its log and its votes are as they were */
        MK_ASSERT(g->life.state == MK_GROUP_FAILED);
        return;
    }
    mk_sx_log_reset(x);
    if (mk_state_index(g->st) != s->index) { /* it has failed, and its votes are gone */
        (void)mk_store_set_damage(g->disk, NULL, "a snapshot could not be installed");
        return;
    }
    mk_sx_epoch_resume(x, &s->block);
    mk_sx_block_expand(x, s->tail);
    mk_sx_journal_rewrite(x);
    mk_sx_evidence_ask_all(x); /* the log that it has left may have been a fork */
    x->transfer.n_slow = 0;
    /* The snapshot may cover queued inputs, and their text may have been erased since. */
    for (unsigned i = 0; i < g->members.n; i++)
        mk_sx_queue_clear(&x->peers[i].queue);
    mk_pending_routes_changed(g);
}

static void transfer_finish(struct mk_sx *x)
{
    struct mk_group *g = x->g;
    struct mk_sx_snapshot s;

    if (!transfer_decode(&s, &x->transfer.fetched) || s.index <= mk_sx_last(x)) {
        mk_snap_fetch_stop(g);
    } else if (transfer_has_true_block(x, &s)) {
        transfer_install(x, &s);
    } else {
        mk_warning_doubt(g, g->members.v[x->transfer.giver],
                         "sent a snapshot with a false block: replace it");
        mk_snap_fetch_stop(g);
    }
    mk_sx_transfer_end(x);
}

static uint64_t transfer_bytes(const struct mk_sx *x)
{
    return x->g->snap_fetch.bytes + x->g->snap_fetch.kept_bytes;
}

static uint64_t transfer_deadline_ns(const struct mk_sx *x)
{
    const uint64_t steps = (transfer_bytes(x) - x->transfer.began_bytes) / TRANSFER_STEP_BYTES;

    return x->transfer.began_ns +
           (steps + 1) * (TRANSFER_PERIOD_NS << mk_min(x->transfer.n_slow, TRANSFER_DOUBLINGS_MAX));
}

static bool transfer_has_other_offer(const struct mk_sx *x)
{
    struct mk_sx_snapshot s;

    for (unsigned i = 0; i < x->g->members.n; i++)
        if (i != x->transfer.giver && transfer_decode(&s, &x->peers[i].offer) &&
            s.index > mk_sx_last(x))
            return true;
    return false;
}

static void transfer_fetch_next(struct mk_sx *x)
{
    struct mk_group *g = x->g;

    for (unsigned i = 0; i < g->members.n && x->transfer.fetched.n == 0; i++) {
        const unsigned slot = x->transfer.giver = (x->transfer.giver + 1) % g->members.n;
        struct mk_buf *offer = &x->peers[slot].offer;
        struct mk_order_snapshot file;
        struct mk_sx_snapshot s;

        if (!transfer_decode(&s, offer) || s.index <= mk_sx_last(x))
            continue;
        file = mk_sx_snapshot_file(&s);
        file.giver = g->members.v[slot];
        x->transfer.fetched = *offer;
        *offer = (struct mk_buf){0};
        x->transfer.began_ns = mk_now(g->env);
        x->transfer.began_bytes = transfer_bytes(x);
        mk_snap_fetch(g, &file, file.giver->raft_id);
    }
}

static bool transfer_may_be_needed(const struct mk_sx *x)
{
    bool is_linked = false;

    for (unsigned i = 0; i < x->g->members.n; i++)
        is_linked = is_linked || mk_sx_is_linked(x->g->members.v[i]);
    return is_linked && (x->current == NULL || x->transfer.fetched.n > 0 ||
                         x->transfer.stuck_at == mk_sx_last(x) ||
                         mk_rosters_epoch(x->g) > x->current->roster.epoch);
}

void mk_sx_transfer_turn(struct mk_sx *x)
{
    const uint64_t now = mk_now(x->g->env);

    if (x->transfer.is_verified)
        transfer_finish(x);
    if (x->g->snap_fetch.running == NULL)
        mk_sx_transfer_end(x);
    if (x->g->snap_install.running != NULL || x->g->life.state == MK_GROUP_FAILED ||
        !transfer_may_be_needed(x))
        return;
    /* Also during a fetch, or the next giver's offer would be out of date when its turn comes. */
    if (now >= x->transfer.ask_ns) {
        x->transfer.ask_ns = now + mk_sx_timeout_ns(x);
        mk_sx_send_all(x, &(struct mk_sx_message){mk_sx_message_AskSnapshot});
    }
    mk_sx_wake_at(x, x->transfer.ask_ns);
    if (x->transfer.fetched.n > 0 && now < transfer_deadline_ns(x)) {
        mk_sx_wake_at(x, transfer_deadline_ns(x));
        return;
    }
    if (x->transfer.fetched.n > 0 && transfer_has_other_offer(x)) {
        x->transfer.n_slow++;
        mk_sx_transfer_end(x); /* the chunks stay if the next giver has the same snapshot */
    }
    transfer_fetch_next(x);
}
