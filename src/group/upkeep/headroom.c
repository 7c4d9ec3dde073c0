/* headroom.c - see headroom.h. */
#include "group/upkeep/headroom.h"

#include "base/protocol.h"
#include "collections/trim.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/snapshots/snapshots.h"
#include "group/upkeep/absence.h"
#include "group/upkeep/capacity.h"
#include "group/upkeep/comeback.h"
#include "group/upkeep/retention.h"
#include "state/headroom.h"
#include "state/retirement.h"
#include "state/room.h"

#include <inttypes.h>
#include <stdio.h>

#define MEASURE_NS MK_S
#define MEASURE_BYTES (256u << 10) /* of applied entries, or of growth */
#define DELETED_BYTES (4u << 20)   /* are worth a snapshot, near the capacity */
#define BUDGET_GRACE_NS (3 * MK_S) /* after its vote: others may have the same budget */
#define LARGE_CHANGE_PART 64u      /* of the free memory */
#define VOTE_PAUSE_NS (100 * MK_MS)
#define RESTATE_PAUSE_NS (5 * MK_MS) /* a fast writer must not use up a share meanwhile */

/* As MK_SHORT_PERCENT. */
#define LEAVE_PERCENT 90u

static bool headroom_memory_is_over(const struct mk_headroom *r, unsigned percent)
{
    return r->memory_free < r->memory_used / percent * (100 - percent);
}

static bool headroom_disk_is_short(const struct mk_group *g)
{
    const uint64_t needed = mk_headroom_disk_needed(g);

    /* A snapshot that is being written already uses a part of what is needed. */
    if (mk_snap_is_busy(g))
        return g->headroom.lacks_disk ||
               g->headroom.measured.disk_free < needed - mk_headroom_snapshot_bytes(g);
    return g->headroom.measured.disk_free < needed + (g->headroom.lacks_disk ? needed / 16 : 0);
}

/* Deleted data stays on the disk, and in the log, until the next snapshot. */
static void headroom_drop_deleted(struct mk_group *g)
{
    struct mk_headroom_part *r = &g->headroom;
    const uint64_t bytes = mk_surfaces_bytes(mk_state_surfaces(g->st));
    const bool was_near =
        g->capacity.shares &&
        r->most_bytes > mk_max(g->capacity.planned.holds / 2, bytes + DELETED_BYTES);

    r->most_bytes = mk_max(r->most_bytes, bytes);
    if ((r->lacks_memory || r->lacks_disk || was_near) &&
        bytes < r->most_bytes - r->most_bytes / 8) {
        r->most_bytes = bytes;
        mk_snap_again(g);
    }
}

static void headroom_measure(struct mk_group *g, uint64_t size)
{
    struct mk_headroom_part *r = &g->headroom;
    const bool lacked_memory = r->lacks_memory, lacked_disk = r->lacks_disk;
    const bool was_over = r->over_budget;

    /* After a large change, a reused figure would offer the same room twice. Freed memory also
     * counts against a control group until it is returned. */
    if (r->due_ns != 0 &&
        mk_max(size, r->size) - mk_min(size, r->size) > r->measured.memory_free / LARGE_CHANGE_PART)
        mk_env_return_memory(g->env);
    r->measured = mk_env_headroom(g->env);
    if (mk_retention_make_room(g, size)) {
        mk_env_return_memory(g->env);
        r->measured = mk_env_headroom(g->env);
    }
    r->history = mk_surfaces_history_memory(mk_state_surfaces(g->st));
    r->due_ns = mk_now(g->env) + MEASURE_NS;
    r->applied_bytes = 0;
    r->lacks_memory = headroom_memory_is_over(&r->measured, lacked_memory ? MK_RECOVERED_PERCENT
                                                                          : MK_SHORT_PERCENT);
    r->lacks_disk = headroom_disk_is_short(g);
    r->over_budget = r->budget != 0 && size > r->budget;
    r->outgrows_budget = was_over && mk_now(g->env) >= r->vote_ns + BUDGET_GRACE_NS &&
                         size > r->size && mk_state_room(g->st).left > 0;
    r->size = size;
    headroom_drop_deleted(g);
    if (r->lacks_memory != lacked_memory || r->lacks_disk != lacked_disk ||
        r->over_budget != was_over)
        mk_group_changed(g);
}

void mk_headroom_measure_soon(struct mk_group *g)
{
    g->headroom.due_ns = mk_min(g->headroom.due_ns, mk_now(g->env));
}

void mk_headroom_set_budget(struct mk_group *g, uint64_t bytes)
{
    g->headroom.budget = bytes;
    mk_headroom_measure_soon(g);
    mk_group_wake(g);
}

uint64_t mk_headroom_budget(const struct mk_group *g)
{
    return g->headroom.budget;
}

void mk_headroom_applied(struct mk_group *g, size_t bytes)
{
    g->headroom.applied_bytes += bytes;
    if (g->headroom.applied_bytes >= MEASURE_BYTES)
        mk_group_wake(g);
}

/* --- voting ----------------------------------------------------------------------------------- */

static bool headroom_is_short(enum mk_headroom_vote vote)
{
    return vote == MK_HEADROOM_SHORT_OF_MEMORY || vote == MK_HEADROOM_SHORT_OF_DISK;
}

/* The other members that are linked. */
struct headroom_count {
    size_t with_room, without, quorum;
};

static struct headroom_count headroom_count_others(const struct mk_group *g, bool with_brief)
{
    struct headroom_count n = {.quorum =
                                   mk_trust_quorum(mk_state_trust(g->st), mk_state_roster(g->st))};

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i == g->members.self || !mk_absence_counts(m, with_brief))
            continue;
        if (headroom_is_short(mk_headroom_vote_of(g->st, &m->peer)))
            n.without++;
        else
            n.with_room++;
    }
    return n;
}

static enum mk_headroom_vote headroom_own_vote(const struct mk_group *g)
{
    return mk_headroom_vote_of(g->st, mk_net_self(g->net));
}

/* After its own restart every absence seems brief, which is no reason to take a vote back. */
static enum mk_headroom_vote headroom_wanted_vote(const struct mk_group *g)
{
    struct headroom_count others;

    if (g->headroom.lacks_memory || g->headroom.over_budget)
        return MK_HEADROOM_SHORT_OF_MEMORY;
    if (g->headroom.lacks_disk)
        return MK_HEADROOM_SHORT_OF_DISK;
    if (!mk_headroom_has_votes(g->st))
        return MK_HEADROOM_ENOUGH;
    others = headroom_count_others(g, headroom_own_vote(g) != MK_HEADROOM_AGREES);
    return others.without > 0 && others.with_room + 1 < others.quorum ? MK_HEADROOM_AGREES
                                                                      : MK_HEADROOM_ENOUGH;
}

static bool headroom_owes_vote(const struct mk_group *g)
{
    return (g->capacity.is_owed || headroom_wanted_vote(g) != headroom_own_vote(g)) &&
           g->headroom.submit.impl == NULL && mk_group_may(g, MK_SERVE) &&
           !mk_state_retired(g->st) && mk_roster_has(mk_state_roster(g->st), mk_net_self(g->net)) &&
           mk_order_is(g, MK_ORDER_AVAILABLE) && !mk_store_is_blocked(g->store) &&
           !g->headroom.has_left;
}

/* Whatever became of the vote, the next turn compares the state with what is wanted. */
static void headroom_voted(struct mk_submit *s, int status, const struct mk_outcome *outcome)
{
    struct mk_group *g = mk_container_of(s, struct mk_group, headroom.submit);

    (void)outcome;
    g->headroom.vote_ns = mk_now(g->env) + (status == 0 ? RESTATE_PAUSE_NS : VOTE_PAUSE_NS);
    if (g->life.state != MK_GROUP_FAILED)
        mk_group_changed(g);
}

static void headroom_vote(struct mk_group *g)
{
    struct mk_buf command = {0};
    uint64_t session;

    mk_entropy(g->env, &session, sizeof session);
    if (headroom_wanted_vote(g) != headroom_own_vote(g))
        mk_headroom_vote_put(&command, headroom_wanted_vote(g));
    else
        mk_capacity_put(&command, &g->capacity.planned);
    g->headroom.submit = (struct mk_submit){.cb = headroom_voted};
    g->headroom.vote_ns = mk_now(g->env) + VOTE_PAUSE_NS;
    (void)mk_group_submit(g, &g->headroom.submit, session, 1, mk_buf_bytes(&command));
    mk_buf_done(&command);
}

/* It leaves only once its vote is in the log, so that growth stops before the others would leave
 * too. */
static bool headroom_must_leave(const struct mk_group *g)
{
    struct headroom_count others;

    if (mk_comeback_is_under_way(g))
        return false;
    if (g->headroom.has_left)
        return g->headroom.lacks_memory || g->headroom.over_budget;
    if ((!headroom_memory_is_over(&g->headroom.measured, LEAVE_PERCENT) &&
         !g->headroom.outgrows_budget) ||
        headroom_own_vote(g) != MK_HEADROOM_SHORT_OF_MEMORY || mk_headroom_stops_growth(g->st))
        return false;
    others = headroom_count_others(g, /* with_brief= */ false);
    return others.with_room >= others.quorum;
}

/* A rule can add much to the data, or to the retained commits, with a short entry. */
static bool headroom_is_outdated(const struct mk_group *g, uint64_t size)
{
    const struct mk_headroom_part *r = &g->headroom;

    return mk_now(g->env) >= r->due_ns || r->applied_bytes >= MEASURE_BYTES ||
           mk_max(size, r->size) - mk_min(size, r->size) >= MEASURE_BYTES ||
           mk_surfaces_history_memory(mk_state_surfaces(g->st)) >= r->history + MEASURE_BYTES;
}

void mk_headroom_turn(struct mk_group *g)
{
    const uint64_t size = mk_state_room(g->st).size;

    mk_retention_fit_budget(g, size);
    if (headroom_is_outdated(g, size))
        headroom_measure(g, size);
    mk_absence_turn(g, size);
    mk_capacity_plan(g);
    mk_comeback_turn(g, size);
    if (headroom_must_leave(g) != g->headroom.has_left) {
        g->headroom.has_left = !g->headroom.has_left;
        mk_group_changed(g);
    }
    if (headroom_owes_vote(g) && mk_now(g->env) >= g->headroom.vote_ns)
        headroom_vote(g);
}

uint64_t mk_headroom_deadline(const struct mk_group *g)
{
    const struct mk_headroom_part *r = &g->headroom;
    const bool watches = r->lacks_memory || r->lacks_disk || mk_retention_has_news(g);
    uint64_t at = mk_comeback_deadline(g);

    if (headroom_owes_vote(g))
        return r->vote_ns;
    if (mk_headroom_has_votes(g->st) || g->capacity.shares)
        at = mk_min(at, mk_absence_deadline(g));
    return mk_min(watches ? r->due_ns : UINT64_MAX, at);
}
