/* admit.c - getting a writer's admission into the log (state/admissions.h).
 *
 *   a Write comes, and its writer has none --Judge, with the tickets--> every member's own gate
 *   --Judged--> enough shares --Admit--> leader --applied--> the Writes that were held go on
 *
 * Nothing here has a timer. A Write that is held asks again, and begins a new round once the last
 * one has had its time. So only writing renews an admission. */
#include "base/planted.h"
#include "group/core/admission.h"
#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/requests/exec.h"
#include "group/requests/pending.h"
#include "group/signed.h"
#include "state/admissions.h"

#include <internal/cause.h>

#include <string.h>

#define ROUND_MS 500u
#define ROUND_TRIPS 4u /* to the others, to the leader, a commit, and one to spare */
/* Clocks differ, so a late share may reach a little further. That is not worth another entry. */
#define BETTER_MS 60000u

struct round {
    struct mk_list node;
    uint64_t id, over_ns;
    struct mk_peer writer;
    struct mk_admit_share shares[MK_ROSTER_MAX];
    size_t n_shares, n_refusals;
    uint64_t answered;       /* slots of members, as bits */
    uint64_t sent_ms;        /* the time of the last Admit that was sent; 0: none was */
    struct mk_fault refusal; /* the last */
};

/* --- judging -----------------------------------------------------------------------------------
 */

/* The state itself enforces the clauses Listed and InMap. */
static bool admit_is_open(const struct mk_group *g)
{
    for (size_t i = 0; i < g->acl.clauses.n; i++) {
        unsigned tag = g->acl.clauses.v[i].tag;

        if (tag != mk_acl_clause_GateReaders && tag != mk_acl_clause_VerifyPeerTdx &&
            tag != mk_acl_clause_PeerTdxInSet && tag != mk_acl_clause_Listed &&
            tag != mk_acl_clause_InMap)
            return false;
    }
    return true;
}

/* A refusal has no signature, so the tag of its cause is in that place. */
static void admit_put_refusal(struct mk_admit_judged *io, const struct mk_verdict *v)
{
    const struct mk_cause_tag tag = mk_verdict_tag(v);

    memcpy(io->share.signature.b, tag.b, MK_CAUSE_TAG_LEN);
    if (mk_utf8_valid(v->reason, strlen(v->reason)))
        io->reason = mk_str_of(v->reason);
}

static void admit_read_refusal(const struct mk_admit_judged *j, struct mk_fault *ret)
{
    const uint8_t *tag = j->share.signature.b;

    mk_fault_received(ret, MK_EREFUSED, MK_OLDER_RUNTIME, j->reason,
                      MK_BYTES(tag, MK_CAUSE_TAG_LEN));
}

/* A refusal's reason is lent from v. false: no verdict yet, since a quote is still to come. */
static bool admit_verdict(struct mk_group *g, const struct mk_admit_judge *j, struct mk_verdict *v,
                          struct mk_admit_judged *ret)
{
    const struct mk_bearer bearer = {j->writer, j->tickets.v, j->tickets.n};
    uint64_t now_ms = mk_wall_ms(g->env);

    *ret = (struct mk_admit_judged){.id = j->id};
    if (mk_peer_eq(&j->writer, &mk_anybody)) {
        if (!admit_is_open(g))
            return false;
        ret->share = mk_admit_sign(g->key, &g->deployment, &mk_anybody, UINT64_MAX);
        return true;
    }
    if (mk_gate_wants_quote(&g->acl, MK_SCOPE_WRITE) && mk_net_link(g->outer, &j->writer) == NULL)
        return false;
    /* Not as a member: the admission would outlast its removal. */
    mk_admission_of_client(g, v, &bearer, MK_SCOPE_WRITE);
    if (mk_admission_is_premature(g, v, &j->writer))
        return false;
    mk_admission_note(g, v);
    if (v->admitted)
        ret->share =
            mk_admit_sign(g->key, &g->deployment, &j->writer,
                          mk_time_from_wall(g, mk_min(v->expires_ms, now_ms + MK_ADMIT_LIFE_MS)));
    else
        admit_put_refusal(ret, v);
    return !v->pending;
}

void mk_admit_judge_in(struct mk_member *m, const struct mk_admit_judge *j)
{
    struct mk_member_message msg = {.tag = mk_member_message_Judged};
    struct mk_verdict v;

    if (admit_verdict(m->g, j, &v, &msg.u.judged))
        mk_member_send(m, &msg);
}

/* --- collecting --------------------------------------------------------------------------------
 */

static void admit_round_free(struct round *r)
{
    mk_list_del(&r->node);
    mk_free(r);
}

static bool admit_is_hopeless(const struct mk_group *g, const struct round *r)
{
    const struct mk_roster *roster = mk_state_roster(g->st);

    return r->n_refusals + mk_trust_to_forge(mk_state_trust(g->st), roster) > roster->peers.n;
}

static void admit_add_share(struct mk_group *g, struct round *r, const struct mk_admit_share *share)
{
    const struct mk_logged e = {mk_logged_Admit,
                                .u.admit = {r->writer, {r->shares, r->n_shares + 1}}};
    size_t at = r->n_shares++;
    uint64_t until_ms;

    for (; at > 0 && mk_peer_cmp(&r->shares[at - 1].member, &share->member) > 0; at--)
        r->shares[at] = r->shares[at - 1];
    r->shares[at] = *share;
    until_ms = mk_admit_until_ms(g->st, &e.u.admit.shares);
    if (until_ms <= mk_max(mk_state_admitted_ms(g->st, &r->writer), mk_state_time_ms(g->st)) ||
        (r->sent_ms != 0 && until_ms - r->sent_ms < BETTER_MS))
        return;
    r->sent_ms = until_ms;
    (void)mk_order_submit(g, &e, NULL);
}

static void admit_count(struct round *r, struct mk_member *m, const struct mk_admit_judged *j)
{
    if (!m->in_roster || (r->answered >> m->i & 1) != 0 || r->n_shares == MK_ROSTER_MAX)
        return;
    r->answered |= 1ull << m->i;
    if (j->share.until_ms == 0) {
        r->n_refusals++;
        admit_read_refusal(j, &r->refusal);
    } else if (mk_peer_eq(&j->share.member, &m->peer) &&
               mk_admit_share_valid(m->g->st, &r->writer, &j->share)) {
        admit_add_share(m->g, r, &j->share);
    }
}

void mk_admit_judged_in(struct mk_member *m, const struct mk_admit_judged *j)
{
    mk_list_each_of (struct round, r, &m->g->admit.rounds, node) {
        if (r->id != j->id)
            continue;
        admit_count(r, m, j);
        if (admit_is_hopeless(m->g, r))
            mk_pending_release(m->g);
        return;
    }
}

/* --- asking ------------------------------------------------------------------------------------
 */

static struct round *admit_begin(struct mk_group *g, const struct mk_exec_conv *x,
                                 const struct mk_peer *writer)
{
    struct round *r = mk_alloc(sizeof *r);
    const struct mk_member_message msg = {
        mk_member_message_Judge,
        .u.judge = {mk_members_forward_id(g), *writer, {x->tickets, x->n_tickets}}};
    struct mk_admit_judged own;
    struct mk_verdict v;

    r->id = msg.u.judge.id;
    r->writer = *writer;
    r->over_ns = mk_now(g->env) + mk_members_patience_ns(g, ROUND_MS, ROUND_TRIPS);
    mk_list_add_tail(&g->admit.rounds, &r->node);
    mk_member_send_all(g, &msg);
    if (admit_verdict(g, &msg.u.judge, &v, &own))
        admit_count(r, g->members.v[g->members.self], &own);
    return r;
}

/* The one that is under way, or a new one. */
static struct round *admit_round(struct mk_group *g, const struct mk_exec_conv *x,
                                 const struct mk_peer *writer)
{
    mk_list_each_of (struct round, r, &g->admit.rounds, node) {
        if (r->over_ns <= mk_now(g->env))
            admit_round_free(r);
        else if (mk_peer_eq(&r->writer, writer))
            return r;
    }
    return admit_begin(g, x, writer);
}

int mk_admit_ready(struct mk_group *g, const struct mk_exec_conv *x, struct mk_fault *reterr)
{
    const struct mk_peer *writer;
    const struct round *r;
    uint64_t until_ms, wanted_ms;
    bool member;

    if (x->conv == NULL || !x->may_write)
        return mk_fault(reterr, MK_ETIMEDOUT, "the writer's admission here has ended");
    writer = mk_link_peer(x->conv->link);
    until_ms = mk_state_admitted_ms(g->st, writer);
    member = mk_roster_has(mk_state_roster(g->st), writer);
    if ((member && !mk_state_admits_members(g->st)) || MK_PLANTED(UNADMITTED_WRITE))
        return 0;
    /* expires_ms is 0 too, while the writer's tickets wait to be checked again. */
    wanted_ms = mk_min(x->expires_ms, mk_wall_ms(g->env) + MK_ADMIT_LIFE_MS / 2);
    if (until_ms != 0 && until_ms >= mk_time_from_wall(g, wanted_ms))
        return 0;
    r = admit_round(g, x, admit_is_open(g) ? &mk_anybody : writer);
    if (until_ms != 0 || member) /* only the machine knows whether a member's command needs it */
        return 0;
    if (admit_is_hopeless(g, r))
        return mk_fault_from(reterr, MK_EREFUSED, &r->refusal, "%.255s", r->refusal.text);
    mk_fault(reterr, MK_ETIMEDOUT, "too few members have admitted this writer yet%s",
             mk_gate_wants_quote(&g->acl, MK_SCOPE_WRITE)
                 ? "; it needs links to them, on which to show its quote"
                 : "");
    return MK_SIGNED_HOLD;
}

void mk_admit_init(struct mk_group *g)
{
    mk_list_init(&g->admit.rounds);
}

void mk_admit_close(struct mk_group *g)
{
    mk_list_each_of (struct round, r, &g->admit.rounds, node)
        admit_round_free(r);
}
