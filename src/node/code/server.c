/* server.c - answers the protocol "code" (internal/code_transfer.h).
 *
 * Each piece is a request of its own, so access is checked for each, and a caller holds nothing
 * here. Reading a file blocks the loop. So the last few are kept, and callers that only the ACL
 * admits share a limit on how much is read for them. */
#include "group/group.h"
#include "group/core/handover.h"
#include "group/core/admission.h"
#include "node/code/wire.h"
#include "node/node.h"

#include <stdio.h>

#define SERVER_FILES 4u
#define SERVER_KEEP_NS (20 * MK_S)
#define SERVER_MISS_NS (100 * MK_MS) /* looking for a file may read others */
#define SERVER_NS_PER_BYTE 100u      /* of the readers' limit: 10 MB a second */

struct server_file {
    struct mk_id deployment, hash;
    struct mk_buf bytes;
    bool proposed;
    uint64_t used_ns;
};

struct mk_code_server {
    struct mk_network *network;
    struct mk_code_server_options o;
    struct mk_service service;
    struct server_file files[SERVER_FILES];
    struct mk_timer idle;
    uint64_t readers_wait_ns; /* until then, no file is read for them */
};

enum server_access { SERVER_REFUSED, SERVER_READER, SERVER_INSIDER };

static enum server_access server_access_of(const struct mk_code_server *s,
                                           const struct mk_code_request *r,
                                           const struct mk_peer *peer)
{
    const struct mk_host *h = s->o.node != NULL ? mk_node_host_of(s->o.node, &r->deployment) : NULL;
    struct mk_opt_peer obeyed;
    struct mk_verdict verdict;

    if (s->o.admits != NULL && s->o.admits(s->o.arg, &r->deployment, peer))
        return SERVER_INSIDER;
    if (h == NULL)
        return SERVER_REFUSED;
    obeyed = mk_group_operator(h->group);
    if (mk_roster_has(mk_host_deciders(h), peer) || (obeyed.some && mk_peer_eq(&obeyed.v, peer)))
        return SERVER_INSIDER;
    mk_admission_verdict(h->group, &verdict, &(struct mk_bearer){*peer, r->tickets.v, r->tickets.n},
                         MK_SCOPE_READ);
    return verdict.admitted ? SERVER_READER : SERVER_REFUSED;
}

static bool server_identify(const struct mk_code_server *s, struct mk_peer *io,
                            const struct mk_proposal_caller *caller)
{
    struct mk_buf message = {0};
    int rv;

    if (!caller->some)
        return true;
    mk_code_caller_message(&message, io, mk_network_peer(s->network));
    rv = mk_verify(&caller->v.peer, mk_buf_bytes(&message), &caller->v.signature);
    mk_buf_done(&message);
    *io = caller->v.peer;
    return rv == 0;
}

static void server_forget(struct mk_timer *t)
{
    struct mk_code_server *s = mk_container_of(t, struct mk_code_server, idle);

    for (unsigned i = 0; i < SERVER_FILES; i++) {
        mk_buf_done(&s->files[i].bytes);
        s->files[i] = (struct server_file){0};
    }
}

/* A close code, or 0. */
static unsigned server_find(struct mk_code_server *s, struct server_file **ret,
                            const struct mk_code_request *r, enum server_access access)
{
    const uint64_t now = mk_now(s->network->env);
    struct server_file *oldest = s->files;
    struct mk_buf bytes = {0};
    bool proposed;

    for (struct server_file *f = s->files; f < s->files + SERVER_FILES; f++) {
        *ret = f;
        if (f->bytes.n > 0 && mk_id_eq(&f->hash, &r->hash) &&
            mk_id_eq(&f->deployment, &r->deployment) && (!f->proposed || access == SERVER_INSIDER))
            return 0;
        oldest = f->used_ns < oldest->used_ns ? f : oldest;
    }
    if (access == SERVER_READER && now < s->readers_wait_ns)
        return MK_CLOSE_BUSY;
    proposed = !s->o.read(s->o.arg, &bytes, &r->deployment, &r->hash);
    if (access == SERVER_READER)
        s->readers_wait_ns = now + SERVER_MISS_NS + (uint64_t)bytes.n * SERVER_NS_PER_BYTE;
    if (proposed && (access != SERVER_INSIDER || s->o.read_proposed == NULL ||
                     !s->o.read_proposed(s->o.arg, &bytes, &r->deployment, &r->hash))) {
        mk_buf_done(&bytes);
        return MK_CLOSE_NOT_FOUND;
    }
    mk_buf_done(&oldest->bytes);
    *oldest = (struct server_file){r->deployment, r->hash, bytes, proposed};
    *ret = oldest;
    return 0;
}

static void server_on_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m;
    mk_conv_close(c, MK_CLOSE_MALFORMED, "code takes no further messages");
}

static unsigned server_answer(struct mk_code_server *s, struct mk_conv *c,
                              const struct mk_code_request *r)
{
    static const struct mk_conv_cbs cbs = {.message = server_on_message};
    struct mk_peer peer = *mk_link_peer(c->link);
    const enum server_access access =
        server_identify(s, &peer, &r->caller) ? server_access_of(s, r, &peer) : SERVER_REFUSED;
    struct server_file *f = NULL;
    const unsigned close =
        access == SERVER_REFUSED ? MK_CLOSE_REFUSED : server_find(s, &f, r, access);
    struct mk_code_piece piece;

    if (close != 0)
        return close;
    f->used_ns = mk_now(s->network->env);
    mk_timer_start(s->network->env, &s->idle, f->used_ns + SERVER_KEEP_NS);
    if (r->offset >= f->bytes.n)
        return MK_CLOSE_MALFORMED;
    piece = (struct mk_code_piece){
        f->bytes.n, {f->bytes.p + r->offset, mk_min(f->bytes.n - r->offset, MK_CODE_PIECE)}};
    c->cbs = &cbs;
    return mk_conv_send_datum(c, &mk_code_piece_type, &piece) == 0 ? 0 : MK_CLOSE_BUSY;
}

static unsigned server_accept(struct mk_service *service, struct mk_conv *c, struct mk_bytes first,
                              char detail[MK_REASON_MAX])
{
    struct mk_code_request request;
    struct mk_arena arena = {0};
    unsigned close = MK_CLOSE_MALFORMED;

    if (mk_decode(&request, &mk_code_request_type, first, &arena, NULL) == 0)
        close =
            server_answer(mk_container_of(service, struct mk_code_server, service), c, &request);
    else
        snprintf(detail, MK_REASON_MAX, "code is opened with a CodeRequest");
    mk_arena_done(&arena);
    return close;
}

struct mk_code_server *mk_code_server_open(struct mk_network *n,
                                           const struct mk_code_server_options *o)
{
    struct mk_code_server *s = mk_alloc(sizeof *s);
    int rv;

    s->network = n;
    s->o = *o;
    s->idle.cb = server_forget;
    s->service = (struct mk_service){.proto = MK_CODE_PROTOCOL, .accept = server_accept};
    rv = mk_net_serve(n->net, &s->service);
    MK_ASSERT(rv == 0); /* a network has at most one */
    return s;
}

void mk_code_server_close(struct mk_code_server *s)
{
    if (s == NULL)
        return;
    mk_net_unserve(&s->service);
    mk_timer_stop(&s->idle);
    server_forget(&s->idle);
    mk_free(s);
}
