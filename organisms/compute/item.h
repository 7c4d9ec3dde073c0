/* item.h - the sealed item that carries a receipt of either kind (access.c). */
#ifndef ORGANISMS_COMPUTE_ITEM_H
#define ORGANISMS_COMPUTE_ITEM_H

#include "compute/access.h"

/** compute_receipt_seal() and compute_receipt_open() for a value of that type. */
int compute_item_seal(struct mk_buf *out, const struct mk_type *type, const void *value,
                      const uint8_t to[32], const struct mk_id *secret);
int compute_item_open(void *ret, const struct mk_type *type, struct mk_bytes item,
                      const uint8_t secret[32], struct mk_arena *a);

#endif
