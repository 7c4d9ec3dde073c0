/* snap_load.c - a snapshot's file becomes the member's state: at a start, and when one that was
 * fetched is installed (snap_fetch.c). */
#include "group/group_int.h"
#include "group/roster/handover.h"
#include "state/image.h"
#include "store/snap_source.h"

#include <string.h>

bool mk_snap_handle_get(const struct mk_snapshot_meta *m, struct mk_snap_info *ret)
{
    struct mk_reader r = {m->handle, m->handle_n, false};

    if (m->handle_n != MK_SNAP_HANDLE)
        return false;
    ret->size = mk_read_u64le(&r);
    memcpy(ret->hash.b, r.p, sizeof ret->hash.b);
    return ret->size <= MK_SNAP_MAX;
}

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

int mk_snap_replace_state(struct mk_group *g, struct mk_filling *filling,
                          const struct mk_snapshot_meta *meta, struct mk_fault *reterr)
{
    struct mk_snap_source file = mk_snap_source_of(g->disk, meta->index);
    struct mk_snap_info info = {0};
    int rv;

    mk_snap_take_stop(g); /* it shares the present state */
    rv = mk_filling_take(filling, g->st, &file.source, reterr);
    mk_snap_source_done(&file);
    if (rv == 0 && mk_state_index(g->st) != meta->index)
        rv = mk_fault(reterr, MK_ECORRUPT, "the snapshot is of another index");
    if (rv != 0)
        return rv;
    mk_snap_loaded(g, meta->index, mk_snap_handle_get(meta, &info) ? info.size : 0);
    mk_reseat_applied(g);
    mk_found_compare(g);
    mk_group_note_operator(g);
    return 0;
}

int mk_snap_recover(struct mk_group *g, const struct mk_snapshot_meta *meta,
                    struct mk_fault *reterr)
{
    struct mk_filling *filling;
    int rv = mk_snap_fill(g, meta->index, &filling, reterr);

    return rv != 0 ? rv : mk_snap_replace_state(g, filling, meta, reterr);
}
