/* clocks.h - what a member does about clocks that disagree with machine time (time.c). */
#ifndef GROUP_CLOCKS_H
#define GROUP_CLOCKS_H

#include "group/group.h"
#include "group/parts/parts.h"

/** This member's own clock, in unix ms. Unlike mk_group_clock(), it can be set back. */
uint64_t mk_time_own_ms(struct mk_group *g);
/** Machine time, continued at nine tenths of real time since it last moved. */
uint64_t mk_time_continued_ms(const struct mk_group *g);
/** What this member would propose now. */
uint64_t mk_time_reading_ms(struct mk_group *g);
/** Converts a time of this host's wall clock to machine time, where that is ahead. */
uint64_t mk_time_from_wall(const struct mk_group *g, uint64_t wall_ms);
/** A Write waits for machine time to advance: asks for a reading. */
void mk_time_holds_write(struct mk_group *g);
/** Does machine time lag too far for signed commands? It may ask for fresh readings. */
bool mk_time_blocks_writes(struct mk_group *g);

void mk_time_open(struct mk_group *g);
void mk_time_want(struct mk_group *g);              /* asks for one Advance */
void mk_time_readers(struct mk_group *g, int more); /* one came (+1) or went (-1) */
void mk_time_turn(struct mk_group *g);
void mk_time_announced(struct mk_group *g); /* another member's reading is on its way to the log */
void mk_time_applied(struct mk_group *g);
uint64_t mk_time_deadline(const struct mk_group *g);

#endif
