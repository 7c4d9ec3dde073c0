/* switched.h - what a member knows of its committee's switch from Raft to Simplex
 * (spec/simplex.md, "The switch"). raft/switching.c begins it, and member/handoff.c ends it. */
#ifndef GROUP_ROSTER_SWITCHED_H
#define GROUP_ROSTER_SWITCHED_H

#include "group/parts/parts.h"

/** A member's step in the switch. It follows from its state, its snapshot and the stored change. */
enum mk_switch_phase {
    MK_SWITCH_NONE,      /* it has neither applied the entry nor seen the change */
    MK_SWITCH_ENDED,     /* it has applied the entry, which a lying leader can still replace */
    MK_SWITCH_STORED,    /* it has the sealed snapshot of that entry, and may sign the change */
    MK_SWITCH_MISSED,    /* it has the certified change, but not Raft's last state */
    MK_SWITCH_CERTIFIED, /* it has the change and that state, but no snapshot yet */
    MK_SWITCH_READY,     /* it has the snapshot too, and may replace its log by it */
    MK_SWITCH_DONE,      /* Simplex orders its log */
};

enum mk_switch_phase mk_switch_phase(const struct mk_group *g);
/** Can one follow the other, with any steps between them, until the member is opened again? */
bool mk_switch_may_pass(enum mk_switch_phase from, enum mk_switch_phase to);

/** Keeps a copy of the verified change, if that is the switch. */
void mk_switched_learn(struct mk_group *g, const struct mk_roster *before,
                       const struct mk_roster_change *c);
void mk_switched_received(struct mk_group *g, const struct mk_switched *s);
void mk_switched_greet(struct mk_member *m);
/** The certified switch if it began that epoch; else NULL. */
const struct mk_roster_change *mk_switched_change(const struct mk_group *g, uint64_t epoch);
/** The point at which Raft has ended; zeros if no switch is known. */
struct mk_log_point mk_switched_end(const struct mk_group *g);
/** Under Raft: stores that the present roster has sealed a state in which this disk has its seat.
 */
void mk_switched_note_seat(struct mk_group *g);
/** Was that Raft's last roster? The disk is then older than Simplex, and has lost no vote of it.
 * The last state's seats would not do, since a lying leader can log outdated ones. */
bool mk_switched_had_seat(const struct mk_group *g);
void mk_switched_store(struct mk_group *g);
void mk_switched_open(struct mk_group *g);
void mk_switched_close(struct mk_group *g);

#endif
