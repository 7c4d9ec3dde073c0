/* tickets.h - the tickets that the gateway presents. */
#ifndef DOOR_CALLS_TICKETS_H
#define DOOR_CALLS_TICKETS_H

#include "gateway/directory/gateway.h"

/** Adds a file to those whose tickets are shown. MK_EINVALID: it holds none. */
int door_tickets_name(struct door *d, const char *path, struct mk_fault *reterr);
/** Sets the tickets of a network that is to be opened: those named, and HOME/tickets. */
[[nodiscard]] int door_tickets_read(struct door *d, struct mk_network_options *io,
                                    struct mk_fault *reterr);
/** The tickets of those files; lent from a. Returns how many. */
size_t door_tickets_list(struct door *d, struct mk_bytes ret[MK_TICKETS_MAX], struct mk_arena *a);
/** Shows them anew if they changed. A file without a ticket is left out, as a trouble. */
int door_tickets_renew(struct door *d, struct mk_fault *reterr);

#endif
