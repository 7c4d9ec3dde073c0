/* insisting.c - see insisting.h. */
#include "state/insisting.h"

#include "state/state_int.h"

#include <internal/code_hooks.h>
#include <internal/levels.h>

/* A module's revisions begin by approvals, so members offer none. */
static bool insisting_can_follow(const struct mk_state *s, const struct mk_offer *o,
                                 uint16_t protocol)
{
    size_t layer = 0;

    for (const struct mk_machine *m = s->machine; m != NULL; m = m->inner, layer++)
        if (o->revisions[layer] < m->revision &&
            (m->inner != NULL || mk_machine_code_hooks(m) == NULL))
            return false;
    return o->protocol >= protocol;
}

/* The highest value that a quorum of them reaches. */
static uint16_t insisting_reached(const struct mk_state *s, const uint16_t *v, size_t n)
{
    uint16_t highest = 0;

    for (size_t i = 0; i < n; i++) {
        size_t reach = 0;

        for (size_t k = 0; k < n; k++)
            reach += v[k] >= v[i];
        if (v[i] > highest && reach >= mk_trust_quorum(&s->trust, &s->roster))
            highest = v[i];
    }
    return highest;
}

/* Members that a step leaves behind do not count for the next, so a quorum always remains. */
struct mk_offer mk_offer_of_quorum(const struct mk_state *s, const struct mk_offer *v, size_t n)
{
    const uint16_t least = (uint16_t)mk_max(s->level, MK_PROTOCOL_INSISTING);
    uint16_t values[MK_ROSTER_MAX] = {};
    struct mk_offer common = {};
    size_t layer = 0;

    MK_ASSERT(n <= MK_ROSTER_MAX);
    for (size_t i = 0; i < n; i++)
        values[i] = insisting_can_follow(s, &v[i], least) ? v[i].protocol : 0;
    common.protocol = insisting_reached(s, values, n);
    if (common.protocol == 0)
        return common;
    for (const struct mk_machine *m = s->machine; m != NULL; m = m->inner, layer++) {
        for (size_t i = 0; i < n; i++) {
            bool remains = insisting_can_follow(s, &v[i], common.protocol);

            for (size_t outer = 0; outer < layer; outer++)
                remains &= v[i].revisions[outer] >= common.revisions[outer];
            values[i] = remains ? v[i].revisions[layer] : 0;
        }
        common.revisions[layer] = insisting_reached(s, values, n);
    }
    return common;
}

uint16_t mk_knows_revision(const struct mk_knows *k, struct mk_str machine)
{
    const struct mk_id name = mk_hash(mk_str_bytes(machine));

    /* A wrapper may have its machine's name. The innermost counts, as for a Revise. */
    for (size_t i = k->revisions.n; i-- > 0;)
        if (mk_id_eq(&k->revisions.v[i].machine, &name))
            return k->revisions.v[i].revision;
    return 0;
}

static bool insisting_is_innermost_of_name(const struct mk_machine *m)
{
    for (const struct mk_machine *x = m->inner; x != NULL; x = x->inner)
        if (mk_str_is(mk_str_of(m->ops->name), x->ops->name))
            return false;
    return true;
}

struct mk_offer mk_offer_of_knows(const struct mk_state *s, const struct mk_knows *k)
{
    struct mk_offer o = {mk_knows_protocol(k)};
    size_t layer = 0;

    for (const struct mk_machine *m = s->machine; m != NULL; m = m->inner, layer++) {
        MK_ASSERT(layer < MK_COUNT(o.revisions));
        if (insisting_is_innermost_of_name(m))
            o.revisions[layer] = mk_knows_revision(k, mk_str_of(m->ops->name));
    }
    return o;
}

struct mk_offer mk_state_insisted(const struct mk_state *s)
{
    struct mk_offer v[MK_ROSTER_MAX];
    size_t n = 0;

    for (size_t i = 0; mk_state_log_is_untrusted(s) && i < s->roster.peers.n; i++) {
        const struct mk_claim *c = mk_state_claim(s, &s->roster.peers.v[i], mk_claim_Knows);

        if (c != NULL && mk_knows_insists(&c->u.knows))
            v[n++] = mk_offer_of_knows(s, &c->u.knows);
    }
    return n > 0 ? mk_offer_of_quorum(s, v, n) : (struct mk_offer){};
}

/* The level comes first. It shuts out the builds that would refuse the Revise, and carry on. */
uint16_t mk_state_insisted_revision(const struct mk_state *s, struct mk_str machine)
{
    const struct mk_offer insisted = mk_state_insisted(s);
    uint16_t revision = 0;
    size_t layer = 0;

    for (const struct mk_machine *m = s->machine; m != NULL; m = m->inner, layer++)
        if (mk_str_is(machine, m->ops->name))
            revision = insisted.revisions[layer];
    return s->level >= insisted.protocol ? revision : 0;
}
