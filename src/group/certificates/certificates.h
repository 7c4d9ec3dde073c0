/* certificates.h - commits that wait for certificates, and the runs that are completed. */
#ifndef GROUP_CERTIFICATES_CERTIFICATES_H
#define GROUP_CERTIFICATES_CERTIFICATES_H

#include "group/parts/parts.h"

/* --- overdue.c -------------------------------------------------------------------------------- */

void mk_overdue_open(struct mk_group *g);
void mk_overdue_close(struct mk_group *g);
/** No present commit counts as waiting: it came with a snapshot, or from an earlier run. */
void mk_overdue_forget(struct mk_group *g);
/** Entries were applied in this turn. */
void mk_overdue_applied(struct mk_group *g);
/** For how long somebody has waited here for the certificate of a commit, which is *ret_commit. It
 * counts as waiting itself. 0: every commit of the surface has one. */
uint64_t mk_overdue_awaited_ms(struct mk_group *g, uint64_t *ret_commit, unsigned surface);

/* --- completed.c ------------------------------------------------------------------------------ */

void mk_completed_open(struct mk_group *g); /* after the recorded results */
void mk_completed_erase(struct mk_group *g);
void mk_completed_applied(struct mk_group *g);
/** Stores it without a sync of its own: other records are about to be written. */
void mk_completed_store(struct mk_group *g);
/** The lsn that must be durable before the present results are reported. */
uint64_t mk_completed_before_report(struct mk_group *g);
/** The skips in the state are final: what was completed on the way to them does not count. */
void mk_completed_void(struct mk_group *g);

#endif
