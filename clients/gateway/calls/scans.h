/* scans.h - keeps the pages of a map at one version, for callers who only pass a cursor.
 *
 * A cursor names a version and a place. The gateway remembers those that it has given out, each
 * with a read transaction of that version. A cursor that it does not know reads the newest version.
 * So does one that was used already, since callers poll a page for changes. */
#ifndef DOOR_CALLS_SCANS_H
#define DOOR_CALLS_SCANS_H

#include "gateway/calls/ranges.h"

struct door_cursor {
    uint64_t version;
    struct mk_sort_key place; /* empty: it is the first page */
};

/** door_need_range() for the page after a cursor. Compare its version with the cursor's. */
bool door_scan_need_page(struct door_call *c, struct door_range *ret, struct door_surface *s,
                         const struct mk_range *range, const struct door_cursor *after);
/** The state of a map's copy from which the page after a cursor is read. The copy is whole. */
struct mk_archive_state *door_scan_state(struct door_call *c, struct door_surface *s,
                                         const struct door_cursor *after);
/** Call it before the page is answered. next is NULL if it is the last. False: drop the page and
 * wait. A transaction begins, and the next step may get the page at a later version. */
bool door_scan_advance(struct door_call *c, struct door_surface *s, const struct door_cursor *after,
                       const struct door_cursor *next);
/** door_range_poll() for a call that waits for entries after a cursor. It leaves the transaction.
 */
void door_scan_poll(struct door_call *c, struct door_surface *s, const struct door_cursor *after);

void door_scans_close(struct door *d);

#endif
