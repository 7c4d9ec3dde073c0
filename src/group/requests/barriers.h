/* barriers.h - what a member checks before it logs a read barrier. */
#ifndef GROUP_BARRIERS_H
#define GROUP_BARRIERS_H

#include "group/requests/exec.h"

/* Barriers a second, and in a burst, from clients that may not write. */
#define MK_BARRIERS_OF_READER 500u
#define MK_BARRIERS_OF_ALL_READERS 2000u

/** Is every command the id of one of the component's surfaces? */
[[nodiscard]] bool mk_barriers_are_valid(const struct mk_group *g, const struct mk_signed_write *w);
/** Counts a client's barriers against its share, and against that of all readers in *io_all_ns.
 * MK_EREFUSED: not valid; MK_EFULL: over the share.
 */
int mk_barriers_admit(struct mk_exec_conv *x, uint64_t *io_all_ns, const struct mk_signed_write *w,
                      struct mk_fault *reterr);

#endif
