/* carry.h - how a retired deployment's state becomes the first state of its successor
 * (spec/committees.md, "Carrying the state"). Pure.
 *
 *   old log:  ... commands, Retire(a marker that carries)
 *                              | the same function at every member
 *   new log:                   first state, Carried(certificate), commands ...
 *
 * The marker fixes all that the successor's first state depends on, so a member derives the same
 * state however much later it does so. The successor's surfaces continue the commit chains from
 * just before the marker, so indexes, versions and cursors stay valid. */
#ifndef STATE_CARRY_H
#define STATE_CARRY_H

#include "state/state.h"

#include <internal/carry.h>
#include <internal/levels.h>

#define MK_CARRY_STEPS_MAX 1024u /* predecessors that a state remembers; older ones are dropped */
#define MK_CARRY_EARLIER_MAX 32u /* predecessors that one certificate names besides the last */
/** In an MK_ERETIRED, or after a clause's refusal: the request may go to the successor unchanged.
 */
#define MK_CARRY_RULE "retired, replacement with the same state"
/** For a reader that cannot follow; %s is the successor's id. */
#define MK_CARRY_ADVICE                                                                         \
    "its state goes on in deployment %.16s: get that file or handshake from its operator, and " \
    "start again with it"

/* One predecessor, with all that a reader needs to get from its first roster to its successor. The
 * last step has no certificate until the entry Carried. */
MK_SEQ_DECLARE(mk_carry_changes, mk_roster_change)
MK_OPTION_DECLARE(mk_opt_carried, mk_carried)
#define MK_CARRY_STEP_TABLE(F, S)   \
    F(S, mk_id, from)               \
    F(S, mk_carry_changes, changes) \
    F(S, mk_opt_carried, carried)
MK_STRUCT_DECLARE(mk_carry_step, MK_CARRY_STEP_TABLE)
MK_SEQ_DECLARE(mk_carry_steps, mk_carry_step) /* oldest first */

/** Part of a state; all zero if it began empty. */
struct mk_ancestry {
    struct mk_carry_steps steps;
    struct mk_arena mem;
};

/* --- the certificate -------------------------------------------------------------------------- */

/** Appends what members sign: "mosaik.carry.v1" || pc(Carry). */
void mk_carry_message(struct mk_buf *out, const struct mk_carry *c);
/** Has a quorum of `peers` signed it, and are they the successor's first roster? The quorum is that
 * of `rule` or of the stated trust, whichever is larger. MK_ESIGNATURE. */
[[nodiscard]] int mk_carried_check(const struct mk_carried *c, const struct mk_peers *peers,
                                   uint8_t rule, struct mk_fault *reterr);
/** The same for a reader of the old deployment, whose newest roster is `last`. */
int mk_carried_follows(const struct mk_carried *c, const struct mk_roster *last,
                       const struct mk_trust *trust, struct mk_fault *reterr);

/* --- the old deployment ----------------------------------------------------------------------- */

/** What mk_retire_check() adds for a marker that carries. MK_EREFUSED. */
[[nodiscard]] int mk_carry_check_marker(const struct mk_state *s,
                                        const struct mk_retirement_marker *m,
                                        struct mk_fault *reterr);
/** The successor's seat for that place on the roster, after an untrusted log. That allows
 * equal seats, but a Founding does not. */
uint64_t mk_carry_distinct_seat(uint64_t seat, size_t position);
/** The marker was just applied: records what changes afterwards and the successor needs. */
void mk_carry_fix(struct mk_state *s, const struct mk_retirement_marker *m);
/** Is it retired by a marker that carries? Then *ret_successor (may be NULL) is that deployment. */
bool mk_state_carries(const struct mk_state *s, struct mk_id *ret_successor);
uint64_t mk_carry_index(const struct mk_state *s); /* of the marker's entry */

struct mk_image;
/** Freezes the successor's first state, as mk_state_freeze() does. machine, plan and trust are what
 * the successor's files say. *ret_carry lacks only the state's hash and `other_attestation`, and is
 * lent from arena. MK_EINVALID: the marker names other files, or the machine does not fit.
 * MK_EMALFORMED: s came from a bad snapshot. */
int mk_carry_freeze(struct mk_state *s, struct mk_image **ret, struct mk_carry *ret_carry,
                    const struct mk_machine *machine, const struct mk_founding *plan,
                    const struct mk_trust *trust, struct mk_arena *arena, struct mk_fault *reterr);

/* --- the successor ---------------------------------------------------------------------------- */

/** Lent until the next entry or snapshot. */
struct mk_carry_steps mk_state_ancestry(const struct mk_state *s);
void mk_apply_carried(struct mk_state *s, const struct mk_carried *c, struct mk_applied *ret);
/** Replaces s's ancestry with pc(CarrySteps), which may be empty. MK_EMALFORMED. */
[[nodiscard]] int mk_ancestry_restore(struct mk_state *s, struct mk_bytes pc);

#endif
