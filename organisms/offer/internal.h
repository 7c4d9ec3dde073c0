/* internal.h - what the files of offer share. */
#ifndef ORGANISMS_OFFER_INTERNAL_H
#define ORGANISMS_OFFER_INTERNAL_H

#include "lattice/opening.h"
#include "offer/bid.h"

#define OFFER_STAGE_CLOSE 1u

/* A searcher's bid of the highest version. */
#define OFFER_STANDING_TABLE(F, S) \
    F(S, mk_peer, searcher)        \
    F(S, mk_u64, version)          \
    F(S, mk_id, bid)               \
    F(S, offer_opt_sealed, sealed) \
    F(S, mk_u128, offered) /* 0 until it is opened, and again if its bundle is spoiled */
MK_STRUCT_DECLARE(offer_standing, OFFER_STANDING_TABLE)

struct offer {
    struct lattice_machine base;
    struct offer_content content;
    struct coa_table bids; /* of the present slot, by searcher */
    uint8_t spoiled;       /* its winning bundles that did not open */
    struct lattice_opening opening;
    uint64_t taken;          /* bids in total, for metrics */
    struct coa_table routes; /* of the present slot, by router */
    struct coa_table books;  /* what evidence has shown of each router, and of unseal */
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
/** Verifies a commit of a router or of unseal, and remembers what it shows of that committee. */
int offer_resolve(struct offer *m, const struct mk_apply *a, const struct offer_router *router,
                  const struct mk_evidence_surface *surface, const struct mk_exhibit *e,
                  struct mk_resolved *ret, struct mk_fault *reterr);

/* pool.c */
struct unseal_pool;
/** Is it offered as a commit of the content's `unseal`? */
bool offer_pool_is_source(const struct offer *m, const struct mk_exhibit *e);
/** The shuffled bids of the present slot. */
size_t offer_pool_count(const struct offer *m);
/** Would the machine take a pool now? */
bool offer_pool_is_wanted(const struct offer *m);
/** Has the pool a valid bid for its slot? */
bool offer_pool_has_bid(const struct offer *m, const struct unseal_pool *pool);
int offer_pool_take(struct offer *m, struct mk_apply *a, const struct mk_exhibit *e);

int offer_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);
int offer_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
extern const struct mk_metric offer_metrics[];

#endif /* ORGANISMS_OFFER_INTERNAL_H */
