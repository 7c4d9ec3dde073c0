/* snap_load.c - reads a snapshot's file into the next state. */
#include "group/core/room.h"
#include "group/snapshots/snapshots.h"
#include "state/image.h"
#include "store/snap_source.h"

#include <string.h>

struct snap_load {
    struct mk_env *env;
    struct mk_filling *filling;
};

/* The member that wrote it may have had memory for more retained commits than this one. */
static int load_chunk(void *arg, struct mk_bytes chunk, struct mk_fault *reterr)
{
    const struct snap_load *x = arg;
    const struct mk_headroom room = mk_env_headroom(x->env);
    const uint64_t excess = mk_headroom_excess(&room);

    if (excess > 0 && mk_filling_trim(x->filling, excess))
        mk_env_return_memory(x->env);
    return mk_filling_put(x->filling, chunk, reterr);
}

int mk_snap_fill(struct mk_group *g, uint64_t index, struct mk_filling **ret,
                 struct mk_fault *reterr)
{
    struct mk_filling *filling = mk_state_fill(g->st);
    int rv = mk_snap_each(g->disk, index, MK_SNAP_MAX, load_chunk,
                          &(struct snap_load){g->env, filling}, reterr);

    if (rv != 0) {
        mk_filling_free(filling);
        return rv == MK_ENOTFOUND ? MK_ECORRUPT : rv;
    }
    *ret = filling;
    return 0;
}
