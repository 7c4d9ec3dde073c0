/* stating.c - the statements that a member makes in an untrusted log (state/statements.h).
 *
 * Each is repeated until the state shows it. Seats are the ordering's, and snapshots/snap_check.c
 * asks for this member's own snapshots.
 *
 * A Check costs every member a snapshot, and replaces one that is not written yet. So a member
 * supports another's request only once it has written the last, and after a pause. That bounds the
 * work which a faulty member can cause. */
#include "group/admin/admin.h"
#include "group/admin/insist.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/snapshots/snapshots.h"
#include "state/statements.h"

#define STATING_AGAIN_MS 500u
#define STATING_PAUSE_NS (2 * MK_S)
#define STATING_PAUSE_NS_PER_BYTE 250u /* of the last snapshot */

static const struct mk_claim *stating_own(const struct mk_group *g, enum mk_claim_tag topic)
{
    return mk_state_claim(g->st, mk_net_self(g->net), topic);
}

/* A member that knows nothing beyond the rules in force has nothing to state, unless it must take
 * back what an earlier process has stated. */
static bool stating_knows_is_due(const struct mk_group *g)
{
    const struct mk_claim *own = stating_own(g, mk_claim_Knows);
    const uint16_t newest = mk_net_protocols(g->net).newest;
    bool due =
        own != NULL ? mk_knows_protocol(&own->u.knows) != newest : newest > mk_state_level(g->st);
    size_t layer = 0;

    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner, layer++) {
        if (own == NULL)
            due |= mk_revise_offered(g, x) > x->revision;
        else
            due |= layer >= own->u.knows.revisions.n ||
                   own->u.knows.revisions.v[layer].revision != mk_revise_offered(g, x);
    }
    if (own != NULL && mk_knows_insists(&own->u.knows) != mk_insists(g))
        due |= mk_insist_is_ahead(g);
    return due && mk_group_may(g, MK_SNAPSHOT) && mk_order_is(g, MK_ORDER_CAUGHT_UP);
}

static bool stating_settled_is_due(const struct mk_group *g)
{
    return mk_state_held_roster(g->st) != NULL && stating_own(g, mk_claim_Settled) == NULL &&
           mk_group_may(g, MK_REPORT);
}

/* When it asks for a Check, for the operator or in support of another member. */
static uint64_t stating_check_ns(const struct mk_group *g)
{
    if (stating_own(g, mk_claim_Check) != NULL ||
        (g->stating.wanted_nonce == 0 && mk_state_n_claims(g->st, mk_claim_Check) == 0) ||
        !mk_snap_check_is_ready(g))
        return UINT64_MAX;
    return g->stating.wanted_nonce != 0 ? 0 : g->stating.support_ns;
}

uint64_t mk_stating_deadline(const struct mk_group *g)
{
    if (!mk_state_log_is_untrusted(g->st) || mk_state_founding(g->st) == NULL ||
        mk_state_draft(g->st) != NULL || !mk_order_is(g, MK_ORDER_READY) ||
        !mk_roster_has(mk_state_roster(g->st), mk_net_self(g->net)))
        return UINT64_MAX;
    return mk_max(g->stating.claim_ns,
                  stating_knows_is_due(g) || stating_settled_is_due(g) ? 0 : stating_check_ns(g));
}

static void stating_submit(struct mk_group *g, struct mk_claim claim)
{
    const struct mk_logged e = mk_statement_sign(g->st, g->key, claim);

    (void)mk_order_submit(g, &e, NULL);
}

static void stating_submit_knows(struct mk_group *g)
{
    struct mk_known_revision v[MK_MACHINE_LAYERS_MAX];
    struct mk_knows knows = {mk_net_protocols(g->net).newest, {v, 0}};

    for (const struct mk_machine *x = mk_state_machine(g->st); x != NULL; x = x->inner) {
        MK_ASSERT(knows.revisions.n < MK_MACHINE_LAYERS_MAX);
        v[knows.revisions.n++] = (struct mk_known_revision){
            mk_hash(mk_str_bytes(mk_str_of(x->ops->name))), mk_revise_offered(g, x)};
    }
    if (mk_insists(g))
        knows.protocol |= MK_KNOWS_INSISTS;
    stating_submit(g, (struct mk_claim){mk_claim_Knows, .u.knows = knows});
}

void mk_stating_turn(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);

    if (now < mk_stating_deadline(g))
        return;
    g->stating.claim_ns = now + mk_members_patience_ns(g, STATING_AGAIN_MS, 4);
    if (stating_knows_is_due(g))
        stating_submit_knows(g);
    if (stating_settled_is_due(g))
        stating_submit(g, (struct mk_claim){mk_claim_Settled});
    if (now >= stating_check_ns(g))
        stating_submit(g, (struct mk_claim){mk_claim_Check, .u.nonce = g->stating.wanted_nonce});
}

void mk_stating_want_check(struct mk_group *g, uint64_t nonce)
{
    if (nonce == 0)
        mk_snap_again(g);
    else if (nonce != g->level.check.nonce)
        g->stating.wanted_nonce = nonce;
    mk_group_wake(g);
}

void mk_stating_checked(struct mk_group *g, uint64_t nonce)
{
    if (nonce == g->stating.wanted_nonce)
        g->stating.wanted_nonce = 0;
    g->stating.support_ns =
        mk_now(g->env) + STATING_PAUSE_NS + STATING_PAUSE_NS_PER_BYTE * g->snap_take.bytes;
}
