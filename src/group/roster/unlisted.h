/* unlisted.h - roster changes that add a peer which a PeerList clause of the ACL leaves out. */
#ifndef GROUP_UNLISTED_H
#define GROUP_UNLISTED_H

#include "group/parts/parts.h"

/** p is valid. MK_EREFUSED: it adds such a peer, and no quorum of the members has signed it. */
[[nodiscard]] int mk_unlisted_check_proposal(const struct mk_group *g, const struct mk_proposal *p,
                                             struct mk_fault *reterr);

#endif
