/* service.c - the commands and metrics that belong to a lattice as a whole (commands.h). */
#include "lattice/commands.h"
#include "lattice/driver.h"

#include <coalition/bind.h>

int lattice_tool_open(struct coa_tool *t, struct lattice_files *ret)
{
    const char *file = coa_tool_word(t, "FILE", 0);
    struct coa_coalition_ids ids;
    struct coa_component *all;
    int status = coa_tool_coalition(t, file);
    size_t n, found = 0;

    *ret = (struct lattice_files){0};
    if (status != 0)
        return status;
    coa_coalition_derive(&t->coalition->config, &ids, NULL);
    n = coa_file_components(t->coalition, &ids, &all, &t->arena);
    for (size_t i = 0; i < n; i++) {
        for (unsigned o = 0; all[i].organism != NULL && o < COA_LATTICE_ORGANISMS; o++) {
            if (!mk_str_is(all[i].organism->content_type, COA_LATTICE_ORGANISM_NAMES[o]))
                continue;
            if (ret->organisms[o] != NULL)
                return coa_tool_error(t, MK_EINVALID,
                                      "%s has more than one %s; give the file of one lattice", file,
                                      COA_LATTICE_ORGANISM_NAMES[o]);
            ret->organisms[o] = all[i].organism;
            coa_organism_file_ids(all[i].organism, &ret->ids[o]);
            found++;
        }
    }
    return found > 0 ? 0
                     : coa_tool_error(t, MK_EINVALID,
                                      "%s has no lattice; `coalition lattice new` makes one", file);
}

int lattice_tool_need(struct coa_tool *t, const struct lattice_files *f, enum lattice_organism o)
{
    if (f->organisms[o] != NULL)
        return 0;
    return coa_tool_error(t, MK_EINVALID, "%s has no %s, which this command needs",
                          coa_tool_word(t, "FILE", 0), COA_LATTICE_ORGANISM_NAMES[o]);
}

int lattice_tool_bond(struct coa_tool *t, const struct lattice_files *f, enum lattice_organism o,
                      struct mk_bond **ret)
{
    char hex[MK_ID_HEX];
    int status = lattice_tool_need(t, f, o);

    if (status != 0)
        return status;
    return coa_tool_bond(t, coa_tool_word(t, "FILE", 0), mk_id_hex(&f->ids[o].stable_id, hex), ret);
}

uint32_t lattice_tool_patience_ms(const struct coa_tool *t, const struct lattice_clock *c,
                                  unsigned slots)
{
    uint64_t ms = coa_tool_left_ms(t);

    if (coa_tool_word(t, "--timeout", 0) == NULL)
        ms += (uint64_t)slots * c->slot_ms;
    return ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}

int lattice_tool_address(struct coa_tool *t, const char *option, struct evm_address *io)
{
    const char *word = coa_tool_word(t, option, 0);
    struct mk_fault fault;

    if (word != NULL && evm_address_parse(io, mk_str_of(word), &fault) != 0)
        return coa_tool_misuse(t, "%s: %s", option, fault.text);
    return 0;
}

static const char *const new_options[] = {
    "-o: The directory to write",
    "--only: zipnet, or zipnet,unseal: these alone, without a chain",
    "--chain: The chain's id",
    "--rpc: A node of the chain",
    "--account: The account file that pays for deploying the settlement contract",
    "--settlement: Deploy nothing: `lattice deploy` will put the contract at this address",
    "--proposer: The address whose acknowledgements count",
    "--builder: The address that gets the builder's part (default: the proposer)",
    "--endpoint: Where relay offers blocks (default: http://127.0.0.1:18550)",
    "--preset: Times for slots of 12 s (l1), 2 s (l2) or 8 s (trials); default: trials, with "
    "--only l2",
    "--slot: Scale the preset to this length of a slot, such as 4s",
    "--genesis: When slot 0 was due, in unix seconds (default: now)",
    "--payload: Bytes of a message, 256 to 4096 (default: 1024)",
    "--port: The first of the members' three ports on loopback (default: a random one)",
    NULL,
};
static const char *const ceremony_options[] = {
    "-o: The file to write",
    "--key: This member's node key",
    "--threshold: How many seats open a ciphertext (default: a majority)",
    "--attempt: 1, and one more after each ceremony that failed",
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
     "ADDRESS] [--proposer "
     "ADDRESS] [--builder ADDRESS] [--endpoint URL] [--preset NAME] [--slot TIME] [--genesis "
     "SECONDS] [--payload N] [--port N]",
     "Make a lattice of one operator: keys, seats and all files.", "file", lattice_command_new,
     new_options, true},
    {"lattice deal", "FILE ORGANISM --key NODE -o DEAL [--threshold K] [--attempt N]",
     "Make this member's deal for the key of unseal or offer.\nHand the file to every other "
     "member. It is not secret.",
     "ceremony, seat", lattice_command_deal, ceremony_options, true},
    {"lattice join", "FILE ORGANISM DEAL... --key NODE -o SEAT [--threshold K] [--attempt N]",
     "Make this member's seat from all deals, and print the content's key.", "key",
     lattice_command_join, ceremony_options, true},
    {"lattice seat", "ORGANISM NUMBER -o SEAT",
     "Draw the key of a zipnet server or a tally signer, and print its public half.\nNUMBER is its "
     "place in the content's sorted list, from 1.",
     "public", lattice_command_seat, NULL, true},
    {"lattice check", "FILE", "Print a lattice's ids, and check that its organisms fit.",
     "stable_id, lattice_id, organisms, problems", lattice_command_check, NULL, true},
    {"lattice send", "FILE TX [--refund ADDRESS] [--cover ROUNDS] [--raw] [--timeout S]",
     "Send a signed transaction, sealed and anonymously.\nTX is hex, or - for standard input. "
     "Without --timeout it tries for 16 slots.",
     "slot, hash, attempts, crowd", lattice_command_send, send_options},
    {"lattice slot", "FILE [SLOT]", "Show how far a slot has come; by default the present one.",
     "slot, stands_at, organisms", lattice_command_slot},
    {0},
};

const struct coa_service lattice_service = {
    .about = "Six organisms that build the blocks of one EVM chain.",
    .commands = commands,
    .metrics = lattice_metrics,
};
