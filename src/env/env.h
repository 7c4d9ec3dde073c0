/* env.h - the one seam to the world: clock, timers, byte streams, disk,
 * entropy, slow work. src/uv makes it real (libuv), test/sim makes it virtual
 * and deterministic. Nothing above includes <uv.h>, calls time(), opens a file
 * or a socket.
 *
 * Everything runs on one thread, the loop's. Callbacks come from the loop, each
 * exactly once, never from inside the call that caused them. Requests live in
 * the caller's memory until their callback. An env object and everything opened
 * on it belong together; mk_env_free() (uv or sim) is called when all is closed.
 *
 * In the simulated world each node has its own struct mk_env (own clock skew,
 * disk, address); a crash destroys that env and everything opened on it without
 * a single callback. So nothing above may keep state outside what hangs on its env. */
#ifndef ENV_ENV_H
#define ENV_ENV_H

#include <mosaik/error.h>
#include <mosaik/id.h>
#include <mosaik/input.h> /* mk_input_open() and its like belong to the seam too */
#include <mosaik/world.h> /* time, timers, tasks, entropy, slow work */
#include <mosaik/cause.h>

/** A simulated node crashed: nothing calls back any more, requests in flight included, so
 * code that would wait for a callback before freeing memory must free it now. Never in the real
 * world. */
bool mk_env_is_dead(const struct mk_env *e);

/* --- time, besides mk_now() -------------------------------------------------- */

uint64_t mk_clock(struct mk_env *e); /* the clock of mk_now(), read now: for promises */

/* --- the machine's own quotes (Linux, configfs-tsm) --------------------------- */

/** Has the TDX module quote 64 bytes: makes dir/entry, writes inblob, reads outblob, and
 * says so when somebody else wrote in between. Blocks, for seconds where a quoting service
 * is asked; touches nothing but its arguments: to be called from a mk_work's run.
 *
 *  dir  as the user wrote it, not below the env's directory. out is appended to.
 *
 * 0; MK_ENOTFOUND: no such interface; MK_ENOTSUP: its provider is not "tdx_guest"; MK_EIO;
 * MK_ECONFLICT; MK_ELIMIT: a quote over max bytes; the reason in reterr. */
int mk_tsm_quote(struct mk_env *e, const char *dir, const char *entry, const uint8_t data[64],
                 size_t max, struct mk_buf *out, struct mk_fault *reterr);

/* --- room -------------------------------------------------------------------- */

/** Bytes of the process's memory, and of the disk that has the env's directory. What is not known
 * counts as unused and unlimited. */
struct mk_headroom {
    uint64_t memory_used, memory_free, disk_size, disk_free;
    uint64_t memory_fragmented; /* of memory_used, gaps in the heap */
    uint64_t memory_in_gaps;    /* of memory_free, what one block of many MiB cannot count on */
};
/** The figures may be a moment old. */
struct mk_headroom mk_env_headroom(struct mk_env *e);
/** Much memory was just freed, and the system may have it back. */
void mk_env_return_memory(struct mk_env *e);

/* --- disk ------------------------------------------------------------------- */
/* Paths are relative to the env's directory (a real directory, or a simulated
 * disk that survives the crash of its node), '/'-separated, no "..". Calls that
 * take no request are synchronous and meant for opening, recovery and renaming;
 * what the data path waits for is mk_write_sync(). Files are created 0600,
 * directories 0700. Errors: MK_EIO, MK_ENOSPACE, MK_ENOTFOUND, MK_EEXISTS.
 *
 * Durability: a write is durable once an mk_write_sync() or mk_file_sync() that
 * started after it completed with 0; a created, renamed or removed entry once
 * mk_dir_sync() of its directory did. Until then a crash keeps, loses or tears it. */

struct mk_file;

enum mk_open_mode {
    MK_OPEN_READ,   /* must exist */
    MK_OPEN_WRITE,  /* read and write, must exist */
    MK_OPEN_CREATE, /* read and write, must not exist */
};
int mk_file_open(struct mk_env *e, struct mk_file **ret, const char *path, enum mk_open_mode mode);
void mk_file_close(struct mk_file *f); /* no request may be in flight */
int mk_file_size(struct mk_file *f, uint64_t *ret);
/** Reads exactly n bytes, or as many as there are before the end: *ret_n. */
[[nodiscard]] int mk_file_read(struct mk_file *f, void *out, size_t n, uint64_t off, size_t *ret_n);
[[nodiscard]] int mk_file_write(struct mk_file *f, const void *p, size_t n, uint64_t off);
int mk_file_truncate(struct mk_file *f, uint64_t size);
[[nodiscard]] int mk_file_sync(struct mk_file *f); /* fdatasync, blocks: opening only */
/** What is read and written in large pieces from now on is not soon needed again: it need not go
 * through the system's cache. At most one read at a time. */
void mk_file_bulk(struct mk_file *f);
int mk_rename(struct mk_env *e, const char *from, const char *to); /* replaces */
int mk_unlink(struct mk_env *e, const char *path);
int mk_mkdir(struct mk_env *e, const char *path); /* 0 when it is there already; lasts
                                                   * once its parent is synced */
[[nodiscard]] int mk_dir_sync(struct mk_env *e, const char *path); /* "" is the env's directory */
/** Calls cb for each entry, sorted by name. */
int mk_dir_list(struct mk_env *e, const char *path, void (*cb)(void *arg, const char *name),
                void *arg);
/** Takes the exclusive lock of the env's directory; MK_EINUSE when another process has it, or
 * another env of this one. An env that has it gets it again: see mk_env_node_begin(). */
int mk_dir_lock(struct mk_env *e);
/** A node begins to keep its files in the env's directory; false: one does already, and two logs
 * there would write over each other. Until mk_env_node_end(). */
bool mk_env_node_begin(struct mk_env *e);
void mk_env_node_end(struct mk_env *e);
bool mk_env_has_node(const struct mk_env *e);

/** Reads a whole file of at most max bytes into out; MK_ELIMIT above. */
[[nodiscard]] int mk_file_load(struct mk_env *e, const char *path, size_t max, struct mk_buf *out);
/** Replaces path durably: temporary file, write, sync, rename, directory sync (blocks). */
[[nodiscard]] int mk_file_store(struct mk_env *e, const char *path, struct mk_bytes content);

/** Write, then make durable (pwrite + fdatasync), off the loop.
 *
 *  p   borrowed until cb.
 *
 * At most one request a file may be in flight. cb's status is 0, MK_EIO, MK_ENOSPACE or MK_ELIMIT
 * (a limit on the file's size, which free space does not lift). After an error the durable content
 * is unknown: the owner stops using the file, or after MK_ENOSPACE repeats the whole request. */
struct mk_write_sync {
    void (*cb)(struct mk_write_sync *w, int status);
    struct mk_file *file;
    const void *p;
    size_t n;
    uint64_t off;
    const char *dir; /* not NULL: this directory is synced instead */
    void *impl;
};
void mk_write_sync(struct mk_file *f, struct mk_write_sync *w, const void *p, size_t n,
                   uint64_t off);
/** mk_dir_sync() off the loop, as the one request in flight of f, a file in or below that
 * directory. dir is borrowed until cb, whose status is that of mk_dir_sync(). */
void mk_dir_sync_start(struct mk_file *f, struct mk_write_sync *w, const char *dir);

/* --- byte streams ------------------------------------------------------------ */

struct mk_stream_cbs;

/** A TCP connection (or a simulated one). */
struct mk_sock {
    const struct mk_sock_cbs *cbs; /* set by the owner before any event can come */
    void *owner;
    struct mk_env *env;
    void *impl;
    const struct mk_sock_ops *ops; /* NULL: a socket of the world */
};

/** For a stream that runs over something else than the world's sockets: the calls below. */
struct mk_sock_ops {
    int (*write)(struct mk_sock *s, const void *p, size_t n);
    size_t (*queued)(const struct mk_sock *s);
    void (*pause)(struct mk_sock *s, bool paused);
    void (*close)(struct mk_sock *s);
    const char *(*remote)(const struct mk_sock *s);
    int (*vouched)(const struct mk_sock *s, struct mk_peer *ret);
};

struct mk_sock_cbs {
    /** Bytes arrived; lent for the call. */
    void (*read)(struct mk_sock *s, const uint8_t *p, size_t n);
    /** The write queue fell to half of MK_SOCK_QUEUE_MAX or below after mk_sock_write
     * returned MK_EFULL. */
    void (*writable)(struct mk_sock *s);
    /** The connection ended: 0 for a clean end by the other side, or MK_EIO. No
     * event follows. The owner then calls mk_sock_close(). */
    void (*end)(struct mk_sock *s, int status);
};

#define MK_SOCK_QUEUE_MAX (4u << 20) /* bytes queued above which writes answer MK_EFULL */

/** Queues bytes (copied); sent at the end of this turn, in one system call where
 * possible. 0; MK_EFULL: queued all the same, but stop until writable();
 * MK_ECLOSED: ended. */
int mk_sock_write(struct mk_sock *s, const void *p, size_t n);
size_t mk_sock_queued(const struct mk_sock *s);
/** Stops and resumes read(). A paused socket makes the sender's queue grow. */
void mk_sock_pause(struct mk_sock *s, bool paused);
/** Flushes what is queued where that is possible without waiting, then frees s. No
 * callback follows. */
void mk_sock_close(struct mk_sock *s);
/** The other side's address, "host:port", for logs and limits a source. */
const char *mk_sock_remote(const struct mk_sock *s); /* lent */
/** Simulated world only: the peer that the world vouches for at the other end.
 * MK_ENOTSUP in the real one. */
int mk_sock_vouched(const struct mk_sock *s, struct mk_peer *ret);
/** Simulated world only: says who this env is, for mk_sock_vouched() elsewhere. */
void mk_env_vouch(struct mk_env *e, const struct mk_peer *self);

struct mk_listener {
    /** A connection arrived: s is given; set its cbs and owner inside this call, or
     * close it there. */
    void (*accept)(struct mk_listener *l, struct mk_sock *s);
    void *owner;
    struct mk_env *env;
    void *impl;
};
/** address "host:port" (IPv4, or IPv6 in brackets); port 0 picks one.
 * MK_EINVALID, MK_EEXISTS (in use), MK_EIO, with the reason in reterr. */
int mk_listen(struct mk_env *e, struct mk_listener *l, const char *address,
              struct mk_fault *reterr);
uint16_t mk_listener_port(const struct mk_listener *l);
void mk_listener_close(struct mk_listener *l);

struct mk_connect {
    /** s is given when status is 0, else NULL (MK_EUNREACHABLE). Set cbs and owner
     * inside this call. */
    void (*cb)(struct mk_connect *c, struct mk_sock *s, int status);
    /** Simulated world only: who connects, in place of mk_env_vouch()'s peer. May be NULL. */
    const struct mk_peer *self;
    struct mk_env *env;
    void *impl;
    bool proxied;        /* it goes through a proxy (proxy.h), ... */
    char why[192];       /* ... which is why it failed; else "" */
    enum mk_cause cause; /* of a WebSocket's failure, if it has one; the caller clears it */
};
/** 0 and later cb; MK_EINVALID for an address that is none. The real env gives up
 * after 20 s for a name, and 5 s after it has tried the last address. */
int mk_connect(struct mk_env *e, struct mk_connect *c, const char *address);
/** cb is not called any more; c may be reused. Safe when idle. */
void mk_connect_cancel(struct mk_connect *c);

/** Appends this machine's numeric hosts, each with a NUL, those of the default route first.
 * Loopback is left out. With ipv6 those of IPv6 are included, in brackets. */
void mk_local_hosts(struct mk_env *e, struct mk_buf *out, bool ipv6);

/* --- datagrams to everybody on the local network ------------------------------------------ */

#define MK_CAST_MAX 9000u /* bytes of one */

/** An interface, and perhaps one host on it. */
struct mk_cast_route {
    unsigned interface;
    uint8_t local[4]; /* this machine's address there; all zero: unknown */
    char host[16];    /* numeric; "": the whole group */
    uint16_t port;    /* of that host; 0: the group's */
};

/** Multicast over IPv4, time to live 255, heard by oneself too. May lose, double and reorder. */
struct mk_cast {
    /** A datagram came; lent for the call, as is from. */
    void (*got)(struct mk_cast *c, struct mk_bytes datagram, const struct mk_cast_route *from);
    /** An interface came up, or has another address; may be NULL. */
    void (*changed)(struct mk_cast *c);
    const struct mk_cast_route *routes; /* to the group, one per interface; kept by the world */
    size_t n_routes;
    void *owner;
    struct mk_env *env; /* private, as the next */
    void *impl;
};
/** group "a.b.c.d:port", shared with others on this machine. interface: its name, or "*" for all
 * that can multicast, now or later. MK_EINVALID; MK_ENOTFOUND: no such interface; MK_EEXISTS,
 * MK_EIO; the reason in reterr. */
int mk_cast_open(struct mk_env *e, struct mk_cast *c, const char *group, const char *interface,
                 struct mk_fault *reterr);
/** What cannot be sent now is lost. At most MK_CAST_MAX bytes (asserted). */
void mk_cast_send(struct mk_cast *c, const struct mk_cast_route *route, struct mk_bytes datagram);
/** Fine when it is not open. */
void mk_cast_close(struct mk_cast *c);

#endif /* ENV_ENV_H */
