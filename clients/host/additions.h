/* additions.h - an owner's consent to run the organisms that a rotation adds.
 *
 * The signed decision is not enough: an owner may have stored it when the same proposal meant only
 * listing them. So `host agree` leaves a file in `releases` for each organism that it said would
 * run. */
#ifndef HOST_ADDITIONS_H
#define HOST_ADDITIONS_H

#include "host/proposal_kinds.h"

/** The node's `releases`, and that file in it; lent from a. */
const char *additions_folder(const struct proposal_site *s, struct mk_arena *a);
const char *additions_consent_path(const struct proposal_site *s, const struct mk_id *proposal,
                                   const struct mk_id *deployment, struct mk_arena *a);
/** Does the node run that organism, or has it run it? */
bool additions_is_known(const struct present *p, const struct mk_reference *added);
/** Does that organism belong into the proposal's release, which is in that folder? */
bool additions_allow(const struct proposal_site *s, const struct mk_id *proposal,
                     const char *folder, const struct mk_reference *added);

#endif
