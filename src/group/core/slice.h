/* slice.h - how long a member may compute before the rest of its node gets a turn. */
#ifndef GROUP_CORE_SLICE_H
#define GROUP_CORE_SLICE_H

#include "group/parts/parts.h"
#include "state/slices.h"

struct mk_group_slice {
    struct mk_slice base;
    struct mk_env *env;
    uint64_t began_ns, ends_ns;
};

/** A slice that begins now. */
struct mk_group_slice mk_slice_begin(const struct mk_group *g);
bool mk_slice_is_over(struct mk_group_slice *s);
uint64_t mk_slice_spent_ns(const struct mk_group_slice *s);

#endif
