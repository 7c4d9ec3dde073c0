/* cmd_doctor.c - `coalition doctor [DIR]`: runs the checks of doctor.h and prints their findings.
 */
#include "doctor.h"
#include "host_names.h"
#include "project.h"
#include "host/components.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define DOCTOR_TIMEOUT_MS 5000u

static const char *const doctor_checks[DOCTOR_CHECKS] = {
    "files",      "permissions", "disk",    "process",  "proxy", "reachability",
    "committees", "clock",       "tickets", "versions", "caps",  "proposals",
    "code",       "hooks",       "reads",   "writes",   "liars", "keeps"};
static const char *const doctor_verdicts[] = {"ok", "skipped", "warning", "problem"};

static struct doctor *doctor_running; /* for doctor_take_complaint() */

void doctor_note(struct doctor *d, enum doctor_check check, enum doctor_verdict verdict,
                 const char *next, const char *fmt, ...)
{
    struct mk_buf named = {0};
    char what[2048];
    json_t *finding;
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(what, sizeof what, fmt, ap);
    va_end(ap);
    host_names_put(&named, what);
    finding = json_pack("{s:s, s:s, s:o, s:o?}", "check", doctor_checks[check], "verdict",
                        doctor_verdicts[verdict], "what", mk_json_string(mk_buf_text(&named)),
                        "next", next != NULL ? mk_json_string(target_fill(next, d->path)) : NULL);
    mk_buf_done(&named);
    for (size_t i = 0; i < json_array_size(d->findings[check]); i++) {
        if (json_equal(json_array_get(d->findings[check], i), finding)) {
            json_decref(finding);
            return;
        }
    }
    json_array_append_new(d->findings[check], finding);
}

bool doctor_is_clear(const struct doctor *d, enum doctor_check check)
{
    return json_array_size(d->findings[check]) == 0;
}

const char *doctor_path(struct doctor *d, const char *name)
{
    return mk_files_join(&d->arena, d->path, mk_str_of(name));
}

static const char *doctor_missing_program(struct doctor *d)
{
    return d->config != NULL ? project_missing(&d->arena, d->config) : NULL;
}

static void doctor_check_program(struct doctor *d)
{
    const char *missing = doctor_missing_program(d);
    struct project_notice notice;

    if (missing != NULL)
        doctor_note(d, DOCTOR_FILES, DOCTOR_PROBLEM, NULL, "%s", missing);
    else if (d->config != NULL &&
             project_needs_notice(&notice, target_directory(d->config), &d->arena))
        doctor_note(d, DOCTOR_FILES, DOCTOR_WARNING, notice.next, "%s", notice.what);
}

/* Files are checked by the loaders that the other commands use, which report with complain(). */
static void doctor_take_complaint(const char *event, const char *text, enum mk_cause cause)
{
    const bool error = strcmp(event, "error") == 0;
    struct doctor *d = doctor_running;

    /* doctor_check_program() reports the cause. */
    if (error && (cause == MK_CAUSE_UNKNOWN_CONTENT || cause == MK_CAUSE_LAYOUTS_ONLY) &&
        doctor_missing_program(d) != NULL) {
        d->program = project_of_node(&d->arena, d->config);
        return;
    }
    if (error && cause == MK_CAUSE_LAYOUTS_ONLY && d->config != NULL &&
        project_of_node(&d->arena, d->config) != NULL) {
        doctor_note(d, DOCTOR_FILES, DOCTOR_SKIPPED,
                    mk_arena_printf(&d->arena, "for all checks, run `%s doctor @`",
                                    project_of_node(&d->arena, d->config)),
                    "only the node's own program can check its organism's settings");
        return;
    }
    if (error && cause == MK_CAUSE_UNKNOWN_CONTENT) {
        d->program = d->config != NULL ? project_of_node(&d->arena, d->config) : NULL;
        if (d->program != NULL)
            doctor_note(d, DOCTOR_FILES, DOCTOR_SKIPPED,
                        mk_arena_printf(&d->arena, "for all checks, run `%s doctor @`", d->program),
                        "only the node's own program can read its organism's file");
        else
            doctor_note(d, DOCTOR_FILES, DOCTOR_PROBLEM, NULL, "%s%s", text, project_advice());
        return;
    }
    doctor_note(d, DOCTOR_FILES, error ? DOCTOR_PROBLEM : DOCTOR_WARNING,
                error && strstr(text, "; ") == NULL ? "correct the file, or copy it from a backup"
                                                    : NULL,
                "%s", text);
}

static void doctor_examine(struct doctor *d)
{
    doctor_running = d;
    complain_through(doctor_take_complaint);
    doctor_check_files(d);
    doctor_check_program(d);
    if (d->kind == TARGET_AGENT) {
        doctor_check_agent(d);
        doctor_check_hooks(d);
    }
    doctor_check_network(d);
    doctor_check_tickets(d);
    if (doctor_is_clear(d, DOCTOR_FILES))
        doctor_note(d, DOCTOR_FILES, DOCTOR_OK, NULL, "the configuration is valid");
    complain_through(NULL);
    doctor_running = NULL;
}

static void doctor_print(const struct doctor *d, const json_t *findings)
{
    printf("%s is %s\n", d->path, target_kind_text(d->kind));
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *f = json_array_get(findings, i);

        printf("%-8s %-13s %s\n", text_at(f, "verdict"), text_at(f, "check"), text_at(f, "what"));
        if (text_at(f, "next")[0] != '\0')
            printf("%23snext: %s\n", "", text_at(f, "next"));
    }
}

static int doctor_report(const struct doctor *d, bool json)
{
    json_t *all = json_array();
    int problems = 0, warnings = 0;

    for (size_t i = 0; i < DOCTOR_CHECKS; i++)
        json_array_extend(all, d->findings[i]);
    for (size_t i = 0; i < json_array_size(all); i++) {
        const char *verdict = text_at(json_array_get(all, i), "verdict");

        if (strcmp(verdict, doctor_verdicts[DOCTOR_PROBLEM]) == 0 && problems++ == 0) {
            struct mk_fault first = {};

            mk_fault(&first, 0, "%s", text_at(json_array_get(all, i), "what"));
            complain_in_output(MK_EPROTOCOL, &first);
        }
        warnings += strcmp(verdict, doctor_verdicts[DOCTOR_WARNING]) == 0;
    }
    if (json) {
        print_report(json_pack("{s:o, s:s, s:i, s:i, s:O}", "path", mk_json_string(d->path), "kind",
                               target_kind_name(d->kind), "problems", problems, "warnings",
                               warnings, "findings", all));
    } else {
        doctor_print(d, all);
        printf("%d problem%s, %d warning%s\n", problems, problems == 1 ? "" : "s", warnings,
               warnings == 1 ? "" : "s");
    }
    json_decref(all);
    return problems > 0 ? STATUS_CHECK : STATUS_DONE;
}

static int doctor_choose(struct doctor *d, const char *path)
{
    d->path = path != NULL ? path : target_stated_agent();
    if (d->path == NULL && target_kind_of(".") == TARGET_UNKNOWN)
        d->path = target_default_agent(".");
    d->path = d->path != NULL ? d->path : ".";
    d->kind = target_kind_of(d->path);
    if (!path_exists(d->path))
        return complain(STATUS_USAGE, "%s: %s; check %s", d->path, strerror(errno),
                        path != NULL || target_stated_agent() == NULL ? "the path"
                                                                      : TARGET_AGENT_VARIABLE);
    if (d->kind == TARGET_UNKNOWN)
        return complain(STATUS_USAGE,
                        "%s is not the directory of an agent, a society, a node or a backup; name "
                        "one, as in `coalition doctor alice`",
                        d->path);
    return 0;
}

int cmd_doctor(int argc, char **argv)
{
    struct doctor d = {.timeout_ms = DOCTOR_TIMEOUT_MS};
    const struct cli_option options[] = {
        {"timeout", 't', "S", "How long to wait for each answer (default: 5s)",
         .ms = &d.timeout_ms},
        {0},
    };
    const struct syntax syntax = {
        .usage = "[DIR]",
        .options = options,
        .json = JSON_ONE,
        .most = 1,
    };
    struct mk_fault fault = {{0}};
    struct words w;
    int status;

    parse_command(&w, &syntax, argc, argv);
    status = doctor_choose(&d, w.v[0]);
    if (status == 0)
        status = complain_of(mk_loop_open(&d.loop, NULL, &fault), &fault);
    if (status != 0)
        return status;
    for (size_t i = 0; i < DOCTOR_CHECKS; i++)
        d.findings[i] = json_array();
    doctor_examine(&d);
    status = doctor_report(&d, w.json);
    for (size_t i = 0; i < DOCTOR_CHECKS; i++)
        json_decref(d.findings[i]);
    membership_done(&d.membership);
    coa_node_file_done(&d.node);
    mk_loop_free(d.loop);
    mk_arena_done(&d.arena);
    return status;
}
