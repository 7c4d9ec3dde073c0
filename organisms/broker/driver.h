/* driver.h - the broker's driver: the frame's, and what the dashboard needs besides. */
#ifndef ORGANISMS_BROKER_DRIVER_H
#define ORGANISMS_BROKER_DRIVER_H

#include "broker/parts.h"
#include "broker/state.h"

#include <internal/findings.h>
#include <mosaik/collection.h>
#include <mosaik/feed.h>

/** The workers, zipnet, unseal, the market, the broker, Compute and a reputation. */
#define BROKER_WATCHED_MAX (BROKER_WORKERS_MAX + 6u)

/** A component of the coalition, whose health is shown. */
struct broker_peer {
    const char *label;
    struct lattice_source source;
    struct mk_bond *bond;
};

struct broker_driver {
    struct mk_driver driver;
    struct mk_driver *frame;
    const struct broker_machine *machine;
    const struct mk_machine *framed; /* `machine` in its frame */
    struct mk_host *host;
    struct mk_arena arena;
    uint64_t started_ms;
    uint64_t missed, missed_ms; /* commits of members that were lost, and when the last one was */
    /* The rest needs the node's coalition file. */
    struct lattice_clock clock; /* slot_ms 0: unknown */
    uint64_t timed;             /* the last result that was looked at */
    struct mk_took took;
    struct broker_peer peers[BROKER_WATCHED_MAX], *compute, *reputation;
    size_t n_peers;
    struct mk_collection *requests, *grants;
    struct mk_feed *ranks;
    uint64_t ranked_ms, ranks_window_ms;
};

int broker_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
extern const struct mk_metric broker_metrics[];
/** dashboard.c: /broker and /broker.json. */
bool broker_dashboard(struct mk_driver *driver, struct mk_str path, struct mk_buf *ret);
/** The red rows of that page which concern the service, for `status` and `doctor`. */
mk_driver_health broker_health;

#endif /* ORGANISMS_BROKER_DRIVER_H */
