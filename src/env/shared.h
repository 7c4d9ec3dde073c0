/* shared.h - what all networks of one loop have in common. */
#ifndef ENV_SHARED_H
#define ENV_SHARED_H

#include "env/env.h"

/** The list of maps that are followed on e (reader/copies.h); lent while e lives. */
struct mk_list *mk_env_copies(struct mk_env *e);
/** The followers that others may subscribe to (reader/follow_share.c); lent likewise. */
struct mk_list *mk_env_sources(struct mk_env *e);
/** How many groups share the free memory and disk space (group/upkeep/capacity.h); lent likewise.
 */
unsigned *mk_env_growing(struct mk_env *e);
/** The folder in which a user's programs keep shared state; it may not exist yet. NULL if the loop
 * has its own directory or is simulated, or if HOME is not the user's. Lent likewise. */
const char *mk_env_user_state(const struct mk_env *e);
/** Identifies the folder that holds a user's file, by whatever path it is named. Zero if the path
 * is empty, the folder is missing, or the loop has no user state. */
struct mk_id mk_env_folder_id(const struct mk_env *e, struct mk_str file);
/** When the loop last came back from a pause of over a second, in which it missed a timer. That is
 * the present if it has not come back yet, and 0 if it never paused. */
uint64_t mk_env_resumed_ns(struct mk_env *e);
/** Are costly invariants checked after every step? Only the simulator asks for that. */
bool mk_env_checks_invariants(const struct mk_env *e);
/** Does a time slice end early, here? Only the simulator says so, as its seed decides. */
bool mk_env_preempts(struct mk_env *e);
/** How often the child of a fork() has taken the loop over. */
unsigned mk_env_forks(const struct mk_env *e);

#endif
