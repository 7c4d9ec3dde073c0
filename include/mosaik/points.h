/* points.h - arithmetic on a point that is still encoded. */
#ifndef MOSAIK_POINTS_H
#define MOSAIK_POINTS_H

#include <mosaik/crypto.h>

#ifdef __cplusplus
extern "C" {
#endif

/** k times the point that b encodes: mk_point_decode(), with its errors, and then mk_point_mul().
 * With ed25519 it saves a third, since libsodium checks the point again in each multiplication. */
MK_NODISCARD int mk_point_decode_mul(const struct mk_suite *s, struct mk_point *ret,
                                     const struct mk_scalar *k, const uint8_t *b);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_POINTS_H */
