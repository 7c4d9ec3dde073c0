/* book.h - an order book that follows an exchange's messages. Pure.
 *
 * The functions return NULL, or the static rule that a message broke. The book is then cleared and
 * needs a new subscription. */
#ifndef ORGANISMS_FEED_BOOK_H
#define ORGANISMS_FEED_BOOK_H

#include "feed/feed.h"
#include "sources/venue.h"

enum { FEED_BIDS, FEED_ASKS, FEED_SIDES };

/** The owner sets the first block. */
struct feed_book {
    const struct sources_cex *cex;
    const struct feed_market *market;

    bool ready;
    struct mk_id evidence; /* of all messages since the last whole book */
    struct mk_buf sides[FEED_SIDES];
    /* Binance's differences */
    uint64_t last_id;
    bool joined;           /* one has continued the snapshot */
    struct mk_buf waiting; /* those that came before it: the owner should fetch it now */
};

const char *feed_book_message(struct feed_book *b, const struct sources_message *m);
/** Takes the body of Binance's REST snapshot. */
const char *feed_book_snapshot(struct feed_book *b, struct mk_bytes body);
/** The best levels, without a time; lent from a. */
struct feed_depth feed_book_top(const struct feed_book *b, struct mk_arena *a);
/** Frees its memory; it can be used again. */
void feed_book_clear(struct feed_book *b);

#endif /* ORGANISMS_FEED_BOOK_H */
