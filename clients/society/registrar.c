/* registrar.c - a host's replies to members and newcomers (membership/ask.h). */
#include "belongings.h"
#include "internal.h"
#include "tickets.h"

struct deciding {
    struct society_node *s;
    const struct mk_peer *applicant;
    uint64_t now_s;
    uint64_t epoch; /* the asker's */
    struct mk_grant *grant;
    struct membership_reply reply;
    struct mk_arena *arena;
    bool has_quorum_tickets;
};

/* --- tickets ---------------------------------------------------------------------------------- */

static void registrar_sign_shares(struct deciding *d)
{
    const struct mk_id *root = &d->s->renewer.m.charter->ids.tickets_root;
    struct membership_share *v = mk_arena_take(d->arena, MK_TICKETS_MAX * sizeof *v);

    for (size_t i = 0; i < d->grant->n_tickets; i++) {
        v[i].claims = mk_grant_claims(d->grant, i, root, d->applicant, d->arena);
        mk_ticket_sign(d->s->o.key, root, d->epoch, v[i].claims, &v[i].signature);
    }
    d->reply.shares = (struct membership_shares){v, d->grant->n_tickets};
}

/* The founder's issuer signs and records the tickets that stay in the grant. */
static void registrar_grant(struct deciding *d, const struct membership_record *x,
                            const struct membership_renew *has)
{
    const bool issues = d->s->o.signer != NULL &&
                        (d->epoch <= 1 || membership_list_founder_is_admin(&d->s->view.list));
    struct mk_grant *g = d->grant;
    bool current;

    *g = society_tickets_grant(d->s, x, d->arena);
    current = has->iat == g->iat && has->exp == g->exp && has->until_s == x->until_s;
    if (!current && d->epoch > 1)
        registrar_sign_shares(d);
    if (!issues || (current && !d->has_quorum_tickets))
        g->n_tickets = 0;
}

static int registrar_renew(struct deciding *d, const struct membership_renew *has)
{
    struct society_node *s = d->s;
    const struct membership_charter *c = s->renewer.m.charter;
    const struct membership_record *x = society_view_record(s, d->applicant);
    struct membership_answer *answer = &d->reply.answer;

    if (s->view.holding)
        return MK_EFULL;
    answer->status = membership_record_status(x, d->now_s);
    if (x == NULL || answer->status.standing != membership_standing_Member)
        return 0;
    if (!x->host && !s->view.by_quorum &&
        mk_issuer_has_barred(s->renewer.net, &c->ids.tickets_root, d->applicant))
        return MK_EFULL; /* society_view_revoke() is about to repeat its removal */
    registrar_grant(d, x, has);
    society_evict_forget(s, &x->peer.v);
    society_renewals_note(s, &x->peer.v, d->epoch);
    answer->status.hosts = membership_list_hosts(&s->view.list, d->arena);
    if (!mk_id_eq(&has->files, &c->digest))
        answer->files = c->files;
    return 0;
}

/* --- commands --------------------------------------------------------------------------------- */

static int registrar_submit(struct deciding *d, const struct membership_submit *x,
                            struct mk_fault *reterr)
{
    const struct membership_accept *accept = &x->command.action.u.accept;
    const bool joins = x->command.action.tag == membership_action_Accept;
    struct coa_contact contact;
    int rv;

    if (joins && d->s->view.holding)
        return MK_EFULL;
    if (joins && accept->address.n > 0 &&
        coa_contact_parse(&contact,
                          mk_str_of(mk_arena_printf(d->arena, "%s@%.*s", MK_HEX(&accept->key),
                                                    SOCIETY_STR(accept->address))),
                          reterr) != 0)
        return MK_EREFUSED;
    rv = society_view_submit(d->s, &d->reply.answer.status, x, reterr);
    if (rv == MK_EREFUSED && d->reply.answer.status.standing != membership_standing_Member)
        return 0;
    if (rv == 0 && (x->command.action.tag == membership_action_End ||
                    x->command.action.tag == membership_action_Remove))
        society_view_revoke(d->s, NULL);
    return rv == 0 && joins && !x->trial ? registrar_renew(d, &(struct membership_renew){0}) : rv;
}

/* Join and Leave carry no signed command, so the host signs one in its own name. */
static int registrar_vouch(struct deciding *d, struct membership_submit *x, struct mk_fault *reterr)
{
    const struct membership_record *own = society_view_record(d->s, &d->s->o.key->peer);

    if (own == NULL || !own->admin) { /* another host will */
        const struct membership_record *member = society_view_record(d->s, d->applicant);

        if (x->command.action.tag == membership_action_Accept && member != NULL &&
            mk_id_eq(&member->id, &x->command.action.u.accept.id))
            return x->trial ? 0 : registrar_renew(d, &(struct membership_renew){0});
        return x->trial ? 0 : MK_EFULL;
    }
    membership_command_sign(&x->command, &d->s->renewer.m.charter->workspace, d->s->o.key);
    return registrar_submit(d, x, reterr);
}

static int registrar_join(struct deciding *d, const struct membership_join *j,
                          struct mk_fault *reterr)
{
    struct membership_submit x = {
        .command.action = {membership_action_Accept, .u.accept = {.invitation = j->invitation,
                                                                  .key = *d->applicant,
                                                                  .address = j->address}},
        .trial = j->trial};

    if (mk_validate(&membership_submit_type, &x, reterr) != 0)
        return MK_EREFUSED;
    membership_accept_sign(&x.command.action.u.accept, &d->s->renewer.m.charter->workspace,
                           &j->secret);
    return registrar_vouch(d, &x, reterr);
}

static int registrar_leave(struct deciding *d, struct mk_fault *reterr)
{
    const struct membership_record *member = society_view_record(d->s, d->applicant);
    int rv = 0;

    if (member != NULL && !member->host && member->ended == membership_standing_Member) {
        struct membership_submit x = {
            .command.action = {membership_action_End, .u.end = {member->id, true}}};

        rv = registrar_vouch(d, &x, reterr);
    }
    d->reply.answer.status.standing = membership_standing_Left;
    return rv;
}

static int registrar_basic(struct deciding *d, const struct membership_request *r,
                           struct mk_fault *reterr)
{
    switch ((enum membership_request_tag)r->tag) {
    case membership_request_Join:
        return registrar_join(d, &r->u.join, reterr);
    case membership_request_Renew:
        return registrar_renew(d, &r->u.renew);
    case membership_request_Leave:
        return registrar_leave(d, reterr);
    case membership_request_Sync:
    case membership_request_Ask:
        break;
    }
    d->reply.answer.status.standing = membership_standing_Unknown;
    return society_view_revoke(d->s, reterr);
}

/* --- reading ---------------------------------------------------------------------------------- */

static int registrar_list(struct deciding *d, size_t from, struct mk_fault *reterr)
{
    const struct membership_list *l = &d->s->view.list;
    const struct membership_record *asker = society_view_record(d->s, d->applicant);
    const size_t first = mk_sub_sat(from, MEMBERSHIP_WITH_DETAILS);
    const size_t n = mk_min(MEMBERSHIP_PAGE, mk_sub_sat(l->n, first));
    struct membership_record *v;

    if (asker == NULL || !membership_record_admits(asker, d->now_s))
        return mk_fault(reterr, MK_EREFUSED, "this key is not a member");
    v = mk_arena_take(d->arena, (n + 1) * sizeof *v);
    for (size_t i = 0; i < n; i++) {
        v[i] = l->v[first + i];
        v[i].mandate.n = v[i].details.signed_invite.n = 0;
    }
    d->reply.entries = (struct membership_opt_entries){true, {v, n}};
    return 0;
}

static void registrar_show(struct deciding *d, const struct mk_id *id)
{
    const struct membership_list *l = &d->s->view.list;
    const struct membership_record *x =
        mk_id_is_zero(id)
            ? membership_list_of(l, d->applicant)
            : membership_show(l, id, society_view_record(d->s, d->applicant), d->now_s, d->arena);

    d->reply.records = (struct membership_records){x, x != NULL};
    if (x != NULL && !mk_id_is_zero(id))
        d->reply.answer.files = d->s->renewer.m.charter->files;
}

static struct membership_changes registrar_changes(const struct deciding *d)
{
    struct mk_roster_change *v = mk_arena_take(d->arena, MEMBERSHIP_CHANGES_MAX * sizeof *v);
    size_t n = 0;

    while (d->s->view.by_quorum && n < MEMBERSHIP_CHANGES_MAX &&
           mk_hosted_change(d->s->o.node, &v[n], &d->s->renewer.m.charter->workspace,
                            d->epoch + n + 1, d->arena))
        n++;
    return (struct membership_changes){v, n};
}

static int registrar_query(struct deciding *d, const struct membership_query *q,
                           struct mk_fault *reterr)
{
    if (d->s->view.list.n == 0)
        return MK_EFULL;
    switch ((enum membership_query_tag)q->tag) {
    case membership_query_Basic:
        return registrar_basic(d, &q->u.basic.request, reterr);
    case membership_query_Submit:
        return registrar_submit(d, &q->u.submit, reterr);
    case membership_query_List:
        return registrar_list(d, q->u.list.from, reterr);
    case membership_query_CheckRevocation:
        return society_tickets_check_revocation(d->s, &q->u.revocation, reterr);
    case membership_query_Show:
        break;
    }
    if (d->s->view.holding) /* the invitation may be among the pending commands */
        return MK_EFULL;
    registrar_show(d, &q->u.show.id);
    return 0;
}

static int registrar_ask(struct deciding *d, const struct membership_ask *ask,
                         struct mk_fault *reterr)
{
    int rv = 0;

    d->epoch = ask->epoch;
    d->has_quorum_tickets = ask->has_quorum_tickets;
    d->reply.changes = registrar_changes(d);
    if (d->reply.changes.n == 0 && d->epoch <= 1 && d->s->view.by_quorum)
        return MK_EFULL;
    if (d->s->o.signer == NULL && !d->s->view.by_quorum)
        return mk_fault(reterr, MK_EREFUSED, "the founder's host answers alone");
    if (d->reply.changes.n == 0)
        rv = registrar_query(d, &ask->query, reterr);
    if (rv == MK_EREFUSED) {
        d->reply = (struct membership_reply){.refusal = mk_str_of(reterr->text)};
        rv = mk_validate(&membership_reply_type, &d->reply, NULL) == 0 ? 0 : MK_EREFUSED;
    }
    if (rv == 0)
        d->grant->note = mk_encode_in(d->arena, &membership_reply_type, &d->reply);
    return rv;
}

int society_registrar_decide(struct mk_registrar *r, struct mk_grant *ret,
                             const struct mk_peer *applicant, struct mk_bytes application,
                             struct mk_arena *arena, struct mk_fault *reterr)
{
    struct society_node *s = mk_container_of(r, struct society_node, registrar);
    struct deciding d = {s, applicant, society_now_s(s->o.loop), .grant = ret, .arena = arena};
    struct membership_request request;
    struct membership_ask ask = {0};
    struct mk_fault fault = {{0}};
    int rv;

    if (application.n > 0 && application.p[0] == SOCIETY_BELONGINGS_PREFIX)
        return society_belongings_answer(s, &ret->note, applicant,
                                         MK_BYTES(application.p + 1, application.n - 1), arena,
                                         reterr);
    if (mk_decode(&request, &membership_request_type, application, arena, NULL) != 0 ||
        request.tag != membership_request_Ask ||
        mk_decode(&ask, &membership_ask_type, request.u.ask.bytes, arena, NULL) != 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "it cannot read the request; install the version that the hosts run");
    rv = society_view_refresh(s, &fault);
    if (rv == 0)
        rv = registrar_ask(&d, &ask, &fault);
    if (rv == 0)
        return 0;
    if (rv == MK_EFULL || rv == MK_EREFUSED)
        return mk_fault(reterr, rv, "%s", rv == MK_EFULL ? "it is not ready" : fault.text);
    /* The reason may name the host's files. */
    s->o.log(s->o.log_arg, &(struct mk_log_line){"society", .warning = true, .text = fault.text});
    return mk_fault(reterr, MK_EREFUSED, "it failed; the host's log says why");
}
