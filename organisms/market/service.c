/* service.c - the market as a service (coalition/service.h). */
#include "market/state.h"

static int service_check(const void *content, struct mk_fault *reterr)
{
    const struct market *m = content;
    const char *rule = market_record_rule(
        &(struct market_record){.clearing = m->clearing, .bound = m->bound, .posted.units = 1});

    if (rule != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "%s", rule);
    if (m->sealed && m->opening == 0)
        return mk_fault(reterr, MK_EMALFORMED, "opening: sealed bids need an opening above 0");
    if (m->settling == 0)
        return mk_fault(reterr, MK_EMALFORMED, "settling: settling must be above 0");
    if (market_tiers_check(m, reterr) != 0)
        return MK_EMALFORMED;
    return span_check_roles(&m->frame, 1u << SPAN_RANKS, reterr);
}

static const struct market service_defaults = {.frame = {.per_operator = 1},
                                               .clearing = market_clearing_Uniform,
                                               .sealed = true,
                                               .opening = 10 * COA_SECOND_MS,
                                               .settling = COA_HOUR_MS,
                                               .valid_ms = 30 * COA_DAY_MS,
                                               .bench = COA_DAY_MS,
                                               .bound = 1000000};

const struct coa_service market_service = {
    .type = "market",
    .about = "Clears the lots that peers post, and certifies who has paid.",
    .content = {.type = &market_type,
                .defaults = &service_defaults,
                .shorten = span_shorten,
                .complete = span_complete,
                .check = service_check,
                .n_added = 1},
    .check_span = span_check_span,
    COA_SURFACES(market_all_surfaces),
    .machine = market_machine_open,
    .driver = span_service_driver,
    .commands = market_commands,
    .metrics = market_metrics,
    .command = &span_command_type,
    .own_command = &market_command_type,
    .evidenced = true,
};
