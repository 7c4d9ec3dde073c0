/* reads.c - linearizable reads. One goes to the leader, which has a majority confirm that it
 * still leads (messages, no disk). While it holds a lease it need not ask, if the read allows that.
 *
 * A polled query (requests/polled.h) must not rest on a leader that may lie, or that is too old to
 * name an index. It waits for this member's whole log instead. Any quorum of such answers has an
 * honest one that includes every committed write. */
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/raft/raft_int.h"
#include "group/requests/exec.h"
#include "group/requests/query.h"

#define READS_BEFORE_HINT 32u

/* A frequent reader saves two messages for each read by moving to the leader. It stays if the
 * leader is distant, since its weak reads would slow down, or if this member runs its queries. */
static void reads_hint(struct mk_group *g, struct mk_exec_conv *x, const struct mk_member *leader)
{
    if (++x->n_forwarded_reads >= READS_BEFORE_HINT && mk_pacing_hooks(g) == NULL &&
        mk_link_least_rtt_ms(leader->conv->link) == 0)
        mk_exec_hint(x, &leader->peer);
}

static void reads_forward(struct mk_group *g, struct mk_query *q, struct mk_member *leader)
{
    struct mk_member_message msg = {.tag = mk_member_message_Forward};
    struct mk_forward *f = &msg.u.forward;

    f->id = q->forward_id = mk_members_forward_id(g);
    f->query = (uint8_t)q->read;
    f->execute.sender = *mk_net_self(g->net);
    q->asked = leader;
    q->wants_index = q->polled.is_on || q->is_paced;
    f->execute.command = q->wants_index ? mk_str_bytes(QUERY_INDEX) : MK_BYTES(q->p, q->n);
    q->where = mk_member_send(leader, &msg) ? MK_QUERY_FORWARDED : MK_QUERY_WAITS;
    if (q->where == MK_QUERY_FORWARDED && q->x != NULL && !q->polled.is_on)
        reads_hint(g, q->x, leader);
}

/* This member leads: it confirms that with a round, or with the lease that it holds. */
static void reads_confirm(struct mk_group *g, struct mk_query *q)
{
    uint64_t now_ms = mk_drive_now_ms(g);
    int rv = q->read == MK_READ_LEASE ? mk_consensus_read_leased(g->drive.raft, &q->ticket, now_ms)
                                      : mk_consensus_read(g->drive.raft, &q->ticket, now_ms);

    mk_group_wake_log(g);
    if (rv != 0)
        return;
    q->where = MK_QUERY_CONFIRMING;
    if (q->ticket != 0)
        return;
    g->reads.n_leased++;
    mk_query_readable(g, q, mk_consensus_commit(g->drive.raft));
}

/* A member that has lost its log, or has it from a backup, may lack what it has acknowledged. */
static void reads_await_own_log(struct mk_group *g, struct mk_query *q)
{
    if (mk_order_is(g, MK_ORDER_AVAILABLE) && mk_order_is(g, MK_ORDER_HAS_LOG) &&
        mk_order_is(g, MK_ORDER_WAS_CURRENT) && !mk_group_is(g, MK_RESTRAINT_REJOINING) &&
        !mk_group_is(g, MK_RESTRAINT_RESTORED))
        mk_query_readable(g, q, mk_order_index(g, MK_ORDER_LAST));
}

void mk_reads_begin(struct mk_group *g, struct mk_query *q)
{
    struct mk_member *leader = mk_member_leader(g);

    if (mk_order_has_ended(g)) /* the others may be writing under Simplex, despite a lease */
        return;
    q->polled.needs_quorum = q->polled.is_on && mk_trusted_doubts(g);
    if (q->polled.needs_quorum)
        reads_await_own_log(g, q);
    else if (mk_group_leads(g))
        reads_confirm(g, q);
    else if (q->m != NULL)
        mk_query_fail(g, q, MK_ENOTLEADER, "not the leader");
    else if (leader != NULL && leader->up)
        reads_forward(g, q, leader);
}

void mk_reads_confirmed(struct mk_group *g, uint64_t ticket, uint64_t index)
{
    bool any = false;

    mk_list_each_of (struct mk_query, q, &g->query.all, node) {
        if (q->where != MK_QUERY_CONFIRMING || q->ticket > ticket)
            continue;
        q->where = MK_QUERY_APPLYING;
        q->index = index;
        any = true;
    }
    if (any)
        mk_query_applied(g);
}
