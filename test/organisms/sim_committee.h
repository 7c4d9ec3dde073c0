/* sim_committee.h - a service as whole nodes in the simulated world: machine, driver, disk and
 * links, with a client beside them, under kill -9, power cuts and partitions.
 *
 *     struct world *w = world_new(seed);
 *     struct sim_committee *c = sim_committee_open(w, &(struct sim_committee_options){&service});
 *
 *     for (unsigned fault = 0; fault < SIM_FAULTS; fault++) {
 *         sim_committee_post(c, &command_type, &command, &status[fault]);
 *         world_run(w, world_chaos(w, 5));       // the fault meets the command on its way
 *         sim_committee_strike(c, fault);
 *         world_run(w, 3000);
 *         sim_committee_recover(c);              // fails the test unless all members agree
 *         ... check the service's own rule on sim_committee_surfaces(c) ...
 *     }
 *     world_free(w);
 *     sim_committee_free(c);
 *
 * The file's ACL is not used. What goes wrong fails the cmocka test. */
#ifndef TEST_SIM_COMMITTEE_H
#define TEST_SIM_COMMITTEE_H

#include "example.h"
#include "world.h"

#define SIM_PENDING 1          /* the status of a command that has no answer yet */
#define SIM_PATIENCE_MS 60000u /* of virtual time, for an answer or a recovery */

/** All borrowed. */
struct sim_committee_options {
    const struct coa_service *service;
    const char *text;     /* its organism or coalition file; NULL: its example */
    const char *settings; /* TOML for every member; NULL: the defaults */
    unsigned members;     /* 0: three */
    /** A committee that was opened before in this world. This one takes the next nodes, has the
     * same operator, and can bind that one and those before it: by the operator's Deployment, and a
     * module also by coa_start.coalition. */
    const struct sim_committee *after;
    const struct mk_acl_composition *acl; /* read at each start of a member; NULL: everybody */
    enum mk_trust_rule trust;             /* from the founding */
};

struct sim_committee {
    struct world *w;
    struct coa_example example;
    unsigned first, members; /* member i is node first + i; the client's node follows them */
    struct mk_key keys[MK_ROSTER_MAX], operator_, client; /* keys: the founders' are sorted */
    struct mk_reference reference;
    struct mk_network *network; /* the client's, which no fault strikes */
    struct mk_bond *bond;
    struct mk_outcome outcome; /* of the last command that was accepted */
    struct mk_fault fault;     /* of the last one that was not */
    bool hurried; /* set by the test: states are not compared, which takes a walk of each */
    /* private */
    struct sim_committee_options options;
    struct mk_peer peers[MK_ROSTER_MAX];
    struct coa_contact contacts[MK_ROSTER_MAX];
    struct mk_str hints[WORLD_NODES_MAX]; /* its members, then those of the committees before */
    size_t n_hints;
    struct mk_buf record;
    const void *settings;
    unsigned pending;
    uint64_t sessions, newcomers;
    bool founded;
    struct coa_example former; /* before sim_committee_succeed() */
};

/** The operator of every committee, for a text that must name it. */
struct mk_key sim_committee_operator(void);

/** Boots and founds it, and waits until the client is bound. Free it after world_free(). */
struct sim_committee *sim_committee_open(struct world *w, const struct sim_committee_options *o);
/** The same without waiting, for tests of the founding. Its members must not be wiped later. */
struct sim_committee *sim_committee_boot(struct world *w, const struct sim_committee_options *o);
void sim_committee_free(struct sim_committee *c);

/** The host of member i, with its `machine` and `driver` (node/node.h); NULL while it is down. */
struct mk_host *sim_committee_host(struct sim_committee *c, unsigned i);
/** Runs the world until a member leads, and returns the one with the highest term. */
unsigned sim_committee_leader(struct sim_committee *c);
/** That member's surfaces; lent until the world runs. */
const struct mk_surfaces *sim_committee_surfaces(struct sim_committee *c);

/** Has the client send pc(*command). *status is SIM_PENDING until the command is certified (0) or
 * fails as in mk_execute(); it must stay in place until then. */
void sim_committee_post(struct sim_committee *c, const struct mk_type *type, const void *command,
                        int *status);
/** Posts it, runs the world until all commands are answered, and returns its status. */
int sim_committee_send(struct sim_committee *c, const struct mk_type *type, const void *command);
/** Has member i commit a command in its own name, as a driver with a changed program would, and
 * runs the world until it is answered. Returns its status, with the rule in c->fault. */
int sim_committee_say(struct sim_committee *c, unsigned i, struct mk_bytes command);
/** Hands a command to the leader as if that peer had sent it over a link, and runs the world until
 * it is applied. This makes thousands of writers cheap. 0 with the answer, lent from a; or the code
 * of the refusal, with its rule in c->fault. */
int sim_committee_send_as(struct sim_committee *c, struct mk_bytes *ret_answer,
                          const struct mk_peer *sender, struct mk_bytes command,
                          struct mk_arena *a);

enum sim_fault {
    SIM_KILL_LEADER,
    SIM_KILL_FOLLOWER,
    SIM_KILL_ALL,
    SIM_POWER_CUT, /* of all: writes that were not synced may be lost or torn */
    SIM_ISOLATE_LEADER,
    SIM_ISOLATE_FOLLOWER,
    SIM_ISOLATE_ALL,
    SIM_FAULTS
};
void sim_committee_strike(struct sim_committee *c, enum sim_fault fault);
/** Member i keeps voting, without its driver. The driver's commands are answered first. */
void sim_committee_stop_driver(struct sim_committee *c, unsigned i);
/** Heals the world's links, restarts who is down, and runs until all commands are answered and all
 * members have applied the same entries. Their states must then be equal. */
void sim_committee_recover(struct sim_committee *c);

/* --- long lives: each of these ends with sim_committee_recover() ------------------------------ */

/** Lets ms pass with its nodes suspended, which costs no heartbeats. Machine time then catches up.
 */
void sim_committee_skip(struct sim_committee *c, uint64_t ms);
/** Each member takes a snapshot and drops the log below it. */
void sim_committee_compact(struct sim_committee *c);
/** For a service that succeeds itself: restarts all nodes on the successor's file (borrowed). Once.
 */
void sim_committee_succeed(struct sim_committee *c, const char *text);
/** Member i loses its disk, and the others fill it again. */
void sim_committee_wipe(struct sim_committee *c, unsigned i);
/** Member i is gone for good. The operator gives its seat to a new key with an empty disk. */
void sim_committee_replace(struct sim_committee *c, unsigned i);
/** All members lose their disks. Member i gets a copy of the disk of the node backups + i, as by
 * `coalition restore`: member 0 with its log, the others without. The operator then recovers the
 * committee from member 0. */
void sim_committee_restore(struct sim_committee *c, unsigned backups);

#endif
