/* payments.h - the parties of a lot pay and collect on a rail (compute/transfer.h). The market's
 * committee takes no part in that. Functions block, and may be repeated after a crash. */
#ifndef ORGANISMS_MARKET_PAYMENTS_H
#define ORGANISMS_MARKET_PAYMENTS_H

#include "compute/transfer.h"
#include "market/market.h"

#include <coalition/tool.h>

/** One party of one lot. All borrowed. */
struct market_party {
    struct coa_tool *tool;        /* catches interrupts; without --timeout there is no time limit */
    struct compute_payer *rail;   /* its `fault` has the messages of errors */
    struct mk_bond *market;       /* ready, under the key of `peer` */
    const struct market *content; /* NULL: a member is asked for the clearing */
    struct mk_peer peer;
    struct mk_id lot;
};

/** Waits until the lot is cleared, and pays what the party owes `with`, which may be NULL if it
 * owes only one. *ret is zero if that was settled before. MK_ENOTFOUND: it owes nothing;
 * MK_EREFUSED: the time to pay is over. */
int market_pay(const struct market_party *party, struct compute_transfer *ret,
               const struct mk_peer *with, const struct evm_address *to);
/** Claims and settles each payment to the party, until none is open. *ret is the sum of those that
 * are settled. */
int market_collect(const struct market_party *party, uint64_t *ret);

int market_command_pay(struct coa_tool *t);
int market_command_collect(struct coa_tool *t);

#endif
