/* disks_bed.h - a cluster whose disks may fail, for scenario_disks.c and scenario_damage.c. */
#ifndef SIM_DISKS_BED_H
#define SIM_DISKS_BED_H

#include "cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static inline struct cluster *ready(const struct cluster_options *o)
{
    struct cluster *c = cluster_new(o);

    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(cluster_set(c, "a", "1", 3000), 0);
    assert_true(cluster_until_equal(c, 5000));
    c->may_fail = true;
    return c;
}

struct failed {
    struct cluster *c;
    unsigned i;
};

static inline void mended(struct cluster *c, unsigned i)
{
    world_disk_capacity(c->w, i, 0);
    world_disk_fail_on(c->w, i, 0, NULL, 0, 0);
    world_kill(c->w, i);
    world_restart(c->w, i);
}

static inline void converge_and_end(struct cluster *c)
{
    assert_true(cluster_until_equal(c, 30000));
    cluster_check_durable(c);
    cluster_free(c);
}

#endif
