/* state.h - what Compute's machine keeps beside its surfaces, shared by its files.
 *
 *   state.c    the tables, the passing of time, snapshots
 *   machine.c  the rules of each command, and the query
 *   round.c    one Clear
 *   driver.c   when the leader sends Clear, Score and Tick */
#ifndef ORGANISMS_COMPUTE_STATE_H
#define ORGANISMS_COMPUTE_STATE_H

#include "compute/compute.h"
#include "table.h"

#include <coalition/service.h>
#include <mosaik/driver.h>
#include <mosaik/standing.h>

#define COMPUTE_PROOF_AGE_MS 60000u /* of a score's proof when it is committed */

#define COMPUTE_ENTRY_TABLE(F, S) \
    F(S, compute_job, job)        \
    F(S, mk_u32, duration_sec)    \
    F(S, mk_id, content_hash)     \
    F(S, compute_workload, workload)
MK_STRUCT_DECLARE(compute_entry, COMPUTE_ENTRY_TABLE)

/** A provider. It outlives its card, so that old cards stay refused and its grants still count. */
#define COMPUTE_ACCOUNT_TABLE(F, S)                                               \
    F(S, mk_peer, key)                                                            \
    F(S, mk_u64, registration) /* log index; 0: it has no card now */             \
    F(S, mk_u64, refreshed_at)                                                    \
    F(S, mk_u64, held_millicores)                                                 \
    F(S, mk_u64, held_ram_mib)                                                    \
    F(S, mk_u64, proven_ms) /* the time of the score's proof; 0: none has come */ \
    F(S, mk_u64, proven_version)                                                  \
    F(S, mk_score, score) /* zero: proven absent */
MK_STRUCT_DECLARE(compute_account, COMPUTE_ACCOUNT_TABLE)

#define COMPUTE_PROGRESS_TABLE(F, S)               \
    F(S, mk_u64, time_ms) /* machine time */       \
    F(S, mk_u64, now)     /* the module's clock */ \
    F(S, mk_u64, round)                            \
    F(S, mk_u64, granted)                          \
    F(S, mk_u64, expired)                          \
    F(S, mk_bool, changed) /* since the last round, in a way that may allow a grant */
MK_STRUCT_DECLARE(compute_progress, COMPUTE_PROGRESS_TABLE)

struct compute {
    struct mk_machine machine;
    struct coa_compute_content content;
    struct compute_progress progress;
    struct coa_table entries; /* of compute_entry, which begins with its job and that with its id */
    struct coa_table accounts; /* of compute_account */
    size_t n_open;
    uint64_t next_expiry;         /* the earliest time at which an entry changes its phase */
    struct mk_evidence_book book; /* of the Almanac */
};
#define COMPUTE_OF(m) mk_container_of(m, struct compute, machine)

/* state.c. The look-ups return NULL for what is unknown. */
struct compute_entry *compute_entry_of(const struct compute *c, const struct mk_id *id);
struct compute_account *compute_account_of(const struct compute *c, const struct mk_peer *key);
struct compute_account *compute_account_at(const struct compute *c, size_t i);
/** These add a new one, forgetting finished ones to make room. NULL: there is no room. */
struct compute_entry *compute_entry_add(struct compute *c, struct mk_apply *a,
                                        const struct compute_entry *e);
struct compute_account *compute_account_add(struct compute *c, struct mk_apply *a,
                                            const struct mk_peer *key);
/** Changes a job's phase and the capacity that it holds. Call compute_reschedule() afterwards. */
void compute_job_move(struct compute *c, struct compute_job *job, compute_phase_d phase);
void compute_reschedule(struct compute *c);
/** Moves the module's clock, and ends the requests and grants that are over. */
void compute_advance(struct compute *c, uint64_t now);
/** Is its card young enough? Do scores affect clearing? Is a round due? */
bool compute_fresh(const struct compute *c, const struct compute_account *p);
bool compute_uses_scores(const struct compute *c);
bool compute_round_due(const struct compute *c);
struct compute compute_empty(const struct mk_machine_ops *ops,
                             const struct coa_compute_content *content);
void compute_snapshot(const struct mk_machine *m, struct mk_buf *out);
int compute_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr);
void compute_free(struct mk_machine *m);

/* round.c */
int compute_round(struct compute *c, struct mk_apply *a, uint64_t round);

/* driver.c */
int compute_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
extern const struct mk_metric compute_metrics[];
/** The organism of the role "almanac", by which a file names its clock; false: it has none. */
bool compute_clock_reference(const struct coa_coalition_file *f, struct mk_reference *ret,
                             struct mk_arena *arena);

#endif /* ORGANISMS_COMPUTE_STATE_H */
