/* state.h - the reputation's replicated state, shared by its files.
 *
 *   machine.c  which rule hears what; brier, log and elo    rounds.c  samples, scores and ranks
 *   ratings.c  share and trust                              cards.c   the map `scores`
 *   served.c   providers of a Compute module                 landed.c  searchers
 *
 * The round is the frame's case with the empty key. Under `served` each grant is a case too. */
#ifndef ORGANISMS_REPUTATION_STATE_H
#define ORGANISMS_REPUTATION_STATE_H

#include "reputation/reputation.h"
#include "span/observer.h"
#include "span/questions.h"

/** Who is scored: a voice, or a provider. */
#define REPUTATION_SUBJECT_TABLE(F, S)                                       \
    F(S, reputation_entry, entry) /* as of the last round, but for `last` */ \
    F(S, mk_u32, round_samples)                                              \
    F(S, reputation_mean, mean)                                              \
    F(S, mk_i64, elo)
MK_STRUCT_DECLARE(reputation_subject, REPUTATION_SUBJECT_TABLE)

/** A key that has certified a commit of a voice, or the key of a provider. */
#define REPUTATION_SIGNER_TABLE(F, S) \
    F(S, mk_member_id, member)        \
    F(S, mk_peer, key)
MK_STRUCT_DECLARE(reputation_signer, REPUTATION_SIGNER_TABLE)

/** A key of a member that has lost its seat, while that member's score is below the prior. */
#define REPUTATION_FORMER_TABLE(F, S) \
    F(S, mk_peer, key)                \
    F(S, mk_u64, deficit) /* below the prior, in 2^-16 basis points */
MK_STRUCT_DECLARE(reputation_former, REPUTATION_FORMER_TABLE)
#define REPUTATION_FORMER_MAX 4096u
#define REPUTATION_SLOTS_MAX 4096u /* of a lattice that are remembered, and bids that wait */

#define REPUTATION_PROGRESS_TABLE(F, S)                                            \
    F(S, mk_bool, in_round)                                                        \
    F(S, mk_u64, renew_ms)  /* when a card next needs renewal or removal */        \
    F(S, mk_u64, closes_ms) /* when a question next closes; time must move then */ \
    F(S, mk_u64, answers)
MK_STRUCT_DECLARE(reputation_progress, REPUTATION_PROGRESS_TABLE)

struct reputation_machine {
    struct society_machine base;
    struct reputation content;
    struct span_rules rules;
    struct reputation_progress progress;
    uint64_t scored_ms; /* of the last round, for a metric alone: no snapshot has it */
    struct coa_table subjects, signers, staff, heard, former;
    struct society_questions questions;     /* brier, log */
    struct coa_table deals, waiting, edges; /* share, trust */
    struct coa_table grants;                /* served */
    struct coa_table usages;      /* served, from revision 2; not among the base's tables */
    struct coa_table slots, bids; /* landed */
};

/* rounds.c */
/** The subject of that id, which is added if need be. */
struct reputation_subject *reputation_subject(struct reputation_machine *r,
                                              const struct mk_member_id *member);
/** Is it still scored? A dismissed or forked voice is not. */
bool reputation_present(const struct reputation_machine *r, const struct span *s,
                        const struct mk_member_id *member);
void reputation_sample(struct reputation_machine *r, struct span *s,
                       const struct mk_member_id *member, int32_t sample, uint32_t weight,
                       const struct mk_evidence_pointer *evidence);
void reputation_end_round(struct reputation_machine *r, const struct span *s, struct mk_apply *a);

/* cards.c */
/** Notes that a key signs for a member. True if that is new. */
bool reputation_add_signer(struct reputation_machine *r, const struct mk_member_id *member,
                           const struct mk_peer *key);
/** Forgets a member's keys, but not at once that they signed for a low score. */
void reputation_forget_signers(struct reputation_machine *r, const struct mk_member_id *member);
/** A round has ended, so those low scores fade. */
void reputation_fade_former(struct reputation_machine *r);
/** Brings the map `scores` up to date. */
void reputation_issue_cards(struct reputation_machine *r, const struct span *s, struct mk_apply *a);
int reputation_set_staff(struct reputation_machine *r, const struct span *s, struct mk_apply *a,
                         const struct reputation_peers *peers);

/* ratings.c */
void reputation_ratings_init(struct reputation_machine *r);
/** new_signer: d has shown a key of its member for the first time. */
void reputation_ratings_hear(struct reputation_machine *r, struct span *s,
                             const struct span_datum *d, bool new_signer);
void reputation_ratings_forget(struct reputation_machine *r, const struct mk_member_id *member);
/** Ends a round of `trust`: a score for each subject, in their order. */
void reputation_ratings_trust(struct reputation_machine *r, uint16_t *ret_scores,
                              const struct span *s);

/* served.c */
void reputation_served_init(struct reputation_machine *r);
/** False: there is no room to score that grant. */
bool reputation_served_hear(struct reputation_machine *r, struct span *s,
                            const struct span_datum *d);
void reputation_served_end(struct reputation_machine *r, struct span *s, struct mk_bytes grant);
int reputation_served_report(struct reputation_machine *r, struct mk_apply *a,
                             const struct reputation_report *report);

/* landed.c */
void reputation_landed_init(struct reputation_machine *r);
void reputation_landed_hear(struct reputation_machine *r, struct span *s,
                            const struct span_datum *d);

/* machine.c, commands.c */
int reputation_machine_open(struct mk_machine **ret, const struct coa_start *s,
                            struct mk_fault *reterr);
extern const struct mk_metric reputation_metrics[];
extern const struct coa_command reputation_commands[];

#endif /* ORGANISMS_REPUTATION_STATE_H */
