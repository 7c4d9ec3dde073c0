/* redial.h - looking for a committee's members sooner than the backoff would. Not installed. */
#ifndef INTERNAL_REDIAL_H
#define INTERNAL_REDIAL_H

#include <mosaik/network.h>

/** Dials the members that are not linked now, instead of after a pause of up to 5 s. */
void mk_bond_redial(struct mk_bond *b);

#endif
