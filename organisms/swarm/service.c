/* service.c - the swarm as a service (coalition/service.h). */
#include "swarm/swarm.h"

#include "span/observer.h"

static int service_check(const void *content, struct mk_fault *reterr)
{
    const struct swarm *c = content;

    if (c->rule > swarm_rule_Mean)
        return mk_fault(reterr, MK_EMALFORMED, "rule: rule is \"median\" or \"mean\"");
    if (c->frame.clock.tag != coa_clock_Millis)
        return mk_fault(reterr, MK_EMALFORMED,
                        "frame.clock: questions close at a unix time, so clock must be \"millis\"");
    return span_check_roles(&c->frame, 1u << SPAN_VOICE | 1u << SPAN_JUDGE | 1u << SPAN_RANKS,
                            reterr);
}

const struct coa_service swarm_service = {
    .type = "swarm",
    .about = "Makes one forecast of many, weighted by reputation.",
    .content = SOCIETY_FORM(swarm, service_check, .frame = {.per_operator = 1, .quorum = 3}),
    COA_SURFACES(swarm_surfaces),
    .machine = swarm_machine_open,
    .metrics = swarm_metrics,
    SOCIETY_OBSERVER,
};
