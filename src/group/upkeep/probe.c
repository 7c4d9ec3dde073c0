/* probe.c - see probe.h. certificates/stall.c judges the waits that are measured here.
 *
 *   IDLE --asked--> DUE --> ORDERING --its barrier is applied--> CERTIFYING --> IDLE
 *
 * A probe is a barrier over all surfaces. It takes a client's path, but is signed by this member,
 * so no ACL refuses it. It lasts until it is certified, so a stall that one has found stays
 * visible. Time alone never adds a barrier, because a stalled log cannot be cut. */
#include "group/upkeep/probe.h"

#include "group/certificates/heads.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/requests/pending.h"
#include "state/retirement.h"
#include "state/writes.h"

#define PROBE_PAUSE_NS MK_S /* between two barriers, since anybody may ask for one */

_Static_assert(MK_SURFACES_MAX <= MK_WRITE_COMMANDS_MAX, "one barrier names all surfaces");

static bool probe_can_log(const struct mk_group *g)
{
    return g->order.is_open &&
           (g->life.state == MK_GROUP_FOLLOWING || g->life.state == MK_GROUP_LEADING) &&
           mk_state_tolerates_liars(g->st) && !g->seals.paused &&
           mk_order_is(g, MK_ORDER_AVAILABLE);
}

static bool probe_serves(const struct mk_group *g)
{
    return probe_can_log(g) && !mk_state_retired(g->st);
}

static void probe_move(struct mk_group *g, unsigned phase)
{
    const int more = (phase == MK_PROBE_CERTIFYING) - (g->probe.phase == MK_PROBE_CERTIFYING);

    for (unsigned i = 0; more != 0 && i <= mk_state_surfaces(g->st)->n; i++)
        mk_heads_interest(g, i, more);
    g->probe.phase = phase;
}

static void probe_applied(struct mk_submit *s, int status, const struct mk_outcome *outcome)
{
    struct mk_group *g = mk_container_of(s, struct mk_group, probe.submit);

    (void)outcome;
    if (g->probe.phase != MK_PROBE_ORDERING || g->life.state == MK_GROUP_FAILED)
        return;
    probe_move(g, status == 0 ? MK_PROBE_CERTIFYING : MK_PROBE_DUE);
    g->probe.number += status == 0;
    g->probe.epoch = mk_state_roster(g->st)->epoch;
    g->probe.histories = g->sightings.histories;
    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++)
        g->probe.commits[i] = mk_state_surface(g->st, i)->index;
    mk_group_wake(g);
}

static bool probe_log_barrier(struct mk_group *g)
{
    const struct mk_surfaces *surfaces = mk_state_surfaces(g->st);
    struct mk_write_command v[MK_SURFACES_MAX];
    struct mk_signed_write write = {{v, mk_surfaces_live(surfaces)}, .barrier = true};
    struct mk_waiter *w;

    mk_group_wake(g);
    if (g->probe.submit.impl != NULL) /* an earlier one is still on its way */
        return true;
    for (size_t i = 0; i < write.commands.n; i++)
        v[i] = (struct mk_write_command){i, g->probe.number, 0, MK_ID_BYTES(&surfaces->v[i].id)};
    mk_write_sign(&write, g->key, &g->deployment);
    w = mk_waiter_new(MK_WAITER_SUBMIT, 0, /* certified= */ false);
    w->submit = &g->probe.submit;
    g->probe.submit = (struct mk_submit){probe_applied, w};
    if (mk_pending_add_signed(g, &write, &w, 1) == 0)
        return true;
    mk_waiter_free(w);
    g->probe.submit.impl = NULL;
    return false;
}

static void probe_submit(struct mk_group *g)
{
    g->probe.submitted_ns = mk_now(g->env);
    probe_move(g, MK_PROBE_ORDERING);
    if (!probe_log_barrier(g))
        probe_move(g, MK_PROBE_DUE);
}

void mk_group_barrier(struct mk_group *g)
{
    if (!probe_can_log(g))
        return;
    g->probe.number = mk_max(g->probe.number + 1, mk_wall_ms(g->env));
    (void)probe_log_barrier(g);
}

static bool probe_is_certified(const struct mk_group *g)
{
    const struct mk_surfaces *surfaces = mk_state_surfaces(g->st);

    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++) {
        const struct mk_surface_heads *heads = &g->heads.surfaces[i];

        if (i >= mk_surfaces_live(surfaces) && i < surfaces->n)
            continue;
        if (!heads->has_certificate || heads->certificate.head.index < g->probe.commits[i])
            return false;
    }
    return true;
}

/* Of those that wait for the log. Others wait for their own writer: for its admission, its clock or
 * its turn. */
static uint64_t probe_oldest_request_ns(const struct mk_group *g)
{
    mk_list_each_of (const struct mk_pending, p, &g->pending.all, order) {
        if (mk_now(g->env) < p->since_ns + PROBE_PAUSE_NS)
            break;
        if (p->input.where == MK_INPUT_FORWARDED)
            return p->since_ns;
    }
    return UINT64_MAX;
}

static void probe_advance(struct mk_group *g)
{
    const struct mk_probe_part *p = &g->probe;

    if (p->phase == MK_PROBE_CERTIFYING && probe_is_certified(g)) {
        probe_move(g, MK_PROBE_IDLE);
        g->probe.ended_ns = mk_now(g->env);
    }
    if (p->phase == MK_PROBE_CERTIFYING && /* its heads are lost */
        (p->epoch != mk_state_roster(g->st)->epoch || p->histories != g->sightings.histories))
        probe_move(g, MK_PROBE_DUE);
    if (mk_now(g->env) >= mk_probe_deadline(g))
        probe_submit(g);
}

void mk_probe_turn(struct mk_group *g)
{
    uint64_t ns;

    if (!probe_serves(g)) {
        probe_move(g, MK_PROBE_IDLE);
        g->probe.serves_ns = g->probe.waits_ns = 0;
        return;
    }
    if (g->probe.serves_ns == 0)
        g->probe.serves_ns = mk_max(mk_now(g->env), 1);
    probe_advance(g);
    ns = mk_order_is(g, MK_ORDER_LEADERLESS) ? probe_oldest_request_ns(g) : UINT64_MAX;
    if (g->probe.phase != MK_PROBE_IDLE)
        ns = mk_min(ns, g->probe.began_ns);
    g->probe.waits_ns = ns != UINT64_MAX ? mk_max(ns, g->probe.serves_ns) : 0;
}

uint64_t mk_probe_deadline(const struct mk_group *g)
{
    if (g->probe.phase != MK_PROBE_DUE)
        return UINT64_MAX;
    return g->probe.submitted_ns != 0 ? g->probe.submitted_ns + PROBE_PAUSE_NS : 0;
}

/* A probe that waits for signatures is repeated, in case they were lost. */
void mk_group_probe(struct mk_group *g)
{
    struct mk_probe_part *p = &g->probe;

    if (!probe_serves(g) || mk_surfaces_live(mk_state_surfaces(g->st)) == 0 ||
        p->phase == MK_PROBE_ORDERING ||
        (p->submitted_ns != 0 && mk_now(g->env) < p->submitted_ns + PROBE_PAUSE_NS))
        return;
    if (p->number == 0) /* so that it differs from the barriers of an earlier process */
        p->number = mk_wall_ms(g->env);
    if (p->phase == MK_PROBE_IDLE)
        p->began_ns = mk_now(g->env);
    probe_move(g, MK_PROBE_DUE);
    mk_group_wake(g);
}
