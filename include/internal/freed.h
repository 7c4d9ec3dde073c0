/* freed.h - deleting a node's copy of a retired deployment
 * (spec/committees.md, "Freeing a copy"). It is not installed. */
#ifndef INTERNAL_FREED_H
#define INTERNAL_FREED_H

#include <mosaik/node.h>

/** Why mk_replay_open() finds no log of such a deployment. */
#define MK_PHRASE_FREED "this retired copy was deleted, since its successor has the data"

/** How long a copy waits for a member that has not started the successor. */
#define MK_FREED_ABSENT_MS (UINT64_C(7) * 24 * 3600 * 1000)
/** How long the log of a closed copy stays on disk, unless the rotation states a grace. */
#define MK_FREED_LOG_MS (UINT64_C(24) * 3600 * 1000)
/** The largest snapshot that stays with such a log. Admitting a writer must not double the disk
 * space and the backups of a large organism. */
#define MK_FREED_LOG_BYTES (UINT64_C(16) << 20)
/** How long a copy waits for its last readers, and for the certificates of its marker. */
#define MK_FREED_READERS_MS 60000u
/** How long one that was not carried stays after its marker's time, for the rotation's last steps.
 */
#define MK_FREED_RETIRED_MS 600000u

/** Stores the certified markers of retired deployments, and gets those of earlier ones from fellow
 * members. Call it regularly. */
void mk_node_keep_history(struct mk_node *n);
/** Both times count from when a successor here has made the copy needless. */
struct mk_freeing {
    uint64_t grace_ms;   /* until the member is closed */
    uint64_t keep_ms;    /* until its log goes, unless an erasure or a later rotation comes first */
    uint64_t keep_bytes; /* a log with a larger snapshot goes when the member is closed */
};
/** Closes the member of that deployment, and deletes its log, snapshots and files, when each is
 * due. Call it regularly, but not from the loop. Returns whether all of them are gone. */
bool mk_node_free_carried(struct mk_node *n, const struct mk_id *deployment,
                          struct mk_freeing when);
/** Both at once for one that was not carried, and whose maps are small enough to be kept with its
 * marker. The caller knows that it has no other data, and that the successor needs no more of it.
 */
bool mk_node_free_retired(struct mk_node *n, const struct mk_id *deployment);
/** The same for the successor of an abandoned rotation, once its retirement is in effect. Its maps
 * are kept only if they fit. */
bool mk_node_free_abandoned(struct mk_node *n, const struct mk_id *deployment);
/** The deployment that its stored marker names. False: there is none. */
bool mk_node_successor_of(struct mk_node *n, struct mk_id *ret, const struct mk_id *deployment);
/** Was its member closed for good, in this run or an earlier one? mk_node_add() then gives
 * MK_ERETIRED. */
bool mk_node_has_freed(struct mk_node *n, const struct mk_id *deployment);

#endif
