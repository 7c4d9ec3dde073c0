/* der.c - see the header. */
#include "attest/der.h"

#include "attest/dates.h"
#include "crypto/openssl_names.h"

#include <openssl/err.h>

#define DER_MAX 0xffffffu /* bytes; keeps every length within OpenSSL's int */

void *mk_der_decode(const ASN1_ITEM *type, struct mk_bytes der)
{
    const uint8_t *p = der.p;
    uint8_t *again = NULL;
    ASN1_VALUE *value;
    int n;

    if (der.n == 0 || der.n > DER_MAX)
        return NULL;
    value = ASN1_item_d2i(NULL, &p, (long)der.n, type);
    n = value != NULL ? ASN1_item_i2d(value, &again, type) : 0;
    if (n <= 0 || !mk_bytes_eq(MK_BYTES(again, (size_t)n), der)) {
        ASN1_item_free(value, type);
        value = NULL;
        ERR_clear_error();
    }
    OPENSSL_free(again);
    return value;
}

struct mk_bytes mk_der_bytes(const ASN1_STRING *s)
{
    const size_t n = ASN1_STRING_get_length(s);

    return n > 0 ? MK_BYTES(ASN1_STRING_get0_data(s), n) : MK_BYTES("", 0);
}

bool mk_der_is_sequence(const ASN1_STRING *s)
{
    struct mk_bytes rest = mk_der_bytes(s), content;

    return mk_der_take(&rest, &content, DER_SEQUENCE) && rest.n == 0;
}

bool mk_der_u32(uint32_t *ret, const ASN1_INTEGER *value)
{
    uint64_t v;

    if (ASN1_INTEGER_get_uint64(&v, value) != 1 || v > UINT32_MAX) {
        ERR_clear_error();
        return false;
    }
    *ret = (uint32_t)v;
    return true;
}

bool mk_der_time(uint64_t *ret, const ASN1_TIME *value)
{
    struct mk_bytes text = mk_der_bytes(value);
    size_t n = ASN1_STRING_type(value) == V_ASN1_UTCTIME ? 13 : 15;
    struct tm t;

    if (text.n != n || text.p[n - 1] != 'Z' || ASN1_TIME_to_tm(value, &t) != 1) {
        ERR_clear_error();
        return false;
    }
    return mk_date_to_unix(ret, &(struct date){(unsigned)(t.tm_year + 1900), (unsigned)t.tm_mon + 1,
                                               (unsigned)t.tm_mday, (unsigned)t.tm_hour,
                                               (unsigned)t.tm_min, (unsigned)t.tm_sec}) == 0;
}

bool mk_der_take(struct mk_bytes *io, struct mk_bytes *ret, uint8_t tag)
{
    const uint8_t *p = io->p;
    int number, tag_class;
    size_t whole;
    long n;

    if (io->n == 0 || io->n > DER_MAX || io->p[0] != tag)
        return false;
    /* Any other bit of the result means an error or an indefinite length. */
    if ((ASN1_get_object(&p, &n, &number, &tag_class, (long)io->n) & ~V_ASN1_CONSTRUCTED) != 0) {
        ERR_clear_error();
        return false;
    }
    whole = (size_t)(p - io->p) + (size_t)n;
    if (whole != (size_t)ASN1_object_size(0, (int)n, number))
        return false;
    *ret = MK_BYTES(p, (size_t)n);
    *io = MK_BYTES(io->p + whole, io->n - whole);
    return true;
}

/* OpenSSL would take some first bytes for the start of a longer tag, so it reads a copy. */
bool mk_der_take_any(struct mk_bytes *io, struct mk_bytes *ret)
{
    struct mk_bytes rest, content;
    struct mk_buf copy = {0};
    bool ok;

    if (io->n == 0)
        return false;
    mk_buf_put(&copy, io->p, io->n);
    copy.p[0] = V_ASN1_OCTET_STRING;
    rest = mk_buf_bytes(&copy);
    ok = mk_der_take(&rest, &content, V_ASN1_OCTET_STRING);
    if (ok) {
        *ret = MK_BYTES(io->p + (content.p - copy.p), content.n);
        *io = MK_BYTES(ret->p + ret->n, rest.n);
    }
    mk_buf_done(&copy);
    return ok;
}
