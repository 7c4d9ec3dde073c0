/* retry.h - sending a command again after its outcome stayed unknown. Not installed.
 *
 * A retry has the session, number and signed end of the first attempt. So a committee that has
 * applied the command gives its first answer again (docs/spec/committees.md). */
#ifndef INTERNAL_RETRY_H
#define INTERNAL_RETRY_H

#include <internal/attempt.h>
#include <mosaik/network.h>

/** As mk_execute(). *io is zero at first, and borrowed until the callback. If io->is_open then, the
 * same io and command may be given again. io may be NULL.
 *
 * MK_EUNKNOWN, returned or in the callback: an earlier attempt may have been applied, and a retry
 * cannot tell. It is returned, and nothing is sent, if io is in use or has its outcome, belongs to
 * another command, key, process or state, or is too old. */
int mk_execute_once(struct mk_bond *b, struct mk_exec *x, struct mk_retry *io,
                    struct mk_bytes command, enum mk_step step, uint32_t timeout_ms);
/** The same, as mk_execute_wait(). */
int mk_execute_once_wait(struct mk_bond *b, struct mk_outcome *ret, struct mk_retry *io,
                         struct mk_bytes command, enum mk_step step, uint32_t timeout_ms,
                         struct mk_arena *arena, struct mk_fault *reterr);

/** These two with a proof, as mk_execute_proven() of mosaik/receipt.h. A retry gets a new receipt
 * of the first outcome. */
int mk_execute_once_proven(struct mk_bond *b, struct mk_exec *x, struct mk_retry *io,
                           struct mk_buf *out_proof, struct mk_bytes command, uint32_t timeout_ms);
int mk_execute_once_proven_wait(struct mk_bond *b, struct mk_outcome *ret, struct mk_retry *io,
                                struct mk_buf *out_proof, struct mk_bytes command,
                                uint32_t timeout_ms, struct mk_arena *arena,
                                struct mk_fault *reterr);
/** Does a command of n bytes fit MK_COMMAND_MAX? Else MK_ELIMIT, with both numbers. */
[[nodiscard]] int mk_command_check_size(size_t n, struct mk_fault *reterr);
/** Does the committee give receipts? Else MK_ENOTSUP, with the reason. The bond is bound. */
[[nodiscard]] int mk_bond_check_receipts(const struct mk_bond *b, struct mk_fault *reterr);

#endif
