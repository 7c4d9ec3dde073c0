/* unlisted.h - roster changes that add a peer which a PeerList clause of the ACL leaves out. */
#ifndef GROUP_UNLISTED_H
#define GROUP_UNLISTED_H

#include "group/parts/parts.h"

/** p is valid. MK_EREFUSED: it adds such a peer, and no quorum of the members has signed it, or
 * (as leader) a member keeps the group below MK_PROTOCOL_UNLISTED. */
[[nodiscard]] int mk_unlisted_check_proposal(const struct mk_group *g, const struct mk_proposal *p,
                                             struct mk_fault *reterr);
/** For a change without a leader, which cannot raise the level. MK_EREFUSED. */
[[nodiscard]] int mk_unlisted_check_order(const struct mk_group *g, const struct mk_roster *present,
                                          const struct mk_roster *next, struct mk_fault *reterr);
/** Is m away, and does the change that this leader prepares replace it by an unlisted peer? Then
 * the level must rise without m, or a host that died before an upgrade could never be replaced. */
bool mk_unlisted_replaces(const struct mk_member *m);

#endif
