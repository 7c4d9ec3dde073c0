/* addresses.h - the last addresses of committee members, which nodes and clients store. */
#ifndef NODE_CLIENT_ADDRESSES_H
#define NODE_CLIENT_ADDRESSES_H

#include "node/network.h"

/** Dials a member, which the caller wants already, at its stored addresses too, and keeps those up
 * to date. origin is mk_env_folder_id() of the caller's file, and hint (copied; may be NULL) is the
 * member's address in that file. */
void mk_addresses_track(struct mk_network *n, const struct mk_id *origin,
                        const struct mk_peer *member, const char *hint);
/** Entries in discovery have changed. */
void mk_addresses_update(struct mk_network *n);
void mk_addresses_close(struct mk_network *n);

/** A program without a directory starts at its file's deployment each time. So a bond that has
 * reached a later one stores who its members are, and the next run asks them as strangers. */
void mk_addresses_store_later(const struct mk_bond *b);
/** Calls cb for each stored address of those members; its arguments are lent for the call. */
void mk_addresses_recall_later(struct mk_bond *b, void (*cb)(void *bond, const struct mk_peer *peer,
                                                             const char *address));

#endif
