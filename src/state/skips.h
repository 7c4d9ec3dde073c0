/* skips.h - the votes to skip an input, and the skips that they have decided (spec/committees.md,
 * "Skipped inputs"). This is replicated state. It does not depend on how any run ended here, so a
 * member in doubt counts the same votes as the others. internal/apply.h has the rules. */
#ifndef STATE_SKIPS_H
#define STATE_SKIPS_H

#include "state/state.h"

#include <mosaik/key.h>

#define MK_SKIPS_KEPT 16u

/** A skipped run, and the index of the vote that decided it. */
#define MK_SKIP_TABLE(F, S)   \
    F(S, mk_run_place, place) \
    F(S, mk_u64, decided_at)
MK_STRUCT_DECLARE(mk_skip, MK_SKIP_TABLE)
MK_SEQ_DECLARE(mk_skips, mk_skip)
MK_SEQ_DECLARE(mk_skip_ballots, mk_skip_ballot)
/** As a snapshot has it: the last skips, oldest first, and each member's last ballot since. */
#define MK_SKIP_TALLY_TABLE(F, S) \
    F(S, mk_skips, recent)        \
    F(S, mk_skip_ballots, ballots)
MK_STRUCT_DECLARE(mk_skip_tally, MK_SKIP_TALLY_TABLE)

/** Fills in the member, and its signature. */
void mk_skip_ballot_sign(struct mk_skip_ballot *b, const struct mk_key *key,
                         const struct mk_id *deployment);
bool mk_skip_ballot_is_signed(const struct mk_skip_ballot *b, const struct mk_id *deployment);
/** Orders one member's ballots by epoch, skips, place, attempt and withdrawal. */
int mk_skip_ballot_cmp(const struct mk_skip_ballot *a, const struct mk_skip_ballot *b);
bool mk_run_place_eq(const struct mk_run_place *a, const struct mk_run_place *b);
/** The rule's name, in printable ASCII. */
void mk_run_place_rule(const struct mk_run_place *p, char ret[MK_RULE_NAME_MAX]);

/** May this state's machine have runs that are skipped, now or at a later protocol? */
bool mk_state_skips_inputs(const struct mk_state *s);
bool mk_state_takes_ballots(const struct mk_state *s); /* now */
/** How many inputs this deployment has skipped. */
uint64_t mk_state_n_skips(const struct mk_state *s);
/** The last MK_SKIPS_KEPT, oldest first; lent until the next entry. */
struct mk_skips mk_state_skips(const struct mk_state *s);
/** The last ballot of a member's present seat, lent likewise; NULL: none since the last skip. */
const struct mk_skip_ballot *mk_state_ballot(const struct mk_state *s,
                                             const struct mk_peer *member);
/** Can that ballot never count again, because the log has gone beyond it? */
bool mk_state_outdates(const struct mk_state *s, const struct mk_skip_ballot *b);
/** How many votes stand for that run. */
unsigned mk_state_votes(const struct mk_state *s, const struct mk_run_place *place);
/** Must a Propose directly follow a Settled entry? */
bool mk_state_needs_settled(const struct mk_state *s);
/** Would that entry begin an epoch, if it were applied next? */
bool mk_state_would_change(const struct mk_state *s, struct mk_bytes entry);

#endif
