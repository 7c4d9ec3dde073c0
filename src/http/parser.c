/* parser.c - llhttp, behind limits.
 *
 * The head is gathered first and given to llhttp in one piece, so each name and value is a slice of
 * one buffer. Gathering also settles where lines end, on which versions of llhttp differ and on
 * which request smuggling relies: LF and CRLF end a line, while a lone CR and a folded line are
 * refused. The body goes through llhttp as it comes; trailers are dropped. */
#include "http/parser.h"

#include "http/message.h"
#include <llhttp.h>

struct parser {
    struct mk_http_parser pub;
    llhttp_t llhttp;
    enum mk_http_expect expect;
    struct mk_buf head, body;
    bool after_cr, over_limit;
    size_t column, body_max, body_total;
    struct mk_http_field fields[MK_HTTP_FIELDS_MAX];
};

static struct parser *parser_of(struct mk_http_parser *pub)
{
    return mk_container_of(pub, struct parser, pub);
}

/* --- what llhttp reports ---------------------------------------------------------------------- */

static int parser_over_limit(struct parser *p)
{
    p->over_limit = true;
    return -1;
}

static int parser_on_target(llhttp_t *l, const char *at, size_t n)
{
    struct parser *p = l->data;

    p->pub.message.method = mk_str_of(llhttp_method_name((llhttp_method_t)l->method));
    p->pub.message.target = (struct mk_str){at, n};
    return 0;
}

static int parser_on_name(llhttp_t *l, const char *at, size_t n)
{
    struct parser *p = l->data;
    struct mk_str name = {at, n};

    if (p->pub.has_head)
        return 0;
    if (p->pub.message.n_fields == MK_HTTP_FIELDS_MAX)
        return parser_over_limit(p);
    p->fields[p->pub.message.n_fields++] = (struct mk_http_field){name, MK_STR("")};
    return mk_http_is_token(name) ? 0 : -1;
}

static int parser_on_value(llhttp_t *l, const char *at, size_t n)
{
    struct parser *p = l->data;

    if (p->pub.has_head)
        return 0;
    if (p->pub.message.n_fields == 0)
        return -1;
    while (n > 0 && (at[n - 1] == ' ' || at[n - 1] == '\t'))
        n--;
    p->fields[p->pub.message.n_fields - 1].value = (struct mk_str){at, n};
    return 0;
}

/* The one transfer coding that is understood is a single "chunked", and there is one Host. */
static bool parser_is_unambiguous(const struct parser *p)
{
    unsigned hosts = 0, codings = 0;

    for (size_t i = 0; i < p->pub.message.n_fields; i++) {
        const struct mk_http_field *f = &p->fields[i];

        hosts += mk_http_is(f->name, "host");
        if (mk_http_is(f->name, "transfer-encoding") &&
            (++codings > 1 || !mk_http_is(f->value, "chunked")))
            return false;
    }
    return hosts <= 1 && (codings == 0 || (p->llhttp.flags & F_CHUNKED) != 0);
}

static int parser_on_head(llhttp_t *l)
{
    enum { READ_BODY, NO_BODY };
    struct parser *p = l->data;

    if (l->http_major != 1 || !parser_is_unambiguous(p) ||
        (p->expect != MK_HTTP_REQUEST && l->status_code < 100))
        return -1;
    p->pub.has_head = true;
    p->pub.message.status = l->status_code;
    p->pub.http_1_0 = l->http_minor == 0;
    p->pub.keep_alive =
        !p->pub.http_1_0 && l->method != HTTP_CONNECT && llhttp_should_keep_alive(l);
    if (p->expect == MK_HTTP_ANSWER_TO_HEAD ||
        (p->expect == MK_HTTP_ANSWER && !mk_http_status_has_body(l->status_code)))
        return NO_BODY;
    return l->content_length > p->body_max ? parser_over_limit(p) : READ_BODY;
}

static int parser_on_body(llhttp_t *l, const char *at, size_t n)
{
    struct parser *p = l->data;

    if (n > p->body_max - p->body_total)
        return parser_over_limit(p);
    p->body_total += n;
    mk_buf_put(&p->body, at, n);
    p->pub.message.body = mk_buf_bytes(&p->body);
    return 0;
}

static int parser_on_end(llhttp_t *l)
{
    struct parser *p = l->data;

    p->pub.complete = true;
    return HPE_PAUSED; /* what follows is not this message's */
}

static const llhttp_settings_t parser_settings = {
    .on_url = parser_on_target,
    .on_header_field = parser_on_name,
    .on_header_value = parser_on_value,
    .on_headers_complete = parser_on_head,
    .on_body = parser_on_body,
    .on_message_complete = parser_on_end,
};

/* --- feeding ---------------------------------------------------------------------------------- */

static int parser_execute(struct parser *p, struct mk_bytes *in, struct mk_fault *reterr)
{
    const char *from = (const char *)in->p;
    llhttp_errno_t err = llhttp_execute(&p->llhttp, from, in->n);
    size_t taken;

    if (p->over_limit && p->pub.has_head)
        return mk_fault(reterr, MK_ELIMIT, "the body is over %zu bytes", p->body_max);
    if (p->over_limit)
        return mk_fault(reterr, MK_ELIMIT, "there are over %u fields", MK_HTTP_FIELDS_MAX);
    if (err == HPE_CB_HEADERS_COMPLETE || (err == HPE_OK && !p->pub.has_head))
        return mk_fault(reterr, MK_EMALFORMED,
                        "not HTTP/1: bad version, status, Host or Transfer-Encoding");
    if (err != HPE_OK && !p->pub.complete)
        return mk_fault(reterr, MK_EMALFORMED, "not HTTP/1: %s",
                        llhttp_get_error_reason(&p->llhttp));
    taken = err == HPE_OK ? in->n : (size_t)(llhttp_get_error_pos(&p->llhttp) - from);
    *in = MK_BYTES(in->p + taken, in->n - taken);
    return 0;
}

static int parser_end_line(struct parser *p, struct mk_fault *reterr)
{
    bool empty = p->column == 0;

    if (!p->pub.begun)
        return 0; /* empty lines may stand between messages */
    p->column = 0;
    mk_buf_put_str(&p->head, "\r\n");
    return empty ? parser_execute(p, &MK_BYTES(p->head.p, p->head.n), reterr) : 0;
}

static int parser_gather(struct parser *p, uint8_t c, struct mk_fault *reterr)
{
    bool after_cr = p->after_cr;

    p->after_cr = c == '\r';
    if (p->head.n >= MK_HTTP_HEAD_MAX)
        return mk_fault(reterr, MK_ELIMIT, "the head is over %u bytes", MK_HTTP_HEAD_MAX);
    if (c == '\n')
        return parser_end_line(p, reterr);
    if (c == '\r' && !after_cr)
        return 0;
    if (after_cr || mk_http_is_control(c))
        return mk_fault(reterr, MK_EMALFORMED, "not HTTP/1: a control character in the head");
    if (p->column++ == 0 && (c == ' ' || c == '\t' || c == ':'))
        return mk_fault(reterr, MK_EMALFORMED, "not HTTP/1: a folded or nameless field");
    p->pub.begun = true;
    mk_buf_put_u8(&p->head, c);
    return 0;
}

int mk_http_parse(struct mk_http_parser *pub, struct mk_bytes *in, struct mk_fault *reterr)
{
    int rv = 0;

    for (; rv == 0 && in->n > 0 && !pub->has_head; in->p++, in->n--)
        rv = parser_gather(parser_of(pub), *in->p, reterr);
    if (rv != 0 || in->n == 0 || pub->complete)
        return rv;
    return parser_execute(parser_of(pub), in, reterr);
}

size_t mk_http_parser_size(struct mk_http_parser *pub)
{
    if (pub == NULL)
        return 0;
    return sizeof(struct parser) + parser_of(pub)->head.cap + parser_of(pub)->body.cap;
}

void mk_http_parser_eof(struct mk_http_parser *pub)
{
    if (pub->has_head && !pub->complete)
        pub->complete = llhttp_message_needs_eof(&parser_of(pub)->llhttp);
}

struct mk_bytes mk_http_parser_drain(struct mk_http_parser *pub)
{
    struct mk_bytes body = pub->message.body;

    mk_buf_clear(&parser_of(pub)->body);
    pub->message.body.n = 0;
    return body;
}

struct mk_http_parser *mk_http_parser_new(enum mk_http_expect expect, size_t body_max)
{
    struct parser *p = mk_alloc(sizeof *p);

    llhttp_init(&p->llhttp, expect == MK_HTTP_REQUEST ? HTTP_REQUEST : HTTP_RESPONSE,
                &parser_settings);
    p->llhttp.data = p;
    p->expect = expect;
    p->body_max = body_max;
    p->pub.message.fields = p->fields;
    return &p->pub;
}

void mk_http_parser_free(struct mk_http_parser *pub)
{
    if (pub == NULL)
        return;
    mk_buf_done(&parser_of(pub)->head);
    mk_buf_done(&parser_of(pub)->body);
    mk_free(parser_of(pub));
}
