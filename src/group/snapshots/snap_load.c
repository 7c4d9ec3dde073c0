/* snap_load.c - reads a snapshot's file into the next state. */
#include "group/snapshots/snapshots.h"
#include "state/image.h"
#include "store/snap_source.h"

#include <string.h>

static int load_chunk(void *arg, struct mk_bytes chunk, struct mk_fault *reterr)
{
    return mk_filling_put(arg, chunk, reterr);
}

int mk_snap_fill(struct mk_group *g, uint64_t index, struct mk_filling **ret,
                 struct mk_fault *reterr)
{
    struct mk_filling *filling = mk_state_fill(g->st);
    int rv = mk_snap_each(g->disk, index, MK_SNAP_MAX, load_chunk, filling, reterr);

    if (rv != 0) {
        mk_filling_free(filling);
        return rv == MK_ENOTFOUND ? MK_ECORRUPT : rv;
    }
    *ret = filling;
    return 0;
}
