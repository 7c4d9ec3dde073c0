/* openssl_names.h - names of OpenSSL 4.1 for the system's OpenSSL 3. */
#ifndef CRYPTO_OPENSSL_NAMES_H
#define CRYPTO_OPENSSL_NAMES_H

#include <openssl/asn1.h>

#if !OPENSSL_VERSION_PREREQ(4, 1)
#define ASN1_STRING_get_length(s) ((size_t)ASN1_STRING_length(s))
#define ASN1_STRING_set1_data(s, data, n) ASN1_STRING_set(s, data, (int)(n))
#endif

#endif
