/* signer.c - a running signer takes requests and answers them.
 *
 * The signature for a ticket leaves only after its record is durable. So the operator can find, and
 * revoke, every ticket that a majority signed. */
#include "issuance/signer.h"
#include "issuance/transfer.h"

#include "collections/certificate.h"
#include "tickets/times.h"

#include <internal/admission.h>
#include <internal/outcome.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

#define CALLS_MAX 256u
#define LIFE_MAX_S (MK_TICKET_DAYS_MAX * 86400u)
#define RENEW_MIN_MS 1000u
#define RENEW_MAX_MS (MK_REVOCATION_LIFE_MS / 2)
#define ANSWERS_LATER 1

const struct mk_issuer_policy MK_ISSUER_POLICY_DEFAULT = {
    .max_life_s = LIFE_MAX_S, .renew_list_ms = MK_REVOCATION_LIFE_MS / 4};

/** One request. conv and ballot are both NULL when the asker has gone. */
struct call {
    struct mk_list node;
    struct mk_issuer_signer *signer;
    struct mk_peer asker;
    struct mk_conv *conv;
    struct mk_ballot *ballot;
    struct mk_note note;
    struct mk_issued tickets[MK_TICKETS_MAX];
    size_t n_tickets;
    struct mk_transfer transfer; /* of an Accept */
    struct mk_buf answer;
    struct mk_fault fault;
};

void mk_signer_log(struct mk_issuer_signer *s, bool warning, const char *fmt, ...)
{
    char text[MK_FAULT_MAX];
    va_list ap;

    if (s->options.log == NULL)
        return;
    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    s->options.log(s->options.log_arg, warning, text);
}

/** Ends the call. The asker closes the conversation. */
static void signer_answer(struct call *c, int status)
{
    const struct mk_outcome o = {.rule = mk_str_of(c->fault.text),
                                 .answer = mk_buf_bytes(&c->answer)};
    struct mk_buf bytes = {0};

    if (status == 0)
        mk_encode(&bytes, &mk_outcome_type, &o);
    else
        mk_outcome_put_fault(&bytes, status, &c->fault);
    if (c->ballot != NULL)
        mk_ballot_cast(c->ballot, mk_buf_bytes(&bytes));
    if (c->conv != NULL) {
        mk_conv_send(c->conv, mk_buf_bytes(&bytes)); /* on a full link the asker times out */
        c->conv->owner = NULL;
    }
    c->signer->n_calls--;
    mk_list_del(&c->node);
    mk_buf_done(&bytes);
    mk_buf_done(&c->answer);
    mk_free(c);
}

/* --- the requests ----------------------------------------------------------------------------- */

static void signer_recorded_cb(struct mk_note *note, int status)
{
    struct call *c = mk_container_of(note, struct call, note);
    const struct mk_issued *t = c->tickets;
    char until[MK_DATE_TEXT];

    mk_date_text(t->exp, until);
    if (status == 0 && c->n_tickets == 1) {
        mk_signer_log(c->signer, false, "signed ticket %s of %s for %s until %s", MK_HEX(&t->jti),
                      MK_HEX(&t->sub), MK_HEX(&t->aud), until);
    } else if (status == 0) {
        mk_signer_log(c->signer, false, "signed %zu tickets of %.16s until %s", c->n_tickets,
                      MK_HEX(&t->sub), until);
    } else {
        mk_fault(&c->fault, status, "it cannot record the ticket: %s", mk_strerror(status));
        mk_signer_log(c->signer, true, "%s", c->fault.text);
    }
    signer_answer(c, status);
}

static int signer_record(struct mk_issuer_signer *s, struct call *c)
{
    int rv;

    c->note.cb = signer_recorded_cb;
    rv = mk_ledger_add(&s->ledger, &c->note, c->tickets, c->n_tickets,
                       mk_wall_ms(s->network->env) / 1000, &c->fault);
    return rv != 0 ? rv : ANSWERS_LATER;
}

static int signer_issue(struct mk_issuer_signer *s, struct call *c, const struct mk_issuer_issue *x)
{
    struct mk_signature signature;
    int rv = mk_signer_judge_issue(s, c->tickets, &c->asker, x, &c->fault);

    if (rv != 0)
        return rv;
    c->n_tickets = 1;
    mk_ticket_sign(&s->network->key, &s->options.root, s->roster.epoch, x->claims, &signature);
    mk_encode(&c->answer, &mk_signature_type, &signature);
    return signer_record(s, c);
}

static void signer_accepted_cb(struct mk_note *note, int status)
{
    struct call *c = mk_container_of(note, struct call, note);

    if (status == 0) {
        mk_signer_log(c->signer, false, "the tickets of %s pass to %s", MK_HEX(&c->transfer.origin),
                      MK_HEX(&c->transfer.to));
    } else {
        mk_fault(&c->fault, status, "it cannot record the transfer: %s", mk_strerror(status));
        mk_signer_log(c->signer, true, "%s", c->fault.text);
    }
    signer_answer(c, status);
}

static int signer_accept_offer(struct mk_issuer_signer *s, struct call *c,
                               const struct mk_issuer_accept *x)
{
    struct mk_signature signature;
    struct mk_buf message = {0};
    const int rv = mk_signer_judge_accept(s, &c->asker, x, &c->fault);

    if (rv != 0)
        return rv;
    mk_transfer_message(&message, MK_TRANSFER_TAG, &s->options.root, s->roster.epoch, &x->transfer);
    mk_sign(&s->network->key, mk_buf_bytes(&message), &signature);
    mk_buf_done(&message);
    mk_encode(&c->answer, &mk_signature_type, &signature);
    c->transfer = x->transfer;
    c->note.cb = signer_accepted_cb;
    mk_signer_holders_store(s, &c->note, &x->transfer);
    return ANSWERS_LATER;
}

static int signer_reissue(struct mk_issuer_signer *s, struct call *c,
                          const struct mk_issuer_reissue *x)
{
    struct mk_signature signature;
    struct mk_buf text = {0};
    struct mk_claims claims;
    const int rv = mk_signer_judge_reissue(s, &claims, &c->asker, x, &c->fault);

    if (rv != 0 || x->check)
        return rv;
    c->n_tickets = 1;
    c->tickets[0] = (struct mk_issued){.sub = x->certificate.v.transfer.origin,
                                       .aud = claims.aud,
                                       .read = claims.read,
                                       .write = claims.write,
                                       .iat = claims.iat,
                                       .exp = claims.exp};
    memcpy(c->tickets[0].jti.b, claims.jti, sizeof claims.jti);
    claims.sub = c->asker;
    mk_claims_format(&claims, &text);
    mk_ticket_sign(&s->network->key, &s->options.root, s->roster.epoch, mk_buf_bytes(&text),
                   &signature);
    mk_buf_done(&text);
    mk_encode(&c->answer, &mk_signature_type, &signature);
    return signer_record(s, c);
}

static int signer_apply(struct mk_issuer_signer *s, struct call *c, struct mk_bytes application)
{
    int rv = mk_signer_grant(s, &c->answer, c->tickets, &c->n_tickets, &c->asker, application,
                             &c->fault);

    return rv != 0 || c->n_tickets == 0 ? rv : signer_record(s, c);
}

static int signer_extend(struct mk_issuer_signer *s, struct call *c,
                         const struct mk_issuer_extend *x)
{
    struct mk_signature signature;
    struct mk_buf list = {0};
    int rv = mk_signer_judge_extend(s, &list, &c->asker, x, &c->fault);

    if (rv == 0) {
        mk_revocations_sign(&s->network->key, &s->options.root, s->roster.epoch,
                            mk_buf_bytes(&list), &signature);
        mk_encode(&c->answer, &mk_signature_type, &signature);
    }
    mk_buf_done(&list);
    return rv;
}

static int signer_exchange(struct mk_issuer_signer *s, struct call *c, struct mk_bytes list)
{
    int rv = mk_signer_judge_operator(s, &c->asker, &c->fault);

    if (rv == 0 && list.n > 0)
        rv = mk_network_revoke(s->network, list, &c->fault);
    if (rv != 0)
        return rv;
    mk_network_lists_changed(s->network); /* stores it before the answer leaves */
    mk_signer_refresh_list(s);
    mk_buf_put(&c->answer, s->signed_list.p, s->signed_list.n);
    return list.n > 0 ? mk_network_lists_stored(s->network, &c->fault) : 0;
}

int mk_issuer_signer_records(struct mk_issuer_signer *s, struct mk_buf *out,
                             struct mk_fault *reterr)
{
    const uint64_t now_s = mk_wall_ms(s->network->env) / 1000;
    int error = 0;

    mk_signer_refresh_list(s);
    for (unsigned shard = 0; shard < MK_LEDGER_SHARDS; shard++) {
        struct mk_issued_list list = {0};
        const int rv = mk_ledger_read(&s->ledger, &list, shard, now_s, reterr);

        error = rv != 0 ? rv : error;
        for (size_t i = 0; i < list.n; i++) {
            struct mk_issued record = list.v[i];

            record.revoked = mk_issuer_list_has(&s->list, &record.jti);
            mk_buf_put(out, &record, sizeof record);
        }
    }
    return error;
}

static int signer_records(struct mk_issuer_signer *s, struct call *c)
{
    struct mk_issued_list list;
    struct mk_buf all = {0};
    int rv = mk_signer_judge_operator(s, &c->asker, &c->fault);

    if (rv == 0)
        rv = mk_issuer_signer_records(s, &all, &c->fault);
    list = (struct mk_issued_list){(const void *)all.p, all.n / sizeof *list.v};
    mk_encode(&c->answer, &mk_issued_list_type, &list);
    mk_buf_done(&all);
    return rv;
}

static int signer_dispatch(struct mk_issuer_signer *s, struct call *c,
                           const struct mk_issuer_request *r)
{
    if (s->n_calls > CALLS_MAX)
        return mk_fault(&c->fault, MK_EFULL, "too many requests wait for its disk");
    if (s->only_applications)
        return r->tag == mk_issuer_request_Apply
                   ? signer_apply(s, c, r->u.apply.application)
                   : mk_fault(&c->fault, MK_EREFUSED, "it takes only applications");
    mk_signer_refresh_list(s);
    switch ((enum mk_issuer_request_tag)r->tag) {
    case mk_issuer_request_Issue:
        return signer_issue(s, c, &r->u.issue);
    case mk_issuer_request_Extend:
        return signer_extend(s, c, &r->u.extend);
    case mk_issuer_request_Exchange:
        return signer_exchange(s, c, r->u.exchange.list);
    case mk_issuer_request_Apply:
        return signer_apply(s, c, r->u.apply.application);
    case mk_issuer_request_Accept:
        return signer_accept_offer(s, c, &r->u.accept);
    case mk_issuer_request_Reissue:
        return signer_reissue(s, c, &r->u.reissue);
    case mk_issuer_request_Records:
        break;
    }
    return signer_records(s, c);
}

/** Takes c. */
static void signer_serve(struct mk_service *service, struct call *c, struct mk_bytes request)
{
    struct mk_issuer_signer *s = mk_container_of(service, struct mk_issuer_signer, service);
    struct mk_issuer_request r;
    struct mk_arena arena = {0};
    int rv = mk_decode(&r, &mk_issuer_request_type, request, &arena, &c->fault);

    c->signer = s;
    mk_list_add_tail(&s->calls, &c->node);
    s->n_calls++;
    if (rv == 0)
        rv = signer_dispatch(s, c, &r);
    if (rv != ANSWERS_LATER)
        signer_answer(c, rv);
    mk_arena_done(&arena);
}

/* --- who asks --------------------------------------------------------------------------------- */

static void signer_closed_cb(struct mk_conv *conv, unsigned close, const char *detail)
{
    struct call *c = conv->owner;

    (void)close;
    (void)detail;
    if (c != NULL)
        c->conv = NULL;
}

static void signer_message_cb(struct mk_conv *conv, struct mk_bytes m)
{
    (void)m;
    signer_closed_cb(conv, MK_CLOSE_MALFORMED, "");
    mk_conv_close(conv, MK_CLOSE_MALFORMED, "an issuer takes one request a conversation");
}

static unsigned signer_accept(struct mk_service *service, struct mk_conv *conv,
                              struct mk_bytes first, char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = signer_message_cb,
                                           .closed = signer_closed_cb};
    struct call *c = mk_alloc(sizeof *c);

    (void)detail;
    conv->cbs = &cbs;
    conv->owner = c;
    c->conv = conv;
    c->asker = *mk_link_peer(conv->link);
    signer_serve(service, c, first);
    return 0;
}

void mk_signer_ask_own(struct mk_service *s, struct mk_ballot *b, struct mk_bytes request)
{
    struct call *c = mk_alloc(sizeof *c);

    c->ballot = b;
    c->asker = b->peer;
    signer_serve(s, c, request);
}

void mk_signer_forget_own(struct mk_service *s, const struct mk_ballot *b)
{
    if (s == NULL)
        return;
    mk_list_each_of (struct call, c, &mk_container_of(s, struct mk_issuer_signer, service)->calls,
                     node) {
        if (c->ballot == b)
            c->ballot = NULL;
    }
}

/* --- life cycle ------------------------------------------------------------------------------- */

static int signer_check(struct mk_network *n, const struct mk_roster *roster,
                        const struct mk_issuer_options *o, struct mk_fault *reterr)
{
    char protocol[MK_NET_PROTO_MAX];

    if (!mk_roster_has(roster, &n->key.peer))
        return mk_fault(reterr, MK_EINVALID, "ticket_issuer: its committee lacks this node, %s",
                        MK_HEX(&n->key.peer));
    if (o->policy.max_life_s == 0 || o->policy.max_life_s > LIFE_MAX_S)
        return mk_fault(reterr, MK_EINVALID, "ticket_issuer: max_life must be 1s to %ud",
                        MK_TICKET_DAYS_MAX);
    if (o->policy.renew_list_ms < RENEW_MIN_MS || o->policy.renew_list_ms > RENEW_MAX_MS)
        return mk_fault(reterr, MK_EINVALID, "ticket_issuer: renew_list must be 1s to 12h");
    if (mk_net_served(n->net, mk_issuer_protocol(&o->root, protocol)) != NULL)
        return mk_fault(reterr, MK_EEXISTS, "ticket_issuer: this node runs it already");
    return mk_validate(&mk_issuer_policy_type, &o->policy, reterr) == 0 ? 0 : MK_EINVALID;
}

static void signer_caps(struct mk_capped *c, struct mk_caps *io)
{
    struct mk_issuer_signer *s = mk_container_of(c, struct mk_issuer_signer, capped);

    mk_signer_refresh_list(s);
    mk_caps_put(io, mk_ledger_cap(&s->ledger, mk_wall_ms(s->network->env) / 1000));
    mk_caps_put(io,
                (struct mk_cap){"revocation_list_bytes", s->signed_list.n, MK_REVOCATIONS_BYTES_MAX,
                                .remedy = "start a new list with the signers' key files"});
}

int mk_issuer_signer_open(struct mk_network *n, struct mk_issuer_signer **ret,
                          const struct mk_issuer_options *o, struct mk_fault *reterr)
{
    const struct mk_roster *roster = mk_issuer_roster(n, &o->root, reterr);
    int rv = roster != NULL ? signer_check(n, roster, o, reterr) : MK_ENOTFOUND;
    struct mk_issuer_signer *s;

    if (rv == 0 && o->record.n > 0)
        rv = mk_discovery_publish(n->discovery, o->record, reterr);
    if (rv != 0)
        return rv;
    s = mk_alloc(sizeof *s);
    s->network = n;
    s->options = *o;
    mk_datum_copy(&s->options.acl, &mk_acl_composition_type, &o->acl, &s->arena);
    mk_datum_copy(&s->options.policy, &mk_issuer_policy_type, &o->policy, &s->arena);
    mk_datum_copy(&s->roster, &mk_roster_type, roster, &s->arena);
    s->ledger.notes = mk_notes_open(n->env, &o->root);
    mk_signer_holders_load(s);
    mk_list_init(&s->calls);
    s->capped = (struct mk_capped){.label = "issuer", .id = &s->options.root, .caps = signer_caps};
    mk_list_add_tail(&n->capped, &s->capped.node);
    s->service.proto = mk_issuer_protocol(&o->root, s->protocol);
    s->service.accept = signer_accept;
    mk_net_serve(n->net, &s->service);
    mk_signer_renewal_start(s);
    if (o->acl.clauses.n == 0)
        mk_signer_log(s, true, "its acl is empty, so whoever reaches the signers gets a ticket");
    *ret = s;
    return 0;
}

struct mk_issuer_signer *mk_registrar_serve(struct mk_network *n, const struct mk_id *root,
                                            struct mk_registrar *r)
{
    struct mk_issuer_signer *s = mk_alloc(sizeof *s);

    *s = (struct mk_issuer_signer){n, .options.root = *root, .only_applications = true,
                                   .registrar = r};
    mk_list_init(&s->calls);
    s->service.proto = mk_issuer_protocol(root, s->protocol);
    s->service.accept = signer_accept;
    mk_net_serve(n->net, &s->service);
    return s;
}

void mk_issuer_signer_close(struct mk_issuer_signer *s)
{
    if (!s->only_applications) {
        mk_signer_renewal_stop(s);
        mk_list_del(&s->capped.node);
        mk_ledger_done(&s->ledger);
    }
    mk_list_each_of (struct call, c, &s->calls, node)
        signer_answer(c, mk_fault(&c->fault, MK_EFULL, "it is stopping"));
    mk_net_unserve(&s->service);
    mk_arena_done(&s->arena);
    mk_free(s);
}
