/* rail.c - rail files, and the contract's calls and answers (rail.h). */
#include "compute/rail.h"
#include "evm/fees.h"
#include "compute/access.h"

#include <internal/assert.h>
#include <mosaik/url.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define RAIL_FILE_MAX 65536u
#define RAIL_PATIENCE_MS 120000u
#define RAIL_CLAIM_FEE_GWEI 500000u
#define RAIL_UNSET (UINT64_MAX - 1)
#define RAIL_MICRO 1000000u

#define RAIL_FINALITY_TABLE(F, S) \
    F(S, Latest, 0)               \
    F(S, Safe, 1)                 \
    F(S, Finalized, 2)
MK_CHOICE_DECLARE(compute_finality, RAIL_FINALITY_TABLE)
MK_CHOICE_DEFINE(compute_finality, RAIL_FINALITY_TABLE)
#define RAIL_FILE_TABLE(F, S)        \
    F(S, mk_text, url)               \
    F(S, mk_u64, chain_id)           \
    F(S, mk_text, contract)          \
    F(S, mk_text, account)           \
    F(S, compute_finality, finality) \
    F(S, mk_u32, patience_ms)        \
    F(S, mk_u64, claim_fee_gwei)     \
    F(S, coa_microusd, coin_price)
MK_STRUCT_DECLARE(compute_rail_file, RAIL_FILE_TABLE)
MK_STRUCT_DEFINE(compute_rail_file, "RailFile", RAIL_FILE_TABLE)

static int rail_check_file(const void *value, struct mk_fault *reterr)
{
    const struct compute_rail_file *f = value;
    struct evm_address contract;
    struct mk_fault why;

    if (!compute_is_url(f->url))
        return mk_fault(reterr, MK_EMALFORMED, "url: the http(s) URL of a node is expected");
    if (mk_url_check(f->url, "url", reterr) != 0)
        return MK_EMALFORMED;
    if (f->chain_id == 0)
        return mk_fault(reterr, MK_EMALFORMED, "chain_id: no chain has the id 0");
    if (evm_address_parse(&contract, f->contract, &why) != 0)
        return mk_fault_from(reterr, MK_EMALFORMED, &why, "contract: %.300s", why.text);
    if (f->claim_fee_gwei == 0)
        return mk_fault(reterr, MK_EMALFORMED, "claim_fee_gwei: it is at least 1");
    if (f->patience_ms < 1000)
        return mk_fault(reterr, MK_EMALFORMED, "patience: it is at least \"1s\"");
    return 0;
}

/* The default is an amount of ether. For another coin of unknown price it may be far too low. */
static uint64_t rail_claim_fee_gwei(const struct compute_rail_file *f)
{
    if (f->claim_fee_gwei != RAIL_UNSET)
        return f->claim_fee_gwei;
    return evm_coin_is_ether(f->chain_id) || f->coin_price != 0 ? RAIL_CLAIM_FEE_GWEI : UINT64_MAX;
}

int compute_rail_load(struct mk_env *e, struct compute_rail *ret, const char *path,
                      struct mk_arena *a, struct mk_fault *reterr)
{
    static const char *const blocks[] = {"latest", "safe", "finalized"};
    static const struct compute_rail_file defaults = {.patience_ms = RAIL_PATIENCE_MS,
                                                      .claim_fee_gwei = RAIL_UNSET};
    static const struct coa_form form = {&compute_rail_file_type, &defaults,
                                         "url chain_id contract account", .check = rail_check_file};
    struct compute_rail_file f;
    struct mk_buf text = {0};
    int rv = mk_files_read(e, &text, path, 0, RAIL_FILE_MAX, reterr) != 0 ? MK_EINVALID : 0;

    if (rv == 0)
        rv = coa_read(&f, &form, path, mk_buf_str(&text), a, reterr);
    if (rv == 0) {
        *ret = (struct compute_rail){mk_arena_str(a, f.url).p,
                                     f.chain_id,
                                     .finality = blocks[f.finality],
                                     .patience_ms = f.patience_ms,
                                     .account_file = mk_files_beside(a, path, f.account),
                                     .claim_fee_gwei = rail_claim_fee_gwei(&f),
                                     .coin_price = f.coin_price};
        MK_MUST(evm_address_parse(&ret->contract, f.contract, NULL));
        rv = evm_account_load(e, &ret->account, ret->account_file, reterr);
    }
    mk_buf_done(&text);
    return rv;
}

/* --- cards ------------------------------------------------------------------------------------ */

static const char *rail_scheme_start(const struct compute_rail *r, struct mk_arena *a)
{
    char text[EVM_ADDRESS_TEXT];

    return mk_arena_printf(a, COMPUTE_RAIL_SCHEME "%" PRIu64 " %s ", r->chain_id,
                           evm_address_text(&r->contract, text));
}

struct mk_str compute_rail_name(const struct compute_rail *r, struct mk_arena *a)
{
    const struct mk_str start = mk_str_of(rail_scheme_start(r, a));

    return (struct mk_str){start.p, start.n - 1};
}

struct mk_str compute_rail_scheme(const struct compute_rail *r, struct mk_arena *a)
{
    char text[EVM_ADDRESS_TEXT];

    return mk_str_of(mk_arena_printf(a, "%s%s", rail_scheme_start(r, a),
                                     evm_address_text(&r->account.address, text)));
}

bool compute_rail_payee(const struct compute_rail *r, struct evm_address *ret,
                        const struct compute_card *card)
{
    struct mk_arena a = {0};
    const char *start = rail_scheme_start(r, &a);
    bool found = false;

    for (size_t i = 0; !found && i < card->schemes.n; i++) {
        struct mk_str scheme = card->schemes.v[i];

        found = mk_str_skip(&scheme, start) && evm_address_parse(ret, scheme, NULL) == 0;
    }
    mk_arena_done(&a);
    return found;
}

uint32_t compute_rail_patience_s(const struct compute_card *card)
{
    for (size_t i = 0; i < card->schemes.n; i++) {
        struct mk_str scheme = card->schemes.v[i];
        uint64_t seconds;

        if (mk_str_skip(&scheme, COMPUTE_RAIL_PATIENCE) &&
            mk_str_u64(&seconds, scheme, UINT32_MAX) == 0)
            return (uint32_t)seconds;
    }
    return 0;
}

/* --- the contract ----------------------------------------------------------------------------- */

struct mk_id compute_payment_id(const struct compute_rail *r, uint64_t number)
{
    const struct evm_abi fields[] = {evm_abi_uint(r->chain_id), evm_abi_address(&r->contract),
                                     evm_abi_address(&r->account.address), evm_abi_uint(number)};
    struct mk_buf encoded = {0};
    struct mk_id id;

    evm_abi_encode(&encoded, fields, MK_COUNT(fields));
    memcpy(id.b, evm_keccak(mk_buf_bytes(&encoded)).b, sizeof id.b);
    mk_buf_done(&encoded);
    return id;
}

int compute_payment_decode(struct compute_payment *ret, struct mk_bytes data)
{
    enum { PAYER, HELD, DEADLINE, GRANT, PAYEE, PRICE, CLAIMED };
    const size_t padding = sizeof(struct evm_word) - sizeof(struct evm_address);
    struct evm_word payer, grant, payee;
    struct compute_payment p;
    uint64_t claimed;

    if (evm_abi_get(&payer, data, PAYER) != 0 || evm_abi_get_u64(&p.held, data, HELD) != 0 ||
        evm_abi_get_u64(&p.deadline_s, data, DEADLINE) != 0 ||
        evm_abi_get(&grant, data, GRANT) != 0 || evm_abi_get(&payee, data, PAYEE) != 0 ||
        evm_abi_get_u64(&p.price, data, PRICE) != 0 ||
        evm_abi_get_u64(&claimed, data, CLAIMED) != 0)
        return MK_EMALFORMED;
    memcpy(p.payer.b, payer.b + padding, sizeof p.payer.b);
    memcpy(p.payee.b, payee.b + padding, sizeof p.payee.b);
    memcpy(p.grant.b, grant.b, sizeof p.grant.b);
    p.claimed = claimed != 0;
    *ret = p;
    return 0;
}

void compute_rail_read(struct mk_env *e, struct evm_rpc *rpc, const struct compute_rail *r,
                       struct compute_rail_call call, const char *block)
{
    json_t *batch = json_array(),
           *params = evm_json_call(&r->contract, call.signature, call.args, call.n_args);

    json_array_set_new(params, 1, json_string(block));
    evm_batch_add(batch, "eth_chainId", NULL);
    evm_batch_add(batch, "eth_call", params);
    evm_batch_start(e, rpc, r->url, batch, COMPUTE_RAIL_CALL_MS);
}

int compute_rail_result(const struct compute_rail *r, struct mk_buf *out, const json_t *result,
                        struct mk_fault *reterr)
{
    int rv = evm_chain_check(json_array_get(result, 0), r->chain_id, reterr);

    if (rv == 0 && (evm_json_get_data(out, json_array_get(result, 1)) != 0 ||
                    out->n < sizeof(struct evm_word)))
        return mk_fault(reterr, MK_EPROTOCOL, "no rail is at `contract`; check the rail file");
    return rv;
}

static struct evm_request rail_request(const struct compute_rail *r, struct mk_bytes data)
{
    return (struct evm_request){.tx = {r->url, &r->account, r->chain_id, &r->contract, .data = data,
                                       .timeout_ms = COMPUTE_RAIL_SEND_MS},
                                .account_file = r->account_file};
}

struct evm_request compute_rail_transaction(const struct compute_rail *r,
                                            struct compute_rail_call call, struct mk_arena *a)
{
    struct mk_buf data = {0};

    evm_abi_call(&data, call.signature, call.args, call.n_args);
    return rail_request(r, mk_arena_keep_bytes(a, &data));
}

void compute_rail_follow(struct mk_env *e, struct evm_txmgr *m, const struct compute_rail *r)
{
    const struct evm_request request = rail_request(r, MK_BYTES("", 0));

    evm_txmgr_follow(e, m, &request);
}

/* --- times and amounts ------------------------------------------------------------------------ */

uint64_t compute_rail_unix_s(const struct compute_client *c, const struct compute_report *report,
                             uint64_t time)
{
    if (report->unit_ms == 1)
        return time / 1000;
    return (mk_wall_ms(c->loop) + (time - report->now) * report->unit_ms) /
           1000; /* may wrap back */
}

uint64_t compute_rail_due(const struct compute_job *job)
{
    const uint64_t whole = mk_sub_sat(job->valid_to, job->valid_from),
                   served = mk_min(mk_sub_sat(job->logged_to, job->valid_from), whole);
    const struct compute_usage *u = &job->used;

    if (whole == 0 || (u->cpu_core_seconds == 0 && u->ram_mib_seconds == 0 && u->net_bytes == 0))
        return 0;
    return (uint64_t)(((mk_u128_d)job->cost_microusd * served + whole - 1) / whole);
}

const char *compute_dollars(uint64_t microusd, char out[EVM_AMOUNT_TEXT])
{
    snprintf(out, EVM_AMOUNT_TEXT, "%" PRIu64 ".%06" PRIu64, microusd / RAIL_MICRO,
             microusd % RAIL_MICRO);
    return out;
}
