/* websocket_server.c - see websocket_server.h. */
#include "sources/websocket_server.h"

#include <mosaik/http_upgrade.h>

#define KEY_LENGTH 24u /* of 16 bytes in base64 */

static void peer_write(struct sources_websocket_peer *p, uint8_t opcode, struct mk_bytes payload)
{
    struct mk_buf frame = {0};

    mk_ws_frame_put(&frame, opcode, payload, NULL);
    mk_http_part(p->asked, mk_buf_bytes(&frame));
    mk_buf_done(&frame);
}

void sources_websocket_peer_send(struct sources_websocket_peer *p, struct mk_bytes text)
{
    peer_write(p, MK_WS_OP_TEXT, text);
}

void sources_websocket_peer_ping(struct sources_websocket_peer *p)
{
    peer_write(p, MK_WS_OP_PING, MK_BYTES("", 0));
}

void sources_websocket_peer_close(struct sources_websocket_peer *p, unsigned code)
{
    const uint8_t payload[] = {(uint8_t)(code >> 8), (uint8_t)code};

    peer_write(p, MK_WS_OP_CLOSE, MK_BYTES(payload, sizeof payload));
    mk_http_part(p->asked, MK_BYTES("", 0));
    sources_websocket_peer_done(p);
    p->closed(p);
}

/* Returns 0 or a close code. */
static unsigned peer_frame(struct sources_websocket_peer *p, const struct mk_ws_frame *f)
{
    struct mk_buf ping = {0};

    if (f->opcode == MK_WS_OP_CLOSE)
        return mk_ws_close_status(f);
    if (f->opcode == MK_WS_OP_PING) {
        mk_ws_put_masked(&ping, f->payload, f->mask);
        peer_write(p, MK_WS_OP_PONG, mk_buf_bytes(&ping));
        mk_buf_done(&ping);
    }
    if (f->opcode > MK_WS_OP_CLOSE)
        return 0;
    if (p->fragmented != (f->opcode == MK_WS_OP_CONTINUATION))
        return MK_WS_CLOSE_PROTOCOL;
    mk_ws_put_masked(&p->fragments, f->payload, f->mask);
    p->fragmented = !f->final;
    if (p->fragmented)
        return 0;
    if (!mk_utf8_valid(p->fragments.p, p->fragments.n))
        return MK_WS_CLOSE_NOT_UTF8;
    p->message(p, mk_buf_bytes(&p->fragments));
    mk_buf_clear(&p->fragments);
    return 0;
}

static void peer_received(void *arg, struct mk_bytes bytes)
{
    struct sources_websocket_peer *p = arg;
    struct mk_ws_frame f;
    size_t used = 0;
    unsigned code;

    mk_buf_put(&p->input, bytes.p, bytes.n);
    do {
        code = mk_ws_frame_parse(&f, MK_BYTES(p->input.p + used, p->input.n - used),
                                 p->message_max - p->fragments.n, MK_WS_MASKED);
        used += f.size;
        if (f.size > 0)
            code = peer_frame(p, &f);
    } while (code == 0 && f.size > 0);
    mk_buf_drop_front(&p->input, used);
    if (code != 0)
        sources_websocket_peer_close(p, code);
}

bool sources_websocket_peer_accept(struct sources_websocket_peer *p, struct mk_http_asked *a,
                                   const struct mk_http_message *m)
{
    const struct mk_str key = mk_http_value(m, "Sec-WebSocket-Key");
    struct mk_http_field fields[] = {{MK_STR("Sec-WebSocket-Accept")},
                                     {MK_STR("Upgrade"), MK_STR("websocket")}};
    struct mk_buf accept = {0};

    if (!mk_str_is(m->method, "GET") || !mk_ws_is_upgrade(m) || key.n != KEY_LENGTH ||
        !mk_str_is(mk_http_value(m, "Sec-WebSocket-Version"), "13"))
        return false;
    mk_ws_put_accept_value(&accept, key);
    fields[0].value = mk_buf_str(&accept);
    if (mk_http_upgrade(a, fields, MK_COUNT(fields), peer_received, p) == 0)
        p->asked = a;
    mk_buf_done(&accept);
    return p->asked != NULL;
}

void sources_websocket_peer_done(struct sources_websocket_peer *p)
{
    mk_buf_done(&p->input);
    mk_buf_done(&p->fragments);
    p->asked = NULL;
}
