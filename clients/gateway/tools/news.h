/* news.h - tells that `wait` has something for a worker, without delivering it. */
#ifndef DOOR_TOOLS_NEWS_H
#define DOOR_TOOLS_NEWS_H

#include "gateway/calls/call.h"

#define DOOR_NEWS_MAX 99u /* counting stops here */

enum { DOOR_NEWS_MAIL, DOOR_NEWS_LAPSES, DOOR_NEWS_BOARD, DOOR_NEWS_SOURCES };

/** An index in each source. */
struct door_news_position {
    uint64_t at[DOOR_NEWS_SOURCES];
};

/* --- wait.c ----------------------------------------------------------------------------------- */

/** NULL where the coalition lacks that source. */
struct door_surface *door_news_source(const struct door *d, unsigned source);
/* The first two leave out tasks that are only ready. A count may leave *io as it is. */
enum door_news_kind { DOOR_NEWS_COUNT, DOOR_NEWS_OWN, DOOR_NEWS_WITH_READY };
/** Appends the rows that `wait` has yet to deliver and that lie beyond *io, and advances *io.
 * False: a source is still loading or has not answered, so there may be more. */
bool door_news_peek(struct door_call *c, json_t *io_rows, struct door_news_position *io,
                    enum door_news_kind kind);

/* --- news.c ----------------------------------------------------------------------------------- */

/** For door.add_news: runs after each step, and adds `news: N` to a result. False: the result
 * should wait a moment for the first count. */
bool door_news_add(struct door_call *c);
/** How many rows `wait` has for the call's worker, as last counted. A rise runs all steps again. */
size_t door_news_count(struct door_call *c);
/** `wait` has delivered these rows. */
void door_news_delivered(struct door_call *c, const json_t *rows);

#endif
