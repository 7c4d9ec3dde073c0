/* endpoint.c - see endpoint.h. */
#include "broker/endpoint.h"
#include "sources/source.h"
#include "threshold/threshold.h"

#include <mosaik/url.h>
#include <internal/json.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <string.h>

#define COMPLETIONS "/chat/completions"
#define KEY_MAX 4096u
#define BYTES_PER_TOKEN 4u /* of English text, roughly */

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

int broker_endpoint_ask(struct broker_endpoint *e, struct mk_env *loop, struct mk_http_call *call,
                        struct mk_str text, size_t room, uint32_t timeout_ms,
                        struct mk_fault *reterr)
{
    const struct mk_http_field fields[] = {
        {MK_STR("Content-Type"), MK_STR("application/json")},
        {MK_STR("Authorization"), mk_bytes_str(mk_buf_bytes(&e->authorization))}};
    struct mk_http_message m = {.fields = fields, .n_fields = e->authorization.n > 0 ? 2 : 1};
    struct mk_buf body = {0};
    int rv;

    mk_json_write(&body, json_pack("{s:s, s:[{s:s, s:o}], s:i, s:i, s:I, s:b}", "model",
                                   mk_buf_text(&e->model), "messages", "role", "user", "content",
                                   json_stringn(text.n > 0 ? text.p : "", text.n), "temperature", 0,
                                   "seed", 0, "max_tokens", (json_int_t)room / BYTES_PER_TOKEN + 1,
                                   "stream", false));
    m.body = mk_buf_bytes(&body);
    rv = mk_http_send(loop, call, mk_buf_text(&e->url), &m, NULL, 0, timeout_ms, reterr);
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
    return "see its log";
}

int broker_endpoint_read(struct mk_buf *out, const struct mk_http_message *answer, size_t room,
                         struct mk_fault *reterr)
{
    json_t *root, *choice, *content;
    const char *text;

    if (answer->status != 200)
        return mk_fault(reterr, MK_EIO, "its server answered with status %u; %s", answer->status,
                        endpoint_remedy(answer->status));
    root = json_loadb((const char *)answer->body.p, answer->body.n, 0, NULL);
    choice = json_array_get(json_object_get(root, "choices"), 0);
    content = json_object_get(json_object_get(choice, "message"), "content");
    text = json_string_value(content);
    if (text != NULL) {
        size_t n = mk_min(json_string_length(content), room);

        while ((text[n] & 0xc0) == 0x80)
            n--;
        mk_buf_put(out, text, n);
    }
    json_decref(root);
    return text != NULL ? 0 : mk_fault(reterr, MK_EIO, "its server's answer is no chat completion");
}

void broker_endpoint_done(struct broker_endpoint *e)
{
    mk_buf_done(&e->model);
    mk_buf_wipe(&e->url);
    mk_buf_wipe(&e->authorization);
}
