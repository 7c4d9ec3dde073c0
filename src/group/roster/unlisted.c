/* unlisted.c - see unlisted.h.
 *
 * Only the leader enforces the rule, because the log is replayed without the ACL. That is enough:
 * under trust = "all" a leader is believed anyway, and under majority trust every member checks
 * that a quorum has signed each change. */
#include "group/roster/unlisted.h"

#include "collections/certificate.h"
#include "group/core/core.h"
#include "tickets/gate.h"

#include <internal/levels.h>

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

int mk_unlisted_check_level(const struct mk_group *g, const struct mk_roster *present,
                            const struct mk_roster *next, struct mk_fault *reterr)
{
    const struct mk_peer *peer = unlisted_first(g, present, next);

    if (peer == NULL || mk_state_level(g->st) >= MK_PROTOCOL_FLOOR)
        return 0;
    return mk_fault(reterr, MK_EREFUSED,
                    "the ACL does not list %.16s, and the committee is still migrating: run the "
                    "command without it, and add it afterwards",
                    MK_HEX(peer));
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
    return mk_unlisted_check_level(g, &g->reseat.roster, &p->roster, reterr);
}
