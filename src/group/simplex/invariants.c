/* invariants.c - what must hold inside the driver at the end of every turn (member/invariants.c).
 *
 * None of it depends on what peers send. It looks at no more than the ends of the log and of each
 * queue, since the simulator checks it after every step. */
#include "base/planted.h"
#include "group/core/core.h"
#include "group/simplex/driver_int.h"

static void invariants_of_entries(const struct mk_sx *x)
{
    const struct mk_sx_entry *last = mk_sx_log_at(x, mk_sx_last(x));

    MK_ASSERT_RULE(x->log.n <= x->log.room && x->log.first >= 1);
    MK_ASSERT_RULE(x->log.first <= x->log.snapshot + 1 && x->log.snapshot <= mk_sx_last(x));
    MK_ASSERT_RULE(MK_IMPLIES(x->current == NULL, mk_sx_last(x) == 0));
    if (last == NULL)
        return;
    MK_ASSERT_RULE(last->type != MK_SX_RECORD && last->bytes >= x->log.v[0].bytes);
    MK_ASSERT_RULE(last->epoch <= x->current->roster.epoch);
    MK_ASSERT_RULE(
        MK_IMPLIES(last->epoch == x->current->roster.epoch, last->view == x->current->tip.view));
}

/* The store has the log, and after it only the core's records. */
static void invariants_of_journal(const struct mk_sx *x)
{
    struct mk_store_state disk;

    mk_store_state(x->g->disk, &disk);
    MK_ASSERT_RULE(x->journal.durable <= x->journal.stored && x->journal.stored <= mk_sx_last(x));
    MK_ASSERT_RULE(x->g->order.committed == x->journal.stored);
    MK_ASSERT_RULE(x->journal.stored <= disk.last_index && x->log.snapshot <= disk.snapshot_index);
    MK_ASSERT_RULE(x->journal.synced <= x->journal.written &&
                   x->journal.written <= x->journal.sequence);
    MK_ASSERT_RULE(
        MK_IMPLIES(mk_list_empty(&x->journal.syncs), x->journal.durable == x->journal.stored &&
                                                         x->journal.synced == x->journal.written));
    mk_sx_journal_check(x);
}

static void invariants_of_queues(const struct mk_sx *x)
{
    for (unsigned i = 0; i < x->g->members.n; i++) {
        const struct mk_sx_queue *q = &x->peers[i].queue;

        MK_ASSERT_RULE(q->n == q->by_hash.n && (q->n == 0) == mk_list_empty(&q->inputs));
        MK_ASSERT_RULE(q->n <= MK_SX_QUEUE_INPUTS && MK_IMPLIES(q->n == 0, q->bytes == 0));
        MK_ASSERT_RULE(q->bytes < MK_SX_QUEUE_BYTES + MK_SIMPLEX_PAYLOAD_MAX);
        MK_ASSERT_RULE(x->peers[i].relayed <= x->queues.number);
    }
}

static void invariants_of_instances(const struct mk_sx *x)
{
    const struct mk_sx_instance *in = x->current, *before = x->previous;
    const struct mk_simplex_status s = mk_sx_status(x);

    MK_ASSERT_RULE(MK_IMPLIES(in == NULL, before == NULL));
    if (in == NULL)
        return;
    MK_ASSERT_RULE(in->end == 0 && 2 * (size_t)mk_sx_quorum(in) > in->roster.peers.n);
    MK_ASSERT_RULE(MK_IMPLIES(before != NULL, before->end != 0 && before->end <= mk_sx_last(x) &&
                                                  before->roster.epoch + 1 == in->roster.epoch));
    /* The log has every block that the core has committed, and no other. */
    MK_ASSERT_RULE(MK_IMPLIES(in->core != NULL, mk_simplex_ref_eq(&s.committed, &in->tip)));
    MK_ASSERT_RULE(MK_IMPLIES(s.voting, x->seat.is_admitted &&
                                            mk_roster_has(&in->roster, mk_net_self(x->g->net))));
}

static void invariants_of_reads(const struct mk_sx *x)
{
    MK_ASSERT_RULE(x->reads.goal <= mk_sx_last(x) && x->reads.first_goal <= mk_sx_last(x));
    MK_ASSERT_RULE(MK_IMPLIES(x->reads.goal != 0,
                              x->reads.first_goal != 0 && x->reads.first_goal <= x->reads.goal));
    MK_ASSERT_RULE(MK_IMPLIES(x->reads.is_asking, x->reads.round != 0 && x->current != NULL));
}

static void invariants_of_transfer(const struct mk_sx *x)
{
    MK_ASSERT_RULE(x->transfer.stuck_at <= mk_sx_last(x));
    MK_ASSERT_RULE(
        MK_IMPLIES(x->transfer.fetched.n > 0,
                   x->transfer.giver < x->g->members.n && x->transfer.giver != x->g->members.self));
}

void mk_sx_check_invariants(const struct mk_group *g)
{
    const struct mk_sx *x = g->simplex;

    MK_ASSERT_RULE(x != NULL && x->g == g);
    invariants_of_entries(x);
    invariants_of_journal(x);
    invariants_of_queues(x);
    invariants_of_instances(x);
    invariants_of_reads(x);
    invariants_of_transfer(x);
}
