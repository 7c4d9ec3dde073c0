/* settle.c - no roster change follows a run that could still be skipped (doubts.h).
 *
 * A change names the last heads of its epoch, and until it is certified nothing else is agreed or
 * sealed. An undecided run before it could therefore be neither completed nor skipped. So the
 * leader keeps all other entries out of the log for a moment:
 *
 *   all entries applied --> their results agreed --> Propose
 *
 * Where a minority may lie, the state does not trust the leader on that:
 *
 *   all entries applied --> Check --its state hash is sealed--> Settled, with those seals; Propose
 *
 * Failure modes: a quorum does not get there in time. Writes then go on for as long again before
 * the next try, which lasts twice as long. */
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/raft/raft_int.h"
#include "state/skips.h"

#define SETTLE_MS 2000u /* less than followers wait for a write before they complain */
#define SETTLE_MAX_NS (60 * MK_S)

bool mk_settle_holds(const struct mk_group *g)
{
    return mk_now(g->env) < g->settle.until_ns || mk_order_has_ended(g);
}

static bool settle_is_at_rest(const struct mk_group *g)
{
    return mk_list_empty(&g->batch.extras) &&
           mk_state_index(g->st) == mk_consensus_last(g->drive.raft);
}

static bool settle_prove(struct mk_group *g)
{
    const struct mk_sealed sealed = mk_sealed_of(&g->seals.sealed);
    const uint64_t last = mk_consensus_last(g->drive.raft);

    if (sealed.point.index == last && !mk_id_is_zero(&sealed.point.state)) {
        mk_level_propose(g, &(struct mk_logged){mk_logged_Settled, .u.settled = sealed});
        return true;
    }
    if (g->settle.check != last) {
        g->settle.check = last + 1;
        (void)mk_group_check(g, 0, NULL);
    }
    return false;
}

static void settle_hold(struct mk_group *g)
{
    struct mk_settle_part *s = &g->settle;
    const uint64_t now = mk_now(g->env);

    if (s->span_ns != 0 && now < s->until_ns + s->span_ns)
        return;
    s->span_ns = s->span_ns == 0 || now > s->until_ns + 2 * s->span_ns
                     ? mk_members_patience_ns(g, SETTLE_MS, 8)
                     : mk_min(2 * s->span_ns, SETTLE_MAX_NS);
    s->until_ns = now + s->span_ns;
}

bool mk_settle_for_change(struct mk_group *g)
{
    if (!g->options.skips)
        return true;
    if (mk_group_is(g, MK_RESTRAINT_IN_DOUBT)) { /* the votes must get through */
        g->settle = (struct mk_settle_part){0};
        return false;
    }
    settle_hold(g);
    if (!mk_settle_holds(g) || !settle_is_at_rest(g) ||
        (mk_state_needs_settled(g->st) ? !settle_prove(g) : !mk_group_may(g, MK_RELY)))
        return false;
    g->settle = (struct mk_settle_part){.last = mk_consensus_last(g->drive.raft)};
    return true;
}

/* Any member can ask for entries, so a liar could keep the log moving. Those who ask do so again.
 * A queued Propose may have outlasted the leader's term. */
bool mk_settle_permits(const struct mk_group *g, const struct mk_blob *entry, unsigned nth)
{
    const uint64_t last = mk_consensus_last(g->drive.raft);

    if (mk_order_has_ended(g))
        return false;
    if (!g->options.skips || entry->n < 2)
        return true;
    if (mk_settle_holds(g))
        return entry->p[1] == mk_logged_Check && last + nth + 1 == g->settle.check;
    return (entry->p[1] != mk_logged_Propose && entry->p[1] != mk_logged_Reconfigure) ||
           g->settle.last == last;
}
