/* serving.c - lies to clients, and about links. */
#include "lies.h"

#include "group/requests/exec.h"
#include "net/net_int.h"

#include <string.h>

#define PONG_EVERY_NS (4 * MK_S)

static bool releases_pongs;

static void serving_ignore(struct mk_conv *c, struct mk_bytes message)
{
    mk_conv_consumed(c, message.n);
}

static unsigned serving_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                               char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = serving_ignore};

    (void)s;
    (void)first;
    detail[0] = '\0';
    c->cbs = &cbs;
    return 0;
}

REPLACE(struct mk_service *, mk_net_service, struct mk_net *net, struct mk_str proto)
{
    static struct mk_service mute = {.accept = serving_accept};

    if ((lies_of(net->env) & LIE(mute)) == 0 || mk_str_is(proto, "group"))
        return __real_mk_net_service(net, proto);
    if (mk_str_is(proto, "exec"))
        lies_note(LIE(mute));
    return &mute;
}

static void serving_redirect(struct mk_exec_conv *x)
{
    const struct mk_peers *peers = &mk_state_roster(x->g->st)->peers;

    x->hinted = (struct mk_peer){0};
    for (size_t i = 0; i < peers->n; i++)
        if (mk_peer_eq(&peers->v[i], &x->g->key->peer))
            mk_exec_hint(x, &peers->v[(i ^ 1) % peers->n]);
}

REPLACE(void, mk_exec_say_fault, struct mk_exec_conv *x, uint64_t id, unsigned nth,
        const struct mk_fault *why, bool in_time)
{
    if (lies_tell(x->g->env, LIE(redirects)))
        serving_redirect(x);
    __real_mk_exec_say_fault(x, id, nth, why, lies_tell(x->g->env, LIE(stalls)) || in_time);
}

/* The link calls this after it has staged a pong, which is taken back here. */
REPLACE(void, mk_credit_emit, struct mk_link *l)
{
    struct mk_buf *stage = &l->net->stage;
    struct mk_frame first;
    size_t n;

    if (!releases_pongs && stage->n > 0 &&
        mk_frame_parse(stage->p, stage->n, &first, &n, NULL) == 0 && first.type == MK_FRAME_PONG &&
        lies_tell(l->net->env, LIE(slow_pings))) {
        stage->n -= n;
        memmove(stage->p, stage->p + n, stage->n);
        l->pong_due = true;
    }
    __real_mk_credit_emit(l);
}

void serving_tick(struct mk_net *net, uint64_t since_ns)
{
    const unsigned lies = lies_of(net->env);

    releases_pongs = mk_now(net->env) / PONG_EVERY_NS != since_ns / PONG_EVERY_NS;
    for (struct mk_link *l = NULL; (l = mk_net_next_link(net, l)) != NULL;) {
        if (releases_pongs && l->pong_due) {
            mk_link_stage_control(l);
            mk_link_send_stage(l);
        }
        if ((lies & (LIE(stalls) | LIE(slow_pings))) != 0) /* so the link never seems silent */
            mk_link_note_transfer(l);
        if ((lies & LIE(mute)) != 0)
            lies_note(lies & LIE(stalls));
    }
    releases_pongs = false;
}
