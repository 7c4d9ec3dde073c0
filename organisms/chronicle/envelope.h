/* envelope.h - how the items of a batch (batch.h) stand in the log. */
#ifndef CHRONICLE_ENVELOPE_H
#define CHRONICLE_ENVELOPE_H

#include "chronicle/batch.h"
#include "tlog/tlog.h"

/** The author of all envelopes. Its secret is public, so its signature proves nothing. */
extern const struct mk_peer chronicle_envelope_author;
/** The signature of a message under that key. */
struct mk_signature chronicle_envelope_signature(struct mk_bytes message);
/** The nonce of the envelope of an author's item. */
uint64_t chronicle_envelope_nonce(const struct mk_peer *author, uint64_t nonce);

/** The author that an envelope names, unchecked; of any other entry its own. */
struct mk_peer chronicle_entry_named_author(const struct chronicle_entry *e);

/** The Merkle tree of a batch, level by level from the leaves to the root. */
struct chronicle_tree {
    struct mk_b32 nodes[2 * CHRONICLE_BATCH_MAX];
    size_t n;
};
/** Of 1 to CHRONICLE_BATCH_MAX items. */
void chronicle_tree_build(struct chronicle_tree *ret, struct chronicle_items items);
void chronicle_batch_sign(struct chronicle_batch *io, const struct chronicle_tree *tree,
                          const struct mk_id *module, const struct mk_key *key);
bool chronicle_batch_is_signed(const struct chronicle_batch *b, const struct chronicle_tree *tree,
                               const struct mk_id *module);
/** The signed envelope of a checked item; lent from a. */
struct chronicle_draft chronicle_envelope_of(const struct chronicle_batch *b,
                                             const struct chronicle_tree *tree, size_t index,
                                             const struct mk_id *module, struct mk_arena *a);

#endif /* CHRONICLE_ENVELOPE_H */
