/* ws_stream.c - both ends of the WebSocket under a link, which read the same however it is cut. */
#include "targets.h"

#include "http/ws_stream.h"
#include <internal/websocket.h>

static void ws_request(struct mk_ws_stream *w, struct mk_buf *out)
{
    struct mk_url url;

    FUZZ_CHECK(mk_url_parse(&url, "wss://a.example/team", NULL) == 0);
    mk_ws_stream_request(w, out, &url, (const uint8_t *)"the sample nonce"); /* RFC 6455, 1.3 */
}

static bool ws_read(struct mk_buf *data, bool client, struct mk_bytes all, size_t step)
{
    struct mk_ws_stream w = {0};
    struct mk_buf reply = {0};
    int rv = 0;

    if (client)
        ws_request(&w, &reply);
    for (size_t at = 0; rv == 0 && at < all.n; at += step)
        rv = mk_ws_stream_feed(&w, data, &reply, MK_BYTES(all.p + at, step), NULL);
    FUZZ_CHECK(reply.n < 512 && data->n <= all.n && (w.open || data->n == 0));
    FUZZ_CHECK(rv != 0 || w.unparsed.n < MK_WS_STREAM_FRAME_MAX + 14);
    FUZZ_CHECK((w.close_status != 0) == (w.open && rv != 0));
    mk_buf_done(&reply);
    mk_ws_stream_done(&w);
    return rv == 0 && w.open;
}

bool fuzz_ws_stream(const uint8_t *p, size_t n)
{
    const bool client = n > 0 && p[0] == 'H';
    struct mk_buf whole = {0}, bytewise = {0};
    const bool accepted = ws_read(&whole, client, MK_BYTES(p, n), n);

    FUZZ_CHECK(accepted == ws_read(&bytewise, client, MK_BYTES(p, n), 1));
    FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&whole), mk_buf_bytes(&bytewise)));
    mk_buf_done(&whole);
    mk_buf_done(&bytewise);
    return accepted;
}

void fuzz_make_ws_stream(struct fuzz_random *r, struct mk_buf *out)
{
    const bool masked = fuzz_below(r, 2) == 0;
    struct mk_ws_stream w = {0};
    uint8_t bytes[300];

    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)fuzz_u64(r);
    if (masked)
        ws_request(&w, out);
    else
        mk_buf_put_str(out, "HTTP/1.1 101 \r\nUpgrade: websocket\r\nConnection: upgrade\r\n"
                            "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n");
    for (uint64_t i = fuzz_below(r, 5); i > 0; i--) {
        const bool ping = fuzz_below(r, 3) == 0;

        mk_ws_frame_put(out, ping ? MK_WS_OP_PING : MK_WS_OP_BINARY,
                        MK_BYTES(bytes, fuzz_below(r, ping ? 126 : sizeof bytes)),
                        masked ? bytes + i : NULL);
    }
    mk_ws_stream_done(&w);
}
