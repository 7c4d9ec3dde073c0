/* evm_relay.c - `coalition oracle relay`: submits a pair's reports to its aggregator.
 *
 * It keeps only the newest report that a majority of the contract's signers has signed, and asks
 * the contract for its round before each attempt. So several relays may run at once. */
#include "chains/chains.h"

#include "price-oracle/evm_reports.h"
#include "evm/txmgr.h"

#include <inttypes.h>
#include <string.h>

#define CALL_TIMEOUT_MS 10000u
#define RETRY_FIRST_MS 1000u
#define RETRY_MAX_MS 60000u

struct relay {
    struct chains_reports reports;
    struct evm_address contract;
    struct mk_bytes signers;     /* the contract's, an ABI word each */
    struct chains_report newest; /* with just enough vouchers; seq 0: none yet */
    uint64_t relayed;            /* the contract has this round, or a later one */
    bool timed_out;
    struct evm_txmgr sender;
    struct mk_fault fault;
};

/* Calls a function of the contract that takes no arguments. */
static int relay_view(struct relay *r, struct mk_buf *out, const char *signature)
{
    json_t *result = NULL;
    int rv =
        evm_rpc_wait(r->reports.loop, &result, r->reports.url, "eth_call",
                     evm_json_call(&r->contract, signature, NULL, 0), CALL_TIMEOUT_MS, &r->fault);

    mk_buf_clear(out);
    if (rv == 0 && (evm_json_get_data(out, result) != 0 || out->n < sizeof(struct evm_word)))
        rv = mk_fault(&r->fault, MK_EIDENTITY, "this chain has no aggregator at that address");
    json_decref(result);
    return rv;
}

/* Checks that the contract is this pair's, and learns its signers. */
static int relay_inspect(struct relay *r)
{
    struct mk_buf got = {0};
    struct mk_bytes list = {0};
    int rv = relay_view(r, &got, "surface()");

    if (rv == 0 && !mk_bytes_eq(mk_buf_bytes(&got), MK_ID_BYTES(&r->reports.surface)))
        rv = mk_fault(&r->fault, MK_EIDENTITY, "it is of another oracle or pair");
    if (rv == 0)
        rv = relay_view(r, &got, "deployment()");
    if (rv == 0 && !mk_bytes_eq(mk_buf_bytes(&got), MK_ID_BYTES(&r->reports.deployment)))
        rv = mk_fault(&r->fault, MK_EIDENTITY,
                      "it is of another deployment; make a new one with `oracle contract`");
    if (rv == 0)
        rv = relay_view(r, &got, "signers()");
    if (rv == 0 && evm_abi_get_dynamic(&list, mk_buf_bytes(&got), 0, sizeof(struct evm_word)) != 0)
        rv = mk_fault(&r->fault, MK_EPROTOCOL, "it names no signers");
    if (rv == 0)
        r->signers = mk_arena_bytes(&r->reports.tool->arena, list);
    mk_buf_done(&got);
    return rv == 0 ? 0
                   : coa_tool_error_from(r->reports.tool, rv, &r->fault, "reading the contract: %s",
                                         r->fault.text);
}

static bool relay_is_signer(const struct relay *r, const struct evm_address *a)
{
    struct evm_word word = evm_abi_address(a).word;

    for (size_t at = 0; at < r->signers.n; at += sizeof word)
        if (memcmp(r->signers.p + at, &word, sizeof word) == 0)
            return true;
    return false;
}

static void relay_reported(struct chains_reports *reports, const struct chains_report *report,
                           size_t members)
{
    struct relay *r = mk_container_of(reports, struct relay, reports);
    size_t threshold = r->signers.n / sizeof(struct evm_word) / 2 + 1;
    struct chains_report usable = {report->seq, report->timestamp_ms, report->price};

    if (report->seq <= r->newest.seq)
        return;
    for (size_t i = 0; i < report->n && usable.n < threshold; i++)
        if (relay_is_signer(r, &report->vouchers[i].signer))
            usable.vouchers[usable.n++] = report->vouchers[i];
    if (usable.n == threshold)
        r->newest = usable;
    else if (report->n >= members)
        reports->ended = mk_fault(
            &reports->why, MK_EIDENTITY,
            "too few members are signers of the contract: a new roster needs a new contract");
}

static bool relay_is_over(void *arg)
{
    const struct relay *r = arg;

    return r->reports.tool->interrupted || r->reports.ended != 0;
}

static bool relay_has_news(void *arg)
{
    const struct relay *r = arg;

    return relay_is_over(arg) || r->newest.seq > r->relayed;
}

static void relay_calldata(struct mk_buf *out, const struct chains_report *report)
{
    uint8_t signatures[MK_ROSTER_MAX][sizeof report->vouchers[0].signature] = {{0}};
    const struct evm_abi args[] = {
        evm_abi_uint(report->seq), evm_abi_uint(report->timestamp_ms),
        evm_abi_int(report->price.mantissa),
        evm_abi_bytes(MK_BYTES(signatures, report->n * sizeof signatures[0]))};

    for (size_t i = 0; i < report->n; i++)
        memcpy(signatures[i], report->vouchers[i].signature, sizeof signatures[i]);
    evm_abi_call(out, "submit(uint64,uint64,int256,bytes)", args, MK_COUNT(args));
}

static void relay_say(const struct relay *r, const struct chains_report *report)
{
    const struct evm_receipt *receipt = &r->sender.receipt;
    struct coa_tool *t = r->reports.tool;
    char price[64];

    price_decimal_format(&report->price, price);
    coa_tool_print(t,
                   t->json ? "{\"seq\":%" PRIu64 ",\"price\":\"%s\",\"block\":%" PRIu64
                             ",\"transaction\":\"0x%s\"}"
                           : "seq %" PRIu64 ", price %s, block %" PRIu64 ", transaction 0x%s",
                   report->seq, price, receipt->block, MK_HEX(&receipt->hash));
}

/* All reports share a name, so a newer one replaces a pending one. */
static struct evm_request relay_request(const struct relay *r)
{
    return (struct evm_request){{r->reports.url, &r->reports.account, .to = &r->contract,
                                 .replace = r->timed_out, .timeout_ms = CHAINS_SEND_TIMEOUT_MS},
                                coa_tool_word(r->reports.tool, "--account", 0),
                                "submit"};
}

/** MK_ESTALE: an earlier request's report was mined instead. */
static int relay_submit(struct relay *r)
{
    const struct chains_report report = r->newest; /* a newer one may come while this is sent */
    struct evm_request request = relay_request(r);
    struct mk_buf data = {0};
    int rv;

    relay_calldata(&data, &report);
    request.tx.data = mk_buf_bytes(&data);
    rv = evm_txmgr_wait(r->reports.loop, &r->sender, &request, &r->fault);
    r->timed_out = rv == MK_ETIMEDOUT;
    if (rv == 0 && !mk_bytes_eq(r->sender.data, request.tx.data))
        rv = mk_fault(&r->fault, MK_ESTALE, "an earlier report was mined instead");
    if (rv == 0) {
        r->relayed = report.seq;
        relay_say(r, &report);
    }
    evm_txmgr_acknowledge(&r->sender);
    mk_buf_done(&data);
    return rv;
}

static int relay_update(struct relay *r)
{
    struct mk_buf round = {0};
    int rv = relay_view(r, &round, "latestRound()");

    if (rv == 0 && evm_abi_get_u64(&r->relayed, mk_buf_bytes(&round), 0) != 0)
        rv = mk_fault(&r->fault, MK_EPROTOCOL, "latestRound(): the result is no round");
    mk_buf_done(&round);
    if (rv != 0 || r->reports.tool->interrupted)
        return rv;
    if (r->newest.seq > r->relayed)
        return relay_submit(r);
    coa_tool_print(r->reports.tool,
                   r->reports.tool->json ? "{\"seq\":%" PRIu64 ",\"transaction\":null}"
                                         : "seq %" PRIu64 " is in the contract already",
                   r->relayed);
    return 0;
}

static int relay_attempt(struct relay *r)
{
    const int rv = relay_update(r);

    return rv == MK_ESTALE ? relay_update(r) : rv;
}

static int relay_once(struct relay *r)
{
    struct coa_tool *t = r->reports.tool;

    if (!mk_loop_run_until(r->reports.loop, relay_has_news, r, coa_tool_left_ms(t)))
        return coa_tool_error(t, MK_ETIMEDOUT, "no report of %s has its majority yet",
                              r->reports.pair);
    if (r->reports.ended != 0)
        return coa_tool_fail(t, r->reports.ended, &r->reports.why);
    return coa_tool_fail(t, relay_attempt(r), &r->fault);
}

static int relay_until_stopped(struct relay *r)
{
    struct mk_env *loop = r->reports.loop;
    uint32_t pause_ms = RETRY_FIRST_MS;
    const struct evm_request request = relay_request(r);

    evm_txmgr_follow(loop, &r->sender, &request);
    coa_tool_catch_interrupt(r->reports.tool);
    while (!relay_is_over(r)) {
        if (!relay_has_news(r)) {
            mk_loop_turn(loop, RETRY_MAX_MS);
        } else if (relay_attempt(r) == 0) {
            pause_ms = RETRY_FIRST_MS;
        } else if (!r->reports.tool->interrupted) {
            coa_tool_note(r->reports.tool, "%s; trying again in %u s", r->fault.text,
                          pause_ms / 1000);
            mk_loop_run_until(loop, relay_is_over, r, pause_ms);
            pause_ms = 2 * pause_ms < RETRY_MAX_MS ? 2 * pause_ms : RETRY_MAX_MS;
        }
    }
    return coa_tool_fail(r->reports.tool, r->reports.ended, &r->reports.why);
}

int chains_command_relay(struct coa_tool *t)
{
    struct relay *r = mk_arena_take(&t->arena, sizeof *r);
    int status;

    r->reports.reported = relay_reported;
    r->sender.tool = t;
    if (evm_address_parse(&r->contract, mk_str_of(coa_tool_word(t, "--contract", 0)), &r->fault) !=
        0)
        return coa_tool_misuse(t, "--contract: %s", r->fault.text);
    status = chains_reports_open(&r->reports, t);
    if (status == 0)
        status = relay_inspect(r);
    if (status == 0)
        status = chains_reports_follow(&r->reports);
    if (status == 0)
        status = coa_tool_has(t, "--once") ? relay_once(r) : relay_until_stopped(r);
    evm_txmgr_close(&r->sender);
    chains_reports_close(&r->reports);
    return status;
}
