/* tick.c - the shapes of a price feed, and a decimal's text. */
#include "price-feed/price_feed.h"

#include <mosaik/text.h>

MK_STRUCT_DEFINE(price_pair, "Pair", PRICE_PAIR_TABLE)
MK_STRUCT_DEFINE(price_decimal, "Decimal", PRICE_DECIMAL_TABLE)
MK_STRUCT_DEFINE(price_tick, "PriceTick", PRICE_TICK_TABLE)
MK_STRUCT_DEFINE(price_quote, "Quote", PRICE_QUOTE_TABLE)
MK_SEQ_DEFINE(price_quotes, price_quote, PRICE_FEED_BATCH_MAX, MK_SEQ_NONEMPTY)
MK_ENUM_DEFINE(price_command, "PriceCommand", PRICE_COMMAND_TABLE)

void price_decimal_format(const struct price_decimal *d, char out[64])
{
    mk_u128_d left = d->mantissa < 0 ? -(mk_u128_d)d->mantissa : (mk_u128_d)d->mantissa;
    char digits[48];
    int n = 0;

    /* Least digit first; at least one before the point. */
    while (left > 0 || n <= d->scale) {
        digits[n++] = (char)('0' + (int)(left % 10));
        left /= 10;
    }
    if (d->mantissa < 0)
        *out++ = '-';
    while (n > 0) {
        *out++ = digits[--n];
        if (n == d->scale && n > 0)
            *out++ = '.';
    }
    *out = '\0';
}

struct mk_surface_spec price_feed_surface(const char *name)
{
    return (struct mk_surface_spec){
        .kind = MK_SURFACE_STREAM, .name = name, .value = &price_tick_type};
}

unsigned price_feed_surfaces(const struct coa_pairs *pairs, struct mk_surface_spec *ret,
                             struct mk_arena *arena)
{
    for (size_t i = 0; i < pairs->n; i++) {
        const struct coa_pair *p = &pairs->v[i];

        ret[i] = price_feed_surface(mk_arena_printf(arena, "%.*s/%.*s", (int)p->base.n, p->base.p,
                                                    (int)p->quote.n, p->quote.p));
    }
    return (unsigned)pairs->n;
}

int price_feed_query_last(const struct mk_machine *m, unsigned n_pairs, const struct mk_surfaces *s,
                          struct mk_bytes query, struct mk_buf *answer, struct mk_fault *reterr)
{
    struct mk_bytes item;

    for (unsigned i = 0; i < n_pairs; i++) {
        const char *name = m->ops->surfaces[i].name;

        if (!mk_str_is(mk_bytes_str(query), name))
            continue;
        if (mk_stream_get(s, i, mk_surface_index(s, i), &item) != 0)
            return mk_fault(reterr, MK_ENOTFOUND, "no tick of %s yet", name);
        mk_buf_put(answer, item.p, item.n);
        return 0;
    }
    return mk_fault(reterr, MK_ENOTFOUND, "query: the name of a pair of this %s", m->ops->name);
}

int price_feed_next_wait(struct mk_feed *f, struct price_tick *ret, uint32_t timeout_ms,
                         struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_bytes item;
    int rv = mk_feed_next_wait(f, &item, NULL, timeout_ms, arena, reterr);

    return rv != 0 ? rv : mk_decode(ret, &price_tick_type, item, arena, reterr);
}
