/* bond_hosts.h - ties a bond to a society's later hosts (docs/spec/membership.md). Not installed.
 */
#ifndef INTERNAL_BOND_HOSTS_H
#define INTERNAL_BOND_HOSTS_H

#include <mosaik/network.h>

/** From now on the bond uses only a chain of rosters that these hosts have signed. If nothing is
 * open on it yet, it also forgets any other. `hosts` may be another deployment's roster; copied. */
void mk_bond_require_hosts(struct mk_bond *b, const struct mk_roster *hosts);

#endif
