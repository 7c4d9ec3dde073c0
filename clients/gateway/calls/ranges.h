/* ranges.h - proven pages of ordered maps, which the gateway reads without keeping a copy. */
#ifndef DOOR_CALLS_RANGES_H
#define DOOR_CALLS_RANGES_H

#include "gateway/calls/call.h"

#include <mosaik/read_transaction.h>

/** Lent for this step. */
struct door_range {
    struct mk_answer_proof proof; /* a Range */
    bool more;
    unsigned members; /* of the roster that signed */
};

/** The first page of a range, at `version` or later. A call reads each page once. */
bool door_need_range(struct door_call *c, struct door_range *ret, struct door_surface *s,
                     const struct mk_range *range, uint64_t version);
/** The same in a read transaction. If that has ended, it sets *ret_has_ended; where that is NULL,
 * it fails the call. */
bool door_need_range_in(struct door_call *c, struct door_range *ret, struct door_surface *s,
                        const struct mk_range *range, struct mk_read_transaction *t,
                        bool *ret_has_ended);
/** door_need_range() for one key. The page is empty if the key is absent. */
bool door_need_range_entry(struct door_call *c, struct door_range *ret, struct door_surface *s,
                           struct mk_bytes key, uint64_t version);
/** For a call that waits for a change: its pages are read again soon. */
void door_range_poll(struct door_call *c);

/** The map as a ref names it: from a page that was read lately, or the present one if nothing has
 * changed since. It shows only `key`, or no entry if that is NULL or absent. `name` is the
 * argument's, for messages. */
bool door_find_range(struct door_call *c, struct door_range *ret, struct door_surface *s,
                     const struct door_ref *ref, const char *name, const struct mk_bytes *key);
/** Was a page of that commit read lately? */
bool door_range_was_read(const struct door_surface *s, uint64_t index, const struct mk_id *commit);
/** Frees the pages that are kept of s. */
void door_ranges_forget(struct door_surface *s);

#endif
