/* life_int.h - the state of one seed, and the steps that its kinds of run share. */
#ifndef SIM_LIARS_LIFE_INT_H
#define SIM_LIARS_LIFE_INT_H

#include "life.h"
#include "writers.h"

#define PATIENCE_MS 60000u
#define GIVE_UP_MS 3000u

/** One seed. */
struct life {
    const struct mode *mode;
    struct cluster *c;
    struct audit *audit;
    struct writers *writers;
    struct liars *liars; /* NULL: none, or not yet */
    unsigned liar_bits;
    bool replacing;
    struct mk_peer listed[CLUSTER_MEMBERS_MAX + WRITERS];
    struct mk_acl_clause clause;
    struct mk_acl_composition acl;
};

/* life_steps.c. Sets of members are bits. */
uint64_t life_draw(struct life *x, uint64_t below);
bool life_has(unsigned bits, unsigned i);
unsigned life_draw_member(struct life *x, unsigned bits);
unsigned life_honest(const struct life *x);
/** The honest members that can sign. */
unsigned life_signers(struct life *x);
/** Unless ok, it prints each member's status and reports a violation. */
void life_demand(struct life *x, bool ok, const char *what);
void life_demand_writes(struct life *x, const char *what);
/** Restarts the honest members that are down. */
void life_heal(struct life *x);
void life_crash(struct life *x, unsigned i);
void life_start(struct life *x, unsigned members);
/** The liars lie, between crashes and partitions. */
void life_storm(struct life *x, bool changes_members);
void life_restore_links(struct life *x);

/* life_removal.c */
void life_remove_liars(struct life *x);
void live_with_liars(struct life *x);

/* life_forks.c */
void live_with_forks(struct life *x);

/* life_honest.c */
void live_honestly(struct life *x);

/* life_simplex.c */
void live_beside_liars(struct life *x);
void live_through_switch(struct life *x);

#endif
