/* invariants.c - what must hold between a member's parts at the end of every turn.
 *
 * The simulator checks all of it after each turn of each member. Release builds have only the
 * assertions at the places that produce an index, a vote or a signature. */
#include "base/planted.h"
#include "group/certificates/heads.h"
#include "group/certificates/seals.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/member/member.h"
#include "group/requests/pending.h"
#include "state/runs.h"
#include "state/skips.h"
#include "state/slices.h"

static void invariants_of_members(const struct mk_group *g)
{
    const struct mk_member *self = g->members.v[g->members.self];

    MK_ASSERT_RULE(self->used && !self->up && mk_peer_eq(&self->peer, mk_net_self(g->net)));
    MK_ASSERT_RULE(g->reseat.roster.epoch == mk_state_roster(g->st)->epoch || !g->order.is_open);
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        MK_ASSERT_RULE(m->i == i && m->g == g);
        MK_ASSERT_RULE(MK_IMPLIES(m->up, m->used && m->conv != NULL));
        MK_ASSERT_RULE(m->in_roster == (m->used && mk_roster_has(&g->reseat.roster, &m->peer)));
    }
}

static void invariants_of_requests(const struct mk_group *g)
{
    MK_ASSERT_RULE((g->pending.table.n == 0) == mk_list_empty(&g->pending.all));
    MK_ASSERT_RULE((g->pending.table.n == 0) == (g->pending.bytes == 0));
    MK_ASSERT_RULE(g->pending.bytes <= MK_PROPOSED_MAX + (size_t)(g->members.n + 1) * WRITE_MAX);
    MK_ASSERT_RULE(g->pending.n_held <= g->pending.table.n);
    MK_ASSERT_RULE((g->proving.n == 0) == mk_list_empty(&g->proving.waiters));
    MK_ASSERT_RULE((g->query.n == 0) == mk_list_empty(&g->query.all));
    MK_ASSERT_RULE(MK_IMPLIES(g->query.n == 0, g->query.held_bytes == 0 && g->lanes.begun == NULL));
    MK_ASSERT_RULE(
        MK_IMPLIES(!g->options.skips, g->pending.n_held == 0 && g->query.held_bytes == 0));
}

static void invariants_of_log(const struct mk_group *g)
{
    const uint64_t applied = mk_state_index(g->st), last = mk_order_index(g, MK_ORDER_LAST);
    const uint64_t committed = mk_order_index(g, MK_ORDER_COMMITTED);
    const uint64_t snapshot = mk_order_index(g, MK_ORDER_SNAPSHOT);

    MK_ASSERT_RULE(g->found.known && g->life.state != MK_GROUP_BLANK);
    if (g->snap_install.running !=
        NULL) /* the state is ahead of the ordering until it is durable */
        return;
    MK_ASSERT_RULE(mk_order_index(g, MK_ORDER_FIRST) <= snapshot + 1);
    MK_ASSERT_RULE(snapshot <= committed && committed <= last);
    MK_ASSERT_RULE(g->order.committed <= committed);
    MK_ASSERT_RULE(applied <= committed);
    MK_ASSERT_RULE(mk_order_index(g, MK_ORDER_DURABLE) <= last);
    /* No entry may be replaced once this member has sealed it. */
    MK_ASSERT_RULE(mk_seals_floor(g) <= mk_order_index(g, MK_ORDER_FINAL));
}

static void invariants_of_results(const struct mk_group *g)
{
    const struct mk_results_part *r = &g->results;

    MK_ASSERT_RULE(r->durable <= r->stored);
    MK_ASSERT_RULE(g->recorded.own.index <= r->stored);
    MK_ASSERT_RULE(r->n_agreed <= r->now.n_entries);
    MK_ASSERT_RULE(MK_IMPLIES(r->durable == r->stored, r->lsn <= mk_store_durable(g->store)));
    MK_ASSERT_RULE(g->seals.durable <= g->seals.sealed.point.index);
    MK_ASSERT_RULE(g->seals.sealed_bytes <= g->seals.bytes);
    MK_ASSERT_RULE(g->completed.stored <= g->completed.index);
}

static void invariants_of_skips(const struct mk_group *g)
{
    const uint64_t expensive = mk_state_expensive_at(g->st);
    const struct mk_skip_ballot *logged = mk_state_ballot(g->st, mk_net_self(g->net));

    MK_ASSERT_RULE(MK_IMPLIES(mk_state_in_doubt(g->st),
                              !mk_group_may(g, MK_ENDORSE) && mk_group_withholds(g)));
    MK_ASSERT_RULE(MK_IMPLIES(expensive > g->results.agreed, mk_group_withholds(g)));
    /* The log has no vote of this disk that the member has forgotten. */
    MK_ASSERT_RULE(MK_IMPLIES(logged != NULL && logged->raft_id == g->found.raft_id,
                              mk_skip_ballot_cmp(logged, &g->doubts.ballot) <= 0));
}

static void invariants_of_heads(const struct mk_group *g)
{
    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++) {
        const struct mk_surface_heads *known = &g->heads.surfaces[i];
        const struct mk_certificate *c = &known->certificate;

        MK_ASSERT_RULE(known->signed_n <= known->n_own);
        MK_ASSERT_RULE(MK_IMPLIES(known->has_certificate && c->head.epoch == g->reseat.roster.epoch,
                                  c->signatures.n >= mk_roster_majority(&g->reseat.roster)));
    }
}

static void invariants_of_slices(const struct mk_group *g)
{
    MK_ASSERT_RULE(
        MK_IMPLIES(mk_state_is_partial(g->st), g->heads.marked == 0 && mk_group_withholds(g)));
    MK_ASSERT_RULE(
        MK_IMPLIES(mk_state_is_queried(g->st), g->lanes.begun != NULL && g->lanes.timer.armed));
}

void mk_group_check_invariants(struct mk_group *g)
{
    if (g->life.state == MK_GROUP_FAILED) /* it may have stopped halfway through a step */
        return;
    invariants_of_members(g);
    invariants_of_requests(g);
    if (!g->order.is_open)
        return;
    g->ordering->check_invariants(g);
    invariants_of_log(g);
    mk_handoff_check_phase(g);
    invariants_of_results(g);
    invariants_of_skips(g);
    invariants_of_heads(g);
    invariants_of_slices(g);
}
