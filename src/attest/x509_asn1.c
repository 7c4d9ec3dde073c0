/* x509_asn1.c - see the header. */
#include "attest/x509_asn1.h"

/* clang-format off */
ASN1_SEQUENCE(asn1_algorithm) = {
    ASN1_SIMPLE(struct asn1_algorithm, id, ASN1_OBJECT),
    ASN1_OPT(struct asn1_algorithm, curve, ASN1_OBJECT),
} static_ASN1_SEQUENCE_END_name(struct asn1_algorithm, asn1_algorithm)

ASN1_SEQUENCE(asn1_extension) = {
    DER_RAW(struct asn1_extension, id, V_ASN1_OBJECT),
    ASN1_OPT(struct asn1_extension, critical, ASN1_BOOLEAN),
    ASN1_SIMPLE(struct asn1_extension, value, ASN1_OCTET_STRING),
} static_ASN1_SEQUENCE_END_name(struct asn1_extension, asn1_extension)

ASN1_SEQUENCE(mk_asn1_constraints) = {
    ASN1_OPT(struct asn1_constraints, is_ca, ASN1_BOOLEAN),
    ASN1_OPT(struct asn1_constraints, path_len, ASN1_INTEGER),
} ASN1_SEQUENCE_END_name(struct asn1_constraints, mk_asn1_constraints)

ASN1_SEQUENCE(asn1_validity) = {
    ASN1_SIMPLE(struct asn1_validity, not_before, ASN1_TIME),
    ASN1_SIMPLE(struct asn1_validity, not_after, ASN1_TIME),
} static_ASN1_SEQUENCE_END_name(struct asn1_validity, asn1_validity)

ASN1_SEQUENCE(asn1_key) = {
    ASN1_SIMPLE(struct asn1_key, algorithm, asn1_algorithm),
    DER_RAW(struct asn1_key, point, V_ASN1_BIT_STRING),
} static_ASN1_SEQUENCE_END_name(struct asn1_key, asn1_key)

ASN1_SEQUENCE(asn1_cert_body) = {
    ASN1_EXP(struct asn1_cert_body, version, ASN1_INTEGER, 0),
    DER_RAW(struct asn1_cert_body, serial, V_ASN1_INTEGER),
    ASN1_SIMPLE(struct asn1_cert_body, algorithm, asn1_algorithm),
    ASN1_SIMPLE(struct asn1_cert_body, issuer, ASN1_SEQUENCE),
    ASN1_SIMPLE(struct asn1_cert_body, validity, asn1_validity),
    ASN1_SIMPLE(struct asn1_cert_body, subject, ASN1_SEQUENCE),
    ASN1_SIMPLE(struct asn1_cert_body, key, asn1_key),
    ASN1_EXP_SEQUENCE_OF(struct asn1_cert_body, extensions, asn1_extension, 3),
} static_ASN1_SEQUENCE_END_name(struct asn1_cert_body, asn1_cert_body)

ASN1_SEQUENCE(mk_asn1_cert) = {
    ASN1_SIMPLE(struct asn1_cert, body, asn1_cert_body),
    ASN1_SIMPLE(struct asn1_cert, algorithm, asn1_algorithm),
    DER_RAW(struct asn1_cert, signature, V_ASN1_BIT_STRING),
} ASN1_SEQUENCE_END_name(struct asn1_cert, mk_asn1_cert)

ASN1_SEQUENCE(asn1_revoked) = {
    DER_RAW(struct asn1_revoked, serial, V_ASN1_INTEGER),
    ASN1_SIMPLE(struct asn1_revoked, date, ASN1_TIME),
    ASN1_OPT(struct asn1_revoked, extensions, ASN1_SEQUENCE),
} static_ASN1_SEQUENCE_END_name(struct asn1_revoked, asn1_revoked)

ASN1_SEQUENCE(asn1_crl_body) = {
    ASN1_SIMPLE(struct asn1_crl_body, version, ASN1_INTEGER),
    ASN1_SIMPLE(struct asn1_crl_body, algorithm, asn1_algorithm),
    ASN1_SIMPLE(struct asn1_crl_body, issuer, ASN1_SEQUENCE),
    ASN1_SIMPLE(struct asn1_crl_body, this_update, ASN1_TIME),
    ASN1_SIMPLE(struct asn1_crl_body, next_update, ASN1_TIME),
    ASN1_SEQUENCE_OF_OPT(struct asn1_crl_body, revoked, asn1_revoked),
    ASN1_EXP_SEQUENCE_OF(struct asn1_crl_body, extensions, asn1_extension, 0),
} static_ASN1_SEQUENCE_END_name(struct asn1_crl_body, asn1_crl_body)

ASN1_SEQUENCE(mk_asn1_crl) = {
    ASN1_SIMPLE(struct asn1_crl, body, asn1_crl_body),
    ASN1_SIMPLE(struct asn1_crl, algorithm, asn1_algorithm),
    DER_RAW(struct asn1_crl, signature, V_ASN1_BIT_STRING),
} ASN1_SEQUENCE_END_name(struct asn1_crl, mk_asn1_crl)

ASN1_SEQUENCE(asn1_tcb_entry) = {
    DER_RAW(struct asn1_tcb_entry, id, V_ASN1_OBJECT),
    ASN1_SIMPLE(struct asn1_tcb_entry, value, ASN1_ANY),
} static_ASN1_SEQUENCE_END_name(struct asn1_tcb_entry, asn1_tcb_entry)

ASN1_ITEM_TEMPLATE(mk_asn1_tcb) =
    ASN1_EX_TEMPLATE_TYPE(ASN1_TFLG_SEQUENCE_OF, 0, entries, asn1_tcb_entry)
ASN1_ITEM_TEMPLATE_END(mk_asn1_tcb)
    /* clang-format on */
