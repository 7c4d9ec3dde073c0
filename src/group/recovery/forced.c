/* forced.c - see forced.h. */
#include "group/recovery/forced.h"

#include "group/certificates/stall.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/roster/unlisted.h"
#include "group/upkeep/warning.h"

#include <internal/libc.h>

MK_SEQ_DEFINE(mk_removal_peers, mk_peer, MK_ROSTER_MAX, 0)
MK_STRUCT_DEFINE(mk_removal_request, "RemovalRequest", MK_REMOVAL_REQUEST_TABLE)
MK_STRUCT_DEFINE(mk_removal_progress, "RemovalProgress", MK_REMOVAL_PROGRESS_TABLE)

void mk_removal_request_message(struct mk_buf *out, const struct mk_removal_request *r)
{
    mk_buf_put_str(out, "mosaik.removal.v1");
    mk_encode(out, &mk_removal_request_type, r);
}

void mk_forced_answer(const struct mk_forced *a, enum mk_removal_step step, const char *note)
{
    a->progress->step = (uint8_t)step;
    a->progress->note = mk_arena_str(a->arena, mk_str_of(note));
}

static int forced_peer_cmp(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

static int forced_compute_roster(const struct mk_forced *a, struct mk_roster *ret,
                                 struct mk_peer v[2 * MK_ROSTER_MAX], struct mk_fault *reterr)
{
    const struct mk_roster *roster = a->roster;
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
    mk_sort(v, n, sizeof *v, forced_peer_cmp);
    *ret = (struct mk_roster){roster->deployment, roster->epoch + 1, mk_roster_id(roster), {v, n}};
    quorum = mk_trust_quorum(mk_trusted_at(a->g, roster->epoch), ret);
    if (staying < quorum)
        return mk_fault(reterr, MK_EREFUSED,
                        "%zu members would stay, and the next roster needs %zu to sign: add fewer "
                        "now, and the rest afterwards",
                        staying, quorum);
    return mk_unlisted_check_level(a->g, roster, ret, reterr);
}

int mk_forced_next_roster(const struct mk_forced *a, struct mk_roster *ret,
                          struct mk_peer v[2 * MK_ROSTER_MAX], struct mk_fault *reterr)
{
    const struct mk_group *g = a->g;

    if (!mk_roster_has(a->roster, mk_net_self(g->net)))
        return mk_fault(reterr, MK_EREFUSED,
                        "this member is not on the roster of epoch %llu: the owners of that "
                        "roster must run the command",
                        (unsigned long long)a->roster->epoch);
    if (!g->found.known || g->rejoin.sign_wait)
        return mk_fault(reterr, MK_EREFUSED,
                        "this member came with an empty disk and counts as down: a quorum of the "
                        "other owners must run the command");
    return forced_compute_roster(a, ret, v, reterr);
}

bool mk_forced_is_granted(const struct mk_forced *a)
{
    const struct mk_removal_request *x = a->request;
    const struct mk_roster *roster = a->roster;

    for (size_t i = 0; i < x->leaving.n; i++)
        if (mk_roster_has(roster, &x->leaving.v[i]))
            return false;
    for (size_t i = 0; i < x->joining.n; i++)
        if (!mk_roster_has(roster, &x->joining.v[i]))
            return false;
    return x->leaving.n + x->joining.n > 0 || roster->epoch > x->epoch;
}

/* A request is repeated after its members have left, so former members are no mistake then. */
int mk_forced_check_leaving(const struct mk_forced *a, const struct mk_roster *before,
                            struct mk_fault *reterr)
{
    for (size_t i = 0; i < a->request->leaving.n; i++) {
        const struct mk_peer *p = &a->request->leaving.v[i];

        if (!mk_roster_has(a->roster, p) && !(before != NULL && mk_roster_has(before, p)) &&
            !mk_rosters_ever_had(a->g, p))
            return mk_fault(reterr, MK_EREFUSED,
                            "%.16s is not a member; `coalition status -v` prints the members' ids",
                            MK_HEX(p));
    }
    return 0;
}

void mk_forced_tell_granted(const struct mk_forced *a)
{
    struct mk_group *g = a->g;
    const struct mk_roster *roster = a->roster;
    char cause[MK_REASON_MAX];

    if (!mk_roster_has(roster, mk_net_self(g->net)))
        mk_forced_answer(a, MK_REMOVAL_DONE, "this member has left the roster");
    else if (g->life.state == MK_GROUP_FAILED)
        mk_forced_answer(a, MK_REMOVAL_RESUMING, g->life.failure);
    else if (mk_group_writes_blocked(g, cause))
        mk_forced_answer(a, MK_REMOVAL_RESUMING,
                         "the roster has changed, but writes are blocked; `coalition status` "
                         "names the cause and the next command");
    else if (g->seals.durable_epoch >= roster->epoch && mk_state_index(g->st) >= g->seals.durable &&
             mk_group_certifies(g))
        mk_forced_answer(a, MK_REMOVAL_DONE, "the new roster seals");
    else
        mk_forced_answer(
            a, MK_REMOVAL_RESUMING,
            "the change is certified, and a quorum of the new roster is to seal; if all of "
            "them run and do not, another member lies: remove that one too");
}

/* Raft's removal keeps its own record, since it also works in a member whose log is closed. */
static const struct mk_roster *forced_roster(const struct mk_group *g)
{
    const struct mk_roster *before = mk_state_roster_before(g->st);

    if (g->removals.possible)
        return mk_removals_roster(g);
    return before != NULL && before->epoch >= g->reseat.ahead.epoch ? before : mk_rosters_newest(g);
}

static int forced_check(const struct mk_group *g, const struct mk_removal_request *request,
                        const struct mk_signature *signature, struct mk_fault *reterr)
{
    struct mk_buf m = {0};
    int rv;

    mk_removal_request_message(&m, request);
    rv = mk_verify(mk_net_self(g->net), mk_buf_bytes(&m), signature);
    mk_buf_done(&m);
    if (rv != 0)
        return mk_fault(reterr, MK_EREFUSED, "a removal needs the key of the member that is asked");
    if ((g->removal == NULL && g->simplex == NULL) ||
        !mk_trust_tolerates_liars(mk_seals_trust(g), forced_roster(g)->epoch))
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
    const struct mk_forced a = {g, &progress.roster, request, &progress, arena};
    int rv = forced_check(g, request, signature, reterr);

    if (rv != 0)
        return rv;
    mk_datum_copy(&progress.roster, &mk_roster_type, forced_roster(g), arena);
    if (request->action == MK_REMOVAL_LOOK)
        mk_forced_answer(&a, MK_REMOVAL_IDLE, "");
    else
        rv = g->ordering->force(&a, reterr);
    if (rv == 0)
        *ret = progress;
    return rv;
}
