/* log.c - the finalized entries in memory. None is ever replaced. */
#include "collections/seal.h"
#include "group/simplex/driver_int.h"

#include <string.h>

#define LOG_FIRST_ROOM 16u

const struct mk_sx_entry *mk_sx_log_at(const struct mk_sx *x, uint64_t index)
{
    return index >= x->log.first && index <= mk_sx_last(x) ? &x->log.v[index - x->log.first] : NULL;
}

struct mk_id mk_sx_log_hash(const struct mk_sx *x, uint64_t index)
{
    MK_ASSERT(index >= x->log.snapshot && index <= mk_sx_last(x));
    return index == x->log.snapshot ? x->log.base : x->log.v[index - x->log.first].log;
}

bool mk_sx_log_append(struct mk_sx *x, enum mk_sx_stored type, struct mk_bytes bytes)
{
    struct mk_sx_entry e = x->log.n > 0 ? x->log.v[x->log.n - 1] : (struct mk_sx_entry){0};
    const uint64_t index = mk_sx_last(x) + 1;
    struct mk_sx_header h;

    if (type == MK_SX_INPUT && bytes.n > 0)
        e.input = mk_hash(MK_BYTES(bytes.p + 1, bytes.n - 1));
    else if (type == MK_SX_HEADER && mk_decode(&h, &mk_sx_header_type, bytes, NULL, NULL) == 0)
        e = (struct mk_sx_entry){
            .epoch = h.epoch, .view = h.block.view, .bytes = e.bytes, .marks = e.marks};
    else
        return false;
    e.type = type;
    e.blob = mk_blob_new(bytes.p, bytes.n);
    e.bytes += bytes.n;
    e.marks += type == MK_SX_INPUT && (bytes.p[0] & MK_ENTRY_MARK) != 0;
    e.senders = e.leader = 0;
    if (index > x->log.snapshot) {
        const struct mk_id before = mk_sx_log_hash(x, index - 1);
        const struct mk_id hash = type == MK_SX_INPUT ? mk_hash(bytes) : MK_ZERO_ID;

        e.log = mk_log_hash(&before, index, &hash);
    }
    if (x->log.n == x->log.room) {
        x->log.room = mk_max(2 * x->log.room, LOG_FIRST_ROOM);
        x->log.v = mk_realloc(x->log.v, x->log.room * sizeof e);
    }
    x->log.v[x->log.n++] = e;
    return true;
}

void mk_sx_log_drop_below(struct mk_sx *x, uint64_t first)
{
    const size_t n = mk_sub_sat(first, x->log.first);

    MK_ASSERT(n <= x->log.n);
    if (n == 0)
        return;
    for (size_t i = 0; i < n; i++)
        mk_blob_unref(x->log.v[i].blob);
    x->log.n -= n;
    x->log.first = first;
    memmove(x->log.v, x->log.v + n, x->log.n * sizeof *x->log.v);
}

void mk_sx_log_reset(struct mk_sx *x)
{
    mk_sx_log_drop_below(x, mk_sx_last(x) + 1);
    x->log.snapshot = mk_state_index(x->g->st);
    x->log.first = x->log.snapshot + 1;
    x->log.base = *mk_state_log_hash(x->g->st);
}

uint64_t mk_sx_log_find(const struct mk_sx *x, struct mk_sx_header *ret, uint64_t epoch,
                        uint64_t view)
{
    const struct mk_sx_entry *e;
    size_t low = 0, high = x->log.n;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        e = &x->log.v[middle];
        if (e->epoch < epoch || (e->epoch == epoch && e->view < view))
            low = middle + 1;
        else
            high = middle;
    }
    e = mk_sx_log_at(x, x->log.first + low);
    if (e == NULL || e->type != MK_SX_HEADER || e->epoch != epoch || e->view != view ||
        mk_decode(ret, &mk_sx_header_type, MK_BYTES(e->blob->p, e->blob->n), NULL, NULL) != 0)
        return 0;
    return x->log.first + low;
}
