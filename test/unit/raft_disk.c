/* raft_disk.c - see raft_disk.h. */
#include "raft_disk.h"

#include "base/assert.h"

#include <string.h>

void disk_truncate(struct world_disk *d, size_t n)
{
    while (d->n > n)
        mk_blob_unref(d->e[--d->n].blob);
}

void disk_drop_before(struct world_disk *d, uint64_t first)
{
    size_t k = 0;

    while (k < d->n && d->first + k < first)
        mk_blob_unref(d->e[k++].blob);
    memmove(d->e, d->e + k, (d->n - k) * sizeof *d->e);
    d->n -= k;
    if (d->first < first)
        d->first = first;
}

static void disk_put(struct world_disk *d, const struct world_write *wr)
{
    if (wr->from == 0)
        return;
    if (d->n == 0)
        d->first = wr->from;
    MK_ASSERT(wr->from >= d->first && wr->from <= d->first + d->n);
    disk_truncate(d, wr->from - d->first);
    for (size_t i = 0; i < wr->n; i++) {
        if (d->n == d->cap) {
            d->cap = d->cap == 0 ? 64 : 2 * d->cap;
            d->e = mk_realloc(d->e, d->cap * sizeof *d->e);
        }
        d->e[d->n] = wr->e[i];
        mk_blob_ref(d->e[d->n++].blob);
    }
}

void disk_apply(struct world_disk *d, const struct world_write *wr)
{
    if (wr->has_meta) {
        d->term = wr->term;
        d->vote = wr->vote;
    }
    if (wr->installs) {
        disk_truncate(d, 0);
        d->first = wr->snap.meta.index + 1;
        d->snap = wr->snap;
    }
    disk_put(d, wr);
}

void disk_write_free(struct world_write *wr)
{
    for (size_t i = 0; i < wr->n; i++)
        mk_blob_unref(wr->e[i].blob);
    for (size_t i = 0; i < wr->n_held; i++)
        mk_buf_done(&wr->held[i]);
    mk_free(wr->held);
    mk_free(wr->held_to);
    mk_free(wr->e);
    mk_free(wr);
}
