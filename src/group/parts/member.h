/* member.h - the data of ../member. parts.h says who may use it. */
#ifndef GROUP_PARTS_MEMBER_H
#define GROUP_PARTS_MEMBER_H

#include "group/parts/limits.h"

/** When the member next works unasked. */
struct mk_turn_part {
    struct mk_timer timer;
    uint64_t timer_ns;  /* what it is set to */
    uint64_t last_ns;   /* of the latest turn */
    uint64_t upkeep_ns; /* when the steps that a short turn leaves out must run again */
    uint64_t full_ns;   /* from when no turn is short: upkeep_ns, or the ordering's deadline */
    unsigned streak;    /* turns since the last pause */
    bool stopped;       /* after a failure: the conversations are closed */
};

/** Waiting for the state at which Raft has ended. */
struct mk_handoff_part {
    uint64_t applied, until_ns;
    unsigned phase; /* enum mk_switch_phase, at the last check of the invariants */
};

#endif
