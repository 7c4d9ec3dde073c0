/* batching.c - larger blocks under load.
 *
 * Whatever its size, a block costs each member four syncs and five signatures or more. Between
 * nearby members, blocks that overlap only compete for the same disks and processors. So under load
 * the next block waits until the last one is certified. Its writers usually write again at once,
 * and are then awaited for as long as that took.
 *
 * All members that keep up wait alike, so none starts its timer or skips an absent leader
 * meanwhile. */
#include "group/core/core.h"
#include "group/simplex/driver_int.h"

#define BATCHING_HOLD_NS (40 * MK_MS) /* from the beginning of a view */
#define BATCHING_FAR_MS 4u      /* of a round trip, which includes the queues of busy members */
#define BATCHING_LOAD_INPUTS 8u /* in the last block and the next; fewer do not wait */
#define BATCHING_LAG_VIEWS 2u
/* With so many commands or bytes, a larger block saves little. */
#define BATCHING_ENOUGH_COMMANDS 256u
#define BATCHING_ENOUGH_BYTES (128u << 10)

static size_t batching_queued(const struct mk_sx *x)
{
    size_t n = 0;

    for (unsigned i = 0; i < x->g->members.n; i++)
        n += x->peers[i].queue.n;
    return n;
}

void mk_sx_batching_note_block(struct mk_sx *x)
{
    x->batching.expected = batching_queued(x);
    x->batching.certified_ns = 0;
}

/* The certificates of a member with a slow disk come long after those of the others. */
static bool batching_lags(const struct mk_sx *x)
{
    const struct mk_sx_entry *durable = mk_sx_log_at(x, x->journal.durable);

    return durable != NULL && durable->epoch == x->current->roster.epoch &&
           durable->view + BATCHING_LAG_VIEWS < x->current->tip.view;
}

/* After a skipped view, the inputs have waited already. */
static bool batching_may_wait(const struct mk_sx *x)
{
    const struct mk_simplex_cert *parent = mk_simplex_highest(x->current->core);
    const struct mk_link *l = mk_members_majority_link(x->g);

    return parent != NULL && parent->says.block.view + 1 == x->batching.view && l != NULL &&
           mk_link_least_rtt_ms(l) < BATCHING_FAR_MS && !batching_lags(x) &&
           mk_sx_queues_have_few_commands(x, BATCHING_ENOUGH_COMMANDS, BATCHING_ENOUGH_BYTES);
}

/* How long the present view waits for more inputs. */
static uint64_t batching_wanted_ns(struct mk_sx *x)
{
    const struct mk_group *g = x->g;
    const size_t queued = batching_queued(x);

    if (x->current->tip.view + 1 < x->batching.view) /* the last block's inputs are still queued */
        return queued >= BATCHING_LOAD_INPUTS ? BATCHING_HOLD_NS : 0;
    if (x->batching.certified_ns == 0 && mk_state_index(g->st) == mk_sx_last(x) &&
        g->seals.waits_ns == 0 && g->proving.n == 0)
        x->batching.certified_ns = mk_now(g->env);
    if (queued == 0 || queued >= x->batching.expected ||
        x->batching.expected < BATCHING_LOAD_INPUTS)
        return 0;
    if (x->batching.certified_ns == 0)
        return BATCHING_HOLD_NS;
    return mk_min(BATCHING_HOLD_NS, 2 * mk_sub_sat(x->batching.certified_ns, x->batching.view_ns));
}

bool mk_sx_batching_holds(struct mk_sx *x)
{
    const uint64_t now = mk_now(x->g->env), view = mk_sx_status(x).view;
    uint64_t until;

    if (view != x->batching.view) {
        x->batching.view = view;
        x->batching.view_ns = now;
    }
    until = x->batching.view_ns + batching_wanted_ns(x);
    if (now >= until || !batching_may_wait(x))
        return false;
    mk_sx_wake_at(x, until);
    return true;
}
