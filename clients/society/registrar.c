/* registrar.c - the founder's answers to applications: who gets which tickets.
 *
 * A member's tickets follow from its record and the time alone. So a renewal changes no record, and
 * asking again and again fills no ledger. */
#include "internal.h"

#include <string.h>

#define RENEWALS_IN_A_LIFE 3u

struct deciding {
    struct society_node *s;
    const struct mk_peer *applicant;
    uint64_t now_s;
    struct mk_grant *grant;
    struct membership_answer answer;
    struct mk_arena *arena;
};

/* An empty file that marks a key whose tickets the host revoked on grounds that may pass. Only such
 * tickets are replaced early, and not those that the operator revoked. */
static const char *registrar_suspension(const struct society_node *s, const struct mk_peer *peer,
                                        struct mk_arena *a)
{
    return mk_arena_printf(a, "%s/suspended/%s", s->o.folder, MK_HEX(peer));
}

static void registrar_suspend(const struct society_node *s, const struct mk_peer *peer)
{
    struct mk_arena a = {0};
    const char *path = registrar_suspension(s, peer, &a);

    if (!door_path_exists(path))
        mk_files_write(s->o.loop, path, 0, MK_BYTES("", 0), NULL);
    mk_arena_done(&a);
}

/* An unreadable record may be that of a removal. So agents that hold tickets and have no readable
 * record lose them, and get new ones once it is repaired. Only an agent's ticket for `names` is
 * read-only. */
static void registrar_put_unrecorded(struct society_node *s, struct mk_buf *peers, uint64_t now_s)
{
    const struct coa_organism_refs *roles = &s->renewer.m.charter->coalition.config.organisms;
    const struct mk_issued *tickets;
    struct mk_buf records = {0};
    struct mk_id names = {{0}};

    for (size_t i = 0; i < roles->n; i++) {
        if (mk_str_is(roles->v[i].role, SOCIETY_NAMES))
            names = roles->v[i].stable_id;
    }
    mk_issuer_signer_records(s->o.signer, &records, NULL);
    tickets = (const void *)records.p;
    for (size_t i = 0; i < records.n / sizeof *tickets; i++) {
        if (!tickets[i].write && mk_id_eq(&tickets[i].aud, &names) &&
            society_records_of(&s->records, &tickets[i].sub, now_s) == NULL) {
            registrar_suspend(s, &tickets[i].sub);
            mk_buf_put(peers, &tickets[i].sub, sizeof tickets[i].sub);
        }
    }
    mk_buf_done(&records);
}

/* A key whose time is merely over is not barred: the clock may be wrong, or the time extended. */
int society_registrar_sync(struct society_node *s, struct mk_fault *reterr)
{
    const struct society_records *r = &s->records;
    const uint64_t now_s = society_now_s(s->o.loop);
    const size_t size = sizeof(struct mk_peer);
    struct mk_buf out = {0}, barred = {0};
    int revoked, rv = society_records_refresh(&s->records, reterr);

    if (rv != 0)
        return rv;
    for (const struct society_record *x = r->v; x < r->v + r->n; x++) {
        if (!x->peer.some || society_record_admits(x, now_s) ||
            society_records_of(r, &x->peer.v, now_s) != x)
            continue;
        mk_buf_put(&out, &x->peer.v, size);
        if (x->ended != membership_standing_Member)
            mk_buf_put(&barred, &x->peer.v, size);
        else
            registrar_suspend(s, &x->peer.v);
    }
    society_evict_note(s, (const void *)out.p, out.n / size);
    if (r->skipped.text[0] != '\0')
        registrar_put_unrecorded(s, &out, now_s);
    rv = mk_issuer_signer_bar(s->o.signer, (const void *)barred.p, barred.n / size, reterr);
    revoked = mk_issuer_signer_revoke(s->o.signer, (const void *)out.p, out.n / size,
                                      rv == 0 ? reterr : NULL);
    mk_buf_done(&out);
    mk_buf_done(&barred);
    return rv != 0 ? rv : revoked;
}

/* The list outranks a record that admits the key, which may come from an older backup. */
static bool registrar_is_barred(const struct deciding *d)
{
    return mk_issuer_has_barred(d->s->renewer.net, &d->s->renewer.m.charter->ids.tickets_root,
                                d->applicant);
}

static void registrar_refuse(struct deciding *d, const struct society_record *x)
{
    struct membership_status *status = &d->answer.status;

    status->standing = (membership_standing_d)(x != NULL ? society_record_standing(x, d->now_s)
                                                         : membership_standing_Unknown);
    if (x == NULL)
        return;
    status->since_s = status->standing == membership_standing_Ended     ? x->until_s
                      : status->standing == membership_standing_Expired ? x->expires_s
                                                                        : x->ended_s;
    status->reason = x->reason;
}

static void registrar_admit(struct deciding *d, const struct society_record *x,
                            const struct membership_renew *has)
{
    const struct membership_charter *c = d->s->renewer.m.charter;
    const uint64_t life_s = d->s->settings.ticket_life / 1000;
    const uint64_t period_s = life_s / RENEWALS_IN_A_LIFE;
    struct mk_grant *g = d->grant;
    bool current;

    society_evict_forget(d->s, &x->peer.v);
    /* joined_s lies in the future if the clock was fast then. */
    g->iat = d->now_s - mk_sub_sat(d->now_s, x->joined_s % period_s) % period_s;
    g->exp = mk_min(g->iat + life_s, x->until_s != 0 ? x->until_s : UINT64_MAX);
    /* Tickets that were revoked at a membership's end must not come again once it is extended. */
    g->salt =
        mk_derive(&x->secret, mk_bytes_str(mk_encode_in(d->arena, &mk_u64_type, &x->until_s)));
    current = has->iat == g->iat && has->exp == g->exp && has->until_s == x->until_s;
    for (size_t i = 0; i < c->n_organisms; i++) {
        const struct coa_organism_ref *o = &c->coalition.config.organisms.v[i];

        g->tickets[g->n_tickets++] = (struct mk_grant_ticket){
            o->stable_id, true, x->host || !mk_str_is(o->role, SOCIETY_NAMES)};
    }
    while (mk_issuer_signer_has_revoked(d->s->o.signer, g, d->applicant) &&
           door_path_exists(registrar_suspension(d->s, d->applicant, d->arena))) {
        g->salt = mk_derive(&g->salt, MK_STR("again"));
        current = false;
    }
    if (current)
        g->n_tickets = 0;
    d->answer.status =
        (struct membership_status){membership_standing_Member, x->joined_s, .until_s = x->until_s,
                                   .hosts = society_records_hosts(&d->s->records, d->arena)};
    if (!mk_id_eq(&has->files, &c->digest))
        d->answer.files = c->files;
    if (x->host)
        d->answer.proposals = d->s->proposals;
}

/* Repeats a removal that a restore has undone, so that `society members` shows it. The list keeps
 * the key out even if this fails. */
static void registrar_refuse_barred(struct deciding *d)
{
    struct society_records *r = &d->s->records;
    struct society_record *x =
        society_records_lock(r, NULL) == 0 ? society_records_of(r, d->applicant, d->now_s) : NULL;
    const bool ended =
        x != NULL && !x->host && society_records_end(r, x, membership_standing_Removed, NULL) == 0;

    registrar_refuse(d, ended ? x : NULL);
    society_records_unlock(r);
}

static void registrar_renew(struct deciding *d, const struct membership_renew *has)
{
    const struct membership_charter *c = d->s->renewer.m.charter;
    const bool operates = mk_peer_eq(d->applicant, &c->coalition.operator.v);
    const struct society_record *x =
        society_records_of(&d->s->records, operates ? &c->founder.peer : d->applicant, d->now_s);

    if (x == NULL || !society_record_admits(x, d->now_s)) {
        registrar_refuse(d, x);
        return;
    }
    if (registrar_is_barred(d)) {
        registrar_refuse_barred(d);
        return;
    }
    if (x->host)
        society_seats_hear(d->s, &x->peer.v, &has->consents);
    registrar_admit(d, x, has);
}

/* The record that the applicant may have; else NULL, with the answer. */
static struct society_record *registrar_judge(struct deciding *d, const struct membership_join *j)
{
    const struct society_records *r = &d->s->records;
    const struct mk_id secret = mk_hash(MK_BYTES(j->secret.b, sizeof j->secret.b));
    const struct society_record *own = society_records_of(r, d->applicant, d->now_s);
    struct membership_status *status = &d->answer.status;
    struct society_record *x = r->v;

    while (x < r->v + r->n && !mk_id_eq(&x->secret, &secret))
        x++;
    if (x == r->v + r->n)
        registrar_refuse(d, NULL);
    else if (!mk_id_eq(&x->invitation, &j->invitation))
        status->standing = membership_standing_Altered;
    else if (society_record_standing(x, d->now_s) != membership_standing_Member)
        registrar_refuse(d, x);
    else if (x->peer.some && !mk_peer_eq(&x->peer.v, d->applicant))
        *status = (struct membership_status){membership_standing_Used, x->joined_s};
    else if (x->peer.some && registrar_is_barred(d))
        status->standing = membership_standing_Removed;
    else if (own != NULL && own != x && society_record_admits(own, d->now_s))
        status->standing = membership_standing_Twice;
    else
        return x;
    return NULL;
}

static int registrar_bind(struct deciding *d, struct society_record *x,
                          const struct membership_join *j, struct mk_fault *reterr)
{
    struct coa_contact contact;

    if (x->host &&
        coa_contact_parse(&contact,
                          mk_str_of(mk_arena_printf(d->arena, "%s@%.*s", MK_HEX(d->applicant),
                                                    SOCIETY_STR(j->address))),
                          reterr) != 0)
        return MK_EREFUSED;
    if (x->host)
        x->address =
            mk_arena_str(&d->s->records.arena, mk_str_of(strchr(contact.address.p, '@') + 1));
    if (!x->peer.some) {
        x->peer = (struct mk_opt_peer){true, *d->applicant};
        x->joined_s = d->now_s;
        society_tell(d->s, "%.*s has joined%s.", SOCIETY_STR(x->name), x->host ? " as a host" : "");
    }
    d->s->due = true; /* for its name */
    return society_records_save(&d->s->records, x, reterr);
}

/* A stranger is turned away before the lock is taken. Under the lock it is judged again. */
static int registrar_join(struct deciding *d, const struct membership_join *j,
                          struct mk_fault *reterr)
{
    struct society_record *x = registrar_judge(d, j);
    int rv;

    if (x == NULL || j->trial)
        return 0;
    rv = society_records_lock(&d->s->records, reterr);
    x = rv == 0 ? registrar_judge(d, j) : NULL;
    if (x != NULL)
        rv = mk_issuer_signer_unbar(d->s->o.signer, d->applicant, reterr);
    if (x != NULL && rv == 0)
        rv = registrar_bind(d, x, j, reterr);
    if (x != NULL && rv == 0)
        registrar_admit(d, x, &(struct membership_renew){0});
    society_records_unlock(&d->s->records);
    return rv;
}

static struct society_record *registrar_leaver(struct deciding *d)
{
    struct society_record *x = society_records_of(&d->s->records, d->applicant, d->now_s);

    return x != NULL && !x->host && x->ended == membership_standing_Member ? x : NULL;
}

static int registrar_leave(struct deciding *d, struct mk_fault *reterr)
{
    struct society_record *x = registrar_leaver(d);
    int rv;

    d->answer.status.standing = membership_standing_Left;
    if (x == NULL)
        return 0;
    rv = society_records_lock(&d->s->records, reterr);
    x = rv == 0 ? registrar_leaver(d) : NULL;
    if (x != NULL) {
        rv = society_records_end(&d->s->records, x, membership_standing_Left, reterr);
        society_tell(d->s, "%.*s has left.", SOCIETY_STR(x->name));
    }
    society_records_unlock(&d->s->records);
    return rv != 0 ? rv : society_registrar_sync(d->s, reterr);
}

static int registrar_dispatch(struct deciding *d, const struct membership_request *r,
                              struct mk_fault *reterr)
{
    switch ((enum membership_request_tag)r->tag) {
    case membership_request_Join:
        return registrar_join(d, &r->u.join, reterr);
    case membership_request_Renew:
        registrar_renew(d, &r->u.renew);
        return 0;
    case membership_request_Leave:
        return registrar_leave(d, reterr);
    case membership_request_Sync:
        break;
    }
    registrar_refuse(d, NULL);
    return society_registrar_sync(d->s, reterr);
}

int society_registrar_decide(struct mk_registrar *r, struct mk_grant *ret,
                             const struct mk_peer *applicant, struct mk_bytes application,
                             struct mk_arena *arena, struct mk_fault *reterr)
{
    struct society_node *s = mk_container_of(r, struct society_node, registrar);
    struct deciding d = {s, applicant, society_now_s(s->o.loop), ret, .arena = arena};
    struct membership_request request;
    struct mk_fault fault;
    int rv;

    if (mk_decode(&request, &membership_request_type, application, arena, NULL) != 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "it cannot read the request; install the version that the founder runs");
    rv = society_records_refresh(&s->records, &fault);
    if (rv == 0)
        rv = registrar_dispatch(&d, &request, &fault);
    if (rv != 0) { /* the reason may name the founder's files */
        s->o.log(s->o.log_arg,
                 &(struct mk_log_line){"society", .warning = true, .text = fault.text});
        return mk_fault(reterr, MK_EREFUSED, "it failed; the log of the founder's host says why");
    }
    ret->note = mk_encode_in(arena, &membership_answer_type, &d.answer);
    return 0;
}
