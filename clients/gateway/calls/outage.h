/* outage.h - knowing that the hosts are away, and reading the last verified copies meanwhile.
 *
 * All components of a society have the same hosts, so what one call has found holds for all. Hosts
 * count as heard when a certificate shows that their time has advanced, which takes a majority. */
#ifndef DOOR_CALLS_OUTAGE_H
#define DOOR_CALLS_OUTAGE_H

#include "gateway/calls/call.h"

/* --- outage.c --------------------------------------------------------------------------------- */

/** Have the hosts of this surface been found unreachable, and not been heard since? */
bool door_hosts_are_away(struct door *d, const struct door_surface *s);
/** The same, after they were dialed again and given a moment of this call. Until then it is false,
 * and the step runs again. */
bool door_outage_is_confirmed(struct door_call *c, const struct door_surface *s);
/** Is none of them linked, or has none been heard for longer than a followed surface allows? */
bool door_hosts_are_silent(struct door *d, const struct door_surface *s);
/** Do they look absent to a call that got no answer, rather than slow or faulty? */
bool door_hosts_seem_absent(struct door_call *c, const struct door_surface *s);
/** Notes that the call got no answer from them, or that one has come. */
void door_note_outage(struct door_call *c, const struct door_surface *s);
void door_note_presence(struct door *d, const struct door_surface *s);

/** Notes that their ACL has refused to let this agent read. It holds, also across restarts, until
 * they send a certificate again. */
void door_note_refusal(struct door *d, const struct door_surface *s);
/** Was the agent removed or refused, or did the hosts roll back? Then no old copy may answer. */
bool door_copies_are_forbidden(struct door *d, const struct door_surface *s);
/** Call it whenever the copy of s has received a certificate or has failed. */
void door_outage_observe(struct door_surface *s);

/* --- last_copy.c ------------------------------------------------------------------------------ */

/** Runs a step once, on a scratch call that has c's tool, arguments and worker, and `offline` set.
 * There the helpers that need a surface take its last verified copy, from memory or from disk, and
 * nothing waits or is sent. So false means that the copies lack something, and `not_found` proves
 * nothing. Returns the time of the oldest copy that was used; 0: none, as after a refusal. */
uint64_t door_read_copies(struct door_call *c, void (*step)(struct door_call *scratch, void *arg),
                          void *arg);
/** Within that step: puts the stored copy in the place of s->archive if it has more. */
void door_copy_select(struct door *d, struct door_surface *s);
/** Within that step: the answer rests on the selected copy of s. False: it lacks that part. */
bool door_copy_use(struct door *d, struct door_surface *s, uint64_t from);
/** Frees the stored copies that were loaded, unless their hosts are still away. */
void door_copies_release(struct door *d, bool all);

#endif
