/* service.c - the searcher as a service (coalition/service.h). */
#include "compute/compute.h"
#include "searcher/bot.h"
#include "searcher/commands.h"

#include <mosaik/url.h>
#include <stdio.h>

#define SLOTS_A_DAY 7200u /* of 12 s */
#define LOSS_SLOTS_MAX 65536u
#define AHEAD_MAX 32u
#define SIGNERS_MAX 256u

MK_STRUCT_DEFINE(searcher_listed, "SearcherListed", SEARCHER_LISTED_TABLE)
MK_SEQ_DEFINE(searcher_listing, searcher_listed, SEARCHER_POOLS_MAX, 0)
MK_SEQ_DEFINE(searcher_signers, mk_text, SIGNERS_MAX, 0)
MK_STRUCT_DEFINE(searcher_settings, "SearcherSettings", SEARCHER_SETTINGS_TABLE)

static const struct searcher_content content_defaults = {
    .model.family = MK_STR_INIT(SEARCHER_REFERENCE),
    .loss = 100000000000000000, /* a tenth of a coin */
    .loss_slots = SLOTS_A_DAY,
    .experiment_bps = 300,
    .least = 200,
    .margin_bps = 500,
};

static const struct searcher_settings settings_defaults = {
    .share_bps = SEARCHER_DEFAULT_SHARE_BPS,
    .gas = SEARCHER_DEFAULT_GAS,
    .policy = MK_STR_INIT(SEARCHER_REFERENCE),
    .trial_slots = SLOTS_A_DAY,
    .probation_slots = 32,
    .oracle_file = MK_STR_INIT("coalition.toml"),
    .oracle = MK_STR_INIT("oracle"),
    .pair = MK_STR_INIT("ETH/USDC"),
    .decimals = 18,
    .half_bps = 10,
    .skew_bps = 20,
    .size_bps = 1000,
    .compute_file = MK_STR_INIT("coalition.toml"),
    .renter_key = MK_STR_INIT("renter.key"),
    .rent_s = 3600,
    .rent_patience_ms = 30000,
    .max_machines = 2,
    .reputation = MK_STR_INIT("reputation"),
    .beat_s = 86400,
};

static int service_check_content(const void *value, struct mk_fault *reterr)
{
    const struct searcher_content *c = value;

    if (lattice_range_check("loss_slots", c->loss_slots, 1, LOSS_SLOTS_MAX, reterr) != 0 ||
        lattice_range_check("experiment_bps", c->experiment_bps, 0, SEARCHER_BPS, reterr) != 0)
        return MK_EMALFORMED;
    return lattice_range_check("least", c->least, 1, UINT32_MAX, reterr);
}

/** A pool that states no fee has Uniswap's, not none. */
static int service_shorten_settings(struct coa_tree *table, struct mk_fault *reterr)
{
    char path[MK_NAME_MAX];

    (void)reterr;
    for (size_t i = 0;
         snprintf(path, sizeof path, "pools.%zu", i) > 0 && coa_tree_at(table, path) != NULL; i++) {
        struct coa_tree *pool = coa_tree_at(table, path);

        if (coa_tree_at(pool, "address") != NULL && coa_tree_at(pool, "fee") == NULL)
            coa_tree_put(pool, "fee_bps", SEARCHER_UNISWAP_FEE_BPS);
    }
    return 0;
}

static bool service_is_address(struct mk_str text, const char *key, struct mk_fault *reterr)
{
    struct evm_address address;
    struct mk_fault why;

    if (evm_address_parse(&address, text, &why) == 0)
        return true;
    mk_fault_from(reterr, MK_EMALFORMED, &why, "%s: %.300s", key, why.text);
    return false;
}

static bool service_check_addresses(const struct searcher_settings *s, struct mk_fault *reterr)
{
    bool good = (s->wrapped.n == 0 || service_is_address(s->wrapped, "wrapped", reterr)) &&
                (s->rpc_url.n == 0 || service_is_address(s->contract, "contract", reterr)) &&
                (s->token.n == 0 || service_is_address(s->token, "token", reterr));
    char path[MK_NAME_MAX];

    for (size_t i = 0; good && i < s->signers.n; i++)
        good = service_is_address(s->signers.v[i], "signers", reterr);
    for (size_t i = 0; good && i < s->pools.n; i++) {
        snprintf(path, sizeof path, "pools.%zu", i);
        good = service_is_address(s->pools.v[i].address, path, reterr) &&
               lattice_range_check("pools: fee_bps", s->pools.v[i].fee_bps, 0, SEARCHER_BPS - 1,
                                   reterr) == 0;
    }
    return good;
}

static int service_check_settings(const void *value, struct mk_fault *reterr)
{
    const struct searcher_settings *s = value;
    const struct {
        const char *key;
        unsigned value, least, most;
    } ranges[] = {
        {"share_bps", s->share_bps, 0, SEARCHER_BPS},
        {"ahead", s->ahead, 0, AHEAD_MAX},
        {"floor_bps", s->floor_bps, 0, SEARCHER_BPS},
        {"trial_slots", s->trial_slots, 1, INT32_MAX},
        {"probation_slots", s->probation_slots, 1, INT16_MAX},
        {"half_bps", s->half_bps, 0, SEARCHER_BPS / 2},
        {"skew_bps", s->skew_bps, 0, SEARCHER_BPS / 2},
        {"size_bps", s->size_bps, 0, SEARCHER_BPS},
        {"rent_s", s->rent_s, 1, COMPUTE_DURATION_MAX},
        {"rent_patience_ms", s->rent_patience_ms, 1, UINT32_MAX},
        {"max_machines", s->max_machines, 0, SEARCHER_MACHINES_MAX},
        {"min_machines", s->min_machines, 0, s->max_machines},
    };

    for (size_t i = 0; i < MK_COUNT(ranges); i++) {
        if (lattice_range_check(ranges[i].key, ranges[i].value, ranges[i].least, ranges[i].most,
                                reterr) != 0)
            return MK_EMALFORMED;
    }
    if (s->rpc_url.n > 0 && mk_url_check(s->rpc_url, "rpc_url", reterr) != 0)
        return MK_EMALFORMED;
    if ((s->rpc_url.n == 0) != (s->account.n == 0))
        return mk_fault(reterr, MK_EMALFORMED, "a bot needs both rpc_url and account");
    if (s->floor_bps > 0 && s->life_file.n == 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "a floor needs `life_file`, a coalition file that has the reputation");
    if (s->token.n > 0 && (s->shuffle || s->ahead > 0))
        return mk_fault(reterr, MK_EMALFORMED, "a market maker has neither `shuffle` nor `ahead`");
    return service_check_addresses(s, reterr) ? 0 : MK_EMALFORMED;
}

static const char *const options[] = {
    "-o: The directory to write",
    "--rpc: A node of the chain that serves eth_simulateV1",
    "--account: The account file that owns the contract and pays for gas",
    "--wrapped: The address of the chain's wrapped coin, such as WETH",
    "--pool: A Uniswap V2 pool of that coin: ADDRESS, or ADDRESS:FEE_BPS if its fee is not 30",
    "--contract: Deploy nothing, and use this contract of the account",
    "--maker: Be a market maker between the wrapped coin and this token",
    "--oracle: The file of an oracle, for a maker's quotes and the cost of machines",
    "--pair: The oracle's price of the coin (default: ETH/USDC; a maker must name it)",
    "--share: The fraction of a trade's profit to bid (default: 0.9)",
    "--policy: two-pools, the reference, or exec:COMMAND, which a bot runs in its directory",
    "--loss: Wei that it may lose in 7,200 slots (default: a tenth of a coin)",
    "--mission: One sentence for its constitution",
    "--successor: Who promotes an adopted candidate: operator (default), or the bot if adopted",
    "--name: The organism's name",
    "--listen: HOST:PORT to listen on",
    "--public: Let anybody read the bot's bids and accounts; an address beyond loopback needs it",
    "--beside: Add the lattice to this bot, whose node then runs both",
    "--operator: The operator's key (default: the one in the bot's directory)",
    "--force: Promote the candidate although no experiment has adopted it",
    "--http: Serve status and metrics on this HOST:PORT",
    "--log: text (default) or json",
    "--token: The token (default: the wrapped coin)",
    "--amount: The amount, in the token's smallest units (default: all)",
    "--base-fee: Wei per unit of gas (default: that of the recorded view, or 0)",
    "--dir: The directory for keys and the log; created at the first start",
    NULL,
};

static const struct coa_command commands[] = {
    {"searcher new",
     "FILE -o DIR --rpc URL --account ACCOUNT --wrapped ADDRESS [--pool ADDRESS...] [--share PART] "
     "[--policy POLICY] [--maker TOKEN] [--oracle FILE] [--pair PAIR] [--contract ADDRESS] [--loss "
     "WEI] [--mission TEXT] [--successor WHO] [--name NAME] [--listen ADDRESS] [--public] "
     "[--beside NODE]",
     "Create a bot for a lattice: its contract, keys and files.", "node, contract",
     searcher_command_new, options, true},
    {"searcher run", "NODE [--policy POLICY] [--http ADDRESS] [--log FORMAT]",
     "Run a bot until SIGINT or SIGTERM.\nNODE is its node file or its directory.", NULL,
     searcher_command_run, options, true},
    {"searcher gateway", "NODE --listen ADDRESS [--http ADDRESS] [--log FORMAT]",
     "Run a bot that bids with bundles from existing searcher software.\n"
     "It serves eth_sendBundle, eth_cancelBundle, eth_callBundle and mev_sendBundle to the "
     "`signers` of its settings.",
     NULL, searcher_command_run, options, true},
    {"searcher show", "FILE",
     "Print a bot's profit, budget and latest actions.\n"
     "FILE is its directory, coalition file or organism file.",
     "slots, observation, intent, budget, experiment, quote, fill, landed, gain, first_nonce, "
     "unreported",
     searcher_command_show},
    {"searcher withdraw", "NODE [--token ADDRESS] [--amount UNITS]",
     "Move profits or inventory from a bot's contract to its account.", "amount, tx",
     searcher_command_withdraw, options, true},
    {"searcher decide", "[--policy POLICY]",
     "Run a policy on market views from standard input, one per line.", NULL,
     searcher_command_decide, options, true},
    {"searcher backtest",
     "DIR [--policy POLICY] [--share PART] [--wrapped ADDRESS] [--base-fee WEI]",
     "Test a policy on recorded market views or past blocks' swaps.",
     "slot, view, answer; or block, token, pools, best, after_swap, trade, at_end, pay",
     searcher_command_backtest, options, true},
    {"searcher candidate",
     "NODE -o DIR [--share PART] [--policy POLICY] [--operator KEY] [--name NAME] [--listen "
     "ADDRESS]",
     "Copy a bot to try another strategy without bidding.", "node, contract",
     searcher_command_candidate, options, true},
    {"searcher promote", "NODE [--operator KEY] [--force]",
     "Make a running bot's adopted candidate its next deployment.", "deployment, version",
     searcher_command_promote, options},
    {"searcher fill", "QUOTE [--amount UNITS]",
     "Print the call data that fills a market maker's quote.\nQUOTE is the JSON of an item of its "
     "stream `quotes`.",
     "data, cost", searcher_command_fill, options, true},
    {"searcher judge", "FILE [--dir DIR] [--name NAME] [--listen ADDRESS]",
     "Publish and resolve forecast questions on a lattice's slot prices.\n"
     "A reputation uses them to score forecasters.",
     "seq, question, event", searcher_command_judge, options, true},
    {"searcher forecast", "FILE [--dir DIR] [--name NAME] [--listen ADDRESS]",
     "Forecast the questions of `searcher judge`.\n"
     "FILE is the judge.toml that it wrote.",
     "seq, question, p, cites", searcher_command_forecast, options, true},
    {"searcher practice", "",
     "Run a local chain with two pools, a lattice and orders, until Ctrl-C.\nIt prints the command "
     "that makes a bot for it, and needs anvil and Python 3.15.",
     NULL, searcher_command_practice, options, true},
    {0},
};

static unsigned service_members(const void *content)
{
    (void)content;
    return 1;
}

const struct coa_service searcher_service = {
    .type = "searcher",
    .about = "Bids on a lattice or quotes prices, and publishes its accounts.",
    .content = {&searcher_content_type, &content_defaults, "chain_id",
                .check = service_check_content},
    .settings = {&searcher_settings_type, &settings_defaults, .shorten = service_shorten_settings,
                 .check = service_check_settings},
    COA_SURFACES(searcher_surfaces),
    .machine = searcher_machine_new,
    .driver = searcher_driver_new,
    .command = &searcher_command_type,
    .evidenced = true,
    .members = service_members,
    .commands = commands,
    .metrics = searcher_metrics,
    .unverified = "each member also holds the account's key, so run it within one owner",
};
