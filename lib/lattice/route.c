/* route.c - the descriptors of route.h. */
#include "lattice/route.h"

MK_STRUCT_DEFINE(lattice_origin, "LegOrigin", LATTICE_ORIGIN_TABLE)
MK_STRUCT_DEFINE(lattice_leg, "RoutedLeg", LATTICE_LEG_TABLE)
MK_SEQ_DEFINE(lattice_legs, lattice_leg, LATTICE_LEGS_MAX, 0)
MK_STRUCT_DEFINE(lattice_route, "SlotRoute", LATTICE_ROUTE_TABLE)

static const struct mk_surface_spec routes = LATTICE_ROUTES_SURFACE;
const struct mk_evidence_surface lattice_route_evidence = {&routes, "slot"};
