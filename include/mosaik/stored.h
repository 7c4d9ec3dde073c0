/* stored.h - the logs in a directory that no node is running on, for backup and restore.
 *
 * A log carries its member's Raft id, and with it the votes and acknowledgements that the member
 * gave. A copy lacks the later ones, so a node may start on a copied log only if no other member of
 * that committee has a log. All calls block. */
#ifndef MOSAIK_STORED_H
#define MOSAIK_STORED_H

#include <mosaik/loop.h>
#include <mosaik/records.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_stored_log {
    struct mk_roster roster; /* the newest that the member knew; it names the deployment */
    uint64_t last;           /* index of the last entry */
};
struct mk_stored_logs {
    const struct mk_stored_log *v;
    size_t n;
};

/** Verifies every log and snapshot below e's directory, and changes nothing. *ret is lent from a.
 * MK_ENOTFOUND: the store or a snapshot is missing; MK_ECORRUPT, with the place; MK_EIO. */
MK_NODISCARD int mk_stored_logs_check(struct mk_env *e, struct mk_stored_logs *ret,
                                      struct mk_arena *a, struct mk_fault *reterr);
/** Durably forgets all deployments but these. Their members then start as after a lost disk, with a
 * new Raft id. MK_EINUSE: a node has the directory; MK_ECORRUPT, MK_EIO, MK_ENOSPACE. */
MK_NODISCARD int mk_stored_logs_keep(struct mk_env *e, const struct mk_id *deployments, size_t n,
                                     struct mk_fault *reterr);

/** Durably notes, in a node's directory, that a deployment's notes and files come from a backup. */
int mk_stored_mark_restored(struct mk_env *e, const struct mk_id *deployment,
                            struct mk_fault *reterr);
/** Durably notes that a deployment's log comes from a backup. At its next start the member first
 * listens for a later roster change, and sets the log aside whenever it learns of one. */
int mk_stored_mark_old_log(struct mk_env *e, const struct mk_id *deployment,
                           struct mk_fault *reterr);
/** For a driver that must not act on old notes. It is also true if the mark cannot be read. */
bool mk_stored_is_restored(struct mk_env *e, const struct mk_id *deployment);
/** Removes the mark. A crash may bring it back. */
void mk_stored_unmark(struct mk_env *e, const struct mk_id *deployment);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_STORED_H */
