/* os.h - what differs between Linux (glibc 2.17 and later, musl) and macOS. Not installed.
 *
 * Unless it says otherwise, a function fails like a system call, with -1 or NULL and errno, and any
 * thread may call it. Every new descriptor is close-on-exec. */
#ifndef INTERNAL_OS_H
#define INTERNAL_OS_H

#include <mosaik/bytes.h>

#include <limits.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <sys/un.h>
#include <time.h>

/* --- the system ------------------------------------------------------------------------------- */

/** May Linux's own interfaces be used? COALITION_PORTABLE=1 makes this false on Linux too, so that
 * tests can run the code for other systems. */
bool mk_os_is_linux(void);
/** A monotonic clock that keeps counting while the machine is suspended. */
uint64_t mk_os_clock_ns(void);
/** Secret random bytes. It aborts if the system has none. */
void mk_os_random(void *out, size_t n);
/** The running executable's absolute path, without links. After an upgrade in place, it names the
 * new file. */
const char *mk_os_program(char out[PATH_MAX]);
/** Unique among the running threads of all processes. */
unsigned long long mk_os_thread_id(void);
/** Makes all threads share one heap, where the allocator would give each its own. Under a low
 * `ulimit`, it also keeps large blocks from extending the heap. */
void mk_os_configure_heap(void);
/** The most bytes that this process has had resident. A signal handler may call it. */
uint64_t mk_os_peak_memory(void);
struct mk_os_memory {
    uint64_t used, free; /* 0 and UINT64_MAX: not known */
    uint64_t large;      /* of `free`, what large blocks can use: at least half */
    uint64_t fragmented; /* of `used`, gaps in the heap */
    uint64_t in_gaps;    /* of `free`, what one block of many MiB cannot count on */
};
/** What this process uses, and what more it can get under all of its limits. `exact` counts unused
 * parts of the heap as free, which can take long. */
struct mk_os_memory mk_os_memory(bool exact);
/** Gives unused pages of the heap back to the system. */
void mk_os_return_memory(void);
void mk_os_forbid_core_files(void);
/** Raises the limit on open descriptors as far as the system allows. */
void mk_os_raise_file_limit(void);

/* --- files ------------------------------------------------------------------------------------ */

/** Makes a file or directory survive a power cut, which fsync() does not do on macOS. */
[[nodiscard]] int mk_os_sync(int fd);
/** The same, but it may skip timestamps. */
[[nodiscard]] int mk_os_sync_data(int fd);
/** read(), repeated after a signal. */
ssize_t mk_os_read(int fd, void *out, size_t n);
/** Copies up to n bytes between the positions of two files. Returns how many; 0 at the end. */
ssize_t mk_os_copy(int to, int from, size_t n);
/** renameat() within base that fails with EEXIST instead of replacing. */
int mk_os_rename_new(int base, const char *from, const char *to);
/** Opens an absolute path, and fails if any of its components is a symbolic link. */
int mk_os_open_without_links(const char *path, int flags);
/** Opens a pipe or terminal again, so that it has flags of its own. Callers must cope with failure:
 * only Linux can reopen a pipe. */
int mk_os_reopen(int fd, int flags);
/** The same for a terminal only. It refuses the master side, whose name would open a new pair. */
int mk_os_reopen_terminal(int fd, int flags);
/** Opens a file again for aligned I/O that bypasses the page cache. Callers cope with failure. */
int mk_os_reopen_uncached(int fd, int flags);
/** Succeeds if nobody else has the file open, in any process. EAGAIN: somebody has. Another error:
 * the system cannot tell. */
[[nodiscard]] int mk_os_check_only_opener(int fd);
/** A descriptor that only takes up a slot. */
int mk_os_spare_descriptor(void);
bool mk_os_is_nfs(int fd);
struct timespec mk_os_modified(const struct stat *st);
/** When the inode last changed. No program can set that time. */
struct timespec mk_os_changed(const struct stat *st);
/** For scandir(): orders names by mk_compare_versions(). */
struct dirent;
int mk_os_by_version(const struct dirent **a, const struct dirent **b);

#define MK_OS_BIRTH_TEXT 96
/** A file's device, inode and time of creation; NULL on a file system without such times. */
const char *mk_os_birth(char out[MK_OS_BIRTH_TEXT], const char *path);

/** Linux only: a file that never reaches a disk, and the format of the path by which a child that
 * inherits a descriptor opens it. */
int mk_os_memory_file(const char *name);
#define MK_OS_DESCRIPTOR_PATH "/proc/self/fd/%d"

/* --- sockets ---------------------------------------------------------------------------------- */

enum mk_os_mode { MK_OS_BLOCKING, MK_OS_NONBLOCKING };

/** As socket(). */
int mk_os_socket(int family, int type, enum mk_os_mode mode);
/** The new socket is nonblocking. */
int mk_os_accept(int listener, struct sockaddr *ret_from, socklen_t *io_length);
/** Both are blocking. */
int mk_os_pipe(int ret[2]);
int mk_os_socketpair(int ret[2]);
/** The shortest round trip that the kernel has measured on a TCP socket; UINT32_MAX: not known. */
uint32_t mk_os_least_rtt_us(int fd);
/** bind() and connect() for the Unix socket dir/name. dir may be too long for a sockaddr_un. */
int mk_os_bind_in(int fd, const char *dir, const char *name);
int mk_os_connect_in(int fd, const char *dir, const char *name);
/** Who is at the other end of a Unix socket. */
int mk_os_peer(int fd, uid_t *ret_user, pid_t *ret_process);
/** Binds a UDP socket to a multicast group, to send and receive on that interface alone. */
int mk_os_join_group(int fd, const struct sockaddr_in *group, unsigned interface);
/** The index of the IPv4 default route's interface; 0 if it is unknown. */
unsigned mk_os_default_interface(void);
/** The lowest port that the system gives to outgoing connections; 0 if it is unknown. */
unsigned mk_os_first_ephemeral_port(void);
/** Differs between network namespaces; 0 without them. */
uint64_t mk_os_network_namespace(void);

/* --- processes -------------------------------------------------------------------------------- */

#define MK_OS_DEV_NULL (-1)
/** Starts argv[0], searching PATH, with no signal blocked and the default action for SIGPIPE. stdio
 * becomes its descriptors 0 to 2; NULL passes ours on. Returns 0 or an errno. */
int mk_os_spawn(pid_t *ret, const char *const *argv, const int *stdio);
/** The same, in a session of its own and in "/", with none of our descriptors. */
int mk_os_spawn_detached(const char *const *argv);
/** Waits until a child ends. Returns its status as from waitpid(), or -1. */
int mk_os_wait(pid_t child);
/** fork() for a child that will exec, and that gets signo when this process ends, even by SIGKILL.
 * Call mk_os_untie() once it has been reaped. Both are for the main thread only. */
pid_t mk_os_fork_tied(int signo);
void mk_os_untie(pid_t child);
/** Closes the descriptors above 2 that are not close-on-exec. Safe between fork() and exec. */
void mk_os_close_inherited(void);
/** Waits for one of the blocked signals, and returns it. *ret_from_kernel: it is known that no
 * process sent it, as for Ctrl-C. */
int mk_os_wait_signal(const sigset_t *signals, bool *ret_from_kernel);

/** In a child of fork() that keeps using its parent's loop, before anything else: the child does
 * not inherit a kqueue. The loop must not have started a thread yet. */
struct mk_env;
int mk_loop_adopt(struct mk_env *e);

#endif
