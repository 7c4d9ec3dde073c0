/* counters.h - counts the work of all nodes of a simulated world.
 *
 * Link with `counted_calls` (meson.build). Each node then has its own cache of verified signatures,
 * as a process has. */
#ifndef SIM_COUNTERS_H
#define SIM_COUNTERS_H

#include "world.h"

enum counter {
    COUNT_SYNCS,         /* of files and directories */
    COUNT_MESSAGES,      /* in conversations, including the one that opens each */
    COUNT_SENDS,         /* writes to sockets; one can carry many messages */
    COUNT_SIGNATURES,    /* Ed25519 */
    COUNT_VERIFICATIONS, /* of signatures that were not in the node's cache */
    COUNT_ALLOCATIONS,   /* except those of the simulated network and disks */
    COUNTERS
};

struct counts {
    unsigned long of[COUNTERS];
};

/** Call it before a node boots. The world is borrowed until the next call. */
void counters_attach(struct world *w);
/** What has been counted since the last call. */
struct counts counters_take(void);

#endif
