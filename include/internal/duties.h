/* duties.h - lets a driver say what it expects of the leading member (docs/spec/simplex.md).
 *
 * A member objects to a leader whose work is overdue, and the role moves when enough members do.
 * So the work still runs on one member at a time. Under Raft and on a replica, nothing happens. */
#ifndef INTERNAL_DUTIES_H
#define INTERNAL_DUTIES_H

#include <stdbool.h>
#include <stdint.h>

struct mk_host;

/* A driver numbers its duties from 0, below this one. This one is for work that only the leader can
 * see to be due: each command in the leader's name counts as a step. */
#define MK_DUTY_ANY_COMMAND 3u
#define MK_DUTY_SILENCE_MS 300000u /* its usual limit */

/** Do expectations have an effect here? If not, a follower need not find out what is due. */
bool mk_host_checks_leader(const struct mk_host *h);
/** A leader needs at most within_ms to get past this step of a duty, such as a round's number. The
 * time to commit is added. Another step starts the wait again; within_ms 0: nothing is due. */
void mk_host_expect(struct mk_host *h, unsigned duty, uint64_t step, uint64_t within_ms);

#endif
