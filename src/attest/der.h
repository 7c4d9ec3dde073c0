/* der.h - OpenSSL's ASN.1 decoder, restricted to DER (X.690).
 *
 * OpenSSL also accepts BER and trailing bytes. These functions do not, and they leave its error
 * queue empty. A failure to allocate inside OpenSSL counts as malformed input. */
#ifndef ATTEST_DER_H
#define ATTEST_DER_H

#include <mosaik/bytes.h>

#include <openssl/asn1t.h>

/** A field of a template: a primitive value with this universal tag. Its content is not
 * interpreted, and is stored in an ASN1_STRING. */
#define DER_RAW(type, field, tag) \
    ASN1_EX_TYPE(ASN1_TFLG_IMPTAG | ASN1_TFLG_UNIVERSAL, tag, type, field, ASN1_OCTET_STRING)

/** Decodes all of der; given, freed with ASN1_item_free(). NULL unless encoding the result gives
 * der again. OpenSSL copies a field of type ASN1_SEQUENCE, or a SEQUENCE in an ASN1_ANY, with its
 * header and without checking it: see mk_der_is_sequence(). `type` must not cache its encoding,
 * as X509 and X509_NAME do. */
[[nodiscard]] void *mk_der_decode(const ASN1_ITEM *type, struct mk_bytes der);

/** The bytes of a string, lent from it; the pointer is never NULL. */
struct mk_bytes mk_der_bytes(const ASN1_STRING *s);
/** Has this field of type ASN1_SEQUENCE a header in DER? */
bool mk_der_is_sequence(const ASN1_STRING *s);
/** False unless it is in 0 to UINT32_MAX. */
bool mk_der_u32(uint32_t *ret, const ASN1_INTEGER *value);
/** Unix seconds. False unless it is in whole seconds, ends in Z, and is not before 1970. */
bool mk_der_time(uint64_t *ret, const ASN1_TIME *value);

/* For values that are read only in part. */

enum {
    DER_SEQUENCE = V_ASN1_CONSTRUCTED | V_ASN1_SEQUENCE,
    DER_SET = V_ASN1_CONSTRUCTED | V_ASN1_SET,
};

/** Removes the first value from *io, and lends its content. False, with nothing changed, unless
 * it is complete, begins with the byte `tag`, and has a header in DER. */
bool mk_der_take(struct mk_bytes *io, struct mk_bytes *ret, uint8_t tag);
/** The same for any first byte, which counts as the whole tag. */
bool mk_der_take_any(struct mk_bytes *io, struct mk_bytes *ret);

#endif /* ATTEST_DER_H */
