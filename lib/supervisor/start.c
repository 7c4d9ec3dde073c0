/* start.c - starts and stops a host's supervisor from another process, and waits for it. */
#include "internal.h"

#include <internal/os.h>

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LOOK_MS 50u
#define NOTE_AFTER_MS (60 * LOOK_MS)
#define LOG_READ_MAX (2u << 20)
#define LOG_LINES 4u

static const struct supervisor_manager *start_manager(void)
{
    return mk_os_is_linux() ? &supervisor_systemd : &supervisor_launchd;
}

const char *supervisor_resolve(struct mk_arena *a, const char *path)
{
    char *found = mk_arena_take(a, PATH_MAX);
    const char *missing = "";
    char here[PATH_MAX];

    path = mk_files_join(a, getcwd(here, sizeof here), mk_str_of(path));
    while (realpath(path, found) == NULL) {
        if (strlen(path) <= 1)
            return missing;
        missing = mk_arena_printf(a, "/%s%s", basename(mk_arena_printf(a, "%s", path)), missing);
        path = dirname(mk_arena_printf(a, "%s", path));
    }
    return strcmp(found, "/") == 0 && *missing != '\0' ? missing
                                                       : mk_arena_printf(a, "%s%s", found, missing);
}

static bool start_is_plain(const char *path)
{
    bool plain = mk_utf8_valid(path, strlen(path));

    for (const char *p = path; *p != '\0'; p++)
        plain = plain && (unsigned char)*p >= ' ' && *p != '\x7f';
    return plain;
}

bool supervisor_has_plain_paths(const struct supervised *s)
{
    return start_is_plain(s->dir) && start_is_plain(s->program);
}

bool supervisor_has_flag(const struct supervised *s, enum supervisor_flag flag)
{
    return supervisor_holder(s->dir, flag) != 0;
}

const char *supervisor_log_path(const struct supervised *s)
{
    return mk_files_join(s->arena, s->dir, MK_STR(SUPERVISOR_LOG));
}

/* --- the unit --------------------------------------------------------------------------------- */

const char *supervisor_unit_path(const struct supervised *s)
{
    return start_manager()->path(s);
}

bool supervisor_has_unit(const struct supervised *s)
{
    return access(supervisor_unit_path(s), F_OK) == 0;
}

bool supervisor_wants_unit(const struct supervised *s, bool forbidden)
{
    const struct supervisor_manager *m = start_manager();
    const char *folder = m->forbidden_folder != NULL ? m->forbidden_folder(s) : NULL;

    if (supervisor_has_flag(s, SUPERVISOR_RUNS))
        return supervisor_has_unit(s);
    if (forbidden || !m->is_possible(s))
        return false;
    if (folder != NULL)
        s->note(s->note_arg,
                mk_arena_printf(s->arena,
                                "warning: %s may not read files in %s, so the host starts without "
                                "it, and may lose access when this terminal closes. To avoid that, "
                                "stop the host, move its directory and this program out of that "
                                "folder, and start it again",
                                m->title, folder));
    return folder == NULL;
}

int supervisor_install_unit(const struct supervised *s, struct mk_fault *reterr)
{
    return start_manager()->install(s, reterr);
}

int supervisor_remove_unit(const struct supervised *s, struct mk_fault *reterr)
{
    return start_manager()->remove(s, reterr);
}

/* The kernel's name would not do, because containers on Windows share that kernel. */
static bool start_is_in_wsl(void)
{
    const char *name = getenv("WSL_DISTRO_NAME"); /* tidy: ok, WSL sets it */

    return mk_os_is_linux() && ((name != NULL && *name != '\0') || access("/run/WSL", F_OK) == 0);
}

/* Services do not keep a distribution running. Lingering only makes the unit start with it. */
static struct supervisor_outlook start_outlook_in_wsl(const struct supervised *s, bool has_unit)
{
    const struct supervisor_manager *m = start_manager();
    const char *text = mk_arena_printf(
        s->arena,
        "Under WSL it STOPS soon after you close the last terminal, and does NOT start with "
        "Windows.\nOther machines cannot reach it through WSL's default network. For both, see "
        "\"On Windows\" in docs/how-to/keep-running.md.%s",
        has_unit ? "\nIt starts again when you open this distribution." : "");

    if (!has_unit)
        return (struct supervisor_outlook){.text = text};
    (void)m->linger(s);
    return (struct supervisor_outlook){m->name(s), "login", text};
}

struct supervisor_outlook supervisor_outlook(const struct supervised *s, bool has_unit)
{
    const struct supervisor_manager *m = start_manager();

    if (start_is_in_wsl())
        return start_outlook_in_wsl(s, has_unit);
    if (!has_unit)
        return (struct supervisor_outlook){
            .text = mk_arena_printf(s->arena,
                                    "It keeps running after you log out, unless this system kills "
                                    "a user's processes then.\n"
                                    "Without %s it does NOT start at boot.",
                                    m->title)};
    if (m->linger == NULL || !m->linger(s))
        return (struct supervisor_outlook){m->name(s), "login", m->until_logout};
    return (struct supervisor_outlook){
        m->name(s), "boot",
        "It keeps running after you log out, and starts when the machine boots."};
}

/* --- waiting and stopping --------------------------------------------------------------------- */

int supervisor_stop_node(const struct supervised *s, struct mk_fault *reterr)
{
    const int rv = supervisor_remove_unit(s, reterr);
    const pid_t supervisor = supervisor_holder(s->dir, SUPERVISOR_RUNS);

    if (supervisor < 0)
        return mk_fault(reterr, MK_EINUSE,
                        "the host of %s runs in another container; stop it there", s->shown);
    if (supervisor > 0 && kill(supervisor, SIGTERM) != 0 && errno != ESRCH)
        return mk_fault(reterr, MK_EIO, "cannot stop process %d: %s", (int)supervisor,
                        strerror(errno));
    for (uint32_t ms = 0; supervisor_has_flag(s, SUPERVISOR_RUNS); ms += LOOK_MS) {
        if (ms > 2 * SUPERVISOR_STOP_GRACE_MS)
            return mk_fault(reterr, MK_ETIMEDOUT, "the supervisor, process %d, has not stopped",
                            (int)supervisor);
        poll(NULL, 0, LOOK_MS);
    }
    return rv;
}

bool supervisor_wait(const struct supervised *s, uint32_t timeout_ms, bool is_new,
                     const char *progress)
{
    for (uint32_t ms = 0; !supervisor_has_flag(s, SUPERVISOR_READY); ms += LOOK_MS) {
        if (ms >= timeout_ms || (is_new && supervisor_has_flag(s, SUPERVISOR_FAILED)))
            return false;
        if (ms == NOTE_AFTER_MS && progress != NULL)
            s->note(s->note_arg, progress);
        poll(NULL, 0, LOOK_MS);
    }
    return true;
}

static void start_show_end_of(const struct supervised *s, const char *path)
{
    struct mk_buf log = {0};

    if (mk_files_read(s->loop, &log, path, 0, LOG_READ_MAX, NULL) == 0 && log.n > 0) {
        size_t from = --log.n;

        for (unsigned lines = 0; from > 0; from--) {
            if (log.p[from - 1] == '\n' && ++lines == LOG_LINES)
                break;
        }
        s->note(s->note_arg, mk_arena_printf(s->arena, "%s ends with:", path));
        for (struct mk_str rest = mk_str_of(mk_buf_text(&log) + from); rest.n > 0;) {
            const struct mk_str line = mk_str_cut(&rest, '\n');

            s->note(s->note_arg, mk_arena_printf(s->arena, "  %.*s", (int)line.n, line.p));
        }
    }
    mk_buf_done(&log);
}

void supervisor_show_log(const struct supervised *s)
{
    start_show_end_of(s, supervisor_log_path(s));
    if (start_manager()->error_log != NULL)
        start_show_end_of(s, start_manager()->error_log(s));
}
