/* fork.h - `society fork` and `agent follow` (docs/how-to/fork.md). Functions of a coa_tool return
 * an exit status. */
#ifndef SOCIETY_FORK_H
#define SOCIETY_FORK_H

#include "internal.h"

/** The fork's public files, as a JSON membership_files. Members follow by it. */
#define SOCIETY_FORK_NOTICE "fork.json"

int society_fork(struct coa_tool *t);
int society_follow(struct coa_tool *t);

/** found.c: writes all of a new society but node.toml. io has its loop, folder and name. */
int society_found(struct coa_tool *t, struct membership *io, struct mk_str name,
                  const struct society_place *place);
/** join.c: applies --expect to the society that `source` describes. */
int society_check_expected(struct coa_tool *t, const struct membership_charter *c,
                           const char *source);
/** join.c: applies --yes, or asks at the terminal. `declined` is the message for a no. */
int society_ask_user(struct coa_tool *t, const char *source, const char *declined);

/* --- fork_members.c --------------------------------------------------------------------------- */

/** The newest member list that a host knows, with its queued commands applied. */
int society_fork_read_members(const struct membership *old, struct membership_list *ret,
                              const struct mk_surfaces *workspace, struct mk_fault *reterr);
/** Makes it the fork's list. `founder` takes over the identity of the host named `host`. */
void society_fork_members(struct membership_list *io, struct mk_str host,
                          const struct membership_record *founder);

#endif
