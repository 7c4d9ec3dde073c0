/* waits.h - the timers and sources whose rule found no room, oldest first. This is replicated.
 *
 * A rule is tried again once there is the room that it lacked. Its need may change with the state,
 * so it is also tried after as long as it has waited: a minute at least, and an hour at most. */
#ifndef ORGANISM_WAITS_H
#define ORGANISM_WAITS_H

#include "table.h"

struct organism_waits {
    struct coa_table timers, sources;
};

void organism_waits_init(struct organism_waits *w);
void organism_waits_clear(struct organism_waits *w);

/** Returns when to try it in any case. One that waits already keeps its place. name is copied. */
uint64_t organism_waits_add_timer(struct organism_waits *w, struct mk_bytes name, uint64_t need,
                                  uint64_t now_ms);
void organism_waits_end_timer(struct organism_waits *w, struct mk_bytes name);
/** Appends the name of the oldest timer, if its need fits into `room` bytes. */
bool organism_waits_next_timer(const struct organism_waits *w, struct mk_buf *ret_name,
                               uint64_t room);

void organism_waits_add_source(struct organism_waits *w, const struct mk_id *source, uint64_t need,
                               uint64_t now_ms);
void organism_waits_end_source(struct organism_waits *w, const struct mk_id *source);
bool organism_waits_hold_source(const struct organism_waits *w, const struct mk_id *source);
void organism_waits_release_sources(struct organism_waits *w, uint64_t room, uint64_t now_ms);

bool organism_waits_are_empty(const struct organism_waits *w);
/** Appends JSON members for the status. Something must be waiting. */
void organism_waits_put_status(const struct organism_waits *w, struct mk_buf *json);
void organism_waits_save(const struct organism_waits *w, struct mk_buf *out);
/** Replaces them all. Sets in->failed if they are malformed or empty. */
void organism_waits_load(struct organism_waits *w, struct mk_reader *in);

#endif
