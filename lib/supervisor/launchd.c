/* launchd.c - the launchd agent that runs a host's supervisor on macOS. */
#include "gateway/directory/autostart.h"
#include "internal.h"
#include "start.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* launchd repeats a failed start for ever, so a missing program or directory counts as success. */
#define START_SCRIPT "test -x \"$0\" && test -e \"$3/node.toml\" || exit 0; exec \"$0\" \"$@\""

static const char *launchd_label(struct coa_tool *t, const char *dir)
{
    const struct mk_id id = mk_hash(mk_str_bytes(mk_str_of(dir)));

    return mk_arena_printf(&t->arena, "coalition.society.%.16s", MK_HEX(&id));
}

static const char *launchd_path(struct coa_tool *t, const char *dir)
{
    const char *home = getenv("HOME"); /* tidy: ok, launchd finds agents there */

    return mk_arena_printf(&t->arena, "%s/Library/LaunchAgents/%s.plist",
                           home != NULL && home[0] == '/' ? home : "/dev/null",
                           launchd_label(t, dir));
}

static const char *launchd_domain(struct coa_tool *t)
{
    return mk_arena_printf(&t->arena, "gui/%u", (unsigned)getuid());
}

static void launchd_tell(struct coa_tool *t, const char *verb, const char *dir)
{
    const char *service =
        mk_arena_printf(&t->arena, "%s/%s", launchd_domain(t), launchd_label(t, dir));
    const char *output;

    society_manager_run(t, &output, (const char *[]){"launchctl", verb, service, NULL});
}

/* The domain exists only while the user is logged in at the screen. */
static bool launchd_is_possible(struct coa_tool *t)
{
    const char *output;

    return society_manager_run(t, &output,
                               (const char *[]){"launchctl", "print", launchd_domain(t), NULL});
}

static bool launchd_exists(struct coa_tool *t, const char *dir)
{
    return door_path_exists(launchd_path(t, dir));
}

static void launchd_put_argument(struct mk_buf *out, const char *text)
{
    mk_buf_put_str(out, "    <string>");
    for (const char *p = text; *p != '\0'; p++)
        mk_buf_printf(out, strchr("&<>", *p) != NULL ? "&#%d;" : "%c", *p);
    mk_buf_put_str(out, "</string>\n");
}

/* Unless it is Interactive, launchd throttles the host's disk and timers. */
static struct mk_bytes launchd_plist(struct coa_tool *t, const char *dir)
{
    const char *const argv[] = {"/bin/sh", "-c",    START_SCRIPT, society_program(t),
                                "society", "start", dir,          "--foreground"};
    struct mk_buf out = {0};

    mk_buf_printf(&out,
                  "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
                  "<!-- Written by `coalition society start`. `society stop` deletes it. -->\n"
                  "<plist version=\"1.0\"><dict>\n"
                  "  <key>Label</key><string>%s</string>\n"
                  "  <key>RunAtLoad</key><true/>\n"
                  "  <key>KeepAlive</key><dict><key>SuccessfulExit</key><false/></dict>\n"
                  "  <key>ExitTimeOut</key><integer>%u</integer>\n"
                  "  <key>ProcessType</key><string>Interactive</string>\n"
                  "  <key>ProgramArguments</key><array>\n",
                  launchd_label(t, dir), 2 * SOCIETY_STOP_GRACE_MS / 1000);
    for (size_t i = 0; i < MK_COUNT(argv); i++)
        launchd_put_argument(&out, argv[i]);
    mk_buf_put_str(&out, "  </array>\n</dict></plist>\n");
    return mk_arena_keep_bytes(&t->arena, &out);
}

static int launchd_install(struct coa_tool *t, const char *dir)
{
    const char *path = launchd_path(t, dir), *output;
    const char *const load[] = {"launchctl", "bootstrap", launchd_domain(t), path, NULL};
    struct mk_fault fault;
    const int rv = mk_files_write(t->loop, path, 0, launchd_plist(t, dir), &fault);

    if (rv != 0 || door_autostart_holder(dir, AUTOSTART_SUPERVISED) != 0)
        return coa_tool_fail(t, rv, &fault);
    launchd_tell(t, "bootout", dir); /* an agent that has ended stays loaded, with its old file */
    launchd_tell(t, "enable", dir);
    if (society_manager_run(t, &output, load))
        return 0;
    return coa_tool_error(t, MK_EIO, "launchd did not start %s; --no-systemd works without it: %s",
                          launchd_label(t, dir), output);
}

static int launchd_remove(struct coa_tool *t, const char *dir)
{
    const char *path = launchd_path(t, dir);

    if (!door_path_exists(path))
        return 0;
    launchd_tell(t, "bootout", dir);
    if (unlink(path) != 0 && errno != ENOENT)
        return coa_tool_error(t, MK_EIO, "cannot delete %s: %s", path, strerror(errno));
    return 0;
}

const struct society_manager society_launchd = {
    .title = "launchd",
    .until_logout = "It STOPS when you log out, and starts when you log in. Nobody can reach it "
                    "while this Mac sleeps.",
    .is_possible = launchd_is_possible,
    .name = launchd_label,
    .exists = launchd_exists,
    .install = launchd_install,
    .remove = launchd_remove,
};
