/* life.c - the states of a member, and the only place where it moves between them.
 *
 *   DAMAGED <--> BLANK --> LOST_DISK, OUTSIDE, JOINING, FOLLOWING, LEADING     any --> FAILED
 *
 * Once consensus runs, the state follows from the log and the role (raft/voters.c, simplex/seat.c).
 * One snapshot or one batch of entries can change roster, seat and vote together, so those five
 * states reach each other directly. None of them leads back: a member that has voted must never
 * look blank.
 *
 * A member fails when its disk does, or when its log contradicts consensus. It stays failed until
 * it is closed, and the others go on. Where a minority may lie, a liar may have caused that, so a
 * removal opens it again, unless its disk is the cause. A full disk is no failure (full_disk.h). */
#include "group/core/core.h"
#include "group/core/wake.h"
#include "state/requests.h"

#include <internal/cause.h>
#include <internal/code_hooks.h>

#include <stdio.h>

#define TO(state) (1u << MK_GROUP_##state)
#define TO_FOUNDED (TO(LOST_DISK) | TO(OUTSIDE) | TO(JOINING) | TO(FOLLOWING) | TO(LEADING))

static const unsigned life_moves[] = {
    [MK_GROUP_BLANK] = TO(DAMAGED) | TO(LOST_DISK) | TO(OUTSIDE) | TO(FOLLOWING) | TO(FAILED),
    [MK_GROUP_DAMAGED] = TO(BLANK) | TO(FAILED),
    [MK_GROUP_LOST_DISK] = TO_FOUNDED | TO(FAILED),
    [MK_GROUP_OUTSIDE] = TO_FOUNDED | TO(FAILED),
    [MK_GROUP_JOINING] = TO_FOUNDED | TO(FAILED),
    [MK_GROUP_FOLLOWING] = TO_FOUNDED | TO(FAILED),
    [MK_GROUP_LEADING] = TO_FOUNDED | TO(FAILED),
    [MK_GROUP_FAILED] = 0,
};

bool mk_life_move(struct mk_group *g, enum mk_group_state to)
{
    /* Work that began before a failure may end after it, and must not revive the member. */
    if (g->life.state == to || g->life.state == MK_GROUP_FAILED)
        return false;
    MK_ASSERT(life_moves[g->life.state] & (1u << to));
    g->life.state = to;
    return true;
}

/* A dead store answers MK_EIO to everybody: what killed it is the better reason. */
static void life_explain(struct mk_group *g, int err, const char *what)
{
    if (err == MK_EIO && mk_store_status(g->store) != 0)
        err = mk_store_status(g->store);
    snprintf(g->life.failure, sizeof g->life.failure, "%s (%s)", what, mk_strerror(err));
    g->life.cause = err == MK_ENOSPACE ? MK_CAUSE_NO_ROOM : MK_CAUSE_NONE;
    mk_group_changed(g);
}

void mk_group_fail(struct mk_group *g, int err, const char *what)
{
    if (mk_life_move(g, MK_GROUP_FAILED))
        life_explain(g, err, what);
    if (err == MK_EIO || err == MK_ENOSPACE)
        g->life.given_up = true;
}

void mk_life_give_up(struct mk_group *g, int err, const char *what)
{
    mk_life_move(g, MK_GROUP_FAILED);
    life_explain(g, err, what);
    g->life.given_up = true;
}

bool mk_life_has_given_up(const struct mk_group *g)
{
    return g->life.given_up || mk_state_halted(g->st); /* that needs a restart, not a removal */
}

void mk_life_halt(struct mk_group *g, const char *why)
{
    mk_life_move(g, MK_GROUP_FAILED);
    snprintf(g->life.failure, sizeof g->life.failure, "%s", why);
    g->life.cause = MK_CAUSE_NONE;
    mk_group_changed(g);
}

void mk_life_stop(struct mk_group *g, const char *why)
{
    mk_life_halt(g, why);
    g->life.given_up = true;
}

void mk_life_set_cause(struct mk_group *g, enum mk_cause cause)
{
    MK_ASSERT(g->life.state == MK_GROUP_FAILED);
    if (cause != MK_CAUSE_NONE)
        g->life.cause = cause;
}

void mk_life_take_cause(struct mk_group *g, const struct mk_fault *why)
{
    mk_life_set_cause(g, mk_fault_cause(why));
    if (mk_fault_cause(why) == MK_CAUSE_LACKS_CODE)
        g->life.lacked = mk_fault_lacked_module(why);
}

struct mk_id mk_group_lacked_module(const struct mk_group *g)
{
    return g->life.cause == MK_CAUSE_LACKS_CODE ? g->life.lacked : MK_ZERO_ID;
}

const char *mk_group_failure(const struct mk_group *g, enum mk_cause *ret_cause)
{
    *ret_cause = g->life.cause;
    return g->life.failure;
}
