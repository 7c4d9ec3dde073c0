/* small.h - the Chronicle with limits that a test reaches in a few thousand short entries.
 *
 * Limits are rules, so all members of a committee must run the same service. They enter no id. */
#ifndef CHRONICLE_TEST_SMALL_H
#define CHRONICLE_TEST_SMALL_H

#include "chronicle/member.h"

#define SMALL_SPAN 64u /* so the newest 448 to 512 nonces are remembered */

extern const struct coa_service chronicle_service;

static inline int chronicle_small_machine(struct mk_machine **ret, const struct coa_start *s,
                                          struct mk_fault *reterr)
{
    const struct chronicle_limits limits = {16u << 10, 8u << 20, SMALL_SPAN, 64u << 10};

    return chronicle_machine_new_within(ret, s, &limits, reterr);
}

/** Use it in place of &chronicle_service. */
static inline const struct coa_service *chronicle_small_service(void)
{
    static struct coa_service small;

    small = chronicle_service;
    small.machine = chronicle_small_machine;
    return &small;
}

#endif /* CHRONICLE_TEST_SMALL_H */
