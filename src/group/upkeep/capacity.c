/* capacity.c - see capacity.h. */
#include "group/upkeep/capacity.h"

#include "base/protocol.h"
#include "env/shared.h"
#include "group/core/room.h"
#include "group/upkeep/absence.h"
#include "state/retirement.h"
#include "state/skips.h"

#define CAPACITY_COPIES 2U /* of new data: the log or the retained commits have it too */
/* Small writes go on until the member votes that it is short. */
#define CAPACITY_SHARE_MIN (UINT64_C(1) << 20)
#define CAPACITY_SMALL_PART 4U /* of its share */

static uint64_t capacity_spare_memory(const struct mk_headroom *m)
{
    return mk_sub_sat(mk_add_sat(m->memory_used, m->memory_free) / 100 * MK_SHORT_PERCENT,
                      m->memory_used);
}

static struct mk_capacity capacity_measure(const struct mk_group *g)
{
    const struct mk_headroom_part *r = &g->headroom;
    const uint64_t memory = capacity_spare_memory(&r->measured);
    const uint64_t disk = mk_sub_sat(r->measured.disk_free, mk_headroom_disk_needed(g));
    const unsigned groups = *mk_env_growing(g->env) + !g->capacity.shares;
    const uint64_t holds =
        r->size + mk_max(mk_min(memory, disk) / CAPACITY_COPIES / groups, CAPACITY_SHARE_MIN);

    if (r->budget != 0 && r->budget <= holds)
        return (struct mk_capacity){r->budget, r->budget, MK_BOUND_BUDGET};
    return (struct mk_capacity){holds, holds, disk < memory ? MK_BOUND_DISK : MK_BOUND_MEMORY};
}

/* An author's rule can add much in one entry. Other machines grow about as fast as their log. */
static bool capacity_is_needed(const struct mk_group *g)
{
    const struct mk_headroom_part *r = &g->headroom;
    const uint64_t share =
        mk_min(mk_sub_sat(g->capacity.planned.holds, r->size), MK_CAPACITY_UNSTATED);

    return r->budget != 0 || r->size > share / CAPACITY_SMALL_PART ||
           (mk_state_skips_inputs(g->st) && r->measured.disk_size != UINT64_MAX);
}

/* An absent member's large figure must not take the others past one that they depend on. */
static uint64_t capacity_of_linked(const struct mk_group *g, bool with_brief)
{
    uint64_t v[MK_ROSTER_MAX] = {UINT64_MAX};
    size_t n = 1;

    for (unsigned i = 0; i < g->members.n && n < MK_ROSTER_MAX; i++) {
        const struct mk_member *m = g->members.v[i];
        struct mk_capacity c;

        if (i != g->members.self && mk_absence_counts(m, with_brief))
            v[n++] = mk_capacity_of(g->st, &c, &m->peer) ? c.holds : UINT64_MAX;
    }
    return n < mk_state_roster(g->st)->peers.n ? mk_capacity_of_quorum(g->st, v, n) : UINT64_MAX;
}

/* A brief absence lowers nothing, but neither does it raise what a long one has lowered. */
static uint64_t capacity_accepted(const struct mk_group *g, const struct mk_capacity *stated)
{
    const uint64_t most = capacity_of_linked(g, /* with_brief= */ true);

    if (stated == NULL || stated->accepts == stated->holds)
        return most;
    return mk_min(most, mk_max(capacity_of_linked(g, /* with_brief= */ false), stated->accepts));
}

/* Does one leave less than two thirds of the other's room? */
static bool capacity_is_far(uint64_t size, uint64_t a, uint64_t b)
{
    return mk_sub_sat(mk_min(a, b), size) / 2 < mk_sub_sat(mk_max(a, b), size) / 3;
}

static bool capacity_is_outdated(const struct mk_group *g, const struct mk_capacity *stated)
{
    const struct mk_headroom_part *r = &g->headroom;
    const struct mk_capacity *c = &g->capacity.planned;

    if (stated->bound == MK_BOUND_BUDGET ? stated->holds != r->budget
                                         : r->budget != 0 && stated->holds > r->budget)
        return true;
    return capacity_is_far(r->size, stated->holds, c->holds) ||
           capacity_is_far(r->size, stated->accepts, c->accepts);
}

static void capacity_share(struct mk_group *g, bool shares)
{
    *mk_env_growing(g->env) -= g->capacity.shares;
    *mk_env_growing(g->env) += shares;
    g->capacity.shares = shares;
}

void mk_capacity_plan(struct mk_group *g)
{
    const struct mk_headroom_part *r = &g->headroom;
    struct mk_capacity stated;
    const bool has_stated = mk_capacity_of(g->st, &stated, mk_net_self(g->net));

    g->capacity.planned = capacity_measure(g);
    g->capacity.planned.accepts =
        mk_min(g->capacity.planned.holds, capacity_accepted(g, has_stated ? &stated : NULL));
    capacity_share(g, !mk_state_retired(g->st) && (has_stated || capacity_is_needed(g)));
    if (!g->capacity.shares || mk_state_level(g->st) < MK_PROTOCOL_CAPACITY)
        g->capacity.is_owed = false;
    else if (has_stated)
        g->capacity.is_owed = capacity_is_outdated(g, &stated);
    else
        g->capacity.is_owed = g->capacity.planned.accepts < MK_CAPACITY_UNSTATED ||
                              r->budget != 0 ||
                              r->size > MK_CAPACITY_UNSTATED / CAPACITY_SMALL_PART;
}

void mk_capacity_close(struct mk_group *g)
{
    capacity_share(g, false);
}
