/* bill.c - a payee's rules for one grant (bill.h). */
#include "compute/bill.h"

#define BILL_LAST_S 21600u /* the last part of the time to claim */
#define BILL_GWEI 1000000000u
#define BILL_HIGH_COIN_PRICE 5000000000u /* micro-dollars */
#define BILL_LOW_COIN_PRICE 1000000u

int compute_bill_verify(const struct compute_rail *r, const struct compute_bill *b,
                        const struct compute_payment *paid, struct mk_fault *reterr)
{
    if (paid->deadline_s == 0)
        return mk_fault(reterr, MK_EFULL, "its settlement is no payment on this rail");
    if (!mk_id_is_zero(&paid->grant) && !mk_id_eq(&paid->grant, &b->grant))
        return mk_fault(reterr, MK_EREFUSED, "its payment serves another request");
    if (paid->claimed || paid->held == 0 || paid->held < b->price)
        return mk_fault(reterr, MK_EREFUSED, "its payment does not cover the price");
    if (mk_id_is_zero(&paid->grant))
        return mk_fault(reterr, MK_EFULL, "its payment was not awarded; see `compute award`");
    if (!evm_address_eq(&paid->payee, &r->account.address))
        return mk_fault(reterr, MK_EREFUSED, "its payment was awarded to another account");
    if (paid->price < b->price)
        return mk_fault(reterr, MK_EREFUSED, "less than the price was awarded");
    if (paid->deadline_s < b->end_s + COMPUTE_RAIL_CLAIM_S / 2)
        return mk_fault(reterr, MK_EREFUSED, "its payment leaves too little time to claim");
    return 0;
}

/* A claim of nothing frees the payer's money at once. Only a whole award is worth that fee. */
enum compute_bill_stage compute_bill_stage_of(const struct compute_rail *r,
                                              const struct compute_bill *b,
                                              const struct compute_payment *paid)
{
    if (mk_id_is_zero(&paid->grant))
        return paid->held > 0 && paid->held >= b->price ? COMPUTE_BILL_UNAWARDED
                                                        : COMPUTE_BILL_UNUSABLE;
    if (!mk_id_eq(&paid->grant, &b->grant) || !evm_address_eq(&paid->payee, &r->account.address))
        return COMPUTE_BILL_UNUSABLE;
    if (paid->claimed)
        return COMPUTE_BILL_CLAIMED;
    return paid->held == 0 || (b->due == 0 && paid->price < b->price) ? COMPUTE_BILL_UNUSABLE
                                                                      : COMPUTE_BILL_OWED;
}

/* What the claim brings, in wei, but at least the fee that any claim may cost. A token says nothing
 * about the coin's price. Assuming a high one avoids spikes, and a low one at the end avoids losing
 * the claim on a chain whose coin is cheap. */
evm_wei compute_bill_fee_limit(const struct compute_rail *r, const struct compute_bill *b,
                               uint64_t coin_units, uint64_t left_s)
{
    const uint64_t assumed = left_s < BILL_LAST_S ? BILL_LOW_COIN_PRICE : BILL_HIGH_COIN_PRICE;
    const evm_wei least = (evm_wei)r->claim_fee_gwei * BILL_GWEI,
                  worth = coin_units == 0 ? (evm_wei)b->due * BILL_GWEI * BILL_GWEI /
                                                (r->coin_price != 0 ? r->coin_price : assumed)
                                          : (evm_wei)b->due * coin_units;

    return worth > least ? worth : least;
}

/* A requester waits for a check, so checks go first. Large claims go before small ones, which may
 * wait for lower fees. */
bool compute_bill_goes_before(const struct compute_bill *a, const struct compute_bill *b)
{
    if (a->closed != b->closed)
        return b->closed;
    if ((a->stage == COMPUTE_BILL_OWED) != (b->stage == COMPUTE_BILL_OWED))
        return a->stage == COMPUTE_BILL_OWED;
    return a->stage == COMPUTE_BILL_OWED && a->due != b->due ? a->due > b->due
                                                             : a->next_ms < b->next_ms;
}
