/* crypto.c - coalition/crypto.h on the host's functions. A module holds no secret, so it cannot
 * sign. */
#include "guest.h"

#include <coalition/crypto.h>
#include <internal/growth.h>

#include <string.h>

struct mk_id coa_blake3(struct mk_bytes data)
{
    struct mk_id hash;

    wasm_import_blake3(hash.b, GUEST_SPAN(data));
    return hash;
}

struct mk_id coa_sha256(struct mk_bytes data)
{
    struct mk_id hash;

    wasm_import_sha256(hash.b, GUEST_SPAN(data));
    return hash;
}

struct mk_id coa_keccak256(struct mk_bytes data)
{
    struct mk_id hash;

    wasm_import_keccak256(hash.b, GUEST_SPAN(data));
    return hash;
}

static struct mk_bytes crypto_flat(const struct mk_type *type, const void *value,
                                   struct mk_arena *a)
{
    struct mk_buf flat = {0};

    mk_encode_flat(&flat, type, value);
    return mk_arena_keep_bytes(a, &flat);
}

/* Makes the rule fail if the host found a layout or a value invalid. */
static int32_t crypto_checked(int32_t result, struct mk_arena *a)
{
    if (result == WASM_INVALID)
        coa_fail(NULL, mk_arena_str(a, mk_bytes_str(coa_guest_read(WASM_SLOT_ERROR, a))).p);
    return result;
}

struct mk_id coa_digest(const struct mk_type *type, const void *value)
{
    struct mk_arena a = {0};
    const struct mk_str layout = coa_guest_layout(NULL, type, &a);
    const struct mk_bytes flat = crypto_flat(type, value, &a);
    struct mk_id digest = {{0}};

    crypto_checked(wasm_import_digest(digest.b, GUEST_SPAN(layout), GUEST_SPAN(flat)), &a);
    mk_arena_done(&a);
    return digest;
}

bool coa_verify(const struct mk_peer *signer, const struct mk_id *domain,
                const struct mk_type *type, const void *value, struct mk_bytes signature)
{
    struct mk_arena a = {0};
    const struct mk_str layout = coa_guest_layout(NULL, type, &a);
    const struct mk_bytes flat = crypto_flat(type, value, &a);
    const int32_t result =
        crypto_checked(wasm_import_verify(signer->b, domain->b, GUEST_SPAN(layout),
                                          GUEST_SPAN(flat), GUEST_SPAN(signature)),
                       &a);

    mk_arena_done(&a);
    return result == 1;
}

bool coa_verify_ed25519(struct mk_bytes key, struct mk_bytes message, struct mk_bytes signature)
{
    return wasm_import_verify_ed25519(GUEST_SPAN(key), GUEST_SPAN(message),
                                      GUEST_SPAN(signature)) == 1;
}

bool coa_verify_secp256k1(struct mk_bytes signer, struct mk_bytes digest, struct mk_bytes signature)
{
    return wasm_import_verify_secp256k1(GUEST_SPAN(signer), GUEST_SPAN(digest),
                                        GUEST_SPAN(signature)) == 1;
}

int coa_verify_proof(struct coa_context *c, struct coa_proven *ret, void *ret_value,
                     struct mk_bytes proof, struct mk_bytes anchor,
                     const struct mk_surface_spec *map, const void *key, struct mk_fault *reterr)
{
    struct mk_arena *a = &guest_run_of(c)->arena;
    struct mk_bytes encoded, text;
    struct wasm_proven p;
    struct mk_str layout;
    int rv;

    if (!mk_surface_is_map(map->kind) || map->key == NULL || map->value == NULL) {
        coa_fail(c, "coa_verify_proof() needs a map with a key and a value");
        return mk_fault(reterr, MK_EREFUSED, "proof: the rule names no map");
    }
    layout = coa_guest_layout(map->key, map->value, a);
    encoded = crypto_flat(map->key, key, a);
    rv = wasm_import_verify_proof(&p, GUEST_SPAN(proof), GUEST_SPAN(anchor), GUEST_TEXT(map->name),
                                  GUEST_SPAN(layout), GUEST_SPAN(encoded),
                                  map->kind == MK_SURFACE_ORDERED ? WASM_SURFACE_ORDERED : 0);
    if (crypto_checked(rv, a) != 0) {
        text = coa_guest_read(WASM_SLOT_ERROR, a);
        return mk_fault(reterr, MK_EREFUSED, "%.*s", (int)text.n, (const char *)text.p);
    }
    if (p.present != 0 && ret_value != NULL)
        rv = mk_decode_flat(ret_value, map->value, coa_guest_read(WASM_SLOT_VALUE, a), a, reterr);
    if (rv == 0) {
        *ret = (struct coa_proven){p.present != 0, p.version, p.time_ms, p.epoch};
        memcpy(ret->deployment.b, p.deployment, sizeof p.deployment);
    }
    return rv;
}
