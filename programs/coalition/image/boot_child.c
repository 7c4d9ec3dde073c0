/* boot_child.c - the processes of a guest: QEMU, and swtpm under emulation (boot.h). */
#include "boot.h"

#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define CHILD_OPTION_MAX 64u
#define CHILD_TPM_HEADER 10u /* bytes of a response: tag, size, code */
#define CHILD_TPM_CODE_AT 6u

static _Noreturn void child_exec(const char *const *argv, int line, const int *kept, int report)
{
    sigset_t none;
    int error;

    setsid();
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    line = line >= 0 ? line : open("/dev/null", O_RDWR | O_CLOEXEC);
    dup2(line, STDIN_FILENO);
    dup2(line, STDOUT_FILENO);
    for (; *kept >= 0; kept++)
        fcntl(*kept, F_SETFD, 0);
    execvp(argv[0], (char *const *)argv);
    error = errno;
    _exit(write(report, &error, sizeof error) < 0 ? 2 : 1);
}

int boot_spawn(pid_t *ret, const char *const *argv, int line, const int *kept,
               struct mk_fault *reterr)
{
    pid_t pid;
    int report[2], error = 0;

    if (mk_os_pipe(report) != 0)
        return mk_fault(reterr, MK_EIO, "%s: %s", argv[0], strerror(errno));
    pid = mk_os_fork_tied(SIGKILL);
    if (pid == 0)
        child_exec(argv, line, kept, report[1]);
    error = pid < 0 ? errno : 0;
    close(report[1]);
    if (pid > 0 && read(report[0], &error, sizeof error) > 0)
        boot_kill(pid);
    close(report[0]);
    if (error != 0)
        return mk_fault(reterr, MK_EIO, "%s: %s%s", argv[0], strerror(error),
                        error == ENOENT ? "; Debian's packages are qemu-system-x86 and swtpm" : "");
    *ret = pid;
    return 0;
}

void boot_kill(pid_t pid)
{
    if (pid > 0 && kill(pid, SIGKILL) == 0)
        mk_os_wait(pid);
    mk_os_untie(pid);
}

/* The channel takes QEMU's control commands, or else those of a TPM. */
static int child_start_swtpm(pid_t *ret, int *ret_channel, int state, bool for_qemu,
                             struct mk_fault *reterr)
{
    char backend[CHILD_OPTION_MAX], channel[CHILD_OPTION_MAX];
    const char *const serve[] = {"swtpm", "socket", "--tpm2", "--tpmstate",
                                 backend, "--ctrl", channel,  NULL};
    const char *const set_up[] = {"swtpm",      "chardev",        "--tpm2",
                                  "--tpmstate", backend,          "--fd",
                                  channel,      "--flags",        "not-need-init,startup-clear",
                                  "--log",      "file=/dev/null", NULL};
    int pair[2], rv;

    if (mk_os_socketpair(pair) != 0)
        return mk_fault(reterr, MK_EIO, "swtpm: %s", strerror(errno));
    snprintf(backend, sizeof backend, "backend-uri=file://" MK_OS_DESCRIPTOR_PATH, state);
    snprintf(channel, sizeof channel, "%s%d", for_qemu ? "type=unixio,clientfd=" : "", pair[1]);
    rv = boot_spawn(ret, for_qemu ? serve : set_up, -1, (const int[]){state, pair[1], -1}, reterr);
    close(pair[1]);
    if (rv == 0)
        *ret_channel = pair[0];
    else
        close(pair[0]);
    return rv;
}

/* A new TPM has four banks of registers, and the emulated firmware would hash the kernel and the
 * initrd for each. The change takes effect when the TPM starts again. */
static int child_keep_sha384(int state, struct mk_fault *reterr)
{
    static const char allocate[] =
        "\x80\x02\0\0\0\x37\0\0\x01\x2b"   /* TPM2_PCR_Allocate, with a session; 55 bytes */
        "\x40\0\0\x0c"                     /* by the platform, */
        "\0\0\0\x09\x40\0\0\x09\0\0\0\0\0" /* whose password is empty */
        "\0\0\0\x04\0\x0c\x03\xff\xff\xff" /* four banks: all registers of SHA-384, */
        "\0\x04\x03\0\0\0\0\x0b\x03\0\0\0\0\x0d\x03\0\0\0"; /* none of SHA-1, -256 and -512 */
    uint8_t response[CHILD_TPM_HEADER];
    int channel = -1;
    pid_t pid = 0;
    int rv = child_start_swtpm(&pid, &channel, state, /* for_qemu= */ false, reterr);

    if (rv != 0)
        return rv;
    if (send(channel, allocate, sizeof allocate - 1, MSG_NOSIGNAL) < 0 ||
        recv(channel, response, sizeof response, MSG_WAITALL) != sizeof response ||
        memcmp(response + CHILD_TPM_CODE_AT, "\0\0\0\0", sizeof response - CHILD_TPM_CODE_AT) != 0)
        rv = mk_fault(reterr, MK_EIO, "swtpm did not set up a TPM; version 0.7 or later is needed");
    boot_kill(pid);
    close(channel);
    return rv;
}

int boot_tpm_start(pid_t *ret, int *ret_control, struct mk_fault *reterr)
{
    int state = mk_os_memory_file("tpm"), rv;

    if (state < 0)
        return mk_fault(reterr, MK_EIO, "the TPM's state: %s", strerror(errno));
    rv = child_keep_sha384(state, reterr);
    if (rv == 0)
        rv = child_start_swtpm(ret, ret_control, state, /* for_qemu= */ true, reterr);
    close(state);
    return rv;
}
