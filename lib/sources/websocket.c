/* websocket.c - handshake, frames and pings on the byte stream that an HTTP upgrade leaves. */
#include "sources/websocket.h"

#include "sources/source.h"

#include <mosaik/base64.h>

#define SILENCE_NS (30 * MK_S)
#define BATCH_NS (10 * MK_MS)
#define BACKLOG_BYTES (16u << 10) /* in one read, which suggest that more is waiting */
#define PONG_WAIT_NS (10 * MK_S)
#define PONG_SPACING_NS (500 * MK_MS) /* Binance counts pongs against its rate limit */

static void websocket_write(struct sources_websocket *w, uint8_t opcode, struct mk_bytes payload)
{
    struct mk_buf frame = {0};
    uint8_t mask[MK_WS_MASK_BYTES];

    mk_entropy(w->env, mask, sizeof mask);
    mk_ws_frame_put(&frame, opcode, payload, mask);
    mk_http_more(&w->call, mk_buf_bytes(&frame)); /* a failure shows as the connection's end */
    mk_buf_done(&frame);
}

void sources_websocket_send(struct sources_websocket *w, struct mk_bytes text)
{
    websocket_write(w, MK_WS_OP_TEXT, text);
}

static void websocket_shut(struct sources_websocket *w, unsigned code)
{
    const uint8_t payload[] = {(uint8_t)(code >> 8), (uint8_t)code};

    if (w->connected)
        websocket_write(w, MK_WS_OP_CLOSE, MK_BYTES(payload, sizeof payload));
    w->connected = false;
    mk_http_cancel(&w->call);
    mk_timer_stop(&w->silence);
    mk_timer_stop(&w->pong);
    mk_timer_stop(&w->pause);
    mk_timer_stop(&w->resume);
}

void sources_websocket_close(struct sources_websocket *w)
{
    websocket_shut(w, MK_WS_CLOSE_NORMAL);
}

static void websocket_end(struct sources_websocket *w, unsigned code, const char *why)
{
    sources_websocket_close(w);
    w->ended(w, code, why);
}

static void websocket_reject(struct sources_websocket *w, unsigned code)
{
    struct mk_fault why;

    mk_fault(&why, 0, "closed with %u: the server sent %s", code,
             code == MK_WS_CLOSE_TYPE       ? "a binary message"
             : code == MK_WS_CLOSE_NOT_UTF8 ? "invalid UTF-8"
             : code == MK_WS_CLOSE_TOO_BIG  ? "too large a message"
                                            : "a malformed frame");
    websocket_shut(w, code);
    w->ended(w, code, why.text);
}

static void websocket_pong_due(struct mk_timer *t)
{
    struct sources_websocket *w = mk_container_of(t, struct sources_websocket, pong);

    websocket_write(w, MK_WS_OP_PONG, mk_buf_bytes(&w->ping));
    w->next_pong_ns = mk_now(w->env) + PONG_SPACING_NS;
}

static void websocket_silence_due(struct mk_timer *t)
{
    struct sources_websocket *w = mk_container_of(t, struct sources_websocket, silence);

    if (mk_now(w->env) < w->heard_ns + SILENCE_NS) {
        mk_timer_start(w->env, t, w->heard_ns + SILENCE_NS);
    } else if (w->pinged) {
        websocket_end(w, 0, "the server fell silent and did not answer a ping");
    } else {
        w->pinged = true;
        websocket_write(w, MK_WS_OP_PING, MK_BYTES("", 0));
        mk_timer_start(w->env, t, mk_now(w->env) + PONG_WAIT_NS);
    }
}

static void websocket_text(struct sources_websocket *w, const struct mk_ws_frame *f)
{
    if (w->fragmented != (f->opcode == MK_WS_OP_CONTINUATION)) {
        websocket_reject(w, MK_WS_CLOSE_PROTOCOL);
        return;
    }
    mk_buf_put(&w->fragments, f->payload.p, f->payload.n);
    w->fragmented = !f->final;
    if (w->fragmented)
        return;
    if (mk_utf8_valid(w->fragments.p, w->fragments.n))
        w->message(w, mk_buf_bytes(&w->fragments));
    else
        websocket_reject(w, MK_WS_CLOSE_NOT_UTF8);
    mk_buf_clear(&w->fragments);
}

static void websocket_frame(struct sources_websocket *w, const struct mk_ws_frame *f)
{
    w->heard_ns = mk_now(w->env);
    w->pinged = false;
    if (f->opcode == MK_WS_OP_PING) {
        mk_buf_clear(&w->ping);
        mk_buf_put(&w->ping, f->payload.p, f->payload.n);
        mk_timer_start(w->env, &w->pong, w->next_pong_ns);
    } else if (f->opcode == MK_WS_OP_CLOSE) {
        const unsigned code = mk_ws_close_status(f);
        struct mk_fault why;

        mk_fault(&why, 0, "the server closed with %u", code);
        websocket_shut(w, code);
        w->ended(w, code, why.text);
    } else if (f->opcode != MK_WS_OP_PONG) {
        websocket_text(w, f);
    }
}

static void websocket_handshake(struct sources_websocket *w, const struct mk_http_message *head)
{
    struct mk_str accept = mk_http_value(head, "Sec-WebSocket-Accept");
    struct mk_fault why;

    if (head->status != 101) {
        mk_fault(&why, 0, "the server answered HTTP %u", head->status);
        websocket_end(w, head->status, why.text);
    } else if (!mk_bytes_eq(mk_str_bytes(accept), mk_buf_bytes(&w->accept))) {
        websocket_end(w, 0, "the handshake has a wrong accept value");
    } else if (!mk_ws_is_upgrade(head) || mk_http_value(head, "Sec-WebSocket-Extensions").n > 0 ||
               mk_http_value(head, "Sec-WebSocket-Protocol").n > 0) {
        websocket_end(w, 0, "the server chose a protocol or extension that was not offered");
    } else {
        w->connected = true;
        w->heard_ns = mk_now(w->env);
        mk_timer_start(w->env, &w->silence, w->heard_ns + SILENCE_NS);
        w->opened(w);
    }
}

static void websocket_resume(struct mk_timer *t)
{
    mk_http_pause(&mk_container_of(t, struct sources_websocket, resume)->call, false);
}

/* Waking up costs more than a message does, so a busy connection is read in batches. All
 * connections resume at the same instants. */
static void websocket_pause(struct mk_timer *t)
{
    struct sources_websocket *w = mk_container_of(t, struct sources_websocket, pause);

    mk_http_pause(&w->call, true);
    mk_timer_start(w->env, &w->resume, (mk_now(w->env) / BATCH_NS + 1) * BATCH_NS);
}

static void websocket_part(struct mk_http_call *c, const struct mk_http_message *head,
                           struct mk_bytes part)
{
    struct sources_websocket *w = mk_container_of(c, struct sources_websocket, call);
    size_t used = 0;

    if (!w->connected) {
        websocket_handshake(w, head);
        return;
    }
    mk_buf_put(&w->input, part.p, part.n);
    while (w->connected) {
        struct mk_ws_frame f;
        unsigned code = mk_ws_frame_parse(&f, MK_BYTES(w->input.p + used, w->input.n - used),
                                          w->message_max - w->fragments.n, 0);

        if (code != 0)
            websocket_reject(w, code);
        if (f.size == 0)
            break;
        used += f.size;
        websocket_frame(w, &f);
    }
    mk_buf_drop_front(&w->input, used);
    if (w->connected && part.n < BACKLOG_BYTES)
        mk_timer_start(w->env, &w->pause, mk_now(w->env) + 1); /* after what has arrived */
}

static void websocket_call_done(struct mk_http_call *c, int status,
                                const struct mk_http_message *answer, const struct mk_fault *fault)
{
    struct sources_websocket *w = mk_container_of(c, struct sources_websocket, call);

    (void)answer;
    websocket_end(w, 0, status == 0 || w->connected ? "the connection ended" : fault->text);
}

/* Makes the handshake's key, and notes the accept value that must answer it. */
static struct mk_str websocket_key(struct sources_websocket *w, struct mk_buf *storage)
{
    uint8_t nonce[16];

    mk_entropy(w->env, nonce, sizeof nonce);
    mk_base64_put(storage, MK_BYTES(nonce, sizeof nonce));
    mk_ws_put_accept_value(&w->accept, mk_buf_str(storage));
    return mk_buf_str(storage);
}

int sources_websocket_open(struct mk_env *e, struct sources_websocket *w, const char *url,
                           const struct mk_http_trust *trust, struct mk_fault *reterr)
{
    struct mk_http_field fields[] = {{MK_STR("Sec-WebSocket-Key")},
                                     {MK_STR("Sec-WebSocket-Version"), MK_STR("13")},
                                     {MK_STR("Upgrade"), MK_STR("websocket")}};
    struct mk_http_message request = {.fields = fields, .n_fields = MK_COUNT(fields)};
    struct mk_buf key = {0};
    int rv;

    sources_websocket_done(w);
    w->env = e;
    w->call = (struct mk_http_call){.part = websocket_part, .done = websocket_call_done};
    w->silence.cb = websocket_silence_due;
    w->pause.cb = websocket_pause;
    w->resume.cb = websocket_resume;
    w->pong.cb = websocket_pong_due;
    w->fragmented = w->pinged = false;
    fields[0].value = websocket_key(w, &key);
    rv = mk_http_send(e, &w->call, url, &request, trust, 0, SOURCES_TIMEOUT_MS, reterr);
    mk_buf_done(&key);
    return rv;
}

void sources_websocket_done(struct sources_websocket *w)
{
    sources_websocket_close(w);
    mk_buf_done(&w->accept);
    mk_buf_done(&w->input);
    mk_buf_done(&w->fragments);
    mk_buf_done(&w->ping);
}
