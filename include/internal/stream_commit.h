/* stream_commit.h - the commit of a stream's item, for a state machine that points to the item. */
#ifndef INTERNAL_STREAM_COMMIT_H
#define INTERNAL_STREAM_COMMIT_H

#include <mosaik/machine.h>

/** The hash of the commit that added an item. It may be erased. MK_ENOTFOUND: it is not
 * committed yet, or is outside the declared retention. */
int mk_stream_commit(const struct mk_surfaces *s, unsigned surface, uint64_t index,
                     struct mk_id *ret);

#endif
