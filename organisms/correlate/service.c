/* service.c - the correlator as a service (coalition/service.h). */
#include "correlate/correlate.h"

#include "span/observer.h"

static int service_machine(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr)
{
    return correlate_machine_new(ret, s->content, reterr);
}

static const struct correlate defaults = {.frame = SOCIETY_FRAME(COA_SECOND_MS, 2)};

const struct coa_service correlate_service = {
    .type = "correlate",
    .about = "Joins the ticks of several price feeds by time, and says how far they are apart.",
    .content = {.type = &correlate_type,
                .defaults = &defaults,
                .needs = "scale",
                .shorten = span_shorten,
                .complete = span_complete,
                .check = correlate_check,
                .n_added = 1},
    COA_SURFACES(correlate_all_surfaces),
    .machine = service_machine,
    .metrics = correlate_metrics,
    SOCIETY_OBSERVER,
};
