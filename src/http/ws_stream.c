/* ws_stream.c - see ws_stream.h. The path is the reverse proxy's business, so a server accepts any.
 */
#include "http/ws_stream.h"

#include "http/message.h"
#include <internal/websocket.h>
#include <mosaik/base64.h>

#define KEY_TEXT 24u /* 16 bytes in base64 */

void mk_ws_stream_request(struct mk_ws_stream *w, struct mk_buf *out, const struct mk_url *url,
                          const uint8_t nonce[16])
{
    struct mk_http_field fields[] = {{MK_STR("Sec-WebSocket-Key")},
                                     {MK_STR("Sec-WebSocket-Version"), MK_STR("13")},
                                     {MK_STR("Upgrade"), MK_STR("websocket")}};
    const struct mk_http_message request = {.fields = fields, .n_fields = MK_COUNT(fields)};
    struct mk_buf key = {0};

    w->client = true;
    mk_base64_put(&key, MK_BYTES(nonce, 16));
    fields[0].value = mk_buf_str(&key);
    mk_ws_put_accept_value(&w->accept, fields[0].value);
    mk_http_put_request(out, url, &request, NULL);
    mk_buf_done(&key);
}

static const char *stream_advice(unsigned status)
{
    if (status == 426)
        return "it must pass on the Upgrade header, with Connection: upgrade and HTTP/1.1";
    if (status >= 502 && status <= 504)
        return "it cannot reach the node behind it";
    return "check that it forwards this path to the node";
}

static int stream_check_answer(const struct mk_ws_stream *w, const struct mk_http_message *m,
                               struct mk_fault *reterr)
{
    if (m->status != 101)
        return mk_fault(reterr, MK_EPROTOCOL, "the web server answered %u; %s", m->status,
                        stream_advice(m->status));
    if (!mk_ws_is_upgrade(m) ||
        !mk_bytes_eq(mk_str_bytes(mk_http_value(m, "Sec-WebSocket-Accept")),
                     mk_buf_bytes(&w->accept)) ||
        mk_http_value(m, "Sec-WebSocket-Extensions").n > 0 ||
        mk_http_value(m, "Sec-WebSocket-Protocol").n > 0)
        return mk_fault(reterr, MK_EPROTOCOL, "the WebSocket handshake is invalid");
    return 0;
}

static int stream_refuse(struct mk_buf *reply, const char *status, const char *why,
                         struct mk_fault *reterr)
{
    mk_buf_printf(reply,
                  "HTTP/1.1 %s\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                  "Connection: close\r\nContent-Type: text/plain\r\n\r\n"
                  "This port is for coalition's links, and received %s.\n",
                  status, why);
    return mk_fault(reterr, MK_EPROTOCOL, "%s", why);
}

/* A browser hides why a WebSocket failed. So a page may fetch this refusal, and nothing else. */
static int stream_refuse_origin(struct mk_buf *reply, struct mk_fault *reterr)
{
    return stream_refuse(reply, "403 Forbidden\r\nAccess-Control-Allow-Origin: *",
                         "a request from a web page that is not in the node's `origins`", reterr);
}

static int stream_answer(const struct mk_ws_stream *w, struct mk_buf *reply,
                         struct mk_fault *reterr)
{
    const struct mk_http_message *m = &w->head->message;
    const struct mk_str key = mk_http_value(m, "Sec-WebSocket-Key");
    const struct mk_str origin = mk_http_value(m, "Origin");

    /* Browsers always send it. Otherwise any web page could link to a node on loopback. */
    if (origin.p != NULL && !mk_origins_have(w->origins, origin))
        return stream_refuse_origin(reply, reterr);
    if (!mk_str_is(m->method, "GET") || w->head->http_1_0 || !mk_ws_is_upgrade(m) ||
        key.n != KEY_TEXT || !mk_str_is(mk_http_value(m, "Sec-WebSocket-Version"), "13"))
        return stream_refuse(reply, "426 Upgrade Required",
                             "an HTTP request without a WebSocket upgrade", reterr);
    mk_buf_put_str(reply, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n"
                          "Upgrade: websocket\r\nSec-WebSocket-Accept: ");
    mk_ws_put_accept_value(reply, key);
    mk_buf_put_str(reply, "\r\n\r\n");
    return 0;
}

static int stream_handshake(struct mk_ws_stream *w, struct mk_buf *reply, struct mk_bytes *in,
                            struct mk_fault *reterr)
{
    int rv;

    if (w->head == NULL) /* the body of a refusal is of no interest */
        w->head = mk_http_parser_new(w->client ? MK_HTTP_ANSWER_TO_HEAD : MK_HTTP_REQUEST, 0);
    if (mk_http_parse(w->head, in, reterr) != 0)
        return MK_EPROTOCOL;
    if (!w->head->complete)
        return 0;
    rv = w->client ? stream_check_answer(w, &w->head->message, reterr)
                   : stream_answer(w, reply, reterr);
    w->open = rv == 0;
    mk_http_parser_free(w->head);
    w->head = NULL;
    return rv;
}

static int stream_violation(struct mk_ws_stream *w, unsigned status, const char *why,
                            struct mk_fault *reterr)
{
    w->close_status = status;
    return mk_fault(reterr, MK_EPROTOCOL, "%s", why);
}

static int stream_frame(struct mk_ws_stream *w, struct mk_buf *data, const struct mk_ws_frame *f,
                        struct mk_fault *reterr)
{
    if (f->opcode == MK_WS_OP_CLOSE) {
        w->close_status = mk_ws_close_status(f);
        return mk_fault(reterr, MK_ECLOSED, "the WebSocket was closed");
    }
    if (f->opcode == MK_WS_OP_PING) {
        w->pinged = true;
        mk_buf_clear(&w->ping);
        mk_ws_put_masked(&w->ping, f->payload, f->mask);
    } else if (f->opcode != MK_WS_OP_PONG) {
        if (w->fragmented != (f->opcode == MK_WS_OP_CONTINUATION))
            return stream_violation(w, MK_WS_CLOSE_PROTOCOL, "a WebSocket fragment is out of order",
                                    reterr);
        w->fragmented = !f->final;
        mk_ws_put_masked(data, f->payload, f->mask);
    }
    return 0;
}

int mk_ws_stream_feed(struct mk_ws_stream *w, struct mk_buf *data, struct mk_buf *reply,
                      struct mk_bytes in, struct mk_fault *reterr)
{
    const unsigned expect = MK_WS_BINARY | (w->client ? 0 : MK_WS_MASKED);
    int rv = w->open || in.n == 0 ? 0 : stream_handshake(w, reply, &in, reterr);
    size_t used = 0;

    if (!w->open)
        return rv;
    mk_buf_put(&w->unparsed, in.p, in.n);
    while (rv == 0 && used < w->unparsed.n) {
        struct mk_ws_frame f;
        const unsigned refusal =
            mk_ws_frame_parse(&f, MK_BYTES(w->unparsed.p + used, w->unparsed.n - used),
                              MK_WS_STREAM_FRAME_MAX, expect);

        if (refusal != 0)
            return stream_violation(w, refusal, "a WebSocket frame is invalid or too large",
                                    reterr);
        if (f.size == 0)
            break;
        used += f.size;
        rv = stream_frame(w, data, &f, reterr);
    }
    if (used == w->unparsed.n)
        mk_buf_done(&w->unparsed);
    else if (used > 0)
        mk_buf_drop_front(&w->unparsed, used);
    return rv;
}

void mk_ws_stream_done(struct mk_ws_stream *w)
{
    mk_http_parser_free(w->head);
    mk_buf_done(&w->ping);
    mk_buf_done(&w->accept);
    mk_buf_done(&w->unparsed);
}
