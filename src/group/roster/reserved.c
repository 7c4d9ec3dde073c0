/* reserved.c - see reserved.h (spec/committees.md, "Reserved seats"; test/model/founding.pml).
 *
 * Each peer of the first roster has a reserved Raft id, so there is only one Founding with them and
 * every member can compute it. Nobody draws it up, so there is no contest between founders and
 * nothing to forge. A member that comes weeks later is just a follower that is far behind.
 *
 * That is safe as long as no second disk takes the same seat. Two independent checks see to it:
 *
 *   the log is older than the release, so no earlier disk can have run this deployment
 *   enough members to make a quorum agree, and none agrees that has met the holder of that seat
 *
 *   undecided --(a quorum agrees)-----------------> stores that Founding
 *   undecided --(too many refuse for a quorum)----> draws a random id: an ordinary blank member
 *
 * An undecided member names Raft id 0. An ordinary founder needs an id of everybody, so it cannot
 * found while anybody may still take a reserved seat.
 *
 * It takes a quorum of this protocol to begin, since only they can insist on the newest rules. An
 * outdated member gets no answer before that: a yes would let it begin, and a no would cost it its
 * seat. A founding that outdated members have begun among themselves is followed. */
#include "group/roster/reserved.h"

#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/wake.h"
#include "group/core/written.h"
#include "group/roster/founding.h"
#include "state/carry.h"
#include "state/ordering.h"

#include <stdio.h>

#define FACT_LOG_SINCE "since"       /* u64le unix ms, in a part of the store that has no group */
#define FACT_SEAT_ALLOWED "reserved" /* u64le 1 */
#define FACT_SEATS_MET "met"         /* u64le: bit i, the holder of the i-th reserved id was seen */

#define RESERVED_GRACE_MS 3000u /* for the others, once a quorum is there */
#define RESERVED_SKEW_MS 30000u /* by which the operator's clock may be ahead */
/* A host that starts before its clock is set would make a new log look older than any release. */
#define RESERVED_EARLIEST_MS UINT64_C(1600000000000)

/* --- the age of the log ----------------------------------------------------------------------- */

static uint64_t reserved_get(const struct mk_store_group *part, const char *key)
{
    struct mk_bytes v;

    if (part == NULL || mk_store_damage(part)[0] != '\0' || mk_store_get(part, &v, key) != 0)
        return 0;
    return mk_read_u64le(&(struct mk_reader){v.p, v.n, false});
}

/* 0 removes the fact. */
static void reserved_put(struct mk_store_group *part, const char *key, uint64_t value)
{
    struct mk_buf b = {0};

    if (value != 0)
        mk_buf_put_u64le(&b, value);
    mk_store_set(part, NULL, key, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

/* The date is kept in the log itself, so that it cannot outlive it. `restore` removes it. */
static struct mk_store_group *reserved_dated_part(struct mk_store *s)
{
    const struct mk_id id = mk_id_of_text(MK_STR("mosaik.log.since"));

    return mk_store_group(s, &id);
}

void mk_reserved_date_store(struct mk_env *e, struct mk_store *s)
{
    struct mk_store_group *part = reserved_dated_part(s);

    if (mk_store_damage(part)[0] != '\0')
        (void)mk_store_remove(part, NULL); /* only a dead store refuses, and its owner is told */
    if (reserved_get(part, FACT_LOG_SINCE) == 0 && mk_wall_ms(e) >= RESERVED_EARLIEST_MS)
        reserved_put(part, FACT_LOG_SINCE, mk_wall_ms(e));
}

/* A release that is dated in the future would be newer than disks that replace this one. */
void mk_reserved_allow(struct mk_env *e, struct mk_store *s, const struct mk_id *deployment,
                       uint64_t started_ms)
{
    struct mk_store_group *part = mk_store_group(s, deployment);
    const uint64_t since_ms = reserved_get(reserved_dated_part(s), FACT_LOG_SINCE);
    struct mk_bytes id;
    const bool allowed = since_ms != 0 && since_ms < started_ms &&
                         started_ms <= mk_wall_ms(e) + RESERVED_SKEW_MS &&
                         mk_store_get(part, &id, FACT_RAFT_ID) != 0;

    if (mk_store_damage(part)[0] == '\0' && allowed != (reserved_get(part, FACT_SEAT_ALLOWED) != 0))
        reserved_put(part, FACT_SEAT_ALLOWED, allowed);
}

/* --- seats ------------------------------------------------------------------------------------ */

uint64_t mk_reserved_id(size_t position)
{
    return MK_SEAT_FIRST_RESERVED + position;
}

bool mk_reserved_is_id(uint64_t id, size_t position)
{
    return id == mk_reserved_id(position) ||
           id == mk_seat_tagged(mk_reserved_id(position), MK_SEAT_SIMPLEX);
}

/* In the first roster; MK_ROSTER_MAX: it is not on it. */
static size_t reserved_position(const struct mk_group *g, const struct mk_peer *peer)
{
    for (size_t i = 0; i < g->plan.roster.peers.n; i++)
        if (mk_peer_eq(&g->plan.roster.peers.v[i], peer))
            return i;
    return MK_ROSTER_MAX;
}

bool mk_reserved_is_allowed(const struct mk_group *g)
{
    return reserved_get(g->disk, FACT_SEAT_ALLOWED) != 0 &&
           mk_roster_has(&g->plan.roster, mk_net_self(g->net));
}

/* Was the group founded with a seat for m, of whose use this member has no sign? A clock reading in
 * the log is one, since every member proposes one as soon as it has a leader. */
static bool reserved_is_unused(const struct mk_member *m)
{
    const struct mk_group *g = m->g;
    const size_t at = reserved_position(g, &m->peer);

    return g->found.known && mk_state_ancestry(g->st).n == 0 && at < g->found.founding.raft_ids.n &&
           mk_reserved_is_id(g->found.founding.raft_ids.v[at], at) &&
           (reserved_get(g->disk, FACT_SEATS_MET) >> at & 1) == 0 &&
           mk_state_last_ms(g->st, &m->peer) == 0 &&
           (mk_state_founding(g->st) == NULL ||
            mk_reserved_is_id(mk_state_seat(g->st, &m->peer), at));
}

/* The fact precedes, in the log, anything that this member acknowledges together with m. */
void mk_reserved_hello(struct mk_member *m)
{
    struct mk_group *g = m->g;
    const size_t at = reserved_position(g, &m->peer);
    const uint64_t met = reserved_get(g->disk, FACT_SEATS_MET);

    if (at < MK_ROSTER_MAX && mk_reserved_is_id(m->raft_id, at) && (met >> at & 1) == 0 &&
        g->life.state != MK_GROUP_DAMAGED)
        reserved_put(g->disk, FACT_SEATS_MET, met | UINT64_C(1) << at);
}

bool mk_reserved_is_vacant(const struct mk_member *m)
{
    return !m->up && reserved_is_unused(m);
}

/* --- answers ---------------------------------------------------------------------------------- */

void mk_reserved_greet(struct mk_member *m)
{
    m->seat_told = MK_SEAT_UNANSWERED;
    m->seat_heard = MK_SEAT_UNANSWERED;
}

void mk_reserved_received(struct mk_member *m, bool agrees)
{
    m->seat_heard = agrees ? MK_SEAT_AGREED : MK_SEAT_REFUSED;
    mk_group_wake(m->g);
}

static bool reserved_is_first_epoch(const struct mk_group *g)
{
    return mk_rosters_epoch(g) == g->plan.roster.epoch;
}

/* A member that has just come with an empty disk cannot know who has been here. */
static bool reserved_agrees(const struct mk_member *m)
{
    const struct mk_group *g = m->g;

    return reserved_is_first_epoch(g) && (mk_found_phase(g) == MK_FOUND_UNDECIDED ||
                                          (!g->rejoin.sign_wait && reserved_is_unused(m)));
}

static void reserved_answer(struct mk_member *m)
{
    struct mk_member_message msg;
    enum mk_seat_answer answer;

    if (!m->up || m->founded || m->raft_id != 0 ||
        (mk_founding_is_outdated(m) && mk_found_phase(m->g) == MK_FOUND_UNDECIDED))
        return;
    msg = (struct mk_member_message){mk_member_message_SeatIsFree,
                                     .u.seat_is_free = reserved_agrees(m)};
    answer = msg.u.seat_is_free ? MK_SEAT_AGREED : MK_SEAT_REFUSED;
    if (answer != m->seat_told && mk_member_send(m, &msg))
        m->seat_told = answer;
}

/* --- deciding --------------------------------------------------------------------------------- */

struct reserved_tally {
    size_t agreed, refused; /* this member agrees */
    size_t current;         /* of those that agree, the ones that are not outdated */
    size_t heard;           /* members for whose answer nobody need wait */
    bool founded;           /* by one that agrees */
    bool is_simplex;
};

static size_t reserved_quorum(const struct mk_group *g)
{
    return mk_trust_quorum(mk_seals_trust(g), &g->plan.roster);
}

static bool reserved_is_on_raft(const struct mk_member *m)
{
    return m->up && m->founded && m->raft_id == mk_reserved_id(reserved_position(m->g, &m->peer));
}

/* Releases before 0.8 could begin with the trust on Raft. That is believed only of so many members
 * that one is honest, and the rest could not found without them. */
static bool reserved_uses_simplex(const struct mk_group *g)
{
    size_t on_raft = 0;

    for (unsigned i = 0; i < g->members.n; i++)
        on_raft += mk_roster_has(&g->plan.roster, &g->members.v[i]->peer) &&
                   reserved_is_on_raft(g->members.v[i]);
    return mk_founding_can_use_simplex(g) && on_raft + reserved_quorum(g) <= g->plan.roster.peers.n;
}

static struct reserved_tally reserved_count(const struct mk_group *g)
{
    struct reserved_tally t = {
        .agreed = 1, .current = 1, .heard = 1, .is_simplex = reserved_uses_simplex(g)};

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];
        const bool agrees =
            m->seat_heard == MK_SEAT_AGREED && !(t.is_simplex && reserved_is_on_raft(m));

        if (i == g->members.self || !m->up || !mk_roster_has(&g->plan.roster, &m->peer))
            continue;
        t.agreed += agrees;
        t.refused += m->seat_heard == MK_SEAT_REFUSED;
        t.current += agrees && !mk_founding_is_outdated(m);
        t.heard += m->seat_heard != MK_SEAT_UNANSWERED;
        t.founded |= agrees && m->founded;
    }
    return t;
}

/* The first to store the Founding needs the permission to found, and gives the rest a moment. */
static void reserved_decide(struct mk_group *g)
{
    const struct reserved_tally t = reserved_count(g);
    const size_t n = g->plan.roster.peers.n, quorum = reserved_quorum(g);
    const bool may_begin = t.current >= quorum && g->options.found;

    if (!may_begin)
        g->reserved.begin_ns = 0;
    else if (g->reserved.begin_ns == 0)
        g->reserved.begin_ns = mk_now(g->env) + mk_members_patience_ns(g, RESERVED_GRACE_MS, 10);
    if (!reserved_is_first_epoch(g) || t.refused > n - quorum)
        mk_found_decline_reserved(g);
    else if ((t.agreed >= quorum && t.founded) ||
             (may_begin && (t.heard == n || mk_now(g->env) >= g->reserved.begin_ns)))
        mk_found_take_reserved(g, reserved_position(g, mk_net_self(g->net)), t.is_simplex);
}

void mk_reserved_turn(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self)
            reserved_answer(g->members.v[i]);
    if (mk_found_phase(g) == MK_FOUND_UNDECIDED)
        reserved_decide(g);
}

uint64_t mk_reserved_deadline(const struct mk_group *g)
{
    const uint64_t begin_ns = g->reserved.begin_ns;

    if (mk_found_phase(g) != MK_FOUND_UNDECIDED)
        return UINT64_MAX;
    return begin_ns > mk_now(g->env) ? begin_ns : UINT64_MAX;
}

void mk_reserved_explain(const struct mk_group *g, char *out, size_t n)
{
    const struct reserved_tally t = reserved_count(g);

    if (t.current >= reserved_quorum(g))
        snprintf(out, n, "waits for the founding");
    else
        snprintf(out, n,
                 "waits for %zu of the %zu members to run the release; %zu can found it%s%s",
                 reserved_quorum(g), g->plan.roster.peers.n, t.current,
                 t.refused > 0 ? ", and a member with a new disk cannot" : "",
                 t.agreed > t.current ? "; another must upgrade coalition first" : "");
}
