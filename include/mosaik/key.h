/* key.h - ed25519 peer keys (RFC 8032, cofactorless, S < L, canonical A and R,
 * neither of small order: spec/identity.md, "ACL composition"). */
#ifndef MOSAIK_KEY_H
#define MOSAIK_KEY_H

#include <mosaik/error.h>
#include <mosaik/id.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A secret key; wiped by mk_key_done(). Never copied by assignment. */
struct mk_key {
    struct mk_peer peer; /* public */
    uint8_t secret[64];  /* seed || public */
};

/** RFC 8032, 5.1.5. The seed is the secret: wipe it. */
void mk_key_from_seed(struct mk_key *ret, const uint8_t seed[32]);
/** Wipes it. */
void mk_key_done(struct mk_key *k);
/** Signs the message as given; the caller adds any domain tag. */
void mk_sign(const struct mk_key *k, struct mk_bytes message, struct mk_signature *ret);
/** 0 or MK_ESIGNATURE. */
MK_NODISCARD int mk_verify(const struct mk_peer *peer, struct mk_bytes message,
                           const struct mk_signature *sig);

/** The key file: one line of text, "mosaik-ed25519-key-v1 <64 hex digits of the seed>\n".
 * Parsing wipes what it copied. MK_EMALFORMED with the rule in reterr. */
MK_NODISCARD int mk_key_parse(struct mk_key *ret, struct mk_bytes file, struct mk_fault *reterr);
void mk_key_format(const struct mk_key *k, struct mk_buf *out); /* wipe out afterwards */

/** Zeroes memory in a way that the compiler cannot optimise away. */
void mk_wipe(void *p, size_t n);
/** mk_buf_done() for a secret. Reserve its room first: growing leaves copies behind. */
void mk_buf_wipe(struct mk_buf *secret);
/** Constant time. */
bool mk_secret_eq(const void *a, const void *b, size_t n);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_KEY_H */
