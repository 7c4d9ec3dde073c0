/* inner.h - a link from a net to its own services, in memory. */
#ifndef NET_INNER_H
#define NET_INNER_H

#include "net/net.h"

/** A new link that is up, and ends with its last conversation. Watchers are not told of it, and
 * mk_net_link() and mk_net_next_link() do not find it. */
struct mk_link *mk_net_inner_link(struct mk_net *net);
bool mk_link_is_inner(const struct mk_link *l);

#endif
