/* route.h - what a router of intents hands to a lattice (spec/lattice.md, "Routed legs").
 *
 * A leg is a signed transaction of an intent. Its origin travels with it through offer, atelier and
 * tally to the ledger. */
#ifndef ORGANISMS_LATTICE_ROUTE_H
#define ORGANISMS_LATTICE_ROUTE_H

#include "lattice/lattice.h"

#ifdef __cplusplus
extern "C" {
#endif

#define LATTICE_LEGS_MAX 96u          /* of one slot */
#define LATTICE_LEGS_BYTES_MAX 12288u /* of them all; a full pool and bundle leave so much */
#define LATTICE_ROUTES_KEPT 256u      /* of one router, by a member of offer */

/** Whose leg it is. `member` and `slot` name the pool that had the intent; for one that came as a
 * command, the router and an index of its log. */
#define LATTICE_ORIGIN_TABLE(F, S)                                           \
    F(S, mk_id, intent)                                                      \
    F(S, lattice_address, user)                                              \
    F(S, mk_member_id, member)                                               \
    F(S, mk_u64, slot)                                                       \
    F(S, mk_u8, legs)                   /* of the intent, on all lattices */ \
    F(S, mk_opt_evidence_pointer, tick) /* the price that met its limit */
MK_STRUCT_DECLARE(lattice_origin, LATTICE_ORIGIN_TABLE)

#define LATTICE_LEG_TABLE(F, S)                                        \
    F(S, mk_blob, tx)                                                  \
    F(S, mk_u64, fill_deadline) /* unix ms: no later block takes it */ \
    F(S, lattice_origin, origin)
MK_STRUCT_DECLARE(lattice_leg, LATTICE_LEG_TABLE)
MK_SEQ_DECLARE(lattice_legs, lattice_leg)

/** An item of a router's stream `routes`: all that it sends to one slot of one lattice. */
#define LATTICE_ROUTE_TABLE(F, S)                                              \
    F(S, mk_u64, slot)                                                         \
    F(S, mk_member_id, target)                                                 \
    F(S, mk_u64, time) /* the router's: unix ms, or the tick of its Almanac */ \
    F(S, lattice_legs, legs)
MK_STRUCT_DECLARE(lattice_route, LATTICE_ROUTE_TABLE)
#define LATTICE_ROUTES_SURFACE \
    {MK_SURFACE_STREAM, "routes", NULL, &lattice_route_type, LATTICE_RETAINED, .since = 1}
/** `routes` as evidence, whose clock is the slot. */
extern const struct mk_evidence_surface lattice_route_evidence;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_LATTICE_ROUTE_H */
