/* chain.h - what a follower holds of one surface: the verified state, and what the
 * member in use has shown beyond it, which counts only once a certified head covers it.
 *
 *     verified (index, commit, map) ... base (index, commit, map) + pending commits
 *
 * The base is the verified point itself where a member continues there, or a point that
 * the member named: a snapshot's, or where a stream's retained history begins. Pure. */
#ifndef READER_CHAIN_H
#define READER_CHAIN_H

#include "collections/surface.h"
#include "reader/copies.h"
#include "reader/partial.h"

#define MK_CHAIN_PENDING_MAX (256u << 20)   /* bytes of commits that no certificate covers yet */
#define MK_CHAIN_KEPT_MAX (64u << 20)       /* of those, where the rest may be omitted */
#define MK_CHAIN_SNAPSHOT_MAX (1024u << 20) /* bytes of keys and values of a snapshot */

struct mk_chain_commit {
    uint64_t index;
    struct mk_id before; /* the hash that it continues */
    struct mk_id hash;
    uint8_t *payload;
    uint32_t n_payload;
    bool marker;
    bool omitted; /* payload holds only its hash */
    bool erased;  /* ... and no member has more */
};

struct mk_chain {
    bool is_map;
    bool omits; /* payloads beyond MK_CHAIN_KEPT_MAX */
    struct mk_id schema, marker_digest;
    struct mk_copies *copies;   /* taken; NULL: the map is not shared */
    struct mk_partial *partial; /* taken; NULL: the map has all keys */
    bool have;                  /* verified: */
    uint64_t index;
    struct mk_id commit;
    struct mk_trie map;
    bool based;
    bool fresh; /* the base is not the verified point */
    uint64_t base_index;
    struct mk_id base_commit;
    struct mk_trie base;
    struct mk_trie_edge *edge; /* of base, while its items come in order; may be NULL */
    bool unordered;
    size_t received;           /* bytes of the keys and values of its items */
    struct mk_chain_commit *v; /* pending, from v[first] on; the first n_verified are verified */
    size_t first, n, cap, bytes, n_verified;
};

void mk_chain_init(struct mk_chain *c, enum mk_surface_kind kind, const struct mk_id *schema);
/** Right after that: the map is ordered by this key type, unless it is NULL. Copied. */
void mk_chain_order(struct mk_chain *c, const struct mk_type *order);
void mk_chain_done(struct mk_chain *c);
/** Forgets what the member showed; the verified state stays, with commits not taken yet. */
void mk_chain_forget(struct mk_chain *c);
/** The member continues at the verified point. */
void mk_chain_continue(struct mk_chain *c);
/** The member begins at a point of its own; a map's items follow. */
void mk_chain_begin(struct mk_chain *c, uint64_t index, const struct mk_id *commit);
/** Items of a snapshot, one commit. 0; MK_ESIGNATURE or MK_ELIMIT with what is wrong. Copied. */
int mk_chain_items(struct mk_chain *c, const struct mk_snap_item *v, size_t n,
                   struct mk_fault *reterr);
int mk_chain_push(struct mk_chain *c, struct mk_bytes payload, bool marker,
                  struct mk_fault *reterr);
/** A commit that the member says is erased. The caller verifies that. */
int mk_chain_push_erased(struct mk_chain *c, const struct mk_id *payload_hash,
                         struct mk_fault *reterr);
/** Erases the payload of the i-th commit that was not taken yet. */
void mk_chain_erase(struct mk_chain *c, size_t i);
/** Copies the verified commits that were not taken from `from` yet, without hashing them again.
 * False: they do not continue c. */
bool mk_chain_pass(struct mk_chain *c, const struct mk_chain *from);
/** Index of the last commit that the member showed. */
uint64_t mk_chain_last(const struct mk_chain *c);

/** Has the member shown another commit at the index of that head? */
bool mk_chain_contradicts(const struct mk_chain *c, const struct mk_head *head);
/** Holds what was shown against a certified head (whose certificate was accepted).
 *   0             it adds up: the verified state is that of the head; *ret_fresh: it came by way of
 * a base of the member's own. The commits between are taken with mk_chain_take(). MK_ENOTFOUND what
 * was shown does not reach the head, or begins beyond it. MK_ESIGNATURE it does not add up; reterr
 * says what. Nothing moved. MK_ESTALE as of mk_partial_check(). */
int mk_chain_certify(struct mk_chain *c, const struct mk_head *head, bool *ret_fresh,
                     struct mk_fault *reterr);
/** The next verified commit, in order; given: mk_free(ret->payload). false: no more. */
bool mk_chain_take(struct mk_chain *c, struct mk_chain_commit *ret);

#endif
