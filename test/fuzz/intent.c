/* intent.c - an intent with legs: what is accepted in a user's name is what that user signed. */
#include "targets.h"

#include "intents/intents.h"

#include <mosaik/crypto.h>

#define INTENT_LEGS_MAX 3u

static struct evm_account intent_user(void)
{
    struct evm_account user = {{1}};

    mk_evm_address(user.address.b, user.key);
    return user;
}

/** The user signs only these: n legs, each for a lattice of its own. Lent from a. */
static struct intents_signed intent_of(size_t n, struct mk_arena *a)
{
    const struct evm_account user = intent_user();
    struct mk_member_id *targets = mk_arena_take(a, n * sizeof *targets);
    struct intents_leg *legs = mk_arena_take(a, n * sizeof *legs);
    struct intents_signed x = {.terms = {{.targets = {targets, n}}, {legs, n}}};

    for (size_t i = 0; i < n; i++) {
        struct mk_buf tx = {0};

        evm_tx_sign(&tx, &(struct evm_tx){.chain_id = i + 1}, &user);
        targets[i].b[0] = (uint8_t)i;
        legs[i] = (struct intents_leg){targets[i], mk_arena_keep_bytes(a, &tx)};
    }
    intents_sign(&x, &MK_UNIVERSE, &user);
    return x;
}

bool fuzz_signed_intent(const uint8_t *p, size_t n)
{
    struct mk_arena arena = {0};
    struct intents_signed x;
    const bool accepted = mk_decode(&x, &intents_signed_type, MK_BYTES(p, n), &arena, NULL) == 0 &&
                          intents_signed_rule(&MK_UNIVERSE, &x) == NULL;

    if (accepted) {
        const struct intents_signed own = intent_of(x.terms.legs.n, &arena);

        FUZZ_CHECK(mk_bytes_eq(mk_encode_in(&arena, &intents_terms_type, &x.terms),
                               mk_encode_in(&arena, &intents_terms_type, &own.terms)));
        FUZZ_CHECK(intents_signed_rule(&MK_ZERO_ID, &x) != NULL);
    }
    mk_arena_done(&arena);
    return accepted;
}

void fuzz_make_signed_intent(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_arena arena = {0};
    const struct intents_signed x = intent_of(1 + fuzz_below(r, INTENT_LEGS_MAX), &arena);

    mk_encode(out, &intents_signed_type, &x);
    mk_arena_done(&arena);
}
