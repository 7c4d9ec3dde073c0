/* payer.c - a payer's reads and transactions: locks and refunds (payer.h). */
#include "compute/payer.h"

#include <inttypes.h>
#include <string.h>

#define PAYER_READ_MS 60000u /* with retries, once the node has answered */
#define PAYER_PAUSE_MS 1000u
#define PAYER_TRIES 3u
#define PAYER_LAG_TRIES 60u
#define PAYER_LAG_PAYMENTS 16u /* that a lagging node may not have seen */
#define PAYER_REFUND_GAS 200000u
#define PAYER_SELECTOR 4u /* bytes */
#define PAYER_PUSH4 0x63u

int compute_payer_open(struct compute_payer *ret, struct mk_env *loop, const char *rail_file,
                       struct coa_tool *tool)
{
    *ret = (struct compute_payer){.loop = loop, .tool = tool, .manager.tool = tool};
    return compute_rail_load(loop, &ret->rail, rail_file, &ret->arena, &ret->fault);
}

void compute_payer_close(struct compute_payer *p)
{
    evm_txmgr_close(&p->manager);
    mk_arena_done(&p->arena);
    mk_wipe(&p->rail, sizeof p->rail);
}

static bool payer_is_interrupted(void *arg)
{
    const struct compute_payer *p = arg;

    return p->tool != NULL && p->tool->interrupted;
}

bool compute_payer_pause(struct compute_payer *p)
{
    return !mk_loop_run_until(p->loop, payer_is_interrupted, p, PAYER_PAUSE_MS);
}

bool compute_payer_retries(struct compute_payer *p, int rv, unsigned *io_tries)
{
    return rv == MK_EREFUSED && ++*io_tries < PAYER_TRIES && compute_payer_pause(p);
}

/* --- reads ------------------------------------------------------------------------------------ */

struct payer_question {
    struct evm_rpc rpc;
    struct compute_payer *payer;
    bool answered;
    int status;
    json_t *result;
};

static void payer_answered(struct evm_rpc *rpc, int status, json_t *result,
                           const struct mk_fault *fault)
{
    struct payer_question *q = mk_container_of(rpc, struct payer_question, rpc);

    q->answered = true;
    if (status == 0)
        q->result = json_incref(result);
    else /* these two codes are kept for what the contract says */
        q->status =
            mk_fault_from(&q->payer->fault,
                          status == MK_EREFUSED || status == MK_ENOTFOUND ? MK_EPROTOCOL : status,
                          fault, "%s", fault->text);
}

/* Unlike evm_rpc_wait(), it can be interrupted. */
int compute_payer_ask(struct compute_payer *p, json_t **ret, const char *method, json_t *params)
{
    struct payer_question q = {{.done = payer_answered, .retries = true}, p};

    evm_rpc_start(p->loop, &q.rpc, p->rail.url, method, params,
                  p->reached ? PAYER_READ_MS : COMPUTE_RAIL_CALL_MS);
    while (!q.answered && !payer_is_interrupted(p))
        mk_loop_turn(p->loop, PAYER_PAUSE_MS);
    evm_rpc_cancel(&q.rpc);
    *ret = q.result;
    return q.answered ? q.status : mk_fault(&p->fault, MK_ECANCELED, "interrupted");
}

/* Also resumes the transactions that an earlier process left behind. */
static int payer_reach(struct compute_payer *p)
{
    json_t *result = NULL;
    int rv = compute_payer_ask(p, &result, "eth_chainId", NULL);

    if (rv == 0)
        rv = evm_chain_check(result, p->rail.chain_id, &p->fault);
    json_decref(result);
    p->reached = rv == 0;
    if (rv == 0)
        compute_rail_follow(p->loop, &p->manager, &p->rail);
    return rv;
}

int compute_payer_head(struct compute_payer *p, uint64_t *ret)
{
    json_t *head = NULL;
    int rv = p->reached ? 0 : payer_reach(p);

    if (rv == 0)
        rv = compute_payer_ask(p, &head, "eth_blockNumber", NULL);
    if (rv == 0 && evm_json_get_u64(ret, head) != 0)
        rv = mk_fault(&p->fault, MK_EPROTOCOL, "eth_blockNumber: the result is malformed");
    json_decref(head);
    return rv;
}

/* Without a tag it appends a block's number to params, because "latest" may be older than our last
 * receipt. */
static int payer_state(struct compute_payer *p, struct mk_bytes *ret, const char *method,
                       json_t *params, const char *tag)
{
    json_t *result = NULL;
    struct mk_buf data = {0};
    uint64_t block = 0;
    int rv = compute_payer_head(p, &block);

    json_array_append_new(params, tag != NULL ? json_string(tag)
                                              : evm_json_quantity(mk_max(block, p->block)));
    if (rv == 0)
        rv = compute_payer_ask(p, &result, method, json_incref(params));
    if (rv == 0 && (evm_json_get_data(&data, result) != 0 || data.n < sizeof(struct evm_word)))
        rv = mk_fault(&p->fault, MK_EPROTOCOL, "no rail is at `contract`; check the rail file");
    *ret = mk_arena_keep_bytes(&p->arena, &data);
    json_decref(params);
    json_decref(result);
    return rv;
}

static int payer_read(struct compute_payer *p, struct mk_bytes *ret, const struct evm_address *to,
                      struct compute_rail_call call, const char *tag)
{
    json_t *params = evm_json_call(to, call.signature, call.args, call.n_args);

    json_array_remove(params, 1);
    return payer_state(p, ret, "eth_call", params, tag);
}

static int payer_understood(struct compute_payer *p, int rv)
{
    return rv == 0
               ? 0
               : mk_fault(&p->fault, MK_EPROTOCOL, "`contract` is no rail; check the rail file");
}

static int payer_number(struct compute_payer *p, uint64_t *ret, struct compute_rail_call call)
{
    struct mk_bytes data;
    const int rv = payer_read(p, &data, &p->rail.contract, call, NULL);

    return rv != 0 ? rv : payer_understood(p, evm_abi_get_u64(ret, data, 0));
}

static int payer_word(struct compute_payer *p, struct evm_word *ret, const struct evm_address *to,
                      struct compute_rail_call call)
{
    struct mk_bytes data;
    const int rv = payer_read(p, &data, to, call, NULL);

    return rv != 0 ? rv : payer_understood(p, evm_abi_get(ret, data, 0));
}

int compute_payer_count(struct compute_payer *p, uint64_t *ret)
{
    const struct evm_abi payer[] = {evm_abi_address(&p->rail.account.address)};

    return payer_number(p, ret, COMPUTE_RAIL_CALL("count(address)", payer));
}

/* Two reads may reach different nodes, so this looks to both sides of the count. */
static bool payer_is_recent(const struct compute_payer *p, const struct mk_id *id, uint64_t count)
{
    for (uint64_t n = mk_sub_sat(count, PAYER_LAG_PAYMENTS); n < count + PAYER_LAG_PAYMENTS; n++) {
        const struct mk_id other = compute_payment_id(&p->rail, n);

        if (mk_id_eq(&other, id))
            return true;
    }
    return false;
}

int compute_payer_look(struct compute_payer *p, struct compute_payment *ret, const struct mk_id *id,
                       const char *block)
{
    const struct evm_abi args[] = {evm_abi_word(id->b)};
    struct mk_bytes data;
    const int rv = payer_read(p, &data, &p->rail.contract,
                              COMPUTE_RAIL_CALL("payments(bytes32)", args), block);

    return rv != 0 ? rv : payer_understood(p, compute_payment_decode(ret, data));
}

int compute_payer_find(struct compute_payer *p, struct compute_payment *ret, const struct mk_id *id)
{
    for (unsigned tries = 0; tries < PAYER_LAG_TRIES; tries++) {
        uint64_t count = 0;
        int rv = compute_payer_look(p, ret, id, NULL);

        if (rv != 0 || evm_address_eq(&ret->payer, &p->rail.account.address))
            return rv;
        rv = compute_payer_count(p, &count);
        if (rv != 0)
            return rv;
        if (!payer_is_recent(p, id, count))
            break;
        if (tries == 0 && p->tool != NULL)
            coa_tool_note(p->tool, "waiting for the node to show the payment");
        compute_payer_pause(p);
    }
    return mk_fault(&p->fault, MK_ENOTFOUND,
                    "%s is no payment of this account on this rail; see `compute pay`", MK_HEX(id));
}

int compute_payer_time_at(struct compute_payer *p, uint64_t *ret_s, json_t *block)
{
    json_t *header = NULL;
    uint64_t number = 0;
    int rv = compute_payer_ask(p, &header, "eth_getBlockByNumber", json_pack("[ob]", block, 0));

    if (rv == 0 && (evm_json_get_u64(ret_s, json_object_get(header, "timestamp")) != 0 ||
                    evm_json_get_u64(&number, json_object_get(header, "number")) != 0))
        rv = mk_fault(&p->fault, MK_EPROTOCOL, "eth_getBlockByNumber: the result is malformed");
    p->block = mk_max(p->block, number);
    json_decref(header);
    return rv;
}

int compute_payer_time(struct compute_payer *p, uint64_t *ret_s)
{
    return compute_payer_time_at(p, ret_s, json_string("latest"));
}

int compute_payer_currency(struct compute_payer *p, struct compute_currency *ret)
{
    struct evm_word word = {{0}};
    int rv = payer_number(p, &ret->units, (struct compute_rail_call){"units()"});

    if (rv == 0)
        rv = payer_word(p, &word, &p->rail.contract, (struct compute_rail_call){"token()"});
    memcpy(ret->token.b, word.b + sizeof word.b - sizeof ret->token.b, sizeof ret->token.b);
    ret->is_token = !evm_address_eq(&ret->token, &(struct evm_address){{0}});
    return rv;
}

/* It looks for the selector in the code: nodes report a missing function as they do a failure. */
int compute_payer_supports(struct compute_payer *p, bool *ret, const char *signature)
{
    const struct evm_word hash = evm_keccak(MK_BYTES(signature, strlen(signature)));
    struct mk_bytes code;
    const int rv = payer_state(p, &code, "eth_getCode",
                               json_pack("[o]", evm_json_address(&p->rail.contract)), NULL);

    *ret = false;
    for (size_t i = 0; rv == 0 && !*ret && i + PAYER_SELECTOR < code.n; i++)
        *ret = code.p[i] == PAYER_PUSH4 && memcmp(code.p + i + 1, hash.b, PAYER_SELECTOR) == 0;
    return rv;
}

/* --- transactions ----------------------------------------------------------------------------- */

static int payer_mine(struct compute_payer *p, const struct evm_request *request)
{
    const int rv = evm_txmgr_wait(p->loop, &p->manager, request, &p->fault);

    if (rv == 0)
        p->block = mk_max(p->block, p->manager.receipt.block);
    return rv == MK_ELIMIT ? MK_ETIMEDOUT : rv;
}

int compute_payer_send(struct compute_payer *p, struct evm_request request)
{
    const int rv = payer_mine(p, &request);

    evm_txmgr_acknowledge(&p->manager);
    return rv;
}

static int payer_approve(struct compute_payer *p, const struct evm_address *token, evm_wei value)
{
    const struct evm_abi args[] = {evm_abi_address(&p->rail.contract), evm_abi_uint(value)};
    struct evm_request request = compute_rail_transaction(
        &p->rail, COMPUTE_RAIL_CALL("approve(address,uint256)", args), &p->arena);

    request.tx.to = token;
    return compute_payer_send(p, request);
}

/* Some tokens, such as USDT, change an allowance only from or to 0. */
static int payer_allow(struct compute_payer *p, const struct evm_address *token, evm_wei value)
{
    const struct evm_abi args[] = {evm_abi_address(&p->rail.account.address),
                                   evm_abi_address(&p->rail.contract)};
    const struct evm_word needed = evm_word_of(value), zero = {{0}};
    struct evm_word balance = zero, allowed = zero;
    int rv =
        payer_word(p, &balance, token, (struct compute_rail_call){"balanceOf(address)", args, 1});

    if (rv == 0 && memcmp(balance.b, needed.b, sizeof needed.b) < 0)
        return mk_fault(&p->fault, MK_EREFUSED,
                        "the account has too little of the rail's token; check the balance");
    if (rv == 0)
        rv = payer_word(p, &allowed, token, COMPUTE_RAIL_CALL("allowance(address,address)", args));
    if (rv != 0 || memcmp(allowed.b, needed.b, sizeof needed.b) >= 0)
        return rv;
    if (!evm_word_eq(&allowed, &zero))
        rv = payer_approve(p, token, 0);
    return rv != 0 ? rv : payer_approve(p, token, value);
}

static int payer_fund(struct compute_payer *p, struct evm_request lock, uint64_t amount)
{
    struct compute_currency money = {0};
    int rv = compute_payer_currency(p, &money);

    if (rv != 0)
        return rv;
    if (!money.is_token) {
        lock.tx.value = (evm_wei)amount * money.units;
        return payer_mine(p, &lock);
    }
    lock.resume_only = true; /* an earlier lock has used up its balance and allowance */
    rv = payer_mine(p, &lock);
    if (rv != MK_ENOTFOUND)
        return rv;
    lock.resume_only = false;
    rv = payer_allow(p, &money.token, (evm_wei)amount * money.units);
    return rv != 0 ? rv : payer_mine(p, &lock);
}

static int payer_try_lock(struct compute_payer *p, const char *name, uint64_t amount,
                          uint64_t lifetime_ms)
{
    uint64_t number = 0;
    int rv = compute_payer_count(p, &number);
    const struct evm_abi args[] = {evm_abi_uint(number), evm_abi_uint(amount),
                                   evm_abi_uint(lifetime_ms / 1000)};
    struct evm_request lock = compute_rail_transaction(
        &p->rail, COMPUTE_RAIL_CALL("lock(uint256,uint64,uint32)", args), &p->arena);
    const struct mk_bytes *mined = &p->manager.data;

    lock.name = name;
    if (rv == 0)
        rv = payer_fund(p, lock, amount);
    if (rv != 0)
        return rv;
    if (mined->n != lock.tx.data.n ||
        evm_abi_get_u64(&number, MK_BYTES(mined->p + PAYER_SELECTOR, mined->n - PAYER_SELECTOR),
                        0) != 0)
        return mk_fault(&p->fault, MK_EIO, "the account's journal has a malformed payment");
    p->settlement = compute_payment_id(&p->rail, number);
    return 0;
}

/* Was the count stale? Only an estimate, which is free, has the contract's message.
 * messages: outside, a node passes on the reason of a revert as text */
static bool payer_was_overtaken(const struct compute_payer *p, int status)
{
    return status == MK_EREFUSED && strstr(p->fault.text, "came first") != NULL;
}

int compute_payer_lock(struct compute_payer *p, const char *name, uint64_t amount,
                       uint64_t lifetime_ms)
{
    unsigned tries = 0, overtaken = 0;
    int rv;

    do {
        rv = payer_try_lock(p, name, amount, lifetime_ms);
        if (payer_was_overtaken(p, rv) && ++overtaken < PAYER_LAG_TRIES)
            tries = 0;
    } while (compute_payer_retries(p, rv, &tries));
    return rv;
}

static int payer_try_refund(struct compute_payer *p, struct compute_payment *ret,
                            const struct mk_id *id)
{
    const struct evm_abi args[] = {evm_abi_word(id->b)};
    struct evm_request refund =
        compute_rail_transaction(&p->rail, COMPUTE_RAIL_CALL("refund(bytes32)", args), &p->arena);
    char dollars[EVM_AMOUNT_TEXT];
    uint64_t block_s = 0, now_s;
    int rv = compute_payer_find(p, ret, id);

    if (rv == 0 && ret->held > 0 && !ret->claimed)
        rv = compute_payer_time(p, &block_s);
    if (rv != 0 || ret->held == 0)
        return rv;
    /* The next block is no older than the last one, nor than this host's clock. */
    now_s = mk_max(block_s, mk_wall_ms(p->loop) / 1000);
    if (!ret->claimed && now_s <= ret->deadline_s)
        return mk_fault(&p->fault, MK_EFULL, "settlement %s: $%s stay locked for %" PRIu64 " s%s",
                        MK_HEX(id), compute_dollars(ret->held, dollars),
                        ret->deadline_s + 1 - now_s,
                        mk_id_is_zero(&ret->grant) ? "" : ", or until the provider has claimed");
    /* A node estimates by its last block, which on a quiet chain is from before the deadline. */
    if (!ret->claimed && block_s <= ret->deadline_s)
        refund.tx.gas = PAYER_REFUND_GAS;
    return compute_payer_send(p, refund);
}

int compute_payer_refund(struct compute_payer *p, struct compute_payment *ret,
                         const struct mk_id *id)
{
    unsigned tries = 0;
    int rv;

    do
        rv = payer_try_refund(p, ret, id);
    while (compute_payer_retries(p, rv, &tries));
    return rv;
}
