/* carry_status.c - whether a blank member could take over its predecessor's state, and what it
 * waits for. The marker cannot be undone, so `coalition rotate` asks for this before it. */
#include "group/core/core.h"
#include "group/core/restraints.h"
#include "group/roster/carry.h"
#include "group/roster/carry_int.h"
#include "state/adoption.h"
#include "state/retirement.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The memory that an entry needs besides its key and value (docs/how-to/sizing.md). */
#define CARRY_ENTRY_BYTES 200U
#define CARRY_ORDER_BYTES 96U

/* A member is short of memory from 75 % on (upkeep/headroom.c), and the size is an estimate. */
#define CARRY_USED_PERCENT 70U
/* A copy below this share of the free memory is not what makes a member short. */
#define CARRY_SMALL_SHARE 16U

static uint64_t carry_status_copy_bytes(const struct mk_carrying *x)
{
    const struct mk_surfaces *all = mk_state_surfaces(x->old->st);
    uint64_t bytes = mk_surfaces_bytes(all) + x->p.other_bytes;

    for (const struct mk_surface *s = all->v; s < all->v + all->n; s++)
        bytes +=
            (uint64_t)s->map.count *
            (CARRY_ENTRY_BYTES + (s->spec->kind == MK_SURFACE_ORDERED ? CARRY_ORDER_BYTES : 0));
    return bytes;
}

bool mk_carry_fits(const struct mk_carrying *x, bool spare, struct mk_fault *reterr)
{
    const struct mk_headroom room = mk_env_headroom(x->g->env);
    const uint64_t copy = carry_status_copy_bytes(x);
    const uint64_t reserve =
        (room.memory_used + copy) / CARRY_USED_PERCENT * (100 - CARRY_USED_PERCENT);
    const uint64_t needed = spare ? mk_min(copy + reserve, copy * CARRY_SMALL_SHARE) : copy;

    if (room.memory_free >= needed)
        return true;
    mk_fault(reterr, 0,
             "a second copy of the state needs %" PRIu64 " MiB of free memory, and it has %" PRIu64
             ": give it more memory%s",
             (needed >> 20) + 1, room.memory_free >> 20, spare ? ", or delete data" : "");
    return false;
}

static const char *carry_status_mismatch(const struct mk_group *g, const struct mk_group *old,
                                         struct mk_fault *room)
{
    const struct mk_peers *ours = &g->plan.roster.peers, *theirs = &mk_state_roster(old->st)->peers;
    const struct mk_trust *trust = mk_seals_trust(g);

    if (!mk_id_eq(&g->stable_id, &old->stable_id))
        return "the two deployments run different state machines";
    if (mk_adoption_check(old->st, mk_state_machine(g->st), room) != 0)
        return room->text;
    if (ours->n != theirs->n || memcmp(ours->v, theirs->v, ours->n * sizeof *ours->v) != 0)
        return "its `committee` is not the old deployment's present roster";
    if (trust->rule != mk_state_trust(old->st)->rule || trust->since > 1)
        return "its `trust` must be the old deployment's, without `trust_since`";
    return NULL;
}

/* Links count, since the new ACL may want tickets or quotes that a member lacks. */
static bool carry_status_is_linked(const struct mk_group *g, char why[256])
{
    const size_t quorum = mk_trust_quorum(mk_seals_trust(g), &g->plan.roster);
    const char *detail = "they do not run it";
    size_t linked = 1;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i == g->members.self)
            continue;
        linked += m->up && !m->founded;
        if (m->up && m->founded)
            detail = "one has founded it empty";
        else if (!m->up && m->detail[0] != '\0')
            detail = m->detail;
    }
    if (linked < quorum)
        snprintf(why, 256,
                 "%zu members are linked in the new deployment, and %zu are needed: %.150s", linked,
                 quorum, detail);
    return linked >= quorum;
}

static bool carry_status_is_ready(const struct mk_carrying *x, char why[256])
{
    const struct mk_group *g = x->g, *old = x->old;
    const char *lack = NULL;
    struct mk_fault memory, unfit;

    if (old->life.state != MK_GROUP_FOLLOWING && old->life.state != MK_GROUP_LEADING)
        lack = "this member has no vote in the old deployment";
    else if (mk_state_founding(old->st) == NULL || !mk_carry_id_is_unused(old))
        lack = "this member has not caught up in the old deployment";
    if (lack == NULL && (lack = carry_status_mismatch(g, old, &unfit)) != NULL) {
        snprintf(why, 256,
                 "%.180s; to replace this release, remove its folder and restart the node", lack);
        return false;
    }
    if (lack == NULL && mk_group_is(old, MK_RESTRAINT_MIGRATING))
        lack = "the old committee is migrating: start a quorum of its members";
    if (lack == NULL && !mk_carry_fits(x, /* spare= */ true, &memory))
        lack = memory.text;
    if (lack == NULL && !x->p.has_room)
        lack = "it is checking that its disk has room for a copy of the state";
    if (lack == NULL && mk_store_is_full(g->store))
        lack = "its disk is full";
    if (lack == NULL)
        return carry_status_is_linked(g, why);
    snprintf(why, 256, "%.255s", lack);
    return false;
}

static void carry_status_after_marker(const struct mk_carrying *x, char why[256])
{
    const struct mk_carry_progress *p = &x->p;
    const struct mk_carry_vote *own = &p->votes[x->g->members.self];
    size_t same = 0, other = 0;

    for (unsigned i = 0; i < x->g->members.n; i++) {
        same += mk_id_eq(&p->votes[i].carry, &own->carry);
        other += !mk_id_eq(&p->votes[i].carry, &own->carry) && !mk_id_is_zero(&p->votes[i].carry);
    }
    if (p->has_signed)
        snprintf(why, 256,
                 "%zu members have derived the same first state as this one, %zu another; %zu are "
                 "needed",
                 same, other, mk_trust_quorum(mk_seals_trust(x->g), &x->g->plan.roster));
    else if (p->copy != NULL)
        snprintf(why, 256, "it is copying the old deployment's state: %" PRIu64 " MiB so far",
                 p->copy->bytes >> 20);
    else if (mk_state_carries(x->old->st, NULL))
        snprintf(why, 256, "it waits for a quorum's seals on the old deployment's marker");
    else
        snprintf(why, 256,
                 "the old deployment was retired without --keep-state; `coalition fork` can still "
                 "continue its data");
}

bool mk_group_carry_status(const struct mk_group *g, struct mk_carry_status *ret)
{
    const struct mk_carrying *x = g->carry;

    if (!mk_carry_waits(g))
        return false;
    *ret = (struct mk_carry_status){.from = x->from, .lacks_disk = x->p.lacks_disk};
    ret->before_marker = x->old != NULL && !mk_state_retired(x->old->st) && !x->p.certified;
    if (x->old == NULL)
        snprintf(ret->why, sizeof ret->why,
                 "this node does not run the old deployment, so it waits for the other members");
    else if (x->p.failure.text[0] != '\0')
        snprintf(ret->why, sizeof ret->why, "%.255s", x->p.failure.text);
    else if (mk_state_retired(x->old->st))
        carry_status_after_marker(x, ret->why);
    else if (x->p.certified)
        snprintf(ret->why, sizeof ret->why, "it is catching up in the old deployment");
    else
        ret->ready = carry_status_is_ready(x, ret->why);
    if (ret->ready)
        snprintf(ret->why, sizeof ret->why,
                 "it is ready, and takes over the state when the old deployment is retired");
    return true;
}
