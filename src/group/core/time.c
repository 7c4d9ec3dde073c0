/* Machine time: when this member proposes an Advance (spec/committees.md, "Machine time").
 *
 *   the ordering is ready ------------------> once
 *   a reader is served here, ours 5 s old --> again
 *   the machine's awaited time has come ----> again
 *   an author's organism is awake ---------> each second (present.c)
 *   never more than once a second to one leader
 *
 * The lower median of three does not move when one member alone advances, and a reader
 * hangs on one member. So a member answers another's Advance with its own, if that one is 5 s
 * ahead of its last or its last is 5 s old. It answers each Advance once, so a group without
 * readers falls quiet even when clocks differ.
 *
 * The clock behind the proposals: wall time at opening, carried on by the monotonic
 * clock, drawn towards the wall clock by at most 100 ms a second. A wall clock that
 * jumps does not make machine time jump, since that could never be taken back.
 *
 * A forward step that lasts is a correction, and is taken whole: soon on a host that may have
 * started before NTP set its clock, and after ten minutes once the clock is confirmed. A step back
 * counts at once, and the member withdraws a reading that is now in its future.
 *
 * Machine time that is ahead of this clock must keep running, or no lease, session or admission
 * would end. The member then continues it at nine tenths of real time, until the clock catches up.
 */
#include "group/core/clocks.h"
#include "group/core/consent.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/core/present.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "state/readings.h"
#include "state/writes.h"

#define RENEW_MS 5050u /* a little over 5 s, so that a head of the last one is 5 s old */
#define LEAST_NS (1000 * MK_MS)
#define SLEW_MS_PER_S 100
#define STEP_LASTS_NS (10 * MK_S)
#define LATE_STEP_LASTS_NS (600 * MK_S)
#define DEFER_NS (1200 * MK_MS) /* longer than LEAST_NS, for which the others may have to wait */
#define LAG_LASTS_MS 2000u
#define LAG_TRIPS 8u
#define ANSWER_SYNCS 24u /* from a reading until the answers to it are applied, on Simplex */
#define PROBE_NS (60 * MK_S)
#define CONFIRMED_AFTER_NS (600 * MK_S) /* the wall clock still agrees so long after the start */

void mk_slewed_start(struct mk_slewed *c, struct mk_env *e)
{
    *c = (struct mk_slewed){.base_ms = mk_wall_ms(e), .mono_ns = mk_now(e), .slew_ns = mk_now(e)};
}

static bool time_takes_step(struct mk_slewed *c, uint64_t now, int64_t behind_ms)
{
    if (behind_ms <= (int64_t)MK_FUTURE_MS) {
        c->confirmed = now - c->mono_ns >= CONFIRMED_AFTER_NS;
        c->step_ns = 0;
    } else if (c->step_ns == 0) {
        c->step_ns = now + (c->confirmed ? LATE_STEP_LASTS_NS : STEP_LASTS_NS);
    } else if (now >= c->step_ns) {
        c->step_ns = 0;
        return true;
    }
    return false;
}

uint64_t mk_slewed_now_ms(struct mk_slewed *c, struct mk_env *e)
{
    const uint64_t ns_per_ms_slewed = MK_S / SLEW_MS_PER_S;
    uint64_t now = mk_now(e);
    int64_t mine = (int64_t)(c->base_ms + (now - c->mono_ns) / MK_MS) + c->offset_ms;
    int64_t behind = (int64_t)mk_wall_ms(e) - mine;
    int64_t may = (int64_t)((now - c->slew_ns) / ns_per_ms_slewed);

    /* The remainder is kept, so the rate does not depend on how often the clock is read; and a
     * step back falls on a tick of the millisecond, so no reading is below the one before. */
    c->slew_ns += (uint64_t)may * ns_per_ms_slewed;
    if (!time_takes_step(c, now, behind))
        behind = behind > may ? may : behind < -may ? -may : behind;
    c->offset_ms += behind;
    return (uint64_t)(mine + behind);
}

struct mk_slewed *mk_group_clock(struct mk_group *g)
{
    return &g->time.clock;
}

void mk_time_open(struct mk_group *g)
{
    mk_slewed_start(&g->time.clock, g->env);
}

void mk_time_want(struct mk_group *g)
{
    if (!g->time.advance_wanted)
        mk_group_wake(g);
    g->time.advance_wanted = true;
}

void mk_time_readers(struct mk_group *g, int more)
{
    g->time.readers += (unsigned)more;
}

static uint64_t time_own_last_ms(const struct mk_group *g)
{
    return mk_state_last_ms(g->st, mk_net_self(g->net));
}

uint64_t mk_time_continued_ms(const struct mk_group *g)
{
    const uint64_t passed_ms = (mk_now(g->env) - g->time.machine_ns) / MK_MS;

    if (g->time.machine_ms == 0)
        return mk_state_time_ms(g->st);
    return mk_max(mk_state_time_ms(g->st),
                  mk_add_sat(g->time.machine_ms, passed_ms - passed_ms * SLEW_MS_PER_S / 1000));
}

uint64_t mk_time_own_ms(struct mk_group *g)
{
    struct mk_slewed *c = &g->time.clock;
    const uint64_t ms = mk_slewed_now_ms(c, g->env), wall_ms = mk_wall_ms(g->env);

    if (ms + MK_FUTURE_MS < mk_time_continued_ms(g))
        c->confirmed = false; /* the committee disagrees with it */
    return wall_ms + MK_FUTURE_MS < ms ? wall_ms : ms;
}

uint64_t mk_time_reading_ms(struct mk_group *g)
{
    const uint64_t own_ms = mk_time_own_ms(g), continued_ms = mk_time_continued_ms(g);

    return mk_max(own_ms, continued_ms);
}

uint64_t mk_time_from_wall(const struct mk_group *g, uint64_t wall_ms)
{
    const uint64_t ahead_ms = mk_sub_sat(mk_time_continued_ms(g), mk_wall_ms(g->env));

    return ahead_ms > MK_FUTURE_MS ? mk_add_sat(wall_ms, ahead_ms) : wall_ms;
}

static void time_observe(struct mk_group *g)
{
    const uint64_t ms = mk_state_time_ms(g->st);

    if (ms > g->time.machine_ms && ms >= mk_time_continued_ms(g)) {
        g->time.machine_ms = ms;
        g->time.machine_ns = mk_now(g->env);
    }
    if (time_own_last_ms(g) <= ms + MK_WRITE_LIFE_MS) {
        g->time.lagging_ns = 0;
        g->time.held = false;
    } else if (g->time.lagging_ns == 0) {
        g->time.lagging_ns = mk_now(g->env);
    }
}

void mk_time_holds_write(struct mk_group *g)
{
    g->time.held = true;
    (void)mk_present_request(g);
    mk_time_want(g);
}

/* A lag may also mean that this clock is fast, so most of the linked members must see it. */
bool mk_time_blocks_writes(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env), limit_ms = mk_state_time_ms(g->st) + MK_WRITE_LIFE_MS;
    unsigned linked = 0, ahead = 0;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (!m->in_roster || (i != g->members.self && !m->up))
            continue;
        linked++;
        ahead += mk_state_last_ms(g->st, &m->peer) > limit_ms;
    }
    /* An idle committee would show a lag, or its end, only at its next write. */
    if (g->time.lagging_ns != 0
            ? now >= g->time.advance_ns + RENEW_MS * MK_MS
            : linked < mk_state_roster(g->st)->peers.n && now >= g->time.advance_ns + PROBE_NS)
        mk_time_want(g);
    return g->time.lagging_ns != 0 && 2 * ahead + g->time.held > linked &&
           now >= g->time.lagging_ns + mk_members_patience_ns(g, LAG_LASTS_MS, LAG_TRIPS);
}

/* Could our logged reading make machine time jump, and could we withdraw it? A retired
 * deployment may have kept a level without corrections. */
static bool time_may_correct(const struct mk_group *g)
{
    return mk_state_level(g->st) >= MK_PROTOCOL_LIVENESS &&
           time_own_last_ms(g) > mk_time_continued_ms(g) + MK_FUTURE_MS;
}

static bool time_must_correct(struct mk_group *g)
{
    return time_may_correct(g) && time_own_last_ms(g) > mk_time_own_ms(g) + MK_FUTURE_MS;
}

/* After a rest, continued time is well behind real time. If only this clock is slow, the others
 * must be logged first, or a lease would start from that early time. */
static bool time_defers(struct mk_group *g)
{
    const uint64_t ms = mk_time_continued_ms(g);

    if (g->time.deferred_ns != 0 || mk_state_roster(g->st)->peers.n < 3 ||
        ms < mk_state_time_ms(g->st) + 2 * RENEW_MS || ms <= mk_time_own_ms(g))
        return false;
    g->time.deferred_ns = mk_now(g->env) + DEFER_NS;
    return true;
}

/* Commands may be waiting at the new leader for a reading that went to the old one. */
static bool time_missed_leader(struct mk_group *g)
{
    return mk_present_waits_for(g) != UINT64_MAX && !mk_order_is(g, MK_ORDER_LEADERLESS) &&
           g->time.sent_to != g->ordering->hub(g) && time_own_last_ms(g) < g->time.last_ms;
}

/* When the next proposal is due, ns; UINT64_MAX: nothing asks for one. */
static uint64_t time_due_ns(struct mk_group *g)
{
    uint64_t now = mk_now(g->env), at = UINT64_MAX, wait = mk_state_waits_for(g->st), ours;

    if (g->time.deferred_ns != 0)
        return g->time.deferred_ns;
    if (time_missed_leader(g))
        return now;
    if (!g->time.linked_once || g->time.advance_wanted || time_must_correct(g))
        at = g->time.advance_ns == 0 ? now : g->time.advance_ns + LEAST_NS;
    if (g->time.readers > 0 && g->time.advance_ns + RENEW_MS * MK_MS < at)
        at = g->time.advance_ns + RENEW_MS * MK_MS;
    ours = time_own_last_ms(g);
    wait = mk_min(wait, mk_present_waits_for(g));
    if (wait != UINT64_MAX && wait > mk_state_time_ms(g->st) && ours < wait) {
        const uint64_t left_ms = mk_sub_sat(wait, mk_time_reading_ms(g));

        at = mk_min(at, now + mk_min(left_ms, UINT32_MAX) * MK_MS);
    }
    if (at != UINT64_MAX && g->time.advance_ns != 0 && at < g->time.advance_ns + LEAST_NS)
        at = g->time.advance_ns + LEAST_NS;
    return at;
}

static bool time_may_propose(struct mk_group *g)
{
    return mk_state_founding(g->st) != NULL && mk_order_is(g, MK_ORDER_READY) &&
           mk_group_may(g, MK_SERVE) && !mk_consent_holds_time(g);
}

void mk_time_turn(struct mk_group *g)
{
    uint64_t now = mk_now(g->env), ms;

    time_observe(g);
    if (!time_may_propose(g))
        return;
    if (mk_state_tolerates_liars(g->st) && time_own_last_ms(g) < g->time.last_ms &&
        g->ordering->is_lost(g, &g->time.reading))
        g->time.advance_wanted = true;
    if (time_due_ns(g) > now || time_defers(g))
        return;
    g->time.deferred_ns = 0;
    ms = mk_time_reading_ms(g);
    if (ms <= time_own_last_ms(g) && !time_must_correct(g))
        ms = time_own_last_ms(g) + 1;
    if (time_own_last_ms(g) >= g->time.last_ms || ms < g->time.last_ms) {
        g->time.reading =
            (struct mk_order_input){0}; /* else it stands for one that is still awaited */
        g->time.last_ms = ms;
    }
    (void)mk_order_submit_as(
        g, &g->time.reading,
        &(struct mk_logged){mk_logged_Advance, .u.advance = mk_reading_sign(g->st, g->key, ms)},
        NULL);
    g->time.advance_ns = now;
    g->time.sent_to = g->ordering->hub(g);
    if (g->time.first_ms == 0 || ms < g->time.first_ms)
        g->time.first_ms = ms;
    g->time.advance_wanted = false;
}

/* Whether our reading is old enough to answer m's with a new one. Over a very long path, or on an
 * overloaded node, m's may be the answer to ours, and answering it would never end. */
static bool time_is_old(const struct mk_member *m, uint64_t theirs, uint64_t ours)
{
    const struct mk_group *g = m->g;
    uint64_t age_ns =
        mk_link_patience_ns(m->conv != NULL ? m->conv->link : NULL, MK_HEAD_RENEW_MS, 4);

    if (mk_order_is(g, MK_ORDER_LEADERLESS))
        age_ns = mk_max(age_ns, ANSWER_SYNCS * mk_store_sync_ns(g->store));
    return mk_now(g->env) >= g->time.advance_ns + age_ns || theirs >= ours + age_ns / MK_MS;
}

/* After a long rest a write may wait for the time, so the answer does not wait for the log. */
void mk_time_announced(struct mk_group *g)
{
    if (g->time.advance_ns != 0 && mk_now(g->env) >= g->time.advance_ns + PROBE_NS)
        mk_time_want(g);
}

/* Once one of ours is applied the first duty is done. */
void mk_time_applied(struct mk_group *g)
{
    uint64_t ours = time_own_last_ms(g);

    time_observe(g);
    if (g->time.first_ms != 0 && ours >= g->time.first_ms)
        g->time.linked_once = true;
    if (mk_order_is(g, MK_ORDER_LEADERLESS)) /* one that is on its way is an answer already */
        ours = mk_max(ours, g->time.last_ms);
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];
        uint64_t theirs = mk_state_last_ms(g->st, &m->peer);

        if (i != g->members.self && theirs > m->seen_ms && time_is_old(m, theirs, ours))
            g->time.advance_wanted = true;
        m->seen_ms = theirs;
    }
    mk_group_wake(g);
}

uint64_t mk_time_deadline(const struct mk_group *g)
{
    uint64_t at;

    if (!time_may_propose((struct mk_group *)g))
        return UINT64_MAX;
    at = time_due_ns((struct mk_group *)g);
    /* No event tells an idle member that its clock was set back. */
    return time_may_correct(g) ? mk_min(at, mk_now(g->env) + LEAST_NS) : at;
}
