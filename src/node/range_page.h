/* range_page.h - what reading a range and verifying its proof share. */
#ifndef NODE_RANGE_PAGE_H
#define NODE_RANGE_PAGE_H

#include "node/network.h"

#include <mosaik/range_read.h>

/** Sets `next` of a verified page of that range, if it has `more`. Lent from the arena. */
void mk_range_page_set_next(struct mk_range_page *io, const struct mk_range *range,
                            const struct mk_type *key, struct mk_arena *arena);

/* range_read.c */
void mk_range_page_copy(struct mk_range_page *ret, const struct mk_range_page *page,
                        struct mk_arena *arena);

/** A reading for which its caller blocks. */
struct mk_range_waiter {
    struct mk_range_reading reading;
    struct mk_wait wait;
    struct mk_range_page *ret;
    struct mk_arena *arena;
};
struct mk_range_waiter mk_range_waiter_of(struct mk_range_page *ret, struct mk_arena *arena);
/** Checks the surface, and waits for the bond if the read needs that. Subtracts the time. */
int mk_range_prepare_wait(struct mk_bond *b, struct mk_range_request *io,
                          const struct mk_surface_spec *spec, struct mk_fault *reterr);

#endif
