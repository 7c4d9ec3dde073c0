/* ssz.h - converts the builder API's objects between SSZ and JSON. `spec` has the beacon node's
 * constants, and is borrowed. */
#ifndef ORGANISMS_RELAY_SSZ_H
#define ORGANISMS_RELAY_SSZ_H

#include "relay/roots.h"

#define RELAY_SSZ_TYPE "application/octet-stream"

/** *ret is given. MK_EMALFORMED names the field. */
[[nodiscard]] int relay_ssz_decode(json_t **ret, enum relay_object what, struct mk_bytes ssz,
                                   const json_t *spec, struct mk_fault *reterr);
/** Appends the encoding, or a part of it with MK_EMALFORMED. Lists' limits are not checked. */
int relay_ssz_encode(struct mk_buf *out, enum relay_object what, const json_t *j,
                     const json_t *spec, struct mk_fault *reterr);

/** Does this value of Accept or Content-Type put SSZ before JSON? The first wins a tie. */
bool relay_ssz_is_preferred(struct mk_str types);

#endif /* ORGANISMS_RELAY_SSZ_H */
