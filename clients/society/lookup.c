/* lookup.c - see lookup.h.
 *
 * Only the files tell whose answers count. So the first host whose files match the line's hash
 * supplies them, and then a quorum answers the same query. */
#include "lookup.h"

#include <internal/admission.h>
#include <mosaik/crypto.h>
#include <mosaik/text.h>
#include <mosaik/world.h>
#include <internal/cause.h>

#include <string.h>

struct lookup {
    const struct society_line *line;
    struct lookup_host {
        struct mk_application application;
        struct lookup *lookup;
    } hosts[SOCIETY_LINE_CONTACTS_MAX];
    size_t pending;
    int error;
    struct membership_charter *charter;
};

/* Addresses and trust may change while the invitation is open, but these ids do not. */
static struct mk_id lookup_society_hash(const struct membership_charter *c)
{
    const struct mk_bytes parts[] = {
        MK_ID_BYTES(&c->ids.coalition_id), MK_ID_BYTES(&c->founder.peer),
        MK_BYTES(c->deployments, c->n_organisms * sizeof *c->deployments)};

    return mk_tagged("society.invitation", parts, MK_COUNT(parts));
}

struct society_line society_line_of(const struct society_invitation *x, const struct membership *m,
                                    struct mk_arena *a)
{
    const struct membership_charter *c = m->charter;
    const struct coa_contacts peers =
        c->coalition.peers.n > 0 ? c->coalition.peers : (struct coa_contacts){&c->founder, 1};
    const size_t n = mk_min(peers.n, SOCIETY_LINE_CONTACTS_MAX);
    struct society_contact *v = mk_arena_take(a, n * sizeof *v);
    struct society_line line = {.name = x->name,
                                .host = x->host,
                                .expires_s = x->expires_s,
                                .secret = x->secret,
                                .root = c->ids.tickets_root,
                                .society = lookup_society_hash(c),
                                .mandate = mk_hash(mk_str_bytes(x->mandate)),
                                .majority = membership_charter_tolerates_liars(c),
                                .contacts = {v, n}};

    for (size_t i = 0; i < n; i++) {
        v[i] = (struct society_contact){peers.v[i].peer, peers.v[i].address};
        mk_str_cut(&v[i].address, '@');
    }
    if (m->issuer.roster.epoch > 1)
        line.roster = (struct mk_opt_id){true, mk_roster_id(&m->issuer.roster)};
    return line;
}

static int lookup_take_files(struct lookup *l, const struct membership_files *files)
{
    struct membership_charter *c;
    struct mk_id hash;

    if (membership_charter_parse(&c, files, NULL) != 0)
        return MK_EIDENTITY;
    hash = lookup_society_hash(c);
    if (!mk_id_eq(&hash, &l->line->society) ||
        (l->line->majority && !membership_charter_tolerates_liars(c))) {
        membership_charter_free(c);
        return MK_EIDENTITY;
    }
    membership_charter_free(l->charter);
    l->charter = c;
    return 0;
}

static void lookup_answered_cb(struct mk_application *x, int status,
                               const struct mk_granted *granted, const struct mk_fault *fault)
{
    struct lookup *l = mk_container_of(x, struct lookup_host, application)->lookup;
    struct membership_reply reply;
    struct mk_arena a = {0};

    (void)fault;
    l->pending--;
    if (status == 0 && mk_decode(&reply, &membership_reply_type, granted->note, &a, NULL) == 0)
        l->error = reply.records.n > 0 ? lookup_take_files(l, &reply.answer.files) : MK_ENOTFOUND;
    mk_arena_done(&a);
}

static bool lookup_is_over(void *arg)
{
    const struct lookup *l = arg;

    return l->charter != NULL || l->pending == 0;
}

/* No host knows that epoch, so each answers at once and sends no roster changes. */
static int lookup_ask_each(struct lookup *l, struct mk_env *loop, struct mk_network *net,
                           const struct membership_query *q, uint32_t timeout_ms)
{
    const struct society_contacts *contacts = &l->line->contacts;
    const struct membership_ask ask = {UINT32_MAX, *q};
    struct mk_arena a = {0};
    const struct membership_request request = {
        membership_request_Ask, .u.ask = {mk_encode_in(&a, &membership_ask_type, &ask)}};

    l->pending = contacts->n;
    for (size_t i = 0; i < contacts->n; i++) {
        const struct society_contact *c = &contacts->v[i];

        mk_network_hint(net,
                        mk_str_of(mk_arena_printf(&a, "%s@%.*s", MK_HEX(&c->peer),
                                                  (int)c->address.n, c->address.p)),
                        NULL);
        l->hosts[i] = (struct lookup_host){{lookup_answered_cb}, l};
        mk_issuer_apply_at(net, &l->hosts[i].application, &l->line->root, &c->peer,
                           mk_encode_in(&a, &membership_request_type, &request), UINT32_MAX);
    }
    mk_loop_run_until(loop, lookup_is_over, l, timeout_ms);
    for (size_t i = 0; i < contacts->n; i++)
        mk_application_cancel(&l->hosts[i].application);
    mk_arena_done(&a);
    return l->charter != NULL ? 0 : l->error;
}

/* A record loses its mandate once no new key can join by it. */
static int lookup_verify(struct lookup *l, const struct membership_call *call)
{
    const struct membership_record *x = call->records.v;
    struct mk_id mandate;

    if (call->records.n == 0)
        return MK_ENOTFOUND;
    mandate = mk_hash(mk_str_bytes(x->mandate));
    if (x->mandate.n > 0 && !mk_id_eq(&mandate, &l->line->mandate))
        return MK_EIDENTITY;
    return call->answer.files.n > 0 ? lookup_take_files(l, &call->answer.files) : 0;
}

int society_line_look_up(struct membership_call *call, struct membership *io,
                         const struct society_line *line, uint32_t timeout_ms)
{
    const struct membership_query q = {membership_query_Show,
                                       .u.show = {mk_hash(MK_ID_BYTES(&line->secret))}};
    struct lookup l = {line, .error = MK_EUNREACHABLE};
    char why[MK_FAULT_MAX];
    struct mk_network *net;
    int rv = mk_network_open(io->loop, &net, &(struct mk_network_options){0}, &call->fault);

    if (rv != 0)
        return rv;
    rv = lookup_ask_each(&l, io->loop, net, &q, timeout_ms);
    mk_network_why_not(net, &line->contacts.v->peer, why);
    mk_fault_for(&call->fault, rv, mk_network_cause(net, &line->contacts.v->peer),
                 "no host answered: %s", why[0] != '\0' ? why : "it is not ready");
    io->charter = l.charter;
    io->pin = line->roster.some ? line->roster.v : MK_ZERO_ID;
    if (rv == 0)
        rv = membership_query_run(call, io, net, &q, timeout_ms);
    if (rv == 0)
        rv = lookup_verify(&l, call);
    io->charter = l.charter;
    mk_network_close(net);
    mk_loop_turn(io->loop, 0); /* tells the hosts that the links are closed */
    if (rv == MK_EIDENTITY)
        mk_fault(&call->fault, rv,
                 "the files or the mandate that the hosts sent do not match the invitation; tell "
                 "whoever invited you");
    return rv;
}
