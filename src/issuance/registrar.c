/* registrar.c - see mosaik/registrar.h. A sole signer is its own majority, so it polls nobody. */
#include "issuance/signer.h"
#include "tickets/book.h"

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

void mk_issuer_apply_at(struct mk_network *n, struct mk_application *x, const struct mk_id *root,
                        const struct mk_peer *peer, struct mk_bytes application,
                        uint32_t timeout_ms)
{
    const struct mk_issuer_request r = {mk_issuer_request_Apply, .u.apply = {application}};
    struct applying *a = mk_alloc(sizeof *a);

    x->impl = a;
    a->x = x;
    a->poll.cb = registrar_answered_cb;
    mk_poll_start(&a->poll, n, root, &(struct mk_roster){.peers = {peer, 1}}, &r, timeout_ms);
}

int mk_issuer_apply(struct mk_network *n, struct mk_application *x, const struct mk_id *root,
                    struct mk_bytes application, uint32_t timeout_ms, struct mk_fault *reterr)
{
    const struct mk_roster *roster = mk_issuer_roster(n, root, reterr);
    const int rv = roster != NULL ? registrar_check_sole(roster, reterr) : MK_ENOTFOUND;

    if (rv == 0)
        mk_issuer_apply_at(n, x, root, roster->peers.v, application, timeout_ms);
    return rv;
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

struct mk_bytes mk_grant_claims(const struct mk_grant *g, size_t i, const struct mk_id *root,
                                const struct mk_peer *bearer, struct mk_arena *a)
{
    const struct mk_issued r = registrar_record(g, i, bearer, a);
    struct mk_claims c = {*root, r.sub, r.aud, r.read, r.write, r.iat, r.iat, r.exp};
    struct mk_buf claims = {0};

    memcpy(c.jti, r.jti.b, sizeof c.jti);
    mk_claims_format(&c, &claims);
    return mk_arena_keep_bytes(a, &claims);
}

static int registrar_sign(const struct mk_issuer_signer *s, struct mk_bytes *ret,
                          struct mk_bytes claims, struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_peer_signature share = {s->network->key.peer};
    struct mk_buf ticket = {0};
    int rv;

    mk_ticket_sign(&s->network->key, &s->options.root, s->roster.epoch, claims, &share.signature);
    rv = mk_ticket_build(&ticket, &s->options.root, s->roster.epoch, claims, &share, 1, reterr);
    *ret = mk_arena_keep_bytes(a, &ticket);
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
        rv = registrar_sign(s, &tickets[*ret_n],
                            mk_grant_claims(&g, *ret_n, &s->options.root, asker, &arena), &arena,
                            reterr);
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

static bool registrar_lost_list(const struct mk_issuer_signer *s)
{
    return mk_issuer_book_is_damaged(s->network->issuers, &s->options.root);
}

/** Signs and spreads the list that has the entries of both. A rebuilt list gets the lowest version,
 * so that a peer's copy of the lost one replaces it. */
static int registrar_publish(struct mk_issuer_signer *s, struct mk_jtis kept,
                             const struct mk_buf *added, struct mk_fault *reterr)
{
    const struct mk_ticket_revocations base = {.root = s->options.root, .jti = kept};
    const struct mk_issuer_extend x = {
        .version =
            registrar_lost_list(s) ? 1 : mk_max(mk_wall_ms(s->network->env), s->list.version + 1),
        .added = {(const void *)added->p, added->n / sizeof *kept.v}};
    struct mk_peer_signature share = {s->network->key.peer};
    struct mk_buf list = {0}, whole = {0};
    int rv;

    if (kept.n * sizeof *kept.v + added->n + MK_SIGNATURES_ROOM > MK_REVOCATIONS_BYTES_MAX)
        return mk_fault(reterr, MK_ELIMIT,
                        "the revocation list is full; start a new one with `coalition tickets "
                        "revoke --replace` and the signer's key file");
    mk_issuer_next_list(&list, &base, s->roster.epoch, &x);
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

static int registrar_revoke(struct mk_issuer_signer *s, const struct mk_peer *bearers, size_t n,
                            bool bar, struct mk_fault *reterr)
{
    struct mk_buf entries = {0};
    int unread = 0, rv = registrar_check_sole(&s->roster, reterr);

    if (rv != 0)
        return rv;
    mk_signer_refresh_list(s);
    for (size_t i = 0; i < n; i++) {
        const struct mk_b16 entry = mk_revocation_of_bearer(&bearers[i]);
        /* A ticket's record counts as revoked only by its own entry, also if its peer is barred. */
        const int error = registrar_unrevoked(s, &entries, &bearers[i], reterr);

        unread = error != 0 ? error : unread;
        if (bar && !mk_issuer_list_has(&s->list, &entry))
            mk_buf_put(&entries, &entry, sizeof entry);
    }
    if (!bar && registrar_lost_list(s))
        rv = mk_fault(reterr, MK_ECORRUPT, "the stored revocation list is unreadable; restore it");
    else if (entries.n > 0 || registrar_lost_list(s))
        rv = registrar_publish(s, s->list.jti, &entries, reterr);
    mk_buf_done(&entries);
    if (rv == 0)
        rv = mk_network_lists_stored(s->network, reterr);
    return rv != 0 ? rv : unread;
}

int mk_issuer_signer_revoke(struct mk_issuer_signer *s, const struct mk_peer *bearers, size_t n,
                            struct mk_fault *reterr)
{
    return registrar_revoke(s, bearers, n, /* bar= */ false, reterr);
}

int mk_issuer_signer_bar(struct mk_issuer_signer *s, const struct mk_peer *bearers, size_t n,
                         struct mk_fault *reterr)
{
    return registrar_revoke(s, bearers, n, /* bar= */ true, reterr);
}

int mk_issuer_signer_unbar(struct mk_issuer_signer *s, const struct mk_peer *bearer,
                           struct mk_fault *reterr)
{
    const struct mk_b16 entry = mk_revocation_of_bearer(bearer);
    struct mk_buf others = {0};
    int rv = registrar_check_sole(&s->roster, reterr);

    mk_signer_refresh_list(s);
    if (rv != 0 || !mk_issuer_list_has(&s->list, &entry))
        return rv;
    for (size_t i = 0; i < s->list.jti.n; i++) {
        if (memcmp(&s->list.jti.v[i], &entry, sizeof entry) != 0)
            mk_buf_put(&others, &s->list.jti.v[i], sizeof entry);
    }
    rv = registrar_publish(s, (struct mk_jtis){0}, &others, reterr);
    mk_buf_done(&others);
    return rv != 0 ? rv : mk_network_lists_stored(s->network, reterr);
}

bool mk_issuer_has_barred(struct mk_network *n, const struct mk_id *root,
                          const struct mk_peer *bearer)
{
    struct mk_issuers *issuers = mk_issuer_book_issuers(n->issuers);
    const struct mk_b16 entry = mk_revocation_of_bearer(bearer);

    return issuers->revoked(issuers, root, entry.b, mk_wall_ms(n->env));
}
