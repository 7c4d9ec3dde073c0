/* backlog.h - members' votes, and slots that finish in any order, as state of a machine. */
#ifndef ORGANISMS_LATTICE_BACKLOG_H
#define ORGANISMS_LATTICE_BACKLOG_H

#include "lattice/machine.h"

#define LATTICE_BACKLOG_MAX 256u /* unfinished slots; one more displaces the earliest */

/** Makes *votes a table of the machine, with each member's latest vote on each slot. */
void lattice_votes_init(struct lattice_machine *m, struct coa_table *votes);
/** Counts a checked, signed record that begins with its slot. Returns how many members of the
 * present roster now say the same. */
size_t lattice_vote(struct coa_table *votes, struct mk_apply *a, const struct mk_type *t,
                    const void *record);
bool lattice_has_voted(const struct coa_table *votes, uint64_t slot, const struct mk_peer *member);
/** How many members have voted on the slot. */
size_t lattice_votes_count(const struct coa_table *votes, uint64_t slot);

struct lattice_backlog {
    struct coa_table open; /* the organism's rows, whose key is their slot */
    struct coa_table votes;
    struct coa_table taken; /* the latest slots that were ever open */
};
void lattice_backlog_init(struct lattice_machine *m, struct lattice_backlog *b,
                          const struct mk_type *row);
/** Has the slot never been open? A slot that is too old to tell is not new. */
bool lattice_backlog_is_new(const struct lattice_backlog *b, uint64_t slot);
/** Opens a slot with a copy of the row, or refuses one that is not new. */
int lattice_backlog_take(struct lattice_backlog *b, struct mk_apply *a, const void *row);
/** Refuses a command for a slot that is not open: it is over, or else `unknown`. */
int lattice_backlog_refuse(const struct lattice_backlog *b, struct mk_apply *a, uint64_t slot,
                           const char *unknown);
void lattice_backlog_close(struct lattice_backlog *b, uint64_t slot);
struct mk_cap lattice_backlog_cap(const struct lattice_backlog *b);

#endif /* ORGANISMS_LATTICE_BACKLOG_H */
