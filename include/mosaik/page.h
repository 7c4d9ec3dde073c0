/* page.h - login tokens for the operators' page, which a node serves at / of its `http`.
 *
 * A token is an expiry and a MAC under a secret derived from the node's key. Anyone who can read
 * that key can make one, and the node stores nothing. A token lets its bearer read the page of that
 * one node; it cannot be revoked before it expires. */
#ifndef MOSAIK_PAGE_H
#define MOSAIK_PAGE_H

#include <mosaik/key.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_PAGE_TOKEN_TEXT 65 /* hex digits and the terminator */

/** A token for the node with that key, valid before expires_s (unix seconds). It is a secret: keep
 * it out of logs. Returns out. */
char *mk_page_token(const struct mk_key *key, uint64_t expires_s, char out[MK_PAGE_TOKEN_TEXT]);
/** 0; MK_EMALFORMED: the text is not a token; MK_ESIGNATURE: it was not made with this key;
 * MK_ESTALE: it has expired at now_s. */
MK_NODISCARD int mk_page_token_check(const struct mk_key *key, struct mk_str token, uint64_t now_s);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_PAGE_H */
