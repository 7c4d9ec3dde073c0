/* replay_audit.h - compares what running committees have certified with what their logs give. */
#ifndef PROGRAMS_REPLAY_AUDIT_H
#define PROGRAMS_REPLAY_AUDIT_H

#include "replay_evidence.h"

/** Appends an object for each surface of a replayed component that the coalition file names; see
 * docs/reference/evidence.md. Returns a status, after a complaint, if the file cannot be used. */
int audit_certified(json_t *findings, const struct replayed *v, size_t n, const char *file,
                    const struct reach *reach);
/** The first finding of a commit that does not follow from the log, or NULL. */
const json_t *audit_first_false(const json_t *findings);
void audit_print(const json_t *findings);
/** Complains of such a finding, and returns the status. */
int audit_complain(const json_t *finding);

#endif
