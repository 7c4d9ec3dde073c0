/* leader_checks.h - what members do about a slow or faulty leader (docs/explanation/leaders.md).
 *
 * reports.c     members tell each other of their disks, on request
 * slow_disk.c   a leader with a slow disk hands over
 * censorship.c  followers replace a leader that drops a write, or does not switch to Simplex */
#ifndef GROUP_LEADER_CHECKS_H
#define GROUP_LEADER_CHECKS_H

#include "group/parts/parts.h"

/** Is it another member of the roster, and linked? */
bool mk_reports_reaches(const struct mk_member *m);
/** Asks all such members for a report. Answers arrive in their `report`. */
void mk_reports_ask(struct mk_group *g);
void mk_reports_received(struct mk_member *m, const struct mk_disk_report *r);

void mk_slow_disk_turn(struct mk_group *g);
/** Has this member given up the lead because of its disk, which is still slow? */
bool mk_slow_disk_persists(const struct mk_group *g);
/** false: the disk neither hangs nor is known to be slow. */
bool mk_slow_disk_warning(const struct mk_group *g, char out[MK_REASON_MAX]);

/** This entry (copied) was forwarded to the leader a timeout ago, and is not applied. */
void mk_censorship_overdue(struct mk_group *g, const struct mk_blob *entry);
void mk_censorship_overdue_received(struct mk_member *m, struct mk_bytes logged);
void mk_censorship_complaint_received(struct mk_member *m, const struct mk_peer *leader);
/** Asks the others to replace the present leader. It counts for three seconds or more. */
void mk_censorship_complain(struct mk_group *g);
/** How often the patience with a leader has doubled. */
unsigned mk_censorship_doublings(const struct mk_group *g);
void mk_censorship_applied(struct mk_group *g, const struct mk_blob *entry);
/** Was it replaced as leader, so that it gets no vote and is not followed for now? */
bool mk_censorship_bars(const struct mk_member *m);
void mk_censorship_turn(struct mk_group *g);
uint64_t mk_censorship_deadline(const struct mk_group *g);
void mk_censorship_close(struct mk_group *g);

/** commands.c: would a correct leader log this, if a member forwarded it? */
bool mk_commands_is_write(const struct mk_group *g, const struct mk_logged *e);
/** commands.c: as leader, puts such a write at the front of the queue, even of a full one. */
void mk_commands_expedite(struct mk_member *from, const struct mk_logged *e);

#endif
