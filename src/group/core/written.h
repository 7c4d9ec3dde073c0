/* written.h - which machine a stored log was written by.
 *
 * Entries have a meaning only for the machine that they were made for. Members tell each other
 * which machine they run (the hello), so one with another is refused; but when all of them are
 * stopped and come back with another, nobody is left to refuse. So it is a fact of the group's part
 * of the store, durable no later than its founding, and compared before anything is read. */
#ifndef GROUP_WRITTEN_H
#define GROUP_WRITTEN_H

#include "store/store.h"
#include <mosaik/machine.h>

#define MK_MACHINE_TEXT 96u

/* Facts that are also used without a running group. */
#define FACT_RAFT_ID "raft-id"   /* u64le */
#define FACT_FOUNDING "founding" /* pc(Founding) */
#define FACT_ROSTER "roster"     /* pc(Roster), the newest that is known */
/* Facts that outlast a log that is set aside. */
#define FACT_TRUST "trust"               /* pc(Trust) */
#define FACT_ENDED "ended"               /* pc(LogPoint): where the epoch before the newest ended */
#define FACT_ENDED_ROSTER "ended-roster" /* pc(Roster) of that epoch */
#define FACT_SWITCHED "switched"         /* pc(Switched) */
#define FACT_SHOWN "shown"               /* the hash of a Founding that has replaced a false one */
#define FACT_REMOVAL "removal"           /* pc(RemovalRecord) */

/** "toy version 1 (5c0a...)": a machine as refusals name it; what a stranger calls it is made
 * printable and cut. Returns out. */
const char *mk_machine_text(char out[MK_MACHINE_TEXT], struct mk_str name, uint64_t version,
                            const struct mk_id *signature);

/** Puts the machine down as the one whose entries these are. */
void mk_written_put(struct mk_store_group *disk, const struct mk_machine_ops *ops);
/** 0: the machine's log; MK_ENOTFOUND: none is noted (an earlier build wrote it); MK_ENOTSUP, with
 * both machines in reterr: another one's. */
[[nodiscard]] int mk_written_check(const struct mk_store_group *disk,
                                   const struct mk_machine_ops *ops, struct mk_fault *reterr);
/** After mk_written_put(): Simplex orders this log. Earlier releases then refuse to open it. */
void mk_written_note_simplex(struct mk_store_group *disk);
bool mk_written_by_simplex(const struct mk_store_group *disk);
/** Does the log say that a machine of this name wrote it? */
bool mk_written_names(const struct mk_store_group *disk, const char *name);

#endif
