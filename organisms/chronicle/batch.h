/* batch.h - many entries of one author under one signature.
 *
 *     struct chronicle_item items[2] = {{{chronicle_kind_Other, .u.other = {MK_STR("note")}},
 *                                        coalition, .payload = first, .author_nonce = 1}, ...};
 *     rv = chronicle_append_batch_wait(bond, &seq, items, 2, &module_id, &key, 5000, &fault);
 *
 * The author signs the Merkle root of the items. Each becomes an entry with a seq of its own, in
 * an *envelope*: an ordinary entry of the kind Other("batched"), whose payload has the item, its
 * path to that root and the signature. So one entry alone proves its author, and a verifier that
 * knows no batches sees a sound log. Feeds, chronicle_each() and chronicle_proof_check() give the
 * envelope; chronicle_entry_unbatch() opens it. */
#ifndef CHRONICLE_BATCH_H
#define CHRONICLE_BATCH_H

#include "chronicle/chronicle.h"

#ifdef __cplusplus
extern "C" {
#endif

#define CHRONICLE_BATCH_MAX 128u /* items */
/* Bytes of an item's payload; the envelope needs the rest. */
#define CHRONICLE_ITEM_MAX (7u << 10)

/** The rule (mosaik/refusal.h) that names an entry which has the nonce of this one's envelope, and
 * is another's or too old for the committee to open. Unlike `author_nonce` it does not say that the
 * author's entry is there. */
#define CHRONICLE_RULE_ENVELOPE "envelope"

/** Can it be part of a batch? MK_EINVALID: its kind is not Other, or has a typed payload, whose
 * readers open no envelopes; MK_ELIMIT. */
MK_NODISCARD int chronicle_item_check(const struct chronicle_item *item, struct mk_fault *reterr);
/** How many of n checked items, from the first on, fit into one batch; at least 1 unless n is 0. */
size_t chronicle_batch_fit(const struct chronicle_item *items, size_t n);

/** The signed AppendBatch of 1 to CHRONICLE_BATCH_MAX items, which it borrows.
 *  size  a size that the log has had. 0 will do until the log forgets nonces; it then refuses by
 *        CHRONICLE_RULE_REPLAY, and the query "size" gives a newer one. */
struct chronicle_command chronicle_batch_command(const struct chronicle_item *items, size_t n,
                                                 uint64_t size, const struct mk_id *module,
                                                 const struct mk_key *key);
/** Appends all items or none, and blocks until they are certified. Their seqs follow each other
 * from *ret_seq on. Fails as chronicle_item_check() and chronicle_append_wait(), and may be
 * repeated alike; also MK_EINVALID: n is 0; MK_ELIMIT: they do not fit into one batch. */
MK_NODISCARD int chronicle_append_batch_wait(struct mk_bond *b, uint64_t *ret_seq,
                                             const struct chronicle_item *items, size_t n,
                                             const struct mk_id *module, const struct mk_key *key,
                                             uint32_t timeout_ms, struct mk_fault *reterr);

/** If *io is the envelope of an item that its author signed for this module, replaces its kind,
 * payload, author, nonce and signature by the item's, lent from the envelope's payload. The
 * signature is then the batch's, so chronicle_entry_check() does not apply to the result.
 * False: *io is any other entry, and is unchanged. */
bool chronicle_entry_unbatch(struct chronicle_entry *io, const struct mk_id *module);
/** chronicle_entry_print() of an entry, or of the item in it. An item's JSON has `batched`. */
void chronicle_entry_print_unbatched(struct mk_buf *out, const struct chronicle_entry *e,
                                     const struct mk_id *module, const struct coa_coalition_file *f,
                                     bool json);

#ifdef __cplusplus
}
#endif

#endif /* CHRONICLE_BATCH_H */
