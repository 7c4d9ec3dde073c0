/* renewer.c - see membership.h. */
#include "membership/membership.h"

#include <mosaik/world.h>

#define ASK_MS 10000u
#define RETRY_MS 2000u
#define ASKS_IN_A_LIFE 6u /* of tickets; the issuer has new ones after each third */

/* `agent leave` and `agent join` change the folder beside a running door. */
static bool renewer_has_left(struct membership_renewer *r)
{
    membership_read(&r->m, r->m.loop, r->m.folder, NULL);
    return r->m.state.status.standing == membership_standing_Left;
}

static void renewer_end(struct membership_renewer *r)
{
    r->answered_ms = r->begun_ms;
    r->reached = r->call.status == 0;
    r->asked(r);
}

static void renewer_answered_cb(struct membership_call *c)
{
    struct membership_renewer *r = mk_container_of(c, struct membership_renewer, call);

    if (r->writes_files)
        c->answer.files.n = 0;
    if (c->status != 0)
        membership_keep_roster(&r->m, c, NULL);
    else if (!renewer_has_left(r))
        c->status = membership_keep(&r->m, c, &c->fault);
    renewer_end(r);
}

static uint64_t renewer_pause_ms(const struct membership_renewer *r)
{
    const struct membership *m = &r->m;

    if (m->state.status.standing != membership_standing_Member)
        return r->every_ms;
    if (m->exp * 1000 <= mk_wall_ms(m->loop))
        return mk_min(RETRY_MS, r->every_ms);
    return mk_min((m->exp - m->iat) * 1000 / ASKS_IN_A_LIFE, r->every_ms);
}

void membership_renewer_poll(struct membership_renewer *r, uint64_t since_ms)
{
    const uint64_t now_ms = mk_wall_ms(r->m.loop);
    struct membership_request request = {membership_request_Renew};

    if (r->m.state.nearby.n > 0) /* a bond puts the address of its file in its place */
        mk_network_hint(r->net, r->m.state.nearby, NULL);
    /* A clock that was put back makes the difference wrap, so it asks. */
    if (r->call.pending || (r->begun_ms >= since_ms && now_ms - r->begun_ms < renewer_pause_ms(r)))
        return;
    r->begun_ms = now_ms;
    r->call.cb = renewer_answered_cb;
    if (renewer_has_left(r)) {
        membership_call_done(&r->call);
        renewer_end(r);
        return;
    }
    request.u.renew = (struct membership_renew){r->m.iat, r->m.exp, r->m.state.status.until_s,
                                                r->m.charter->digest, r->consents};
    if (membership_query_start(&r->call, &r->m, r->net,
                               &(struct membership_query){.u.basic = {request}}, ASK_MS) != 0)
        renewer_end(r);
}

void membership_renewer_done(struct membership_renewer *r)
{
    membership_call_done(&r->call);
    membership_done(&r->m);
}
