/* carried.h - a bond follows its component's state to the next deployment (spec/committees.md,
 * "Carrying the state"). */
#ifndef NODE_CLIENT_CARRIED_H
#define NODE_CLIENT_CARRIED_H

#include "node/network.h"
#include "state/carry.h"

#include <internal/carry.h>

/* --- carried.c -------------------------------------------------------------------------------- */

/** The bond has a new deployment. inherited: the one that it had passed its state on to this. */
void mk_carried_bound(struct mk_bond *b, bool inherited);
void mk_carried_close(struct mk_bond *b);
void mk_carried_advance(struct mk_bond *b); /* links changed */

/** A marker that carries the state was reported, so the bond asks until it has the certificate.
 * false: it will not move for that. */
bool mk_carried_expect(struct mk_bond *b);
/** Asks once, since the members may have dropped the deployment. */
void mk_carried_doubt(struct mk_bond *b);
bool mk_carried_is_asking(const struct mk_bond *b);
/** A Deployment of that version names another deployment. Should the bond wait with moving there,
 * because calls or leases would survive a move by certificate? */
bool mk_carried_defers(struct mk_bond *b, uint64_t version);

/* --- bond.c ----------------------------------------------------------------------------------- */

/** Moves the bond to the successor that a verified certificate names. Its calls go on there. */
void mk_bond_inherit(struct mk_bond *b, const struct mk_carry *c);
/** Ends the bond with MK_ERETIRED, since the successor has other attestation requirements. */
void mk_bond_refuse_successor(struct mk_bond *b);

/* --- memory.c --------------------------------------------------------------------------------- */

/** pc(Carried) of the bond's deployment, in the loop's directory. false: none is stored. */
bool mk_bond_recall_successor(const struct mk_bond *b, struct mk_buf *ret);
void mk_bond_remember_successor(const struct mk_bond *b, const struct mk_carried *c);

/* --- rosters.c -------------------------------------------------------------------------------- */

/** The same in the user's store. It gives a successor only if members have been replaced since. */
bool mk_bond_stored_successor(const struct mk_bond *b, struct mk_buf *ret);
void mk_bond_store_successor(struct mk_bond *b, const struct mk_carried *c);

#endif
