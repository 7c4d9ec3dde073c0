/* service.c - Almanac as a service (coalition/service.h). */
#include "almanac/internal.h"

static bool service_show(struct mk_buf *out, const struct mk_type *type, const void *value,
                         bool json)
{
    if (json || type != &almanac_tick_type)
        return false;
    almanac_tick_print(out, value);
    return true;
}

static int service_check(const void *value, struct mk_fault *reterr)
{
    struct mk_buf content = {0};
    int rv;

    mk_encode(&content, &coa_almanac_content_type, value);
    rv = coa_module_content_check(COA_ALMANAC, mk_buf_bytes(&content), reterr);
    mk_buf_done(&content);
    return rv;
}

static const struct coa_almanac_content defaults = {.cadence_ms = 1000, .first_seq = 1};

const struct coa_service almanac_service = {
    .type = "almanac",
    .about = "The coalition's shared tick: consecutive numbers at a steady cadence.",
    .content = {&coa_almanac_content_type, &defaults, .check = service_check},
    COA_SURFACES(almanac_surfaces),
    .machine = almanac_machine_new,
    .driver = almanac_driver_new,
    .command = &almanac_command_type,
    .query = &almanac_query_type,
    .commands = almanac_commands,
    .metrics = almanac_metrics,
    .show = service_show,
    .signs = (const char *const[]){"almanac.", NULL},
};
