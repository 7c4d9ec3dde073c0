/* rejoin.c - when a member with an empty disk may sign, where a minority may lie (spec/trust.md,
 * "Lost data").
 *
 * It does not know what an earlier disk of its key has signed, so it counts as down:
 *
 *   it signs its fresh Raft id --> the leader logs that Seat --> a sealed point at or beyond it is
 *   durable here --> a quorum of the others say that they too have one on disk --> it signs again
 *
 * A peer that a change of the roster brings in cannot wait for that, since the change may need its
 * signature. The old roster seals its first Seat instead (seals.c), but each old member only before
 * it signs the change. So that disk is older than the new epoch, and has forgotten nothing of it.
 * Old members therefore put off signing until the new peers are seated.
 *
 * Failure modes: a new peer stays away. If the others that answer make a quorum, the change goes on
 * after a while, and that peer joins like a member that lost its disk. */
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/wake.h"

#include <mosaik/cause.h>

#define FACT_JOINED "joined" /* u8 1: with an empty disk, and nothing was signed since */
#define FACT_VOUCHED                                                             \
    "vouched" /* pc(Position): the new epoch, and our last seal before we signed \
               */
#define NEWCOMERS_NS (10 * MK_S)

/* --- who signs -------------------------------------------------------------------------------- */

static void rejoin_tell(struct mk_member *m)
{
    struct mk_member_message msg = {.tag = mk_member_message_SignWait,
                                    .u.sign_wait = m->g->rejoin.sign_wait};

    mk_member_send(m, &msg);
}

void mk_rejoin_announce(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self)
            rejoin_tell(g->members.v[i]);
}

/* New peers count, since their first Seat frees them. */
static int rejoin_check_roster(struct mk_group *g, const struct mk_roster *r,
                               const struct mk_trust *trust, struct mk_fault *reterr)
{
    const struct mk_peer *silent = NULL;
    size_t signers = 0;

    for (size_t i = 0; i < r->peers.n; i++) {
        const struct mk_peer *p = &r->peers.v[i];
        const struct mk_member *m = mk_member_of_peer(g, p);

        if (!mk_roster_has(&g->reseat.roster, p) ||
            (mk_peer_eq(p, mk_net_self(g->net)) ? !g->rejoin.sign_wait
                                                : m != NULL && m->up && !m->sign_wait))
            signers++;
        else
            silent = p;
    }
    if (silent == NULL || signers >= mk_trust_quorum(trust, r))
        return 0;
    return mk_fault_for(
        reterr, MK_EREFUSED, MK_CAUSE_MEMBER_UNLINKED,
        "roster: a trust needs %zu members that sign, and %zu do; %.16s has no link to the leader"
        " or is new and has not met enough of the others; let all members reach each "
        "other, then ask again",
        mk_trust_quorum(trust, r), signers, MK_HEX(silent));
}

/* Once the trust is taken only a quorum's seals end a member's wait. So if fewer sign before, they
 * stay fewer, and the change never ends. */
int mk_rejoin_check_signers(struct mk_group *g, const struct mk_roster *next,
                            enum mk_trust_rule takes, struct mk_fault *reterr)
{
    const struct mk_trust trust = {(uint8_t)takes, next->epoch};
    int rv;

    if (takes == MK_TRUST_ALL)
        return 0;
    rv = rejoin_check_roster(g, &g->reseat.roster, &trust, reterr);
    return rv != 0 ? rv : rejoin_check_roster(g, next, &trust, reterr);
}

/* --- a quorum of the others ------------------------------------------------------------------- */

static bool rejoin_is_same(const struct mk_position *a, const struct mk_position *b)
{
    return a->epoch == b->epoch && a->index == b->index;
}

/* What is stored here reaches that far, in that epoch. */
static bool rejoin_holds(const struct mk_group *g, const struct mk_position *p)
{
    return !g->seals.paused && g->seals.durable_epoch == p->epoch && g->seals.durable >= p->index;
}

static void rejoin_ask(struct mk_group *g)
{
    const struct mk_roster *before = mk_state_roster_before(g->st);
    const struct mk_roster *roster = before != NULL ? before : mk_state_roster(g->st);
    struct mk_position at = {roster->epoch, mk_state_membership_index(g->st)};
    struct mk_member_message msg = {.tag = mk_member_message_AskHeld, .u.ask_held = at};
    size_t agreed = 0;

    if (mk_state_seat(g->st, mk_net_self(g->net)) != g->found.raft_id || !rejoin_holds(g, &at) ||
        g->seals.durable > mk_state_index(g->st))
        return;
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (i == g->members.self || !m->used || !mk_roster_has(roster, &m->peer))
            continue;
        if (rejoin_is_same(&m->held, &at))
            agreed++;
        else if (!rejoin_is_same(&m->asked_held, &at) && mk_member_send(m, &msg))
            m->asked_held = at;
    }
    if (agreed >= mk_trust_quorum(mk_state_trust(g->st), roster))
        mk_rejoin_end(g);
}

static void rejoin_answer(struct mk_group *g, struct mk_member *m)
{
    struct mk_member_message msg = {.tag = mk_member_message_Held, .u.held = m->asks_held};

    if (m->asks_held.index == 0 || !rejoin_holds(g, &m->asks_held))
        return;
    mk_member_send(m, &msg);
    m->asks_held = (struct mk_position){0};
}

void mk_rejoin_turn(struct mk_group *g)
{
    if (!mk_state_tolerates_liars(g->st))
        return;
    if (g->rejoin.sign_wait) {
        rejoin_ask(g);
        return;
    }
    for (unsigned i = 0; i < g->members.n; i++)
        rejoin_answer(g, g->members.v[i]);
}

void mk_rejoin_greet(struct mk_member *m)
{
    m->asked_held = m->asks_held = m->held = (struct mk_position){0};
    m->sign_wait = false;
    if (m->g->rejoin.sign_wait)
        rejoin_tell(m);
}

void mk_rejoin_asked(struct mk_member *m, const struct mk_position *p)
{
    m->asks_held = *p;
    mk_group_wake(m->g);
}

void mk_rejoin_answered(struct mk_member *m, const struct mk_position *p)
{
    if (rejoin_is_same(p, &m->asked_held))
        m->held = *p;
    mk_group_wake(m->g);
}

/* --- new peers -------------------------------------------------------------------------------- */

static struct mk_position rejoin_vouched(const struct mk_group *g)
{
    struct mk_position p = {0};
    struct mk_arena none = {0};
    struct mk_bytes pc;

    /* A malformed fact counts as a missing one. */
    if (mk_store_get(g->disk, &pc, FACT_VOUCHED) == 0)
        (void)mk_decode(&p, &mk_position_type, pc, &none, NULL);
    return p;
}

bool mk_rejoin_may_seat(const struct mk_group *g, const struct mk_log_point *p)
{
    struct mk_position vouched = rejoin_vouched(g);

    return vouched.epoch <= p->epoch ||
           (vouched.epoch == p->epoch + 1 && p->index <= vouched.index);
}

bool mk_rejoin_has_vouched(const struct mk_group *g, uint64_t epoch)
{
    return rejoin_vouched(g).epoch >= epoch;
}

void mk_rejoin_ordered(struct mk_group *g, uint64_t epoch)
{
    mk_fact_put(g, FACT_VOUCHED, &mk_position_type, &(struct mk_position){epoch, 0});
}

static bool rejoin_awaits_newcomers(struct mk_group *g, const struct mk_roster *next)
{
    const struct mk_roster *old = mk_state_roster_before(g->st);
    size_t ready = 0, awaited = 0;

    for (size_t i = 0; i < next->peers.n; i++) {
        const struct mk_peer *p = &next->peers.v[i];
        const struct mk_member *m = mk_members_find(g, p);

        if (mk_roster_has(old, p))
            ready += mk_member_is_live(m) && !m->sign_wait;
        else if (mk_state_seat(g->st, p) != 0)
            ready++;
        else
            awaited++;
    }
    if (awaited == 0)
        return false;
    if (ready < mk_trust_quorum(mk_state_trust(g->st), next))
        return true;
    if (g->rejoin.epoch != next->epoch) {
        g->rejoin.epoch = next->epoch;
        g->rejoin.until_ns = mk_now(g->env) + NEWCOMERS_NS;
    }
    return mk_now(g->env) < g->rejoin.until_ns;
}

static void rejoin_durable(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, rejoin.wait);

    if (status != 0)
        mk_group_fail(g, status, "the disk failed");
    mk_group_wake(g);
}

bool mk_rejoin_may_vouch(struct mk_group *g, const struct mk_roster_change *draft)
{
    struct mk_position vouched = {draft->roster.epoch, g->seals.own.index};
    struct mk_log_point end;

    if (!mk_change_end(draft, &end))
        return !g->rejoin.sign_wait || !mk_trusted_doubts(g);
    if (!mk_seals_cover(g, end.index))
        return false;
    if (!mk_roster_has(mk_state_roster_before(g->st), mk_net_self(g->net)))
        return true;
    if (rejoin_vouched(g).epoch < vouched.epoch) {
        if (rejoin_awaits_newcomers(g, &draft->roster))
            return false;
        g->rejoin.lsn = mk_fact_put(g, FACT_VOUCHED, &mk_position_type, &vouched);
        g->rejoin.wait.cb = rejoin_durable;
        mk_store_wait_cancel(&g->rejoin.wait);
        mk_store_wait(g->store, &g->rejoin.wait, g->rejoin.lsn);
    }
    return g->rejoin.lsn <= mk_store_durable(g->store);
}

uint64_t mk_rejoin_deadline(const struct mk_group *g)
{
    return g->rejoin.until_ns > mk_now(g->env) ? g->rejoin.until_ns : UINT64_MAX;
}

void mk_rejoin_close(struct mk_group *g)
{
    mk_store_wait_cancel(&g->rejoin.wait);
}

/* --- the signature of a Seat ------------------------------------------------------------------ */

void mk_rejoin_sign_seat(struct mk_group *g, struct mk_member *to)
{
    struct mk_member_message msg = {.tag = mk_member_message_SeatSignature};
    struct mk_buf b = {0};

    if (!g->found.named)
        return;
    mk_seat_message(&b, &g->deployment, g->found.raft_id);
    mk_sign(g->key, mk_buf_bytes(&b), &msg.u.seat_signature);
    mk_buf_done(&b);
    mk_member_send(to, &msg);
}

void mk_rejoin_open(struct mk_group *g)
{
    struct mk_bytes pc;

    g->rejoin.sign_wait = mk_store_get(g->disk, &pc, FACT_JOINED) == 0 && pc.n == 1 && pc.p[0] == 1;
}

void mk_rejoin_begin(struct mk_group *g)
{
    const uint8_t yes = 1;

    g->rejoin.sign_wait = true;
    mk_store_set(g->disk, NULL, FACT_JOINED, MK_BYTES(&yes, 1));
}

void mk_rejoin_end(struct mk_group *g)
{
    uint8_t no = 0;

    g->rejoin.sign_wait = false;
    mk_store_set(g->disk, NULL, FACT_JOINED, MK_BYTES(&no, 1));
    mk_rejoin_announce(g);
    mk_group_changed(g);
}
