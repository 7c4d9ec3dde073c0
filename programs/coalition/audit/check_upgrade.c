/* check_upgrade.c - `coalition check upgrade`: tries pending upgrades on real data (upgrade.h). */
#include "check.h"
#include "operate/restore.h"
#include "target.h"
#include "upgrade.h"

#include <internal/os.h>
#include <internal/restarts.h>
#include <mosaik/text.h>

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define UPGRADE_PROGRESS_MS 3000
#define UPGRADE_VALUE_SHOWN 120u

struct upgrade_check {
    struct upgrade_trial trial;
    const char *store_key;
    struct mk_buf lines; /* from the child */
    struct mk_arena arena;
};

/* --- the child -------------------------------------------------------------------------------- */

static void upgrade_print_progress(const struct upgrade_progress *p, uint64_t seconds)
{
    if (p->revision > 0)
        complain(STATUS_DONE, "%s: upgrading to revision %u (%" PRIu64 " s)", p->component,
                 (unsigned)p->revision, seconds);
    else if (p->component[0] != '\0')
        complain(STATUS_DONE, "%s: replaying its log, %" PRIu64 " rules so far (%" PRIu64 " s)",
                 p->component, (uint64_t)p->rules, seconds);
}

/* Reads until the child closes the pipe. */
static void upgrade_collect(struct upgrade_check *c, int fd)
{
    const uint64_t began_ns = mk_os_clock_ns();

    for (;;) {
        char chunk[4096];
        ssize_t n;

        if (poll(&(struct pollfd){fd, POLLIN, 0}, 1, UPGRADE_PROGRESS_MS) <= 0) {
            upgrade_print_progress(c->trial.progress, (mk_os_clock_ns() - began_ns) / MK_S);
            continue;
        }
        n = mk_os_read(fd, chunk, sizeof chunk);
        if (n <= 0)
            return;
        mk_buf_put(&c->lines, chunk, (size_t)n);
    }
}

/* What the rules print goes to standard error, so that it cannot break the report. */
static void upgrade_be_child(const struct upgrade_check *c, int fd)
{
    FILE *results = fdopen(fd, "w");
    int status = STATUS_CHECK;

    (void)signal(SIGINT, SIG_DFL);
    mk_os_forbid_core_files();
    if (results != NULL && dup2(STDERR_FILENO, STDOUT_FILENO) >= 0)
        status = upgrade_trial_run(&c->trial, results);
    (void)fflush(NULL);
    _exit(status);
}

/* Returns the child's own status. If it could not report, ret_death says why. */
static int upgrade_run_child(struct upgrade_check *c, struct mk_fault *ret_death)
{
    const struct upgrade_progress *p = c->trial.progress;
    int fds[2], ended;
    pid_t child;

    (void)fflush(NULL);
    if (mk_os_pipe(fds) != 0)
        return complain(STATUS_CHECK, "cannot open a pipe: %s", strerror(errno));
    child = mk_os_fork_tied(SIGKILL);
    if (child == 0)
        upgrade_be_child(c, fds[1]);
    close(fds[1]);
    if (child < 0) {
        close(fds[0]);
        return complain(STATUS_CHECK, "cannot start a process: %s", strerror(errno));
    }
    upgrade_collect(c, fds[0]);
    ended = mk_os_wait(child);
    mk_os_untie(child);
    close(fds[0]);
    organism_guard_set_limits(&p->limits);
    if (p->death.cause != MK_GUARD_FINISHED)
        mk_fault(ret_death, 0, "%s", organism_guard_describe(&c->arena, p->death));
    else if (!WIFSIGNALED(ended))
        return WEXITSTATUS(ended);
    else
        return complain(STATUS_CHECK, "the trial was ended: %s", strsignal(WTERMSIG(ended)));
    return STATUS_DONE;
}

/* --- the report ------------------------------------------------------------------------------- */

static void upgrade_print_value(const char *before, const json_t *value)
{
    struct mk_buf text = {0};

    if (value == NULL)
        return;
    mk_json_dump(&text, value, JSON_COMPACT | JSON_ENCODE_ANY | JSON_ENSURE_ASCII);
    printf("%s%.*s%s", before, (int)mk_min(text.n, UPGRADE_VALUE_SHOWN), mk_buf_text(&text),
           text.n > UPGRADE_VALUE_SHOWN ? "..." : "");
    mk_buf_done(&text);
}

/* Of a struct, only the fields that differ from `other`: a long value would be cut before them. */
static void upgrade_print_difference(const char *before, json_t *value, const json_t *other)
{
    json_t *shown = json_copy(value), *field;
    const char *name;

    json_object_foreach(value, name, field)
    {
        if (json_equal(field, json_object_get(other, name)))
            json_object_del(shown, name);
    }
    upgrade_print_value(before, shown);
    json_decref(shown);
}

static void upgrade_print_changes(const char *kind, const char *name, const json_t *changes)
{
    const json_t *examples = json_object_get(changes, "examples");

    printf("  %s%s%s: %lld added, %lld changed, %lld removed\n", kind, name[0] != '\0' ? " " : "",
           name, number_of(changes, "added"), number_of(changes, "changed"),
           number_of(changes, "removed"));
    for (size_t i = 0; i < json_array_size(examples); i++) {
        const json_t *e = json_array_get(examples, i), *key = json_object_get(e, "key");
        json_t *before = json_object_get(e, "before"), *after = json_object_get(e, "after");
        const char *separator = key != NULL ? ": " : " ";

        printf("    %-7s", text_at(e, "change"));
        upgrade_print_value(" ", key);
        upgrade_print_difference(separator, before, after);
        upgrade_print_difference(before != NULL ? " -> " : separator, after, before);
        putchar('\n');
    }
}

static void upgrade_print(const json_t *u)
{
    const json_t *surfaces = json_object_get(u, "surfaces");

    printf("%s: %s: revision %lld, after entry %lld: %s\n", text_at(u, "member"),
           text_at(u, "component"), number_of(u, "revision"), number_of(u, "entry"),
           flag_at(u, "ok") ? "ok" : "failed");
    for (size_t i = 0; i < json_array_size(surfaces); i++) {
        const json_t *s = json_array_get(surfaces, i);

        upgrade_print_changes(text_at(s, "kind"), text_at(s, "name"), s);
    }
    if (json_object_get(u, "timers") != NULL)
        upgrade_print_changes("timers", "", json_object_get(u, "timers"));
    if (json_object_get(u, "rule_ms") == NULL)
        return;
    printf("  time: %lld of %lld ms in the rule; a member pauses for %lld ms\n",
           number_of(u, "rule_ms"), number_of(u, "limit_ms"), number_of(u, "total_ms"));
    printf("  size: %lld of %lld bytes of changes\n", number_of(u, "bytes"),
           number_of(u, "limit_bytes"));
}

static json_t *upgrade_results(const struct upgrade_check *c, const struct mk_fault *death)
{
    const struct upgrade_progress *p = c->trial.progress;
    struct mk_str rest = mk_buf_str(&c->lines);
    json_t *all = json_array();

    while (rest.n > 0) {
        const struct mk_str line = mk_str_cut(&rest, '\n');

        json_array_append_new(all, json_loadb(line.p, line.n, JSON_ALLOW_NUL, NULL));
    }
    if (death->text[0] != '\0')
        json_array_append_new(all,
                              json_pack("{s:s, s:s, s:I, s:i, s:s}", "member", p->member,
                                        "component", p->component, "entry", (json_int_t)p->entry,
                                        "revision", (int)p->revision, "error", death->text));
    return all;
}

static void upgrade_warn_of_growth(const json_t *u)
{
    const json_t *grown = json_object_get(u, "grown");
    struct mk_buf names = {0};

    for (size_t i = 0; i < json_array_size(grown); i++)
        mk_buf_printf(&names, "%s%s", i > 0 ? ", " : "",
                      json_string_value(json_array_get(grown, i)));
    if (names.n > 0)
        complain(
            STATUS_DONE,
            "warning: %s: revision %lld adds fields or variants to %s. A client with the "
            "earlier types does not see a new field, and cannot read a value with a new variant; "
            "upgrade the readers first (docs/reference/revisions.md, \"Old clients\")",
            text_at(u, "component"), number_of(u, "revision"), mk_buf_text(&names));
    mk_buf_done(&names);
}

static int upgrade_report(json_t *taken, bool json)
{
    char source[MK_BUILD_ID_TEXT];
    int status = STATUS_DONE;

    for (size_t i = 0; i < json_array_size(taken); i++) {
        json_t *u = json_array_get(taken, i);
        const bool ok = json_is_null(json_object_get(u, "error"));

        json_object_set_new(u, "ok", json_boolean(ok));
        if (!json)
            upgrade_print(u);
        (void)fflush(stdout);
        upgrade_warn_of_growth(u);
        if (!ok)
            status =
                complain(STATUS_CHECK,
                         "%s: the upgrade to revision %lld failed: %s; fix the rule or the "
                         "data before you deploy",
                         text_at(u, "component"), number_of(u, "revision"), text_at(u, "error"));
        else if (number_of(u, "rule_ms") > number_of(u, "limit_ms") / 2)
            complain(STATUS_DONE, "warning: the rule used over half of its time, so it may fail on "
                                  "a slower or busier host");
    }
    if (json)
        print_report(json_pack("{s:b, s:O, s:s}", "ok", status == STATUS_DONE, "upgrades", taken,
                               "source", mk_process_source(source)));
    json_decref(taken);
    return status;
}

/* --- the command ------------------------------------------------------------------------------ */

static int upgrade_check(struct upgrade_check *c, bool json)
{
    struct upgrade_progress *p =
        mmap(NULL, sizeof *p, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct mk_fault death = {{0}};
    int status;

    if (p == MAP_FAILED)
        return complain(STATUS_CHECK, "cannot map memory: %s", strerror(errno));
    c->trial.progress = p;
    status = upgrade_run_child(c, &death);
    if (status == STATUS_DONE && death.text[0] != '\0' && p->revision == 0)
        status = complain_from(STATUS_CHECK, &death,
                               "%s: %s: this program cannot replay the log: the rule %s failed: %s",
                               p->member, p->component, p->rule, death.text);
    if (status == STATUS_DONE)
        status = upgrade_report(upgrade_results(c, &death), json);
    munmap(p, sizeof *p);
    return status;
}

/* The files of a node's backup may be encrypted, so they are unpacked. Its logs are read in place.
 * Ctrl-C then ends only the child, and the unpacked files are still removed. */
static int upgrade_check_backup(struct upgrade_check *c, bool json)
{
    const char *tmp = getenv("TMPDIR");
    char folder[PATH_MAX];
    int status;

    (void)snprintf(folder, sizeof folder, "%s/coalition-XXXXXX",
                   tmp != NULL && tmp[0] == '/' ? tmp : "/tmp");
    if (mkdtemp(folder) == NULL)
        return backup_failed(folder);
    c->trial.unpacked = backup_join(&c->arena, folder, "backup");
    complain(STATUS_DONE, "verifying %s", c->trial.path);
    status = restore_unpack(&c->trial.manifest, &c->trial.store, c->trial.path, c->store_key,
                            c->trial.unpacked);
    (void)signal(SIGINT, SIG_IGN);
    if (status == STATUS_DONE)
        status = upgrade_check(c, json);
    backup_discard(folder);
    mk_key_done(&c->trial.store.key);
    json_decref(c->trial.manifest);
    return status;
}

int check_upgrade(int argc, char **argv)
{
    struct upgrade_check c = {.trial.examples = 3};
    const struct cli_option options[] = {
        {"component", 'c', "NAME", "Try only this organism", .text = &c.trial.component},
        {"edit", 0, NULL, "Accept a native program without a new revision, if it changes no result",
         .given = &c.trial.is_edit},
        {"examples", 0, "N", "Show this many examples of each kind of change (default: 3)",
         .number = &c.trial.examples, .max = UINT32_MAX},
        {"store-key", 0, "FILE", "The key of an encrypted backup", .text = &c.store_key},
        {"timeout", 't', "S", "The time limit of a rule (default: that of the node)",
         .ms = &c.trial.timeout_ms},
        {0}};
    struct words w;
    int status;

    parse_command(&w, &(struct syntax){"DIR", options, JSON_ONE, .least = 1, .most = 1}, argc,
                  argv);
    c.trial.path = w.v[0];
    if (target_kind_of(w.v[0]) == TARGET_BACKUP && target_has(w.v[0], "data"))
        status = upgrade_check_backup(&c, w.json);
    else if (c.store_key != NULL)
        status = complain(STATUS_USAGE, "--store-key is for the backup of one node");
    else
        status = upgrade_check(&c, w.json);
    mk_buf_done(&c.lines);
    mk_arena_done(&c.arena);
    return status;
}
