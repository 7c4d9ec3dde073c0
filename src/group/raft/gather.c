/* gather.c - larger batches of certified writes, where a minority may lie.
 *
 * Whatever its size, a batch costs each member three syncs and three signatures or more. Between
 * nearby members, batches that overlap only compete for the same disks and processors. So under
 * load the next batch gathers until the last one is certified. Its writers usually write again at
 * once, and are then awaited for half of the time that it took.
 *
 * An entry that needs no certificate ends the wait, and so does HOLD_NS. */
#include "group/core/core.h"
#include "group/raft/raft_int.h"
#include "group/requests/pending.h"
#include "state/writes.h"

#define HOLD_NS (40 * MK_MS)
#define FAR_MS 4u            /* of a round trip, which includes the queues of busy members */
#define LOAD_ENTRIES 8u      /* in the last batch and the next; fewer do not wait */
#define ENOUGH_COMMANDS 128u /* with so many, or so many bytes, a larger batch saves little */
#define ENOUGH_BYTES (128u << 10)

void mk_gather_proposed(struct mk_group *g, unsigned n)
{
    g->gather.size = n;
    g->gather.proposed_ns = mk_now(g->env);
    g->gather.certified_ns = 0;
}

static bool gather_may_wait(const struct mk_group *g, unsigned *ret_queued)
{
    const struct mk_link *l = mk_members_majority_link(g);
    size_t commands = 0, bytes = 0;

    *ret_queued = 0;
    if (l == NULL || mk_link_least_rtt_ms(l) >= FAR_MS || !mk_list_empty(&g->batch.extras))
        return false;
    mk_list_each_of (struct mk_pending, p, &g->commands.queue, input.queue) {
        commands += mk_entry_weight(MK_BYTES(p->input.entry->p, p->input.entry->n));
        bytes += p->input.entry->n;
        if (commands >= ENOUGH_COMMANDS || bytes >= ENOUGH_BYTES || mk_list_empty(&p->waiters) ||
            !mk_container_of(p->waiters.next, struct mk_waiter, node)->certified)
            return false;
        ++*ret_queued;
    }
    return true;
}

bool mk_gather_holds(struct mk_group *g)
{
    struct mk_gather_part *b = &g->gather;
    uint64_t now = mk_now(g->env), until = b->proposed_ns + HOLD_NS;
    unsigned queued;

    b->held_ns = 0;
    if (!mk_state_tolerates_liars(g->st) || now >= until || !gather_may_wait(g, &queued))
        return false;
    if (b->certified_ns == 0) {
        b->expected = b->size + queued;
        if (g->proving.n == 0 && mk_state_index(g->st) >= mk_consensus_last(g->drive.raft))
            b->certified_ns = now;
    }
    if (b->certified_ns != 0)
        until = mk_min(until, b->certified_ns + (b->certified_ns - b->proposed_ns) / 2);
    if (queued == 0 || queued >= b->expected || b->expected < LOAD_ENTRIES || now >= until)
        return false;
    b->held_ns = until;
    return true;
}

uint64_t mk_gather_deadline(const struct mk_group *g)
{
    return g->gather.held_ns != 0 && mk_group_leads(g) ? g->gather.held_ns : UINT64_MAX;
}
