/* member.h - a member's driver, for the files that make it up. */
#ifndef ORGANISMS_PRICE_ORACLE_MEMBER_H
#define ORGANISMS_PRICE_ORACLE_MEMBER_H

#include "price-oracle/internal.h"

#include <internal/findings.h>
#include <mosaik/distrust.h>

#define PRICE_ORACLE_ROUNDS_IN_FLIGHT 8u /* beyond which a slow committee skips rounds */

/** A place for one command on its way. */
struct price_oracle_slot {
    struct mk_exec exec;
    struct price_oracle_member *member;
    bool busy, observes;
    uint64_t last; /* the round that it closed, or the seq that it vouched for */
};

/** A source that is another oracle. */
struct price_oracle_peer {
    struct price_oracle_member *member;
    uint16_t number;
    struct sources_source source;
    struct mk_bond *bond;
    struct mk_feed *feed;
    struct mk_timer reopen;
};

struct price_oracle_member {
    struct mk_driver driver;
    struct mk_host *host;
    const struct price_oracle_machine *machine;
    struct mk_id deployment, content_fp;
    struct mk_arena arena;
    struct sources_child child;
    struct mk_quoting quoting;
    bool attested; /* this node shows quotes */
    struct mk_timer quote_again;
    struct mk_timer grace; /* for observations of far members; then close_due is close_next */
    uint64_t close_next;
    struct price_oracle_slot observations[PRICE_ORACLE_ROUNDS_IN_FLIGHT], closing,
        vouchers[PRICE_ORACLE_PAIRS_MAX];
    struct mk_sighting reports[PRICE_ORACLE_PAIRS_MAX];
    uint64_t late;           /* observations whose round was over */
    uint64_t close_due;      /* the last round whose time for observations is over */
    uint64_t reports_index;  /* of the map, when all its reports were vouched for */
    uint64_t *quoted_ms;     /* the time of each source's last quote */
    struct mk_fault refusal; /* the last one that was logged */
    struct sources_reader peers_reader;
    struct price_oracle_peer *peers;
    size_t n_peers;
};

void price_oracle_peers_start(struct price_oracle_member *m);
void price_oracle_peers_stop(struct price_oracle_member *m);
/** Adds the fresh quotes of other oracles to by_source, and folds their ticks into the evidence. */
void price_oracle_peers_observe(struct price_oracle_member *m, struct price_oracle_observation *o,
                                struct price_oracle_quote *by_source);
void price_oracle_put_metrics(const struct mk_driver *d, struct mk_metrics *out);
mk_driver_health price_oracle_health;

#endif /* ORGANISMS_PRICE_ORACLE_MEMBER_H */
