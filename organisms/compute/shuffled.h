/* shuffled.h - requests that reach the module through a zipnet (HIDDEN.md): their messages, and the
 * part of the driver that submits them. */
#ifndef ORGANISMS_COMPUTE_SHUFFLED_H
#define ORGANISMS_COMPUTE_SHUFFLED_H

#include "compute/compute.h"

#include <mosaik/node.h>

/** The coalition file lists that zipnet under this role. Its clients bypass the module's ACL. */
#define COMPUTE_SHUFFLE_ROLE "compute-shuffle"

/** Appends the message of a signed request. Zeros may follow it. */
void compute_shuffled_put(struct mk_buf *out, const struct compute_submit_limits *s,
                          const struct mk_id *module_id);
/** False: the message is no request that its requester signed for this module. Lent from message
 * and a. */
[[nodiscard]] bool compute_shuffled_read(struct compute_submit_limits *ret, struct mk_bytes message,
                                         const struct mk_id *module_id, struct mk_arena *a);

struct compute;
struct compute_relay;
/** The state is borrowed. Fails as mk_bond_open(). */
int compute_relay_open(struct compute_relay **ret, struct mk_host *host,
                       const struct compute *state, const struct mk_id *module_id,
                       const struct mk_reference *zipnet, struct mk_fault *reterr);
/** Only when the driver stops. NULL is fine. */
void compute_relay_close(struct compute_relay *r);

#endif
