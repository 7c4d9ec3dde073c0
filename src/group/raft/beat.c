/* See beat.h. Each beat costs the same, whatever the number of groups: nothing is done for a
 * group before one wakes.
 *
 * A process that was stopped itself, or was busy for long, has not heard anybody meanwhile: what
 * the others said waits in its sockets. It waits another MK_BEAT_SILENT_MS before it takes them
 * for dead, or else thousands of groups would call an election for nothing. */
#include "group/raft/beat.h"

#include "group/core/core.h"
#include "group/core/hub_int.h"
#include "group/core/wake.h"
#include "group/raft/raft.h"
#include "group/raft/raft_int.h"

#include <stdio.h>
#include <string.h>

#define BEAT_VERSION 1u
#define BEAT_NS (MK_BEAT_MS * MK_MS)
#define SILENT_NS (MK_BEAT_SILENT_MS * MK_MS)

static const struct mk_conv_cbs conv_cbs;

static void beat_arm(struct mk_hub *h, uint64_t at)
{
    if (h->tick.armed && h->tick_ns <= at)
        return;
    h->tick_ns = at;
    mk_timer_start(h->env, &h->tick, at);
}

struct mk_process *mk_beats_find(struct mk_hub *h, const struct mk_peer *peer)
{
    mk_list_each_of (struct mk_process, p, &h->processes, node) {
        if (mk_peer_eq(&p->peer, peer))
            return p;
    }
    return NULL;
}

static bool beat_send(struct mk_process *p, const struct mk_beat_message *m)
{
    return p->conv != NULL && mk_conv_send_datum(p->conv, &mk_beat_message_type, m) == 0;
}

static const struct mk_beat_message beat_hello = {.tag = mk_beat_message_Hello,
                                                  .u.hello.version = BEAT_VERSION};

/* --- conversations ------------------------------------------------------------------------- */

static void beat_process_open(struct mk_process *p)
{
    struct mk_link *l = mk_net_link(p->hub->net, &p->peer);

    if (p->conv != NULL || l == NULL || mk_peer_cmp(mk_net_self(p->hub->net), &p->peer) > 0)
        return;
    if (mk_conv_open_datum(l, &p->conv, "beat", &mk_beat_message_type, &beat_hello, &conv_cbs, p) !=
        0)
        p->conv = NULL;
}

/* The groups that rest with it wake; those that do not are left alone. */
static void beat_wake_all(struct mk_process *p)
{
    mk_list_each_of (struct mk_group, g, &p->hub->groups, hub.node)
        mk_quiet_lost(g, p);
    MK_ASSERT(p->resting == 0);
}

/* All who have somebody waiting for certificates say so to a process that did not know. */
static void beat_tell_interests(struct mk_process *p)
{
    mk_list_each_of (struct mk_group, g, &p->hub->groups, hub.node) {
        struct mk_beat_message m = {.tag = mk_beat_message_Interest,
                                    .u.interest = {g->deployment, true}};

        if (g->marks.interest_told && mk_member_of_peer(g, &p->peer) != NULL)
            beat_send(p, &m);
    }
}

static void beat_on_hello(struct mk_process *p)
{
    p->ready = true;
    beat_tell_interests(p);
}

static void beat_on_interest(struct mk_process *p, const struct mk_beat_interest *i)
{
    struct mk_group *g = mk_hub_find(p->hub, &i->deployment);
    struct mk_member *m = g == NULL ? NULL : mk_member_of_peer(g, &p->peer);

    if (m == NULL || m->waits == i->waits)
        return;
    m->waits = i->waits;
    mk_group_wake(g);
}

static void beat_on_message(struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_process *p = c->owner;
    struct mk_arena arena = {0};
    struct mk_beat_message m;
    size_t n = bytes.n;
    int rv = mk_decode(&m, &mk_beat_message_type, bytes, &arena, NULL);

    if (rv == 0) {
        p->heard_ns = mk_now(p->hub->env);
        if (m.tag == mk_beat_message_Hello)
            beat_on_hello(p);
        else if (m.tag == mk_beat_message_Interest)
            beat_on_interest(p, &m.u.interest);
    }
    mk_arena_done(&arena);
    if (p->conv == c)
        mk_conv_consumed(c, n);
}

static void beat_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_process *p = c->owner;
    struct mk_hub *h = p->hub;

    (void)close;
    (void)detail;
    if (p->conv != c)
        return;
    p->conv = NULL;
    p->ready = false;
    mk_list_each_of (struct mk_group, g, &h->groups, hub.node) {
        struct mk_member *m = mk_member_of_peer(g, &p->peer);

        if (m != NULL)
            m->waits = false;
    }
    beat_wake_all(p);
    p->retry_ns = mk_now(h->env) + MK_BEAT_RETRY_MS * MK_MS;
    if (mk_net_link(h->net, &p->peer) != NULL)
        beat_arm(h, p->retry_ns);
}

static const struct mk_conv_cbs conv_cbs = {.message = beat_on_message, .closed = beat_on_closed};

static bool beat_shares_a_group(struct mk_hub *h, const struct mk_peer *peer)
{
    mk_list_each_of (struct mk_group, g, &h->groups, hub.node) {
        if (mk_member_of_peer(g, peer) != NULL)
            return true;
    }
    return false;
}

static struct mk_process *beat_process_of(struct mk_hub *h, const struct mk_peer *peer)
{
    struct mk_process *p = mk_beats_find(h, peer);

    if (p != NULL)
        return p;
    p = mk_alloc(sizeof *p);
    p->hub = h;
    p->peer = *peer;
    mk_list_add_tail(&h->processes, &p->node);
    return p;
}

static unsigned beat_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                            char detail[MK_REASON_MAX])
{
    struct mk_hub *h = mk_container_of(s, struct mk_hub, beat);
    const struct mk_peer *peer = mk_link_peer(c->link);
    struct mk_arena arena = {0};
    struct mk_beat_message m;
    struct mk_process *p;
    struct mk_conv *old;
    int rv = mk_decode(&m, &mk_beat_message_type, first, &arena, NULL);

    mk_arena_done(&arena);
    if (rv != 0 || m.tag != mk_beat_message_Hello)
        return MK_CLOSE_MALFORMED;
    if (!beat_shares_a_group(h, peer)) {
        snprintf(detail, MK_REASON_MAX, "no group is shared with this process");
        return MK_CLOSE_REFUSED;
    }
    p = beat_process_of(h, peer);
    old = p->conv;
    if (old != NULL) {
        beat_on_closed(old, MK_CLOSE_DUPLICATE, "");
        mk_conv_close(old, MK_CLOSE_DUPLICATE, "greeted anew");
    }
    p->conv = c;
    c->cbs = &conv_cbs;
    c->owner = p;
    p->heard_ns = mk_now(h->env);
    beat_send(p, &beat_hello);
    beat_on_hello(p);
    return 0;
}

void mk_beats_meet(struct mk_hub *h, const struct mk_peer *peer)
{
    beat_process_open(beat_process_of(h, peer));
}

/* --- beats ------------------------------------------------------------------------------- */

void mk_beats_rest(struct mk_process *p, int more)
{
    uint64_t now = mk_now(p->hub->env);

    MK_ASSERT(more > 0 || p->resting > 0);
    if (p->resting == 0)
        p->heard_ns = now;
    p->resting += (unsigned)more;
    if (p->resting > 0)
        beat_arm(p->hub, now + BEAT_NS);
}

/* When it counts as silent: as late as a follower that is awake would give its leader up. */
static uint64_t beat_silent_ns(struct mk_process *p)
{
    const struct mk_link *l = p->conv != NULL ? p->conv->link : NULL;

    if (l == NULL)
        return p->heard_ns + SILENT_NS;
    if (mk_link_transfer_ns(l) > p->heard_ns)
        p->heard_ns = mk_link_transfer_ns(l);
    return p->heard_ns +
           mk_consensus_silence_ms(MK_BEAT_SILENT_MS, MK_BEAT_MS, mk_link_rtt(l).rto_ms) * MK_MS;
}

static void beat_process_tick(struct mk_process *p, uint64_t now)
{
    struct mk_beat_message m = {.tag = mk_beat_message_Beat, .u.beat.groups = p->resting};

    if (p->conv == NULL && p->retry_ns != 0 && now >= p->retry_ns) {
        p->retry_ns = 0;
        beat_process_open(p);
    }
    if (p->resting == 0)
        return;
    if (now >= p->beat_ns + BEAT_NS - MK_MS && beat_send(p, &m))
        p->beat_ns = now; /* else it does not read us, and will hear of it when it does */
    if (now >= beat_silent_ns(p))
        beat_wake_all(p);
}

static void beat_tick_cb(struct mk_timer *t)
{
    struct mk_hub *h = mk_container_of(t, struct mk_hub, tick);
    uint64_t now = mk_now(h->env), next = UINT64_MAX;
    bool was_away = now >= h->tick_ns + SILENT_NS / 2;

    mk_list_each_of (struct mk_process, p, &h->processes, node) {
        if (was_away && p->resting > 0)
            p->heard_ns = now;
        beat_process_tick(p, now);
        if (p->resting > 0)
            next = mk_min(next, mk_min(now + BEAT_NS, beat_silent_ns(p)));
        if (p->conv == NULL && p->retry_ns != 0 && p->retry_ns < next &&
            mk_net_link(h->net, &p->peer) != NULL)
            next = p->retry_ns;
    }
    if (next != UINT64_MAX)
        beat_arm(h, next);
}

void mk_beats_interest(struct mk_group *g, bool waits)
{
    struct mk_beat_message m = {.tag = mk_beat_message_Interest,
                                .u.interest = {g->deployment, waits}};

    for (unsigned i = 0; i < g->members.n && g->hub.joined != NULL; i++) {
        struct mk_process *p =
            i == g->members.self ? NULL : mk_beats_find(g->hub.joined, &g->members.v[i]->peer);

        if (p != NULL && p->ready)
            beat_send(p, &m);
    }
}

void mk_beats_open(struct mk_hub *h)
{
    int rv;

    mk_list_init(&h->processes);
    h->tick.cb = beat_tick_cb;
    h->beat = (struct mk_service){.proto = "beat", .accept = beat_accept};
    rv = mk_net_serve(h->net, &h->beat);
    MK_ASSERT(rv == 0);
}

void mk_beats_close(struct mk_hub *h)
{
    struct mk_list *at;

    mk_timer_stop(&h->tick);
    mk_net_unserve(&h->beat);
    while ((at = mk_list_pop(&h->processes)) != NULL) {
        struct mk_process *p = mk_container_of(at, struct mk_process, node);

        if (p->conv != NULL)
            mk_conv_close(p->conv, MK_CLOSE_SHUTDOWN, "");
        mk_free(p);
    }
}
