/* group_int.h - a member's internals, for tests that inspect or alter them.
 * The product includes only the headers that it uses. */
#ifndef GROUP_GROUP_INT_H
#define GROUP_GROUP_INT_H

#include "group/admin/admin.h"
#include "group/certificates/certificates.h"
#include "group/certificates/heads.h"
#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/member/member.h"
#include "group/raft/raft_int.h"
#include "group/replication/replication.h"
#include "group/requests/pending.h"
#include "group/requests/proving.h"
#include "group/roster/roster.h"
#include "group/snapshots/snapshots.h"
#include "group/transport/hub.h"
#include "group/transport/transport.h"

#endif
