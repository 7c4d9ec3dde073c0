/* restraints.h - what a member may do at present.
 *
 * A signature, an answer or a dropped log cannot be taken back. So before each, a member asks
 * mk_group_may(). The table below is the only place that says which condition forbids which action.
 *
 * A head is signed in steps, and each needs the one before (certificates/results.h):
 *
 *   REPORT its result --> a quorum has the same --> ENDORSE it on disk --> SIGN_HEAD
 *
 * Where a minority may lie, the log must also be sealed. So a member in doubt, which may neither
 * report nor endorse, signs no head of a state that a vote could still undo. */
#ifndef GROUP_CORE_RESTRAINTS_H
#define GROUP_CORE_RESTRAINTS_H

#include "group/parts/parts.h"

enum mk_action {
    MK_ANSWER = 1 << 0,      /* show the newest state to a client or a driver */
    MK_ANSWER_HELD = 1 << 1, /* give an earlier answer whose results are agreed by now */
    MK_REPORT = 1 << 2,      /* tell the other members its results */
    MK_ENDORSE = 1 << 3,     /* record an agreed result, and release its heads for signing */
    MK_SIGN_HEAD = 1 << 4,   /* sign heads that are released */
    MK_SEAL = 1 << 5,        /* sign a point of the log, or anything that rests on seals */
    MK_SIGN_CHANGE = 1 << 6, /* sign a change of the roster */
    MK_SNAPSHOT = 1 << 7,   /* give up the way back: take an unsealed snapshot, enter a new protocol
                             * or revision, or sign the heads of an unsealed change */
    MK_CHECKPOINT = 1 << 8, /* ask for a snapshot that the members seal */
    MK_SUBMIT = 1 << 9,     /* submit inputs that follow from the state, such as clock readings */
    MK_RELY = 1 << 10,      /* assume that no applied input will be skipped */
    MK_DELETE_FILES = 1 << 11, /* take the state's list of files for the present one */
    MK_INSPECT = 1 << 12,      /* query the state, or base a step on its contents */
    MK_SERVE = 1 << 13,        /* take requests or readers, run a driver, or propose a time */
};

/* Each row is a reason for restraint, its test in restraints.c, and the actions that it forbids. */
/* clang-format off */
#define MK_RESTRAINTS(X) \
    /* An entry is half applied (state/slices.h). Results and heads of earlier entries go on. */ \
    X(APPLYING, applying, MK_ANSWER | MK_SIGN_CHANGE | MK_SNAPSHOT | MK_CHECKPOINT | MK_SUBMIT | \
                          MK_RELY | MK_DELETE_FILES | MK_INSPECT) \
    /* A replay has not reached the result that this member recorded, or contradicts it. */ \
    X(REPLAYING, replaying, MK_REPORT | MK_ENDORSE | MK_SEAL | MK_SIGN_CHANGE | MK_SNAPSHOT) \
    /* Its state is below the floor, where old rules only replay (past/migration.h). */ \
    X(MIGRATING, migrating, MK_SERVE) \
    /* It has founded the committee, which has yet to reach the newest rules (admin/insist.h). */ \
    X(BEGINNING, beginning, MK_SERVE) \
    /* It has abandoned a run, or a vote on skipping one is not final (skips/doubts.h). */ \
    X(IN_DOUBT, in_doubt, MK_ANSWER | MK_ANSWER_HELD | MK_REPORT | MK_ENDORSE | MK_SNAPSHOT | \
                          MK_CHECKPOINT | MK_RELY | MK_DELETE_FILES) \
    /* It applies its log again after such a vote, and is still behind where it was. */ \
    X(REWINDING, rewinding, MK_ANSWER | MK_ANSWER_HELD | MK_SNAPSHOT | MK_SUBMIT | MK_DELETE_FILES) \
    /* A completed run has no quorum of results yet, so the others could still skip it. */ \
    X(UNAGREED, unagreed, MK_RELY | MK_DELETE_FILES) \
    /* That is likely: the run was expensive, or another member has abandoned it. */ \
    X(AT_RISK, at_risk, MK_ANSWER) \
    /* Another member reports a different result, and ours has no quorum. */ \
    X(DISPUTED, disputed, MK_SNAPSHOT) \
    /* Its disk has no seat yet, and the one before may have voted to skip a run. */ \
    X(UNSEATED, unseated, MK_REPORT) \
    /* It came with an empty disk, and does not know yet what it may have signed before. */ \
    X(REJOINING, rejoining, MK_SEAL) \
    /* The owners are removing a member, which ends the epoch at the present seals. */ \
    X(PAUSED, paused, MK_SIGN_HEAD | MK_SEAL | MK_CHECKPOINT) \
    /* It knows of a certified roster change that its state has not reached. */ \
    X(EPOCH_ENDED, epoch_ended, MK_SIGN_HEAD | MK_SEAL | MK_SIGN_CHANGE) \
    /* Its log is from a backup, and it still listens for news of a later epoch. */ \
    X(RESTORED, restored, MK_DELETE_FILES) \
    /* It has stopped (life.c). It then applies nothing, and its conversations are closed. */ \
    X(FAILED, failed, MK_SIGN_HEAD | MK_DELETE_FILES)
/* clang-format on */

#define MK_RESTRAINT_NAME(name, test, forbids) MK_RESTRAINT_##name,
enum mk_restraint { MK_RESTRAINTS(MK_RESTRAINT_NAME) };

#define MK_MIGRATING "migrating: the stored state is being brought to the present rules"
#define MK_BEGINNING "the new committee waits for a quorum of its members to begin the newest rules"

/** true: no reason that holds now forbids it. */
bool mk_group_may(const struct mk_group *g, enum mk_action action);
/** For an operator's request. MK_ENOTLEADER, so that it is made again, unless it may MK_SERVE. */
[[nodiscard]] int mk_group_check_serves(const struct mk_group *g, struct mk_fault *reterr);
/** For the code that ends or explains one reason. Others ask mk_group_may(). */
bool mk_group_is(const struct mk_group *g, enum mk_restraint reason);

/* --- what the reasons rest on ----------------------------------------------------------------- */

/** Can that applied entry never be replaced? */
bool mk_doubts_is_final(const struct mk_group *g, uint64_t index);
/** Does it lag behind, since it cannot run an input that the others will not skip? */
bool mk_doubts_lags(const struct mk_group *g, char ret[MK_REASON_MAX]);
/** The results up to this entry must have a quorum before the present state is shown. */
uint64_t mk_group_show_needs(const struct mk_group *g);
/** May the state be shown that had that need? */
bool mk_group_may_show(const struct mk_group *g, uint64_t needed);
/** Can no skip in the state be taken back? */
bool mk_doubts_skips_are_final(const struct mk_group *g);
/** A member whose results differ from ours at an entry on which we have no quorum; or NULL. */
const struct mk_member *mk_results_disputer(const struct mk_group *g);

#endif
