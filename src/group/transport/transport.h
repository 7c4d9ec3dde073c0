/* transport.h - conversations between members. */
#ifndef GROUP_TRANSPORT_TRANSPORT_H
#define GROUP_TRANSPORT_TRANSPORT_H

#include "group/parts/parts.h"

void mk_peers_close(struct mk_group *g);
/** Opens what should be open, judges again what has expired; part of the turn. */
void mk_peers_turn(struct mk_group *g);
unsigned mk_peers_accept(struct mk_group *g, struct mk_conv *c, const struct mk_trust_hello *h,
                         char detail[MK_REASON_MAX]);
/** A hello of either form; false: it is another message. */
bool mk_peers_hello_of(const struct mk_member_message *msg, struct mk_trust_hello *ret);
void mk_peers_link_changed(struct mk_group *g, const struct mk_peer *peer);
void mk_peers_retake(struct mk_group *g, const struct mk_peer *peer,
                     const struct mk_wire_tickets *tickets);
/** When the members next need a turn, ns; UINT64_MAX: not. */
uint64_t mk_peers_deadline(const struct mk_group *g);

#endif
