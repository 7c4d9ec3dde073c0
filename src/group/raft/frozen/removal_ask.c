/* removal_ask.c - an owner's requests to their member (mosaik/removal.h).
 *
 * A request names who leaves and who joins, not a roster, so the same one serves again when an
 * earlier change had to be completed first. It is repeated until it is done, and each answer is
 * computed afresh: a crash of the member or of the command loses nothing. */
#include "group/certificates/stall.h"
#include "group/raft/frozen/ballot.h"
#include "group/core/core.h"
#include "group/raft/frozen/removal.h"
#include "group/raft/frozen/removal_int.h"
#include "group/recovery/forced.h"

static void ask_tell_rebuilding(const struct mk_forced *a)
{
    const struct mk_removal *r = a->g->removal;
    const char *note = "the order is decided; the state is rebuilt from this member's log";

    if (r->restart.step > MK_RESTART_SIGNED)
        note = "the change is certified; the state is stored";
    else if (r->restart.step == MK_RESTART_SIGNED)
        note = "this member has signed the change, and waits for a quorum of both rosters: their "
               "nodes must be running";
    else if (r->rebuild.step >= MK_REBUILD_LACKING)
        note = "the order is decided; the log is fetched from a member that has it: the nodes of "
               "those who confirmed must be running";
    mk_forced_answer(a, MK_REMOVAL_REBUILDING, note);
}

/* The roster was already the one asked for, but its leader prevents certificates: it may be the
 * removed member. Then only an order helps, which restarts the group with the same peers. Once this
 * member has paused for that order, it no longer sees the stall. */
static bool ask_needs_restart(const struct mk_forced *a)
{
    const struct mk_roster *roster = a->roster;
    struct mk_stall stall;

    if (roster->epoch != a->request->epoch || !mk_roster_has(roster, mk_net_self(a->g->net)))
        return false;
    return a->g->seals.paused || (mk_group_stall(a->g, &stall) && stall.by_leader);
}

static void ask_tell_order(const struct mk_forced *a, const struct mk_ballot *b)
{
    struct mk_peer_signature v[MK_ROSTER_MAX];
    const struct mk_peers *next = &b->order.next.peers;
    struct mk_removal_progress *p = a->progress;
    struct mk_fault note;

    p->order = mk_removal_order_id(&b->order);
    p->entry = b->order.point.index;
    p->next = (struct mk_removal_peers){mk_arena_copy(a->arena, next->v, next->n * sizeof *next->v),
                                        next->n};
    mk_fault(&note, 0, "%zu of the %zu owners that it takes have confirmed this order",
             mk_agree_votes(a->g->removal, v, b, MK_VOTE_CONFIRM).n,
             mk_removal_quorum(a->g->removal));
    mk_forced_answer(
        a, mk_id_eq(&p->order, &a->request->confirmed) ? MK_REMOVAL_CONFIRMED : MK_REMOVAL_PROPOSED,
        note.text);
}

/* One owner's request does not pause a member: the committee may need it to go on meanwhile. */
static int ask_for(const struct mk_forced *a, const struct mk_roster *wish, struct mk_fault *reterr)
{
    struct mk_removal *r = a->g->removal;
    struct mk_fault why = {{0}};
    struct mk_stances willing;
    struct mk_proposed p;
    int rv;

    r->wish = mk_roster_id(wish);
    r->wish_ns = mk_now(r->g->env) + MK_REMOVAL_ASK_MS * MK_MS;
    mk_removal_refresh(r);
    mk_agree_willing(r, &willing, wish);
    r->holds = willing.n >= mk_removal_quorum(r);
    mk_removal_refresh(r);
    rv = mk_agree_propose(r, &p, wish, &why);
    if (rv == MK_EREFUSED)
        return mk_fault_from(reterr, rv, &why, "%s", why.text);
    if (rv != 0)
        mk_forced_answer(a, MK_REMOVAL_GATHERING, why.text);
    else
        ask_tell_order(a, &p.ballot);
    if (a->progress->step == MK_REMOVAL_CONFIRMED)
        mk_agree_confirm(r, &p.ballot);
    return 0;
}

static int ask_change(const struct mk_forced *a, struct mk_fault *reterr)
{
    struct mk_peer v[2 * MK_ROSTER_MAX];
    struct mk_roster wish = {0};
    const int rv = mk_forced_next_roster(a, &wish, v, reterr);

    return rv != 0 ? rv : ask_for(a, &wish, reterr);
}

static void ask_withdraw(const struct mk_forced *a)
{
    a->g->removal->wish_ns = 0;
    a->g->removal->holds = false;
    mk_removal_refresh(a->g->removal);
    mk_forced_answer(a, MK_REMOVAL_IDLE,
                     a->g->removal->own.paused
                         ? "this member has confirmed, so it stays paused until a quorum of "
                           "the owners completes the command"
                         : "this member goes on as before");
}

int mk_removal_asked(const struct mk_forced *a, struct mk_fault *reterr)
{
    const struct mk_removal *r = a->g->removal;
    int rv = 0;

    if (mk_removal_pending(r) != NULL || r->restart.step == MK_RESTART_STORED)
        ask_tell_rebuilding(a);
    else if (a->request->action == MK_REMOVAL_WITHDRAW)
        ask_withdraw(a);
    else if (mk_forced_check_leaving(a, r->record.before.some ? &r->record.before.v : NULL,
                                     reterr) != 0)
        rv = MK_EREFUSED;
    else if (mk_forced_is_granted(a) && !ask_needs_restart(a))
        mk_forced_tell_granted(a);
    else
        rv = ask_change(a, reterr);
    mk_removal_wake(a->g);
    return rv;
}
