/* voters.c - bringing the Raft configuration in line with the seats (spec/committees.md, "Lost
 * disks", "Rosters in time").
 *
 * The log says whose Raft id is whose (rosters.c); the configuration says which ids vote.
 * Where they differ, the leader takes one step at a time, each when a majority of the voters that
 * remain has applied the step before. A step that must wait holds up no other:
 *
 *   a peer names another id than its seat's -----> Seat entry (its old id has no link then)
 *   an id without a seat, not linked or a learner > removed, unless prepare.c fills it
 *   the id of a seat, or of a peer to be filled -> learner
 *   a seated learner with nearly all of the log -> voter
 *   a voter without a seat, linked --------------> removed, once all seats vote
 *   that is the leader's own --------------------> it hands over to a seat that votes, before
 *             all but a promotion: a joiner knows the new roster alone; the next leader removes it
 *
 * So a lost disk costs no majority that was there before, and a peer that leaves goes last.
 * The new id is a voter in its own eyes only by the entry that makes it one, and it has
 * every entry before that one: it casts no vote before it has caught up.
 *
 * Failure modes: the leader goes between two steps: the next one sees the same difference.
 * The peer loses its disk again meanwhile: a new Seat, and the learner's id has no seat. */
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/raft/prepare.h"
#include "group/raft/raft_int.h"
#include "group/recovery/standing.h"

#define STEP_NS (20 * MK_MS) /* between looks while something is to be done */
#define SEAT_MS 500u

/* --- ids and peers -------------------------------------------------------------------------- */

static uint64_t voters_named_id(const struct mk_group *g, const struct mk_member *m)
{
    return m->i == g->members.self ? g->found.raft_id : m->up ? m->raft_id : 0;
}

static bool voters_is_seat(const struct mk_group *g, uint64_t id)
{
    for (size_t i = 0; i < g->reseat.roster.peers.n; i++)
        if (mk_state_seat(g->st, &g->reseat.roster.peers.v[i]) == id)
            return true;
    return false;
}

static bool voters_is_linked(const struct mk_group *g, uint64_t id)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->used && voters_named_id(g, g->members.v[i]) == id)
            return true;
    return false;
}

static bool voters_is_voter(const struct mk_configuration *c, uint64_t id)
{
    const struct mk_server *s = mk_configuration_find(c, id);

    return s != NULL && s->role == MK_SERVER_VOTER;
}

bool mk_voters_lost_disk(const struct mk_group *g, const struct mk_member *m)
{
    uint64_t seat = mk_state_seat(g->st, &m->peer);

    if (!m->up || m->raft_id == 0 || !m->in_roster || mk_state_founding(g->st) == NULL)
        return false;
    return seat != m->raft_id || !voters_is_voter(mk_consensus_configuration(g->drive.raft), seat);
}

/* --- what we are ------------------------------------------------------------------------------ */

static enum mk_group_state voters_present_state(const struct mk_group *g)
{
    const struct mk_configuration *c = mk_consensus_configuration(g->drive.raft);

    if (g->drive.role == MK_ROLE_LEADER)
        return MK_GROUP_LEADING;
    if (!g->members.v[g->members.self]->in_roster ||
        (g->reseat.ahead.epoch > g->reseat.roster.epoch &&
         !mk_roster_has(&g->reseat.ahead, mk_net_self(g->net))))
        return MK_GROUP_OUTSIDE; /* though it may vote until it is removed */
    if (voters_is_voter(c, g->found.raft_id))
        return g->rejoin.sign_wait && mk_state_tolerates_liars(g->st) ? MK_GROUP_JOINING
                                                                      : MK_GROUP_FOLLOWING;
    if (mk_state_seat(g->st, mk_net_self(g->net)) == g->found.raft_id)
        return MK_GROUP_JOINING;
    /* A change that takes a trust seats its new peers later, by their signatures. */
    if (mk_state_draft(g->st) != NULL && mk_state_seat(g->st, mk_net_self(g->net)) == 0)
        return MK_GROUP_JOINING;
    return MK_GROUP_LOST_DISK;
}

/* --- the leader's steps --------------------------------------------------------------------- */

/* Does it answer, and has it applied the last configuration, the seats and the roster? */
static bool voters_is_current(struct mk_group *g, uint64_t id)
{
    const struct mk_member *m = mk_member_of_raft(g, id);
    uint64_t since =
        mk_max(mk_state_membership_index(g->st), mk_consensus_changed_at(g->drive.raft));

    if (id == g->found.raft_id)
        return g->reseat.said >= since;
    return mk_member_is_live(m) && m->applied >= since;
}

/* This and the steps below return whether a configuration was proposed. */
static bool voters_change_to(struct mk_group *g, const struct mk_configuration *next)
{
    unsigned current = 0;
    uint64_t index;

    for (unsigned i = 0; i < next->n; i++)
        current +=
            next->servers[i].role == MK_SERVER_VOTER && voters_is_current(g, next->servers[i].id);
    return current > mk_configuration_voters(next) / 2 &&
           mk_consensus_change(g->drive.raft, &index, next, mk_drive_now_ms(g)) == 0;
}

static bool voters_remove_id(struct mk_group *g, uint64_t id)
{
    struct mk_configuration next = *mk_consensus_configuration(g->drive.raft);
    unsigned k = 0;

    for (unsigned i = 0; i < next.n; i++)
        if (next.servers[i].id != id)
            next.servers[k++] = next.servers[i];
    next.n = k;
    return voters_change_to(g, &next);
}

static bool voters_put_id(struct mk_group *g, uint64_t id, enum mk_server_role role)
{
    struct mk_configuration next = *mk_consensus_configuration(g->drive.raft);

    for (unsigned i = 0; i < next.n; i++)
        if (next.servers[i].id == id) {
            next.servers[i].role = role;
            return voters_change_to(g, &next);
        }
    if (next.n == MK_CONSENSUS_SERVERS_MAX)
        return false;
    next.servers[next.n++] = (struct mk_server){id, role};
    return mk_configuration_check(&next) == 0 && voters_change_to(g, &next);
}

/* An id that has no seat and is not about to get one. */
static bool voters_is_stray(struct mk_group *g, uint64_t id)
{
    const struct mk_member *m = mk_member_of_raft(g, id);

    if (id == g->found.raft_id || voters_is_seat(g, id))
        return false;
    if (m == NULL || m->in_roster)
        return m == NULL;
    /* A voter that goes on standby is removed first, and returns as a learner. */
    if (mk_standby_names(g, &m->peer))
        return voters_is_voter(mk_consensus_configuration(g->drive.raft), id);
    return !mk_rosters_expect(g, &m->peer);
}

static bool voters_all_vote(const struct mk_group *g)
{
    for (size_t i = 0; i < g->reseat.roster.peers.n; i++)
        if (!voters_is_voter(mk_consensus_configuration(g->drive.raft),
                             mk_state_seat(g->st, &g->reseat.roster.peers.v[i])))
            return false;
    return true;
}

/* Removes a stray id: one that helps to commit, or one that does not. All stay until a change is
 * certified, since they may have to sign it. */
static bool voters_remove_stray(struct mk_group *g, bool helpful, bool *ret_waits)
{
    const struct mk_configuration *c = mk_consensus_configuration(g->drive.raft);

    for (unsigned i = 0; i < c->n && mk_state_draft(g->st) == NULL; i++) {
        uint64_t id = c->servers[i].id;

        if (!voters_is_stray(g, id) ||
            helpful != (voters_is_voter(c, id) && voters_is_linked(g, id)))
            continue;
        *ret_waits = true;
        if (voters_remove_id(g, id))
            return true;
    }
    return false;
}

/* A new peer votes only once its roster is certified. It can then prove itself to a voter that
 * has missed the change. */
static bool voters_may_promote(struct mk_group *g, const struct mk_member *m)
{
    const struct mk_roster *before = mk_state_roster_before(g->st);

    return m->in_roster && (before == NULL || mk_roster_has(before, &m->peer)) &&
           voters_is_current(g, m->raft_id);
}

/* Adds a learner, or promotes one. */
static bool voters_advance(struct mk_group *g, bool *ret_waits)
{
    const struct mk_configuration *c = mk_consensus_configuration(g->drive.raft);

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];
        uint64_t id = m->raft_id;

        if (!m->up || id == 0 || voters_is_voter(c, id) ||
            !(m->in_roster ? mk_state_seat(g->st, &m->peer) == id : mk_rosters_expect(g, &m->peer)))
            continue;
        *ret_waits |= m->in_roster || mk_configuration_find(c, id) == NULL;
        if (mk_configuration_find(c, id) == NULL
                ? voters_put_id(g, id, MK_SERVER_LEARNER)
                : voters_may_promote(g, m) && voters_put_id(g, id, MK_SERVER_VOTER))
            return true;
    }
    return false;
}

bool mk_voters_can_seat(struct mk_member *m)
{
    struct mk_member_message ask = {.tag = mk_member_message_AskSeat, .u.ask_seat = m->raft_id};
    struct mk_group *g = m->g;

    if (!mk_state_tolerates_liars(g->st) || m->seat_signed == m->raft_id)
        return true;
    if (mk_now(g->env) >= m->ask_seat_ns) {
        m->ask_seat_ns = mk_now(g->env) + mk_members_patience_ns(g, SEAT_MS, 2);
        mk_member_send(m, &ask);
    }
    return false;
}

void mk_voters_seat(struct mk_member *m)
{
    struct mk_group *g = m->g;
    struct mk_seat seat = {m->peer, mk_state_seat(g->st, &m->peer), m->raft_id};
    struct mk_logged e = {.tag = mk_logged_Seat, .u.seat = seat};

    if (!mk_voters_can_seat(m))
        return;
    if (mk_state_tolerates_liars(g->st))
        e = (struct mk_logged){.tag = mk_logged_SignedSeat,
                               .u.signed_seat = {seat, m->seat_signature}};
    mk_level_propose(g, &e);
}

void mk_voters_signed(struct mk_group *g, struct mk_member *m, const struct mk_signature *s)
{
    struct mk_buf b = {0};

    mk_seat_message(&b, &g->deployment, m->raft_id);
    if (m->seat_signed != m->raft_id && mk_verify(&m->peer, mk_buf_bytes(&b), s) == 0) {
        m->seat_signed = m->raft_id;
        m->seat_signature = *s;
        g->voters.seat_ns = 0;
        mk_voters_look(g);
    }
    mk_buf_done(&b);
}

/* Seats the peers of the roster that name another id than their seat's. Returns whether there are
 * any. */
static bool voters_seat_all(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);
    const bool due =
        g->voters.seat_ns == 0 || now >= g->voters.seat_ns + mk_members_patience_ns(g, SEAT_MS, 2);
    bool any = false;

    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (!m->up || !m->in_roster || m->raft_id == 0 ||
            m->raft_id == mk_state_seat(g->st, &m->peer))
            continue;
        any = true;
        if (due) {
            g->voters.seat_ns = now;
            mk_voters_seat(m);
        }
    }
    return any;
}

/* We leave and the change is certified: the seat that leads from now on; 0: nobody can yet, or
 * we do not leave. */
static uint64_t voters_successor(const struct mk_group *g)
{
    const struct mk_configuration *c = mk_consensus_configuration(g->drive.raft);
    uint64_t best = 0, best_match = 0;

    if (voters_is_seat(g, g->found.raft_id) || mk_state_draft(g->st) != NULL)
        return 0;
    for (size_t i = 0; i < g->reseat.roster.peers.n; i++) {
        uint64_t id = mk_state_seat(g->st, &g->reseat.roster.peers.v[i]);
        uint64_t match = mk_consensus_match(g->drive.raft, id);

        if (!voters_is_voter(c, id) ||
            !mk_member_is_live(mk_members_find(g, &g->reseat.roster.peers.v[i])) ||
            match < best_match)
            continue;
        best = id;
        best_match = match;
    }
    return best;
}

/* Returns whether something remains to be done. */
static bool voters_step(struct mk_group *g)
{
    uint64_t id = voters_successor(g);
    bool waits = false;

    if (id != 0) {
        /* The only seat that votes so far may be too slow ever to take the lead. */
        if (!voters_advance(g, &waits))
            mk_consensus_transfer(g->drive.raft, id, mk_drive_now_ms(g));
        return true;
    }
    waits =
        voters_seat_all(g) || mk_state_draft(g->st) != NULL || !voters_is_seat(g, g->found.raft_id);
    return voters_remove_stray(g, /* helpful= */ false, &waits) || voters_advance(g, &waits) ||
           (voters_all_vote(g) && voters_remove_stray(g, /* helpful= */ true, &waits)) || waits;
}

void mk_voters_turn(struct mk_group *g)
{
    uint64_t now = mk_now(g->env);
    bool prepares, more;

    mk_standing_note(g, voters_present_state(g));
    if (now < g->voters.step_ns)
        return;
    prepares = mk_prepare_step(g);
    if (!mk_group_leads(g) || mk_order_has_ended(g))
        more = false;
    else if (!mk_consensus_ready(g->drive.raft) || mk_consensus_changing(g->drive.raft) != 0)
        more = true;
    else
        more = mk_state_founding(g->st) == NULL || voters_step(g);
    g->voters.step_ns = prepares || more ? now + STEP_NS : UINT64_MAX;
}

void mk_voters_look(struct mk_group *g)
{
    g->voters.step_ns = 0;
    mk_group_wake(g);
}

uint64_t mk_voters_deadline(const struct mk_group *g)
{
    return g->voters.step_ns;
}

/* --- slots ------------------------------------------------------------------------------------ */

/* A server of the configuration that is nobody's as far as we know: it may be that of any peer
 * that we had a slot for once. */
static bool voters_are_unaccounted(const struct mk_group *g)
{
    const struct mk_configuration *c =
        g->drive.raft == NULL ? NULL : mk_consensus_configuration(g->drive.raft);
    bool known = true;

    if (c == NULL)
        return true;
    for (unsigned k = 0; k < c->n && known; k++) {
        known = c->servers[k].id == g->found.raft_id;
        for (unsigned i = 0; i < g->members.n && !known; i++)
            known = g->members.v[i]->used &&
                    (g->members.v[i]->raft_id == c->servers[k].id ||
                     mk_state_seat(g->st, &g->members.v[i]->peer) == c->servers[k].id);
    }
    return !known;
}

/* A peer that leaves cannot keep its slot by naming the Raft id of one that stays. */
static bool voters_in_configuration(const struct mk_group *g, const struct mk_member *m)
{
    for (size_t i = 0; i < g->reseat.roster.peers.n; i++)
        if (mk_state_seat(g->st, &g->reseat.roster.peers.v[i]) == m->raft_id)
            return false;
    return g->drive.raft != NULL && m->raft_id != 0 &&
           mk_configuration_find(mk_consensus_configuration(g->drive.raft), m->raft_id) != NULL;
}

bool mk_voters_need(const struct mk_member *m)
{
    return (m->remembered && voters_are_unaccounted(m->g)) || voters_in_configuration(m->g, m);
}

/* The learners that are on standby. */
static unsigned voters_count_standby(const struct mk_group *g)
{
    const struct mk_configuration *c = mk_consensus_configuration(g->drive.raft);
    unsigned n = 0;

    for (size_t i = 0; i < g->standby.n; i++) {
        const struct mk_member *m = mk_members_find(g, &g->standby.v[i]);
        const struct mk_server *s = m != NULL ? mk_configuration_find(c, m->raft_id) : NULL;

        n += s != NULL && s->role == MK_SERVER_LEARNER && !m->in_roster;
    }
    return n;
}

bool mk_voters_are_settled(const struct mk_group *g)
{
    const struct mk_configuration *c;

    if (g->drive.raft == NULL || g->prepare.change != NULL || mk_state_draft(g->st) != NULL ||
        mk_state_founding(g->st) == NULL || mk_consensus_changing(g->drive.raft) != 0)
        return false;
    c = mk_consensus_configuration(g->drive.raft);
    if (c->n != g->reseat.roster.peers.n + voters_count_standby(g) ||
        mk_configuration_voters(c) != g->reseat.roster.peers.n)
        return false;
    for (size_t i = 0; i < g->reseat.roster.peers.n; i++)
        if (mk_configuration_find(c, mk_state_seat(g->st, &g->reseat.roster.peers.v[i])) == NULL)
            return false;
    return true;
}
