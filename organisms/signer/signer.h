/* signer.h - a committee that signs with one key which no member holds (spec/signer.md): its
 * content, what it publishes, and how anybody verifies it. client.h asks it for signatures. */
#ifndef ORGANISMS_SIGNER_H
#define ORGANISMS_SIGNER_H

#include "threshold/bls.h"
#include "threshold/frost.h"

#include <coalition/service.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SIGNER_BODY_MAX (64u << 10)
#define SIGNER_DEADLINE_MS_MAX 600000u /* ahead of machine time */
#define SIGNER_OPEN_MAX 1024u          /* requests */
#define SIGNER_OPEN_BYTES_MAX (16u << 20)
#define SIGNER_REQUESTER_MAX 64u /* open requests of one requester */
#define SIGNER_SIGNATURE_MAX 96u /* bytes, also of a partial */

/* --- content ---------------------------------------------------------------------------------- */

#define SIGNER_SCHEME_TABLE(F, S)  \
    F(S, BlsAggregateG1, 0)        \
    F(S, BlsAggregateG2, 1)        \
    F(S, FrostSchnorrSecp256k1, 2) \
    F(S, FrostSchnorrEd25519, 3)   \
    F(S, FrostEcdsaSecp256k1, 4)   \
    F(S, LagrangeBls, 5)
MK_CHOICE_DECLARE(signer_scheme, SIGNER_SCHEME_TABLE)
#define SIGNER_LEVEL_TABLE(F, S)   \
    F(S, Software, 0)              \
    F(S, TdxLocal, 1)              \
    F(S, TdxRemote, 2)             \
    F(S, TdxRaTlsBidirectional, 3) \
    F(S, TdxPlusReproducibleBuild, 4)
MK_CHOICE_DECLARE(signer_level, SIGNER_LEVEL_TABLE)
#define SIGNER_ELECTION_TABLE(F, S) \
    F(S, Level, 0, mk_unit, level)  \
    F(S, Fee, 1, mk_unit, fee)
MK_ENUM_DECLARE(signer_election, SIGNER_ELECTION_TABLE)
#define SIGNER_ROUNDS_TABLE(F, S)                      \
    F(S, mk_u64, genesis_s) /* unix time of round 1 */ \
    F(S, mk_u32, period_s)
MK_STRUCT_DECLARE(signer_rounds, SIGNER_ROUNDS_TABLE)
MK_OPTION_DECLARE(signer_opt_rounds, signer_rounds)
MK_BLOB_DECLARE(signer_value) /* a key, a signature or a partial */

#define SIGNER_CONTENT_TABLE(F, S)                                             \
    F(S, mk_name, type_tag)                                                    \
    F(S, signer_scheme, scheme)                                                \
    F(S, mk_u16, threshold)                                                    \
    F(S, mk_u16, committee_size)                                               \
    F(S, signer_level, level)                                                  \
    F(S, mk_u32, generation)                                                   \
    F(S, signer_value, key) /* empty: the keyless twin, which makes the key */ \
    F(S, mk_opt_id, chain)  /* Ethereum's genesis_validators_root */           \
    F(S, signer_opt_rounds, rounds)                                            \
    F(S, mk_u64, refresh_ms)                                                   \
    F(S, mk_u64, card_max_age_ms)                                              \
    F(S, signer_election, election)                                            \
    F(S, mk_opt_id, stance)
MK_STRUCT_DECLARE(signer_content, SIGNER_CONTENT_TABLE)

/* --- surfaces --------------------------------------------------------------------------------- */

#define SIGNER_RECORD_TABLE(F, S)                                \
    F(S, mk_u64, epoch)                                          \
    F(S, mk_u8, scheme)                                          \
    F(S, mk_u16, threshold)                                      \
    F(S, threshold_blob, commitments) /* the first is the key */ \
    F(S, mk_peers, holders)                                      \
    F(S, mk_id, transcript)                                      \
    F(S, mk_peer_signatures, signatures) /* of all holders */
MK_STRUCT_DECLARE(signer_record, SIGNER_RECORD_TABLE)

MK_SEQ_DECLARE(signer_schemes, mk_u8)
MK_BLOB_DECLARE(signer_quote)
MK_OPTION_DECLARE(signer_opt_quote, signer_quote)
#define SIGNER_CARD_TABLE(F, S)                                \
    F(S, mk_peer, peer)                                        \
    F(S, mk_peer, operator)                                    \
    F(S, mk_address, address)                                  \
    F(S, signer_schemes, schemes)                              \
    F(S, mk_u8, level)            /* a claim */                \
    F(S, signer_opt_quote, quote) /* for strangers to judge */ \
    F(S, mk_u32, capacity)                                     \
    F(S, mk_u128, fee_wei)                                     \
    F(S, mk_u64, refreshed_ms)                                 \
    F(S, mk_u64, until_ms) /* of the offer */                  \
    F(S, mk_opt_id, successor)                                 \
    F(S, mk_signature, signature) /* the operator's */
MK_STRUCT_DECLARE(signer_card, SIGNER_CARD_TABLE)
#define SIGNER_PROVIDER_TABLE(F, S)                                                     \
    F(S, signer_card, card)                                                             \
    F(S, mk_u8, attested)  /* the level that a majority of the committee vouches for */ \
    F(S, mk_u64, until_ms) /* how long it does; 0: no majority has reached the provider */
MK_STRUCT_DECLARE(signer_provider, SIGNER_PROVIDER_TABLE)

#define SIGNER_SUCCESS_TABLE(F, S)                            \
    F(S, mk_id, digest)   /* H(signature) */                  \
    F(S, mk_ids, signers) /* provider ids, sorted */          \
    F(S, mk_u8, level)    /* of the least attested of them */ \
    F(S, mk_u64, epoch)
MK_STRUCT_DECLARE(signer_success, SIGNER_SUCCESS_TABLE)
#define SIGNER_TIMEOUT_TABLE(F, S) F(S, mk_u16, partials) /* that reached the log */
MK_STRUCT_DECLARE(signer_timeout, SIGNER_TIMEOUT_TABLE)
#define SIGNER_FAILURE_TABLE(F, S) \
    F(S, mk_name, rule)            \
    F(S, mk_ids, at_fault)
MK_STRUCT_DECLARE(signer_failure, SIGNER_FAILURE_TABLE)
#define SIGNER_RESULT_TABLE(F, S)              \
    F(S, Signed, 0, signer_success, success)   \
    F(S, TimedOut, 1, signer_timeout, timeout) \
    F(S, Failed, 2, signer_failure, failure)
MK_ENUM_DECLARE(signer_result, SIGNER_RESULT_TABLE)
#define SIGNER_OUTCOME_TABLE(F, S) \
    F(S, mk_u64, seq)              \
    F(S, mk_id, request)           \
    F(S, signer_result, result)    \
    F(S, mk_u64, at_ms)
MK_STRUCT_DECLARE(signer_outcome, SIGNER_OUTCOME_TABLE)

MK_SEQ_DECLARE(signer_peers, mk_peer) /* may be empty */
#define SIGNER_BEGUN_TABLE(F, S)                \
    F(S, mk_u32, attempt)                       \
    F(S, mk_u8, kind) /* enum threshold_kind */ \
    F(S, mk_peers, holders)
MK_STRUCT_DECLARE(signer_begun, SIGNER_BEGUN_TABLE)
#define SIGNER_ENDED_TABLE(F, S) \
    F(S, mk_u32, attempt)        \
    F(S, signer_peers, missing)
MK_STRUCT_DECLARE(signer_ended, SIGNER_ENDED_TABLE)
#define SIGNER_FAULT_TABLE(F, S) \
    F(S, mk_peer, peer)          \
    F(S, mk_name, rule)          \
    F(S, mk_id, word) /* H of the word that showed it; zero for silence */
MK_STRUCT_DECLARE(signer_fault, SIGNER_FAULT_TABLE)
#define SIGNER_ELECTED_TABLE(F, S) \
    F(S, mk_u64, round)            \
    F(S, mk_ids, seats)
MK_STRUCT_DECLARE(signer_elected, SIGNER_ELECTED_TABLE)
#define SIGNER_EVENT_TABLE(F, S)        \
    F(S, Begun, 0, signer_begun, begun) \
    F(S, Ended, 1, signer_ended, ended) \
    F(S, Fault, 2, signer_fault, fault) \
    F(S, Elected, 3, signer_elected, elected)
MK_ENUM_DECLARE(signer_event, SIGNER_EVENT_TABLE)

/** Validators that were dealt together. Page 0 has the file's own key. */
#define SIGNER_PAGE_TABLE(F, S)                                                                  \
    F(S, mk_u64, epoch)                                                                          \
    F(S, mk_peers, holders)                                                                      \
    F(S, mk_blob, commitments) /* `threshold` points for each key, of which the first is the key \
                                */
MK_STRUCT_DECLARE(signer_page, SIGNER_PAGE_TABLE)

/** The quote that a peer showed its judge, and what binds it to both (mk_link_quote_data()). */
#define SIGNER_SHOWN_TABLE(F, S) \
    F(S, mk_peer, peer)          \
    F(S, mk_b32, nonce)          \
    F(S, mk_b32, channel)        \
    F(S, signer_quote, quote)
MK_STRUCT_DECLARE(signer_shown, SIGNER_SHOWN_TABLE)
MK_OPTION_DECLARE(signer_opt_shown, signer_shown)
/** A member vouches for a level. It replaces that judge's last word on that provider. */
#define SIGNER_JUDGEMENT_TABLE(F, S)                                         \
    F(S, mk_id, provider)                                                    \
    F(S, mk_peer, judge)                                                     \
    F(S, mk_u8, level)                                                       \
    F(S, mk_u64, until_ms)                                                   \
    F(S, mk_u64, at_ms)                                                      \
    F(S, mk_u64, next_outcome) /* the seq of the first that it counts for */ \
    F(S, signer_opt_shown, shown)
MK_STRUCT_DECLARE(signer_judgement, SIGNER_JUDGEMENT_TABLE)

enum { SIGNER_KEYS, SIGNER_PROVIDERS, SIGNER_EVENTS, SIGNER_OUTCOMES, SIGNER_SURFACES };
extern const struct mk_surface_spec signer_surfaces[SIGNER_SURFACES];
/** The same, and then those that revisions added. */
enum { SIGNER_QUOTES = SIGNER_SURFACES, SIGNER_VALIDATORS, SIGNER_ALL_SURFACES };
extern const struct mk_surface_spec signer_all_surfaces[SIGNER_ALL_SURFACES];
extern const struct coa_service signer_service;

/* --- a signer's key --------------------------------------------------------------------------- */

enum signer_type {
    SIGNER_OPAQUE,
    SIGNER_KECCAK,
    SIGNER_BIP340,
    SIGNER_RETIREMENT,
    SIGNER_BEACON,
    SIGNER_ETH2,
    SIGNER_IMAGE_KEYS
};

/** All that follows from a signer's file. It points into itself, so it is not copied. */
struct signer_key {
    struct signer_content content;
    struct mk_id stable_id, content_hash, deployment;
    struct mk_id digest; /* of key and content hash, as the deployment id folds it */
    enum signer_type type;
    unsigned k;                      /* shares that make the key */
    const struct mk_suite *suite;    /* of the key */
    const struct threshold_bls *bls; /* both NULL: ECDSA */
    const struct threshold_frost *frost;
    struct mk_point point;
    /* private */
    struct mk_id acl_fp;
    char name[MK_NAME_MAX + 1];
    uint8_t encoded[MK_POINT_LEN_MAX];
};
/** From the config of an organism file. MK_EMALFORMED with the rule; MK_ENOTSUP: the build has no
 * BLS, and only the ids are set. */
int signer_key_init(struct signer_key *ret, const struct coa_organism_config *config,
                    struct mk_fault *reterr);
/** The same file with another public key; with an empty one, its twin. ret is not `of`. */
int signer_key_with(struct signer_key *ret, const struct signer_key *of, struct mk_bytes key,
                    struct mk_fault *reterr);

/** Appends what is signed for a body. Returns NULL, or the rule that the body breaks. */
const char *signer_message(const struct signer_key *k, struct mk_buf *out, struct mk_bytes body);
/** 0, or MK_ESIGNATURE. */
MK_NODISCARD int signer_verify(const struct signer_key *k, struct mk_bytes body,
                               struct mk_bytes signature);
/** Is it a record of this key, signed by all its holders under that deployment's id? The record of
 * a created key's epoch 1 is signed under the twin's. */
MK_NODISCARD bool signer_record_valid(const struct signer_key *k, const struct signer_record *r,
                                      const struct mk_id *deployment);
/** H(peer). */
struct mk_id signer_provider_id(const struct mk_peer *peer);
/** Was it signed, by holders who are all attested at `floor` or above? */
bool signer_admissible(const struct signer_outcome *o, uint8_t floor);

#ifdef __cplusplus
}
#endif

#endif
