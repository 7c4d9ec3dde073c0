/* askers.h - honest clients that ask certified queries and read in transactions, while the users
 * (users.h) write. Only a plan with `askers` has them. */
#ifndef SIM_GENERATED_ASKERS_H
#define SIM_GENERATED_ASKERS_H

#include "run.h"

#define ASKERS 2u

/** They begin calls by themselves, for so long from now. */
void askers_work(uint64_t ms);
bool askers_are_idle(void);
/** A user's command has been acknowledged as that commit of the counter's maps. */
void askers_note_write(uint64_t serial, uint64_t version);
/** An honest member has applied that entry. */
void askers_note_entry(const struct mk_group *g, uint64_t entry);

#endif
