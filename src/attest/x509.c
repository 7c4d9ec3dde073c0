/* x509.c - checks what OpenSSL decoded against Intel's profile: see the header. */
#include "attest/x509.h"

#include "attest/x509_asn1.h"

#include <openssl/objects.h>
#include <string.h>

#define OID(...) MK_BYTES(((const uint8_t[]){__VA_ARGS__}), sizeof((const uint8_t[]){__VA_ARGS__}))
#define OID_COMMON_NAME OID(0x55, 4, 3)

static bool x509_version_is(const ASN1_INTEGER *version, uint32_t wanted)
{
    uint32_t v;

    return mk_der_u32(&v, version) && v == wanted;
}

static bool x509_is_ecdsa_sha256(const struct asn1_algorithm *a)
{
    return OBJ_obj2nid(a->id) == NID_ecdsa_with_SHA256 && a->curve == NULL;
}

static bool x509_is_serial(const ASN1_STRING *serial)
{
    const size_t n = mk_der_bytes(serial).n;

    return n > 0 && n <= 21;
}

/* OpenSSL takes any other byte for TRUE as well. */
static bool x509_is_boolean(ASN1_BOOLEAN b)
{
    return b == -1 || b == 0 || b == 0xff;
}

/* A bit string without unused bits. */
static bool x509_bits(struct mk_bytes *ret, const ASN1_STRING *bits)
{
    struct mk_bytes b = mk_der_bytes(bits);

    if (b.n == 0 || b.p[0] != 0)
        return false;
    *ret = MK_BYTES(b.p + 1, b.n - 1);
    return true;
}

static bool x509_name(struct mk_bytes *ret, const ASN1_STRING *name)
{
    *ret = mk_der_bytes(name);
    return mk_der_is_sequence(name);
}

static bool x509_key(uint8_t ret[64], const struct asn1_key *key)
{
    struct mk_bytes point;

    if (OBJ_obj2nid(key->algorithm->id) != NID_X9_62_id_ecPublicKey ||
        OBJ_obj2nid(key->algorithm->curve) != NID_X9_62_prime256v1 ||
        !x509_bits(&point, key->point) || point.n != 65 || point.p[0] != 4)
        return false;
    memcpy(ret, point.p + 1, 64);
    return true;
}

/* The first field of a certificate or list, with its header. */
static bool x509_signed_part(struct mk_bytes *ret, struct mk_bytes der)
{
    struct mk_bytes content, rest, body;

    if (!mk_der_take(&der, &content, DER_SEQUENCE))
        return false;
    rest = content;
    if (!mk_der_take(&rest, &body, DER_SEQUENCE))
        return false;
    *ret = MK_BYTES(content.p, content.n - rest.n);
    return true;
}

/* --- extensions --------------------------------------------------------------------------- */

enum extension { EXT_SGX, EXT_USAGE, EXT_CONSTRAINTS, EXT_OTHER, N_EXTENSIONS };

static enum extension x509_extension_of(struct mk_bytes oid)
{
    if (mk_bytes_eq(oid, OID(0x2a, 0x86, 0x48, 0x86, 0xf8, 0x4d, 1, 13, 1)))
        return EXT_SGX;
    if (mk_bytes_eq(oid, OID(0x55, 0x1d, 15)))
        return EXT_USAGE;
    if (mk_bytes_eq(oid, OID(0x55, 0x1d, 19)))
        return EXT_CONSTRAINTS;
    return EXT_OTHER;
}

/* A bit string of one or two bytes; bit 0 is the first. */
static bool x509_extension_usage(struct x509_cert *c, struct mk_bytes value)
{
    struct mk_bytes b;

    if (!mk_der_take(&value, &b, V_ASN1_BIT_STRING) || value.n > 0 || b.n < 2 || b.n > 3 ||
        b.p[0] > 7)
        return false;
    c->has_usage = true;
    for (unsigned i = 0; i < 8 * (b.n - 1); i++) {
        if (b.p[1 + i / 8] & (0x80u >> i % 8))
            c->usage |= 1u << i;
    }
    return true;
}

static bool x509_extension_constraints(struct x509_cert *c, struct mk_bytes value)
{
    struct asn1_constraints *v = mk_der_decode(mk_asn1_constraints_it(), value);
    bool ok = v != NULL && x509_is_boolean(v->is_ca) &&
              (v->path_len == NULL || mk_der_u32(&c->path_len, v->path_len));

    c->is_ca = ok && v->is_ca > 0;
    ASN1_item_free((ASN1_VALUE *)v, mk_asn1_constraints_it());
    return ok;
}

static bool x509_extension_take(struct x509_cert *c, enum extension which, bool critical,
                                struct mk_bytes value)
{
    switch (which) {
    case EXT_SGX:
        c->sgx = value;
        return true;
    case EXT_USAGE:
        return x509_extension_usage(c, value);
    case EXT_CONSTRAINTS:
        return x509_extension_constraints(c, value);
    case EXT_OTHER:
    case N_EXTENSIONS:
        break;
    }
    return !critical;
}

static bool x509_extensions(struct x509_cert *c, const OPENSSL_STACK *extensions)
{
    bool seen[N_EXTENSIONS] = {false};

    for (int i = 0; i < OPENSSL_sk_num(extensions); i++) {
        const struct asn1_extension *e = OPENSSL_sk_value(extensions, i);
        enum extension which = x509_extension_of(mk_der_bytes(e->id));

        if (!x509_is_boolean(e->critical) || (which != EXT_OTHER && seen[which]) ||
            !x509_extension_take(c, which, e->critical > 0, mk_der_bytes(e->value)))
            return false;
        seen[which] = true;
    }
    return true;
}

/* --- certificates --------------------------------------------------------------------------- */

static bool x509_cert_body(struct x509_cert *c, const struct asn1_cert_body *b)
{
    c->serial = mk_der_bytes(b->serial);
    return x509_version_is(b->version, 2) && x509_is_serial(b->serial) &&
           x509_is_ecdsa_sha256(b->algorithm) && x509_name(&c->issuer, b->issuer) &&
           mk_der_time(&c->not_before, b->validity->not_before) &&
           mk_der_time(&c->not_after, b->validity->not_after) &&
           x509_name(&c->subject, b->subject) && x509_key(c->key, b->key) &&
           x509_extensions(c, b->extensions);
}

int mk_x509_cert_parse(struct x509_cert *ret, struct mk_bytes der, struct mk_fault *reterr)
{
    struct x509_cert c = {.der = der, .path_len = UINT32_MAX};

    if (der.n > X509_DER_MAX)
        return mk_fault(reterr, MK_ELIMIT, "certificate: longer than %u bytes", X509_DER_MAX);
    c.decoded = mk_der_decode(mk_asn1_cert_it(), der);
    if (c.decoded == NULL || !x509_cert_body(&c, c.decoded->body) ||
        !x509_is_ecdsa_sha256(c.decoded->algorithm) ||
        !x509_bits(&c.signature, c.decoded->signature) || !x509_signed_part(&c.signed_part, der)) {
        mk_x509_cert_done(&c);
        return mk_fault(reterr, MK_EMALFORMED,
                        "certificate: not in Intel's format (X.509 v3, ECDSA P-256)");
    }
    *ret = c;
    return 0;
}

void mk_x509_cert_done(struct x509_cert *c)
{
    ASN1_item_free((ASN1_VALUE *)c->decoded, mk_asn1_cert_it());
    *c = (struct x509_cert){0};
}

/* A name can hold anything, so whatever is not SET { SEQUENCE { commonName, ... is skipped. */
const char *mk_x509_common_name(struct mk_bytes name, char out[64])
{
    struct mk_bytes sets = {0}, set, pair, id, text;

    out[0] = '\0';
    mk_der_take(&name, &sets, DER_SEQUENCE);
    while (mk_der_take(&sets, &set, DER_SET)) {
        if (!mk_der_take(&set, &pair, DER_SEQUENCE) || !mk_der_take(&pair, &id, V_ASN1_OBJECT) ||
            !mk_bytes_eq(id, OID_COMMON_NAME))
            continue;
        if (!mk_der_take_any(&pair, &text))
            break;
        if (text.n < 64) {
            for (size_t i = 0; i < text.n; i++)
                out[i] = text.p[i] >= 0x20 && text.p[i] < 0x7f ? (char)text.p[i] : '?';
            out[text.n] = '\0';
            break;
        }
    }
    return out;
}

/* --- revocation lists ---------------------------------------------------------------------- */

/* No extension of an entry is read. */
static bool x509_crl_entries(const OPENSSL_STACK *revoked)
{
    for (int i = 0; i < OPENSSL_sk_num(revoked); i++) {
        const struct asn1_revoked *e = OPENSSL_sk_value(revoked, i);
        uint64_t date;

        if (!x509_is_serial(e->serial) || !mk_der_time(&date, e->date) ||
            (e->extensions != NULL && !mk_der_is_sequence(e->extensions)))
            return false;
    }
    return true;
}

/* None is read, and a critical one could limit the list's scope. */
static bool x509_crl_extensions(const OPENSSL_STACK *extensions)
{
    for (int i = 0; i < OPENSSL_sk_num(extensions); i++) {
        const struct asn1_extension *e = OPENSSL_sk_value(extensions, i);

        if (e->critical > 0)
            return false;
    }
    return true;
}

static bool x509_crl_body(struct x509_crl *c, const struct asn1_crl_body *b)
{
    return x509_version_is(b->version, 1) && x509_is_ecdsa_sha256(b->algorithm) &&
           x509_name(&c->issuer, b->issuer) && mk_der_time(&c->this_update, b->this_update) &&
           mk_der_time(&c->next_update, b->next_update) && x509_crl_entries(b->revoked) &&
           x509_crl_extensions(b->extensions);
}

int mk_x509_crl_parse(struct x509_crl *ret, struct mk_bytes der, struct mk_fault *reterr)
{
    struct x509_crl c = {.der = der, .decoded = mk_der_decode(mk_asn1_crl_it(), der)};

    if (c.decoded == NULL || !x509_crl_body(&c, c.decoded->body) ||
        !x509_is_ecdsa_sha256(c.decoded->algorithm) ||
        !x509_bits(&c.signature, c.decoded->signature) || !x509_signed_part(&c.signed_part, der)) {
        mk_x509_crl_done(&c);
        return mk_fault(reterr, MK_EMALFORMED,
                        "revocation list: not in Intel's format (X.509 v2, ECDSA P-256)");
    }
    *ret = c;
    return 0;
}

void mk_x509_crl_done(struct x509_crl *crl)
{
    ASN1_item_free((ASN1_VALUE *)crl->decoded, mk_asn1_crl_it());
    *crl = (struct x509_crl){0};
}

bool mk_x509_crl_lists(const struct x509_crl *crl, struct mk_bytes serial)
{
    const OPENSSL_STACK *revoked = crl->decoded->body->revoked;

    for (int i = 0; i < OPENSSL_sk_num(revoked); i++) {
        const struct asn1_revoked *e = OPENSSL_sk_value(revoked, i);

        if (mk_bytes_eq(mk_der_bytes(e->serial), serial))
            return true;
    }
    return false;
}
