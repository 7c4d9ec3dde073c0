/* loss.h - what both orderings check before a recovery from the loss of too many disks.
 *
 * Under a trust, a quorum of the owners signs the survivor and the ids of all present disks. Each
 * member verifies that itself, in mk_group_recover_by(). A damaged member discards its data on the
 * same signatures, which name the id that it takes afterwards. In a proposal they also sign the end
 * of the survivor's log. */
#ifndef GROUP_RECOVERY_LOSS_H
#define GROUP_RECOVERY_LOSS_H

#include "group/parts/parts.h"

/** Appends what the owners sign. Without an `end`, that is mk_recovery_message(). */
void mk_loss_put_message(struct mk_buf *out, const struct mk_recovery *r,
                         const struct mk_log_end *end);
/** MK_ENOMAJORITY: a member is not linked, so its disk may still exist. */
[[nodiscard]] int mk_loss_check_links(struct mk_group *g, struct mk_fault *reterr);
/** The same, and MK_EREFUSED: the committee cannot continue from this member's log. */
[[nodiscard]] int mk_loss_check_survivor(struct mk_group *g, struct mk_fault *reterr);
/** Does this member, or one that answers, have another disk than r names? */
bool mk_loss_disks_differ(struct mk_group *g, const struct mk_recovery *r);
/** Drops the other members' signatures of heads that are not certified yet. */
void mk_loss_forget_heads(struct mk_group *g);

#endif
