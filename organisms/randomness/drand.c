/* drand.c - drand's schemes and its clock. */
#include "randomness/drand.h"

MK_BLOB_DEFINE(randomness_point, MK_POINT_LEN_MAX)
MK_STRUCT_DEFINE(randomness_chain, "DrandChain", RANDOMNESS_CHAIN_TABLE)
MK_STRUCT_DEFINE(randomness_bls_proof, "DrandProof", RANDOMNESS_BLS_PROOF_TABLE)

/* The retired "fastnet" hashed to G1 under the tag of G2. */
static const struct threshold_bls drand_swapped = {&mk_bls_g2, &mk_bls_g1,
                                                   "BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_NUL_"};

static const struct drand_scheme {
    const char *name;
    const struct threshold_bls *bls;
    bool chained;
} drand_schemes[] = {
    {"bls-unchained-g1-rfc9380", &threshold_bls_g1, false},
    {"pedersen-bls-unchained", &threshold_bls_g2, false},
    {"pedersen-bls-chained", &threshold_bls_g2, true},
    {"bls-unchained-on-g1", &drand_swapped, false},
    {0},
};

int randomness_drand_init(struct randomness_drand *ret, const struct randomness_chain *c,
                          struct mk_fault *reterr)
{
    const struct drand_scheme *s = drand_schemes;

    while (s->name != NULL && !mk_str_is(c->scheme, s->name))
        s++;
    if (s->name == NULL)
        return mk_fault(reterr, MK_EMALFORMED,
                        "scheme: \"%.*s\" is none of drand's on BLS12-381, such as %s",
                        (int)c->scheme.n, c->scheme.p, drand_schemes[0].name);
    if (c->period == 0)
        return mk_fault(reterr, MK_EMALFORMED, "period: it is at least a second");
    if (threshold_points(s->bls->keys, &ret->key, 1, c->public_key) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "public_key: %s takes a valid point of %zu bytes",
                        s->name, mk_point_len(s->bls->keys));
    ret->bls = s->bls;
    ret->chained = s->chained;
    return 0;
}

const char *randomness_drand_scheme(const struct threshold_bls *bls)
{
    const struct drand_scheme *s = drand_schemes;

    while (s->name != NULL && (s->bls != bls || s->chained))
        s++;
    return s->name;
}

struct mk_b32 randomness_drand_message(uint64_t round, struct mk_bytes previous)
{
    struct mk_buf text = {0};
    struct mk_b32 message;

    mk_buf_put(&text, previous.p, previous.n);
    mk_buf_put_u64le(&text, __builtin_bswap64(round));
    mk_sha256(message.b, mk_buf_bytes(&text));
    mk_buf_done(&text);
    return message;
}

int randomness_drand_verify(const struct randomness_drand *d, struct mk_b32 *ret, uint64_t round,
                            const struct randomness_bls_proof *proof, struct mk_fault *reterr)
{
    struct mk_b32 message = randomness_drand_message(round, proof->previous);
    int rv;

    if (d->chained != (proof->previous.n > 0))
        return mk_fault(reterr, MK_EMALFORMED, "this scheme takes %s previous signature",
                        d->chained ? "the" : "no");
    rv = threshold_bls_verify(d->bls, &d->key, MK_ID_BYTES(&message), proof->signature);
    if (rv == MK_EMALFORMED)
        return mk_fault(reterr, rv, "the signature is no valid point of %zu bytes",
                        mk_point_len(d->bls->signatures));
    if (rv != 0)
        return mk_fault(reterr, rv, "the chain's key did not sign this round");
    mk_sha256(ret->b, proof->signature);
    return 0;
}

uint64_t randomness_drand_time_ms(const struct randomness_chain *c, uint64_t round)
{
    mk_u128_d ms = ((mk_u128_d)(round - 1) * c->period + c->genesis) * 1000;

    return ms < INT64_MAX ? (uint64_t)ms : INT64_MAX;
}

uint64_t randomness_drand_round_at(const struct randomness_chain *c, uint64_t unix_ms)
{
    return unix_ms / 1000 < c->genesis ? 0 : (unix_ms / 1000 - c->genesis) / c->period + 1;
}
