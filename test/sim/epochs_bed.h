/* epochs_bed.h - a cluster whose roster changes, with a backup of every member in every epoch.
 *
 * The checkers of cluster.h assume that no disk goes back, so this has its own. After every event:
 * no member has failed or reports a conflict, and no two heads that a quorum has signed differ at
 * one index. Signatures are taken from their signers, so a certificate counts even if nobody has
 * assembled it. */
#ifndef SIM_EPOCHS_BED_H
#define SIM_EPOCHS_BED_H

#include "cluster.h"

#define EPOCHS_MAX 6u
#define MEMBER(i) (1u << (i))
/** Runs the statement for each member i whose bit is set. */
#define EACH_MEMBER(i, bits)                                \
    for (unsigned(i) = 0; (i) < CLUSTER_MEMBERS_MAX; (i)++) \
        if (((bits) >> (i) & 1) != 0)

struct epochs {
    struct cluster *c;
    unsigned epoch;
    unsigned rosters[EPOCHS_MAX + 1]; /* bits, by epoch */
    unsigned trust_since;             /* 0: the default trust */
    unsigned restored;                /* bits: members whose disk has gone back */
    bool may_fail;                    /* a member may stop */
    bool may_fork;                    /* the test has members sign beyond the stated bound */
    struct mk_buf heads;              /* struct epochs_head */
    uint64_t signatures[CLUSTER_MEMBERS_MAX]; /* each member's count when it was last examined */
};

/** Founds the committee, and takes the first backups. */
void epochs_open(struct epochs *t, struct cluster_options o);
void epochs_close(struct epochs *t);
/** Goes to the next epoch, and takes its backups from the members that are up. */
void epochs_change(struct epochs *t, unsigned roster, enum mk_trust_rule takes);
/** Member i is down, and boots from its backup of that epoch; see cluster_restore(). */
void epochs_restore(struct epochs *t, unsigned i, unsigned epoch, bool marked);
size_t epochs_quorum(const struct epochs *t, unsigned epoch);
/** The members of the bits that are on the roster vote and sign in its epoch, and the others say
 * that they are not on it. Stops the test if that takes a minute. */
void epochs_until_recovered(struct epochs *t, unsigned members);
/** The members of the bits know of the present epoch. Stops the test as above. */
void epochs_until_informed(struct epochs *t, unsigned members);
/** Every head that a quorum has signed is in the leader's history. Returns how many there are. */
size_t epochs_check_history(struct epochs *t);
/** The bytes of the logs that member i has set aside. */
uint64_t epochs_set_aside(struct epochs *t, unsigned i);

#endif
