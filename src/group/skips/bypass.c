/* bypass.c - getting past a run by another member's snapshot (doubts.h).
 *
 * Two kinds of members need that: one that cannot finish a run which the others have completed, and
 * one whose own snapshot holds a run that was skipped after all. Both have the whole log, so
 * consensus would never offer them a snapshot. They ask the others in turn:
 *
 *   Stance WANTS_SNAPSHOT --> SnapOffer --> fetched and verified (snap_fetch.c) --> it becomes this
 *   member's stored snapshot --> rewind
 *
 * A member that has none that is new enough takes one, but only once a minute for this reason. */
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/roster/roster.h"
#include "group/skips/doubts.h"
#include "group/snapshots/snapshots.h"

#define BYPASS_ASK_NS MK_S
#define BYPASS_TAKE_NS (60 * MK_S)

/* --- giving ----------------------------------------------------------------------------------- */

void mk_bypass_wanted(struct mk_member *m, uint64_t least)
{
    struct mk_group *g = m->g;
    struct mk_order_snapshot s = {0};

    if (g->ordering->snapshot(g, MK_SNAPSHOT_WANTED, &s) == 0 && s.index >= least) {
        mk_member_send(m, &(struct mk_member_message){
                              mk_member_message_SnapOffer,
                              .u.snap_offer = {s.index, s.branch, s.info.size, s.info.hash}});
    } else if (least <= mk_state_index(g->st) && mk_now(g->env) >= g->bypass.take_ns) {
        g->bypass.take_ns = mk_now(g->env) + BYPASS_TAKE_NS;
        mk_snap_again(g);
    }
}

/* --- fetching --------------------------------------------------------------------------------- */

/* An earlier one could be from before a skip that the log has decided. */
static uint64_t bypass_least(const struct mk_group *g)
{
    const struct mk_skips skips = mk_state_skips(g->st);

    return mk_max(mk_max(mk_state_doubt_index(g->st), mk_order_index(g, MK_ORDER_SNAPSHOT) + 1),
                  skips.n > 0 ? skips.v[skips.n - 1].decided_at : 0);
}

void mk_bypass_ask(struct mk_group *g)
{
    const struct mk_run_stance want = {.index = bypass_least(g), .kind = MK_STANCE_WANTS_SNAPSHOT};
    struct mk_bypass_part *b = &g->bypass;

    if (mk_now(g->env) < b->ask_ns || g->snap_fetch.running != NULL)
        return;
    if (b->fetched <= mk_order_index(g, MK_ORDER_SNAPSHOT))
        mk_snap_forget_state(g); /* an earlier one of its own would wait for ever */
    b->ask_ns = mk_now(g->env) + BYPASS_ASK_NS;
    for (unsigned i = 0; i < g->members.n; i++) {
        b->asked = (b->asked + 1) % g->members.n;
        if (b->asked != g->members.self && g->members.v[b->asked]->in_roster &&
            mk_member_send(g->members.v[b->asked],
                           &(struct mk_member_message){mk_member_message_Stance, .u.stance = want}))
            return;
    }
}

void mk_bypass_offered(struct mk_member *m, const struct mk_snap_offer *offer)
{
    struct mk_group *g = m->g;
    const struct mk_order_snapshot s = {
        offer->index, {.size = offer->bytes, .hash = offer->hash}, .giver = m};

    if (g->bypass.ask_ns == 0 || m->i != g->bypass.asked || !mk_state_in_doubt(g->st) ||
        mk_snap_is_busy(g) || offer->index < bypass_least(g) || !mk_order_can_cut(g, offer->index))
        return;
    mk_snap_fetch_beside(g, &s, m->raft_id, mk_bypass_fetched);
}

/* The log stays, so the snapshot must be of this log. Two sealed points are always of one. */
static bool bypass_is_of_our_log(const struct mk_group *g, const struct mk_log_point *p)
{
    struct mk_id log = *mk_state_log_hash(g->st);

    if (!mk_state_tolerates_liars(g->st))
        return true;
    if (p->index < mk_state_index(g->st))
        return mk_doubts_is_final(g, p->index);
    for (uint64_t i = mk_state_index(g->st) + 1; i <= p->index; i++) {
        const struct mk_order_entry e = mk_order_entry(g, i);
        struct mk_id hash;

        if (!e.exists)
            return false;
        hash = mk_order_entry_hash(e);
        log = mk_log_hash(&log, i, &hash);
    }
    return mk_id_eq(&log, &p->log);
}

void mk_bypass_fetched(struct mk_group *g, uint64_t index, const struct mk_snap_info *info,
                       const struct mk_sealed_copy *sealed)
{
    if (!mk_state_in_doubt(g->st) || !bypass_is_of_our_log(g, &sealed->point))
        return;
    g->bypass.fetched = index;
    mk_snap_adopt(g, index, info, sealed);
}

bool mk_bypass_is_ready(const struct mk_group *g)
{
    return g->bypass.fetched >= mk_state_doubt_index(g->st) &&
           g->bypass.fetched == mk_order_index(g, MK_ORDER_SNAPSHOT) && !mk_snap_is_busy(g) &&
           g->bypass.fetched > g->rewind.from;
}
