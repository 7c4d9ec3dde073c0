/* removal_ask.c - an owner's requests to their member (mosaik/removal.h).
 *
 * A request names who leaves and who joins, not a roster, so the same one serves again when an
 * earlier change had to be completed first. It is repeated until it is done, and each answer is
 * computed afresh: a crash of the member or of the command loses nothing. */
#include "group/certificates/stall.h"
#include "group/raft/removal/ballot.h"
#include "group/core/core.h"
#include "group/raft/removal/removal.h"
#include "group/raft/removal/removal_int.h"
#include "group/roster/unlisted.h"
#include "group/upkeep/warning.h"

#include <internal/libc.h>
#include <stdlib.h>

struct asking {
    struct mk_removal *r;
    const struct mk_removal_request *request;
    struct mk_removal_progress *progress;
    struct mk_arena *arena;
};

static void ask_answer(const struct asking *a, enum mk_removal_step step, const char *note)
{
    a->progress->step = (uint8_t)step;
    a->progress->note = mk_arena_str(a->arena, mk_str_of(note));
}

static int ask_peer_cmp(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

static int ask_next_roster(const struct asking *a, struct mk_roster *ret,
                           struct mk_peer v[2 * MK_ROSTER_MAX], struct mk_fault *reterr)
{
    const struct mk_roster *roster = mk_removal_roster(a->r);
    const struct mk_removal_peers *leaving = &a->request->leaving, *joining = &a->request->joining;
    size_t n = 0, staying, quorum;

    for (size_t i = 0; i < roster->peers.n; i++)
        if (!mk_peer_among(&roster->peers.v[i], leaving->v, leaving->n))
            v[n++] = roster->peers.v[i];
    staying = n;
    for (size_t i = 0; i < joining->n; i++) {
        if (mk_peer_among(&joining->v[i], leaving->v, leaving->n))
            return mk_fault(reterr, MK_EREFUSED, "%.16s is both removed and added",
                            MK_HEX(&joining->v[i]));
        if (!mk_peer_among(&joining->v[i], v, n))
            v[n++] = joining->v[i];
    }
    if (n < MK_TRUST_MEMBERS_MIN || n > MK_ROSTER_MAX)
        return mk_fault(reterr, MK_EREFUSED,
                        "a roster under this trust has %u to %u members, and this would have %zu: "
                        "replace a member in the same command",
                        MK_TRUST_MEMBERS_MIN, MK_ROSTER_MAX, n);
    mk_sort(v, n, sizeof *v, ask_peer_cmp);
    *ret = (struct mk_roster){roster->deployment, roster->epoch + 1, mk_roster_id(roster), {v, n}};
    quorum = mk_trust_quorum(mk_removal_trust(a->r), ret);
    if (staying < quorum)
        return mk_fault(reterr, MK_EREFUSED,
                        "%zu members would stay, and the next roster needs %zu to sign: add fewer "
                        "now, and the rest afterwards",
                        staying, quorum);
    return mk_unlisted_check_order(a->r->g, roster, ret, reterr);
}

static bool ask_is_granted(const struct asking *a)
{
    const struct mk_removal_request *x = a->request;
    const struct mk_roster *roster = mk_removal_roster(a->r);

    for (size_t i = 0; i < x->leaving.n; i++)
        if (mk_roster_has(roster, &x->leaving.v[i]))
            return false;
    for (size_t i = 0; i < x->joining.n; i++)
        if (!mk_roster_has(roster, &x->joining.v[i]))
            return false;
    return x->leaving.n + x->joining.n > 0 || roster->epoch > x->epoch;
}

/* A request is repeated after its members have left, so former members are no mistake then. */
static int ask_check_leaving(const struct asking *a, struct mk_fault *reterr)
{
    const struct mk_opt_order_roster *before = &a->r->record.before;

    for (size_t i = 0; i < a->request->leaving.n; i++) {
        const struct mk_peer *p = &a->request->leaving.v[i];

        if (!mk_roster_has(mk_removal_roster(a->r), p) &&
            !(before->some && mk_roster_has(&before->v, p)) && !mk_rosters_ever_had(a->r->g, p))
            return mk_fault(reterr, MK_EREFUSED,
                            "%.16s is not a member; `coalition status -v` prints the members' ids",
                            MK_HEX(p));
    }
    return 0;
}

static void ask_tell_rebuilding(const struct asking *a)
{
    const struct mk_removal *r = a->r;
    const char *note = "the order is decided; the state is rebuilt from this member's log";

    if (r->restart.step > MK_RESTART_SIGNED)
        note = "the change is certified; the state is stored";
    else if (r->restart.step == MK_RESTART_SIGNED)
        note = "this member has signed the change, and waits for a quorum of both rosters: their "
               "nodes must be running";
    else if (r->rebuild.step >= MK_REBUILD_LACKING)
        note = "the order is decided; the log is fetched from a member that has it: the nodes of "
               "those who confirmed must be running";
    ask_answer(a, MK_REMOVAL_REBUILDING, note);
}

static void ask_tell_granted(const struct asking *a)
{
    struct mk_group *g = a->r->g;
    const struct mk_roster *roster = mk_removal_roster(a->r);
    char cause[MK_REASON_MAX];

    if (!mk_roster_has(roster, mk_net_self(g->net)))
        ask_answer(a, MK_REMOVAL_DONE, "this member has left the roster");
    else if (g->life.state == MK_GROUP_FAILED)
        ask_answer(a, MK_REMOVAL_RESUMING, g->life.failure);
    else if (mk_group_writes_blocked(g, cause))
        ask_answer(a, MK_REMOVAL_RESUMING,
                   "the roster has changed, but writes are blocked; `coalition status` "
                   "names the cause and the next command");
    else if (g->seals.durable_epoch >= roster->epoch && mk_state_index(g->st) >= g->seals.durable &&
             mk_group_certifies(g))
        ask_answer(a, MK_REMOVAL_DONE, "the new roster seals");
    else
        ask_answer(a, MK_REMOVAL_RESUMING,
                   "the change is certified, and a quorum of the new roster is to seal; if all of "
                   "them run and do not, another member lies: remove that one too");
}

/* The roster was already the one asked for, but its leader prevents certificates: it may be the
 * removed member. Then only an order helps, which restarts the group with the same peers. Once this
 * member has paused for that order, it no longer sees the stall. */
static bool ask_needs_restart(const struct asking *a)
{
    const struct mk_roster *roster = mk_removal_roster(a->r);
    struct mk_stall stall;

    if (roster->epoch != a->request->epoch || !mk_roster_has(roster, mk_net_self(a->r->g->net)))
        return false;
    return a->r->g->seals.paused || (mk_group_stall(a->r->g, &stall) && stall.by_leader);
}

static void ask_tell_order(const struct asking *a, const struct mk_ballot *b)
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
             mk_agree_votes(a->r, v, b, MK_VOTE_CONFIRM).n, mk_removal_quorum(a->r));
    ask_answer(
        a, mk_id_eq(&p->order, &a->request->confirmed) ? MK_REMOVAL_CONFIRMED : MK_REMOVAL_PROPOSED,
        note.text);
}

/* One owner's request does not pause a member: the committee may need it to go on meanwhile. */
static int ask_for(const struct asking *a, const struct mk_roster *wish, struct mk_fault *reterr)
{
    struct mk_removal *r = a->r;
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
        return mk_fault(reterr, rv, "%s", why.text);
    if (rv != 0)
        ask_answer(a, MK_REMOVAL_GATHERING, why.text);
    else
        ask_tell_order(a, &p.ballot);
    if (a->progress->step == MK_REMOVAL_CONFIRMED)
        mk_agree_confirm(r, &p.ballot);
    return 0;
}

static int ask_change(const struct asking *a, struct mk_fault *reterr)
{
    const struct mk_group *g = a->r->g;
    struct mk_peer v[2 * MK_ROSTER_MAX];
    struct mk_roster wish = {0};
    int rv;

    if (!mk_roster_has(mk_removal_roster(a->r), mk_net_self(g->net)))
        return mk_fault(reterr, MK_EREFUSED,
                        "this member is not on the roster of epoch %llu: the owners of that "
                        "roster must run the command",
                        (unsigned long long)mk_removal_roster(a->r)->epoch);
    if (!g->found.known || g->rejoin.sign_wait)
        return mk_fault(reterr, MK_EREFUSED,
                        "this member came with an empty disk and counts as down: a quorum of the "
                        "other owners must run the command");
    rv = ask_next_roster(a, &wish, v, reterr);
    return rv != 0 ? rv : ask_for(a, &wish, reterr);
}

static void ask_withdraw(const struct asking *a)
{
    a->r->wish_ns = 0;
    a->r->holds = false;
    mk_removal_refresh(a->r);
    ask_answer(a, MK_REMOVAL_IDLE,
               a->r->own.paused ? "this member has confirmed, so it stays paused until a quorum of "
                                  "the owners completes the command"
                                : "this member goes on as before");
}

static int ask_check(const struct mk_group *g, const struct mk_removal_request *request,
                     const struct mk_signature *signature, struct mk_fault *reterr)
{
    struct mk_buf m = {0};
    int rv;

    mk_removal_request_message(&m, request);
    rv = mk_verify(mk_net_self(g->net), mk_buf_bytes(&m), signature);
    mk_buf_done(&m);
    if (rv != 0)
        return mk_fault(reterr, MK_EREFUSED, "a removal needs the key of the member that is asked");
    if (g->removal == NULL ||
        !mk_trust_tolerates_liars(mk_seals_trust(g), mk_removal_roster(g->removal)->epoch))
        return mk_fault(reterr, MK_EREFUSED,
                        "only a committee with trust = \"majority\" changes its roster without a "
                        "leader; use the ordinary change");
    if (g->recorded.stops && mk_life_has_given_up(g))
        return mk_fault(reterr, MK_EREFUSED, "%s", g->life.failure);
    if (g->life.state == MK_GROUP_DAMAGED || mk_life_has_given_up(g))
        return mk_fault(reterr, MK_EREFUSED,
                        "this member's disk is damaged, so it counts as down: a quorum of the "
                        "other owners must run the command");
    if (request->action > MK_REMOVAL_WITHDRAW)
        return mk_fault(reterr, MK_EMALFORMED, "unknown action %u", request->action);
    return 0;
}

int mk_group_remove(struct mk_group *g, struct mk_removal_progress *ret,
                    const struct mk_removal_request *request, const struct mk_signature *signature,
                    struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_removal_progress progress = {0};
    struct asking a = {g->removal, request, &progress, arena};
    int rv = ask_check(g, request, signature, reterr);

    if (rv != 0)
        return rv;
    mk_datum_copy(&progress.roster, &mk_roster_type, mk_removal_roster(a.r), arena);
    if (request->action == MK_REMOVAL_LOOK)
        ask_answer(&a, MK_REMOVAL_IDLE, "");
    else if (mk_removal_pending(a.r) != NULL || a.r->restart.step == MK_RESTART_STORED)
        ask_tell_rebuilding(&a);
    else if (request->action == MK_REMOVAL_WITHDRAW)
        ask_withdraw(&a);
    else if (ask_check_leaving(&a, reterr) != 0)
        rv = MK_EREFUSED;
    else if (ask_is_granted(&a) && !ask_needs_restart(&a))
        ask_tell_granted(&a);
    else
        rv = ask_change(&a, reterr);
    mk_removal_wake(g);
    if (rv == 0)
        *ret = progress;
    return rv;
}
