/* dues.h - who owes whom for a cleared lot, and the references under which a rail pays that. Pure.
 */
#ifndef ORGANISMS_MARKET_DUES_H
#define ORGANISMS_MARKET_DUES_H

#include "market/market.h"

enum market_due_state { MARKET_DUE_OPEN, MARKET_DUE_SETTLED, MARKET_DUE_FAILED };

struct market_due {
    struct mk_peer payer, payee;
    uint64_t amount;
    struct mk_id reference; /* differs for each market, clearing and pair of parties */
    enum market_due_state state;
};
/** The parties and the amount of the record's i-th award. */
struct market_due market_due_of(const struct market_record *r, size_t i);

/** What one peer owes or is owed for one lot, without amounts of 0. The caller sets the first five.
 */
struct market_dues {
    struct mk_id deployment, lot;
    struct mk_peer peer;
    struct market_posted posted;
    uint8_t clearing;
    bool cleared;
    size_t n;
    struct market_due v[MARKET_BIDS_MAX];
};
/** Takes the next event of `rounds`, which may be of another lot. */
void market_dues_apply(struct market_dues *io, const struct market_event *e);

#endif
