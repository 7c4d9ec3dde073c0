/* host_crypto.c - the imports of coalition/crypto.h, and the conversion of values (host.h). */
#include "wasm/host.h"
#include "wasm/types.h"

#include "organism/encoded.h"

#include <internal/growth.h>

#include <string.h>

#define HASHED_NAMES_MAX (16u << 20)
/* The node cannot interrupt a host function, so one call must take well under two seconds. */
#define HASHED_BYTES_MAX (64u << 20)
#define HASHED_SIGNATURE_FUEL 100000u

static bool hashed_admits(struct wasm_host *h, struct wasm_argument data)
{
    if (data.n <= HASHED_BYTES_MAX)
        return true;
    wasm_host_fail(h, MK_STR("it hashed over 64 MiB at once"));
    h->stop = WASM_STOP_DECIDED;
    return false;
}

static uint64_t hashed_put(struct wasm_host *h, const struct wasm_argument *a,
                           struct mk_id (*hash)(struct mk_bytes data))
{
    if (hashed_admits(h, a[1])) {
        const struct mk_id id = hash(wasm_bytes(a[1]));

        memcpy(a[0].p, id.b, sizeof id.b);
    }
    return 0;
}

static uint64_t hashed_blake3(struct wasm_host *h, const struct wasm_argument *a)
{
    return hashed_put(h, a, coa_blake3);
}

static uint64_t hashed_sha256(struct wasm_host *h, const struct wasm_argument *a)
{
    return hashed_put(h, a, coa_sha256);
}

static uint64_t hashed_keccak256(struct wasm_host *h, const struct wasm_argument *a)
{
    return hashed_put(h, a, coa_keccak256);
}

static uint64_t hashed_error(struct wasm_host *h, int code)
{
    h->slots[WASM_SLOT_ERROR] = mk_str_bytes(mk_str_of(h->error.text));
    return (uint32_t)code;
}

/* --- typed values ----------------------------------------------------------------------------- */

/* A digest repeats the names of a list's fields for each item, so a few bytes can ask for many. */
static void hashed_count_names(uint64_t *io, const struct mk_type *t, const char *value)
{
    struct {
        const char *v;
        size_t n;
    } list;
    uint32_t tag = 0;

    *io += 8;
    if (t->kind == MK_KIND_OPTION && *(const bool *)value)
        hashed_count_names(io, t->inner, value + t->offset);
    if (t->kind == MK_KIND_SEQ) {
        memcpy(&list, value, sizeof list);
        for (size_t i = 0; i < list.n && *io <= HASHED_NAMES_MAX; i++)
            hashed_count_names(io, t->inner, list.v + i * t->inner->size);
    }
    if (t->kind == MK_KIND_ENUM)
        memcpy(&tag, value, sizeof tag);
    for (size_t i = 0; i < t->n_fields && *io <= HASHED_NAMES_MAX; i++) {
        const struct mk_field *f = &t->fields[i];

        *io += 1;
        if (t->kind == MK_KIND_ENUM && f->tag != tag)
            continue;
        *io += strlen(f->name);
        hashed_count_names(io, f->type, value + f->offset);
    }
}

/* The texts of the errors are fixed, because a guest may store them. */
static int hashed_type(struct wasm_host *h, const struct mk_type **ret, struct wasm_argument layout,
                       struct wasm_argument value, struct mk_arena *arena)
{
    if (layout.n > MK_TEXT_MAX || value.n > WASM_ARGUMENT_MAX ||
        mk_type_of_grown_layout(NULL, ret, wasm_text(layout), arena, NULL) != 0 ||
        wasm_type_check(*ret, NULL) != 0)
        return mk_fault(&h->error, MK_EINVALID, "the layout is malformed, or too large");
    return 0;
}

static int hashed_decode(struct wasm_host *h, struct organism_value *io,
                         struct wasm_argument layout, struct wasm_argument flat)
{
    const struct mk_type *t = NULL;
    uint64_t names = 0;

    if (hashed_type(h, &t, layout, flat, &io->arena) != 0)
        return MK_EINVALID;
    if (organism_value_decode(io, wasm_text(layout), wasm_bytes(flat), NULL) != 0)
        return mk_fault(&h->error, MK_EINVALID, "the value does not fit its layout");
    hashed_count_names(&names, io->type, io->value);
    wasm_host_charge(h, 4 * names);
    if (names > HASHED_NAMES_MAX)
        return mk_fault(&h->error, MK_EINVALID, "the value is too large for a digest");
    return 0;
}

static uint64_t hashed_end(struct wasm_host *h, struct mk_arena *arena, int result)
{
    wasm_host_charge(h, arena->used);
    mk_arena_done(arena);
    return result < 0 ? hashed_error(h, result) : (uint64_t)result;
}

static uint64_t hashed_digest(struct wasm_host *h, const struct wasm_argument *a)
{
    struct organism_value v = {0};
    const int rv = hashed_decode(h, &v, a[1], a[2]);

    if (rv == 0) {
        const struct mk_id digest = coa_digest(v.type, v.value);

        memcpy(a[0].p, digest.b, sizeof digest.b);
    }
    return hashed_end(h, &v.arena, rv);
}

static uint64_t hashed_verify(struct wasm_host *h, const struct wasm_argument *a)
{
    struct organism_value v = {0};
    struct mk_peer signer;
    struct mk_id domain;
    int rv = hashed_decode(h, &v, a[2], a[3]);

    memcpy(signer.b, a[0].p, sizeof signer.b);
    memcpy(domain.b, a[1].p, sizeof domain.b);
    if (rv == 0)
        rv = coa_verify(&signer, &domain, v.type, v.value, wasm_bytes(a[4]));
    return hashed_end(h, &v.arena, rv);
}

static int hashed_recode(struct mk_buf *out, const struct mk_type *t, uint64_t conversion,
                         struct mk_bytes in, struct mk_arena *arena)
{
    void *value = mk_arena_take(arena, t->size);
    int rv = MK_EINVALID;

    if (conversion == WASM_FROM_FLAT)
        rv = mk_decode_flat(value, t, in, arena, NULL);
    else if (conversion == WASM_TO_FLAT || conversion == WASM_KNOWN_TO_FLAT)
        rv = mk_decode_at(value, t, in, MK_REVISION_ANY, conversion == WASM_KNOWN_TO_FLAT, arena,
                          NULL);
    if (rv == 0)
        (conversion == WASM_FROM_FLAT ? mk_encode : mk_encode_flat)(out, t, value);
    return rv;
}

static uint64_t hashed_convert(struct wasm_host *h, const struct wasm_argument *a)
{
    const struct mk_type *t = NULL;
    struct mk_arena arena = {0};
    struct mk_buf out = {0};
    int rv = hashed_type(h, &t, a[0], a[2], &arena);

    if (rv == 0 && t != NULL && hashed_recode(&out, t, a[1].n, wasm_bytes(a[2]), &arena) != 0)
        rv = mk_fault(&h->error, MK_EINVALID, "the value does not fit its layout");
    mk_buf_done(&h->value);
    h->value = out;
    h->slots[WASM_SLOT_VALUE] = mk_buf_bytes(&h->value);
    wasm_host_charge(h, out.n);
    return hashed_end(h, &arena, rv);
}

/* --- signatures of other systems, and proofs -------------------------------------------------- */

static uint64_t hashed_verify_ed25519(struct wasm_host *h, const struct wasm_argument *a)
{
    return hashed_admits(h, a[1]) &&
           coa_verify_ed25519(wasm_bytes(a[0]), wasm_bytes(a[1]), wasm_bytes(a[2]));
}

static uint64_t hashed_verify_secp256k1(struct wasm_host *h, const struct wasm_argument *a)
{
    (void)h;
    return coa_verify_secp256k1(wasm_bytes(a[0]), wasm_bytes(a[1]), wasm_bytes(a[2]));
}

static int hashed_map(struct wasm_host *h, struct mk_surface_spec *io, struct wasm_argument name,
                      struct wasm_argument layout, struct mk_arena *arena)
{
    const struct mk_str text = wasm_text(name);

    if (layout.n > MK_TEXT_MAX || mk_validate(&mk_name_type, &text, NULL) != 0 ||
        organism_map_of_layout(io, wasm_text(layout), arena, NULL) != 0 ||
        wasm_type_check(io->key, NULL) != 0 || wasm_type_check(io->value, NULL) != 0)
        return mk_fault(&h->error, MK_EINVALID, "these are not the name and the layout of a map");
    io->name = mk_arena_str(arena, text).p;
    return 0;
}

static uint64_t hashed_verify_proof(struct wasm_host *h, const struct wasm_argument *a)
{
    struct mk_surface_spec map = {a[6].n & WASM_SURFACE_ORDERED ? MK_SURFACE_ORDERED
                                                                : MK_SURFACE_MAP};
    struct mk_arena arena = {0};
    struct mk_buf flat = {0};
    struct coa_proven p;
    int rv = hashed_map(h, &map, a[3], a[4], &arena);

    if (rv == 0 && (a[2].n > WASM_ARGUMENT_MAX || a[5].n > WASM_ARGUMENT_MAX))
        rv = mk_fault(&h->error, MK_EINVALID, "the anchor or the key is too large");
    if (rv == 0)
        rv = organism_encoded_verify_proof(&p, &flat, wasm_bytes(a[1]), wasm_bytes(a[2]), &map,
                                           wasm_bytes(a[5]), &h->error);
    if (rv == 0) {
        struct wasm_proven out = {p.version, p.time_ms, p.epoch, .present = p.present};

        memcpy(out.deployment, p.deployment.b, sizeof out.deployment);
        memcpy(a[0].p, &out, sizeof out);
        mk_buf_done(&h->value);
        h->value = flat;
        h->slots[WASM_SLOT_VALUE] = mk_buf_bytes(&h->value);
        wasm_host_charge(h, flat.n);
    }
    return hashed_end(h, &arena, rv == 0 || rv == MK_EINVALID ? rv : MK_EREFUSED);
}

const struct wasm_import wasm_crypto_imports[] = {
    {"blake3", "hb", 0, WASM_ALWAYS, 300, 2, hashed_blake3},
    {"sha256", "hb", 0, WASM_ALWAYS, 1000, 8, hashed_sha256},
    {"keccak256", "hb", 0, WASM_ALWAYS, 1500, 12, hashed_keccak256},
    {"digest", "hbb", WASM_I32, WASM_ALWAYS, 2000, 20, hashed_digest},
    {"convert", "bib", WASM_I32, WASM_ALWAYS, 2000, 20, hashed_convert},
    {"verify", "hhbbb", WASM_I32, WASM_ALWAYS, HASHED_SIGNATURE_FUEL, 20, hashed_verify},
    {"verify_ed25519", "bbb", WASM_I32, WASM_ALWAYS, HASHED_SIGNATURE_FUEL, 8,
     hashed_verify_ed25519},
    {"verify_secp256k1", "bbb", WASM_I32, WASM_ALWAYS, HASHED_SIGNATURE_FUEL, 0,
     hashed_verify_secp256k1},
    {"verify_proof", "pbbbbbi", WASM_I32, WASM_ALWAYS, HASHED_SIGNATURE_FUEL, 300,
     hashed_verify_proof},
    {0},
};
