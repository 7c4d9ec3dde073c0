/* role.c - elects the member that reports `leading`, on which services do what only one should do.
 *
 * The role has no power over the log. It goes round the roster by terms, as in Bracha's broadcast:
 *
 *   a member objects, and WANTS a later term --> more want it than may lie, so each BACKS it -->
 *   a quorum backs it, so each NAMES its member --> a quorum names that member, and it leads
 *
 * Each value follows from the members' last reports, and is sent when it changes. So nothing is
 * stored, a passing objection leaves no trace, and an idle group sends nothing. */
#include "group/core/core.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/simplex/driver_int.h"

#define ROLE_HAND_OVER_TIMEOUTS 8u
#define ROLE_AGREE_TIMEOUTS 4u
#define ROLE_LEAP_MAX 1024u /* terms, so that no report can use the numbers up */
#define ROLE_REQUEST_PAUSE_NS (10 * MK_S)
#define ROLE_REQUEST_BURST 8u
#define ROLE_BAR_NS (3600 * MK_S)

static struct mk_member *role_self(const struct mk_sx *x)
{
    return x->g->members.v[x->g->members.self];
}

static struct mk_sx_role *role_own(struct mk_sx *x)
{
    return &x->peers[x->g->members.self].role;
}

/* NULL: it has no slot. */
static struct mk_member *role_holder(const struct mk_sx *x, uint64_t term)
{
    MK_ASSERT(x->current->roster.peers.n > 0);
    return mk_members_find(x->g, &x->current->peers[(term - 1) % x->current->roster.peers.n]);
}

bool mk_sx_holds_term(const struct mk_member *m)
{
    const struct mk_sx *x = m->g->simplex;

    return x->role.term != 0 && role_holder(x, x->role.term) == m;
}

/* Of that place on the roster; zeros if the member does not answer. */
static const struct mk_sx_role *role_report(const struct mk_sx *x, size_t place)
{
    static const struct mk_sx_role none;
    const struct mk_member *m = mk_members_find(x->g, &x->current->peers[place]);

    return mk_member_is_live(m) ? &x->peers[m->i].role : &none;
}

/* The highest term that so many members back, or else want. 0: too few have reported. */
static uint64_t role_reached_by(const struct mk_sx *x, size_t members, bool counts_wants)
{
    uint64_t sorted[MK_ROSTER_MAX] = {0};

    MK_ASSERT(members >= 1 && members <= x->current->roster.peers.n);
    for (size_t i = 0; i < x->current->roster.peers.n; i++) {
        const struct mk_sx_role *r = role_report(x, i);
        const uint64_t term = mk_max(r->backs, counts_wants ? r->wants : 0);
        size_t at = i;

        for (; at > 0 && sorted[at - 1] < term; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = term;
    }
    return sorted[members - 1];
}

static bool role_is_named(const struct mk_sx *x, const struct mk_member *m)
{
    unsigned n = 0;

    for (size_t i = 0; m != NULL && i < x->current->roster.peers.n; i++)
        n += mk_peer_eq(&role_report(x, i)->names, &m->peer);
    return n >= mk_sx_quorum(x->current);
}

struct mk_member *mk_sx_hub(struct mk_group *g)
{
    const struct mk_sx *x = g->simplex;
    struct mk_member *m;

    if (x->role.term == 0 || !mk_sx_is_available(x))
        return NULL;
    m = role_holder(x, x->role.term);
    /* Its drivers would repeat what others did, or follow rules that are about to end. */
    if (m == role_self(x) && (x->reads.goal == 0 || mk_group_is(g, MK_RESTRAINT_BEGINNING)))
        return NULL;
    return mk_sx_can_sign(m) && role_is_named(x, m) ? m : NULL;
}

/* --- objections ------------------------------------------------------------------------------- */

static bool role_is_fit(const struct mk_member *m)
{
    return mk_sx_can_sign(m) && !mk_sx_misses_turns(m);
}

/* The next term of another fit member among those slots, as bits. 0: there is none. */
static uint64_t role_next(const struct mk_sx *x, uint64_t slots)
{
    for (uint64_t term = x->role.term + 1; term < x->role.term + x->current->roster.peers.n;
         term++) {
        const struct mk_member *m = role_holder(x, term);

        if (role_is_fit(m) && (slots >> m->i & 1) != 0)
            return term;
    }
    return 0;
}

/* After a restart, a member may hear too few of those who back the present term. */
static uint64_t role_term_to_join(struct mk_sx *x, const struct mk_member *holder)
{
    const uint64_t now = mk_now(x->g->env);
    const uint64_t highest = role_reached_by(x, 1, false);

    if (highest == x->role.term || role_is_named(x, holder)) {
        x->role.join_ns = 0;
        return 0;
    }
    if (x->role.join_ns == 0)
        x->role.join_ns = now + ROLE_AGREE_TIMEOUTS * mk_sx_timeout_ns(x);
    if (now >= x->role.join_ns)
        return mk_min(highest, x->role.term + ROLE_LEAP_MAX);
    mk_sx_wake_at(x, x->role.join_ns);
    return 0;
}

/* 0: this member has no objection. */
static uint64_t role_wanted(struct mk_sx *x)
{
    const struct mk_member *holder = role_holder(x, x->role.term);
    const uint64_t joined = role_term_to_join(x, holder);
    const struct mk_sx_role *its;

    if (joined != 0)
        return joined;
    x->role.objects =
        !role_is_fit(holder) || (holder != role_self(x) && mk_sx_duties_are_overdue(x));
    if (x->role.objects)
        return role_next(x, UINT64_MAX);
    if (mk_now(x->g->env) < x->role.offer_ns) {
        mk_sx_wake_at(x, x->role.offer_ns);
        return x->role.offered;
    }
    if (holder == role_self(x))
        return 0;
    /* A holder that names itself and wants a later term is handing over. */
    its = &x->peers[holder->i].role;
    if (its->wants <= x->role.term || !mk_peer_eq(&its->names, &holder->peer))
        return 0;
    /* It may not always choose, or two liars would choose each other. */
    if (its->wants < x->role.term + x->current->roster.peers.n && mk_sx_duties_rounds(x) % 2 == 0 &&
        role_is_fit(role_holder(x, its->wants)))
        return its->wants;
    return role_next(x, UINT64_MAX);
}

/* --- the turn --------------------------------------------------------------------------------- */

static bool role_eq(const struct mk_sx_role *a, const struct mk_sx_role *b)
{
    return a->wants == b->wants && a->backs == b->backs && mk_peer_eq(&a->names, &b->names);
}

/* A running holder that the others have replaced must not get the role back by asking. */
static void role_begin_term(struct mk_sx *x, uint64_t term)
{
    const struct mk_member *old = x->role.term != 0 ? role_holder(x, x->role.term) : NULL;

    if (old != NULL && old != role_self(x) && mk_sx_can_sign(old)) {
        if (x->role.objects)
            x->role.barred_ns[old->i] = mk_now(x->g->env) + ROLE_BAR_NS;
        else if (!x->role.was_offered)
            x->role.ousted_ns[old->i] = mk_now(x->g->env) + ROLE_BAR_NS;
    }
    x->role.term = term;
    x->role.offer_ns = x->role.join_ns = 0;
    x->role.was_offered = x->role.objects = false;
    mk_sx_duties_pass_on(x);
}

static void role_decide(struct mk_sx *x)
{
    const size_t n = x->current->roster.peers.n, quorum = mk_sx_quorum(x->current);
    struct mk_sx_role *own = role_own(x);
    uint64_t term;

    own->backs = mk_max(own->backs, 1);
    if (role_reached_by(x, quorum, false) == 0) {
        *own = (struct mk_sx_role){.backs = own->backs};
        x->role.join_ns = 0;
        return;
    }
    own->backs = role_reached_by(x, n - quorum + 1, true);
    term = role_reached_by(x, quorum, false);
    if (term != x->role.term)
        role_begin_term(x, term);
    own->names =
        mk_sx_can_sign(role_self(x)) ? x->current->peers[(term - 1) % n] : (struct mk_peer){0};
    own->wants = role_wanted(x);
}

static void role_tell(struct mk_sx *x)
{
    const struct mk_sx_message msg = {mk_sx_message_Role, .u.role = *role_own(x)};

    for (unsigned i = 0; i < x->g->members.n; i++) {
        if (!x->g->members.v[i]->up || role_eq(&x->peers[i].told_role, &msg.u.role))
            continue;
        if (mk_sx_send(x->g->members.v[i], &msg))
            x->peers[i].told_role = msg.u.role;
        else
            mk_sx_wake_at(x, mk_now(x->g->env) + MK_SX_POLL_NS);
    }
}

void mk_sx_role_received(struct mk_member *m, const struct mk_sx_role *r)
{
    struct mk_sx *x = m->g->simplex;
    struct mk_sx_peer *p = &x->peers[m->i];

    if (r->wants > r->backs && mk_peer_eq(&r->names, &m->peer)) {
        x->role.was_offered |= x->current != NULL && mk_sx_holds_term(m);
        x->role.ousted_ns[m->i] = 0; /* the others' reports have overtaken its offer */
    }
    if (p->role.backs == 0) /* it may have dropped ours, while its log was not open */
        p->told_role = (struct mk_sx_role){0};
    p->role = *r;
}

void mk_sx_role_turn(struct mk_sx *x)
{
    const struct mk_sx_role before = *role_own(x);
    const struct mk_member *hub;

    if (x->current == NULL)
        return;
    mk_sx_duties_turn(x);
    role_decide(x);
    role_tell(x);
    if (!role_eq(&before, role_own(x)))
        mk_group_wake(x->g);
    hub = mk_sx_hub(x->g);
    if (hub != x->role.hub)
        mk_group_changed(x->g);
    x->role.hub = hub;
}

/* --- handing over ----------------------------------------------------------------------------- */

static void role_offer(struct mk_sx *x, uint64_t term)
{
    if (term == 0 || mk_now(x->g->env) < x->role.offer_ns)
        return;
    x->role.offered = term;
    x->role.offer_ns = mk_now(x->g->env) + ROLE_HAND_OVER_TIMEOUTS * mk_sx_timeout_ns(x);
    mk_group_wake(x->g);
}

void mk_sx_role_step_aside(struct mk_sx *x, uint64_t slots)
{
    if (mk_order_is_hub(x->g))
        role_offer(x, role_next(x, slots));
}

/* Counts another member's request, and takes the barred slots out of those that it asks for. */
static int role_admit_request(struct mk_sx *x, uint64_t *io_slots, const struct mk_member *asker)
{
    const uint64_t now = mk_now(x->g->env);
    const uint64_t paid_ns = mk_max(now, x->role.request_ns[asker->i]) + ROLE_REQUEST_PAUSE_NS;

    for (unsigned i = 0; i < x->g->members.n; i++)
        if (now < mk_max(x->role.barred_ns[i], x->role.ousted_ns[i]))
            *io_slots &= ~(UINT64_C(1) << i);
    if (role_next(x, *io_slots) == 0)
        return MK_EREFUSED;
    if (paid_ns > now + ROLE_REQUEST_BURST * ROLE_REQUEST_PAUSE_NS ||
        mk_sx_duties_rounds(x) > 0) /* each change would make that work begin again */
        return MK_ENOTLEADER;
    x->role.request_ns[asker->i] = paid_ns;
    return 0;
}

int mk_sx_role_transfer(struct mk_group *g, const struct mk_peer *to, const struct mk_member *asker)
{
    struct mk_sx *x = g->simplex;
    struct mk_member *hub = mk_sx_hub(g);
    const struct mk_member *next = to != NULL ? mk_members_find(g, to) : NULL;
    uint64_t slots = to == NULL ? UINT64_MAX : next != NULL ? UINT64_C(1) << next->i : 0;
    struct mk_member_message msg = {.tag = mk_member_message_Transfer};
    const bool is_trusted = asker == NULL || asker == role_self(x);
    int rv;

    if (hub == NULL)
        return MK_ENOTLEADER;
    if (next == hub)
        return 0;
    if (role_next(x, slots) == 0)
        return to != NULL && (next == NULL || !next->in_roster) ? MK_ENOTFOUND : MK_ENOTLEADER;
    rv = is_trusted ? 0 : role_admit_request(x, &slots, asker);
    if (rv != 0)
        return rv;
    /* Elsewhere than at the holder this is an objection, so enough of them need no consent. */
    if (is_trusted || hub == role_self(x))
        role_offer(x, role_next(x, slots));
    if (hub == role_self(x))
        return 0;
    msg.u.transfer = (struct mk_opt_peer){true, role_holder(x, role_next(x, slots))->peer};
    return mk_member_send(hub, &msg) ? 0 : MK_ENOTLEADER;
}
