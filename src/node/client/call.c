/* call.c - see mosaik/call.h. A call is one conversation: the first message is the request, and the
 * only other one is the answer. The protocol's name holds the start of the deployment's id. */
#include "node/node.h"
#include "reader/wire.h"

#include <mosaik/call.h>
#include <mosaik/wallet.h>
#include <stdio.h>

#define CALL_HELLO_TABLE(F, S)     \
    F(S, mk_id, deployment)        \
    F(S, mk_wire_tickets, tickets) \
    F(S, mk_blob, request)
MK_STRUCT_DECLARE(mk_call_hello, CALL_HELLO_TABLE)
MK_STRUCT_DEFINE(mk_call_hello, "CallHello", CALL_HELLO_TABLE)

static const char *call_protocol(char ret[MK_NET_PROTO_MAX], const struct mk_id *deployment)
{
    snprintf(ret, MK_NET_PROTO_MAX, "call.%.24s", MK_HEX(deployment));
    return ret;
}

/* --- clients ---------------------------------------------------------------------------------- */

struct outgoing {
    struct mk_member_call *call;
    struct mk_conv *conv; /* NULL: it is closed */
    struct mk_timer deadline;
};

void mk_call_cancel(struct mk_member_call *c)
{
    struct outgoing *o = c->impl;

    if (o == NULL)
        return;
    c->impl = NULL;
    if (o->conv != NULL)
        mk_conv_close(o->conv, MK_CLOSE_NONE, "");
    mk_timer_stop(&o->deadline);
    mk_free(o);
}

static void call_end(struct outgoing *o, int status, struct mk_bytes answer, const char *why)
{
    struct mk_member_call *c = o->call;
    struct mk_buf kept = {0}; /* it may go with the conversation */

    mk_buf_put(&kept, answer.p, answer.n);
    mk_call_cancel(c);
    c->cb(c, status, mk_buf_bytes(&kept), why);
    mk_buf_done(&kept);
}

static void call_answered(struct mk_conv *conv, struct mk_bytes answer)
{
    call_end(conv->owner, 0, answer, "");
}

static void call_closed(struct mk_conv *conv, unsigned close, const char *detail)
{
    struct outgoing *o = conv->owner;

    (void)close;
    o->conv = NULL;
    call_end(o, MK_EUNREACHABLE, MK_BYTES(NULL, 0),
             detail != NULL && detail[0] != '\0' ? detail : "a member ended the call");
}

static void call_deadline_due(struct mk_timer *t)
{
    call_end(mk_container_of(t, struct outgoing, deadline), MK_ETIMEDOUT, MK_BYTES(NULL, 0),
             "a member did not answer in time");
}

int mk_call_start(struct mk_bond *b, struct mk_member_call *c, const struct mk_peer *member,
                  struct mk_bytes request, uint32_t timeout_ms)
{
    static const struct mk_conv_cbs cbs = {.message = call_answered, .closed = call_closed};
    struct mk_network *n = b->network;
    struct mk_link *link = mk_net_link(n->net, member);
    struct mk_bytes shown[MK_TICKETS_MAX];
    struct mk_call_hello hello = {b->component.deployment, {shown, 0}, request};
    char protocol[MK_NET_PROTO_MAX];
    struct outgoing *o;

    if (request.n > MK_CALL_MAX)
        return MK_ELIMIT;
    if (link == NULL || !b->bound)
        return MK_EUNREACHABLE;
    hello.tickets.n = mk_tickets_choose(shown, n->wallet.v, n->wallet.n, &b->component.stable_id);
    o = mk_alloc(sizeof *o);
    *o = (struct outgoing){.call = c, .deadline.cb = call_deadline_due};
    if (mk_conv_open_datum(link, &o->conv, call_protocol(protocol, &hello.deployment),
                           &mk_call_hello_type, &hello, &cbs, o) != 0) {
        mk_free(o);
        return MK_EUNREACHABLE;
    }
    c->impl = o;
    mk_timer_start(n->env, &o->deadline, mk_now(n->env) + timeout_ms * MK_MS);
    return 0;
}

/* --- drivers ---------------------------------------------------------------------------------- */

struct serving {
    struct mk_service service;
    struct mk_callee *callee;
    struct mk_id deployment;
    char protocol[MK_NET_PROTO_MAX];
};

void mk_incoming_answer(struct mk_incoming *in, struct mk_bytes answer)
{
    struct mk_conv *conv = in->impl;

    if (conv == NULL)
        return;
    in->impl = NULL;
    if (answer.n > 0 && answer.n <= MK_CALL_MAX)
        mk_conv_send(conv, answer);
    mk_conv_close(conv, MK_CLOSE_NONE, "");
}

/* A caller says nothing after its request, so a further message only uses up its credit. */
static void call_ignore(struct mk_conv *conv, struct mk_bytes message)
{
    (void)conv, (void)message;
}

static void call_caller_gone(struct mk_conv *conv, unsigned close, const char *detail)
{
    struct mk_incoming *in = conv->owner;

    (void)close, (void)detail;
    in->impl = NULL;
    in->gone(in);
}

static unsigned call_accept(struct mk_service *service, struct mk_conv *conv, struct mk_bytes first,
                            char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = call_ignore, .closed = call_caller_gone};
    struct serving *s = mk_container_of(service, struct serving, service);
    struct mk_incoming *in = NULL;
    struct mk_arena arena = {0};
    struct mk_call_hello hello;
    unsigned close = MK_CLOSE_BUSY;

    if (mk_decode(&hello, &mk_call_hello_type, first, &arena, NULL) != 0 ||
        hello.request.n > MK_CALL_MAX)
        close = MK_CLOSE_MALFORMED;
    else if (!mk_id_eq(&hello.deployment, &s->deployment))
        close = MK_CLOSE_OTHER_DEPLOYMENT;
    else
        in = s->callee->called(
            s->callee,
            &(struct mk_bearer){*mk_link_peer(conv->link), hello.tickets.v, hello.tickets.n},
            hello.request);
    mk_arena_done(&arena);
    if (in == NULL) {
        snprintf(detail, MK_REASON_MAX, "a member takes no such call now");
        return close;
    }
    conv->cbs = &cbs;
    conv->owner = in;
    in->impl = conv;
    return 0;
}

int mk_callee_start(struct mk_host *h, struct mk_callee *s)
{
    struct serving *serving = mk_alloc(sizeof *serving);
    int rv;

    *serving = (struct serving){.callee = s, .deployment = h->deployment};
    serving->service =
        (struct mk_service){call_protocol(serving->protocol, &h->deployment), call_accept};
    rv = mk_net_serve(h->of->network->net, &serving->service);
    if (rv == 0)
        s->impl = serving;
    else
        mk_free(serving);
    return rv;
}

void mk_callee_stop(struct mk_callee *s)
{
    struct serving *serving = s->impl;

    if (serving != NULL)
        mk_net_unserve(&serving->service);
    mk_free(serving);
    s->impl = NULL;
}
