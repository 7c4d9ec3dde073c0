/* reference.h - keeps a reference for a bond that opens later. */
#ifndef MOSAIK_REFERENCE_H
#define MOSAIK_REFERENCE_H

#include <mosaik/network.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Copies r and all that it points to into a. ret is not r. */
void mk_reference_copy(struct mk_reference *ret, const struct mk_reference *r, struct mk_arena *a);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_REFERENCE_H */
