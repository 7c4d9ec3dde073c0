/* rollback.c - noticing that a majority went back to older copies of their logs.
 *
 * Raft assumes that disks do not forget. Members that were restored from older copies can elect a
 * leader that lacks committed entries, and that leader would overwrite them on the one member that
 * still has them. So a member refuses to replace what it knows to be committed: it stops, keeps its
 * log and names the entry. The operator then decides which history counts (recover.c).
 *
 * Raft does not store the commit index, so it is stored here, without a sync on the path of a
 * write: along with other entries at most once a second, when the group falls quiet, and when the
 * node stops.
 *
 * A snapshot has no entries to compare, but its surfaces must continue the last commits that were
 * applied here. Those are stored too, since a member that restarts applies nothing until it follows
 * a leader, and so are those that it has signed (recorded.c). The check is blind where a snapshot's
 * retained history does not reach back that far.
 *
 * Where a minority may lie, the leader may be the liar. Its messages are dropped all the same, but
 * the member only warns, since it is needed to remove that leader. And a sealed snapshot may
 * replace what was applied, though not the heads that were signed at a sealed point. */
#include "base/planted.h"
#include "group/certificates/conflicts.h"
#include "group/certificates/results.h"
#include "group/core/core.h"
#include "group/core/restraints.h"
#include "group/raft/raft_int.h"
#include "group/roster/ended.h"
#include "state/image.h"

#include <stdio.h>

#define CONTRADICTED "the leader contradicts entries that it committed"

/* The applied index of the tips, if the snapshot of entry `at` lacks one of them; otherwise 0. */
static uint64_t rollback_lost_tip(struct mk_reader tips, const struct mk_filling *f, uint64_t at)
{
    const struct mk_surfaces *s = mk_filling_surfaces(f);
    uint64_t applied = mk_read_u64le(&tips);

    if (mk_filling_voids(f, applied))
        return 0;
    for (unsigned i = 0; i < s->n && applied <= at; i++) {
        struct mk_id theirs;
        uint64_t index = mk_read_u64le(&tips);
        struct mk_bytes ours = mk_read_bytes(&tips, sizeof theirs.b);

        if (tips.failed)
            break;
        if (index == 0)
            continue; /* it may have been another surface, of a revision that never began */
        if (index > s->v[i].index || (mk_surface_hash_at(&s->v[i], index, &theirs) == 0 &&
                                      !mk_bytes_eq(ours, MK_BYTES(theirs.b, sizeof theirs.b))))
            return applied;
    }
    return 0;
}

uint64_t mk_rollback_open(struct mk_group *g)
{
    struct mk_bytes v;

    g->rollback.stored = 0;
    if (mk_store_get(g->disk, &v, FACT_COMMITTED) == 0)
        g->rollback.stored = mk_read_u64le(&(struct mk_reader){v.p, v.n, false});
    return g->rollback.stored;
}

uint64_t mk_group_store_commit(struct mk_group *g)
{
    struct mk_buf b = {0};
    uint64_t index;

    if (g->drive.raft == NULL || g->members.n == 1 || g->life.state == MK_GROUP_FAILED)
        return 0;
    index = mk_consensus_stored(g->drive.raft);
    index = g->order.committed < index ? g->order.committed : index;
    if (index > g->rollback.stored) {
        g->rollback.stored = index;
        g->rollback.stored_ns = mk_now(g->env);
        mk_buf_put_u64le(&b, index);
        if (mk_group_may(g, MK_RELY)) /* a snapshot need not continue what may be skipped */
            mk_recorded_put_tips(g, &b);
        mk_buf_put_u8(&b, 1);
        mk_testimony_store(g);
        mk_store_set(g->disk, &g->rollback.lsn, FACT_COMMITTED, mk_buf_bytes(&b));
        mk_buf_done(&b);
    }
    return g->rollback.lsn;
}

void mk_rollback_writing(struct mk_group *g)
{
    if (mk_now(g->env) >= g->rollback.stored_ns + MK_S)
        mk_group_store_commit(g);
}

static void rollback_stop(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, rollback.wait);
    char why[sizeof g->life.failure];

    (void)status;
    snprintf(why, sizeof why,
             "leader %.16s contradicts entry %llu of this log: members went back to older data; "
             "keep this directory, see the runbook",
             MK_HEX(&g->rollback.leader), (unsigned long long)g->rollback.entry);
    mk_conflicts_stop(g, why);
}

static void rollback_refuse(struct mk_group *g, const struct mk_member *from, uint64_t entry)
{
    if (entry == 0 || g->rollback.entry != 0)
        return;
    g->rollback.entry = entry;
    if (from != NULL)
        g->rollback.leader = from->peer;
    /* The commit index goes to disk first, so that the next start refuses that leader too. */
    g->rollback.wait.cb = rollback_stop;
    mk_store_wait(g->store, &g->rollback.wait, mk_group_store_commit(g));
}

static bool rollback_goes_on(const struct mk_group *g)
{
    return mk_trusted_doubts(g) && !MK_PLANTED(LEADER_ERASES);
}

/* It leads members that went back to an ended epoch, and has been sent the change that stops it. */
static bool rollback_is_outdated(const struct mk_group *g, const struct mk_member *leader)
{
    return leader != NULL && mk_state_change(g->st, leader->hello_epoch + 1) != NULL;
}

void mk_rollback_check(struct mk_group *g, const struct mk_member *from)
{
    uint64_t entry = mk_consensus_diverged(g->drive.raft);

    if (entry != 0 && rollback_is_outdated(g, from))
        g->rollback.outdated = entry;
    if (entry != 0 && (entry == g->rollback.outdated || mk_ended_contradicted(g, CONTRADICTED)))
        return;
    if (entry != 0)
        mk_conflicts_suspect(g);
    if (!rollback_goes_on(g))
        rollback_refuse(g, from, entry);
    else if (entry != 0 && entry != g->rollback.ignored)
        mk_warning_doubt(g, from,
                         "leads with a log that contradicts entry %llu here: it lies, or members "
                         "went back to older data; see the runbook",
                         (unsigned long long)entry);
    g->rollback.ignored = entry;
}

static uint64_t rollback_lost_signed(const struct mk_group *g, const struct mk_filling *f,
                                     uint64_t at)
{
    const struct mk_bytes tips = mk_recorded_tips(g);

    return rollback_lost_tip((struct mk_reader){tips.p, tips.n, false}, f, at);
}

static bool rollback_lacks_signed(struct mk_group *g, uint64_t from, const struct mk_filling *f,
                                  uint64_t at)
{
    if (rollback_lost_signed(g, f, at) == 0)
        return false;
    mk_conflicts_suspect(g);
    mk_warning_doubt(g, mk_member_of_raft(g, from),
                     "sent a sealed snapshot that lacks a commit which was signed here: "
                     "the committee has forked; see the runbook");
    return true;
}

bool mk_rollback_refuses_snapshot(struct mk_group *g, uint64_t from, uint64_t index,
                                  const struct mk_filling *f)
{
    struct mk_buf tips = {0};
    struct mk_bytes fact;
    uint64_t entry;

    if (rollback_goes_on(g))
        return rollback_lacks_signed(g, from, f, index);
    if (mk_group_may(g, MK_RELY))
        mk_recorded_put_tips(g, &tips);
    entry = rollback_lost_tip((struct mk_reader){tips.p, tips.n, false}, f, index);
    mk_buf_done(&tips);
    if (entry == 0 && mk_store_get(g->disk, &fact, FACT_COMMITTED) == 0) {
        struct mk_reader stored = {fact.p, fact.n, false};

        mk_read_u64le(&stored);
        entry = rollback_lost_tip(stored, f, index);
    }
    if (entry == 0)
        entry = rollback_lost_signed(g, f, index);
    if (entry != 0 && (rollback_is_outdated(g, mk_member_of_raft(g, from)) ||
                       mk_ended_contradicted(g, CONTRADICTED)))
        return true;
    rollback_refuse(g, mk_member_of_raft(g, from), entry);
    return g->rollback.entry != 0;
}

void mk_rollback_erase(struct mk_group *g)
{
    mk_store_set(g->disk, NULL, FACT_COMMITTED, MK_BYTES(NULL, 0));
}

void mk_rollback_close(struct mk_group *g)
{
    mk_store_wait_cancel(&g->rollback.wait);
}
