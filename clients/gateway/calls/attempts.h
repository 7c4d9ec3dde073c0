/* attempts.h - the commands without a known outcome, by their `once`, so that a repeat can continue
 * them (internal/retry.h). They are kept in memory for as long as a `once` lasts. */
#ifndef DOOR_CALLS_ATTEMPTS_H
#define DOOR_CALLS_ATTEMPTS_H

#include "gateway/calls/call.h"

#include <internal/attempt.h>

struct door_attempt {
    struct door_attempt *next;
    char key[MK_ID_HEX];
    uint64_t until_ms; /* on the wall clock, like the journal's record */
    struct mk_retry attempt;
    bool first_answer; /* of the struct coa_call that was sent */
};

/** Forgets those whose `once` has expired, unless they are being sent. */
void door_attempts_expire(struct door *d);
/** That of the call's `once`; or NULL. */
struct door_attempt *door_attempt_find(const struct door_call *c);
/** door_send_bytes() to another owner's component, as that attempt, which it adds if need be.
 * with_proof: c->receipt gets the proof. */
struct door_attempt *door_attempt_send(struct door_call *c, struct door_component *to,
                                       struct mk_bytes command, bool with_proof);
/** The command that the call has sent has its outcome. */
void door_attempt_forget(const struct door_call *c);
/** After the bonds have closed. */
void door_attempts_close(struct door *d);

#endif
