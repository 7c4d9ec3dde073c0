/* attempt.h - what a writer keeps of a command in order to retry it (retry.h). Not installed. */
#ifndef INTERNAL_ATTEMPT_H
#define INTERNAL_ATTEMPT_H

#include <mosaik/id.h>

/** Plain data, valid in the process that made it. */
struct mk_retry {
    bool is_open; /* it has ended without an outcome, and may be retried */
    /* The rest is private. */
    bool has_left; /* a member may have the command */
    bool is_signed;
    unsigned forks;
    uint64_t lineage, session, number, end_ms;
    uint64_t first_ns, first_wall_ms;
    struct mk_id deployment;
    struct mk_id digest; /* of the sender and the command */
};

#endif
