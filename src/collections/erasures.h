/* erasures.h - which commits of one surface were erased (spec/erasure.md). Pure.
 *
 * A stream's erasures form a hash chain, whose root is the `state` of its heads. So a reader can
 * verify that the committee erased an item, and one member cannot pretend that it did. */
#ifndef COLLECTIONS_ERASURES_H
#define COLLECTIONS_ERASURES_H

#include <mosaik/datum.h>

#define MK_ERASURES_MAX 16384u /* that a stream lists; the oldest go first */

struct mk_erasure {
    uint64_t index;    /* of the item */
    uint64_t at;       /* heads of a higher index certify it */
    struct mk_id root; /* of the chain, up to this one */
};

/** All zero is empty. */
struct mk_erasures {
    struct mk_id before; /* the root that the list continues */
    struct mk_buf list;  /* struct mk_erasure, oldest first */
    uint64_t highest;    /* index of an erased commit; 0: there is none */
    uint64_t unlisted;   /* the same, among those that the list lacks */
    uint64_t past;       /* of a collection: its states below this index hold erased values */
};

void mk_erasures_done(struct mk_erasures *e);
size_t mk_erasures_count(const struct mk_erasures *e);
/** Lent until the list changes. */
const struct mk_erasure *mk_erasures_at(const struct mk_erasures *e, size_t i);
bool mk_erasures_has(const struct mk_erasures *e, uint64_t index);

/** Appends one. A full list loses its oldest. */
void mk_erasures_push(struct mk_erasures *e, uint64_t index, uint64_t at);
/** The next one continues that root: those after it go, or all of them if it is not known. */
void mk_erasures_continue(struct mk_erasures *e, const struct mk_id *root);

/** The root after the first n. */
struct mk_id mk_erasures_root(const struct mk_erasures *e, size_t n);
/** The root that a head of that index certifies. */
struct mk_id mk_erasures_certified(const struct mk_erasures *e, uint64_t index);
/** How many of the list lead to that root; false: it is not in the chain. */
bool mk_erasures_find(const struct mk_erasures *e, size_t *ret_n, const struct mk_id *root);

void mk_erasures_snapshot(const struct mk_erasures *e, struct mk_buf *out);
/** Replaces what e holds. false: the bytes are malformed. */
[[nodiscard]] bool mk_erasures_restore(struct mk_erasures *e, struct mk_reader *in);

#endif
