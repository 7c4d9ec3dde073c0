/* Conversations "group" between members.
 *
 * Happy path: a link to a roster peer comes up; the lesser peer opens the conversation
 * with its hello; the greater judges it and answers with its own; the lesser judges
 * that; both are up. Each side judges for itself (the gate, scope committee), again
 * when the admission expires.
 *
 * A hello can come again later: a member that was blank says so when it is founded.
 *
 * Failure modes: a refusal (by a clause, another deployment, another machine) is kept
 * with its text for the status, and tried again every 2 s at most while the link lives. A
 * member whose messages pile up is dropped and greeted again: consensus repeats what was lost, and
 * commands are routed again. */
#include "group/admin/admin.h"
#include "group/admin/code_in_force.h"
#include "group/admin/insist.h"
#include "group/certificates/conflicts.h"
#include "group/certificates/heads.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/core/admission.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/core/written.h"
#include "group/readers/serve.h"
#include "group/recovery/mend.h"
#include "group/core/consent.h"
#include "group/requests/exec.h"
#include "group/requests/limits.h"
#include "group/requests/pending.h"
#include "group/roster/carry.h"
#include "group/roster/founding.h"
#include "group/roster/reserved.h"
#include "group/roster/roster.h"
#include "group/roster/switched.h"
#include "group/snapshots/snapshots.h"
#include "group/transport/dispatch.h"
#include "group/transport/transport.h"
#include "net/bulk.h"
#include "tickets/copy.h"

#include <mosaik/wallet.h>
#include <stdio.h>
#include <string.h>

/* --- judging ----------------------------------------------------------------------- */

static void peers_keep_tickets(struct mk_member *m, const struct mk_wire_tickets *t)
{
    mk_arena_done(&m->tickets_mem);
    m->tickets = t->n > 0 ? mk_tickets_copy(t->v, t->n, &m->tickets_mem) : NULL;
    m->n_tickets = t->n;
}

/* 0, or the close code that refuses it. */
static unsigned peers_judge(struct mk_member *m)
{
    struct mk_group *g = m->g;
    struct mk_bearer b = {.peer = m->peer, .tickets = m->tickets, .n_tickets = m->n_tickets};
    struct mk_verdict v;

    m->rejudge = false;
    mk_group_judge(g, &v, &b, MK_SCOPE_COMMITTEE);
    m->expires_ms = v.expires_ms;
    m->refused = !v.admitted && !v.pending;
    if (v.admitted)
        return 0;
    m->clause = v.clause;
    snprintf(m->detail, sizeof m->detail, "%s", v.reason);
    return v.pending ? MK_CLOSE_NOT_READY : MK_CLOSE_REFUSED;
}

/* A hello has only the hash of the layouts, so a member cannot name the difference itself. */
static const char *peers_advice_on_machine(const struct mk_group *g,
                                           const struct mk_member_hello *h)
{
    const struct mk_machine *own = mk_state_machine(g->st);

    return mk_machine_innermost(own)->ops->describe != NULL &&
                   mk_str_is(h->machine_name, own->ops->name)
               ? "; `check organism --against` names what differs"
               : "";
}

/* 0, or the close code that refuses it. */
static unsigned peers_check_hello(struct mk_member *m, const struct mk_trust_hello *whole,
                                  uint16_t newest, char detail[MK_REASON_MAX])
{
    const struct mk_member_hello *h = &whole->hello;
    struct mk_group *g = m->g;
    const struct mk_machine_ops *own = mk_state_machine(g->st)->ops;
    char ours[MK_MACHINE_TEXT], theirs[MK_MACHINE_TEXT];
    unsigned close;

    if (!mk_id_eq(&h->machine, &g->machine_id)) {
        snprintf(detail, MK_REASON_MAX, "node %.16s runs machine %s, node %.16s %s%s",
                 MK_HEX(mk_net_self(g->net)),
                 mk_machine_text(ours, mk_str_of(own->name), own->version, &g->machine_id),
                 MK_HEX(&m->peer),
                 mk_machine_text(theirs, h->machine_name, h->machine_version, &h->machine),
                 peers_advice_on_machine(g, h));
        close = MK_CLOSE_OTHER_VERSION;
    } else {
        close = mk_level_judge(m, h->level, newest, detail);
    }
    if (close == 0)
        close = mk_trusted_judge(m, &whole->trust, detail);
    if (close != 0) {
        mk_member_estranged(m, close, detail);
        return close;
    }
    peers_keep_tickets(m, &h->tickets);
    close = peers_judge(m);
    if (close != 0)
        snprintf(detail, MK_REASON_MAX, "%s", m->detail);
    return close;
}

/* --- up and down ---------------------------------------------------------------------- */

static void peers_take_hello(struct mk_member *m, const struct mk_member_hello *h)
{
    struct mk_group *g = m->g;

    if (m->raft_id != h->raft_id) { /* another disk than before */
        MK_ORDER_NOTIFY(g, MK_ORDER_MEMBER_WIPED, m);
        m->applied = 0;
    }
    m->newest = mk_link_protocols(m->conv->link).newest;
    m->founded = h->founded;
    m->epoch = m->hello_epoch = h->epoch;
    m->raft_id = h->raft_id;
    m->highest_signed = h->highest_signed;
    m->reported = true;
    mk_reserved_hello(m);
}

static void peers_member_up(struct mk_member *m)
{
    struct mk_group *g = m->g;

    m->up = true;
    m->lacked_code = MK_ZERO_ID;
    m->turned_away = false;
    m->given = false;
    m->retry_ms = 0;
    m->estranged = 0;
    m->detail[0] = 0;
    mk_link_monitor(m->conv->link);
    mk_consent_greet(m); /* before any vote */
    MK_ORDER_NOTIFY(g, MK_ORDER_MEMBER_UP, m);
    mk_conflicts_greet(m);
    mk_results_greet(m);
    mk_limits_greet(m);
    mk_revise_greet(g, m); /* after the code that knows these revisions */
    mk_insist_greet(m);
    mk_code_in_force_tell(g, m);
    mk_heads_greet(g, m);
    mk_switched_greet(m); /* before later rosters */
    mk_reseat_greet(g, m);
    mk_founding_greet(m);
    mk_epoch_greet(g, m);
    mk_seals_greet(m);
    mk_rejoin_greet(m);
    mk_reserved_greet(m);
    mk_pending_routes_changed(g);
    mk_group_changed(g);
    mk_group_wake(g);
}

/* --- messages ------------------------------------------------------------------------- */

bool mk_peers_hello_of(const struct mk_member_message *msg, struct mk_trust_hello *ret)
{
    if (msg->tag == mk_member_message_TrustHello)
        *ret = msg->u.trust_hello;
    else if (msg->tag == mk_member_message_Hello)
        *ret = (struct mk_trust_hello){.hello = msg->u.hello};
    else
        return false;
    return true;
}

static void peers_greet_again(struct mk_member *m, const struct mk_trust_hello *whole)
{
    const struct mk_member_hello *h = &whole->hello;
    char detail[MK_REASON_MAX] = "";
    unsigned close;

    if (m->up) { /* news of a member that is up: it was founded since */
        peers_take_hello(m, h);
        MK_ORDER_NOTIFY(m->g, MK_ORDER_MEMBER_FOUNDED, m);
        mk_founding_greet(m);
        mk_group_wake(m->g);
        return;
    }
    close = peers_check_hello(m, whole, mk_link_protocols(m->conv->link).newest, detail);
    if (close != 0) {
        mk_member_drop(m, close, detail);
        return;
    }
    peers_take_hello(m, h);
    peers_member_up(m);
}

static void peers_give_credit(struct mk_member *m)
{
    const size_t n = m->unread;

    if (n == 0 || m->conv == NULL || mk_now(m->g->env) < m->unread_ns)
        return;
    m->unread = 0;
    mk_conv_consumed(m->conv, n);
}

static void peers_on_message(struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_member *m = c->owner;
    struct mk_arena arena = {0};
    struct mk_member_message msg;
    struct mk_trust_hello hello;
    struct mk_fault f = {{0}};
    size_t n = bytes.n;

    if (mk_decode(&msg, &mk_member_message_type, bytes, &arena, &f) != 0)
        mk_member_drop(m, MK_CLOSE_MALFORMED, f.text);
    else if (mk_peers_hello_of(&msg, &hello))
        peers_greet_again(m, &hello);
    else if (!m->up)
        mk_member_drop(m, MK_CLOSE_MALFORMED, "a message before the hello");
    else
        mk_member_dispatch(m, &msg);
    mk_arena_done(&arena);
    if (m->conv != c)
        return;
    MK_ORDER_NOTIFY(m->g, MK_ORDER_MEMBER_SENT, m, n);
    m->unread += n;
    peers_give_credit(m);
    if (m->unread == n)
        mk_group_wake(m->g); /* for its deadline */
}

static void peers_on_writable(struct mk_conv *c)
{
    struct mk_member *m = c->owner;

    mk_outbox_flush(&m->out);
}

static void peers_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_member *m = c->owner;

    if (m->conv != c)
        return;
    m->refused = close == MK_CLOSE_REFUSED || close == MK_CLOSE_EXPIRED;
    m->turned_away = close == MK_CLOSE_REFUSED;
    if (m->refused)
        m->clause = UINT32_MAX; /* theirs to name: it is in the text */
    snprintf(m->detail, sizeof m->detail, "%.*s", (int)sizeof m->detail - 1,
             mk_close_explain(close, detail).text);
    if (close == MK_CLOSE_OTHER_VERSION && detail != NULL)
        mk_member_estranged(m, close, detail);
    if (close == MK_CLOSE_FORGOT && detail != NULL)
        mk_mend_forgot(m, detail);
    mk_member_down(m);
    if (close == MK_CLOSE_KEY_IN_USE && detail != NULL)
        mk_warning_copied_key(m, detail);
}

/* Raft has its heartbeats for this. */
static void peers_on_liveness(struct mk_conv *c)
{
    struct mk_member *m = c->owner;

    if (mk_order_is(m->g, MK_ORDER_LEADERLESS))
        mk_group_wake(m->g);
}

static const struct mk_conv_cbs peers_conv_cbs = {
    .message = peers_on_message,
    .writable = peers_on_writable,
    .closed = peers_on_closed,
    .liveness = peers_on_liveness,
};

/* Its Raft id is durable, or it has none to say; and it can store what it is told. */
static bool peers_speaks(const struct mk_group *g)
{
    return (g->found.named || g->life.state == MK_GROUP_DAMAGED) &&
           !mk_store_is_blocked(g->store) && !g->headroom.has_left;
}

static void peers_fill_hello(struct mk_group *g, struct mk_member_message *ret,
                             struct mk_bytes shown[MK_TICKETS_MAX])
{
    ret->tag = mk_member_message_Hello;
    ret->u.hello = (struct mk_member_hello){
        .deployment = g->deployment,
        .machine = g->machine_id,
        .machine_name = mk_str_of(mk_state_machine(g->st)->ops->name),
        .machine_version = mk_state_machine(g->st)->ops->version,
        .level = mk_state_level(g->st),
        /* Or a leader would take a member that is still copying its state for a lost disk. */
        .raft_id = mk_carry_waits(g) ? 0 : g->found.raft_id,
        .founded = g->order.is_open,
        .epoch = mk_rosters_epoch(g),
        .highest_signed = g->heads.highest_signed > g->heads.caught_up ? g->heads.highest_signed
                                                                       : g->heads.caught_up,
        .tickets = {shown, mk_tickets_choose(shown, g->wallet->v, g->wallet->n, &g->stable_id)},
    };
    if (mk_trusted_doubts(g)) {
        struct mk_trust_hello whole = {ret->u.hello, *mk_trusted_at(g, 0)};

        ret->tag = mk_member_message_TrustHello;
        ret->u.trust_hello = whole;
    }
}

static void peers_send_hello(struct mk_member *m)
{
    struct mk_bytes shown[MK_TICKETS_MAX];
    struct mk_member_message msg;

    peers_fill_hello(m->g, &msg, shown);
    mk_member_send(m, &msg);
}

unsigned mk_peers_accept(struct mk_group *g, struct mk_conv *c, const struct mk_trust_hello *h,
                         char detail[MK_REASON_MAX])
{
    struct mk_member *m = mk_member_of_peer(g, mk_link_peer(c->link));
    unsigned close;

    if (m == NULL) {
        snprintf(detail, MK_REASON_MAX, "not a peer of the roster of epoch %llu",
                 (unsigned long long)mk_rosters_epoch(g));
        return MK_CLOSE_REFUSED;
    }
    if (mk_group_has_withdrawn(g, detail))
        return MK_CLOSE_NOT_READY;
    if (g->life.state == MK_GROUP_FAILED || !peers_speaks(g)) {
        snprintf(detail, MK_REASON_MAX, "this member %s",
                 g->found.named ? "has failed" : "only starts");
        return MK_CLOSE_NOT_READY;
    }
    close = peers_check_hello(m, h, mk_link_protocols(c->link).newest, detail);
    if (close != 0)
        return close;
    mk_member_drop(m, MK_CLOSE_DUPLICATE, "greeted anew");
    m->conv = m->out.conv = c;
    m->unread = 0;
    c->cbs = &peers_conv_cbs;
    c->owner = m;
    m->up = true; /* so that the hello goes out first */
    peers_send_hello(m);
    peers_take_hello(m, &h->hello);
    peers_member_up(m);
    return 0;
}

static void peers_member_open(struct mk_member *m, struct mk_link *l)
{
    struct mk_group *g = m->g;
    struct mk_member_message msg;
    struct mk_bytes shown[MK_TICKETS_MAX];

    peers_fill_hello(g, &msg, shown);
    mk_member_retry_later(m);
    if (mk_conv_open_datum(l, &m->conv, "group", &mk_member_message_type, &msg, &peers_conv_cbs,
                           m) != 0)
        m->conv = NULL;
    m->out.conv = m->conv;
}

/* --- the turn ------------------------------------------------------------------------------- */

static bool peers_has_expired(const struct mk_member *m)
{
    return m->expires_ms != UINT64_MAX && m->expires_ms <= mk_wall_ms(m->g->env);
}

static void peers_member_turn(struct mk_group *g, struct mk_member *m)
{
    struct mk_link *l;

    if (m->slow) {
        m->slow = false;
        mk_member_drop(m, MK_CLOSE_SLOW, "it does not read its messages");
        return;
    }
    if (m->lied) {
        m->lied = false;
        mk_member_drop(m, MK_CLOSE_CONFLICT, m->detail);
        return;
    }
    if (m->late_ns != 0 && m->late_ns <= mk_now(g->env))
        mk_member_flush_late(m);
    if (m->up && (m->rejudge || peers_has_expired(m)) && peers_judge(m) != 0) {
        mk_member_drop(m, MK_CLOSE_EXPIRED, m->detail);
        return;
    }
    mk_lineage_offer(m);
    if (m->conv != NULL || !m->used || !peers_speaks(g) ||
        mk_peer_cmp(mk_net_self(g->net), &m->peer) > 0)
        return;
    if (m->retry_ns > mk_now(g->env) || g->life.state == MK_GROUP_FAILED)
        return;
    l = mk_net_link(g->net, &m->peer);
    if (l != NULL && mk_gate_prepare(&g->gate, &m->peer, MK_SCOPE_COMMITTEE))
        peers_member_open(m, l);
    else if (l != NULL)
        m->retry_ns = mk_now(g->env) + MK_S; /* its quote is not judged; the witness tells when */
}

void mk_peers_turn(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        if (i == g->members.self)
            continue;
        peers_give_credit(g->members.v[i]);
        peers_member_turn(g, g->members.v[i]);
    }
}

void mk_peers_retake(struct mk_group *g, const struct mk_peer *peer,
                     const struct mk_wire_tickets *tickets)
{
    struct mk_member *m = mk_member_of_peer(g, peer);

    if (m == NULL)
        return;
    peers_keep_tickets(m, tickets);
    m->rejudge = true;
}

void mk_peers_link_changed(struct mk_group *g, const struct mk_peer *peer)
{
    struct mk_member *m = mk_member_of_peer(g, peer);

    if (m == NULL)
        return;
    m->retry_ns = 0;
    mk_lineage_link(m);
    mk_group_wake(g);
}

static uint64_t peers_left_ms(const struct mk_group *g, uint64_t expires_ms)
{
    uint64_t wall = mk_wall_ms(g->env);

    return expires_ms > wall ? expires_ms - wall : 0;
}

uint64_t mk_peers_deadline(const struct mk_group *g)
{
    uint64_t at = UINT64_MAX;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];
        uint64_t t = UINT64_MAX;

        if (i == g->members.self || !m->used)
            continue;
        if (m->up && m->expires_ms != UINT64_MAX)
            t = mk_now(g->env) + peers_left_ms(g, m->expires_ms) * MK_MS;
        else if (m->conv == NULL && mk_net_link(g->net, &m->peer) != NULL &&
                 mk_peer_cmp(mk_net_self(g->net), &m->peer) < 0 && peers_speaks(g))
            t = m->retry_ns;
        at = t < at ? t : at;
        t = mk_lineage_due(m);
        at = t < at ? t : at;
        if (m->late_ns != 0 && m->late_ns < at)
            at = m->late_ns;
        if (m->unread > 0 && m->conv != NULL)
            at = mk_min(at, m->unread_ns);
    }
    return at;
}

void mk_peers_close(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];
        struct mk_conv *c = m->conv;

        m->up = false;
        m->conv = NULL;
        if (c != NULL)
            mk_conv_close(c, MK_CLOSE_SHUTDOWN, "");
        mk_outbox_done(&m->out);
        mk_buf_done(&m->late);
        mk_snap_give_close(m);
        mk_snap_give_stop(m);
        mk_arena_done(&m->tickets_mem);
    }
}

void mk_group_retake(struct mk_group *g, const struct mk_link *from,
                     const struct mk_wire_tickets *tickets)
{
    mk_peers_retake(g, mk_link_peer(from), tickets);
    mk_exec_retake(g, from, tickets);
    mk_serve_retake(g->serve, from, tickets);
    mk_group_wake(g);
}

uint64_t mk_group_expires_ms(const struct mk_group *g)
{
    uint64_t at = mk_serve_expires_ms(g->serve);

    if (g->exec.expires_ms < at)
        at = g->exec.expires_ms;
    for (unsigned i = 0; i < g->members.n; i++) {
        if (i != g->members.self && g->members.v[i]->up && g->members.v[i]->expires_ms < at)
            at = g->members.v[i]->expires_ms;
    }
    return at;
}
