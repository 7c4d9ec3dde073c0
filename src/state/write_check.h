/* write_check.h - a Write's signature with all that its verdict depends on. It has no pointers, so
 * another thread can verify a copy. */
#ifndef STATE_WRITE_CHECK_H
#define STATE_WRITE_CHECK_H

#include "state/entry.h"

#define MK_WRITE_TAG "mosaik.write.v1"

struct mk_write_check {
    struct mk_peer sender;
    struct mk_signature signature;
    uint8_t message[sizeof MK_WRITE_TAG - 1 + 2 * sizeof(struct mk_id)];
};

struct mk_write_check mk_write_check_of(const struct mk_signed_write *w,
                                        const struct mk_id *deployment);
[[nodiscard]] bool mk_write_check_passes(const struct mk_write_check *c);

#endif
