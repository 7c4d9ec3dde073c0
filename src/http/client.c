/* client.c - one request on one connection.
 *
 *     (read the roots) -> connect -> (TLS) -> request -> 1xx ... -> answer, or 101 and raw bytes
 *
 * Connections are not reused, so a request is never sent into one that the server has just closed,
 * and nothing is ever sent twice. Every way ends in client_call_finish() or mk_http_cancel(). The
 * owner may cancel from inside part(); the call is then freed when the read that caused it returns.
 */
#include "base/assert.h"
#include "env/env.h"
#include "env/proxy.h"
#include "http/message.h"
#include "http/parser.h"
#include "http/tls_client.h"
#include <mosaik/key.h>

struct call {
    struct mk_http_call *owner; /* NULL once it is over */
    struct mk_env *env;
    struct mk_arena arena; /* of url and trust */
    struct mk_url url;
    struct mk_http_trust trust; /* its address is always set */
    struct mk_buf request;      /* until it is sent */
    enum mk_http_expect expect;
    size_t body_max;
    uint32_t timeout_ms;
    bool wants_upgrade, upgraded, head_told, reading;
    struct mk_timer deadline;
    struct mk_work roots;
    struct mk_connect connect;
    struct mk_proxy_forward forward;
    struct mk_sock *sock;
    struct mk_buf client_key; /* of trust; apart, so that it can be wiped */
    struct mk_tls_client *tls;
    struct mk_http_parser *parser;
    struct mk_fault why;
};

static int client_call_write(struct call *c, struct mk_bytes bytes)
{
    struct mk_buf wire = {0};
    int rv = 0;

    if (c->tls != NULL) {
        rv = mk_tls_client_write(c->tls, &wire, bytes);
        bytes = mk_buf_bytes(&wire);
    }
    if (rv == 0)
        rv = mk_sock_write(c->sock, bytes.p, bytes.n);
    mk_buf_done(&wire);
    return rv == MK_EFULL ? 0 : rv; /* queued all the same */
}

/* --- ending ----------------------------------------------------------------------------------- */

static void client_call_free(struct call *c)
{
    if (c->reading)
        return;
    mk_timer_stop(&c->deadline);
    mk_work_cancel(&c->roots);
    mk_connect_cancel(&c->connect);
    if (c->tls != NULL) {
        mk_tls_client_shutdown(c->tls);
        client_call_write(c, MK_BYTES(NULL, 0));
    }
    mk_sock_close(c->sock);
    mk_tls_client_free(c->tls);
    mk_http_parser_free(c->parser);
    mk_buf_done(&c->request);
    mk_buf_wipe(&c->client_key);
    mk_buf_wipe(&c->forward.fields);
    mk_arena_done(&c->arena);
    mk_free(c);
}

static void client_call_disown(struct call *c)
{
    c->owner->impl = NULL;
    c->owner = NULL;
}

/* The reason of a failure is in c->why. */
static void client_call_finish(struct call *c, int status)
{
    struct mk_http_call *owner = c->owner;
    struct mk_fault fault = {""};

    if (status != 0)
        mk_fault_from(&fault, status, &c->why, "%s: %s", c->url.address, c->why.text);
    client_call_disown(c);
    owner->done(owner, status, status == 0 ? &c->parser->message : NULL, &fault);
    client_call_free(c);
}

/* authentic: nobody on the way can have faked this end to cut a body short. */
static void client_call_end_of_stream(struct call *c, bool authentic)
{
    if (authentic)
        mk_http_parser_eof(c->parser);
    mk_fault(&c->why, MK_EIO, "the connection ended %s",
             c->parser->begun ? "in the middle of the answer" : "without an answer");
    client_call_finish(c, c->parser->complete ? 0 : MK_EIO);
}

static void client_call_deadline_cb(struct mk_timer *t)
{
    struct call *c = mk_container_of(t, struct call, deadline);

    client_call_finish(c, mk_fault(&c->why, MK_ETIMEDOUT, "waited %u ms for %s", c->timeout_ms,
                                   c->request.n > 0   ? "a connection"
                                   : c->parser->begun ? "the rest of the answer"
                                                      : "an answer"));
}

/* By the clock itself: a program may have been away from its loop for long before it sends. */
static void client_call_set_deadline(struct call *c)
{
    mk_timer_start(c->env, &c->deadline, mk_clock(c->env) + c->timeout_ms * MK_MS);
}

/* --- the answer ------------------------------------------------------------------------------- */

/* Parses past interim answers (100 Continue, 103 Early Hints). */
static int client_call_parse(struct call *c, struct mk_bytes *in)
{
    int rv;

    while ((rv = mk_http_parse(c->parser, in, &c->why)) == 0 && c->parser->complete &&
           c->parser->message.status < 200) {
        if (c->parser->message.status == 101) {
            c->upgraded = c->wants_upgrade;
            return c->upgraded ? 0 : mk_fault(&c->why, MK_EPROTOCOL, "a 101 was not asked for");
        }
        mk_http_parser_free(c->parser);
        c->parser = mk_http_parser_new(c->expect, c->body_max);
    }
    return rv;
}

static void client_call_stream(struct call *c, struct mk_bytes part)
{
    bool first = !c->head_told;

    c->head_told = true;
    if (c->upgraded)
        mk_timer_stop(&c->deadline);
    else if (first || part.n > 0)
        client_call_set_deadline(c);
    if (first)
        c->owner->part(c->owner, &c->parser->message, MK_BYTES("", 0));
    if (c->owner != NULL && part.n > 0)
        c->owner->part(c->owner, &c->parser->message, part);
}

static void client_call_take(struct call *c, struct mk_bytes in)
{
    int rv = client_call_parse(c, &in);

    if (c->forward.used && c->parser->message.status == 407)
        rv = mk_fault(&c->why, MK_EUNREACHABLE,
                      "the proxy answered 407: check USER:PASSWORD@ in its URL");
    if (rv == 0 && c->parser->has_head && c->owner->part != NULL)
        client_call_stream(c, c->upgraded ? in : mk_http_parser_drain(c->parser));
    if (c->owner != NULL && (rv != 0 || (c->parser->complete && !c->upgraded)))
        client_call_finish(c, rv);
}

/* --- the connection --------------------------------------------------------------------------- */

static void client_call_send_request(struct call *c)
{
    client_call_write(c, mk_buf_bytes(&c->request)); /* a failure shows as the connection's end */
    mk_buf_done(&c->request);
}

/* The same request in absolute form (RFC 9112, 3.2.2). */
static void client_call_send_to_proxy(struct call *c)
{
    struct mk_str rest = mk_buf_str(&c->request);
    const struct mk_str method = mk_str_cut(&rest, ' '), line = mk_str_cut(&rest, '\n');
    struct mk_buf out = {0};

    mk_buf_printf(&out, "%.*s http://%.*s%.*s\n", (int)method.n, method.p, (int)c->url.authority.n,
                  c->url.authority.p, (int)line.n, line.p);
    mk_buf_reserve(&out, c->forward.fields.n + rest.n);
    mk_buf_put(&out, c->forward.fields.p, c->forward.fields.n);
    mk_buf_put(&out, rest.p, rest.n);
    client_call_write(c, mk_buf_bytes(&out));
    mk_buf_wipe(&out);
    mk_buf_done(&c->request);
}

static void client_call_decrypt(struct call *c, struct mk_bytes wire)
{
    struct mk_buf plain = {0};
    int rv = mk_tls_client_read(c->tls, &plain, wire, &c->why);

    if (rv == 0 && mk_tls_client_ready(c->tls))
        client_call_send_request(c);
    else
        client_call_write(c, MK_BYTES(NULL, 0));
    client_call_take(c, mk_buf_bytes(&plain));
    mk_buf_done(&plain);
    if (c->owner != NULL && rv == MK_ECLOSED)
        client_call_end_of_stream(c, true);
    else if (c->owner != NULL && rv != 0)
        client_call_finish(c, rv);
}

static void client_call_read_cb(struct mk_sock *s, const uint8_t *p, size_t n)
{
    struct call *c = s->owner;

    c->reading = true;
    if (c->tls != NULL)
        client_call_decrypt(c, MK_BYTES(p, n));
    else
        client_call_take(c, MK_BYTES(p, n));
    c->reading = false;
    if (c->owner == NULL)
        client_call_free(c);
}

static void client_call_writable_cb(struct mk_sock *s)
{
    (void)s; /* mk_http_more() looks at the queue itself */
}

static void client_call_end_cb(struct mk_sock *s, int status)
{
    struct call *c = s->owner;

    if (status != 0)
        client_call_finish(c, mk_fault(&c->why, MK_EIO, "the connection broke"));
    else
        client_call_end_of_stream(c, c->tls == NULL);
}

static void client_call_connected_cb(struct mk_connect *connect, struct mk_sock *s, int status)
{
    static const struct mk_sock_cbs cbs = {client_call_read_cb, client_call_writable_cb,
                                           client_call_end_cb};
    struct call *c = mk_container_of(connect, struct call, connect);

    if (status != 0) {
        client_call_finish(
            c,
            mk_fault(&c->why, status, "%s",
                     connect->proxied ? connect->why : "unknown host, or nothing listens there"));
        return;
    }
    c->sock = s;
    s->cbs = &cbs;
    s->owner = c;
    if (c->forward.used) {
        client_call_send_to_proxy(c);
        return;
    }
    if (!c->url.tls) {
        client_call_send_request(c);
        return;
    }
    c->tls = mk_tls_client_new(c->url.host, &c->trust, mk_wall_ms(c->env));
    if (c->tls == NULL)
        client_call_finish(c, mk_fault(&c->why, MK_EPROTOCOL, "OpenSSL cannot begin a session"));
    else if (mk_tls_client_identify(c->tls, &c->trust, &c->why) != 0)
        client_call_finish(c, MK_EPROTOCOL);
    else
        client_call_read_cb(s, NULL, 0);
}

static void client_call_connect(struct call *c)
{
    const char *to = c->trust.address;
    const bool plain = !c->url.tls && !c->wants_upgrade && mk_str_is(mk_str_of(to), c->url.address);
    int rv;

    c->connect.cb = client_call_connected_cb;
    rv = plain ? mk_proxy_connect_plain(c->env, &c->connect, &c->forward, to)
               : mk_connect(c->env, &c->connect, to);
    MK_ASSERT(rv == 0); /* the address was checked */
}

static void client_call_roots_run(struct mk_work *w)
{
    (void)w;
    mk_tls_client_load_roots();
}

static void client_call_roots_done(struct mk_work *w)
{
    client_call_connect(mk_container_of(w, struct call, roots));
}

/* --- the owner's calls ------------------------------------------------------------------------ */

static int client_call_set_trust(struct call *c, const struct mk_http_trust *t,
                                 struct mk_fault *reterr)
{
    const char *address = t->address != NULL ? t->address : c->url.address;
    char host[MK_HOST_MAX];
    uint16_t port;

    if (mk_address_split(address, host, &port) != 0 || port == 0)
        return mk_fault(reterr, MK_EINVALID, "%s is not host:port", address);
    if (t->n_pins > 0 && !c->url.tls)
        return mk_fault(reterr, MK_EINVALID, "pins need an https:// or wss:// URL");
    c->trust.address = mk_arena_str(&c->arena, mk_str_of(address)).p;
    c->trust.pins = mk_arena_copy(&c->arena, t->pins, t->n_pins * sizeof *t->pins);
    c->trust.n_pins = t->n_pins;
    c->trust.client_cert = mk_arena_bytes(&c->arena, t->client_cert);
    mk_buf_put(&c->client_key, t->client_key.p, t->client_key.n);
    c->trust.client_key = mk_buf_bytes(&c->client_key);
    return 0;
}

static int client_call_set_request(struct call *c, const struct mk_http_message *m,
                                   struct mk_fault *reterr)
{
    c->expect = mk_str_is(m->method, "HEAD") ? MK_HTTP_ANSWER_TO_HEAD : MK_HTTP_ANSWER;
    c->wants_upgrade = mk_http_value(m, "upgrade").p != NULL;
    if (c->wants_upgrade && c->owner->part == NULL)
        return mk_fault(reterr, MK_EINVALID, "a call with an Upgrade field needs part()");
    return mk_http_put_request(&c->request, &c->url, m, reterr);
}

int mk_http_send(struct mk_env *e, struct mk_http_call *owner, const char *url,
                 const struct mk_http_message *m, const struct mk_http_trust *t, size_t body_max,
                 uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct call *c = mk_alloc(sizeof *c);

    MK_ASSERT(owner->done != NULL && owner->impl == NULL);
    c->owner = owner;
    if (mk_url_parse(&c->url, mk_arena_str(&c->arena, mk_str_of(url)).p, reterr) != 0 ||
        client_call_set_trust(c, t != NULL ? t : &(struct mk_http_trust){0}, reterr) != 0 ||
        client_call_set_request(c, m != NULL ? m : &(struct mk_http_message){0}, reterr) != 0) {
        client_call_free(c);
        return MK_EINVALID;
    }
    owner->env = c->env = e;
    owner->impl = c;
    c->body_max = body_max > 0 ? body_max : owner->part != NULL ? SIZE_MAX : MK_HTTP_BODY_MAX;
    c->timeout_ms = timeout_ms > 0 ? timeout_ms : MK_HTTP_TIMEOUT_MS;
    c->parser = mk_http_parser_new(c->expect, c->body_max);
    c->deadline.cb = client_call_deadline_cb;
    c->roots = (struct mk_work){.run = client_call_roots_run, .done = client_call_roots_done};
    client_call_set_deadline(c);
    if (c->url.tls && c->trust.n_pins == 0)
        mk_work_start(e, &c->roots);
    else
        client_call_connect(c);
    return 0;
}

int mk_http_more(struct mk_http_call *owner, struct mk_bytes bytes)
{
    struct call *c = owner->impl;

    if (c == NULL)
        return MK_ECLOSED;
    if (!c->upgraded)
        return MK_EINVALID;
    return mk_sock_queued(c->sock) >= MK_SOCK_QUEUE_MAX ? MK_EFULL : client_call_write(c, bytes);
}

void mk_http_pause(struct mk_http_call *owner, bool paused)
{
    struct call *c = owner->impl;

    if (c != NULL && c->upgraded)
        mk_sock_pause(c->sock, paused);
}

void mk_http_cancel(struct mk_http_call *owner)
{
    struct call *c = owner->impl;

    if (c == NULL)
        return;
    client_call_disown(c);
    client_call_free(c);
}
