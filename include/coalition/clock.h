/* clock.h - a committee's time for a service's commands (mosaik/clock.h, tool.h). */
#ifndef COALITION_CLOCK_H
#define COALITION_CLOCK_H

#include <coalition/tool.h>
#include <mosaik/clock.h>

#ifdef __cplusplus
extern "C" {
#endif

/** mk_bond_time_wait() within --timeout, in unix ms, with the note below. Returns an exit status.
 */
int coa_tool_time(struct coa_tool *t, struct mk_bond *bond, const struct mk_surface_spec *spec,
                  uint64_t *ret_ms);
/** Prints a note if this host's clock is known to be far from that committee's time. */
void coa_tool_note_clock(struct coa_tool *t, const struct mk_bond *bond);

#ifdef __cplusplus
}
#endif

#endif /* COALITION_CLOCK_H */
