/* lookup.h - fetches what a one-line invitation leaves out: the society's files and the mandate. */
#ifndef SOCIETY_LOOKUP_H
#define SOCIETY_LOOKUP_H

#include "invitation.h"
#include "membership/membership.h"

/** The line for an invitation to m's society. Lent from x, m and a. */
struct society_line society_line_of(const struct society_invitation *x, const struct membership *m,
                                    struct mk_arena *a);
/** Sets the charter and the pin of *io, which has only its loop. call->records then has the
 * invitation's record. MK_ENOTFOUND: the hosts have none; MK_EIDENTITY: they sent something other
 * than the inviter meant; or an error of the call. The reason is in call->fault. */
int society_line_look_up(struct membership_call *call, struct membership *io,
                         const struct society_line *line, uint32_t timeout_ms);

#endif
