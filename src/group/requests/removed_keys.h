/* removed_keys.h - ends the admission of clients whose keys have left the map of the clause InMap.
 *
 * Only a removal costs a pass over the connections, and so does a value that lets its key only
 * join. A new key is noticed when its client next asks (exec.c). */
#ifndef GROUP_REMOVED_KEYS_H
#define GROUP_REMOVED_KEYS_H

struct mk_group;

/** After each entry: has the clients judged again whose keys its commits have removed. */
void mk_removed_keys_applied(struct mk_group *g);
/** All clients are about to be judged by the present state, which may have been replaced. */
void mk_removed_keys_reset(struct mk_group *g);

#endif
