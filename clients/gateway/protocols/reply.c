/* reply.c - see reply.h. */
#include "gateway/protocols/reply.h"

void door_reply_field(struct door_reply *r, const char *name, const char *value)
{
    r->fields[r->n++] =
        (struct mk_http_field){mk_str_of(name), mk_arena_str(&r->arena, mk_str_of(value))};
}

void door_reply_send(struct door_reply *r, unsigned status, const char *type, struct mk_bytes body)
{
    if (type != NULL)
        door_reply_field(r, "Content-Type", type);
    door_reply_field(r, "X-Content-Type-Options", "nosniff");
    door_reply_field(r, "Cache-Control", r->cached ? "max-age=60" : "no-store");
    door_reply_field(r, "Vary", "Origin");
    mk_http_answer(
        r->asked,
        &(struct mk_http_message){status, .fields = r->fields, .n_fields = r->n, .body = body},
        /* more= */ r->goes_on);
}

void door_reply_json(struct door_reply *r, unsigned status, json_t *taken)
{
    struct mk_buf body = {0};

    web_put(&body, taken);
    door_reply_send(r, status, "application/json", mk_buf_bytes(&body));
    mk_buf_done(&body);
}

void door_reply_refuse(struct door_reply *r, unsigned status, const char *why)
{
    door_reply_json(r, status, json_pack("{s:s}", "message", why));
}
