/* hunt.h - playing the seeds of a swarm until a planted bug is caught. */
#ifndef SIM_HUNT_H
#define SIM_HUNT_H

#include "planted.h"

/** A number of seeds from the environment. */
uint64_t hunt_env(const char *name, uint64_t otherwise);
/** Plays `hint`, then seeds 1 to HUNT_SEEDS (1000), each in a process of its own with the bug,
 * until one aborts. Prints the TAP line of that number. */
bool hunt(const struct planted *bug, unsigned number, uint64_t hint, void (*play)(uint64_t seed));

#endif
