/* crypto.c - coalition/crypto.h on layouts and encoded values (organism.h). */
#include "organism.h"

#include "organism/encoded.h"

#include <coalition/crypto.h>

void mkf_blake3(struct mk_id *ret, const uint8_t *data, size_t n)
{
    *ret = coa_blake3(MK_BYTES(data, n));
}

void mkf_sha256(struct mk_id *ret, const uint8_t *data, size_t n)
{
    *ret = coa_sha256(MK_BYTES(data, n));
}

void mkf_keccak256(struct mk_id *ret, const uint8_t *data, size_t n)
{
    *ret = coa_keccak256(MK_BYTES(data, n));
}

int mkf_digest(struct mk_id *ret, const char *layout, const uint8_t *value, size_t n,
               struct mk_fault *reterr)
{
    struct organism_value v = {0};
    const int rv = organism_value_decode(&v, mk_str_of(layout), MK_BYTES(value, n), reterr);

    if (rv == 0)
        *ret = coa_digest(v.type, v.value);
    mk_arena_done(&v.arena);
    return rv;
}

int mkf_sign(struct mk_signature *ret, const uint8_t seed[32], const struct mk_id *domain,
             const char *layout, const uint8_t *value, size_t n, struct mk_fault *reterr)
{
    struct organism_value v = {0};
    const int rv = organism_value_decode(&v, mk_str_of(layout), MK_BYTES(value, n), reterr);
    struct mk_key key;

    if (rv == 0) {
        mk_key_from_seed(&key, seed);
        *ret = coa_sign(&key, domain, v.type, v.value);
        mk_key_done(&key);
    }
    mk_arena_done(&v.arena);
    return rv;
}

int mkf_verify(bool *ret, const struct mk_peer *signer, const struct mk_id *domain,
               const char *layout, const uint8_t *value, size_t n, const uint8_t *signature,
               size_t n_signature, struct mk_fault *reterr)
{
    struct organism_value v = {0};
    const int rv = organism_value_decode(&v, mk_str_of(layout), MK_BYTES(value, n), reterr);

    if (rv == 0)
        *ret = coa_verify(signer, domain, v.type, v.value, MK_BYTES(signature, n_signature));
    mk_arena_done(&v.arena);
    return rv;
}

bool mkf_verify_ed25519(const uint8_t *key, size_t n_key, const uint8_t *message, size_t n_message,
                        const uint8_t *signature, size_t n_signature)
{
    return coa_verify_ed25519(MK_BYTES(key, n_key), MK_BYTES(message, n_message),
                              MK_BYTES(signature, n_signature));
}

bool mkf_verify_secp256k1(const uint8_t *signer, size_t n_signer, const uint8_t *digest,
                          size_t n_digest, const uint8_t *signature, size_t n_signature)
{
    return coa_verify_secp256k1(MK_BYTES(signer, n_signer), MK_BYTES(digest, n_digest),
                                MK_BYTES(signature, n_signature));
}

static int crypto_verify_proof(struct mkf_proven *ret, struct mk_bytes proof,
                               struct mk_bytes anchor, struct mk_surface_spec spec,
                               const char *layout, struct mk_bytes key, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_buf flat = {0};
    struct coa_proven p;
    int rv = organism_map_of_layout(&spec, mk_str_of(layout), &arena, reterr);

    if (rv == 0)
        rv = organism_encoded_verify_proof(&p, &flat, proof, anchor, &spec, key, reterr);
    if (rv == 0)
        *ret = (struct mkf_proven){{flat.p, flat.n}, p.version,    p.time_ms,
                                   p.epoch,          p.deployment, p.present};
    mk_arena_done(&arena);
    return rv;
}

int mkf_verify_proof(struct mkf_proven *ret, const uint8_t *proof, size_t n_proof,
                     const uint8_t *anchor, size_t n_anchor, const char *map, const char *layout,
                     const uint8_t *key, size_t n_key, struct mk_fault *reterr)
{
    return crypto_verify_proof(ret, MK_BYTES(proof, n_proof), MK_BYTES(anchor, n_anchor),
                               (struct mk_surface_spec){MK_SURFACE_MAP, map}, layout,
                               MK_BYTES(key, n_key), reterr);
}

int mkf_verify_ordered_proof(struct mkf_proven *ret, const uint8_t *proof, size_t n_proof,
                             const uint8_t *anchor, size_t n_anchor, const char *map,
                             const char *layout, const uint8_t *key, size_t n_key,
                             struct mk_fault *reterr)
{
    return crypto_verify_proof(ret, MK_BYTES(proof, n_proof), MK_BYTES(anchor, n_anchor),
                               (struct mk_surface_spec){MK_SURFACE_ORDERED, map}, layout,
                               MK_BYTES(key, n_key), reterr);
}
