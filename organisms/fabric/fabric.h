/* fabric.h - verifies TDX quotes in its own log and publishes who is attested (README.md).
 *
 *     peer --Challenge--> nonce --quote of fabric_report_data()--> Claim --> a card in `scores`
 *
 * From revision 1 a Token (a JWT) or an Answer (of a broker) gives a card too. */
#ifndef ORGANISMS_FABRIC_H
#define ORGANISMS_FABRIC_H

#include "span/span.h"

#include <mosaik/standing.h>

#ifdef __cplusplus
extern "C" {
#endif

#define FABRIC_ACCEPTED_BPS 5000u
#define FABRIC_BUILT_BPS 10000u
#define FABRIC_DOCS_MAX 64u    /* of one Collateral command */
#define FABRIC_BATCHES_MAX 64u /* Collateral commands that are kept */

MK_SEQ_DECLARE(fabric_images, mk_measurements)
#define FABRIC_SOURCES_MAX 16u /* issuers, and brokers */
#define FABRIC_ISSUER_TABLE(F, S) \
    MK_CLAUSE_JWT_TABLE(F, S)     \
    F(S, mk_u16, score_bps)
MK_STRUCT_DECLARE(fabric_issuer, FABRIC_ISSUER_TABLE)
MK_SEQ_DECLARE(fabric_issuers, fabric_issuer)
#define FABRIC_BROKER_TABLE(F, S)                                            \
    F(S, mk_id, stable_id)                                                   \
    F(S, mk_peer, operator)                                                  \
    F(S, mk_u64, genesis_ms) /* its unseal's clock, which dates an answer */ \
    F(S, mk_u32, slot_ms)                                                    \
    F(S, mk_u16, score_bps)
MK_STRUCT_DECLARE(fabric_broker, FABRIC_BROKER_TABLE)
MK_SEQ_DECLARE(fabric_brokers, fabric_broker)
#define FABRIC_TABLE(F, S)                                                        \
    F(S, fabric_images, accept) /* get FABRIC_ACCEPTED_BPS */                     \
    F(S, fabric_images, built)  /* reproducible builds; get FABRIC_BUILT_BPS */   \
    F(S, mk_u32, statuses)      /* of struct mk_quote_policy */                   \
    F(S, mk_u64, challenge_ms)  /* the time to answer a challenge */              \
    F(S, mk_u64, valid_ms)      /* a card's life */                               \
    F(S, mk_blob, root)         /* a certificate in DER or PEM; empty: Intel's */ \
    F(S, fabric_issuers, issuers)                                                 \
    F(S, fabric_brokers, brokers)
MK_STRUCT_DECLARE(fabric, FABRIC_TABLE)

MK_SEQ_DECLARE(fabric_docs, mk_blob)
#define FABRIC_COLLATERAL_TABLE(F, S) F(S, fabric_docs, docs) /* with their issuer chains */
MK_STRUCT_DECLARE(fabric_collateral, FABRIC_COLLATERAL_TABLE)
#define FABRIC_CLAIM_TABLE(F, S) F(S, mk_blob, quote)
MK_STRUCT_DECLARE(fabric_claim, FABRIC_CLAIM_TABLE)
#define FABRIC_TOKEN_TABLE(F, S) \
    F(S, mk_blob, jwt) /* aud: the fabric's stable id; sub: the sender */
MK_STRUCT_DECLARE(fabric_token, FABRIC_TOKEN_TABLE)
#define FABRIC_ANSWER_TABLE(F, S)                     \
    F(S, mk_exhibit, result)      /* an Agreed one */ \
    F(S, mk_signature, signature) /* by its digest, over fabric_answer_message() */
MK_STRUCT_DECLARE(fabric_answer, FABRIC_ANSWER_TABLE)
#define FABRIC_COMMAND_TABLE(F, S)                                                  \
    F(S, Collateral, 0, fabric_collateral, collateral)                              \
    F(S, Challenge, 1, mk_unit, challenge) /* answers a nonce of 32 bytes */        \
    F(S, Claim, 2, fabric_claim, claim)    /* this and the next answer pc(Score) */ \
    F(S, Token, 3, fabric_token, token)                                             \
    F(S, Answer, 4, fabric_answer, answer)
MK_ENUM_DECLARE(fabric_command, FABRIC_COMMAND_TABLE)

/** The map `scores` of standing.h, and the stream `attested` of struct span_attested. */
enum { FABRIC_SCORES, FABRIC_ATTESTED, FABRIC_SURFACES };
extern const struct mk_surface_spec fabric_surfaces[FABRIC_SURFACES];
extern const struct coa_service fabric_service;

struct fabric_data {
    uint8_t b[64];
};
/** What the peer's quote must carry to answer this nonce. */
struct fabric_data fabric_report_data(const struct mk_id *deployment, const struct mk_peer *peer,
                                      const struct mk_id *nonce);

/** Appends "fabric.answer.v1" || the fabric's deployment || the peer that claims. */
void fabric_answer_message(struct mk_buf *out, const struct mk_id *deployment,
                           const struct mk_peer *peer);

/* These two run the bond's loop. The timeout covers each step. MK_EREFUSED names the rule. */

/** Asks for a nonce, which replaces an earlier one, and gives the report data for it. `self` is the
 * peer of the bond's network. */
int fabric_challenge_wait(struct mk_bond *b, struct fabric_data *ret, const struct mk_peer *self,
                          uint32_t timeout_ms, struct mk_fault *reterr);
/** Hands in the quote (mosaik/quoting.h makes one), and gives the card. */
int fabric_claim_wait(struct mk_bond *b, struct mk_score *ret, struct mk_bytes quote,
                      uint32_t timeout_ms, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_FABRIC_H */
