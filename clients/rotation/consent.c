/* consent.c - whether a node takes part in a rotation.
 *
 * Its owner's decision always counts. Without one, a quorum decides for it, but only if the node
 * goes on running the same rules with the same hosts. */
#include "rotation/following.h"

#include <internal/code_key.h>
#include <internal/freed.h>

/* The content of an Atlas and a Chronicle changes with every list of members. A WebAssembly
 * organism that starts empty returns to its first module, which need not be the one in force. */
static bool consent_keeps_rules(const struct rotation *r, const struct rotation_move *m)
{
    const struct coa_component *old = &m->change.before->component;
    const struct coa_component *new = &m->change.after->component;

    if (new->is_module)
        return new->kind == COA_ATLAS || new->kind == COA_CHRONICLE ||
               mk_bytes_eq(coa_module_body(&r->before.file.config, new->kind)->content,
                           coa_module_body(&r->after.file.config, new->kind)->content);
    if (rotation_becomes_module(&m->change))
        return false;
    return m->carries ||
           (old->organism != NULL && new->organism != NULL &&
            mk_bytes_eq(old->organism->config.content, new->organism->config.content) &&
            !coa_code_of(NULL, new->organism->config.content));
}

bool rotation_needs_own_consent(const struct rotation *r, const struct mk_peer *host)
{
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->starts && (m->joins || mk_roster_has(&follow_new(m)->roster, host)) &&
            !(m->ends && consent_keeps_rules(r, m)))
            return true;
    }
    return rotation_starts_signers(r) && mk_roster_has(&r->after.issuer.roster, host) &&
           !rotation_same_committee(&r->before.issuer, &r->after.issuer);
}

static bool consent_has_quorum(const struct following *x, const struct mk_roster *roster,
                               const struct mk_trust *trust)
{
    return roster != NULL && mk_proposal_count(x->record, roster) >= mk_trust_quorum(trust, roster);
}

/* An earlier roster counts only if this node saw its quorum while it was in force. Otherwise a
 * proposer could name the epoch in which it was the only host. */
static bool consent_is_given(struct following *x, const struct rotation_move *m)
{
    const struct rotation_predecessor *old = &x->old[m - x->p.r.moves];
    struct rotation_learned *l = &x->learned[m - x->p.r.moves];
    const struct mk_proposal_committee then = {follow_old(m)->deployment, l->decided};
    struct mk_hosted own;
    const bool is_current = mk_hosted_state(x->f->node, &own, &then.deployment) && !own.replaying &&
                            own.roster->epoch == old->roster.epoch;

    if (is_current && consent_has_quorum(x, own.roster, &own.trust)) {
        l->decided = own.roster->epoch;
        return true;
    }
    /* A marker shows a quorum's consent, unless the operator alone can sign one. That matters only
     * to a host that has a seat and has not followed yet. */
    if (rotation_has_succeeded(x, m) &&
        (old->trust.rule != MK_TRUST_ALL || l->decided != 0 || old->roster.peers.n == 0 ||
         m->joins || consent_has_quorum(x, &old->roster, &old->trust)))
        return true;
    return is_current && l->decided != 0 &&
           consent_has_quorum(x, mk_seating_roster_at(x->f->node, &then), &own.trust);
}

static bool consent_has_run(const struct following *x, const struct rotation_move *m)
{
    const struct mk_id *old = &follow_old(m)->deployment;

    return mk_seating_roster_at(x->f->node, &(struct mk_proposal_committee){*old}) != NULL ||
           mk_node_has_freed(x->f->node, old);
}

bool rotation_is_decided(struct following *x)
{
    const struct rotation *r = &x->p.r;
    size_t given = 0;
    size_t asked = 0;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->ends && consent_has_run(x, m)) {
            asked++;
            given += consent_is_given(x, m);
        }
    }
    return asked > 0 && given == asked;
}

static bool consent_drops_trust(const struct following *x, const struct rotation_move *m)
{
    const uint64_t epoch = mk_max(rotation_named(x, m).epoch, 1);

    return mk_trust_tolerates_liars(&x->old[m - x->p.r.moves].trust, epoch) &&
           !mk_trust_tolerates_liars(&follow_new(m)->trust, 1);
}

/* The old files are the proposer's, so what the node runs now is taken from the node. */
static bool consent_keeps_hosts(const struct following *x)
{
    const struct rotation *r = &x->p.r;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        const bool has_run = m->ends && consent_has_run(x, m);

        if (!m->starts || !(has_run || mk_roster_has(&follow_new(m)->roster, x->self)))
            continue;
        if (!has_run || !m->keeps_hosts || consent_drops_trust(x, m))
            return false;
    }
    return !rotation_starts_signers(r) || !mk_roster_has(&r->after.issuer.roster, x->self) ||
           x->f->has_elsewhere(x->f->arg, &r->before.issuer.deployment);
}

bool rotation_takes_part(struct following *x, bool is_decided)
{
    const struct mk_proposal_decision *own = mk_proposal_decision_of(x->record, x->self);

    if (own != NULL)
        return own->agrees && (is_decided || !x->p.r.is_detached);
    /* The release outlives the node's data, and with that the record of what it ran before. */
    if (x->phase == ROTATION_NODE_COMPLETE)
        return true;
    return is_decided && !rotation_needs_own_consent(&x->p.r, x->self) && consent_keeps_hosts(x);
}
