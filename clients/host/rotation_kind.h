/* rotation_kind.h - the kind of proposal that `coalition rotate` makes (rotation/proposal.h). */
#ifndef HOST_ROTATION_KIND_H
#define HOST_ROTATION_KIND_H

#include "host/proposal_kinds.h"

#define ROTATION_KIND_NO_RELEASES                                                             \
    "this node takes no rotations; add releases = \"releases\" at the top of its node file, " \
    "and restart it"

extern const struct proposal_kind rotation_kind;

/** Have more members agreed than may lie? Then a member accepts an epoch that it has not reached.
 */
bool rotation_kind_is_vouched_for(const struct mk_proposal_record *r,
                                  const struct mk_roster *roster);

#endif
