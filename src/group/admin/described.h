/* described.h - the layouts that are in force for a stored log (internal/description.h).
 *
 * The machine's signature (written.h) covers only revision 0, and cannot say what differs. So a
 * member also stores the description of the newest revision that has come into force. Later
 * revisions are not in it, and may still change. */
#ifndef GROUP_DESCRIBED_H
#define GROUP_DESCRIBED_H

#include "store/store.h"
#include <mosaik/machine.h>

struct mk_group;

/** 0 also if nothing is stored. MK_ENOTSUP with the change. Appends lines to warnings, which may be
 * NULL. */
[[nodiscard]] int mk_described_check(const struct mk_store_group *disk, const struct mk_machine *m,
                                     struct mk_buf *warnings, struct mk_fault *reterr);
/** Stores the description when another revision has come into force. */
void mk_described_turn(struct mk_group *g);

#endif
