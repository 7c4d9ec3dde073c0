/* quorum_kind.h - proposals of the kind "quorum": two thirds of the members of some committees are
 * to sign (spec/proposals.md). */
#ifndef HOST_QUORUM_KIND_H
#define HOST_QUORUM_KIND_H

#include "host/proposal_kinds.h"

extern const struct proposal_kind quorum_kind;

#endif
