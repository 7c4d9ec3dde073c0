/* x509.c - see the header.
 *
 * A reader of its own instead of OpenSSL's: d2i_X509() costs as much as one and a half
 * verifications (it decodes the key through its provider stack), and takes many shapes that
 * Intel never issues. The signatures are OpenSSL's business. */
#include "attest/x509.h"

#include "attest/der.h"

#include <string.h>

#define OID(...) MK_BYTES(((const uint8_t[]){__VA_ARGS__}), sizeof((const uint8_t[]){__VA_ARGS__}))
#define OID_ECDSA_SHA256 OID(0x2a, 0x86, 0x48, 0xce, 0x3d, 4, 3, 2)
#define OID_EC_PUBLIC_KEY OID(0x2a, 0x86, 0x48, 0xce, 0x3d, 2, 1)
#define OID_P256 OID(0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7)
#define OID_COMMON_NAME OID(0x55, 4, 3)

/* SEQUENCE { ecdsa-with-SHA256 }, no parameters. */
static bool x509_algorithm(struct der *d)
{
    struct der in = mk_der_enter(d, DER_SEQUENCE);

    return mk_der_take_oid(&in, OID_ECDSA_SHA256) && mk_der_done(&in);
}

static void x509_key(struct der *d, uint8_t ret[64])
{
    struct der in = mk_der_enter(d, DER_SEQUENCE), alg = mk_der_enter(&in, DER_SEQUENCE);
    bool ok = mk_der_take_oid(&alg, OID_EC_PUBLIC_KEY) && mk_der_take_oid(&alg, OID_P256) &&
              mk_der_done(&alg);
    struct mk_bytes point = mk_der_take_bits(&in);

    if (!ok || !mk_der_done(&in) || point.n != 65 || point.p[0] != 4) {
        d->bad = true;
        return;
    }
    memcpy(ret, point.p + 1, 64);
}

static struct mk_bytes x509_serial(struct der *d)
{
    struct mk_bytes s = mk_der_take(d, DER_INTEGER);

    if (s.n == 0 || s.n > 21)
        d->bad = true;
    return s;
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

/* A bit string of at most 9 bits; bit 0 is the first. */
static bool x509_extension_usage(struct x509_cert *c, struct mk_bytes value)
{
    struct der d = mk_der_of(value);
    struct mk_bytes b = mk_der_take(&d, DER_BIT_STRING);

    if (!mk_der_done(&d) || b.n < 2 || b.n > 3 || b.p[0] > 7)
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
    struct der d = mk_der_of(value), in = mk_der_enter(&d, DER_SEQUENCE);

    if (mk_der_peek(&in) == DER_BOOLEAN)
        c->is_ca = mk_der_take_bool(&in);
    if (mk_der_peek(&in) == DER_INTEGER)
        c->path_len = mk_der_take_u32(&in);
    return mk_der_done(&in) && mk_der_done(&d);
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

/* [3] { SEQUENCE OF SEQUENCE { oid, [critical], OCTET STRING } } */
static void x509_extensions(struct der *d, struct x509_cert *c)
{
    struct der outer = mk_der_enter(d, DER_CONTEXT_3), list = mk_der_enter(&outer, DER_SEQUENCE);
    bool seen[N_EXTENSIONS] = {false};

    while (mk_der_more(&list)) {
        struct der e = mk_der_enter(&list, DER_SEQUENCE);
        enum extension which = x509_extension_of(mk_der_take(&e, DER_OID));
        bool critical = mk_der_peek(&e) == DER_BOOLEAN && mk_der_take_bool(&e);
        struct mk_bytes value = mk_der_take(&e, DER_OCTET_STRING);

        if (!mk_der_done(&e) || (which != EXT_OTHER && seen[which]) ||
            !x509_extension_take(c, which, critical, value))
            list.bad = true;
        seen[which] = true;
    }
    if (!mk_der_done(&list) || !mk_der_done(&outer))
        d->bad = true;
}

/* --- certificates --------------------------------------------------------------------------- */

static bool x509_tbs(struct x509_cert *c)
{
    struct der d = mk_der_of(c->signed_part), t = mk_der_enter(&d, DER_SEQUENCE),
               version = mk_der_enter(&t, DER_CONTEXT_0), validity;
    bool ok = mk_der_take_u32(&version) == 2 && mk_der_done(&version);

    c->serial = x509_serial(&t);
    ok &= x509_algorithm(&t);
    c->issuer = mk_der_take_whole(&t, DER_SEQUENCE);
    validity = mk_der_enter(&t, DER_SEQUENCE);
    c->not_before = mk_der_take_time(&validity);
    c->not_after = mk_der_take_time(&validity);
    ok &= mk_der_done(&validity);
    c->subject = mk_der_take_whole(&t, DER_SEQUENCE);
    x509_key(&t, c->key);
    x509_extensions(&t, c);
    return ok && mk_der_done(&t) && mk_der_done(&d);
}

int mk_x509_cert_parse(struct x509_cert *ret, struct mk_bytes der, struct mk_fault *reterr)
{
    struct der d = mk_der_of(der), in = mk_der_enter(&d, DER_SEQUENCE);
    struct x509_cert c = {.der = der, .path_len = UINT32_MAX};
    bool ok;

    if (der.n > X509_DER_MAX)
        return mk_fault(reterr, MK_ELIMIT, "certificate: longer than %u bytes", X509_DER_MAX);
    c.signed_part = mk_der_take_whole(&in, DER_SEQUENCE);
    ok = x509_algorithm(&in);
    c.signature = mk_der_take_bits(&in);
    if (!ok || !mk_der_done(&in) || !mk_der_done(&d) || !x509_tbs(&c))
        return mk_fault(reterr, MK_EMALFORMED,
                        "certificate: not in Intel's format (X.509 v3, ECDSA P-256)");
    *ret = c;
    return 0;
}

const char *mk_x509_common_name(struct mk_bytes name, char out[64])
{
    struct der d = mk_der_of(name), n = mk_der_enter(&d, DER_SEQUENCE);

    out[0] = '\0';
    while (mk_der_more(&n)) {
        struct der set = mk_der_enter(&n, DER_SET), pair = mk_der_enter(&set, DER_SEQUENCE);
        bool cn = mk_der_take_oid(&pair, OID_COMMON_NAME);
        int tag = mk_der_peek(&pair);
        struct mk_bytes text = mk_der_take(&pair, tag < 0 ? 0 : (uint8_t)tag);

        if (cn && text.n < 64) {
            for (size_t i = 0; i < text.n; i++)
                out[i] = text.p[i] >= 0x20 && text.p[i] < 0x7f ? (char)text.p[i] : '?';
            out[text.n] = '\0';
            break;
        }
    }
    return out;
}

/* --- revocation lists ---------------------------------------------------------------------- */

/* Each entry: serial, date, extensions of which none is read. */
static bool x509_crl_entry(struct der *list)
{
    struct der e = mk_der_enter(list, DER_SEQUENCE);

    x509_serial(&e);
    mk_der_take_time(&e);
    if (mk_der_more(&e))
        mk_der_take(&e, DER_SEQUENCE);
    return mk_der_done(&e);
}

/* CRL number and authority key alone are known; a critical one could limit the list's scope. */
static bool x509_crl_extensions(struct der *t)
{
    struct der outer = mk_der_enter(t, DER_CONTEXT_0), list = mk_der_enter(&outer, DER_SEQUENCE);

    while (mk_der_more(&list)) {
        struct der e = mk_der_enter(&list, DER_SEQUENCE);

        mk_der_take(&e, DER_OID);
        if (mk_der_peek(&e) == DER_BOOLEAN && mk_der_take_bool(&e))
            return false;
        mk_der_take(&e, DER_OCTET_STRING);
        if (!mk_der_done(&e))
            return false;
    }
    return mk_der_done(&list) && mk_der_done(&outer);
}

static bool x509_crl_tbs(struct x509_crl *c)
{
    struct der d = mk_der_of(c->signed_part), t = mk_der_enter(&d, DER_SEQUENCE), list;
    bool ok = mk_der_take_u32(&t) == 1;

    ok &= x509_algorithm(&t);
    c->issuer = mk_der_take_whole(&t, DER_SEQUENCE);
    c->this_update = mk_der_take_time(&t);
    c->next_update = mk_der_take_time(&t);
    if (mk_der_peek(&t) == DER_SEQUENCE)
        c->revoked = mk_der_take(&t, DER_SEQUENCE);
    list = mk_der_of(c->revoked);
    while (mk_der_more(&list)) {
        if (!x509_crl_entry(&list))
            return false;
    }
    return ok && mk_der_done(&list) && x509_crl_extensions(&t) && mk_der_done(&t) &&
           mk_der_done(&d);
}

int mk_x509_crl_parse(struct x509_crl *ret, struct mk_bytes der, struct mk_fault *reterr)
{
    struct der d = mk_der_of(der), in = mk_der_enter(&d, DER_SEQUENCE);
    struct x509_crl c = {.der = der};
    bool ok;

    c.signed_part = mk_der_take_whole(&in, DER_SEQUENCE);
    ok = x509_algorithm(&in);
    c.signature = mk_der_take_bits(&in);
    if (!ok || !mk_der_done(&in) || !mk_der_done(&d) || !x509_crl_tbs(&c))
        return mk_fault(reterr, MK_EMALFORMED,
                        "revocation list: not in Intel's format (X.509 v2, ECDSA P-256)");
    *ret = c;
    return 0;
}

/* The entries were checked when the list was parsed: here only their serials are read. */
bool mk_x509_crl_lists(const struct x509_crl *crl, struct mk_bytes serial)
{
    struct der list = mk_der_of(crl->revoked);

    while (mk_der_more(&list)) {
        struct der e = mk_der_enter(&list, DER_SEQUENCE);

        if (mk_bytes_eq(mk_der_take(&e, DER_INTEGER), serial))
            return true;
    }
    return false;
}
