/* statements_int.h - the data of an untrusted log, and what the rest of the state asks of it. */
#ifndef STATE_STATEMENTS_INT_H
#define STATE_STATEMENTS_INT_H

#include "state/statements.h"

#define MK_CLAIM_TOPICS (mk_claim_Settled + 1u)

/** Of the present epoch; all zero is empty. */
struct mk_stated {
    struct mk_claim_row *rows; /* by topic and place in the roster; allocated on first use */
    uint64_t n_checks, checked_at;
    uint64_t upgraded_at; /* the last Level or Revise that counted */
    struct mk_reconfigure *held;
    struct mk_arena held_mem;
};

/* --- statements.c ----------------------------------------------------------------------------- */

/** Did its member sign it in this epoch, after applying the entry at `since`? */
[[nodiscard]] bool mk_statement_is_valid(const struct mk_state *s, const struct mk_signed_claim *x,
                                         uint64_t since);
/** The `since` for the next statement on a topic, by the member at that place in the roster. */
uint64_t mk_statements_since(const struct mk_state *s, size_t slot, enum mk_claim_tag topic);
/** Does that Seat claim name another disk than `seat`? */
bool mk_claim_changes_seat(const struct mk_claim *c, uint64_t seat);
/** Would it count, if it were applied now? */
bool mk_statement_counts(const struct mk_state *s, const struct mk_signed_claim *x);
void mk_apply_statement(struct mk_state *s, const struct mk_signed_claim *x,
                        struct mk_applied *ret);
/** Voids all that was signed on a topic before the present entry. */
void mk_statements_void(struct mk_state *s, enum mk_claim_tag topic);
/** The present entry begins a level or a revision. */
void mk_statements_note_upgrade(struct mk_state *s);
void mk_statements_done(struct mk_stated *all); /* leaves it empty */
/** Only if it has rows: a u64le length, and the bytes. */
void mk_statements_snapshot(const struct mk_state *s, struct mk_buf *out);
/** Into an empty one, after the rosters. false: the bytes are malformed. */
[[nodiscard]] bool mk_statements_restore(struct mk_state *s, struct mk_bytes pc);

/* --- reconfigure.c ---------------------------------------------------------------------------- */

void mk_apply_reconfigure(struct mk_state *s, const struct mk_reconfigure *r,
                          struct mk_applied *ret);
/** Ends the epoch, and seats the new peers. */
void mk_reconfigure_begin(struct mk_state *s, const struct mk_reconfigure *r,
                          enum mk_trust_rule takes, struct mk_applied *ret);
void mk_reconfigure_hold(struct mk_state *s, const struct mk_reconfigure *r); /* copied */
/** Begins the held change if a quorum has stated Settled. */
void mk_reconfigure_resume(struct mk_state *s, struct mk_applied *ret);
/** Would that statement do so? */
bool mk_reconfigure_awaits(const struct mk_state *s, const struct mk_signed_claim *x);

#endif
