/* calls.c - see calls.h; and the reference policy, which makes such calls. */
#include "searcher/calls.h"
#include "atelier/executor.h"
#include "searcher/contracts.inc"
#include "searcher/exact.h"

#include <internal/assert.h>

#include <string.h>

#define SELECTOR_LEN 4u
#define RUN "run(address,address,address,bool,uint256,uint256,uint256,uint256,address)"
#define FILL "fill((address,address,uint256,uint256,uint64,uint64),uint256,uint8,bytes32,bytes32)"
#define QUOTE \
    "Quote(address gives,address takes,uint256 most,uint256 price,uint64 until,uint64 nonce)"
#define QUOTE_FIELDS 6u
#define REASON_MAX 100u

enum { RUN_BUY = 0, RUN_SELL = 1, RUN_COST = 5, RUN_PROCEEDS = 6, RUN_SETTLEMENT = 8 };

struct evm_address searcher_address(const uint8_t bytes[20])
{
    struct evm_address a;

    memcpy(a.b, bytes, sizeof a.b);
    return a;
}

static struct evm_abi calls_address(const uint8_t bytes[20])
{
    const struct evm_address a = searcher_address(bytes);

    return evm_abi_address(&a);
}

void searcher_put_creation(struct mk_buf *out, bool desk, const struct evm_address *wrapped)
{
    const struct evm_abi argument = evm_abi_address(wrapped);

    MK_MUST(evm_unhex(out, desk ? MK_STR(DESK_BYTECODE) : MK_STR(ARBITRAGE_BYTECODE)));
    if (!desk)
        evm_abi_encode(out, &argument, 1);
}

struct evm_tx searcher_call_tx(const struct searcher_call *call, uint64_t chain_id, uint64_t nonce,
                               evm_wei base_fee)
{
    return (struct evm_tx){.type = EVM_TX_DYNAMIC_FEE,
                           .chain_id = chain_id,
                           .nonce = nonce,
                           .gas = (uint64_t)call->gas * SEARCHER_GAS_MARGIN,
                           .max_fee = base_fee,
                           .to = searcher_address(call->to),
                           .data = call->data};
}

bool searcher_call_names(const struct searcher_call *call, const uint8_t address[20])
{
    return memcmp(call->to, address, sizeof call->to) == 0 ||
           (call->data.n > 0 &&
            memmem(call->data.p, call->data.n, address, sizeof call->to) != NULL);
}

/* --- the reference ---------------------------------------------------------------------------- */

bool searcher_bid(struct searcher_answer *ret, const struct searcher_view *v,
                  const struct searcher_trade *trade, uint16_t share_bps)
{
    const evm_wei pay = searcher_pay(v, trade->y - trade->x, share_bps);
    const bool coin_first =
        memcmp(v->terms.wrapped.b, trade->buy->token, sizeof trade->buy->token) < 0;
    const struct evm_abi args[] = {calls_address(trade->buy->address),
                                   calls_address(trade->sell->address),
                                   calls_address(trade->buy->token),
                                   evm_abi_uint(coin_first),
                                   evm_abi_uint(trade->t),
                                   evm_abi_uint(trade->x),
                                   evm_abi_uint(trade->y),
                                   evm_abi_uint(pay),
                                   evm_abi_address(&v->terms.settlement)};
    struct mk_buf data = {0};

    if (pay == 0)
        return false;
    evm_abi_call(&data, RUN, args, MK_COUNT(args));
    memcpy(ret->run, data.p, sizeof ret->run);
    mk_buf_done(&data);
    ret->pay = pay;
    ret->n_calls = 1;
    ret->calls[0] =
        (struct searcher_call){.data = {ret->run, sizeof ret->run}, .gas = v->terms.gas};
    memcpy(ret->calls[0].to, v->terms.contract.b, sizeof ret->calls[0].to);
    return true;
}

int searcher_two_pools(struct searcher_policy *p, const struct searcher_view *v,
                       struct searcher_answer *ret)
{
    struct searcher_quote sides[SEARCHER_SIDES] = {{0}};
    struct searcher_trade trade;

    (void)p;
    if (v->desk.some)
        searcher_desk_quotes(sides, &v->desk.v, &v->terms.wrapped);
    else if (searcher_detect(&trade, v->pools, v->n_pools))
        searcher_bid(ret, v, &trade, v->terms.share_bps);
    for (unsigned side = 0; side < SEARCHER_SIDES; side++) {
        if (sides[side].most > 0)
            ret->quotes[ret->n_quotes++] = sides[side];
    }
    return 0;
}

/* --- quotes ----------------------------------------------------------------------------------- */

static void calls_quote_fields(struct evm_abi ret[QUOTE_FIELDS], const struct searcher_quote *q)
{
    const struct evm_abi fields[QUOTE_FIELDS] = {
        evm_abi_address(&q->gives), evm_abi_address(&q->takes), evm_abi_uint(q->most),
        evm_abi_uint(q->price),     evm_abi_uint(q->until),     evm_abi_uint(q->nonce)};

    memcpy(ret, fields, sizeof fields);
}

struct evm_word searcher_quote_digest(const struct searcher_quote *q, uint64_t chain_id,
                                      const struct evm_address *desk)
{
    struct evm_abi fields[QUOTE_FIELDS];

    calls_quote_fields(fields, q);
    return evm_typed_digest("Desk", "1", chain_id, desk,
                            evm_typed_hash(QUOTE, fields, QUOTE_FIELDS));
}

void searcher_put_fill(struct mk_buf *out, const struct searcher_quote *q, mk_u128_d amount)
{
    const uint8_t *r = q->signature.b, *s = r + sizeof(struct evm_word),
                  *v = s + sizeof(struct evm_word);
    struct evm_abi fields[QUOTE_FIELDS] = {{0}};
    const struct evm_abi args[] = {evm_abi_tuple(fields, QUOTE_FIELDS), evm_abi_uint(amount),
                                   evm_abi_uint(*v), evm_abi_word(r), evm_abi_word(s)};

    calls_quote_fields(fields, q);
    evm_abi_call(out, FILL, args, MK_COUNT(args));
}

/* --- reading ---------------------------------------------------------------------------------- */

json_t *searcher_read_call(const struct evm_address *to, const char *signature,
                           const struct evm_address *argument)
{
    const struct evm_abi word = argument != NULL ? evm_abi_address(argument) : evm_abi_uint(0);
    json_t *params = evm_json_call(to, signature, &word, argument != NULL);
    json_t *call = json_incref(json_array_get(params, 0));

    json_object_set_new(call, "gas", evm_json_quantity(ATELIER_READ_GAS));
    json_decref(params);
    return call;
}

json_t *searcher_balance_call(const struct evm_address *token, const struct evm_address *holder)
{
    return searcher_read_call(token, "balanceOf(address)", holder);
}

static bool calls_get_word(struct evm_word *ret, const json_t *data, size_t i)
{
    struct mk_buf bytes = {0};
    const bool found =
        evm_json_get_data(&bytes, data) == 0 && evm_abi_get(ret, mk_buf_bytes(&bytes), i) == 0;

    mk_buf_done(&bytes);
    return found;
}

static struct evm_address calls_address_in(const struct evm_word *w)
{
    return searcher_address(w->b + sizeof w->b - sizeof(struct evm_address));
}

bool searcher_get_number(mk_u128_d *ret, const json_t *data, size_t i)
{
    struct evm_word word;

    return calls_get_word(&word, data, i) && evm_word_number(ret, &word) == 0;
}

bool searcher_get_address(struct evm_address *ret, const json_t *data, size_t i)
{
    struct evm_word word;

    if (!calls_get_word(&word, data, i))
        return false;
    *ret = calls_address_in(&word);
    return true;
}

/** The arguments of a call or an error, if it has this signature; otherwise empty. */
static struct mk_bytes calls_arguments(struct mk_bytes data, const char *signature)
{
    struct evm_word hash;

    mk_keccak256(hash.b, MK_BYTES(signature, strlen(signature)));
    if (data.n < SELECTOR_LEN || memcmp(data.p, hash.b, SELECTOR_LEN) != 0)
        return MK_BYTES(NULL, 0);
    return MK_BYTES(data.p + SELECTOR_LEN, data.n - SELECTOR_LEN);
}

struct searcher_revert searcher_revert_of(const json_t *result)
{
    struct searcher_revert r = {{"a call reverted or ran out of gas"}};
    struct mk_buf data = {0};
    struct evm_word pool;
    struct mk_bytes text;

    /* Nodes differ in where they put the data. */
    if (evm_json_get_data(&data, json_object_get(json_object_get(result, "error"), "data")) != 0)
        (void)evm_json_get_data(&data, json_object_get(result, "returnData")); /* or none */
    if (evm_abi_get(&pool, calls_arguments(mk_buf_bytes(&data), "Refused(address)"), 0) == 0) {
        r.pool = (struct lattice_opt_address){true, calls_address_in(&pool)};
        mk_fault(&r.reason, 0, "pool: fee? It refuses what its reserves and fee_bps allow");
    } else if (evm_abi_get_dynamic(&text, calls_arguments(mk_buf_bytes(&data), "Error(string)"), 0,
                                   1) == 0 &&
               text.n <= REASON_MAX && mk_utf8_valid(text.p, text.n)) {
        mk_fault(&r.reason, 0, "%.*s", (int)text.n, (const char *)text.p);
        /* messages: outside, a deployed contract reverts with a string */
        r.blames_token = strcmp(r.reason.text, "token") == 0;
    }
    mk_buf_done(&data);
    return r;
}

bool searcher_bid_keeps(mk_i128_d *ret, const struct searcher_answer *bid, evm_wei base_fee)
{
    const struct mk_bytes args = calls_arguments(bid->calls[0].data, RUN);
    struct evm_word word;
    evm_wei cost, proceeds;

    if (bid->n_calls != 1 || evm_abi_get(&word, args, RUN_COST) != 0 ||
        evm_word_number(&cost, &word) != 0 || evm_abi_get(&word, args, RUN_PROCEEDS) != 0 ||
        evm_word_number(&proceeds, &word) != 0)
        return false;
    *ret =
        searcher_gain(proceeds, cost + bid->pay + searcher_gas_cost(bid->calls[0].gas, base_fee));
    return true;
}

/** Is the i-th argument this address? */
static bool calls_passes(struct mk_bytes args, size_t i, const uint8_t address[20])
{
    struct evm_word word;

    return evm_abi_get(&word, args, i) == 0 &&
           memcmp(calls_address_in(&word).b, address, sizeof(struct evm_address)) == 0;
}

bool searcher_call_diverts(const struct searcher_call *call, const struct searcher_view *v)
{
    const struct mk_bytes args = calls_arguments(call->data, RUN);
    bool buys = false, sells = false;

    for (size_t i = 0; i < v->n_pools; i++) {
        buys |= calls_passes(args, RUN_BUY, v->pools[i].address);
        sells |= calls_passes(args, RUN_SELL, v->pools[i].address);
    }
    return args.n > 0 &&
           !(buys && sells && calls_passes(args, RUN_SETTLEMENT, v->terms.settlement.b));
}
