/* carry_bed.h - nodes that run successive deployments of the toy machine, and a client that keeps
 * the first deployment's file while it writes and follows a feed. */
#ifndef SIM_CARRY_BED_H
#define SIM_CARRY_BED_H

#include "toy.h"

#include "group/roster/carry_int.h"
#include "node/node.h"

#include <mosaik/feed.h>

#define BED_MEMBERS_MAX 4u
#define BED_DEPLOYMENTS 4u
#define BED_CLIENT 10u /* the node of the first client */

struct bed_member {
    struct bed *bed;
    unsigned i;
    struct mk_node *node;    /* NULL while it is down */
    unsigned oldest, newest; /* the deployments that it runs */
    bool founds_empty;       /* its release does not say that the state is kept */
    bool loses_newest;       /* at its next start, that deployment's records are gone */
};

/** It counts with "add 0" and appends each count, so a lost or repeated command shows in both. */
struct bed_client {
    struct mk_network *network;
    struct mk_bond *bond;
    struct mk_feed *feed;
    struct mk_exec exec;
    bool writes, busy, appending;
    uint64_t count; /* acknowledged */
    uint64_t items; /* the last one that the feed gave */
};

struct bed {
    struct world *w;
    unsigned n;
    struct mk_trust trust;
    struct mk_key keys[BED_MEMBERS_MAX], operator_;
    struct mk_peer peers[BED_MEMBERS_MAX];
    char address[BED_MEMBERS_MAX][100];
    struct mk_str addresses[BED_MEMBERS_MAX];
    struct bed_member members[BED_MEMBERS_MAX];
    struct bed_client client;
    struct mk_acl_composition first_acl; /* of deployment 0, from a member's next start on */
    struct mk_bytes first_record;        /* its Deployment, likewise; may be empty */
    struct mk_machine *(*toy_new)(void);
};

/** Deployment 0 runs, and the client has written and goes on. */
struct bed *bed_new(uint64_t seed, unsigned n, bool majority);
/** The same with a variant of the toy machine. */
struct bed *bed_new_of(uint64_t seed, unsigned n, bool majority, struct mk_machine *(*toy)(void));
void bed_free(struct bed *b);
struct mk_reference bed_reference(const struct bed *b, unsigned deployment);
/** NULL: that member is down, or does not run it. */
struct mk_group *bed_group(struct bed *b, unsigned member, unsigned deployment);

/** A running member opens a deployment that it has left out so far. */
void bed_open_late(struct bed *b, unsigned member, unsigned deployment);
/** A member gets the release of the next deployment. */
void bed_release(struct bed *b, unsigned member);
/** Those whose bit is set get it, and become ready. */
void bed_prepare(struct bed *b, unsigned members);
/** Gives member 0 the marker, signed by the first `signers` members, or by the operator if 0. */
int bed_retire(struct bed *b, unsigned deployment, const struct mk_retirement_marker *m,
               unsigned signers);
/** The same with the marker that carries it to the next one, and a quorum. */
void bed_carry(struct bed *b, unsigned deployment);

/** Runs until that member votes in the deployment, and has caught up. */
void bed_await_voter(struct bed *b, unsigned member, unsigned deployment);
/** Runs until the client has moved there, and has written and read some more. */
void bed_await_client(struct bed *b, unsigned deployment);
/** Stops the writer. Then all members that run the deployment have its count, and one state. */
void bed_check(struct bed *b, unsigned deployment);

/** bed_prepare(), bed_carry(), bed_await_client() and bed_check(). */
void bed_carry_all(struct bed *b, unsigned from, unsigned members);
void bed_reboot(struct bed *b, unsigned member);
/** A new client with that deployment's file reads the whole feed, or the rest of it, once. */
void bed_check_new_client(struct bed *b, unsigned node, unsigned file,
                          const struct mk_feed_cursor *from);

/** from: NULL, or the cursor to resume after. */
void bed_client_open(struct bed *b, struct bed_client *c, unsigned node, struct mk_reference r,
                     const struct mk_feed_cursor *from);
void bed_client_close(struct bed_client *c);
/** The toy's counters, which no surface shows. */
uint64_t *bed_counters(struct mk_group *g);

#endif
