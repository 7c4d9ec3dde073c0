/* transfer.c - a holder's side of a transfer (internal/transfer.h), and what both sides derive. */
#include "issuance/transfer.h"

#include "issuance/poll.h"
#include "tickets/quorum.h"

#include <internal/transfer.h>
#include <mosaik/crypto.h>

#include <string.h>

struct mk_transfer_call {
    struct mk_poll poll;
    struct mk_id root;
    uint64_t epoch;
    struct mk_opt_transfer transfer; /* of which a certificate is asked */
    struct mk_buf claims;            /* of which a ticket is asked */
    void (*cb)(void *arg);
    void *arg;
};

void mk_transfer_message(struct mk_buf *out, const char *tag, const struct mk_id *root,
                         uint64_t epoch, const struct mk_transfer *t)
{
    struct mk_buf body = {0};

    mk_encode(&body, &mk_transfer_type, t);
    mk_quorum_message(out, tag, root, epoch, mk_buf_bytes(&body));
    mk_buf_done(&body);
}

struct mk_b16 mk_transfer_renewal_jti(const struct mk_peer *origin, const struct mk_claims *c)
{
    struct mk_claims terms = *c;
    struct mk_buf text = {0};
    struct mk_b16 jti;
    struct mk_id hash;

    terms.sub = *origin;
    memset(terms.jti, 0, sizeof terms.jti);
    mk_claims_format(&terms, &text);
    hash = mk_tagged("renewed-ticket-id", &(struct mk_bytes){text.p, text.n}, 1);
    memcpy(jti.b, hash.b, sizeof jti.b);
    mk_buf_done(&text);
    return jti;
}

void mk_transfer_renew(struct mk_claims *io, const struct mk_peer *origin, uint64_t now_s)
{
    struct mk_b16 jti;

    io->exp = now_s + (io->exp - io->iat);
    io->iat = io->nbf = now_s;
    jti = mk_transfer_renewal_jti(origin, io);
    memcpy(io->jti, jti.b, sizeof io->jti);
}

static int transfer_read_certificate(struct mk_opt_transfer_certificate *ret, struct mk_bytes bytes,
                                     struct mk_arena *a, struct mk_fault *reterr)
{
    *ret = (struct mk_opt_transfer_certificate){.some = bytes.n > 0};
    return ret->some ? mk_decode(&ret->v, &mk_transfer_certificate_type, bytes, a, reterr) : 0;
}

int mk_transfer_offer(struct mk_network *n, struct mk_buf *out, const struct mk_id *root,
                      struct mk_bytes certificate, const struct mk_peer *to,
                      struct mk_fault *reterr)
{
    struct mk_issuer_accept x = {.transfer = {n->key.peer, 1, n->key.peer, *to}};
    struct mk_arena arena = {0};
    struct mk_buf message = {0};
    const int rv = transfer_read_certificate(&x.previous, certificate, &arena, reterr);

    if (rv == 0 && x.previous.some) {
        x.transfer.origin = x.previous.v.transfer.origin;
        x.transfer.number = x.previous.v.transfer.number + 1;
    }
    if (rv == 0) {
        mk_transfer_message(&message, MK_OFFER_TAG, root, 0, &x.transfer);
        mk_sign(&n->key, mk_buf_bytes(&message), &x.signature);
        mk_encode(out, &mk_issuer_accept_type, &x);
    }
    mk_buf_done(&message);
    mk_arena_done(&arena);
    return rv;
}

static int transfer_prepare_accept(struct mk_transfer_call *c, struct mk_issuer_request *ret,
                                   struct mk_bytes offer, struct mk_arena *a,
                                   struct mk_fault *reterr)
{
    const int rv = mk_decode(&ret->u.accept, &mk_issuer_accept_type, offer, a, reterr);

    if (rv != 0)
        return rv;
    ret->tag = mk_issuer_request_Accept;
    c->transfer = (struct mk_opt_transfer){true, ret->u.accept.transfer};
    mk_transfer_message(&c->poll.message, MK_TRANSFER_TAG, &c->root, c->epoch, &c->transfer.v);
    return 0;
}

static int transfer_prepare_reissue(struct mk_transfer_call *c, struct mk_issuer_request *ret,
                                    struct mk_network *n, const struct mk_transfer_request *r,
                                    struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_issuer_reissue *x = &ret->u.reissue;
    struct mk_claims claims;
    const int rv = transfer_read_certificate(&x->certificate, r->certificate, a, reterr);

    if (rv != 0)
        return rv;
    if (!mk_ticket_claims(&claims, r->ticket))
        return mk_fault(reterr, MK_EMALFORMED, "it is not an issuer's ticket");
    ret->tag = mk_issuer_request_Reissue;
    x->ticket = r->ticket;
    x->renewed_s = r->renew ? mk_wall_ms(n->env) / 1000 : 0;
    x->check = r->check;
    if (r->check)
        return 0;
    if (r->renew)
        mk_transfer_renew(&claims, &x->certificate.v.transfer.origin, x->renewed_s);
    claims.sub = n->key.peer;
    mk_claims_format(&claims, &c->claims);
    mk_quorum_message(&c->poll.message, MK_TICKET_TAG, &c->root, c->epoch,
                      mk_buf_bytes(&c->claims));
    return 0;
}

static void transfer_polled_cb(struct mk_poll *p)
{
    const struct mk_transfer_call *c = mk_container_of(p, struct mk_transfer_call, poll);

    if (c->cb != NULL)
        c->cb(c->arg);
}

int mk_transfer_ask(struct mk_network *n, struct mk_transfer_call **ret,
                    const struct mk_transfer_request *r, struct mk_fault *reterr)
{
    const struct mk_roster *roster = mk_issuer_roster(n, &r->root, reterr);
    struct mk_issuer_request request = {0};
    struct mk_arena arena = {0};
    struct mk_transfer_call *c;
    int rv;

    if (roster == NULL)
        return MK_ENOTFOUND;
    c = mk_alloc(sizeof *c);
    *c = (struct mk_transfer_call){.poll.cb = transfer_polled_cb,
                                   .root = r->root,
                                   .epoch = roster->epoch,
                                   .cb = r->cb,
                                   .arg = r->arg};
    rv = r->offer.n > 0 ? transfer_prepare_accept(c, &request, r->offer, &arena, reterr)
                        : transfer_prepare_reissue(c, &request, n, r, &arena, reterr);
    if (rv == 0) {
        mk_poll_start(&c->poll, n, &r->root, roster, &request, r->timeout_ms);
        *ret = c;
    } else {
        mk_transfer_free(c);
    }
    mk_arena_done(&arena);
    return rv;
}

bool mk_transfer_is_done(const struct mk_transfer_call *c)
{
    return c->poll.result.done;
}

int mk_transfer_result(const struct mk_transfer_call *c, struct mk_buf *out,
                       struct mk_fault *reterr)
{
    struct mk_peer_signature shares[MK_ROSTER_MAX], sorted[MK_ROSTER_MAX];
    size_t n;
    int rv = c->poll.result.status;

    MK_ASSERT(mk_transfer_is_done(c));
    if (rv != 0)
        return mk_fault_from(reterr, rv, &c->poll.result.fault, "%s", c->poll.result.fault.text);
    if (c->poll.message.n == 0) /* a check */
        return 0;
    n = mk_poll_shares(&c->poll, shares);
    if (!c->transfer.some)
        return mk_ticket_build(out, &c->root, c->epoch, mk_buf_bytes(&c->claims), shares, n,
                               reterr);
    rv = mk_quorum_sort(sorted, shares, n, reterr);
    if (rv == 0)
        mk_encode(out, &mk_transfer_certificate_type,
                  &(struct mk_transfer_certificate){c->transfer.v, {sorted, n}});
    return rv;
}

void mk_transfer_free(struct mk_transfer_call *c)
{
    if (c == NULL)
        return;
    mk_poll_done(&c->poll);
    mk_buf_done(&c->claims);
    mk_free(c);
}
