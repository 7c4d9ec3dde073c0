/* connection.h - where a client on this machine works: in the folder where it started, or in the
 * one that its MCP roots name, if that repository is opted in (docs/how-to/worktrees.md).
 *
 * Callers over HTTP have no connection, so nothing that they send is taken for a path. */
#ifndef DOOR_CALLS_CONNECTION_H
#define DOOR_CALLS_CONNECTION_H

#include "gateway/directory/workers.h"

struct door_connection {
    struct door *door; /* NULL: it is closed */
    struct door_connection *next;
    uint64_t id; /* of an MCP server, which outlasts gateways; 0 for other clients */
    char worker[DOOR_WORKER_BYTES], first_worker[DOOR_WORKER_BYTES];
    bool named;                    /* the user chose the label */
    bool fixed;                    /* its label follows no roots */
    struct mk_buf start;           /* the folder where it started */
    struct mk_buf folder;          /* the one where it works; empty if that is unclear */
    json_t *roots, *earlier_roots; /* paths, which need not be UTF-8 */
    uint64_t roots_asked_ns;       /* 0: it owes no answer */
    bool has_called;
    json_t *worktrees; /* as keys, the other workers that its calls have named; or NULL */
    json_t *mail;      /* by ref, the worker that it first got each recent message as; or NULL */
};

/** name (may be NULL) and folder (copied; may be NULL) are those of door_worker_resolve(), whose
 * error this returns. The worker of an MCP server counts as connected until the close. */
int door_connection_open(struct door_connection *k, struct door *d, const char *name,
                         const char *folder, uint64_t id, struct mk_fault *reterr);
/** Safe on one that is zeroed or closed. */
void door_connection_close(struct door_connection *k);
/** A new id. */
uint64_t door_connection_id(struct mk_env *loop);
/** Is the MCP server that made this record connected? */
bool door_connection_is_open(const struct door *d, const json_t *record);

/** Calls wait a moment for door_connection_set_roots(). */
void door_connection_expect_roots(struct door_connection *k);
/** Takes `roots` of an answer to roots/list. If it is no list, the earlier ones stay. */
void door_connection_set_roots(struct door_connection *k, const json_t *roots);
/** Brings `worker` and `folder` up to date. Returns 0, or how long to wait for the client or git.
 */
uint64_t door_connection_settle(struct door_connection *k, uint64_t patience_ms);
/** Git has answered: settles all connections, and runs every step again. */
void door_connections_wake(struct door *d);
/** A worker that the client acts as for the first time skips the news that it has read. */
void door_connection_share_news(struct door_connection *k, const char *worker);

#endif
