/* callback.h - the request "dial me"; see callback.c. */
#ifndef DISCOVERY_CALLBACK_H
#define DISCOVERY_CALLBACK_H

#include "discovery/discovery.h"

/** Appends our signed request to that peer. */
void mk_callback_put(struct mk_buf *out, const struct mk_discovery *d,
                     const struct mk_peer *target);

#endif /* DISCOVERY_CALLBACK_H */
