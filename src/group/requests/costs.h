/* costs.h - how long an author's commands will take to apply, judged by this member's last runs.
 *
 * A rule's estimate is the mean time of its recent runs, whatever their outcome, plus a margin that
 * shrinks with their number. So the first few commands of a burst are timed before the rest are
 * taken to be quick. */
#ifndef GROUP_REQUESTS_COSTS_H
#define GROUP_REQUESTS_COSTS_H

#include "state/state.h"

#define MK_COSTS_RULES 64U /* further rules share estimates */

/** All zero is a valid one. */
struct mk_costs {
    struct mk_rule_cost {
        uint64_t runs, total_ns;
        uint64_t aged_ns; /* when old runs were last discounted */
    } rules[MK_COSTS_RULES];
};

/* `entry` is the frame byte and the pc(Logged) of an Execute or a Write. */

/** Never 0. */
uint64_t mk_costs_estimate_ns(struct mk_costs *c, struct mk_bytes entry, uint64_t now_ns);
/** The same without the margin. */
uint64_t mk_costs_measured_ns(struct mk_costs *c, struct mk_bytes entry, uint64_t now_ns);
/** Applying the entry gave `a`, and took that long. */
void mk_costs_learn(struct mk_costs *c, struct mk_bytes entry, const struct mk_applied *a,
                    uint64_t took_ns, uint64_t now_ns);
/** Has the state applied all its commands before, so that no rule would run? */
bool mk_costs_is_repeat(const struct mk_state *s, const struct mk_peer *sender,
                        struct mk_bytes entry);

#endif
