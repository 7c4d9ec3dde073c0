/* switch_bed.h - takes a cluster through the switch from Raft to Simplex (spec/simplex.md). */
#ifndef SIM_SWITCH_BED_H
#define SIM_SWITCH_BED_H

#include "cluster.h"
#include "group/group_int.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SOON_MS 10000u
#define LATER_MS 60000u
#define BACKUP 12u /* a node that is not in use */

#define UNTIL(c, condition)                                                    \
    for (const uint64_t end_ms = world_time((c)->w) + LATER_MS; !(condition);) \
    assert_true(world_step((c)->w) && world_time((c)->w) < end_ms)

/** A stored committee with the trust, which has yet to switch. */
struct cluster *switch_on_raft(struct cluster_options o);
/** Those members lose power together, and start again. */
void switch_reboot(struct cluster *c, unsigned bits);
struct mk_group *switch_leader(struct cluster *c);
/** Allows the switch. Returns the leader, which is about to begin the switch. */
unsigned switch_begin(struct cluster *c);
/** Of the members that are up. */
bool switch_is_done(struct cluster *c, unsigned bits);
/** Checks that the roster votes and writes on Simplex in that epoch, and frees c. */
void switch_finish(struct cluster *c, unsigned roster, uint64_t epoch);
struct mk_member *switch_slot(struct cluster *c, unsigned i, unsigned other);
/** The leader signs the change and goes. Nothing commits until `late` has Raft's last state. */
unsigned switch_leave_two(struct cluster *c, unsigned first);

#endif
