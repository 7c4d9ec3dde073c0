/* boot.h - the parts of `coalition image boot` (docs/how-to/guests.md).
 *
 * The input disk and the TPM's state are files in memory, and QEMU and swtpm die with this process,
 * so nothing is left behind however it ends. */
#ifndef PROGRAMS_IMAGE_BOOT_H
#define PROGRAMS_IMAGE_BOOT_H

#include "guest/guest.h"
#include "program.h"

#include <sys/types.h>

/* boot_input.c */
struct boot_input {
    const char *folder, *workload; /* paths, or NULL */
    struct mk_bytes manifest;
    const struct guest_emulator *emulator; /* or NULL */
};
/** Makes the input disk, as a descriptor. The guest judges the workload, so its hash is not
 * checked. */
int boot_input_make(int *ret, const struct boot_input *in, struct mk_fault *reterr);

/* boot_child.c */
/** Starts a program in a session of its own, so that Ctrl-C reaches only us. It inherits `line` as
 * its standard input and output (-1: nothing), and the descriptors of `kept`, which ends with -1.
 */
int boot_spawn(pid_t *ret, const char *const *argv, int line, const int *kept,
               struct mk_fault *reterr);
/** Kills and reaps it; 0 is fine. */
void boot_kill(pid_t pid);
/** Starts swtpm with a new TPM that has SHA-384 registers only; *ret_control is for QEMU. */
int boot_tpm_start(pid_t *ret, int *ret_control, struct mk_fault *reterr);

/* boot_console.c */
/** Prints the guest's output until QEMU closes the line or must be killed, and passes on SIGINT,
 * SIGTERM and SIGHUP as a request to stop. Returns the exit status, and whether process 1 started.
 */
int boot_console_follow(bool *ret_started, int line, uint32_t start_ms, uint32_t stop_ms);

#endif
