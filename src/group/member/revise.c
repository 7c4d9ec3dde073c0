/* revise.c - raising the revision of a group's machine (docs/reference/revisions.md).
 *
 * After its hello each member says which revisions its build knows. Once the group works at
 * protocol 4, and every member is linked and knows the next revision, the leader proposes it. So
 * nothing is switched by hand, and a member that is away or not upgraded holds the rules back.
 *
 * A member that meets a later revision in its log or in a snapshot stops and says both numbers. */
#include "group/group_int.h"
#include "state/retirement.h"
#include "state/revision.h"

#include <string.h>

void mk_revise_greet(struct mk_group *g, struct mk_member *m)
{
    struct mk_revise v[MK_MACHINE_LAYERS_MAX];
    struct mk_member_message msg = {.tag = mk_member_message_Revisions, .u.revisions = {v, 0}};

    memset(m->revisions, 0, sizeof m->revisions);
    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner) {
        MK_ASSERT(msg.u.revisions.n < MK_MACHINE_LAYERS_MAX);
        v[msg.u.revisions.n++] = (struct mk_revise){mk_str_of(x->ops->name), x->ops->revision};
    }
    if (mk_min(m->newest, mk_net_protocols(g->net).newest) >= MK_PROTOCOL_REVISIONS)
        mk_member_send(m, &msg);
}

void mk_revise_received(struct mk_group *g, struct mk_member *m, const struct mk_revises *known)
{
    unsigned layer = 0;

    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner, layer++)
        for (size_t i = 0; i < known->n; i++)
            if (mk_str_is(known->v[i].machine, x->ops->name))
                m->revisions[layer] = known->v[i].revision;
    mk_group_changed(g);
}

/* The newest revision of that layer that this member and all others know. */
static uint16_t revise_common(const struct mk_group *g, const struct mk_machine *x, unsigned layer)
{
    uint16_t common = x->ops->revision;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && mk_level_takes_part(g, m))
            common = m->up ? (uint16_t)mk_min(common, m->revisions[layer]) : 0;
    }
    return common;
}

bool mk_revise_due(const struct mk_group *g)
{
    unsigned layer = 0;

    if (mk_state_retired(g->st))
        return false;
    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner, layer++)
        if (x->revision < x->ops->revision && x->revision < revise_common(g, x, layer))
            return true;
    return false;
}

void mk_revise_propose(struct mk_group *g)
{
    unsigned layer = 0;

    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner, layer++) {
        struct mk_logged e = {mk_logged_Revise, .u.revise = {mk_str_of(x->ops->name), x->revision}};

        for (uint16_t last = revise_common(g, x, layer); e.u.revise.revision < last;) {
            e.u.revise.revision++;
            mk_level_propose(g, &e);
        }
    }
}

/* --- the revision before the time ---------------------------------------------------------------
 *
 * The first clock readings after an outage move machine time over all of it, and the rules in force
 * decide what that expires. So a member may delay its first reading. The delay is bounded: a
 * committee with a member that is older, or never returns, goes on by its old rules. */

/* The longer the outage, the more would expire: a night gives half a minute, a week the most. */
#define OUTAGE_PARTS 1000u
#define SHORTEST_MS 3000u
#define LONGEST_MS 600000u

void mk_group_revise_first(struct mk_group *g)
{
    g->revise.holds_time = true;
}

static bool revise_meets_older_build(const struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && mk_level_takes_part(g, m) && m->up &&
            m->newest < mk_net_protocols(g->net).newest)
            return true;
    }
    return false;
}

static uint64_t revise_hold_ns(const struct mk_group *g)
{
    const struct mk_machine *m = mk_machine_innermost(mk_state_machine(g->st));
    uint64_t ms;

    if (!g->revise.holds_time || g->revise.held_since_ns == 0 || m->revision == m->ops->revision)
        return 0;
    if (mk_revise_due(g))
        ms = LONGEST_MS; /* only the commit is missing, however slow the disk is */
    else if (revise_meets_older_build(g))
        ms = SHORTEST_MS;
    else
        ms = mk_sub_sat(mk_wall_ms(g->env), mk_state_time_ms(g->st)) / OUTAGE_PARTS;
    return g->revise.held_since_ns + mk_min(mk_max(ms, SHORTEST_MS), LONGEST_MS) * MK_MS;
}

bool mk_revise_holds_time(struct mk_group *g)
{
    if (!g->revise.holds_time || mk_time_deadline(g) == UINT64_MAX)
        return false; /* no reading could be proposed */
    if (g->revise.held_since_ns == 0)
        g->revise.held_since_ns = mk_now(g->env);
    g->revise.holds_time = revise_hold_ns(g) > mk_now(g->env);
    return g->revise.holds_time;
}

uint64_t mk_revise_time_deadline(const struct mk_group *g)
{
    return mk_max(mk_time_deadline(g), revise_hold_ns(g));
}
