/* keepalive.h - for peers with deadlines, which must notice a broken link soon.
 *
 * A connection can break silently, as when a NAT forgets it. By default a link in use is pinged
 * every 2 s, and a replacement is dialed when nothing has arrived a second later. */
#ifndef MOSAIK_KEEPALIVE_H
#define MOSAIK_KEEPALIVE_H

#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_network;

/** From now on the handle pings each link at least every ms, and dials a replacement if
 * no answer comes. It tries to reach a lost peer at least that often. The shortest time that was
 * ever asked for counts, down to 250 ms. */
void mk_network_keepalive(struct mk_network *n, uint32_t ms);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_KEEPALIVE_H */
