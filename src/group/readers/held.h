/* held.h - the read transactions that a member holds: all maps as they were at one entry.
 *
 *   forked at an entry --its maps' certificates come--> offered to clients --one keeps it--> kept
 *
 * A client learns from several members which versions are of one moment (requests/polled.c), and
 * then reads each map under that version's ordinary certificate. Transactions with equal versions
 * are one. None of this is replicated. */
#ifndef GROUP_READERS_HELD_H
#define GROUP_READERS_HELD_H

#include "group/readers/serve.h"

#define MK_HELD_KEPT_MAX 64u
#define MK_HELD_IDLE_MS 60000u  /* after its last look-up */
#define MK_HELD_LIFE_MS 600000u /* after it was last offered */

/** The state that a transaction was last seen to have. */
struct mk_held_moment {
    uint64_t epoch, entry, time_ms;
};

/** Forks the present maps, unless one has changed since its last head. */
void mk_held_fork(struct mk_serve *s, const struct mk_held_moment *now);
/** The first certified transaction after that entry; false: there is none. *ret_outcome is the
 * answer to MK_QUERY_READ, lent until the next call from here. */
bool mk_held_next(const struct mk_serve *s, struct mk_held_moment *ret,
                  struct mk_bytes *ret_outcome, uint64_t after_entry);
/** Looks for certificates, and drops what nobody needs. Clients that are still choosing may keep a
 * transaction of the entry `wanted_from` or a later one; UINT64_MAX: none is choosing. */
void mk_held_turn(struct mk_serve *s, uint64_t wanted_from);

/** False: there is no such transaction. is_again: as MK_STEER_KEEP_AGAIN. */
[[nodiscard]] bool mk_held_keep(struct mk_serve *s, const struct mk_id *id,
                                const struct mk_peer *client, bool is_again);
void mk_held_release(struct mk_serve *s, const struct mk_id *id, const struct mk_peer *client);

unsigned mk_held_count(const struct mk_serve *s);
/** About the memory that the maps' earlier states take beside the present ones. */
uint64_t mk_held_memory(const struct mk_serve *s);
/** Ends the oldest transactions until that is at most `bytes`. True: it has ended one. */
bool mk_held_fit(struct mk_serve *s, uint64_t bytes);

#endif
