/* boot.c - `coalition image boot DIR`: runs an image in QEMU until its command ends. */
#include "boot.h"
#include "commands.h"
#include "guest/qemu.h"

#include <internal/os.h>
#include <mosaik/text.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define BOOT_FORWARDS_MAX 32u
#define BOOT_CPUS_MAX 255u
#define BOOT_START_MS 600000u
#define BOOT_STOP_MS 30000u

struct boot {
    struct words words;
    struct image image;
    struct boot_input input;
    struct guest_machine machine;
    struct guest_forward forwards[BOOT_FORWARDS_MAX];
    unsigned n_forwards;
    const char *emulator_dir;
    struct guest_emulator emulator;
    uint32_t start_ms, stop_ms;
    bool dry_run;
};

static void boot_take_forward(const struct cli_option *o, const char *value)
{
    struct guest_forward *forwards = o->to;
    struct mk_fault fault;

    if (guest_forward_parse(&forwards[*o->count], mk_str_of(value), &fault) != 0)
        wrong_usage("--forward %s: %s", value, fault.text);
}

static void boot_parse(struct boot *b, int argc, char **argv)
{
    struct guest_machine *m = &b->machine;
    uint64_t cpus = 1;
    bool may_connect = false, restricts = false;
    const struct cli_option options[] = {
        {"emulate", 0, NULL, "Run in software, without TDX; it protects nothing",
         .given = &m->emulated},
        {"emulator", 0, "DIR",
         "Like --emulate, with quotes under the root of this `coalition emulator`",
         .text = &b->emulator_dir},
        {"input", 'i', "DIR", "Files that the guest finds in " GUEST_INPUT_DIR "; not measured",
         .text = &b->input.folder},
        {"workload", 'w', "TAR", "The workload's archive; its hash is measured",
         .text = &b->input.workload},
        {"forward", 'p', "PORTS",
         "Forward [[ADDRESS:]HOST_PORT:]GUEST_PORT, from loopback by default; may be repeated",
         .take = boot_take_forward, .to = b->forwards, .count = &b->n_forwards,
         .max = BOOT_FORWARDS_MAX},
        {"outgoing", 0, NULL,
         "Let the guest reach whatever this machine can, and this machine's loopback as 10.0.2.2",
         .given = &may_connect},
        {"restrict", 0, NULL, "Let the guest open no connection (the default)",
         .given = &restricts},
        {"cpus", 0, "N", "Processors of the guest (default: 1)", .number = &cpus, .min = 1,
         .max = BOOT_CPUS_MAX},
        {"qgs", 0, "SOCKET",
         "The quote generation service: a path, or vsock:CID:PORT (default: " GUEST_QGS ")",
         .text = &m->qgs},
        {"qemu", 0, "PROGRAM", "Run this instead of " GUEST_QEMU, .text = &m->program},
        {"timeout", 't', "S", "How long the guest may take to start (default: 10m)",
         .ms = &b->start_ms},
        {"grace", 0, "S", "How long the guest may take to stop before it is killed (default: 30s)",
         .ms = &b->stop_ms},
        {"dry-run", 'n', NULL, "Print QEMU's arguments, one per line, and start nothing",
         .given = &b->dry_run},
        {0},
    };
    const struct syntax syntax = {
        .usage = "DIR",
        .options = options,
        .least = 1,
        .most = 1,
    };

    parse_command(&b->words, &syntax, argc, argv);
    m->emulated = m->emulated || b->emulator_dir != NULL;
    if (restricts && may_connect)
        wrong_usage("give either --restrict or --outgoing");
    m->restricted = !may_connect;
    m->cpus = (unsigned)cpus;
    m->forwards = b->forwards;
    m->n_forwards = b->n_forwards;
    if (m->emulated && m->qgs != NULL)
        wrong_usage("--qgs is for real TDX; an emulated guest gets its quotes from --emulator");
}

static const char *boot_path(struct boot *b, const char *dir, const char *name)
{
    return mk_files_join(&b->image.arena, dir, mk_str_of(name));
}

/* The guest's copy of the manifest names this boot's workload, so that it can compute rtmr2. */
static int boot_describe(struct boot *b)
{
    struct image_manifest *manifest = &b->image.manifest;
    struct guest_machine *m = &b->machine;
    struct mk_buf text = {0};
    int status = STATUS_DONE;

    if (manifest->workload.some && b->input.workload == NULL)
        return complain(STATUS_USAGE, "%s: its recipe names a workload; give it with --workload",
                        b->words.v[0]);
    /* A recipe's hash stays on the command line, and the guest refuses any other archive. */
    if (!manifest->workload.some && b->input.workload != NULL)
        status = image_hash_workload(&manifest->workload.v, b->input.workload);
    manifest->workload.some = b->input.workload != NULL;
    image_cmdline(&text, manifest, NULL);
    m->cmdline = mk_arena_keep(&b->image.arena, &text).p;
    image_manifest_print(&text, manifest);
    b->input.manifest = mk_arena_keep_bytes(&b->image.arena, &text);
    m->firmware = boot_path(b, b->words.v[0], "firmware");
    m->kernel = boot_path(b, b->words.v[0], "kernel");
    m->initrd = boot_path(b, b->words.v[0], "initrd");
    m->memory_mib = manifest->memory_mib;
    return status;
}

static int boot_load_emulator(struct boot *b, struct mk_fault *reterr)
{
    struct mk_key key = {0};
    int rv = load_key(&key, boot_path(b, b->emulator_dir, "emulator.key"), reterr);

    memcpy(b->emulator.seed, key.secret, sizeof b->emulator.seed);
    b->emulator.two_pass = image_qemu_major(b->image.manifest.qemu) < IMAGE_ONE_PASS_SINCE;
    b->input.emulator = &b->emulator;
    mk_key_done(&key);
    return rv;
}

static int boot_print_arguments(struct boot *b)
{
    const char *const *argv = NULL;
    struct mk_fault fault = {{0}};
    int rv;

    b->machine.input = "INPUT_DISK";
    rv = guest_qemu_arguments(&argv, &b->machine, &b->image.arena, &fault);
    for (; rv == 0 && *argv != NULL; argv++)
        puts(*argv);
    return complain_of(rv, &fault);
}

static int boot_start_qemu(struct boot *b, pid_t *ret, int *ret_line, int disk,
                           struct mk_fault *reterr)
{
    const char *const *argv = NULL;
    int line[2], rv;

    b->machine.input = mk_arena_printf(&b->image.arena, MK_OS_DESCRIPTOR_PATH, disk);
    rv = guest_qemu_arguments(&argv, &b->machine, &b->image.arena, reterr);
    if (rv != 0)
        return rv;
    if (mk_os_socketpair(line) != 0)
        return mk_fault(reterr, MK_EIO, "the serial line: %s", strerror(errno));
    rv = boot_spawn(ret, argv, line[1], (const int[]){disk, b->machine.tpm, -1}, reterr);
    close(line[1]);
    *ret_line = line[0]; /* also after a failure, so that the caller closes it */
    return rv;
}

static int boot_run(struct boot *b)
{
    struct mk_fault fault = {{0}};
    bool started = false;
    pid_t qemu = 0, tpm = 0;
    int disk = -1, line = -1, status;
    int rv = b->emulator_dir != NULL ? boot_load_emulator(b, &fault) : 0;

    if (rv == 0)
        rv = boot_input_make(&disk, &b->input, &fault);
    mk_wipe(&b->emulator, sizeof b->emulator);
    if (rv == 0 && b->machine.emulated)
        rv = boot_tpm_start(&tpm, &b->machine.tpm, &fault);
    if (rv == 0)
        rv = boot_start_qemu(b, &qemu, &line, disk, &fault);
    if (rv == 0 && isatty(STDERR_FILENO))
        fprintf(stderr, "booting %s ...\n", b->words.v[0]);
    status = rv == 0 ? boot_console_follow(&started, line, b->start_ms, b->stop_ms)
                     : complain_of(rv, &fault);
    if (rv == 0 && !started && !b->machine.emulated)
        complain(STATUS_CHECK, "TDX needs a host with it, and QEMU 10.1; --emulate needs neither");
    boot_kill(qemu);
    boot_kill(tpm);
    close(line);
    close(disk);
    close(b->machine.tpm);
    return status;
}

int image_boot(int argc, char **argv)
{
    struct boot b = {.machine.tpm = -1, .start_ms = BOOT_START_MS, .stop_ms = BOOT_STOP_MS};
    int status;

    boot_parse(&b, argc, argv);
    image_require_linux("boot");
    status = image_load(&b.image, b.words.v[0]);
    if (status == STATUS_DONE)
        status = boot_describe(&b);
    if (status == STATUS_DONE)
        status = b.dry_run ? boot_print_arguments(&b) : boot_run(&b);
    mk_arena_done(&b.image.arena);
    return status;
}
