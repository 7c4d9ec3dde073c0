/* service.c - a price feed as a service (coalition/service.h). */
#include "price-feed/price_feed.h"

#include <coalition/service.h>

#include <inttypes.h>
#include <stdio.h>

static unsigned service_surfaces(const void *content, struct mk_surface_spec *ret,
                                 struct mk_arena *a)
{
    const struct coa_price_feed_content *c = content;

    return price_feed_surfaces(&c->pairs, ret, a);
}

static int service_machine(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr)
{
    return price_feed_machine_new(ret, s->encoded, &s->stable_id, reterr);
}

static int service_driver(struct mk_driver **ret, const struct coa_start *s,
                          struct mk_fault *reterr)
{
    if (!s->member)
        return 0;
    return price_feed_driver_new(ret, s->encoded, s->source != NULL ? s->source : "-", reterr);
}

static bool service_show(struct mk_buf *out, const struct mk_type *type, const void *value,
                         bool json)
{
    const struct price_tick *t = value;
    char price[64], pair[2 * MK_NAME_MAX + 2];

    if (type != &price_tick_type || t->price.scale > COA_SCALE_MAX)
        return false;
    price_decimal_format(&t->price, price);
    snprintf(pair, sizeof pair, "%.*s/%.*s", (int)t->pair.base.n, t->pair.base.p,
             (int)t->pair.quote.n, t->pair.quote.p);
    if (!json) {
        mk_buf_printf(out, "%s %s seq %" PRIu64 " at %" PRIu64, pair, price, t->seq,
                      t->timestamp_ms);
        if (t->stale)
            mk_buf_put_str(out, t->source_count <= 1 ? " (one source)" : " (stale)");
        return true;
    }
    mk_buf_put_str(out, "{\"pair\":");
    mk_print_json_str(out, mk_str_of(pair));
    mk_buf_printf(out, ",\"price\":\"%s\",\"timestamp_ms\":%" PRIu64 ",\"seq\":%" PRIu64, price,
                  t->timestamp_ms, t->seq);
    mk_buf_printf(out, ",\"source_count\":%u,\"stale\":%s}", t->source_count,
                  t->stale ? "true" : "false");
    return true;
}

static const struct mk_type *const values[] = {&price_tick_type, NULL};

const struct coa_service price_feed_service = {
    .type = "price-feed",
    .about = "Turns lines of prices into certified streams, one a pair.",
    .content = COA_PRICE_FEED_FORM,
    .surfaces = service_surfaces,
    .machine = service_machine,
    .driver = service_driver,
    .command = &price_command_type,
    .reads_source = true,
    .show = service_show,
    .values = values,
    .metrics = price_feed_metrics,
    .unverified = "use a price-oracle, or one feed for each owner below an oracle",
};
