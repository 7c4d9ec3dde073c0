/* bond_records.h - the part of mk_bond_wait() that a caller with its own waiting still needs. It is
 * not installed. */
#ifndef INTERNAL_BOND_RECORDS_H
#define INTERNAL_BOND_RECORDS_H

#include <mosaik/network.h>

/** Is the bond linked, but may gossip be about to move it from the deployment that its file names?
 * That would cancel a command. It holds for a few seconds at most, and no watch is told when it
 * ends. */
bool mk_bond_awaits_records(struct mk_bond *b);

#endif
