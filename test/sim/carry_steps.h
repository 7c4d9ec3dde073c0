/* carry_steps.h - the steps and assertions that the scenario_carry tests share. */
#ifndef SIM_CARRY_STEPS_H
#define SIM_CARRY_STEPS_H

#include "carry_bed.h"
#include "group/group_int.h"

#include "collections/signatures.h"
#include "group/core/core.h"
#include "group/roster/carry.h"
#include "group/roster/carry_int.h"
#include "group/certificates/seals.h"
#include "node/client/carried.h"
#include "state/retirement.h"
#include "state/state_int.h"

#include <internal/carry.h>
#include <mosaik/consistency.h>
#include <mosaik/deployment.h>

#include <mosaik/map.h>
#include <mosaik/redeploy.h>
#include <mosaik/stored.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define PATIENCE_MS 60000u
#define THREE 7u
#define FOUR 15u

struct request {
    struct mk_exec exec;
    struct mk_get get;
    struct mk_wait wait;
    struct mk_buf value;
};

void executed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
              const struct mk_fault *fault);
int execute_as(struct bed *b, struct bed_client *c, const char *command);
void execute(struct bed *b, const char *command);
bool is_bound_to(const struct bed *b, const struct bed_client *c, unsigned deployment);
bool is_retired(void *b);

#endif
