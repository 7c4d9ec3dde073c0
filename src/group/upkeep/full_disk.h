/* full_disk.h - a member outlasts a full disk, and goes on once there is room.
 *
 * While only snapshots are refused, it works as usual and tries them again. While its log is
 * blocked it can promise nothing, so it leaves the other members and its clients, as if it were
 * down. They go on without it, and nothing piles up in its memory. */
#ifndef GROUP_FULL_DISK_H
#define GROUP_FULL_DISK_H

#include "group/group_int.h"

enum mk_disk_room {
    MK_DISK_HAS_ROOM,
    MK_DISK_FULL,   /* a snapshot or the log's next slot was refused; commands still commit */
    MK_DISK_BLOCKED /* the log cannot be written */
};
enum mk_disk_room mk_full_disk_room(const struct mk_group *g);
/** false: there is room. Otherwise out says what waits, and what to do. */
bool mk_full_disk_explain(const struct mk_group *g, char out[MK_REASON_MAX]);
/** Has it left the other members and its clients, for this or for lack of memory (headroom.h)? Then
 * out says why. */
bool mk_group_has_withdrawn(const struct mk_group *g, char out[MK_REASON_MAX]);
/** Does it also send readers to the others? A sole member keeps serving what it has. */
bool mk_group_refuses_readers(const struct mk_group *g, char out[MK_REASON_MAX]);

/** The disk refused a snapshot of at least that many bytes: sets when to try the next one. */
void mk_full_disk_back_off(struct mk_group *g, struct mk_backoff *b, uint64_t bytes);
/** A snapshot was stored. */
void mk_full_disk_reset(struct mk_group *g, struct mk_backoff *b);

void mk_full_disk_turn(struct mk_group *g);
uint64_t mk_full_disk_deadline(const struct mk_group *g);

#endif
