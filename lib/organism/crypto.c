/* crypto.c - see coalition/crypto.h. Every result here is part of organisms' replicated behaviour,
 * and must never change (spec/cryptography.md). */
#include <coalition/crypto.h>

#include "organism/run.h"

#include <internal/anchor.h>
#include <internal/ecdsa.h>
#include <mosaik/crypto.h>

#include <string.h>

/* No other signed message begins with this, and no service may use the prefix "mosaik.". */
#define SIGNED_VALUE_TAG "mosaik.signed.value.v1"

struct mk_id coa_blake3(struct mk_bytes data)
{
    return mk_hash(data);
}

struct mk_id coa_sha256(struct mk_bytes data)
{
    ORGANISM_HOLD();
    struct mk_id hash;

    mk_sha256(hash.b, data);
    return hash;
}

struct mk_id coa_keccak256(struct mk_bytes data)
{
    struct mk_id hash;

    mk_keccak256(hash.b, data);
    return hash;
}

/* --- typed values ----------------------------------------------------------------------------- */

/* The datum encoding and the layout both change when a type grows. Replaying an old log with the
 * grown type would then give other digests, so this encoding names only what the value contains. */
static void crypto_put_value(struct mk_buf *out, const struct mk_type *t, const char *value);

static void crypto_put_name(struct mk_buf *out, const char *name)
{
    mk_put_varint(out, strlen(name));
    mk_buf_put_str(out, name);
}

static void crypto_put_struct(struct mk_buf *out, const struct mk_type *t, const char *value)
{
    mk_buf_put_u8(out, '{');
    for (size_t i = 0; i < t->n_fields; i++) {
        const struct mk_field *f = &t->fields[i];

        if (f->type->kind != MK_KIND_OPTION || *(const bool *)(value + f->offset)) {
            crypto_put_name(out, f->name);
            crypto_put_value(out, f->type, value + f->offset);
        }
    }
    mk_buf_put_u8(out, 0);
}

static void crypto_put_enum(struct mk_buf *out, const struct mk_type *t, const char *value)
{
    uint32_t tag;

    memcpy(&tag, value, sizeof tag);
    mk_buf_put_u8(out, '(');
    for (size_t i = 0; i < t->n_fields; i++) {
        if (t->fields[i].tag == tag) {
            crypto_put_name(out, t->fields[i].name);
            crypto_put_struct(out, t->fields[i].type, value + t->fields[i].offset);
        }
    }
}

static void crypto_put_list(struct mk_buf *out, const struct mk_type *t, const char *value)
{
    struct {
        const char *v;
        size_t n;
    } list;

    memcpy(&list, value, sizeof list);
    mk_buf_put_u8(out, '*');
    mk_put_varint(out, list.n);
    for (size_t i = 0; i < list.n; i++)
        crypto_put_value(out, t->inner, list.v + i * t->inner->size);
}

static void crypto_put_value(struct mk_buf *out, const struct mk_type *t, const char *value)
{
    if (t->kind == MK_KIND_STRUCT) {
        crypto_put_struct(out, t, value);
    } else if (t->kind == MK_KIND_ENUM) {
        crypto_put_enum(out, t, value);
    } else if (t->kind == MK_KIND_SEQ) {
        crypto_put_list(out, t, value);
    } else if (t->kind == MK_KIND_OPTION) {
        mk_buf_put_u8(out, '?');
        mk_buf_put_u8(out, *(const bool *)value);
        if (*(const bool *)value)
            crypto_put_value(out, t->inner, value + t->offset);
    } else {
        mk_layout(out, t);
        mk_buf_put_u8(out, ':');
        mk_encode(out, t, value);
    }
}

struct mk_id coa_digest(const struct mk_type *type, const void *value)
{
    const struct mk_str name = mk_str_of(type->name != NULL ? type->name : "");
    struct mk_buf encoded = {0};
    struct mk_id digest;

    crypto_put_value(&encoded, type, value);
    digest = mk_tagged("value", (struct mk_bytes[]){mk_str_bytes(name), mk_buf_bytes(&encoded)}, 2);
    mk_buf_done(&encoded);
    return digest;
}

struct mk_signature coa_sign(const struct mk_key *key, const struct mk_id *domain,
                             const struct mk_type *type, const void *value)
{
    const struct mk_id digest = coa_digest(type, value);
    struct mk_signature signature;
    struct mk_buf message = {0};

    mk_buf_put_str(&message, SIGNED_VALUE_TAG);
    mk_buf_put(&message, domain->b, sizeof domain->b);
    mk_buf_put(&message, digest.b, sizeof digest.b);
    mk_sign(key, mk_buf_bytes(&message), &signature);
    mk_buf_done(&message);
    return signature;
}

bool coa_verify(const struct mk_peer *signer, const struct mk_id *domain,
                const struct mk_type *type, const void *value, struct mk_bytes signature)
{
    ORGANISM_HOLD();
    const struct mk_id digest = coa_digest(type, value);

    return signature.n == sizeof(struct mk_signature) &&
           mk_verify_record(signer, SIGNED_VALUE_TAG, domain, MK_ID_BYTES(&digest),
                            (const struct mk_signature *)signature.p) == 0;
}

/* --- signatures of other systems, and proofs -------------------------------------------------- */

bool coa_verify_ed25519(struct mk_bytes key, struct mk_bytes message, struct mk_bytes signature)
{
    ORGANISM_HOLD();
    return key.n == sizeof(struct mk_peer) && signature.n == sizeof(struct mk_signature) &&
           mk_verify((const struct mk_peer *)key.p, message,
                     (const struct mk_signature *)signature.p) == 0;
}

bool coa_verify_secp256k1(struct mk_bytes signer, struct mk_bytes digest, struct mk_bytes signature)
{
    ORGANISM_HOLD();
    return digest.n == 32 && mk_secp256k1_verify(signer, digest.p, signature);
}

int coa_verify_proof(struct coa_context *c, struct coa_proven *ret, void *ret_value,
                     struct mk_bytes proof, struct mk_bytes anchor,
                     const struct mk_surface_spec *map, const void *key, struct mk_fault *reterr)
{
    ORGANISM_HOLD();
    struct mk_arena *lent = &organism_run_of(c)->arena, scratch = {0};
    struct mk_proof p;
    const struct mk_head *head = &p.certificate.head;
    int rv;

    if (!mk_surface_is_map(map->kind) || map->key == NULL || map->value == NULL) {
        coa_fail(c, "coa_verify_proof() needs a map with a key and a value");
        return mk_fault(reterr, MK_EREFUSED, "proof: the rule names no map");
    }
    rv = mk_anchor_check_proof(&p, proof, anchor, map, mk_encode_in(&scratch, map->key, key),
                               &scratch, reterr);
    if (rv == 0 && p.stored.some && ret_value != NULL)
        rv = mk_decode_known(ret_value, map->value, mk_arena_bytes(lent, p.stored.v), lent, reterr);
    if (rv == 0)
        *ret = (struct coa_proven){p.stored.some, head->index, head->time_ms, head->epoch,
                                   head->deployment};
    mk_arena_done(&scratch);
    return rv;
}
