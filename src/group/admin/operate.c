/* What operators ask of a group: another roster, or its retirement.
 *
 * A proposal is verified where it arrives, by the rule of the log (rosters.c), and is then
 * submitted. The requester sees it done when the roster of that epoch
 * is the present one. Asking twice does no harm. */
#include "group/admin/admin.h"
#include "group/core/admission.h"
#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/roster/unlisted.h"
#include "state/carry.h"
#include "state/retirement.h"

#include <internal/carry.h>
#include <internal/cleanup.h>
#include <string.h>

bool mk_group_proposal_valid(const struct mk_group *g, const struct mk_proposal *p)
{
    return mk_proposal_check(g->st, p, NULL) == 0;
}

/* A committee that an unapproved peer keeps below the floor takes only changes that remove a
 * member. A dead host may have to go first, to leave a quorum. */
static int operate_check_takes(const struct mk_group *g, const struct mk_proposal *p,
                               struct mk_fault *reterr)
{
    const struct mk_roster *present = mk_state_roster(g->st);
    char why[MK_REASON_MAX];

    if (!mk_admission_explain_unapproved(g, why))
        return mk_group_check_serves(g, reterr);
    for (size_t i = 0; i < present->peers.n && mk_proposal_takes(g->st, p) == MK_TRUST_ALL; i++)
        if (!mk_roster_has(&p->roster, &present->peers.v[i]))
            return 0;
    return mk_fault(reterr, MK_EREFUSED, "%s", why);
}

int mk_group_propose(struct mk_group *g, const struct mk_proposal *p, struct mk_fault *reterr)
{
    const struct mk_logged e = {mk_logged_Propose, .u.propose = *p};
    int rv;

    MK_TRY(operate_check_takes(g, p, reterr));
    rv = mk_proposal_check(g->st, p, reterr);
    if (rv != 0)
        return mk_prepare_is_cancel(g, p) ? mk_order_submit(g, &e, reterr) : rv;
    /* An untrusted log would only begin a new epoch, which is for forced changes. */
    if (mk_state_tolerates_liars(g->st) && mk_proposal_takes(g->st, p) == MK_TRUST_MAJORITY)
        return mk_fault(reterr, MK_EREFUSED,
                        "roster: the committee has its trust since epoch %llu, and that is final",
                        (unsigned long long)mk_state_trust(g->st)->since);
    MK_TRY(mk_unlisted_check_proposal(g, p, reterr));
    if (mk_state_would_raise(g->st, mk_proposal_takes(g->st, p)))
        MK_TRY(mk_level_check_raise(g, reterr));
    return mk_order_submit(g, &e, reterr);
}

int mk_group_retire(struct mk_group *g, const struct mk_retire *r, struct mk_fault *reterr)
{
    int rv;

    MK_TRY(mk_group_check_serves(g, reterr));
    rv = mk_retire_check(g->st, r, reterr);
    if (rv == MK_EREFUSED && mk_state_founding(g->st) == NULL)
        return MK_ENOTLEADER; /* the caller asks again */
    if (rv != 0)
        return rv;
    return mk_order_submit(g, &(struct mk_logged){mk_logged_Retire, .u.retire = *r}, reterr);
}

struct mk_bytes mk_group_marker(const struct mk_group *g, bool *ret_over)
{
    *ret_over = g->operate.tick_reached || mk_state_over(g->st);
    return mk_state_marker(g->st);
}

void mk_group_tick_reached(struct mk_group *g)
{
    g->operate.tick_reached = true;
}

void mk_group_renew_heads(struct mk_group *g)
{
    mk_time_want(g);
}

bool mk_group_obeys(const struct mk_group *g, const struct mk_peer *peer)
{
    return mk_roster_has(&g->reseat.roster, peer) ||
           (mk_state_founding(g->st) != NULL && mk_group_is_operator(g, peer));
}

const struct mk_acl_composition *mk_group_acl(const struct mk_group *g)
{
    return &g->acl;
}

uint64_t mk_group_raised(const struct mk_group *g)
{
    return mk_state_raised(g->st);
}

const struct mk_trust *mk_group_trust(const struct mk_group *g)
{
    return mk_seals_trust(g);
}

const struct mk_roster_change *mk_group_change(const struct mk_group *g, uint64_t epoch)
{
    return mk_state_change(g->st, epoch);
}

bool mk_prepare_is_cancel(const struct mk_group *g, const struct mk_proposal *p)
{
    struct mk_buf message = {0};
    struct mk_roster same;
    bool authorised;

    if (g->order.next_roster == NULL || !mk_rosters_have_same_peers(&p->roster, &g->reseat.roster))
        return false;
    same = *g->order.next_roster;
    same.peers = g->reseat.roster.peers;
    mk_proposal_message(&message, &same);
    authorised = mk_state_authorises(g->st, mk_buf_bytes(&message), &p->signatures);
    mk_buf_done(&message);
    return authorised;
}
