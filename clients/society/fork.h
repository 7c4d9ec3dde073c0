/* fork.h - `society fork` and `agent follow` (docs/how-to/fork.md). Functions of a coa_tool return
 * an exit status. */
#ifndef SOCIETY_FORK_H
#define SOCIETY_FORK_H

#include "internal.h"

/** The fork's public files, as a JSON membership_files. Members follow by it. */
#define SOCIETY_FORK_NOTICE "fork.json"

int society_fork(struct coa_tool *t);
int society_follow(struct coa_tool *t);

/** found.c: writes all of a new society but node.toml. io has its loop, folder and name.
 * Its organisms get the settings of `original`, unless that is NULL. */
int society_found(struct coa_tool *t, struct membership *io, struct mk_str name,
                  const struct society_place *place, const struct membership_charter *original);
/** join.c: applies --expect to the society that `source` describes. */
[[nodiscard]] int society_check_expected(struct coa_tool *t, const struct membership_charter *c,
                                         const char *source);
/** join.c: applies --yes, or asks at the terminal. `declined` is the message for a no. */
int society_ask_user(struct coa_tool *t, const char *source, const char *declined);

/** fork_mail.c: writes all mail of `from`, of which it needs the workspace and the names, to the
 * archive in the fork's folder. store and deployment have the workspace's files. *ret_missing
 * counts the messages of segments that are not there. */
int society_fork_mail(const struct society_local *from, uint64_t *ret_missing, struct mk_env *store,
                      const struct mk_id *deployment, const char *folder, struct mk_fault *reterr);

/* --- fork_members.c --------------------------------------------------------------------------- */

/** The newest member list that a host knows, with its queued commands applied. */
[[nodiscard]] int society_fork_read_members(const struct membership *old,
                                            struct membership_list *ret,
                                            const struct mk_surfaces *workspace,
                                            struct mk_fault *reterr);
/** Makes it the fork's list. `founder` takes over the identity of the host named `host`. */
void society_fork_members(struct membership_list *io, struct mk_str host,
                          const struct membership_record *founder);

#endif
