/* commands.c - `coalition lattice deploy` and `lattice settle`: transactions for the contract. */
#include "lattice/tool.h"
#include "tally/internal.h"
#include "web/json.h"

#include <mosaik/feed.h>

#include <inttypes.h>

#define PATIENCE_SLOTS 16u
#define MINE_EVERY_MS 250u

/* An anvil for trials mines only for the proposer, which cannot run before the contract exists. So
 * a deployment asks for blocks itself. Any other node refuses that, and is not asked again. */
struct miner {
    struct evm_rpc rpc;
    struct mk_timer timer;
    struct mk_env *loop;
    const struct evm_send_options *options;
};

static void commands_mine(struct mk_timer *t)
{
    struct miner *m = mk_container_of(t, struct miner, timer);

    evm_rpc_start(m->loop, &m->rpc, m->options->url, "anvil_mine", NULL, m->options->timeout_ms);
}

static void commands_mined(struct evm_rpc *r, int status, json_t *result,
                           const struct mk_fault *why)
{
    struct miner *m = mk_container_of(r, struct miner, rpc);

    (void)result;
    (void)why;
    if (status == 0)
        mk_timer_start(m->loop, &m->timer, mk_now(m->loop) + MINE_EVERY_MS * MK_MS);
}

int tally_contract_send(struct evm_txmgr *sender, const struct tally_content *c,
                        const struct evm_address *to, struct mk_buf *data, const char *what)
{
    struct coa_tool *t = sender->tool;
    struct evm_account account;
    struct evm_request r = {{coa_tool_word(t, "--rpc", 0), &account, c->chain_id, to},
                            coa_tool_word(t, "--account", 0)};
    struct miner m = {
        .rpc.done = commands_mined, .timer.cb = commands_mine, .loop = t->loop, .options = &r.tx};
    struct mk_fault fault;
    int status = evm_tool_account(t, "--account", &account);

    r.tx.data = mk_buf_bytes(data);
    r.tx.timeout_ms = lattice_tool_patience_ms(t, &c->clock, PATIENCE_SLOTS);
    if (status == 0) {
        coa_tool_note(t, "%s; this takes a block", what);
        if (to == NULL)
            mk_timer_start(m.loop, &m.timer, mk_now(m.loop) + MINE_EVERY_MS * MK_MS);
        status = coa_tool_fail(t, evm_txmgr_wait(m.loop, sender, &r, &fault), &fault);
    }
    evm_rpc_cancel(&m.rpc);
    mk_timer_stop(&m.timer);
    mk_wipe(&account, sizeof account);
    mk_buf_done(data);
    return status;
}

static int commands_create(struct evm_txmgr *sender, struct evm_address *ret,
                           const struct tally_content *c, struct mk_buf *data, const char *what)
{
    const int status = tally_contract_send(sender, c, NULL, data, what);

    if (status == 0)
        *ret = sender->receipt.contract;
    return status;
}

int tally_contract_deploy(struct evm_txmgr *sender, struct evm_address *ret,
                          const struct tally_content *c)
{
    struct mk_buf data = {0};

    tally_contract_create(&data, c);
    return commands_create(sender, ret, c, &data, "deploying the settlement contract");
}

int tally_escrow_deploy(struct evm_txmgr *sender, struct evm_address *ret,
                        const struct tally_content *c, struct tally_signers ledger,
                        unsigned threshold)
{
    struct mk_buf data = {0};

    tally_escrow_create(&data, c, ledger, threshold);
    return commands_create(sender, ret, c, &data, "deploying the escrow");
}

static int commands_deploy(struct coa_tool *t)
{
    struct evm_address address = {0};
    struct evm_txmgr sender = {.tool = t};
    struct lattice_files f;
    int status = lattice_tool_open(t, &f);

    if (status == 0)
        status = lattice_tool_need(t, &f, LATTICE_TALLY);
    if (status == 0)
        status = tally_contract_deploy(&sender, &address, f.organisms[LATTICE_TALLY]->content);
    if (status == 0)
        coa_tool_print(t, t->json ? "{\"settlement\":\"%s\"}" : "settlement = \"%s\"",
                       MK_HEX(&address));
    return evm_txmgr_end_command(&sender, status);
}

/** Reads the slot's certified commit on one of tally's streams. */
static int commands_fetch(struct coa_tool *t, struct mk_bond *bond, void *ret, unsigned surface,
                          uint64_t slot, struct mk_fault *reterr)
{
    struct mk_feed *feed;
    struct mk_bytes item;
    uint64_t index;
    int rv;

    mk_feed_open(bond, &feed, &tally_surfaces[surface], NULL, NULL, NULL);
    do {
        rv = mk_feed_next_wait(feed, &item, &index, coa_tool_left_ms(t), &t->arena, reterr);
    } while (rv == 0 && mk_read_varint(&(struct mk_reader){item.p, item.n}) != slot);
    mk_feed_close(feed);
    return rv != 0 ? rv : mk_decode(ret, tally_surfaces[surface].value, item, &t->arena, reterr);
}

static int commands_gather(struct coa_tool *t, struct mk_bond *bond, struct mk_buf *out,
                           struct tally_refund *ret, uint64_t slot)
{
    struct tally_attestation attestation;
    struct lattice_report report;
    struct mk_fault fault;
    int rv = lattice_report_wait(bond, &report, slot, coa_tool_left_ms(t), &t->arena, &fault);

    if (rv == 0 && report.index == 0)
        rv = mk_fault(&fault, MK_ENOTFOUND, "slot %" PRIu64 " has no attestation (tally: %.*s)",
                      slot, (int)report.text.n, report.text.p);
    if (rv == 0)
        rv = commands_fetch(t, bond, ret, TALLY_REFUNDS, slot, &fault);
    if (rv == 0)
        rv = commands_fetch(t, bond, &attestation, TALLY_ATTESTATIONS, slot, &fault);
    if (rv == 0)
        tally_contract_settle(out, ret, attestation.signatures);
    return coa_tool_fail(t, rv, &fault);
}

static void commands_report(struct coa_tool *t, const struct tally_refund *r,
                            const struct evm_receipt *receipt)
{
    const char *hash = web_hex(MK_ID_BYTES(&receipt->hash), &t->arena);
    char to[EVM_ADDRESS_TEXT], ether[EVM_AMOUNT_TEXT];
    struct mk_buf json = {0};

    if (t->json) {
        mk_print_json(&json, &tally_payments_type, &r->payments);
        coa_tool_print(t, "{\"slot\":%" PRIu64 ",\"hash\":\"0x%s\",\"payments\":%.*s}", r->slot,
                       hash, (int)json.n, (const char *)json.p);
        mk_buf_done(&json);
        return;
    }
    coa_tool_print(t, "slot %" PRIu64 " is settled by 0x%s", r->slot, hash);
    for (size_t i = 0; i < r->payments.n; i++) {
        const struct tally_payment *p = &r->payments.v[i];

        coa_tool_print(t, "%-8s %s %s ether",
                       tally_pays_escrow(p) ? "escrow" : tally_why_type.fields[p->why.tag].member,
                       evm_address_text(&p->to, to), evm_ether_text(p->amount, ether));
    }
}

static int commands_settle(struct coa_tool *t)
{
    const struct tally_content *c;
    struct tally_refund refund = {0};
    struct evm_txmgr sender = {.tool = t};
    struct mk_bond *bond = NULL;
    struct lattice_files f;
    struct mk_buf data = {0};
    uint64_t slot = 0;
    int status = lattice_tool_open(t, &f);

    if (status == 0)
        status = coa_tool_value(t, "SLOT", 0, &mk_u64_type, &slot);
    if (status == 0)
        status = lattice_tool_bond(t, &f, LATTICE_TALLY, &bond);
    if (status == 0)
        status = commands_gather(t, bond, &data, &refund, slot);
    if (status != 0)
        return status;
    c = f.organisms[LATTICE_TALLY]->content;
    status = tally_contract_send(&sender, c, &c->settlement, &data, "sending the attestation");
    if (status == 0)
        commands_report(t, &refund, &sender.receipt);
    return evm_txmgr_end_command(&sender, status);
}

static const char *const options[] = {"--rpc: A node of the chain",
                                      "--account: The account file that pays for the gas", NULL};

const struct coa_command tally_commands[] = {
    {"lattice deploy", "FILE --rpc URL --account ACCOUNT",
     "Deploy a settlement contract for tally's signers, and print its address.", "settlement",
     commands_deploy, options, true},
    {"lattice settle", "FILE SLOT --rpc URL --account ACCOUNT",
     "Pay a slot's refunds from the settlement contract.\n"
     "Anybody can do this, once.",
     "slot, hash, payments", commands_settle, options},
    {0},
};
