/* shown.c - how much of its state a member may have shown, which a skip must not undo. */
#include "group/core/core.h"
#include "state/skips.h"

void mk_shown_up_to(struct mk_group *g, uint64_t index)
{
    const struct mk_skips skips = mk_state_skips(g->st);

    for (size_t i = skips.n; i > 0 && skips.v[i - 1].place.skips >= g->shown.skips; i--)
        if (skips.v[i - 1].place.index <= g->shown.index)
            g->shown.undone = skips.v[i - 1].place.index;
    g->shown.index = mk_max(g->shown.index, index);
    g->shown.skips = mk_max(g->shown.skips, mk_state_n_skips(g->st));
}

uint64_t mk_group_undone(const struct mk_group *g)
{
    return mk_state_tolerates_liars(g->st) ? 0 : g->shown.undone;
}
