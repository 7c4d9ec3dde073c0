/* liar.h - one member with a real key and a changed program.
 *
 * It tells each member that it has that member's result, signs whatever an honest member signs, and
 * votes to skip whatever an honest member has abandoned. As the leader it logs old and forged
 * ballots. Its own runs end at random (jobs.h). */
#ifndef SIM_SKIPS_LIAR_H
#define SIM_SKIPS_LIAR_H

#include "cluster.h"

struct liar_counts {
    uint64_t votes, reports, replays, forgeries, forks;
};

struct liar;

struct liar *liar_new(struct cluster *c, unsigned member, struct liar_counts *counts);
void liar_free(struct liar *l); /* after the cluster */
/** Any member has applied an entry, or signed a message. */
void liar_applied(struct liar *l, const struct process *p);
void liar_signed(struct liar *l, unsigned member, struct mk_bytes message);

/** It asks for the lead, as any member may. */
void liar_lead(struct liar *l);
/** Runs the world while it takes the lead, and logs every vote that it has seen again, with its
 * own. */
void liar_revive_votes(struct liar *l);
/** Runs the world for ms while it leads one member alone, and commits what that one sends. It then
 * returns to the others with its earlier disk. */
void liar_fork(struct liar *l, unsigned victim, uint64_t ms);

#endif
