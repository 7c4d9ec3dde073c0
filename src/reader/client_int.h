/* client_int.h - what client.c (execute, query) and lookup.c (single keys) share. */
#ifndef READER_CLIENT_INT_H
#define READER_CLIENT_INT_H

#include "reader/choose.h"
#include <mosaik/world.h>

/** One conversation under "surface" for single keys of one map. */
struct mk_lookups {
    struct mk_list node; /* of the client */
    struct mk_client *client;
    struct mk_id surface;
    struct mk_chooser chooser;
    struct mk_peers through;
    struct mk_conv *conv;
    struct mk_peer peer;
    bool blocked;
    struct mk_list gets;
    unsigned n_gets;
    uint64_t ids;
    uint64_t heard_ns;
    struct mk_task task;
    struct mk_timer timer;
};

struct mk_client {
    struct mk_env *env;
    struct mk_net *net;
    struct mk_component component;
    struct mk_arena arena;
    struct mk_reader_memory *memory;
    struct mk_chooser chooser;
    struct mk_net_watch watch;
    struct mk_task task;
    struct mk_timer timer;
    struct mk_conv *conv;
    struct mk_peer peer; /* the member in use */
    bool blocked;
    uint64_t heard_ns;
    uint64_t answered_ns; /* a call, or when they began to wait */
    unsigned stuck;       /* members in a row that were left because they answered none */
    uint64_t moved_ns;    /* when it last went to the leader on a member's advice */
    bool moving;          /* to `leader`, once the large calls that the member has are answered */
    struct mk_peer leader;
    struct mk_list calls;    /* oldest first */
    struct mk_list sessions; /* idle ones */
    unsigned n_calls, n_sessions;
    uint64_t ids;
    struct mk_list lookups;
    unsigned n_lookups;
    unsigned depth; /* events being handled */
    bool closed;    /* in one of them */
};

struct mk_client_session {
    struct mk_list node;
    uint64_t id, number, used_ns;
};

struct mk_client_session *mk_client_session_new(struct mk_client *c);
/** An idle one, or a new one. */
struct mk_client_session *mk_client_session_take(struct mk_client *c);
/** s may be NULL. It is used again only if the outcome of its last command is known. */
void mk_client_session_give(struct mk_client *c, struct mk_client_session *s, bool known);

void mk_client_enter(struct mk_client *c);
void mk_client_leave(struct mk_client *c);
/** Ends all gets with MK_ECANCELED and frees the conversations. */
void mk_lookups_close(struct mk_client *c);
void mk_lookups_link_up(struct mk_client *c);

#endif
