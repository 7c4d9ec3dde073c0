/* rotation_kind.h - the kind of proposal that `coalition rotate` makes (rotation/proposal.h). */
#ifndef HOST_ROTATION_KIND_H
#define HOST_ROTATION_KIND_H

#include "host/proposal_kinds.h"

#define ROTATION_KIND_NO_RELEASES                                                             \
    "this node takes no rotations; add releases = \"releases\" at the top of its node file, " \
    "and restart it"

extern const struct proposal_kind rotation_kind;

#endif
