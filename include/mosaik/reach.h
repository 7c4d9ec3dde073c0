/* reach.h - for peers behind a NAT or a proxy (docs/how-to/nat.md).
 *
 * A peer that cannot be dialed is reached through a node that both sides have a link to. That needs
 * no call: these only change the defaults. */
#ifndef MOSAIK_REACH_H
#define MOSAIK_REACH_H

#include <mosaik/records.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_env;
struct mk_network;
struct mk_node;

/** From now on the loop's links and HTTP requests go through this proxy, instead of the one that
 * HTTPS_PROXY or ALL_PROXY names. NO_PROXY still applies. Loopback and link-local addresses are
 * never proxied, and the proxy resolves names.
 *
 *  url  "http://[USER:PASSWORD@]HOST:PORT" (CONNECT), "socks5://...", or "none"; copied.
 *
 * 0; MK_EINVALID with the reason, which does not quote the URL. */
int mk_loop_set_proxy(struct mk_env *e, const char *url, struct mk_fault *reterr);
/** The URL in HTTPS_PROXY or ALL_PROXY, and NO_PROXY; lent. Either is NULL if it is not set. */
const char *mk_proxy_variables(const char **ret_no_proxy);
/** Replaces the loop's proxy as if the variables had these values (copied; no_proxy may be NULL).
 * So what an HTTP proxy fails may be tried directly. Errors call the URL by `source`. */
void mk_loop_default_proxy(struct mk_env *e, const char *source, const char *url,
                           const char *no_proxy);

#define MK_ADVERTISE_MAX 8u

/** Replaces the addresses in our entry: "host:port" each, copied. Port 0 stands for the listener's.
 * Others race them, beginning with the first. 0; MK_EINVALID with the reason. */
int mk_network_advertise(struct mk_network *n, const struct mk_str *addresses, size_t n_addresses,
                         struct mk_fault *reterr);

/** A handle that listens on loopback is taken to be for this machine alone: it accepts relayed
 * links and calls back only for peers that it dials itself. One that does not listen calls nobody
 * back, since that shows its address. After this call either does so for everybody. */
void mk_network_expose(struct mk_network *n);

#define MK_RELAY_MBIT 16u
#define MK_RELAY_PEERS 256u

/** What a node relays for guests. A link between two of its fellow members is always carried, and
 * counts against no limit; whoever asks for any other link is a guest. */
struct mk_relay_options {
    /** Judges a guest as a writer, with the node's peer id as the audience of tickets; copied.
     * NULL: it is admitted if a component here admits it as a reader or a writer, or if one end
     * is a fellow member. */
    const struct mk_acl_composition *acl;
    uint32_t mbit;  /* Mbit/s for all guests and both directions together; at least 1 */
    uint32_t peers; /* guests at once; 0: none */
};
/** Replaces the default, {NULL, MK_RELAY_MBIT, MK_RELAY_PEERS}. 0; MK_EINVALID with the reason. */
int mk_node_relay(struct mk_node *n, const struct mk_relay_options *o, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_REACH_H */
