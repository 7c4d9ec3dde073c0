/* link_bed.h - two linked peers of net_bed.h, and tests that run in each of its three worlds. */
#ifndef LINK_BED_H
#define LINK_BED_H

#include "net_bed.h"

static inline bool conv_is_over(void *arg)
{
    return ((struct bed_conv *)arg)->over;
}

struct want {
    struct bed_conv *c;
    size_t bytes;
};

static inline bool conv_has(void *arg)
{
    struct want *w = arg;

    return w->c->got.n >= w->bytes;
}

static inline void await_bytes(struct bed *b, struct bed_conv *c, size_t n)
{
    struct want w = {c, n};

    assert_true(bed_until(b, conv_has, &w, 30000));
    assert_int_equal(c->got.n, n);
}

static inline struct bed *setup_pair(void **state, struct bed_peer **a, struct bed_peer **b,
                                     struct mk_dial *d)
{
    struct bed *bed = bed_new(*(enum bed_kind *)*state);

    *a = bed_open(bed, 0);
    *b = bed_open(bed, 1);
    bed_link(*a, *b, d);
    return bed;
}

/* Fills c until there is no credit left; returns the bytes. */
static inline size_t fill(struct bed_conv *c)
{
    static uint8_t block[10000];
    size_t n = 0;

    while (mk_conv_room(c->c) >= sizeof block) {
        assert_int_equal(mk_conv_send(c->c, MK_BYTES(block, sizeof block)), 0);
        n += sizeof block;
    }
    return n;
}

static enum bed_kind kinds[] = {BED_VOUCHED, BED_SIM_TLS, BED_LIVE};

#define IN_SIMULATION(f)                              \
    {#f " vouched", f, NULL, NULL, &kinds[0]},        \
    {                                                 \
        #f " TLS simulated", f, NULL, NULL, &kinds[1] \
    }
#define IN_WORLDS(f)                                 \
    IN_SIMULATION(f),                                \
    {                                                \
        #f " TLS loopback", f, NULL, NULL, &kinds[2] \
    }

#endif
