/* access_kind.h - the proposal to change the writers or the operator (internal/access.h). It names
 * one committee, and its body is pc(AccessChange). */
#ifndef HOST_ACCESS_KIND_H
#define HOST_ACCESS_KIND_H

#include "host/proposal_kinds.h"

#include <internal/access.h>

extern const struct proposal_kind access_kind;

/** A new proposal; lent from a. */
struct mk_proposal_record access_kind_sign(const struct mk_id *deployment,
                                           const struct mk_access_change *c,
                                           const struct mk_key *proposer, uint64_t now_ms,
                                           struct mk_arena *a);
/** *ret is lent from a. MK_EMALFORMED, also for another kind. */
[[nodiscard]] int access_kind_read(struct mk_access_change *ret, const struct mk_proposal_header *h,
                                   struct mk_arena *a, struct mk_fault *reterr);
/** Appends words such as "admit 2 writers in pledges". */
void access_kind_put_summary(struct mk_buf *out, const struct mk_access_change *c,
                             const char *component);

#endif
