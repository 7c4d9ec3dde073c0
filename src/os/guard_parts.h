/* guard_parts.h - what the files behind internal/guard.h share. */
#ifndef OS_GUARD_PARTS_H
#define OS_GUARD_PARTS_H

#include <internal/guard.h>

#define GUARD_NS_PER_MS UINT64_C(1000000)
#define GUARD_TICK_MS 25u

/* guard.c */
/** Waits for up to ms, or until fd is readable; fd may be -1. Returns the nanoseconds that count
 * against a call, which are fewer than have passed if the process was suspended. */
uint64_t mk_guard_tick(int fd, unsigned ms);
/** In a child: makes the call, and passes a crash or an exit to `died`, which must not return. */
void mk_guard_call_unwatched(void (*call)(void *arg), void *arg,
                             void (*died)(struct mk_guard_outcome why));

/* guard_memory.c */
/** The resident memory of a process, without mapped files; 0 if it is unknown. */
uint64_t mk_guard_resident(pid_t process);
/** Could this process take that much more, and still have a reserve for its other work? */
bool mk_guard_memory_fits(uint64_t bytes);
/** Opens what mk_guard_resident() needs for this process, which may run out of descriptors. */
void mk_guard_memory_prepare(void);

/* guard_thread.c */
struct mk_guard_thread {
    uint64_t cpu_ns; /* that it has used so far */
    bool sleeps;     /* by its own choice; also true if the system does not tell */
};
/** Chooses the calling thread as the one that any thread can then sample. */
void mk_guard_thread_prepare(void);
struct mk_guard_thread mk_guard_thread_sample(void);
/** The exact CPU time of the calling thread. */
uint64_t mk_guard_thread_cpu_ns(void);

/* guard_context.c */
void mk_guard_context_prepare(void);
/** Was the thread in the main executable's code, or waiting in a system call? In both cases it is
 * not changing the C library's data. context is the third argument of a signal handler. */
bool mk_guard_context_is_safe(const void *context);

/* guard_restart.c */
void mk_guard_restart_prepare(const char *const *command);
/** Safe in a signal handler, and on any thread. It returns only after a failure. */
void mk_guard_restart(void);
/** Calls visit for each open descriptor above 2. Safe in a signal handler. */
void mk_guard_each_descriptor(void (*visit)(int fd, int arg), int arg);

#endif
