/* ws_sock.c - see ws_sock.h. Nothing is queued here, so the carrier's back-pressure reaches the
 * owner unchanged. No pings are sent, since a link has its own. */
#include "http/ws_sock.h"

#include "http/tls_client.h"
#include "http/ws_stream.h"
#include <internal/assert.h>
#include <internal/reach.h>
#include <internal/websocket.h>
#include <internal/cause.h>
#include <stdio.h>

#define WS_HANDSHAKE_NS (10 * MK_S)
#define WS_PIECE_MAX ((16u << 10) - 8) /* with its header, a frame fills one TLS record */

struct ws {
    struct mk_sock sock, *carrier;
    struct mk_tls_client *tls; /* a dialer's */
    struct mk_ws_stream stream;
    struct mk_fault why;
    bool delivering, ended, closed;
    char remote[MK_ENDPOINT_MAX];

    struct mk_connect *request; /* until it is answered */
    struct mk_url url;
    struct mk_work roots;
    struct mk_connect connect;
    struct mk_timer give_up;
};

static struct ws *ws_of(const struct mk_sock *s)
{
    return s->impl;
}

/* May be called again, and frees w once no delivery is under way. */
static void ws_release(struct ws *w)
{
    w->closed = true;
    if (w->delivering)
        return;
    mk_work_cancel(&w->roots);
    mk_connect_cancel(&w->connect);
    mk_timer_stop(&w->give_up);
    mk_sock_close(w->carrier);
    mk_tls_client_free(w->tls);
    mk_ws_stream_done(&w->stream);
    mk_free(w);
}

/* --- sending ---------------------------------------------------------------------------------- */

static int ws_send(struct ws *w, struct mk_bytes bytes)
{
    struct mk_buf wire = {0};
    int rv = 0;

    if (w->tls != NULL) {
        rv = mk_tls_client_write(w->tls, &wire, bytes);
        bytes = mk_buf_bytes(&wire);
    }
    if (rv == 0 && bytes.n > 0)
        rv = mk_sock_write(w->carrier, bytes.p, bytes.n);
    mk_buf_done(&wire);
    return rv;
}

static int ws_send_frame(struct ws *w, uint8_t opcode, struct mk_bytes payload)
{
    struct mk_buf frame = {0};
    uint8_t mask[MK_WS_MASK_BYTES];
    int rv;

    if (w->stream.client)
        mk_entropy(w->sock.env, mask, sizeof mask);
    mk_ws_frame_put(&frame, opcode, payload, w->stream.client ? mask : NULL);
    rv = ws_send(w, mk_buf_bytes(&frame));
    mk_buf_done(&frame);
    return rv;
}

static int ws_write(struct mk_sock *s, const void *p, size_t n)
{
    int rv = ws_of(s)->ended ? MK_ECLOSED : 0;

    for (size_t at = 0; at < n && rv != MK_ECLOSED; at += WS_PIECE_MAX)
        rv = ws_send_frame(ws_of(s), MK_WS_OP_BINARY,
                           MK_BYTES((const uint8_t *)p + at, mk_min(n - at, WS_PIECE_MAX)));
    return rv;
}

static size_t ws_queued(const struct mk_sock *s)
{
    return mk_sock_queued(ws_of(s)->carrier);
}

static void ws_pause(struct mk_sock *s, bool paused)
{
    mk_sock_pause(ws_of(s)->carrier, paused);
}

static void ws_close(struct mk_sock *s)
{
    const struct mk_ws_stream *stream = &ws_of(s)->stream;
    const unsigned status = stream->close_status != 0 ? stream->close_status : MK_WS_CLOSE_NORMAL;
    const uint8_t payload[] = {(uint8_t)(status >> 8), (uint8_t)status};

    if (stream->open)
        ws_send_frame(ws_of(s), MK_WS_OP_CLOSE, MK_BYTES(payload, sizeof payload));
    ws_release(ws_of(s));
}

static const char *ws_remote(const struct mk_sock *s)
{
    return ws_of(s)->remote;
}

static int ws_vouched(const struct mk_sock *s, struct mk_peer *ret)
{
    (void)s;
    (void)ret;
    return MK_ENOTSUP;
}

static const struct mk_sock_ops ws_ops = {ws_write, ws_queued, ws_pause,
                                          ws_close, ws_remote, ws_vouched};

/* --- receiving -------------------------------------------------------------------------------- */

/* failure is NULL on success. */
static void ws_answer_request(struct ws *w, const char *failure)
{
    struct mk_connect *c = w->request;

    w->request = NULL;
    mk_timer_stop(&w->give_up);
    c->impl = NULL;
    c->proxied = w->connect.proxied;
    if (failure == NULL) {
        c->cb(c, &w->sock, 0);
        return;
    }
    snprintf(c->why, sizeof c->why, "%.191s", failure);
    c->cause = mk_fault_cause(&w->why);
    ws_release(w);
    c->cb(c, NULL, MK_EUNREACHABLE);
}

static void ws_end(struct ws *w, int status)
{
    if (w->ended)
        return;
    w->ended = true;
    if (w->request == NULL)
        w->sock.cbs->end(&w->sock, status);
    else
        ws_answer_request(w, w->why.text[0] != '\0' ? w->why.text
                                                    : "the web server ended the connection");
}

static int ws_unwrap_tls(struct ws *w, struct mk_buf *data, struct mk_buf *reply,
                         struct mk_bytes in)
{
    struct mk_buf plain = {0};
    const int outer = mk_tls_client_read(w->tls, &plain, in, &w->why);
    uint8_t nonce[16];
    int rv;

    if (!w->stream.client && mk_tls_client_ready(w->tls)) {
        mk_entropy(w->sock.env, nonce, sizeof nonce);
        mk_ws_stream_request(&w->stream, reply, &w->url, nonce);
    }
    rv = mk_ws_stream_feed(&w->stream, data, reply, mk_buf_bytes(&plain), &w->why);
    mk_buf_done(&plain);
    return rv != 0 ? rv : outer;
}

static void ws_read_cb(struct mk_sock *s, const uint8_t *p, size_t n)
{
    struct ws *w = s->owner;
    struct mk_buf data = {0}, reply = {0};
    int rv;

    if (w->ended)
        return;
    rv = w->tls != NULL ? ws_unwrap_tls(w, &data, &reply, MK_BYTES(p, n))
                        : mk_ws_stream_feed(&w->stream, &data, &reply, MK_BYTES(p, n), &w->why);
    ws_send(w, mk_buf_bytes(&reply));
    /* Pongs must not pile up for a peer that does not read. */
    if (w->stream.pinged && mk_sock_queued(s) < MK_WS_STREAM_FRAME_MAX) {
        w->stream.pinged = false;
        ws_send_frame(w, MK_WS_OP_PONG, mk_buf_bytes(&w->stream.ping));
    }
    w->delivering = true;
    if (w->request != NULL && w->stream.open)
        ws_answer_request(w, NULL);
    if (!w->closed && data.n > 0)
        w->sock.cbs->read(&w->sock, data.p, data.n);
    if (!w->closed && rv != 0)
        ws_end(w, rv == MK_ECLOSED ? 0 : MK_EPROTOCOL);
    w->delivering = false;
    if (w->closed)
        ws_release(w);
    mk_buf_done(&data);
    mk_buf_done(&reply);
}

static void ws_writable_cb(struct mk_sock *s)
{
    struct ws *w = s->owner;

    if (w->request == NULL && !w->ended)
        w->sock.cbs->writable(&w->sock);
}

static void ws_end_cb(struct mk_sock *s, int status)
{
    ws_end(s->owner, status);
}

static void ws_begin(struct ws *w, struct mk_sock *carrier, struct mk_bytes first)
{
    static const struct mk_sock_cbs cbs = {ws_read_cb, ws_writable_cb, ws_end_cb};

    w->carrier = carrier;
    carrier->cbs = &cbs;
    carrier->owner = w;
    ws_read_cb(carrier, first.p, first.n);
}

void mk_ws_accept(struct mk_sock **s, struct mk_bytes first, struct mk_origins origins)
{
    struct mk_sock *carrier = *s;
    struct ws *w = mk_alloc(sizeof *w);

    w->sock = (struct mk_sock){carrier->cbs, carrier->owner, carrier->env, w, &ws_ops};
    snprintf(w->remote, sizeof w->remote, "wss://%s", mk_sock_remote(carrier));
    w->stream.origins = origins;
    *s = &w->sock;
    ws_begin(w, carrier, first);
}

const char *mk_ws_failure(const struct mk_sock *s)
{
    return ws_of(s)->why.text;
}

struct mk_sock *mk_ws_carrier(struct mk_sock *s)
{
    return s->ops == &ws_ops ? ws_of(s)->carrier : s;
}

/* --- dialing ---------------------------------------------------------------------------------- */

static void ws_give_up_cb(struct mk_timer *t)
{
    ws_answer_request(mk_container_of(t, struct ws, give_up),
                      "the web server did not answer in time");
}

static void ws_connected_cb(struct mk_connect *c, struct mk_sock *s, int status)
{
    struct ws *w = mk_container_of(c, struct ws, connect);

    if (status != 0) {
        ws_answer_request(w, c->why);
        return;
    }
    mk_timer_start(c->env, &w->give_up, mk_now(c->env) + WS_HANDSHAKE_NS);
    ws_begin(w, s, MK_BYTES(NULL, 0));
}

static void ws_load_roots(struct mk_work *work)
{
    (void)work;
    mk_tls_client_load_roots();
}

static void ws_roots_loaded_cb(struct mk_work *work)
{
    struct ws *w = mk_container_of(work, struct ws, roots);

    w->tls = mk_tls_client_new(w->url.host, &(struct mk_http_trust){0}, mk_wall_ms(w->sock.env));
    if (w->tls == NULL || mk_connect(w->sock.env, &w->connect, w->url.address) != 0)
        ws_answer_request(w, "cannot start a TLS connection to this host");
}

int mk_ws_connect(struct mk_env *e, struct mk_connect *c, const char *url)
{
    struct ws *w;

    if (mk_address_url_refusal(mk_str_of(url)) != NULL)
        return MK_EINVALID;
    w = mk_alloc(sizeof *w);
    w->sock = (struct mk_sock){.env = e, .impl = w, .ops = &ws_ops};
    snprintf(w->remote, sizeof w->remote, "%s", url);
    MK_MUST(mk_url_parse(&w->url, w->remote, NULL));
    w->request = c;
    w->roots = (struct mk_work){.run = ws_load_roots, .done = ws_roots_loaded_cb};
    w->connect.cb = ws_connected_cb;
    w->give_up.cb = ws_give_up_cb;
    *c = (struct mk_connect){.cb = c->cb, .env = e, .impl = w};
    mk_work_start(e, &w->roots);
    return 0;
}

void mk_ws_connect_cancel(struct mk_connect *c)
{
    if (c->impl != NULL)
        ws_release(c->impl);
    c->impl = NULL;
}
