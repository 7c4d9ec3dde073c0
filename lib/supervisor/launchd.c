/* launchd.c - the launchd agent that runs a host's supervisor on macOS. */
#include "internal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

/* launchd repeats a failed start for ever, so a missing program or directory counts as success. */
static const char launchd_script[] =
    "test -x \"$0\" && test -r \"$3/node.toml\" && exec \"$0\" \"$@\"; "
    "printf 'launchd cannot run %s, or cannot read %s/node.toml\\n' \"$0\" \"$3\" >&2";

static const char *launchd_label(const struct supervised *s)
{
    const struct mk_id id = mk_hash(mk_str_bytes(mk_str_of(s->dir)));

    return mk_arena_printf(s->arena, "coalition.%s.%.16s", s->kind->name, MK_HEX(&id));
}

static const char *launchd_home(void)
{
    const char *home = getenv("HOME"); /* tidy: ok, launchd finds agents there */

    return home != NULL && home[0] == '/' ? home : "/dev/null";
}

static const char *launchd_path(const struct supervised *s)
{
    return mk_arena_printf(s->arena, "%s/Library/LaunchAgents/%s.plist", launchd_home(),
                           launchd_label(s));
}

/* It is outside the host's directory, since launchd fails if it cannot open this file. */
static const char *launchd_error_log(const struct supervised *s)
{
    return mk_arena_printf(s->arena, "%s/Library/Logs/%s.log", launchd_home(), launchd_label(s));
}

/* The default file system ignores case. */
static bool launchd_is_below(const char *path, const char *folder)
{
    const size_t n = strlen(folder);

    return strncasecmp(path, folder, n) == 0 && (path[n] == '/' || path[n] == '\0');
}

/* The privacy settings guard these, and macOS does not ask the user on an agent's behalf. */
static const char *launchd_forbidden_folder(const struct supervised *s)
{
    static const char *const folders[] = {
        "Desktop", "Documents", "Downloads", "Library/Mobile Documents", "Library/CloudStorage",
        "/Volumes"};
    const char *home = supervisor_resolve(s->arena, launchd_home());

    for (size_t i = 0; i < MK_COUNT(folders); i++) {
        const char *folder = mk_files_join(s->arena, home, mk_str_of(folders[i]));

        if (launchd_is_below(s->dir, folder) || launchd_is_below(s->program, folder))
            return folder;
    }
    return NULL;
}

static const char *launchd_domain(const struct supervised *s)
{
    return mk_arena_printf(s->arena, "gui/%u", (unsigned)getuid());
}

static void launchd_tell(const struct supervised *s, const char *verb)
{
    const char *service = mk_arena_printf(s->arena, "%s/%s", launchd_domain(s), launchd_label(s));
    const char *output;

    supervisor_ask_manager(s, &output, (const char *[]){"launchctl", verb, service, NULL});
}

/* The domain exists only while the user is logged in at the screen. */
static bool launchd_is_possible(const struct supervised *s)
{
    const char *output;

    return supervisor_ask_manager(s, &output,
                                  (const char *[]){"launchctl", "print", launchd_domain(s), NULL});
}

static void launchd_put_string(struct mk_buf *out, const char *text)
{
    mk_buf_put_str(out, "    <string>");
    for (const char *p = text; *p != '\0'; p++)
        mk_buf_printf(out, strchr("&<>", *p) != NULL ? "&#%d;" : "%c", *p);
    mk_buf_put_str(out, "</string>\n");
}

/* Unless it is Interactive, launchd throttles the host's disk and timers. */
static struct mk_bytes launchd_plist(const struct supervised *s)
{
    const char *const argv[] = {"/bin/sh", "-c",    launchd_script, s->program,
                                "host",    "start", s->dir,         "--foreground"};
    struct mk_buf out = {0};

    mk_buf_printf(&out,
                  "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
                  "<!-- Written by `coalition host start`. `host stop` deletes it. -->\n"
                  "<plist version=\"1.0\"><dict>\n"
                  "  <key>Label</key><string>%s</string>\n"
                  "  <key>RunAtLoad</key><true/>\n"
                  "  <key>KeepAlive</key><dict><key>SuccessfulExit</key><false/></dict>\n"
                  "  <key>ExitTimeOut</key><integer>%u</integer>\n"
                  "  <key>ProcessType</key><string>Interactive</string>\n"
                  "  <key>StandardErrorPath</key>\n",
                  launchd_label(s), 2 * SUPERVISOR_STOP_GRACE_MS / 1000);
    launchd_put_string(&out, launchd_error_log(s));
    mk_buf_put_str(&out, "  <key>ProgramArguments</key><array>\n");
    for (size_t i = 0; i < MK_COUNT(argv); i++)
        launchd_put_string(&out, argv[i]);
    mk_buf_put_str(&out, "  </array>\n</dict></plist>\n");
    return mk_arena_keep_bytes(s->arena, &out);
}

static int launchd_install(const struct supervised *s, struct mk_fault *reterr)
{
    const char *path = launchd_path(s), *output;
    const char *const load[] = {"launchctl", "bootstrap", launchd_domain(s), path, NULL};
    int rv = mk_files_write(s->loop, path, 0, launchd_plist(s), reterr);

    if (rv != 0 || supervisor_holder(s->dir, SUPERVISOR_RUNS) != 0)
        return rv;
    rv = mk_files_write(s->loop, launchd_error_log(s), 0, MK_BYTES("", 0), reterr);
    if (rv != 0)
        return rv;
    launchd_tell(s, "bootout"); /* an agent that has ended stays loaded, with its old file */
    launchd_tell(s, "enable");
    if (supervisor_ask_manager(s, &output, load))
        return 0;
    return mk_fault(reterr, MK_EIO, "launchd did not start %s; --no-systemd works without it: %s",
                    launchd_label(s), output);
}

static int launchd_remove(const struct supervised *s, struct mk_fault *reterr)
{
    const char *path = launchd_path(s);

    if (access(path, F_OK) != 0)
        return 0;
    launchd_tell(s, "bootout");
    (void)unlink(launchd_error_log(s));
    if (unlink(path) != 0 && errno != ENOENT)
        return mk_fault(reterr, MK_EIO, "cannot delete %s: %s", path, strerror(errno));
    return 0;
}

const struct supervisor_manager supervisor_launchd = {
    .title = "launchd",
    .until_logout = "It STOPS when you log out, and starts when you log in. Nobody can reach it "
                    "while this Mac sleeps.",
    .is_possible = launchd_is_possible,
    .forbidden_folder = launchd_forbidden_folder,
    .error_log = launchd_error_log,
    .name = launchd_label,
    .path = launchd_path,
    .install = launchd_install,
    .remove = launchd_remove,
};
