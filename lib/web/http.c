/* http.c - see http.h. */
#include "web/http.h"

#include <inttypes.h>
#include <mosaik/loop.h>
#include <string.h>

void web_answer(struct mk_http_asked *a, unsigned status, const char *type, const char *body,
                const struct mk_http_field *extra)
{
    struct mk_http_field fields[4] = {{MK_STR("Content-Type"), mk_str_of(type)},
                                      {MK_STR("X-Content-Type-Options"), MK_STR("nosniff")},
                                      {MK_STR("Cache-Control"), MK_STR("no-store")}};
    struct mk_http_message m = {status, .fields = fields, .n_fields = MK_COUNT(fields) - 1,
                                .body = MK_BYTES(body, strlen(body))};

    if (extra != NULL)
        fields[m.n_fields++] = *extra;
    mk_http_answer(a, &m, /* more= */ strcmp(type, WEB_EVENTS) == 0);
}

void web_answer_text(struct mk_http_asked *a, unsigned status, const char *text)
{
    web_answer(a, status, "text/plain; charset=utf-8", text, NULL);
}

bool web_is_read(const struct mk_http_message *m)
{
    return mk_str_is(m->method, "GET") || mk_str_is(m->method, "HEAD");
}

void web_refuse_method(struct mk_http_asked *a, const char *allowed, const char *text)
{
    web_answer(a, 405, "text/plain; charset=utf-8", text, WEB_FIELD("Allow", allowed));
}

void web_answer_json(struct mk_http_asked *a, unsigned status, json_t *taken,
                     const struct mk_http_field *extra)
{
    struct mk_buf body = {0};

    web_put(&body, taken);
    web_answer(a, status, "application/json", mk_buf_text(&body), extra);
    mk_buf_done(&body);
}

void web_put_event(struct mk_buf *out, struct web_event e, json_t *taken)
{
    if (e.id != 0)
        mk_buf_printf(out, "id: %" PRIu64 "\n", e.id);
    if (e.kind != NULL)
        mk_buf_printf(out, "event: %s\n", e.kind);
    mk_buf_put_str(out, e.no_space ? "data:" : "data: ");
    web_put(out, taken); /* compact JSON has no line break */
    mk_buf_put_str(out, "\n\n");
}

void web_send_event(struct mk_http_asked *a, struct web_event e, json_t *taken)
{
    struct mk_buf event = {0};

    web_put_event(&event, e, taken);
    mk_http_part(a, mk_buf_bytes(&event));
    mk_buf_done(&event);
}
