/* model.c - see model.h. One timer both bounds the wait for an answer and delivers it. */
#include "broker/model.h"
#include "broker/prompt.h"
#include "sources/child.h"
#include "threshold/threshold.h"

#include <internal/libc.h>

#include <stdlib.h>

#define EXEC "exec:"
#define FAILED_ATTEMPTS_MAX 3u

MK_STRUCT_DEFINE(broker_file, "BrokerFile", BROKER_FILE_TABLE)
MK_SEQ_DEFINE(broker_files, broker_file, BROKER_MODEL_FILES_MAX, MK_SEQ_KEYED)
MK_STRUCT_DEFINE(broker_worker_content, "BrokerWorkerContent", BROKER_WORKER_CONTENT_TABLE)
MK_SEQ_DEFINE(broker_worker_paths, mk_text, BROKER_MODEL_FILES_MAX, 0)
MK_STRUCT_DEFINE(broker_worker_settings, "BrokerWorkerSettings", BROKER_WORKER_SETTINGS_TABLE)

static int model_by_name(const void *x, const void *y)
{
    const struct broker_file *a = x, *b = y;

    return mk_bytes_cmp(MK_BYTES(a->name.p, a->name.n), MK_BYTES(b->name.p, b->name.n));
}

struct mk_id broker_model_id(struct mk_str name, struct broker_files files)
{
    struct mk_bytes parts[1 + BROKER_MODEL_FILES_MAX] = {mk_str_bytes(name)};
    struct broker_file sorted[BROKER_MODEL_FILES_MAX];

    for (size_t i = 0; i < files.n; i++)
        sorted[i] = files.v[i];
    mk_sort(sorted, files.n, sizeof *sorted, model_by_name);
    for (size_t i = 0; i < files.n; i++)
        parts[1 + i] = MK_ID_BYTES(&sorted[i].hash);
    return mk_tagged("broker-model", parts, 1 + files.n);
}

bool broker_model_is_toy(const struct mk_id *id)
{
    const struct mk_id toy = broker_model_id(MK_STR(BROKER_TOY), (struct broker_files){0});

    return mk_id_eq(id, &toy);
}

void broker_toy(struct mk_buf *out, struct mk_str text)
{
    size_t end = text.n;

    mk_buf_reserve(out, text.n);
    for (size_t at = end; at > 0; at--) {
        if (text.p[at - 1] != ' ')
            continue;
        mk_buf_put(out, text.p + at, end - at);
        mk_buf_put_u8(out, ' ');
        end = at - 1;
    }
    mk_buf_put(out, text.p, end);
}

/* --- the process ------------------------------------------------------------------------------ */

static void model_spawn(struct broker_model *m)
{
    if (m->running || m->command.n == 0)
        return;
    m->running =
        mk_process_open(m->loop, &m->process, mk_buf_text(&m->command), '\0', 0, NULL) == 0;
    m->ready_ns = mk_now(m->loop) + m->warmup_ms * MK_MS;
}

static void model_kill(struct broker_model *m)
{
    mk_process_close(&m->process);
    m->running = false;
}

static void model_conclude(struct broker_model *m, int status)
{
    m->waiting = false;
    m->status = status;
    mk_timer_start(m->loop, &m->timer, 0);
}

static void model_deliver(struct mk_timer *t)
{
    struct broker_model *m = mk_container_of(t, struct broker_model, timer);
    struct mk_buf answer = m->answer;

    m->answer = (struct mk_buf){0};
    m->waiting = false;
    if (m->status != 0 && m->command.n > 0) {
        mk_fault(&m->why, m->status, "it %s; run its command by hand to see its errors",
                 m->status == MK_ETIMEDOUT ? "did not answer in time" : "failed");
        model_kill(m);
        model_spawn(m);
    }
    if (m->status == 0 && mk_str_trim(broker_text_of(&answer)).n == 0)
        m->status = mk_fault(&m->why, MK_EIO, "its answer is empty");
    mk_buf_wipe(&m->prompt);
    m->answered(m, m->status, broker_text_of(&answer));
    mk_buf_wipe(&answer);
}

/* A model that speaks unasked is out of step, and would give one client another's answer. */
static void model_text(struct mk_process *p, struct mk_str text, int status)
{
    struct broker_model *m = mk_container_of(p, struct broker_model, process);

    if (!m->waiting) {
        model_kill(m);
        return;
    }
    mk_buf_put(&m->answer, text.p, text.n);
    model_conclude(m, status);
}

static void model_end(struct mk_process *p, int status)
{
    struct broker_model *m = mk_container_of(p, struct broker_model, process);

    (void)status;
    model_kill(m);
    if (m->waiting)
        model_conclude(m, MK_EIO);
}

/* --- the endpoint ----------------------------------------------------------------------------- */

static void model_request(struct broker_model *m)
{
    const uint64_t left_ms = mk_sub_sat(m->deadline_ns, mk_now(m->loop)) / MK_MS;
    int rv;

    m->call.idempotent = true;
    rv = broker_endpoint_ask(&m->endpoint, m->loop, &m->call, broker_text_of(&m->prompt), m->room,
                             (uint32_t)mk_min(mk_max(left_ms, 1), UINT32_MAX), &m->why);
    if (rv != 0)
        model_conclude(m, rv);
}

/* A prompt on which the server fails each time must not hold up the others. So after a few
 * attempts only a server that is busy or restarting is waited for. */
static void model_retrying(struct web_call *c, const char *why, uint32_t pause_ms)
{
    (void)why;
    (void)pause_ms;
    c->idempotent = c->attempts + 1 < FAILED_ATTEMPTS_MAX;
}

static void model_completed(struct web_call *c, int status, const struct mk_http_message *answer,
                            const struct mk_fault *fault)
{
    struct broker_model *m = mk_container_of(c, struct broker_model, call);

    if (status != 0) {
        m->why = *fault;
        model_conclude(m, status);
    } else if (broker_endpoint_adapt(&m->endpoint, answer)) {
        model_request(m);
    } else {
        model_conclude(m, broker_endpoint_read(&m->answer, answer, m->room, &m->why));
    }
}

/* A server may unload its model at any time, so each text has the time for loading too. */
static void model_complete(struct broker_model *m, struct mk_str text)
{
    m->deadline_ns = mk_now(m->loop) + mk_min(m->timeout_ms + m->warmup_ms, UINT32_MAX) * MK_MS;
    mk_buf_put(&m->prompt, text.p, text.n);
    model_request(m);
}

/* --- any model -------------------------------------------------------------------------------- */

int broker_model_init(struct broker_model *m, struct mk_str setting, const char *folder,
                      struct mk_fault *reterr)
{
    m->process = (struct mk_process){model_text, model_end};
    m->timer.cb = model_deliver;
    m->call = (struct web_call){model_completed, broker_endpoint_is_transient, model_retrying};
    m->endpoint.reasoning_tokens = m->reasoning_tokens;
    if (mk_str_starts(setting, BROKER_ENDPOINT))
        return broker_endpoint_init(&m->endpoint, setting, reterr);
    if (m->key_file != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "only a model " BROKER_ENDPOINT " takes an API key");
    if (mk_str_is(setting, BROKER_TOY))
        return 0;
    if (!mk_str_skip(&setting, EXEC) || setting.n == 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "model: expected " EXEC "COMMAND, " BROKER_ENDPOINT
                        "MODEL@URL or " BROKER_TOY);
    /* Its standard error would be the node's log, and models like to echo their input there. */
    mk_buf_put_str(&m->command, "exec 2>/dev/null; CDPATH= cd -- ");
    sources_put_shell_word(&m->command, folder != NULL && *folder != '\0' ? folder : ".");
    mk_buf_printf(&m->command, " || exit; %.*s", (int)setting.n, setting.p);
    return 0;
}

int broker_model_start(struct broker_model *m, struct mk_env *loop, struct mk_fault *reterr)
{
    m->loop = loop;
    model_spawn(m);
    return m->key_file != NULL ? broker_endpoint_authorize(&m->endpoint, loop, m->key_file, reterr)
                               : 0;
}

void broker_model_ask(struct broker_model *m, struct mk_str text)
{
    const uint64_t now = mk_now(m->loop);

    model_spawn(m);
    if (m->endpoint.url.n > 0) {
        model_complete(m, text);
    } else if (m->command.n == 0) {
        broker_toy(&m->answer, text);
        model_conclude(m, 0);
    } else if (!m->running || mk_process_write(&m->process, text) != 0) {
        model_conclude(m, MK_EIO);
    } else {
        m->waiting = true;
        m->status = MK_ETIMEDOUT;
        mk_timer_start(m->loop, &m->timer, mk_max(now, m->ready_ns) + m->timeout_ms * MK_MS);
    }
}

void broker_model_done(struct broker_model *m)
{
    model_kill(m);
    web_cancel(&m->call);
    broker_endpoint_done(&m->endpoint);
    mk_timer_stop(&m->timer);
    mk_buf_done(&m->command);
    mk_buf_wipe(&m->prompt);
    mk_buf_wipe(&m->answer);
}
