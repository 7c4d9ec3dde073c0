/* removal_agree.c - agreeing on one order an epoch: single-shot PBFT whose proposers are the owners
 * (test/model/removal.pml).
 *
 *   confirm   on the owner's word, once a round, in rising rounds. The point must not be below our
 *             highest sealed one, unless a quorum has confirmed that order since we last locked
 *   accept    a quorum's confirmations of a round that we have not left; they are our lock
 *   decide    on a quorum's acceptances of one round
 *
 * A certified write lies at or below a sealed point of a quorum, and one honest member of that is
 * among those who confirm. So no order drops it.
 *
 * Every member computes the proposal from the same stances, so owners are mostly shown one order.
 * Where they are not, all move to the first confirmed one in the next round. */
#include "base/planted.h"
#include "group/certificates/seals.h"
#include "group/raft/frozen/ballot.h"
#include "group/core/core.h"
#include "group/raft/frozen/removal_int.h"

#define ROUND_STEP_MAX 1024u /* a liar could otherwise use up all rounds */

/* The ballot of the highest round in which it has voted; NULL: it has not. */
static const struct mk_ballot *agree_last(const struct mk_removal *r,
                                          const struct mk_removal_record *x)
{
    const struct mk_ballot *confirmed = mk_removal_current(r, &x->confirmed);
    const struct mk_ballot *lock = mk_removal_current(r, &x->lock);

    return lock == NULL || (confirmed != NULL && confirmed->round > lock->round) ? confirmed : lock;
}

static uint64_t agree_round(const struct mk_removal *r)
{
    const struct mk_ballot *last = agree_last(r, &r->record);

    return last != NULL ? last->round : 0;
}

static const struct mk_ballot *agree_highest_lock(const struct mk_removal *r)
{
    const struct mk_ballot *best = NULL;
    struct mk_stances all;

    mk_talk_stances(r, &all, mk_removal_roster(r));
    for (size_t i = 0; i < all.n; i++) {
        const struct mk_ballot *lock = mk_removal_current(r, &all.v[i]->record.lock);

        if (lock != NULL && (best == NULL || lock->round > best->round))
            best = lock;
    }
    return best;
}

static bool agree_is_below(const struct mk_log_point *a, const struct mk_log_point *b)
{
    return a->epoch != b->epoch ? a->epoch < b->epoch : a->index < b->index;
}

/* A member that lost its data does not know how it voted. */
static bool agree_may_vote(const struct mk_removal *r)
{
    const struct mk_group *g = r->g;

    return g->found.known && !g->rejoin.sign_wait && mk_removal_pending(r) == NULL &&
           mk_roster_has(mk_removal_roster(r), mk_net_self(g->net));
}

bool mk_agree_is_sound(const struct mk_removal *r, const struct mk_ballot *b)
{
    const struct mk_removal_order *o = &b->order;
    struct mk_configuration voters;
    struct mk_log_point end;

    if (!mk_removal_order_continues(&o->next, mk_removal_roster(r)) ||
        !mk_removal_order_continues(&o->wish, mk_removal_roster(r)) ||
        mk_removal_order_configuration(o, &voters) != 0)
        return false;
    if (!o->change.some)
        return mk_sealed_check(&(struct mk_sealed){o->point, b->seals}, mk_removal_roster(r),
                               mk_removal_trust(r), NULL) == 0;
    return r->record.before.some && mk_removal_is_change(r, &r->record.before.v, &o->change.v) &&
           mk_change_end(&o->change.v, &end) && mk_log_point_eq(&end, &o->point);
}

static bool agree_is_same_roster(const struct mk_roster *a, const struct mk_roster *b)
{
    struct mk_id x = mk_roster_id(a), y = mk_roster_id(b);

    return mk_id_eq(&x, &y);
}

/* --- proposing -------------------------------------------------------------------------------- */

/* A liar could keep the proposal moving, or a fetch going. */
bool mk_agree_heeds(const struct mk_removal *r, const struct mk_roster *wish,
                    const struct mk_peer *peer)
{
    const struct mk_roster *roster = mk_removal_roster(r);
    size_t staying = 0;

    for (size_t i = 0; i < roster->peers.n; i++)
        staying += mk_roster_has(wish, &roster->peers.v[i]);
    return staying < mk_removal_quorum(r) || mk_roster_has(wish, peer);
}

void mk_agree_willing(const struct mk_removal *r, struct mk_stances *ret,
                      const struct mk_roster *wish)
{
    struct mk_id id = mk_roster_id(wish);
    struct mk_stances all;

    mk_talk_stances(r, &all, mk_removal_roster(r));
    ret->n = 0;
    for (size_t i = 0; i < all.n; i++) {
        if (!mk_id_eq(&all.v[i]->record.wish, &id) || !mk_agree_heeds(r, wish, &all.peers[i]))
            continue;
        ret->peers[ret->n] = all.peers[i];
        ret->v[ret->n++] = all.v[i];
    }
}

/* The highest sealed point, or else the change that began the epoch. false: there is neither. */
static bool agree_choose_point(struct mk_ballot *b, const struct mk_stances *willing)
{
    const struct mk_stance *best = NULL;

    for (size_t i = 0; i < willing->n; i++) {
        const struct mk_stance *s = willing->v[i];
        uint64_t index = s->sealed.v.point.index;

        if (s->sealed.some &&
            (best == NULL || (index > best->sealed.v.point.index) != MK_PLANTED(LOW_ORDER) ||
             (index == best->sealed.v.point.index && s->proposed.some)))
            best = s;
    }
    if (best != NULL) {
        b->order.point = best->sealed.v.point;
        b->seals = best->sealed.v.signatures;
        if (best->proposed.some)
            b->order.next = best->proposed.v;
        return true;
    }
    for (size_t i = 0; i < willing->n && !b->order.change.some; i++)
        b->order.change = willing->v[i]->record.change;
    return b->order.change.some && mk_change_end(&b->order.change.v, &b->order.point);
}

static bool agree_has_id(const struct mk_voters *voters, uint64_t raft_id)
{
    for (size_t i = 0; i < voters->n; i++)
        if (voters->v[i].raft_id == raft_id)
            return true;
    return false;
}

/* The willing that stay. A Propose that is completed may need its new peers, too. */
static void agree_choose_voters(const struct mk_removal *r, struct mk_proposed *p,
                                const struct mk_stances *willing, bool completes)
{
    struct mk_removal_order *o = &p->ballot.order;
    struct mk_stances next;

    mk_talk_stances(r, &next, &o->next);
    o->voters = (struct mk_voters){p->voters, 0};
    for (size_t i = 0; i < next.n; i++) {
        bool is_new = !mk_roster_has(mk_removal_roster(r), &next.peers[i]);
        uint64_t id = next.v[i]->raft_id;

        if (id != 0 && !agree_has_id(&o->voters, id) &&
            (mk_peer_among(&next.peers[i], willing->peers, willing->n) || (is_new && completes)))
            p->voters[o->voters.n++] = (struct mk_voter){next.peers[i], id};
    }
    o->frees = completes;
    for (size_t i = 0; i < willing->n; i++)
        o->frees = o->frees && !willing->v[i]->vouched;
}

/* An order that one of them has confirmed, and that does as well as a fresh one; NULL: none. */
static const struct mk_ballot *agree_adopt(const struct mk_removal *r,
                                           const struct mk_removal_order *fresh,
                                           const struct mk_stances *willing)
{
    const struct mk_ballot *best = NULL;

    for (size_t i = 0; i < willing->n; i++) {
        const struct mk_ballot *b = mk_removal_current(r, &willing->v[i]->record.confirmed);

        if (b != NULL && agree_is_same_roster(&b->order.next, &fresh->next) &&
            agree_is_same_roster(&b->order.wish, &fresh->wish) &&
            !agree_is_below(&b->order.point, &fresh->point) && (fresh->frees || !b->order.frees) &&
            (best == NULL || b->round > best->round))
            best = b;
    }
    return best;
}

/* The highest round among them, if all who are in it have this order; otherwise the next. */
static void agree_choose_round(const struct mk_removal *r, struct mk_ballot *b,
                               const struct mk_stances *willing)
{
    const struct mk_ballot *lock = agree_highest_lock(r);
    bool contested = false;

    b->round = mk_max(lock != NULL ? lock->round : 1, agree_round(r));
    for (size_t i = 0; i < willing->n; i++) {
        const struct mk_ballot *last = agree_last(r, &willing->v[i]->record);

        if (last != NULL && last->round > b->round)
            b->round = mk_min(last->round, agree_round(r) + ROUND_STEP_MAX);
    }
    for (size_t i = 0; i <= willing->n; i++) {
        const struct mk_ballot *last =
            agree_last(r, i < willing->n ? &willing->v[i]->record : &r->record);

        contested |= last != NULL && last->round == b->round && !mk_ballot_is_like(last, b);
    }
    b->round += contested;
}

static int agree_choose_order(const struct mk_removal *r, struct mk_proposed *ret,
                              const struct mk_stances *willing, struct mk_fault *reterr)
{
    struct mk_ballot *b = &ret->ballot;
    const struct mk_ballot *adopted;

    if (!agree_choose_point(b, willing))
        return mk_fault(reterr, MK_EREFUSED,
                        "these members have sealed nothing, so nothing was certified: found a new "
                        "committee in empty directories");
    agree_choose_voters(r, ret, willing, !agree_is_same_roster(&b->order.next, &b->order.wish));
    if (b->order.voters.n == 0)
        return mk_fault(reterr, MK_ENOMAJORITY, "no owner of a member that stays has asked yet");
    adopted = agree_adopt(r, &b->order, willing);
    if (adopted != NULL)
        *b = *adopted;
    return 0;
}

int mk_agree_propose(const struct mk_removal *r, struct mk_proposed *ret,
                     const struct mk_roster *wish, struct mk_fault *reterr)
{
    const struct mk_ballot *lock = agree_highest_lock(r);
    struct mk_stances willing;
    int rv = 0;

    mk_agree_willing(r, &willing, wish);
    if (willing.n < mk_removal_quorum(r))
        return mk_fault(reterr, MK_ENOMAJORITY,
                        "%zu of the %zu owners that it takes have asked for this roster", willing.n,
                        mk_removal_quorum(r));
    for (size_t i = 0; i < willing.n; i++)
        if (!willing.v[i]->paused)
            return mk_fault(reterr, MK_ENOMAJORITY,
                            "%.16s does not hear enough of the others yet: it needs a link to each",
                            MK_HEX(&willing.peers[i]));
    ret->ballot =
        lock != NULL ? *lock : (struct mk_ballot){.order = {.next = *wish, .wish = *wish}};
    if (lock == NULL)
        rv = agree_choose_order(r, ret, &willing, reterr);
    ret->ballot.signatures = (struct mk_peer_signatures){0};
    if (rv == 0)
        agree_choose_round(r, &ret->ballot, &willing);
    return rv;
}

/* --- voting ----------------------------------------------------------------------------------- */

/* The highest lock is no lower than ours. New peers are freed only while the change cannot have
 * been certified, since an earlier disk of theirs may have signed in the next epoch. */
static bool agree_is_justified(const struct mk_removal *r, const struct mk_ballot *b)
{
    const struct mk_ballot *lock = agree_highest_lock(r);
    const struct mk_log_point *held = &r->g->seals.sealed.point;
    struct mk_id id = mk_removal_order_id(&b->order), locked;

    if (lock != NULL) {
        locked = mk_removal_order_id(&lock->order);
        return lock->round < b->round && mk_id_eq(&id, &locked);
    }
    if (!mk_agree_is_sound(r, b) ||
        (b->order.frees && mk_rejoin_has_vouched(r->g, b->order.next.epoch)))
        return false;
    return held->epoch < mk_removal_roster(r)->epoch || !agree_is_below(&b->order.point, held) ||
           MK_PLANTED(LOW_ORDER);
}

void mk_agree_confirm(struct mk_removal *r, const struct mk_ballot *b)
{
    struct mk_peer_signature own = {*mk_net_self(r->g->net)};
    struct mk_removal_record next = r->record;

    if (!agree_may_vote(r) || b->round <= agree_round(r) || !agree_is_justified(r, b))
        return;
    mk_ballot_sign(b, &own.signature, MK_VOTE_CONFIRM, r->g->key);
    next.wish = r->wish;
    next.confirmed = (struct mk_opt_ballot){true, *b};
    next.confirmed.v.signatures = (struct mk_peer_signatures){&own, 1};
    mk_removal_store(r, &next);
}

struct mk_peer_signatures mk_agree_votes(const struct mk_removal *r,
                                         struct mk_peer_signature v[MK_ROSTER_MAX],
                                         const struct mk_ballot *b, enum mk_vote vote)
{
    bool confirms = vote == MK_VOTE_CONFIRM;
    struct mk_stances all;
    size_t n = 0;

    mk_talk_stances(r, &all, mk_removal_roster(r));
    for (size_t i = 0; i < all.n; i++) {
        const struct mk_stance *s = all.v[i];
        const struct mk_ballot *theirs =
            mk_removal_current(r, confirms ? &s->record.confirmed : &s->record.lock);

        if (theirs == NULL || !mk_ballot_is_like(theirs, b))
            continue;
        if (confirms)
            v[n++] = theirs->signatures.v[0];
        else if (s->acceptance.some)
            v[n++] = (struct mk_peer_signature){all.peers[i], s->acceptance.v};
    }
    return (struct mk_peer_signatures){v, n};
}

/* The ballot on which the votes of a quorum have come. false: there is none. */
static bool agree_find_quorum(const struct mk_removal *r, struct mk_ballot *ret,
                              struct mk_peer_signature v[MK_ROSTER_MAX], enum mk_vote vote)
{
    struct mk_stances all;

    mk_talk_stances(r, &all, mk_removal_roster(r));
    for (size_t i = 0; i < all.n; i++) {
        const struct mk_removal_record *x = &all.v[i]->record;
        const struct mk_ballot *b =
            mk_removal_current(r, vote == MK_VOTE_CONFIRM ? &x->confirmed : &x->lock);

        if (b == NULL)
            continue;
        *ret = *b;
        ret->signatures = mk_agree_votes(r, v, b, vote);
        if (ret->signatures.n >= mk_removal_quorum(r))
            return true;
    }
    return false;
}

static void agree_accept(struct mk_removal *r, const struct mk_ballot *b)
{
    const struct mk_ballot *lock = mk_removal_current(r, &r->record.lock);
    struct mk_removal_record next = r->record;

    if (b == NULL || !agree_may_vote(r) || b->round < agree_round(r) ||
        (lock != NULL && lock->round == b->round))
        return;
    next.lock = (struct mk_opt_ballot){true, *b};
    mk_removal_store(r, &next);
}

/* Where a Propose is completed, the next epoch may be running already. A member that has sealed in
 * it drops nothing. */
static bool agree_is_news(const struct mk_removal *r, const struct mk_removal_order *o)
{
    const struct mk_group *g = r->g;
    const struct mk_opt_ballot *known = &r->record.decision;

    return g->found.known && o->next.epoch > r->record.generation &&
           mk_trust_tolerates_liars(mk_seals_trust(g), o->next.epoch) &&
           (!known->some || o->next.epoch > known->v.order.next.epoch) &&
           mk_max(g->seals.own.epoch, g->seals.sealed.point.epoch) < o->next.epoch;
}

static void agree_decide(struct mk_removal *r, const struct mk_ballot *b)
{
    struct mk_removal_record next = r->record;

    if (!agree_is_news(r, &b->order))
        return;
    next.decision = (struct mk_opt_ballot){true, *b};
    mk_restart_stop(r);
    mk_removal_store(r, &next);
}

void mk_agree_offered(struct mk_removal *r, const struct mk_ballot *decision)
{
    const struct mk_roster *roster = mk_removal_roster(r);

    if (r->record.before.some && decision->order.next.epoch == roster->epoch)
        roster = &r->record.before.v;
    if (agree_is_news(r, &decision->order) &&
        mk_ballot_has_quorum(decision, MK_VOTE_ACCEPT, roster, mk_trusted_at(r->g, roster->epoch)))
        agree_decide(r, decision);
}

void mk_agree_turn(struct mk_removal *r)
{
    struct mk_peer_signature v[MK_ROSTER_MAX];
    struct mk_ballot b;

    agree_accept(r, agree_highest_lock(r));
    if (agree_find_quorum(r, &b, v, MK_VOTE_CONFIRM))
        agree_accept(r, &b);
    if (agree_find_quorum(r, &b, v, MK_VOTE_ACCEPT))
        agree_decide(r, &b);
}
