/* switch_bed.c - see switch_bed.h. */
#include "switch_bed.h"

#include "group/core/core.h"
#include "group/roster/switched.h"
#include "group/simplex/driver_int.h"

struct cluster *switch_on_raft(struct cluster_options o)
{
    struct cluster *c;

    o.n = o.n != 0 ? o.n : 4;
    o.trust = MK_TRUST_MAJORITY;
    o.on_raft = true;
    c = cluster_new(&o);
    assert_true(cluster_until_ready(c, SOON_MS));
    assert_int_equal(cluster_set(c, "before", "kept", SOON_MS), 0);
    assert_true(cluster_until_certified(c, SOON_MS));
    assert_null(cluster_group(c, 1)->simplex);
    return c;
}

void switch_reboot(struct cluster *c, unsigned bits)
{
    for (unsigned i = 0; i < c->n; i++)
        if ((bits >> i & 1) != 0)
            world_crash(c->w, i);
    for (unsigned i = 0; i < c->n; i++)
        if ((bits >> i & 1) != 0)
            world_restart(c->w, i);
}

struct mk_group *switch_leader(struct cluster *c)
{
    return cluster_leader(c) >= 0 ? cluster_group(c, (unsigned)cluster_leader(c)) : NULL;
}

unsigned switch_begin(struct cluster *c)
{
    cluster_allow_switch(c);
    UNTIL(c, switch_leader(c) != NULL && switch_leader(c)->prepare.change != NULL);
    return (unsigned)cluster_leader(c);
}

bool switch_is_done(struct cluster *c, unsigned bits)
{
    for (unsigned i = 0; i < c->n; i++) {
        const struct mk_group *g = (bits >> i & 1) != 0 ? cluster_group(c, i) : NULL;

        if (g != NULL &&
            (g->simplex == NULL || mk_state_change(g->st, mk_switched_end(g).epoch + 1) == NULL))
            return false;
    }
    return true;
}

void switch_finish(struct cluster *c, unsigned roster, uint64_t epoch)
{
    for (unsigned i = 0; i < c->n; i++) {
        if ((roster >> i & 1) == 0)
            continue;
        UNTIL(c, cluster_group(c, i)->simplex != NULL &&
                     mk_sx_status(cluster_group(c, i)->simplex).voting);
    }
    UNTIL(c, switch_leader(c) != NULL && switch_leader(c)->simplex != NULL);
    assert_int_equal(cluster_set(c, "after", "written", LATER_MS), 0);
    assert_true(cluster_until_equal(c, LATER_MS));
    assert_true(cluster_until_certified(c, LATER_MS));
    UNTIL(c, switch_leader(c) != NULL);
    assert_int_equal(mk_group_roster(switch_leader(c))->epoch, epoch);
    cluster_check_durable(c);
    cluster_free(c);
}

struct mk_member *switch_slot(struct cluster *c, unsigned i, unsigned other)
{
    return mk_member_of_peer(cluster_group(c, i), &c->peers[other]);
}

unsigned switch_leave_two(struct cluster *c, unsigned first)
{
    const unsigned late = (first + 1) % 4, other = (first + 2) % 4;

    world_isolate(c->w, late);
    UNTIL(c, cluster_group(c, other)->simplex != NULL);
    world_crash(c->w, first);
    world_run(c->w, SOON_MS);
    assert_non_null(mk_state_draft(cluster_group(c, other)->st));
    return late;
}
