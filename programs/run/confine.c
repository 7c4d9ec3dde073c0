/* confine.c - what every process of a workload gives up: capabilities, new privileges, system
 * calls. */
#include "run.h"

#include <errno.h>
#include <grp.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(__x86_64__)
#define CONFINE_ARCH AUDIT_ARCH_X86_64
#else
#define CONFINE_ARCH AUDIT_ARCH_AARCH64
#endif
#define CONFINE_X32_CALLS 0x40000000u
#define CONFINE_NAMESPACES                                                                     \
    (CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC | \
     CLONE_NEWCGROUP)

#define CONFINE_LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define CONFINE_RETURN(action) BPF_STMT(BPF_RET | BPF_K, action)
#define CONFINE_IF(test, value, action) \
    BPF_JUMP(BPF_JMP | (test) | BPF_K, value, 0, 1), CONFINE_RETURN(action)
#define CONFINE_UNLESS(value, action) \
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 1, 0), CONFINE_RETURN(action)
#define CONFINE_DENY(call) CONFINE_IF(BPF_JEQ, SYS_##call, SECCOMP_RET_ERRNO | EPERM)

static struct sock_filter confine_filter[] = {
    CONFINE_LOAD(arch),
    CONFINE_UNLESS(CONFINE_ARCH, SECCOMP_RET_KILL_PROCESS),
    CONFINE_LOAD(nr),
    CONFINE_IF(BPF_JGE, CONFINE_X32_CALLS, SECCOMP_RET_KILL_PROCESS),
    CONFINE_DENY(mount),
    CONFINE_DENY(umount2),
    CONFINE_DENY(pivot_root),
    CONFINE_DENY(setns),
    CONFINE_DENY(unshare),
    CONFINE_DENY(bpf),
    CONFINE_DENY(add_key),
    CONFINE_DENY(keyctl),
    CONFINE_DENY(request_key),
    CONFINE_DENY(perf_event_open),
    CONFINE_DENY(userfaultfd),
    CONFINE_DENY(open_by_handle_at),
    CONFINE_DENY(kexec_load),
    CONFINE_DENY(kexec_file_load),
    CONFINE_DENY(init_module),
    CONFINE_DENY(finit_module),
    CONFINE_DENY(delete_module),
    CONFINE_DENY(reboot),
    CONFINE_DENY(swapon),
    CONFINE_DENY(syslog),
    CONFINE_DENY(io_uring_setup),
    /* A filter cannot read the flags of clone3; this makes the C library fall back to clone. */
    CONFINE_IF(BPF_JEQ, SYS_clone3, SECCOMP_RET_ERRNO | ENOSYS),
    /* vsock reaches the hypervisor from any network namespace. */
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 4),
    CONFINE_LOAD(args[0]),
    CONFINE_UNLESS(AF_VSOCK, SECCOMP_RET_ALLOW),
    CONFINE_RETURN(SECCOMP_RET_ERRNO | EPERM),
    CONFINE_UNLESS(SYS_clone, SECCOMP_RET_ALLOW),
    CONFINE_LOAD(args[0]),
    CONFINE_IF(BPF_JSET, CONFINE_NAMESPACES, SECCOMP_RET_ERRNO | EPERM),
    CONFINE_RETURN(SECCOMP_RET_ALLOW),
};

int confine_become_root(void)
{
    /* It is not dumpable, so the workload cannot read its memory or reach its descriptors. */
    if (setgroups(0, NULL) != 0 || setresgid(0, 0, 0) != 0 || setresuid(0, 0, 0) != 0 ||
        prctl(PR_SET_DUMPABLE, 0) != 0)
        return os_fail("becoming the workload's root");
    return 0;
}

/* Keeps the capabilities that images expect from Docker. They count only in the user namespace. */
static int confine_capabilities(void)
{
    static const int kept[] = {
        CAP_AUDIT_WRITE, CAP_CHOWN,   CAP_DAC_OVERRIDE,     CAP_FOWNER,    CAP_FSETID,
        CAP_KILL,        CAP_MKNOD,   CAP_NET_BIND_SERVICE, CAP_NET_RAW,   CAP_SETFCAP,
        CAP_SETGID,      CAP_SETPCAP, CAP_SETUID,           CAP_SYS_CHROOT};
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {{0}};
    uint64_t mask = 0;

    for (size_t i = 0; i < MK_COUNT(kept); i++)
        mask |= 1ull << kept[i];
    for (unsigned long cap = 0; prctl(PR_CAPBSET_READ, cap) >= 0; cap++)
        if ((mask >> cap & 1) == 0 && prctl(PR_CAPBSET_DROP, cap) != 0)
            return -1;
    sets[0].effective = sets[0].permitted = (uint32_t)mask;
    return (int)syscall(SYS_capset, &header, sets);
}

int confine_lock(void)
{
    const struct sock_fprog program = {MK_COUNT(confine_filter), confine_filter};

    if (confine_capabilities() != 0 || prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) != 0 ||
        prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0)
        return os_fail("dropping privileges");
    return 0;
}
