/* call.c - one query to all known hosts, until a quorum agrees. See membership.h and ask.h.
 *
 * Hosts apply the log at different moments, so those that have replied are asked again. */
#include "membership/membership.h"

#include <internal/assert.h>
#include <internal/admission.h>
#include <mosaik/world.h>
#include <internal/cause.h>

#include <string.h>

#define HOSTS_MAX (4 * MK_ROSTER_MAX)
#define AGAIN_MS 100u /* it doubles */
#define AGAIN_MAX_MS 1000u
#define GRACE_MS 300u   /* for the hosts, files and tickets, once the rest is agreed */
#define EXPIRING_S 600u /* before its tickets end, a member stops waiting for the founder */

struct call_host {
    struct mk_application application;
    struct membership_poll *poll;
    struct mk_peer peer;
    bool replied;
    struct membership_reply reply;
    struct mk_granted granted;
    struct mk_arena arena; /* of those two */
    /* How far its chain is verified. It is the call's own once that has passed the pin. */
    struct membership_issuer issuer;
};

struct membership_poll {
    struct membership_call *call;
    struct mk_env *loop;
    struct mk_network *net;
    struct mk_id root, pin;
    struct mk_buf query;
    struct call_host hosts[HOSTS_MAX];
    size_t n;
    struct mk_timer timer;
    uint32_t again_ms, timeout_ms;
    uint64_t deadline_ns, grace_ns;
    bool expects_quorum;        /* so the founder must not win by answering first */
    struct mk_opt_peer awaited; /* until it has answered */
    struct mk_peer founder;
    struct mk_granted_tickets held; /* by a member that renews them; lent from the call */
    bool has_quorum_tickets;
    bool can_wait; /* the founder signed them, and they are not about to expire */
};

static void call_answered_cb(struct mk_application *x, int status, const struct mk_granted *granted,
                             const struct mk_fault *fault);

static void call_stop(struct membership_call *c)
{
    struct membership_poll *p = c->poll;

    if (p == NULL)
        return;
    for (size_t i = 0; i < p->n; i++) {
        mk_application_cancel(&p->hosts[i].application);
        mk_arena_done(&p->hosts[i].arena);
    }
    mk_timer_stop(&p->timer);
    mk_buf_wipe(&p->query);
    mk_free(p);
    c->poll = NULL;
}

static void call_finish(struct membership_call *c, int status)
{
    call_stop(c);
    c->pending = false;
    c->status = status;
    if (c->cb != NULL)
        c->cb(c);
}

/* Adds it if it is new. NULL: there are too many. */
static struct call_host *call_host(struct membership_poll *p, const struct mk_peer *peer)
{
    for (size_t i = 0; i < p->n; i++) {
        if (mk_peer_eq(&p->hosts[i].peer, peer))
            return &p->hosts[i];
    }
    if (p->n == MK_COUNT(p->hosts))
        return NULL;
    p->hosts[p->n] = (struct call_host){{call_answered_cb}, p, *peer, .issuer = p->call->issuer};
    return &p->hosts[p->n++];
}

static bool call_decides_alone(const struct call_host *h)
{
    const struct mk_roster *roster = &h->poll->call->issuer.roster;

    return roster->epoch == 1 && mk_id_is_zero(&h->poll->pin) && mk_roster_has(roster, &h->peer);
}

static void call_ask(struct call_host *h)
{
    struct membership_poll *p = h->poll;
    struct membership_ask ask = {h->issuer.roster.epoch,
                                 .has_quorum_tickets = p->has_quorum_tickets};
    struct membership_request request = {membership_request_Ask};
    struct mk_buf inner = {0}, outer = {0};
    struct mk_arena a = {0};

    MK_MUST(mk_decode(&ask.query, &membership_query_type, mk_buf_bytes(&p->query), &a, NULL));
    /* Others are asked only for later rosters: the query may hold an invitation's secret. */
    if (!mk_id_is_zero(&p->pin) || !mk_roster_has(&p->call->issuer.roster, &h->peer))
        ask.query = (struct membership_query){membership_query_Show, .u.show = {MK_ZERO_ID}};
    mk_encode(&inner, &membership_ask_type, &ask);
    request.u.ask.bytes = mk_buf_bytes(&inner);
    mk_encode(&outer, &membership_request_type, &request);
    mk_application_cancel(&h->application);
    mk_issuer_apply_at(p->net, &h->application, &p->root, &h->peer, mk_buf_bytes(&outer),
                       UINT32_MAX);
    mk_wipe(&ask, sizeof ask);
    mk_buf_wipe(&inner);
    mk_buf_wipe(&outer);
    mk_arena_done(&a);
}

static void call_begin_epoch(struct membership_poll *p)
{
    const struct membership_issuer *issuer = &p->call->issuer;

    p->grace_ns = UINT64_MAX;
    for (size_t i = 0; i < issuer->roster.peers.n; i++)
        call_host(p, &issuer->roster.peers.v[i]);
    for (struct call_host *h = p->hosts; h < p->hosts + p->n; h++) {
        h->issuer = *issuer;
        h->replied = false;
        call_ask(h);
    }
}

static int call_explain(struct membership_poll *p)
{
    struct membership_call *c = p->call;
    const struct mk_roster *roster = &c->issuer.roster;
    char why[MK_FAULT_MAX] = "";
    enum mk_cause cause = MK_CAUSE_NONE;
    size_t replied = 0;

    for (const struct call_host *h = p->hosts; h < p->hosts + p->n; h++) {
        if (!mk_roster_has(roster, &h->peer))
            continue;
        replied += h->replied;
        if (!h->replied && why[0] == '\0' && !mk_peer_eq(&h->peer, mk_network_peer(p->net))) {
            mk_network_why_not(p->net, &h->peer, why);
            cause = mk_network_cause(p->net, &h->peer);
        }
    }
    if (roster->peers.n == 1)
        return mk_fault_for(&c->fault, why[0] != '\0' ? MK_EUNREACHABLE : MK_ENOMAJORITY, cause,
                            "the society's host did not answer in time: %s",
                            why[0] != '\0' ? why : "it is not ready");
    return mk_fault_for(&c->fault, replied == 0 ? MK_EUNREACHABLE : MK_ENOMAJORITY, cause,
                        "no majority of the %zu hosts agreed in time: %zu answered%s%s",
                        roster->peers.n, replied, why[0] != '\0' ? "; " : "", why);
}

/* A verifier without the member list checks only the founder's signature, so a member prefers it to
 * the quorum's on the same claims. Returns false if the founder's reply is worth waiting for. */
static bool call_choose_tickets(struct membership_poll *p, struct mk_granted_tickets *io)
{
    const struct mk_roster *roster = &p->call->issuer.roster;
    const struct mk_granted_tickets agreed = io->n == 0 && p->has_quorum_tickets ? p->held : *io;
    const struct call_host *h =
        mk_roster_has(roster, &p->founder) ? call_host(p, &p->founder) : NULL;

    if (h == NULL || roster->epoch == 1 || agreed.n == 0)
        return true;
    if (!h->replied && p->can_wait)
        io->n = 0;
    if (h->replied && h->granted.tickets.n == agreed.n &&
        membership_founder_signed(h->granted.tickets.v, agreed.v, agreed.n, &p->founder, &p->root))
        *io = h->granted.tickets;
    return h->replied;
}

static void call_note_tickets(struct membership_poll *p, const struct membership *m)
{
    const uint64_t now_s = mk_wall_ms(m->loop) / 1000;

    mk_datum_copy(&p->held, &mk_granted_tickets_type,
                  &(struct mk_granted_tickets){m->tickets, m->n_tickets}, &p->call->arena);
    p->has_quorum_tickets =
        m->issuer.roster.epoch > 1 &&
        !membership_founder_signed(m->tickets, m->tickets, m->n_tickets, &p->founder, &p->root);
    p->can_wait = !p->has_quorum_tickets && m->iat <= now_s && now_s + EXPIRING_S < m->exp;
}

/* The founder's host, if the query is one that it can refuse alone; else NULL. */
static const struct call_host *call_vetoer(struct membership_poll *p)
{
    if (p->query.p[0] != membership_query_CheckRevocation || !mk_id_is_zero(&p->pin) ||
        !mk_roster_has(&p->call->issuer.roster, &p->founder))
        return NULL;
    return call_host(p, &p->founder);
}

/* True: the call is over, and p is freed. */
static bool call_count(struct membership_poll *p)
{
    struct membership_call *c = p->call;
    const struct membership_reply *replies[MK_ROSTER_MAX] = {0};
    const bool late = mk_now(p->loop) >= p->deadline_ns;
    const struct call_host *vetoer = call_vetoer(p);
    enum membership_agreement agreement;
    struct membership_reply reply = {0};
    struct mk_granted granted = {0};

    if (p->awaited.some && !late)
        return false;
    if (vetoer != NULL && !vetoer->replied && !late)
        return false;
    if (vetoer != NULL && vetoer->replied && vetoer->reply.refusal.n > 0) {
        call_finish(c, mk_fault_from_older(&c->fault, MK_EREFUSED, MK_OLDER_SOCIETY,
                                           vetoer->reply.refusal));
        return true;
    }
    for (size_t i = 0; mk_id_is_zero(&p->pin) && i < c->issuer.roster.peers.n; i++) {
        const struct call_host *h = call_host(p, &c->issuer.roster.peers.v[i]);

        replies[i] = h != NULL && h->replied ? &h->reply : NULL;
    }
    agreement =
        membership_tally(&reply, &granted.tickets, &c->issuer, &p->root, replies, &c->arena);
    if (agreement == MEMBERSHIP_COMPLETE && p->expects_quorum && call_decides_alone(p->hosts))
        agreement = MEMBERSHIP_DECIDED;
    if (agreement != MEMBERSHIP_UNDECIDED && !call_choose_tickets(p, &granted.tickets))
        agreement = MEMBERSHIP_DECIDED;
    p->grace_ns = agreement == MEMBERSHIP_DECIDED
                      ? mk_min(p->grace_ns, mk_now(p->loop) + GRACE_MS * MK_MS)
                      : UINT64_MAX;
    if (agreement != MEMBERSHIP_COMPLETE && !late && mk_now(p->loop) < p->grace_ns)
        return false;
    if (agreement == MEMBERSHIP_UNDECIDED) {
        call_finish(c, call_explain(p));
        return true;
    }
    if (call_decides_alone(p->hosts))
        granted.tickets = p->hosts->granted.tickets;
    mk_datum_copy(&c->granted, &mk_granted_type, &granted, &c->arena);
    mk_datum_copy(&c->answer, &membership_answer_type, &reply.answer, &c->arena);
    mk_datum_copy(&c->records, &membership_records_type, &reply.records, &c->arena);
    if (reply.entries.some) {
        mk_datum_copy(&reply.entries.v, &membership_entries_type, &reply.entries.v, &c->arena);
        c->records = (struct membership_records){reply.entries.v.v, reply.entries.v.n};
    }
    call_finish(c, reply.refusal.n == 0 ? 0
                                        : mk_fault_from_older(&c->fault, MK_EREFUSED,
                                                              MK_OLDER_SOCIETY, reply.refusal));
    return true;
}

static void call_learn(struct call_host *h)
{
    struct membership_poll *p = h->poll;

    if (!membership_issuer_follow(&h->issuer, &p->pin, &h->reply.changes, &p->call->arena))
        return;
    if (!mk_id_is_zero(&p->pin))
        return; /* the timer asks for the rest */
    p->call->issuer = h->issuer;
    p->awaited.some = false; /* a quorum must answer now */
    call_begin_epoch(p);
}

static void call_answered_cb(struct mk_application *x, int status, const struct mk_granted *granted,
                             const struct mk_fault *fault)
{
    struct call_host *h = mk_container_of(x, struct call_host, application);

    if (mk_peer_eq(&h->peer, &h->poll->awaited.v))
        h->poll->awaited.some = false;
    if (status != 0) {
        if (call_decides_alone(h) && !h->poll->awaited.some) {
            h->poll->call->fault = *fault;
            if (!h->poll->expects_quorum)
                call_finish(h->poll->call, status);
        }
        return;
    }
    mk_arena_done(&h->arena);
    mk_datum_copy(&h->granted, &mk_granted_type, granted, &h->arena);
    h->reply = (struct membership_reply){0};
    status = mk_decode(&h->reply, &membership_reply_type, h->granted.note, &h->arena, NULL);
    h->replied = status == 0 && h->reply.changes.n == 0;
    if (h->replied)
        call_count(h->poll);
    else if (status == 0)
        call_learn(h);
}

static void call_timer_cb(struct mk_timer *t)
{
    struct membership_poll *p = mk_container_of(t, struct membership_poll, timer);

    if (p->deadline_ns == UINT64_MAX) /* mk_now() is out of date until the loop runs */
        p->deadline_ns = mk_now(p->loop) + mk_sub_sat(p->timeout_ms, AGAIN_MS) * MK_MS;
    if (call_count(p))
        return;
    for (size_t i = 0; i < p->n; i++) {
        if (p->hosts[i].application.impl == NULL)
            call_ask(&p->hosts[i]);
    }
    p->again_ms = mk_min(2ull * p->again_ms, AGAIN_MAX_MS);
    mk_timer_start(p->loop, t, mk_min(p->deadline_ns, mk_now(p->loop) + p->again_ms * MK_MS));
}

int membership_query_start(struct membership_call *c, const struct membership *m,
                           struct mk_network *n, const struct membership_query *q,
                           uint32_t timeout_ms)
{
    const struct membership_charter *charter = m->charter;
    const struct membership_issuer first = {
        {charter->workspace, 1, .peers = {&charter->founder.peer, 1}}};
    const bool renews = q->tag == membership_query_Basic &&
                        q->u.basic.request.tag == membership_request_Renew &&
                        q->u.basic.request.u.renew.iat != 0;
    const bool follows = m->issuer.roster.epoch > 1;
    struct membership_poll *p;
    struct mk_buf query = {0};

    mk_encode(&query, &membership_query_type, q); /* it may borrow from the last answer */
    membership_call_done(c);
    c->status = membership_charter_introduce(charter, n, m->state.nearby, &c->fault);
    if (c->status != 0) {
        mk_buf_wipe(&query);
        return c->status;
    }
    mk_datum_copy(&c->issuer, &membership_issuer_type, follows ? &m->issuer : &first, &c->arena);
    c->poll = p = mk_alloc(sizeof *p);
    *p = (struct membership_poll){c,
                                  m->loop,
                                  n,
                                  charter->ids.tickets_root,
                                  follows ? MK_ZERO_ID : m->pin,
                                  query,
                                  .timer.cb = call_timer_cb,
                                  .again_ms = AGAIN_MS,
                                  .timeout_ms = timeout_ms,
                                  .deadline_ns = UINT64_MAX,
                                  .expects_quorum = membership_charter_tolerates_liars(charter),
                                  .awaited = m->awaited,
                                  .founder = charter->founder.peer};
    if (renews)
        call_note_tickets(p, m);
    call_host(p, c->issuer.roster.peers.v);
    for (size_t i = 0; i < mk_min(charter->coalition.peers.n, MK_ROSTER_MAX); i++)
        call_host(p, &charter->coalition.peers.v[i].peer);
    call_begin_epoch(p);
    mk_timer_start(m->loop, &p->timer, mk_now(m->loop) + AGAIN_MS * MK_MS);
    c->pending = true;
    return 0;
}

static bool call_is_answered(void *arg)
{
    return !((struct membership_call *)arg)->pending;
}

int membership_query_run(struct membership_call *c, const struct membership *m,
                         struct mk_network *n, const struct membership_query *q,
                         uint32_t timeout_ms)
{
    membership_query_start(c, m, n, q, timeout_ms);
    while (c->pending)
        mk_loop_run_until(m->loop, call_is_answered, c, timeout_ms);
    return c->status;
}

int membership_query_wait(struct membership_call *c, const struct membership *m,
                          const struct mk_key *key, const struct membership_query *q,
                          uint32_t timeout_ms)
{
    struct mk_network *n;

    c->status = mk_network_open(m->loop, &n, &(struct mk_network_options){.key = key}, &c->fault);
    if (c->status != 0)
        return c->status;
    membership_query_run(c, m, n, q, timeout_ms);
    mk_network_close(n);
    mk_loop_turn(m->loop, 0); /* sends the farewell */
    return c->status;
}

int membership_call_run(struct membership_call *c, const struct membership *m, struct mk_network *n,
                        const struct membership_request *r, uint32_t timeout_ms)
{
    return membership_query_run(c, m, n, &(struct membership_query){.u.basic = {*r}}, timeout_ms);
}

int membership_call_wait(struct membership_call *c, const struct membership *m,
                         const struct mk_key *key, const struct membership_request *r,
                         uint32_t timeout_ms)
{
    return membership_query_wait(c, m, key, &(struct membership_query){.u.basic = {*r}},
                                 timeout_ms);
}

void membership_call_done(struct membership_call *c)
{
    call_stop(c);
    mk_arena_done(&c->arena);
    *c = (struct membership_call){.cb = c->cb};
}
