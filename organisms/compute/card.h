/* card.h - the ProviderCard: what a provider offers, signed by its operator. Compute and Randomness
 * both keep these on a map `providers` (spec/services.md). Everything here is pure. */
#ifndef ORGANISMS_COMPUTE_CARD_H
#define ORGANISMS_COMPUTE_CARD_H

#include <mosaik/values.h>

#ifdef __cplusplus
extern "C" {
#endif

#define COMPUTE_LIST_MAX 16u              /* regions, rates or schemes of a card */
#define COMPUTE_TEXT_MAX 512u             /* bytes of a region, a backend or a scheme */
#define COMPUTE_QUOTE_MAX (32u << 10)     /* bytes of a card's quote */
#define COMPUTE_SIZE_MAX (1ull << 32)     /* millicores, and MiB */
#define COMPUTE_MICROUSD_MAX (1ull << 40) /* of an hourly rate */

/** In `schemes`, before decimal seconds: the card wins no request that is longer. */
#define COMPUTE_MAX_DURATION "max_duration_sec "

MK_TEXT_DECLARE(compute_text)
MK_SEQ_DECLARE(compute_texts, compute_text)
MK_BLOB_DECLARE(compute_quote)
MK_OPTION_DECLARE(compute_opt_quote, compute_quote)

#define COMPUTE_CAPABILITIES_TABLE(F, S)                          \
    F(S, compute_texts, regions)                                  \
    F(S, mk_bool, tdx_capable)                                    \
    F(S, mk_u64, max_cpu_millicores) /* of all grants together */ \
    F(S, mk_u64, max_ram_mib)
MK_STRUCT_DECLARE(compute_capabilities, COMPUTE_CAPABILITIES_TABLE)

#define COMPUTE_RATE_TABLE(F, S)     \
    F(S, compute_text, backend)      \
    F(S, mk_u64, core_hour_microusd) \
    F(S, mk_u64, gib_hour_microusd)
MK_STRUCT_DECLARE(compute_rate, COMPUTE_RATE_TABLE)
MK_SEQ_DECLARE(compute_rates, compute_rate)

#define COMPUTE_CARD_TABLE(F, S)                                                         \
    F(S, mk_id, provider_id) /* H(operator) */                                           \
    F(S, mk_peer, operator)                                                              \
    F(S, compute_capabilities, capabilities)                                             \
    F(S, compute_rates, declared_rates) /* none: nothing is for sale */                  \
    F(S, compute_opt_quote, quote)      /* for readers; Attest brings the committee's */ \
    F(S, mk_id, reply)                  /* X25519 key for sealed letters */              \
    F(S, mk_u64, refreshed_at)          /* by the module's clock */                      \
    F(S, compute_texts, schemes)                                                         \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(compute_card, COMPUTE_CARD_TABLE)

/** H(key), and its first 20 bytes, by which grants, logs and requests name a party. */
struct mk_id compute_provider_id(const struct mk_peer *operator_);
struct mk_member_id compute_party_id(const struct mk_peer *key);

/** The longest grant that the card takes, in seconds: the least that it states; else UINT32_MAX. */
uint32_t compute_card_max_duration(const struct compute_card *card);
/** A scheme's name is its text up to the first space: "direct.v1" of "direct.v1 http://h:1/". */
struct mk_str compute_scheme_name(struct mk_str scheme);

/** Fills in provider_id, operator and the signature (tag "compute.card.v1"). */
void compute_card_sign(struct compute_card *card, const struct mk_id *module_id,
                       const struct mk_key *operator_);
/** The rules for a card that a machine has decoded.
 *
 *  stored_at  refreshed_at of the provider's previous card; NULL: it had none.
 *  now        the module's clock.
 *
 * MK_ESTALE: refreshed_at is not above *stored_at, or is after now. MK_EREFUSED: another rule.
 * reterr names the rule in at most MK_RULE_MAX bytes. */
MK_NODISCARD int compute_card_check(const struct compute_card *card, const struct mk_id *module_id,
                                    const uint64_t *stored_at, uint64_t now,
                                    struct mk_fault *reterr);
/** The report_data that the card's quote must show. Its nonce is the card's `reply`, so the quote
 * also vouches for the key that letters are sealed to. */
void compute_card_report_data(uint8_t ret[64], const struct compute_card *card,
                              const struct mk_id *module_id);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_COMPUTE_CARD_H */
