/* unit.c - the systemd user unit that runs a host's supervisor. */
#include "gateway/directory/autostart.h"
#include "internal.h"
#include "start.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool society_manager_run(struct coa_tool *t, const char **ret_output, const char *const *argv)
{
    struct mk_buf out = {0};
    const bool ok = door_autostart_run(&out, argv);

    while (out.n > 0 && out.p[out.n - 1] == '\n')
        out.n--;
    *ret_output = mk_arena_keep(&t->arena, &out).p;
    return ok;
}

static bool unit_systemctl(struct coa_tool *t, const char **ret_output, const char *verb,
                           const char *name)
{
    return society_manager_run(t, ret_output,
                               (const char *[]){"systemctl", "--user", verb, name, NULL});
}

static bool unit_is_possible(struct coa_tool *t)
{
    const char *output;

    return unit_systemctl(t, &output, "show", "--property=Version");
}

static const char *unit_name(struct coa_tool *t, const char *dir)
{
    const struct mk_id id = mk_hash(mk_str_bytes(mk_str_of(dir)));

    return mk_arena_printf(&t->arena, "coalition-society-%.16s.service", MK_HEX(&id));
}

static const char *unit_path(struct coa_tool *t, const char *dir, const char *below)
{
    const char *config = getenv("XDG_CONFIG_HOME"); /* tidy: ok, systemd finds units by it */
    const char *home = getenv("HOME");              /* tidy: ok, the same */

    if (config == NULL || config[0] != '/')
        config = mk_arena_printf(&t->arena, "%s/.config", home != NULL ? home : "");
    return mk_arena_printf(&t->arena, "%s/systemd/user/%s%s", config, below, unit_name(t, dir));
}

static bool unit_exists(struct coa_tool *t, const char *dir)
{
    return door_path_exists(unit_path(t, dir, ""));
}

/* Every setting expands % specifiers, but only command lines have quotes and backslashes. */
static const char *unit_escape(struct mk_arena *a, const char *path, bool quoted)
{
    struct mk_buf out = {0};

    for (const char *p = path; *p != '\0'; p++) {
        if (*p == '%')
            mk_buf_put_u8(&out, '%');
        else if (quoted && (*p == '"' || *p == '\\'))
            mk_buf_put_u8(&out, '\\');
        mk_buf_put_u8(&out, (uint8_t)*p);
    }
    return mk_arena_keep(a, &out).p;
}

/* systemd refuses an executable whose path has quotes, hence the shell. The colon keeps it from
 * expanding variables. Status 2 means that DIR is no host's, and 127 that the program is gone. */
static struct mk_str unit_text(struct coa_tool *t, const char *dir)
{
    struct mk_arena *a = &t->arena;
    const char *plain = unit_escape(a, dir, false);

    return mk_str_of(mk_arena_printf(
        a,
        "# Written by `coalition society start`. `coalition society stop` deletes it.\n"
        "[Unit]\n"
        "Description=Host of a coalition society (%s)\n"
        "ConditionPathExists=%s/node.toml\n"
        "StartLimitIntervalSec=0\n\n"
        "[Service]\n"
        "ExecStart=:/bin/sh -c 'exec \"$0\" \"$@\"' \"%s\" society start \"%s\" --foreground\n"
        "Restart=on-failure\n"
        "RestartSec=2\n"
        "RestartPreventExitStatus=2 127\n"
        "KillMode=mixed\n"
        "OOMPolicy=continue\n\n"
        "[Install]\n"
        "WantedBy=default.target\n",
        plain, plain, unit_escape(a, society_program(t), true), unit_escape(a, dir, true)));
}

static int unit_install(struct coa_tool *t, const char *dir)
{
    const char *name = unit_name(t, dir), *output;
    struct mk_fault fault;
    const int rv =
        mk_files_write(t->loop, unit_path(t, dir, ""), 0, mk_str_bytes(unit_text(t, dir)), &fault);

    if (rv != 0)
        return coa_tool_fail(t, rv, &fault);
    if (unit_systemctl(t, &output, "enable", name) && unit_systemctl(t, &output, "start", name))
        return 0;
    return coa_tool_error(t, MK_EIO, "systemd did not start %s; --no-systemd works without it: %s",
                          name, output);
}

static int unit_remove(struct coa_tool *t, const char *dir)
{
    const char *paths[] = {unit_path(t, dir, "default.target.wants/"), unit_path(t, dir, "")};
    const char *output;

    if (!unit_exists(t, dir))
        return 0;
    unit_systemctl(t, &output, "stop", unit_name(t, dir));
    unit_systemctl(t, &output, "reset-failed", unit_name(t, dir));
    for (size_t i = 0; i < MK_COUNT(paths); i++) {
        if (unlink(paths[i]) != 0 && errno != ENOENT)
            return coa_tool_error(t, MK_EIO, "cannot delete %s: %s", paths[i], strerror(errno));
    }
    unit_systemctl(t, &output, "daemon-reload", NULL);
    return 0;
}

static bool unit_linger(struct coa_tool *t)
{
    const char *uid = mk_arena_printf(&t->arena, "%u", (unsigned)getuid()), *output;
    const char *show[] = {"loginctl", "show-user", uid, "--property=Linger", NULL};
    const char *enable[] = {"loginctl", "--no-ask-password", "enable-linger", uid, NULL};

    if (society_manager_run(t, &output, show) && strstr(output, "Linger=yes") != NULL)
        return true;
    if (!society_manager_run(t, &output, enable))
        return false;
    coa_tool_note(t, "Turned lingering on, so that your services run while you are logged out. "
                     "`loginctl disable-linger` turns it off.");
    return true;
}

const struct society_manager society_systemd = {
    .title = "systemd",
    .until_logout = "Lingering is off, so it STOPS when you log out, and starts when you log in. "
                    "To keep it running, and start it at boot:\n"
                    "  sudo loginctl enable-linger \"$USER\"",
    .is_possible = unit_is_possible,
    .name = unit_name,
    .exists = unit_exists,
    .install = unit_install,
    .remove = unit_remove,
    .linger = unit_linger,
};
