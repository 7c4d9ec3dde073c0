/* tickets.h - which tickets a member has now, and whether the founder has revoked them.
 *
 * They follow from the member list and the time alone. So all hosts sign the same claims, a renewal
 * changes no record, and a member cannot evade a revocation by withholding its ticket. */
#ifndef SOCIETY_TICKETS_H
#define SOCIETY_TICKETS_H

#include "membership/ask.h"

struct society_node;

/** One ticket for each organism. */
struct mk_grant society_tickets_grant(const struct society_node *s,
                                      const struct membership_record *x, struct mk_arena *a);
/** Is the member's current ticket for that organism revoked, or one that it shows? Never for a host
 * or an admin, whom only a vote removes. */
bool society_tickets_are_revoked(const struct society_node *s, const struct membership_record *x,
                                 const struct mk_bearer *bearer, const struct mk_id *stable_id);
/** MK_EREFUSED, with the command to use instead, if this host would ignore the revocation. */
[[nodiscard]] int society_tickets_check_revocation(const struct society_node *s,
                                                   const struct membership_revocation *r,
                                                   struct mk_fault *reterr);

#endif
