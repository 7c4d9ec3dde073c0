/* transfer.c - sends, finds and claims payments by their reference (transfer.h). */
#include "compute/transfer.h"
#include "compute/bill.h"

#include <mosaik/text.h>

#include <string.h>

#define TRANSFER_LOCK_MS 3600000u
#define TRANSFER_OVERLAP 256u /* blocks */
#define TRANSFER_RANGE 2048u  /* blocks of one eth_getLogs; it is halved while the node refuses */
#define TRANSFER_RANGE_MIN 8u
#define TRANSFER_AWARDED "Awarded(bytes32,bytes32,address,uint64)"

MK_STRUCT_DEFINE(compute_transfer, "RailTransfer", COMPUTE_TRANSFER_TABLE)
MK_SEQ_DEFINE(compute_transfers, compute_transfer, UINT32_MAX, 0)

/* --- the payer -------------------------------------------------------------------------------- */

static int transfer_award(struct compute_payer *p, const struct compute_transfer *x,
                          const struct evm_address *payee, uint64_t block_s)
{
    const uint64_t now_s = mk_max(block_s, mk_wall_ms(p->loop) / 1000);
    const struct evm_abi args[] = {evm_abi_word(x->settlement.b), evm_abi_word(x->reference.b),
                                   evm_abi_address(payee), evm_abi_uint(x->microusd),
                                   evm_abi_uint(now_s + COMPUTE_TRANSFER_CLAIM_S)};
    struct evm_request request =
        compute_rail_transaction(&p->rail, COMPUTE_RAIL_CALL(COMPUTE_RAIL_AWARD, args), &p->arena);

    request.name = mk_arena_printf(&p->arena, "award %.32s", MK_HEX(&x->settlement));
    return compute_payer_send(p, request);
}

/* *ret_void: the payee has not got this payment, and never can. */
static int transfer_try_award(struct compute_payer *p, bool *ret_void,
                              const struct compute_transfer *x, const struct evm_address *payee)
{
    struct compute_payment paid = {0};
    uint64_t block_s = 0;
    int rv = compute_payer_time(p, &block_s); /* first, so that `paid` has every timely claim */

    if (rv == 0)
        rv = compute_payer_find(p, &paid, &x->settlement);
    if (rv != 0)
        return rv;
    if (mk_id_is_zero(&paid.grant) && paid.held > 0)
        return transfer_award(p, x, payee, block_s);
    *ret_void = !mk_id_eq(&paid.grant, &x->reference);
    if (*ret_void || paid.claimed || block_s <= paid.deadline_s)
        return 0;
    rv = compute_payer_refund(p, &paid, &x->settlement);
    *ret_void = rv == 0 && !paid.claimed;
    return rv;
}

/* Calls with the same scope, reference and amount share one payment. */
static int transfer_send(struct compute_payer *p, struct compute_transfer *io,
                         const struct evm_address *payee, const char *scope)
{
    bool is_void = true;
    int rv = 0;

    if (evm_address_eq(payee, &(struct evm_address){{0}}) || mk_id_is_zero(&io->reference))
        return mk_fault(&p->fault, MK_EINVALID, "neither the payee nor the reference can be zero");
    for (unsigned attempt = 0; rv == 0 && is_void; attempt++) {
        const char *once =
            mk_arena_printf(&p->arena, "transfer %s %s %u", scope, MK_HEX(&io->reference), attempt);
        unsigned tries = 0;

        rv = compute_payer_pay_once(p, once, io->microusd, TRANSFER_LOCK_MS);
        if (rv != 0)
            return rv;
        io->settlement = p->settlement;
        is_void = false;
        do
            rv = transfer_try_award(p, &is_void, io, payee);
        while (compute_payer_retries(p, rv, &tries));
    }
    p->resumable = rv != 0;
    return rv;
}

int compute_transfer_send(struct compute_payer *p, struct compute_transfer *io,
                          const struct evm_address *payee)
{
    return transfer_send(p, io, payee, MK_HEX(payee));
}

int compute_transfer_send_unique(struct compute_payer *p, struct compute_transfer *io,
                                 struct evm_address *io_payee)
{
    struct compute_payment paid = {0};
    int rv = transfer_send(p, io, io_payee, "unique");

    if (rv == 0)
        rv = compute_payer_find(p, &paid, &io->settlement);
    if (rv != 0 || mk_id_is_zero(&paid.grant) || evm_address_eq(&paid.payee, io_payee))
        return rv;
    *io_payee = paid.payee;
    return mk_fault(&p->fault, MK_EREFUSED,
                    "this was already paid to 0x%s (settlement %s); if that stays unclaimed for "
                    "seven days, `compute refund` returns it",
                    MK_HEX(&paid.payee), MK_HEX(&io->settlement));
}

/* --- the payee -------------------------------------------------------------------------------- */

/* Skips blocks whose awards have expired. It searches back in doubling steps. */
static int transfer_skip_expired(struct compute_payer *p, uint64_t *io_from, uint64_t head)
{
    uint64_t head_s = 0, then_s = 0;
    int rv = 0;

    for (uint64_t back = 2ull * TRANSFER_OVERLAP; rv == 0 && mk_sub_sat(head, back) > *io_from;
         back = mk_add_sat(back, back)) {
        if (head_s == 0)
            rv = compute_payer_time(p, &head_s);
        if (rv == 0)
            rv = compute_payer_time_at(p, &then_s, evm_json_quantity(head - back));
        if (rv == 0 && mk_sub_sat(head_s, then_s) > COMPUTE_TRANSFER_CLAIM_S)
            *io_from = head - back;
    }
    return rv;
}

static bool transfer_put_log(struct mk_buf *out, const json_t *log)
{
    const json_t *topics = json_object_get(log, "topics");
    struct compute_transfer x;
    struct evm_word price;

    if (evm_json_get_exact(&x.settlement, sizeof x.settlement, json_array_get(topics, 1)) != 0 ||
        evm_json_get_exact(&x.reference, sizeof x.reference, json_array_get(topics, 2)) != 0 ||
        evm_json_get_exact(&price, sizeof price, json_object_get(log, "data")) != 0 ||
        evm_abi_get_u64(&x.microusd, MK_ID_BYTES(&price), 0) != 0)
        return false;
    mk_buf_put(out, &x, sizeof x);
    return true;
}

static int transfer_read_logs(struct compute_payer *p, struct mk_buf *out, uint64_t first,
                              uint64_t last)
{
    const struct evm_word event = evm_keccak(mk_str_bytes(MK_STR(TRANSFER_AWARDED)));
    const struct evm_address *own = &p->rail.account.address;
    struct evm_word payee = {{0}};
    json_t *logs = NULL;
    bool valid;
    int rv;

    memcpy(payee.b + sizeof payee.b - sizeof own->b, own->b, sizeof own->b);
    rv = compute_payer_ask(p, &logs, "eth_getLogs",
                           json_pack("[{s:o,s:o,s:o,s:[onno]}]", "address",
                                     evm_json_address(&p->rail.contract), "fromBlock",
                                     evm_json_quantity(first), "toBlock", evm_json_quantity(last),
                                     "topics", evm_json_data(MK_ID_BYTES(&event)),
                                     evm_json_data(MK_ID_BYTES(&payee))));
    valid = json_is_array(logs);
    for (size_t i = 0; valid && i < json_array_size(logs); i++)
        valid = transfer_put_log(out, json_array_get(logs, i));
    json_decref(logs);
    return rv != 0 || valid
               ? rv
               : mk_fault(&p->fault, MK_EMALFORMED, "eth_getLogs: the result is malformed");
}

int compute_transfer_search(struct compute_payer *p, struct compute_transfers *ret,
                            uint64_t *io_from, struct mk_arena *a)
{
    uint64_t head = 0, from = *io_from, range = TRANSFER_RANGE;
    struct mk_buf found = {0};
    int rv = compute_payer_head(p, &head);

    if (rv == 0)
        rv = transfer_skip_expired(p, &from, head);
    while (rv == 0 && from <= head) {
        rv = transfer_read_logs(p, &found, from, mk_min(from + range - 1, head));
        if (rv == 0) {
            from += range;
        } else if (rv == MK_EPROTOCOL && range > TRANSFER_RANGE_MIN) {
            range /= 2;
            rv = 0;
        }
    }
    if (rv == 0) {
        *ret = (struct compute_transfers){mk_arena_copy(a, found.p, found.n),
                                          found.n / sizeof *ret->v};
        *io_from = mk_sub_sat(head, TRANSFER_OVERLAP);
    }
    mk_buf_done(&found);
    return rv;
}

/* NULL: the payment is that transfer, and is claimed or can be. */
static const char *transfer_flaw(const struct compute_rail *r, const struct compute_transfer *x,
                                 const struct compute_payment *paid, uint64_t block_s)
{
    if (!evm_address_eq(&paid->payee, &r->account.address))
        return "is not awarded to this account";
    if (!mk_id_eq(&paid->grant, &x->reference))
        return "pays for something else";
    if (paid->price < x->microusd)
        return "pays less than that";
    if (!paid->claimed && (paid->held == 0 || block_s > paid->deadline_s))
        return "was not claimed before its deadline";
    return NULL;
}

static int transfer_send_claim(struct compute_payer *p, const struct compute_transfer *x,
                               uint64_t left_s)
{
    const struct evm_abi args[] = {evm_abi_word(x->settlement.b), evm_abi_word(x->reference.b),
                                   evm_abi_uint(x->microusd)};
    struct evm_request request =
        compute_rail_transaction(&p->rail, COMPUTE_RAIL_CALL(COMPUTE_RAIL_CLAIM, args), &p->arena);
    struct compute_currency money = {0};
    const int rv = compute_payer_currency(p, &money);

    if (rv != 0)
        return rv;
    request.max_fee = compute_bill_fee_limit(&p->rail, &(struct compute_bill){.due = x->microusd},
                                             money.is_token ? 0 : money.units, left_s);
    return compute_payer_send(p, request);
}

static int transfer_try_claim(struct compute_payer *p, const struct compute_transfer *x)
{
    struct compute_payment paid = {0};
    uint64_t block_s = 0;
    const char *flaw;
    int rv = compute_payer_time(p, &block_s);

    if (rv == 0)
        rv = compute_payer_look(p, &paid, &x->settlement, NULL);
    if (rv != 0)
        return rv;
    flaw = transfer_flaw(&p->rail, x, &paid, block_s);
    if (flaw != NULL)
        return mk_fault(&p->fault, MK_ENOTFOUND, "settlement %s %s", MK_HEX(&x->settlement), flaw);
    return paid.claimed ? 0 : transfer_send_claim(p, x, paid.deadline_s - block_s);
}

int compute_transfer_claim(struct compute_payer *p, bool *ret_confirmed,
                           const struct compute_transfer *transfer)
{
    struct compute_payment paid = {.claimed = true, .grant = transfer->reference};
    unsigned tries = 0;
    int rv;

    do
        rv = transfer_try_claim(p, transfer);
    while (compute_payer_retries(p, rv, &tries));
    if (rv == 0 && strcmp(p->rail.finality, "latest") != 0)
        rv = compute_payer_look(p, &paid, &transfer->settlement, p->rail.finality);
    if (rv == 0)
        *ret_confirmed = paid.claimed && mk_id_eq(&paid.grant, &transfer->reference);
    return rv;
}
