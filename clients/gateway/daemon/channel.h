/* channel.h - the socket in a HOME, by which processes share its door. A message is one line of
 * JSON; sessions.c has their list. */
#ifndef DOOR_CHANNEL_H
#define DOOR_CHANNEL_H

#include "gateway/data/text.h"

#include <mosaik/embed.h>

#define DOOR_SOCKET "door.sock"
/** Of the messages. It grows when a client and a door can no longer work together. */
#define DOOR_PROTOCOL 1u

/** Can this folder hold a socket? Some file systems and sandboxes refuse. */
bool door_socket_possible(const char *home);
/** Replaces whatever has the socket's name, so the caller must hold the HOME's lock. Returns a
 * descriptor, or -1 with errno. */
int door_socket_listen(const char *home);
/** A descriptor, or -1 with errno. */
int door_socket_connect(const char *home);
/** The process at the other end. False: it is neither this user's nor root's. */
bool door_socket_peer(int fd, int *ret_pid);

/** Zeroed but for its callbacks, and in place until it is closed. */
struct door_channel {
    /** Lent; NULL: a line that is no JSON. It must not close the channel. */
    void (*message)(struct door_channel *c, json_t *message);
    /** Nothing more comes or leaves. It must close the channel. */
    void (*end)(struct door_channel *c);
    bool paced;          /* nothing is read while the other end is behind with its reading */
    struct mk_env *loop; /* NULL: closed. Private from here on. */
    struct mk_fd_watch poll;
    int fd;
    struct mk_buf in, out;
    bool finishing;
};

/** fd is taken. */
void door_channel_open(struct door_channel *c, struct mk_env *loop, int fd);
/** Sends {key: value}; value is taken. Nothing happens on a closed channel. */
void door_channel_send(struct door_channel *c, const char *key, json_t *value);
/** No more messages are delivered, and end() follows once all has been sent. */
void door_channel_finish(struct door_channel *c);
/** Safe on a closed one. */
void door_channel_close(struct door_channel *c);

#endif
