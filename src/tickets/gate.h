/* gate.h - how the gate treats a committee's own members. */
#ifndef TICKETS_GATE_H
#define TICKETS_GATE_H

#include <mosaik/ticket.h>

/** As mk_gate_judge(), for a member of the component's committee, which PeerList, Listed and InMap
 * admit. Every other clause applies: a peer can meet those by itself, but a list cannot be changed.
 */
void mk_gate_judge_member(const struct mk_gate *g, struct mk_verdict *ret,
                          const struct mk_bearer *bearer, enum mk_scope scope, uint64_t now_ms);
/** Does a list leave this peer out as a host? Listed and InMap name no hosts. With NULL: is there a
 * list? */
bool mk_acl_omits(const struct mk_acl_composition *acl, const struct mk_peer *peer);
/** Does whatever meets the clauses of `new` about quotes also meet those of `old`? */
bool mk_acl_keeps_attestation(const struct mk_acl_composition *old,
                              const struct mk_acl_composition *new);

#endif
