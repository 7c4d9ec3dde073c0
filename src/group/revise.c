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
