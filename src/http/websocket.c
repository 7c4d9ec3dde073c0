/* websocket.c - see internal/websocket.h. */
#include "http/message.h"

#include <internal/websocket.h>
#include <mosaik/base64.h>
#include <mosaik/crypto.h>
#include <mosaik/datum.h>
#include <mosaik/text.h>

#define ACCEPT_GUID "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"

enum { BIT_FINAL = 0x80, BITS_RESERVED = 0x70, BITS_OPCODE = 0x0f, BIT_MASKED = 0x80 };
enum { LENGTH_SHORT_MAX = 125, LENGTH_16, LENGTH_64 };

static unsigned websocket_length_bytes(unsigned first)
{
    return first == LENGTH_64 ? 8 : first == LENGTH_16 ? 2 : 0;
}

unsigned mk_ws_close_status(const struct mk_ws_frame *f)
{
    const unsigned mask = f->mask != NULL ? (unsigned)f->mask[0] << 8 | f->mask[1] : 0;

    if (f->payload.n < 2)
        return MK_WS_CLOSE_NORMAL;
    return ((unsigned)f->payload.p[0] << 8 | f->payload.p[1]) ^ mask;
}

/* RFC 6455, 7.4, with the statuses up to 1014 that IANA has added. 1004 to 1006 are never sent. */
static unsigned websocket_check_close(const struct mk_ws_frame *f)
{
    const unsigned status = mk_ws_close_status(f);
    struct mk_buf payload = {0};
    bool is_text;

    if (!(status >= 1000 && status <= 1003) && !(status >= 1007 && status <= 1014) &&
        !(status >= 3000 && status <= 4999))
        return MK_WS_CLOSE_PROTOCOL;
    mk_ws_put_masked(&payload, f->payload, f->mask);
    is_text = payload.n <= 2 || mk_utf8_valid(payload.p + 2, payload.n - 2);
    mk_buf_done(&payload);
    return is_text ? 0 : MK_WS_CLOSE_NOT_UTF8;
}

unsigned mk_ws_frame_parse(struct mk_ws_frame *ret, struct mk_bytes in, size_t room,
                           unsigned expect)
{
    const bool masked = (expect & MK_WS_MASKED) != 0;
    struct mk_reader r = {in.p, in.n};
    uint8_t flags = mk_read_u8(&r), second = mk_read_u8(&r);
    uint8_t first = second & ~BIT_MASKED;
    uint64_t length = first <= LENGTH_SHORT_MAX ? first : 0;
    unsigned refusal;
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
    refusal = !r.failed && ret->opcode == MK_WS_OP_CLOSE ? websocket_check_close(ret) : 0;
    ret->size = r.failed || refusal != 0 ? 0 : in.n - r.n;
    return refusal;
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

/* A list may also be spread over several lines (RFC 9110, 5.3). */
static bool websocket_lists(const struct mk_http_message *m, const char *name, const char *token)
{
    for (size_t i = 0; i < m->n_fields; i++) {
        struct mk_str rest = m->fields[i].value;

        while (rest.n > 0 && mk_http_is(m->fields[i].name, name)) {
            if (mk_http_is(mk_str_trim(mk_str_cut(&rest, ',')), token))
                return true;
        }
    }
    return false;
}

/* RFC 6455 also wants `Connection: upgrade`, but released nodes work behind proxies without it. */
bool mk_ws_is_upgrade(const struct mk_http_message *m)
{
    return websocket_lists(m, "Upgrade", "websocket");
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
