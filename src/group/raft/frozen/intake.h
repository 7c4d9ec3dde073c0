/* intake.h - how much unsealed data a follower accepts. Under trust = "all" it accepts all. */
#ifndef GROUP_INTAKE_H
#define GROUP_INTAKE_H

#include "group/parts/parts.h"

/* A correct leader stops at 64 MiB applied and unsealed, with at most 64 MiB more uncommitted. */
#define MK_INTAKE_LOG_BYTES (UINT64_C(160) << 20)
#define MK_INTAKE_SNAPSHOT_BYTES (UINT64_C(64) << 20) /* accepted without asking anybody */

/** May this Raft message of m be given to consensus? */
bool mk_intake_allows_message(struct mk_member *m, struct mk_bytes raft);
/** May a snapshot of that size be fetched from m (NULL: it is gone)? */
bool mk_intake_allows_snapshot(struct mk_member *m, uint64_t bytes);
void mk_intake_applied(struct mk_group *g, uint64_t index); /* before that entry is applied */
void mk_intake_reported(struct mk_group *g);                /* a report has arrived */

#endif
