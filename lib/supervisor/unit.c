/* unit.c - the systemd user unit that runs a host's supervisor. */
#include "internal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool unit_systemctl(const struct supervised *s, const char **ret_output, const char *verb,
                           const char *name)
{
    return supervisor_ask_manager(s, ret_output,
                                  (const char *[]){"systemctl", "--user", verb, name, NULL});
}

static bool unit_is_possible(const struct supervised *s)
{
    const char *output;

    return unit_systemctl(s, &output, "show", "--property=Version");
}

static const char *unit_name(const struct supervised *s)
{
    const struct mk_id id = mk_hash(mk_str_bytes(mk_str_of(s->dir)));

    return mk_arena_printf(s->arena, "coalition-%s-%.16s.service", s->kind->name, MK_HEX(&id));
}

static const char *unit_path(const struct supervised *s, const char *below)
{
    const char *config = getenv("XDG_CONFIG_HOME"); /* tidy: ok, systemd finds units by it */
    const char *home = getenv("HOME");              /* tidy: ok, the same */

    if (config == NULL || config[0] != '/')
        config = mk_arena_printf(s->arena, "%s/.config", home != NULL ? home : "");
    return mk_arena_printf(s->arena, "%s/systemd/user/%s%s", config, below, unit_name(s));
}

static const char *unit_file(const struct supervised *s)
{
    return unit_path(s, "");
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
static struct mk_str unit_text(const struct supervised *s)
{
    struct mk_arena *a = s->arena;
    const char *plain = unit_escape(a, s->dir, false);

    return mk_str_of(mk_arena_printf(
        a,
        "# Written by `coalition host start`. `coalition host stop` deletes it.\n"
        "[Unit]\n"
        "Description=%s (%s)\n"
        "ConditionPathExists=%s/node.toml\n"
        "StartLimitIntervalSec=0\n\n"
        "[Service]\n"
        "ExecStart=:/bin/sh -c 'exec \"$0\" \"$@\"' \"%s\" host start \"%s\" --foreground\n"
        "Restart=on-failure\n"
        "RestartSec=2\n"
        "RestartPreventExitStatus=2 127\n"
        "KillMode=mixed\n"
        "OOMPolicy=continue\n\n"
        "[Install]\n"
        "WantedBy=default.target\n",
        s->kind->description, plain, plain, unit_escape(a, s->program, true),
        unit_escape(a, s->dir, true)));
}

static int unit_install(const struct supervised *s, struct mk_fault *reterr)
{
    const char *name = unit_name(s), *output;
    const int rv = mk_files_write(s->loop, unit_path(s, ""), 0, mk_str_bytes(unit_text(s)), reterr);

    if (rv != 0)
        return rv;
    if (unit_systemctl(s, &output, "enable", name) && unit_systemctl(s, &output, "start", name))
        return 0;
    return mk_fault(reterr, MK_EIO, "systemd did not start %s; --no-systemd works without it: %s",
                    name, output);
}

static int unit_remove(const struct supervised *s, struct mk_fault *reterr)
{
    const char *paths[] = {unit_path(s, "default.target.wants/"), unit_path(s, "")};
    const char *output;

    if (access(unit_file(s), F_OK) != 0)
        return 0;
    unit_systemctl(s, &output, "stop", unit_name(s));
    unit_systemctl(s, &output, "reset-failed", unit_name(s));
    for (size_t i = 0; i < MK_COUNT(paths); i++) {
        if (unlink(paths[i]) != 0 && errno != ENOENT)
            return mk_fault(reterr, MK_EIO, "cannot delete %s: %s", paths[i], strerror(errno));
    }
    unit_systemctl(s, &output, "daemon-reload", NULL);
    return 0;
}

static bool unit_linger(const struct supervised *s)
{
    const char *uid = mk_arena_printf(s->arena, "%u", (unsigned)getuid()), *output;
    const char *show[] = {"loginctl", "show-user", uid, "--property=Linger", NULL};
    const char *enable[] = {"loginctl", "--no-ask-password", "enable-linger", uid, NULL};

    if (supervisor_ask_manager(s, &output, show) && strstr(output, "Linger=yes") != NULL)
        return true;
    if (!supervisor_ask_manager(s, &output, enable))
        return false;
    s->note(s->note_arg, "Turned lingering on, so that your services run while you are logged out. "
                         "`loginctl disable-linger` turns it off.");
    return true;
}

const struct supervisor_manager supervisor_systemd = {
    .title = "systemd",
    .until_logout = "Lingering is off, so it STOPS when you log out, and starts when you log in. "
                    "To keep it running, and start it at boot:\n"
                    "  sudo loginctl enable-linger \"$USER\"",
    .is_possible = unit_is_possible,
    .name = unit_name,
    .path = unit_file,
    .install = unit_install,
    .remove = unit_remove,
    .linger = unit_linger,
};
