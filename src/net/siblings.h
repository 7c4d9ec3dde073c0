/* siblings.h - several processes that share a key, such as tabs, devices or scripts.
 *
 * A net keeps one link for each process of a peer, and those links are siblings. A member's key has
 * only one (instances.c). mk_net_link() gives the link on which to ask the peer for something: that
 * of a process that listens, and of several the oldest. What belongs to one process must be kept by
 * its link. A watcher's down() is about one link, so the peer may still be linked. */
#ifndef NET_SIBLINGS_H
#define NET_SIBLINGS_H

#include "net/net.h"

#define MK_NET_PEER_LINKS_MAX 16u /* further processes with that key are refused */

/** Iterates over the links to a peer that are up; NULL first and last. */
struct mk_link *mk_net_next_link_to(struct mk_net *net, const struct mk_peer *peer,
                                    const struct mk_link *after);
/** Is l among them? It is only compared, so it may have been freed. */
bool mk_net_has_link(struct mk_net *net, const struct mk_peer *peer, const struct mk_link *l);
/** Are they two links of one net to the same peer? */
bool mk_link_is_sibling(const struct mk_link *a, const struct mk_link *b);

/** When a peer keeps another process with our key instead of us, we wait before we dial it again,
 * twice as long each time. This sets the longest wait, which is 5 s at first. */
void mk_net_yield_up_to(struct mk_net *net, uint32_t ms);
/** Ends those waits, because somebody needs the links now. */
void mk_net_stop_yielding(struct mk_net *net);

#endif
