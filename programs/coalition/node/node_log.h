/* node_log.h - a node's log on standard error. Writing to it never blocks. */
#ifndef PROGRAMS_NODE_LOG_H
#define PROGRAMS_NODE_LOG_H

#include <mosaik/node.h>

/** Complaints go to this log too from now on. At exit the backlog gets a moment to drain. */
void node_log_open(bool json);
/** For mk_node_options.log; arg is not used. */
void node_log_line(void *arg, const struct mk_log_line *line);
/** Writes as much of the backlog as fits now. True: nothing is left. */
bool node_log_flush(void);

#endif
