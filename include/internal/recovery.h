/* recovery.h - a proposed recovery of committees that have lost too many disks (spec/proposals.md,
 * "Recoveries"). It is not installed. */
#ifndef INTERNAL_RECOVERY_H
#define INTERNAL_RECOVERY_H

#include <internal/log_end.h>
#include <internal/proposals.h>
#include <mosaik/trust.h>

#define MK_RECOVERY_KIND "recovery"
/** In a node's data: pc(u64), the Unix time in ms of the backup that was last restored there. */
#define MK_BACKUP_TIME_FILE "backup-time"

/** The members sign all three (mk_loss_put_message()). */
#define MK_RECOVERY_PART_TABLE(F, S)                                        \
    F(S, mk_peer, survivor)                                                 \
    F(S, mk_raft_ids, raft_ids) /* of the present disks, in roster order */ \
    F(S, mk_log_end, end)
MK_STRUCT_DECLARE(mk_recovery_part, MK_RECOVERY_PART_TABLE)
MK_SEQ_DECLARE(mk_recovery_parts, mk_recovery_part) /* one for each committee of the header */

/** The body of such a proposal; lent from a. MK_EMALFORMED. */
[[nodiscard]] int mk_recovery_parts_read(struct mk_recovery_parts *ret,
                                         const struct mk_proposal_header *h, struct mk_arena *a,
                                         struct mk_fault *reterr);

/** One attempt at the recovery of r's i-th committee, as in gather.h. The member signs only while
 * its owner and a quorum agree, but takes part once a quorum of others has signed.
 *
 * 0: it is under way. MK_EEXISTS: it is done. MK_ESTALE: it can no longer be made as proposed.
 * MK_ECONFLICT: it was made from other data than r names. MK_ENOTFOUND: the node does not run that
 * committee. Any other error is temporary. */
int mk_gather_recovery(struct mk_node *n, const struct mk_proposal_record *r, size_t i,
                       struct mk_fault *reterr);

#endif
