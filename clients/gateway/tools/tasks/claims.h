/* claims.h - what the gateway does for a claim after `take_task` has answered.
 *
 * It extends the claim while its worker is there, unless that asked for a certain time. When the
 * worker's last claim ends, however that happens, it gives back the files reserved meanwhile. Both
 * are the duty of the call's record, so they go on after a restart. */
#ifndef DOOR_TOOLS_TASKS_CLAIMS_H
#define DOOR_TOOLS_TASKS_CLAIMS_H

#include "gateway/tools/tasks/tasks.h"

/** Gives the call's record that duty. extend_ms is the time that each extension asks for, or 0. */
void door_claim_watch(const struct door_board *v, const struct board_card *card,
                      uint64_t extend_ms);
void door_claim_duty(struct door_call *c);

/** Does the call's worker have a claim, apart from the one whose duty the call is? */
bool door_worker_has_claim(const struct door_call *c);
/** Is the duty of a claim on that task about to give files back? */
bool door_claim_is_ending(const struct door *d, const struct mk_id *task);

#endif
