/* pairing.h - the value of BLS12-381's pairing, from which identity-based encryption makes keys. */
#ifndef MOSAIK_PAIRING_H
#define MOSAIK_PAIRING_H

#include <mosaik/crypto.h>

#ifdef __cplusplus
extern "C" {
#endif

/** T(tag, e(g1, g2)), for g1 of mk_bls_g1 and g2 of mk_bls_g2. The value enters as the 576 bytes of
 * blst_bendian_from_fp12(). The points may be secret. */
struct mk_id mk_pairing_hash(const char *tag, const struct mk_point *g1, const struct mk_point *g2);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_PAIRING_H */
