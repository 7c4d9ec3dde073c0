/* counter.h - a machine that counts how often each command has had its effect. */
#ifndef SIM_GENERATED_COUNTER_H
#define SIM_GENERATED_COUNTER_H

#include <mosaik/machine.h>

/* A command adds one to the count of its serial number, and stores `ballast_kb` under it. A query
 * is the same, and is answered with the count as one byte. A liar may sign another's command as its
 * own, so one that `writer` has not sent counts under the serial number 0. */
#define COUNTER_COMMAND_TABLE(F, S) \
    F(S, mk_peer, writer)           \
    F(S, mk_u64, serial)            \
    F(S, mk_u8, ballast_kb)         \
    F(S, mk_blob, padding)
MK_STRUCT_DECLARE(counter_command, COUNTER_COMMAND_TABLE)

/** Maps a serial number to bytes, of which the first is its count. */
extern const struct mk_surface_spec counter_surface;

/** Has the number of all commands under the key 0. */
extern const struct mk_surface_spec counter_total_surface;
#define COUNTER_TOTAL "total" /* the query for that number */

/** has_total: it has the second map. is_paced: its queries count as an author's. */
struct mk_machine *counter_new(bool has_total, bool is_paced);
uint64_t counter_total(const struct mk_surfaces *s);
/** Of that map's value, or that query's answer. UINT64_MAX: it is no number. */
uint64_t counter_total_of(struct mk_bytes pc);
unsigned counter_of_value(struct mk_bytes pc);
unsigned counter_get(const struct mk_surfaces *s, uint64_t serial);

#endif
