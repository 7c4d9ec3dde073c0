/* query.h - a query whose caller learns who vouches for the answer, and can keep a proof of it.
 *
 *     struct mk_query_request ask = {.query = bytes, .with_proof = true, .timeout_ms = 5000};
 *     struct mk_query_result result;
 *
 *     mk_query_ask_wait(bond, &result, &ask, &arena, &fault);                      // a client
 *     mk_query_proof_check(&proven, result.proof, &anchor, NULL, &arena, &fault);  // anyone
 *
 * Every such query is linearizable. mk_query() of network.h asks in the same way as
 * MK_QUERY_BY_TRUST, but cannot say when it had to take one member's answer.
 *
 * A proof names the caller, and has the limits that proof.h describes. */
#ifndef MOSAIK_QUERY_H
#define MOSAIK_QUERY_H

#include <mosaik/proof.h>
#include <mosaik/vouching.h>

#ifdef __cplusplus
extern "C" {
#endif

enum mk_query_mode {
    /** Certified where a minority may lie (trust.h). Under trust = "all", one member answers. */
    MK_QUERY_BY_TRUST,
    MK_QUERY_CERTIFIED,  /* under either trust; MK_ENOTSUP where that is not possible */
    MK_QUERY_ONE_MEMBER, /* faster, and needs a link to only one */
};

struct mk_query_request {
    struct mk_bytes query;
    enum mk_query_mode mode;
    bool with_proof; /* a quorum signs, under either trust; not with MK_QUERY_ONE_MEMBER */
    uint32_t timeout_ms;
};

struct mk_query_result {
    struct mk_bytes answer; /* empty after a refusal */
    enum mk_vouched vouched;
    /** Of the log and the machine when it was answered; 0 unless it is certified. Without a proof
     * they are the lowest that those members name, so a liar can only make them too low. */
    uint64_t entry, time_ms;
    struct mk_bytes proof; /* for mk_query_proof_check(), if it was requested */
};

/** Blocks. *ret is lent from the arena. After a refusal by the machine it says who vouches for
 * that, and has the proof. After any other error it is empty, and not certified. MK_EINVALID: a
 * proof of one member's answer was requested. Other errors are those of mk_query_wait(). */
int mk_query_ask_wait(struct mk_bond *b, struct mk_query_result *ret,
                      const struct mk_query_request *request, struct mk_arena *arena,
                      struct mk_fault *reterr);

/** Caller-allocated; it must stay in place until its cb or mk_querying_cancel(). */
struct mk_querying {
    /** As mk_query_ask_wait(). result is lent, and never NULL. fault is NULL if status is 0. */
    void (*cb)(struct mk_querying *q, int status, const struct mk_query_result *result,
               const struct mk_fault *fault);
    void *impl; /* NULL unless it is under way */
};
/** The same without blocking. request is copied. 0 and later cb; else MK_EUNREACHABLE (not bound
 * yet), MK_EINVALID, MK_ELIMIT, MK_EFULL or MK_ECLOSED. */
int mk_query_ask(struct mk_bond *b, struct mk_querying *q, const struct mk_query_request *request);
/** No cb follows. Safe on a zeroed or finished one. */
void mk_querying_cancel(struct mk_querying *q);

/* --- offline proofs --------------------------------------------------------------------------- */

/* The bytes are this text, then pc(QueryProof). */
#define MK_QUERY_PROOF_MAGIC "mosaik.answer.v1\n"

/* The fields up to the certificate are as in struct mk_proof. The certificate's index is the entry
 * of the log, and its surface id is a hash of the last three fields (spec/trust.md, "Queries"). */
#define MK_QUERY_PROOF_TABLE(F, S)        \
    F(S, mk_id, stable_id)                \
    F(S, mk_opt_deployment, record)       \
    F(S, mk_proof_chain, chain)           \
    F(S, mk_certificate, certificate)     \
    F(S, mk_peer, caller) /* who asked */ \
    F(S, mk_blob, query)                  \
    F(S, mk_outcome, outcome)
MK_STRUCT_DECLARE(mk_query_proof, MK_QUERY_PROOF_TABLE)

/** What a verifier requires of a proof besides being valid. All zero asks nothing: the caller then
 * has to look at which query was answered, and to whom. */
struct mk_query_rules {
    const struct mk_bytes *query; /* NULL: any */
    const struct mk_peer *caller; /* NULL: any */
    uint64_t max_age_ms;          /* of the machine's time; 0: any */
    uint64_t now_ms;              /* unix time; used with max_age_ms */
};

/** What a valid proof says. */
struct mk_proven_answer {
    struct mk_id stable_id, deployment;
    struct mk_peer caller;
    struct mk_bytes query, answer;
    int status;              /* 0, or the code of the machine's refusal, */
    struct mk_fault refusal; /* which has its cause and its words (cause.h) */
    uint64_t entry, time_ms; /* the latter: machine time, unix; 0: it had none yet */
    uint64_t epoch;          /* of the roster that signed, */
    unsigned signers, members;
    bool is_read; /* it is a read transaction's: the answer is pc(ReadVersions), read_versions.h */
};

/** Verifies a proof, given as bytes or as their hex digits. Pure. rules may be NULL. *ret is lent
 * from proof and arena. Returns 0 for the proof of a refusal too. Errors as mk_proof_check();
 * MK_EREFUSED also for another query or caller. */
MK_NODISCARD int mk_query_proof_check(struct mk_proven_answer *ret, struct mk_bytes proof,
                                      const struct mk_reference *anchor,
                                      const struct mk_query_rules *rules, struct mk_arena *arena,
                                      struct mk_fault *reterr);

/** Does it begin like an answer's proof, as opposed to a look-up's or a page's? */
bool mk_is_query_proof(struct mk_bytes proof);
/** Decodes a proof and verifies nothing, as mk_proof_decode(). */
MK_NODISCARD int mk_query_proof_decode(struct mk_query_proof *ret, struct mk_bytes proof,
                                       struct mk_arena *arena, struct mk_fault *reterr);
/** Appends the bytes that mk_query_proof_decode() reads. */
void mk_query_proof_encode(struct mk_buf *out, const struct mk_query_proof *p);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_QUERY_H */
