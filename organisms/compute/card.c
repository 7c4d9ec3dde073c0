/* card.c - the ProviderCard, its signature and its rules (card.h). */
#include "compute/card.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define CARD_TAG "compute.card.v1"

MK_TEXT_DEFINE(compute_text, COMPUTE_TEXT_MAX, 0)
MK_SEQ_DEFINE(compute_texts, compute_text, COMPUTE_LIST_MAX, 0)
MK_BLOB_DEFINE(compute_quote, COMPUTE_QUOTE_MAX)
MK_OPTION_DEFINE(compute_opt_quote, compute_quote)
MK_STRUCT_DEFINE(compute_capabilities, "Capabilities", COMPUTE_CAPABILITIES_TABLE)
MK_STRUCT_DEFINE(compute_rate, "DeclaredRate", COMPUTE_RATE_TABLE)
MK_SEQ_DEFINE(compute_rates, compute_rate, COMPUTE_LIST_MAX, 0)
MK_STRUCT_DEFINE(compute_card, "ProviderCard", COMPUTE_CARD_TABLE)

struct mk_id compute_provider_id(const struct mk_peer *operator_)
{
    return mk_hash(MK_ID_BYTES(operator_));
}

struct mk_member_id compute_party_id(const struct mk_peer *key)
{
    struct mk_id id = compute_provider_id(key);

    return mk_member_id_of(&id);
}

uint32_t compute_card_max_duration(const struct compute_card *card)
{
    uint64_t least = UINT32_MAX, seconds;

    for (size_t i = 0; i < card->schemes.n; i++) {
        struct mk_str text = card->schemes.v[i];

        if (mk_str_skip(&text, COMPUTE_MAX_DURATION) && mk_str_u64(&seconds, text, UINT32_MAX) == 0)
            least = mk_min(least, seconds);
    }
    return (uint32_t)least;
}

struct mk_str compute_scheme_name(struct mk_str scheme)
{
    const char *space = scheme.n > 0 ? memchr(scheme.p, ' ', scheme.n) : NULL;

    return space != NULL ? (struct mk_str){scheme.p, (size_t)(space - scheme.p)} : scheme;
}

void compute_card_sign(struct compute_card *card, const struct mk_id *module_id,
                       const struct mk_key *operator_)
{
    card->operator = operator_->peer;
    card->provider_id = compute_provider_id(&operator_->peer);
    mk_sign_value(&compute_card_type, card, CARD_TAG, module_id, operator_);
}

int compute_card_check(const struct compute_card *card, const struct mk_id *module_id,
                       const uint64_t *stored_at, uint64_t now, struct mk_fault *reterr)
{
    struct mk_id id = compute_provider_id(&card->operator);

    if (!mk_id_eq(&id, &card->provider_id))
        return mk_fault(reterr, MK_EREFUSED, "provider_id: not the hash of the operator's key");
    if (card->capabilities.max_cpu_millicores > COMPUTE_SIZE_MAX ||
        card->capabilities.max_ram_mib > COMPUTE_SIZE_MAX)
        return mk_fault(reterr, MK_EREFUSED, "capabilities: over 2^32 millicores or MiB");
    for (size_t i = 0; i < card->declared_rates.n; i++) {
        const struct compute_rate *rate = &card->declared_rates.v[i];

        if (rate->core_hour_microusd > COMPUTE_MICROUSD_MAX ||
            rate->gib_hour_microusd > COMPUTE_MICROUSD_MAX)
            return mk_fault(reterr, MK_EREFUSED, "declared_rates: over 2^40 micro-dollars");
    }
    if (mk_verify_value(&compute_card_type, card, CARD_TAG, module_id, &card->operator) != 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "signature: not the operator's over this card and this module");
    if (stored_at != NULL && card->refreshed_at <= *stored_at)
        return mk_fault(reterr, MK_ESTALE, "refreshed_at: not after the stored %" PRIu64,
                        *stored_at);
    if (card->refreshed_at > now)
        return mk_fault(reterr, MK_ESTALE, "refreshed_at: after the module's time, %" PRIu64, now);
    return 0;
}

void compute_card_report_data(uint8_t ret[64], const struct compute_card *card,
                              const struct mk_id *module_id)
{
    struct mk_hasher hasher;
    struct mk_id hash;

    mk_hasher_init(&hasher);
    mk_hasher_put_str(&hasher, "provider|");
    mk_hasher_put(&hasher, module_id, sizeof *module_id);
    mk_hasher_put(&hasher, &card->operator, sizeof card->operator);
    mk_hasher_put(&hasher, &card->reply, sizeof card->reply);
    hash = mk_hasher_end(&hasher);
    memset(ret, 0, 64);
    memcpy(ret, hash.b, sizeof hash.b);
}
