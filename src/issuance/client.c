/* client.c - asking a running issuer for a ticket, a revocation or its records. */
#include "issuance/poll.h"

#include "node/request.h"
#include "tickets/quorum.h"

#include <internal/libc.h>
#include <mosaik/wallet.h>

#include <stdlib.h>
#include <stdio.h>
#include <string.h>

#define DAY_S 86400u

/** One call, which may take several polls. */
struct client {
    struct mk_network *network;
    struct mk_id root;
    struct mk_roster roster;
    uint64_t deadline_ns;
    struct mk_poll poll;
    struct mk_arena arena;
    struct mk_fault *fault;
};

static int client_open(struct client *c, struct mk_network *n, const struct mk_id *root,
                       uint32_t timeout_ms, struct mk_fault *reterr)
{
    const struct mk_roster *roster = mk_issuer_roster(n, root, reterr);

    *c = (struct client){.network = n, .root = *root, .fault = reterr};
    c->deadline_ns = mk_clock(n->env) + timeout_ms * MK_MS;
    if (roster == NULL)
        return MK_ENOTFOUND;
    mk_datum_copy(&c->roster, &mk_roster_type, roster, &c->arena);
    return 0;
}

static void client_close(struct client *c)
{
    mk_poll_done(&c->poll);
    mk_arena_done(&c->arena);
}

static uint32_t client_left_ms(const struct client *c)
{
    return mk_request_left(c->network->env, c->deadline_ns);
}

static int client_wait(struct client *c)
{
    struct mk_wait *result = &c->poll.result;

    while (!result->done)
        mk_loop_run_until(c->network->env, mk_wait_done, result, UINT16_MAX);
    return result->status == 0
               ? 0
               : mk_fault_from(c->fault, result->status, &result->fault, "%s", result->fault.text);
}

static int client_poll(struct client *c, const struct mk_issuer_request *r)
{
    mk_poll_start(&c->poll, c->network, &c->root, &c->roster, r, client_left_ms(c));
    return client_wait(c);
}

/* --- tickets ---------------------------------------------------------------------------------- */

uint64_t mk_ticket_renewal_s(const struct mk_claims *c)
{
    return c->exp - (c->exp - c->iat) / 3;
}

static const char *client_surfaces(const struct mk_ticket_request *r)
{
    return r->surfaces != NULL ? r->surfaces : "";
}

static void client_claims(struct mk_buf *out, struct mk_network *n,
                          const struct mk_ticket_request *r, const struct mk_b16 *nonce)
{
    const uint64_t now_s = mk_wall_ms(n->env) / 1000;
    struct mk_claims c = {.iss = r->root,
                          .sub = r->sub.some ? r->sub.v : n->key.peer,
                          .aud = r->aud,
                          .read = r->read,
                          .write = r->write,
                          .iat = now_s,
                          .nbf = now_s,
                          .exp = now_s + r->life_s};
    struct mk_b16 jti = mk_issuer_jti(&c.sub, nonce);

    memcpy(c.jti, jti.b, sizeof c.jti);
    snprintf(c.surfaces, sizeof c.surfaces, "%s", client_surfaces(r));
    mk_claims_format(&c, out);
}

int mk_issuer_request_wait(struct mk_network *n, struct mk_buf *out,
                           const struct mk_ticket_request *r, uint32_t timeout_ms,
                           struct mk_fault *reterr)
{
    struct mk_bytes shown[MK_TICKETS_MAX];
    struct mk_issuer_issue x = {
        .tickets = {shown, mk_tickets_choose(shown, n->wallet.v, n->wallet.n, &r->root)}};
    struct mk_peer_signature shares[MK_ROSTER_MAX];
    struct mk_buf claims = {0};
    struct client c;
    int rv;

    if (!(r->read || r->write || *client_surfaces(r) != '\0') ||
        strlen(client_surfaces(r)) > MK_TICKET_SURFACES_MAX || r->life_s == 0 ||
        r->life_s > MK_TICKET_DAYS_MAX * DAY_S)
        return mk_fault(reterr, MK_EINVALID,
                        "a ticket needs a scope, and a lifetime of 1 s to %u days",
                        MK_TICKET_DAYS_MAX);
    rv = client_open(&c, n, &r->root, timeout_ms, reterr);
    if (rv != 0)
        return rv;
    mk_entropy(n->env, &x.nonce, sizeof x.nonce);
    client_claims(&claims, n, r, &x.nonce);
    x.claims = mk_buf_bytes(&claims);
    mk_quorum_message(&c.poll.message, MK_TICKET_TAG, &r->root, c.roster.epoch, x.claims);
    rv = client_poll(&c, &(struct mk_issuer_request){mk_issuer_request_Issue, .u.issue = x});
    if (rv == 0)
        rv = mk_ticket_build(out, &r->root, c.roster.epoch, x.claims, shares,
                             mk_poll_shares(&c.poll, shares), reterr);
    mk_buf_done(&claims);
    client_close(&c);
    return rv;
}

/* --- revocations ------------------------------------------------------------------------------ */

struct newest {
    struct mk_ticket_revocations list;
    struct mk_bytes bytes;
};

/** Gives a list (may be empty) to a majority, and raises *io to the newest that any of them has. */
static int client_exchange(struct client *c, struct newest *io, struct mk_bytes offered)
{
    const struct mk_issuer_request r = {mk_issuer_request_Exchange, .u.exchange = {offered}};
    int rv = client_poll(c, &r);

    for (size_t i = 0; rv == 0 && i < c->poll.n; i++) {
        struct newest got = {.bytes = mk_buf_bytes(&c->poll.ballots[i].answer)};

        if (mk_issuer_read_list(c->network, &got.list, &c->root, got.bytes, &c->arena, NULL) == 0 &&
            got.list.version > io->list.version) {
            got.bytes.p = mk_arena_copy(&c->arena, got.bytes.p, got.bytes.n);
            *io = got;
        }
    }
    mk_poll_done(&c->poll);
    return rv;
}

/** Appends the signed list that follows base. */
static int client_extend(struct client *c, struct mk_buf *out, const struct newest *base,
                         const struct mk_jtis *added)
{
    struct mk_issuer_extend x = {base->bytes, mk_wall_ms(c->network->env), *added};
    struct mk_peer_signature shares[MK_ROSTER_MAX];
    struct mk_buf list = {0};
    int rv;

    if (x.version <= base->list.version)
        x.version = base->list.version + 1;
    mk_issuer_next_list(&list, &base->list, c->roster.epoch, &x);
    mk_poll_extend(&c->poll, c->network, &c->root, &c->roster, &x, mk_buf_bytes(&list),
                   client_left_ms(c));
    rv = client_wait(c);
    if (rv == 0)
        rv = mk_revocations_build(out, mk_buf_bytes(&list), shares,
                                  mk_poll_shares(&c->poll, shares), c->fault);
    mk_poll_done(&c->poll);
    mk_buf_done(&list);
    return rv;
}

/** MK_ESTALE: another list came in between. */
static int client_revoke_once(struct client *c, struct newest *io, const struct mk_jtis *jtis)
{
    struct mk_buf next = {0};
    int rv = client_exchange(c, io, MK_BYTES(NULL, 0));

    if (rv == 0)
        rv = client_extend(c, &next, io, jtis);
    if (rv == 0)
        rv = client_exchange(c, io, mk_buf_bytes(&next));
    for (size_t i = 0; rv == 0 && i < jtis->n; i++) {
        if (!mk_issuer_list_has(&io->list, &jtis->v[i]))
            rv = MK_ESTALE;
    }
    mk_buf_done(&next);
    return rv;
}

int mk_issuer_revoke_wait(struct mk_network *n, struct mk_buf *out, const struct mk_id *root,
                          const struct mk_jtis *jtis, uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct newest newest = {.list.root = *root};
    struct client c;
    int rv = client_open(&c, n, root, timeout_ms, reterr);

    if (rv != 0)
        return rv;
    do {
        rv = client_revoke_once(&c, &newest, jtis);
    } while (rv == MK_ESTALE);
    if (rv == 0)
        mk_buf_put(out, newest.bytes.p, newest.bytes.n);
    client_close(&c);
    return rv;
}

/* --- records ---------------------------------------------------------------------------------- */

static int client_record_order(const void *x, const void *y)
{
    const struct mk_issued *a = x, *b = y;

    if (a->iat != b->iat)
        return a->iat < b->iat ? -1 : 1;
    return memcmp(&a->jti, &b->jti, sizeof a->jti);
}

static struct mk_issued_list client_merge(const struct mk_buf *records, struct mk_arena *arena)
{
    const size_t n = records->n / sizeof(struct mk_issued);
    struct mk_issued *v;
    size_t kept = 0;

    if (n == 0)
        return (struct mk_issued_list){0};
    v = mk_arena_copy(arena, records->p, records->n);
    mk_sort(v, n, sizeof *v, client_record_order);
    for (size_t i = 0; i < n; i++) {
        if (kept > 0 && client_record_order(&v[kept - 1], &v[i]) == 0)
            v[kept - 1].revoked |= v[i].revoked;
        else
            v[kept++] = v[i];
    }
    return (struct mk_issued_list){v, kept};
}

/** One signer's word that a ticket is revoked could keep the operator from revoking it. */
static int client_verify_revoked(struct client *c, struct mk_buf *records)
{
    struct mk_issued *v = (struct mk_issued *)(void *)records->p;
    struct newest newest = {.list.root = c->root};
    int rv;

    mk_poll_done(&c->poll);
    rv = client_exchange(c, &newest, MK_BYTES(NULL, 0));
    for (size_t i = 0; i < records->n / sizeof *v; i++)
        v[i].revoked = mk_issuer_list_has(&newest.list, &v[i].jti);
    return rv;
}

int mk_issuer_list_wait(struct mk_network *n, struct mk_issued_list *ret, const struct mk_id *root,
                        uint32_t timeout_ms, struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_buf records = {0};
    struct client c;
    int rv = client_open(&c, n, root, timeout_ms, reterr);

    if (rv == 0)
        rv = client_poll(&c, &(struct mk_issuer_request){mk_issuer_request_Records});
    for (size_t i = 0; rv == 0 && i < c.poll.n; i++) {
        const struct mk_ballot *b = &c.poll.ballots[i];
        struct mk_issued_list list = {0};

        if (b->state == MK_BALLOT_ANSWERED)
            rv = mk_decode(&list, &mk_issued_list_type, mk_buf_bytes(&b->answer), &c.arena, reterr);
        if (rv == 0)
            mk_buf_put(&records, list.v, list.n * sizeof *list.v);
    }
    if (rv == 0 && mk_issuer_tolerates_liars(n, root, &c.roster))
        rv = client_verify_revoked(&c, &records);
    if (rv == 0)
        *ret = client_merge(&records, arena);
    mk_buf_done(&records);
    client_close(&c);
    return rv;
}
