/* strangers.h - keys that answer at the address of another. */
#ifndef NET_STRANGERS_H
#define NET_STRANGERS_H

#include "net/net.h"

/** Calls cb for each address at which `dialed` is being dialed, and where the last handshake showed
 * another key. The arguments are lent for the call, in which cb must not dial or undial on net. */
void mk_net_strangers(struct mk_net *net, const struct mk_peer *dialed,
                      void (*cb)(void *arg, const struct mk_peer *stranger, const char *address),
                      void *arg);
/** Opens a second net on the same network, which shares no links, services or credentials with the
 * first. key is borrowed. MK_EIO. */
int mk_net_open_apart(const struct mk_net *net, struct mk_net **ret, const struct mk_key *key);

#endif
