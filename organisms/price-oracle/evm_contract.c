/* evm_contract.c - `coalition oracle contract`: deploys aggregator.sol for one pair.
 *
 * A member's address is known only from its vouchers, so the command waits for a report that the
 * whole roster has signed. */
#include "chains/chains.h"

#include "price-oracle/aggregator.inc"
#include "price-oracle/evm_reports.h"
#include "evm/txmgr.h"

#include <internal/assert.h>

#include <inttypes.h>

struct contract {
    struct chains_reports reports;
    struct chains_report report;
    size_t members; /* 0 before the first report */
};

static bool contract_complete(const struct contract *c)
{
    return c->members > 0 && c->report.n == c->members;
}

static void contract_reported(struct chains_reports *r, const struct chains_report *report,
                              size_t members)
{
    struct contract *c = mk_container_of(r, struct contract, reports);

    if (contract_complete(c))
        return;
    c->report = *report;
    c->members = members;
}

static bool contract_wait_is_over(void *arg)
{
    const struct contract *c = arg;

    return contract_complete(c) || c->reports.ended != 0;
}

static int contract_wait(struct contract *c)
{
    struct chains_reports *r = &c->reports;

    if (mk_loop_run_until(r->loop, contract_wait_is_over, c, coa_tool_left_ms(r->tool)))
        return coa_tool_fail(r->tool, r->ended, &r->why);
    if (c->members == 0)
        return coa_tool_error(r->tool, MK_ETIMEDOUT,
                              "%s has no report yet: that takes a tick that is not stale", r->pair);
    return coa_tool_error(r->tool, MK_ETIMEDOUT,
                          "the report has %zu vouchers for %zu members; each member must run, "
                          "because its address follows from its voucher",
                          c->report.n, c->members);
}

static void contract_code(struct mk_buf *out, const struct contract *c)
{
    const struct chains_reports *r = &c->reports;
    const struct mk_str pair = mk_str_of(r->pair);
    struct evm_abi signers[MK_ROSTER_MAX] = {0};
    const struct evm_abi args[] = {evm_abi_word(r->surface.b), evm_abi_word(r->deployment.b),
                                   evm_abi_uint(c->report.price.scale),
                                   evm_abi_bytes(mk_str_bytes(pair)),
                                   evm_abi_array(signers, c->report.n)};

    for (size_t i = 0; i < c->report.n; i++)
        signers[i] = evm_abi_address(&c->report.vouchers[i].signer);
    MK_MUST(evm_unhex(out, MK_STR(TICK_AGGREGATOR_BYTECODE)));
    evm_abi_encode(out, args, MK_COUNT(args));
}

static void contract_say(const struct contract *c, const struct evm_receipt *receipt)
{
    struct coa_tool *t = c->reports.tool;
    char address[EVM_ADDRESS_TEXT];
    struct mk_buf signers = {0};

    for (size_t i = 0; i < c->report.n; i++) {
        const struct chains_voucher *v = &c->report.vouchers[i];

        if (t->json && i > 0)
            mk_buf_put_u8(&signers, ',');
        mk_buf_printf(&signers, t->json ? "\"%s\":\"%s\"" : "\nmember %s signs as %s",
                      MK_HEX(&v->peer), evm_address_text(&v->signer, address));
    }
    coa_tool_print(t,
                   t->json ? "{\"contract\":\"%s\",\"chain_id\":%" PRIu64
                             ",\"threshold\":%zu,\"signers\":{%.*s}}"
                           : "contract %s, chain_id %" PRIu64 ", threshold %zu%.*s",
                   evm_address_text(&receipt->contract, address), receipt->chain_id,
                   c->report.n / 2 + 1, (int)signers.n, (const char *)signers.p);
    mk_buf_done(&signers);
}

static int contract_deploy(struct contract *c)
{
    struct chains_reports *r = &c->reports;
    struct evm_request request = {{r->url, &r->account, .timeout_ms = CHAINS_SEND_TIMEOUT_MS},
                                  coa_tool_word(r->tool, "--account", 0)};
    struct evm_txmgr m = {.tool = r->tool};
    struct mk_buf code = {0};
    struct mk_fault fault;
    int rv;

    contract_code(&code, c);
    request.tx.data = mk_buf_bytes(&code);
    if (!r->tool->json)
        coa_tool_note(r->tool, "deploying; this waits for a block");
    rv = evm_txmgr_wait(r->loop, &m, &request, &fault);
    if (rv == 0)
        contract_say(c, &m.receipt);
    mk_buf_done(&code);
    return evm_txmgr_end_command(&m, coa_tool_fail(r->tool, rv, &fault));
}

int chains_command_contract(struct coa_tool *t)
{
    struct contract c = {.reports.reported = contract_reported};
    int status = chains_reports_open(&c.reports, t);

    if (status == 0)
        status = chains_reports_follow(&c.reports);
    if (status == 0)
        status = contract_wait(&c);
    if (status == 0)
        status = contract_deploy(&c);
    chains_reports_close(&c.reports);
    return status;
}
