/* count.h - the least organism on the frame, for tests. A voice says a number, which names a case;
 * the organism notes how each case ended. Its own command, a number, opens a case that never ends
 * or moves its end there. */
#ifndef SPAN_TEST_COUNT_H
#define SPAN_TEST_COUNT_H

#include "span/span.h"

struct count_sealed {
    uint64_t key, at, spoke, voices, folded;
};
extern const struct mk_surface_spec count_numbers; /* what voices and judges publish: u64 */

/** NULL: the frame is refused. */
struct mk_machine *count_new(const struct span_frame *frame, bool early);
/** The cases that have ended, in order; lent. */
const struct count_sealed *count_sealed(const struct mk_machine *m, size_t *ret_n);

#endif
