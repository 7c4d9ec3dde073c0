/* state.h - what Compute's machine keeps beside its surfaces, shared by its files.
 *
 *   jobs.c     the requests and their indexes, and the passing of time
 *   state.c    the providers, caps, snapshots
 *   machine.c  the rules of each command, and the query
 *   attestation.c  the quotes behind cards that offer TDX
 *   round.c    one Clear
 *   driver.c   when the leader sends Clear, Score and Tick */
#ifndef ORGANISMS_COMPUTE_STATE_H
#define ORGANISMS_COMPUTE_STATE_H

#include "compute/compute.h"
#include "verifier.h"

#include <coalition/service.h>
#include <mosaik/cap.h>
#include <mosaik/driver.h>
#include <mosaik/standing.h>

#define COMPUTE_PROOF_AGE_MS 60000u /* of a score's proof when it is committed */

/** What revision 0 keeps of a request. */
#define COMPUTE_FIRST_ENTRY_TABLE(F, S) \
    F(S, compute_job, job)              \
    F(S, mk_u32, duration_sec)          \
    F(S, mk_id, content_hash)           \
    F(S, compute_workload, workload)
/** The added fields are zero at revision 0, and the last one also at revision 1. */
#define COMPUTE_ENTRY_TABLE(F, S)                   \
    COMPUTE_FIRST_ENTRY_TABLE(F, S)                 \
    F(S, mk_peer, requester)                        \
    F(S, mk_id, needs_hash) /* zero: it has none */ \
    F(S, compute_opt_registers, registers)          \
    F(S, compute_limits, limits)
MK_STRUCT_DECLARE(compute_entry, COMPUTE_ENTRY_TABLE)

/** An open request. */
#define COMPUTE_WAITING_TABLE(F, S) \
    F(S, mk_peer, requester)        \
    F(S, mk_id, id)                 \
    F(S, compute_needs, needs)
MK_STRUCT_DECLARE(compute_waiting, COMPUTE_WAITING_TABLE)

/** The orders in which requests are kept besides their ids. They follow from the entries, so no
 * snapshot has them. A request is live while it holds a grant or could still be replayed. */
enum compute_index {
    COMPUTE_BY_CHANGE,    /* live ones, by when time changes them */
    COMPUTE_BY_REQUESTER, /* live ones */
    COMPUTE_BY_END,       /* the others */
    COMPUTE_BY_PROVIDER,  /* grants without a final log, oldest first */
    COMPUTE_BY_PARTIES,   /* all grants, by requester and provider, oldest first */
    COMPUTE_INDEXES
};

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

/** Spares a round the requests that the same sellers have turned down before. It changes no result,
 * so it is in no snapshot. All zero: nothing is known. */
struct compute_refused {
    struct mk_id sellers; /* their hash, as the last round left them */
    bool has_newer;       /* requests have come since, and this is the first: */
    struct compute_waiting newer;
};

struct compute {
    struct mk_machine machine;
    struct coa_compute_content content;
    struct compute_progress progress;
    struct coa_table entries; /* of compute_entry, which begins with its job and that with its id */
    struct coa_table accounts; /* of compute_account */
    struct coa_table waiting;  /* of compute_waiting, in commit order */
    struct coa_table indexes[COMPUTE_INDEXES];
    size_t n_open;
    struct compute_refused refused;
    struct mk_evidence_book book; /* of the Almanac */
    struct compute_trust trust;   /* lent from its arena */
    struct mk_arena trust_arena;
    struct coa_verifier verifier;
};
#define COMPUTE_OF(m) mk_container_of(m, struct compute, machine)

/* jobs.c. The look-ups return NULL for what is unknown. */
void compute_jobs_init(struct compute *c);
void compute_jobs_clear(struct compute *c);
struct compute_entry *compute_entry_of(const struct compute *c, const struct mk_id *id);
/** Adds one that is not there; needs counts if it is open. Both are copied. */
void compute_entry_put(struct compute *c, const struct compute_entry *e,
                       const struct compute_needs *needs);
/** Forgets finished requests until one more fits. Returns 0 or the result of mk_refuse(). */
int compute_jobs_make_room(struct compute *c, struct mk_apply *a, const struct mk_peer *requester);
/** Changes a job's phase and the capacity that it holds. */
void compute_job_move(struct compute *c, struct compute_entry *e, compute_phase_d phase);
/** Ends an open request. Unless `remember` is set, it may be forgotten before its deadline. */
void compute_job_withdraw(struct compute *c, struct mk_apply *a, struct compute_entry *e,
                          bool remember);
/** Moves the module's clock, and ends the requests and grants that are over. */
void compute_advance(struct compute *c, uint64_t now);
/** When compute_advance() next has something to do; UINT64_MAX: never. */
uint64_t compute_next_change(const struct compute *c);
/** The latest deadline that a request may have now. */
uint64_t compute_deadline_max(const struct compute *c);
/** The provider's oldest grants that lack a final log; returns how many. */
size_t compute_jobs_of(const struct compute *c, struct compute_job ret[COMPUTE_REPORT_JOBS_MAX],
                       const struct mk_peer *provider);
/** What a provider's newest grants to a requester show. */
enum compute_record {
    COMPUTE_RECORD_CLEAN,    /* it has logged usage, or nothing is known */
    COMPUTE_RECORD_PENDING,  /* they still run, and none has usage yet */
    COMPUTE_RECORD_UNSERVED, /* one ended without usage, less than a day ago */
};
enum compute_record compute_record_of(const struct compute *c, const struct mk_peer *requester,
                                      const struct mk_peer *provider);
void compute_jobs_caps(const struct compute *c, struct mk_caps *io);
void compute_revised(struct mk_machine *m, struct mk_apply *a);

/* state.c */
struct compute_account *compute_account_of(const struct compute *c, const struct mk_peer *key);
struct compute_account *compute_account_at(const struct compute *c, size_t i);
/** Adds one, forgetting a finished one to make room. NULL: there is none; it has refused. */
struct compute_account *compute_account_add(struct compute *c, struct mk_apply *a,
                                            const struct mk_peer *key);
/** Forgets the providers that have long been stale and hold no grant, since rounds walk them all.
 */
void compute_accounts_sweep(struct compute *c, struct mk_apply *a);
void compute_caps(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io);
/** Is its card young enough? Do scores affect clearing? Is a round due? */
bool compute_fresh(const struct compute *c, const struct compute_account *p);
bool compute_uses_scores(const struct compute *c);
bool compute_round_due(const struct compute *c);
struct compute compute_empty(const struct mk_machine_ops *ops,
                             const struct coa_compute_content *content);
void compute_snapshot(const struct mk_machine *m, struct mk_buf *out);
int compute_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr);
void compute_free(struct mk_machine *m);

/* pins.c */
/** Does this guest, without a workload, have that rtmr2 under a firmware that puts "initrd=initrd"
 * first? */
bool compute_boot_has_initrd_first(const struct compute_boot *b, const uint8_t rtmr2[48]);

/* attestation.c. At revision 0 the first three do nothing. */
/** Challenges a card that was posted with TDX; forgets a provider whose card has none. */
void compute_attestation_note_card(const struct compute *c, struct mk_apply *a,
                                   const struct compute_card *card);
void compute_attestation_forget(const struct compute *c, struct mk_apply *a,
                                const struct mk_id *provider);
/** What counts of a card's TDX now, or NULL. Lent until the command ends. */
const struct compute_verified *compute_attestation_of(const struct compute *c, struct mk_apply *a,
                                                      const struct compute_card *card);
int compute_attest_apply(struct compute *c, struct mk_apply *a, const struct compute_attest *x);
int compute_trust_apply(struct compute *c, struct mk_apply *a, const struct compute_trust *trust);
/** Judges by these terms (copied) from now on. MK_EMALFORMED: the root is no certificate. */
int compute_trust_adopt(struct compute *c, const struct compute_trust *trust,
                        struct mk_fault *reterr);

/* round.c */
/** Tells the next round of a request that was added. */
void compute_round_note(struct compute *c, const struct compute_entry *e);
int compute_round(struct compute *c, struct mk_apply *a, uint64_t round);

/* driver.c */
int compute_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
extern const struct mk_metric compute_metrics[];
/** The organism of the role "almanac", by which a file names its clock; false: it has none. */
bool compute_clock_reference(const struct coa_coalition_file *f, struct mk_reference *ret,
                             struct mk_arena *arena);

#endif /* ORGANISMS_COMPUTE_STATE_H */
