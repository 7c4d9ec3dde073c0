/* guard.h - ends a call that takes too long, uses too much memory, or crashes.
 *
 * A watchdog thread samples the call, so a call that behaves costs no system call. It counts its
 * own ticks, so the time for which the process is suspended does not count. A call that is over a
 * limit is ended by the first of these that works:
 *
 *   1. It returns, because it asks mk_guard_expired(), or its interpreter handles MK_GUARD_SIGNAL.
 *   2. The signal's handler jumps out of it, if that is allowed and it is not inside a library.
 *   3. The process restarts: it executes its command line again. So does a call that crashes.
 *
 * There is one guard in a process. It guards the calls of the thread that started it. */
#ifndef INTERNAL_GUARD_H
#define INTERNAL_GUARD_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#include <signal.h>
#include <sys/types.h>

#define MK_GUARD_SIGNAL SIGURG /* ignored by default, so a stray one does no harm */

enum mk_guard_cause {
    MK_GUARD_FINISHED,
    MK_GUARD_TIME,
    MK_GUARD_MEMORY,
    MK_GUARD_STACK,
    MK_GUARD_SIGNALED,
    MK_GUARD_EXITED,
    MK_GUARD_LEAKED, /* only for a restart: ended calls have left too much memory behind */
};

struct mk_guard_outcome {
    enum mk_guard_cause cause;
    int signo;      /* of MK_GUARD_SIGNALED */
    bool expensive; /* it used over a hundredth of a limit, not counting the factor */
    bool jumped;    /* it did not return, so what it had allocated is lost */
    bool is_short;  /* of MK_GUARD_MEMORY: the process had too little left */
};

struct mk_guard_limits {
    uint64_t ms, bytes; /* bytes: by which the process's resident memory may grow */
    uint32_t factor;    /* multiplies both; 0: the call is never ended for time or memory */
    bool may_jump;      /* the call is C code of the main executable */
    /* The call is not ended for time before it has computed or slept for a fifth of its limit. The
     * rest may be spent waiting for the CPU or the disk. Only Linux tells these apart. */
    bool forgives_load;
    /* Over a limit, the call returns after one step of bounded time and memory, and frees what it
     * took. The process then restarts only if that takes a minute. */
    bool returns;
    /* Whatever its factor, the call ends before the process runs out of memory. */
    bool keeps_reserve;
};

/** Starts the watchdog, and handles the signals of a crash. Those that no guarded call has caused
 * act as before. command is what a restart executes, and is copied. `restarting` is called just
 * before that, in a signal handler or on another thread. MK_EIO. */
int mk_guard_start(const char *const *command, void (*restarting)(struct mk_guard_outcome why),
                   struct mk_fault *reterr);
/** For a command that cannot restart: memory that ended calls leave behind no longer ends the
 * process. Each call keeps its own limit. */
void mk_guard_ignore_leaks(void);
/** In a process that the guarded thread has forked: starts its own watchdog. MK_EIO. */
int mk_guard_continue_in_child(void (*restarting)(struct mk_guard_outcome why),
                               struct mk_fault *reterr);
/** `overdue` is called on the watchdog's thread, once for each call that goes on only because of
 * its factor. NULL: nothing is called. */
void mk_guard_on_overdue(void (*overdue)(void));
/** `expired` is called on the watchdog's thread about every millisecond while a call is over a
 * limit, to make it return. For a call that `returns`, it is also called at each sample. */
void mk_guard_on_expiry(void (*expired)(void));
/** Handles the signals of a crash now, instead of in mk_guard_start(). Call it before a library
 * that must see these signals first, and that passes the others on, installs its handlers. */
void mk_guard_handle_crashes(void);
/** In a child of fork(): closes each descriptor above 2 except `kept`. */
void mk_guard_close_descriptors(int kept);
/** Call it once SIGTERM and SIGINT have handlers. After either, the process exits where it would
 * have restarted. */
void mk_guard_respect_stop_signals(void);
/** Has the guard been started by this thread, and is no call running? */
bool mk_guard_is_ready(void);

/** Makes the call, and says how it ended. It does not return if the process restarts. */
struct mk_guard_outcome mk_guard_call(const struct mk_guard_limits *limits, void (*call)(void *arg),
                                      void *arg);

/* These do nothing outside a call, and any thread may use them. */
/** Is this thread inside a call? */
bool mk_guard_is_in_call(void);
/** The limit that the call has exceeded, or MK_GUARD_FINISHED. */
enum mk_guard_cause mk_guard_expired(void);
/** Raises the call's limits. */
void mk_guard_extend(uint64_t ns, uint64_t bytes);
/** Can the call take that much more memory and keep the reserve? It costs system calls. */
bool mk_guard_has_room(uint64_t bytes);
/** The same, but otherwise the call is over its memory limit. Samples come too late for a call
 * that allocates quickly. */
bool mk_guard_require(uint64_t bytes);
/** Sets keeps_reserve for the rest of the call. */
void mk_guard_keep_reserve(void);
/** No jump happens between these two, which nest. mk_guard_release() makes one that is due. */
void mk_guard_hold(void);
void mk_guard_release(void);

/** For a call that `returns`: calls `wait`, during which the thread may make other calls. Neither
 * that time nor the memory that the process gains in it counts against this call. */
void mk_guard_pause(void (*wait)(void));

struct mk_guard_child {
    pid_t (*fork)(void); /* NULL: the C library's */
    void (*call)(void *arg, struct mk_buf *result);
    void *arg;
};
/** Makes the call in a child process without descriptors, which is killed at a limit. If it
 * finishes, its result is appended to ret_result. MK_EIO: the child could not be started. */
int mk_guard_call_in_child(struct mk_guard_outcome *ret, struct mk_buf *ret_result,
                           const struct mk_guard_limits *limits, const struct mk_guard_child *child,
                           struct mk_fault *reterr);

/** The host's memory in bytes, or the limit of this process's cgroup if that is lower. */
uint64_t mk_guard_host_memory(void);

#endif
