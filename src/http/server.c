/* server.c - connections, each with one request at a time and a deadline of its own.
 *
 *     READING -> ASKED -> (STREAMING) -> SENDING -> READING again, or closed
 *        `-> REFUSED -> closed
 *
 * A pipelined request is not looked at before the last answer has left, so a client that does not
 * read holds one answer at most. A full server never stops accepting: it drops the connection that
 * has kept it waiting longest. A call to the owner is always the last thing that a function does
 * with a connection or its server, because the owner may close the server from there. */
#include "base/assert.h"
#include "env/env.h"
#include "http/message.h"
#include "http/parser.h"
#include <mosaik/http_guard.h>
#include <mosaik/http_upgrade.h>
#include <stdio.h>

#define SERVER_DEADLINE (MK_HTTP_DEADLINE_MS * MK_MS)
#define SERVER_BODY_RATE (64u << 10)  /* bytes of a body that earn a second */
#define SERVER_AHEAD_MAX (64u << 10)  /* pipelined bytes, besides one body */
#define SERVER_SEND_POLL (20 * MK_MS) /* a socket does not say when its queue is empty */
#define SERVER_LINGER (1 * MK_S)
/* The client should close first, or its next request may cross our close. Common connection pools
 * wait for 20 to 300 s. */
#define SERVER_IDLE (330 * MK_S)
#define SERVER_COMMENT (15 * MK_S) /* proxies commonly end a stream after 30 or 60 s of silence */
#define SERVER_BUDGET_MIN (32u << 20)
#define SERVER_BUDGET_BODIES 4u
#define SERVER_SMALL_MAX (512u << 10)

enum conn_state {
    CONN_READING,
    CONN_ASKED,     /* in the owner's hands, as the next */
    CONN_STREAMING, /* the head is written */
    CONN_SENDING,   /* the whole answer is written, and not yet sent */
    CONN_REFUSED,   /* input is discarded for a while: a reset could overtake the refusal */
};

struct server {
    struct mk_http_server *owner;
    struct mk_env *env;
    struct mk_listener listener;
    struct mk_list waiting; /* connections that wait for their client, the longest first */
    struct mk_list held;    /* those in the owner's hands */
    size_t n_conns, n_held, calls_max, body_max;
    size_t budget, charged;      /* bytes of memory for all unhandled input */
    struct mk_list small, large; /* connections that hold some, the longest silent first */
    bool loopback;
};

/* A connection. The owner knows it as the request that it carries at present. */
struct mk_http_asked {
    struct server *server;
    struct mk_list node;
    struct mk_sock *sock;
    enum conn_state state;
    struct mk_timer timer;
    uint64_t since_ns;      /* the state began, or the client last took something */
    uint64_t written, sent; /* bytes in all; sent is as of since_ns */
    struct mk_buf input;
    struct mk_http_parser *parser; /* NULL between requests */
    struct mk_http_framing framing;
    bool continued, http_1_0, is_head;
    bool muted; /* the rest of the streamed answer has nowhere to go */
    struct mk_list charge_node;
    size_t charged;
    bool discards;                  /* further input is ignored */
    bool is_events, between_events; /* of a streamed answer */
    uint64_t written_ns;
    void (*received)(void *arg, struct mk_bytes bytes); /* after a 101 */
    void *received_arg;
};

static bool server_conn_is_held(const struct mk_http_asked *c)
{
    return c->state == CONN_ASKED || c->state == CONN_STREAMING;
}

static void server_conn_wake_in(struct mk_http_asked *c, uint64_t ns)
{
    mk_timer_start(c->server->env, &c->timer, mk_now(c->server->env) + ns);
}

static void server_conn_enter(struct mk_http_asked *c, enum conn_state state)
{
    struct server *s = c->server;

    s->n_held -= server_conn_is_held(c);
    c->state = state;
    s->n_held += server_conn_is_held(c);
    c->since_ns = mk_now(s->env);
    mk_timer_stop(&c->timer);
    mk_list_del(&c->node);
    mk_list_add_tail(server_conn_is_held(c) ? &s->held : &s->waiting, &c->node);
}

/* Call it after each change of the input or the parser. */
static void server_conn_charge(struct mk_http_asked *c)
{
    struct server *s = c->server;

    if (c->input.n == 0)
        mk_buf_done(&c->input);
    s->charged -= c->charged;
    c->charged = c->input.cap + mk_http_parser_size(c->parser);
    s->charged += c->charged;
    mk_list_del(&c->charge_node);
    if (c->charged > 0)
        mk_list_add_tail(c->charged > SERVER_SMALL_MAX ? &s->large : &s->small, &c->charge_node);
}

static void server_conn_discard_input(struct mk_http_asked *c)
{
    mk_http_parser_free(c->parser);
    c->parser = NULL;
    mk_buf_done(&c->input);
    c->discards = c->framing.close = true;
    server_conn_charge(c);
}

static void server_conn_close(struct mk_http_asked *c)
{
    c->server->n_held -= server_conn_is_held(c);
    c->server->n_conns--;
    mk_list_del(&c->node);
    mk_timer_stop(&c->timer);
    mk_sock_close(c->sock);
    c->sock = NULL;
    server_conn_discard_input(c);
}

/* Closes and frees; the owner hears of a request that it holds. */
static void server_conn_drop(struct mk_http_asked *c)
{
    struct mk_http_server *owner = c->server->owner;

    server_conn_close(c);
    if (server_conn_is_held(c) && owner != NULL && owner->gone != NULL)
        owner->gone(owner, c);
    mk_free(c);
}

/* --- answering -------------------------------------------------------------------------------- */

static void server_conn_write(struct mk_http_asked *c, const void *p, size_t n)
{
    c->written += n;
    c->written_ns = mk_now(c->server->env);
    (void)mk_sock_write(c->sock, p, n); /* a failure shows as the connection's end */
}

static void server_conn_write_body(struct mk_http_asked *c, struct mk_bytes part)
{
    char size[24];

    if (c->muted)
        return;
    c->between_events = part.n >= 2 && part.p[part.n - 2] == '\n' && part.p[part.n - 1] == '\n';
    if (c->framing.chunked)
        server_conn_write(c, size, (size_t)snprintf(size, sizeof size, "%zx\r\n", part.n));
    server_conn_write(c, part.p, part.n);
    if (c->framing.chunked)
        server_conn_write(c, "\r\n", 2);
}

static void server_conn_write_answer(struct mk_http_asked *c, const struct mk_http_message *m,
                                     bool more)
{
    struct mk_buf head = {0};

    c->muted = c->is_head || !mk_http_status_has_body(m->status);
    c->framing.close |= more && c->muted; /* a stream that nobody hears is dropped */
    c->framing.streamed = more;
    c->framing.chunked = more && !c->http_1_0;
    c->is_events = more && mk_str_starts(mk_http_value(m, "content-type"), "text/event-stream");
    c->between_events = true;
    mk_http_put_answer_head(&head, m, c->framing, mk_wall_ms(c->server->env));
    server_conn_write(c, head.p, head.n);
    mk_buf_done(&head);
    if (m->body.n > 0)
        server_conn_write_body(c, m->body);
}

/* The server's own answer, the last on this connection. */
static void server_conn_write_error(struct mk_http_asked *c, unsigned status, const char *why)
{
    static const struct mk_http_field fields[] = {
        {MK_STR_INIT("Content-Type"), MK_STR_INIT("text/plain; charset=utf-8")},
        {MK_STR_INIT("Retry-After"), MK_STR_INIT("1")}};
    struct mk_http_message m = {
        .status = status, .fields = fields, .n_fields = status == 503 ? 2 : 1};
    struct mk_buf text = {0};

    mk_buf_printf(&text, "%s\n", why);
    m.body = mk_buf_bytes(&text);
    c->framing.close = true;
    server_conn_write_answer(c, &m, false);
    c->muted = true;
    mk_buf_done(&text);
}

static void server_conn_refuse(struct mk_http_asked *c, unsigned status, const char *why)
{
    server_conn_write_error(c, status, why);
    server_conn_discard_input(c);
    server_conn_enter(c, CONN_REFUSED);
    server_conn_wake_in(c, SERVER_LINGER);
}

/* Reading pauses, so a client that has shut its own side still gets all of the answer. */
static void server_conn_answered(struct mk_http_asked *c)
{
    server_conn_enter(c, CONN_SENDING);
    mk_sock_pause(c->sock, true);
    server_conn_wake_in(c, 0);
}

void mk_http_answer(struct mk_http_asked *c, const struct mk_http_message *m, bool more)
{
    struct mk_http_message answer = *m;

    MK_ASSERT(c->state == CONN_ASKED);
    if (c->sock == NULL)
        return; /* from inside gone() */
    answer.status = m->status != 0 ? m->status : 200;
    if (mk_http_answer_is_valid(&answer))
        server_conn_write_answer(c, &answer, more);
    else
        server_conn_write_error(c, 500, "the answer has a status or a field that cannot be sent");
    if (more) {
        server_conn_enter(c, CONN_STREAMING);
        server_conn_wake_in(c, 0);
    } else {
        server_conn_answered(c);
    }
}

int mk_http_upgrade(struct mk_http_asked *c, const struct mk_http_field *fields, size_t n_fields,
                    void (*received)(void *arg, struct mk_bytes bytes), void *arg)
{
    struct mk_buf head = {0};

    MK_ASSERT(c->state == CONN_ASKED);
    if (c->sock == NULL || mk_http_put_upgrade(&head, fields, n_fields) != 0)
        return MK_EINVALID;
    server_conn_write(c, head.p, head.n);
    mk_buf_done(&head);
    c->framing = (struct mk_http_framing){.streamed = true, .close = true};
    c->muted = c->discards; /* part of the stream is lost, so it is dropped */
    c->is_events = false;
    c->received = received;
    c->received_arg = arg;
    server_conn_enter(c, CONN_STREAMING);
    server_conn_wake_in(c, 0);
    return 0;
}

void mk_http_part(struct mk_http_asked *c, struct mk_bytes part)
{
    if (c->sock == NULL)
        return;
    MK_ASSERT(c->state == CONN_STREAMING);
    if (part.n > 0 && mk_http_unsent(c) > MK_SOCK_QUEUE_MAX) {
        c->muted = c->framing.close = true;
        server_conn_wake_in(c, 0);
    }
    server_conn_write_body(c, part);
    if (part.n == 0)
        server_conn_answered(c);
}

size_t mk_http_unsent(const struct mk_http_asked *c)
{
    return c->sock != NULL ? mk_sock_queued(c->sock) : 0;
}

/* --- reading ---------------------------------------------------------------------------------- */

/* Large requests are refused before small ones, and stalled ones before those that are arriving.
 * A connection whose input is pipelined still gets its present answer, and is then closed. */
static void server_enforce_budget(struct server *s)
{
    while (s->charged > s->budget) {
        struct mk_list *from = mk_list_empty(&s->large) ? &s->small : &s->large;
        struct mk_http_asked *c = mk_container_of(from->next, struct mk_http_asked, charge_node);

        if (c->state == CONN_READING)
            server_conn_refuse(c, 503, "too many uploads are under way; try again later");
        else
            server_conn_discard_input(c);
    }
}

static void server_conn_dispatch(struct mk_http_asked *c)
{
    struct mk_http_server *owner = c->server->owner;
    struct mk_http_parser *request = c->parser;

    c->parser = NULL; /* the message outlasts the connection, should the owner close that */
    c->http_1_0 = request->http_1_0;
    c->framing.close = !request->keep_alive;
    server_conn_enter(c, CONN_ASKED);
    server_conn_charge(c);
    server_enforce_budget(c->server);
    owner->asked(owner, c, &request->message);
    mk_http_parser_free(request);
}

static void server_conn_await_body(struct mk_http_asked *c)
{
    static const char go_on[] = "HTTP/1.1 100 Continue\r\n\r\n";
    const struct mk_http_message *m = &c->parser->message;

    if (!c->continued && !c->parser->http_1_0 &&
        mk_http_is(mk_http_value(m, "expect"), "100-continue"))
        server_conn_write(c, go_on, sizeof go_on - 1);
    c->continued = true;
    mk_timer_start(c->server->env, &c->timer,
                   c->since_ns + SERVER_DEADLINE + m->body.n / SERVER_BODY_RATE * MK_S);
}

static void server_conn_await_rest(struct mk_http_asked *c)
{
    if (c->state == CONN_READING && c->parser->has_head)
        server_conn_await_body(c);
    server_conn_charge(c);
    server_enforce_budget(c->server);
}

static void server_conn_parse(struct mk_http_asked *c)
{
    struct mk_bytes in = mk_buf_bytes(&c->input);
    struct mk_fault why;
    int rv;

    if (c->parser == NULL) {
        c->parser = mk_http_parser_new(MK_HTTP_REQUEST, c->server->body_max);
        server_conn_enter(c, CONN_READING); /* idle time is not the request's */
        server_conn_wake_in(c, SERVER_DEADLINE);
    }
    rv = mk_http_parse(c->parser, &in, &why);
    mk_buf_drop_front(&c->input, c->input.n - in.n);
    c->is_head = mk_str_is(c->parser->message.method, "HEAD");
    if (rv != 0)
        server_conn_refuse(c, rv != MK_ELIMIT ? 400 : c->parser->has_head ? 413 : 431, why.text);
    else if (c->parser->complete && c->server->n_held >= c->server->calls_max)
        server_conn_refuse(c, 503, "too many requests are under way; try again later");
    else if (c->parser->complete)
        server_conn_dispatch(c);
    else
        server_conn_await_rest(c);
}

static void server_conn_await_request(struct mk_http_asked *c)
{
    c->continued = false;
    server_conn_enter(c, CONN_READING);
    server_conn_wake_in(c, c->written > 0 ? SERVER_IDLE : SERVER_DEADLINE);
    mk_sock_pause(c->sock, false);
    if (c->input.n > 0)
        server_conn_parse(c);
}

static void server_conn_hand_on(struct mk_http_asked *c)
{
    struct mk_buf input = c->input; /* it outlasts the connection, should the owner close that */

    c->input = (struct mk_buf){0};
    server_conn_charge(c);
    c->received(c->received_arg, mk_buf_bytes(&input));
    mk_buf_done(&input);
}

/* Reading goes on while the owner holds a request: that is how a client's leaving is seen. */
static void server_conn_read_cb(struct mk_sock *s, const uint8_t *p, size_t n)
{
    struct mk_http_asked *c = s->owner;

    if (c->discards)
        return;
    mk_buf_put(&c->input, p, n);
    if (c->state == CONN_READING)
        server_conn_parse(c);
    else if (c->state == CONN_STREAMING && c->received != NULL)
        server_conn_hand_on(c);
    else if (c->input.n > SERVER_AHEAD_MAX && c->input.n - SERVER_AHEAD_MAX > c->server->body_max)
        server_conn_drop(c);
    else
        server_conn_await_rest(c);
}

static void server_conn_writable_cb(struct mk_sock *s)
{
    (void)s; /* the timer watches the queue */
}

static void server_conn_end_cb(struct mk_sock *s, int status)
{
    (void)status;
    server_conn_drop(s->owner);
}

/* --- deadlines -------------------------------------------------------------------------------- */

static bool server_conn_is_stalled(struct mk_http_asked *c)
{
    uint64_t now = mk_now(c->server->env), sent = c->written - mk_http_unsent(c);

    if (sent != c->sent || sent == c->written)
        c->since_ns = now;
    c->sent = sent;
    return now - c->since_ns >= SERVER_DEADLINE;
}

static void server_conn_check_streaming(struct mk_http_asked *c)
{
    if (c->muted || server_conn_is_stalled(c)) {
        server_conn_drop(c);
        return;
    }
    server_conn_wake_in(c, MK_S);
    if (c->is_events && c->between_events &&
        mk_now(c->server->env) - c->written_ns >= SERVER_COMMENT)
        server_conn_write_body(c, mk_str_bytes(MK_STR(":\n\n")));
    if (c->received != NULL && c->input.n > 0) /* it came with the request */
        server_conn_hand_on(c);
}

static void server_conn_check_sending(struct mk_http_asked *c)
{
    bool sent = mk_http_unsent(c) == 0;

    if (sent ? c->framing.close : server_conn_is_stalled(c))
        server_conn_drop(c);
    else if (sent)
        server_conn_await_request(c);
    else
        server_conn_wake_in(c, SERVER_SEND_POLL);
}

static void server_conn_timer_cb(struct mk_timer *t)
{
    struct mk_http_asked *c = mk_container_of(t, struct mk_http_asked, timer);

    if (c->state == CONN_STREAMING)
        server_conn_check_streaming(c);
    else if (c->state == CONN_SENDING)
        server_conn_check_sending(c);
    else if (c->state == CONN_READING && c->parser != NULL && c->parser->begun)
        server_conn_refuse(c, 408, "the request took too long");
    else
        server_conn_drop(c);
}

/* --- the server ------------------------------------------------------------------------------- */

static void server_drop_first(struct mk_list *conns)
{
    server_conn_drop(mk_container_of(mk_list_pop(conns), struct mk_http_asked, node));
}

static void server_accept_cb(struct mk_listener *l, struct mk_sock *sock)
{
    static const struct mk_sock_cbs cbs = {server_conn_read_cb, server_conn_writable_cb,
                                           server_conn_end_cb};
    struct server *s = mk_container_of(l, struct server, listener);
    struct mk_http_asked *c = mk_alloc(sizeof *c);

    if (++s->n_conns > s->calls_max + MK_HTTP_SPARE_CONNECTIONS)
        server_drop_first(&s->waiting);
    c->server = s;
    c->sock = sock;
    c->timer.cb = server_conn_timer_cb;
    mk_list_init(&c->node);
    mk_list_init(&c->charge_node);
    sock->cbs = &cbs;
    sock->owner = c;
    server_conn_await_request(c);
}

bool mk_http_admit(struct mk_http_asked *a, const struct mk_http_message *m)
{
    const struct mk_http_field type = {MK_STR("Content-Type"), MK_STR("text/plain")};
    const char *refusal = mk_http_refusal(m, a->server->loopback);

    if (refusal != NULL)
        mk_http_answer(a,
                       &(struct mk_http_message){.status = 403,
                                                 .fields = &type,
                                                 .n_fields = 1,
                                                 .body = mk_str_bytes(mk_str_of(refusal))},
                       /* more= */ false);
    return refusal == NULL;
}

int mk_http_listen(struct mk_env *e, struct mk_http_server *owner, const char *address,
                   struct mk_fault *reterr)
{
    struct server *s = mk_alloc(sizeof *s);
    int rv;

    MK_ASSERT(owner->asked != NULL);
    s->listener.accept = server_accept_cb;
    rv = mk_listen(e, &s->listener, address, reterr);
    if (rv != 0) {
        mk_free(s);
        return rv;
    }
    s->owner = owner;
    s->loopback = mk_http_is_loopback(mk_str_of(address));
    s->calls_max = owner->calls_max > 0 ? owner->calls_max : MK_HTTP_CALLS_MAX;
    s->body_max = owner->body_max > 0 ? owner->body_max : MK_HTTP_BODY_MAX;
    s->budget = mk_max(SERVER_BUDGET_MIN,
                       SERVER_BUDGET_BODIES * mk_min(s->body_max, SIZE_MAX / SERVER_BUDGET_BODIES));
    mk_list_init(&s->small);
    mk_list_init(&s->large);
    mk_list_init(&s->waiting);
    mk_list_init(&s->held);
    owner->env = s->env = e;
    owner->impl = s;
    return 0;
}

uint16_t mk_http_port(const struct mk_http_server *owner)
{
    const struct server *s = owner->impl;

    return s != NULL ? mk_listener_port(&s->listener) : 0;
}

void mk_http_close(struct mk_http_server *owner)
{
    struct server *s = owner->impl;

    if (s == NULL)
        return;
    owner->impl = NULL;
    s->owner = NULL;
    mk_listener_close(&s->listener);
    while (s->n_conns > 0)
        server_drop_first(mk_list_empty(&s->held) ? &s->waiting : &s->held);
    mk_free(s);
}
