/* restarts.h - what nodes tell each other while they change their native program. Not installed. */
#ifndef INTERNAL_RESTARTS_H
#define INTERNAL_RESTARTS_H

#include <internal/peer_status.h>
#include <mosaik/node.h>

/** The key `program` of a node's status. */
struct mk_restart_claim {
    struct mk_id digest; /* of the proposed program that it runs; zero: none */
    bool restarts;       /* it is about to stop, or has not caught up since it started */
};
void mk_node_claim_restart(struct mk_node *n, struct mk_restart_claim claim);
/** s may be NULL. */
struct mk_restart_claim mk_restart_claim_of(const struct mk_peer_status *s);

/** What a member reports of its own machine, without those that wrap it. */
struct mk_reported_revision {
    uint64_t in_force, known;
    bool has_failed; /* the upgrade to the next one */
};
struct mk_reported_revision mk_reported_revision_of(const struct mk_component_status *c);
/** The 16 digits that identify the Python source which a node runs; lent. "": it is compiled. */
const char *mk_reported_source_of(const struct mk_peer_status *s);

/** The same of this process. Returns out. */
const char *mk_process_source(char out[MK_BUILD_ID_TEXT]);

/** Given. */
struct mk_peer_status *mk_node_own_status(struct mk_node *n);
/** Asks all at once, and runs the loop. ret[i] is given, and NULL if that peer has not answered. */
void mk_node_ask_peers(struct mk_node *n, struct mk_peer_status **ret, struct mk_peers peers,
                       uint32_t timeout_ms);
/** Is the peer a member of that committee which has not said that its native program knows the
 * revision in force? */
bool mk_node_misses_revision(struct mk_node *n, const struct mk_id *deployment,
                             const struct mk_peer *peer);

#endif
