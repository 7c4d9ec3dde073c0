/* kv_faults.c - turns kv_node into kv_faulty, a member that a signal makes faulty.
 *
 *     SIGRTMIN      each sync takes 100 ms longer
 *     SIGRTMIN + 1  it proposes no more writes of the client that writes next
 *
 * The linker wraps the three functions, so the product has no such switches. */
#include "group/group_int.h"

#include <signal.h>
#include <stdatomic.h>
#include <time.h>

enum fault { FAULT_NONE = -1, FAULT_SLOW, FAULT_CENSORS };

static atomic_int fault = FAULT_NONE;

int faults_real_fsync(int fd) __asm__("__real_fsync");
int faults_fsync(int fd) __asm__("__wrap_fsync");
int faults_real_fdatasync(int fd) __asm__("__real_fdatasync");
int faults_fdatasync(int fd) __asm__("__wrap_fdatasync");
unsigned faults_real_take(struct mk_group *g, struct mk_blob **ret,
                          unsigned room) __asm__("__real_mk_pending_take");
unsigned faults_take(struct mk_group *g, struct mk_blob **ret,
                     unsigned room) __asm__("__wrap_mk_pending_take");

static void faults_on_signal(int signo)
{
    fault = signo - SIGRTMIN;
}

__attribute__((constructor)) static void faults_init(void)
{
    const struct sigaction action = {.sa_handler = faults_on_signal, .sa_flags = SA_RESTART};

    for (int i = FAULT_SLOW; i <= FAULT_CENSORS; i++)
        sigaction(SIGRTMIN + i, &action, NULL);
}

static void faults_delay(void)
{
    if (fault == FAULT_SLOW)
        nanosleep(&(struct timespec){.tv_nsec = 100 * MK_MS}, NULL); /* tidy: ok, the fault */
}

int faults_fsync(int fd)
{
    faults_delay();
    return faults_real_fsync(fd);
}

int faults_fdatasync(int fd)
{
    faults_delay();
    return faults_real_fdatasync(fd);
}

unsigned faults_take(struct mk_group *g, struct mk_blob **ret, unsigned room)
{
    static struct mk_peer victim;
    static bool chosen;

    mk_list_each_of (struct mk_pending, p, &g->commands.queue, input.queue) {
        if (!chosen && fault == FAULT_CENSORS) {
            victim = p->sender;
            chosen = true;
        }
        if (chosen && mk_peer_eq(&p->sender, &victim))
            mk_list_del(&p->input.queue);
    }
    return faults_real_take(g, ret, room);
}
