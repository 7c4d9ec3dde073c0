/* Bringing the Raft configuration in line with the seats (spec/committees.md, "Lost disks",
 * "Rosters in time").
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
 * A member that is behind, or blank, is given the chain of epochs by any peer that it links with:
 * it checks it as a reader does, and then links with peers that its own log does not know yet.
 * Where nobody is left whom it knows, lineage.c does the same among strangers.
 *
 * What a member knows of rosters is a fact of its store before it says that it applied it:
 * after a crash of all it must know whom to link with before it knows what is committed.
 *
 * Failure modes: the leader goes between two steps: the next one sees the same difference.
 * The peer loses its disk again meanwhile: a new Seat, and the learner's id has no seat. */
#include "group/roster/ended.h"
#include "group/group_int.h"
#include "group/raft/prepare.h"
#include "group/raft/standby.h"
#include "group/raft/removal/removal.h"
#include "group/certificates/seals.h"
#include "group/core/written.h"
#include "group/core/admission.h"

#include <string.h>

#define FACT_PEERS "peers"   /* 32 bytes each: peers with slots, leaving ones too */
#define STEP_NS (20 * MK_MS) /* between looks while something is to be done */
#define SEAT_MS 500u

/* --- what is known, durably ------------------------------------------------------------- */

void mk_reseat_init(struct mk_group *g)
{
    g->reseat.roster = g->plan.roster;
}

/* Those of a roster that was applied before the crash get slots: links come first. */
void mk_reseat_open(struct mk_group *g)
{
    struct mk_bytes pc;
    struct mk_reader r;

    if (mk_store_get(g->disk, &pc, FACT_PEERS) == 0) {
        r = (struct mk_reader){pc.p, pc.n, false};
        while (r.n >= sizeof(struct mk_peer)) {
            struct mk_peer peer;
            struct mk_member *m;

            memcpy(peer.b, mk_read_bytes(&r, sizeof peer.b).p, sizeof peer.b);
            m = mk_members_slot(g, &peer);
            if (m != NULL)
                m->remembered = true;
        }
    }
    if (mk_store_get(g->disk, &pc, FACT_ROSTER) != 0)
        return;
    pc.p = mk_arena_copy(&g->reseat.ahead_mem, pc.p, pc.n);
    if (mk_decode(&g->reseat.ahead, &mk_roster_type, pc, &g->reseat.ahead_mem, NULL) != 0)
        memset(&g->reseat.ahead, 0, sizeof g->reseat.ahead);
    mk_members_roster(g);
}

static void reseat_store_roster(struct mk_group *g, const struct mk_roster *r, uint64_t *ret_lsn)
{
    struct mk_buf pc = {0};

    mk_encode(&pc, &mk_roster_type, r);
    mk_store_put(g->disk, ret_lsn, FACT_ROSTER, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
}

static void reseat_store_peers(struct mk_group *g)
{
    struct mk_buf b = {0};

    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->used)
            mk_buf_put(&b, g->members.v[i]->peer.b, sizeof g->members.v[i]->peer.b);
    mk_store_put(g->disk, NULL, FACT_PEERS, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

static const struct mk_roster_change *reseat_change(const struct mk_group *g, uint64_t epoch)
{
    const struct mk_roster_change *applied = mk_state_change(g->st, epoch);

    return applied != NULL ? applied : mk_ended_change(g, epoch);
}

/* What a member that is behind does not know. */
static void reseat_give_chain(struct mk_group *g, struct mk_member *m)
{
    const struct mk_roster_change *c;

    for (uint64_t e = m->epoch + 1; (c = reseat_change(g, e)) != NULL; e++) {
        struct mk_member_message msg = {.tag = mk_member_message_Changed, .u.changed = *c};

        if (!mk_member_send(m, &msg))
            return;
        m->epoch = e;
    }
}

void mk_reseat_certified(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self && g->members.v[i]->up)
            reseat_give_chain(g, g->members.v[i]);
    mk_reseat_look(g);
}

const struct mk_roster *mk_reseat_newest(const struct mk_group *g)
{
    return g->reseat.ahead.epoch > g->reseat.roster.epoch ? &g->reseat.ahead : &g->reseat.roster;
}

uint64_t mk_reseat_epoch(const struct mk_group *g)
{
    return mk_reseat_newest(g)->epoch;
}

int mk_reseat_learn(struct mk_group *g, const struct mk_roster_change *c, struct mk_fault *reterr)
{
    struct mk_buf pc = {0};
    const void *copy;
    struct mk_trust trust = *mk_trusted_at(g, mk_reseat_epoch(g));
    int rv = mk_trust_check_change(&trust, c, mk_reseat_newest(g), reterr);

    if (rv != 0)
        return rv;
    if (c->roster.epoch - g->plan.roster.epoch >= MK_READER_EPOCHS_MAX)
        return mk_fault(reterr, MK_ELIMIT, "more than %u epochs", MK_READER_EPOCHS_MAX);
    mk_ended_learn(g, mk_reseat_newest(g), c);
    mk_removal_learn(g, mk_reseat_newest(g), c);
    mk_snap_judge_learn(g, mk_reseat_newest(g), c);
    mk_trusted_learn(g, c);
    mk_encode(&pc, &mk_roster_type, &c->roster);
    mk_arena_done(&g->reseat.ahead_mem); /* of the one before */
    copy = mk_arena_copy(&g->reseat.ahead_mem, pc.p, pc.n);
    rv = mk_decode(&g->reseat.ahead, &mk_roster_type, MK_BYTES(copy, pc.n), &g->reseat.ahead_mem,
                   NULL);
    MK_ASSERT(rv == 0);
    mk_buf_done(&pc);
    reseat_store_roster(g, &g->reseat.ahead, NULL);
    mk_course_epoch(g, MK_COURSE_SHOWN, g->reseat.ahead.epoch);
    mk_members_roster(g);
    mk_admission_roster_changed(g);
    mk_reseat_certified(g);
    mk_group_changed(g);
    return 0;
}

void mk_reseat_reset(struct mk_group *g, const struct mk_roster *r)
{
    reseat_store_roster(g, r, NULL);
    mk_store_put(g->disk, NULL, FACT_PEERS, MK_BYTES(NULL, 0));
}

void mk_reseat_close(struct mk_group *g)
{
    mk_prepare_close(g);
    mk_store_wait_cancel(&g->reseat.notable_wait);
    mk_arena_done(&g->reseat.ahead_mem);
}

static void reseat_say_to(struct mk_group *g, struct mk_member *m)
{
    struct mk_member_message msg = {.tag = mk_member_message_Applied,
                                    .u.applied = {g->reseat.said}};

    if (m != NULL)
        mk_member_send(m, &msg);
    else
        mk_member_send_all(g, &msg);
}

static void reseat_say(struct mk_group *g)
{
    g->reseat.said = g->reseat.notable;
    reseat_say_to(g, NULL);
    mk_reseat_look(g);
}

static void reseat_notable_durable(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, reseat.notable_wait);

    g->reseat.notable_waiting = false;
    if (status != 0)
        mk_group_fail(g, status, "the disk failed");
    else
        reseat_say(g);
}

void mk_reseat_say(struct mk_group *g)
{
    g->reseat.notable = mk_state_index(g->st);
    if (!g->reseat.notable_waiting)
        reseat_say(g);
}

void mk_reseat_applied(struct mk_group *g)
{
    uint64_t lsn = 0;

    g->reseat.roster = *mk_state_roster(g->st);
    mk_trusted_store(g);
    mk_members_roster(g);
    mk_admission_roster_changed(g);
    reseat_store_peers(g);
    g->reseat.notable = mk_state_index(g->st);
    mk_reseat_certified(g);
    if (g->reseat.roster.epoch <
        g->reseat.ahead.epoch) { /* what is stored is newer: it will be applied again */
        mk_reseat_say(g);
        return;
    }
    reseat_store_roster(g, &g->reseat.roster, &lsn);
    if (g->reseat.notable_waiting)
        mk_store_wait_cancel(&g->reseat.notable_wait);
    g->reseat.notable_waiting = true; /* for the peers, too: one log */
    g->reseat.notable_wait.cb = reseat_notable_durable;
    mk_store_wait(g->store, &g->reseat.notable_wait, lsn);
    mk_group_changed(g);
}

void mk_reseat_greet(struct mk_group *g, struct mk_member *m)
{
    mk_reseat_look(g);
    if (g->drive.raft != NULL)
        reseat_say_to(g, m);
    reseat_give_chain(g, m);
}

void mk_reseat_received(struct mk_group *g, struct mk_member *m, uint64_t index)
{
    if (index > m->applied)
        m->applied = index;
    mk_reseat_look(g);
}

/* --- ids and peers -------------------------------------------------------------------------- */

static uint64_t reseat_named_id(const struct mk_group *g, const struct mk_member *m)
{
    return m->i == g->members.self ? g->found.raft_id : m->up ? m->raft_id : 0;
}

static bool reseat_is_seat(const struct mk_group *g, uint64_t id)
{
    for (size_t i = 0; i < g->reseat.roster.peers.n; i++)
        if (mk_state_seat(g->st, &g->reseat.roster.peers.v[i]) == id)
            return true;
    return false;
}

static bool reseat_is_linked(const struct mk_group *g, uint64_t id)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->used && reseat_named_id(g, g->members.v[i]) == id)
            return true;
    return false;
}

static bool reseat_is_voter(const struct mk_configuration *c, uint64_t id)
{
    const struct mk_server *s = mk_configuration_find(c, id);

    return s != NULL && s->role == MK_SERVER_VOTER;
}

bool mk_reseat_lost_disk(const struct mk_group *g, const struct mk_member *m)
{
    uint64_t seat = mk_state_seat(g->st, &m->peer);

    if (!m->up || m->raft_id == 0 || !m->in_roster || mk_state_founding(g->st) == NULL)
        return false;
    return seat != m->raft_id || !reseat_is_voter(mk_consensus_configuration(g->drive.raft), seat);
}

/* --- what we are ------------------------------------------------------------------------------ */

static enum mk_group_state reseat_present_state(const struct mk_group *g)
{
    const struct mk_configuration *c = mk_consensus_configuration(g->drive.raft);

    if (g->drive.role == MK_ROLE_LEADER)
        return MK_GROUP_LEADING;
    if (!g->members.v[g->members.self]->in_roster ||
        (g->reseat.ahead.epoch > g->reseat.roster.epoch &&
         !mk_roster_has(&g->reseat.ahead, mk_net_self(g->net))))
        return MK_GROUP_OUTSIDE; /* though it may vote until it is removed */
    if (reseat_is_voter(c, g->found.raft_id))
        return g->found.sign_wait && mk_state_tolerates_liars(g->st) ? MK_GROUP_JOINING
                                                                     : MK_GROUP_FOLLOWING;
    if (mk_state_seat(g->st, mk_net_self(g->net)) == g->found.raft_id)
        return MK_GROUP_JOINING;
    /* A change that takes a trust seats its new peers later, by their signatures. */
    if (mk_state_draft(g->st) != NULL && mk_state_seat(g->st, mk_net_self(g->net)) == 0)
        return MK_GROUP_JOINING;
    return MK_GROUP_LOST_DISK;
}

static void reseat_note_state(struct mk_group *g)
{
    enum mk_group_state s = reseat_present_state(g);

    if (!mk_life_move(g, s))
        return;
    if (s == MK_GROUP_FOLLOWING || s == MK_GROUP_LEADING)
        mk_mend_voting(g);
    if (s == MK_GROUP_OUTSIDE) {
        mk_serve_dismiss(g->serve, "this member is not on the roster");
        mk_exec_close(g);
    }
    mk_group_changed(g);
}

/* --- the leader's steps --------------------------------------------------------------------- */

/* Does it answer, and has it applied the last configuration, the seats and the roster? */
static bool reseat_is_current(struct mk_group *g, uint64_t id)
{
    const struct mk_member *m = mk_member_of_raft(g, id);
    uint64_t since =
        mk_max(mk_state_membership_index(g->st), mk_consensus_changed_at(g->drive.raft));

    if (id == g->found.raft_id)
        return g->reseat.said >= since;
    return mk_member_is_live(m) && m->applied >= since;
}

/* This and the steps below return whether a configuration was proposed. */
static bool reseat_change_to(struct mk_group *g, const struct mk_configuration *next)
{
    unsigned current = 0;
    uint64_t index;

    for (unsigned i = 0; i < next->n; i++)
        current +=
            next->servers[i].role == MK_SERVER_VOTER && reseat_is_current(g, next->servers[i].id);
    return current > mk_configuration_voters(next) / 2 &&
           mk_consensus_change(g->drive.raft, &index, next, mk_drive_now_ms(g)) == 0;
}

static bool reseat_remove_id(struct mk_group *g, uint64_t id)
{
    struct mk_configuration next = *mk_consensus_configuration(g->drive.raft);
    unsigned k = 0;

    for (unsigned i = 0; i < next.n; i++)
        if (next.servers[i].id != id)
            next.servers[k++] = next.servers[i];
    next.n = k;
    return reseat_change_to(g, &next);
}

static bool reseat_put_id(struct mk_group *g, uint64_t id, enum mk_server_role role)
{
    struct mk_configuration next = *mk_consensus_configuration(g->drive.raft);

    for (unsigned i = 0; i < next.n; i++)
        if (next.servers[i].id == id) {
            next.servers[i].role = role;
            return reseat_change_to(g, &next);
        }
    if (next.n == MK_CONSENSUS_SERVERS_MAX)
        return false;
    next.servers[next.n++] = (struct mk_server){id, role};
    return mk_configuration_check(&next) == 0 && reseat_change_to(g, &next);
}

/* An id that has no seat and is not about to get one. */
static bool reseat_is_stray(struct mk_group *g, uint64_t id)
{
    const struct mk_member *m = mk_member_of_raft(g, id);

    if (id == g->found.raft_id || reseat_is_seat(g, id))
        return false;
    if (m == NULL || m->in_roster)
        return m == NULL;
    /* A voter that goes on standby is removed first, and returns as a learner. */
    if (mk_standby_names(g, &m->peer))
        return reseat_is_voter(mk_consensus_configuration(g->drive.raft), id);
    return !mk_prepare_names(g, &m->peer);
}

static bool reseat_all_vote(const struct mk_group *g)
{
    for (size_t i = 0; i < g->reseat.roster.peers.n; i++)
        if (!reseat_is_voter(mk_consensus_configuration(g->drive.raft),
                             mk_state_seat(g->st, &g->reseat.roster.peers.v[i])))
            return false;
    return true;
}

/* Removes a stray id: one that helps to commit, or one that does not. All stay until a change is
 * certified, since they may have to sign it. */
static bool reseat_remove_stray(struct mk_group *g, bool helpful, bool *ret_waits)
{
    const struct mk_configuration *c = mk_consensus_configuration(g->drive.raft);

    for (unsigned i = 0; i < c->n && mk_state_draft(g->st) == NULL; i++) {
        uint64_t id = c->servers[i].id;

        if (!reseat_is_stray(g, id) ||
            helpful != (reseat_is_voter(c, id) && reseat_is_linked(g, id)))
            continue;
        *ret_waits = true;
        if (reseat_remove_id(g, id))
            return true;
    }
    return false;
}

/* A new peer votes only once its roster is certified. It can then prove itself to a voter that
 * has missed the change. */
static bool reseat_may_promote(struct mk_group *g, const struct mk_member *m)
{
    const struct mk_roster *before = mk_state_roster_before(g->st);

    return m->in_roster && (before == NULL || mk_roster_has(before, &m->peer)) &&
           reseat_is_current(g, m->raft_id);
}

/* Adds a learner, or promotes one. */
static bool reseat_advance(struct mk_group *g, bool *ret_waits)
{
    const struct mk_configuration *c = mk_consensus_configuration(g->drive.raft);

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];
        uint64_t id = m->raft_id;

        if (!m->up || id == 0 || reseat_is_voter(c, id) ||
            !(m->in_roster ? mk_state_seat(g->st, &m->peer) == id : mk_prepare_names(g, &m->peer)))
            continue;
        *ret_waits |= m->in_roster || mk_configuration_find(c, id) == NULL;
        if (mk_configuration_find(c, id) == NULL
                ? reseat_put_id(g, id, MK_SERVER_LEARNER)
                : reseat_may_promote(g, m) && reseat_put_id(g, id, MK_SERVER_VOTER))
            return true;
    }
    return false;
}

bool mk_reseat_can_seat(struct mk_member *m)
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

void mk_reseat_seat(struct mk_member *m)
{
    struct mk_group *g = m->g;
    struct mk_seat seat = {m->peer, mk_state_seat(g->st, &m->peer), m->raft_id};
    struct mk_logged e = {.tag = mk_logged_Seat, .u.seat = seat};

    if (!mk_reseat_can_seat(m))
        return;
    if (mk_state_tolerates_liars(g->st))
        e = (struct mk_logged){.tag = mk_logged_SignedSeat,
                               .u.signed_seat = {seat, m->seat_signature}};
    mk_level_propose(g, &e);
}

void mk_reseat_signed(struct mk_group *g, struct mk_member *m, const struct mk_signature *s)
{
    struct mk_buf b = {0};

    mk_seat_message(&b, &g->deployment, m->raft_id);
    if (m->seat_signed != m->raft_id && mk_verify(&m->peer, mk_buf_bytes(&b), s) == 0) {
        m->seat_signed = m->raft_id;
        m->seat_signature = *s;
        g->reseat.seat_ns = 0;
        mk_reseat_look(g);
    }
    mk_buf_done(&b);
}

/* Seats the peers of the roster that name another id than their seat's. Returns whether there are
 * any. */
static bool reseat_seat_all(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);
    const bool due =
        g->reseat.seat_ns == 0 || now >= g->reseat.seat_ns + mk_members_patience_ns(g, SEAT_MS, 2);
    bool any = false;

    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (!m->up || !m->in_roster || m->raft_id == 0 ||
            m->raft_id == mk_state_seat(g->st, &m->peer))
            continue;
        any = true;
        if (due) {
            g->reseat.seat_ns = now;
            mk_reseat_seat(m);
        }
    }
    return any;
}

/* We leave and the change is certified: the seat that leads from now on; 0: nobody can yet, or
 * we do not leave. */
static uint64_t reseat_successor(const struct mk_group *g)
{
    const struct mk_configuration *c = mk_consensus_configuration(g->drive.raft);
    uint64_t best = 0, best_match = 0;

    if (reseat_is_seat(g, g->found.raft_id) || mk_state_draft(g->st) != NULL)
        return 0;
    for (size_t i = 0; i < g->reseat.roster.peers.n; i++) {
        uint64_t id = mk_state_seat(g->st, &g->reseat.roster.peers.v[i]);
        uint64_t match = mk_consensus_match(g->drive.raft, id);

        if (!reseat_is_voter(c, id) ||
            !mk_member_is_live(mk_members_find(g, &g->reseat.roster.peers.v[i])) ||
            match < best_match)
            continue;
        best = id;
        best_match = match;
    }
    return best;
}

/* Returns whether something remains to be done. */
static bool reseat_step(struct mk_group *g)
{
    uint64_t id = reseat_successor(g);
    bool waits = false;

    if (id != 0) {
        /* The only seat that votes so far may be too slow ever to take the lead. */
        if (!reseat_advance(g, &waits))
            mk_consensus_transfer(g->drive.raft, id, mk_drive_now_ms(g));
        return true;
    }
    waits =
        reseat_seat_all(g) || mk_state_draft(g->st) != NULL || !reseat_is_seat(g, g->found.raft_id);
    return reseat_remove_stray(g, /* helpful= */ false, &waits) || reseat_advance(g, &waits) ||
           (reseat_all_vote(g) && reseat_remove_stray(g, /* helpful= */ true, &waits)) || waits;
}

void mk_reseat_turn(struct mk_group *g)
{
    uint64_t now = mk_now(g->env);
    bool prepares, more;

    reseat_note_state(g);
    if (now < g->reseat.step_ns)
        return;
    prepares = mk_prepare_step(g);
    if (!mk_group_leads(g))
        more = false;
    else if (!mk_consensus_ready(g->drive.raft) || mk_consensus_changing(g->drive.raft) != 0)
        more = true;
    else
        more = mk_state_founding(g->st) == NULL || reseat_step(g);
    g->reseat.step_ns = prepares || more ? now + STEP_NS : UINT64_MAX;
}

void mk_reseat_look(struct mk_group *g)
{
    g->reseat.step_ns = 0;
    mk_group_wake(g);
}

uint64_t mk_reseat_deadline(const struct mk_group *g)
{
    return g->reseat.step_ns;
}
