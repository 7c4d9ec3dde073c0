/* child.c - a driver's end of its reader: it keeps it running and sorts its lines. */
#include "sources/child.h"

#include "sources/client_cert.h"
#include "sources/header_files.h"
#include "sources/input.h"

#include <internal/escape.h>

#include <stdio.h>
#include <string.h>

#define RESTART_NS MK_S
#define LOG_WINDOW_NS (60 * MK_S)
#define LOG_LINES_PER_SOURCE 10u /* in a window, so that a flapping source cannot flood the log */

const char *const sources_state_names[] = {"connecting", "stale", "fresh"};

static bool child_may_log(struct sources_child *c)
{
    uint64_t now = mk_now(mk_host_loop(c->host));

    if (now >= c->log_until_ns) {
        c->log_until_ns = now + LOG_WINDOW_NS;
        c->log_lines = 0;
    }
    return c->log_lines++ < LOG_LINES_PER_SOURCE * c->n_sources;
}

void sources_child_note_state(struct sources_child *c, size_t source, enum sources_state state,
                              const char *why)
{
    c->states[source] = state;
    if (c->host != NULL && child_may_log(c))
        mk_host_log(c->host, "source %zu is %s%s%s", source, sources_state_names[state],
                    *why != '\0' ? ": " : "", why);
}

static bool child_state(struct sources_child *c, const json_t *o)
{
    uint8_t state = 0;
    uint64_t source;

    while (state <= SOURCES_FRESH && !web_is(o, "state", sources_state_names[state]))
        state++;
    if (state > SOURCES_FRESH || !web_get_u64(&source, o, "source") || source >= c->n_sources)
        return false;
    sources_child_note_state(c, source, state, web_get_text(o, "why"));
    return true;
}

static void child_line(struct sources_child *c, struct mk_str text, int status)
{
    json_t *o = NULL;
    bool good = status == 0 && sources_json_parse(&o, mk_str_bytes(text)) == NULL;

    if (json_object_get(o, "counts") != NULL) {
        json_decref(c->counts);
        c->counts = json_incref(json_object_get(o, "counts"));
    } else if (json_object_get(o, "warning") != NULL) {
        if (child_may_log(c))
            mk_host_log(c->host, "%s", web_get_text(o, "warning"));
    } else if (good) {
        good = json_object_get(o, "state") != NULL ? child_state(c, o) : c->line(c, o, text);
    }
    if (!good && child_may_log(c))
        mk_host_log(c->host, "skipped a malformed line of the reader");
    json_decref(o);
}

static void child_close(struct sources_child *c)
{
    mk_timer_stop(&c->restart);
    mk_input_close(&c->input);
    mk_process_close(&c->process);
    memset(c->states, SOURCES_CONNECTING, c->n_sources);
}

static void child_ended(struct sources_child *c, const char *why)
{
    struct mk_env *e = mk_host_loop(c->host);
    bool again = c->spec.kind != MK_INPUT_FD;

    child_close(c);
    if (child_may_log(c))
        mk_host_log(c->host, "the reader ended (%s)%s", why, again ? "; it restarts in 1 s" : "");
    if (again)
        mk_timer_start(e, &c->restart, mk_now(e) + RESTART_NS);
}

static void child_input_line(struct mk_input *in, struct mk_str text, int status)
{
    child_line(mk_container_of(in, struct sources_child, input), text, status);
}

static void child_input_end(struct mk_input *in, int status)
{
    child_ended(mk_container_of(in, struct sources_child, input),
                status == 0 ? "no more input" : "an error");
}

static void child_process_line(struct mk_process *p, struct mk_str text, int status)
{
    child_line(mk_container_of(p, struct sources_child, process), text, status);
}

static void child_process_end(struct mk_process *p, int status)
{
    child_ended(mk_container_of(p, struct sources_child, process),
                status == 0 ? "a signal" : "an error");
}

/* Only the node can open a sealed file, so the driver reads the secrets for its reader. */
static int child_put_job(struct sources_child *c, struct mk_buf *out, struct mk_env *e,
                         struct mk_fault *reterr)
{
    struct sources_job job = *c->job;
    struct mk_arena arena = {0};
    int rv = sources_client_certs_read(e, &job.settings.client_cert, c->folder, &arena, reterr);

    if (rv == 0) {
        rv = sources_headers_read(e, &job.settings.headers, c->folder, &arena, reterr);
        if (rv == 0) {
            mk_print_json(out, &sources_job_type, &job);
            sources_headers_wipe(job.settings.headers);
        }
        sources_client_certs_wipe(job.settings.client_cert);
    }
    mk_arena_done(&arena);
    return rv;
}

static int child_open_process(struct sources_child *c, struct mk_env *e, struct mk_fault *reterr)
{
    struct mk_buf line = {0};
    int rv = child_put_job(c, &line, e, reterr);

    if (rv == 0) {
        c->process = (struct mk_process){.text = child_process_line, .end = child_process_end};
        rv = mk_process_open(e, &c->process, c->spec.command, '\n', SOURCES_LINE_MAX, reterr);
    }
    if (rv == 0)
        mk_process_write(&c->process, mk_buf_str(&line));
    mk_buf_wipe(&line);
    return rv;
}

static void child_open(struct mk_timer *t)
{
    struct sources_child *c = mk_container_of(t, struct sources_child, restart);
    struct mk_env *e = mk_host_loop(c->host);
    struct mk_fault fault;
    int rv;

    if (c->job == NULL) {
        c->input = (struct mk_input){.line = child_input_line, .end = child_input_end};
        rv = mk_input_open(e, &c->input, &c->spec, &fault);
    } else {
        rv = child_open_process(c, e, &fault);
    }
    if (rv != 0)
        child_ended(c, fault.text);
}

void sources_put_shell_word(struct mk_buf *out, const char *word)
{
    mk_escape_sh(out, mk_str_of(word));
}

static void child_prepare_job(struct sources_child *c, const struct coa_start *s, const char *verb)
{
    struct sources_job job = {.content = s->encoded};
    struct mk_buf command = {0};

    if (s->settings != NULL)
        job.settings = *(const struct sources_settings *)s->settings;
    c->job = mk_arena_take(&c->arena, sizeof job);
    mk_datum_copy(c->job, &sources_job_type, &job, &c->arena);
    c->folder = mk_arena_str(&c->arena, mk_str_of(s->folder != NULL ? s->folder : ".")).p;
    mk_buf_put_str(&command, "cd -- ");
    sources_put_shell_word(&command, c->folder);
    mk_buf_put_str(&command, " && exec ");
    sources_put_shell_word(&command, s->program != NULL ? s->program : "coalition");
    mk_buf_printf(&command, " %s -", verb);
    c->spec.command = mk_arena_keep(&c->arena, &command).p;
}

int sources_child_init(struct sources_child *c, const struct coa_start *s, const char *verb,
                       size_t n_sources, struct mk_fault *reterr)
{
    c->n_sources = n_sources;
    c->states = mk_arena_take(&c->arena, n_sources);
    c->restart.cb = child_open;
    c->spec = (struct mk_input_spec){.kind = MK_INPUT_COMMAND, .line_max = SOURCES_LINE_MAX};
    if (s->source != NULL)
        return sources_input_parse(&c->spec, mk_arena_str(&c->arena, mk_str_of(s->source)).p,
                                   reterr);
    child_prepare_job(c, s, verb);
    return 0;
}

void sources_child_start(struct sources_child *c, struct mk_host *h)
{
    if (c->host == NULL) {
        c->host = h;
        child_open(&c->restart);
    }
}

void sources_child_stop(struct sources_child *c)
{
    child_close(c);
    c->host = NULL;
}

void sources_child_done(struct sources_child *c)
{
    child_close(c);
    json_decref(c->counts);
    mk_arena_done(&c->arena);
}

uint64_t sources_child_count(const struct sources_child *c, const char *key)
{
    uint64_t n;

    return web_get_u64(&n, c->counts, key) ? n : 0;
}

void sources_child_status(const struct sources_child *c, struct mk_buf *json)
{
    mk_buf_put_str(json, "\"sources\":[");
    for (size_t i = 0; i < c->n_sources; i++)
        mk_buf_printf(json, "%s\"%s\"", i > 0 ? "," : "", sources_state_names[c->states[i]]);
    mk_buf_put_u8(json, ']');
}

void sources_child_metrics(const struct sources_child *c, struct mk_metrics *m,
                           const struct mk_metric *list)
{
    json_t *refused = json_object_get(c->counts, "refused"), *count;
    const char *rule;
    char number[24];
    uint64_t n;

    for (size_t i = 0; i < c->n_sources; i++) {
        snprintf(number, sizeof number, "%zu", i);
        mk_metric_put(m, &list[SOURCES_METRIC_STATE], (const char *[]){number}, c->states[i]);
    }
    mk_metric_put(m, &list[SOURCES_METRIC_QUOTES], NULL, sources_child_count(c, "quotes"));
    mk_metric_put(m, &list[SOURCES_METRIC_IGNORED], NULL, sources_child_count(c, "ignored"));
    mk_metric_put(m, &list[SOURCES_METRIC_CONNECTS], NULL, sources_child_count(c, "connects"));
    json_object_foreach(refused, rule, count)
    {
        if (web_u64(&n, count))
            mk_metric_put(m, &list[SOURCES_METRIC_REFUSED], &rule, n);
    }
}
