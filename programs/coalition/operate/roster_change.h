/* roster_change.h - the roster that `committee --add`, `--remove` or `--cancel` asks for, and what
 * the user is told about it. `component` is a member's status. Functions return an exit status. */
#ifndef PROGRAMS_ROSTER_CHANGE_H
#define PROGRAMS_ROSTER_CHANGE_H

#include "owners.h"

#include <internal/peer_status.h>

struct component;

struct roster_change {
    struct mk_peers add, remove;
    enum mk_trust_rule takes;
    bool cancel;
};

/** The sorted peers of the next roster, lent from room. */
int roster_change_apply(const struct roster_change *x, struct mk_peers *ret,
                        struct mk_peer room[2 * MK_ROSTER_MAX], const struct mk_roster *present);
/** Warns if the next roster tolerates fewer failed or Byzantine members than the present one. */
void roster_change_warn(const struct roster_change *x, const struct mk_component_status *component,
                        const struct mk_roster *next);
/** A clause on what to do about a change that has not begun yet; empty if it has. */
struct mk_fault roster_change_advice(const struct mk_component_status *component,
                                     const struct mk_roster *next);
/** The epoch has begun: is its roster the one that was asked for? */
[[nodiscard]] int roster_change_verify(const struct mk_component_status *component,
                                       const struct mk_roster *next, enum mk_trust_rule takes);
/** Reports a member's refusal of a change that is to take that rule. */
int roster_change_refused(int rv, const struct mk_fault *why,
                          const struct mk_component_status *component, enum mk_trust_rule takes);
/** Reports the leader's answer to --cancel. */
int roster_change_cancelled(int rv, const struct mk_fault *why);

#endif
