/* ended.h - a bond that no member serves learns from later hosts that its deployment has retired.
 * That only ends a wait and explains it: the bond goes on, since an old member may still return. */
#ifndef NODE_CLIENT_ENDED_H
#define NODE_CLIENT_ENDED_H

#include "node/network.h"
#include "node/proof/tombstone.h"

/** Asks that peer for the tombstones, unless enough others are being asked. link may be NULL. */
void mk_bond_ended_ask(struct mk_bond *b, struct mk_link *link);
bool mk_bond_ended_is_asking(const struct mk_bond *b);
/** The verified certificate of a successor, which the bond's pin excludes. */
void mk_bond_ended_by_pin(struct mk_bond *b, const struct mk_carry *c);
/** What has become of the deployment; NULL: nothing is known. Lent for the turn. */
const char *mk_bond_ended_text(const struct mk_bond *b);
/** The newest verified tombstone of it or of a successor, and its trust; or NULL. Lent likewise. */
const struct mk_tombstone *mk_bond_ended_tombstone(const struct mk_bond *b,
                                                   struct mk_trust *ret_trust);
/** The bond leaves its deployment. */
void mk_bond_ended_close(struct mk_bond *b);

#endif
