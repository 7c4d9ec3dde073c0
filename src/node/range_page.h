/* range_page.h - what reading a range and verifying its proof share. */
#ifndef NODE_RANGE_PAGE_H
#define NODE_RANGE_PAGE_H

#include <mosaik/range_read.h>

/** Sets `next` of a verified page of that range, if it has `more`. Lent from the arena. */
void mk_range_page_set_next(struct mk_range_page *io, const struct mk_range *range,
                            const struct mk_type *key, struct mk_arena *arena);

#endif
