/* receipt.h - a command whose sender keeps a proof of its outcome.
 *
 *     struct mk_buf proof = {0};
 *
 *     mk_execute_proven_wait(bond, &outcome, &proof, command, 5000, &arena, &fault);  // a client
 *     mk_receipt_proof_check(&proven, mk_buf_bytes(&proof), &anchor, NULL, &arena, &fault);  // all
 *
 * Only a committee under majority trust gives receipts (trust.h). Members keep none, so a proof
 * must be requested with the command. It names the sender, and has the limits that proof.h
 * describes. */
#ifndef MOSAIK_RECEIPT_H
#define MOSAIK_RECEIPT_H

#include <mosaik/proof.h>

#ifdef __cplusplus
extern "C" {
#endif

/** As mk_execute_wait() with MK_STEP_CERTIFIED. The proof is appended to out_proof, also if the
 * machine refuses the command. Nothing is appended if the outcome has no receipt, as after a
 * timeout or a refusal by the ACL, or if the proof would exceed the limits of proof.h.
 * MK_ENOTSUP: the committee has trust = "all", and nothing was sent. */
int mk_execute_proven_wait(struct mk_bond *b, struct mk_outcome *ret, struct mk_buf *out_proof,
                           struct mk_bytes command, uint32_t timeout_ms, struct mk_arena *arena,
                           struct mk_fault *reterr);
/** The same without blocking, as mk_execute(). out_proof is borrowed until x->cb, and has the proof
 * by then. */
int mk_execute_proven(struct mk_bond *b, struct mk_exec *x, struct mk_buf *out_proof,
                      struct mk_bytes command, uint32_t timeout_ms);

/* --- offline proofs --------------------------------------------------------------------------- */

/* The bytes are this text, then pc(ReceiptProof). */
#define MK_RECEIPT_PROOF_MAGIC "mosaik.receipt.v1\n"

/* The fields up to the certificate are as in struct mk_proof. The certificate is of the stream of
 * receipts (spec/trust.md, "Receipts"). */
#define MK_RECEIPT_PROOF_TABLE(F, S)                                     \
    F(S, mk_id, stable_id)                                               \
    F(S, mk_opt_deployment, record)                                      \
    F(S, mk_proof_chain, chain)                                          \
    F(S, mk_certificate, certificate)                                    \
    F(S, mk_id, before) /* the commit hash that the receipt continues */ \
    F(S, mk_peer, sender)                                                \
    F(S, mk_bool, barrier)                                               \
    F(S, mk_u64, session)                                                \
    F(S, mk_u64, number)                                                 \
    F(S, mk_u64, end_ms)                                                 \
    F(S, mk_blob, command)                                               \
    F(S, mk_outcome, outcome)                                            \
    F(S, mk_ids, later) /* the hashes of the receipts up to the certificate */
MK_STRUCT_DECLARE(mk_receipt_proof, MK_RECEIPT_PROOF_TABLE)

/** What a verifier requires of a proof besides being valid. All zero asks nothing: the caller then
 * has to look at which command it was, and whose. */
struct mk_receipt_rules {
    const struct mk_bytes *command; /* NULL: any */
    const struct mk_peer *sender;   /* NULL: any */
    uint64_t max_age_ms;            /* of the certificate; 0: any */
    uint64_t now_ms;                /* unix time; used with max_age_ms */
};

/** What a valid proof says. */
struct mk_proven_receipt {
    struct mk_id stable_id, deployment;
    struct mk_peer sender;
    /** With the sender they identify the command. A retried command is applied once, but can have
     * several receipts. */
    uint64_t session, number;
    struct mk_bytes command, answer;
    int status;              /* 0, or the code of the refusal, */
    struct mk_fault refusal; /* which has its cause and its words (cause.h) */
    uint64_t time_ms;        /* the certificate's, unix: the command was decided no later */
    uint64_t epoch;          /* of the roster that signed, */
    unsigned signers, members;
};

/** Verifies a proof, given as bytes or as their hex digits. Pure. rules may be NULL. *ret is lent
 * from proof and arena. Returns 0 for the proof of a refusal too. Errors as mk_proof_check();
 * MK_EREFUSED also for another command or sender, a barrier, or an epoch of trust = "all". */
MK_NODISCARD int mk_receipt_proof_check(struct mk_proven_receipt *ret, struct mk_bytes proof,
                                        const struct mk_reference *anchor,
                                        const struct mk_receipt_rules *rules,
                                        struct mk_arena *arena, struct mk_fault *reterr);

/** Does it begin like a receipt's proof, as opposed to another kind? */
bool mk_is_receipt_proof(struct mk_bytes proof);
/** Decodes a proof and verifies nothing, as mk_proof_decode(). */
MK_NODISCARD int mk_receipt_proof_decode(struct mk_receipt_proof *ret, struct mk_bytes proof,
                                         struct mk_arena *arena, struct mk_fault *reterr);
/** Appends the bytes that mk_receipt_proof_decode() reads. */
void mk_receipt_proof_encode(struct mk_buf *out, const struct mk_receipt_proof *p);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_RECEIPT_H */
