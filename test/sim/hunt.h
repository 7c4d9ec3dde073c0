/* hunt.h - playing the seeds of a swarm: a range of them, or until a planted bug is caught. */
#ifndef SIM_HUNT_H
#define SIM_HUNT_H

#include "planted.h"

/** A number of seeds from the environment. */
uint64_t hunt_env(const char *name, uint64_t otherwise);
/** Plays `hint`, then seeds 1 to HUNT_SEEDS (1000), each in a process of its own with the bug,
 * until one aborts. Prints the TAP line of that number. */
bool hunt(const struct planted *bug, unsigned number, uint64_t hint, void (*play)(uint64_t seed));
/** The same with one seed only, for a directed scenario. A crash that is neither a violation nor a
 * failed assertion does not count. A build without planted bugs skips it. */
bool hunt_once(const struct planted *bug, unsigned number, uint64_t seed,
               void (*play)(uint64_t seed));

/** A rule that can be switched off. */
struct hunt_rule {
    struct planted bug;
    uint64_t hint; /* the seed that caught it last */
};

/** A swarm with a table of such rules. */
struct hunt_swarm {
    uint64_t (*run)(uint64_t seed); /* returns the hash of what happened */
    void (*reset_counts)(void);
    const struct planted **bug; /* the swarm's variable for the planted bug; NULL in it: none */
    const struct hunt_rule *rules;
    size_t n_rules;
};

/** The bug of the rule with that name, or NULL. */
const struct planted *hunt_find_rule(const struct hunt_swarm *s, const char *name);
/** Hunts *s->bug, or else each rule's. Speaks TAP, and returns the exit status. */
int hunt_rules(const struct hunt_swarm *s);
/** Plays the seeds `from` to `to`. The first is played twice and counted once; it aborts if the two
 * runs differ. */
void hunt_play_seeds(const struct hunt_swarm *s, uint64_t from, uint64_t to);

#endif
