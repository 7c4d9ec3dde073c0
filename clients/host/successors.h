/* successors.h - deployments that a component has started by itself, as a signer's keyless twin
 * starts the signer of its key.
 *
 * The node file keeps naming the first deployment. So the node writes the successor's file beside
 * its releases, and present.h takes that in the place of the stated one. The predecessor runs on
 * while it has a majority, since members and commands that are late still need it. */
#ifndef HOST_SUCCESSORS_H
#define HOST_SUCCESSORS_H

#include "host/components.h"

/** The file of that deployment's successor, as a node file would state it; lent from a. It need
 * not exist. */
const char *successors_file(const struct coa_node_file *node, const struct mk_id *deployment,
                            struct mk_arena *a);
/** each_component() for the recorded successors of which self is a first member, or all for NULL.
 */
int successors_use(struct host_io *io, const char *config, const struct coa_node_file *file,
                   const struct mk_peer *self, struct component_use use, struct mk_arena *arena,
                   struct mk_fault *reterr);

/** Does the node run that successor, with a roster later than its first? */
bool successors_has_changed_hosts(struct mk_node *node, const struct mk_id *successor);

/** The components of a running node that may get a successor. All zero is valid. */
struct successors {
    struct mk_buf watched;
};
/** Call it for each component that the node starts. */
void successors_watch(struct successors *s, const struct mk_component_options *o);
bool successors_are_due(const struct successors *s, struct mk_node *node);
/** Records new successors, and closes predecessors that are of no more use. It may run the loop.
 * True: a successor is new, or has just changed its hosts for the first time. */
bool successors_work(struct successors *s, struct host_io *io, struct mk_node *node,
                     const char *config);
void successors_done(struct successors *s);

#endif
