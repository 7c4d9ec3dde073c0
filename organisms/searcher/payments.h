/* payments.h - the bot's rent on a rail (compute/RAIL.md). Child processes send the transactions,
 * since a payer blocks. */
#ifndef ORGANISMS_SEARCHER_PAYMENTS_H
#define ORGANISMS_SEARCHER_PAYMENTS_H

#include "compute/rail.h"
#include "searcher/bot.h"

#include <mosaik/process.h>

/** Zero: the bot has no rail. */
struct searcher_rail {
    struct searcher_bot *bot;
    const char *file;
    struct compute_rail rail; /* without the account's key */
    struct mk_str name;
    struct mk_process refund;
    uint64_t refund_ms;
};
/** The payment for one machine's next grant. It starts as zero. */
struct searcher_payment {
    struct searcher_bot *bot;
    struct mk_process lock;
    bool running;
    struct mk_id settlement; /* zero: none; clear it when a grant has used it */
    uint64_t microusd, began_ms, retry_ms;
};

/** Reads the file of the setting `rail`, if there is one. */
int searcher_rail_open(struct searcher_rail *ret, struct searcher_bot *b, struct mk_fault *reterr);
/** Takes back, now and then, what providers have left. */
void searcher_rail_step(struct searcher_rail *r);
/** Is a payment of that amount locked? If not, it begins to lock one. */
bool searcher_rail_lock(struct searcher_rail *r, struct searcher_payment *io, uint64_t microusd);
/** Appends a shell command that awards a grant's payment, and may be repeated. */
void searcher_rail_put_award(const struct searcher_rail *r, struct mk_buf *out, const char *market,
                             const struct mk_id *grant);

#endif
