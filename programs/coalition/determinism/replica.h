/* replica.h - the processes in which `check organism` runs an author's rules.
 *
 * The first process never runs a rule, so it can report one that crashes or hangs. Each replica
 * makes the same script from the same arguments, and writes a record before and after each step. */
#ifndef PROGRAMS_REPLICA_H
#define PROGRAMS_REPLICA_H

#include "organism/script.h"

struct replica_plan {
    const struct organism *organism;
    const void *content;
    const struct organism_step *steps;
    size_t n_steps;
};

struct replica_record {
    uint64_t step, unix_s;
    bool done;
    int status; /* of organism_step_run() */
    struct mk_id state, result;
    struct mk_fault text; /* the beginning of the result */
};

/** How a replica differs from the others. */
struct replica_kind {
    const char *differs, *advice;
    int64_t clock_shift_s;
    const char *zone;
    bool restores;
};

/* replica.c */
/** Runs the plan in this process and writes the records to descriptor 0. Returns an exit status. */
int replica_run(const struct replica_plan *plan, bool restores);

/* launch.c */
/** Runs this program with these arguments, and passes each record to take() until that returns
 * false. MK_ETIMEDOUT: it fell silent; MK_EIO: it did not start or ended badly. */
int replica_launch(const struct replica_kind *kind, uint32_t hash_seed,
                   const char *const *arguments, uint32_t timeout_ms,
                   bool (*take)(void *arg, const struct replica_record *r), void *arg,
                   struct mk_fault *reterr);

#endif
