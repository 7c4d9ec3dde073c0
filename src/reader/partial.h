/* partial.h - verifying a copy of only some of a map's keys. Pure.
 *
 * A partial copy has no state root to compare with each head. Its first entries are verified
 * against one certified head, the anchor: a key or a range of an ordered map by its proof, and any
 * other prefix by the root of all entries, which are hashed as they pass. Such keys are placed by
 * their hashes, so nothing less proves that none with the prefix is missing. From there on the
 * chain of commit hashes proves every change, and that none was left out.
 *
 * A range's later pages may be of later heads than the anchor. Applying all commits since the
 * anchor still gives the right entries once it has reached those heads: a key either gets its last
 * value from one of these commits, or has had the same one at each head. */
#ifndef READER_PARTIAL_H
#define READER_PARTIAL_H

#include "collections/ordered_check.h"
#include "collections/trie_fold.h"
#include "reader/wire.h"

enum mk_selection_kind {
    MK_SELECT_KEY,
    MK_SELECT_PREFIX,       /* of the encoded key */
    MK_SELECT_SIZED_PREFIX, /* of what follows the length, in a key of type str or bytes */
    MK_SELECT_RANGE,        /* of an ordered map */
};

struct mk_selection {
    enum mk_selection_kind kind;
    struct mk_bytes bytes;       /* empty for a range, which has: */
    const struct mk_type *order; /* the type of the keys */
    struct mk_range range;       /* ascending, without a limit */
};

bool mk_selection_has(const struct mk_selection *s, struct mk_bytes key);

struct mk_follow;
/** Right after mk_follow_open() of a map: its copy has only these keys. The owner is still told of
 * every commit. s is borrowed. */
void mk_follow_select(struct mk_follow *f, const struct mk_selection *s);

struct mk_partial {
    struct mk_selection selection;
    struct mk_trie_fold *fold;            /* NULL: no entry has passed */
    struct mk_ordered_fold *ordered_fold; /* the same for an ordered map */
    bool anchored;
    bool proven; /* the one key or the whole range */
    struct mk_head anchor;
    struct mk_head paged;    /* of a range's next page; never before the anchor */
    struct mk_sort_key last; /* of its entries so far; empty: there is none */
};

/** Given. The bytes of s are borrowed. */
struct mk_partial *mk_partial_new(const struct mk_selection *s);
/** Forgets the anchor and the entries that have passed. Both take NULL. */
void mk_partial_reset(struct mk_partial *p);
void mk_partial_free(struct mk_partial *p);

/** The certificate of head must have been verified. */
void mk_partial_anchor(struct mk_partial *p, const struct mk_head *head);
/** The next entry of a snapshot, with path = H(key). If selected, it is copied into `entries`.
 * MK_ESIGNATURE: it is out of order. */
int mk_partial_scan(struct mk_partial *p, struct mk_trie *entries, const struct mk_id *path,
                    const struct mk_snap_item *item, struct mk_fault *reterr);
/** The selected key's value or absence at the anchor. MK_ESIGNATURE: the proof is wrong. */
int mk_partial_prove(struct mk_partial *p, struct mk_trie *entries, const struct mk_found *found,
                     struct mk_fault *reterr);
/** The rest of the range, lent from the arena. */
struct mk_range mk_partial_rest(const struct mk_partial *p, struct mk_arena *arena);
/** The head, verified as the anchor was, against which further pages are proven. False: it is an
 * earlier one, or of another roster. */
bool mk_partial_move(struct mk_partial *p, const struct mk_head *head);
/** The first page of that rest. MK_ESIGNATURE: the proof is wrong. */
int mk_partial_page(struct mk_partial *p, struct mk_trie *entries,
                    const struct mk_range_proof *proof, struct mk_fault *reterr);
/** Are the entries those of the anchor, for a reader whose newest head is `newest`? MK_ESIGNATURE:
 * they are not. MK_ESTALE: the anchor is too old to tell. MK_ENOTFOUND: a page is of a later head.
 */
[[nodiscard]] int mk_partial_check(const struct mk_partial *p, const struct mk_head *newest,
                                   struct mk_fault *reterr);
/** Applies what a certified change does to the selected keys. */
void mk_partial_apply(const struct mk_partial *p, struct mk_trie *entries,
                      const struct mk_map_op *op);

#endif
