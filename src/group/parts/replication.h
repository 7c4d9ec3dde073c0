/* replication.h - the data of ../replication. parts.h says who may use it. */
#ifndef GROUP_PARTS_REPLICATION_H
#define GROUP_PARTS_REPLICATION_H

#include "group/parts/limits.h"

struct mk_tracing;

/** Progress of applying.
 * Also used by snapshots, past, raft, member, simplex. */
struct mk_apply_part {
    unsigned waited;   /* turns that it has left to consensus */
    bool yielded;      /* its slice is used up; the timer of the next loop turn ends this */
    uint64_t moved_ns; /* when an entry was last applied */
    uint64_t spent_ns; /* on the last slice */
    uint64_t n_executed;
};

/** Tracing of writes.
 * Also used by member. */
struct mk_trace_part {
    struct mk_tracing *active; /* NULL: nobody asked */
};

#endif
