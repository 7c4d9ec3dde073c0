/* consent.h - keeps commands and timers away from a module that owners have stopped (spec/code.md).
 *
 * Their members must run it again to approve its replacement. They then count as down for all other
 * commands and for machine time, which wait unless the rest are a quorum. So a false withdrawal
 * gains nothing: a member could as well go down, or order the commands with that quorum. Nothing
 * here is replicated. */
#ifndef GROUP_CORE_CONSENT_H
#define GROUP_CORE_CONSENT_H

#include "group/parts/parts.h"

#define MK_CONSENT_BUSY "busy: owners have stopped the module; try again once it is replaced"

/** This member's owner consents to commands only from that revision on. It is not stored. */
void mk_consent_set(struct mk_group *g, uint32_t revision);
void mk_consent_greet(struct mk_member *m);
void mk_consent_received(struct mk_member *m, uint32_t revision);

/** Have withdrawals left the module in force without a quorum of that roster? */
bool mk_consent_is_lacking(const struct mk_group *g, const struct mk_roster *roster);
/** Must commands wait, instead of being submitted? */
bool mk_consent_holds_commands(struct mk_group *g);
/** Must this member propose no reading, since machine time would fire the module's timers? */
bool mk_consent_holds_time(const struct mk_group *g);

bool mk_consent_is_approval(const struct mk_group *g, struct mk_bytes command);
/** Is this pc(Logged) a command other than an approval or a barrier? */
bool mk_consent_is_needed(const struct mk_group *g, struct mk_bytes input);

#endif
