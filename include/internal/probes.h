/* probes.h - surveys that have each member try a fresh certified read (spec/trust.md, "Stalls").
 * It is not installed. */
#ifndef INTERNAL_PROBES_H
#define INTERNAL_PROBES_H

#include <mosaik/survey.h>

#define MK_PROBE_WAIT_MS 42000u /* for the first answers, and until each member reports a stall */

/** From now on, mk_survey_ask() ends by asking for probes. It waits for their outcome until wait_ms
 * after its start, whatever its own timeout, and for at least half a second. */
void mk_survey_probe(struct mk_survey *s, uint32_t wait_ms);
/** Did that time end before the outcome was known? */
bool mk_survey_is_undecided(const struct mk_survey *s, size_t committee);

#endif
