/* reach.h - addresses other than "host:port", and relays for named hosts. It is not installed. */
#ifndef INTERNAL_REACH_H
#define INTERNAL_REACH_H

#include <mosaik/id.h>
#include <mosaik/text.h>

/** The address of a node that only relays lead to. It is never dialed. Older programs accept it as
 * a name that does not resolve (RFC 6761). */
#define MK_ADDRESS_RELAYED "via-relay.invalid:1"

/** Whether the link goes through a WebSocket: "wss://host[:port][/path]". */
static inline bool mk_address_is_url(struct mk_str address)
{
    return mk_str_starts(address, "wss://");
}
/** Why such an address is invalid, as a static text; NULL if it is valid. */
const char *mk_address_url_refusal(struct mk_str address);

/** Is "host:port" a numeric address that the internet does not route to? */
bool mk_address_is_private(const char *address);

#define MK_PROXY_FALLBACK "COALITION_PROXY_FALLBACK"

struct mk_env;
/** From now on a connection that the loop's proxy fails is not tried directly, unless the user has
 * allowed that with the variable. For clients that hide their address. */
void mk_proxy_forbid_fallback(struct mk_env *e);
/** Whether that call or the variable has forbidden it. */
bool mk_proxy_fallback_is_forbidden(const struct mk_env *e);

struct mk_node;
/** From now on the node relays exactly the links that begin or end at one of these peers (copied),
 * within its limits for guests. With `exempts`, no limit applies between two of them. */
void mk_node_relay_only(struct mk_node *n, const struct mk_peer *hosts, size_t n_hosts,
                        bool exempts);

#endif
