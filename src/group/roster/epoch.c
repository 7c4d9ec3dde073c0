/* Certifying a change of the roster (spec/committees.md, "Rosters in time").
 *
 *   Propose applied --> each member of the old or the new roster signs the change, with the
 *   heads as that entry left them, and sends the signature to all
 *   leader: majorities of both --> the Changed entry --> every member can give it to readers
 *
 * The bytes that are signed follow from the committed log and the recorded results, so signing
 * again after a restart is harmless. Certificates of the new epoch wait for the Changed entry:
 * before it, no reader could verify them. */
#include "base/planted.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/roster/roster.h"
#include "group/roster/switched.h"

#include <string.h>

#define EPOCH_AGAIN_MS 500u
#define NEWCOMERS_MS 5000u

static bool epoch_is_concerned(const struct mk_group *g, const struct mk_peer *peer)
{
    return mk_roster_has(mk_state_roster(g->st), peer) ||
           mk_roster_has(mk_state_roster_before(g->st), peer);
}

static void epoch_send_vouch(struct mk_group *g, struct mk_member *to)
{
    const struct mk_member *self = g->members.v[g->members.self];
    struct mk_member_message msg = {.tag = mk_member_message_Vouch,
                                    .u.vouch = {self->vouch_epoch, self->vouch}};

    if (to != NULL)
        mk_member_send(to, &msg);
    else
        mk_member_send_all(g, &msg);
}

static void epoch_vouch(struct mk_group *g, const struct mk_roster_change *draft)
{
    struct mk_member *self = g->members.v[g->members.self];
    struct mk_buf m = {0};

    MK_ASSERT_RULE(g->epoch.vouched != draft->roster.epoch && mk_group_may(g, MK_SIGN_CHANGE));
    mk_roster_change_message(&m, draft);
    mk_sign(g->key, mk_buf_bytes(&m), &self->vouch);
    mk_buf_done(&m);
    self->vouch_epoch = draft->roster.epoch;
    self->vouch_checked = true;
    g->epoch.vouched = draft->roster.epoch;
    mk_course_epoch(g, MK_COURSE_SIGNED, draft->roster.epoch);
    epoch_send_vouch(g, NULL);
}

/* Its signature under this change; one that is not good is forgotten. */
static bool epoch_vouches(struct mk_member *m, const struct mk_roster_change *draft)
{
    struct mk_buf b = {0};

    if (!m->used || m->vouch_epoch != draft->roster.epoch)
        return false;
    if (m->vouch_checked)
        return true;
    mk_roster_change_message(&b, draft);
    m->vouch_checked = mk_verify(&m->peer, mk_buf_bytes(&b), &m->vouch) == 0;
    mk_buf_done(&b);
    if (!m->vouch_checked)
        m->vouch_epoch = 0;
    return m->vouch_checked;
}

/* Rosters are sorted, so the list is. */
static size_t epoch_gather(struct mk_group *g, const struct mk_roster_change *draft,
                           const struct mk_roster *r, struct mk_peer_signature *v)
{
    size_t n = 0;

    for (size_t i = 0; i < r->peers.n; i++) {
        struct mk_member *m = mk_members_find(g, &r->peers.v[i]);

        if (m != NULL && epoch_vouches(m, draft))
            v[n++] = (struct mk_peer_signature){m->peer, m->vouch};
    }
    return n;
}

/* Under a trust a new peer signs only once it has the old roster's seals on its Seat, and those are
 * forgotten when the change is certified. It would then need a quorum of the others, which one more
 * failure takes away. So a new peer that answers is given a moment. */
static bool epoch_awaits_newcomers(struct mk_group *g, const struct mk_roster_change *draft)
{
    if (!mk_state_tolerates_liars(g->st))
        return false;
    if (g->epoch.awaited != draft->roster.epoch) {
        g->epoch.awaited = draft->roster.epoch;
        g->epoch.await_ns = mk_now(g->env) + mk_members_patience_ns(g, NEWCOMERS_MS, 10);
    }
    for (size_t i = 0; i < draft->roster.peers.n; i++) {
        struct mk_member *m = mk_members_find(g, &draft->roster.peers.v[i]);

        if (m != NULL && !mk_roster_has(mk_state_roster_before(g->st), &m->peer) &&
            (mk_member_is_live(m) || (!m->up && mk_net_link(g->outer, &m->peer) != NULL)) &&
            !epoch_vouches(m, draft))
            return mk_now(g->env) < g->epoch.await_ns;
    }
    return false;
}

static void epoch_assemble(struct mk_group *g, const struct mk_roster_change *draft)
{
    const struct mk_roster *old = mk_state_roster_before(g->st);
    struct mk_peer_signature a[MK_ROSTER_MAX], b[MK_ROSTER_MAX];
    const struct mk_roster_change *known = mk_removal_change(g, draft->roster.epoch);
    struct mk_roster_change c = *draft;

    if (known == NULL)
        known = mk_switched_change(g, draft->roster.epoch);
    if (mk_now(g->env) < g->epoch.change_ns)
        return;
    c.old = (struct mk_peer_signatures){a, epoch_gather(g, draft, old, a)};
    c.new = (struct mk_peer_signatures){b, epoch_gather(g, draft, &draft->roster, b)};
    if (known != NULL)
        c = *known;
    if (c.old.n < mk_trust_quorum(mk_state_trust(g->st), old) ||
        c.new.n < mk_trust_quorum(mk_state_trust(g->st), &draft->roster))
        return;
    if (known == NULL && epoch_awaits_newcomers(g, draft))
        return;
    if (mk_order_has_ended(g)) { /* Simplex will log it */
        mk_switched_learn(g, old, &c);
        return;
    }
    g->epoch.change_ns = mk_now(g->env) + mk_members_patience_ns(g, EPOCH_AGAIN_MS, 2);
    (void)mk_order_submit(g, &(struct mk_logged){mk_logged_Changed, .u.changed = c}, NULL);
}

static bool epoch_has_last_state(const struct mk_group *g)
{
    return mk_switch_phase(g) == MK_SWITCH_STORED || mk_switch_phase(g) == MK_SWITCH_READY;
}

void mk_epoch_turn(struct mk_group *g)
{
    const struct mk_roster_change *draft = mk_state_draft(g->st);

    if (draft == NULL || mk_group_is(g, MK_RESTRAINT_EPOCH_ENDED))
        return;
    /* The switch lets members drop their logs, so a quorum must have stored its state. */
    if (mk_order_has_ended(g) && !epoch_has_last_state(g))
        return;
    if (g->epoch.vouched != draft->roster.epoch && epoch_is_concerned(g, mk_net_self(g->net)) &&
        mk_group_may(g, MK_SIGN_CHANGE) && mk_results_may_sign_change(g) &&
        mk_rejoin_may_vouch(g, draft))
        epoch_vouch(g, draft);
    if (mk_order_is(g, MK_ORDER_TAKES_DUE) || mk_order_has_ended(g))
        epoch_assemble(g, draft);
}

void mk_epoch_greet(struct mk_group *g, struct mk_member *m)
{
    if (g->epoch.vouched != 0)
        epoch_send_vouch(g, m);
}

void mk_epoch_received(struct mk_group *g, struct mk_member *m, const struct mk_change_signature *s)
{
    if (m->vouch_epoch == s->epoch && m->vouch_checked)
        return;
    m->vouch_epoch = s->epoch;
    m->vouch = s->signature;
    m->vouch_checked = false;
    MK_ORDER_NOTIFY(g, MK_ORDER_SEATS);
}
