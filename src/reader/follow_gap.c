/* follow_gap.c - what a thorough follower tries before it accepts a gap.
 *
 * That a commit is no longer retained cannot be proven, and members differ: one may keep more than
 * the surface declares, and one may lie. So the follower asks each member in turn, and then returns
 * to the one that offered the most. */
#include "reader/follow_int.h"
#include "reader/gap.h"

#define MARGIN_MAX (1ull << 24)

/* The chooser takes the members in turn. The second round ends even if the best one has left. */
static bool gap_is_settled(struct mk_follow *f, uint64_t next)
{
    const size_t members = mk_reader_roster(f->memory, mk_reader_epoch(f->memory))->peers.n;
    struct follow_gap *g = &f->gap;

    if (g->asked++ == 0 || next <= g->best_next) {
        g->best = f->peer;
        g->best_next = next;
    }
    return g->asked >= members && (mk_peer_eq(&g->best, &f->peer) || g->asked > 2 * members);
}

/* A member answers a map's gap with a snapshot, so it is asked again from its oldest change. That
 * one may be gone by then, so each attempt leaves a wider margin. */
static void gap_ask_for_changes(struct mk_follow *f, const struct mk_welcome *w)
{
    struct follow_gap *g = &f->gap;

    if (g->margin > MARGIN_MAX || w->oldest > w->index) {
        mk_follow_drop_member(f, MK_CLOSE_NONE, "it retains no certified changes",
                              /* lied= */ false);
        return;
    }
    g->ask_after = mk_min(mk_add_sat(w->oldest, g->margin), w->index) - 1;
    g->margin = 2 * g->margin + 1;
    mk_follow_ask(f, f->conv->link);
}

void mk_follow_ask_all(struct mk_follow *f)
{
    f->asks_all = true;
}

void mk_follow_tell_start(struct mk_follow *f)
{
    f->tells_start = f->o.from == mk_from_Oldest;
}

bool mk_follow_avoids_gap(struct mk_follow *f, const struct mk_welcome *w)
{
    const bool snapshot = mk_surface_keyed(f->o.kind) && !w->follows;
    const uint64_t next = snapshot ? w->oldest : w->next;

    if (!f->chain.have && f->o.from == mk_from_Newest)
        return false;
    if ((snapshot || next > f->chain.index + 1) && f->gap.margin == 0 && !gap_is_settled(f, next)) {
        mk_follow_drop_member(f, MK_CLOSE_NONE, "it no longer retains the next commit",
                              /* lied= */ false);
        return true;
    }
    if (snapshot && f->o.thorough)
        gap_ask_for_changes(f, w);
    else
        f->gap = (struct follow_gap){0};
    return snapshot && f->o.thorough;
}
