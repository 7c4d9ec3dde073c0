/* logical.c - the texts of decimals, dates, times and UUIDs.
 *
 * The first byte chooses the type. What is accepted must print as a text that reads back the same.
 */
#include "targets.h"

#include <internal/logical.h>

#include <string.h>

static const char *const logical_types[][2] = {
    {"D{decimal__times_1e0:i128}", "-170141183460469231731687303715884105728"},
    {"D{decimal__times_1e2:i128}", "12.500"},
    {"D{decimal__times_1e38:i128}", "1.7"},
    {"D{date__days_since_1970:i32}", "2000-02-29"},
    {"D{utc__microseconds_since_1970:i64}", "0001-01-01T01:30:00.25+01:30"},
    {"D{uuid__bytes:[16]u8}", "123E4567-e89b-12d3-a456-426614174000"}};

bool fuzz_logical(const uint8_t *p, size_t n)
{
    mk_i128_d value = 0, again = 0;
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    const struct mk_type *t;
    bool ok;

    if (n == 0)
        return false;
    FUZZ_CHECK(mk_type_of_layout(NULL, &t,
                                 mk_str_of(logical_types[p[0] % MK_COUNT(logical_types)][0]),
                                 &arena, NULL) == 0);
    ok = mk_logical_parse(&value, t, mk_bytes_str(MK_BYTES(p + 1, n - 1)));
    if (ok) {
        FUZZ_CHECK(mk_logical_print(&text, t, &value));
        FUZZ_CHECK(mk_logical_parse(&again, t, mk_bytes_str(MK_BYTES(text.p + 1, text.n - 2))));
        FUZZ_CHECK(value == again);
    }
    memcpy(&value, p + 1, mk_min(n - 1, t->size)); /* any stored value can be printed */
    (void)mk_logical_print(&text, t, &value);
    mk_logical_put_short(&text, mk_bytes_str(MK_BYTES(p, n)));
    mk_buf_done(&text);
    mk_arena_done(&arena);
    return ok;
}

void fuzz_make_logical(struct fuzz_random *r, struct mk_buf *out)
{
    const uint8_t which = (uint8_t)fuzz_below(r, MK_COUNT(logical_types));

    mk_buf_put_u8(out, which);
    mk_buf_put_str(out, logical_types[which][1]);
}
