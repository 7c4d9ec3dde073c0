/* auction.h - who wins each request of a round. Pure: it knows no machine and no clock. */
#ifndef ORGANISMS_COMPUTE_AUCTION_H
#define ORGANISMS_COMPUTE_AUCTION_H

#include "compute/compute.h"

/** A provider with a fresh card and a sufficient score. */
struct compute_seller {
    const struct compute_card *card;
    uint64_t free_millicores, free_ram_mib;
    uint64_t registration; /* distinct; lower is earlier */
    uint16_t score_bps;
    uint32_t max_duration_sec;               /* 0: any */
    const struct compute_verified *verified; /* NULL: no quote stands behind the card */
};

/** An open request, and its result. */
struct compute_buyer {
    const struct mk_id *id;
    const struct compute_workload *workload;
    uint32_t duration_sec;
    const struct compute_seller *winner; /* NULL: nobody */
    const struct compute_rate *rate;     /* the winner's cheapest; the first of equals */
    const struct compute_needs *needs;   /* NULL: none */
    /** True for a seller that may win only if no other can. May be NULL. */
    bool (*distrusts)(const struct compute_buyer *b, const struct compute_seller *s);
    const void *context; /* for that and the next */
    /** False for a seller that must not win, whatever its card says. May be NULL. */
    bool (*admits)(const struct compute_buyer *b, const struct compute_seller *s);
    struct compute_limits limits;
};

/** Serves the buyers in order until grants_max have won, and takes what they won from the sellers'
 * free capacity. Their `winner` must be NULL before. Returns how many won. */
size_t compute_auction(enum coa_clearing_tag rule, struct compute_seller *sellers, size_t n_sellers,
                       struct compute_buyer *buyers, size_t n_buyers, size_t grants_max);

#endif /* ORGANISMS_COMPUTE_AUCTION_H */
