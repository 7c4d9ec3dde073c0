/* prepare.c - the leader prepares a roster change before it logs it (spec/committees.md, "Rosters
 * in time").
 *
 * The Propose entry ends the epoch and cannot be taken back, and nothing is certified from then on
 * until a quorum of each roster has signed. So whatever is slow or may fail comes before it:
 *
 *   accepted --> each new peer becomes a learner (voters.c), and applies the log
 *            --> a probe entry, which all new peers and a quorum of each roster must store
 *            --> the next roster has the files of those that leave (files/peers.c)
 *            --> Propose and the new peers' Seats, in one batch
 *
 * Until the last step the change is only in the leader's memory, and the committee works as before.
 *
 * Failure modes: the leader changes, or a new peer or a quorum stays away for ABSENT_MS. The change
 * is then dropped, and voters.c removes its learners. A requester that still waits asks again. */
#include "group/raft/prepare.h"

#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/wake.h"
#include "group/files/files.h"
#include "group/raft/raft_int.h"
#include "group/raft/frozen/removal.h"
#include "group/roster/roster.h"

#include <internal/cleanup.h>
#include <mosaik/cause.h>

#include <string.h>

#define ABSENT_MS 30000u
#define AGAIN_MS 1000u /* consensus may have refused the batch with our entry */

struct mk_prepared {
    struct mk_proposal proposal;
    struct mk_arena mem;
    enum mk_trust_rule takes;
    uint64_t term;
    uint64_t present_ns; /* when all who are needed were last seen */
    uint64_t probe;      /* an index that the log did not reach before the probe; 0: none yet */
    uint64_t again_ns;   /* no entry is repeated before then */
    bool logged;         /* its Propose may be in the log */
};

void mk_prepare_close(struct mk_group *g)
{
    if (g->prepare.change == NULL)
        return;
    mk_arena_done(&g->prepare.change->mem);
    mk_free(g->prepare.change);
    g->prepare.change = NULL;
    g->order.next_roster = NULL;
}

static void prepare_drop(struct mk_group *g)
{
    mk_prepare_close(g);
    mk_members_roster(g);
    mk_voters_look(g);
    mk_group_changed(g);
}

/* --- whether it can finish -------------------------------------------------------------------- */

/* A present member that is reachable, has its data, and has stored the log up to index. */
static bool prepare_can_sign(const struct mk_group *g, const struct mk_member *m, uint64_t index)
{
    const bool sealed = mk_state_tolerates_liars(g->st);

    if (!mk_member_is_live(m))
        return false;
    if (m->i == g->members.self)
        return !(sealed && g->rejoin.sign_wait);
    return m->raft_id != 0 && m->raft_id == mk_state_seat(g->st, &m->peer) &&
           !(sealed && m->sign_wait) && mk_consensus_match(g->drive.raft, m->raft_id) >= index;
}

/* New peers count, since the change waits for every one of them. */
static int prepare_check_quorum(const struct mk_group *g, const struct mk_trust *trust,
                                const struct mk_roster *r, uint64_t index, struct mk_fault *reterr)
{
    const size_t quorum = mk_trust_quorum(trust, r);
    const struct mk_peer *absent = NULL;
    size_t signers = 0;

    for (size_t i = 0; i < r->peers.n; i++) {
        const struct mk_peer *p = &r->peers.v[i];

        if (!mk_roster_has(&g->reseat.roster, p) ||
            prepare_can_sign(g, mk_members_find(g, p), index))
            signers++;
        else
            absent = p;
    }
    if (absent == NULL || signers >= quorum)
        return 0;
    return mk_fault_for(
        reterr, MK_EREFUSED, MK_CAUSE_MEMBER_UNLINKED,
        "roster: the change could not finish: %zu members of the %s roster must sign, "
        "and %zu can; %.16s has no link to the leader or is still catching up; start it%s first",
        quorum, r == &g->reseat.roster ? "present" : "next", signers, MK_HEX(absent),
        r == &g->reseat.roster ? "" : " or replace it");
}

static int prepare_check(struct mk_group *g, const struct mk_roster *next, enum mk_trust_rule takes,
                         uint64_t index, struct mk_fault *reterr)
{
    struct mk_trust trust = *mk_state_trust(g->st);

    if (mk_state_would_raise(g->st, takes))
        trust.rule = MK_TRUST_TWO_THIRDS;
    else
        MK_TRY(mk_rejoin_check_signers(g, next, takes, reterr));
    MK_TRY(prepare_check_quorum(g, &trust, &g->reseat.roster, index, reterr));
    return prepare_check_quorum(g, &trust, next, index, reterr);
}

/* --- requests --------------------------------------------------------------------------------- */

int mk_prepare_cancel(struct mk_group *g, struct mk_fault *reterr)
{
    if (g->prepare.change == NULL)
        return 0;
    if (g->prepare.change->logged)
        return mk_fault_for(
            reterr, MK_EREFUSED, MK_CAUSE_CHANGE_UNDER_WAY,
            "roster: a member is being replaced"
            ", and that change is in the log already; ask for another one after it");
    prepare_drop(g);
    return 0;
}

int mk_prepare_begin(struct mk_group *g, const struct mk_proposal *p, struct mk_fault *reterr)
{
    const enum mk_trust_rule takes = mk_proposal_takes(g->st, p);
    struct mk_prepared *x = g->prepare.change;
    int rv = prepare_check(g, &p->roster, takes, 0, reterr);

    if (rv != 0)
        return rv;
    if (x != NULL && x->takes == takes && x->proposal.roster.epoch == p->roster.epoch &&
        mk_rosters_have_same_peers(&x->proposal.roster, &p->roster))
        return 0;
    rv = mk_filestore_check_roster(g->files, &p->roster, MK_ROSTER_ACCEPT, reterr);
    if (rv == 0)
        rv = mk_prepare_cancel(g, reterr);
    if (rv != 0)
        return rv;
    x = mk_alloc(sizeof *x);
    mk_datum_copy(&x->proposal, &mk_proposal_type, p, &x->mem);
    x->takes = takes;
    x->term = mk_consensus_term(g->drive.raft);
    x->present_ns = mk_now(g->env);
    g->prepare.change = x;
    g->order.next_roster = &x->proposal.roster;
    mk_voters_look(g);
    mk_group_changed(g);
    return 0;
}

/* --- steps ------------------------------------------------------------------------------------ */

struct newcomers {
    struct mk_member *v[MK_ROSTER_MAX];
    size_t n;
};

/* Gives each new peer a slot, so that it is greeted. Returns whether all of them answer. */
static bool prepare_meet(struct mk_group *g, struct newcomers *ret, const struct mk_roster *next)
{
    bool live = true;

    ret->n = 0;
    for (size_t i = 0; i < next->peers.n; i++) {
        const struct mk_peer *p = &next->peers.v[i];

        if (mk_roster_has(&g->reseat.roster, p))
            continue;
        if (mk_members_find(g, p) == NULL && mk_members_slot(g, p) != NULL) {
            mk_removal_wake(g);
            mk_group_changed(g);
        }
        ret->v[ret->n] = mk_member_of_peer(g, p);
        live = mk_member_is_live(ret->v[ret->n++]) && live;
    }
    return live;
}

/* Has each applied the configuration that lists it, and stored the log up to index? */
static bool prepare_are_filled(const struct mk_group *g, const struct newcomers *all,
                               uint64_t index)
{
    for (size_t i = 0; i < all->n; i++) {
        struct mk_member *m = all->v[i];

        if (mk_configuration_find(mk_consensus_configuration(g->drive.raft), m->raft_id) == NULL ||
            m->applied < mk_consensus_changed_at(g->drive.raft) ||
            mk_consensus_match(g->drive.raft, m->raft_id) < index || !mk_voters_can_seat(m))
            return false;
    }
    return true;
}

static bool prepare_only_switches(const struct mk_prepared *x)
{
    return x->proposal.signatures.n == 0;
}

static bool prepare_switches(const struct mk_group *g, const struct mk_prepared *x)
{
    return mk_switching_is_possible(g) &&
           (mk_state_tolerates_liars(g->st) ? prepare_only_switches(x) : x->takes != MK_TRUST_ALL);
}

/* A link outlives its peer for some seconds, and says nothing about the peer's disk. Storing a new
 * entry shows both. A repeated Level changes nothing. */
static void prepare_probe(struct mk_group *g, struct mk_prepared *x)
{
    x->probe = mk_consensus_last(g->drive.raft) + 1;
    x->again_ns = mk_now(g->env) + mk_members_patience_ns(g, AGAIN_MS, 4);
    mk_level_propose(
        g, &(struct mk_logged){.tag = mk_logged_Level, .u.level = {mk_state_level(g->st)}});
}

/* New peers come only under trust = "all", so their seats need no signatures. */
static void prepare_log_switch(struct mk_group *g, const struct mk_prepared *x,
                               const struct newcomers *all)
{
    struct mk_signed_claim seats[MK_ROSTER_MAX];

    for (size_t i = 0; i < all->n; i++)
        seats[i] = (struct mk_signed_claim){all->v[i]->peer,
                                            .claim = {mk_claim_Seat, .u.seat = all->v[i]->raft_id}};
    mk_level_propose(g, &(struct mk_logged){mk_logged_Reconfigure,
                                            .u.reconfigure = {x->proposal, {seats, all->n}}});
}

static void prepare_log(struct mk_group *g, struct mk_prepared *x, const struct newcomers *all)
{
    MK_ASSERT(mk_group_leads(g) && mk_state_draft(g->st) == NULL);
    if (prepare_switches(g, x)) {
        prepare_log_switch(g, x, all);
    } else {
        mk_level_propose(g,
                         &(struct mk_logged){.tag = mk_logged_Propose, .u.propose = x->proposal});
        for (size_t i = 0; i < all->n; i++)
            mk_voters_seat(all->v[i]);
    }
    x->logged = true;
    x->probe = 0;
    x->again_ns = mk_now(g->env) + mk_members_patience_ns(g, AGAIN_MS, 4);
}

/* Returns false if the change is to be dropped. */
static bool prepare_advance(struct mk_group *g, struct mk_prepared *x)
{
    const struct mk_roster *next = &x->proposal.roster;
    const uint64_t now = mk_now(g->env);
    struct newcomers all;

    if (!prepare_meet(g, &all, next) || prepare_check(g, next, x->takes, 0, NULL) != 0) {
        x->probe = 0;
        return now < x->present_ns + mk_members_patience_ns(g, ABSENT_MS, 30);
    }
    x->present_ns = now;
    if (x->probe == 0 || x->probe > mk_consensus_last(g->drive.raft)) {
        if (now >= x->again_ns && prepare_are_filled(g, &all, 0))
            prepare_probe(g, x);
        return true;
    }
    if (mk_state_index(g->st) < x->probe || !prepare_are_filled(g, &all, x->probe) ||
        prepare_check(g, next, x->takes, x->probe, NULL) != 0)
        return true;
    if (prepare_only_switches(x) ? !prepare_switches(g, x)
                                 : !mk_group_proposal_valid(g, &x->proposal))
        return false; /* the operator or a member has changed meanwhile */
    if (mk_filestore_check_roster(g->files, next, MK_ROSTER_LOG, NULL) == 0 &&
        mk_settle_for_change(g))
        prepare_log(g, x, &all);
    return true;
}

bool mk_prepare_step(struct mk_group *g)
{
    struct mk_prepared *x = g->prepare.change;

    if (x == NULL)
        return false;
    if (mk_group_leads(g) && mk_consensus_term(g->drive.raft) == x->term &&
        g->reseat.roster.epoch < x->proposal.roster.epoch && prepare_advance(g, x))
        return true;
    prepare_drop(g);
    return false;
}

/* The peer that is new and that cannot be of this group: it knows too little; NULL: none. */
static const struct mk_peer *prepare_outdated(const struct mk_group *g, const struct mk_roster *r)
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
static const struct mk_peer *prepare_missing(const struct mk_group *g, const struct mk_roster *r)
{
    for (size_t i = 0; i < r->peers.n; i++) {
        const struct mk_peer *p = &r->peers.v[i];

        if (!mk_roster_has(&g->reseat.roster, p) && !mk_peer_eq(p, mk_net_self(g->net)) &&
            mk_net_link(g->outer, p) == NULL)
            return p;
    }
    return NULL;
}

int mk_prepare_offer(struct mk_group *g, const struct mk_proposal *p, struct mk_fault *reterr)
{
    const struct mk_peer *absent;
    char hex[17];

    absent = prepare_missing(g, &p->roster);
    if (absent != NULL) {
        mk_hex(hex, absent, 8);
        return mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_MEMBER_UNLINKED,
                            "roster: %s is new and has no link to the leader; start it first", hex);
    }
    absent = prepare_outdated(g, &p->roster);
    if (absent != NULL) {
        mk_hex(hex, absent, 8);
        return mk_fault(
            reterr, MK_EREFUSED, "roster: %s knows protocols up to %u, the group works at %u", hex,
            mk_link_protocols(mk_net_link(g->outer, absent)).newest, mk_state_level(g->st));
    }
    return mk_prepare_begin(g, p, reterr);
}
