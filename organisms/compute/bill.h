/* bill.h - what a payee (payee.h) knows of one grant, and its decisions about that. No I/O. */
#ifndef ORGANISMS_COMPUTE_BILL_H
#define ORGANISMS_COMPUTE_BILL_H

#include "compute/rail.h"

/** What the chain last showed of a closed grant's payment. */
enum compute_bill_stage {
    COMPUTE_BILL_OWED,      /* a claim is due, or nothing is known yet */
    COMPUTE_BILL_UNAWARDED, /* an award may still come */
    COMPUTE_BILL_CLAIMED,
    COMPUTE_BILL_UNUSABLE, /* it does not exist, or cannot pay for this grant */
};

/** One grant. */
struct compute_bill {
    struct mk_list node;
    struct mk_id grant;
    struct mk_opt_id settlement;
    uint64_t price, end_s;
    int verdict;
    struct mk_fault why;
    bool closed;
    uint64_t due; /* micro-dollars, once it is closed */
    uint64_t since_ms, listed_ms, next_ms;
    enum compute_bill_stage stage;
    uint64_t stage_ms;
    bool look_final;        /* the next look is at the finalized block */
    bool final;             /* that block has the claim */
    bool unconfirmed;       /* a claim was sent, and its result is not logged yet */
    struct evm_word logged; /* the hash of the claim that is */
};

/** May the grant start? As compute_payee_verdict(). */
[[nodiscard]] int compute_bill_verify(const struct compute_rail *r, const struct compute_bill *b,
                                      const struct compute_payment *paid, struct mk_fault *reterr);
/** For a closed grant. */
enum compute_bill_stage compute_bill_stage_of(const struct compute_rail *r,
                                              const struct compute_bill *b,
                                              const struct compute_payment *paid);
/** The most that its claim may cost, left_s before the deadline. coin_units are the wei of a
 * micro-dollar, or 0 if the rail has a token. */
evm_wei compute_bill_fee_limit(const struct compute_rail *r, const struct compute_bill *b,
                               uint64_t coin_units, uint64_t left_s);
/** The order in which payments are read. */
bool compute_bill_goes_before(const struct compute_bill *a, const struct compute_bill *b);

#endif
