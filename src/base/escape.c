/* escape.c - see internal/escape.h. */
#include <internal/escape.h>

#include <ctype.h>
#include <string.h>

void mk_escape_percent(struct mk_buf *out, struct mk_str text, const char *plain)
{
    for (size_t i = 0; i < text.n; i++) {
        const uint8_t c = (uint8_t)text.p[i];

        if (c != 0 && c < 0x80 && (isalnum(c) || strchr(plain, c) != NULL))
            mk_buf_put_u8(out, c);
        else
            mk_buf_printf(out, "%%%02X", c);
    }
}

static void escape_quote(struct mk_buf *out, struct mk_str text, bool for_fish)
{
    mk_buf_put_u8(out, '\'');
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '\'' || (for_fish && text.p[i] == '\\'))
            mk_buf_printf(out, "'\\%c'", text.p[i]);
        else
            mk_buf_put_u8(out, (uint8_t)text.p[i]);
    }
    mk_buf_put_u8(out, '\'');
}

void mk_escape_sh(struct mk_buf *out, struct mk_str text)
{
    escape_quote(out, text, /* for_fish= */ false);
}

void mk_escape_any_shell(struct mk_buf *out, struct mk_str text)
{
    escape_quote(out, text, /* for_fish= */ true);
}
