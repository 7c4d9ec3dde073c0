/* objections.c - why an owner must not agree to a rotation whose plan is valid: it conflicts with
 * what the node runs, or with what the old committees report. */
#include "rotation/internal.h"
#include "rotation/rosters.h"

#define OBJECTIONS_SKEW_MS 600000u

/* After a handover, the files still name the former operator. */
static int objections_check_operator(struct rotation *r, const struct coa_part *old,
                                     const struct mk_opt_peer *present)
{
    const struct mk_opt_peer *stated = &old->ref.operator;
    const bool handed_over =
        present->some && !(stated->some && mk_peer_eq(&stated->v, &present->v));

    if (handed_over ? rotation_key(r, present) != NULL : rotation_operates(r, old))
        return 0;
    return mk_fault(r->fault, MK_EREFUSED, "%s: its proposer is not its `operator`%s",
                    old->ref.role.p, handed_over ? ", since it has been handed over" : "");
}

bool rotation_same_committee(const struct mk_reference *a, const struct mk_reference *b)
{
    bool same = a->roster.peers.n == b->roster.peers.n && a->trust.rule == b->trust.rule &&
                a->trust.since == b->trust.since;

    for (size_t i = 0; same && i < a->roster.peers.n; i++)
        same = mk_peer_eq(&a->roster.peers.v[i], &b->roster.peers.v[i]);
    return same;
}

/* No id covers the hosts, the trust or the operator, and a node starts a deployment only once. So
 * it would keep the one that it has, and not the one that its owner is shown. */
static int objections_check_successor(struct rotation *r, const struct rotation_move *m,
                                      const struct mk_reference *running)
{
    const struct mk_reference *new = &m->change.after->component.reference;
    const bool same = mk_id_eq(&running->deployment, &new->deployment);
    const bool ours = rotation_key(r, &running->operator_) != NULL;

    if (!mk_id_eq(&running->stable_id, &new->stable_id) || m->change.after->component.is_module)
        return 0;
    if (!coa_change_stays(&m->change) && !(same && ours))
        return mk_fault(r->fault, MK_EREFUSED,
                        "the new %s has the stable id of an organism that this node runs, and that "
                        "the rotation does not replace; it needs another name",
                        new->label.p);
    if (same && !(ours && (m->carries || rotation_same_committee(running, new))))
        return mk_fault(r->fault, MK_EREFUSED,
                        "this node already runs the new %s with other hosts, trust or operator; if "
                        "that is from a withdrawn rotation, remove its folder from `releases` and "
                        "restart the node; otherwise it "
                        "must be another deployment, such as one with one more key in its ACL",
                        new->label.p);
    return 0;
}

int rotation_find_objection(struct rotation *r, const struct rotation_owner *owner,
                            const struct rotation_roster *present)
{
    int rv = 0;

    /* The date orders a node's releases, and shows whether a disk was lost since. */
    if (r->journal.started_ms > mk_wall_ms(owner->loop) + OBJECTIONS_SKEW_MS ||
        r->journal.started_ms <= owner->newest_ms)
        return mk_fault(r->fault, MK_EREFUSED,
                        "it is dated in the future, or before this node's last rotation; compare "
                        "this host's clock with the operator's");
    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (m->ends)
            rv = objections_check_operator(r, m->change.before, &present++->operator_);
        for (size_t i = 0; rv == 0 && m->starts && i < owner->n_running; i++)
            rv = objections_check_successor(r, m, &owner->running[i]);
    }
    return rv;
}
