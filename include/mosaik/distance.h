/* distance.h - timeouts that follow the round trips to a committee's members.
 *
 * Each function answers how long to wait for something that takes `trips` round trips: that many
 * retransmission timeouts (RFC 6298; a little over a round trip) of the farthest linked member, and
 * least_ms at least. Pass the time that suits one machine as least_ms. The answer differs between
 * nodes and changes with the paths, so it is for drivers and clients, never for a machine. */
#ifndef MOSAIK_DISTANCE_H
#define MOSAIK_DISTANCE_H

#include <mosaik/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** For a client of the bond's committee. */
uint32_t mk_bond_patience_ms(const struct mk_bond *b, uint32_t least_ms, unsigned trips);
/** For a driver, on a member or on a replica. */
uint32_t mk_host_patience_ms(const struct mk_host *h, uint32_t least_ms, unsigned trips);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_DISTANCE_H */
