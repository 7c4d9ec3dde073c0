/* insist.c - see insist.h. */
#include "group/admin/insist.h"

#include "group/admin/admin.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/requests/pending.h"
#include "group/requests/query.h"
#include "group/roster/founding.h"
#include "state/closing.h"
#include "state/retirement.h"
#include "state/revision.h"
#include "state/statements.h"

#include <internal/closed.h>
#include <internal/levels.h>

#define INSIST_CONSENT_NS (10 * MK_S) /* several rounds of a node's work on its proposals */
#define INSIST_HOLD_NS (60 * MK_S)    /* hosts that founded it with the last release never insist */
#define INSIST_TRANSFER_NS (2 * MK_S)

/* --- offers ----------------------------------------------------------------------------------- */

static struct mk_offer insist_own(const struct mk_group *g)
{
    struct mk_offer o = {mk_net_protocols(g->net).newest};
    size_t layer = 0;

    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner)
        o.revisions[layer++] = mk_revise_offered(g, x);
    return o;
}

static struct mk_offer insist_offer_of(const struct mk_member *m)
{
    struct mk_offer o = {m->newest};

    if (m->i == m->g->members.self)
        return insist_own(m->g);
    for (size_t i = 0; i < MK_MACHINE_LAYERS_MAX; i++)
        o.revisions[i] = m->revisions[i];
    return o;
}

static struct mk_offer insist_in_force(const struct mk_group *g)
{
    struct mk_offer o = {mk_state_level(g->st)};
    size_t layer = 0;

    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner)
        o.revisions[layer++] = x->revision;
    return o;
}

/* Has a anything that b lacks? */
static bool insist_exceeds(struct mk_offer a, struct mk_offer b)
{
    for (size_t i = 0; i < MK_MACHINE_LAYERS_MAX; i++)
        if (a.revisions[i] > b.revisions[i])
            return true;
    return a.protocol > b.protocol;
}

bool mk_insist_is_ahead(const struct mk_group *g)
{
    return !mk_state_retired(g->st) && insist_exceeds(insist_own(g), insist_in_force(g));
}

bool mk_insists(const struct mk_group *g)
{
    return (g->found.is_beginning || g->insist.consent_until_ns != 0) && mk_insist_is_ahead(g);
}

struct mk_offer mk_insist_goal(const struct mk_group *g)
{
    struct mk_offer v[MK_ROSTER_MAX];
    size_t n = 0;

    if (mk_state_log_is_untrusted(g->st))
        return mk_state_insisted(g->st);
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (m->in_roster && (i == g->members.self ? mk_insists(g) : m->up && m->insists))
            v[n++] = insist_offer_of(m);
    }
    return n > 0 ? mk_offer_of_quorum(g->st, v, n) : (struct mk_offer){};
}

bool mk_insist_is_held_back_by(const struct mk_group *g, const struct mk_peer *peer)
{
    const struct mk_member *m = mk_members_find(g, peer);
    const struct mk_claim *stated = mk_state_claim(g->st, peer, mk_claim_Knows);

    if (m == NULL || m->i == g->members.self || !g->order.is_open ||
        !mk_order_is(g, MK_ORDER_CAUGHT_UP) || !mk_insist_is_ahead(g) || !mk_level_takes_part(m))
        return false;
    if (mk_state_log_is_untrusted(g->st) &&
        (stated == NULL ||
         insist_exceeds(insist_own(g), mk_offer_of_knows(g->st, &stated->u.knows))))
        return true;
    return !m->up || insist_exceeds(insist_own(g), insist_offer_of(m));
}

/* --- the owners ------------------------------------------------------------------------------- */

int mk_insist_check(const struct mk_group *g, uint16_t protocol, uint16_t revision,
                    struct mk_fault *reterr)
{
    const struct mk_machine *own = mk_state_own_machine(g->st);
    const uint16_t newest = mk_net_protocols(g->net).newest, offered = mk_revise_offered(g, own);
    const bool runs_it = newest == protocol && offered == revision;

    if (mk_state_retired(g->st))
        return mk_state_retired_fault(g->st, reterr);
    if (!g->order.is_open || !mk_group_may(g, MK_INSPECT) || mk_state_founding(g->st) == NULL)
        return mk_fault(reterr, MK_ENOTLEADER, "this host has not caught up with its committee");
    if (mk_state_level(g->st) >= protocol && own->revision >= revision &&
        !(runs_it && mk_insist_is_ahead(g)))
        return mk_fault(reterr, MK_EEXISTS, "the rules are in force");
    if (g->revise.failed != 0 && g->revise.failed <= revision)
        return mk_fault(reterr, MK_EREFUSED,
                        "the upgrade to revision %u has failed; correct the program",
                        g->revise.failed);
    if (!runs_it)
        return mk_fault(reterr, MK_ENOTSUP,
                        "this host knows protocol %u and revision %u, and the proposal names %u "
                        "and %u; start the proposer's program, or propose again",
                        newest, offered, protocol, revision);
    return 0;
}

void mk_insist_for_owners(struct mk_group *g)
{
    g->insist.consent_until_ns = mk_now(g->env) + INSIST_CONSENT_NS;
    mk_group_wake(g);
}

/* --- on Raft ---------------------------------------------------------------------------------- */

void mk_insist_greet(struct mk_member *m)
{
    m->insists = m->told_insists = false;
}

void mk_insist_received(struct mk_member *m, bool insists)
{
    const struct mk_offer before = mk_insist_goal(m->g);

    m->insists = insists;
    if (insist_exceeds(mk_insist_goal(m->g), before))
        mk_level_stated(m->g);
    mk_group_wake(m->g);
}

static void insist_tell(struct mk_group *g)
{
    const bool insists = mk_insists(g);

    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (i != g->members.self && m->up && m->newest >= MK_PROTOCOL_INSISTING &&
            m->told_insists != insists &&
            mk_member_send(
                m, &(struct mk_member_message){mk_member_message_Insists, .u.insists = insists}))
            m->told_insists = insists;
    }
}

/* A leader logs only what it knows itself. Is this the first member that can do better? */
static bool insist_is_next_leader(const struct mk_group *g, const struct mk_member *leader)
{
    const struct mk_offer goal = mk_insist_goal(g);

    if (!mk_insists(g) || !insist_exceeds(goal, insist_offer_of(leader)) ||
        insist_exceeds(goal, insist_own(g)))
        return false;
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (m->up && m->in_roster && m->insists && !insist_exceeds(goal, insist_offer_of(m)) &&
            mk_peer_cmp(&m->peer, mk_net_self(g->net)) < 0)
            return false;
    }
    return true;
}

/* A leader of the last release awaits every member, even below the floor. Machine time could then
 * stand still, since an upgraded member proposes none there. */
static bool insist_can_migrate_instead(const struct mk_group *g, const struct mk_member *leader)
{
    return mk_group_is(g, MK_RESTRAINT_MIGRATING) && !g->found.is_beginning &&
           leader->newest < mk_net_protocols(g->net).newest && mk_order_is(g, MK_ORDER_CAUGHT_UP);
}

static void insist_replace_leader(struct mk_group *g)
{
    const struct mk_member *leader =
        mk_insists(g) || mk_group_is(g, MK_RESTRAINT_MIGRATING) ? mk_order_remote_hub(g) : NULL;

    if (leader == NULL || !leader->up ||
        !(insist_is_next_leader(g, leader) || insist_can_migrate_instead(g, leader))) {
        g->insist.transfer_ns = 0;
        return;
    }
    if (mk_now(g->env) < g->insist.transfer_ns)
        return;
    g->insist.transfer_ns = mk_now(g->env) + INSIST_TRANSFER_NS;
    (void)mk_group_transfer(g, mk_net_self(g->net)); /* it is repeated until it has worked */
}

/* --- on Simplex ------------------------------------------------------------------------------- */

/* A build of level 8 refuses the Level that it has not stated, so it would not stop by itself. */
static void insist_drop_outdated(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];
        char detail[MK_REASON_MAX];
        unsigned close;

        if (i == g->members.self || !m->up || m->newest >= mk_state_level(g->st))
            continue;
        close = mk_level_judge(m, 0, m->newest, detail);
        mk_member_drop(m, close, detail);
        mk_member_estranged(m, close, detail);
    }
}

/* --- a new committee -------------------------------------------------------------------------- */

/* A revision that closes a surface needs a clock reading first, so it cannot be waited for. */
static bool insist_is_in_reach(const struct mk_group *g)
{
    const struct mk_offer in_force = insist_in_force(g);
    const struct mk_machine *own = mk_state_own_machine(g->st);
    size_t content = 0;

    if (in_force.protocol < mk_net_protocols(g->net).newest)
        return mk_founding_outdated_host(g) == NULL;
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        content += m->up && m->in_roster && !insist_exceeds(insist_offer_of(m), in_force);
    }
    return content + mk_group_quorum(g) <= mk_state_roster(g->st)->peers.n &&
           (own->revision >= mk_revise_offered(g, own) ||
            mk_closing_allows(g->st, own->revision, (uint16_t)(own->revision + 1)));
}

/* Is such a revision still to come? Founders propose no time below the level, so the last release
 * has founded a committee whose time began there. */
static bool insist_needs_time(const struct mk_group *g)
{
    const struct mk_machine *own = mk_state_own_machine(g->st);

    return mk_state_level(g->st) >= MK_PROTOCOL_INSISTING &&
           mk_revisions_close(own->ops, own->revision, mk_revise_offered(g, own));
}

static void insist_begin(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);
    const bool was_held = mk_group_is(g, MK_RESTRAINT_BEGINNING);
    bool is_late;

    if (!mk_order_is(g, MK_ORDER_AVAILABLE))
        g->insist.hold_until_ns = 0;
    else if (g->insist.hold_until_ns == 0)
        g->insist.hold_until_ns = now + INSIST_HOLD_NS;
    is_late = g->insist.hold_until_ns != 0 && now >= g->insist.hold_until_ns;
    /* Once it serves, only its owners may leave a member behind. */
    if (!mk_insist_is_ahead(g) ||
        (mk_state_time_ms(g->st) != 0 && (is_late || !insist_needs_time(g))))
        mk_found_has_begun(g);
    else if (mk_state_time_ms(g->st) != 0 || !insist_is_in_reach(g) || is_late)
        g->insist.has_stopped_waiting = true;
    if (!was_held || mk_group_is(g, MK_RESTRAINT_BEGINNING))
        return;
    mk_pending_routes_changed(g);
    mk_query_role_changed(g);
    mk_group_changed(g);
    mk_group_wake(g);
}

/* --- the turn --------------------------------------------------------------------------------- */

void mk_insist_turn(struct mk_group *g)
{
    if (mk_now(g->env) >= g->insist.consent_until_ns)
        g->insist.consent_until_ns = 0;
    if (g->found.is_beginning)
        insist_begin(g);
    if (mk_order_is(g, MK_ORDER_LEADERLESS)) {
        insist_drop_outdated(g);
    } else {
        insist_tell(g);
        insist_replace_leader(g);
    }
}

uint64_t mk_insist_deadline(const struct mk_group *g)
{
    const bool is_holding = mk_group_is(g, MK_RESTRAINT_BEGINNING) ||
                            (g->found.is_beginning && mk_state_time_ms(g->st) != 0);
    const uint64_t due[] = {
        g->insist.consent_until_ns,
        mk_order_is(g, MK_ORDER_LEADERLESS) ? 0 : g->insist.transfer_ns,
        is_holding ? g->insist.hold_until_ns : 0,
    };
    uint64_t at = UINT64_MAX;

    for (size_t i = 0; i < MK_COUNT(due); i++)
        if (due[i] != 0)
            at = mk_min(at, due[i]);
    return at;
}
