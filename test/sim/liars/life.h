/* life.h - one seed of the swarm of liars. It founds a committee in which a minority may lie, lets
 * some members lie beside crashes and partitions, and has the owners remove them. The audit judges
 * every signature meanwhile. On Simplex the liars stay, and the others must serve beside them. */
#ifndef SIM_LIARS_LIFE_H
#define SIM_LIARS_LIFE_H

#include "bounds.h"
#include "liars.h"

/** What happened, besides lies. */
enum event {
    EVENT_CRASH,
    EVENT_PARTITION,
    EVENT_WIPE,
    EVENT_REMOVAL,
    EVENT_REMOVAL_APART,
    EVENT_RIVAL,
    EVENT_NO_QUORUM,
    EVENT_NEWCOMER,
    EVENT_FORK,
    EVENT_CONVICTION,
    EVENT_SNAPSHOT,
    EVENT_REPLACEMENT,
    EVENT_UPGRADE,
    EVENT_REST,
    EVENT_SERVED,
    EVENT_TRUCE,
    EVENT_TOO_FEW,
    EVENTS
};

struct life;

struct mode {
    const char *name;
    unsigned n, n_liars;
    enum mk_trust_rule trust;
    void (*live)(struct life *x);
    uint64_t sample, full; /* seeds */
    unsigned events;       /* bits: those that a sample must have */
};

struct tally {
    struct lie_counts lies;
    uint64_t events[EVENTS];
    uint64_t writes, certificates;
    struct peaks peaks;
};

extern struct tally tally; /* of all lives so far */

const struct mode *life_mode(const char *name); /* NULL: there is none */
/** Returns the hash of its trace. print: every event goes to stdout. */
uint64_t life_run(const struct mode *mode, uint64_t seed, bool print);

#endif
