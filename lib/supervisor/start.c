/* start.c - `society start` and `society stop`. */
#include "start.h"
#include "gateway/directory/autostart.h"
#include "gateway/directory/roots.h"
#include "internal.h"

#include <internal/os.h>

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define LOOK_MS 50u
#define NOTE_AFTER_MS (60 * LOOK_MS)
#define START_TIMEOUT_S 30u
#define LOG_READ_MAX (2u << 20)
#define LOG_LINES 4u

struct starting {
    struct coa_tool *t;
    const char *dir;   /* absolute */
    const char *shown; /* as it was typed, and quoted for a shell */
    struct mk_id society;
    uint16_t timeout_s;
    const struct society_manager *manager;
    bool managed;
};

/* The path names the unit, so it must be the same after the directory has been deleted. */
static const char *start_resolve(struct mk_arena *a, const char *path)
{
    char *found = mk_arena_take(a, PATH_MAX);
    const char *missing = "";

    path = door_path_absolute(a, path);
    while (realpath(path, found) == NULL) {
        if (strlen(path) <= 1)
            return missing;
        missing = mk_arena_printf(a, "/%s%s", basename(mk_arena_printf(a, "%s", path)), missing);
        path = dirname(mk_arena_printf(a, "%s", path));
    }
    return strcmp(found, "/") == 0 && *missing != '\0' ? missing
                                                       : mk_arena_printf(a, "%s%s", found, missing);
}

static struct starting start_of(struct coa_tool *t)
{
    const char *typed = coa_tool_word(t, "DIR", 0);

    return (struct starting){t, start_resolve(&t->arena, typed), society_quote(&t->arena, typed),
                             .timeout_s = START_TIMEOUT_S,
                             .manager = mk_os_is_linux() ? &society_systemd : &society_launchd};
}

static bool start_has(const struct starting *s, enum autostart_flag flag)
{
    return door_autostart_holder(s->dir, flag) != 0;
}

static const char *start_file(const struct starting *s, const char *name)
{
    return mk_files_join(&s->t->arena, s->dir, mk_str_of(name));
}

static int start_check_host(const struct starting *s)
{
    if (door_path_exists(start_file(s, "node.toml")))
        return 0;
    return coa_tool_error(s->t, MK_EINVALID,
                          "%s has no node.toml; name the directory that `society new` or `society "
                          "host` made",
                          s->shown);
}

static int start_check_unsupervised(const struct starting *s)
{
    if (!society_is_running(s->t, s->dir) || start_has(s, AUTOSTART_SUPERVISED))
        return 0;
    return coa_tool_error(s->t, MK_EINUSE,
                          "the host of %s was started by `society run`; stop that process with "
                          "Ctrl-C or SIGTERM",
                          s->shown);
}

/* --- stopping --------------------------------------------------------------------------------- */

static int start_undo(const struct starting *s)
{
    const int status = s->manager->remove(s->t, s->dir);
    const pid_t supervisor = door_autostart_holder(s->dir, AUTOSTART_SUPERVISED);

    door_autostart_remove(s->dir);
    if (supervisor < 0)
        return coa_tool_error(s->t, MK_EINUSE,
                              "the host of %s runs in another container; stop it there", s->shown);
    if (supervisor > 0 && kill(supervisor, SIGTERM) != 0 && errno != ESRCH)
        return coa_tool_error(s->t, MK_EIO, "cannot stop process %d: %s", (int)supervisor,
                              strerror(errno));
    for (uint32_t ms = 0; start_has(s, AUTOSTART_SUPERVISED); ms += LOOK_MS) {
        if (ms > 2 * SOCIETY_STOP_GRACE_MS)
            return coa_tool_error(s->t, MK_ETIMEDOUT, "the supervisor, process %d, has not stopped",
                                  (int)supervisor);
        coa_tool_pause(s->t, LOOK_MS);
    }
    return status;
}

int society_stop(struct coa_tool *t)
{
    const struct starting s = start_of(t);
    struct mk_fault fault;
    int status = coa_tool_fail(t, door_folder_check_user(s.dir, &fault), &fault);
    const bool started =
        status == 0 && (door_autostart_remove(s.dir) || s.manager->exists(t, s.dir) ||
                        start_has(&s, AUTOSTART_SUPERVISED));

    if (status == 0)
        status = started ? start_undo(&s) : start_check_host(&s);
    if (status == 0)
        status = start_check_unsupervised(&s);
    if (status == 0)
        coa_tool_print(t, "The host of %s %s, and will not start by itself.", s.shown,
                       started ? "is stopped" : "was not running");
    return status;
}

/* --- starting --------------------------------------------------------------------------------- */

static int start_check_path(struct coa_tool *t, const char *path)
{
    bool plain = mk_utf8_valid(path, strlen(path));

    for (const char *p = path; *p != '\0'; p++)
        plain = plain && (unsigned char)*p >= ' ' && *p != '\x7f';
    if (plain)
        return 0;
    return coa_tool_error(t, MK_EINVALID,
                          "the paths of the directory and of this program must be UTF-8 without "
                          "control characters; rename them, or use `coalition society run`");
}

static int start_check(struct starting *s)
{
    struct coa_tool *t = s->t;
    struct membership m = {0};
    struct mk_fault fault;
    int status = coa_tool_value(t, "--timeout", 0, &mk_u16_type, &s->timeout_s);

    if (status == 0)
        status = society_open(t, &m, coa_tool_word(t, "DIR", 0));
    if (status == 0)
        s->society = m.charter->ids.coalition_id;
    if (status == 0)
        status = start_check_host(s);
    if (status == 0 && !coa_tool_has(t, "--resume") && !coa_tool_has(t, "--foreground") &&
        door_roots_remember(t->loop, m.folder, m.charter->coalition.peers, &fault) != 0)
        coa_tool_note(t, "warning: %s", fault.text);
    membership_done(&m);
    if (status == 0)
        status = start_check_path(t, s->dir);
    return status != 0 ? status : start_check_path(t, society_program(t));
}

/* Repeating it records the program's present path, and leaves a running host alone. */
static int start_install(struct starting *s, bool running)
{
    struct coa_tool *t = s->t;
    struct mk_fault fault;
    int status;

    s->managed = running ? s->manager->exists(t, s->dir)
                         : !coa_tool_has(t, "--no-systemd") && s->manager->is_possible(t);
    if (s->managed) {
        door_autostart_remove(s->dir);
        return s->manager->install(t, s->dir);
    }
    status = s->manager->remove(t, s->dir);
    if (status == 0)
        status = coa_tool_fail(
            t, door_autostart_add(t->loop, s->dir, society_program(t), &s->society, &fault),
            &fault);
    return status != 0 || running ? status : society_supervise_detached(t, s->dir);
}

static void start_show_log(const struct starting *s)
{
    const char *path = start_file(s, AUTOSTART_LOG);
    struct mk_buf log = {0};

    if (mk_files_read(s->t->loop, &log, path, 0, LOG_READ_MAX, NULL) == 0 && log.n > 0) {
        size_t from = --log.n;

        for (unsigned lines = 0; from > 0; from--) {
            if (log.p[from - 1] == '\n' && ++lines == LOG_LINES)
                break;
        }
        coa_tool_note(s->t, "%s ends with:", path);
        for (struct mk_str rest = mk_str_of(mk_buf_text(&log) + from); rest.n > 0;) {
            const struct mk_str line = mk_str_cut(&rest, '\n');

            coa_tool_note(s->t, "  %.*s", SOCIETY_STR(line));
        }
    }
    mk_buf_done(&log);
}

/* Returns whether the host is ready. A new supervisor's first failure ends the wait. */
static bool start_wait(const struct starting *s, bool is_new)
{
    for (uint32_t ms = 0; !start_has(s, AUTOSTART_READY); ms += LOOK_MS) {
        if (ms >= 1000u * s->timeout_s || (is_new && start_has(s, AUTOSTART_FAILED)))
            return false;
        if (ms == NOTE_AFTER_MS && !s->t->json)
            coa_tool_note(s->t,
                          "waiting up to %u s for the host; if it is new, `coalition society "
                          "members` on another host shows the votes that it needs",
                          s->timeout_s);
        coa_tool_pause(s->t, LOOK_MS);
    }
    return true;
}

static const char *start_promise(const struct starting *s, bool lingers)
{
    if (lingers)
        return "It keeps running after you log out, and starts when the machine boots.";
    if (s->managed)
        return s->manager->until_logout;
    return mk_arena_printf(
        &s->t->arena,
        "It keeps running after you log out, unless this system kills a user's processes then.\n"
        "Without %s it does NOT start at boot. After a reboot it starts when one of your "
        "agents on this machine uses the society, or when you repeat this command.",
        s->manager->title);
}

static void start_print(const struct starting *s, bool ready)
{
    struct coa_tool *t = s->t;
    const bool lingers = s->managed && s->manager->linger != NULL && s->manager->linger(t);
    const char *unit = s->managed ? s->manager->name(t, s->dir) : NULL;
    const char *log = start_file(s, AUTOSTART_LOG);
    const char *after_reboot = lingers ? "boot" : s->managed ? "login" : "gateway";

    if (t->json) {
        web_print(t, json_pack("{s:b, s:i, s:s?, s:s, s:s}", "ready", ready, "pid",
                               (int)door_autostart_holder(s->dir, AUTOSTART_SUPERVISED), "unit",
                               unit, "starts_at", after_reboot, "log", log));
        return;
    }
    coa_tool_print(t, "The host of %s is %s. It restarts after a crash.\n%s\n", s->shown,
                   ready ? "ready" : "started", start_promise(s, lingers));
    if (unit != NULL)
        coa_tool_print(t, "  unit  %s", unit);
    coa_tool_print(t, "  log   %s\n  stop  coalition society stop %s", log, s->shown);
}

static int start_report(const struct starting *s, bool is_new)
{
    const bool ready = start_wait(s, is_new);
    const bool failed = start_has(s, AUTOSTART_FAILED) || !start_has(s, AUTOSTART_SUPERVISED);

    if (!ready)
        start_show_log(s);
    if (!ready && failed && is_new) {
        start_undo(s);
        return coa_tool_error(s->t, MK_EIO,
                              "the host did not start, and will not be restarted; `coalition "
                              "doctor %s` checks its files and disk",
                              s->shown);
    }
    start_print(s, ready);
    if (ready)
        return 0;
    return coa_tool_error(s->t, MK_ETIMEDOUT,
                          "the host is not ready after %u s, and keeps trying; %s; run `coalition "
                          "doctor %s`",
                          s->timeout_s,
                          failed ? "its last run failed"
                                 : "it may be waiting for the other hosts, or for their votes (see "
                                   "`coalition society members`)",
                          s->shown);
}

/* Nobody may be watching, so a failure is retried and undoes nothing. */
static int start_resume(const struct starting *s, bool running)
{
    const int status = running ? 0 : society_supervise_detached(s->t, s->dir);

    if (status != 0 || start_wait(s, !running))
        return status;
    return coa_tool_error(s->t, MK_ETIMEDOUT, "the host is not ready yet; see %s",
                          start_file(s, AUTOSTART_LOG));
}

int society_start(struct coa_tool *t)
{
    struct starting s = start_of(t);
    const bool running = start_has(&s, AUTOSTART_SUPERVISED);
    int status = start_check(&s);

    if (status == 0 && s.timeout_s == 0)
        status = coa_tool_misuse(t, "--timeout: expected at least 1s");
    if (status == 0 && coa_tool_has(t, "--foreground"))
        return society_supervise(t, s.dir);
    if (status == 0)
        status = start_check_unsupervised(&s);
    if (status != 0)
        return status;
    if (coa_tool_has(t, "--resume"))
        return start_resume(&s, running);
    status = start_install(&s, running);
    if (status != 0 && !running)
        start_undo(&s);
    return status != 0 ? status : start_report(&s, !running);
}
