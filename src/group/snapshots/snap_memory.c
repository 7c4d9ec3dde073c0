/* snap_memory.c - how much memory a fetched snapshot may take.
 *
 * Until it is verified, the member needs its present state. So it normally keeps only the
 * snapshot's outline, and loads the file after it has dropped that state. A member that has next to
 * no state keeps the data as it comes, while memory is plentiful, and so avoids that pause.
 *
 * A snapshot that would not fit even alone is declined, since it would end the whole node. */
#include "collections/outline.h"
#include "group/snapshots/snapshots.h"
#include "state/image.h"

#define MEMORY_NEGLIGIBLE 16u /* the snapshot is so many times larger than the present state */
#define MEMORY_SPARE 16u      /* one part in so many of the free memory, for the estimate's error */

void mk_snap_memory_limit(const struct mk_group *g, struct mk_filling *f, uint64_t size)
{
    if (!mk_filling_is_outline(f) &&
        (mk_surfaces_data_memory(mk_state_surfaces(g->st)) > size / MEMORY_NEGLIGIBLE ||
         mk_filling_memory(f) > mk_env_headroom(g->env).memory_free / 2))
        mk_filling_outline(f);
}

uint64_t mk_snap_memory_lacking(const struct mk_group *g, struct mk_filling **io)
{
    const struct mk_surfaces *present = mk_state_surfaces(g->st);
    struct mk_headroom room;
    uint64_t growth, left;

    if (!mk_filling_is_outline(*io))
        return 0;
    growth = mk_sub_sat(mk_filling_memory(*io),
                        mk_surfaces_data_memory(present) + mk_surfaces_views_memory(present));
    mk_filling_free(*io);
    *io = NULL;
    mk_env_return_memory(g->env);
    room = mk_env_headroom(g->env);
    left = room.memory_free + room.memory_fragmented; /* dropping the state joins its gaps */
    return mk_sub_sat(growth, left - left / MEMORY_SPARE);
}

/* Another member's may be smaller, since no seal covers how many commits it retains. */
bool mk_snap_memory_declines(const struct mk_group *g, uint64_t size)
{
    return mk_now(g->env) < g->snap_fetch.unfit.until_ns && size >= g->snap_fetch.unfit.size;
}
