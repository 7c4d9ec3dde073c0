/* outcome.h - what became of a command: the answer of "execute"
 * (spec/committees.md, "Two steps of execute"). */
#ifndef MOSAIK_OUTCOME_H
#define MOSAIK_OUTCOME_H

#include <mosaik/datum.h>

#ifdef __cplusplus
extern "C" {
#endif

/** How fresh the answer of a query must be. */
enum mk_read {
    MK_READ_WEAK = 0, /* what the member that was asked has applied */
    /** Reflects everything acknowledged before the query: the leader confirms its leadership with a
     * majority, in one round trip. */
    MK_READ_LINEAR = 1,
    /** The same, without the round trip while the leader holds a lease. It assumes clock rates
     * within 10 % (consensus/lease.c). In a committee without "read_leases" it is
     * MK_READ_LINEAR. */
    MK_READ_LEASE = 2,
};

/* A commit that a command made. */
#define MK_COMMIT_REF_TABLE(F, S)         \
    F(S, mk_id, surface) /* surface id */ \
    F(S, mk_u64, index)  /* from 1 */     \
    F(S, mk_id, commit)  /* its hash */
MK_STRUCT_DECLARE(mk_commit_ref, MK_COMMIT_REF_TABLE)
MK_SEQ_DECLARE(mk_commit_refs, mk_commit_ref)

/* What the machine answered; kept by the session for retries. status is 0 or a MK_E code,
 * negated; rule is the text of the refusal; commits is empty for "unchanged". */
#define MK_OUTCOME_TABLE(F, S)                                    \
    F(S, mk_u32, status)          /* 0, or a MK_E code negated */ \
    F(S, mk_text, rule)           /* which refused it */          \
    F(S, mk_commit_refs, commits) /* empty: unchanged */          \
    F(S, mk_blob, answer)         /* the machine's, up to MK_ANSWER_MAX */
MK_STRUCT_DECLARE(mk_outcome, MK_OUTCOME_TABLE)

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_OUTCOME_H */
