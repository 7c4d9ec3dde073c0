/* capacity.h - how large a state each member can hold (spec/committees.md, "Capacity").
 *
 * The limit is the largest size that a quorum accepts. So a minority can neither stop writes with a
 * small figure, nor take a quorum past its memory with a large one. */
#ifndef STATE_CAPACITY_H
#define STATE_CAPACITY_H

#include "state/state.h"

/* What a member accepts until it states something, so that small states need no statements. */
#define MK_CAPACITY_UNSTATED (UINT64_C(1) << 30)

enum mk_capacity_bound { MK_BOUND_MEMORY, MK_BOUND_DISK, MK_BOUND_BUDGET };

struct mk_capacity {
    uint64_t holds;
    uint64_t accepts; /* less than it holds while it needs a smaller member for a quorum */
    enum mk_capacity_bound bound;
};

/** Appends the command. */
void mk_capacity_put(struct mk_buf *out, const struct mk_capacity *c);
/** Applies the command if it is a member's statement. */
bool mk_capacity_take(struct mk_state *s, const struct mk_peer *sender, struct mk_bytes command);
/** False: it has stated nothing, and *ret is unchanged. */
bool mk_capacity_of(const struct mk_state *s, struct mk_capacity *ret,
                    const struct mk_peer *member);
/** The largest figure that a quorum of these n reaches; UINT64_MAX if they are no quorum. */
uint64_t mk_capacity_of_quorum(const struct mk_state *s, const uint64_t *v, size_t n);
/** The limit for a state of that size. */
uint64_t mk_capacity_limit(const struct mk_state *s, uint64_t size);
/** The member that holds the most, but no more than `limit`; lent. NULL: none has stated that. */
const struct mk_peer *mk_capacity_cause(const struct mk_state *s, enum mk_capacity_bound *ret,
                                        uint64_t limit);
/** From the bytes of mk_state.capacities. False: they are malformed. */
[[nodiscard]] bool mk_capacity_restore(struct mk_state *s, struct mk_bytes rows);

#endif
