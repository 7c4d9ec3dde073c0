/* removal_restart.c - carrying out an order that is decided.
 *
 *   the member halts --> the state at the point --> the order ends the epoch --> it signs that
 *   change --> quorums of both rosters have signed --> the state is written as a snapshot --> one
 *   frame puts that in the place of log, term and seals --> the member opens again
 *
 * Raft then begins at term 1 with the order's voters, in a new generation. So whatever a liar did
 * to terms and configurations is gone. The old log stays until the change is certified, since
 * another signer may need it.
 *
 * A member that learns of the certified change and cannot reach the point by its own log holds
 * nothing that the others need. It begins the generation with an empty log, and is given a snapshot
 * by the leader. So does one that was away for longer, on the word of enough members. */
#include "collections/certificate.h"
#include "group/certificates/conflicts.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/raft/raft_int.h"
#include "group/raft/frozen/ballot.h"
#include "group/raft/frozen/removal.h"
#include "group/raft/frozen/removal_int.h"
#include "group/roster/roster.h"
#include "group/skips/doubts.h"
#include "state/image.h"

#define PENDING_MAX (6u << 20) /* bytes on their way to the disk above which reading waits */
#define DRAIN_NS (2 * MK_MS)

struct mk_writing {
    struct mk_removal *r;
    struct mk_snap_writer *writer;
    struct mk_image *image; /* NULL: it was read, and the file is being finished */
    struct mk_buf slice;
};

/* --- a new generation ------------------------------------------------------------------------- */

static bool restart_is_freed(const struct mk_group *g, const struct mk_removal_order *o)
{
    for (size_t i = 0; o != NULL && o->frees && i < o->voters.n; i++)
        if (mk_peer_eq(&o->voters.v[i].peer, mk_net_self(g->net)))
            return o->voters.v[i].raft_id == g->found.raft_id;
    return false;
}

static int restart_put_snapshot(struct mk_removal *r, const struct mk_snap_info *info)
{
    struct mk_group *g = r->g;
    struct mk_snapshot_meta meta = {.index = mk_state_index(g->st), .term = 1};
    struct mk_buf description = {0};
    struct mk_sealed end = {0};
    int rv = mk_removal_order_configuration(mk_removal_pending(r), &meta.configuration);

    meta.configuration_index = meta.index;
    mk_snap_name(&meta, info);
    mk_snapshot_meta_encode(&meta, &description);
    if (rv == 0)
        rv = mk_store_set_snapshot(g->disk, NULL, meta.index, mk_buf_bytes(&description),
                                   meta.index + 1, true);
    if (rv == 0)
        rv = mk_store_set_term(g->disk, NULL, 1, 0);
    mk_buf_done(&description);
    (void)mk_change_end(mk_state_draft(g->st), &end.point);
    mk_fact_put(g, FACT_SNAPSHOT_SEALS, &mk_sealed_type, &end);
    return rv;
}

/* One turn's records are one frame, so a crash leaves the old generation whole, or the new one.
 * info NULL: without a snapshot. */
static void restart_store(struct mk_removal *r, uint64_t generation,
                          const struct mk_snap_info *info)
{
    struct mk_group *g = r->g;
    struct mk_removal_record next = r->record;
    struct mk_sealed end = {0};
    int rv = mk_store_drop_log(g->disk);

    (void)mk_change_end(&r->record.change.v, &end.point);
    mk_seals_open(g);
    mk_testimony_crosses(g, MK_CROSSING_ORDER, &end);
    mk_seals_erase(g);
    mk_rollback_erase(g);
    mk_recorded_erase(g);
    mk_doubts_erase(g);
    mk_rejoin_ordered(g, generation);
    mk_reseat_reset(g, mk_removal_roster(r));
    if (rv == 0 && info != NULL)
        rv = restart_put_snapshot(r, info);
    if (rv != 0) {
        mk_life_give_up(g, rv, "the new log could not be stored");
        return;
    }
    if (g->rejoin.sign_wait && restart_is_freed(g, mk_removal_pending(r)))
        mk_rejoin_end(g);
    next.generation = generation;
    r->restart.step = MK_RESTART_STORED;
    mk_removal_store(r, &next);
}

static void restart_empty(struct mk_removal *r, uint64_t generation)
{
    if (mk_rebuild_pristine(r))
        restart_store(r, generation, NULL);
    else
        mk_life_give_up(r->g, MK_ENOTSUP,
                        "the others have removed a member without it: restart this node");
}

/* A peer that is being added and has applied nothing yet. Only the leader talks to it (prepare.c).
 * It has no vote and no signature to lose, so a false generation can only keep it from joining. */
static bool restart_is_newcomer(const struct mk_group *g)
{
    return mk_state_index(g->st) == 0 && !mk_rosters_ever_had(g, mk_net_self(g->net)) &&
           (g->drive.raft == NULL || mk_consensus_last(g->drive.raft) == 0);
}

/* The highest generation that an honest member of the roster is in; for a newcomer, any member. */
static uint64_t restart_others_generation(const struct mk_removal *r)
{
    size_t needed = restart_is_newcomer(r->g)
                        ? 1
                        : mk_trust_to_forge(mk_seals_trust(r->g), mk_removal_roster(r));
    struct mk_stances all;
    uint64_t best = 0;

    mk_talk_stances(r, &all, mk_removal_roster(r));
    for (size_t i = 0; i < all.n; i++) {
        uint64_t generation = all.v[i]->record.generation;
        size_t n = 0;

        for (size_t k = 0; k < all.n; k++)
            n += all.v[k]->record.generation >= generation;
        if (n >= needed && generation <= mk_removal_roster(r)->epoch)
            best = mk_max(best, generation);
    }
    return best;
}

static void restart_follow_others(struct mk_removal *r)
{
    struct mk_group *g = r->g;
    struct mk_removal_record next = r->record;

    next.generation = restart_others_generation(r);
    if (next.generation <= r->record.generation ||
        mk_max(g->seals.own.epoch, g->seals.sealed.point.epoch) >= next.generation)
        return;
    if (!g->found.known) {
        mk_removal_store(r, &next);
        return;
    }
    MK_GROUP_REPORT(g, MK_EVENT_REOPEN,
                    .halt =
                        "the others have removed a member without it: it fetches the state again");
    restart_empty(r, next.generation);
}

/* --- the snapshot ----------------------------------------------------------------------------- */

static void restart_writing_free(struct mk_writing *w)
{
    w->r->restart.writing = NULL;
    mk_image_free(w->image);
    mk_buf_done(&w->slice);
    mk_free(w);
}

static void restart_written(void *arg, int status, const struct mk_snap_info *info)
{
    struct mk_writing *w = arg;
    struct mk_removal *r = w->r;

    restart_writing_free(w);
    if (status == MK_ENOSPACE) {
        r->restart.step = MK_RESTART_SIGNED;
        mk_full_disk_back_off(r->g, &r->g->full_disk.take, r->g->snap_take.bytes);
        mk_removal_wake(r->g);
    } else if (status != 0) {
        mk_life_give_up(r->g, status, "a snapshot could not be written");
    } else {
        restart_store(r, mk_removal_pending(r)->next.epoch, info);
    }
}

static void restart_write(struct mk_removal *r)
{
    struct mk_writing *w = mk_alloc(sizeof *w);
    int rv = mk_snap_create(r->g->disk, &w->writer, mk_state_index(r->g->st));

    w->r = r;
    r->restart.writing = w;
    r->restart.step = MK_RESTART_WRITING;
    if (rv != 0)
        restart_written(w, rv, NULL);
    else
        w->image = mk_state_freeze(r->g->st);
}

/* A chunk a turn. Returns when to go on. */
static uint64_t restart_write_more(struct mk_writing *w)
{
    bool more;

    if (w == NULL || w->image == NULL)
        return UINT64_MAX;
    if (mk_snap_pending(w->writer) > PENDING_MAX && mk_snap_status(w->writer) == 0)
        return mk_now(w->r->g->env) + DRAIN_NS;
    more = mk_image_read(w->image, &w->slice, MK_SNAP_CHUNK);
    while (w->slice.n >= MK_SNAP_CHUNK || (!more && w->slice.n > 0)) {
        size_t n = mk_min(w->slice.n, MK_SNAP_CHUNK);

        mk_snap_put(w->writer, MK_BYTES(w->slice.p, n), NULL);
        mk_buf_drop_front(&w->slice, n);
    }
    if (more && mk_snap_status(w->writer) == 0)
        return mk_now(w->r->g->env);
    mk_image_free(w->image);
    w->image = NULL;
    mk_snap_finish(w->writer, NULL, restart_written, w);
    return UINT64_MAX;
}

void mk_restart_stop(struct mk_removal *r)
{
    struct mk_writing *w = r->restart.writing;

    r->restart = (struct mk_restart){0};
    r->rebuild.step = MK_REBUILD_NONE;
    r->rebuild.tells = false;
    if (w == NULL)
        return;
    mk_snap_cancel(w->writer);
    restart_writing_free(w);
}

/* --- the change ------------------------------------------------------------------------------- */

static void restart_apply_change(struct mk_state *s, const struct mk_roster_change *c)
{
    struct mk_logged e = {.tag = mk_logged_Changed, .u.changed = *c};
    struct mk_buf b = {0};
    struct mk_applied a;

    mk_buf_put_u8(&b, 0);
    mk_encode(&b, &mk_logged_type, &e);
    mk_state_apply(s, mk_state_index(s) + 1, mk_buf_bytes(&b), &a);
    mk_buf_done(&b);
}

/* The state stands at the point. A Propose there is completed, whatever the order says of the next
 * roster. So is one before it, where the point is the first Seat of a new peer. Without one, the
 * owners' wish counts, since `next` may rest on one member's word. */
static void restart_sign(struct mk_removal *r, const struct mk_removal_order *o)
{
    struct mk_state *s = r->g->st;
    struct mk_log_point end;
    struct mk_buf m = {0};

    if (o->change.some)
        restart_apply_change(s, &o->change.v);
    if (mk_state_draft(s) == NULL)
        mk_state_order(s, &o->wish);
    if (mk_change_end(mk_state_draft(s), &end) && end.index < mk_state_index(s)) {
        mk_rebuild_begin(r, &end);
        return;
    }
    mk_roster_change_message(&m, mk_state_draft(s));
    mk_sign(r->g->key, mk_buf_bytes(&m), &r->restart.vouch);
    mk_buf_done(&m);
    r->restart.vouched = true;
    r->restart.step = MK_RESTART_SIGNED;
    mk_removal_refresh(r);
}

static struct mk_peer_signatures restart_vouches(const struct mk_removal *r,
                                                 struct mk_peer_signature v[MK_ROSTER_MAX],
                                                 const struct mk_roster *roster)
{
    struct mk_stances all;
    struct mk_buf m = {0};
    size_t n = 0;

    mk_roster_change_message(&m, mk_state_draft(r->g->st));
    mk_talk_stances(r, &all, roster);
    for (size_t i = 0; i < all.n; i++)
        if (all.v[i]->vouch.some &&
            mk_verify(&all.peers[i], mk_buf_bytes(&m), &all.v[i]->vouch.v) == 0)
            v[n++] = (struct mk_peer_signature){all.peers[i], all.v[i]->vouch.v};
    mk_buf_done(&m);
    return (struct mk_peer_signatures){v, n};
}

static void restart_assemble(struct mk_removal *r)
{
    const struct mk_roster *old = mk_state_roster_before(r->g->st);
    struct mk_roster_change c = *mk_state_draft(r->g->st);
    struct mk_peer_signature a[MK_ROSTER_MAX], b[MK_ROSTER_MAX];

    c.old = restart_vouches(r, a, old);
    c.new = restart_vouches(r, b, &c.roster);
    if (mk_removal_is_change(r, old, &c))
        mk_removal_learn(r->g, old, &c);
}

/* --- the steps -------------------------------------------------------------------------------- */

static bool restart_is_certified(const struct mk_removal *r)
{
    return mk_removal_roster(r)->epoch >= mk_removal_pending(r)->next.epoch;
}

static uint64_t restart_rebuild(struct mk_removal *r)
{
    uint64_t at = mk_rebuild_turn(r, /* fetch= */ !restart_is_certified(r));

    if (r->rebuild.step == MK_REBUILD_REACHED)
        restart_sign(r, mk_removal_pending(r));
    else if ((r->rebuild.step == MK_REBUILD_LACKING || r->rebuild.step == MK_REBUILD_DOUBTING) &&
             restart_is_certified(r))
        restart_empty(r, mk_removal_pending(r)->next.epoch);
    else
        return at;
    return mk_now(r->g->env);
}

uint64_t mk_restart_turn(struct mk_removal *r)
{
    switch (r->restart.step) {
    case MK_RESTART_NONE:
        if (mk_removal_pending(r) == NULL) {
            restart_follow_others(r);
            return UINT64_MAX;
        }
        mk_rebuild_keep_log(r);
        MK_GROUP_REPORT(r->g, MK_EVENT_REOPEN, .halt = NULL);
        r->restart.step = MK_RESTART_HALTED;
        mk_rebuild_begin(r, &mk_removal_pending(r)->point);
        return mk_now(r->g->env);
    case MK_RESTART_HALTED:
        return restart_rebuild(r);
    case MK_RESTART_SIGNED:
        if (mk_now(r->g->env) < r->g->full_disk.take.until_ns)
            return r->g->full_disk.take.until_ns;
        if (!restart_is_certified(r))
            restart_assemble(r);
        if (restart_is_certified(r))
            restart_write(r);
        return restart_write_more(r->restart.writing);
    case MK_RESTART_WRITING:
        return restart_write_more(r->restart.writing);
    case MK_RESTART_STORED:
        if (r->lsn > mk_store_durable(r->g->store))
            return UINT64_MAX;
        r->restart.step = MK_RESTART_NONE;
        mk_rebuild_close(r);
        MK_GROUP_REPORT(r->g, MK_EVENT_REOPEN, .halt = NULL);
        mk_talk_close(r, /* barred_only= */ true);
        return mk_now(r->g->env);
    }
    return UINT64_MAX;
}
