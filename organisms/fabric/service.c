/* service.c - the fabric as a service (coalition/service.h). Its driver only reports. */
#include "fabric/internal.h"

#include "span/observer.h"
#include "span/reporter.h"

static const struct mk_metric metrics[] = {
    {"fabric_claims_total", "reason", "Claims that this process has evaluated.", true},
    {0},
};

static int service_check(const void *content, struct mk_fault *reterr)
{
    const struct fabric *c = content;
    struct coa_verifier trial;

    if (c->challenge_ms < 5 * COA_SECOND_MS || c->challenge_ms > COA_HOUR_MS)
        return mk_fault(reterr, MK_EMALFORMED, "challenge_ms: challenge must be \"5s\" to \"1h\"");
    if (c->valid_ms < c->challenge_ms)
        return mk_fault(reterr, MK_EMALFORMED,
                        "valid_ms: valid must be at least as long as challenge");
    if (c->statuses >= 1u << MK_TCB_Revoked)
        return mk_fault(reterr, MK_EMALFORMED, "statuses: statuses must be below %u",
                        1u << MK_TCB_Revoked);
    if (fabric_credentials_check(c, reterr) != 0)
        return MK_EMALFORMED;
    if (fabric_verifier_init(&trial, c, reterr) != 0)
        return MK_EMALFORMED;
    coa_verifier_done(&trial);
    return 0;
}

static void service_metrics(const struct mk_driver *d, struct mk_metrics *out)
{
    static const char *const reasons[FABRIC_REASONS] = {
        "ok", "challenge", "quote", "report_data", "measurements", "token", "answer"};

    for (size_t i = 0; i < FABRIC_REASONS; i++)
        mk_metric_put(out, &metrics[0], &reasons[i],
                      SOCIETY_OF(society_reported(d), fabric_machine)->claims[i]);
}

static void service_status(const struct mk_driver *d, struct mk_buf *json)
{
    const struct fabric_machine *f = SOCIETY_OF(society_reported(d), fabric_machine);

    mk_buf_printf(json, "\"cards\":%zu,\"root\":\"%s\"", f->scores.keys.n,
                  mk_quote_root_is_intel(f->verifier.root) ? "Intel" : "not Intel");
    if (f->verifier.batches.n > 0)
        mk_buf_printf(json, ",\"collateral_expires_s\":%llu",
                      (unsigned long long)mk_collateral_expires_s(f->verifier.collateral));
}

static int service_driver(struct mk_driver **ret, const struct coa_start *s,
                          struct mk_fault *reterr)
{
    (void)reterr;
    *ret = society_reporter_new(s, service_status, service_metrics);
    return 0;
}

static const struct fabric defaults = {.challenge_ms = COA_MINUTE_MS, .valid_ms = COA_DAY_MS};

const struct coa_service fabric_service = {
    .type = "fabric",
    .about = "Verifies TDX quotes in its own log, and publishes which keys are attested.",
    .content = {.type = &fabric_type, .defaults = &defaults, .check = service_check, .n_added = 2},
    COA_SURFACES(fabric_surfaces),
    .machine = fabric_machine_open,
    .driver = service_driver,
    .commands = fabric_commands,
    .metrics = metrics,
    .command = &fabric_command_type,
};
