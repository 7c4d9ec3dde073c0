/* operate.c - the protocol "operate": what an operator asks of one component's committee.
 *
 * Opening a conversation is the question, one Outcome the answer. Another roster, or a retirement,
 * carries its own authority (the signatures in the proposal); another leader, or a check, is
 * granted only to the present operator, and its members, as the link proves
 * them. */
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/group.h"
#include "group/admin/access.h"
#include "group/certificates/conflicts.h"
#include "group/core/handover.h"
#include "state/revision.h"
#include "state/state.h"
#include "state/retirement.h"
#include "node/host/newest.h"
#include "node/node.h"
#include "node/status.h"

#include <internal/outcome.h>
#include <internal/queries.h>
#include <mosaik/cause.h>

#include <stdio.h>

static void operate_on_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m; /* the question was the opening */
    mk_conv_close(c, MK_CLOSE_MALFORMED, "operate takes no further messages");
}

static const struct mk_conv_cbs conv_cbs = {.message = operate_on_message};

static int operate_transfer(struct mk_host *h, struct mk_conv *c, const struct mk_opt_peer *to,
                            struct mk_fault *fault)
{
    const struct mk_peer *asker = mk_link_peer(c->link);
    struct mk_group *g = h->group;
    int rv;

    if (!mk_group_obeys(g, asker))
        return mk_fault(
            fault, MK_EREFUSED,
            "only the operator or a member may move leadership; give the operator's key");
    rv = g->ordering->transfer(g, to->some ? &to->v : NULL,
                               mk_group_is_operator(g, asker) ? NULL : mk_members_find(g, asker));
    if (rv == MK_EREFUSED)
        return mk_fault(fault, rv,
                        "the others have lately taken the lead from that member; choose another, "
                        "or ask the leader with the operator's key");
    if (rv == MK_ENOTFOUND)
        return mk_fault(fault, rv, "that peer has no vote here; choose a voting member");
    if (rv != 0 && mk_order_is(g, MK_ORDER_LEADERLESS) && g->ordering->hub(g) != NULL)
        return mk_fault(fault, rv,
                        "that member is away or misses its turns, or the lead has moved too often; "
                        "see `coalition committee`, and try again");
    return rv == 0 ? 0 : mk_fault(fault, rv, "no leader is known here now");
}

static int operate_recover(struct mk_host *h, struct mk_conv *c, struct mk_fault *fault)
{
    struct mk_group_status s;
    int rv;

    if (mk_group_trust(h->group)->rule != MK_TRUST_ALL)
        return mk_fault(fault, MK_EREFUSED,
                        "under this trust a quorum of the members signs a recovery, and the "
                        "operator's key does not count");
    if (!mk_group_is_operator(h->group, mk_link_peer(c->link)))
        return mk_fault(fault, MK_EREFUSED, "a recovery needs the operator's key");
    mk_group_glance(h->group, &s);
    rv = mk_group_recover(h->group, fault);
    if (rv == 0)
        mk_node_log(h->of, h, "recovery", /* warning= */ true,
                    "the operator recovers the committee from this log; entries after %llu are "
                    "lost, if there were any",
                    (unsigned long long)s.last);
    return rv;
}

static int operate_recover_by(struct mk_host *h, const struct mk_operate_recover *r,
                              struct mk_fault *fault)
{
    int rv = mk_group_recover_by(h->group, &r->recovery, NULL, &r->signatures, fault);

    if (rv == 0)
        mk_node_log(h->of, h, "recovery", /* warning= */ true,
                    "the owners recover the committee from the log of %.16s; certified writes that "
                    "it lacks are lost",
                    MK_HEX(&r->recovery.survivor));
    return rv;
}

/* Evidence has hashes of commits, which the ACL may keep from strangers. */
static int operate_evidence(struct mk_host *h, struct mk_conv *c,
                            const struct mk_operate_evidence *e, bool set_aside, struct mk_buf *out,
                            struct mk_fault *fault)
{
    struct mk_buf message = {0};
    int rv;

    mk_conflicts_request(&message, &e->deployment, mk_link_peer(c->link), set_aside);
    rv = mk_verify(&e->by.peer, mk_buf_bytes(&message), &e->by.signature);
    mk_buf_done(&message);
    if (rv != 0 || !mk_group_obeys(h->group, &e->by.peer))
        return mk_fault(fault, MK_EREFUSED, "evidence takes the operator's key or a member's");
    return set_aside ? mk_group_conflicts_set_aside(h->group, &e->by.peer, fault)
                     : mk_group_conflict_file(h->group, out, e->number, fault);
}

/* A reason may quote private data. */
static int operate_failures(const struct mk_host *h, const struct mk_conv *c,
                            const struct mk_operate_evidence *e, struct mk_buf *out,
                            struct mk_fault *fault)
{
    const struct mk_machine *m = mk_state_own_machine(h->group->st);
    struct mk_buf message = {0};
    int rv;

    if (m->ops->query_hooks == NULL || m->ops->query_hooks->failures == NULL)
        return mk_fault(fault, MK_ENOTFOUND, "a built-in service keeps no failures of rules");
    mk_failures_request(&message, &e->deployment, mk_link_peer(c->link));
    rv = mk_verify(&e->by.peer, mk_buf_bytes(&message), &e->by.signature);
    mk_buf_done(&message);
    if (rv != 0 || !mk_group_is_operator(h->group, &e->by.peer))
        return mk_fault(fault, MK_EREFUSED,
                        "only the organism's operator may read its failures; give that key, or "
                        "read your own node's log");
    m->ops->query_hooks->failures(m, out);
    return 0;
}

static int operate_remove(struct mk_host *h, struct mk_buf *answer,
                          const struct mk_operate_remove *x, struct mk_fault *fault)
{
    struct mk_removal_progress progress;
    struct mk_arena arena = {0};
    int rv = mk_group_remove(h->group, &progress, &x->request, &x->signature, &arena, fault);

    if (rv == 0)
        mk_encode(answer, &mk_removal_progress_type, &progress);
    mk_arena_done(&arena);
    return rv;
}

/* Where anybody may read, the receipts name the writers anyway. A member that is behind may not
 * know the asker yet, so it says that first. */
static int operate_access(const struct mk_host *h, const struct mk_peer *asker,
                          struct mk_buf *answer, struct mk_fault *fault)
{
    struct mk_access_view view;
    struct mk_arena arena = {0};
    int rv = mk_group_access(h->group, &view, &arena, fault);

    if (rv == 0 && !mk_host_tells_writers(h, asker))
        rv = mk_fault(fault, MK_EREFUSED, "only its owners and its operator may list its writers");
    if (rv == 0)
        mk_encode(answer, &mk_access_view_type, &view);
    mk_arena_done(&arena);
    return rv;
}

static const struct mk_id *operate_deployment_of(const struct mk_operate *o)
{
    switch ((enum mk_operate_tag)o->tag) {
    case mk_operate_Propose:
        return &o->u.propose.deployment;
    case mk_operate_Transfer:
        return &o->u.transfer.deployment;
    case mk_operate_Retire:
        return &o->u.retire.deployment;
    case mk_operate_Handover:
        return &o->u.handover.successor.deployment;
    case mk_operate_Access:
        return &o->u.access;
    case mk_operate_Failures:
        return &o->u.failures.deployment;
    case mk_operate_Evidence:
        return &o->u.evidence.deployment;
    case mk_operate_SetAside:
        return &o->u.set_aside.deployment;
    case mk_operate_Remove:
        return &o->u.remove.request.deployment;
    case mk_operate_Check:
        return &o->u.check.deployment;
    case mk_operate_Recover:
        return &o->u.recover;
    case mk_operate_RecoverBy:
        return &o->u.recover_by.recovery.deployment;
    }
    return &MK_ZERO_ID;
}

static int operate_dispatch(struct mk_node *n, struct mk_conv *c, const struct mk_peer *asker,
                            const struct mk_operate *o, struct mk_buf *out, struct mk_fault *fault)
{
    struct mk_host *h = o->tag == mk_operate_Access ? mk_node_newest_host(n, &o->u.access)
                                                    : mk_node_host_of(n, operate_deployment_of(o));

    if (h == NULL)
        return mk_fault_for(fault, MK_ENOTFOUND, MK_CAUSE_NOT_RUN,
                            "that deployment is not run here");
    switch ((enum mk_operate_tag)o->tag) {
    case mk_operate_Propose:
        if (mk_group_proposal_valid(h->group, &o->u.propose.proposal))
            mk_host_dial_roster(h, &o->u.propose.proposal.roster);
        return mk_group_propose(h->group, &o->u.propose.proposal, fault);
    case mk_operate_Transfer:
        return operate_transfer(h, c, &o->u.transfer.to, fault);
    case mk_operate_Retire:
        return mk_group_retire(h->group, &o->u.retire.retire, fault);
    case mk_operate_Handover:
        return mk_group_hand_over(h->group, &o->u.handover, fault);
    case mk_operate_Access:
        return operate_access(h, asker, out, fault);
    case mk_operate_Failures:
        return operate_failures(h, c, &o->u.failures, out, fault);
    case mk_operate_Evidence:
        return operate_evidence(h, c, &o->u.evidence, /* set_aside= */ false, out, fault);
    case mk_operate_SetAside:
        return operate_evidence(h, c, &o->u.set_aside, /* set_aside= */ true, out, fault);
    case mk_operate_Remove:
        return operate_remove(h, out, &o->u.remove, fault);
    case mk_operate_Check:
        if (!mk_group_obeys(h->group, mk_link_peer(c->link)))
            return mk_fault(
                fault, MK_EREFUSED,
                "only the operator or a member may start a check; give the operator's key");
        return mk_group_check(h->group, o->u.check.nonce, fault);
    case mk_operate_Recover:
        return operate_recover(h, c, fault);
    case mk_operate_RecoverBy:
        return operate_recover_by(h, &o->u.recover_by, fault);
    }
    return mk_fault(fault, MK_EMALFORMED, "unknown question");
}

static unsigned operate_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                               char detail[MK_REASON_MAX])
{
    struct mk_node *n = mk_container_of(s, struct mk_node, operate);
    struct mk_arena arena = {0};
    struct mk_buf answer = {0};
    struct mk_fault fault = {{0}};
    struct mk_operate o;
    unsigned close = 0;
    const struct mk_peer asker = mk_asker_take(&first, c->link);
    int rv = mk_decode(&o, &mk_operate_type, first, &arena, &fault);

    c->cbs = &conv_cbs;
    if (rv != 0) {
        snprintf(detail, MK_REASON_MAX, "first message: %.200s", fault.text);
        close = MK_CLOSE_MALFORMED;
    } else {
        struct mk_buf out = {0};

        rv = operate_dispatch(n, c, &asker, &o, &out, &fault);
        if (rv == 0)
            mk_outcome_put(&answer, 0, "", (struct mk_bytes){0}, 0, mk_buf_bytes(&out));
        else
            mk_outcome_put_fault(&answer, rv, &fault);
        mk_buf_done(&out);
        if (mk_conv_send(c, mk_buf_bytes(&answer)) != 0)
            close = MK_CLOSE_TOO_LONG;
    }
    mk_buf_done(&answer);
    mk_arena_done(&arena);
    return close;
}

int mk_operate_serve(struct mk_node *n)
{
    n->operate.proto = "operate";
    n->operate.accept = operate_accept;
    return mk_net_serve(n->network->net, &n->operate);
}
