/* evm_commands.c - the commands by which a price oracle meets EVM chains. */
#include "chains/chains.h"
#include "price-oracle/evm_reports.h"

#include <coalition/service.h>

#define HELP_RPC "--rpc: The JSON-RPC URL of a node of the chain"
#define HELP_ACCOUNT "--account: The account file that pays for gas (`coalition account new`)"

static const char *const contract_options[] = {HELP_RPC, HELP_ACCOUNT, NULL};
static const char *const relay_options[] = {
    HELP_RPC, HELP_ACCOUNT, "--contract: The address that `oracle contract` printed",
    "--once: Submit the newest report without retries, and exit", NULL};

static const struct coa_command commands[] = {
    {"oracle contract", "ORGANISM PAIR --rpc URL --account ACCOUNT",
     "Deploy an aggregator contract for a pair of a running price oracle.",
     "contract, chain_id, threshold, signers", chains_command_contract, contract_options},
    {"oracle relay", "ORGANISM PAIR --rpc URL --account ACCOUNT --contract ADDRESS [--once]",
     "Submit a pair's signed reports to its aggregator contract.", "seq, price, block, transaction",
     chains_command_relay, relay_options},
    {"check light-client", "DIR",
     "Verify stored Ethereum light client data.\n"
     "DIR contains case.json and the messages. To verify storage proofs, give a .json file "
     "instead.",
     "verdict, updates, finalized_slot, finalized_root, optimistic_slot, optimistic_root, "
     "block_number, state_root, slots",
     chains_command_check, .offline = true},
    {0},
};

const struct coa_service chains_service = {
    .about = "A price oracle's light client and aggregator contract for EVM chains.",
    .commands = commands,
};
