/* main.c - the verbs of `coalition-run` (run.h). */
#include "run.h"
#include "guest/guest.h"
#include "init/init.h"

#include <dirent.h>
#include <getopt.h>
#include <libgen.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAIN_ORDER_MAX 65536u
#define MAIN_MISUSE 2
#define MAIN_LAUNCH "coalition image boot"
#define MAIN_SCOPED "COALITION_RUN_SCOPED"

static const char main_help[] =
    "usage: coalition-run [--dir DIR] [--no-limits] VERB [ARGUMENT...]\n\n"
    "Runs granted workloads in sandboxes, as root. `coalition compute provide` calls it.\n\n"
    "  add TAR STORE   copy an image into a folder, and print its hash\n"
    "  check           see whether this machine has what workloads need\n"
    "  start ORDER     start the workload of a JSON file, or of one line of input (-)\n"
    "  list            print the state and usage of all workloads, a JSON line each\n"
    "  usage GRANT     the same of one\n"
    "  enter GRANT     open a shell inside\n"
    "  stop GRANT      end it; its usage stays readable\n"
    "  remove GRANT    end it and forget it\n"
    "  probe HEX       boot the --guest without a workload, for a quote of a module's challenge\n"
    "  guest           the command of such a guest's image\n\n"
    "  --dir DIR       where the state is kept (" COMPUTE_RUN_DIR "); use one for each machine\n"
    "  --no-limits     no cgroup, so no limits and no CPU or memory meter\n"
    "  --guest DIR     the image of a measured guest, from `coalition image build`\n"
    "  --launch COMMAND  what boots it (" MAIN_LAUNCH ")\n"
    "  --assignment HEX  `start` runs the workload in that guest, for this request and grant\n";

static struct run main_run = {.vm.launch = MAIN_LAUNCH};
static const char *main_dir = COMPUTE_RUN_DIR;

static int main_print(struct compute_status status)
{
    os_print(&compute_status_type, &status);
    if (mk_str_is(status.state, "running") && access(RUN_GUEST_FILE, F_OK) == 0)
        puts(os_read(RUN_GUEST_FILE));
    return 0;
}

/* Root runs what lies in this folder, so nobody else may write to it. */
static int main_enter_dir(void)
{
    struct stat st;

    if (geteuid() != 0)
        return run_refuse("sandboxes need root");
    umask(077);
    mkdir(main_dir, 0700);
    if (chdir(main_dir) != 0 || stat(".", &st) != 0)
        return os_fail(main_dir);
    return st.st_uid == 0 && (st.st_mode & 022) == 0
               ? 0
               : run_refuse("%s: only root may write to this folder", main_dir);
}

static bool main_set_name(const char *grant)
{
    size_t n = strlen(grant);
    struct mk_id id;

    if ((n != COMPUTE_NAME_DIGITS && n != 2 * sizeof id) || mk_unhex(&id, n / 2, grant, n) != 0)
        return false;
    mk_hex(main_run.name, &id, COMPUTE_NAME_DIGITS / 2);
    return true;
}

static int main_read_order(const char *path)
{
    static char text[MAIN_ORDER_MAX];
    static struct mk_arena arena;
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    size_t n;
    int rv;

    if (file == NULL)
        return os_fail(path);
    n = file != stdin                            ? fread(text, 1, sizeof text, file)
        : fgets(text, sizeof text, file) != NULL ? strlen(text)
                                                 : 0;
    if (file != stdin)
        fclose(file);
    if (n >= sizeof text - 1)
        return run_refuse("%s: an order has less than %zu bytes", path, sizeof text);
    rv = coa_read(&main_run.order, &compute_order_form, path, (struct mk_str){text, n}, &arena,
                  &run_fault);
    mk_wipe(text, n);
    return rv;
}

/* Under systemd the workload gets a scope of its own, so it outlives the caller's unit. A scope's
 * default TasksMax is below the workload's own limit on a small machine, and a workload that
 * reached it would leave its supervisor no process for a login. */
static void main_leave_unit(char **argv, int argc)
{
    static const char *const prefix[] = {"systemd-run",
                                         "--scope",
                                         "--quiet",
                                         "--collect",
                                         "--property=Delegate=yes",
                                         "--property=TasksMax=infinity",
                                         "--"};
    char **scoped = mk_arena_take(&run_arena, sizeof prefix + ((size_t)argc + 1) * sizeof *scoped);

    if (geteuid() != 0 || getenv(MAIN_SCOPED) != NULL || access(RUN_SYSTEMD, F_OK) != 0)
        return;
    memcpy(scoped, prefix, sizeof prefix);
    memcpy(scoped + MK_COUNT(prefix), argv, (size_t)argc * sizeof *argv);
    scoped[MK_COUNT(prefix)] = realpath("/proc/self/exe", NULL);
    setenv(MAIN_SCOPED, "1", 1);
    execvp(scoped[0], scoped);
}

static int main_start(const char *path)
{
    struct compute_status status;

    if (main_read_order(path) != 0 || main_enter_dir() != 0)
        return MK_EIO;
    clearenv(); /* no proxy or option of the caller reaches curl and tar */
    setenv("PATH", RUN_PATH, 1);
    if (supervisor_start(&main_run) != 0)
        return MK_EIO;
    status = supervisor_status();
    main_print(status);
    return mk_str_is(status.state, "running") || mk_str_is(status.state, "starting") ? 0
                                                                                     : EXIT_FAILURE;
}

static int main_list(void)
{
    DIR *dir = opendir(".");
    struct dirent *entry;

    if (dir == NULL)
        return os_fail(main_dir);
    while ((entry = readdir(dir)) != NULL)
        if (main_set_name(entry->d_name) && fchdir(dirfd(dir)) == 0 && chdir(entry->d_name) == 0)
            main_print(supervisor_status());
    closedir(dir);
    return 0;
}

static int main_remove(void)
{
    DIR *dir = opendir(".");
    struct dirent *entry;

    if (dir == NULL)
        return os_fail(main_run.name);
    while ((entry = readdir(dir)) != NULL)
        unlink(entry->d_name);
    closedir(dir);
    return chdir("..") == 0 && rmdir(main_run.name) == 0 ? 0 : os_fail(main_run.name);
}

static int main_on_grant(const char *verb, const char *grant)
{
    bool enter = strcmp(verb, "enter") == 0;

    if (!main_set_name(grant))
        return mk_fault(&run_fault, MK_EINVALID,
                        "GRANT is a grant's id, or its first 40 hex digits");
    if (main_enter_dir() != 0)
        return MK_EIO;
    if (chdir(main_run.name) != 0)
        return enter ? run_refuse("no such workload runs here")
                     : main_print((struct compute_status){.state = MK_STR("absent")});
    if (enter)
        return enter_sandbox();
    if (strcmp(verb, "usage") != 0)
        supervisor_stop(main_run.name);
    main_print(supervisor_status());
    return strcmp(verb, "remove") == 0 ? main_remove() : 0;
}

static int main_guest(void)
{
    if (access(GUEST_COMMAND, F_OK) != 0)
        return mk_fault(&run_fault, MK_EINVALID,
                        "`guest` is the command of an image; see programs/run/image.toml");
    if (main_enter_dir() != 0)
        return MK_EIO;
    return access(GUEST_INPUT_DIR "/" RUN_PROBE_FILE, F_OK) == 0 ? guest_probe()
                                                                 : guest_serve(&main_run);
}

static int main_dispatch(int argc, char **argv)
{
    static const char *const on_grant[] = {"usage", "enter", "stop", "remove"};
    const char *verb = optind < argc ? argv[optind] : "";
    int n = argc - optind - 1;

    if (main_run.vm.assignment != NULL)
        main_run.kind = RUN_VM;
    if ((main_run.kind == RUN_VM || strcmp(verb, "probe") == 0) &&
        (main_run.vm.image == NULL || main_run.vm.image[0] != '/'))
        return mk_fault(&run_fault, MK_EINVALID,
                        "--guest must name the absolute folder of an image");
    if (strcmp(verb, "probe") == 0 && n == 1)
        return main_enter_dir() != 0 ? MK_EIO : vm_probe(&main_run.vm, argv[argc - 1]);
    if (strcmp(verb, "guest") == 0 && n == 0)
        return main_guest();
    if (strcmp(verb, "add") == 0 && n == 2)
        return image_add(argv[argc - 2], argv[argc - 1]);
    if (strcmp(verb, "check") == 0 && n == 0)
        return main_enter_dir() != 0 ? MK_EIO : check_machine(main_run.unlimited);
    if (strcmp(verb, "list") == 0 && n == 0)
        return main_enter_dir() != 0 ? MK_EIO : main_list();
    if (strcmp(verb, "start") == 0 && n == 1) {
        main_leave_unit(argv, argc);
        return main_start(argv[argc - 1]);
    }
    for (size_t i = 0; i < MK_COUNT(on_grant); i++) {
        if (strcmp(verb, on_grant[i]) == 0 && n == 1)
            return main_on_grant(verb, argv[argc - 1]);
        if (strcmp(verb, on_grant[i]) == 0 && n == 0) { /* a forced command: DIR/GRANT/run VERB */
            char *folder = dirname(argv[0]);

            main_dir = os_format("%s/..", folder);
            return main_on_grant(verb, basename(folder));
        }
    }
    return mk_fault(&run_fault, MK_EINVALID, "a verb and its arguments are expected; see --help");
}

int main(int argc, char **argv)
{
    static const struct option options[] = {{"dir", required_argument, NULL, 'd'},
                                            {"no-limits", no_argument, NULL, 'n'},
                                            {"guest", required_argument, NULL, 'g'},
                                            {"launch", required_argument, NULL, 'l'},
                                            {"assignment", required_argument, NULL, 'a'},
                                            {"help", no_argument, NULL, 'h'},
                                            {0}};
    int rv;

    if (getpid() == 1 && strcmp(argv[0], INIT_PATH) == 0)
        init_main();
    while ((rv = getopt_long(argc, argv, "h", options, NULL)) != -1) {
        if (rv == 'd')
            main_dir = optarg;
        else if (rv == 'n')
            main_run.unlimited = true;
        else if (rv == 'g')
            main_run.vm.image = optarg;
        else if (rv == 'l')
            main_run.vm.launch = optarg;
        else if (rv == 'a')
            main_run.vm.assignment = optarg;
        else
            return rv == 'h' ? fputs(main_help, stdout) < 0 : MAIN_MISUSE;
    }
    prctl(PR_SET_DUMPABLE, 0); /* an order holds a host key */
    signal(SIGPIPE, SIG_IGN);
    setenv("PATH", RUN_PATH, 1);
    rv = main_dispatch(argc, argv);
    if (rv < 0)
        fprintf(stderr, "coalition-run: %s\n", run_fault.text);
    fflush(stdout);
    /* Exit handlers must not run: after `enter` the files around this process are the workload's.
     */
    _exit(rv >= 0 ? rv : rv == MK_EINVALID ? MAIN_MISUSE : EXIT_FAILURE);
}
