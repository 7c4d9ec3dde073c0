/* follower.h - keeps a light client's store at the head of a chain, through untrusted beacon nodes.
 */
#ifndef ORGANISMS_CHAINS_FOLLOWER_H
#define ORGANISMS_CHAINS_FOLLOWER_H

#include "chains/beacon.h"
#include "sources/source.h"

/** The owner sets the first block, whose pointers are borrowed; the rest starts as zero. */
struct chains_follower {
    struct sources_reader *reader;
    const struct chains_network *network;
    const struct sources_light *config;
    /** After each poll. failure is NULL, or says why no beacon node was of use. */
    void (*polled)(struct chains_follower *f, const char *failure);

    struct chains_store store;
    bool undersigned;        /* fewer than two thirds signed the newest header */
    struct mk_fault setback; /* why this poll could not catch up; empty: it could */
    /* private */
    bool singly; /* this node is asked for one period at a time */
    enum { FOLLOWER_BOOTSTRAP, FOLLOWER_UPDATES, FOLLOWER_FINALITY, FOLLOWER_OPTIMISTIC } step;
    struct chains_update message;
    uint64_t finality_due; /* a slot */
    unsigned node, failures;
    uint64_t not_before_ns; /* the Retry-After of the only node */
    struct mk_http_call call;
    struct mk_timer timer;
    struct {
        struct mk_http_call call;
        unsigned node;
        uint64_t due_ns; /* UINT64_MAX: the call runs */
    } schedule;
};

void chains_follower_start(struct chains_follower *f);
/** No callback follows. */
void chains_follower_stop(struct chains_follower *f);

#endif /* ORGANISMS_CHAINS_FOLLOWER_H */
