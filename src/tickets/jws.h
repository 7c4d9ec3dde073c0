/* jws.h - a compact JWS taken apart; nothing in it is verified yet. */
#ifndef TICKETS_JWS_H
#define TICKETS_JWS_H

#include <mosaik/jws.h>

struct mk_jws {
    char alg[12];            /* as the header says */
    struct mk_bytes message; /* what is signed; lent from the token */
    struct mk_str payload;   /* base64url; lent from the token */
    struct mk_buf signature;
};

/** Splits it, reads the header, decodes the signature. On success mk_jws_done(). */
[[nodiscard]] int mk_jws_open(struct mk_jws *ret, struct mk_bytes token, struct mk_fault *reterr);
void mk_jws_done(struct mk_jws *j);
/** 0; MK_EINVALID: the key is no point of its curve; MK_ESIGNATURE. key has the algorithm's length.
 */
[[nodiscard]] int mk_jws_signature_check(enum mk_jws_alg alg, struct mk_bytes key,
                                         const struct mk_jws *j);
/** Appends the payload: only after its signature was checked. */
int mk_jws_payload(struct mk_buf *ret, const struct mk_jws *j, struct mk_fault *reterr);
/** "EdDSA" for "Ed25519", its name in RFC 9864; any other name as it is. */
struct mk_str mk_jws_alg_canonical(struct mk_str name);

#endif
