/* auction.c - auctions of equal units, and deferred acceptance (auction.h). */
#include "market/auction.h"

/* --- first and uniform ------------------------------------------------------------------------ */

/* Takes the best unit that is still asked for. NULL, and a price of 0: there is none. */
static struct market_bidder *auction_take_unit(const struct market_auction *x, uint64_t *ret_price)
{
    struct market_bidder *winner = NULL;
    struct market_entry *best = NULL;

    for (struct market_bidder *b = x->bidders; b < x->bidders + x->n; b++)
        for (struct market_entry *e = b->entries; e < b->entries + b->n_entries; e++)
            /* Demand for more than the whole lot must not set the price. */
            if (e->item > 0 && b->award->quantity < x->units &&
                (best == NULL || e->amount > best->amount)) {
                best = e;
                winner = b;
            }
    *ret_price = best != NULL ? best->amount : 0;
    if (best != NULL)
        best->item--;
    return winner;
}

void market_auction_first(const struct market_auction *x)
{
    struct market_bidder *b;
    uint64_t price;

    for (unsigned sold = 0; sold < x->units && (b = auction_take_unit(x, &price)) != NULL; sold++) {
        b->award->quantity++;
        b->award->pays += price;
    }
}

void market_auction_uniform(const struct market_auction *x)
{
    uint64_t best_lost;

    market_auction_first(x);
    auction_take_unit(x, &best_lost);
    for (size_t i = 0; i < x->n; i++)
        x->bidders[i].award->pays = best_lost * x->bidders[i].award->quantity;
}

/* --- packages: VCG over a multiple-choice knapsack -------------------------------------------- */

/* The greatest surplus that some set of bidders gets out of each number of units. */
struct welfare {
    uint64_t with[MARKET_UNITS_MAX + 1];
};

static struct welfare auction_add_bidder(const struct welfare *others,
                                         const struct market_bidder *b, unsigned units)
{
    struct welfare w = *others;

    for (const struct market_entry *e = b->entries; e < b->entries + b->n_entries; e++)
        for (unsigned u = e->item; u <= units; u++)
            if (e->amount + others->with[u - e->item] > w.with[u])
                w.with[u] = e->amount + others->with[u - e->item];
    return w;
}

static uint64_t auction_combine(const struct welfare *a, const struct welfare *b, unsigned units)
{
    uint64_t best = 0;

    for (unsigned u = 0; u <= units; u++)
        if (a->with[u] + b->with[units - u] > best)
            best = a->with[u] + b->with[units - u];
    return best;
}

/* The welfare without one bidder combines that of those before it with that of those after it, so
 * all prices together cost two passes. */
void market_auction_packages(const struct market_auction *x)
{
    struct welfare *from = mk_arena_take(x->arena, (x->n + 1) * sizeof *from), before = {{0}};
    unsigned left = x->units;

    for (size_t i = x->n; i-- > 0;)
        from[i] = auction_add_bidder(&from[i + 1], &x->bidders[i], x->units);
    for (size_t i = 0; i < x->n; i++) {
        const struct market_bidder *b = &x->bidders[i];
        struct market_entry won = {0};

        for (const struct market_entry *e = b->entries; e < b->entries + b->n_entries; e++)
            if (e->item > won.item && e->item <= left &&
                e->amount + from[i + 1].with[left - e->item] == from[i].with[left])
                won = *e;
        b->award->quantity = won.item;
        b->award->pays = auction_combine(&before, &from[i + 1], x->units) -
                         (from[0].with[x->units] - won.amount);
        left -= won.item;
        before = auction_add_bidder(&before, b, x->units);
    }
}

/* --- match ------------------------------------------------------------------------------------ */

struct matching {
    struct market_bidder *holders[MARKET_UNITS_MAX];
    uint64_t proposed[MARKET_BIDS_MAX]; /* a bit for each item that a bidder has tried */
};

/* Lets b propose until an item keeps it. Returns the bidder that it displaced, if any. */
static struct market_bidder *auction_propose(struct matching *m, struct market_bidder *b,
                                             uint64_t *proposed)
{
    b->award->quantity = 0;
    for (const struct market_entry *e = b->entries; e < b->entries + b->n_entries; e++) {
        struct market_bidder *rival = m->holders[e->item];

        if ((*proposed >> e->item & 1) != 0)
            continue;
        *proposed |= 1ull << e->item;
        if (rival == NULL || e->amount > rival->award->pays ||
            (e->amount == rival->award->pays && b < rival)) {
            *b->award = (struct market_award){b->award->peer, e->item, 1, e->amount};
            m->holders[e->item] = b;
            return rival;
        }
    }
    return NULL;
}

void market_auction_match(const struct market_auction *x)
{
    struct matching m = {{0}};

    for (size_t i = 0; i < x->n; i++)
        for (struct market_bidder *b = &x->bidders[i]; b != NULL;)
            b = auction_propose(&m, b, &m.proposed[b - x->bidders]);
}
