/* base64url.c - both alphabets of mosaik/base64.h.
 *
 * Lenient decoders accept many texts for one signature; a token is then "another" token to code
 * that compares or revokes by text. So each byte sequence has exactly one accepted text here, and
 * everything else is malformed. */
#include <mosaik/base64.h>

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

void mk_base64url_put(struct mk_buf *out, struct mk_bytes in)
{
    uint32_t bits = 0;
    unsigned n = 0;

    for (size_t i = 0; i < in.n; i++) {
        bits = bits << 8 | in.p[i];
        for (n += 8; n >= 6; n -= 6)
            mk_buf_put_u8(out, (uint8_t)alphabet[bits >> (n - 6) & 63]);
    }
    if (n > 0)
        mk_buf_put_u8(out, (uint8_t)alphabet[bits << (6 - n) & 63]);
}

/* The value of one digit, or -1. */
static int base64url_digit(char c, bool url)
{
    if (c >= 'A' && c <= 'Z')
        return c - 'A';
    if (c >= 'a' && c <= 'z')
        return c - 'a' + 26;
    if (c >= '0' && c <= '9')
        return c - '0' + 52;
    if (c == (url ? '-' : '+'))
        return 62;
    return c == (url ? '_' : '/') ? 63 : -1;
}

static int base64url_decode(struct mk_buf *out, struct mk_str text, bool url)
{
    size_t before = out->n;
    uint32_t bits = 0;
    unsigned n = 0;

    if (text.n % 4 == 1)
        return MK_EMALFORMED;
    for (size_t i = 0; i < text.n; i++) {
        int digit = base64url_digit(text.p[i], url);

        if (digit < 0) {
            out->n = before;
            return MK_EMALFORMED;
        }
        bits = bits << 6 | (uint32_t)digit;
        n += 6;
        if (n >= 8) {
            n -= 8;
            mk_buf_put_u8(out, (uint8_t)(bits >> n));
        }
    }
    if ((bits & ((1u << n) - 1)) != 0) {
        out->n = before;
        return MK_EMALFORMED;
    }
    return 0;
}

int mk_base64url_get(struct mk_buf *out, struct mk_str text)
{
    return base64url_decode(out, text, true);
}

void mk_base64_put(struct mk_buf *out, struct mk_bytes in)
{
    size_t start = out->n;

    mk_base64url_put(out, in);
    for (size_t i = start; i < out->n; i++) {
        if (out->p[i] == '-')
            out->p[i] = '+';
        else if (out->p[i] == '_')
            out->p[i] = '/';
    }
    while ((out->n - start) % 4 != 0)
        mk_buf_put_u8(out, '=');
}

int mk_base64_get(struct mk_buf *out, struct mk_str text)
{
    if (text.n % 4 != 0)
        return MK_EMALFORMED;
    for (unsigned i = 0; i < 2 && text.n > 0 && text.p[text.n - 1] == '='; i++)
        text.n--;
    return base64url_decode(out, text, false);
}
