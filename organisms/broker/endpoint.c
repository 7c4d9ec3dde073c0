/* endpoint.c - see endpoint.h. */
#include "broker/endpoint.h"
#include "sources/source.h"
#include "threshold/threshold.h"
#include "web/json.h"

#include <mosaik/url.h>
#include <internal/json.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <string.h>

#define COMPLETIONS "/chat/completions"
#define KEY_MAX 4096u
#define BYTES_PER_TOKEN 4u /* of English text, roughly */
#define IDENTIFIER_MAX 48u
#define THINK_END "</think>"

enum {
    HABIT_COMPLETION_TOKENS = 1,
    HABIT_NO_TEMPERATURE = 2,
    HABIT_NO_SEED = 4,
    HABIT_REASONS = 8
};

/* A server's answer. */
struct completion {
    json_t *root;
    const json_t *error, *choice;
    struct mk_buf content;
    struct mk_str text; /* the content after any reasoning; terminated */
    bool reasoned, at_limit;
};

static bool endpoint_is_visible(struct mk_str s)
{
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] <= ' ' || s.p[i] > '~')
            return false;
    return s.n > 0;
}

/** Leaves the model's name in io. That may have an @ of its own, so the URL begins at "@http". */
static int endpoint_split(struct mk_str *io, struct mk_str *ret_url, struct mk_fault *reterr)
{
    struct mk_str url;

    (void)mk_str_skip(io, BROKER_ENDPOINT);
    for (url = *io; url.n > 0 && !mk_str_starts(url, "@http"); url.n--)
        url.p++;
    io->n -= url.n;
    (void)mk_str_skip(&url, "@");
    *ret_url = url;
    if (io->n == 0 || sources_url_split(url).host.n == 0 || !endpoint_is_visible(url))
        return mk_fault(reterr, MK_EMALFORMED,
                        "model: expected " BROKER_ENDPOINT "MODEL@URL, such as " BROKER_ENDPOINT
                        "smollm2@http://127.0.0.1:11434/v1");
    return mk_url_check(url, "model", reterr);
}

int broker_endpoint_check(struct mk_str setting, struct mk_fault *reterr)
{
    struct mk_str url;

    return mk_str_starts(setting, BROKER_ENDPOINT) ? endpoint_split(&setting, &url, reterr) : 0;
}

int broker_endpoint_init(struct broker_endpoint *e, struct mk_str setting, struct mk_fault *reterr)
{
    struct mk_str url, base;

    if (endpoint_split(&setting, &url, reterr) != 0)
        return MK_EMALFORMED;
    base = mk_str_cut(&url, '?');
    while (base.p[base.n - 1] == '/')
        base.n--;
    if (base.n > strlen(COMPLETIONS) &&
        memcmp(base.p + base.n - strlen(COMPLETIONS), COMPLETIONS, strlen(COMPLETIONS)) == 0)
        base.n -= strlen(COMPLETIONS);
    mk_buf_put(&e->model, setting.p, setting.n);
    mk_buf_printf(&e->url, "%.*s" COMPLETIONS, (int)base.n, base.p);
    if (url.p != NULL)
        mk_buf_printf(&e->url, "?%.*s", (int)url.n, url.p);
    return 0;
}

int broker_endpoint_authorize(struct broker_endpoint *e, struct mk_env *loop, const char *path,
                              struct mk_fault *reterr)
{
    struct mk_buf file = {0};
    int rv = mk_files_read(loop, &file, path, MK_FILES_SECRET, KEY_MAX, reterr);
    const struct mk_str key = mk_str_trim(mk_bytes_str(mk_without_bom(mk_buf_bytes(&file))));

    if (rv == 0 && !endpoint_is_visible(key))
        rv = mk_fault(reterr, MK_EMALFORMED, "%s must hold the API key alone, on one line", path);
    if (rv == 0) {
        mk_buf_reserve(&e->authorization, sizeof "Bearer " + key.n);
        mk_buf_put_str(&e->authorization, "Bearer ");
        mk_buf_put(&e->authorization, key.p, key.n);
    }
    mk_buf_wipe(&file);
    return rv;
}

int broker_endpoint_ask(struct broker_endpoint *e, struct mk_env *loop, struct web_call *call,
                        struct mk_str text, size_t room, uint32_t timeout_ms,
                        struct mk_fault *reterr)
{
    const struct mk_http_field fields[] = {
        {MK_STR("Content-Type"), MK_STR("application/json")},
        {MK_STR("Authorization"), mk_bytes_str(mk_buf_bytes(&e->authorization))}};
    struct mk_http_message m = {.fields = fields, .n_fields = e->authorization.n > 0 ? 2 : 1};
    struct mk_buf body = {0};
    json_t *request = json_pack("{s:s, s:[{s:s, s:o}], s:b}", "model", mk_buf_text(&e->model),
                                "messages", "role", "user", "content",
                                json_stringn(text.n > 0 ? text.p : "", text.n), "stream", false);
    int rv;

    if ((e->habits & HABIT_NO_TEMPERATURE) == 0)
        web_set_number(request, "temperature", 0);
    if ((e->habits & HABIT_NO_SEED) == 0)
        web_set_number(request, "seed", 0);
    web_set_number(
        request,
        (e->habits & HABIT_COMPLETION_TOKENS) != 0 ? "max_completion_tokens" : "max_tokens",
        room / BYTES_PER_TOKEN + 1 + ((e->habits & HABIT_REASONS) != 0 ? e->reasoning_tokens : 0));
    mk_json_write(&body, request);
    m.body = mk_buf_bytes(&body);
    rv = web_send(loop, call, mk_buf_text(&e->url), &m, NULL, 0, timeout_ms, reterr);
    mk_buf_wipe(&body);
    return rv;
}

static const char *endpoint_remedy(unsigned status)
{
    if (status == 401 || status == 403)
        return "check the API key";
    if (status == 404)
        return "check the model's name, and that the URL is the API's base, which mostly ends in "
               "/v1";
    if (status == 402 || status == 429)
        return "check the account's quota and rate limit";
    return "see its log or its documentation";
}

static void endpoint_take_content(struct completion *c, const json_t *content)
{
    const char *text, *end;

    mk_buf_put_str(&c->content, web_str(content).p);
    for (size_t i = 0; i < json_array_size(content); i++) {
        const json_t *part = json_array_get(content, i);

        if (web_is(part, "type", "text"))
            mk_buf_put_str(&c->content, web_get_text(part, "text"));
        c->reasoned = c->reasoned || web_is(part, "type", "thinking");
    }
    text = mk_buf_text(&c->content);
    if (mk_str_starts(mk_str_trim(mk_str_of(text)), "<think>")) {
        c->reasoned = true;
        end = strstr(text, THINK_END);
        text = end != NULL ? end + strlen(THINK_END) : "";
        text += strspn(text, " \r\n");
    }
    c->text = mk_str_of(text);
}

static struct completion endpoint_parse(const struct mk_http_message *answer)
{
    struct completion c = {json_loadb((const char *)answer->body.p, answer->body.n, 0, NULL)};
    const json_t *usage = json_object_get(c.root, "usage"), *message;

    c.error = json_object_get(c.root, "error");
    c.choice = json_array_get(json_object_get(c.root, "choices"), 0);
    c.at_limit = web_is(c.choice, "finish_reason", "length") ||
                 web_is(c.choice, "finish_reason", "model_length");
    message = json_object_get(c.choice, "message");
    c.reasoned =
        web_get_str(message, "reasoning").n > 0 ||
        web_get_str(message, "reasoning_content").n > 0 ||
        web_get_number(json_object_get(usage, "completion_tokens_details"), "reasoning_tokens") > 0;
    endpoint_take_content(&c, json_object_get(message, "content"));
    return c;
}

static void endpoint_forget(struct completion *c)
{
    json_decref(c->root);
    mk_buf_wipe(&c->content);
}

/* The message is never searched: it may repeat the prompt, and one client would change the requests
 * of all. */
bool broker_endpoint_adapt(struct broker_endpoint *e, const struct mk_http_message *answer)
{
    struct completion c = endpoint_parse(answer);
    const bool refused = answer->status == 400 || answer->status == 422;
    const unsigned before = e->habits;
    unsigned forget = 0;
    bool learned;

    if (refused && web_is(c.error, "param", "max_tokens"))
        e->habits |= HABIT_COMPLETION_TOKENS;
    else if (refused && web_is(c.error, "param", "temperature"))
        e->habits |= HABIT_NO_TEMPERATURE;
    else if (refused && web_is(c.error, "param", "seed"))
        e->habits |= HABIT_NO_SEED;
    else if (c.at_limit && (c.reasoned || mk_str_trim(c.text).n == 0) && e->reasoning_tokens > 0)
        e->habits |= HABIT_REASONS;
    else if (refused || (answer->status == 200 && !c.reasoned))
        forget = HABIT_REASONS; /* a prompt can make any model look as if it reasons */
    endpoint_forget(&c);
    learned = e->habits != before;
    e->habits &= ~forget;
    return learned;
}

bool broker_endpoint_is_transient(struct web_call *call, const struct mk_http_message *answer)
{
    struct completion c = endpoint_parse(answer);
    const bool exhausted = web_is(c.error, "code", "insufficient_quota");

    endpoint_forget(&c);
    return !exhausted && web_is_transient(0, answer, call->idempotent);
}

/* A member that is safe to log. */
static const char *endpoint_identifier(const json_t *o, const char *key)
{
    const struct mk_str s = web_get_str(o, key);

    return s.n > 0 && s.n <= IDENTIFIER_MAX && strspn(s.p, "abcdefghijklmnopqrstuvwxyz_.") == s.n
               ? s.p
               : "-";
}

static int endpoint_put_text(struct mk_buf *out, const struct completion *c, size_t room,
                             struct mk_fault *reterr)
{
    const char *mark = c->at_limit || c->text.n > room ? BROKER_TRUNCATED : "";
    struct mk_str text = {c->text.p, mk_min(c->text.n, mk_sub_sat(room, strlen(mark)))};

    while ((text.p[text.n] & 0xc0) == 0x80)
        text.n--;
    if (mk_str_trim(text).n == 0)
        return mk_fault(reterr, MK_EIO, "%s",
                        c->at_limit
                            ? "it used all tokens before it answered; raise `reasoning_tokens`"
                            : "its answer is empty");
    mk_buf_reserve(out, text.n + strlen(mark));
    mk_buf_put(out, text.p, text.n);
    mk_buf_put_str(out, mark);
    return 0;
}

static bool endpoint_was_stopped(const struct completion *c)
{
    static const char *const reasons[] = {"content_filter", "tool_calls", "error", "abort",
                                          "insufficient_system_resource"};

    for (size_t i = 0; i < MK_COUNT(reasons); i++)
        if (web_is(c->choice, "finish_reason", reasons[i]))
            return true;
    return false;
}

int broker_endpoint_read(struct mk_buf *out, const struct mk_http_message *answer, size_t room,
                         struct mk_fault *reterr)
{
    struct completion c = endpoint_parse(answer);
    int rv;

    if (answer->status != 200 || json_is_object(c.error))
        rv = mk_fault(reterr, MK_EIO, "its server answered with status %u (code %s, param %s); %s",
                      answer->status, endpoint_identifier(c.error, "code"),
                      endpoint_identifier(c.error, "param"), endpoint_remedy(answer->status));
    else if (c.choice == NULL)
        rv = mk_fault(reterr, MK_EIO, "its server's answer is no chat completion");
    else if (endpoint_was_stopped(&c))
        rv = mk_fault(reterr, MK_EIO, "its server stopped it: %s",
                      endpoint_identifier(c.choice, "finish_reason"));
    else
        rv = endpoint_put_text(out, &c, room, reterr);
    endpoint_forget(&c);
    return rv;
}

void broker_endpoint_done(struct broker_endpoint *e)
{
    mk_buf_done(&e->model);
    mk_buf_wipe(&e->url);
    mk_buf_wipe(&e->authorization);
}
