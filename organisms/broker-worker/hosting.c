/* hosting.c - a worker cannot change its host (kit/hosting.h), because the broker's content names
 * the key that certifies its answers. */
#include "hosting.h"

extern const struct coa_service broker_worker_service;

static int hosting_before(struct mk_buf *out, const struct coa_host_change *c,
                          struct mk_fault *reterr)
{
    (void)out;
    (void)c;
    return mk_fault(reterr, MK_EREFUSED,
                    "the broker's file names this worker's key, so another host needs a new broker "
                    "(organisms/broker/RUNBOOK.md); choose the other committees with --component");
}

const struct coa_hosting broker_worker_hosting = {&broker_worker_service, .before = hosting_before};
