/* prefix.h - which addresses are likely one party's: peers are many and cheap, networks are not. */
#ifndef DISCOVERY_PREFIX_H
#define DISCOVERY_PREFIX_H

#include <mosaik/bytes.h>

/** The group of "host:port": the first 16 bits for IPv4, the first 32 for IPv6, the last two labels
 * for a name, and the whole otherwise. Never 0, which means this node. */
uint32_t mk_address_group(struct mk_str address);

#endif
