/* rotation_kind.h - the kind of proposal that `coalition rotate` makes (rotation/proposal.h). */
#ifndef PROGRAMS_ROTATION_KIND_H
#define PROGRAMS_ROTATION_KIND_H

#include "proposal_kinds.h"

extern const struct proposal_kind rotation_kind;

#endif
