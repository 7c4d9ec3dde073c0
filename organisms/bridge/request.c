/* request.c - texts, forms and JSON for the backends' requests (backend.h). */
#include "bridge/backend.h"
#include "sources/json.h"
#include "threshold/threshold.h"

#include <internal/escape.h>
#include <internal/libc.h>
#include <mosaik/base64.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool bridge_listed(const char *const *list, struct mk_str text)
{
    for (; list != NULL && *list != NULL; list++)
        if (mk_str_is(text, *list))
            return true;
    return false;
}

void bridge_keep(struct mk_buf *b, struct mk_str text)
{
    mk_buf_wipe(b);
    mk_buf_reserve(b, text.n + 1);
    mk_buf_put(b, text.p, text.n);
    b->p[b->n] = '\0';
}

const char *bridge_kept(const struct mk_buf *b)
{
    return b->n > 0 ? (const char *)b->p : "";
}

const char *bridge_site_login(struct bridge_site *s, const struct bridge_login_form *form,
                              struct mk_str file)
{
    struct bridge_login login;
    const char *wrong = bridge_login_read(&login, form, file, s->account->profile.v);

    if (wrong == NULL) {
        bridge_keep(&s->identity, mk_buf_str(&login.parts[BRIDGE_IDENTITY]));
        bridge_keep(&s->password, mk_buf_str(&login.parts[BRIDGE_PASSWORD]));
        bridge_keep(&s->token, mk_buf_str(&login.parts[BRIDGE_TOKEN]));
    }
    bridge_login_wipe(&login);
    return wrong;
}

void bridge_site_done(struct bridge_site *s)
{
    mk_buf_wipe(&s->identity);
    mk_buf_wipe(&s->password);
    mk_buf_wipe(&s->token);
}

void bridge_scratch_clear(struct bridge_task *t)
{
    struct mk_buf *texts = (void *)t->scratch.p;

    for (size_t i = 0; i < t->scratch.n / sizeof *texts; i++)
        mk_buf_wipe(&texts[i]);
    mk_buf_done(&t->scratch);
}

const char *bridge_scratch(struct bridge_task *t, struct mk_buf *b)
{
    mk_buf_put_u8(b, 0);
    mk_buf_put(&t->scratch, b, sizeof *b);
    return (const char *)b->p;
}

const char *bridge_format(struct bridge_task *t, const char *fmt, ...)
{
    va_list measuring, printing;
    struct mk_buf b = {0};
    size_t n;

    va_start(measuring, fmt);
    va_copy(printing, measuring);
    n = (size_t)vsnprintf(NULL, 0, fmt, measuring);
    mk_buf_reserve(&b, n + 1);
    vsnprintf((char *)mk_buf_grow(&b, n), n + 1, fmt, printing);
    va_end(printing);
    va_end(measuring);
    return bridge_scratch(t, &b);
}

const char *bridge_string(struct bridge_task *t, struct mk_str text)
{
    return text.n > 0 ? bridge_format(t, "%.*s", BRIDGE_TEXT(text)) : "";
}

const char *bridge_place(struct bridge_task *t, const char *key)
{
    return bridge_string(t, bridge_account_place(t->site->account, key));
}

const char *bridge_hex(struct bridge_task *t, const uint8_t bytes[32])
{
    struct mk_buf b = {0};

    mk_hex((char *)mk_buf_grow(&b, MK_ID_HEX), bytes, sizeof(struct mk_id));
    return bridge_scratch(t, &b);
}

const char *bridge_base64(struct bridge_task *t, const char *text)
{
    struct mk_buf b = {0};

    mk_base64_put(&b, MK_BYTES(text, strlen(text)));
    return bridge_scratch(t, &b);
}

const char *bridge_percent(struct bridge_task *t, const char *text)
{
    struct mk_buf b = {0};

    mk_escape_percent(&b, mk_str_of(text), "-_.~");
    return bridge_scratch(t, &b);
}

static int request_pair_order(const void *a, const void *b)
{
    return strcmp(((const struct bridge_pair *)a)->name, ((const struct bridge_pair *)b)->name);
}

const char *bridge_form(struct bridge_task *t, struct bridge_pair *pairs, size_t n)
{
    struct mk_buf b = {0};

    mk_sort(pairs, n, sizeof *pairs, request_pair_order);
    for (size_t i = 0; i < n; i++)
        if (pairs[i].value[0] != '\0')
            mk_buf_printf(&b, "%s%s=%s", b.n > 0 ? "&" : "", pairs[i].name,
                          bridge_percent(t, pairs[i].value));
    return bridge_scratch(t, &b);
}

const char *bridge_json(struct bridge_task *t, json_t *j)
{
    struct mk_buf b = {0};

    mk_json_dump(&b, j, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENSURE_ASCII);
    json_decref(j);
    return bridge_scratch(t, &b);
}

const char *bridge_json_at(const json_t *j, const char *pointer)
{
    const char *text = json_string_value(sources_json_pointer(j, mk_str_of(pointer)));

    return text != NULL ? text : "";
}

void bridge_field(struct bridge_task *t, const char *name, const char *value)
{
    t->call.fields[t->call.n_fields++] = (struct mk_http_field){mk_str_of(name), mk_str_of(value)};
}

void bridge_request(struct bridge_task *t, const char *method, const char *url, json_t *body)
{
    t->call = (struct bridge_call){method, url};
    bridge_field(t, "authorization", bridge_format(t, "Bearer %s", bridge_kept(&t->site->token)));
    if (body != NULL) {
        bridge_field(t, "content-type", "application/json");
        t->call.body = bridge_json(t, body);
    }
}

struct mk_id bridge_token(const struct bridge_task *t, uint8_t n)
{
    return mk_derive(&t->order->grant, (struct mk_str){(const char *)&n, 1});
}

json_t *bridge_marks(const struct bridge_task *t)
{
    return json_pack("{s:s, s:s}", BRIDGE_MARK, t->site->mark, BRIDGE_GRANT, t->machine.grant);
}

bool bridge_is_marked(const struct bridge_task *t, const json_t *tags)
{
    return strcmp(bridge_json_at(tags, "/" BRIDGE_MARK), t->site->mark) == 0 &&
           strcmp(bridge_json_at(tags, "/" BRIDGE_GRANT), t->machine.grant) == 0;
}
