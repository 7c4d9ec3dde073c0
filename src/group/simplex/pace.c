/* pace.c - keeps the ordering from outrunning the certificates (spec/simplex.md, "Pace").
 *
 * A block needs any quorum's votes, and a certificate any quorum's signatures. A liar can give its
 * vote to the fast members and withhold its signature, so that a slow member is needed for
 * certificates alone. That member would fall behind without limit.
 *
 * So a member whose log is ahead of its certificates first spaces its votes out, and then holds
 * commands back. Every quorum of votes includes honest members, and so has their pace. Neither step
 * stops the log for good, since a member that has installed a snapshot can sign only later heads.
 */
#include "base/planted.h"
#include "group/certificates/heads.h"
#include "group/core/clocks.h"
#include "group/core/wake.h"
#include "group/simplex/driver_int.h"

/* A lag counts in marks, or in steps of bytes if that gives more. */
#define PACE_STEP_BYTES (128u << 10)
#define PACE_FREE 16u /* more than honest members have under way, however far apart */
#define PACE_FULL 32u
#define PACE_GAP_FIRST_NS (8 * MK_MS)
#define PACE_GAP_DOUBLINGS 7u    /* one with every second step */
#define PACE_PROBE_NS (4 * MK_S) /* of holding commands, after which one block of them passes */

_Static_assert(PACE_FULL <= MK_KEPT_MAX / 2, "the blocks that are under way fit the rings as well");
_Static_assert(MK_LAG_UNVERIFIED_MARKS < PACE_FREE &&
                   MK_LAG_UNVERIFIED_BYTES < PACE_FREE * PACE_STEP_BYTES,
               "signatures that are only not verified yet slow nothing");

static uint64_t pace_steps(struct mk_lag lag)
{
    return mk_max(lag.marks, lag.bytes / PACE_STEP_BYTES);
}

/* Of the kept entries after one index and up to another. */
static uint64_t pace_between(const struct mk_sx *x, uint64_t after, uint64_t last)
{
    const struct mk_sx_entry *from = mk_sx_log_at(x, mk_max(after, x->log.first));
    const struct mk_sx_entry *to = mk_sx_log_at(x, last);

    if (from == NULL || to == NULL || from >= to)
        return 0;
    return pace_steps((struct mk_lag){to->marks - from->marks, to->bytes - from->bytes});
}

/* Only what waits for other members. A slow disk here must not cost the committee a leader. */
static uint64_t pace_lag_of_others(const struct mk_sx *x)
{
    const struct mk_group *g = x->g;
    const uint64_t seals = pace_between(x, g->seals.sealed.point.index, mk_state_index(g->st));
    const uint64_t results = pace_between(x, g->results.agreed, g->results.reported);

    return mk_max(mk_max(seals, results), pace_steps(mk_heads_lag(g)));
}

static uint64_t pace_gap_ns(uint64_t lag)
{
    if (lag <= PACE_FREE)
        return 0;
    return PACE_GAP_FIRST_NS << mk_min((lag - PACE_FREE) / 2, PACE_GAP_DOUBLINGS);
}

/* A head that too few members could sign is renewed once machine time has moved. */
static void pace_hold_commands(struct mk_sx *x, uint64_t now)
{
    const bool was_full = x->pace.is_full;

    if (x->pace.full_ns == 0)
        x->pace.full_ns = now;
    x->pace.is_full = now < x->pace.full_ns + PACE_PROBE_NS;
    if (x->pace.is_full)
        mk_sx_wake_at(x, x->pace.full_ns + PACE_PROBE_NS);
    else if (was_full)
        mk_time_want(x->g);
}

/* Such a member has dropped the others' seals and signatures of what it is working on. */
static bool pace_is_slowest(const struct mk_sx *x, uint64_t backlog)
{
    const struct mk_group *g = x->g;
    const uint64_t may_record = mk_min(g->seals.sealed.point.index, g->results.agreed);

    return backlog > PACE_FREE || pace_between(x, g->results.durable, may_record) > PACE_FREE;
}

void mk_sx_pace_turn(struct mk_sx *x)
{
    const uint64_t backlog = pace_between(x, mk_state_index(x->g->st), mk_sx_last(x));
    const uint64_t lag = pace_lag_of_others(x), gap_before_ns = x->pace.gap_ns;
    const bool was_full = x->pace.is_full;

    if (MK_PLANTED(UNPACED_ORDER))
        return;
    x->pace.gap_ns = pace_gap_ns(mk_max(lag, backlog));
    if (lag >= PACE_FULL && !pace_is_slowest(x, backlog)) {
        pace_hold_commands(x, mk_now(x->g->env));
    } else {
        x->pace.is_full = false;
        x->pace.full_ns = 0;
    }
    if (x->pace.gap_ns < gap_before_ns || (was_full && !x->pace.is_full))
        mk_group_wake(x->g);
}

bool mk_sx_pace_vote(struct mk_sx *x)
{
    const uint64_t now = mk_now(x->g->env), due_ns = x->pace.voted_ns + x->pace.gap_ns;

    if (now < due_ns) {
        mk_sx_wake_at(x, due_ns);
        return false;
    }
    x->pace.voted_ns = now;
    return true;
}

void mk_sx_pace_note_held(struct mk_sx *x)
{
    if (!x->pace.is_full)
        x->pace.full_ns = 0;
}
