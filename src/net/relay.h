/* relay.h - links that a third peer carries.
 *
 *     asker ---- conversation "relay" ----> relay ---- conversation "relayed" ----> target
 *           <======================= a second link, with its own TLS =============>
 *
 *   "relay"    opened with the target's peer id and the asker's credentials. The relay refuses, or
 *              answers with u32le: its round trip to the target in ms.
 *   "relayed"  opened with the asker's peer id, when the asker's first bytes come.
 *
 * All further messages are the bytes of the second link. The relay sees sizes and times and can
 * drop, but cannot read or forge. It never connects to anything: the target must have a link to it.
 * Both carrying links are direct ones. A peer asks, and takes "relayed" from, only
 * those that it dials itself. */
#ifndef NET_RELAY_H
#define NET_RELAY_H

#include "net/path.h"

/* --- the two ends ----------------------------------------------------------------------------- */

/** From now on the net, and those beside it, can be reached through relays and may use them.
 * credentials appends what a relay's judge() is to see. */
void mk_net_use_relays(struct mk_net *net, void (*credentials)(void *arg, struct mk_buf *out),
                       void *arg);

/** While it is hidden, it is reached that way only by peers that it dials itself. */
void mk_net_hide(struct mk_net *net, bool hidden);

/* --- the relay -------------------------------------------------------------------------------- */

#define MK_RELAY_CIRCUITS_MAX 64u     /* links that one asker has carried at once */
#define MK_RELAY_HELD_MAX (64u << 20) /* bytes that wait here for all guests */
#define MK_RELAY_JUDGE_MS 10000u      /* each circuit is judged again so often */

enum mk_relay_verdict {
    MK_RELAY_REFUSED,
    MK_RELAY_GUEST, /* within the limits */
    MK_RELAY_MEMBER /* without */
};

struct mk_relay_policy {
    /** why is set for a refusal. */
    enum mk_relay_verdict (*judge)(void *arg, const struct mk_peer *asker,
                                   const struct mk_peer *target, struct mk_bytes credentials,
                                   char why[MK_REASON_MAX]);
    void *arg;
    uint64_t bytes_per_s; /* of all guests, both directions together; not 0 */
    uint32_t guests_max;
};

struct mk_relay_stats {
    uint64_t circuits; /* now */
    uint64_t bytes, refused;
};

struct mk_relay;
/** A net has at most one. policy is copied. */
struct mk_relay *mk_relay_open(struct mk_net *net, const struct mk_relay_policy *policy);
void mk_relay_set_policy(struct mk_relay *r, const struct mk_relay_policy *policy);
struct mk_relay_stats mk_relay_stats(const struct mk_relay *r);
/** Ends its circuits. NULL is fine. */
void mk_relay_close(struct mk_relay *r);

#endif /* NET_RELAY_H */
