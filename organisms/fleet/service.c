/* service.c - a fleet: the machine and driver of `oracle`, with a limit on the age of ticks. */
#include "fleet/fleet.h"

#include <coalition/service.h>

MK_STRUCT_DEFINE(fleet_content, "FleetContent", FLEET_CONTENT_TABLE)

static struct coa_oracle_content service_oracle(const struct fleet_content *c)
{
    return (struct coa_oracle_content){c->pairs, c->sources, c->quorum};
}

static int service_check(const void *content, struct mk_fault *reterr)
{
    struct coa_oracle_content oracle = service_oracle(content);

    if (oracle.pairs.n >= MK_SURFACES_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "pairs: a fleet has at most %u pairs",
                        MK_SURFACES_MAX - 1);
    return coa_oracle_check(&oracle, reterr);
}

static unsigned service_surfaces(const void *content, struct mk_surface_spec *ret,
                                 struct mk_arena *a)
{
    const struct fleet_content *c = content;

    ret[c->pairs.n] = oracle_latest_spec;
    return price_feed_surfaces(&c->pairs, ret, a) + 1;
}

static int service_machine(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr)
{
    const struct fleet_content *c = s->content;
    struct coa_oracle_content oracle = service_oracle(c);
    struct mk_buf encoded = {0};
    int rv;

    mk_encode(&encoded, &coa_oracle_content_type, &oracle);
    rv = oracle_fleet_machine_new(ret, mk_buf_bytes(&encoded), c->max_age_ms, reterr);
    mk_buf_done(&encoded);
    return rv;
}

static int service_driver(struct mk_driver **ret, const struct coa_start *s,
                          struct mk_fault *reterr)
{
    const struct fleet_content *c = s->content;

    (void)reterr;
    *ret = s->member ? oracle_follower_new(c->pairs, c->sources, &price_tick_type) : NULL;
    return 0;
}

const struct coa_service fleet_service = {
    .type = "fleet",
    .about = "Publishes the median of several operators' oracles, leaving out the silent ones.",
    .content = {.type = &fleet_content_type,
                .needs = "pairs sources max_age_ms",
                .shorten = coa_oracle_shorten,
                .check = service_check},
    .surfaces = service_surfaces,
    .machine = service_machine,
    .driver = service_driver,
    .command = &oracle_command_type,
    .evidenced = true,
    .metrics = oracle_metrics,
};
