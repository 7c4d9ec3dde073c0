/* removal_bed.h - a committee whose leader lies. The liar is an ordinary member whose conversations
 * the test uses for messages of its own. */
#ifndef REMOVAL_BED_H
#define REMOVAL_BED_H

#include "consensus/wire.h"
#include "group/raft/frozen/removal_int.h"
#include "readers.h"

#define BIT(i) (1u << (i))
#define PATIENCE_MS 30000u

struct bed {
    struct cluster *c;
    struct reader *r;
    unsigned liar, honest; /* who led; bits of the others */
    unsigned a, b, d;      /* three of those */
    unsigned written;      /* certified keys */
};

void write_certified(struct bed *t, unsigned n);
struct bed bed_of(struct cluster_options o);
void bed_done(struct bed *t);
bool has_writes(const struct bed *t, unsigned i);
bool votes(const struct bed *t, unsigned members, uint64_t ms);
/* The same reader has new writes certified, and these members hold all that ever were. */
void goes_on(struct bed *t, unsigned members);
void remove_liar(struct bed *t);
struct mk_group *liar_of(struct bed *t);
/* An AppendEntries of one committed entry after the receiver's last, so many terms on. */
void append_to(struct bed *t, unsigned to, enum mk_entry_type type, struct mk_bytes bytes,
               uint64_t jump);
void log_to(struct bed *t, unsigned to, const struct mk_logged *e, uint64_t jump);
/* It keeps its links and runs no Raft of its own, which would undo the lie. */
void liar_falls_silent(struct bed *t);
void give_each_another_log(struct bed *t);
void is_stuck(struct bed *t);

#endif
