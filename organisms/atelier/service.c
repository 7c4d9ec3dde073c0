/* service.c - atelier as a service (coalition/service.h). */
#include "atelier/internal.h"
#include "evm/mev_boost.h"

#include <mosaik/url.h>

/* A transfer must fit into an eighth of it, and the tail into a quarter. */
#define GAS_LIMIT_MIN 240000u

static int service_check(const void *value, struct mk_fault *reterr)
{
    const struct atelier_content *c = value;

    if (c->chain_id == 0)
        return mk_fault(reterr, MK_EMALFORMED, "chain_id: no chain has the id 0");
    if (c->gas_limit < GAS_LIMIT_MIN)
        return mk_fault(reterr, MK_EMALFORMED, "gas_limit: it must be at least %u", GAS_LIMIT_MIN);
    if ((unsigned)c->flow_bps + c->builder_bps > ATELIER_BPS)
        return mk_fault(reterr, MK_EMALFORMED, "flow_bps: with builder_bps it is at most %u",
                        ATELIER_BPS);
    if (c->escrow.some && !c->routed)
        return mk_fault(reterr, MK_EMALFORMED, "escrow: it needs routed = true");
    return lattice_times_check(&c->clock, (const uint32_t[]){c->inputs_ms, c->done_ms}, 2,
                               "inputs_ms, done_ms", reterr);
}

static int service_check_settings(const void *value, struct mk_fault *reterr)
{
    const struct atelier_settings *s = value;
    struct mk_arena arena = {0};
    int rv = s->rpc_url.n > 0 ? mk_url_check(s->rpc_url, "rpc_url", reterr) : 0;

    if (rv == 0 && s->beacon_url.n > 0)
        rv = mk_url_check(s->beacon_url, "beacon_url", reterr);
    if (rv == 0 && s->relay_url.n > 0)
        rv = mk_url_check(relay_without_key(s->relay_url, &arena), "relay_url", reterr);
    mk_arena_done(&arena);
    return rv;
}

static const char *service_uncovered(const void *content)
{
    return ((const struct atelier_content *)content)->payer
               ? "majority trust does not cover atelier's `payer`, since every member holds that "
                 "account's key and can spend from it; keep no money in it"
               : NULL;
}

static const char *const bid_options[] = {
    "--pay: The offer, in wei",
    "--account: The account file that pays the offer",
    "--rpc: A node of the chain, for the nonce and the fee (default: the one in seats/ beside "
    "FILE)",
    "--tx: A signed transaction of the bundle, in hex",
    "--depends-on: The hash of an order without which the bundle must not run",
    "--slot: The slot to bid for (default: the first whose bids have not closed)",
    NULL,
};
static const struct coa_command commands[] = {
    {"lattice bid",
     "FILE --pay WEI --account ACCOUNT [--rpc URL] [--tx TX...] [--depends-on HASH...] [--slot N]",
     "Bid to place a bundle after a slot's orders.\n"
     "The bundle consists of each --tx, followed by a transfer of the offer. A later bid with the "
     "same --key replaces it.",
     "slot, bid, payment", atelier_command_bid, bid_options},
    {0},
};

const struct coa_service atelier_service = {
    .type = "atelier",
    .about = "Builds each slot's block from the pool's orders and the auction's winner.",
    .content = {&atelier_content_type, &atelier_defaults,
                "clock unseal offer chain_id settlement fee_recipient builder inputs_ms done_ms",
                .check = service_check, .n_added = ATELIER_CONTENT_ADDED},
    .settings = {&atelier_settings_type, .check = service_check_settings},
    COA_SURFACES(atelier_all_surfaces),
    .machine = atelier_machine_new,
    .driver = atelier_driver_new,
    .command = &atelier_command_type,
    .evidenced = true,
    .signs = (const char *const[]){"atelier.", NULL},
    .commands = commands,
    .metrics = atelier_metrics,
    .uncovered = service_uncovered,
};
