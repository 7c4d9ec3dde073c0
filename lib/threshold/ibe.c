/* ibe.c - see ibe.h. */
#include "threshold/ibe.h"

#include <mosaik/pairing.h>

static void ibe_exponent(struct mk_scalar *ret, const struct mk_id *key,
                         const struct mk_point *hashed)
{
    uint8_t identity[MK_POINT_LEN_MAX];

    mk_point_encode(&mk_bls_g1, identity, hashed);
    threshold_hash(&mk_bls_g2, ret, "ibe-r",
                   THRESHOLD_PARTS(MK_ID_BYTES(key), {identity, mk_point_len(&mk_bls_g1)}));
}

static void ibe_mask(uint8_t *ret, const uint8_t *in, const struct mk_point *g1,
                     const struct mk_point *g2)
{
    struct mk_id mask = mk_pairing_hash("ibe-mask", g1, g2);

    for (size_t i = 0; i < sizeof mask.b; i++)
        ret[i] = in[i] ^ mask.b[i];
    mk_wipe(&mask, sizeof mask);
}

void threshold_ibe_seal(struct mk_buf *out, const struct mk_point *public_key,
                        const struct mk_point *hashed, const struct mk_id *key)
{
    struct mk_scalar r;
    struct mk_point p;

    ibe_exponent(&r, key, hashed);
    mk_point_mul(&mk_bls_g2, &p, &r, NULL);
    threshold_put_point(&mk_bls_g2, out, &p);
    mk_point_mul(&mk_bls_g1, &p, &r, hashed);
    ibe_mask(mk_buf_grow(out, sizeof key->b), key->b, &p, public_key);
    mk_wipe(&r, sizeof r);
    mk_wipe(&p, sizeof p);
}

int threshold_ibe_open(struct mk_id *ret_key, const struct mk_point *signature,
                       const struct mk_point *hashed, struct mk_bytes box)
{
    struct mk_point shown;
    struct mk_scalar r;
    struct mk_id key;
    bool holds;

    if (box.n != THRESHOLD_IBE_LEN || mk_point_decode(&mk_bls_g2, &shown, box.p) != 0)
        return MK_EMALFORMED;
    ibe_mask(key.b, box.p + mk_point_len(&mk_bls_g2), signature, &shown);
    ibe_exponent(&r, &key, hashed);
    holds = threshold_is_logarithm(&mk_bls_g2, &r, &shown);
    if (holds)
        *ret_key = key;
    mk_wipe(&key, sizeof key);
    mk_wipe(&r, sizeof r);
    return holds ? 0 : MK_ESIGNATURE;
}
