/* timers.h - an organism's named timers, ordered by their time and then by their name's hash. */
#ifndef ORGANISM_TIMERS_H
#define ORGANISM_TIMERS_H

#include "table.h"

#define ORGANISM_TIMERS_MAX 100000u

struct organism_timers {
    struct coa_table by_name, by_time;
};

void organism_timers_init(struct organism_timers *t);
void organism_timers_clear(struct organism_timers *t);
bool organism_timers_has(const struct organism_timers *t, struct mk_bytes name);
/** When it is due; UINT64_MAX: it is not set. */
uint64_t organism_timers_time(const struct organism_timers *t, struct mk_bytes name);
/** UINT64_MAX cancels. name is copied. */
void organism_timers_set(struct organism_timers *t, struct mk_bytes name, uint64_t at_ms);
/** Removes the first timer that is due, and appends its name. False: none is due. */
bool organism_timers_take(struct organism_timers *t, uint64_t now_ms, struct mk_buf *ret_name);
void organism_timers_save(const struct organism_timers *t, struct mk_buf *out);
/** Replaces all timers. Sets in->failed if they are malformed. */
void organism_timers_load(struct organism_timers *t, struct mk_reader *in);

#endif
