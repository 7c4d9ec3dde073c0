/* internal.h - what the files of offer share. */
#ifndef ORGANISMS_OFFER_INTERNAL_H
#define ORGANISMS_OFFER_INTERNAL_H

#include "lattice/opening.h"
#include "offer/bid.h"

struct offer {
    struct lattice_machine base;
    struct offer_content content;
    struct coa_table bids; /* of the present slot, by searcher */
    uint8_t spoiled;       /* its winning bundles that did not open */
    struct lattice_opening opening;
    uint64_t taken; /* bids in total, for metrics */
};

int offer_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);
int offer_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
extern const struct mk_metric offer_metrics[];

#endif /* ORGANISMS_OFFER_INTERNAL_H */
