/* x509_platform.c - the SGX extension of a PCK certificate: SEQUENCE OF { oid, value }, where
 * the oid's last arcs say what it is: 2 the TCB (.1 to .16 components, .17 PCESVN, .18
 * CPUSVN), 3 the PCE's id, 4 the FMSPC. Unneeded entries are skipped; each required one must appear
 * exactly once. */
#include "attest/x509.h"
#include "attest/x509_asn1.h"

#include <string.h>

static const uint8_t prefix[] = {0x2a, 0x86, 0x48, 0x86, 0xf8, 0x4d, 1, 13, 1};

enum { ARC_TCB = 2, ARC_PCE_ID = 3, ARC_FMSPC = 4, TCB_PCE_SVN = 17, TCB_CPU_SVN = 18 };

/* The arc below the prefix and `above` (0: none), or 0 when it is another oid. */
static unsigned platform_arc(struct mk_bytes oid, unsigned above)
{
    size_t n = sizeof prefix + (above > 0);

    if (oid.n != n + 1 || memcmp(oid.p, prefix, sizeof prefix) != 0 ||
        (above > 0 && oid.p[n - 1] != above) || oid.p[n] >= 0x80)
        return 0;
    return oid.p[n];
}

/* Sets the arc's bit in *seen; false when it was set. */
static bool platform_first(uint32_t *seen, unsigned arc)
{
    uint32_t bit = arc > 0 && arc < 32 ? 1u << arc : 0;
    bool first = (*seen & bit) == 0;

    *seen |= bit;
    return first;
}

static bool platform_copy(uint8_t *ret, size_t n, struct mk_bytes b)
{
    if (b.n == n)
        memcpy(ret, b.p, n);
    return b.n == n;
}

static bool platform_tcb_entry(struct x509_platform *p, unsigned arc, const ASN1_TYPE *value)
{
    uint32_t v;

    if (arc == TCB_CPU_SVN)
        return ASN1_TYPE_get(value) == V_ASN1_OCTET_STRING &&
               platform_copy(p->cpu_svn, sizeof p->cpu_svn,
                             mk_der_bytes(value->value.octet_string));
    if (arc < 1 || arc > TCB_PCE_SVN || ASN1_TYPE_get(value) != V_ASN1_INTEGER ||
        !mk_der_u32(&v, value->value.integer) || v > (arc == TCB_PCE_SVN ? UINT16_MAX : UINT8_MAX))
        return false;
    if (arc == TCB_PCE_SVN)
        p->pce_svn = (uint16_t)v;
    else
        p->svn[arc - 1] = (uint8_t)v;
    return true;
}

static bool platform_tcb(struct x509_platform *p, struct mk_bytes der)
{
    OPENSSL_STACK *entries = mk_der_decode(mk_asn1_tcb_it(), der);
    bool ok = entries != NULL && OPENSSL_sk_num(entries) == TCB_CPU_SVN;
    uint32_t seen = 0;

    for (int i = 0; ok && i < TCB_CPU_SVN; i++) {
        const struct asn1_tcb_entry *e = OPENSSL_sk_value(entries, i);
        unsigned arc = platform_arc(mk_der_bytes(e->id), ARC_TCB);

        ok = platform_first(&seen, arc) && platform_tcb_entry(p, arc, e->value);
    }
    ASN1_item_free((ASN1_VALUE *)entries, mk_asn1_tcb_it());
    return ok;
}

/* Unneeded values are not decoded: what an ASN1_ANY may hold depends on OpenSSL's version. */
static bool platform_entry(struct x509_platform *p, unsigned arc, struct mk_bytes value)
{
    struct mk_bytes b;

    if (arc == ARC_TCB)
        return platform_tcb(p, value);
    if (arc != ARC_PCE_ID && arc != ARC_FMSPC)
        return mk_der_take_any(&value, &b) && value.n == 0;
    return mk_der_take(&value, &b, V_ASN1_OCTET_STRING) && value.n == 0 &&
           (arc == ARC_PCE_ID ? platform_copy(p->pce_id, sizeof p->pce_id, b)
                              : platform_copy(p->fmspc, sizeof p->fmspc, b));
}

int mk_x509_platform_parse(struct x509_platform *ret, struct mk_bytes sgx, struct mk_fault *reterr)
{
    struct mk_bytes entries, entry, oid;
    struct x509_platform p = {0};
    uint32_t seen = 0;
    bool ok = mk_der_take(&sgx, &entries, DER_SEQUENCE) && sgx.n == 0;

    while (ok && entries.n > 0) {
        ok = mk_der_take(&entries, &entry, DER_SEQUENCE) &&
             mk_der_take(&entry, &oid, V_ASN1_OBJECT) &&
             platform_first(&seen, platform_arc(oid, 0)) &&
             platform_entry(&p, platform_arc(oid, 0), entry);
    }
    if (!ok || (seen & 0x1c) != 0x1c)
        return mk_fault(reterr, MK_EMALFORMED,
                        "PCK certificate: its SGX extension lacks TCB, PCE id or FMSPC");
    *ret = p;
    return 0;
}
