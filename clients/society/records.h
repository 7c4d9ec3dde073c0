/* records.h - the member list in a host's directory.
 *
 *   members/       the founder's list until its host has put it into the log
 *   members.list   from then on, each host's copy of the replicated list; see also its .details
 *   pending/       signed commands that were given while the host was stopped */
#ifndef SOCIETY_RECORDS_H
#define SOCIETY_RECORDS_H

#include "membership/membership.h"

#define SOCIETY_MEMBERS "members"
#define SOCIETY_IMPORTED "members.imported"
#define SOCIETY_COPY "members.list"
#define SOCIETY_PENDING "pending"

/** Reads members/. ret_skipped says why a file was left out, or is empty. */
[[nodiscard]] int society_records_read(const struct membership *m, struct membership_list *ret,
                                       struct mk_fault *ret_skipped, struct mk_fault *reterr);
/** Whoever changes members/ holds this lock, and closes *ret_fd. MK_ESTALE: the list has moved. */
int society_records_lock(const char *dir, int *ret_fd, struct mk_fault *reterr);
[[nodiscard]] int society_records_save(struct mk_env *loop, const char *dir,
                                       const struct membership_record *x, struct mk_fault *reterr);
/** Applies a command to members/ under the lock. MK_EREFUSED; MK_ESTALE as above. */
int society_records_change(const struct membership *m, const struct membership_command *c,
                           struct mk_fault *reterr);
/** Turns members/ into the first copy, which the host then imports. */
int society_records_freeze(const struct membership *m, struct mk_fault *reterr);

/** version is membership_list_version(). MK_ENOTFOUND: there is no copy. */
[[nodiscard]] int society_copy_read(const struct membership *m, struct membership_list *ret,
                                    uint64_t *ret_version, struct mk_fault *reterr);
[[nodiscard]] int society_copy_write(const struct membership *m, const struct membership_list *l,
                                     uint64_t version, struct mk_fault *reterr);

int society_pending_add(const struct membership *m, const struct membership_command *c,
                        struct mk_fault *reterr);
/** The i-th oldest and its file, lent from a. MK_ENOTFOUND past the last. */
[[nodiscard]] int society_pending_read(const struct membership *m, struct membership_command *ret,
                                       const char **ret_path, size_t i, struct mk_arena *a,
                                       struct mk_fault *reterr);

/** For rules that are applied outside the log, by this machine's clock. */
struct membership_context society_context(const struct membership *m,
                                          const struct membership_list *l);

#endif
