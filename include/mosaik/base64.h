/* base64.h - base64 (RFC 4648): the standard form with padding, and the URL form without. */
#ifndef MOSAIK_BASE64_H
#define MOSAIK_BASE64_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Appends the text, without line breaks or a terminator. */
void mk_base64_put(struct mk_buf *out, struct mk_bytes in);
/** Appends the bytes, or nothing: MK_EMALFORMED unless mk_base64_put() would give this text. */
MK_NODISCARD int mk_base64_get(struct mk_buf *out, struct mk_str text);
/** The same two with the URL alphabet and no padding (RFC 7515 section 2). */
void mk_base64url_put(struct mk_buf *out, struct mk_bytes in);
MK_NODISCARD int mk_base64url_get(struct mk_buf *out, struct mk_str text);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_BASE64_H */
