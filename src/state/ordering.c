/* ordering.c - see ordering.h. */
#include "state/ordering.h"

#define ORDERING_TAG_SHIFT 40u

uint64_t mk_seat_tagged(uint64_t seat, enum mk_seat_tag tag)
{
    return (uint64_t)tag << ORDERING_TAG_SHIFT | (seat & ((UINT64_C(1) << ORDERING_TAG_SHIFT) - 1));
}

bool mk_founding_is_tagged(const struct mk_founding *f, enum mk_seat_tag tag)
{
    for (size_t i = 0; i < f->raft_ids.n; i++)
        if (f->raft_ids.v[i] != mk_seat_tagged(f->raft_ids.v[i], tag))
            return false;
    return true;
}
