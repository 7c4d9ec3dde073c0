/* forced.h - an owner's request for a forced roster change (mosaik/removal.h): the checks and
 * answers that are the same for both orderings. */
#ifndef GROUP_RECOVERY_FORCED_H
#define GROUP_RECOVERY_FORCED_H

#include "group/group.h"

#include <mosaik/removal.h>

/** A request to ask or to withdraw, and its answer. All of it is lent for one call. */
struct mk_forced {
    struct mk_group *g;
    const struct mk_roster *roster; /* the newest that is certified */
    const struct mk_removal_request *request;
    struct mk_removal_progress *progress;
    struct mk_arena *arena; /* of the answer */
};

/** Appends what an owner signs: "mosaik.removal.v1" || pc(RemovalRequest). */
void mk_removal_request_message(struct mk_buf *out, const struct mk_removal_request *r);

/** note is copied. */
void mk_forced_answer(const struct mk_forced *a, enum mk_removal_step step, const char *note);
/** MK_EREFUSED: a peer that is to leave was on no known roster, nor on `before` (may be NULL). */
[[nodiscard]] int mk_forced_check_leaving(const struct mk_forced *a, const struct mk_roster *before,
                                          struct mk_fault *reterr);
/** Is the roster already the requested one? */
bool mk_forced_is_granted(const struct mk_forced *a);
/** Then answers whether it certifies writes yet. */
void mk_forced_tell_granted(const struct mk_forced *a);
/** The requested roster, with its peers in v. MK_EREFUSED: this member cannot ask for it. */
int mk_forced_next_roster(const struct mk_forced *a, struct mk_roster *ret,
                          struct mk_peer v[2 * MK_ROSTER_MAX], struct mk_fault *reterr);

#endif
