/* excerpt.h - consecutive items of a committee's stream, with a proof that anybody can verify
 * offline.
 *
 *     mk_excerpt_fetch(bond, &fetch, &ticks, &deployment, first, 5000);       // a reader
 *     mk_excerpt_check(&excerpt, &ticks, &anchor, &fault);                    // anyone
 *
 * Commits form a hash chain, and members keep only the certificate of its newest link. So a proof
 * holds the hash of every commit from the first item up to that head, 33 bytes each, and the items
 * share it. Any part of an excerpt, down to one item, is an excerpt with the same proof. Unlike an
 * exhibit (evidence.h), which must fit into a command, it reaches far into the retained history.
 *
 * Trust begins at the anchor and has the limits that proof.h states. */
#ifndef MOSAIK_EXCERPT_H
#define MOSAIK_EXCERPT_H

#include <mosaik/proof.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_EXCERPT_ITEMS_MAX 4096u
#define MK_EXCERPT_BYTES_MAX (1u << 20) /* of the items that one fetch gathers */
#define MK_EXCERPT_LINKS_MAX 200000u    /* commits from the first item to the certified head */

/** A commit, by the hash of its payload. */
#define MK_EXCERPT_LINK_TABLE(F, S)                       \
    F(S, mk_bool, marker) /* it is a retirement marker */ \
    F(S, mk_id, payload)  /* H(payload) */
MK_STRUCT_DECLARE(mk_excerpt_link, MK_EXCERPT_LINK_TABLE)
MK_SEQ_DECLARE(mk_excerpt_links, mk_excerpt_link)
#define MK_EXCERPT_PROOF_TABLE(F, S)                                               \
    F(S, mk_opt_deployment, record)   /* for a verifier that knows the operator */ \
    F(S, mk_proof_chain, chain)       /* up to the certificate's epoch */          \
    F(S, mk_certificate, certificate) /* of the last link */                       \
    F(S, mk_id, before)               /* the hash that the first link continues */ \
    F(S, mk_excerpt_links, links)     /* oldest first */
MK_STRUCT_DECLARE(mk_excerpt_proof, MK_EXCERPT_PROOF_TABLE)

MK_BLOB_DECLARE(mk_excerpt_item)
MK_SEQ_DECLARE(mk_excerpt_items, mk_excerpt_item)
MK_BLOB_DECLARE(mk_excerpt_proof_bytes)
#define MK_EXCERPT_TABLE(F, S)                                                \
    F(S, mk_id, deployment)             /* each numbers its commits from 1 */ \
    F(S, mk_u64, first)                 /* the index of the first item */     \
    F(S, mk_excerpt_items, items)       /* pc(T) of each; at least one */     \
    F(S, mk_excerpt_proof_bytes, proof) /* pc(ExcerptProof), opaque to a carrier */
MK_STRUCT_DECLARE(mk_excerpt, MK_EXCERPT_TABLE)

/** Caller-allocated; it must stay in place until its cb or mk_excerpt_cancel(). */
struct mk_excerpt_fetch {
    /** 0 and the excerpt, lent. MK_ETIMEDOUT: no such item came. Else what ends a feed (feed.h). */
    void (*cb)(struct mk_excerpt_fetch *f, int status, const struct mk_excerpt *excerpt,
               const struct mk_fault *fault);
    void *impl; /* NULL unless it is under way */
};
/** Gathers the items from index `first` on, and waits for that one if it is still to come. The
 * excerpt begins later if earlier items are not retained, or are more than MK_EXCERPT_LINKS_MAX
 * behind.
 *
 *  spec        a stream; borrowed.
 *  deployment  the one in which `first` counts; copied. If another is bound, the excerpt begins at
 *              its oldest item, unless the bond has followed the same state there. Zero: whichever
 * is bound first.
 *
 * 0 and later cb; else MK_EINVALID (no stream, or first is 0), or why the bond has failed. */
int mk_excerpt_fetch(struct mk_bond *b, struct mk_excerpt_fetch *f,
                     const struct mk_surface_spec *spec, const struct mk_id *deployment,
                     uint64_t first, uint32_t timeout_ms);
/** No cb follows. Safe on a zeroed or finished one. */
void mk_excerpt_cancel(struct mk_excerpt_fetch *f);

/** Verifies that the anchor's committee certified each item at its index of that stream. Pure.
 *   MK_EMALFORMED  it has no items, or its proof is damaged.
 *   MK_EREFUSED    it is for another stream, deployment or content.
 *   MK_ESIGNATURE  a signature or a hash does not hold; reterr says which. */
MK_NODISCARD int mk_excerpt_check(const struct mk_excerpt *e, const struct mk_surface_spec *spec,
                                  const struct mk_reference *anchor, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_EXCERPT_H */
