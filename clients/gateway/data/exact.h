/* exact.h - entries and items as the HTTP routes show them (docs/reference/http.md). They are
 * written as text, since a tree of jansson would lose the sign of a zero. */
#ifndef DOOR_DATA_EXACT_H
#define DOOR_DATA_EXACT_H

#include "gateway/data/catalog.h"

/* Each appends members of an object, without its braces. */

/** key, and unless `stored` is NULL, value. */
void door_exact_entry(struct mk_buf *out, const struct door_surface *s, struct mk_bytes key,
                      const struct mk_bytes *stored);
/** index and value. */
void door_exact_item(struct mk_buf *out, const struct door_surface *s, uint64_t index,
                     struct mk_bytes payload);
/** All that a proof shows. With `single`, a proof of one entry is shown without a list. */
void door_exact_page(struct mk_buf *out, const struct door_surface *s,
                     const struct mk_answer_proof *p, bool single);

#endif
