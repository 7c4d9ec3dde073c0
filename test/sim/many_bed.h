/* many_bed.h - any number of groups in three processes, each process with one log. The groups have
 * the machine of toy.h, and no checkers beside. */
#ifndef MANY_BED_H
#define MANY_BED_H

#include "toy.h"

#include "group/group_int.h"

#include <stdio.h>

#include "../unit/unit.h"

#define NODES 3u

struct many {
    struct world *w;
    unsigned n; /* groups */
    uint64_t snapshot_entries;
    struct mk_key keys[NODES];
    struct mk_peer peers[NODES];
    struct mk_id *deployments;
    struct boot {
        struct many *m;
        unsigned i;
    } boots[NODES];
    uint64_t session;
};

/* One process. */
struct shop {
    struct many *m;
    unsigned i;
    struct mk_env *env;
    struct mk_store *store;
    struct mk_net *net;
    struct mk_group **groups;
    struct mk_dial dials[NODES];
};

struct asked {
    struct mk_submit submit;
    unsigned *answered;
};

/** n groups that have just begun. snapshot_entries 0: the default. */
struct many *many_new(uint64_t seed, unsigned n, uint64_t snapshot_entries);
/** n groups that are led and at rest. */
struct many *quiet(uint64_t seed, unsigned n);
void many_free(struct many *m);

struct shop *shop_of(struct many *m, unsigned i); /* NULL: the process is down */
int leader_of(struct many *m, unsigned k);        /* the process that leads group k, or -1 */
uint64_t term_of(struct many *m, unsigned k);
unsigned quiet_ones(struct many *m); /* members that are quiet, of all groups */

/** Runs the world until cond holds; false: not within ms. */
bool until(struct many *m, bool (*cond)(struct many *m), uint64_t ms);
bool all_quiet(struct many *m);
bool all_led(struct many *m);
bool all_equal(struct many *m);

/** Submits a command to group k at a process. Its success is counted in *a->answered. */
void ask(struct many *m, unsigned node, unsigned k, struct asked *a, const char *command);
/** Each group takes a write within ms, asked for at a process that is up. */
void all_answer(struct many *m, uint64_t ms);

#endif
