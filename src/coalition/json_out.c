/* json_out.c - see json_out.h. */
#include "coalition/json_out.h"

json_t *coa_json_hex(const void *p, size_t n)
{
    struct mk_buf digits = {0};
    json_t *text;

    mk_hex((char *)mk_buf_grow(&digits, 2 * n + 1), p, n);
    text = json_string_nocheck((const char *)digits.p);
    mk_buf_done(&digits);
    return text;
}

static int json_append(const char *bytes, size_t n, void *out)
{
    mk_buf_put(out, bytes, n);
    return 0;
}

void coa_json_dump(struct mk_buf *out, const json_t *value, size_t flags)
{
    json_dump_callback(value, json_append, out, flags);
}
