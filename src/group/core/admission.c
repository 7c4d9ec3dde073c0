/* admission.c - whom this member lets in: the gate's verdicts, and what is remembered of its
 * refusals, so that `status` can say which clause keeps whom out.
 *
 * An ACL's list of peers is part of the deployment's id, so it cannot follow the roster. Members
 * therefore need no place in it (spec/committees.md, "Unlisted members"). Whether a peer may become
 * one is decided before it gets onto a roster, in roster/unlisted.c. */
#include "group/core/admission.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "state/access.h"
#include "state/carry.h"
#include "state/retirement.h"
#include "tickets/gate.h"

#include <internal/cause.h>
#include <internal/levels.h>

#include <stdio.h>

#define ADMISSION_LOOKAHEAD                                                                       \
    1024u                          /* unapplied entries that are searched for a change of writers \
                                    */
#define ADMISSION_REASON_KEPT 110u /* bytes before a hint, so that both fit an outcome's rule */

void mk_admission_note(struct mk_group *g, const struct mk_verdict *v)
{
    struct mk_refusal *r = NULL;

    if (v->admitted || v->pending)
        return;
    if (g->admission.refusals == NULL)
        g->admission.refusals = mk_alloc(MK_REFUSALS_MAX * sizeof *r);
    for (unsigned i = 0; i < g->admission.n_refusals && r == NULL; i++) {
        if (g->admission.refusals[i].clause == v->clause)
            r = &g->admission.refusals[i];
    }
    if (r == NULL && g->admission.n_refusals == MK_REFUSALS_MAX)
        return; /* the ACL has more clauses than are told apart: the first ones stay */
    if (r == NULL)
        r = &g->admission.refusals[g->admission.n_refusals++];
    r->clause = v->clause;
    r->count++;
    snprintf(r->reason, sizeof r->reason, "%s", v->reason);
}

void mk_admission_close(struct mk_group *g)
{
    mk_free(g->admission.refusals);
    g->admission = (struct mk_admission_part){g->admission.writers};
}

bool mk_admission_list_is_behind(const struct mk_group *g)
{
    const uint64_t applied = mk_state_index(g->st);
    uint64_t last;

    if (mk_state_retired(g->st) || mk_carry_has_successor(g))
        return false;
    if (!g->order.is_open || !mk_order_is(g, MK_ORDER_CAUGHT_UP))
        return true;
    last = mk_order_index(g, MK_ORDER_LAST);
    for (uint64_t i = applied + 1; i <= last; i++) {
        if (i > applied + ADMISSION_LOOKAHEAD ||
            mk_order_entry_is(mk_order_entry(g, i), mk_logged_Access))
            return true;
    }
    return false;
}

static bool admission_is_refused_by_state(const struct mk_group *g, const struct mk_verdict *v)
{
    return !v->admitted && v->clause < g->acl.clauses.n &&
           (g->acl.clauses.v[v->clause].tag == mk_acl_clause_Listed ||
            g->acl.clauses.v[v->clause].tag == mk_acl_clause_InMap);
}

bool mk_admission_is_outdated(const struct mk_group *g, const struct mk_verdict *v,
                              const struct mk_peer *peer)
{
    return admission_is_refused_by_state(g, v) && !mk_state_omits_writer(g->st, peer);
}

bool mk_admission_is_premature(const struct mk_group *g, const struct mk_verdict *v,
                               const struct mk_peer *peer)
{
    return (mk_admission_is_outdated(g, v, peer) && !mk_state_may_only_join(g->st, peer)) ||
           (admission_is_refused_by_state(g, v) && mk_admission_list_is_behind(g));
}

/* Every client is checked as a writer too, and LATER would end a mere reader's conversation. So a
 * write is put off only when it comes (requests/exec.c). */
/* NOLINTNEXTLINE(readability-non-const-parameter): it implements mk_admitter */
static enum mk_admission_answer admission_ask_list(struct mk_admitter *x, uint64_t *io_until_ms,
                                                   const struct mk_id *stable_id,
                                                   const struct mk_bearer *b, enum mk_scope scope,
                                                   struct mk_fault *reterr)
{
    const struct mk_group *g = mk_container_of(x, struct mk_group, admission.writers);

    (void)io_until_ms;
    (void)stable_id;
    if (mk_state_omits_writer(g->st, &b->peer) && mk_acl_gates_readers(&g->acl) &&
        !mk_state_admits_by_map(g->st) && !mk_roster_has(mk_rosters_newest(g), &b->peer))
        mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_NOT_WRITER,
                     "the peer may neither read nor write, since it is not among the writers");
    else if (mk_state_omits_writer(g->st, &b->peer))
        mk_state_omitted_fault(g->st, reterr);
    else if (mk_state_may_only_join(g->st, &b->peer))
        mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_NOT_ENROLLED,
                     "this key is not a device of any account, and can only join or recover one; "
                     "finish that first");
    else
        return MK_ADMISSION_GRANTED;
    return scope == MK_SCOPE_READ && mk_admission_list_is_behind(g) ? MK_ADMISSION_LATER
                                                                    : MK_ADMISSION_DENIED;
}

struct mk_admitter *mk_admission_writers(struct mk_group *g)
{
    g->admission.writers.ask = admission_ask_list;
    return &g->admission.writers;
}

static bool admission_is_behind(const struct mk_group *g)
{
    return mk_rosters_epoch(g) > g->reseat.roster.epoch;
}

/* Below the floor's level, a stored roster may have an unlisted peer that the operator's key alone
 * has seated. A member that is behind cannot know the level. It relies on the certified roster
 * until it has caught up, and then checks again. */
static bool admission_roster_counts(const struct mk_group *g, const struct mk_peer *peer)
{
    return mk_state_level(g->st) >= MK_PROTOCOL_FLOOR || admission_is_behind(g) ||
           mk_roster_has(&g->plan.roster, peer);
}

/* A former member counts until it has lost its slot, since the level would admit it too. */
const struct mk_member *mk_admission_unapproved(const struct mk_group *g)
{
    for (unsigned i = 0; mk_state_level(g->st) < MK_PROTOCOL_FLOOR && i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (m->used && !mk_roster_has(&g->plan.roster, &m->peer) &&
            mk_acl_omits(&g->acl, &m->peer) && mk_rosters_ever_had(g, &m->peer))
            return m;
    }
    return NULL;
}

bool mk_admission_explain_unapproved(const struct mk_group *g, char ret[MK_REASON_MAX])
{
    const struct mk_member *m = mk_admission_unapproved(g);

    if (m == NULL || !m->in_roster || admission_is_behind(g) || mk_state_retired(g->st) ||
        !g->order.is_open || !mk_order_is(g, MK_ORDER_CAUGHT_UP))
        return false;
    (void)snprintf(ret, MK_REASON_MAX,
                   "migrating: the roster has a peer that the ACL does not list; remove it with "
                   "`coalition committee FILE --remove %.16s --key KEY`",
                   MK_HEX(&m->peer));
    return true;
}

/* Raft may need a former member's vote until its id is removed, so it counts as long as it has a
 * slot (roster/slots.c). */
static bool admission_takes_part(const struct mk_group *g, const struct mk_peer *peer)
{
    const struct mk_member *m = mk_members_find(g, peer);

    if (mk_unlisted_is_proposed(g, peer))
        return true;
    return m != NULL && (mk_rosters_ever_had(g, peer) || (m->remembered && admission_is_behind(g)));
}

static bool admission_is_member(const struct mk_group *g, const struct mk_peer *peer,
                                enum mk_scope scope)
{
    if (!admission_roster_counts(g, peer))
        return false;
    if (mk_roster_has(mk_rosters_newest(g), peer))
        return true;
    return scope == MK_SCOPE_COMMITTEE && admission_takes_part(g, peer);
}

void mk_admission_name_successor(const struct mk_group *g, struct mk_verdict *io)
{
    struct mk_fault why;

    if (io->admitted || io->pending || !mk_carry_has_successor(g))
        return;
    mk_verdict_fault(io, &why);
    if (mk_fault_is_carried(&why))
        return;
    mk_fault_from(&why, 0, &why, "%.*s; " MK_CARRY_RULE, (int)ADMISSION_REASON_KEPT, why.text);
    mk_fault_set_carried(&why);
    mk_verdict_set_reason(io, &why);
}

/* A fixed list cannot name an operator whom a quorum chose later. That one must write to a module
 * during the rotation that lists it. */
static void admission_judge(const struct mk_group *g, struct mk_verdict *ret,
                            const struct mk_bearer *b, enum mk_scope scope)
{
    if (scope != MK_SCOPE_COMMITTEE && !mk_state_is_listed(g->st) &&
        mk_state_is_appointed(g->st, &b->peer))
        mk_gate_judge_member(&g->gate, ret, b, scope, mk_wall_ms(g->env));
    else
        mk_gate_judge(&g->gate, ret, b, scope, mk_wall_ms(g->env));
}

/* An ACL with InMap has no PeerList, so only the map is left out here. */
void mk_admission_of_client(const struct mk_group *g, struct mk_verdict *ret,
                            const struct mk_bearer *b, enum mk_scope scope)
{
    if (mk_state_may_only_join(g->st, &b->peer))
        mk_gate_judge_member(&g->gate, ret, b, scope, mk_wall_ms(g->env));
    else
        admission_judge(g, ret, b, scope);
}

void mk_admission_of_caller(const struct mk_group *g, struct mk_verdict *ret,
                            const struct mk_bearer *b, enum mk_scope scope)
{
    if (!mk_state_may_only_join(g->st, &b->peer)) {
        mk_admission_verdict(g, ret, b, scope);
        return;
    }
    mk_admission_of_client(g, ret, b, scope);
    mk_admission_name_successor(g, ret);
}

void mk_admission_verdict(const struct mk_group *g, struct mk_verdict *ret,
                          const struct mk_bearer *b, enum mk_scope scope)
{
    if (admission_is_member(g, &b->peer, scope))
        mk_gate_judge_member(&g->gate, ret, b, scope, mk_wall_ms(g->env));
    else
        admission_judge(g, ret, b, scope);
    mk_admission_name_successor(g, ret);
}

bool mk_admission_has_lapsed(const struct mk_member *m)
{
    return !mk_roster_has(mk_rosters_newest(m->g), &m->peer) && mk_acl_omits(&m->g->acl, &m->peer);
}

void mk_group_judge(struct mk_group *g, struct mk_verdict *ret, const struct mk_bearer *b,
                    enum mk_scope scope)
{
    mk_admission_verdict(g, ret, b, scope);
    mk_admission_note(g, ret);
}

bool mk_group_refusal(const struct mk_group *g, unsigned i, struct mk_refusal *ret)
{
    if (i >= g->admission.n_refusals)
        return false;
    *ret = g->admission.refusals[i];
    return true;
}
