/* combine.c - from partials to verified signatures. All signatures of one root are verified at
 * once. Only if that fails is each verified alone, and only for one that fails its partials. */
#include "signer/client/pool_int.h"

#define BLS (&threshold_bls_ethereum)

/* Returns the holders whose partials are no points of the group. */
static uint16_t combine_decode(struct mk_point *ret, const struct signer_combining *c)
{
    uint16_t garbled = 0;

    THRESHOLD_EACH (i, c->holders) {
        if (threshold_points(BLS->signatures, &ret[i], 1, c->partials[i]) != 0)
            garbled |= THRESHOLD_ONE(i);
    }
    return garbled;
}

static uint16_t combine_culprits(const struct signer_combining *c, const struct mk_point *hashed)
{
    struct mk_point partials[THRESHOLD_SLOTS], share;
    uint16_t wrong = 0;

    combine_decode(partials, c);
    THRESHOLD_EACH (i, c->holders) {
        if (signer_page_public_share(&share, c->commitments, i) != 0 ||
            !threshold_bls_verify_all(BLS, hashed, &share, &partials[i], 1, MK_ZERO_ID.b))
            wrong |= THRESHOLD_ONE(i);
    }
    return wrong != 0 ? wrong : c->holders;
}

static void combine_root(struct signer_combining **v, size_t n, const uint8_t *seed)
{
    struct mk_point *keys = mk_alloc(2 * n * sizeof *keys), *signatures = keys + n;
    const struct mk_point hashed = signer_root_point(&v[0]->root);
    size_t good = 0;

    for (size_t i = 0; i < n; i++) {
        struct mk_point partials[THRESHOLD_SLOTS];
        struct signer_combining *c = v[i];

        c->wrong = mk_point_decode(BLS->keys, &keys[good], c->commitments.p) != 0
                       ? c->holders
                       : combine_decode(partials, c);
        if (c->wrong != 0)
            continue;
        threshold_interpolate_points(BLS->signatures, &signatures[good], c->holders, partials, 0);
        mk_point_encode(BLS->signatures, c->signature, &signatures[good]);
        v[good++] = c;
    }
    if (!threshold_bls_verify_all(BLS, &hashed, keys, signatures, good, seed))
        for (size_t i = 0; i < good; i++)
            if (!threshold_bls_verify_all(BLS, &hashed, &keys[i], &signatures[i], 1, seed))
                v[i]->wrong = combine_culprits(v[i], &hashed);
    mk_free(keys);
}

void signer_combine(struct signer_combining *v, size_t n, const uint8_t seed[32])
{
    struct signer_combining **same = mk_alloc((n + 1) * sizeof(struct signer_combining *));
    bool *taken = mk_alloc(n + 1);

    for (size_t first = 0; first < n; first++) {
        size_t count = 0;

        for (size_t i = first; !taken[first] && i < n; i++)
            if (mk_id_eq(&v[i].root, &v[first].root))
                same[count++] = &v[i];
        for (size_t i = 0; i < count; i++)
            taken[same[i] - v] = true;
        if (count > 0)
            combine_root(same, count, seed);
    }
    mk_free(same);
    mk_free(taken);
}
