/* websocket.h - WebSocket (RFC 6455) without extensions: a client for text messages. */
#ifndef ORGANISMS_SOURCES_WEBSOCKET_H
#define ORGANISMS_SOURCES_WEBSOCKET_H

#include <internal/websocket.h>
#include <mosaik/world.h>

#define SOURCES_MESSAGE_MAX (1u << 20)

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
