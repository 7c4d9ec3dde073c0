/* address.h - the address at which other peers reach this one. */
#ifndef MOSAIK_ADDRESS_H
#define MOSAIK_ADDRESS_H

#include <mosaik/network.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The first "host:port" that is advertised; for a wildcard listener, one of the machine's own.
 * Empty without a listener. Terminated, and lent from arena. */
struct mk_str mk_network_address(const struct mk_network *n, struct mk_arena *arena);

#ifdef __cplusplus
}
#endif

#endif
