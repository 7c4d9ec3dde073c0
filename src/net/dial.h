/* dial.h - what dial.c, dial_relays.c and dial_yield.c share. */
#ifndef NET_DIAL_H
#define NET_DIAL_H

#include "net/net_int.h"

#define DIAL_RELAY_DELAY_MS 250u /* the head start of direct addresses, and of each relay */

/** One way to the peer: an address, which stays, or a relay, for the time of one attempt. */
struct net_route {
    struct net_dialer *dialer;
    struct mk_list node;
    struct mk_link *link; /* the attempt's, until it is up or has failed */
    uint64_t due_ns;      /* of its next step; UINT64_MAX: none is planned */
    uint64_t began_ns;

    char *address; /* NULL: a relay */
    struct mk_connect connect;
    bool connecting;
    unsigned backoff_ms;
    bool met_stranger; /* the last handshake showed another key: */
    struct mk_peer stranger;

    struct mk_peer relay;
    struct mk_conv *ask; /* until the link has it */
};

struct net_dialer {
    struct mk_dial *pub;
    struct mk_net *net;
    struct mk_list node;
    struct mk_list addresses, relays; /* of struct net_route */
    struct net_route *winner;         /* the peer has shown its key there; the others rest */
    uint64_t stagger_ns;              /* until then no address joins one that is under way */
    uint64_t yield_until_ns;          /* until then nothing is tried (dial_yield.c) */
    uint32_t yield_ms;

    bool uses_relays;
    uint64_t ask_ns;        /* when to ask them; UINT64_MAX: not planned */
    uint64_t head_start_ns; /* not before; 0: they are not needed */
    unsigned ask_backoff_ms;
    uint64_t relay_stagger_ns;
    struct mk_peer suspect;      /* the relay of the last link that went silent */
    char refusal[MK_REASON_MAX]; /* what a relay last said against us */
};

/* dial.c */
struct net_route *mk_route_new(struct net_dialer *d, struct mk_list *list);
/** Ends its attempt, if any. A relay's route is freed. */
void mk_route_stop(struct net_route *r);
/** Begins a link on s, which is taken. r may be gone afterwards. */
void mk_route_shake_hands(struct net_route *r, struct mk_sock *s);
/** A moment between half of ms and ms from now. */
uint64_t mk_dial_jittered(const struct net_dialer *d, unsigned ms);
bool mk_dial_direct_is_busy(const struct net_dialer *d);
/** Starts and stops routes, according to the link that there is. */
void mk_dial_plan(struct net_dialer *d);

/* dial_yield.c */
/** l has ended. If that was because of another process with our key, d waits. */
void mk_dial_yield(struct net_dialer *d, const struct mk_link *l);

/* dial_relays.c */
/** Plans to ask relays, or stops doing so. */
void mk_dial_relays_plan(struct net_dialer *d, bool needed);
uint64_t mk_dial_relays_tick(struct net_dialer *d, uint64_t now);
/** A link came up whose peer may be a relay. */
void mk_dial_relays_offer(struct mk_link *l);

#endif /* NET_DIAL_H */
