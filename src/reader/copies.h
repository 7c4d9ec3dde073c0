/* copies.h - the followers of one map on one loop share its verified versions.
 *
 * Each follower is admitted, receives every commit and verifies its certificates by itself. Shared
 * is only the result of a pure function: the map that known commits make of a known map. So a
 * follower takes nothing from here that it could not compute from what it was sent. */
#ifndef READER_COPIES_H
#define READER_COPIES_H

#include "collections/trie.h"

struct mk_env;
struct mk_copies;

/** A verified version of a map. */
struct mk_copy_point {
    struct mk_id commit, state;
};

/** Lent until mk_copies_leave(). The other functions do nothing for NULL. */
struct mk_copies *mk_copies_join(struct mk_env *e, const struct mk_id *deployment,
                                 const struct mk_id *surface);
void mk_copies_leave(struct mk_copies *c);

/** Has a follower verified that the commits after `from` lead to the root of `to`? Then *ret is a
 * fork of that map, given. The caller must hold the map at `from`, and those commits. */
bool mk_copies_find(const struct mk_copies *c, struct mk_trie *ret,
                    const struct mk_copy_point *from, const struct mk_head *to);
/** *io was verified to be the map at `to`. If an equal one is here, *io becomes a fork of that.
 * from is NULL after a snapshot. */
void mk_copies_add(struct mk_copies *c, struct mk_trie *io, const struct mk_copy_point *from,
                   const struct mk_head *to);
/** Frees the versions before this index. */
void mk_copies_trim(struct mk_copies *c, uint64_t index);

#endif
