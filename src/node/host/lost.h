/* lost.h - a node whose log is deleted, moved or replaced while it runs (store/presence.h). */
#ifndef NODE_HOST_LOST_H
#define NODE_HOST_LOST_H

struct mk_node;

/** From now on all members stop, and the node fails, once its log is lost. */
void mk_node_watch_files(struct mk_node *n);
/** Looks at once. Returns what was lost, lent from n; NULL: nothing. */
const char *mk_node_settle_files(struct mk_node *n);

#endif
