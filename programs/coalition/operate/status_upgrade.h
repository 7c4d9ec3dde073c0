/* status_upgrade.h - how `status` and `doctor` describe an upgrade that has failed. */
#ifndef PROGRAMS_STATUS_UPGRADE_H
#define PROGRAMS_STATUS_UPGRADE_H

#include "program.h"

#define UPGRADE_FAILED_ADVICE                                                                     \
    "see the error in a member's log, or with `coalition check upgrade`; correct the program or " \
    "the data, and restart the members one at a time"

/** What the rule did, from the key `failed` of a component's `revisions`; static. */
const char *upgrade_cause_text(const json_t *failed);

#endif
