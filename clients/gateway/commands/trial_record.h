/* trial_record.h - verifies the record of a trial on a granted machine (docs/spec/trials.md). */
#ifndef DOOR_COMMANDS_TRIAL_RECORD_H
#define DOOR_COMMANDS_TRIAL_RECORD_H

#include "agent/life.h"
#include "gateway/data/catalog.h"

struct door_trial_record {
    struct agent_trial report; /* as the agent has certified it */
    struct agent_tally tally;  /* of the record's rows */
    bool has_claimed_scores;   /* they come from the policy's code, and were not computed again */
};

/** False: the act is not the report of a trial. */
bool door_trial_report(struct agent_trial *ret, const struct voice_act *act);
/** Needs no network. MK_EMALFORMED: it is no record; MK_EREFUSED, MK_ESIGNATURE: a part of it is
 * not what was certified, and reterr names that part. */
[[nodiscard]] int door_trial_record_check(const struct door_catalog *c,
                                          struct door_trial_record *ret, const json_t *record,
                                          struct mk_fault *reterr);

#endif
