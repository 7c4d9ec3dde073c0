/* signed.h - a member's part in signed commands, where a minority may lie (spec/trust.md).
 *
 * signed.c   when a Write may go to the log        admit.c   admissions, by enough members */
#ifndef GROUP_SIGNED_H
#define GROUP_SIGNED_H

#include "group/requests/exec.h"
#include "state/writes.h"

/* What the two below return when it is too early. reterr says what it waits for. */
#define MK_SIGNED_HOLD 1

/** Would the log take it now? Asks for what is missing. 0; MK_SIGNED_HOLD; else it never will. */
int mk_signed_ready(struct mk_group *g, const struct mk_pending *p, struct mk_fault *reterr);
/** The same of a client's admission. One that ends soon is renewed. */
int mk_admit_ready(struct mk_group *g, const struct mk_exec_conv *x, struct mk_fault *reterr);

/** Takes w on success, as mk_pending_add(). */
int mk_signed_submit(struct mk_group *g, struct mk_waiter *w, uint64_t session, uint64_t number,
                     struct mk_bytes command);
void mk_signed_forwarded_in(struct mk_member *m, const struct mk_forward_write *f);

void mk_admit_judge_in(struct mk_member *m, const struct mk_admit_judge *j);
void mk_admit_judged_in(struct mk_member *m, const struct mk_admit_judged *j);
void mk_admit_init(struct mk_group *g);
void mk_admit_close(struct mk_group *g);

/** What to tell a writer that waits for machine time, which moves only while a quorum commits. */
const char *mk_signed_why_held(const struct mk_group *g);

#endif
