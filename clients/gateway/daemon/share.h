/* share.h - one door for each HOME, and any number of processes.
 *
 * The process that holds the lock of HOME/state has the door, and listens on HOME/door.sock. That
 * is a Python program which came first, or else `coalition agent run`, which the first `mcp` or
 * `agent do` starts in the background. All others are its clients. When it goes away they find or
 * start the next one, and repeat their open calls under the same `once`.
 *
 *     share.c     the listener, and who may join      link.c    a client finds or starts the door
 *     sessions.c  the door's side of one client       relay.c   `mcp --home`
 *     daemon.c    `agent run`, `status` and `stop`    invoke.c  `agent do` */
#ifndef DOOR_SHARE_H
#define DOOR_SHARE_H

#include "gateway/calls/connection.h"
#include "gateway/daemon/channel.h"
#include "gateway/daemon/lifecycle.h"
#include "gateway/protocols/rpc.h"

#include <sys/stat.h>

/** How long a door in the background waits for its next client. */
#define DOOR_LINGER_S 10u
/** How long a client waits for a door to start, greet or end. */
#define DOOR_PATIENCE_MS 20000u

/* A *setup* is struct door_options as JSON, with absolute paths: {folder, home, file?, expect?,
 * attest?, worker?, directory?, with, tickets, through, timeout_ms}. Its texts are in hex, since a
 * path need not be UTF-8. */

/** Given. */
json_t *door_setup_of(const struct door_options *o);
/** Lent from a. */
struct door_options door_setup_options(const json_t *setup, struct mk_arena *a);
/** A text of a setup, and back; NULL stays NULL. */
json_t *door_setup_pack(const char *text);
const char *door_setup_unpack(const json_t *hex, struct mk_arena *a);

/* --- the door's side -------------------------------------------------------------------------- */

enum door_owner {
    DOOR_OWNER_PROGRAM, /* it has other work, and nobody else ends it */
    DOOR_OWNER_USER,    /* `agent run`, until it is stopped */
    DOOR_OWNER_CLIENTS, /* it ends when it is idle, and gives way to a door of another setup */
};

struct door_share {
    struct door *door;
    enum door_owner owner;
    json_t *setup; /* with what clients have added */
    struct mk_fd_watch poll;
    struct mk_timer retry;
    int fd; /* -1: HOME holds no socket */
    struct stat socket;
    struct mk_list sessions;
    uint64_t used_ns;     /* when the last client left */
    const char *farewell; /* NULL: the door is not ending */
};

struct door_session {
    struct mk_list node;
    struct door_share *share;
    struct door_channel channel;
    int pid;
    const char *kind; /* NULL before its hello */
    uint32_t timeout_ms;
    struct door_connection connection; /* open after its hello */
    struct door_client client;
    bool input_ended;
    struct mk_list calls;
    struct coa_tool tool; /* stands for the client's command line; its arena is the session's */
    json_t *words, *printed;
    struct door_http *http;
};

void door_share_open(struct door *d, const struct door_options *o);
void door_share_close(struct door *d);
/** Stops the loop. "stopped" tells clients not to start the next door until they need it. */
void door_share_end(struct door_share *s, const char *farewell, const char *why);
/** Is the socket in HOME still this door's? */
bool door_share_is_home(const struct door_share *s);
/** Those who have greeted, and what is due: lists as `agent status` shows them; given. */
json_t *door_share_clients(const struct door_share *s);
json_t *door_share_duties(const struct door_share *s);
bool door_share_is_connected(const struct door_share *s, const json_t *client);
/** Adds a client's setup to the door's. *ret_note is a warning or NULL. MK_ECLOSED: the door gives
 * way, and has begun to end. Any other error refuses the client. */
int door_share_admit(struct door_share *s, const char **ret_note, const json_t *hello,
                     struct mk_fault *reterr);

/** Tells the greeted clients of MCP that a list has changed. */
void door_sessions_tell(struct door *d, const char *method);
/** fd is taken. */
void door_session_open(struct door_share *share, int fd, int pid);
void door_session_close(struct door_session *s);

/* --- a client's side -------------------------------------------------------------------------- */

/** Zeroed but for its callbacks, which may be NULL. */
struct door_link {
    void (*mcp)(struct door_link *l, json_t *message);
    void (*answer)(struct door_link *l, json_t *answer);     /* of a call; it is then no `reply` */
    void (*downloaded)(struct door_link *l, uint64_t bytes); /* for a call with `progress` */
    struct door_channel channel;
    json_t *reply; /* the door's last message that was no MCP */
    int pid;       /* of the door, also after that went away; 0 once it is closed here */
};

/** Connects without a greeting. MK_ENOTFOUND: no door runs; MK_EIO. */
int door_link_connect(struct door_link *l, struct mk_env *loop, const char *home,
                      struct mk_fault *reterr);
/** Sends {key: value}, which is taken, and runs the loop until l->reply is there. It stays NULL if
 * the time passes or the door goes away. */
void door_link_ask(struct door_link *l, const char *key, json_t *value, uint32_t timeout_ms);
/** Finds or starts the door, and greets it with a setup (borrowed) that has `kind` too. Returns an
 * exit status. */
int door_link_join(struct door_link *l, struct coa_tool *t, json_t *hello);
/** 0 unless the reply is a refusal, which is then reported. */
int door_link_refusal(const struct door_link *l, struct coa_tool *t);
bool door_link_is_up(const struct door_link *l);
/** Says that nothing more comes, and waits until the door has let go. False: it has not. */
bool door_link_leave(struct door_link *l);
void door_link_close(struct door_link *l);
/** Runs `agent run --background` of a program, or of this one for NULL. Returns its exit status,
 * which is 0 also if another door was faster; or -1 with errno. */
int door_link_spawn(const char *program, const json_t *setup);

#endif
