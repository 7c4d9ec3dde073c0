/* bounds.h - the range of an ordered map that the arguments of `read` select. */
#ifndef DOOR_DATA_BOUNDS_H
#define DOOR_DATA_BOUNDS_H

#include "gateway/data/catalog.h"

/** Takes `prefix`, `from`, `to`, `reverse` and `limit`, and the cursor of `after`, which may be
 * NULL. *ret is lent from a. Returns NULL, or the name of the argument that does not fit. */
[[nodiscard]] const char *door_bounds_parse(struct mk_range *ret, const struct door_surface *s,
                                            const json_t *arguments, const struct door_ref *after,
                                            struct mk_arena *a);

#endif
