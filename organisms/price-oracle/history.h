/* history.h - the last hour of a pair's ticks, with their proofs and running means. */
#ifndef ORGANISMS_PRICE_ORACLE_HISTORY_H
#define ORGANISMS_PRICE_ORACLE_HISTORY_H

#include "price-oracle/internal.h"
#include <mosaik/evidence.h>

struct price_oracle_past {
    struct price_oracle_past *next;
    struct mk_chain_link link;
    bool priced; /* false: a retirement marker or a malformed tick, kept for its link */
    struct price_tick tick;
    mk_i128_d mean_price, mean_confidence;
    uint64_t previous_ms; /* of the tick before; 0: not known */
    /* The exhibit's links are those of the next entries, so they are not stored again. */
    size_t n_links;
    struct mk_buf exhibit;
};

/** All zero is an empty one. */
struct price_oracle_history {
    struct price_oracle_past *first, *last;
    const struct price_oracle_past *latest; /* with a price */
    struct mk_id deployment;
    mk_i128_d price_sum, confidence_sum;
    size_t n, n_priced;
};

/** Appends the next commit. Another deployment begins another history. */
const struct price_oracle_past *price_oracle_history_add(struct price_oracle_history *h,
                                                         const struct mk_exhibit *e);
void price_oracle_history_clear(struct price_oracle_history *h);
/** The first tick at or after a unix second; NULL unless the history covers that second. */
const struct price_oracle_past *price_oracle_history_at(const struct price_oracle_history *h,
                                                        uint64_t unix_s);
/** Appends pc(Exhibit). */
void price_oracle_history_prove(struct mk_buf *out, const struct price_oracle_past *p);

#endif /* ORGANISMS_PRICE_ORACLE_HISTORY_H */
