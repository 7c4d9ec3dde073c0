/* strangers_bed.h - a peer for strangers to connect to, in each kind of world. */
#ifndef UNIT_STRANGERS_BED_H
#define UNIT_STRANGERS_BED_H

#include "net_rogue.h"

#include <stdlib.h>

#define GREATEST 9 /* byte of a key whose peer id is above all others used here */

#define ROGUE_NODE 40

struct bed *setup_one(void **state, struct bed_peer **p);
void teardown(struct rogue *r);
void put_open(struct rogue *r, uint32_t conv, const char *proto, size_t n, bool more);
void put_raw_header(struct rogue *r, uint8_t type, uint32_t len, uint32_t conv);
bool rogue_is_over(void *arg);
struct rogue *rogue_connected(struct bed *bed, struct bed_peer *p, bool raw);

struct up_down {
    struct bed_peer *p;
    unsigned up, down;
};

bool peer_counts(void *arg);

extern enum bed_kind kinds[];

#define IN_TLS(f)                                    \
    {#f " TLS simulated", f, NULL, NULL, &kinds[1]}, \
    {                                                \
        #f " TLS loopback", f, NULL, NULL, &kinds[2] \
    }
/* Where the other world would show the same, in the time of real clocks. */
#define VOUCHED(f) {#f " vouched", f, NULL, NULL, &kinds[0]}
#define SIMULATED(f)                                  \
    VOUCHED(f),                                       \
    {                                                 \
        #f " TLS simulated", f, NULL, NULL, &kinds[1] \
    }
#define IN_WORLDS(f) {#f " vouched", f, NULL, NULL, &kinds[0]}, IN_TLS(f)

#endif
