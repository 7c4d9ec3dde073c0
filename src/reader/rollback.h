/* rollback.h - how a reader tells a committee that lost data from a member that is only behind. */
#ifndef READER_ROLLBACK_H
#define READER_ROLLBACK_H

#include "collections/certificate.h"

#include <mosaik/rollback.h>

/** Returns status, with a fault that mk_is_rollback() recognises. */
int mk_rollback_fault(struct mk_fault *ret, int status, const char *evidence);
/** Does a head, whose certificate has been verified, prove a rollback? If so, *reterr says it. */
bool mk_rollback_is_proven(const struct mk_reader_memory *m, const struct mk_head *served,
                           struct mk_fault *reterr);

#endif
