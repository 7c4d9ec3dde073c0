/* status.h - the JSON object that a node, or an agent that listens, says of itself. */
#ifndef NODE_STATUS_H
#define NODE_STATUS_H

#include "node/network.h"

#include <internal/json.h>

/** What a network handle says of itself. Given. */
json_t *mk_network_json(struct mk_network *n);
struct mk_host;
/** What a host's driver says; null without one. h may be NULL. Given. */
json_t *mk_driver_json(const struct mk_host *h);

#endif
