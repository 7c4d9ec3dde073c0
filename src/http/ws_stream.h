/* ws_stream.h - a byte stream in the binary messages of a WebSocket, from buffer to buffer. */
#ifndef HTTP_WS_STREAM_H
#define HTTP_WS_STREAM_H

#include "http/parser.h"
#include "http/url.h"
#include <internal/origins.h>

#define MK_WS_STREAM_FRAME_MAX (64u << 10) /* bytes of payload that are accepted in one frame */

/** A zeroed one is a server's. */
struct mk_ws_stream {
    bool client;
    bool open;   /* the handshake is complete */
    bool pinged; /* the owner answers with `ping`, and clears this */
    struct mk_buf ping;
    unsigned close_status;     /* for the close frame, once feeding has failed; else 0 */
    struct mk_origins origins; /* the web pages that a server accepts; borrowed */

    bool fragmented;
    struct mk_http_parser *head;
    struct mk_buf accept, unparsed;
};

/** Makes it a client's, and appends the request. url has passed mk_address_url_refusal(). */
void mk_ws_stream_request(struct mk_ws_stream *w, struct mk_buf *out, const struct mk_url *url,
                          const uint8_t nonce[16]);
/** Takes the other side's bytes. Appends the stream's bytes to data and a server's HTTP answer to
 * reply, also where it fails. MK_ECLOSED: an orderly end; MK_EPROTOCOL with the reason. After
 * either it is not fed again. */
int mk_ws_stream_feed(struct mk_ws_stream *w, struct mk_buf *data, struct mk_buf *reply,
                      struct mk_bytes in, struct mk_fault *reterr);
void mk_ws_stream_done(struct mk_ws_stream *w);

#endif
