/* renewer.c - see membership.h. */
#include "membership/membership.h"

#include <mosaik/world.h>

#define ASK_MS 10000u
#define RETRY_MS 2000u
#define ASKS_IN_A_LIFE 6u /* of tickets; the issuer has new ones after each third */
#define EXTENSIONS_IN_A_LEASE 12u

/* `agent leave` and `agent join` change the folder beside a running door. */
static bool renewer_has_left(struct membership_renewer *r)
{
    /* If the folder cannot be read, what was last read counts. */
    (void)membership_read(&r->m, r->m.loop, r->m.folder, NULL);
    return r->m.state.status.standing == membership_standing_Left;
}

static void renewer_end(struct membership_renewer *r)
{
    r->answered_ms = r->begun_ms;
    r->reached = r->call.status == 0;
    membership_require_hosts(&r->m, r->net);
    r->asked(r);
}

static void renewer_answered_cb(struct membership_call *c)
{
    struct membership_renewer *r = mk_container_of(c, struct membership_renewer, call);

    if (r->writes_files)
        c->answer.files.n = 0;
    /* The call reports its own error, and the next one learns the roster again. */
    if (c->status != 0)
        (void)membership_keep_roster(&r->m, c, NULL);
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

static void renewer_extended_cb(struct membership_call *c)
{
    struct membership_renewer *r = mk_container_of(c, struct membership_renewer, extension);

    if (c->status == 0) /* the tickets still have the old end */
        membership_renewer_poll(r, UINT64_MAX);
}

/* The rules cut the requested end to one lease from now. */
static void renewer_extend(struct membership_renewer *r, uint64_t now_ms)
{
    const struct membership *m = &r->m;
    const uint64_t lease_ms = m->lease.lease_s * 1000ull,
                   step_ms = lease_ms / EXTENSIONS_IN_A_LEASE;
    struct membership_query q = {membership_query_Submit};

    if (r->key == NULL || lease_ms == 0 || r->extension.pending ||
        m->state.status.standing != membership_standing_Member ||
        now_ms - r->extended_ms < step_ms ||
        m->state.status.until_s * 1000 + step_ms > now_ms + lease_ms)
        return;
    q.u.submit.command = (struct membership_command){
        .serial = now_ms << 16,
        .action = {membership_action_Extend, .u.extend = {m->lease.record}}};
    membership_command_sign(&q.u.submit.command, &m->charter->workspace, r->key);
    r->extended_ms = now_ms;
    r->extension.cb = renewer_extended_cb;
    membership_query_start(&r->extension, m, r->net, &q, ASK_MS);
}

/* `society address --follow` adds contacts, and perhaps later hosts, beside a gateway that reaches
 * no host or only a former one. */
static void renewer_notice_edits(struct membership_renewer *r)
{
    struct membership edited = {0};
    struct mk_arena a = {0};
    const char *path = mk_files_join(&a, r->m.folder, MK_STR(MEMBERSHIP_COALITION));
    struct mk_bytes text;

    if (coa_disk_read(r->m.loop, &text, path, COA_FILE_MAX, &a, NULL) == 0 &&
        !mk_str_eq(mk_bytes_str(text), r->m.charter->files.v->text) &&
        membership_read(&edited, r->m.loop, r->m.folder, NULL) == 0) {
        membership_charter_introduce(edited.charter, r->net, r->m.state.nearby, NULL);
        membership_require_hosts(&edited, r->net);
    }
    membership_done(&edited);
    mk_arena_done(&a);
}

void membership_renewer_poll(struct membership_renewer *r, uint64_t since_ms)
{
    const uint64_t now_ms = mk_wall_ms(r->m.loop);
    struct membership_request request = {membership_request_Renew};

    renewer_extend(r, now_ms);
    renewer_notice_edits(r);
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
                                                r->m.charter->digest};
    if (membership_query_start(&r->call, &r->m, r->net,
                               &(struct membership_query){.u.basic = {request}}, ASK_MS) != 0)
        renewer_end(r);
}

void membership_renewer_done(struct membership_renewer *r)
{
    membership_call_done(&r->call);
    membership_call_done(&r->extension);
    membership_done(&r->m);
}
