/* service.c - the broker as a service (coalition/service.h). */
#include "broker/commands.h"
#include "broker/driver.h"
#include "threshold/threshold.h"

#define WINDOW_MIN_MS 4000u /* it counts from machine time, which may lag by 2.5 s */

static int service_check_workers(const struct broker_content *c, struct mk_fault *reterr)
{
    for (size_t i = 0; i < c->workers.n; i++) {
        if (broker_seat_of(c, &c->workers.v[i].peer) != i)
            return mk_fault(reterr, MK_EMALFORMED, "workers.%zu: this peer appears twice", i);
        if (!threshold_kex_valid(&c->workers.v[i].dh))
            return mk_fault(reterr, MK_EMALFORMED, "workers.%zu: its dh is of small order", i);
    }
    return lattice_range_check("needs", c->needs, 0, (unsigned)c->workers.n, reterr);
}

static int service_check(const void *content, struct mk_fault *reterr)
{
    const struct broker_content *c = content;
    size_t n[SPAN_ROLES] = {0};

    if (span_check_roles(&c->frame,
                         1u << SPAN_VOICE | 1u << SPAN_JUDGE | 1u << SPAN_MARKET | 1u << SPAN_RANKS,
                         reterr) != 0 ||
        service_check_workers(c, reterr) != 0)
        return MK_EMALFORMED;
    for (size_t i = 0; i < c->frame.members.n; i++)
        n[c->frame.members.v[i].role]++;
    if (n[SPAN_JUDGE] != 1 || n[SPAN_MARKET] != 1 || n[SPAN_VOICE] != c->workers.n ||
        n[SPAN_RANKS] > 1 || c->frame.enrol != span_enrolment_Fixed)
        return mk_fault(reterr, MK_EMALFORMED,
                        "a broker's members are fixed: an unseal as judge, a market, and a "
                        "participant for each worker; one reputation as ranks may be added");
    if (lattice_range_check("take_bps", c->take_bps, 0, SOCIETY_BPS, reterr) != 0 ||
        lattice_range_check("forget_bps", c->forget_bps, 0, SOCIETY_BPS, reterr) != 0)
        return MK_EMALFORMED;
    if (c->frame.clock.tag != coa_clock_Millis || c->frame.window < WINDOW_MIN_MS ||
        c->frame.window > COA_HOUR_MS)
        return mk_fault(reterr, MK_EMALFORMED,
                        "frame.window: the window is 4 s to 1 h of the clock `millis`");
    if (!broker_points_valid((struct broker_points){&c->mint, 1}))
        return mk_fault(reterr, MK_EMALFORMED, "mint: it is no point of ristretto255");
    return 0;
}

static const char *service_warning(const void *content)
{
    const struct broker_content *c = content;

    return 2 * broker_needs(c) > c->workers.n
               ? NULL
               : "needs is no majority, so the fastest workers decide each answer";
}

static const struct broker_content defaults = {
    .frame = SOCIETY_FRAME(10 * COA_SECOND_MS, 0), .prompt_bytes = 638, .answer_bytes = 965};

const struct coa_service broker_service = {
    .type = "broker",
    .about =
        "Has workers answer sealed texts, without learning who asked, and compares their answers.",
    .content = {&broker_content_type, &defaults, .shorten = span_shorten, .check = service_check,
                .complete = span_complete, .n_added = 2},
    .check_span = span_check_span,
    .warning = service_warning,
    COA_SURFACES(broker_all_surfaces),
    .machine = broker_machine_open,
    .driver = broker_driver_new,
    .values =
        (const struct mk_type *const[]){&broker_result_type, &broker_mint_type, &broker_job_type,
                                        &broker_books_type, &broker_shares_type, NULL},
    .commands = broker_commands,
    .metrics = broker_metrics,
    .command = &span_command_type,
    .own_command = &broker_command_type,
    .evidenced = true,
};
