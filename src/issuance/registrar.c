/* registrar.c - see mosaik/registrar.h. A sole signer is its own majority, so it polls nobody. */
#include "issuance/signer.h"

#include <string.h>

MK_SEQ_DEFINE(mk_granted_tickets, mk_blob, MK_TICKETS_MAX, 0)
MK_STRUCT_DEFINE(mk_granted, "Granted", MK_GRANTED_TABLE)

static int registrar_check_sole(const struct mk_roster *roster, struct mk_fault *reterr)
{
    if (roster->peers.n == 1)
        return 0;
    return mk_fault(reterr, MK_EINVALID, "only an issuer of one signer takes applications");
}

/* --- applying --------------------------------------------------------------------------------- */

struct applying {
    struct mk_poll poll;
    struct mk_application *x;
};

static void registrar_answered_cb(struct mk_poll *p)
{
    struct mk_application *x = mk_container_of(p, struct applying, poll)->x;
    struct mk_fault fault = p->result.fault;
    struct mk_granted granted = {0};
    struct mk_arena arena = {0};
    int rv = p->result.status;

    if (rv == 0)
        rv = mk_decode(&granted, &mk_granted_type,
                       mk_arena_bytes(&arena, mk_buf_bytes(&p->ballots[0].answer)), &arena, &fault);
    mk_application_cancel(x);
    x->cb(x, rv, &granted, &fault);
    mk_arena_done(&arena);
}

int mk_issuer_apply(struct mk_network *n, struct mk_application *x, const struct mk_id *root,
                    struct mk_bytes application, uint32_t timeout_ms, struct mk_fault *reterr)
{
    const struct mk_issuer_request r = {mk_issuer_request_Apply, .u.apply = {application}};
    const struct mk_roster *roster = mk_issuer_roster(n, root, reterr);
    const int rv = roster != NULL ? registrar_check_sole(roster, reterr) : MK_ENOTFOUND;
    struct applying *a;

    if (rv != 0)
        return rv;
    x->impl = a = mk_alloc(sizeof *a);
    a->x = x;
    a->poll.cb = registrar_answered_cb;
    mk_poll_start(&a->poll, n, root, roster, &r, timeout_ms);
    return 0;
}

void mk_application_cancel(struct mk_application *x)
{
    struct applying *a = x->impl;

    if (a != NULL)
        mk_poll_done(&a->poll);
    mk_free(a);
    x->impl = NULL;
}

/* --- deciding --------------------------------------------------------------------------------- */

int mk_issuer_signer_delegate(struct mk_issuer_signer *s, struct mk_registrar *r,
                              struct mk_fault *reterr)
{
    const int rv = registrar_check_sole(&s->roster, reterr);

    if (rv == 0)
        s->registrar = r;
    return rv;
}

static struct mk_issued registrar_record(const struct mk_grant *g, size_t i,
                                         const struct mk_peer *sub, struct mk_arena *a)
{
    const struct mk_grant_ticket *t = &g->tickets[i];
    struct mk_issued record = {{{0}}, *sub, t->aud, t->read, t->write, g->iat, g->exp};
    struct mk_id hash =
        mk_derive(&g->salt, mk_bytes_str(mk_encode_in(a, &mk_issued_type, &record)));
    struct mk_b16 nonce;

    memcpy(nonce.b, hash.b, sizeof nonce.b);
    record.jti = mk_issuer_jti(sub, &nonce);
    return record;
}

static int registrar_sign(const struct mk_issuer_signer *s, struct mk_bytes *ret,
                          const struct mk_issued *r, struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_claims c = {s->options.root, r->sub, r->aud, r->read,
                          r->write,        r->iat, r->iat, r->exp};
    struct mk_peer_signature share = {s->network->key.peer};
    struct mk_buf claims = {0}, ticket = {0};
    int rv;

    memcpy(c.jti, r->jti.b, sizeof c.jti);
    mk_claims_format(&c, &claims);
    mk_ticket_sign(&s->network->key, &c.iss, s->roster.epoch, mk_buf_bytes(&claims),
                   &share.signature);
    rv =
        mk_ticket_build(&ticket, &c.iss, s->roster.epoch, mk_buf_bytes(&claims), &share, 1, reterr);
    *ret = mk_arena_keep_bytes(a, &ticket);
    mk_buf_done(&claims);
    return rv;
}

int mk_signer_grant(struct mk_issuer_signer *s, struct mk_buf *out,
                    struct mk_issued ret[MK_TICKETS_MAX], size_t *ret_n,
                    const struct mk_peer *asker, struct mk_bytes application,
                    struct mk_fault *reterr)
{
    struct mk_bytes tickets[MK_TICKETS_MAX];
    struct mk_arena arena = {0};
    struct mk_grant g = {0};
    int rv = mk_signer_judge_denied(s, asker, reterr);

    if (s->registrar == NULL)
        return mk_fault(reterr, MK_EREFUSED, "it takes no applications");
    if (rv == 0)
        rv = s->registrar->decide(s->registrar, &g, asker, application, &arena, reterr);
    for (*ret_n = 0; rv == 0 && *ret_n < g.n_tickets; ++*ret_n) {
        ret[*ret_n] = registrar_record(&g, *ret_n, asker, &arena);
        rv = registrar_sign(s, &tickets[*ret_n], &ret[*ret_n], &arena, reterr);
    }
    if (rv == 0)
        mk_encode(out, &mk_granted_type, &(struct mk_granted){{tickets, *ret_n}, g.note});
    mk_arena_done(&arena);
    return rv;
}

/* --- revoking --------------------------------------------------------------------------------- */

static int registrar_unrevoked(struct mk_issuer_signer *s, struct mk_buf *jtis,
                               const struct mk_peer *bearer, struct mk_fault *reterr)
{
    struct mk_issued_list held = {0};
    const int rv = mk_ledger_read(&s->ledger, &held, mk_ledger_shard_of(bearer),
                                  mk_wall_ms(s->network->env) / 1000, reterr);

    for (size_t i = 0; i < held.n; i++) {
        if (mk_peer_eq(&held.v[i].sub, bearer) && !mk_issuer_list_has(&s->list, &held.v[i].jti))
            mk_buf_put(jtis, &held.v[i].jti, sizeof held.v[i].jti);
    }
    return rv;
}

static int registrar_publish(struct mk_issuer_signer *s, const struct mk_issuer_extend *x,
                             struct mk_fault *reterr)
{
    struct mk_peer_signature share = {s->network->key.peer};
    struct mk_buf list = {0}, whole = {0};
    int rv;

    s->list.root = s->options.root; /* there may be no list yet */
    mk_issuer_next_list(&list, &s->list, s->roster.epoch, x);
    mk_revocations_sign(&s->network->key, &s->options.root, s->roster.epoch, mk_buf_bytes(&list),
                        &share.signature);
    rv = mk_revocations_build(&whole, mk_buf_bytes(&list), &share, 1, reterr);
    if (rv == 0)
        rv = mk_network_revoke(s->network, mk_buf_bytes(&whole), reterr);
    mk_network_lists_changed(s->network);
    mk_buf_done(&list);
    mk_buf_done(&whole);
    return rv;
}

int mk_issuer_signer_revoke(struct mk_issuer_signer *s, const struct mk_peer *bearers, size_t n,
                            struct mk_fault *reterr)
{
    const uint64_t now_ms = mk_wall_ms(s->network->env);
    struct mk_buf jtis = {0};
    bool lapsed;
    int rv = registrar_check_sole(&s->roster, reterr);

    mk_signer_refresh_list(s);
    lapsed = s->list.version > 0 && now_ms >= s->list.version + MK_REVOCATION_LIFE_MS;
    for (size_t i = 0; rv == 0 && i < n; i++)
        rv = registrar_unrevoked(s, &jtis, &bearers[i], reterr);
    if (rv == 0 && (jtis.n > 0 || lapsed))
        rv = registrar_publish(s,
                               &(struct mk_issuer_extend){
                                   .version = mk_max(now_ms, s->list.version + 1),
                                   .added = {(const void *)jtis.p, jtis.n / sizeof(struct mk_b16)}},
                               reterr);
    mk_buf_done(&jtis);
    return rv;
}
