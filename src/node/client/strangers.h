/* strangers.h - links to unknown keys that answer at the addresses of a bond's members.
 *
 * Such a stranger may be a later member, or anybody who has got the address. It is asked only for
 * what quorums have signed: roster changes (succession.c) and successors (carried.c). */
#ifndef NODE_CLIENT_STRANGERS_H
#define NODE_CLIENT_STRANGERS_H

#include "node/network.h"

#define MK_STRANGERS_MAX 16u /* of one bond */

/** Notes who answers in the place of the first and the newest members, and dials them. */
void mk_strangers_dial(struct mk_bond *b);
void mk_strangers_undial(struct mk_bond *b);
/** Those that the bond's newest roster names are dialed as members, where they answered. */
void mk_strangers_promote(struct mk_bond *b);
/** The stranger in slot i < MK_STRANGERS_MAX, if it is to be asked; else NULL. Lent for the turn.
 */
const struct mk_peer *mk_stranger_peer(const struct mk_bond *b, unsigned i);
/** A link to such a peer, or NULL. It must carry no ticket and no command. */
struct mk_link *mk_stranger_link(const struct mk_bond *b, const struct mk_peer *peer);
void mk_strangers_close(struct mk_bond *b);
/** Follows the end of the bonds. */
void mk_strangers_close_net(struct mk_network *n);

#endif
