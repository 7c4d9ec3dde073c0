/* recover.h - `coalition committee --recover`. */
#ifndef PROGRAMS_RECOVER_H
#define PROGRAMS_RECOVER_H

#include "agent.h"
#include "health.h"
#include "signing.h"

struct recovering {
    struct agent *agent;
    struct mk_network *asker; /* under the operator's key; only to carry it out without a trust */
    const struct mk_reference *reference;
    const struct health *health;
    const struct signing *signing;
    bool by_owners; /* under a trust */
    bool accept_loss, json;
    uint64_t deadline;
};

/** Whether a member still leads although the majority is lost. Its log grows until it steps down,
 * so owners who sign before that may choose different survivors. */
bool recover_is_premature(const struct health *h);

/** Chooses the survivor, and prints the plan or what the owners sign; with accept_loss it carries
 * the plan out. *ret_plan is given. A status, after a complaint. */
int recover_run(const struct recovering *r, json_t **ret_plan);

#endif
