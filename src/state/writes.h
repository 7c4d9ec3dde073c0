/* writes.h - signed commands and their receipts, where a minority of the members may lie
 * (spec/trust.md, "Signed commands", "Receipts").
 *
 *   Write --signature, admission--> for each command: end, session, room --> machine --> receipt
 *
 * A command that is turned away on this path leaves nothing behind, and may be logged again until
 * its end. Every other one leaves a receipt on a stream that is certified like a surface. */
#ifndef STATE_WRITES_H
#define STATE_WRITES_H

#include "state/state.h"

#include <mosaik/key.h>

#define MK_WRITE_AHEAD_MS 600000u /* an end lies at most so far ahead of machine time */
/* What writers ask for, so that their clocks may be wrong by as much either way. */
#define MK_WRITE_LIFE_MS (MK_WRITE_AHEAD_MS / 2)
/* A writer uses its own clock while that is at most so far ahead of a certified time. */
#define MK_WRITE_CLOCK_AHEAD_MS 270000u

/** The rule of an MK_ETIMEDOUT with a receipt: the command may be signed again with a later end. */
#define MK_WRITE_ENDED "not applied: its end had passed"
#define MK_WRITE_UNSIGNED                                                                        \
    "this committee takes only signed commands: add its `trust` line to your copy of its file, " \
    "or get its newest Deployment; a client that does not know that key must be upgraded"
#define MK_WRITE_UNTRUSTED \
    "this committee has not taken the `trust` that your file names; compare it with the members'"
#define MK_WRITE_AHEAD                                                                         \
    "the command's end is over ten minutes ahead of the committee's time: check the writer's " \
    "clock"

/** Fills in the sender and the signature. */
void mk_write_sign(struct mk_signed_write *w, const struct mk_key *key,
                   const struct mk_id *deployment);
/** Two numbers that stand for all of its bytes, as session and number do for an Execute. */
void mk_write_name(const struct mk_signed_write *w, uint64_t *ret_session, uint64_t *ret_number);
/** How many commands a log entry holds, without decoding it; 1 for all but a Write. */
unsigned mk_entry_weight(struct mk_bytes entry);

struct mk_id mk_receipts_id(const struct mk_id *stable_id);
/** The digest in each of their commits. */
struct mk_id mk_receipt_schema(void);
/** H(pc(Receipt)), as a proof's links have it. */
struct mk_id mk_receipt_hash(const struct mk_receipt *r);

/** What one command, or one entry without a command, has committed to a surface. */
struct mk_commit_span {
    struct mk_id surface;
    uint64_t n;
    struct mk_id last; /* the commit hash */
};
/** The receipt that vouches for those commits if no outcome names them all. It sorts them.
 * of_command: the command's own receipt comes next. */
struct mk_receipt mk_spans_receipt(struct mk_commit_span *io, size_t n, bool of_command,
                                   uint64_t time_ms);
/** Is that pc(Receipt) one of those? */
bool mk_receipt_is_of_spans(struct mk_bytes receipt);

#endif
