/* service.c - relay as a service (coalition/service.h). */
#include "relay/internal.h"

#include <mosaik/url.h>

MK_SEQ_DEFINE(relay_endpoints, mk_text, RELAY_ENDPOINTS_MAX, 0)
MK_STRUCT_DEFINE(relay_settings, "RelaySettings", RELAY_SETTINGS_TABLE)

static int service_check(const void *value, struct mk_fault *reterr)
{
    const struct relay_content *c = value;

    if (c->policy.tag != relay_policy_MevBoost && c->proposers.n == 0)
        return mk_fault(reterr, MK_EMALFORMED, "proposers: this policy needs at least one");
    return lattice_times_check(&c->clock, NULL, 0, "", reterr);
}

static int service_check_settings(const void *value, struct mk_fault *reterr)
{
    const struct relay_settings *s = value;
    struct mk_str plain[RELAY_ENDPOINTS_MAX];
    struct mk_arena arena = {0};
    int rv;

    for (size_t i = 0; i < s->endpoints.n; i++)
        plain[i] = relay_without_key(s->endpoints.v[i], &arena);
    rv = mk_urls_check(plain, s->endpoints.n, "endpoints", reterr);
    mk_arena_done(&arena);
    return rv == 0 && s->beacon_url.n > 0 ? mk_url_check(s->beacon_url, "beacon_url", reterr) : rv;
}

static const char *const proposer_options[] = {
    "--rpc: An anvil that was started with --no-mining --order fifo, or a geth with the API "
    "`testing` and no beacon node",
    "--account: The account file of one of relay's proposers",
    "--listen: Where relay's members post their blocks (default: " RELAY_LISTEN_DEFAULT ")",
    NULL,
};
static const struct coa_command commands[] = {
    {"lattice proposer", "FILE --rpc URL --account ACCOUNT [--listen ADDR]",
     "Act as the chain's proposer, for testing.\n"
     "In each slot, this makes the node mine the lattice's block, or else the pending "
     "transactions. It runs until Ctrl-C.",
     "slot, number, txs, lattice", relay_command_proposer, proposer_options, true},
    {0},
};

const struct coa_service relay_service = {
    .type = "relay",
    .about = "Offers each block to the chain's proposer, and records that it was taken.",
    .content = {&relay_content_type, NULL, "clock atelier chain_id", .check = service_check},
    .settings = {&relay_settings_type, .check = service_check_settings},
    COA_SURFACES(relay_surfaces),
    .machine = relay_machine_new,
    .driver = relay_driver_new,
    .command = &relay_command_type,
    .evidenced = true,
    .signs = (const char *const[]){"relay.", NULL},
    .commands = commands,
    .metrics = relay_metrics,
};
