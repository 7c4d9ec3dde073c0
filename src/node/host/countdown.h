/* countdown.h - a retirement that takes effect at a tick of an Almanac.
 *
 * The tick is not in the component's log, so each member follows the Almanac's certified ticks by
 * itself. This decides only whether the member still answers look-ups and queries; the replicated
 * state does not depend on it. */
#ifndef NODE_COUNTDOWN_H
#define NODE_COUNTDOWN_H

#include <mosaik/node.h>

struct mk_countdown;

/** Watches a member's group for such a marker. almanac is copied, and may be NULL. */
struct mk_countdown *mk_countdown_open(struct mk_host *h, const struct mk_reference *almanac);
/** Before the group closes. */
void mk_countdown_close(struct mk_countdown *c);

#endif
