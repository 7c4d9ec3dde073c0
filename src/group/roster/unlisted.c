/* unlisted.c - see unlisted.h.
 *
 * Only the leader enforces the rule, because the log is replayed without the ACL. That is enough:
 * under trust = "all" a leader is believed anyway, and under majority trust every member checks
 * that a quorum has signed each change. */
#include "group/roster/unlisted.h"

#include "collections/certificate.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "tickets/gate.h"

#include <mosaik/cause.h>

/* The first peer that `next` adds and the ACL does not list; NULL: none. */
static const struct mk_peer *unlisted_first(const struct mk_group *g,
                                            const struct mk_roster *present,
                                            const struct mk_roster *next)
{
    for (size_t i = 0; i < next->peers.n; i++)
        if (!mk_roster_has(present, &next->peers.v[i]) && mk_acl_omits(&g->acl, &next->peers.v[i]))
            return &next->peers.v[i];
    return NULL;
}

/* Signers are distinct: the type says so. */
static size_t unlisted_count_members(const struct mk_group *g, const struct mk_proposal *p)
{
    struct mk_buf message = {0};
    size_t n = 0;

    mk_trust_proposal_message(&message, &p->roster, mk_proposal_takes(g->st, p));
    for (size_t i = 0; i < p->signatures.n; i++) {
        const struct mk_peer_signature *s = &p->signatures.v[i];

        n += mk_roster_has(&g->reseat.roster, &s->peer) &&
             mk_verify(&s->peer, mk_buf_bytes(&message), &s->signature) == 0;
    }
    mk_buf_done(&message);
    return n;
}

static int unlisted_refuse_level(const struct mk_peer *peer, const struct mk_member *m,
                                 enum mk_cause cause, const char *advice, struct mk_fault *reterr)
{
    return mk_fault_for(
        reterr, MK_EREFUSED, cause,
        "roster: the ACL does not list %.16s, so the committee needs protocol %u to "
        "add it; member %.16s %s",
        MK_HEX(peer), MK_PROTOCOL_UNLISTED, MK_HEX(&m->peer), advice);
}

static int unlisted_check_level(const struct mk_group *g, const struct mk_roster *next,
                                const struct mk_peer *peer, struct mk_fault *reterr)
{
    for (unsigned i = 0; i < g->members.n && mk_state_level(g->st) < MK_PROTOCOL_UNLISTED; i++) {
        const struct mk_member *m = g->members.v[i];
        const uint16_t newest = i == g->members.self ? mk_net_protocols(g->net).newest : m->newest;

        if (!m->in_roster)
            continue;
        if (mk_member_is_live(m) && newest < MK_PROTOCOL_UNLISTED)
            return unlisted_refuse_level(peer, m, MK_CAUSE_REFUSED,
                                         "runs an older release: upgrade it first", reterr);
        if (!mk_member_is_live(m) && mk_roster_has(next, &m->peer))
            return unlisted_refuse_level(
                peer, m, MK_CAUSE_MEMBER_UNLINKED,
                MK_PHRASE_UNLINKED ": start it, or remove it in the same change", reterr);
    }
    return 0;
}

int mk_unlisted_check_proposal(const struct mk_group *g, const struct mk_proposal *p,
                               struct mk_fault *reterr)
{
    const struct mk_peer *peer = unlisted_first(g, &g->reseat.roster, &p->roster);

    if (peer == NULL)
        return 0;
    if (unlisted_count_members(g, p) < mk_group_quorum(g))
        return mk_fault(reterr, MK_EREFUSED,
                        "roster: the ACL does not list %.16s, so %zu of the %zu members must sign, "
                        "and the operator's key does not count; collect their signatures with "
                        "--message",
                        MK_HEX(peer), mk_group_quorum(g), g->reseat.roster.peers.n);
    return mk_order_is(g, MK_ORDER_TAKES_DUE) ? unlisted_check_level(g, &p->roster, peer, reterr)
                                              : 0;
}

int mk_unlisted_check_order(const struct mk_group *g, const struct mk_roster *present,
                            const struct mk_roster *next, struct mk_fault *reterr)
{
    const struct mk_peer *peer = unlisted_first(g, present, next);

    if (peer == NULL || mk_state_level(g->st) >= MK_PROTOCOL_UNLISTED)
        return 0;
    return mk_fault(
        reterr, MK_EREFUSED,
        "the ACL does not list %.16s, so the committee needs protocol %u to add it, and "
        "this member is at %u: run the command without it, and add it afterwards",
        MK_HEX(peer), MK_PROTOCOL_UNLISTED, mk_state_level(g->st));
}

bool mk_unlisted_replaces(const struct mk_member *m)
{
    const struct mk_roster *next = m->g->order.next_roster;

    /* The level would also admit an m that the operator alone has put on the roster. */
    if (mk_acl_omits(&m->g->acl, &m->peer) && !mk_roster_has(&m->g->plan.roster, &m->peer))
        return false;
    return next != NULL && !mk_member_is_live(m) && !mk_roster_has(next, &m->peer) &&
           unlisted_first(m->g, &m->g->reseat.roster, next) != NULL;
}
