/* background.c - `host start` and `host stop` for a society, on top of lib/supervisor. Without a
 * unit, the host is listed for the user's gateways, which start it after a reboot. */
#include "gateway/directory/autostart.h"
#include "gateway/directory/roots.h"
#include "internal.h"
#include "supervisor/supervisor.h"

#include <internal/os.h>

#include <limits.h>

static const struct supervisor_kind background_kind = {
    .name = "society", .description = "Host of a coalition society", .ready_text = "\nready: "};

struct starting {
    struct coa_tool *t;
    struct supervised host;
    struct mk_id society;
    uint16_t timeout_s;
    bool has_unit;
};

static void background_note(void *t, const char *text)
{
    coa_tool_note(t, "%s", text);
}

static struct supervised background_host(struct coa_tool *t)
{
    return (struct supervised){&background_kind, .loop = t->loop, .arena = &t->arena,
                               .note = background_note, .note_arg = t};
}

const char *society_program(struct coa_tool *t)
{
    const char *path = mk_os_program(mk_arena_take(&t->arena, PATH_MAX));
    const struct supervised host = background_host(t);

    return path != NULL ? supervisor_lasting_path(&host, path) : "coalition";
}

static struct starting background_of(struct coa_tool *t)
{
    const char *typed = coa_tool_word(t, "DIR", 0);
    struct starting s = {t, background_host(t), .timeout_s = SUPERVISOR_TIMEOUT_S};

    s.host.dir = supervisor_resolve(&t->arena, typed);
    s.host.shown = society_quote(&t->arena, typed);
    return s;
}

static int background_check_host(const struct starting *s)
{
    if (door_path_exists(mk_files_join(&s->t->arena, s->host.dir, MK_STR("node.toml"))))
        return 0;
    return coa_tool_error(s->t, MK_EINVALID,
                          "%s has no node.toml; name the directory that `society new` or `society "
                          "host` made",
                          s->host.shown);
}

static int background_check_unsupervised(const struct starting *s)
{
    if (!society_is_running(s->t, s->host.dir) || supervisor_has_flag(&s->host, SUPERVISOR_RUNS))
        return 0;
    return coa_tool_error(s->t, MK_EINUSE,
                          "the host of %s runs without a supervisor; stop that process with "
                          "Ctrl-C or SIGTERM",
                          s->host.shown);
}

/* --- stopping --------------------------------------------------------------------------------- */

bool society_starts_by_itself(const char *dir)
{
    struct mk_arena a = {0};
    const struct supervised host = {&background_kind, supervisor_resolve(&a, dir), .arena = &a};
    const bool starts = door_autostart_has(host.dir) || supervisor_has_unit(&host);

    mk_arena_done(&a);
    return starts;
}

const char *society_unit_path(struct mk_arena *a, const char *dir)
{
    return supervisor_unit_path(
        &(struct supervised){&background_kind, supervisor_resolve(a, dir), .arena = a});
}

static int background_undo(const struct starting *s)
{
    struct mk_fault fault;

    door_autostart_remove(s->host.dir);
    return coa_tool_fail(s->t, supervisor_stop_node(&s->host, &fault), &fault);
}

int society_stop(struct coa_tool *t)
{
    const struct starting s = background_of(t);
    struct mk_fault fault;
    int status = coa_tool_fail(t, door_folder_check_user(s.host.dir, &fault), &fault);
    const bool started =
        status == 0 && (door_autostart_remove(s.host.dir) || supervisor_has_unit(&s.host) ||
                        supervisor_has_flag(&s.host, SUPERVISOR_RUNS));

    if (status == 0)
        status = started ? background_undo(&s) : background_check_host(&s);
    if (status == 0)
        status = background_check_unsupervised(&s);
    if (status == 0)
        coa_tool_print(t, "The host of %s %s, and will not start by itself.", s.host.shown,
                       started ? "is stopped" : "was not running");
    return status;
}

/* --- starting --------------------------------------------------------------------------------- */

static int background_check(struct starting *s)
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
        status = background_check_host(s);
    if (status == 0 && !coa_tool_has(t, "--resume") && !coa_tool_has(t, "--foreground") &&
        door_roots_remember(t->loop, m.folder, m.charter->coalition.peers, &fault) != 0)
        coa_tool_note(t, "warning: %s", fault.text);
    membership_done(&m);
    if (status == 0)
        s->host.program = society_program(t);
    if (status != 0 || supervisor_has_plain_paths(&s->host))
        return status;
    return coa_tool_error(
        t, MK_EINVALID,
        "the paths of the directory and of this program must be UTF-8 without "
        "control characters; rename them, or use `coalition host start --unsupervised`");
}

static int background_install(struct starting *s, bool running)
{
    const struct supervised *h = &s->host;
    struct mk_fault fault;
    int rv;

    s->has_unit = supervisor_wants_unit(h, coa_tool_has(s->t, "--no-systemd"));
    if (s->has_unit) {
        door_autostart_remove(h->dir);
        return coa_tool_fail(s->t, supervisor_install_unit(h, &fault), &fault);
    }
    rv = supervisor_remove_unit(h, &fault);
    if (rv == 0)
        rv = door_autostart_add(h->loop, h->dir, h->program, &s->society, &fault);
    if (rv == 0 && !running)
        rv = supervisor_detach(h, &fault);
    return coa_tool_fail(s->t, rv, &fault);
}

static bool background_wait(const struct starting *s, bool is_new)
{
    const char *progress =
        mk_arena_printf(&s->t->arena,
                        "waiting up to %u s for the host; if it is new, `coalition society "
                        "members` on another host shows the votes that it needs",
                        s->timeout_s);

    return supervisor_wait(&s->host, 1000u * s->timeout_s, is_new, s->t->json ? NULL : progress);
}

static void background_print(const struct starting *s, bool ready)
{
    struct coa_tool *t = s->t;
    const struct supervisor_outlook o = supervisor_outlook(&s->host, s->has_unit);
    const char *log = supervisor_log_path(&s->host);

    if (t->json) {
        web_print(t, json_pack("{s:b, s:i, s:s?, s:s, s:s}", "ready", ready, "pid",
                               (int)supervisor_holder(s->host.dir, SUPERVISOR_RUNS), "unit", o.unit,
                               "starts_at", o.unit != NULL ? o.starts_at : "gateway", "log", log));
        return;
    }
    coa_tool_print(t, "The host of %s is %s. It restarts after a crash.\n%s%s\n", s->host.shown,
                   ready ? "ready" : "started", o.text,
                   o.unit != NULL ? ""
                                  : " After a reboot it starts when one of your agents on this "
                                    "machine uses the society, or when you repeat this command.");
    if (o.unit != NULL)
        coa_tool_print(t, "  unit  %s", o.unit);
    coa_tool_print(t, "  log   %s\n  stop  coalition host stop %s", log, s->host.shown);
}

static int background_report(const struct starting *s, bool is_new)
{
    const bool ready = background_wait(s, is_new);
    const bool failed = supervisor_has_flag(&s->host, SUPERVISOR_FAILED) ||
                        !supervisor_has_flag(&s->host, SUPERVISOR_RUNS);

    if (!ready)
        supervisor_show_log(&s->host);
    if (!ready && failed && is_new) {
        background_undo(s);
        return coa_tool_error(s->t, MK_EIO,
                              "the host did not start, and will not be restarted; `coalition "
                              "doctor %s` checks its files and disk",
                              s->host.shown);
    }
    background_print(s, ready);
    if (ready)
        return 0;
    return coa_tool_error(s->t, MK_ETIMEDOUT,
                          "the host is not ready after %u s, and keeps trying; %s; run `coalition "
                          "doctor %s`",
                          s->timeout_s,
                          failed ? "its last run failed"
                                 : "it may be waiting for the other hosts, or for their votes (see "
                                   "`coalition society members`)",
                          s->host.shown);
}

/* Nobody may be watching, so a failure is retried and undoes nothing. */
static int background_resume(const struct starting *s, bool running)
{
    struct mk_fault fault;
    const int status =
        running ? 0 : coa_tool_fail(s->t, supervisor_detach(&s->host, &fault), &fault);

    if (status != 0 || background_wait(s, !running))
        return status;
    return coa_tool_error(s->t, MK_ETIMEDOUT, "the host is not ready yet; see %s",
                          supervisor_log_path(&s->host));
}

int society_start(struct coa_tool *t)
{
    struct starting s = background_of(t);
    const bool running = supervisor_has_flag(&s.host, SUPERVISOR_RUNS);
    struct mk_fault fault;
    int status = background_check(&s);

    if (status == 0 && s.timeout_s == 0)
        status = coa_tool_misuse(t, "--timeout: expected at least 1s");
    if (status == 0 && coa_tool_has(t, "--foreground"))
        return coa_tool_fail(t, supervisor_run(&s.host, &fault), &fault);
    if (status == 0)
        status = background_check_unsupervised(&s);
    if (status != 0)
        return status;
    if (coa_tool_has(t, "--resume"))
        return background_resume(&s, running);
    status = background_install(&s, running);
    if (status != 0 && !running)
        background_undo(&s);
    return status != 0 ? status : background_report(&s, !running);
}
