/* room.h - what follows from a member's free memory and disk space. */
#ifndef GROUP_CORE_ROOM_H
#define GROUP_CORE_ROOM_H

#include "group/parts/parts.h"

enum mk_disk_room {
    MK_DISK_HAS_ROOM,
    MK_DISK_FULL,   /* a snapshot or the log's next slot was refused; commands still commit */
    MK_DISK_BLOCKED /* the log cannot be written */
};

/* Of the memory that the process can have. A member that was short has recovered below this. */
#define MK_RECOVERED_PERCENT 70U

/** The memory to free in order to get safely below MK_RECOVERED_PERCENT; 0 if it is below. */
uint64_t mk_headroom_excess(const struct mk_headroom *m);
/** Has it the memory for a client's command of n bytes, beside `pending` bytes of others? */
bool mk_headroom_takes_command(const struct mk_group *g, size_t pending, size_t n);
/** Have the retained commits grown so much that they should be trimmed before the next entry? */
bool mk_headroom_history_has_grown(const struct mk_group *g);
/** The most bytes of entries that should wait for a snapshot. */
uint64_t mk_headroom_log_max(const struct mk_group *g);
/** The free disk space below which this member counts as short of it. */
uint64_t mk_headroom_disk_needed(const struct mk_group *g);
/** False: this member has enough room. Otherwise out says what it lacks, and what to do. */
bool mk_headroom_explain(const struct mk_group *g, char out[MK_REASON_MAX]);
enum mk_disk_room mk_full_disk_room(const struct mk_group *g);
/** false: there is room. Otherwise out says what waits, and what to do. */
bool mk_full_disk_explain(const struct mk_group *g, char out[MK_REASON_MAX]);
/** Has it left the other members and its clients, for this or for lack of memory (headroom.h)? Then
 * out says why. */
bool mk_group_has_withdrawn(const struct mk_group *g, char out[MK_REASON_MAX]);
/** Does it send readers away, for that or since it is migrating? A sole member keeps serving what
 * it has. */
bool mk_group_refuses_readers(const struct mk_group *g, char out[MK_REASON_MAX]);
/** The disk refused a snapshot of at least that many bytes: sets when to try the next one. */
void mk_full_disk_back_off(struct mk_group *g, struct mk_backoff *b, uint64_t bytes);
/** A snapshot was stored. */
void mk_full_disk_reset(struct mk_group *g, struct mk_backoff *b);
/** The likely size of the next snapshot. */
uint64_t mk_headroom_snapshot_bytes(const struct mk_group *g);

#endif
