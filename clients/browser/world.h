/* world.h - an env whose loop is JavaScript's. It has timers, entropy, WebSockets and the user's
 * store of rosters. It has no directory, and cannot listen. */
#ifndef BROWSER_WORLD_H
#define BROWSER_WORLD_H

#include "env/env_ops.h"
#include "env/heap.h"

#include <internal/json.h>

struct browser_world {
    struct mk_env env;
    struct mk_heap timers;
    uint64_t now_ns;
    struct mk_list sockets;
    uint32_t last_socket;
    json_t *stored; /* hex by path */
};

static inline struct browser_world *browser_world_of(struct mk_env *e)
{
    return mk_container_of(e, struct browser_world, env);
}

/** w is all zero before. */
void browser_world_init(struct browser_world *w);
void browser_world_done(struct browser_world *w);
/** Reads the clock. Call it first whenever JavaScript has run. */
void browser_world_enter(struct browser_world *w);
/** Runs the tasks, and the timers that are due. */
void browser_world_run(struct browser_world *w);
/** The ms until the next turn is due; -1: none is. */
int32_t browser_world_leave(struct browser_world *w);

/* --- sockets.c; a socket's owner hears of these in the next turn ------------------------------ */

void browser_socket_opened(struct browser_world *w, uint32_t socket);
void browser_socket_received(struct browser_world *w, uint32_t socket, struct mk_bytes bytes);
void browser_socket_closed(struct browser_world *w, uint32_t socket);
/** For the env's table. */
int browser_socket_connect(struct mk_env *e, struct mk_connect *c, const char *address);
void browser_socket_cancel(struct mk_connect *c);

/* --- store.c ---------------------------------------------------------------------------------- */

extern const struct mk_files_ops browser_store_ops;

#endif
