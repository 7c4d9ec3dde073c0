/* rollback.c - noticing that a majority went back to older copies of their logs.
 *
 * Raft assumes that disks do not forget. Members that were restored from older copies can elect a
 * leader that lacks committed entries, and that leader would overwrite them on the one member that
 * still has them. So a member refuses to replace what it knows to be committed: it stops, keeps its
 * log and names the entry. The operator then decides which history counts (recover.c).
 *
 * Raft does not store the commit index, so it is stored here, without a sync on the path of a
 * write: along with other entries at most once a second, when the group falls quiet, and when the
 * node stops. A leader that sends a snapshot in the place of the entries is not noticed. */
#include "group/group_int.h"

#include <stdio.h>

#define FACT_COMMITTED "committed" /* u64le: the stored log is committed at least up to here */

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
    index = g->drive.commit < index ? g->drive.commit : index;
    if (index > g->rollback.stored) {
        g->rollback.stored = index;
        g->rollback.stored_ns = mk_now(g->env);
        mk_buf_put_u64le(&b, index);
        mk_store_put(g->disk, &g->rollback.lsn, FACT_COMMITTED, mk_buf_bytes(&b));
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
    char hex[MK_ID_HEX], why[sizeof g->life.failure];

    (void)status;
    snprintf(why, sizeof why,
             "leader %.8s contradicts entry %llu of this log: members went back to older data; "
             "keep this directory, see the runbook",
             mk_peer_hex(&g->rollback.leader, hex), (unsigned long long)g->rollback.entry);
    mk_group_fail(g, MK_ECONFLICT, why);
}

void mk_rollback_check(struct mk_group *g, const struct mk_member *from)
{
    g->rollback.entry = mk_consensus_diverged(g->drive.raft);
    if (g->rollback.entry == 0)
        return;
    g->rollback.leader = from->peer;
    /* The commit index goes to disk first, so that the next start refuses that leader too. */
    g->rollback.wait.cb = rollback_stop;
    mk_store_wait(g->store, &g->rollback.wait, mk_group_store_commit(g));
}

void mk_rollback_close(struct mk_group *g)
{
    mk_store_wait_cancel(&g->rollback.wait);
}
