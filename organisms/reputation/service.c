/* service.c - the reputation as a service (coalition/service.h). */
#include "reputation/state.h"

#define JUDGED (1u << SPAN_VOICE | 1u << SPAN_JUDGE)
#define RATED (1u << SPAN_VOICE | 1u << SPAN_MARKET)

static size_t service_count(const struct reputation *c, enum span_role role)
{
    size_t n = 0;

    for (size_t i = 0; i < c->frame.members.n; i++)
        n += c->frame.members.v[i].role == role;
    return n;
}

static int service_check(const void *content, struct mk_fault *reterr)
{
    static const unsigned roles[] = {
        [reputation_rule_Brier] = JUDGED,         [reputation_rule_Log] = JUDGED,
        [reputation_rule_Share] = RATED,          [reputation_rule_Trust] = RATED,
        [reputation_rule_Elo] = JUDGED,           [reputation_rule_Served] = 1u << SPAN_MARKET,
        [reputation_rule_Landed] = JUDGED | RATED};
    const struct reputation *c = content;

    if (c->rule >= MK_COUNT(roles))
        return mk_fault(reterr, MK_EMALFORMED, "rule: there is no such rule");
    if (c->frame.window == 0)
        return mk_fault(reterr, MK_EMALFORMED, "frame.window: a round needs a window above 0");
    if (c->half_life == 0)
        return mk_fault(reterr, MK_EMALFORMED, "half_life: half_life must be at least 1 round");
    if (c->prior_bps > SOCIETY_BPS || c->seed_bps > SOCIETY_BPS)
        return mk_fault(reterr, MK_EMALFORMED, "prior_bps and seed_bps are at most 10000");
    if (c->valid_ms < COA_SECOND_MS)
        return mk_fault(reterr, MK_EMALFORMED, "valid_ms: a card must last at least a second");
    if ((c->rule == reputation_rule_Trust) != (c->seeds.n > 0))
        return mk_fault(reterr, MK_EMALFORMED,
                        "rule = \"trust\" and seeds go together; state both or neither");
    if (c->rule == reputation_rule_Landed &&
        (service_count(c, SPAN_JUDGE) > 1 || service_count(c, SPAN_MARKET) > 1))
        return mk_fault(reterr, MK_EMALFORMED,
                        "rule = \"landed\" scores one lattice: name its offer as judge and its "
                        "tally as market");
    return span_check_roles(&c->frame, roles[c->rule], reterr);
}

const struct coa_service reputation_service = {
    .type = "reputation",
    .about = "Scores and ranks its members by what came true, and issues cards for gates.",
    .content = SOCIETY_FORM(reputation, service_check, .frame = SOCIETY_FRAME(COA_MINUTE_MS, 0),
                            .half_life = 30, .prior_bps = SOCIETY_NEUTRAL_BPS, .prior_weight = 5,
                            .least = 10, .valid_ms = 10 * COA_MINUTE_MS, .seed_bps = 2000),
    .check_span = span_check_span,
    COA_SURFACES(reputation_surfaces),
    .machine = reputation_machine_open,
    .driver = span_service_driver,
    .commands = reputation_commands,
    .metrics = reputation_metrics,
    .command = &span_command_type,
    .own_command = &reputation_command_type,
    .evidenced = true,
};
