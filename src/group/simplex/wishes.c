/* wishes.c - a forced roster change. No member can stop Simplex, so this only collects signatures.
 *
 *   each owner asks their member --> a quorum has asked --> the owner confirms --> its member signs
 *   the proposal --> any of them that has a quorum's signatures submits an ordinary change
 *
 * Nothing pauses and nothing is stored: the command repeats its request until the change is done.
 */
#include "collections/certificate.h"
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/recovery/forced.h"
#include "group/simplex/driver_int.h"
#include "state/statements.h"

#include <string.h>

#define WISHES_AGAIN_TIMEOUTS 4u

static const struct mk_sx_wish *wishes_own(const struct mk_sx *x)
{
    return &x->peers[x->g->members.self].wish;
}

static void wishes_set(struct mk_sx *x, struct mk_sx_wish w)
{
    x->peers[x->g->members.self].wish = w;
    for (unsigned i = 0; i < x->g->members.n; i++)
        x->peers[i].lacks_wish = true;
    x->wishes.obstacle.text[0] = 0;
    mk_group_wake(x->g);
}

static void wishes_end(struct mk_sx *x)
{
    x->wishes.until_ns = 0;
    wishes_set(x, (struct mk_sx_wish){0});
}

/* An ordinary proposal of the same peers is a cancellation, so that one names the trust. */
static void wishes_message(const struct mk_sx *x, struct mk_buf *out)
{
    const bool is_same = mk_rosters_have_same_peers(&x->wishes.roster, &x->g->reseat.roster);

    mk_trust_proposal_message(out, &x->wishes.roster, is_same ? MK_TRUST_MAJORITY : MK_TRUST_ALL);
}

struct wishes_tally {
    size_t asked, n;
    struct mk_peer_signature v[MK_ROSTER_MAX]; /* verified, in roster order */
};

static void wishes_count(const struct mk_sx *x, struct wishes_tally *ret)
{
    const struct mk_peers *peers = &x->g->reseat.roster.peers;
    struct mk_buf message = {0};

    ret->asked = ret->n = 0;
    wishes_message(x, &message);
    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_member *m = mk_members_find(x->g, &peers->v[i]);
        const struct mk_sx_wish *w = m != NULL ? &x->peers[m->i].wish : NULL;

        if (w == NULL || !mk_id_eq(&w->roster, &wishes_own(x)->roster))
            continue;
        ret->asked++;
        if (w->is_signed && mk_verify(&m->peer, mk_buf_bytes(&message), &w->signature) == 0)
            ret->v[ret->n++] = (struct mk_peer_signature){m->peer, w->signature};
    }
    mk_buf_done(&message);
}

/* --- the owner's requests --------------------------------------------------------------------- */

/* The order that owners compare is the id of the next roster. */
static void wishes_note(struct mk_sx *x, const struct mk_roster *next,
                        const struct mk_id *confirmed)
{
    struct mk_sx_wish w = {mk_roster_id(next)};
    struct mk_buf message = {0};

    x->wishes.roster = *next;
    x->wishes.roster.peers.v =
        memcpy(x->wishes.peers, next->peers.v, next->peers.n * sizeof *next->peers.v);
    x->wishes.until_ns = mk_now(x->g->env) + MK_REMOVAL_ASK_MS * MK_MS;
    if (!mk_id_eq(&w.roster, &wishes_own(x)->roster))
        wishes_set(x, w);
    if (wishes_own(x)->is_signed || !mk_id_eq(&w.roster, confirmed))
        return;
    wishes_message(x, &message);
    mk_sign(x->g->key, mk_buf_bytes(&message), &w.signature);
    mk_buf_done(&message);
    w.is_signed = true;
    wishes_set(x, w);
}

static void wishes_tell(const struct mk_sx *x, const struct mk_forced *a)
{
    const struct mk_peers *next = &x->wishes.roster.peers;
    const size_t quorum = mk_group_quorum(x->g);
    struct mk_removal_progress *p = a->progress;
    struct wishes_tally t;
    struct mk_fault note;

    wishes_count(x, &t);
    if (t.asked < quorum) {
        mk_fault(&note, 0, "%zu of the %zu owners that it takes have asked for this roster",
                 t.asked, quorum);
        mk_forced_answer(a, MK_REMOVAL_GATHERING, note.text);
    } else if (t.n < quorum || !wishes_own(x)->is_signed) {
        p->order = wishes_own(x)->roster;
        p->entry = mk_sx_last(x);
        p->next = (struct mk_removal_peers){
            mk_arena_copy(a->arena, next->v, next->n * sizeof *next->v), next->n};
        mk_fault(&note, 0, "%zu of the %zu owners that it takes have confirmed this order", t.n,
                 quorum);
        mk_forced_answer(a,
                         mk_id_eq(&p->order, &a->request->confirmed) ? MK_REMOVAL_CONFIRMED
                                                                     : MK_REMOVAL_PROPOSED,
                         note.text);
    } else {
        mk_forced_answer(a, MK_REMOVAL_REBUILDING,
                         x->wishes.obstacle.text[0] != 0
                             ? x->wishes.obstacle.text
                             : "the order is decided; any new node must run and catch up");
    }
}

static int wishes_ask(struct mk_sx *x, const struct mk_forced *a, struct mk_fault *reterr)
{
    struct mk_peer v[2 * MK_ROSTER_MAX];
    struct mk_roster next = {0};
    const int rv = mk_forced_next_roster(a, &next, v, reterr);

    if (rv != 0)
        return rv;
    if (x->g->life.state == MK_GROUP_FAILED)
        return mk_fault(reterr, MK_EREFUSED, "%s", x->g->life.failure);
    if (mk_state_is_paused(x->g->st) || a->roster->epoch != x->g->reseat.roster.epoch) {
        mk_forced_answer(a, MK_REMOVAL_REBUILDING,
                         "a change is in the log, and waits for a quorum of both rosters: their "
                         "nodes must be running");
        return 0;
    }
    wishes_note(x, &next, &a->request->confirmed);
    wishes_tell(x, a);
    return 0;
}

int mk_sx_force(const struct mk_forced *a, struct mk_fault *reterr)
{
    struct mk_sx *x = a->g->simplex;

    if (a->request->action == MK_REMOVAL_WITHDRAW) {
        mk_forced_answer(
            a, MK_REMOVAL_IDLE,
            wishes_own(x)->is_signed
                ? "this member has signed, so the other owners may still complete the change"
                : "this member goes on as before");
        wishes_end(x);
    } else if (mk_state_index(a->g->st) < x->opened_at && a->g->life.state != MK_GROUP_FAILED) {
        mk_forced_answer(a, MK_REMOVAL_GATHERING, "this member is still reading its log");
    } else if (mk_forced_check_leaving(a, NULL, reterr) != 0) {
        return MK_EREFUSED;
    } else if (mk_forced_is_granted(a)) {
        mk_forced_tell_granted(a);
    } else {
        return wishes_ask(x, a, reterr);
    }
    return 0;
}

/* --- the turn --------------------------------------------------------------------------------- */

static void wishes_submit(struct mk_sx *x)
{
    struct mk_logged e = {mk_logged_Propose};
    struct wishes_tally t;

    x->wishes.again_ns = mk_now(x->g->env) + WISHES_AGAIN_TIMEOUTS * mk_sx_timeout_ns(x);
    x->wishes.obstacle.text[0] = 0;
    wishes_count(x, &t);
    e.u.propose = (struct mk_proposal){x->wishes.roster, {t.v, t.n}};
    if (t.n >= mk_group_quorum(x->g) &&
        mk_proposal_check(x->g->st, &e.u.propose, &x->wishes.obstacle) == 0)
        (void)mk_order_submit(x->g, &e, &x->wishes.obstacle);
}

void mk_sx_wishes_turn(struct mk_sx *x)
{
    struct mk_group *g = x->g;

    if (x->wishes.until_ns != 0 &&
        (mk_now(g->env) >= x->wishes.until_ns || g->reseat.roster.epoch >= x->wishes.roster.epoch))
        wishes_end(x);
    if (wishes_own(x)->is_signed && mk_now(g->env) >= x->wishes.again_ns)
        wishes_submit(x);
    if (x->wishes.until_ns != 0)
        mk_sx_wake_at(x, wishes_own(x)->is_signed ? x->wishes.again_ns : x->wishes.until_ns);
    for (unsigned i = 0; i < g->members.n; i++)
        if (x->peers[i].lacks_wish)
            mk_sx_send_once(g->members.v[i], &x->peers[i].lacks_wish,
                            &(struct mk_sx_message){mk_sx_message_Wish, .u.wish = *wishes_own(x)});
}
