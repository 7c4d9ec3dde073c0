/* service.c - the Chronicle as a service (coalition/service.h). */
#include "chronicle/member.h"

#include <mosaik/url.h>

MK_STRUCT_DEFINE(chronicle_settings, "ChronicleSettings", CHRONICLE_SETTINGS_TABLE)

/* A node file's [anchor] calls the account `key`. */
static int service_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    (void)reterr;
    coa_tree_move(table, "key", "account");
    return 0;
}

static int service_check_settings(const void *value, struct mk_fault *reterr)
{
    const struct chronicle_settings *s = value;

    return s->rpc_url.n > 0 ? mk_url_check(s->rpc_url, "rpc_url", reterr) : 0;
}

static const struct coa_chronicle_content defaults = {1, MK_STR_INIT("none"), 64};

const struct coa_service chronicle_service = {
    .type = "chronicle",
    .about = "The coalition's tamper-evident log, cosigned by its committee and anchored outside.",
    .content = {&coa_chronicle_content_type, &defaults},
    .settings = {&chronicle_settings_type, .shorten = service_shorten,
                 .check = service_check_settings},
    COA_SURFACES(chronicle_surfaces),
    .machine = chronicle_machine_new,
    .driver = chronicle_driver_new,
    .command = &chronicle_command_type,
    .query = &chronicle_query_type,
    .commands = chronicle_commands,
    .metrics = chronicle_metrics,
    .signs = (const char *const[]){"chronicle.", NULL},
};
