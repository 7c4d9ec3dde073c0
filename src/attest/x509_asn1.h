/* x509_asn1.h - Intel's certificates and revocation lists as types for OpenSSL's ASN.1 decoder.
 *
 * The fields are those of RFC 5280, sections 4.1 and 5.1, that Intel's profile has. Only those
 * marked optional can be NULL. x509.h says why OpenSSL's own X509 and X509_CRL are not used. */
#ifndef ATTEST_X509_ASN1_H
#define ATTEST_X509_ASN1_H

#include "attest/der.h"

struct asn1_algorithm {
    ASN1_OBJECT *id;
    ASN1_OBJECT *curve; /* optional */
};

struct asn1_extension {
    ASN1_STRING *id;
    ASN1_BOOLEAN critical; /* -1 when absent */
    ASN1_OCTET_STRING *value;
};

struct asn1_constraints {
    ASN1_BOOLEAN is_ca;     /* -1 when absent */
    ASN1_INTEGER *path_len; /* optional */
};

struct asn1_validity {
    ASN1_TIME *not_before, *not_after;
};

struct asn1_key {
    struct asn1_algorithm *algorithm;
    ASN1_STRING *point;
};

struct asn1_cert_body {
    ASN1_INTEGER *version;
    ASN1_STRING *serial;
    struct asn1_algorithm *algorithm;
    ASN1_STRING *issuer;
    struct asn1_validity *validity;
    ASN1_STRING *subject;
    struct asn1_key *key;
    OPENSSL_STACK *extensions; /* of struct asn1_extension */
};

struct asn1_cert {
    struct asn1_cert_body *body;
    struct asn1_algorithm *algorithm;
    ASN1_STRING *signature;
};

struct asn1_revoked {
    ASN1_STRING *serial;
    ASN1_TIME *date;
    ASN1_STRING *extensions; /* optional */
};

struct asn1_crl_body {
    ASN1_INTEGER *version;
    struct asn1_algorithm *algorithm;
    ASN1_STRING *issuer;
    ASN1_TIME *this_update, *next_update;
    OPENSSL_STACK *revoked;    /* optional; of struct asn1_revoked */
    OPENSSL_STACK *extensions; /* of struct asn1_extension */
};

struct asn1_crl {
    struct asn1_crl_body *body;
    struct asn1_algorithm *algorithm;
    ASN1_STRING *signature;
};

/** An entry of the TCB in a PCK certificate's SGX extension. */
struct asn1_tcb_entry {
    ASN1_STRING *id;
    ASN1_TYPE *value;
};

const ASN1_ITEM *mk_asn1_cert_it(void);
const ASN1_ITEM *mk_asn1_crl_it(void);
const ASN1_ITEM *mk_asn1_constraints_it(void);
/** An OPENSSL_STACK of struct asn1_tcb_entry. */
const ASN1_ITEM *mk_asn1_tcb_it(void);

#endif /* ATTEST_X509_ASN1_H */
