/* sha384.h - SHA-384 (FIPS 180-4), the hash of TDX's measurement registers. */
#ifndef MOSAIK_SHA384_H
#define MOSAIK_SHA384_H

#include <mosaik/bytes.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The digest of x. Any thread may call it. */
void mk_sha384(uint8_t ret[48], struct mk_bytes x);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_SHA384_H */
