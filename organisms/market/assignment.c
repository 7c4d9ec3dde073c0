/* assignment.c - VCG for different items, at most one a bidder (auction.h).
 *
 * A best assignment grows one bidder at a time. The newcomer takes an item, whose holder moves to
 * another or leaves, and so on; the best such chain is a longest path over the items. */
#include "market/auction.h"

#define UNREACHED INT64_MIN
#define NO_ITEM MARKET_ITEMS_MAX

struct assignment {
    const struct market_bidder *holder[MARKET_ITEMS_MAX];
    int64_t value[MARKET_ITEMS_MAX]; /* to its holder */
    int64_t total;
    uint64_t gone; /* a bit for each item that is not for sale */
};

/* The best known chain that ends with `taker` getting this item, and its holder leaving. */
struct chain {
    int64_t gain, value;
    const struct market_bidder *taker;
    unsigned from; /* the item that the taker had */
};

/* Extends a chain by each item that b wants. Returns a bit for each chain that got better. */
static uint64_t assignment_relax(const struct assignment *s, struct chain *chains,
                                 const struct market_bidder *b, unsigned from)
{
    int64_t so_far = from != NO_ITEM ? chains[from].gain : 0;
    uint64_t improved = 0;

    for (const struct market_entry *e = b->entries; e < b->entries + b->n_entries; e++) {
        int64_t gain = so_far + (int64_t)e->amount - s->value[e->item];

        if ((s->gone >> e->item & 1) == 0 && gain > chains[e->item].gain) {
            chains[e->item] = (struct chain){gain, (int64_t)e->amount, b, from};
            improved |= 1ull << e->item;
        }
    }
    return improved;
}

/* Bellman-Ford. It ends because s is optimal, so that no cycle of moves gains anything. */
static void assignment_add(struct assignment *s, const struct market_bidder *b)
{
    struct chain chains[MARKET_ITEMS_MAX];
    unsigned last = 0;
    uint64_t pending;

    for (unsigned item = 0; item < MARKET_ITEMS_MAX; item++)
        chains[item] = (struct chain){.gain = UNREACHED};
    pending = assignment_relax(s, chains, b, NO_ITEM);
    for (unsigned item = 0; pending != 0; item = (item + 1) % MARKET_ITEMS_MAX) {
        if ((pending >> item & 1) != 0 && s->holder[item] != NULL)
            pending |= assignment_relax(s, chains, s->holder[item], item);
        pending &= ~(1ull << item);
    }
    for (unsigned item = 1; item < MARKET_ITEMS_MAX; item++)
        if (chains[item].gain > chains[last].gain)
            last = item;
    if (chains[last].gain <= 0)
        return;
    s->total += chains[last].gain;
    for (unsigned item = last; item != NO_ITEM; item = chains[item].from) {
        s->holder[item] = chains[item].taker;
        s->value[item] = chains[item].value;
    }
}

/* The best assignment to the bidders from `first` on, but for `without`. */
static struct assignment assignment_solve(const struct market_auction *x, size_t first,
                                          size_t without, uint64_t gone)
{
    struct assignment s = {.gone = gone};

    for (size_t i = first; i < x->n; i++)
        if (i != without)
            assignment_add(&s, &x->bidders[i]);
    return s;
}

/* The total of s without one item: its holder comes again as a newcomer. */
static int64_t assignment_total_without(struct assignment s, unsigned item)
{
    s.gone |= 1ull << item;
    s.total -= s.value[item];
    if (s.holder[item] != NULL)
        assignment_add(&s, s.holder[item]);
    return s.total;
}

/* In tie order, each bidder gets the lowest item that still lets the later ones reach the total. */
void market_auction_items(const struct market_auction *x)
{
    int64_t total = assignment_solve(x, 0, SIZE_MAX, 0).total, left = total;
    uint64_t gone = 0;

    for (size_t i = 0; i < x->n; i++) {
        const struct assignment later = assignment_solve(x, i, i, gone);
        const struct market_bidder *b = &x->bidders[i];
        struct market_entry won = {NO_ITEM};

        for (const struct market_entry *e = b->entries; e < b->entries + b->n_entries; e++)
            if (e->item < won.item && (gone >> e->item & 1) == 0 &&
                (int64_t)e->amount + assignment_total_without(later, e->item) == left)
                won = *e;
        if (won.item == NO_ITEM)
            continue;
        b->award->item = won.item;
        b->award->quantity = 1;
        b->award->pays = won.amount - (uint64_t)(total - assignment_solve(x, 0, i, 0).total);
        left -= (int64_t)won.amount;
        gone |= 1ull << won.item;
    }
}
