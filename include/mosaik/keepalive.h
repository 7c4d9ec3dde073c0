/* keepalive.h - for peers with deadlines, which must notice a broken link soon.
 *
 * A connection can break silently, as when a NAT forgets it. A peer that only reads finds out when
 * it next writes: by default with a ping after 15 s of silence. */
#ifndef MOSAIK_KEEPALIVE_H
#define MOSAIK_KEEPALIVE_H

#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_network;

/** From now on the handle pings each link that has been silent for ms, and dials a replacement if
 * no answer comes. It tries to reach a lost peer at least that often. The shortest time that was
 * ever asked for counts, down to 250 ms. */
void mk_network_keepalive(struct mk_network *n, uint32_t ms);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_KEEPALIVE_H */
