/* driver.c - lines from outside into commands, batched, in order.
 *
 * Lines that come while a batch is being committed gather in the next one; when that
 * one is full the input is paused, so a fast source waits instead of filling memory. A
 * line that breaks a rule is counted and skipped. A file is resumed after its last committed line;
 * what other sources gave and was not committed when the process died is lost. A command
 * that fails is run again, after a pause that doubles for as long as it keeps failing soon. */
#include "price-feed/price_feed.h"
#include "sources/input.h"
#include "trouble.h"

#include <internal/findings.h>
#include <mosaik/driver.h>
#include <mosaik/values.h>
#include <string.h>

#define RERUN_PAUSE_MAX_S 32u
#define SKIPS_LOGGED_MAX 10u /* skipped lines that are logged in one period */
#define SKIPS_PERIOD_NS (60 * MK_S)
#define POSITION_NOTE "position"

struct price_driver {
    struct mk_driver driver;
    struct mk_host *host;
    struct mk_arena arena; /* content, source */
    struct coa_price_feed_content content;
    const char *source;
    struct mk_input_spec spec;
    struct mk_input input;
    struct mk_timer rerun;
    uint64_t opened_ns;
    unsigned pause_s; /* before the last rerun */
    bool open, ended;
    struct price_quote batch[PRICE_FEED_BATCH_MAX];
    size_t n_batch;
    struct mk_exec exec;
    bool committing;
    uint64_t committed, refused, lines;
    uint64_t line_number; /* in the present file or run; 0: unknown, since the file was resumed */
    struct mk_fault last_refusal;
    uint64_t skips_until_ns; /* the end of the period */
    unsigned skips_logged;
    /* In a file: after the last line that was batched, sent, answered, and given to the note. */
    struct mk_input_position batched, sent, answered, noted;
    struct mk_note note;
    bool noting;
};

static void driver_commit(struct price_driver *d);

static void position_save(struct price_driver *d)
{
    if (d->noting || memcmp(&d->noted, &d->answered, sizeof d->noted) == 0)
        return;
    d->noted = d->answered;
    d->noting = true;
    mk_host_note(d->host, &d->note, POSITION_NOTE, MK_BYTES(&d->noted, sizeof d->noted));
}

/* A note that failed costs only repeated ticks after a restart, and the next batch tries again. */
static void position_saved_cb(struct mk_note *n, int status)
{
    struct price_driver *d = mk_container_of(n, struct price_driver, note);

    (void)status;
    d->noting = false;
    position_save(d);
}

static void position_load(struct price_driver *d)
{
    struct mk_buf b = {0};

    if (mk_host_noted(d->host, POSITION_NOTE, &b) == 0 && b.n == sizeof d->spec.from)
        memcpy(&d->spec.from, b.p, b.n);
    mk_buf_done(&b);
}

static void driver_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct price_driver *d = mk_container_of(x, struct price_driver, exec);

    d->committing = false;
    if (status == MK_ECANCELED)
        return;
    if (status != 0) {
        d->refused++;
        mk_host_log(d->host, "a batch of quotes was refused: %s", fault->text);
    } else {
        d->committed += outcome->commits.n;
    }
    d->answered = d->sent;
    position_save(d);
    if (d->open && !d->ended)
        mk_input_pause(&d->input, false);
    driver_commit(d);
}

static void driver_commit(struct price_driver *d)
{
    struct price_command c = {.tag = price_command_Quotes, .u.quotes = {d->batch, d->n_batch}};

    if (d->committing || d->n_batch == 0)
        return;
    d->exec.cb = driver_answered;
    if (mk_host_execute_value(d->host, &d->exec, &price_command_type, &c) != 0)
        return; /* one command at a time is far below the host's queue: cannot be full */
    d->committing = true;
    d->sent = d->batched;
    d->n_batch = 0;
}

static void input_skip(struct price_driver *d, uint64_t offset, const struct mk_fault *why)
{
    uint64_t now = mk_now(mk_host_loop(d->host));

    d->refused++;
    if (now >= d->skips_until_ns) {
        d->skips_until_ns = now + SKIPS_PERIOD_NS;
        d->skips_logged = 0;
    }
    if (d->skips_logged == SKIPS_LOGGED_MAX || !coa_trouble_note(&d->last_refusal, why->text))
        return;
    mk_host_log(d->host,
                d->line_number > 0 ? "line %llu skipped: %s" : "line at byte %llu skipped: %s",
                (unsigned long long)(d->line_number > 0 ? d->line_number : offset), why->text);
    if (++d->skips_logged == SKIPS_LOGGED_MAX)
        mk_host_log(d->host,
                    "further bad lines are only counted for a minute; see `coalition status`");
}

/* A file begins again when it is replaced, and only a real one has places. */
static void input_count(struct price_driver *d, const struct mk_input_position *end)
{
    d->lines++;
    if (end->offset > 0 && end->offset == end->length) {
        d->line_number = 1;
        d->last_refusal.text[0] = '\0';
    } else if (end->offset == 0 || d->line_number > 0) {
        d->line_number++;
    }
}

static void input_unfinished(struct mk_input *in)
{
    struct price_driver *d = mk_container_of(in, struct price_driver, input);

    mk_host_log(d->host, "the last line of %s has no newline; it is read once it has one",
                d->source);
}

static void input_line(struct mk_input *in, struct mk_str line, int status)
{
    struct price_driver *d = mk_container_of(in, struct price_driver, input);
    const struct mk_input_position end = mk_input_tell(in);
    struct mk_fault fault;
    int rv;

    input_count(d, &end);
    if (status != 0)
        rv = mk_fault(&fault, status, "the line is longer than %u bytes", MK_INPUT_LINE_MAX);
    else
        rv = price_feed_parse(&d->batch[d->n_batch], &d->content, line, &fault);
    if (rv != 0) {
        input_skip(d, end.offset - end.length, &fault);
        return;
    }
    d->batched = end;
    if (++d->n_batch == PRICE_FEED_BATCH_MAX)
        mk_input_pause(&d->input, true);
    driver_commit(d);
}

static int input_open(struct price_driver *d, struct mk_fault *reterr)
{
    int rv = mk_input_open(mk_host_loop(d->host), &d->input, &d->spec, reterr);

    d->opened_ns = mk_now(mk_host_loop(d->host));
    d->line_number = 0;
    d->open = rv == 0;
    d->ended = !d->open;
    return rv;
}

static void input_plan_rerun(struct price_driver *d)
{
    struct mk_env *loop = mk_host_loop(d->host);

    if (d->pause_s == 0 || mk_now(loop) - d->opened_ns > RERUN_PAUSE_MAX_S * MK_S)
        d->pause_s = 1;
    else if (d->pause_s < RERUN_PAUSE_MAX_S)
        d->pause_s *= 2;
    mk_host_log(d->host, "the source is run again in %u s", d->pause_s);
    mk_timer_start(loop, &d->rerun, mk_now(loop) + d->pause_s * MK_S);
}

/* The batch has room: an input that is paused does not end. */
static void input_rerun_cb(struct mk_timer *t)
{
    struct price_driver *d = mk_container_of(t, struct price_driver, rerun);
    struct mk_fault fault;

    mk_input_close(&d->input);
    if (input_open(d, &fault) == 0)
        return;
    mk_host_log(d->host, "%s", fault.text);
    input_plan_rerun(d);
}

static void input_end(struct mk_input *in, int status)
{
    struct price_driver *d = mk_container_of(in, struct price_driver, input);

    d->ended = true;
    mk_host_log(d->host, "the source %s ended%s after %llu lines", d->source,
                status == 0 ? "" : " with an error", (unsigned long long)d->lines);
    if (status != 0 && d->spec.kind == MK_INPUT_COMMAND)
        input_plan_rerun(d);
}

static void driver_health(const struct mk_driver *driver, struct mk_findings *f)
{
    if (mk_container_of(driver, struct price_driver, driver)->ended)
        mk_findings_add(f, MK_SEVERITY_WARNING, "source-ended",
                        "check `source` in the node file, and the node's log",
                        "its source has ended, so it gets no prices");
}

static int driver_start(struct mk_driver *driver, struct mk_host *h, struct mk_fault *reterr)
{
    struct price_driver *d = mk_container_of(driver, struct price_driver, driver);

    d->host = h;
    mk_host_report_health(h, driver_health);
    if (d->spec.kind == MK_INPUT_FILE)
        position_load(d);
    d->input.line = input_line;
    d->input.end = input_end;
    d->spec.unfinished = input_unfinished;
    d->note.cb = position_saved_cb;
    d->rerun.cb = input_rerun_cb;
    return input_open(d, reterr);
}

static void driver_status(const struct mk_driver *driver, struct mk_buf *json)
{
    const struct price_driver *d = mk_container_of(driver, struct price_driver, driver);

    mk_buf_printf(json, "\"lines\":%llu,\"committed\":%llu,\"refused\":%llu,\"ended\":%s",
                  (unsigned long long)d->lines, (unsigned long long)d->committed,
                  (unsigned long long)d->refused, d->ended ? "true" : "false");
}

const struct mk_metric price_feed_metrics[] = {
    {"price_feed_lines_total", NULL, "Lines read from the source.", true},
    {"price_feed_ticks_total", NULL, "Ticks that this member committed.", true},
    {"price_feed_refused_total", NULL, "Lines skipped, and batches that the machine refused.",
     true},
    {"price_feed_source_ended", NULL, "1 when the source has ended.", false},
    {0},
};

static void driver_metrics(const struct mk_driver *driver, struct mk_metrics *m)
{
    const struct price_driver *d = mk_container_of(driver, struct price_driver, driver);

    mk_metric_put(m, &price_feed_metrics[0], NULL, d->lines);
    mk_metric_put(m, &price_feed_metrics[1], NULL, d->committed);
    mk_metric_put(m, &price_feed_metrics[2], NULL, d->refused);
    mk_metric_put(m, &price_feed_metrics[3], NULL, d->ended);
}

static void driver_stop(struct mk_driver *driver)
{
    struct price_driver *d = mk_container_of(driver, struct price_driver, driver);

    mk_timer_stop(&d->rerun);
    if (d->open)
        mk_input_close(&d->input);
    mk_arena_done(&d->arena);
    mk_free(d);
}

static const struct mk_driver_ops driver_ops = {
    .start = driver_start, .status = driver_status, .stop = driver_stop, .metrics = driver_metrics};

int price_feed_source_parse(struct mk_input_spec *io, const char *source, struct mk_fault *reterr)
{
    return sources_input_parse(io, source, reterr);
}

int price_feed_driver_new(struct mk_driver **ret, struct mk_bytes content, const char *source,
                          struct mk_fault *reterr)
{
    struct price_driver *d = mk_alloc(sizeof *d);
    struct mk_bytes own = mk_arena_bytes(&d->arena, content);
    int rv;

    d->driver.ops = &driver_ops;
    d->source = mk_arena_str(&d->arena, mk_str_of(source)).p;
    rv = price_feed_source_parse(&d->spec, d->source, reterr);
    if (rv == 0)
        rv = mk_decode(&d->content, &coa_price_feed_content_type, own, &d->arena, reterr);
    if (rv != 0) {
        driver_stop(&d->driver);
        return rv;
    }
    *ret = &d->driver;
    return 0;
}
