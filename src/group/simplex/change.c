/* change.c - prepares a roster change before it is logged.
 *
 *   a verified proposal goes to all --> each lets the newcomers observe --> a newcomer that has
 *   caught up signs its Seat --> any member that has all Seats submits the Reconfigure
 *
 * Until then the change is only in memory. It is dropped if a newcomer or a quorum stays away. */
#include "group/admin/admin.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/wake.h"
#include "group/files/files.h"
#include "group/roster/roster.h"
#include "group/simplex/driver_int.h"
#include "state/statements.h"

#include <mosaik/cause.h>

#define CHANGE_ABSENT_MS 30000u
#define CHANGE_ABSENT_TRIPS 30u

struct mk_sx_change {
    struct mk_proposal proposal;
    struct mk_arena mem;
    struct mk_buf seats[MK_ROSTER_MAX]; /* encoded, by place on the next roster */
    uint64_t present_ns;                /* when all who are needed were last seen */
    uint64_t ask_ns;
    uint64_t probe; /* the round of reads.c that the signers must have answered */
    enum mk_trust_rule takes;
    bool is_submitted;
};

void mk_sx_change_close(struct mk_sx *x)
{
    struct mk_group *g = x->g;

    if (x->change == NULL)
        return;
    for (size_t i = 0; i < MK_ROSTER_MAX; i++)
        mk_buf_done(&x->change->seats[i]);
    mk_arena_done(&x->change->mem);
    mk_free(x->change);
    x->change = NULL;
    g->order.next_roster = NULL;
}

static void change_drop(struct mk_sx *x)
{
    mk_sx_change_close(x);
    mk_members_roster(x->g);
    mk_group_changed(x->g);
}

/* --- whether it can finish -------------------------------------------------------------------- */

/* A link outlives its peer for some seconds, so the last check asks for a fresh answer too. */
static bool change_can_sign(const struct mk_member *m, uint64_t probe)
{
    return mk_sx_can_sign(m) && m->g->simplex->peers[m->i].highest.round >= probe;
}

static int change_check_roster(struct mk_group *g, const struct mk_trust *trust,
                               const struct mk_roster *r, uint64_t probe, struct mk_fault *reterr)
{
    const struct mk_peer *absent = NULL;
    size_t signers = 0;

    for (const struct mk_peer *p = r->peers.v; p < r->peers.v + r->peers.n; p++) {
        const bool is_new = !mk_roster_has(&g->reseat.roster, p);
        const struct mk_link *l = mk_net_link(g->outer, p);

        if (is_new && l == NULL)
            return mk_fault_for(
                reterr, MK_EREFUSED, MK_CAUSE_MEMBER_UNLINKED,
                "roster: %.16s is new and has no link to the leader; start it first", MK_HEX(p));
        if (is_new && mk_link_protocols(l).newest < mk_state_level(g->st))
            return mk_fault(
                reterr, MK_EREFUSED,
                "roster: %.16s knows protocols up to %u, the group works at %u; upgrade it first",
                MK_HEX(p), mk_link_protocols(l).newest, mk_state_level(g->st));
        if (is_new || change_can_sign(mk_members_find(g, p), probe))
            signers++;
        else
            absent = p;
    }
    if (absent == NULL || signers >= mk_trust_quorum(trust, r))
        return 0;
    return mk_fault_for(
        reterr, MK_EREFUSED, MK_CAUSE_MEMBER_UNLINKED,
        "roster: the change could not finish: %zu members of the %s roster must sign, "
        "and %zu can; %.16s has no link to the leader or is still catching up; start it first",
        mk_trust_quorum(trust, r), r == &g->reseat.roster ? "present" : "next", signers,
        MK_HEX(absent));
}

static int change_check(struct mk_group *g, const struct mk_roster *next, enum mk_trust_rule takes,
                        uint64_t probe, struct mk_fault *reterr)
{
    struct mk_trust trust = *mk_state_trust(g->st);
    int rv;

    if (mk_state_would_raise(g->st, takes))
        trust.rule = MK_TRUST_TWO_THIRDS;
    rv = change_check_roster(g, &trust, &g->reseat.roster, probe, reterr);
    return rv != 0 ? rv : change_check_roster(g, &trust, next, probe, reterr);
}

/* --- requests --------------------------------------------------------------------------------- */

static bool change_is_prepared(const struct mk_sx *x, const struct mk_proposal *p)
{
    return x->change != NULL && mk_rosters_are_equal(&x->change->proposal.roster, &p->roster) &&
           x->change->takes == mk_proposal_takes(x->g->st, p);
}

/* Notes a verified request, and says whether it has come before in this epoch. */
static bool change_note_request(struct mk_sx *x, const struct mk_proposal *p)
{
    struct mk_buf *seen = &x->requests.ids, message = {0};
    struct mk_id id = MK_ZERO_ID; /* of a cancellation */

    if (x->requests.epoch != x->g->reseat.roster.epoch)
        mk_buf_done(seen);
    x->requests.epoch = x->g->reseat.roster.epoch;
    if (mk_group_proposal_valid(x->g, p)) {
        mk_trust_proposal_message(&message, &p->roster, mk_proposal_takes(x->g->st, p));
        id = mk_hash(mk_buf_bytes(&message));
        mk_buf_done(&message);
    }
    if (mk_id_among(&id, (const struct mk_id *)(const void *)seen->p, seen->n / sizeof id))
        return true;
    mk_buf_put(seen, &id, sizeof id);
    return false;
}

/* The owners' signatures have no date, so a liar can repeat any request of this epoch, as a member
 * or as a client. A repeat therefore never displaces a change that can finish. */
static bool change_admits(struct mk_sx *x, const struct mk_proposal *p)
{
    const struct mk_sx_change *c = x->change;

    return !change_note_request(x, p) || c == NULL || change_is_prepared(x, p) ||
           change_check(x->g, &c->proposal.roster, c->takes, 0, NULL) != 0;
}

static void change_begin(struct mk_sx *x, const struct mk_proposal *p)
{
    struct mk_group *g = x->g;

    if (change_is_prepared(x, p))
        return;
    change_drop(x);
    x->change = mk_alloc(sizeof *x->change);
    mk_datum_copy(&x->change->proposal, &mk_proposal_type, p, &x->change->mem);
    x->change->takes = mk_proposal_takes(g->st, p);
    x->change->probe = x->reads.round + 1;
    x->change->present_ns = mk_now(g->env);
    g->order.next_roster = &x->change->proposal.roster;
    for (size_t i = 0; i < p->roster.peers.n; i++)
        (void)mk_members_slot(g, &p->roster.peers.v[i]);
    mk_group_wake(g);
}

int mk_sx_change_submit(struct mk_sx *x, const struct mk_proposal *p, struct mk_fault *reterr)
{
    struct mk_group *g = x->g;
    int rv = 0;

    if (!change_admits(x, p))
        return mk_fault(reterr, MK_EREFUSED,
                        "roster: another change is under way; wait for it, or stop its new node");
    if (mk_group_proposal_valid(g, p)) {
        rv = change_check(g, &p->roster, mk_proposal_takes(g->st, p), 0, reterr);
        if (rv == 0)
            rv = mk_filestore_check_roster(g->files, &p->roster, MK_ROSTER_ACCEPT, reterr);
        if (rv == 0)
            change_begin(x, p);
    } else if (mk_state_is_paused(g->st) || (x->change != NULL && x->change->is_submitted)) {
        rv = mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_CHANGE_UNDER_WAY,
                          "roster: a member is being replaced"
                          ", and that change is in the log already; ask for another one after it");
    } else {
        change_drop(x);
    }
    if (rv == 0)
        mk_sx_send_all(x, &(struct mk_sx_message){mk_sx_message_Prepare, .u.prepare = *p});
    return rv;
}

static void change_offer_seat(struct mk_member *m)
{
    struct mk_group *g = m->g;
    const struct mk_logged e = mk_statement_seat(g->st, g->key, g->found.raft_id);

    (void)mk_sx_send(m, &(struct mk_sx_message){mk_sx_message_Seat, .u.seat = e.u.statement});
}

void mk_sx_change_received(struct mk_member *m, const struct mk_proposal *p)
{
    struct mk_group *g = m->g;

    if (!m->in_roster)
        return;
    if (!mk_group_proposal_valid(g, p)) {
        if (mk_prepare_is_cancel(g, p) && change_admits(g->simplex, p))
            change_drop(g->simplex);
    } else if (g->members.v[g->members.self]->in_roster) {
        if (change_admits(g->simplex, p))
            change_begin(g->simplex, p);
    } else if (mk_roster_has(&p->roster, mk_net_self(g->net)) &&
               mk_order_is(g, MK_ORDER_CAUGHT_UP)) {
        change_offer_seat(m);
    }
}

void mk_sx_change_seated(struct mk_member *m, const struct mk_signed_claim *seat)
{
    struct mk_sx_change *c = m->g->simplex->change;

    for (size_t i = 0; c != NULL && i < c->proposal.roster.peers.n; i++) {
        if (!mk_peer_eq(&c->proposal.roster.peers.v[i], &m->peer))
            continue;
        mk_buf_clear(&c->seats[i]);
        mk_encode(&c->seats[i], &mk_signed_claim_type, seat);
    }
}

/* --- steps ------------------------------------------------------------------------------------ */

/* Each Seat is used once, so a newcomer has answered shortly before the change is logged. */
static void change_try_to_log(struct mk_group *g, struct mk_sx_change *c)
{
    const struct mk_roster *next = &c->proposal.roster;
    struct mk_signed_claim seats[MK_ROSTER_MAX];
    struct mk_logged e = {mk_logged_Reconfigure, .u.reconfigure = {c->proposal, {seats, 0}}};
    struct mk_arena arena = {0};
    int rv = 0;

    for (size_t i = 0; i < next->peers.n && rv == 0; i++)
        if (!mk_roster_has(&g->reseat.roster, &next->peers.v[i]))
            rv = mk_decode(&seats[e.u.reconfigure.seats.n++], &mk_signed_claim_type,
                           mk_buf_bytes(&c->seats[i]), &arena, NULL);
    if (rv == 0 && mk_reconfigure_check(g->st, &e.u.reconfigure, NULL) == 0 &&
        mk_filestore_check_roster(g->files, next, MK_ROSTER_LOG, NULL) == 0 &&
        mk_order_submit(g, &e, NULL) == 0)
        c->is_submitted = true;
    for (size_t i = 0; i < next->peers.n && rv == 0; i++)
        mk_buf_clear(&c->seats[i]);
    mk_arena_done(&arena);
}

/* Returns whether all newcomers answer. */
static bool change_ask_newcomers(struct mk_group *g, struct mk_sx_change *c)
{
    const struct mk_sx_message msg = {mk_sx_message_Prepare, .u.prepare = c->proposal};
    const struct mk_peers *peers = &c->proposal.roster.peers;
    bool are_live = true;

    for (size_t i = 0; i < peers->n; i++) {
        struct mk_member *m = mk_members_slot(g, &peers->v[i]);

        if (mk_roster_has(&g->reseat.roster, &peers->v[i]) ||
            (mk_member_is_live(m) && mk_sx_send(m, &msg)))
            continue;
        mk_buf_clear(&c->seats[i]);
        are_live = false;
    }
    return are_live;
}

void mk_sx_change_turn(struct mk_sx *x)
{
    struct mk_sx_change *c = x->change;
    struct mk_group *g = x->g;
    const uint64_t now = mk_now(g->env);

    if (c == NULL)
        return;
    if (g->reseat.roster.epoch >= c->proposal.roster.epoch ||
        now >= c->present_ns + mk_members_patience_ns(g, CHANGE_ABSENT_MS, CHANGE_ABSENT_TRIPS)) {
        change_drop(x);
        return;
    }
    if (now >= c->ask_ns) {
        c->ask_ns = now + mk_sx_timeout_ns(x);
        if (change_ask_newcomers(g, c) &&
            change_check(g, &c->proposal.roster, c->takes, c->probe, NULL) == 0) {
            c->present_ns = now;
            c->probe = x->reads.round + 1;
            change_try_to_log(g, c);
        }
        x->reads.is_wanted = true;
        mk_group_wake(g);
    }
    mk_sx_wake_at(x, c->ask_ns);
}

void mk_sx_change_greet(struct mk_member *m)
{
    const struct mk_sx_change *c = m->g->simplex->change;

    if (c != NULL)
        (void)mk_sx_send(m,
                         &(struct mk_sx_message){mk_sx_message_Prepare, .u.prepare = c->proposal});
}
