/* book.c - snapshots and differences of Binance, Kraken and Coinbase. */
#include "feed/book.h"

#include "sources/source.h"

#include <internal/checked.h>

#include <string.h>

#define SIDE_LEVELS_MAX 200000u
#define CHECKSUM_LEVELS 10u
#define CRC32_POLYNOMIAL 0xedb88320u

static const char malformed[] = "book: malformed";

/* A side is an array of these with the best level last, where most changes happen. */
struct book_level {
    struct feed_level level;
    mk_u128_d written[2]; /* the digits of price and size, for Kraken's checksum */
};

static size_t book_count(const struct feed_book *b, unsigned side)
{
    return b->sides[side].n / sizeof(struct book_level);
}

static struct book_level *book_levels(const struct feed_book *b, unsigned side)
{
    return (void *)b->sides[side].p;
}

/* The place of a price, or where it would be inserted. */
static size_t book_find(const struct feed_book *b, unsigned side, mk_i128_d price)
{
    size_t low = 0, high = book_count(b, side);

    while (low < high) {
        size_t middle = (low + high) / 2;
        mk_i128_d there = book_levels(b, side)[middle].level.price;

        if (side == FEED_BIDS ? there < price : there > price)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static const char *book_number(mk_i128_d *ret, mk_u128_d *ret_written, const json_t *j,
                               unsigned scale)
{
    struct sources_decimal written = {0};

    (void)sources_decimal_parse(&written, web_str(j)); /* the next call reports the same error */
    *ret_written = written.digits;
    return sources_decimal_exact(ret, web_str(j), scale);
}

/* Sizes are absolute, and 0 removes the level. */
static const char *book_set(struct feed_book *b, unsigned side, const json_t *price,
                            const json_t *size)
{
    size_t at, n = book_count(b, side);
    struct book_level l, *v = book_levels(b, side);
    const char *rule;

    if ((rule = book_number(&l.level.price, &l.written[0], price, b->market->scale)) != NULL ||
        (rule = book_number(&l.level.size, &l.written[1], size, b->market->size_scale)) != NULL)
        return rule;
    at = book_find(b, side, l.level.price);
    if (at < n && v[at].level.price == l.level.price) {
        memmove(v + at, v + at + 1, (--n - at) * sizeof l);
        b->sides[side].n -= sizeof l;
    }
    if (l.level.size == 0)
        return NULL;
    if (n == SIDE_LEVELS_MAX)
        return "book: too many levels";
    mk_buf_grow(&b->sides[side], sizeof l);
    v = book_levels(b, side);
    memmove(v + at + 1, v + at, (n - at) * sizeof l);
    v[at] = l;
    return NULL;
}

static const char *book_set_side(struct feed_book *b, unsigned side, const json_t *list, bool whole)
{
    const char *rule = json_is_array(list) ? NULL : malformed;
    size_t n = json_array_size(list);

    for (size_t i = 0; i < n && rule == NULL; i++) {
        /* A whole side lists its best level first, so reading it backwards only appends. */
        const json_t *l = json_array_get(list, whole ? n - 1 - i : i);

        if (json_is_object(l))
            rule = book_set(b, side, json_object_get(l, "price"), json_object_get(l, "qty"));
        else
            rule = book_set(b, side, json_array_get(l, 0), json_array_get(l, 1));
    }
    return rule;
}

static const char *book_update(struct feed_book *b, const json_t *bids, const json_t *asks,
                               struct mk_bytes raw)
{
    const char *rule = book_set_side(b, FEED_BIDS, bids, !b->ready);

    b->evidence = b->ready ? sources_fold_evidence(b->evidence, raw) : mk_hash(raw);
    if (rule == NULL)
        rule = book_set_side(b, FEED_ASKS, asks, !b->ready);
    b->ready = true;
    return rule;
}

static const char *book_replace(struct feed_book *b, const json_t *o, struct mk_bytes raw)
{
    mk_buf_clear(&b->sides[FEED_BIDS]);
    mk_buf_clear(&b->sides[FEED_ASKS]);
    b->ready = false;
    return book_update(b, json_object_get(o, "bids"), json_object_get(o, "asks"), raw);
}

/* --- Binance --- */

static const char *book_binance_whole(struct feed_book *b, const struct sources_message *m)
{
    uint64_t id;

    if (!web_get_u64(&id, m->body, "lastUpdateId") || id < b->last_id)
        return NULL;
    b->last_id = id;
    return book_replace(b, m->body, m->raw);
}

static const char *book_binance_difference(struct feed_book *b, const struct sources_message *m)
{
    uint64_t first, last;

    if (!web_is(m->body, "e", "depthUpdate") ||
        !mk_str_eq(web_get_str(m->body, "s"), b->cex->symbol))
        return NULL;
    if (!web_get_u64(&first, m->body, "U") || !web_get_u64(&last, m->body, "u"))
        return malformed;
    if (!b->ready) {
        mk_put_varint(&b->waiting, m->raw.n);
        mk_buf_put(&b->waiting, m->raw.p, m->raw.n);
        return b->waiting.n > SOURCES_ANSWER_MAX ? "book: the snapshot is late" : NULL;
    }
    if (last <= b->last_id)
        return NULL;
    if (b->joined ? first != b->last_id + 1 : first > b->last_id + 1)
        return "book: a gap in the updates";
    b->joined = true;
    b->last_id = last;
    return book_update(b, json_object_get(m->body, "b"), json_object_get(m->body, "a"), m->raw);
}

const char *feed_book_snapshot(struct feed_book *b, struct mk_bytes body)
{
    struct mk_reader waiting = {b->waiting.p, b->waiting.n};
    struct sources_message m;
    const char *rule;

    sources_message_parse(&m, sources_venue_Binance, body);
    rule = book_binance_whole(b, &m);
    json_decref(m.root);
    if (!b->ready)
        rule = malformed;
    while (rule == NULL && waiting.n > 0) {
        sources_message_parse(&m, sources_venue_Binance,
                              mk_read_stated(&waiting, mk_read_varint(&waiting)));
        rule = book_binance_difference(b, &m);
        json_decref(m.root);
    }
    mk_buf_done(&b->waiting);
    if (rule != NULL)
        feed_book_clear(b);
    return rule;
}

/* --- Kraken --- */

static uint32_t book_crc_digits(uint32_t crc, mk_u128_d number)
{
    char text[64];

    price_decimal_format(&(struct price_decimal){(mk_i128_d)number, 0}, text);
    for (const char *p = text; *p != '\0'; p++) {
        crc ^= (uint8_t)*p;
        for (int bit = 0; bit < 8; bit++)
            crc = crc >> 1 ^ (crc & 1 ? CRC32_POLYNOMIAL : 0);
    }
    return crc;
}

static uint32_t book_crc_side(uint32_t crc, const struct feed_book *b, unsigned side)
{
    for (size_t i = 0, n = book_count(b, side); i < n && i < CHECKSUM_LEVELS; i++) {
        const struct book_level *l = &book_levels(b, side)[n - 1 - i];

        crc = book_crc_digits(book_crc_digits(crc, l->written[0]), l->written[1]);
    }
    return crc;
}

static const char *book_kraken(struct feed_book *b, const struct sources_message *m)
{
    const json_t *data = json_array_get(json_object_get(m->body, "data"), 0);
    size_t depth = sources_kraken_depth(b->market->levels);
    const char *rule;
    uint64_t stated;
    uint32_t crc;

    if (!web_is(m->body, "channel", "book") ||
        !mk_str_eq(web_get_str(data, "symbol"), b->cex->symbol))
        return NULL;
    if (web_is(m->body, "type", "snapshot"))
        rule = book_replace(b, data, m->raw);
    else if (b->ready)
        rule = book_update(b, json_object_get(data, "bids"), json_object_get(data, "asks"), m->raw);
    else
        return NULL;
    /* Kraken sends no removal for levels that fall out of the subscribed depth. */
    for (unsigned side = 0; side < FEED_SIDES; side++)
        if (book_count(b, side) > depth)
            mk_buf_drop_front(&b->sides[side],
                              (book_count(b, side) - depth) * sizeof(struct book_level));
    crc = ~book_crc_side(book_crc_side(UINT32_MAX, b, FEED_ASKS), b, FEED_BIDS);
    if (rule == NULL && !(web_get_u64(&stated, data, "checksum") && stated == crc))
        return "book: a wrong checksum";
    return rule;
}

/* --- Coinbase --- */

static const char *book_coinbase(struct feed_book *b, const struct sources_message *m)
{
    const json_t *changes = json_object_get(m->body, "changes");
    const char *rule = json_is_array(changes) ? NULL : malformed;

    if (!mk_str_eq(web_get_str(m->body, "product_id"), b->cex->symbol))
        return NULL;
    if (web_is(m->body, "type", "snapshot"))
        return book_replace(b, m->body, m->raw);
    if (!b->ready || !web_is(m->body, "type", "l2update"))
        return NULL;
    for (size_t i = 0; i < json_array_size(changes) && rule == NULL; i++) {
        const json_t *change = json_array_get(changes, i);
        struct mk_str side = web_str(json_array_get(change, 0));

        if (!mk_str_is(side, "buy") && !mk_str_is(side, "sell"))
            return malformed;
        rule = book_set(b, mk_str_is(side, "buy") ? FEED_BIDS : FEED_ASKS,
                        json_array_get(change, 1), json_array_get(change, 2));
    }
    b->evidence = sources_fold_evidence(b->evidence, m->raw);
    return rule;
}

/* --- all venues --- */

const char *feed_book_message(struct feed_book *b, const struct sources_message *m)
{
    const char *rule;

    if (m->kind == SOURCES_MALFORMED)
        rule = m->rule; /* it may have been an update */
    else if (b->cex->venue.tag == sources_venue_Kraken)
        rule = book_kraken(b, m);
    else if (b->cex->venue.tag == sources_venue_Coinbase)
        rule = book_coinbase(b, m);
    else if (b->market->levels <= SOURCES_BINANCE_WHOLE_LEVELS)
        rule = book_binance_whole(b, m);
    else
        rule = book_binance_difference(b, m);
    if (rule != NULL)
        feed_book_clear(b);
    return rule;
}

static struct feed_levels book_best(const struct feed_book *b, unsigned side, struct mk_arena *a)
{
    struct feed_level *v = mk_arena_take(a, b->market->levels * sizeof *v);
    size_t n = 0;

    for (size_t i = book_count(b, side); i > 0 && n < b->market->levels; i--)
        v[n++] = book_levels(b, side)[i - 1].level;
    return (struct feed_levels){v, n};
}

struct feed_depth feed_book_top(const struct feed_book *b, struct mk_arena *a)
{
    return (struct feed_depth){.venue = mk_str_of(sources_venue_name(b->cex->venue.tag)),
                               .pair = {b->market->base, b->market->quote},
                               .scale = b->market->scale,
                               .size_scale = b->market->size_scale,
                               .bids = book_best(b, FEED_BIDS, a),
                               .asks = book_best(b, FEED_ASKS, a),
                               .evidence = b->evidence};
}

void feed_book_clear(struct feed_book *b)
{
    mk_buf_done(&b->sides[FEED_BIDS]);
    mk_buf_done(&b->sides[FEED_ASKS]);
    mk_buf_done(&b->waiting);
    *b = (struct feed_book){b->cex, b->market};
}
