/* many_maps.h - a committee whose machine has 32 maps, and whose members' memory follows their
 * states.
 *
 * Its commands are "put MAP FIRST COUNT SIZE" and "delete MAP FIRST COUNT", on numbered keys. Each
 * put writes new values, and is refused with `full:` if the keys that it adds do not fit. */
#ifndef SIM_MANY_MAPS_H
#define SIM_MANY_MAPS_H

#include "cluster.h"

#define MANY_MAPS 32U
#define MIB (UINT64_C(1) << 20)
#define MANY_MAPS_BASE (4 * MIB) /* that a member uses without any state */

struct many_maps {
    struct cluster *c;
    uint64_t memory[CLUSTER_MEMBERS_MAX]; /* of each member; 0: unlimited */
    uint64_t disk;                        /* of all; 0: more than enough */
    uint64_t peak_used[CLUSTER_MEMBERS_MAX], peak_size[CLUSTER_MEMBERS_MAX];
};

/** A ready committee. Its machine is ours, whatever `o` says. */
void many_maps_start(struct many_maps *ret, struct cluster_options o);
/** Checks that all members have the same state, and frees the committee. */
void many_maps_end(struct many_maps *b);
/** Runs the world until the condition holds; NULL: for the whole time. False: it did not. */
bool many_maps_run(struct many_maps *b, bool (*holds)(struct many_maps *b), uint64_t ms);
/** The outcome's status. */
int many_maps_put(struct many_maps *b, unsigned map, unsigned first, unsigned count, unsigned size);
void many_maps_delete(struct many_maps *b, unsigned map, unsigned first, unsigned count);
void many_maps_set_budget(struct many_maps *b, unsigned member, uint64_t bytes);
const struct mk_surfaces *many_maps_of(struct many_maps *b, unsigned member);

/** The most memory that any member's retained commits took after an entry, since the last call. */
uint64_t many_maps_take_peak_history(void);

#endif
