/* service.c - the commands and metrics that belong to a lattice as a whole (commands.h). */
#include "lattice/commands.h"
#include "lattice/driver.h"

static const char *const new_options[] = {
    "-o: The directory to write",
    "--hosts: The owners' files from `lattice prepare`; their hosts run it, with majority trust",
    "--aggregator: With --hosts: the contact of a further host, from `host init`; up to four",
    "--key: With --hosts: the operator's key; it is created if the file does not exist",
    "--quorum: With --hosts: `majority` survives more failures, and fewer dishonest hosts "
    "(default: "
    "`two-thirds`, from four hosts on)",
    "--pool-readers: Who reads the decrypted orders besides the hosts and the operator: peer ids, "
    "or "
    "`all`; --hosts needs it",
    "--only: zipnet, or zipnet,unseal: these alone, without a chain",
    "--chain: The chain's id",
    "--rpc: A node of the chain",
    "--account: The account file that pays for deploying the settlement contract",
    "--settlement: Deploy nothing: `lattice deploy` will put the contract at this address",
    "--proposer: The address whose acknowledgements count",
    "--builder: The address that gets the builder's part (default: the proposer)",
    "--router: The file of a router of intents, whose legs the auction takes; up to four",
    "--ledger: The file of a ledger with signers; deploys the escrow for the legs' refunds",
    "--endpoint: Where relay offers blocks (default: http://127.0.0.1:18550)",
    "--beacon: A beacon node, whose clock and payload attributes make whole blocks; --rpc then "
    "needs testing_buildBlockV1",
    "--listen: Serve the builder API at this address, from the first member",
    "--relay: Submit blocks to the MEV-Boost relay at this URL, which may have 0xKEY@",
    "--preset: Times for slots of 12 s (l1), 2 s (l2) or 8 s (trials); default: trials, with "
    "--only l2",
    "--slot: Scale the preset to this length of a slot, such as 4s",
    "--genesis: When slot 0 was due, in unix seconds (default: now)",
    "--payload: Bytes of a message, 256 to 4096 (default: 1024)",
    "--shuffled-bids: Let the auction also take anonymous bids that come through zipnet",
    "--port: The first of the members' three ports on loopback (default: a random one)",
    NULL,
};
static const char *const prepare_options[] = {
    "--hosts: The contacts that `host init` printed, of all owners",
    "--dir: This host's directory, from `host init`",
    "-o: The file to write",
    NULL,
};
static const char *const install_options[] = {
    "--dir: This host's directory, from `host init`",
    "-o: A directory for a second copy of the seats, which `host join --seats` takes",
    "--rpc: This owner's node of the chain",
    "--endpoint: Where relay offers blocks (default: http://127.0.0.1:18550)",
    "--beacon: This owner's beacon node, if `lattice new` was given one",
    NULL,
};
static const char *const ceremony_options[] = {
    "-o: The file to write",
    "--key: This member's node key",
    "--threshold: How many key shares decrypt a ciphertext (default: a majority)",
    "--attempt: The attempt's number: start at 1, and increase it after each failed key generation",
    NULL,
};
static const char *const send_options[] = {
    "--refund: Who gets the order's refund (default: its sender)",
    "--raw: TX is any bytes for the pool's readers, such as an intent; no block will have it",
    "--cover: Stay for this many more rounds, and send in a random one of them",
    NULL,
};

static const struct coa_command commands[] = {
    {"lattice new",
     "NAME -o DIR (--chain ID | --only ORGANISMS) [--rpc URL] [--account ACCOUNT | --settlement "
     "ADDRESS] [--proposer ADDRESS] [--builder ADDRESS] [--router FILE...] [--ledger FILE] "
     "[--endpoint URL | --listen ADDR | --relay RELAY] [--beacon URL] [--preset NAME] [--slot "
     "DURATION] [--genesis SECONDS] [--payload N] [--shuffled-bids] [--port N] [--hosts DEAL...] "
     "[--aggregator CONTACT...] [--key FILE] [--quorum Q] [--pool-readers PEER...]",
     "Create a lattice's files, for several owners' hosts or for one operator.\n"
     "Without --hosts, it also creates the keys and key shares of three members on this machine.",
     "file", lattice_command_new, new_options, true},
    {"lattice prepare", "NAME --hosts CONTACT... --dir DIR -o DEAL",
     "Create this owner's contribution to the keys of a new lattice.\n"
     "All owners give the same NAME and hosts. The file is not secret.",
     "file", lattice_command_prepare, prepare_options, true},
    {"lattice install", "FILE --dir DIR -o SEATS [--rpc URL] [--endpoint URL] [--beacon URL]",
     "Verify a new lattice's keys, and write this owner's seats and settings.\n"
     "Keep SEATS secret, and off this machine. A host that replaces this one needs it.",
     "seats", lattice_command_install, install_options, true},
    {"lattice deal", "FILE ORGANISM --key NODE -o DEAL [--threshold K] [--attempt N]",
     "Create this member's contribution to the key of unseal or offer.\n"
     "Send the file to every other member. It is not secret.",
     "ceremony, seat", lattice_command_deal, ceremony_options, true},
    {"lattice join", "FILE ORGANISM DEAL... --key NODE -o SEAT [--threshold K] [--attempt N]",
     "Combine all deals into this member's key share; print the public key.", "key",
     lattice_command_join, ceremony_options, true},
    {"lattice seat", "ORGANISM NUMBER -o SEAT",
     "Create a key for a zipnet server, or a signer of tally or a ledger.\n"
     "This prints the public key. NUMBER is its position in the content's sorted list, from 1.",
     "public", lattice_command_seat, (const char *const[]){"-o: The file to write", NULL}, true},
    {"lattice check", "FILE", "Print a lattice's ids, and check that its organisms are consistent.",
     "stable_id, lattice_id, organisms, problems", lattice_command_check, NULL, true},
    {"lattice send", "FILE TX [--refund ADDRESS] [--cover ROUNDS] [--raw] [--timeout S]",
     "Send a signed transaction, encrypted and anonymously.\n"
     "TX is hex, or - for standard input. Without --timeout it tries for 16 slots.",
     "slot, hash, attempts, crowd", lattice_command_send, send_options},
    {"lattice slot", "FILE [LATTICE] [SLOT]",
     "Show the progress of a slot (default: the current one).\n"
     "LATTICE is its name in a coalition file that has several.",
     "slot, stands_at, organisms", lattice_command_slot},
    {0},
};

const struct coa_service lattice_service = {
    .about = "Six organisms that build the blocks of one EVM chain.",
    .commands = commands,
    .metrics = lattice_metrics,
};
