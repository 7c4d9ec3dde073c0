/* distrust.h - for the machine and the driver of a service whose committee may have lying members
 * (docs/reference/one-member.md).
 *
 * What a driver proposes is one member's word, so a machine verifies it or takes it from several.
 * On Raft, what a member has applied is its leader's word until a quorum has sealed it, so a driver
 * always waits for that before it signs, releases or pays. Under trust = "all" one member is
 * enough, and nothing waits. */
#ifndef MOSAIK_DISTRUST_H
#define MOSAIK_DISTRUST_H

#include <mosaik/node.h>
#include <mosaik/trust.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- machines --------------------------------------------------------------------------------- */

/** The trust at this entry, for trust.h with mk_apply_roster(); lent for the call. */
const struct mk_trust *mk_apply_trust(const struct mk_apply *a);
/** May a minority lie? A running committee can take that trust, and never gives it up. */
bool mk_apply_tolerates_liars(const struct mk_apply *a);

/* --- drivers ---------------------------------------------------------------------------------- */

/** The same of the state that this member has applied; the default on a replica. Lent until the
 * loop is entered again. */
const struct mk_trust *mk_host_trust(const struct mk_host *h);
bool mk_host_tolerates_liars(const struct mk_host *h);

/** Since when a driver has seen something in the state. All zero at first; nothing to free. */
struct mk_sighting {
    /* private */
    struct mk_id fact;
    uint64_t history, index;
};
/** Is a fact sealed? fact is bytes that the driver has just read from the state and is about to act
 * on. True once the log is sealed up to the entry at which s was first given these bytes; other
 * bytes start the wait again, so keep one sighting for each thing that waits. After false, the
 * driver's `changed` comes when it is time to ask again. Always true under trust = "all", and
 * on a replica, whose state is certified. */
bool mk_host_sealed(struct mk_host *h, struct mk_sighting *s, struct mk_bytes fact);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_DISTRUST_H */
