/* random.c - the numbers that targets are fed from, alone or within JSON. */
#include "targets.h"

#include <inttypes.h>

/* splitmix64 */
uint64_t fuzz_u64(struct fuzz_random *r)
{
    uint64_t z = r->state += 0x9e3779b97f4a7c15ull;

    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ull;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebull;
    return z ^ (z >> 31);
}

uint64_t fuzz_below(struct fuzz_random *r, uint64_t below)
{
    return fuzz_u64(r) % below;
}

uint64_t fuzz_odd_number(struct fuzz_random *r)
{
    switch (fuzz_below(r, 4)) {
    case 0:
        return fuzz_below(r, 4);
    case 1:
        return ((uint64_t)1 << fuzz_below(r, 64)) - fuzz_below(r, 2);
    case 2:
        return UINT64_MAX - fuzz_below(r, 3);
    default:
        return fuzz_u64(r) >> fuzz_below(r, 64);
    }
}

/* Returns the last digit of the count. */
static const char *random_put_hex(struct fuzz_random *r, struct mk_buf *out, const char *dollar)
{
    size_t n = 0;

    for (; dollar[1] >= '0' && dollar[1] <= '9'; dollar++)
        n = 10 * n + (size_t)(dollar[1] - '0');
    mk_buf_put_str(out, "\"0x");
    while (n-- > 0)
        mk_buf_put_hex(out, &(uint8_t){(uint8_t)fuzz_u64(r)}, 1);
    mk_buf_put_u8(out, '"');
    return dollar;
}

void fuzz_put_json(struct fuzz_random *r, struct mk_buf *out, const char *pattern)
{
    for (const char *c = pattern; *c != '\0'; c++) {
        if (*c == '#')
            mk_buf_printf(out, "%" PRIu64, fuzz_odd_number(r) >> 1);
        else if (*c == '$')
            c = random_put_hex(r, out, c);
        else
            mk_buf_put(out, *c == '\'' ? "\"" : c, 1);
    }
}
