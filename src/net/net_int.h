/* net_int.h - the inside of a net, for the files of this folder.
 *
 *   connection -> GREETING -> WAITING -> UP -> CLOSING -> LINGERING -> gone
 *                     |          |                ^
 *                     '----------'----------------'     (refused, failed)
 *
 *   GREETING   the channel's handshake runs, then our hello is out, theirs not in
 *   WAITING    both hellos are in; the peer with the lesser id says READY, or
 *              asks an older link whether it still lives
 *   UP         conversations
 *   CLOSING    decided; the end of the turn tells the other side and the users
 *   LINGERING  the reason is on its way; what still comes is thrown away
 *
 * Suspended in: GREETING and WAITING (net->greeting), UP (net->links), LINGERING
 * (net->ending), each until bytes, the end of the connection or the net's timer. */
#ifndef NET_NET_INT_H
#define NET_NET_INT_H

#include "base/assert.h"
#include "net/bulk.h"
#include "net/chan.h"
#include "net/frame.h"
#include "net/net.h"
#include <internal/origins.h>
#include "net/relay.h"
#include "net/siblings.h"

/* A conversation has this much more credit than MK_NET_WINDOW, so that credit can
 * be given back in steps of it without ever stopping a message of the greatest size. */
#define NET_CREDIT_STEP (64u * 1024)
#define NET_CREDIT_FIRST (MK_NET_WINDOW + NET_CREDIT_STEP)

/* What waits to be sent does not grow with the credit, and small messages always find room. */
#define NET_CONV_QUEUE_MAX (NET_CREDIT_FIRST + NET_CREDIT_STEP)
#define NET_QUEUE_RESERVE (1u << 20) /* beyond NET_QUEUE_MAX, a frame for each conversation */

#define NET_QUEUE_MAX (8u << 20)             /* bytes of messages queued on a link */
#define NET_CONTROL_MAX (256u * 1024)        /* bytes of control frames that a slow reader leaves */
#define NET_PARTIALS_MAX 4u                  /* unfinished messages on a link, each direction */
#define NET_STAGE_MAX (64u * 1024)           /* plaintext encrypted and written at once */
#define NET_PLAIN_MAX (64u * 1024)           /* plaintext parsed at once */
#define NET_LINGER_MS 1000u                  /* for the reason of a close to arrive */
#define NET_ENDING_MAX 64u                   /* lingering links */
#define NET_PROBE_MS 500u                    /* at least, for an older link to answer */
#define NET_EVICT_MS 1000u                   /* handshakes older than this give way to new ones */
#define NET_LOBBY_MAX 512u                   /* inbound connections that have not said anything */
#define NET_LOBBY_SOURCE_MAX 256u            /* of those, from one address */
#define NET_STRANGERS_MAX 512u               /* inbound links on which nothing was accepted yet */
#define NET_WAITING_MAX 256u                 /* inbound links that wait for a READY, or contend */
#define NET_PARTIAL_MAX (256u << 20)         /* bytes of unfinished messages in a net */
#define NET_PARTIAL_STRANGERS_MAX (8u << 20) /* of those, on strangers' links */
#define NET_PROBATION_MAX 8u                 /* handshakes at once of addresses over their limit */
#define NET_PROBATION_MS 100u                /* how long each has at least */
#define NET_PROBATION_BEGUN_MS 10u           /* ... which sent less than ... */
#define NET_HELLO_MIN 64u                    /* bytes of TLS's first message */
#define NET_FEW 8u                           /* handshakes of an address that floods nobody */
#define NET_SOURCES 64u                      /* source addresses remembered */
#define NET_SOURCE_MS 10000u
#define NET_DIAL_MIN_MS 50u
#define NET_DIAL_MAX_MS 5000u
#define NET_KEEPALIVE_MIN_MS 250u
#define NET_DIAL_ADDRESSES_MAX 16u
#define NET_PROTO_RELAY "relay"
#define NET_PROTO_RELAYED "relayed"
#define NET_RELAY_WINDOW (4u << 20)   /* heartbeats cannot pass what is under way in it */
#define NET_RELAY_ASK_MAX (72u << 10) /* bytes of a target and credentials */
#define NET_PEER_BUCKETS 256u

_Static_assert(MK_NET_MESSAGE_MAX <= MK_NET_WINDOW, "a whole message must fit in the credit");
_Static_assert(NET_PLAIN_MAX >= 2 * (MK_FRAME_HEADER + MK_FRAME_BODY_MAX), "a frame must fit");
_Static_assert(MK_CLOSE_KEY_IN_USE < MK_NET_CLOSES, "each close code has a counter");

struct net_source {
    char host[64];
    uint64_t since_ns;
    unsigned n, n_strangers;
};

struct net_listener {
    struct mk_listener listener;
    struct mk_net *net;
    struct mk_list node;
};

struct mk_net {
    struct mk_env *env;
    uint8_t *plain;         /* NET_PLAIN_MAX, while a link reads */
    struct mk_buf stage;    /* plaintext on its way out, within one flush */
    struct mk_buf assembly; /* empty; the next message in pieces of a bulk transfer reuses it */
    struct mk_buf wire;     /* the same encrypted */
    struct mk_net_stats stats;
    const struct mk_key *key;
    struct mk_id network;
    struct mk_origins origins;
    bool closing;
    bool hidden;        /* see mk_net_hide() */
    struct mk_tls *tls; /* NULL: vouched */
    uint8_t instance[MK_FRAME_INSTANCE];
    struct mk_list listeners, services, watchers, dialers;
    struct mk_list instances;    /* of monitored peers */
    struct mk_list besides;      /* networks behind our listeners */
    struct mk_list beside;       /* in those of the shared one */
    struct mk_net_beside inside; /* of a network beside: who comes in */
    struct mk_net *shared;       /* of a network beside; else NULL */
    struct mk_service relayed;
    void (*credentials)(void *arg, struct mk_buf *out); /* NULL: it uses no relays */
    void *credentials_arg;
    bool vouched;
    struct mk_list lobby;                    /* of connections without a byte, oldest first */
    struct mk_list greeting, links, ending;  /* of struct mk_link, oldest first */
    struct mk_list inner;                    /* of struct mk_link (inner.h) */
    struct mk_link *peers[NET_PEER_BUCKETS]; /* links that are UP */
    uint32_t handshake_ms;
    uint32_t keepalive_ms; /* MK_NET_IDLE_MS, unless the owner asked for less */
    uint32_t yield_max_ms; /* see mk_net_yield_up_to() */
    struct mk_protocols protocols;
    unsigned n_lobby;
    unsigned n_handshakes; /* inbound, not authenticated */
    unsigned n_probation;  /* of those, from addresses over their limit */
    unsigned n_waiting;    /* inbound, their hello is in, not up */
    unsigned n_inbound, n_strangers, n_ending;
    size_t partial, partial_strangers; /* bytes */
    struct net_source sources[NET_SOURCES];
    struct mk_timer timer;
    uint64_t timer_at;
};

enum link_state { LINK_GREETING, LINK_WAITING, LINK_UP, LINK_CLOSING, LINK_LINGERING };

struct net_route;

struct net_rtt {
    uint32_t floor_us[2];   /* the least ping of this window, and of the one before */
    unsigned floor_samples; /* in this window */
    uint32_t socket_us;     /* mk_sock_least_rtt_us() at the first pong */
    uint32_t smoothed_us, variation_us, last_us;
    uint32_t unloaded_us;   /* without the queues that this link causes; 0: not measured */
    uint64_t bytes_at_ping; /* that the link had carried */
    unsigned samples;       /* counted up to two; with none, it is a guess from the handshake */
};

struct net_window {
    uint32_t size, target;
    uint32_t most;               /* 0: it is fixed */
    uint64_t round_ns, consumed; /* since then */
};

struct mk_link {
    struct mk_net *net;
    struct mk_sock *sock;
    struct mk_chan *chan; /* NULL once lingering */
    enum link_state state;
    bool dialed;    /* by us */
    bool known;     /* the channel has shown who it is, and the hello came */
    bool probation; /* from an address over its limit, among few of them at once */
    bool was_up, won, tell, sock_ended, sock_full;
    bool greeted;            /* our hello is on its way */
    bool stranger;           /* inbound, nothing accepted or opened by us yet */
    bool listens;            /* the process at the other end does, as its hello says */
    struct net_route *route; /* whose attempt this is, until it is up or fails */
    struct mk_peer peer, expected;
    uint8_t instance[MK_FRAME_INSTANCE];
    struct mk_protocols protocols; /* the other side's */
    struct mk_list node;
    struct mk_link *peer_next;
    struct mk_task task;
    uint64_t since_ns, deadline_ns, heard_ns;
    size_t early; /* bytes before the hello */

    bool ping_out, pong_due, progress_due, monitored, told_silent;
    bool doubted; /* a ping is overdue, so a replacement may be dialed */
    bool probed;  /* a sibling came, and nothing was heard here since */
    uint64_t ping_ns, pong_token;
    uint64_t transfer_ns; /* when a message last advanced without being whole, either way */
    uint64_t progress_ns; /* when we last told the other side so */
    struct net_rtt rtt;
    uint64_t bytes;    /* carried, either way */
    size_t sock_limit; /* of the socket's queue */
    uint64_t full_ns;  /* when that was reached */
    size_t growth;     /* of its conversations' windows */

    struct mk_buf tail; /* the beginning of a frame */
    struct mk_buf ctl;  /* control frames to send */

    uintptr_t last_conv, last_owner; /* of the last message; only for prefetching */
    struct conv **slots;             /* by id */
    size_t n_slots, n_convs, n_convs_theirs, n_convs_ours;
    uint32_t next_ours, next_theirs; /* ids: odd ones belong to the dialing side */
    struct mk_list convs;            /* all, in no order that matters */
    struct mk_list active;           /* with something to send, served in turn */
    struct mk_list credits;          /* with credit to give back */
    struct mk_list waiting;          /* told MK_EFULL */
    struct mk_list ready;            /* of those, to be told writable */
    size_t queued;                   /* bytes of messages */
    bool queue_blocked;              /* somebody waits for it to shrink */
    unsigned partials_in, partials_out;

    unsigned close;
    char detail[MK_REASON_MAX];
    char remote[80];
    struct mk_path path;
    uint64_t relay_refused_until_ns;
    struct {
        struct mk_peer relay; /* that was asked last */
        struct mk_conv *ask;
        uint64_t due_ns, until_ns; /* of the next question; of its consent */
    } spare;
};

/* spare.c */
void mk_spare_tick(struct mk_link *l, uint64_t now);
void mk_spare_stop(struct mk_link *l);

/* conv.c */
struct conv {
    struct mk_conv pub;
    uint32_t id; /* 0 until the OPEN is sent */
    bool ours, accepted, opening, ended;
    bool in_partial, partial_strange; /* an unfinished message is kept here */
    bool out_partial;                 /* one of ours is under way in pieces */
    char proto[MK_NET_PROTO_MAX + 1];
    struct conv *slot_next;
    struct mk_list node, active, credit, wait;
    struct mk_buf out;       /* u32 length and bytes, again and again */
    size_t out_at, out_left; /* out_left: bytes of the message begun that are still to go */
    size_t out_queued;       /* this one's part of link->queued */
    bool out_begun;
    uint32_t send_credit, recv_credit, owed;
    struct net_window window;
    uint64_t piece_ns; /* when `partial` last grew */
    size_t held;       /* delivered, not given back */
    size_t want;       /* bytes that did not fit */
    struct mk_buf partial;
    unsigned close;
    char *detail;
    struct mk_cause_tag own_cause, their_cause; /* of either side's CLOSE */
};

void mk_conv_recv(struct mk_link *l, const struct mk_frame *f);
/** Appends frames of the conversation at the head of the turn to net->stage. */
void mk_conv_emit_next(struct mk_link *l);
void mk_conv_wake_waiting(struct mk_link *l);
void mk_conv_run_ready(struct mk_link *l);
void mk_conv_tell_liveness(struct mk_link *l);
/** Ends all with the link's close; their closed() runs. */
void mk_conv_end_all(struct mk_link *l);

/* credit.c */
/** n bytes are dealt with. */
void mk_credit_give_back(struct conv *c, size_t n);
/** Appends the credit that is owed to net->stage. */
void mk_credit_emit(struct mk_link *l);
/** c ends: its growth returns to the budgets. */
void mk_credit_release(struct conv *c);

/* link.c */
/** The link ends: the socket takes as much of what is queued as it can hold. */
void mk_link_lift_limit(struct mk_link *l);
struct mk_link *mk_link_new(struct mk_net *net, struct mk_sock *s, bool dialed);
/** The same on a given channel. It is in none of the net's lists yet. */
struct mk_link *mk_link_on(struct mk_net *net, struct mk_sock *s, struct mk_chan *chan,
                           bool dialed);
void mk_link_start(struct mk_link *l);
/** Bytes that came before it had the socket. */
void mk_link_feed_first(struct mk_link *l, struct mk_bytes first);
/** What a link does at the end of a turn: ends, or sends. */
void mk_link_advance(struct mk_link *l);
void mk_link_later(struct mk_link *l);
/** What it has to say by itself (a pong, control frames, credits) goes to net->stage. */
void mk_link_stage_control(struct mk_link *l);
/** Encrypts and sends what is staged. */
void mk_link_send_stage(struct mk_link *l);
/** Sends what is encrypted. */
void mk_link_send_wire(struct mk_link *l);
/** The moment at which the timer must look at it; acts when it has passed. */
uint64_t mk_link_tick(struct mk_link *l, uint64_t now);

/* liveness.c */
/** The hello is in: the time that the handshake took stands for the round trip until a pong. */
void mk_link_guess_rtt(struct mk_link *l);
void mk_link_ping(struct mk_link *l);
void mk_link_recv_pong(struct mk_link *l, const struct mk_frame *f);
/** Pings, doubts or ends a link that is up; returns when to look again. */
uint64_t mk_link_check_alive(struct mk_link *l, uint64_t now);
void mk_link_heard(struct mk_link *l); /* bytes have arrived */
/** It may have to be pinged more often from now on. */
void mk_link_check_soon(struct mk_link *l);
/** Bytes came that left a message unfinished. */
void mk_link_note_transfer(struct mk_link *l);

/* link_greet.c */
/** The channel is through: compare, and say hello, or wait for the other side's. */
/** A step of the channel's handshake, with a listener's hello where it can go early. */
int mk_link_step(struct mk_link *l);
void mk_link_greet(struct mk_link *l);
void mk_link_recv_hello(struct mk_link *l, const struct mk_frame *f);
void mk_link_recv_ready(struct mk_link *l);
/** It may take the place of an older link to the same peer, which did not show that it lives. */
void mk_link_win(struct mk_link *l);
/** From waiting to up; or judged once more, when another one took the place meanwhile. */
void mk_link_up(struct mk_link *l);
/** An outbound link that nobody needs is closed. */
void mk_link_check_use(struct mk_link *l);

/* link_end.c */
/** The one way to an end. tell: the other side gets the reason. Idempotent. */
void mk_link_fail(struct mk_link *l, unsigned close, bool tell, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/** Ends one that has failed: tells, frees it now or after it has lingered. */
void mk_link_finish(struct mk_link *l);
/** First reports the unreported ends of older links to the same peer, so that watchers see down
 * and up in the order in which they happened. */
void mk_link_tell_older(struct mk_link *l);
void mk_link_free(struct mk_link *l);

/* table.c */
/** The body may end the link, but no other. */
#define mk_net_each_link_to(l, net, peer)                                          \
    for (struct mk_link * (l) = mk_net_next_link_to(net, peer, NULL); (l) != NULL; \
         (l) = mk_net_next_link_to(net, peer, l))
/** See mk_net_link() in siblings.h. */
struct mk_link *mk_net_table_find(struct mk_net *net, const struct mk_peer *peer);
/** A link that is up, beside which l cannot stay; NULL: none. */
struct mk_link *mk_net_table_rival(const struct mk_link *l);
/** Its process lacks what it was asked for, so its siblings are asked first from now on. */
void mk_net_table_demote(struct mk_link *l);
void mk_net_table_add(struct mk_link *l);
void mk_net_table_remove(struct mk_link *l);
/** The lesser id judges: up, a contender, or a duplicate. */
void mk_net_table_judge(struct mk_link *l);
/** The link is gone or lives: what becomes of its contenders? */
void mk_net_table_settle(const struct mk_link *old, bool lives);

/* siblings.c */
/** l is about to come up: checks that the other processes with its key still run. */
void mk_siblings_probe(const struct mk_link *l);
/** Ends l if it has failed that check. */
bool mk_siblings_end_if_dead(struct mk_link *l);
/** Fails l if its key has too many links. */
bool mk_siblings_admit(struct mk_link *l);
/** Ends all links of l's key but l. */
void mk_siblings_end(const struct mk_link *l);
struct net_usage {
    size_t convs_theirs, growth;
};
/** Of l and its siblings together. */
struct net_usage mk_siblings_usage(const struct mk_link *l);

/* net.c */
void mk_net_wake_at(struct mk_net *net, uint64_t at_ns);
/** It, or the one beside it that has that name; NULL: neither. */
struct mk_net *mk_net_named(struct mk_net *net, const struct mk_id *network);
void mk_net_notify_up(struct mk_link *l);
void mk_net_notify_down(struct mk_link *l);
void mk_net_notify_refused(struct mk_link *l);
struct mk_service *mk_net_service(struct mk_net *net, struct mk_str proto);
void mk_net_count_refusal(struct mk_net *net, unsigned close, const char *remote,
                          const char *detail);

/** Bytes came on an inbound connection: a link of it, or its end. s is taken, first is lent. */
void mk_net_admit(struct mk_net *net, struct mk_sock *s, struct mk_bytes first);

/* lobby.c */
/** s, which is taken, waits for its first bytes. */
void mk_net_lobby_enter(struct mk_net *net, struct mk_sock *s);
uint64_t mk_net_lobby_tick(struct mk_net *net, uint64_t now);
void mk_net_lobby_end(struct mk_net *net);

/* source.c */
/** "host:port" without the port. */
void mk_net_source_host(const char *remote, char host[64]);
/** Whether it is a loopback address. */
bool mk_net_source_is_local(const char *remote);
/** The same host, whatever the ports. */
bool mk_net_source_is_same(const char *a, const char *b);
/** Whether one more connection from remote is tolerable; counts it. */
bool mk_net_source_admit(struct mk_net *net, const char *remote);
/** It has shown who it is: not counted any longer. */
void mk_net_source_known(struct mk_net *net, const char *remote);
/** A peer that we do not dial has come in from there: whether that is tolerable; counts it. */
bool mk_net_source_stranger(struct mk_net *net, const char *remote);

/* tunnel.c */
/** A socket over c, which is taken, to the peer other. */
struct mk_sock *mk_tunnel_new(struct mk_conv *c, const struct mk_peer *other);
/** Relayed if s is a tunnel, else direct. */
struct mk_path mk_tunnel_path(const struct mk_sock *s);
/** Sends in messages of one frame; returns how much fitted. writable() follows if not all did. */
size_t mk_tunnel_send(struct mk_conv *c, const uint8_t *p, size_t n);
/** May a second link run over it? */
bool mk_link_can_carry(const struct mk_link *l);
/** ... and is its peer one of our own choice? */
bool mk_link_is_our_relay(const struct mk_link *l);

/* dial.c */
/** The peer has shown its key on a link that we dialed. false: another route was first. */
bool mk_dial_authenticated(struct mk_link *l);
void mk_dial_link_up(struct mk_net *net, struct mk_link *l);
void mk_dial_link_down(struct mk_net *net, struct mk_link *l);
/** Begins or ends the dialing of a replacement for a link that is up. */
void mk_dial_doubt(struct mk_link *l, bool doubted);
bool mk_dial_wanted(struct mk_net *net, const struct mk_peer *peer);
uint64_t mk_dial_tick(struct mk_net *net, uint64_t now);
void mk_dial_stop_all(struct mk_net *net);

/* instances.c */
/** Has a link to l's peer ever been monitored? */
bool mk_instances_is_member(const struct mk_link *l);
void mk_instances_note(const struct mk_link *l);
/** Fails a link whose hello is in, if it comes from a known second process. */
void mk_instances_refuse_copy(struct mk_link *l);
void mk_instances_free(struct mk_net *net);

#endif /* NET_NET_INT_H */
