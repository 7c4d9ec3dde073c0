/* repeats.h - the commands that a reader has seen lately, so that it lists a retry only once.
 *
 * There are two generations, and the older is forgotten when the newer is full. */
#ifndef JOURNAL_REPEATS_H
#define JOURNAL_REPEATS_H

#include "journal/block.h"

struct mk_repeats_generation {
    struct mk_id *slots; /* NULL while it is empty */
    size_t n;
};

/** All zero knows nothing. */
struct mk_repeats {
    struct mk_repeats_generation newer, older;
};

/** Forgets everything. */
void mk_repeats_done(struct mk_repeats *s);
/** A block is about to be added. */
void mk_repeats_advance(struct mk_repeats *s);
/** False: it was there already. */
bool mk_repeats_add(struct mk_repeats *s, const struct mk_id *name);

#endif
