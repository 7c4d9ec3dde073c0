/* mend.h - what a recovery needs of a damaged member (mend.c). */
#ifndef GROUP_MEND_H
#define GROUP_MEND_H

#include "group/group.h"

/** Removes the damaged data; the member starts again as one that lost its disk. */
void mk_mend_discard(struct mk_group *g);

#endif
