/* status.h - the JSON object that a node, or an agent that listens, says of itself. */
#ifndef NODE_STATUS_H
#define NODE_STATUS_H

#include "node/network.h"

#include <internal/json.h>

/* The protocol. It opens with the 32 bytes of a peer id, and then the opening of "status". */
#define MK_STATUS_OF "status-of"
#define MK_STATUS_PROBES_MAX 1024u /* stable ids in that opening */

/** What a network handle says of itself. Given. */
json_t *mk_network_json(struct mk_network *n);
/** The rule as files state it, its epoch, and what r tolerates. t is in force, after a raise of the
 * quorum in that epoch, or 0. Given. */
json_t *mk_trust_json(const struct mk_trust *t, uint64_t raised, const struct mk_roster *r);
struct mk_node;
/** Serves MK_STATUS_OF (forward.c), and ends that. */
int mk_status_forward_serve(struct mk_node *n);
void mk_status_forward_close(struct mk_node *n);
struct mk_host;
/** What a host's driver says; null without one. h may be NULL. Given. */
json_t *mk_driver_json(const struct mk_host *h);
/** Adds `health` to the object of a component or a replica, if its driver reports it. */
void mk_findings_put_status(json_t *io, const struct mk_host *h);
/** Adds `files` to a component's object, if it has a file store (files.c). */
void mk_files_put_status(json_t *io, const struct mk_host *h);

/* --- who asks, and what that peer is told. An asker that is NULL has proven no key. ----------- */

/** Appends the warrant of mk_network_ask_as(), if there is one (asker.c). */
void mk_asker_put(struct mk_buf *opening, const struct mk_network *n);
/** Cuts a warrant off an opening, and returns its signer; without a valid one, the link's peer. */
struct mk_peer mk_asker_take(struct mk_bytes *io_opening, const struct mk_link *from);
/** mk_node_status(), as far as that peer may know it. Given. */
json_t *mk_node_status_for(struct mk_node *n, const struct mk_peer *asker);
/** Cuts down a status of this node, or of a fellow member, to that (insiders.c). */
void mk_status_restrict(json_t *io, struct mk_node *n, const struct mk_peer *asker);
/** May that peer have the component's list of writers? */
bool mk_host_tells_writers(const struct mk_host *h, const struct mk_peer *asker);
/** Removes the keys and addresses of clients from a status (withhold.c). */
void mk_status_withhold(json_t *io, const struct mk_peer *asker);
/** Removes from a component's object the sizes that say nothing about its health. */
void mk_status_withhold_sizes(json_t *io);

#endif
