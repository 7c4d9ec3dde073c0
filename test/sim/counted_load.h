/* counted_load.h - one of the benchmark's loads, with its nodes and clients in the simulator. */
#ifndef SIM_COUNTED_LOAD_H
#define SIM_COUNTED_LOAD_H

#include "counters.h"

enum load_kind {
    LOAD_WRITE,
    LOAD_CERTIFIED,
    LOAD_WEAK,
    LOAD_LINEAR,
    LOAD_PROVEN,
    LOAD_WATCHED, /* a plain write, which ends when a watcher has it too */
};

struct load {
    const char *name;
    enum load_kind kind;
    unsigned requests, clients;
    unsigned outstanding; /* of all clients together */
    bool majority;        /* four members with majority trust, instead of three without */
    bool never_wrote;     /* so no write has led the clients to the leader */
    bool planted_sync;    /* a member syncs once more in the whole run */
};

/** The work of all members and clients, in a new world after a warm-up. Aborts if a request fails.
 */
struct counts load_count(const struct load *load);

#endif
