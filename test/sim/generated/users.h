/* users.h - honest clients, which check what they are told and how long it takes.
 *
 * Two regular users write and read all the time. Three more come once, for their first write. One
 * is a stranger, whom an ACL does not list. */
#ifndef SIM_GENERATED_USERS_H
#define SIM_GENERATED_USERS_H

#include "run.h"

#define USERS 6u

/** Lists the members and all users but the stranger. */
const struct mk_acl_composition *users_acl(unsigned n_members);
unsigned users_number(const struct mk_peer *peer);
/** The regular users begin a write each, which also stores that much. */
void users_write(unsigned ballast_kb);
/** All begin calls by themselves, for so long from now. */
void users_work(uint64_t ms);
bool users_are_idle(void);
/** Fails the run if a call has exceeded the bound. */
void users_check_waits(void);
/** Fails the run unless each command has had the effect there that its answer promised. */
void users_check_effects(unsigned member);

#endif
