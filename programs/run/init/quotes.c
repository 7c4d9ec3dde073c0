/* quotes.c - where a guest's quotes come from (init.h).
 *
 * In a TD it is configfs-tsm, and the host's emulator is ignored. Elsewhere a process listens at
 * the same path, so one image serves both. That emulator is given keys, but no measurements: it
 * folds the RTMRs from the TPM's event log, and computes mr_td from the firmware in the ROM. */
#include "init.h"
#include "image/formats.h"

#include <mosaik/eventlog.h>
#include <mosaik/witness.h>

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/mman.h>
#include <unistd.h>

#define QUOTES_CONFIGFS "/sys/kernel/config"
#define QUOTES_ROM_END (1ull << 32)
#define QUOTES_ROM_STEP (1u << 20)
#define QUOTES_ROM_MAX (8u << 20)
#define QUOTES_REQUEST_S 10

static int quotes_fold_log(struct mk_measurements *io)
{
    struct mk_opt_b48 *const rtmrs[] = {&io->rtmr0, &io->rtmr1, &io->rtmr2};
    struct mk_eventlog_result folded;
    const struct mk_event *events;
    struct mk_bytes log = os_read_bytes(GUEST_TPM_LOG);

    if (log.n == 0)
        return run_refuse("the emulator needs a TPM's event log, and this machine has none");
    if (mk_eventlog_read(&folded, &events, log, MK_EVENTLOG_TPM, &run_arena, &run_fault) != 0)
        return MK_EIO;
    for (size_t i = 0; i < MK_COUNT(rtmrs); i++) {
        rtmrs[i]->some = true;
        memcpy(rtmrs[i]->v.b, folded.rtmr[i], sizeof folded.rtmr[i]);
    }
    return 0;
}

/* The ROM ends at 4 GiB. Its size is the least that holds the sections which its metadata lists. */
static int quotes_measure_rom(struct mk_b48 *ret, enum image_page_order order)
{
    int fd = open("/dev/mem", O_RDONLY | O_CLOEXEC), rv = MK_EMALFORMED;
    uint8_t *rom;

    if (fd < 0)
        return os_fail("/dev/mem");
    rom = mmap(NULL, QUOTES_ROM_MAX, PROT_READ, MAP_SHARED, fd, QUOTES_ROM_END - QUOTES_ROM_MAX);
    close(fd);
    if (rom == MAP_FAILED)
        return os_fail("the firmware's ROM");
    for (size_t n = QUOTES_ROM_STEP; rv != 0 && n <= QUOTES_ROM_MAX; n += QUOTES_ROM_STEP)
        rv = image_firmware_measure(ret, MK_BYTES(rom + QUOTES_ROM_MAX - n, n), order, NULL);
    munmap(rom, QUOTES_ROM_MAX);
    return rv == 0 ? 0 : run_refuse("the firmware's ROM has no TDX metadata");
}

static void quotes_answer(const struct mk_emulator *emulator, int fd)
{
    const struct timeval patience = {QUOTES_REQUEST_S};
    struct mk_buf quote = {0};
    uint8_t data[64];

    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    if (recv(fd, data, sizeof data, MSG_WAITALL) == sizeof data &&
        mk_emulator_quote(emulator, data, &quote, NULL) == 0)
        send(fd, quote.p, quote.n, MSG_NOSIGNAL);
    mk_buf_done(&quote);
    close(fd);
}

static _Noreturn void quotes_serve(int listener, const struct guest_emulator *given)
{
    struct mk_measurements measured = {0};
    struct mk_emulator *emulator = NULL;

    if (quotes_fold_log(&measured) != 0 ||
        quotes_measure_rom(&measured.mr_td, given->two_pass ? IMAGE_TWO_PASS : IMAGE_ONE_PASS) !=
            0 ||
        mk_emulator_new(&emulator, given->seed, &measured, &run_fault) != 0) {
        dprintf(STDOUT_FILENO, GUEST_SAYS "no quotes: %s\n", run_fault.text);
        _exit(1);
    }
    for (;;) {
        int fd = accept(listener, NULL, NULL);

        if (fd >= 0)
            quotes_answer(emulator, fd);
    }
}

/* The socket exists before the command starts, so early requests wait for the emulator. */
static int quotes_emulate(const struct guest_emulator *given)
{
    const struct sockaddr_un address = {AF_UNIX, MK_TSM_DIR};
    int listener, rv = 0;
    pid_t pid = -1;

    if (system_mount("tmpfs", QUOTES_CONFIGFS, INIT_INERT, "mode=755") != 0)
        return MK_EIO;
    mkdir(QUOTES_CONFIGFS "/tsm", 0700); /* as in configfs, only root gets quotes */
    listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (listener < 0)
        return os_fail(MK_TSM_DIR);
    if (bind(listener, (const struct sockaddr *)&address, sizeof address) == 0 &&
        listen(listener, SOMAXCONN) == 0)
        pid = fork();
    if (pid == 0)
        quotes_serve(listener, given);
    if (pid < 0)
        rv = os_fail(MK_TSM_DIR);
    close(listener);
    return rv;
}

int quotes_start(const struct input *in)
{
    if (guest_is_td())
        return system_mount("configfs", QUOTES_CONFIGFS, INIT_INERT, NULL);
    return in->has_emulator ? quotes_emulate(&in->emulator) : 0;
}
