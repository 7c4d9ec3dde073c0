/* handover.h - the tools by which a moving agent keeps its score and its tickets. They belong to
 * the table of life.c. Offers, certificates and tickets are in hex (internal/transfer.h). */
#ifndef DOOR_TOOLS_HANDOVER_H
#define DOOR_TOOLS_HANDOVER_H

#include "gateway/calls/call.h"

/** {} -> {floors: [{surface?, floor_bps}]}: the reputation clauses of the agent's ACL. */
void door_handover_floor(struct door_call *c);
/** {} -> {tickets: [{ticket, root, component?, needs_more, iat, exp, renew_s}]}: those that the
 * gateway shows. needs_more: the ticket alone does not admit a new key. A JWT has only `ticket`. */
void door_handover_tickets(struct door_call *c);
/** {file} -> {root}: makes the issuer of that coalition file known. */
void door_handover_issuer(struct door_call *c);
/** {root, certificate, to} -> {offer}. Refused until the agent has retired. */
void door_handover_offer(struct door_call *c);
/** {root, offer} -> {certificate}, or {root, certificate, ticket, renew, check} -> an item as in
 * door_handover_tickets(), which is empty after a check. */
void door_handover_ask(struct door_call *c);

#endif
