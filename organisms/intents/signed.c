/* signed.c - the id and the signature of an intent with legs, and what it must be like (intents.h).
 */
#include "intents/internal.h"

#include <string.h>

#define USER_PADDING (sizeof(struct mk_id) - sizeof(struct evm_address))

struct mk_id intents_terms_id(const struct mk_id *router, const struct intents_terms *terms)
{
    struct mk_buf b = {0};
    struct mk_id id;

    mk_buf_put_str(&b, INTENTS_SIGNED_PREFIX);
    mk_buf_put(&b, router, sizeof *router);
    mk_encode(&b, &intents_terms_type, terms);
    mk_keccak256(id.b, mk_buf_bytes(&b));
    mk_buf_done(&b);
    return id;
}

static struct evm_word signed_digest(const struct mk_id *router, const struct intents_terms *terms)
{
    const struct mk_id id = intents_terms_id(router, terms);
    struct evm_word digest;
    struct mk_buf b = {0};

    mk_buf_put_str(&b, "\031Ethereum Signed Message:\n32");
    mk_buf_put(&b, &id, sizeof id);
    digest = evm_keccak(mk_buf_bytes(&b));
    mk_buf_done(&b);
    return digest;
}

static struct mk_id signed_user_of(const struct evm_address *address)
{
    struct mk_id user = {{0}};

    memcpy(user.b + USER_PADDING, address, sizeof *address);
    return user;
}

struct evm_address intents_user_address(const struct intents_intent *intent)
{
    struct evm_address address;

    memcpy(&address, intent->user.b + USER_PADDING, sizeof address);
    return address;
}

void intents_sign(struct intents_signed *io, const struct mk_id *router,
                  const struct evm_account *by)
{
    struct evm_word digest;

    io->terms.intent.user = signed_user_of(&by->address);
    digest = signed_digest(router, &io->terms);
    mk_evm_sign(io->signature.b, by->key, digest.b);
}

static bool signed_is_user(const struct intents_terms *terms, const struct evm_address *address)
{
    const struct mk_id user = signed_user_of(address);

    return mk_id_eq(&user, &terms->intent.user);
}

static const char *signed_legs_rule(const struct intents_terms *terms)
{
    const struct intents_targets *targets = &terms->intent.targets;
    size_t bytes = 0, served = 0;

    for (size_t i = 0; i < terms->legs.n; i++) {
        size_t k = 0;

        while (k < targets->n && !intents_leg_is_for(&terms->legs.v[i], &targets->v[k]))
            k++;
        served |= (size_t)1 << k;
        bytes += terms->legs.v[i].tx.n;
    }
    if (terms->legs.n == 0 || served != ((size_t)1 << targets->n) - 1)
        return "legs: targets must name the lattices of the legs, each once";
    return bytes > INTENTS_LEGS_BYTES_MAX ? "legs: together they have at most 4096 bytes" : NULL;
}

const char *intents_signed_rule(const struct mk_id *router, const struct intents_signed *x)
{
    const struct intents_terms *terms = &x->terms;
    const struct evm_word digest = signed_digest(router, terms);
    const char *rule = signed_legs_rule(terms);
    struct evm_address signer;
    struct evm_tx tx;

    if (rule != NULL)
        return rule;
    if (terms->intent.fill_deadline < terms->intent.open_deadline)
        return "fill_deadline: it lies before open_deadline";
    if (mk_evm_recover(signer.b, digest.b, x->signature.b) != 0 || !signed_is_user(terms, &signer))
        return "signature: not by user, or made for another router";
    /* Otherwise anybody could put another's leg into an intent of their own, and take its refund.
     */
    for (size_t i = 0; i < terms->legs.n; i++) {
        if (evm_tx_decode(&tx, &signer, terms->legs.v[i].tx, NULL) != 0 ||
            !signed_is_user(terms, &signer))
            return "legs: each must be a transaction that user has signed";
    }
    return NULL;
}

bool intents_leg_is_for(const struct intents_leg *leg, const struct mk_member_id *target)
{
    return memcmp(&leg->target, target, sizeof *target) == 0;
}
