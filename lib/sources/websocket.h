/* websocket.h - WebSocket (RFC 6455) without extensions: frames, and a client for text messages. */
#ifndef ORGANISMS_SOURCES_WEBSOCKET_H
#define ORGANISMS_SOURCES_WEBSOCKET_H

#include <mosaik/http.h>
#include <mosaik/world.h>

#define SOURCES_MESSAGE_MAX (1u << 20)

enum sources_close_code {
    SOURCES_CLOSE_NORMAL = 1000,
    SOURCES_CLOSE_GOING_AWAY = 1001,
    SOURCES_CLOSE_PROTOCOL = 1002,
    SOURCES_CLOSE_BINARY = 1003,
    SOURCES_CLOSE_NOT_UTF8 = 1007,
    SOURCES_CLOSE_TOO_BIG = 1009,
};

enum {
    SOURCES_OP_CONTINUATION,
    SOURCES_OP_TEXT,
    SOURCES_OP_BINARY,
    SOURCES_OP_CLOSE = 8,
    SOURCES_OP_PING,
    SOURCES_OP_PONG
};

struct sources_frame {
    size_t size; /* with its header; 0: it is not complete yet */
    unsigned opcode;
    bool final;
    struct mk_bytes payload;
    const uint8_t *mask; /* the four bytes that a client's payload is still masked with */
};
/** Reads a server's frame with up to `room` bytes of text. Returns 0 or a close code. */
unsigned sources_frame_parse(struct sources_frame *ret, struct mk_bytes in, size_t room);
/** The same for a client's. */
unsigned sources_client_frame_parse(struct sources_frame *ret, struct mk_bytes in, size_t room);
/** Appends a final frame. A client gives four random bytes as the mask, a server NULL. */
void sources_frame_put(struct mk_buf *out, uint8_t opcode, struct mk_bytes payload,
                       const uint8_t *mask);
/** Appends a payload with the mask put on, or taken off. */
void sources_put_masked(struct mk_buf *out, struct mk_bytes payload, const uint8_t *mask);
bool sources_upgrades_to_websocket(const struct mk_http_message *m);
/** Appends the Sec-WebSocket-Accept that answers a handshake's key. */
void sources_put_accept_value(struct mk_buf *out, struct mk_str key);

/** The owner sets the first block. Callbacks may close the socket, but not open or free it. */
struct sources_websocket {
    void *owner;
    size_t message_max;
    void (*opened)(struct sources_websocket *w);
    void (*message)(struct sources_websocket *w, struct mk_bytes text);
    /** code is a close code, the HTTP status of a refused handshake, or 0. */
    void (*ended)(struct sources_websocket *w, unsigned code, const char *why);

    struct mk_env *env;
    struct mk_http_call call;
    struct mk_timer silence, pong, pause, resume;
    struct mk_buf accept, input, fragments, ping;
    uint64_t heard_ns, next_pong_ns;
    bool connected, fragmented, pinged;
};

/** Errors are those of mk_http_send(). A socket that has ended or was closed may be opened again.
 */
int sources_websocket_open(struct mk_env *e, struct sources_websocket *w, const char *url,
                           const struct mk_http_trust *trust, struct mk_fault *reterr);
void sources_websocket_send(struct sources_websocket *w, struct mk_bytes text);
/** No callback follows. Both are safe on a zeroed socket; _done also frees its buffers. */
void sources_websocket_close(struct sources_websocket *w);
void sources_websocket_done(struct sources_websocket *w);

#endif /* ORGANISMS_SOURCES_WEBSOCKET_H */
