/* dispatch.h - passes another member's message to the part of the group that handles it. */
#ifndef MK_GROUP_DISPATCH_H
#define MK_GROUP_DISPATCH_H

#include "group/parts/parts.h"

/** m is up, and may be dropped by the call. msg is borrowed. */
void mk_member_dispatch(struct mk_member *m, const struct mk_member_message *msg);

#endif
