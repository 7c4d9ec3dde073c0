/* asker.h - asking a node for its status or its writers in another key's name. It is not installed.
 *
 * A node tells only its owner, members and operators about other clients (spec/committees.md, "What
 * strangers are told"). A running node's key cannot open a second link, so such a key signs for the
 * key of the link instead. */
#ifndef INTERNAL_ASKER_H
#define INTERNAL_ASKER_H

#include <mosaik/key.h>
#include <mosaik/network.h>

/** From now on those questions count as `key`'s, which is not kept. Its signature never expires, so
 * n should have a temporary key. */
void mk_network_ask_as(struct mk_network *n, const struct mk_key *key);

#endif
