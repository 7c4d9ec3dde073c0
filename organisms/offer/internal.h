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
    uint64_t taken;          /* bids in total, for metrics */
    struct coa_table routes; /* of the present slot, by router */
    struct coa_table books;  /* what evidence has shown of each router */
    uint64_t routed_slot;    /* the last one on the stream `routed` */
};

/* routes.c */
void offer_routes_init(struct offer *m);
/** Would the machine take this router's route for the present slot? */
bool offer_routes_wanted(const struct offer *m, const struct mk_id *router);
bool offer_route_is_ours(const struct offer *m, const struct lattice_route *route);
int offer_routes_take(struct offer *m, struct mk_apply *a, const struct mk_exhibit *e);
/** Commits the present slot's legs, unless that is done or it has no routers. */
void offer_routes_publish(struct offer *m, struct mk_apply *a);

int offer_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);
int offer_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
extern const struct mk_metric offer_metrics[];

#endif /* ORGANISMS_OFFER_INTERNAL_H */
