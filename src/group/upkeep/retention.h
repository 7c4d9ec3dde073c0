/* retention.h - a member gives up retained commits before it refuses data (collections/trim.h).
 *
 * They take up to 22 MB for each collection, and deleting data only adds to them. So without this,
 * a node could be full with no data in it. A node that has room keeps all that it has promised. */
#ifndef GROUP_RETENTION_H
#define GROUP_RETENTION_H

#include "group/parts/parts.h"

/** Keeps the state's size and its retained commits within the owner's budget. */
void mk_retention_fit_budget(struct mk_group *g, uint64_t size);
/** Trims the histories of all of the node's groups, if g->headroom shows that they are in the way.
 * True: it has freed something. */
bool mk_retention_make_room(struct mk_group *g, uint64_t size);
/** Was an input refused for lack of room since that was last called? */
bool mk_retention_has_news(const struct mk_group *g);

#endif
