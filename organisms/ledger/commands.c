/* commands.c - `coalition ledger`: what became of an intent, and transactions for the escrow. */
#include "lattice/tool.h"
#include "ledger/internal.h"
#include "ledger/tool.h"
#include "kit/field_options.h"
#include "tally/contract.h"

#include <mosaik/feed.h>
#include <mosaik/map.h>

#include <inttypes.h>

#define CLAIMED_TABLE(F, S)     \
    F(S, mk_u64, slot)          \
    F(S, lattice_hash, hash)    \
    F(S, lattice_address, user) \
    F(S, mk_u128, amount)
MK_STRUCT_DECLARE(ledger_claimed, CLAIMED_TABLE)
MK_STRUCT_DEFINE(ledger_claimed, "LedgerClaimed", CLAIMED_TABLE)

/* --- deploy ----------------------------------------------------------------------------------- */

int ledger_tool_content(struct coa_tool *t, struct ledger_content *ret, const char *path,
                        const struct mk_id *lattice)
{
    struct coa_organism_file f;
    int status = society_read_spanning(t, &f, path, "ledger", lattice);

    if (status != 0)
        return status;
    mk_datum_copy(ret, &ledger_content_type, f.content, &t->arena);
    coa_organism_file_done(&f);
    if (ret->signers.n == 0)
        status = coa_tool_error(t, MK_EINVALID,
                                "%s has no signers; `coalition ledger new` draws them", path);
    return status;
}

static int commands_deploy(struct coa_tool *t)
{
    struct ledger_content ledger = {0};
    struct evm_txmgr sender = {.tool = t};
    struct evm_address address = {0};
    struct lattice_files f;
    int status = lattice_tool_open(t, &f);

    if (status == 0)
        status = lattice_tool_need(t, &f, LATTICE_TALLY);
    if (status == 0)
        status = ledger_tool_content(t, &ledger, coa_tool_word(t, "LEDGER", 0), NULL);
    if (status == 0)
        status = tally_escrow_deploy(&sender, &address, f.organisms[LATTICE_TALLY]->content,
                                     ledger_signers_of(&ledger), ledger.threshold);
    if (status == 0)
        coa_tool_print(t, t->json ? "{\"escrow\":\"%s\"}" : "escrow = \"%s\"", MK_HEX(&address));
    return evm_txmgr_end_command(&sender, status);
}

/* --- show and claim --------------------------------------------------------------------------- */

static int commands_fetch(struct coa_tool *t, struct mk_bond **ret_bond, struct ledger_intent *ret)
{
    struct mk_bytes value = {0};
    struct mk_fault fault;
    struct mk_id intent = {{0}};
    int rv, status = coa_tool_value(t, "--intent", 0, &mk_id_type, &intent);

    if (status == 0)
        status = society_bind_found(t, "ledger", ret_bond);
    if (status != 0)
        return status;
    rv = mk_map_lookup_wait(*ret_bond, &ledger_all_surfaces[LEDGER_INTENTS], MK_ID_BYTES(&intent),
                            t->max_age_ms, coa_tool_left_ms(t), &value, &t->arena, &fault);
    if (rv == MK_ENOTFOUND)
        mk_fault(&fault, rv,
                 "no leg of this intent is booked; `coalition intents legs` says whether they are "
                 "pending or lost");
    if (rv == 0)
        rv = mk_decode(ret, &ledger_intent_type, value, &t->arena, &fault);
    return coa_tool_fail(t, rv, &fault);
}

static int commands_show(struct coa_tool *t)
{
    char user[EVM_ADDRESS_TEXT], ether[EVM_AMOUNT_TEXT];
    struct ledger_intent row = {0};
    struct mk_bond *bond = NULL;
    const int status = commands_fetch(t, &bond, &row);

    if (status == 0 && t->json)
        coa_tool_say(t, &ledger_intent_type, &row);
    if (status != 0 || t->json)
        return status;
    coa_tool_print(t, "origin  %s slot %" PRIu64 ", user %s\nlegs    %zu of %u have landed",
                   MK_HEX(&row.origin.member), row.origin.slot,
                   evm_address_text(&row.origin.user, user), row.landed.n, row.origin.legs);
    if (row.origin.tick.some)
        coa_tool_print(t, "limit   met by tick %" PRIu64 " of %s", row.origin.tick.v.clock,
                       MK_HEX(&row.origin.tick.v.member));
    for (const struct ledger_landed *l = row.landed.v; l < row.landed.v + row.landed.n; l++)
        coa_tool_print(t, "landed  %s slot %" PRIu64 ", tx 0x%s, %s ether, %s",
                       MK_HEX(&l->at.member), l->at.slot, MK_HEX(&l->tx),
                       evm_ether_text(l->amount, ether),
                       l->attestation != 0 ? "attested" : "waits for signatures");
    return 0;
}

static int commands_attestation(struct coa_tool *t, struct mk_bond *bond,
                                struct ledger_attestation *ret, uint64_t index)
{
    struct mk_fault fault;
    struct mk_bytes item = {0};
    struct mk_feed *feed;
    uint64_t at = 0;
    int rv = 0;

    mk_feed_open(bond, &feed, &ledger_all_surfaces[LEDGER_ATTESTATIONS], NULL, NULL, NULL);
    while (rv == 0 && at < index)
        rv = mk_feed_next_wait(feed, &item, &at, coa_tool_left_ms(t), &t->arena, &fault);
    mk_feed_close(feed);
    if (rv == 0 && at != index)
        rv = mk_fault(&fault, MK_ENOTFOUND, "attestation %" PRIu64 " is no longer retained", index);
    if (rv == 0)
        rv = mk_decode(ret, &ledger_attestation_type, item, &t->arena, &fault);
    return coa_tool_fail(t, rv, &fault);
}

static int commands_chain(struct coa_tool *t, uint64_t *ret)
{
    struct mk_fault fault;
    json_t *result = NULL;
    int rv = evm_rpc_wait(t->loop, &result, coa_tool_word(t, "--rpc", 0), "eth_chainId", NULL,
                          coa_tool_left_ms(t), &fault);

    if (rv == 0 && evm_json_get_u64(ret, result) != 0)
        rv = mk_fault(&fault, MK_EPROTOCOL, "eth_chainId: the answer is no number");
    json_decref(result);
    return coa_tool_fail(t, rv, &fault);
}

static int commands_release(struct coa_tool *t, const struct ledger_attestation *x,
                            const struct lattice_origin *origin)
{
    /* The ledger does not know the lattice's slots, so this waits as for those of Ethereum. */
    const struct tally_content chain = {.clock.slot_ms = 12000, .chain_id = x->release.chain_id};
    struct ledger_claimed claimed = {x->release.slot, .user = origin->user};
    struct evm_txmgr sender = {.tool = t};
    struct mk_buf data = {0};
    int status;

    for (size_t i = 0; i < x->release.credits.n; i++) {
        if (mk_id_eq(&x->release.credits.v[i].origin.intent, &origin->intent))
            claimed.amount += x->release.credits.v[i].amount;
    }
    tally_escrow_release(&data, &x->release, x->signatures);
    status =
        tally_contract_send(&sender, &chain, &x->release.escrow, &data, "sending the attestation");
    claimed.hash = sender.receipt.hash;
    if (status == 0)
        coa_tool_say(t, &ledger_claimed_type, &claimed);
    else if (status == 1)
        coa_tool_note(t,
                      "the escrow pays a slot once, for all its legs, after `coalition lattice "
                      "settle FILE %" PRIu64 "`",
                      claimed.slot);
    return evm_txmgr_end_command(&sender, status);
}

static int commands_claim(struct coa_tool *t)
{
    struct ledger_intent row = {0};
    struct mk_bond *bond = NULL;
    uint64_t chain_id = 0;
    int released, best = -1; /* exit statuses */
    int status = commands_fetch(t, &bond, &row);

    if (status == 0)
        status = commands_chain(t, &chain_id);
    for (size_t i = 0; status == 0 && i < row.landed.n; i++) {
        struct ledger_attestation x = {0};

        /* The legs of one block stand together. */
        if (row.landed.v[i].attestation == 0 ||
            (i > 0 && row.landed.v[i].attestation == row.landed.v[i - 1].attestation))
            continue;
        status = commands_attestation(t, bond, &x, row.landed.v[i].attestation);
        if (status != 0 || x.release.chain_id != chain_id)
            continue;
        /* Two lattices may build for one chain, and one of their escrows may have paid. */
        released = commands_release(t, &x, &row.origin);
        best = best != 0 ? released : 0;
    }
    if (status == 0 && best >= 0)
        return best;
    return status != 0 ? status
                       : coa_tool_error(t, MK_ENOTFOUND,
                                        "no leg of this intent is attested on chain %" PRIu64
                                        "; see `coalition ledger show`",
                                        chain_id);
}

static const char *const options[] = {
    "-o: The directory to write",
    "--port: The first of the members' three ports on loopback (default: a random one)",
    "--intent: The intent's id",
    "--rpc: A node of the chain",
    "--account: The account file that pays for the gas",
    NULL,
};

const struct coa_command ledger_commands[] = {
    {"ledger new", "FILE -o DIR [--port N]",
     "Set up a ledger with three members and signers of one operator.\n"
     "The ledger's file is copied into DIR, and the secrets are written to DIR/seats.",
     "file", ledger_command_new, options, true},
    {"ledger deploy", "FILE LEDGER --rpc URL --account ACCOUNT",
     "Deploy an escrow for a ledger's signers, and print its address.\n"
     "FILE is the file of a lattice or of its tally, and LEDGER is the ledger's file.",
     "escrow", commands_deploy, options, true},
    {"ledger show", "COALITION [ROLE] --intent ID [--max-age S]",
     "Show which legs of an intent have landed, and their refunds.",
     "seq, origin, complete, landed", commands_show, options},
    {"ledger claim", "COALITION [ROLE] --intent ID --rpc URL --account ACCOUNT",
     "Pay an intent's refund to its user from a chain's escrow.\n"
     "Anybody can do this, once.",
     "slot, hash, user, amount", commands_claim, options},
    {0},
};
