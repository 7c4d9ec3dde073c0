/* text.c - see text.h. */
#include "web/text.h"

struct mk_str web_trim(struct mk_bytes text)
{
    return text.n > 0 ? mk_str_trim(mk_bytes_str(mk_without_bom(text))) : MK_STR("");
}

int web_unhex(struct mk_bytes *ret, struct mk_str text, struct mk_arena *a)
{
    struct mk_str s = web_trim(mk_str_bytes(text));
    uint8_t *bytes = mk_arena_take(a, s.n / 2 + 1);

    if (!mk_str_skip(&s, "0x"))
        mk_str_skip(&s, "0X");
    if (mk_unhex(bytes, s.n / 2, s.p, s.n) != 0)
        return MK_EMALFORMED;
    *ret = MK_BYTES(bytes, s.n / 2);
    return 0;
}

const char *web_hex(struct mk_bytes b, struct mk_arena *a)
{
    return mk_arena_hex(a, b.p, b.n);
}
