/* partial.h - verifying a copy of only some of a map's keys. Pure.
 *
 * A partial copy has no state root to compare with each head. Its first entries are verified
 * against one certified head, the anchor: a key by its proof, and a prefix by the root of all
 * entries, which are hashed as they pass. Keys are placed by their hashes, so nothing less proves
 * that none with the prefix is missing. From there on the chain of commit hashes proves every
 * change, and that none was left out. */
#ifndef READER_PARTIAL_H
#define READER_PARTIAL_H

#include "collections/ordered_check.h"
#include "collections/trie_fold.h"
#include "reader/wire.h"

enum mk_selection_kind {
    MK_SELECT_KEY,
    MK_SELECT_PREFIX,       /* of the encoded key */
    MK_SELECT_SIZED_PREFIX, /* of what follows the length, in a key of type str or bytes */
};

struct mk_selection {
    enum mk_selection_kind kind;
    struct mk_bytes bytes;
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
    bool proven; /* the one key, against the anchor */
    struct mk_head anchor;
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
/** Are the entries those of the anchor, for a reader whose newest head is `newest`? MK_ESIGNATURE:
 * they are not. MK_ESTALE: the anchor is too old to tell. */
int mk_partial_check(const struct mk_partial *p, const struct mk_head *newest,
                     struct mk_fault *reterr);
/** Applies what a certified change does to the selected keys. */
void mk_partial_apply(const struct mk_partial *p, struct mk_trie *entries,
                      const struct mk_map_op *op);

#endif
