/* recovery_kind.h - the proposal to resume committees that have lost too many disks. */
#ifndef HOST_RECOVERY_KIND_H
#define HOST_RECOVERY_KIND_H

#include "host/proposal_kinds.h"

#include <internal/peer_status.h>
#include <internal/recovery.h>

#define RECOVERY_DAYS 7u /* until such a proposal expires */

extern const struct proposal_kind recovery_kind;

/** Does that member still have its own log, and its vote? */
bool recovery_can_survive(const struct mk_component_status *c);
struct mk_log_end recovery_log_end(const struct mk_component_status *c);

#endif
