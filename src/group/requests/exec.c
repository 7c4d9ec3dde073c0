/* Clients: the protocol "exec".
 *
 *   hello --gate--> open; non-writers may still query (unless readers are gated too)
 *   Execute --> pending --> step one (committed) --> step two (certified; proving.c)
 *   Write, Direct, Copy --> writes.c
 *   Query --> query.c
 *   Poll --> polled.c
 *
 * A client holds at most MK_EXECUTING_MAX requests here, its answers are bounded by the
 * outbox; above either it gets an error or is closed as too slow. */
#include "group/requests/exec.h"

#include "group/core/admission.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/readers/serve.h"
#include "group/requests/awaiting.h"
#include "group/requests/direct.h"
#include "group/requests/limits.h"
#include "group/requests/pending.h"
#include "group/requests/polled.h"
#include "group/requests/query.h"
#include "group/requests/proving.h"
#include "group/requests/removed_keys.h"
#include "group/requests/writes.h"
#include "net/inner.h"
#include "state/access.h"
#include "state/carry.h"
#include "state/writes.h"
#include "tickets/copy.h"
#include "tickets/gate.h"

#include <internal/cause.h>
#include <internal/outcome.h>
#include <mosaik/values.h>

#include <stdio.h>

/* Late requests that are all told why they wait; of the rest, one of each client. */
#define SAY_MAX 64u
#define OWED_AGAIN_MS 250u
#define TRIPS 4u /* between members: to the leader and back, a commit, and as much to spare */

/* --- admission ------------------------------------------------------------------------- */

static void exec_keep_tickets(struct mk_exec_conv *x, const struct mk_wire_tickets *t)
{
    mk_arena_done(&x->mem);
    x->tickets = mk_tickets_copy(t->v, t->n, &x->mem);
    x->n_tickets = t->n;
}

/* 0, or the close code. */
static unsigned exec_judge(struct mk_exec_conv *x, struct mk_fault *reterr)
{
    struct mk_group *g = x->g;
    struct mk_bearer b = {*mk_link_peer(x->conv->link), x->tickets, x->n_tickets};
    struct mk_verdict write, read;

    mk_admission_of_caller(g, &write, &b, MK_SCOPE_WRITE);
    mk_admission_of_caller(g, &read, &b, MK_SCOPE_READ);
    x->may_write = write.admitted;
    x->may_read = read.admitted;
    x->expires_ms = write.admitted ? write.expires_ms : write.again_ms;
    if (read.admitted && read.expires_ms < x->expires_ms)
        x->expires_ms = read.expires_ms;
    if (!read.admitted && read.again_ms < x->expires_ms)
        x->expires_ms = read.again_ms;
    x->denied = write.admitted ? read : write;
    /* Quotes and renewed tickets come over links to other nodes, so those decide on a refusal. */
    if (mk_link_is_inner(x->conv->link) && !(write.admitted && read.admitted)) {
        mk_fault(reterr, 0, "ask another member");
        return MK_CLOSE_NOT_READY;
    }
    if (!write.pending && !read.pending && (write.admitted || read.admitted))
        return 0;
    mk_admission_note(g, &write);
    mk_admission_note(g, &read);
    mk_verdict_fault(&x->denied, reterr);
    return write.pending || read.pending ? MK_CLOSE_NOT_READY : MK_CLOSE_REFUSED;
}

/* An empty command opens a series, and runs no rule. */
bool mk_exec_permits(struct mk_exec_conv *x, enum mk_scope scope, struct mk_bytes call)
{
    const struct mk_bearer b = {*mk_link_peer(x->conv->link), x->tickets, x->n_tickets};
    const bool reads = scope == MK_SCOPE_READ;
    struct mk_verdict v;

    if (!(reads ? x->may_read : x->may_write))
        return false;
    if (!mk_state_may_only_join(x->g->st, &b.peer) || (!reads && call.n == 0) ||
        mk_state_is_joining(x->g->st, reads, call))
        return true;
    mk_admission_verdict(x->g, &v, &b, scope);
    if (!v.admitted)
        x->denied = v;
    return v.admitted;
}

static void exec_on_message(struct mk_conv *c, struct mk_bytes bytes);
static void exec_on_writable(struct mk_conv *c);
static void exec_on_closed(struct mk_conv *c, unsigned close, const char *detail);

static const struct mk_conv_cbs conv_cbs = {
    .message = exec_on_message,
    .writable = exec_on_writable,
    .closed = exec_on_closed,
};

static void exec_free(struct mk_exec_conv *x)
{
    struct mk_group *g = x->g;

    mk_waiters_forget(g, &x->waiters);
    if (x->n_waiting > 0)
        MK_ORDER_NOTIFY(g, MK_ORDER_CLIENT_LEFT);
    mk_query_forget(g, x, NULL);
    mk_awaiting_forget(x);
    mk_direct_forget(x);
    mk_list_del(&x->node);
    mk_list_del(&x->dead);
    g->exec.n_clients--;
    mk_outbox_done(&x->out);
    mk_arena_done(&x->mem);
    mk_free(x);
}

unsigned mk_exec_accept(struct mk_group *g, struct mk_conv *c, const struct mk_exec_hello *h,
                        char detail[MK_REASON_MAX])
{
    struct mk_exec_conv *x;
    struct mk_fault why;
    unsigned close;

    if (!mk_id_eq(&h->stable_id, &g->stable_id)) {
        snprintf(detail, MK_REASON_MAX, "this deployment belongs to another component");
        return MK_CLOSE_OTHER_DEPLOYMENT;
    }
    if (g->life.state == MK_GROUP_FAILED) {
        snprintf(detail, MK_REASON_MAX, "%s", g->life.failure);
        return MK_CLOSE_NOT_READY;
    }
    /* Queries and uncertified answers name no epoch, so the client could not tell by itself. */
    if (h->epoch > mk_rosters_epoch(g)) {
        snprintf(detail, MK_REASON_MAX, "this member knows only epoch %llu",
                 (unsigned long long)mk_rosters_epoch(g));
        mk_conv_set_cause(c, MK_TAG_OF(EARLIER_EPOCH));
        return MK_CLOSE_NOT_READY;
    }
    if (mk_group_has_withdrawn(g, detail))
        return MK_CLOSE_NOT_READY;
    if (mk_doubts_lags(g, detail))
        return MK_CLOSE_NOT_READY;
    x = mk_alloc(sizeof *x);
    x->g = g;
    x->conv = x->out.conv = c;
    x->epoch = h->epoch;
    mk_list_init(&x->waiters);
    mk_list_init(&x->polled);
    mk_list_init(&x->awaiting);
    mk_list_init(&x->direct);
    mk_list_init(&x->dead);
    mk_list_add_tail(&g->exec.clients, &x->node);
    g->exec.n_clients++;
    exec_keep_tickets(x, &h->tickets);
    close = exec_judge(x, &why);
    if (close != 0) {
        snprintf(detail, MK_REASON_MAX, "%.255s", why.text);
        mk_conv_set_cause(c, mk_cause_tag_of(&why));
        exec_free(x);
        return close;
    }
    c->cbs = &conv_cbs;
    c->owner = x;
    if (x->expires_ms < g->exec.expires_ms)
        g->exec.expires_ms = x->expires_ms;
    mk_group_wake(g);
    return 0;
}

/* The conversation ends now; its memory is freed in the turn, since the caller may still be holding
 * on to it. */
static void exec_drop(struct mk_exec_conv *x, unsigned close, const char *detail)
{
    struct mk_conv *c = x->conv;

    if (c == NULL)
        return;
    x->conv = NULL;
    mk_outbox_done(&x->out);
    mk_conv_close(c, close, detail);
    mk_list_add_tail(&x->g->exec.dead_clients, &x->dead);
    mk_group_wake(x->g);
}

void mk_exec_rejudge(struct mk_group *g, const struct mk_peer *peer)
{
    mk_list_each_of (struct mk_exec_conv, x, &g->exec.clients, node) {
        if (x->conv == NULL || (peer != NULL && !mk_peer_eq(mk_link_peer(x->conv->link), peer)))
            continue;
        x->expires_ms = 0;
        g->exec.expires_ms = 0;
    }
}

void mk_exec_retake(struct mk_group *g, const struct mk_link *from,
                    const struct mk_wire_tickets *tickets)
{
    mk_list_each_of (struct mk_exec_conv, x, &g->exec.clients, node) {
        if (x->conv != NULL && x->conv->link == from)
            exec_keep_tickets(x, tickets);
    }
    mk_exec_rejudge(g, mk_link_peer(from));
}

/* Its commands may still be committed, so it must not take the close for their refusal. */
static void exec_expire(struct mk_exec_conv *x, const struct mk_fault *why)
{
    if (!mk_list_empty(&x->waiters))
        mk_exec_say_fault(x, mk_container_of(x->waiters.next, struct mk_waiter, owner)->id, 0, why,
                          /* in_time= */ false);
    if (x->conv != NULL)
        mk_conv_set_cause(x->conv, mk_cause_tag_of(why));
    exec_drop(x, MK_CLOSE_EXPIRED, why->text);
}

/* A command may remove its sender's key from the map, as a change of keys does. That client still
 * gets the answers to its commands, and nothing else: each new request is refused meanwhile. */
static bool exec_is_owed_answers(const struct mk_exec_conv *x)
{
    unsigned n_commands = 0;

    if (x->may_read || x->may_write || mk_verdict_tag(&x->denied).b[0] != MK_CAUSE_NOT_ENROLLED)
        return false;
    mk_list_each_of (const struct mk_waiter, w, &x->waiters, owner)
        n_commands++;
    return n_commands > 0 && n_commands == x->n_waiting && mk_list_empty(&x->polled);
}

static void exec_judge_again(struct mk_exec_conv *x, uint64_t now_ms)
{
    struct mk_fault why;

    if (exec_judge(x, &why) == 0)
        return;
    if (exec_is_owed_answers(x))
        x->expires_ms = now_ms + OWED_AGAIN_MS;
    else
        exec_expire(x, &why);
}

void mk_exec_turn(struct mk_group *g)
{
    struct mk_list *at;
    uint64_t now;

    while ((at = mk_list_pop(&g->exec.dead_clients)) != NULL)
        exec_free(mk_container_of(at, struct mk_exec_conv, dead));
    mk_proving_say(g);
    if (g->exec.expires_ms == UINT64_MAX)
        return;
    now = mk_wall_ms(g->env);
    if (now < g->exec.expires_ms)
        return;
    g->exec.expires_ms = UINT64_MAX;
    mk_list_each_of (struct mk_exec_conv, x, &g->exec.clients, node) {
        if (x->conv != NULL && x->expires_ms <= now)
            exec_judge_again(x, now);
        if (x->conv != NULL && x->expires_ms < g->exec.expires_ms)
            g->exec.expires_ms = x->expires_ms;
    }
}

uint64_t mk_exec_deadline(const struct mk_group *g)
{
    uint64_t say = mk_proving_deadline(g), wall;

    if (g->exec.expires_ms == UINT64_MAX)
        return say;
    wall = mk_wall_ms(g->env);
    return mk_min(say, mk_now(g->env) +
                           (g->exec.expires_ms > wall ? g->exec.expires_ms - wall : 0) * MK_MS);
}

void mk_exec_init(struct mk_group *g)
{
    mk_list_init(&g->exec.clients);
    mk_list_init(&g->exec.dead_clients);
    mk_list_init(&g->direct.answers);
    g->exec.expires_ms = UINT64_MAX;
}

void mk_exec_close(struct mk_group *g)
{
    mk_list_each_of (struct mk_exec_conv, x, &g->exec.clients, node) {
        exec_drop(x, MK_CLOSE_SHUTDOWN, "the member is shutting down");
        exec_free(x);
    }
}

void mk_exec_dismiss(struct mk_group *g, const char *detail)
{
    mk_list_each_of (struct mk_exec_conv, x, &g->exec.clients, node) {
        exec_drop(x, MK_CLOSE_NOT_READY, detail);
        exec_free(x);
    }
}

/* --- requests ------------------------------------------------------------------------------- */

void mk_exec_fault(struct mk_exec_conv *x, uint64_t id, unsigned step, int err,
                   const struct mk_fault *why)
{
    struct mk_buf b = {0};

    mk_outcome_put_fault(&b, err, why);
    mk_exec_plain(x, id, step, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

void mk_exec_error(struct mk_exec_conv *x, uint64_t id, unsigned step, int err, const char *text)
{
    struct mk_fault why;

    mk_exec_fault(x, id, step, mk_fault(&why, err, "%s", text), &why);
}

const char *mk_exec_not_taken(int err)
{
    return err == MK_EFULL ? "this member has too many commands in flight; try again later"
                           : mk_strerror(err);
}

struct mk_waiter *mk_exec_waiter_new(struct mk_exec_conv *x, uint64_t id, bool certified)
{
    struct mk_waiter *w = mk_waiter_new(MK_WAITER_CLIENT, id, certified);

    w->client = x;
    w->since_ns = mk_now(x->g->env);
    if (certified) /* before its batch is proposed, so that the batch is marked */
        MK_ORDER_NOTIFY(x->g, MK_ORDER_WAITER_CAME);
    mk_list_add_tail(&x->waiters, &w->owner);
    x->n_waiting++;
    return w;
}

void mk_exec_waiter_done(struct mk_waiter *w)
{
    w->client->n_waiting--;
    mk_waiter_free(w);
}

int mk_exec_refusal(struct mk_exec_conv *x, struct mk_fault *reterr)
{
    if (mk_admission_is_premature(x->g, &x->denied, mk_link_peer(x->conv->link)))
        return mk_fault(reterr, MK_ENOTLEADER, "this member's list of writers may be out of date");
    mk_admission_name_successor(x->g, &x->denied);
    mk_admission_note(x->g, &x->denied);
    return mk_verdict_fault(&x->denied, reterr);
}

static void exec_deny(struct mk_exec_conv *x, uint64_t id)
{
    struct mk_fault why;
    const int rv = mk_exec_refusal(x, &why);

    mk_exec_fault(x, id, 1, rv, &why);
}

void mk_exec_send_chain(struct mk_exec_conv *x, uint64_t id)
{
    const struct mk_group *g = x->g;

    if (x->epoch < g->plan.roster.epoch)
        x->epoch = g->plan.roster.epoch;
    while (x->epoch < g->reseat.roster.epoch) {
        const struct mk_roster_change *c = mk_state_change(g->st, x->epoch + 1);
        struct mk_buf pc = {0}, outcome = {0};

        if (c == NULL)
            return;
        mk_encode(&pc, &mk_roster_change_type, c);
        mk_outcome_put(&outcome, 0, "", MK_BYTES(NULL, 0), 0, mk_buf_bytes(&pc));
        mk_exec_plain(x, id, 3, mk_buf_bytes(&outcome));
        mk_buf_done(&pc);
        mk_buf_done(&outcome);
        x->epoch++;
    }
}

/* A writer that began before the committee took the trust learns it from the chain, and signs. */
static void exec_refuse_unsigned(struct mk_exec_conv *x, uint64_t id)
{
    const struct mk_fault why = mk_fault_tagged(MK_WRITE_UNSIGNED, MK_TAG_OF(UNSIGNED));

    mk_exec_send_chain(x, id);
    mk_exec_fault(x, id, 1,
                  x->epoch < mk_state_trust(x->g->st)->since ? MK_ENOTLEADER : MK_EREFUSED, &why);
}

/* The writer may have been admitted when it first sent the command. A successor tells it itself. */
static void exec_deny_command(struct mk_exec_conv *x, const struct mk_exec_command *c)
{
    const struct mk_peer *sender = mk_link_peer(x->conv->link);
    struct mk_bytes first;
    struct mk_fault why, unknown;
    int rv = mk_exec_refusal(x, &why);

    if (rv == MK_EREFUSED && !mk_carry_has_successor(x->g) &&
        (mk_state_look(x->g->st, sender, c->session, c->number, &first) == MK_SESSION_REPEATED ||
         mk_pending_find(x->g, sender, c->session, c->number, /* is_signed= */ false) != NULL)) {
        rv = mk_fault_from(&unknown, MK_EUNKNOWN, &why, "%.110s; unknown whether it was committed",
                           why.text);
        why = unknown;
    }
    mk_exec_fault(x, c->id, 1, rv, &why);
}

static void exec_execute_in(struct mk_exec_conv *x, const struct mk_exec_command *c)
{
    const struct mk_peer *sender = mk_link_peer(x->conv->link);
    struct mk_bytes first;
    struct mk_waiter *w;
    int rv;

    if (!mk_exec_permits(x, MK_SCOPE_WRITE, c->command)) {
        exec_deny_command(x, c);
        return;
    }
    if (mk_state_tolerates_liars(x->g->st) &&
        mk_state_look(x->g->st, sender, c->session, c->number, &first) != MK_SESSION_REPEATED) {
        exec_refuse_unsigned(x, c->id);
        return;
    }
    if (x->n_waiting >= MK_EXECUTING_MAX) {
        mk_exec_error(x, c->id, 1, MK_EFULL, "too many commands of this client in flight");
        return;
    }
    w = mk_exec_waiter_new(x, c->id, c->certified);
    w->session = c->session;
    w->number = c->number;
    rv = mk_pending_add(x->g, sender, c->session, c->number, c->command, w);
    if (rv == 0)
        return;
    mk_exec_waiter_done(w);
    mk_exec_error(x, c->id, 1, rv, mk_exec_not_taken(rv));
}

/* The three have one type. */
static void exec_write_in(struct mk_exec_conv *x, const struct mk_exec_request *r)
{
    const struct mk_exec_write *w = &r->u.write;

    if (w->ids.n != w->write.commands.n ||
        !mk_peer_eq(&w->write.sender, mk_link_peer(x->conv->link)))
        exec_drop(x, MK_CLOSE_MALFORMED, "commands of another sender, or without their ids");
    else if (r->tag != mk_exec_request_Write && (w->write.barrier || !w->certified))
        exec_drop(x, MK_CLOSE_MALFORMED, "a direct write that is not certified, or a barrier");
    else
        mk_writes_receive(x, r);
}

/* False: the client has been told why not. */
static bool exec_takes_read(struct mk_exec_conv *x, uint64_t id, struct mk_bytes query)
{
    if (!mk_exec_permits(x, MK_SCOPE_READ, query))
        exec_deny(x, id);
    else if (x->n_waiting >= MK_EXECUTING_MAX)
        mk_exec_error(x, id, 1, MK_EFULL, "too many requests of this client in flight");
    else
        return true;
    return false;
}

void mk_exec_poll(struct mk_exec_conv *x, const struct mk_exec_poll *poll)
{
    if (exec_takes_read(x, poll->id, poll->query))
        mk_polled_start(x, poll);
}

static void exec_await_in(struct mk_exec_conv *x, const struct mk_exec_await *request)
{
    if (exec_takes_read(x, request->id, MK_BYTES(NULL, 0)))
        mk_awaiting_add(x, request);
}

static void exec_query_in(struct mk_exec_conv *x, const struct mk_exec_query *q)
{
    if (!exec_takes_read(x, q->id, q->query))
        return;
    if ((q->read & MK_READ_AGAIN) == 0)
        mk_query_start(x->g, x, NULL, q->id, mk_read_of(q->read), q->query);
    else if (!mk_query_recall(x, q))
        mk_query_start(x->g, x, NULL, q->id, mk_read_of(q->read ^ MK_READ_AGAIN), q->query);
}

/* Checked when the client asks, so that a new key in the map costs no pass over all clients. */
static void exec_notice_enrolment(struct mk_exec_conv *x)
{
    struct mk_fault why;

    if (!mk_admission_is_outdated(x->g, &x->denied, mk_link_peer(x->conv->link)))
        return;
    if (exec_judge(x, &why) != 0)
        x->expires_ms = 0; /* the next turn closes it */
    x->g->exec.expires_ms = mk_min(x->g->exec.expires_ms, x->expires_ms);
    mk_group_wake(x->g);
}

static void exec_on_message(struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_exec_conv *x = c->owner;
    struct mk_arena arena = {0};
    struct mk_exec_request r;
    struct mk_fault f = {{0}};
    size_t n = bytes.n;

    if (x->conv != c)
        return;
    exec_notice_enrolment(x);
    if (mk_decode(&r, &mk_exec_request_type, bytes, &arena, &f) != 0)
        exec_drop(x, MK_CLOSE_MALFORMED, f.text);
    else if (r.tag == mk_exec_request_Execute)
        exec_execute_in(x, &r.u.execute);
    else if (r.tag == mk_exec_request_Write || r.tag == mk_exec_request_Direct ||
             r.tag == mk_exec_request_Copy)
        exec_write_in(x, &r);
    else if (r.tag == mk_exec_request_Time)
        mk_proving_time(x, &r.u.time);
    else if (r.tag == mk_exec_request_Poll)
        mk_exec_poll(x, &r.u.poll);
    else if (r.tag == mk_exec_request_Await)
        exec_await_in(x, &r.u.await);
    else if (r.tag == mk_exec_request_Steer)
        mk_polled_steer(x, &r.u.steer);
    else if (r.tag == mk_exec_request_Dissent)
        mk_dissent_received(x, &r.u.dissent);
    else
        exec_query_in(x, &r.u.query);
    mk_arena_done(&arena);
    if (x->conv == c)
        mk_conv_consumed(c, n);
}

static void exec_on_writable(struct mk_conv *c)
{
    struct mk_exec_conv *x = c->owner;

    mk_outbox_flush(&x->out);
}

static void exec_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_exec_conv *x = c->owner;

    (void)close;
    (void)detail;
    if (x->conv == c)
        exec_free(x);
}

/* --- answers --------------------------------------------------------------------------------- */

void mk_exec_send_answer(struct mk_exec_conv *x, uint64_t id, unsigned step,
                         struct mk_bytes outcome, struct mk_bytes proofs)
{
    static const uint8_t none = 0; /* pc of no proofs */
    uint8_t head[16];
    struct mk_buf h = {.p = head, .cap = sizeof head};
    struct mk_bytes parts[3];

    mk_put_varint(&h, id);
    mk_buf_put_u8(&h, (uint8_t)step);
    parts[0] = mk_buf_bytes(&h);
    parts[1] = outcome;
    parts[2] = proofs.n > 0 ? proofs : MK_BYTES(&none, 1);
    if (!mk_outbox_put(&x->out, parts, 3))
        exec_drop(x, MK_CLOSE_SLOW, "the client does not read its answers");
}

void mk_exec_plain(struct mk_exec_conv *x, uint64_t id, unsigned step, struct mk_bytes outcome)
{
    mk_exec_send_answer(x, id, step, outcome, MK_BYTES(NULL, 0));
}

bool mk_exec_in_time(const struct mk_group *g, uint64_t since_ns)
{
    return mk_now(g->env) < since_ns + mk_members_patience_ns(g, 0, TRIPS);
}

void mk_exec_say_fault(struct mk_exec_conv *x, uint64_t id, unsigned nth,
                       const struct mk_fault *why, bool in_time)
{
    uint8_t room[MK_EXEC_WAITING_LEN];
    struct mk_outcome o;
    struct mk_buf b = {0};
    struct mk_fault carried;

    /* Over a long path every request waits, so one word stands for all of a client's. */
    if (x->conv == NULL || ((in_time || nth >= SAY_MAX) && x->said_ns == mk_now(x->g->env)))
        return;
    x->said_ns = mk_now(x->g->env);
    /* Only the successor replaces lost hosts, so this deployment may never have a leader again. */
    if (!mk_order_is(x->g, MK_ORDER_AVAILABLE) && mk_carry_has_successor(x->g)) {
        mk_fault_from(&carried, 0, why, MK_CARRY_RULE "; %s", why->text);
        mk_fault_set_carried(&carried);
        why = &carried;
    }
    o = mk_exec_waiting(why, in_time, room);
    mk_encode(&b, &mk_outcome_type, &o);
    mk_exec_plain(x, id, 0, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

void mk_exec_hint(struct mk_exec_conv *x, const struct mk_peer *leader)
{
    struct mk_outcome o = {.answer = MK_BYTES(leader->b, sizeof leader->b)};
    struct mk_buf b = {0};

    if (mk_peer_eq(&x->hinted, leader))
        return;
    x->hinted = *leader;
    mk_encode(&b, &mk_outcome_type, &o);
    mk_exec_plain(x, 0, MK_EXEC_STEP_LEADER, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

/* Links are no part of the state, so its refusal for lack of room cannot name who is absent. */
static void exec_name_absent(const struct mk_waiter *w, struct mk_bytes outcome)
{
    struct mk_exec_conv *x = w->client;
    const struct mk_group *g = x->g;
    struct mk_buf peers = {0}, pc = {0};

    if (outcome.p[0] == 0 /* its status */ || x->conv == NULL ||

        mk_limits_cause_of(outcome) != MK_CAUSE_NO_ROOM)
        return;
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && m->in_roster && !m->up)
            mk_buf_put(&peers, m->peer.b, sizeof m->peer.b);
    }
    mk_outcome_put(&pc, 0, "", MK_BYTES(NULL, 0), 0, mk_buf_bytes(&peers));
    if (peers.n > 0)
        mk_exec_plain(x, w->id, MK_EXEC_STEP_ABSENT, mk_buf_bytes(&pc));
    mk_buf_done(&peers);
    mk_buf_done(&pc);
}

void mk_exec_answered(struct mk_group *g, struct mk_waiter *w, struct mk_bytes outcome)
{
    bool turned_away = w->is_signed && w->receipt == 0;
    bool proves = !turned_away && w->certified && g->proving.n < MK_PROVING_MAX;
    struct mk_arena arena = {0};
    struct mk_outcome o;

    mk_limits_tell(w, outcome);
    if (w->is_direct && !turned_away)
        mk_direct_add(w, outcome);
    if (w->is_copy && !turned_away) {
        mk_exec_waiter_done(w);
        return;
    }
    exec_name_absent(w, outcome);
    if (proves) {
        MK_ASSERT(mk_decode(&o, &mk_outcome_type, outcome, &arena, NULL) == 0);
        proves = w->is_signed || (o.status == 0 && o.commits.n > 0);
    }
    if (proves) {
        mk_proving_start(g, w, &o, outcome);
    } else {
        mk_exec_plain(w->client, w->id, turned_away ? MK_EXEC_STEP_TURNED_AWAY : 1, outcome);
        mk_exec_waiter_done(w);
    }
    mk_arena_done(&arena);
}

void mk_group_rejudge(struct mk_group *g)
{
    mk_peers_rejudge(g);
    mk_exec_rejudge(g, NULL);
    mk_serve_rejudge(g->serve, NULL);
    mk_group_wake(g);
}

void mk_admission_roster_changed(struct mk_group *g)
{
    mk_removed_keys_reset(g);
    if (mk_acl_omits(&g->acl, NULL))
        mk_group_rejudge(g);
}
