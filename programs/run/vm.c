/* vm.c - the host's side of a measured guest: `coalition image boot` in the place of a sandbox.
 *
 * It runs below a process 1 of its own, in the workload's cgroup and network. So QEMU is metered,
 * confined by `deny` and ended just as a sandbox is. All that the guest prints is untrusted. */
#include "run.h"
#include "guest/guest.h"
#include "image/image.h"

#include <mosaik/text.h>

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#define VM_INPUT "input"
#define VM_ARCHIVE "archive"
#define VM_LINE_MAX 4096
#define VM_CPUS_MAX 255u
#define VM_ARCHIVE_PARTS 4u /* the guest holds the archive and its files in memory */

/* `words` go to a shell, after the operator's command. */
static pid_t vm_launch(const struct run_vm *vm, const char *words, int output)
{
    return os_spawn((const char *[]){"sh", "-c", os_format("exec %s \"$0\" %s", vm->launch, words),
                                     vm->image, NULL},
                    -1, output, output);
}

static int vm_write_input(const char *folder, const char *name, const char *hex)
{
    const size_t n = strlen(hex) / 2;
    uint8_t *bytes = mk_arena_take(&run_arena, n + 1);

    if (mk_unhex(bytes, n, hex, strlen(hex)) != 0)
        return run_refuse("the %s must be given in hex", name);
    mkdir(folder, 0700);
    return os_write(os_format("%s/%s", folder, name), MK_BYTES(bytes, n));
}

static void vm_remove_input(const char *folder, const char *name)
{
    unlink(os_format("%s/%s", folder, name));
    rmdir(folder);
}

int vm_probe(const struct run_vm *vm, const char *order_hex)
{
    const char *folder = os_format("probe-%d", getpid());
    int rv = vm_write_input(folder, RUN_PROBE_FILE, order_hex);

    if (rv == 0 && os_wait(vm_launch(vm, os_format("--input %s", folder), STDOUT_FILENO)) != 0)
        rv = run_refuse("the guest gave no quote");
    vm_remove_input(folder, RUN_PROBE_FILE);
    return rv;
}

void vm_clean(void)
{
    vm_remove_input(VM_INPUT, RUN_ASSIGNMENT_FILE);
    unlink(VM_ARCHIVE);
}

static int vm_prepare(const struct run *r, const int *images)
{
    const char *path = os_format("%s/" GUEST_MANIFEST, r->vm.image);
    struct compute_order order = r->order;
    struct image_manifest manifest;

    if (image_manifest_parse(&manifest, path, os_read_bytes(path), &run_arena, NULL) != 0)
        return run_refuse("%s is missing or malformed; `coalition image build` writes it", path);
    if (order.ram_mib < manifest.memory_mib)
        return run_refuse("image: this guest needs min_ram_mib = %" PRIu64,
                          (uint64_t)manifest.memory_mib);
    order.size = mk_min(order.size, ((uint64_t)manifest.memory_mib << 20) / VM_ARCHIVE_PARTS);
    if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) != 0)
        return os_fail("namespaces");
    sandbox_lend_resolvers(network_resolvers("nameserver ", "\n"));
    if (network_configure(r) != 0 ||
        image_fetch(&order, images, VM_ARCHIVE, sandbox_first_id(r)) != 0)
        return MK_EIO;
    return vm_write_input(VM_INPUT, RUN_ASSIGNMENT_FILE, r->vm.assignment);
}

/* Keeps the first complaint as the fault. True if the line says that the workload runs. */
static bool vm_hear(struct mk_str line, struct mk_fault *io_why)
{
    struct compute_guest guest;

    if (coa_read_json(&guest, &compute_guest_type, "guest", line, &run_arena, NULL) == 0)
        return os_write(RUN_GUEST_FILE, mk_str_bytes(line)) == 0;
    if (io_why->text[0] == '\0' && !mk_str_starts(line, GUEST_STARTED) &&
        (mk_str_skip(&line, "coalition-run: ") || mk_str_skip(&line, GUEST_SAYS) ||
         mk_str_starts(line, "coalition")))
        mk_fault(io_why, 0, "%.*s", (int)line.n, line.p);
    return false;
}

int vm_run(const struct run *r, const int *images)
{
    const uint64_t cpus = mk_min(compute_units(r->order.millicores, 1000), VM_CPUS_MAX);
    struct mk_fault why = {{0}};
    char line[VM_LINE_MAX];
    bool runs = false;
    FILE *console;
    int pipes[2];

    if (vm_prepare(r, images) != 0)
        return MK_EIO;
    if (pipe2(pipes, O_CLOEXEC) != 0 || (console = fdopen(pipes[0], "r")) == NULL)
        return os_fail("the guest's console");
    vm_launch(&r->vm,
              os_format("--input " VM_INPUT " --workload " VM_ARCHIVE
                        " --outgoing --forward %u --cpus %" PRIu64,
                        RUN_GUEST_PORT, cpus),
              pipes[1]);
    close(pipes[1]);
    while (fgets(line, sizeof line, console) != NULL) {
        if (!runs && vm_hear(mk_str_trim(mk_str_of(line)), &why)) {
            runs = true;
            vm_clean();
            os_send(STDIN_FILENO, "", 1);
        }
        mk_arena_done(&run_arena);
    }
    fclose(console);
    if (runs)
        return run_refuse("the workload ended its guest");
    return run_refuse("%s", why.text[0] != '\0' ? why.text : "the guest did not start");
}
