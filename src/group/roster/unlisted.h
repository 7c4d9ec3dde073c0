/* unlisted.h - roster changes that add a peer which a PeerList clause of the ACL leaves out. */
#ifndef GROUP_UNLISTED_H
#define GROUP_UNLISTED_H

#include "group/parts/parts.h"

/** MK_EREFUSED: `next` adds such a peer below MK_PROTOCOL_FLOOR, where it would not be admitted. */
[[nodiscard]] int mk_unlisted_check_level(const struct mk_group *g, const struct mk_roster *present,
                                          const struct mk_roster *next, struct mk_fault *reterr);
/** p is valid. MK_EREFUSED: as above, or no quorum of the members has signed for such a peer. */
[[nodiscard]] int mk_unlisted_check_proposal(const struct mk_group *g, const struct mk_proposal *p,
                                             struct mk_fault *reterr);

#endif
