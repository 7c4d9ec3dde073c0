/* acks.h - the versions at which an agent's writes to one deployment were acknowledged.
 *
 * Clients record them here, and look-ups and copies of the same agent take nothing older. They are
 * kept apart from the reader's memory, because an uncertified answer is one member's claim: it is
 * never stored, and it stops counting once the committee has certified something else. */
#ifndef READER_ACKS_H
#define READER_ACKS_H

#include "base/signal.h"
#include "env/env.h"

#include <mosaik/records.h>

#define MK_ACK_HOLDS_MS 10000u /* at least, whatever is certified meanwhile */

/** All zero: nothing was acknowledged. */
struct mk_ack {
    struct mk_id surface;
    uint64_t index;
    uint64_t at_ns, wall_ms; /* when it came */
};

/** All zero is empty. */
struct mk_acks {
    struct mk_ack *v;
    size_t n;
    struct mk_signal signal; /* one was recorded */
};

void mk_acks_done(struct mk_acks *a);
/** began_ns: when the request began. It replaces even a higher version that was known before then,
 * which must have been false or lost. a may be NULL. */
void mk_acks_record(struct mk_acks *a, struct mk_env *e, const struct mk_id *surface,
                    uint64_t index, uint64_t began_ns);
/** What a read that begins now must include. a may be NULL. */
struct mk_ack mk_acks_newest(const struct mk_acks *a, const struct mk_id *surface);
/** May that read be answered at this certified head? */
bool mk_ack_allows(const struct mk_ack *ack, struct mk_env *e, const struct mk_head *head);

#endif
