/* proof.h - the answer to a look-up as bytes that anybody can verify offline.
 *
 *     mk_collection_prove_wait(bond, &notes, key, 0, 5000, &bytes, &fault);         // a reader
 *     mk_proof_check(&proven, mk_buf_bytes(&bytes), &anchor, &rules, &arena, &fault);  // anyone
 *
 * The verifier trusts its anchor, which is the reference that it would bind. Every step from there
 * is a signature or a hash:
 *
 *     the anchor's roster, or the one in a Deployment that the anchor's operator signed
 *       -> changes of the roster -> certificate -> root of the trie -> the key, or its absence
 *
 * An anchor from a file also spans the rotations that kept the state (`spans_rotations`).
 *
 * A proof shows what held at one version. It cannot show that nothing happened since: a later
 * write, roster or Deployment is invisible to it, so a majority of an earlier roster that has kept
 * its keys can still sign one. coalition/signers.h refuses those that this user knows of. */
#ifndef MOSAIK_PROOF_H
#define MOSAIK_PROOF_H

#include <mosaik/collection.h>
#include <mosaik/evidence.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_PROOF_MAGIC "mosaik.proof.v1\n" /* the bytes are this text, then pc(Proof) */
#define MK_PROOF_MAX (8u << 20)            /* bytes, or hex digits */
#define MK_PROOF_CHAIN_MAX 1024u           /* changes of the roster */

MK_SEQ_DECLARE(mk_proof_chain, mk_roster_change)
/* The first four fields give the surface id that the certificate signs. */
#define MK_PROOF_TABLE(F, S)                                                     \
    F(S, mk_id, stable_id)                                                       \
    F(S, mk_u8, kind) /* enum mk_surface_kind */                                 \
    F(S, mk_name, surface)                                                       \
    F(S, mk_text, layout)                                                        \
    F(S, mk_opt_deployment, record) /* for a verifier that knows the operator */ \
    F(S, mk_proof_chain, chain)     /* up to the certificate's epoch */          \
    F(S, mk_certificate, certificate)                                            \
    F(S, mk_op_value, key)    /* of a set: the element */                        \
    F(S, mk_opt_blob, stored) /* the value in the store; none: absent */         \
    F(S, mk_map_proof, path)
MK_STRUCT_DECLARE(mk_proof, MK_PROOF_TABLE)

/** Looks a key up as mk_collection_lookup_wait() does and appends the proof to out. Blocks. Returns
 * 0 for an absent key too. MK_ELIMIT: the roster changed too often; else as the look-up. */
int mk_collection_prove_wait(struct mk_bond *b, const struct mk_surface_spec *spec,
                             struct mk_bytes key, uint64_t max_age_ms, uint32_t timeout_ms,
                             struct mk_buf *out, struct mk_fault *reterr);

/** Caller-allocated; it must stay in place until its cb or mk_proving_cancel(). */
struct mk_proving {
    /** 0 and the proof, lent; else an error of mk_collection_prove_wait(). */
    void (*cb)(struct mk_proving *p, int status, struct mk_bytes proof,
               const struct mk_fault *fault);
    void *impl; /* NULL unless it is under way */
};
/** The same without blocking, for drivers. spec is borrowed, key copied. 0 and later cb; else
 * MK_EUNREACHABLE (not bound yet), MK_EINVALID, MK_ELIMIT, MK_EFULL or MK_ECLOSED. */
int mk_collection_prove(struct mk_bond *b, struct mk_proving *p, const struct mk_surface_spec *spec,
                        struct mk_bytes key, uint64_t max_age_ms, uint32_t timeout_ms);
/** No cb follows. Safe on a zeroed or finished one. */
void mk_proving_cancel(struct mk_proving *p);

/** What a verifier requires of a proof besides being valid. All zero asks nothing: the caller then
 * has to look at which surface and key were proven. */
struct mk_proof_rules {
    const struct mk_surface_spec *surface; /* NULL: any of the component */
    const struct mk_bytes *key;            /* NULL: any */
    uint64_t max_age_ms;                   /* of the certificate; 0: any */
    uint64_t now_ms;                       /* unix time; used with max_age_ms */
};

/** What a valid proof says. */
struct mk_proven {
    struct mk_id stable_id, deployment;
    struct mk_surface_spec surface; /* its types are built from the layout */
    struct mk_str layout;
    struct mk_bytes key;
    bool present;
    struct mk_bytes value; /* pc(V), when present */
    uint64_t priority;     /* of a queue's entry */
    uint64_t version;      /* of the surface: its commits so far */
    uint64_t time_ms;      /* machine time of the certificate, unix; 0: it had none yet */
    uint64_t epoch;        /* of the roster that signed */
};

/** Verifies a proof, given as bytes or as their hex digits. Pure. rules may be NULL. *ret is lent
 * from proof and arena. 0              valid, of presence or of absence: see ret->present.
 *   MK_EMALFORMED  it is not a proof; MK_ELIMIT: it is too large.
 *   MK_EREFUSED    it is for another component, deployment, content, surface or key.
 *   MK_ESIGNATURE  a signature or a hash does not hold; reterr says which.
 *   MK_ESTALE      it is valid, but older than the rules allow.
 *   MK_EINVALID    the anchor has neither a roster nor an operator. */
MK_NODISCARD int mk_proof_check(struct mk_proven *ret, struct mk_bytes proof,
                                const struct mk_reference *anchor,
                                const struct mk_proof_rules *rules, struct mk_arena *arena,
                                struct mk_fault *reterr);

/** Decodes a proof and verifies nothing: for choosing the anchor. Lent as above. MK_EMALFORMED,
 * MK_ELIMIT. */
MK_NODISCARD int mk_proof_decode(struct mk_proof *ret, struct mk_bytes proof,
                                 struct mk_arena *arena, struct mk_fault *reterr);
/** Appends the bytes that mk_proof_decode() reads. */
void mk_proof_encode(struct mk_buf *out, const struct mk_proof *p);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_PROOF_H */
