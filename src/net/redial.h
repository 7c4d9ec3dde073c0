/* redial.h - ending a dialer's pause early. */
#ifndef NET_REDIAL_H
#define NET_REDIAL_H

#include "net/net.h"

/** Tries each idle address of a peer now, unless it is linked. Later pauses stay as long. */
void mk_net_redial(struct mk_net *net, const struct mk_peer *peer);

#endif
