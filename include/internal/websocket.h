/* websocket.h - the frames and handshake values of RFC 6455. It is not installed. */
#ifndef INTERNAL_WEBSOCKET_H
#define INTERNAL_WEBSOCKET_H

#include <mosaik/http.h>

#define MK_WS_MASK_BYTES 4u

enum mk_ws_close_code {
    MK_WS_CLOSE_NORMAL = 1000,
    MK_WS_CLOSE_GOING_AWAY = 1001,
    MK_WS_CLOSE_PROTOCOL = 1002,
    MK_WS_CLOSE_TYPE = 1003,
    MK_WS_CLOSE_NOT_UTF8 = 1007,
    MK_WS_CLOSE_TOO_BIG = 1009,
};

enum {
    MK_WS_OP_CONTINUATION,
    MK_WS_OP_TEXT,
    MK_WS_OP_BINARY,
    MK_WS_OP_CLOSE = 8,
    MK_WS_OP_PING,
    MK_WS_OP_PONG
};

struct mk_ws_frame {
    size_t size; /* with its header; 0: it is not complete yet */
    unsigned opcode;
    bool final;
    struct mk_bytes payload;
    const uint8_t *mask; /* the four bytes that a client's payload is still masked with */
};
enum { MK_WS_MASKED = 1, MK_WS_BINARY = 2 };
/** Reads a frame with up to `room` bytes of data. `expect` has the flags above; without them it is
 * a server's text. Returns 0 or a close code. A close frame's status and reason are checked. */
unsigned mk_ws_frame_parse(struct mk_ws_frame *ret, struct mk_bytes in, size_t room,
                           unsigned expect);
/** Appends a final frame. A client gives four random bytes as the mask, a server NULL. */
void mk_ws_frame_put(struct mk_buf *out, uint8_t opcode, struct mk_bytes payload,
                     const uint8_t *mask);
/** Appends a payload with the mask put on, or taken off. mask may be NULL. */
void mk_ws_put_masked(struct mk_buf *out, struct mk_bytes payload, const uint8_t *mask);
/** The status that a close frame states, or MK_WS_CLOSE_NORMAL if it has none. */
unsigned mk_ws_close_status(const struct mk_ws_frame *f);
/** Does the header Upgrade, which is a list, ask for or confirm a WebSocket? */
bool mk_ws_is_upgrade(const struct mk_http_message *m);
/** Appends the Sec-WebSocket-Accept that answers a handshake's key. */
void mk_ws_put_accept_value(struct mk_buf *out, struct mk_str key);

#endif
