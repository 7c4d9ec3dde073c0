/* net.h - links between peers, and conversations on them.
 *
 *   peer A                                                     peer B
 *   conv "group" ----.                                   .---- conv "group"
 *   conv "surface" --+-- link: frames, credit -- TLS 1.3 -+-- conv "surface"
 *   conv "exec" -----'      (or vouched, in the sim)      '---- conv "exec"
 *
 * A net is one peer's presence: its key, its listeners, its links. A link is
 * one mutually authenticated connection to a process of a peer (siblings.h). Of two to one process
 * (both dialed at once), the peer with the lesser id says which stays: the one that was up first,
 * if it still answers a ping. A conversation is a two-way sequence of messages on a link,
 * opened by either side under a protocol's name with a first message, with credit of its own in
 * each direction: a slow reader stops its own conversation and no other.
 *
 * All calls belong to the loop's thread. Callbacks never come from inside the
 * call that caused them, except `accept`, and closed() and down() from
 * mk_net_close(), which must not be called from a callback of the same net.
 *
 * A link that was closed, by either side, is not found by mk_net_link() any more;
 * its conversations live until their closed(), and sending on them answers
 * MK_ECLOSED. */
#ifndef NET_NET_H
#define NET_NET_H

#include "base/protocol.h"
#include "env/env.h"
#include <internal/cause.h>
#include <mosaik/datum.h>
#include <mosaik/key.h>

struct mk_net;
struct mk_link;
struct mk_conv;

/* Limits: everything a stranger can make us hold before it is admitted, and what anybody can make
 * us hold afterwards. */
#define MK_NET_MESSAGE_MAX (1u << 20) /* bytes of one message of a conversation */
#define MK_NET_PROTO_MAX 32u          /* bytes of a protocol's name */
#define MK_NET_WINDOW (1u << 20)      /* credit a conversation starts with, in bytes */
#define MK_NET_CONVS_MAX 4096u        /* conversations that a peer opens on its links, ... */
#define MK_NET_CONVS_WANTED_MAX \
    65536u /* ... and one that we keep links to: it may share groups with us */
#define MK_NET_HANDSHAKES_MAX 64u         /* unauthenticated inbound connections at once */
#define MK_NET_HANDSHAKE_BYTES_MAX 16384u /* bytes accepted before a peer is authenticated */
#define MK_NET_HANDSHAKE_MS 5000u         /* for each step of the handshake */
#define MK_NET_LINKS_MAX 4096u            /* inbound links; above it the newest is refused "busy" */
#define MK_NET_LINKS_SOURCE_MAX 256u      /* unauthenticated connections a source address a 10 s */
#define MK_NET_STRANGERS_SOURCE_MAX 1024u /* handshakes of peers we do not dial: the same; ... */
#define MK_NET_STRANGERS_LOCAL_MAX                                                       \
    4096u                       /* ... and from this machine, which has its users' trust \
                                 */
#define MK_NET_IDLE_MS 15000u   /* a link with no traffic is pinged; dead after two more */
#define MK_NET_MONITOR_MS 1000u /* a monitored link is pinged so often, ... */
#define MK_NET_USED_MS 2000u    /* ... and one on which we have opened a conversation */
#define MK_NET_SILENT_MS 3000u  /* at least, until a link with a ping under way is silent */

/** Why a link or conversation ended; travels as a number, prints as a name. */
#define MK_CLOSE_MAP(X)                                                    \
    X(NONE, 0, "closed")                                                   \
    X(SHUTDOWN, 1, "the peer shuts down")                                  \
    X(IDLE, 2, "nothing heard for too long")                               \
    X(LOST, 3, "connection lost")                                          \
    X(UNREACHABLE, 4, "nobody answered")                                   \
    X(WRONG_PEER, 5, "another peer answered than the one that was dialed") \
    X(BAD_HANDSHAKE, 6, "handshake failed")                                \
    X(BAD_FRAME, 7, "malformed frame")                                     \
    X(TOO_LONG, 8, "a message or frame over its limit")                    \
    X(NO_CREDIT, 9, "sent more than it was given credit for")              \
    X(BUSY, 10, "too many connections")                                    \
    X(NO_PROTOCOL, 11, "no such protocol here")                            \
    X(REFUSED, 12, "refused by a clause")                                  \
    X(OTHER_DEPLOYMENT, 13, "the peer runs another deployment")            \
    X(OTHER_NETWORK, 14, "the peer is on another network")                 \
    X(OTHER_VERSION, 15, "the peer runs another version")                  \
    X(EXPIRED, 16, "the admission ended")                                  \
    X(SLOW, 17, "the reader was too slow")                                 \
    X(RETIRED, 18, "retired")                                              \
    X(DUPLICATE, 19, "a second link to the same peer")                     \
    X(NOT_FOUND, 20, "no such surface here")                               \
    X(NOT_READY, 21, "not ready yet")                                      \
    X(MALFORMED, 22, "malformed message")                                  \
    X(CONFLICT, 23, "conflicting signed statements")                       \
    X(FORGOT, 24, "it has forgotten what it acknowledged")                 \
    X(KEY_IN_USE, 25, "the key is in use")

enum mk_close {
#define MK_CLOSE_X(name, code, text) MK_CLOSE_##name = code,
    MK_CLOSE_MAP(MK_CLOSE_X)
#undef MK_CLOSE_X
};
const char *mk_close_name(unsigned code); /* "NO_CREDIT"; "UNKNOWN" for others */
const char *mk_close_text(unsigned code);
/** The code's text, followed by the detail (may be NULL) if that adds anything. A
 * missing protocol or another version has the cause MK_CAUSE_UNSUPPORTED. */
struct mk_fault mk_close_explain(unsigned code, const char *detail);

#define MK_REASON_MAX 256u /* bytes of the text that travels beside a code */

/* --- the net ---------------------------------------------------------------- */

struct mk_net_options {
    const struct mk_key *key; /* borrowed; must outlive the net */
    struct mk_id network;     /* both sides must name the same (MK_UNIVERSE) */
    bool vouched;             /* simulated world: no TLS, the world vouches */
    uint32_t handshake_ms;    /* 0: MK_NET_HANDSHAKE_MS */
    uint16_t newest_protocol; /* tests: an older build; 0: this one's */
};
int mk_net_open(struct mk_env *e, struct mk_net **ret, const struct mk_net_options *o);
/** Closes every link with MK_CLOSE_SHUTDOWN; conversations get their closed(). */
void mk_net_close(struct mk_net *net);

/** A further network of the same peer, behind the listeners of a shared one: a peer that dials
 * those and names it comes to it, if it is admitted. Links of one network are seen on no other. */
struct mk_net_beside {
    struct mk_id network;
    /** May that peer come in? false with why. */
    bool (*admits)(void *arg, const struct mk_peer *peer, char why[MK_REASON_MAX]);
    void *arg;
};
/** shared must outlive it. 0; MK_EEXISTS: shared has one of that name, or bears it; MK_EIO. */
int mk_net_open_beside(struct mk_net *shared, struct mk_net **ret, const struct mk_net_beside *o);
const struct mk_peer *mk_net_self(const struct mk_net *net);
const struct mk_key *mk_net_key(const struct mk_net *net); /* that it was opened with */
/** See mosaik/keepalive.h. */
void mk_net_keepalive(struct mk_net *net, uint32_t ms);
/** May be called for several addresses. */
int mk_net_listen(struct mk_net *net, const char *address, struct mk_fault *reterr);
uint16_t mk_net_port(const struct mk_net *net); /* of the first listener, 0 without */

/** Link events, any number of watchers. */
struct mk_net_watch {
    void (*up)(struct mk_net_watch *w, struct mk_link *l);
    /** detail: the other side's or our text, lent. May be NULL. */
    void (*down)(struct mk_net_watch *w, const struct mk_peer *peer, unsigned close,
                 const char *detail);
    /** A peer and we are of another version or network, or it does not let us into the one that we
     * dialed, so no link came up; detail says both. Also when two processes use its key or ours.
     * May be NULL. */
    void (*refused)(struct mk_net_watch *w, const struct mk_peer *peer, unsigned close,
                    const char *detail);
    struct mk_list node;
};
void mk_net_watch(struct mk_net *net, struct mk_net_watch *w);
void mk_net_unwatch(struct mk_net_watch *w);
/** The protocols that this net names, and those that the other side of a link does. */
struct mk_protocols mk_net_protocols(const struct mk_net *net);
struct mk_protocols mk_link_protocols(const struct mk_link *l);

/* --- dialing ------------------------------------------------------------------ */

/** A standing wish for a link to a peer: dialed with back-off (50 ms doubling to
 * 5 s, jittered) until it is there, again when it breaks, until undialed.
 * Addresses are raced; more may be added while it runs. */
struct mk_dial {
    struct mk_peer peer;
    void *impl;
    /* For diagnosis: how the last attempt ended. */
    unsigned last_close;
    enum mk_cause last_cause; /* where that says more than the close */
    char last_detail[MK_REASON_MAX];
    struct mk_id proxy_failure; /* a hash of the reason that a proxy gave for it; or zero */
};
/** address "host:port", copied. The peer's certificate must show exactly `peer`. */
void mk_net_dial(struct mk_net *net, struct mk_dial *d, const struct mk_peer *peer,
                 const char *address);
void mk_dial_add_address(struct mk_dial *d, const char *address);
/** Replaces the addresses by these, each with its terminator. Attempts at those that stay go on. */
void mk_dial_set_addresses(struct mk_dial *d, struct mk_bytes all);
/** Whether relays are asked when no address answers soon (relay.h); at first they are not. */
void mk_dial_use_relays(struct mk_dial *d, bool on);
/** What the dial waits for: an address, or an attempt that is under way; false: neither. */
bool mk_dial_waits(const struct mk_dial *d, char ret[MK_REASON_MAX]);
/** That proxy_failure, also while the first attempt goes on without the proxy. */
struct mk_id mk_dial_proxy_failure(const struct mk_dial *d);
/** Somebody dials the peer, there is no link, and no attempt has ended yet: it may be up soon. */
bool mk_net_first_dial(struct mk_net *net, const struct mk_peer *peer);
/** Stops dialing; an existing link stays while conversations use it. */
void mk_net_undial(struct mk_dial *d);
/** Parses "<64 hex>@host:port". */
[[nodiscard]] int mk_net_parse_address(struct mk_peer *ret_peer, char ret_host_port[256],
                                       struct mk_str text, struct mk_fault *reterr);

/* --- links --------------------------------------------------------------------- */

struct mk_link *mk_net_link(struct mk_net *net, const struct mk_peer *peer); /* up, or NULL */
const struct mk_peer *mk_link_peer(const struct mk_link *l);
const char *mk_link_remote(const struct mk_link *l);

/** The smoothed round trip, and the time within which nearly every answer comes (RFC 6298). Both
 * include the queues on the way. They are guessed from the handshake until a ping is answered. */
struct mk_rtt {
    uint32_t srtt_ms, rto_ms;
};
struct mk_rtt mk_link_rtt(const struct mk_link *l);
uint32_t mk_link_rtt_us(const struct mk_link *l); /* smoothed; 0 until a ping is answered */
/** The least of the last 8 to 16 pings: the path without its queues. 0 until one is answered. */
uint32_t mk_link_least_rtt_ms(const struct mk_link *l);
/** The same, or the kernel's figure if that is less, since pings also wait for a busy process.
 * Behind a proxy, it may be the distance to the proxy. */
uint32_t mk_link_distance_ms(const struct mk_link *l);
/** How long to wait for what takes that many round trips on l (may be NULL); least_ms at least. */
uint64_t mk_link_patience_ns(const struct mk_link *l, uint32_t least_ms, unsigned trips);
/** When a large message last advanced on the link, in either direction; 0: never. Whatever waits
 * behind it is late and not lost, so a deadline on silence counts from here too. */
uint64_t mk_link_transfer_ns(const struct mk_link *l);
/** Pings the link often enough for mk_link_is_silent() to tell soon. A silent link
 * stays open: its peer may only be slow. A second process with its key is noticed (instances.c). */
void mk_link_monitor(struct mk_link *l);
bool mk_link_is_silent(const struct mk_link *l);
/** 32 bytes that the two ends of this link share and nobody else knows (RFC 8446 section
 * 7.5); zeros in the simulated world without TLS. MK_ECLOSED, MK_EIO. */
int mk_link_exported(struct mk_link *l, uint8_t ret[32]);
void mk_link_close(struct mk_link *l, unsigned close, const char *detail);
struct mk_link *mk_net_next_link(struct mk_net *net,
                                 const struct mk_link *after); /* iterate; NULL first and last */

/* --- conversations --------------------------------------------------------------- */

struct mk_conv_cbs {
    /** A message; lent for the call. Its bytes are taken from the credit that the
     * other side has; give them back with mk_conv_consumed() once dealt with. */
    void (*message)(struct mk_conv *c, struct mk_bytes m);
    /** Credit or queue room came back after mk_conv_send returned MK_EFULL. May be NULL. */
    void (*writable)(struct mk_conv *c);
    /** The conversation is over; c is gone after this call. May be NULL. */
    void (*closed)(struct mk_conv *c, unsigned close, const char *detail);
    /** Its monitored link has fallen silent within the last second, or is heard again. It may only
     * schedule work. May be NULL. */
    void (*liveness)(struct mk_conv *c);
};

struct mk_conv {
    const struct mk_conv_cbs *cbs;
    void *owner; /* of the side that holds it */
    struct mk_link *link;
};

/** Opens a conversation under proto; `first` (copied) is the first message, which
 * the other side's accept sees (it is given back as credit by the net itself).
 * Messages may be sent at once. 0; MK_ECLOSED: the link is down; MK_EINVALID: proto
 * is empty or too long; MK_ELIMIT: first is over MK_NET_MESSAGE_MAX; MK_EFULL: too
 * many conversations, or the link's queue is full. */
int mk_conv_open(struct mk_link *l, struct mk_conv **ret, const char *proto, struct mk_bytes first,
                 const struct mk_conv_cbs *cbs, void *owner);
/** The same, with the encoding of a value as the first message. */
int mk_conv_open_datum(struct mk_link *l, struct mk_conv **ret, const char *proto,
                       const struct mk_type *t, const void *first, const struct mk_conv_cbs *cbs,
                       void *owner);

/** A protocol served here. accept decides: 0 keeps c (cbs and owner must be set),
 * a close code > 0 refuses it (detail, optional, goes to the other side). `first` is
 * lent for the call. */
struct mk_service {
    const char *proto;
    unsigned (*accept)(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                       char detail[MK_REASON_MAX]);
    struct mk_list node;
};
int mk_net_serve(struct mk_net *net, struct mk_service *s); /* MK_EEXISTS */
void mk_net_unserve(struct mk_service *s);
/** Who serves a protocol on this net: lent until it is unserved; NULL: nobody. */
struct mk_service *mk_net_served(struct mk_net *net, const char *proto);

/** Queues one message (copied). 0; MK_EFULL: not queued, no credit or the link's
 * queue is full: wait for writable(); MK_ELIMIT over MK_NET_MESSAGE_MAX; MK_ECLOSED:
 * the link is down, closed() follows. */
int mk_conv_send(struct mk_conv *c, struct mk_bytes m);
/** As above from pieces, so that a large body need not be joined first. */
int mk_conv_sendv(struct mk_conv *c, const struct mk_bytes *parts, size_t n_parts);
/** As above, with the encoding of a value. */
int mk_conv_send_datum(struct mk_conv *c, const struct mk_type *t, const void *value);
/** Bytes that mk_conv_send would take now. */
size_t mk_conv_room(const struct mk_conv *c);
/** Gives n received bytes back as credit. */
void mk_conv_consumed(struct mk_conv *c, size_t n);
/** Ends it: queued messages still go out first; no callback follows here. */
void mk_conv_close(struct mk_conv *c, unsigned close, const char *detail);

/** Gives the cause of the close that follows, by mk_conv_close() or by a refusal in accept. */
void mk_conv_set_cause(struct mk_conv *c, struct mk_cause_tag cause);
/** For closed(): its detail, with the cause that the other side gave. */
struct mk_fault mk_conv_close_fault(const struct mk_conv *c, const char *detail);

/** Counters for status and metrics. */
#define MK_NET_CLOSES 32u
struct mk_net_stats {
    uint64_t bytes_in, bytes_out, messages_in, messages_out;
    uint64_t links, dials, handshakes_refused, links_refused;
    uint64_t handshakes;                    /* inbound, under way now */
    uint64_t unfinished_bytes;              /* of messages that have come in part */
    uint64_t refused_by[MK_NET_CLOSES];     /* inbound connections that never came up, by code */
    char last_refusal[MK_REASON_MAX + 128]; /* "host:port: CODE: text" of the last of them */
};
void mk_net_stats(const struct mk_net *net, struct mk_net_stats *ret);

#endif /* NET_NET_H */
