/* encoding.c - text files as editors and shells save them: UTF-8 or UTF-16, with any line ends.
 *
 * Legacy code pages are refused, because a wrong guess would change the users' text in silence. */
#include "backlog/formats.h"

#include <utf8proc.h>

#define BYTE_ORDER_MARK 0xfeff
#define DOS_END_OF_FILE 0x1a

static int32_t encoding_unit(const uint8_t *p, bool big)
{
    return big ? p[0] << 8 | p[1] : p[1] << 8 | p[0];
}

/* Returns the bytes of the first character, or 0 if there is no valid one. */
static ptrdiff_t encoding_utf16(int32_t *ret, const uint8_t *p, size_t n, bool big)
{
    const int32_t low = n >= 4 ? encoding_unit(p + 2, big) : 0;

    if (n < 2)
        return 0;
    *ret = encoding_unit(p, big);
    if (*ret < 0xd800 || *ret > 0xdfff)
        return 2;
    if (*ret > 0xdbff || low < 0xdc00 || low > 0xdfff)
        return 0;
    *ret = 0x10000 + ((*ret - 0xd800) << 10) + (low - 0xdc00);
    return 4;
}

/* The bytes at the start that need no conversion in UTF-8. */
static size_t encoding_plain(const uint8_t *p, size_t n)
{
    size_t i = 0;

    while (i < n && p[i] >= ' ' && p[i] < 0x80)
        i++;
    return i;
}

bool backlog_decode(struct mk_buf *out, struct mk_bytes file)
{
    /* Every format begins with ASCII, so a zero byte reveals UTF-16 that has no mark. */
    const bool big = file.n >= 2 && (file.p[0] == 0xfe || file.p[0] == 0);
    const bool wide = big || (file.n >= 2 && (file.p[0] == 0xff || file.p[1] == 0));
    int32_t c = 0, previous = 0;
    bool valid = true;

    mk_buf_reserve(out, file.n);
    for (size_t i = 0; i < file.n; previous = c) {
        const size_t plain = wide ? 0 : encoding_plain(file.p + i, file.n - i);
        uint8_t bytes[4];
        ptrdiff_t n;

        if (plain > 0) {
            mk_buf_put(out, file.p + i, plain);
            i += plain;
            c = file.p[i - 1];
            continue;
        }
        n = wide ? encoding_utf16(&c, file.p + i, file.n - i, big)
                 : utf8proc_iterate(file.p + i, (ptrdiff_t)(file.n - i), &c);
        if (n <= 0 || c == 0) {
            valid = false;
            c = BACKLOG_BAD_BYTE;
            n = wide ? 2 : 1;
        }
        i += (size_t)n;
        if ((c == '\n' && previous == '\r') || (c == BYTE_ORDER_MARK && out->n == 0) ||
            (c == DOS_END_OF_FILE && i == file.n))
            continue;
        mk_buf_put(out, bytes, (size_t)utf8proc_encode_char(c == '\r' ? '\n' : c, bytes));
    }
    return valid;
}
