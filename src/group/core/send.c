/* send.c - sending to another member, and ending its conversation. transport/peers.c opens it. */
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"

#include <stdio.h>

#define LATE_NS (2 * MK_MS)        /* what may wait for another message waits so long at most */
#define LATE_MAX (64u << 10)       /* and is no more than that */
#define LATE_SPARE_NS (10 * MK_MS) /* instead of LATE_NS; longer than entries are held back */

static void send_now(struct mk_member *m, const struct mk_bytes *parts, size_t n)
{
    if (mk_outbox_put(&m->out, parts, n))
        return;
    m->slow = true;
    mk_group_wake(m->g);
}

void mk_member_flush_late(struct mk_member *m)
{
    struct mk_reader r = {m->late.p, m->late.n, false};

    while (r.n > 0) {
        uint32_t n = mk_read_u32le(&r);
        struct mk_bytes whole = mk_read_bytes(&r, n);

        send_now(m, &whole, 1);
    }
    mk_buf_clear(&m->late);
    m->late_ns = 0;
}

void mk_member_put(struct mk_member *m, const struct mk_bytes *parts, size_t n)
{
    if (!m->up)
        return;
    send_now(m, parts, n);
    mk_member_flush_late(m);
}

/* Where the hub's writers await certificates that it makes with any one follower, waking the other
 * would only delay those two. */
static bool send_is_spare(const struct mk_member *m)
{
    const struct mk_member *hub = mk_order_remote_hub(m->g);

    return !m->waits && (hub != NULL ? hub->waits : m->g->proving.n > 0) &&
           mk_group_quorum(m->g) == 2 && !mk_state_tolerates_liars(m->g->st);
}

void mk_member_send_late(struct mk_member *m, const struct mk_member_message *msg)
{
    struct mk_buf b = {0};
    uint64_t due_ns;

    if (!m->up)
        return;
    mk_encode(&b, &mk_member_message_type, msg);
    mk_buf_put_u32le(&m->late, (uint32_t)b.n);
    mk_buf_put(&m->late, b.p, b.n);
    mk_buf_done(&b);
    due_ns = mk_now(m->g->env) + (send_is_spare(m) ? LATE_SPARE_NS : LATE_NS);
    if (m->late_ns == 0 || due_ns < m->late_ns)
        m->late_ns = due_ns;
    if (m->late.n > LATE_MAX)
        mk_member_flush_late(m);
    else
        mk_group_wake(m->g); /* for its deadline */
}

bool mk_member_send(struct mk_member *m, const struct mk_member_message *msg)
{
    struct mk_buf b = {0};
    struct mk_bytes whole;

    if (!m->up)
        return false;
    mk_encode(&b, &mk_member_message_type, msg);
    whole = mk_buf_bytes(&b);
    mk_member_put(m, &whole, 1);
    mk_buf_done(&b);
    return true;
}

void mk_member_send_all(struct mk_group *g, const struct mk_member_message *msg)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self)
            mk_member_send(g->members.v[i], msg);
}

/* 50 ms, doubling: a member that only starts is there soon, one that refuses is not asked
 * all the time. */
void mk_member_retry_later(struct mk_member *m)
{
    m->retry_ms = m->retry_ms == 0 ? 50 : m->retry_ms * 2;
    if (m->retry_ms > MK_REFUSED_RETRY_MS)
        m->retry_ms = MK_REFUSED_RETRY_MS;
    m->retry_ns = mk_now(m->g->env) + m->retry_ms * MK_MS;
}

void mk_member_down(struct mk_member *m)
{
    struct mk_group *g = m->g;
    bool was_up = m->up;

    m->up = false;
    m->conv = NULL;
    mk_outbox_done(&m->out);
    mk_buf_done(&m->late);
    m->late_ns = 0;
    mk_member_retry_later(m);
    if (was_up)
        MK_GROUP_REPORT(g, MK_EVENT_MEMBER_DOWN, m);
    mk_group_wake(g);
}

void mk_member_drop(struct mk_member *m, unsigned close, const char *detail)
{
    struct mk_conv *c = m->conv;

    if (c == NULL)
        return;
    if (detail != m->detail)
        snprintf(m->detail, sizeof m->detail, "%.255s", detail);
    mk_member_down(m);
    mk_conv_close(c, close, detail);
}

void mk_member_estranged(struct mk_member *m, unsigned close, const char *detail)
{
    snprintf(m->detail, sizeof m->detail, "%s: %.200s", mk_close_text(close), detail);
    m->estranged = close;
    mk_group_changed(m->g);
}

void mk_peers_rejudge(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        g->members.v[i]->rejudge = true;
}
