/* clear.c - from a lot and its bids to its outcome (market.h). */
#include "market/auction.h"

#include "kit/numbers.h"

#include <internal/libc.h>

#include <stdlib.h>

/* --- auctions --------------------------------------------------------------------------------- */

/* Turns an entry's amount into its surplus over the reserve. False: the entry cannot win. */
static bool clear_surplus(const struct market_record *r, struct market_entry *io)
{
    const struct market_posted *lot = &r->posted;
    bool package = r->clearing == market_clearing_Packages;
    bool numbered = r->clearing == market_clearing_Items || r->clearing == market_clearing_Match;
    uint64_t reserve = package ? lot->reserve * io->item : lot->reserve;

    if (numbered ? io->item >= lot->units : io->item == 0)
        return false;
    if (lot->reverse ? io->amount > reserve : io->amount < reserve)
        return false;
    io->amount = lot->reverse ? reserve - io->amount : io->amount - reserve;
    return true;
}

static int clear_by_tie(const void *x, const void *y)
{
    const struct market_bidder *a = x, *b = y;

    return mk_id_cmp(&a->tie, &b->tie);
}

static void clear_auction(struct market_record *r, void (*run)(const struct market_auction *x),
                          struct mk_arena *arena)
{
    const struct market_bids *bids = &r->cleared.bids;
    struct market_award *awards = mk_arena_take(arena, (bids->n + 1) * sizeof *awards);
    struct market_bidder *bidders = mk_arena_take(arena, (bids->n + 1) * sizeof *bidders);
    size_t winners = 0;

    for (size_t i = 0; i < bids->n; i++) {
        struct market_bidder *b = &bidders[i];

        b->tie = society_tie(&r->cleared.draw, bids->v[i].peer.b);
        b->award = &awards[i];
        b->award->peer = bids->v[i].peer;
        for (size_t k = 0; k < bids->v[i].entries.n; k++) {
            struct market_entry e = bids->v[i].entries.v[k];

            if (clear_surplus(r, &e))
                b->entries[b->n_entries++] = e;
        }
    }
    mk_sort(bidders, bids->n, sizeof *bidders, clear_by_tie);
    run(&(struct market_auction){bidders, bids->n, r->posted.units, arena});
    for (size_t i = 0; i < bids->n; i++) {
        struct market_award award = awards[i];
        uint64_t reserve = r->posted.reserve * award.quantity;

        award.pays = r->posted.reverse ? reserve - award.pays : reserve + award.pays;
        if (award.quantity > 0)
            awards[winners++] = award;
    }
    r->cleared.awards = (struct market_awards){awards, winners};
}

/* --- fund: pairwise-bounded quadratic funding ------------------------------------------------- */

struct gifts {
    uint64_t to[MARKET_UNITS_MAX];
};

static void clear_pair(uint64_t *matched, const struct market_record *r, const struct gifts *a,
                       const struct gifts *b)
{
    uint64_t roots[MARKET_UNITS_MAX], damping = r->bound;

    for (unsigned project = 0; project < r->posted.units; project++) {
        roots[project] = society_isqrt((mk_u128_d)a->to[project] * b->to[project]);
        damping += roots[project];
    }
    for (unsigned project = 0; project < r->posted.units; project++)
        matched[project] += (uint64_t)((mk_u128_d)2 * r->bound * roots[project] / damping);
}

static void clear_fund(struct market_record *r, struct mk_arena *arena)
{
    const struct market_bids *bids = &r->cleared.bids;
    struct gifts *gifts = mk_arena_take(arena, bids->n * sizeof *gifts);
    uint64_t *matched = mk_arena_take(arena, r->posted.units * sizeof *matched), sum = 0;

    for (size_t i = 0; i < bids->n; i++) {
        const struct market_entries *e = &bids->v[i].entries;

        for (size_t k = 0; k < e->n; k++)
            if (e->v[k].item < r->posted.units)
                gifts[i].to[e->v[k].item] += e->v[k].amount;
        for (size_t other = 0; other < i; other++)
            clear_pair(matched, r, &gifts[i], &gifts[other]);
    }
    for (unsigned project = 0; project < r->posted.units; project++)
        sum += matched[project];
    if (sum > r->posted.reserve)
        society_split(matched, r->posted.reserve, matched, r->posted.units);
    r->cleared.matched = (struct market_amounts){matched, r->posted.units};
}

/* --- pool: weighted-score wagering ------------------------------------------------------------ */

uint64_t market_stake(const struct market_entries *entries)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < entries->n; i++)
        sum += entries->v[i].amount;
    return sum;
}

void market_pool(uint64_t *io, const uint64_t *merits, size_t n, uint64_t prize)
{
    mk_i128_d weighted = 0; /* of fresh_bps itself, whose mean rounds towards zero */
    uint64_t staked = 0;

    for (size_t i = 0; i < n; i++) {
        staked += io[i];
        weighted += io[i] * ((mk_i128_d)merits[i] - SOCIETY_BPS);
    }
    for (size_t i = 0; i < n && staked > 0; i++)
        io[i] *= (uint64_t)(SOCIETY_BPS + merits[i] - weighted / staked);
    society_split(io, prize + staked, io, n);
}

static void clear_pool(struct market_record *r, struct mk_arena *arena)
{
    const struct market_cleared *c = &r->cleared;
    struct market_award *awards = mk_arena_take(arena, c->bids.n * sizeof *awards);
    uint64_t parts[MARKET_BIDS_MAX];

    for (size_t i = 0; i < c->bids.n; i++)
        parts[i] = market_stake(&c->bids.v[i].entries);
    market_pool(parts, c->matched.v, c->bids.n, r->posted.reserve);
    for (size_t i = 0; i < c->bids.n; i++)
        awards[i] = (struct market_award){c->bids.v[i].peer, .quantity = 1, .pays = parts[i]};
    r->cleared.awards = (struct market_awards){awards, c->bids.n};
}

/* --- all of them ------------------------------------------------------------------------------ */

void market_clear(struct market_record *r, struct mk_arena *arena)
{
    static void (*const auctions[])(const struct market_auction *x) = {
        [market_clearing_First] = market_auction_first,
        [market_clearing_Uniform] = market_auction_uniform,
        [market_clearing_Packages] = market_auction_packages,
        [market_clearing_Items] = market_auction_items,
        [market_clearing_Match] = market_auction_match,
    };

    r->cleared.draw = mk_hash_value("draw|", &r->lot, &market_bids_type, &r->cleared.bids);
    r->cleared.awards.n = 0;
    r->cleared.matched.n = r->clearing == market_clearing_Pool ? r->cleared.bids.n : 0;
    if (r->clearing == market_clearing_Pool)
        clear_pool(r, arena);
    else if (r->clearing == market_clearing_Fund)
        clear_fund(r, arena);
    else
        clear_auction(r, auctions[r->clearing], arena);
}

static int clear_compare(const struct market_cleared *due, const struct market_cleared *said,
                         struct mk_fault *reterr)
{
    if (!mk_id_eq(&due->draw, &said->draw))
        return mk_fault(reterr, MK_EREFUSED, "the draw is not that of these bids");
    if (due->awards.n != said->awards.n || due->matched.n != said->matched.n)
        return mk_fault(reterr, MK_EREFUSED, "the bids give %zu awards and %zu matched amounts",
                        due->awards.n, due->matched.n);
    for (size_t i = 0; i < due->awards.n; i++) {
        const struct market_award *a = &due->awards.v[i], *b = &said->awards.v[i];

        if (!mk_peer_eq(&a->peer, &b->peer) || a->item != b->item || a->quantity != b->quantity ||
            a->pays != b->pays)
            return mk_fault(reterr, MK_EREFUSED,
                            "award %zu should be item %u, quantity %u, pays %llu, to %s", i,
                            a->item, a->quantity, (unsigned long long)a->pays, MK_HEX(&a->peer));
    }
    for (size_t i = 0; i < due->matched.n; i++)
        if (due->matched.v[i] != said->matched.v[i])
            return mk_fault(reterr, MK_EREFUSED, "project %zu should get %llu", i,
                            (unsigned long long)due->matched.v[i]);
    return 0;
}

int market_verify(const struct market_record *r, struct mk_fault *reterr)
{
    const char *rule = market_record_rule(r);
    struct market_record again = *r;
    struct mk_arena arena = {0};
    int rv;

    if (rule != NULL)
        return mk_fault(reterr, MK_EREFUSED, "%s", rule);
    market_clear(&again, &arena);
    rv = clear_compare(&again.cleared, &r->cleared, reterr);
    mk_arena_done(&arena);
    return rv;
}
