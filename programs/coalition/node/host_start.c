/* host_start.c - `coalition host start` and `host stop`: any node in the background, without root.
 *
 * A supervisor runs `host start DIR --unsupervised`. That decides whether to trust the node file's
 * `program` (project.h), and runs the node in its own process. If it is also asked to set the node
 * up, it does that first, and then executes itself without those options.
 */
#include "host_start.h"
#include "cli/commands.h"
#include "digests.h"
#include "known_services.h"
#include "native.h"
#include "node_log.h"
#include "node_process.h"
#include "operate/may_stop.h"
#include "project.h"
#include "self.h"
#include "service_commands.h"
#include "society/society.h"
#include "supervisor/supervisor.h"
#include "target.h"

#include <internal/cleanup.h>
#include <internal/restarts.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define START_STALE ".restart" /* exists if the node file was replaced while the node ran */

static const struct supervisor_kind start_kind = {
    .name = "host", .description = "Coalition node", .ready_text = "listens on "};

struct start {
    struct words words;
    struct host_setup setup; /* its file is NULL if a node's directory was named */
    struct supervised host;
    struct mk_arena arena;
    const char *node; /* its directory, as the user named it */
    const char *config;
    const char *log_format; /* may be NULL */
    uint32_t timeout_ms;
    bool wait, no_unit, foreground, resume, unsupervised, set_aside, under_up;
    bool only_runs; /* it is unsupervised, and has nothing to set up */
    bool has_unit;
    json_t *digests; /* NULL without a file */
};

static void start_note(void *arg, const char *text)
{
    (void)arg;
    complain(STATUS_DONE, "%s", text);
}

static int start_open(struct start *s, const char *dir)
{
    struct mk_fault fault;
    int status;

    s->host = (struct supervised){&start_kind, supervisor_resolve(&s->arena, dir),
                                  target_fill("@", dir), .arena = &s->arena, .note = start_note};
    s->node = dir;
    s->config = host_path(&s->arena, s->host.dir, HOST_CONFIG);
    status = host_check_owner(
        dir, path_exists(s->config) ? s->config : host_path(&s->arena, s->host.dir, HOST_KEY));
    return status != 0 ? status : complain_of(mk_loop_open(&s->host.loop, NULL, &fault), &fault);
}

static int start_close(struct start *s, int status)
{
    mk_loop_free(s->host.loop);
    json_decref(s->digests);
    mk_arena_done(&s->arena);
    return status;
}

/** The path of the node's data; NULL if its node file cannot be read. */
static const char *start_data(struct start *s)
{
    struct coa_node_file file = {0};
    const char *data = NULL;

    if (load_node(&file, s->config, NULL) == 0)
        data = host_path(&s->arena, s->host.dir, mk_arena_str(&s->arena, file.dir).p);
    coa_node_file_done(&file);
    return data;
}

static int start_check_unsupervised(struct start *s)
{
    const char *data = start_data(s);

    if (data == NULL || !supervisor_data_in_use(data) ||
        supervisor_has_flag(&s->host, SUPERVISOR_RUNS))
        return 0;
    return complain(STATUS_CHECK,
                    "the node in %s was not started by `host start` in the background; stop that "
                    "process with Ctrl-C or SIGTERM, or through the service that runs it",
                    s->host.shown);
}

static int start_stop(const struct start *s)
{
    struct mk_fault fault;

    return complain_of(supervisor_stop_node(&s->host, &fault), &fault);
}

/* A society's host has further duties, and its own unit. */
static int start_as_society(struct start *s, const struct coa_command *c, const char *dir)
{
    const char *timeout = mk_arena_printf(&s->arena, "--timeout=%u", (s->timeout_ms + 999) / 1000);
    const char *const words[] = {s->words.json ? "--json" : NULL,
                                 s->no_unit ? "--no-systemd" : NULL,
                                 s->foreground ? "--foreground" : NULL,
                                 s->resume ? "--resume" : NULL,
                                 timeout_was_given() ? timeout : NULL,
                                 "--",
                                 dir};

    return start_close(s, service_commands_forward(c, words, MK_COUNT(words)));
}

static const char *start_named(const struct start *s)
{
    return s->words.n > 0 ? s->words.v[0] : host_default_society();
}

int cmd_host_stop(int argc, char **argv)
{
    const struct syntax syntax = {.usage = "[DIR]", .most = 1};
    struct start s = {0};
    enum target_kind kind;
    const char *dir;
    bool started;
    int status;

    parse_command(&s.words, &syntax, argc, argv);
    dir = start_named(&s);
    kind = target_kind_of(dir);
    if (kind == TARGET_SOCIETY || (kind != TARGET_NODE && society_starts_by_itself(dir)))
        return start_as_society(&s, &society_host_stop, dir);
    status = start_open(&s, dir);
    started = supervisor_has_unit(&s.host) || supervisor_has_flag(&s.host, SUPERVISOR_RUNS);
    if (status == 0 && supervisor_has_flag(&s.host, SUPERVISOR_READY))
        may_stop_warn(s.host.dir, /* restarts= */ false);
    if (status == 0 && started)
        status = start_stop(&s);
    else if (status == 0 && !path_exists(s.config))
        status = complain(STATUS_USAGE, "%s has no " HOST_CONFIG "; name a node's directory",
                          s.host.shown);
    if (status == 0)
        status = start_check_unsupervised(&s);
    if (status == 0)
        printf("The node in %s %s, and will not start by itself. Its data is kept.\n", s.host.shown,
               started ? "is stopped" : "was not running");
    return start_close(&s, status);
}

/* --- the report ------------------------------------------------------------------------------- */

static void start_print_json(const struct start *s, const struct host_progress *p,
                             const struct supervisor_outlook *o)
{
    print_report(json_pack("{s:b, s:O, s:O, s:O?, s:i, s:s?, s:s?, s:s}", "ready", p->ready,
                           "components", p->components, "absent", p->absent, "digests", s->digests,
                           "pid", (int)supervisor_holder(s->host.dir, SUPERVISOR_RUNS), "unit",
                           o->unit, "starts_at", o->starts_at, "log",
                           supervisor_log_path(&s->host)));
}

static bool start_may_found(struct start *s)
{
    const char *data = start_data(s);

    return data != NULL && path_exists(host_found_mark(&s->arena, data));
}

static void start_print(struct start *s, const struct host_progress *p,
                        const struct supervisor_outlook *o)
{
    if (s->digests != NULL) {
        puts("Compare these with the other owners, and with what `compose` printed:");
        digests_print(s->digests);
    }
    /* A compiled program's digest differs between builds of the same source. */
    if (mk_str_starts(mk_str_of(text_at(p->code, "runtime")), "Python"))
        printf("Every owner must see this digest of the program's source:\n  %s  program\n",
               text_at(p->code, "hash"));
    printf("The node in %s %s\n", s->host.shown,
           p->ready                             ? "is ready."
           : p->has_failed                      ? "runs, but is not ready: a component has failed."
           : p->n_left > 0 && p->n_waiting == 0 ? "runs."
           : p->answered                        ? "runs, but is not ready yet."
                                                : "runs. Its log says whether it is ready.");
    host_progress_print(p, s->host.shown);
    if (p->unfounded && !start_may_found(s))
        puts(
            "It has no data, and founds no committee, because its key may have run before. It "
            "copies the data from the other hosts. Only if these committees have never run, repeat "
            "the first start with --found.");
    printf("\nIt restarts after a crash.\n%s\n", o->text);
    if (o->unit == NULL)
        printf("For that, add this line with `crontab -e`:\n  @reboot %s host start %s --resume\n",
               target_fill("@", s->host.program), target_fill("@", s->host.dir));
    else
        printf("  unit    %s\n", o->unit);
    printf("  log     %s\n  status  coalition status %s\n  stop    coalition host stop %s\n",
           supervisor_log_path(&s->host), s->host.shown, s->host.shown);
}

/* At boot nobody is watching, and a supervisor that ran before was wanted: those keep trying. */
static int start_report_failure(const struct start *s, bool is_new)
{
    const bool failed = supervisor_has_flag(&s->host, SUPERVISOR_FAILED) ||
                        !supervisor_has_flag(&s->host, SUPERVISOR_RUNS);

    supervisor_show_log(&s->host);
    if (!failed || !is_new || s->resume)
        return complain(STATUS_TIMEOUT, "the node %s, and keeps trying; run `coalition doctor %s`",
                        failed ? "has failed" : "is not listening yet", s->host.shown);
    start_stop(s);
    return complain(
        STATUS_CHECK,
        "the node did not start, and will not be restarted; fix what its log says, and "
        "%s",
        s->setup.file != NULL
            ? "repeat this command"
            : mk_arena_printf(s->host.arena, "run `coalition host start %s`", s->host.shown));
}

static void start_mention_program(struct start *s)
{
    struct project_notice notice;

    if (project_needs_notice(&notice, s->node, &s->arena))
        complain(STATUS_DONE, "warning: %s; %s", notice.what, notice.next);
}

static int start_report(struct start *s, bool is_new)
{
    struct host_progress p = {0};
    struct supervisor_outlook o;
    int status = 0;

    if (supervisor_wait(&s->host, s->timeout_ms, is_new, "waiting for the node to open its data"))
        host_progress_await(&p, s->host.loop, s->host.dir, s->timeout_ms, s->wait);
    if (p.components == NULL || !supervisor_has_flag(&s->host, SUPERVISOR_READY)) {
        host_progress_done(&p);
        /* The supervisor logs an exit before it sets the flag for it. */
        if (supervisor_has_flag(&s->host, SUPERVISOR_RUNS))
            (void)supervisor_wait(&s->host, SECOND_MS, is_new, NULL);
        return start_report_failure(s, is_new);
    }
    o = supervisor_outlook(&s->host, s->has_unit);
    if (s->words.json)
        start_print_json(s, &p, &o);
    else
        start_print(s, &p, &o);
    host_progress_warn(&p, s->host.shown);
    start_mention_program(s);
    if (p.has_failed && !is_new)
        complain(STATUS_DONE,
                 "the node was running already; name a corrected program with --program, or "
                 "restart it after `coalition host stop %s`",
                 s->host.shown);
    if (s->wait && !p.ready)
        status = complain(STATUS_TIMEOUT, "the node is not ready, and keeps trying");
    host_progress_done(&p);
    return status;
}

/* --- starting --------------------------------------------------------------------------------- */

static int start_find_program(struct start *s)
{
    const char *program = project_origin();

    if (program == NULL || program[0] != '/')
        return complain(STATUS_USAGE, "run this with `coalition`, and name the organism's program "
                                      "with --program");
    s->host.program = program;
    if (s->unsupervised) /* no unit states the paths, and nothing runs the program later */
        return 0;
    s->host.program = supervisor_lasting_path(&s->host, program);
    if (supervisor_has_plain_paths(&s->host))
        return 0;
    return complain(STATUS_USAGE, "the paths of the directory and of this program must be UTF-8 "
                                  "without control characters; rename them, or use --unsupervised");
}

/* An organism's executable runs a node itself, whatever the node file names. */
static void start_prefer_copy(struct start *s)
{
    const struct program_words named = native_words_of_node(s->config, &s->arena);

    if (*coa_added_services() != NULL && named.n == 1 &&
        strcmp(project_origin(), self_command()[0]) == 0)
        s->host.program = named.v[0].p;
}

static int start_configure(struct start *s)
{
    int status = 0;

    s->setup.plan.dir = s->host.dir;
    s->setup.shown = s->host.shown;
    if (s->setup.file != NULL)
        status = host_set_up(&s->digests, &s->setup, &s->arena);
    if (status == 0 && path_exists(s->config))
        status = host_code_keep_given(s->config, s->setup.file);
    if (status == 0 && project_was_named())
        status = project_install(s->config);
    if (status == 0)
        status = journal_apply_words(s->config, s->setup.plan.journal, NULL, NULL);
    if (status == 0)
        status = host_unmark_key(s->host.dir);
    if (status == 0 && project_was_named())
        start_prefer_copy(s);
    return status;
}

int host_save_config(const char *dir, struct mk_bytes text)
{
    struct mk_arena a = {0};
    const char *config = host_path(&a, dir, HOST_CONFIG);
    struct mk_bytes old = {0};
    int status = 0;

    (void)load_kept(&a, config, &old, NULL); /* an unreadable file counts as an empty one */
    if (!mk_bytes_eq(old, text) && supervisor_holder(dir, SUPERVISOR_RUNS) > 0)
        status = save_file(host_path(&a, dir, START_STALE), MK_BYTES("", 0), 0644);
    if (status == 0)
        status = save_file(config, text, 0644);
    if (status == 0)
        status = project_install(config);
    mk_arena_done(&a);
    return status;
}

/* A node reads its file and its permission to found only when it starts. */
static int start_prepare(struct start *s)
{
    const char *stale = host_path(&s->arena, s->host.dir, START_STALE);
    struct mk_bytes before = {0}, after = {0};
    int status;

    /* An unreadable file counts as an empty one. */
    (void)load_kept(&s->arena, s->config, &before, NULL);
    status = start_configure(s);
    (void)load_kept(&s->arena, s->config, &after, NULL);
    if (status == 0 && (s->setup.found || path_exists(stale) || !mk_bytes_eq(before, after)) &&
        supervisor_has_flag(&s->host, SUPERVISOR_RUNS)) {
        s->no_unit = s->no_unit || !supervisor_has_unit(&s->host);
        status = start_stop(s);
    }
    if (status == 0)
        (void)unlink(stale); /* if it stays, the next start only restarts the node again */
    return status;
}

static int start_supervisor(struct start *s, bool running)
{
    struct mk_fault fault;
    int rv = 0;

    s->has_unit = !s->resume && supervisor_wants_unit(&s->host, s->no_unit);
    if (s->has_unit)
        rv = supervisor_install_unit(&s->host, &fault);
    else if (!s->resume)
        rv = supervisor_remove_unit(&s->host, &fault);
    if (rv == 0 && !s->has_unit && !running)
        rv = supervisor_detach(&s->host, &fault);
    if (rv != 0 && !running)
        start_stop(s);
    return complain_of(rv, &fault);
}

static int start_launch(struct start *s)
{
    const bool running = supervisor_has_flag(&s->host, SUPERVISOR_RUNS);
    const int status = start_supervisor(s, running);

    return status != 0 ? status : start_report(s, !running);
}

int host_restart(const char *dir)
{
    struct start s = {0};
    int status = start_open(&s, dir);

    if (status != 0)
        return start_close(&s, status);
    if (supervisor_holder(s.host.dir, SUPERVISOR_RUNS) <= 0 || project_origin() == NULL)
        return start_close(
            &s, complain(STATUS_DONE,
                         "warning: restart the node in %s, so that it reads its changed node file",
                         s.host.shown));
    s.no_unit = !supervisor_has_unit(&s.host);
    status = start_find_program(&s);
    if (status == 0 && supervisor_has_flag(&s.host, SUPERVISOR_READY))
        may_stop_warn(s.host.dir, /* restarts= */ true);
    if (status == 0 && project_was_named())
        start_prefer_copy(&s);
    if (status == 0)
        status = start_stop(&s);
    if (status == 0)
        status = start_supervisor(&s, /* running= */ false);
    if (status == 0 && !supervisor_wait(&s.host, SUPERVISOR_TIMEOUT_S * SECOND_MS,
                                        /* is_new= */ true, "waiting for the node to restart"))
        status = start_report_failure(&s, /* is_new= */ false);
    return start_close(&s, status);
}

/* --- without a supervisor --------------------------------------------------------------------- */

/* With FILE, the options that set a node up are in its files. Otherwise they hold for this run. */
static void start_put_node_options(struct mk_buf *argv, struct start *s)
{
    const struct host_plan *p = &s->setup.plan;
    const bool once = s->setup.file == NULL;
    const char *const words[] = {
        s->set_aside ? "--set-aside" : NULL,
        s->log_format != NULL ? mk_arena_printf(&s->arena, "--log=%s", s->log_format) : NULL,
        once && s->setup.found ? "--found" : NULL,
        once && p->http != NULL ? mk_arena_printf(&s->arena, "--http=%s", p->http) : NULL};

    for (size_t i = 0; i < MK_COUNT(words); i++) {
        if (words[i] != NULL)
            mk_buf_put(argv, &words[i], sizeof *words);
    }
    for (unsigned i = 0; once && i < p->origins.n; i++) {
        const struct mk_str url = p->origins.v[i];
        const char *word = mk_arena_printf(&s->arena, "--origin=%.*s", (int)url.n, url.p);

        mk_buf_put(argv, &word, sizeof word);
    }
}

/* The node takes over the process id, so that it gets the signals of whoever started it. */
static int start_become_node(struct start *s, const char *node)
{
    const char *const start[] = {s->host.program, "host", "start", "--unsupervised"};
    const char *const end[] = {"--", node, NULL};
    struct mk_buf argv = {0};
    int status;

    mk_buf_put(&argv, start, sizeof start);
    start_put_node_options(&argv, s);
    mk_buf_put(&argv, end, sizeof end);
    execv(s->host.program, (char *const *)(void *)argv.p);
    status = complain(STATUS_CHECK, "cannot run %s: %s", s->host.program, strerror(errno));
    mk_buf_done(&argv);
    return status;
}

static int start_run_node(struct start *s, const char *node)
{
    const bool is_society = target_kind_of(node) == TARGET_SOCIETY;
    const struct node_process_options o = {.config = file_in_folder(node, HOST_CONFIG),
                                           .http = s->setup.plan.http,
                                           .origins = s->setup.plan.origins,
                                           .found = s->setup.found,
                                           .set_aside = s->set_aside,
                                           /* A society and `up` renew their own. */
                                           .renew_tickets = !is_society && !s->under_up,
                                           .under_up = s->under_up};

    node_log_open(s->log_format != NULL && strcmp(s->log_format, "json") == 0);
    if (is_society)
        MK_TRY(service_commands_forward(&society_host_check, (const char *[]){"--", node}, 2));
    else if (target_kind_of(o.config) == TARGET_UNKNOWN)
        wrong_usage("%s has no node.toml; `coalition host configure` writes one", o.config);
    s->node = target_directory(o.config);
    MK_TRY(host_check_owner(s->node, o.config));
    MK_TRY(host_unmark_key(s->node));
    if (!s->under_up)
        start_mention_program(s);
    return node_process_run(&o);
}

/* --- the command line ------------------------------------------------------------------------- */

static void start_check_options(const struct start *s)
{
    const struct host_plan *p = &s->setup.plan;

    if (s->unsupervised &&
        (s->wait || s->no_unit || s->foreground || s->resume || timeout_was_given()))
        wrong_usage("--unsupervised takes none of --wait, --timeout, --no-systemd, --foreground "
                    "and --resume");
    if (!s->unsupervised && (s->set_aside || s->log_format != NULL))
        wrong_usage("--log and --set-aside need --unsupervised");
    if (s->log_format != NULL && strcmp(s->log_format, "json") != 0 &&
        strcmp(s->log_format, "text") != 0)
        wrong_usage("--log is \"%s\"; it must be text or json", s->log_format);
    if (p->dir != NULL && s->words.n == 0)
        wrong_usage("--dir needs FILE, as in `coalition host start harbour.json --dir node`");
    if (p->dir != NULL)
        return;
    if (p->origins.n > 0 && !s->unsupervised)
        wrong_usage("--origin needs FILE and --dir; add an origin with `coalition host origins`");
    if (p->budgets.n > 0)
        wrong_usage("--budget needs FILE and --dir; change a budget with `coalition host budget`");
    if (p->listen != NULL || p->role != NULL || p->n_sources > 0 || s->setup.force ||
        s->setup.consent.n_accepted > 0 ||
        (!s->unsupervised && (p->http != NULL || s->setup.found)))
        wrong_usage("these options set a node up, and need FILE and --dir");
}

static void start_parse(struct start *s, int argc, char **argv)
{
    struct host_plan *p = &s->setup.plan;
    const struct cli_option options[] = {
        {"dir", 'd', "DIR", "With FILE: the directory that `host init` made", .text = &p->dir},
        {"wait", 'w', NULL, "Wait until every committee works, or exit with status 3",
         .given = &s->wait},
        {"timeout", 't', "S", "How long to wait for the node (default: 30s)", .ms = &s->timeout_ms},
        {"listen", 0, "HOST:PORT", "With FILE: listen here (default: at the contact's port)",
         .text = &p->listen},
        {"http", 0, "[HOST:]PORT",
         "With FILE: serve the web page and metrics here (default: a free port on loopback)",
         .text = &p->http},
        {"role", 0, "ROLE", "With FILE: as for `host configure`", .text = &p->role},
        {"source", 0, "NAME=SOURCE", "With FILE: a feed's input, file:PATH or exec:COMMAND",
         .text = p->sources, .count = &p->n_sources, .max = HOST_LIST_MAX},
        {"force", 0, NULL, "With FILE: replace a node.toml that differs", .given = &s->setup.force},
        {"found", 0, NULL,
         "With FILE: found the committees although the key is not new; only if they have never run",
         .given = &s->setup.found},
        HOST_OPTION_ACCEPT_CODE(&s->setup.consent, "With FILE: run"),
        ORIGIN_OPTION(&p->origins, "With FILE: let"),
        BUDGET_OPTION(&p->budgets, "With FILE: limit"),
        JOURNAL_OPTIONS(&p->journal),
        {"no-systemd", 0, NULL, "Use a background process even if systemd or launchd is available",
         .given = &s->no_unit},
        {"foreground", 0, NULL, "Install nothing, and supervise the node in this process",
         .given = &s->foreground},
        {"resume", 0, NULL,
         "Install nothing, and keep retrying in the background; for boot scripts",
         .given = &s->resume},
        {"unsupervised", 0, NULL,
         "Run the node in this process, log to standard error, and never restart it",
         .given = &s->unsupervised, .yields = true},
        {"log", 0, "FORMAT", "With --unsupervised: log as text (default) or as json",
         .text = &s->log_format, .yields = true},
        {"set-aside", 0, NULL,
         "With --unsupervised: if the log is damaged, move it away and refill it from the other "
         "members; safe only while a majority of each committee is healthy",
         .given = &s->set_aside, .yields = true},
        {"under-up", .given = &s->under_up, .hidden = true, .yields = true},
        {0},
    };
    const struct syntax syntax = {.usage = "FILE --dir DIR\n[DIR]\nNODE --unsupervised",
                                  .options = options,
                                  .json = JSON_ONE,
                                  .most = 1};

    parse_options(&s->words, &syntax, argc, argv);
    host_check_sources(p);
    journal_check_words(p->journal);
    s->setup.consent.json = s->words.json;
    s->setup.consent.timeout_ms = timeout_was_given() ? s->timeout_ms : 0;
    start_check_options(s);
    if (commands_purpose() == PURPOSE_CHECK)
        exit(STATUS_DONE);
    if (p->dir != NULL)
        s->setup.file = s->words.v[0];
    s->only_runs = s->unsupervised && p->dir == NULL && !p->journal.on && !p->journal.off &&
                   (!project_has_option() || target_kind_of(start_named(s)) == TARGET_SOCIETY);
    if (s->only_runs) {
        s->words.v[0] = start_named(s);
        s->words.n = 1;
    }
    project_switch(s->only_runs ? PROJECT_RUNS_NODE : "host start", &s->words);
}

static int start_check_directory(const char *dir, bool has_file)
{
    const enum target_kind kind = target_kind_of(dir);

    if (has_file && (kind == TARGET_SOCIETY || kind == TARGET_BACKUP))
        return target_refuse(dir, "the directory that `coalition host init` made");
    if (has_file || kind == TARGET_NODE || kind == TARGET_SOCIETY)
        return 0;
    if (kind == TARGET_FILE && !path_exists(dir))
        return complain(STATUS_USAGE, "%s does not exist; name a node's directory", dir);
    if (kind == TARGET_FILE || kind == TARGET_HANDSHAKE || kind == TARGET_NEW_HOST)
        wrong_usage("the first start needs the coalition's file and the directory of `host init`, "
                    "as in `coalition host start harbour.json --dir node`; later ones name only "
                    "the directory");
    return target_refuse(dir, "a node's directory");
}

/* Only a supervisor needs a directory to itself, so without one a node file may have any name. */
static int start_open_node(struct start *s, const char *node)
{
    const bool has_file = s->setup.file != NULL;
    int status;

    if (s->unsupervised && !has_file && target_kind_of(node) == TARGET_FILE && path_exists(node)) {
        status = start_open(s, target_directory(node));
        s->config = node;
        return status;
    }
    status = start_check_directory(node, has_file);
    return status != 0 ? status : start_open(s, node);
}

int cmd_host_start(int argc, char **argv)
{
    struct start s = {.timeout_ms = SUPERVISOR_TIMEOUT_S * SECOND_MS};
    struct mk_fault fault;
    const char *dir;
    int status;

    start_parse(&s, argc, argv);
    dir = s.setup.file != NULL ? s.setup.plan.dir : start_named(&s);
    if ((s.setup.plan.journal.on || s.setup.plan.journal.off) &&
        target_kind_of(dir) == TARGET_SOCIETY)
        return complain(
            STATUS_USAGE,
            "a society keeps no journal, because it promises that erased texts leave "
            "its disks; for another organism on its node, use `coalition host journal`");
    if (s.only_runs)
        return start_close(&s, start_run_node(&s, dir));
    if (s.setup.file == NULL && target_kind_of(dir) == TARGET_SOCIETY)
        return start_as_society(&s, &society_host_start, dir);
    status = start_open_node(&s, dir);
    if (status == 0)
        status = project_check_needed(dir, s.setup.file != NULL ? target_file(s.setup.file) : NULL);
    if (status == 0)
        status = start_find_program(&s);
    if (status == 0 && !s.foreground && !s.unsupervised)
        status = start_check_unsupervised(&s);
    if (status == 0)
        status = s.unsupervised ? start_configure(&s) : start_prepare(&s);
    if (status == 0 && s.foreground)
        start_mention_program(&s);
    if (status == 0 && (s.foreground || s.unsupervised) && s.digests != NULL) {
        digests_print(s.digests);
        flush_output();
    }
    if (status == 0 && s.unsupervised)
        status = start_become_node(&s, dir);
    else if (status == 0)
        status =
            s.foreground ? complain_of(supervisor_run(&s.host, &fault), &fault) : start_launch(&s);
    return start_close(&s, status);
}
