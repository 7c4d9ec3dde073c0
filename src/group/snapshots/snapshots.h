/* snapshots.h - taking, giving, fetching and verifying snapshots. */
#ifndef GROUP_SNAPSHOTS_SNAPSHOTS_H
#define GROUP_SNAPSHOTS_SNAPSHOTS_H

#include "group/core/order.h"
#include "group/parts/parts.h"

#define MK_SNAP_WANTS_MAX 64u /* chunks that a member has asked for and not been sent */

struct mk_filling;

/* --- snap_take.c ------------------------------------------------------------------------------ */

void mk_snap_turn(struct mk_group *g);    /* takes one when it is time */
void mk_snap_release(struct mk_group *g); /* starts from a written one, if it may */
bool mk_snap_is_due(const struct mk_group *g);
bool mk_snap_is_busy(const struct mk_group *g); /* one is being taken, fetched or installed */
/** Must the next entry wait until the snapshot is written? The member is then woken. */
bool mk_snap_delays_applying(const struct mk_group *g);
/** The present state is to be a snapshot: returns how many entries stay below it. */
unsigned mk_snap_begin(struct mk_group *g);
/** Writes the image of that index, which is taken. sealed is copied; NULL: it has no seals. */
void mk_snap_write(struct mk_group *g, struct mk_image *image, uint64_t index, unsigned trailing,
                   const struct mk_sealed_copy *sealed);
/** A whole file of that index, which came from another member, becomes the stored snapshot. */
void mk_snap_adopt(struct mk_group *g, uint64_t index, const struct mk_snap_info *info,
                   const struct mk_sealed_copy *sealed);
/** Our entries hold the log's oldest slot: frees it now, unless a new snapshot can and must. */
void mk_snap_unpin(struct mk_group *g, bool can_take);
void mk_snap_applied(struct mk_group *g, size_t bytes); /* an entry of that size */
void mk_snap_spent(struct mk_group *g, uint64_t ns);    /* on applying entries */
/** The state was replaced by a snapshot of that index and size. */
void mk_snap_loaded(struct mk_group *g, uint64_t index, uint64_t bytes);
void mk_snap_vacate(struct mk_group *g); /* the next one keeps no entry below it */
/** The one at hand is not to be trusted: the next turn takes another, of the state in memory. */
void mk_snap_again(struct mk_group *g);
/** Our entries hold the log's oldest slot (mk_store_on_behind()). */
bool mk_snap_behind(void *group, bool pressed);
void mk_snap_take_stop(struct mk_group *g); /* forgets the one that is being taken */

/* --- snap_give.c ------------------------------------------------------------------------------ */

void mk_snap_give_stop(struct mk_member *m);
void mk_snap_give_stop_below(struct mk_group *g, uint64_t index); /* giving any older snapshot */
/** A conversation "snapshot": 0, or the close code that refuses it. */
unsigned mk_snap_give_accept(struct mk_group *g, struct mk_conv *c, char detail[MK_REASON_MAX]);
void mk_snap_give_close(struct mk_member *m); /* that conversation, if there is one */
void mk_snap_give_old(struct mk_group *g);    /* forgets those that nobody asks for any more */
uint64_t mk_snap_give_deadline(const struct mk_group *g);
bool mk_snap_gives(const struct mk_group *g);

/* --- snap_fetch.c ----------------------------------------------------------------------------- */

void mk_snap_fetch(struct mk_group *g, const struct mk_order_snapshot *meta, uint64_t from);
/** The same beside consensus, for bypass.c. It ends if it pauses. */
void mk_snap_fetch_beside(struct mk_group *g, const struct mk_order_snapshot *meta, uint64_t from,
                          mk_fetched_fn *done);
void mk_snap_fetch_stop_beside(struct mk_group *g);
void mk_snap_chunk_received(struct mk_group *g, struct mk_member *m, const struct mk_snap_chunk *c);
void mk_snap_link_lost(struct mk_group *g, struct mk_member *m);
void mk_snap_fetch_stop(struct mk_group *g);
void mk_snap_stalled(struct mk_group *g); /* part of the turn */
uint64_t mk_snap_deadline(const struct mk_group *g);
/** Was that snapshot fetched and verified? */
bool mk_snap_fetch_is_whole(const struct mk_group *g, const struct mk_order_snapshot *meta);
/** Ends the fetch. Its content, given, if it is that snapshot, whole and more than an outline;
 * otherwise NULL. */
struct mk_filling *mk_snap_fetch_take(struct mk_group *g, struct mk_sealed_copy *ret_seals,
                                      const struct mk_order_snapshot *meta);

/* --- snap_install.c --------------------------------------------------------------------------- */

/** That snapshot is installed. The ordering is told once lsn is durable. */
void mk_snap_install_await(struct mk_group *g, uint64_t index, uint64_t lsn);
void mk_snap_install_stop(struct mk_group *g); /* part of mk_snap_fetch_stop() */

/* --- snap_load.c ------------------------------------------------------------------------------ */

/** Reads the file of that index into the next state. */
int mk_snap_fill(struct mk_group *g, uint64_t index, struct mk_filling **ret,
                 struct mk_fault *reterr);

/* --- snap_memory.c; size is that of the snapshot's file --------------------------------------- */

/** Before each chunk: reduces f to an outline, unless it may keep its data. */
void mk_snap_memory_limit(const struct mk_group *g, struct mk_filling *f, uint64_t size);
/** The bytes by which *io, which is whole, would not fit in place of the present state. An outline
 * is freed first, and becomes NULL. */
uint64_t mk_snap_memory_lacking(const struct mk_group *g, struct mk_filling **io);
/** Has one of at most that size just turned out not to fit? */
bool mk_snap_memory_declines(const struct mk_group *g, uint64_t size);

/* --- snap_check.c ----------------------------------------------------------------------------- */

/** The state stands at a Check or a Propose. */
void mk_snap_check_freeze(struct mk_group *g);
void mk_snap_check_sealed(struct mk_group *g, const struct mk_sealed *s);
bool mk_snap_check_can_seal(const struct mk_group *g); /* a Check would be, as far as we know */
/** Could it seal and write a snapshot now, without giving up another? */
bool mk_snap_check_is_ready(const struct mk_group *g);
/** Before an entry: gives up a frozen state that has come to cost too much memory. */
void mk_snap_check_limit(struct mk_group *g);
void mk_snap_check_turn(struct mk_group *g);
uint64_t mk_snap_check_deadline(const struct mk_group *g);
void mk_snap_check_stop(struct mk_group *g); /* forgets what is frozen */

/* --- snap_judge.c ----------------------------------------------------------------------------- */

/** A verified change ends the epoch of `old`, and is the newest that is known. */
void mk_snap_judge_learn(struct mk_group *g, const struct mk_roster *old,
                         const struct mk_roster_change *c);
/** May a snapshot of that index come with these seals? s->point.index 0: it comes with none.
 * 0, or MK_ESIGNATURE or MK_ESTALE with the reason. */
int mk_snap_judge_seals(const struct mk_group *g, uint64_t index, const struct mk_sealed_copy *s,
                        struct mk_fault *reterr);
/** The same, and is the whole snapshot what they seal, with our Founding? Also MK_EMALFORMED,
 * MK_ECONFLICT. */
int mk_snap_judge_whole(const struct mk_group *g, uint64_t index, const struct mk_sealed_copy *s,
                        struct mk_filling *f, struct mk_fault *reterr);

#endif
