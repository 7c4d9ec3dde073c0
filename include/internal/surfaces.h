/* surfaces.h - what a state machine can know of its surfaces, also in a query. */
#ifndef INTERNAL_SURFACES_H
#define INTERNAL_SURFACES_H

#include <mosaik/machine.h>

/** The id of their deployment; lent. */
const struct mk_id *mk_surfaces_deployment(const struct mk_surfaces *s);

#endif
