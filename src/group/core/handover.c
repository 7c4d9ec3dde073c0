/* handover.c - see handover.h. */
#include "group/core/handover.h"

#include "group/core/order.h"
#include "group/core/restraints.h"
#include "state/access.h"

#include <internal/cleanup.h>

#include <string.h>

#define FACT_OPERATOR "operator" /* u8: changes of the operator so far, and the present one */
#define FACT_BYTES (1 + sizeof(struct mk_peer))
_Static_assert(MK_HANDOVERS_MAX + MK_ACCESS_OPERATORS_MAX <= UINT8_MAX, "the count is one byte");

int mk_group_hand_over(struct mk_group *g, const struct mk_handover *h, struct mk_fault *reterr)
{
    if (mk_state_founding(g->st) == NULL)
        return mk_fault(reterr, MK_ENOTLEADER, "this member has not applied the founding yet");
    MK_TRY(mk_group_check_serves(g, reterr));
    MK_TRY(mk_handover_check(g->st, h, reterr));
    if (g->operate.ignores_operator)
        return mk_fault(reterr, MK_EREFUSED, "handover: the committee has no operator any more");
    return mk_order_submit(g, &(struct mk_logged){mk_logged_Handover, .u.handover = *h}, reterr);
}

struct mk_handovers mk_group_handovers(const struct mk_group *g)
{
    return mk_state_handovers(g->st);
}

/* How many changes the stored operator follows; 0 leaves *ret as it is. */
static unsigned handover_stored(const struct mk_group *g, struct mk_opt_peer *ret)
{
    struct mk_bytes fact;

    if (mk_store_get(g->disk, &fact, FACT_OPERATOR) != 0 || fact.n != FACT_BYTES)
        return 0;
    ret->some = true;
    memcpy(ret->v.b, fact.p + 1, sizeof ret->v.b);
    return fact.p[0];
}

struct mk_opt_peer mk_group_operator(const struct mk_group *g)
{
    struct mk_opt_peer known = {0};

    if (g->found.known)
        known = g->found.founding.default_operator;
    handover_stored(g, &known);
    return known;
}

void mk_group_note_operator(struct mk_group *g)
{
    const size_t n = mk_state_handovers(g->st).n + mk_state_appointments(g->st);
    struct mk_opt_peer peer;
    uint8_t fact[FACT_BYTES] = {(uint8_t)n};
    uint64_t lsn = 0;

    if (n <= handover_stored(g, &peer))
        return;
    peer = mk_state_operator(g->st);
    memcpy(fact + 1, peer.v.b, sizeof peer.v.b);
    mk_store_set(g->disk, &lsn, FACT_OPERATOR, MK_BYTES(fact, sizeof fact));
}

bool mk_group_is_operator(const struct mk_group *g, const struct mk_peer *peer)
{
    const struct mk_opt_peer present = mk_group_operator(g);

    return present.some && mk_peer_eq(&present.v, peer) && !g->operate.ignores_operator;
}
