/* switching.c - Raft's part in the switch to Simplex (spec/simplex.md, "The switch").
 *
 *   the level allows Simplex --> the leader prepares a change to the same peers (prepare.c)
 *   --> Reconfigure is applied, as the last entry --> it is sealed --> its snapshot is stored
 *   --> each member signs the change (roster/epoch.c) --> member/handoff.c
 *
 * Raft keeps running until then, only to bring that entry to the others. A quorum is enough, and
 * the followers replace a leader that does not get there. */
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/hub_int.h"
#include "group/core/restraints.h"
#include "group/raft/leader_checks.h"
#include "group/raft/prepare.h"
#include "group/raft/raft_int.h"
#include "group/roster/reserved.h"
#include "group/roster/switched.h"
#include "group/snapshots/snapshots.h"
#include "state/headroom.h"
#include "state/ordering.h"

#define SWITCHING_POLL_NS (250 * MK_MS)
#define SWITCHING_SLOT_NS (30 * MK_S) /* after which a group that is stuck holds up no other */
#define SWITCHING_LOOK_NS MK_S
/* In multiples of the usual delay. */
#define SWITCHING_WAITS_FOR_ALL 3u
#define SWITCHING_WAITS_FOR_LEADER 9u

bool mk_switching_is_possible(const struct mk_group *g)
{
    return mk_state_can_switch(g->st) && mk_state_level(g->st) >= MK_PROTOCOL_STATEMENTS;
}

/* Nothing in the state stands in the way. Every member can see that. A change that is in the log is
 * no excuse, and nor is the level, since both are the leader's to finish. */
static bool switching_is_open(const struct mk_group *g)
{
    if (!mk_state_tolerates_liars(g->st))
        return false;
    return mk_state_draft(g->st) != NULL ||
           (mk_state_can_switch(g->st) && !mk_headroom_stops_growth(g->st) &&
            mk_group_may(g, MK_SNAPSHOT));
}

/* Interruptions do not start it anew, or a liar would only have to reconnect now and then. */
static void switching_count_time(struct mk_group *g)
{
    struct mk_switching_part *s = &g->switching;
    const uint64_t now = mk_now(g->env), passed = s->seen_ns != 0 ? now - s->seen_ns : 0;

    s->open_ns += passed;
    s->led_ns += passed;
    if (g->drive.leader != 0 && g->drive.leader != s->leader) {
        s->leader = g->drive.leader;
        s->led_ns = 0;
    }
    s->seen_ns = switching_is_open(g) ? now : 0;
}

static uint64_t switching_delay_ns(const struct mk_group *g)
{
    return g->options.switch_ms * MK_MS;
}

static bool switching_all_vote(const struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && m->in_roster && !mk_reserved_is_vacant(m) &&
            !mk_member_is_live(m))
            return false;
    }
    return mk_voters_are_settled(g);
}

/* A member that misses the switch must fetch the state, so it is given some time. */
static bool switching_has_waited_enough(const struct mk_group *g)
{
    return g->switching.open_ns >= SWITCHING_WAITS_FOR_ALL * switching_delay_ns(g);
}

static bool switching_is_due(const struct mk_group *g)
{
    return g->switching.seen_ns != 0 && mk_group_leads(g) && g->prepare.change == NULL &&
           mk_switching_is_possible(g) && mk_group_may(g, MK_SERVE) && mk_snap_check_can_seal(g) &&
           (switching_all_vote(g) || switching_has_waited_enough(g));
}

bool mk_switching_is_late(const struct mk_group *g)
{
    return g->switching.led_ns >= SWITCHING_WAITS_FOR_ALL * switching_delay_ns(g);
}

static bool switching_is_overdue(const struct mk_group *g)
{
    return g->switching.led_ns >=
           (SWITCHING_WAITS_FOR_LEADER * switching_delay_ns(g) << mk_censorship_doublings(g));
}

static void switching_watch_leader(struct mk_group *g)
{
    if (g->switching.seen_ns == 0 || mk_now(g->env) < g->switching.again_ns)
        return;
    g->switching.again_ns = mk_now(g->env) + SWITCHING_LOOK_NS;
    if (switching_is_overdue(g))
        mk_censorship_complain(g);
}

/* Each switch makes every member write snapshots, so a process leads only a few at a time. */
static bool switching_take_slot(struct mk_group *g)
{
    struct mk_hub *h = g->hub.joined;

    for (struct mk_hub_switch *s = h->switches; s < h->switches + MK_COUNT(h->switches); s++) {
        const struct mk_group *holder = mk_hub_find(h, &s->deployment);

        if (holder == NULL || mk_now(g->env) >= s->until_ns ||
            (holder->prepare.change == NULL && mk_state_draft(holder->st) == NULL &&
             !mk_snap_is_busy(holder))) {
            *s = (struct mk_hub_switch){g->deployment, mk_now(g->env) + SWITCHING_SLOT_NS};
            return true;
        }
    }
    return false;
}

/* No later Check can replace this snapshot, so it is taken again if the disk had no room. */
static void switching_store_state(struct mk_group *g)
{
    struct mk_sealed sealed = mk_sealed_of(&g->seals.sealed);
    struct mk_log_point end;

    if (!mk_change_end(mk_state_draft(g->st), &end) ||
        mk_order_index(g, MK_ORDER_SNAPSHOT) >= end.index || mk_snap_is_busy(g) ||
        mk_now(g->env) < g->full_disk.take.until_ns)
        return;
    if (!mk_log_point_eq(&sealed.point, &end)) /* the certified change stands for missed seals */
        sealed = (struct mk_sealed){mk_switched_end(g)};
    if (!mk_log_point_eq(&sealed.point, &end))
        return;
    mk_snap_check_freeze(g);
    mk_snap_check_sealed(g, &sealed);
}

/* The entry itself names a new peer's disk, which is therefore older than the new epoch. */
static void switching_free_newcomer(struct mk_group *g)
{
    const struct mk_peer *self = mk_net_self(g->net);

    if (g->rejoin.sign_wait && !mk_roster_has(mk_state_roster_before(g->st), self) &&
        mk_state_seat(g->st, self) == g->found.raft_id &&
        g->seals.sealed.point.index == mk_state_index(g->st))
        mk_rejoin_end(g);
}

void mk_switching_turn(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);

    mk_switched_note_seat(g);
    switching_count_time(g);
    switching_watch_leader(g);
    if (mk_change_switches(mk_state_draft(g->st))) {
        switching_store_state(g);
        switching_free_newcomer(g);
        g->switching.due_ns = now + SWITCHING_POLL_NS;
    } else if (!switching_is_due(g)) {
        g->switching.due_ns = 0;
    } else if (g->switching.due_ns == 0 && !switching_has_waited_enough(g)) {
        g->switching.due_ns = now + switching_delay_ns(g);
    } else if (now >= g->switching.due_ns) {
        g->switching.due_ns = now + SWITCHING_POLL_NS;
        if (switching_take_slot(g))
            (void)mk_prepare_begin(g, &(struct mk_proposal){mk_roster_renewed(&g->reseat.roster)},
                                   NULL);
    }
}

uint64_t mk_switching_deadline(const struct mk_group *g)
{
    const struct mk_switching_part *s = &g->switching;

    if (!mk_group_may(g, MK_INSPECT)) /* the turn that ends the entry looks again */
        return UINT64_MAX;
    return mk_min(s->due_ns != 0 ? s->due_ns : UINT64_MAX,
                  s->seen_ns != 0 ? s->again_ns : UINT64_MAX);
}
