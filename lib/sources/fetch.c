/* fetch.c - polls a URL, or reads the lines of a command or a file. */
#include "sources/fetch.h"

#include "web/retry.h"
#include "web/text.h"

#define REOPEN_NS MK_S

static void fetch_retry(struct sources_fetch *f, uint64_t in_ns, const char *why)
{
    sources_wake_in(f->source->reader, &f->timer, in_ns);
    if (why != NULL)
        sources_set_state(f->source, SOURCES_CONNECTING, why);
}

static void fetch_answered(struct mk_http_call *c, int status, const struct mk_http_message *answer,
                           const struct mk_fault *fault)
{
    struct sources_fetch *f = mk_container_of(c, struct sources_fetch, call);
    struct sources_reader *r = f->source->reader;
    uint64_t interval_ns = f->source->from->u.http.interval_ms * MK_MS;
    struct mk_str encoding;

    if (status != 0) {
        fetch_retry(f, sources_backoff_ns(r, ++f->failures), fault->text);
        return;
    }
    f->failures = 0;
    if (sources_status_denies(answer->status) && interval_ns < SOURCES_DENIED_NS)
        interval_ns = SOURCES_DENIED_NS;
    mk_timer_start(r->env, &f->timer,
                   mk_max(f->began_ns + interval_ns,
                          mk_now(r->env) + web_retry_after_ms(answer, mk_wall_ms(r->env)) * MK_MS));
    encoding = mk_http_value(answer, "Content-Encoding");
    if (encoding.n > 0 && !mk_str_is(encoding, "identity"))
        sources_refuse(f->source, "http: the body is compressed");
    else
        f->fetched(f, answer);
}

static void fetch_poll(struct mk_timer *t)
{
    struct sources_fetch *f = mk_container_of(t, struct sources_fetch, timer);
    struct sources_reader *r = f->source->reader;
    const struct sources_endpoint *endpoint = &f->source->from->u.http.endpoint;
    struct mk_fault fault;

    r->connects++;
    f->began_ns = mk_now(r->env);
    f->call.done = fetch_answered;
    if (sources_send(r, &f->call, endpoint, f->where, &f->request, &fault) != 0)
        fetch_retry(f, SOURCES_DENIED_NS, fault.text);
}

static void fetch_line(struct mk_input *in, struct mk_str line, int status)
{
    struct sources_fetch *f = mk_container_of(in, struct sources_fetch, input);
    struct mk_http_message m = {.body = mk_str_bytes(line)};

    if (status != 0)
        sources_refuse(f->source, "line: longer than 64 KiB");
    else if (web_trim(m.body).n > 0)
        f->fetched(f, &m);
}

static void fetch_unfinished(struct mk_input *in)
{
    sources_refuse(mk_container_of(in, struct sources_fetch, input)->source,
                   "line: the last one has no newline");
}

/* A command that prints one line and succeeds keeps its quote, so it can be polled. */
static void fetch_input_ended(struct mk_input *in, int status)
{
    fetch_retry(mk_container_of(in, struct sources_fetch, input), REOPEN_NS,
                status != 0 ? "it ended with an error" : NULL);
}

static void fetch_open_input(struct mk_timer *t)
{
    struct sources_fetch *f = mk_container_of(t, struct sources_fetch, timer);
    struct mk_input_spec spec = {.kind = MK_INPUT_COMMAND, .command = f->where};
    struct mk_fault fault;

    if (f->source->from->tag == sources_from_File)
        spec = (struct mk_input_spec){
            .kind = MK_INPUT_FILE, .path = f->where, .unfinished = fetch_unfinished};
    mk_input_close(&f->input);
    f->input = (struct mk_input){.line = fetch_line, .end = fetch_input_ended};
    f->source->reader->connects++;
    if (mk_input_open(f->source->reader->env, &f->input, &spec, &fault) != 0)
        fetch_retry(f, REOPEN_NS, fault.text);
}

static int fetch_prepare_request(struct sources_fetch *f, struct sources_opt_text credential,
                                 struct mk_fault *reterr)
{
    const struct sources_credentials *known = &f->source->reader->settings.headers;
    struct sources_entries headers = {0};
    struct mk_http_field *fields;

    for (size_t i = 0; credential.some && i < known->n; i++)
        if (mk_str_eq(known->v[i].name, credential.v))
            headers = known->v[i].value;
    if (credential.some && headers.n == 0)
        return mk_fault(
            reterr, MK_EINVALID,
            "a source needs a credential; add headers.%.*s = { NAME = \"VALUE\" } to the settings",
            (int)credential.v.n, credential.v.p);
    fields = mk_arena_take(&f->arena, (headers.n + 1) * sizeof *fields);
    for (size_t i = 0; i < headers.n; i++)
        fields[i] = (struct mk_http_field){headers.v[i].name, headers.v[i].value};
    fields[headers.n] = (struct mk_http_field){MK_STR("Accept-Encoding"), MK_STR("identity")};
    f->request = (struct mk_http_message){.fields = fields, .n_fields = headers.n + 1};
    return 0;
}

int sources_fetch_start(struct sources_fetch *f, struct mk_fault *reterr)
{
    const struct sources_from *from = f->source->from;
    struct mk_str where;

    if (from->tag == sources_from_Http) {
        if (fetch_prepare_request(f, from->u.http.credential, reterr) != 0)
            return MK_EINVALID;
        where = from->u.http.endpoint.url;
        f->timer.cb = fetch_poll;
    } else {
        where = from->tag == sources_from_File ? from->u.file.path : from->u.command.command;
        f->timer.cb = fetch_open_input;
    }
    f->where = mk_arena_str(&f->arena, where).p;
    fetch_retry(f, 0, NULL);
    return 0;
}

void sources_fetch_stop(struct sources_fetch *f)
{
    mk_timer_stop(&f->timer);
    mk_http_cancel(&f->call);
    mk_input_close(&f->input);
    mk_arena_done(&f->arena);
}
