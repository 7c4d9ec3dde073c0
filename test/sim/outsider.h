/* outsider.h - a client of a simulated committee, with a key and a ticket of the test's choice. */
#ifndef SIM_OUTSIDER_H
#define SIM_OUTSIDER_H

#include "issuer_bed.h"

#include "reader/client.h"

#define OUTSIDER_NODE 30u

struct outsider {
    struct cluster *c;
    struct mk_env *env;
    struct mk_key key;
    struct mk_net *net;
    struct mk_dial dials[CLUSTER_MEMBERS_MAX];
    struct mk_reader_memory *memory;
    struct mk_client_report report;
    struct mk_component component;
    struct mk_client *client;
    struct mk_follow *follow;
    struct mk_call call;
    struct mk_bytes ticket;
    struct mk_buf kept;
    bool ended, snapshot;
    int status, failed;
    char text[MK_FAULT_MAX], said[300];
    struct mk_fault fault; /* whose text that is */
};

/** exp_s 0: it has no ticket, and o may be NULL. One outsider at a time. */
struct outsider *outsider_new(struct cluster *c, struct issuer *o, uint64_t exp_s);
struct outsider *outsider_with_key(struct cluster *c, const struct mk_key *key, struct issuer *o,
                                   uint64_t exp_s);
/** For several at a time, each on a node of its own. */
struct outsider *outsider_on_node(struct cluster *c, unsigned node, const struct mk_key *key,
                                  struct issuer *o, uint64_t exp_s);
void outsider_free(struct outsider *x);
/** These two run the world until the answer, and return its status. */
int outsider_execute(struct outsider *x, const char *command);
int outsider_query(struct outsider *x, const char *text);
void outsider_follow(struct outsider *x);
void outsider_call_cb(struct mk_call *call, int status, const struct mk_outcome *outcome,
                      const struct mk_fault *fault);
/** Conditions for world_run_until(); arg is the outsider. */
bool outsider_has_ended(void *arg);
bool outsider_has_snapshot(void *arg);
bool outsider_has_failed(void *arg);

#endif
