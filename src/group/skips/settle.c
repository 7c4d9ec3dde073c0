/* settle.c - no roster change follows a run that could still be skipped (doubts.h).
 *
 * A change names the last heads of its epoch, and until it is certified nothing else is agreed or
 * sealed. An undecided run before it could therefore be neither completed nor skipped. So the
 * leader keeps commands and clock readings out of the log for a moment:
 *
 *   all entries applied --> their results agreed --> Propose
 *
 * Where a minority may lie, the state does not take the leader's word for that:
 *
 *   all entries applied --> Check --its state hash is sealed--> Settled, with those seals; Propose
 *
 * Failure modes: a quorum does not get there in time. Writes then go on for as long again before
 * the next try. */
#include "group/skips/doubts.h"

#define SETTLE_MS 5000u

bool mk_settle_holds(const struct mk_group *g)
{
    return mk_now(g->env) < g->settle.until_ns;
}

static bool settle_is_at_rest(const struct mk_group *g)
{
    return mk_list_empty(&g->batch.extras) &&
           mk_state_index(g->st) == mk_consensus_last(g->drive.raft) && !mk_doubts_any(g);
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

bool mk_settle_for_change(struct mk_group *g)
{
    struct mk_settle_part *s = &g->settle;
    const uint64_t now = mk_now(g->env), span_ns = mk_members_patience_ns(g, SETTLE_MS, 8);

    if (!g->options.skips)
        return true;
    if (s->until_ns == 0 || now >= s->until_ns + span_ns)
        *s = (struct mk_settle_part){.until_ns = now + span_ns};
    if (!settle_is_at_rest(g) ||
        (mk_state_needs_settled(g->st) ? !settle_prove(g) : mk_doubts_possible(g)))
        return false;
    *s = (struct mk_settle_part){.last = mk_consensus_last(g->drive.raft)};
    return true;
}

/* A queued entry outlasts the leader's term. */
bool mk_settle_permits(const struct mk_group *g, const struct mk_blob *entry)
{
    return !g->options.skips || entry->n < 2 || entry->p[1] != mk_logged_Propose ||
           g->settle.last == mk_consensus_last(g->drive.raft);
}
