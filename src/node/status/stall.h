/* stall.h - writes that wait too long for certificates: in a member's status, and as the verdict on
 * all members' reports. */
#ifndef NODE_STATUS_STALL_H
#define NODE_STATUS_STALL_H

#include "group/certificates/stall.h"

#include <internal/json.h>
#include <internal/peer_status.h>

struct mk_host;

/** Adds `certifies` to a component's object, and `writes_blocked` and `stall` if they apply. */
void mk_stall_put_status(json_t *io, const struct mk_host *h);
/** If the member sees a stall, appends its cause and the next command to the two buffers. */
bool mk_stall_explain(const struct mk_host *h, struct mk_buf *cause, struct mk_buf *advice);
/** Do enough members report a stall? Then appends the cause and the next command. components has
 * the status of each of the n peers, or mk_no_component. */
bool mk_stall_verdict(struct mk_buf *out, const struct mk_component_status *const *components,
                      size_t n, const struct mk_peer *peers, struct mk_str label);
/** How many of n members must report something, so that neither one member nor a dishonest
 * minority decides. */
size_t mk_stall_witnesses(size_t n);

#endif
