/* recover.h - `coalition committee --recover`. */
#ifndef PROGRAMS_RECOVER_H
#define PROGRAMS_RECOVER_H

#include "health.h"

/** Chooses the survivor with the newest log. A status, after a complaint where the committee needs
 * no recovery or cannot have one. */
int recover_choose(const struct health *h, const struct health_member **ret);
/** What a recovery from that member keeps, and what may be lost; given. */
json_t *recover_plan(const struct health_member *survivor);
void recover_print(const json_t *plan);

#endif
