/* access.h - a member's part in a change of the writers or the operator (state/access.h). */
#ifndef GROUP_ADMIN_ACCESS_H
#define GROUP_ADMIN_ACCESS_H

#include "state/access.h"

struct mk_group;

/** *ret is lent from arena. MK_ENOTLEADER: this member has not caught up; MK_ERETIRED. */
int mk_group_access(const struct mk_group *g, struct mk_access_view *ret, struct mk_arena *arena,
                    struct mk_fault *reterr);
uint64_t mk_group_access_version(const struct mk_group *g);
/** As mk_access_check(), but MK_ENOTSUP only while a member keeps the group from the protocol. */
[[nodiscard]] int mk_group_check_access(const struct mk_group *g, const struct mk_access_change *c,
                                        struct mk_fault *reterr);
/** Submits it. 0 does not promise that it is logged. Also MK_ESIGNATURE. */
int mk_group_change_access(struct mk_group *g, const struct mk_signed_access *x,
                           struct mk_fault *reterr);

#endif
