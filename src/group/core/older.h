/* older.h - a member remembers that it has met a peer of release 0.5.0 or earlier. Those releases
 * expect a retired copy to stay readable. */
#ifndef GROUP_OLDER_H
#define GROUP_OLDER_H

#include <stdbool.h>

struct mk_group;
struct mk_link;

/** link: to a client or a member, or NULL. */
void mk_older_note(struct mk_group *g, const struct mk_link *link);
bool mk_older_was_met(const struct mk_group *g);

#endif
