/* predecessors.c - what a node knows of the committees that a rotation ends, and how their present
 * hosts change its plan. */
#include "rotation/following.h"
#include "rotation/rosters.h"

#include <internal/assert.h>
#include <internal/freed.h>

bool rotation_is_member(const struct following *x, struct mk_hosted *ret,
                        const struct mk_reference *of)
{
    return mk_hosted_state(x->f->node, ret, &of->deployment) && mk_roster_has(ret->roster, x->self);
}

struct mk_proposal_committee rotation_named(const struct following *x,
                                            const struct rotation_move *m)
{
    const struct mk_proposal_committees *all = &x->record->header.committees;
    struct mk_proposal_committee named = {follow_old(m)->deployment};

    for (size_t i = 0; i < all->n; i++) {
        if (mk_id_eq(&all->v[i].deployment, &named.deployment))
            named = all->v[i];
    }
    return named;
}

static struct rotation_predecessor predecessors_find(struct following *x,
                                                     const struct rotation_move *m)
{
    const struct mk_id *id = &follow_old(m)->deployment;
    struct rotation_predecessor found = {.is_known = true};
    struct mk_retirement_marker marker;
    struct rotation *r = &x->p.r;
    struct mk_hosted own;

    if (mk_hosted_heir(x->f->node, &found.successor.v, follow_old(m)) ||
        (mk_node_has_freed(x->f->node, id) &&
         mk_node_successor_of(x->f->node, &found.successor.v, id))) {
        found.is_marked = found.successor.some = true;
        return found;
    }
    /* A member without a leader may be the last one that still has its copy. */
    if (!mk_hosted_state(x->f->node, &own, id) || !own.has_leader) {
        found =
            x->encoded.n > 0 ? rotation_ask_predecessor(r, m) : (struct rotation_predecessor){0};
        if (found.is_marked || !mk_hosted_state(x->f->node, &own, id))
            return found;
    }
    found.is_known = true;
    mk_datum_copy(&found.roster, &mk_roster_type, own.roster, &r->arena);
    found.trust = own.trust;
    found.is_marked = mk_hosted_marker(x->f->node, &marker, id);
    if (found.is_marked && marker.replacement.some)
        found.successor = marker.replacement.v.deployment;
    return found;
}

enum rotation_move_phase rotation_move_phase(const struct following *x,
                                             const struct rotation_move *m)
{
    const struct rotation_predecessor *old = &x->old[m - x->p.r.moves];
    const struct mk_opt_peer *by = &old->next_operator;

    return rotation_move_phase_of(&(struct rotation_move_facts){
        .starts = m->starts,
        .ends = m->ends,
        .only_lists = !m->starts && m->change.after != NULL,
        .is_marked = old->is_marked,
        .names_successor = old->successor.some,
        .names_own = m->starts && mk_id_eq(&old->successor.v, &follow_new(m)->deployment) &&
                     (!by->some || mk_peer_eq(&by->v, &follow_new(m)->operator_.v))});
}

bool rotation_has_succeeded(const struct following *x, const struct rotation_move *m)
{
    return rotation_move_phase(x, m) == ROTATION_MOVE_SUCCEEDED;
}

/* A new operator may have proposed the same change again. No id covers the operator, so the marker
 * fits both proposals, but only one file fits the state. */
static int predecessors_identify_winner(struct following *x, const struct rotation_move *m)
{
    struct rotation *r = &x->p.r;
    struct rotation_predecessor *old = &x->old[m - r->moves];
    const struct mk_id *own = &follow_old(m)->deployment;
    struct mk_retirement_marker marker;
    struct mk_opt_peer last = old->operator_;
    struct rotation_predecessor traced;
    struct mk_hosted member;

    if (!rotation_has_succeeded(x, m) || old->next_operator.some ||
        x->phase == ROTATION_NODE_COMPLETE)
        return 0;
    if (mk_hosted_marker(x->f->node, &marker, own) && mk_hosted_state(x->f->node, &member, own))
        last = member.operator_;
    if (last.some && mk_peer_eq(&last.v, &x->record->header.proposer))
        return 0;
    traced = rotation_trace_predecessor(r, m);
    old->next_operator = traced.next_operator;
    if (traced.is_known || !last.some || follow_new(m)->roster.peers.n == 1)
        return 0;
    return mk_fault(r->fault, MK_ETIMEDOUT,
                    "waits for the other hosts to show which rotation has replaced %s",
                    follow_old(m)->label.p);
}

int rotation_check_rivals(struct following *x)
{
    struct rotation *r = &x->p.r;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (rotation_move_phase(x, m) == ROTATION_MOVE_LOST)
            return mk_fault(r->fault, MK_ECONFLICT, "another rotation has replaced %s",
                            follow_old(m)->label.p);
    }
    return 0;
}

/* The hosts are stored, since a member replays earlier rosters after a restart, and frees its copy.
 */
static int predecessors_rebase(struct following *x, size_t i)
{
    const struct rotation_predecessor *old = &x->old[i];
    struct rotation_learned *l = &x->learned[i];
    struct rotation *r = &x->p.r;
    struct coa_contacts hosts = {0};
    int rv = l->epoch != 0 ? rotation_rebase(r, &r->moves[i],
                                             mk_arena_str(&r->arena, l->committee).p, l->rule)
                           : 0;

    if (rv != 0 || !rotation_needs_rebase(&r->moves[i], old) || old->roster.epoch <= l->epoch ||
        old->roster.epoch < rotation_named(x, &r->moves[i]).epoch)
        return rv;
    rv = rotation_find_contacts(r, &hosts, &r->moves[i], old->roster.peers,
                                coa_contacts_merge(x->f->hosts, rotation_hosts(r), &r->arena));
    if (rv != 0)
        return rv;
    l->epoch = old->roster.epoch;
    l->committee = mk_str_of(rotation_committee_text(hosts, &r->arena));
    l->rule = old->trust.rule;
    return rotation_rebase(r, &r->moves[i], l->committee.p, l->rule);
}

static struct rotation_seat_facts predecessors_seat_facts(const struct following *x,
                                                          const struct rotation_move *m)
{
    const struct mk_proposal_committee named = rotation_named(x, m), first = {named.deployment};
    const struct mk_roster *then = mk_seating_roster_at(x->f->node, &named);
    const struct mk_roster *next = &follow_new(m)->roster;
    struct mk_hosted own;

    return (struct rotation_seat_facts){
        .phase = rotation_move_phase(x, m),
        .carries = m->carries,
        .has_same_hosts = then != NULL && rotation_has_peers(then, next->peers),
        .is_first_host = mk_roster_has(next, x->self),
        .is_old_member = rotation_is_member(x, &own, follow_old(m)),
        .awaits_old_seat = mk_seating_roster_at(x->f->node, &first) != NULL &&
                           !mk_seating_is_done(x->f->node, &(struct mk_seating){first, x->self})};
}

static void predecessors_place_self(struct following *x, struct rotation_move *m,
                                    struct rotation_learned *io)
{
    const struct rotation_seat_facts f = predecessors_seat_facts(x, m);
    const enum rotation_seat stored = io->joins         ? ROTATION_SEAT_JOINS
                                      : io->keeps_hosts ? ROTATION_SEAT_KEEPS_HOSTS
                                                        : ROTATION_SEAT_AS_PROPOSED;
    const enum rotation_seat seat = rotation_next_seat(stored, &f);

    MK_ASSERT(seat >= stored); /* a release never takes a seat back */
    m->keeps_hosts = io->keeps_hosts = seat != ROTATION_SEAT_AS_PROPOSED;
    io->joins = seat == ROTATION_SEAT_JOINS;
    m->joins = io->joins && !f.is_first_host;
}

int rotation_look_at_predecessors(struct following *x)
{
    struct rotation *r = &x->p.r;
    const size_t n = x->memory.moves.n;
    int rv = 0;

    x->old = mk_arena_take(&r->arena, (n + 1) * sizeof *x->old);
    for (size_t i = 0; rv == 0 && i < n; i++) {
        if (r->moves[i].ends)
            x->old[i] = predecessors_find(x, &r->moves[i]);
        MK_ASSERT(x->old[i].is_marked || !x->old[i].successor.some);
        if (r->moves[i].carries)
            rv = predecessors_identify_winner(x, &r->moves[i]);
        if (rv == 0 && r->moves[i].carries)
            rv = predecessors_rebase(x, i);
    }
    for (size_t i = 0; rv == 0 && i < n; i++) {
        if (r->moves[i].ends && r->moves[i].starts)
            predecessors_place_self(x, &r->moves[i], &x->learned[i]);
    }
    return rv;
}
