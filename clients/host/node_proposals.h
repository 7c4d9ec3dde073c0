/* node_proposals.h - a running node's side of proposals: it hands each to its kind, and offers the
 * proposal that `host join` has left in its directory. */
#ifndef HOST_NODE_PROPOSALS_H
#define HOST_NODE_PROPOSALS_H

#include "host/io.h"

#define HOST_JOIN_FILE "join.proposal" /* of `host join`; it also sets running's `join` */

struct node_code;
struct node_proposals;
struct program_node;
struct upgrade_members;

/** Everything is borrowed; config is the path of the node file. Close it before the node. */
struct node_proposals *
node_proposals_open(struct host_io *io, struct mk_env *loop, struct mk_node *node,
                    const char *config, const struct mk_key *key, struct upgrade_members *upgrades,
                    const struct node_code *code, struct program_node *program);
/** Was the peer the proposer of an open proposal for that deployment in the last round, and did a
 * member stand behind it? p may be NULL. */
bool node_proposals_back(const struct node_proposals *p, const struct mk_id *deployment,
                         const struct mk_peer *peer);
void node_proposals_close(struct node_proposals *p); /* NULL is fine */
/** The releases have changed. p may be NULL. */
void node_proposals_reread(struct node_proposals *p);
/** Should node_proposals_work() run now? Call that also every two seconds. */
bool node_proposals_are_due(const struct node_proposals *p);
void node_proposals_work(struct node_proposals *p);

#endif
