/* What operators ask of a group: another roster, another leader, its retirement.
 *
 * A proposal is verified where it arrives, by the rule of the log (rosters.c), and goes to the
 * leader, which prepares it (prepare.c). The requester sees it done when the roster of that epoch
 * is the present one. Asking twice does no harm. */
#include "group/group_int.h"
#include "group/raft/prepare.h"
#include "group/raft/standby.h"
#include "group/roster/unlisted.h"
#include "group/certificates/seals.h"
#include "state/carry.h"
#include "state/retirement.h"

#include <internal/carry.h>

#include <string.h>

/* The peer that is new and that cannot be of this group: it knows too little; NULL: none. */
static const struct mk_peer *operate_outdated(const struct mk_group *g, const struct mk_roster *r)
{
    for (size_t i = 0; i < r->peers.n; i++) {
        const struct mk_peer *p = &r->peers.v[i];
        const struct mk_link *l = mk_net_link(g->outer, p);

        if (!mk_roster_has(&g->reseat.roster, p) && l != NULL &&
            mk_link_protocols(l).newest < mk_state_level(g->st))
            return p;
    }
    return NULL;
}

/* The peer that is new and that we have no link to; NULL: none. */
static const struct mk_peer *operate_missing(const struct mk_group *g, const struct mk_roster *r)
{
    for (size_t i = 0; i < r->peers.n; i++) {
        const struct mk_peer *p = &r->peers.v[i];

        if (!mk_roster_has(&g->reseat.roster, p) && !mk_peer_eq(p, mk_net_self(g->net)) &&
            mk_net_link(g->outer, p) == NULL)
            return p;
    }
    return NULL;
}

static void operate_propose(struct mk_group *g, const struct mk_logged *e)
{
    struct mk_buf b = {0};

    mk_buf_put_u8(&b, MK_ENTRY_MARK);
    mk_encode(&b, &mk_logged_type, e);
    mk_batch_add(g, mk_blob_new(b.p, b.n));
    mk_buf_done(&b);
}

bool mk_group_proposal_valid(const struct mk_group *g, const struct mk_proposal *p)
{
    return mk_proposal_check(g->st, p, NULL) == 0;
}

int mk_group_propose(struct mk_group *g, const struct mk_proposal *p, struct mk_fault *reterr)
{
    struct mk_member_message msg = {.tag = mk_member_message_Propose, .u.propose = *p};
    struct mk_member *leader = mk_member_leader(g);
    const struct mk_peer *absent;
    char hex[17];
    int rv = mk_proposal_check(g->st, p, reterr);

    if (rv != 0)
        return mk_prepare_is_cancel(g, p) ? mk_prepare_cancel(g, reterr) : rv;
    rv = mk_unlisted_check_proposal(g, p, reterr);
    /* A follower checks too, since a leader of an earlier release would refuse it silently. */
    if (rv == 0 && mk_state_would_raise(g->st, mk_proposal_takes(g->st, p)))
        rv = mk_group_can_raise(g, reterr);
    if (rv != 0)
        return rv;
    if (!mk_group_leads(g)) {
        if (leader == NULL || !mk_member_send(leader, &msg))
            return mk_fault(reterr, MK_ENOTLEADER, "no leader is known here now");
        return 0;
    }
    absent = operate_missing(g, &p->roster);
    if (absent != NULL) {
        mk_hex(hex, absent, 8);
        return mk_fault(reterr, MK_EREFUSED,
                        "roster: %s is new and " MK_PHRASE_UNLINKED "; start it first", hex);
    }
    absent = operate_outdated(g, &p->roster);
    if (absent != NULL) {
        mk_hex(hex, absent, 8);
        return mk_fault(
            reterr, MK_EREFUSED, "roster: %s knows protocols up to %u, the group works at %u", hex,
            mk_link_protocols(mk_net_link(g->outer, absent)).newest, mk_state_level(g->st));
    }
    return mk_prepare_begin(g, p, reterr);
}

int mk_group_retire(struct mk_group *g, const struct mk_retire *r, struct mk_fault *reterr)
{
    struct mk_member_message msg = {.tag = mk_member_message_Retire, .u.retire = *r};
    struct mk_member *leader = mk_member_leader(g);
    int rv = mk_retire_check(g->st, r, reterr);

    if (rv == MK_EREFUSED && mk_state_founding(g->st) == NULL)
        return MK_ENOTLEADER; /* the caller asks again */
    if (rv != 0)
        return rv;
    /* Below the level the log takes it for an ordinary marker, as earlier releases do. */
    if (mk_carry_is_marker(&r->marker) && mk_state_level(g->st) < MK_PROTOCOL_CARRY)
        return mk_fault(reterr, MK_ENOTSUP,
                        "retire: the group works at protocol %u, and keeping the state needs %u; "
                        "upgrade and start every member first",
                        mk_state_level(g->st), MK_PROTOCOL_CARRY);
    if (mk_group_leads(g))
        operate_propose(g, &(struct mk_logged){.tag = mk_logged_Retire, .u.retire = *r});
    else if (leader == NULL || !mk_member_send(leader, &msg))
        return mk_fault(reterr, MK_ENOTLEADER, "no leader is known here now");
    return 0;
}

struct mk_bytes mk_group_marker(const struct mk_group *g, bool *ret_over)
{
    *ret_over = g->operate.tick_reached || mk_state_over(g->st);
    return mk_state_marker(g->st);
}

void mk_group_tick_reached(struct mk_group *g)
{
    g->operate.tick_reached = true;
}

void mk_group_renew_heads(struct mk_group *g)
{
    mk_time_want(g);
}

int mk_group_transfer(struct mk_group *g, const struct mk_peer *to)
{
    struct mk_member_message msg = {.tag = mk_member_message_Transfer};
    struct mk_member *leader = mk_member_leader(g);
    uint64_t id = 0;
    int rv;

    if (to != NULL)
        msg.u.transfer = (struct mk_opt_peer){.some = true, .v = *to};
    if (g->drive.raft == NULL || g->life.state == MK_GROUP_FAILED)
        return MK_ENOTLEADER;
    if (!mk_group_leads(g))
        return leader != NULL && mk_member_send(leader, &msg) ? 0 : MK_ENOTLEADER;
    if (to != NULL && mk_peer_eq(to, mk_net_self(g->net))) {
        mk_placement_hold(g);
        return 0;
    }
    if (to != NULL) {
        id = mk_state_seat(g->st, to);
        if (id == 0)
            return MK_ENOTFOUND;
    }
    rv = mk_consensus_transfer(g->drive.raft, id, mk_drive_now_ms(g));
    if (rv == 0)
        mk_placement_hold(g);
    mk_group_wake(g);
    return rv;
}

/* A leader whose disk hangs goes on with its heartbeats: nobody stands against it, and nothing is
 * committed as long as its log does not grow. It cannot know whether the disk comes back, so
 * a follower that has all that it sent takes over; with its own vote it could not stand again
 * before it can write. */
#define HUNG_MS 1000u

void mk_operate_turn(struct mk_group *g)
{
    uint64_t since = mk_store_writing_ns(g->store), now = mk_now(g->env);

    if (since == 0 || now < since + HUNG_MS * MK_MS ||
        now < g->operate.yielded_ns + HUNG_MS * MK_MS || g->members.n < 2 || !mk_group_leads(g))
        return;
    g->operate.yielded_ns = now;
    mk_group_transfer(g, NULL);
}

bool mk_group_obeys(const struct mk_group *g, const struct mk_peer *peer)
{
    return mk_roster_has(&g->reseat.roster, peer) ||
           (mk_state_founding(g->st) != NULL && mk_group_is_operator(g, peer));
}

const struct mk_acl_composition *mk_group_acl(const struct mk_group *g)
{
    return &g->acl;
}

uint64_t mk_group_raised(const struct mk_group *g)
{
    return mk_state_raised(g->st);
}

const struct mk_trust *mk_group_trust(const struct mk_group *g)
{
    return mk_seals_trust(g);
}

size_t mk_group_quorum(const struct mk_group *g)
{
    return mk_trust_quorum(mk_state_trust(g->st), &g->reseat.roster);
}

const struct mk_roster *mk_group_roster(const struct mk_group *g)
{
    return mk_state_roster(g->st);
}

const struct mk_roster_change *mk_group_change(const struct mk_group *g, uint64_t epoch)
{
    return mk_state_change(g->st, epoch);
}

bool mk_group_settled(const struct mk_group *g)
{
    const struct mk_configuration *c;

    if (g->drive.raft == NULL || g->prepare.change != NULL || mk_state_draft(g->st) != NULL ||
        mk_state_founding(g->st) == NULL || mk_consensus_changing(g->drive.raft) != 0)
        return false;
    c = mk_consensus_configuration(g->drive.raft);
    if (c->n != g->reseat.roster.peers.n + mk_standby_count(g) ||
        mk_configuration_voters(c) != g->reseat.roster.peers.n)
        return false;
    for (size_t i = 0; i < g->reseat.roster.peers.n; i++)
        if (mk_configuration_find(c, mk_state_seat(g->st, &g->reseat.roster.peers.v[i])) == NULL)
            return false;
    return true;
}
