/* run.h - `coalition-run`: one granted workload in a sandbox (spec/bridge.md, "On the machine").
 *
 *     start -> supervisor -+- process 1: new namespaces, the image on a tmpfs, a cgroup
 *                          +- an sshd for each connection -> `run enter` -> a shell beside process
 * 1
 *
 * For a measured guest, process 1 runs QEMU instead (vm.c), and connections are relayed to it.
 * Inside, the same program builds the picture above once more (guest.c).
 *
 * Everything but main.c works in the grant's folder. Functions return 0, or an error with
 * `run_fault`. */
#ifndef RUN_H
#define RUN_H

#include "compute/guest.h"

#include <sys/types.h>

#define RUN_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define RUN_SSHD "/usr/sbin/sshd"
#define RUN_SYSTEMD "/run/systemd/system" /* exists where systemd runs */
#define RUN_NOT_FOUND 127                 /* the exit status when a program cannot be run */
#define RUN_LINK_PREFIX "coa"             /* of the machine's end of each veth pair */
#define RUN_NAMESPACES \
    (CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC)

#define RUN_GUEST_PORT 22u     /* of a guest's sshd, also on the loopback of its QEMU */
#define RUN_GUEST_FILE "guest" /* on the host: what the running guest has said of itself */
#define RUN_PROBE_FILE "probe" /* this or the next is in a guest's input */
#define RUN_ASSIGNMENT_FILE "assignment"

enum run_kind {
    RUN_SANDBOX,
    RUN_VM,      /* this is the host of a measured guest */
    RUN_IN_GUEST /* this is that guest, which the workload has to itself */
};

struct run_vm {
    const char *image;      /* an absolute folder */
    const char *launch;     /* a shell command like `coalition image boot` */
    const char *assignment; /* in hex */
};

struct run {
    enum run_kind kind;
    struct run_vm vm;
    struct compute_order order;
    char name[COMPUTE_NAME_DIGITS + 1];
    bool unlimited;
    unsigned slot; /* decides its user ids and its addresses */
};

/* os.c. Texts and files are terminated, and lent from run_arena. */
extern struct mk_fault run_fault;
extern struct mk_arena run_arena;
/** Sets run_fault; os_fail() adds errno's text. Both return an error. */
#define run_refuse(...) mk_fault(&run_fault, MK_EREFUSED, __VA_ARGS__)
int os_fail(const char *what);
const char *os_format(const char *format, ...) __attribute__((format(printf, 1, 2)));
char *os_read(const char *path); /* "" if it cannot be read */
struct mk_bytes os_read_bytes(const char *path);
/** Prints a value as a line of JSON. */
void os_print(const struct mk_type *type, const void *value);
int os_send(int fd, const void *p, size_t n);
[[nodiscard]] int os_write(const char *path, struct mk_bytes content);
/** Writes to a file of the kernel, which must exist. */
int os_set(const char *path, const char *text);
/** The n-th number after `label` in a file; 0 if there is none. */
uint64_t os_number(const char *path, const char *label, unsigned n);
/** Starts a program that dies with this process. A descriptor of -1 stands for /dev/null. */
pid_t os_spawn(const char *const *argv, int input, int output, int errors);
/** Its exit status, as a shell reports it. */
int os_wait(pid_t pid);
/** Waits for a program whose errors go to that memfd, which is closed; they become the fault. */
int os_finish(pid_t pid, const char *name, int errors);
int os_run(const char *const *argv, const char *input);
void os_reset_signals(void);

/* check.c. Prints one line that begins with "ready". */
int check_machine(bool unlimited);

/* cgroup.c. Without cgroup_create() the later ones do nothing. */
[[nodiscard]] int cgroup_check(void);
int cgroup_create(const struct run *r);
int cgroup_join(pid_t pid);
uint64_t cgroup_cpu_ns(void);
uint64_t cgroup_memory_bytes(void);
bool cgroup_out_of_memory(void);
void cgroup_remove(void);

/* network.c */
int network_ip(const char *commands); /* lines for `ip` */
int network_create(const struct run *r, pid_t init);
int network_configure(const struct run *r); /* from inside */
/** For each resolver of the machine that a workload can reach: before, its address, after. */
const char *network_resolvers(const char *before, const char *after);
uint64_t network_bytes(const char *name);
void network_remove(const char *name);

/* image.c */
/** Opens the image in each local store, while this process still may; -1 for the others. */
void image_open(const struct compute_order *o, int ret[COMPUTE_LIST_MAX]);
/** Leaves the verified image on a new tmpfs, which becomes the working directory. */
int image_unpack(const struct compute_order *o, const int local[COMPUTE_LIST_MAX]);
/** Leaves the verified archive in that file instead. It is fetched as this user. */
int image_fetch(const struct compute_order *o, const int local[COMPUTE_LIST_MAX], const char *path,
                uid_t user);
int image_add(const char *path, const char *store);

/* sandbox.c. *ret_channel gives one zero byte when process 1 is ready, or the text of its failure.
 */
int sandbox_start(const struct run *r, pid_t *ret_init, int *ret_channel);
/** The first of the machine's user ids that belong to this workload. */
uid_t sandbox_first_id(const struct run *r);
/** Shows these lines as /etc/resolv.conf, in this mount namespace. */
void sandbox_lend_resolvers(const char *resolvers);

/* vm.c */
/** As process 1: runs the guest to its end, and returns why. It reports as a sandbox does. */
int vm_run(const struct run *r, const int *images);
/** Boots the guest without a workload, and prints its output. In the runner's own folder. */
int vm_probe(const struct run_vm *vm, const char *order_hex);
void vm_clean(void);

/* guest.c. The first two begin in the runner's own folder. */
int guest_probe(void);
/** Returns when the workload has ended, with the reason as the fault. */
int guest_serve(struct run *r);
/** From within the workload's root: does it list this key? */
int guest_admit(const struct mk_peer *requester);

/* confine.c */
int confine_become_root(void); /* of the user namespace that this process has entered */
int confine_lock(void);
/* enter.c: an exit status, or an error. */
int enter_sandbox(void);
/* quote.c */
/** dir leads to the runner's own folder. The process must not start a supervisor afterwards. */
int quote_make(struct mk_buf *out, const char *dir, const uint8_t data[64]);
int quote_print(const char *nonce_hex);

/* door.c */
int door_listen(const struct run *r, int *ret_listener, uint16_t *ret_port);
/** Starts an sshd, or for a vm a relay into the network of its process 1. */
void door_accept(int listener, const struct run *r, pid_t init);
void door_end_sessions(void);

/* supervisor.c */
/** Enters the grant's folder, and returns when the workload runs or has failed. Nothing happens if
 * it was started before. */
int supervisor_start(struct run *r);
struct compute_status supervisor_status(void);
/** Ends the workload, and removes whatever a killed supervisor has left. */
void supervisor_stop(const char *name);

#endif /* RUN_H */
