/* websocket_server.h - the server's side of a WebSocket (RFC 6455) for text messages. */
#ifndef ORGANISMS_SOURCES_WEBSOCKET_SERVER_H
#define ORGANISMS_SOURCES_WEBSOCKET_SERVER_H

#include "sources/websocket.h"

/** The owner sets the first block. It must stay in place until it is done. */
struct sources_websocket_peer {
    size_t message_max;
    /** It may send, but not end the socket. */
    void (*message)(struct sources_websocket_peer *p, struct mk_bytes text);
    /** It was closed and is done. A client that just leaves shows as the server's gone(). */
    void (*closed)(struct sources_websocket_peer *p);

    struct mk_http_asked *asked;
    struct mk_buf input, fragments;
    bool fragmented;
};

/** False: the request is no WebSocket handshake, and is not yet answered. */
bool sources_websocket_peer_accept(struct sources_websocket_peer *p, struct mk_http_asked *a,
                                   const struct mk_http_message *m);
void sources_websocket_peer_send(struct sources_websocket_peer *p, struct mk_bytes text);
void sources_websocket_peer_ping(struct sources_websocket_peer *p);
/** Sends a close frame with that status, ends the answer, and calls closed(). */
void sources_websocket_peer_close(struct sources_websocket_peer *p, unsigned code);
/** Frees its buffers. Safe on a zeroed one. */
void sources_websocket_peer_done(struct sources_websocket_peer *p);

#endif /* ORGANISMS_SOURCES_WEBSOCKET_SERVER_H */
