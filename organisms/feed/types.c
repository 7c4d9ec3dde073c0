/* types.c - the tables of feed.h, and what makes a book valid. */
#include "feed/feed.h"

#include <string.h>

#define FILTER_MAX 256u
#define PART_LOGS_MAX 256u

MK_STRUCT_DEFINE(feed_records, "Record", FEED_RECORDS_TABLE)
MK_STRUCT_DEFINE(feed_market, "Depth", FEED_MARKET_TABLE)
MK_SEQ_DEFINE(feed_texts, mk_text, FILTER_MAX, 0)
MK_STRUCT_DEFINE(feed_filter, "Logs", FEED_FILTER_TABLE)
MK_STRUCT_DEFINE(feed_mempool, "Pending", FEED_MEMPOOL_TABLE)
MK_ENUM_DEFINE(feed_datum, "Datum", FEED_DATUM_TABLE)
MK_STRUCT_DEFINE(feed_content, "FeedContent", FEED_CONTENT_TABLE)
MK_BLOB_DEFINE(feed_body, FEED_BODY_MAX)
MK_OPTION_DEFINE(feed_opt_body, feed_body)
MK_BLOB_DEFINE(feed_signature, FEED_SIGNATURE_MAX)
MK_OPTION_DEFINE(feed_opt_signature, feed_signature)
MK_STRUCT_DEFINE(feed_record, "FeedRecord", FEED_RECORD_TABLE)
MK_STRUCT_DEFINE(feed_level, "Level", FEED_LEVEL_TABLE)
MK_SEQ_DEFINE(feed_levels, feed_level, FEED_LEVELS_MAX, 0)
MK_STRUCT_DEFINE(feed_instant, "AlmanacInstant", FEED_INSTANT_TABLE)
MK_OPTION_DEFINE(feed_opt_instant, feed_instant)
MK_STRUCT_DEFINE(feed_depth, "DepthSnapshot", FEED_DEPTH_TABLE)
MK_SEQ_DEFINE(feed_topics, mk_b32, FEED_TOPICS_MAX, 0)
MK_STRUCT_DEFINE(feed_log, "ChainLog", FEED_LOG_TABLE)
MK_SEQ_DEFINE(feed_logs, feed_log, PART_LOGS_MAX, 0)
MK_STRUCT_DEFINE(feed_block, "BlockLogs", FEED_BLOCK_TABLE)
MK_STRUCT_DEFINE(feed_pending, "PendingTransaction", FEED_PENDING_TABLE)
MK_ENUM_DEFINE(feed_command, "FeedCommand", FEED_COMMAND_TABLE)

struct mk_surface_spec feed_surface(const struct feed_datum *datum, struct mk_arena *a)
{
    struct mk_surface_spec spec = {.kind = MK_SURFACE_STREAM, .value = &feed_record_type};

    if (datum->tag == feed_datum_Depth) {
        struct coa_pair pair = {datum->u.depth.base, datum->u.depth.quote};

        price_feed_surfaces(&(struct coa_pairs){&pair, 1}, &spec, a);
        spec.value = &feed_depth_type;
    } else if (datum->tag == feed_datum_Logs) {
        spec.name = "logs";
        spec.value = &feed_block_type;
    } else if (datum->tag == feed_datum_Pending) {
        spec.name = "pending";
        spec.value = &feed_pending_type;
    } else {
        spec.name = mk_arena_str(a, datum->u.record.surface).p;
    }
    return spec;
}

const char *feed_market_rule(const struct feed_market *m)
{
    if (mk_str_eq(m->base, m->quote) || m->base.n + m->quote.n >= MK_NAME_MAX ||
        memchr(m->base.p, '/', m->base.n) != NULL || memchr(m->quote.p, '/', m->quote.n) != NULL)
        return "base and quote are two symbols without a slash, of at most 127 bytes together";
    if (m->scale > COA_SCALE_MAX || m->size_scale > COA_SCALE_MAX)
        return "scale and size_scale are 0 to 18";
    return m->levels == 0 || m->levels > FEED_LEVELS_MAX ? "levels is 1 to 500" : NULL;
}

static bool types_side_is_valid(struct feed_levels side, bool rising)
{
    for (size_t i = 0; i < side.n; i++) {
        const struct feed_level *l = &side.v[i];

        if (l->price <= 0 || l->size <= 0 ||
            (i > 0 && (rising ? l->price <= l[-1].price : l->price >= l[-1].price)))
            return false;
    }
    return true;
}

const char *feed_depth_rule(const struct feed_depth *d, const struct feed_market *m)
{
    if (!mk_str_eq(d->pair.base, m->base) || !mk_str_eq(d->pair.quote, m->quote) ||
        d->scale != m->scale || d->size_scale != m->size_scale)
        return "book: another pair or scale";
    if (d->bids.n > m->levels || d->asks.n > m->levels)
        return "book: too many levels";
    if (!types_side_is_valid(d->bids, false) || !types_side_is_valid(d->asks, true))
        return "book: bids must fall, asks rise, and all numbers be above zero";
    return d->bids.n > 0 && d->asks.n > 0 && d->bids.v[0].price >= d->asks.v[0].price
               ? "book: crossed"
               : NULL;
}
