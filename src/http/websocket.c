/* websocket.c - see internal/websocket.h. */
#include "http/message.h"

#include <internal/websocket.h>
#include <mosaik/base64.h>
#include <mosaik/crypto.h>
#include <mosaik/datum.h>

#define ACCEPT_GUID "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"

enum { BIT_FINAL = 0x80, BITS_RESERVED = 0x70, BITS_OPCODE = 0x0f, BIT_MASKED = 0x80 };
enum { LENGTH_SHORT_MAX = 125, LENGTH_16, LENGTH_64 };

static unsigned websocket_length_bytes(unsigned first)
{
    return first == LENGTH_64 ? 8 : first == LENGTH_16 ? 2 : 0;
}

unsigned mk_ws_frame_parse(struct mk_ws_frame *ret, struct mk_bytes in, size_t room,
                           unsigned expect)
{
    const bool masked = (expect & MK_WS_MASKED) != 0;
    struct mk_reader r = {in.p, in.n};
    uint8_t flags = mk_read_u8(&r), second = mk_read_u8(&r);
    uint8_t first = second & ~BIT_MASKED;
    uint64_t length = first <= LENGTH_SHORT_MAX ? first : 0;
    bool control;

    *ret = (struct mk_ws_frame){.opcode = flags & BITS_OPCODE, .final = flags & BIT_FINAL};
    control = ret->opcode >= MK_WS_OP_CLOSE;
    if ((flags & BITS_RESERVED) != 0 || (!r.failed && masked != (second != first)) ||
        ret->opcode > (control ? MK_WS_OP_PONG : MK_WS_OP_BINARY))
        return MK_WS_CLOSE_PROTOCOL;
    if (control &&
        (!ret->final || first > LENGTH_SHORT_MAX || (ret->opcode == MK_WS_OP_CLOSE && length == 1)))
        return MK_WS_CLOSE_PROTOCOL;
    if (ret->opcode == ((expect & MK_WS_BINARY) != 0 ? MK_WS_OP_TEXT : MK_WS_OP_BINARY))
        return MK_WS_CLOSE_TYPE;
    for (unsigned i = 0; i < websocket_length_bytes(first); i++)
        length = length << 8 | mk_read_u8(&r);
    if (!control && length > room)
        return MK_WS_CLOSE_TOO_BIG;
    ret->mask = masked ? mk_read_bytes(&r, MK_WS_MASK_BYTES).p : NULL;
    ret->payload = mk_read_bytes(&r, length);
    ret->size = r.failed ? 0 : in.n - r.n;
    return 0;
}

void mk_ws_put_masked(struct mk_buf *out, struct mk_bytes payload, const uint8_t *mask)
{
    const size_t at = out->n;

    mk_buf_put(out, payload.p, payload.n);
    for (size_t i = 0; mask != NULL && i < payload.n; i++)
        out->p[at + i] ^= mask[i % MK_WS_MASK_BYTES];
}

void mk_ws_frame_put(struct mk_buf *out, uint8_t opcode, struct mk_bytes payload,
                     const uint8_t *mask)
{
    uint8_t first = payload.n <= LENGTH_SHORT_MAX ? (uint8_t)payload.n
                    : payload.n <= UINT16_MAX     ? LENGTH_16
                                                  : LENGTH_64;

    mk_buf_put_u8(out, BIT_FINAL | opcode);
    mk_buf_put_u8(out, mask != NULL ? BIT_MASKED | first : first);
    for (unsigned i = websocket_length_bytes(first); i-- > 0;)
        mk_buf_put_u8(out, (uint8_t)(payload.n >> 8 * i));
    if (mask != NULL)
        mk_buf_put(out, mask, MK_WS_MASK_BYTES);
    mk_ws_put_masked(out, payload, mask);
}

bool mk_ws_is_upgrade(const struct mk_http_message *m)
{
    return mk_http_is(mk_http_value(m, "Upgrade"), "websocket");
}

void mk_ws_put_accept_value(struct mk_buf *out, struct mk_str key)
{
    struct mk_buf text = {0};
    uint8_t digest[20];

    mk_buf_put(&text, key.p, key.n);
    mk_buf_put_str(&text, ACCEPT_GUID);
    mk_sha1(digest, mk_buf_bytes(&text));
    mk_base64_put(out, MK_BYTES(digest, sizeof digest));
    mk_buf_done(&text);
}
