/* errors.h - `cause`, `applied` and `words` in the gateway's errors (docs/reference/errors.md).
 *
 * Each function takes the object under "error", and does nothing with NULL. */
#ifndef DOOR_DATA_ERRORS_H
#define DOOR_DATA_ERRORS_H

#include "gateway/data/text.h"

#include <mosaik/cause.h>

/** The member that is true if `what` only refers to the reason under `untrusted`. */
#define DOOR_QUOTED "quoted"

/** Gives an error without a cause the `cause` and `applied` that go with its `code`. */
void door_error_complete(json_t *error);
/** The same for the outcome of a recorded action, which an earlier release may have stored. */
void door_error_complete_stored(json_t *error);
enum mk_cause door_error_cause(const json_t *error);
/** Makes a fault of that text with the error's cause and effect, and with its words if the text has
 * them. Returns err. */
int door_error_fault(struct mk_fault *ret, int err, const json_t *error, const char *text);
void door_error_set_cause(json_t *error, enum mk_cause cause);
/** Takes the cause of a library's error, and a rule's words. Unless `exact`, those are escaped like
 * the text under `untrusted`. */
void door_error_set_fault(json_t *error, int err, const struct mk_fault *fault, bool exact);
/** The action only reads, so nothing was applied, whatever its code. */
void door_error_set_harmless(json_t *error);
/** The action, or a part of it, may have been applied or may still be. */
void door_error_set_uncertain(json_t *error);

#endif
