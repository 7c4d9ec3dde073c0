/* node_founding.h - forgets a committee's former rosters when this node founds it anew.
 *
 * The user's commands remember roster changes, and would refuse a new committee that has the same
 * first members. Only a node that was started with --found, and that then really begins a new log,
 * deletes them. So neither a restart nor a peer can make the user forget a later roster. */
#ifndef PROGRAM_NODE_FOUNDING_H
#define PROGRAM_NODE_FOUNDING_H

#include <coalition/file.h>
#include <mosaik/node.h>

/** The committees that the node may yet found. It starts as all zero. */
struct node_founding {
    struct mk_buf rosters; /* the first struct mk_roster of each */
    struct mk_arena arena;
};

/** Call it for each component that is added. It copies what it needs. */
void node_founding_note(struct node_founding *f, const struct mk_component_options *o);
/** Has the node founded one of them since the last node_founding_work()? */
bool node_founding_is_due(const struct node_founding *f, struct mk_node *n);
/** config is the path of the node's file. */
void node_founding_work(struct node_founding *f, struct mk_node *n, const char *config,
                        const struct coa_node_file *file);
void node_founding_done(struct node_founding *f);

#endif
