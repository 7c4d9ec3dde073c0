/* client.c - executing commands and asking queries from outside a committee.
 *
 * One conversation with one member at a time carries all calls; a member passes a command
 * on to the leader itself. When the conversation ends, or the member says nothing for a
 * while, or answers nothing for a longer while, all open calls go to the next member, each under
 * its (session, number): a group that has executed one already gives its first answer again.
 *
 * A group keeps the last answer of a session only, so each call in flight has a session
 * of its own; sessions of answered calls are used again, those with an unknown outcome
 * are not. A command that the group proves it never applied, since its session had ended, is sent
 * again in a new one. */
#include "reader/direct.h"
#include "state/carry.h"
#include "state/writes.h"

#include "base/assert.h"
#include "net/inner.h"

#include <internal/cause.h>

#include <string.h>

#define SILENT_MS 250u /* calls wait and not a word (step 0 comes sooner): the next member */
/* Calls wait, none is answered, though the member says that it lives: it may be cut off from the
 * others, or from the leader in one direction, while they go on. The next one; doubling while that
 * does not help either (a committee without a majority, a disk that takes seconds). */
#define STUCK_MS 1000u
#define STUCK_DOUBLINGS 3u
/* Whatever a member says, and whichever other calls it answers, it has so long for the oldest call.
 * That doubles with each member, and large commands add the time of a slow line. */
#define OVERDUE_MS 5000u
#define OVERDUE_TRIPS 12u
/* Where members may lie, a command has two and a half of Simplex's timeouts instead. An honest
 * member may need two, for a liar's turns. */
#define OVERDUE_SIGNED_MS 750u
#define OVERDUE_SIGNED_TRIPS 10u
#define OVERDUE_SIGNED_DOUBLINGS 6u
#define OWN_RETRY_MS 30000u /* after the member in this process has failed a client */

void mk_client_enter(struct mk_client *c)
{
    c->depth++;
}

void mk_client_leave(struct mk_client *c)
{
    MK_ASSERT(c->depth > 0);
    if (--c->depth == 0 && c->closed)
        mk_free(c);
}

void mk_client_wake(struct mk_client *c)
{
    if (!c->closed)
        mk_later(c->env, &c->task);
}

/* --- the member ------------------------------------------------------------------------------- */

static void client_leave_member(struct mk_client *c)
{
    mk_refusals_note_leave(c);
    c->conv = NULL;
    c->blocked = c->moving = false;
    mk_proof_pieces_done(&c->pieces);
    c->turned_away[0] = '\0';
    mk_list_each_of (struct mk_client_call, k, &c->calls, node) {
        k->with_member = false;
        k->again_ns = 0;
        k->put_off = 0;
        mk_buf_clear(&k->absent);
    }
    mk_client_wake(c);
}

static void client_close_conv(struct mk_client *c, unsigned close, const char *detail)
{
    if (c->begun != NULL)
        mk_begun_keep(c->begun, c->conv);
    else
        mk_conv_close(c->conv, close, detail);
    c->begun = NULL;
}

/* Bytes of the calls that the member has; 0: nobody waits. */
static size_t client_bytes_out(const struct mk_client *c)
{
    size_t n = 0;

    mk_list_each_of (struct mk_client_call, k, &c->calls, node)
        n += k->with_member ? k->request.n : 0;
    return n;
}

static void client_open_conv(struct mk_client *c, struct mk_link *link);

/* If the leader is in this process, a call through another member takes two more round trips. The
 * chooser knows only other nodes, to which the client returns after any failure. */
static bool client_may_use_own(struct mk_client *c)
{
    char detail[MK_REASON_MAX];

    return mk_peer_eq(&c->leader, mk_net_self(c->net)) && mk_now(c->env) >= c->own_retry_ns &&
           c->component.trust.rule == MK_TRUST_ALL && mk_net_served(c->net, "exec") != NULL &&
           mk_chooser_still(&c->chooser, &c->leader, detail);
}

/* All open calls go to the leader. Large ones are not sent twice: they are waited for, and new
 * calls are held back meanwhile. */
void mk_client_move(struct mk_client *c)
{
    bool own;

    if (!c->moving || client_bytes_out(c) >= MK_EXEC_LARGE)
        return;
    c->moving = false;
    mk_client_wake(c);
    own = client_may_use_own(c);
    if (!own && !mk_chooser_prefer(&c->chooser, &c->leader))
        return;
    c->moved_ns = mk_now(c->env);
    client_close_conv(c, MK_CLOSE_NONE, "to the leader");
    client_leave_member(c);
    if (own)
        client_open_conv(c, mk_net_inner_link(c->net));
}

static void client_lose_member(struct mk_client *c, unsigned close, const struct mk_fault *why,
                               bool lied)
{
    client_leave_member(c);
    if (mk_peer_eq(&c->peer, mk_net_self(c->net)))
        c->own_retry_ns = mk_now(c->env) + OWN_RETRY_MS * MK_MS;
    else
        mk_chooser_failed(&c->chooser, &c->peer, close, why, lied);
}

void mk_client_drop_member(struct mk_client *c, unsigned close, const char *detail, bool lied)
{
    struct mk_fault why;

    mk_fault(&why, 0, "%s%.240s", lied ? "dropped: " : "", detail);
    if (c->begun != NULL && close != MK_CLOSE_NONE) /* its answer would not be believed */
        mk_begun_release(c->begun);
    client_close_conv(c, close, detail);
    client_lose_member(c, close, &why, lied);
}

static void client_message_cb(struct mk_conv *conv, struct mk_bytes bytes)
{
    struct mk_client *c = conv->owner;
    struct mk_arena arena = {0};
    struct mk_exec_answer a;
    struct mk_fault fault;

    mk_client_enter(c);
    mk_conv_consumed(conv, bytes.n);
    if (mk_decode(&a, &mk_exec_answer_type, bytes, &arena, &fault) != 0)
        mk_client_drop_member(c, MK_CLOSE_MALFORMED, fault.text, /* lied= */ true);
    else
        mk_client_answer(c, &a);
    mk_arena_done(&arena);
    mk_client_leave(c);
}

static void client_writable_cb(struct mk_conv *conv)
{
    struct mk_client *c = conv->owner;

    c->blocked = false;
    mk_client_wake(c);
}

static void client_closed_cb(struct mk_conv *conv, unsigned close, const char *detail)
{
    const struct mk_fault why = mk_conv_close_fault(conv, detail);
    struct mk_client *c = conv->owner;

    if (c->begun != NULL)
        mk_begun_lost(c->begun);
    c->begun = NULL;
    mk_refusals_note_close(c, close);
    client_lose_member(c, close, &why, /* lied= */ false);
}

static const struct mk_conv_cbs client_conv_cbs = {
    .message = client_message_cb, .writable = client_writable_cb, .closed = client_closed_cb};

/* --- asking ---------------------------------------------------------------------------------- */

int mk_client_greet(struct mk_client *c, struct mk_link *link, struct mk_conv **ret,
                    const struct mk_conv_cbs *cbs, void *owner)
{
    struct mk_bytes shown[MK_TICKETS_MAX];
    struct mk_exec_hello hello = {.deployment = c->component.deployment,
                                  .stable_id = c->component.stable_id,
                                  .tickets = mk_component_tickets(&c->component, shown),
                                  .epoch = mk_reader_epoch(c->memory)};

    return mk_conv_open_datum(link, ret, "exec", &mk_exec_hello_type, &hello, cbs, owner);
}

static void client_open_conv(struct mk_client *c, struct mk_link *link)
{
    const int rv = mk_client_greet(c, link, &c->conv, &client_conv_cbs, c);

    c->peer = *mk_link_peer(link);
    c->heard_ns = c->oldest_ns = mk_now(c->env);
    if (rv != 0) {
        const struct mk_fault why = mk_fault_tagged(mk_strerror(rv), MK_TAG_OF(NONE));

        client_lose_member(c, MK_CLOSE_LOST, &why, /* lied= */ false);
    }
}

static bool client_signs(const struct mk_client_call *k)
{
    return k->client->component.trust.rule != MK_TRUST_ALL && !k->query;
}

static void client_send(struct mk_client *c)
{
    uint64_t now = mk_now(c->env);
    bool waiting = false, put_off = false;

    mk_list_each_of (struct mk_client_call, k, &c->calls, node) {
        put_off = put_off || k->put_off > 0;
        if (!k->with_member && !k->begun.is_held && k->again_ns <= now && !c->blocked &&
            !c->moving) {
            const bool signs = client_signs(k);

            if (!signs && mk_client_session_is_too_old(k)) {
                k->deadline_ns = now;
                continue;
            }
            if ((signs ? mk_signing_send(k) : mk_conv_send(c->conv, mk_buf_bytes(&k->request))) !=
                0) {
                c->blocked = true;
                continue;
            }
            if (!waiting) /* silence counts from the first question on */
                c->heard_ns = now;
            if (!waiting && !put_off)
                c->answered_ns = now;
            k->with_member = k->sent = true;
            k->exposed = k->exposed || !signs;
        }
        waiting = waiting || k->with_member;
    }
}

static struct mk_client_call *client_late_call(struct mk_client *c)
{
    uint64_t now = mk_now(c->env);

    mk_list_each_of (struct mk_client_call, call, &c->calls, node) {
        if (call->deadline_ns <= now)
            return call;
    }
    return NULL;
}

/* Callbacks may make new calls and may close the client: those made now are left alone. */
static void client_expire_calls(struct mk_client *c)
{
    struct mk_client_call *k;

    for (unsigned n = c->n_calls; n > 0 && !c->closed && (k = client_late_call(c)) != NULL; n--)
        mk_client_call_expire(k);
}

/* Everybody refused: no use in waiting for the deadline. */
static void client_refuse_calls(struct mk_client *c)
{
    struct mk_fault fault;
    int status = mk_chooser_why(&c->chooser, &fault);

    for (unsigned n = c->n_calls; n > 0 && !c->closed && !mk_list_empty(&c->calls); n--) {
        struct mk_client_call *k = mk_container_of(c->calls.next, struct mk_client_call, node);

        mk_client_session_give(c, k->session, /* known= */ false);
        k->session = NULL;
        if (status == MK_EREFUSED)
            mk_refusals_shut_out(k, &fault);
        else if (k->sent)
            mk_client_call_end_unanswered(k, MK_ETIMEDOUT, &fault);
        else
            mk_client_call_end(k, status, NULL, &fault);
    }
}

static struct mk_client_call *client_first_read(struct mk_client *c)
{
    mk_list_each_of (struct mk_client_call, k, &c->calls, node) {
        if (k->query || k->barrier)
            return k;
    }
    return NULL;
}

/* A command may have been applied before the marker, so it waits for the members' answer. */
static void client_retire_reads(struct mk_client *c)
{
    struct mk_fault fault = {MK_CARRY_RULE};
    struct mk_client_call *k;

    mk_fault_set_carried(&fault);
    mk_chooser_advise(&c->chooser, &fault);
    for (unsigned n = c->n_calls; n > 0 && !c->closed && (k = client_first_read(c)) != NULL; n--) {
        mk_client_session_give(c, k->session, /* known= */ false);
        k->session = NULL;
        mk_client_call_end(k, MK_ERETIRED, NULL, &fault);
    }
}

/* How long a member may be silent while calls wait: a stopped process should not cost its clients
 * more than an election. */
static uint64_t client_patience_ns(const struct mk_client *c)
{
    return SILENT_MS * MK_MS + mk_link_patience_ns(c->conv->link, 0, 2);
}

/* A large message that advances on the link holds up what the member says. */
static uint64_t client_silent_ns(const struct mk_client *c)
{
    return mk_max(c->heard_ns, mk_link_transfer_ns(c->conv->link)) + client_patience_ns(c);
}

static uint64_t client_stuck_ns(const struct mk_client *c)
{
    uint64_t since = c->answered_ns;

    if (client_bytes_out(c) >= MK_EXEC_LARGE)
        since = mk_max(since, mk_link_transfer_ns(c->conv->link));
    return since + (STUCK_MS << c->stuck) * MK_MS + client_patience_ns(c);
}

/* Of the calls that are for the member in use; or NULL. */
static struct mk_client_call *client_oldest(const struct mk_client *c)
{
    mk_list_each_of (struct mk_client_call, k, &c->calls, node) {
        if (!k->begun.is_held)
            return k;
    }
    return NULL;
}

/* A call with a short timeout keeps half of it for another member. The result is exact only if it
 * is not after until_ns, which saves a look at every member's link for each call. */
static uint64_t client_overdue_ns(struct mk_client *c, uint64_t until_ns)
{
    const struct mk_client_call *k = client_oldest(c);
    const unsigned most = client_signs(k) ? OVERDUE_SIGNED_DOUBLINGS : STUCK_DOUBLINGS;
    const unsigned trips = client_signs(k) ? OVERDUE_SIGNED_TRIPS : OVERDUE_TRIPS;
    const uint32_t ms = (uint32_t)mk_min(client_signs(k) ? OVERDUE_SIGNED_MS : OVERDUE_MS,
                                         mk_max(k->timeout_ms / 2, SILENT_MS));
    size_t bytes;

    if (c->oldest_ns + ms * MK_MS > until_ns)
        return UINT64_MAX;
    bytes = mk_max(client_bytes_out(c), k->request.n);
    return c->oldest_ns +
           (mk_chooser_patience_ns(&c->chooser, &c->peer, ms, trips)
            << mk_chooser_doublings(&c->chooser, k->overdue, most)) +
           (bytes >= MK_EXEC_LARGE ? bytes / MK_SLOW_LINE_BYTES_PER_MS * MK_MS : 0);
}

static void client_arm(struct mk_client *c)
{
    uint64_t at = UINT64_MAX, now = mk_now(c->env);

    mk_list_each_of (struct mk_client_call, k, &c->calls, node) {
        at = mk_min(at, k->deadline_ns);
        if (k->begun.is_held)
            at = mk_min(at, mk_begun_deadline(k));
        if (!k->with_member && k->again_ns > now)
            at = mk_min(at, k->again_ns);
    }
    if (c->conv == NULL && c->n_calls > 0)
        at = mk_min(at, mk_chooser_retry_ns(&c->chooser));
    else if (client_bytes_out(c) > 0)
        at = mk_min(at, mk_min(client_silent_ns(c), client_stuck_ns(c)));
    if (c->conv != NULL && client_oldest(c) != NULL)
        at = mk_min(at, client_overdue_ns(c, at));
    mk_timer_stop(&c->timer);
    if (at != UINT64_MAX)
        mk_timer_start(c->env, &c->timer, at);
}

/* The member that we use keeps calls waiting for too long, or says nothing at all. */
static void client_leave_stuck(struct mk_client *c)
{
    uint64_t now = mk_now(c->env);

    if (c->conv == NULL || client_bytes_out(c) == 0)
        return;
    if (now >= client_silent_ns(c)) {
        mk_client_drop_member(c, MK_CLOSE_NONE, "silent: no answer", /* lied= */ false);
    } else if (now >= client_stuck_ns(c)) {
        c->stuck += c->stuck < STUCK_DOUBLINGS;
        mk_client_drop_member(c, MK_CLOSE_NONE, "it is linked, but answers no request",
                              /* lied= */ false);
    }
}

/* The member keeps putting calls off and works on none, or keeps the oldest one for too long. */
static void client_leave_unhelpful(struct mk_client *c)
{
    struct mk_client_call *k = client_oldest(c);

    if (c->conv == NULL || k == NULL)
        return;
    if (mk_now(c->env) >= client_overdue_ns(c, mk_now(c->env))) {
        k->overdue++;
        c->oldest_ns = mk_now(c->env);
    } else if (k->put_off < 2 || client_bytes_out(c) > 0) {
        return;
    }
    if (mk_chooser_has_other(&c->chooser, &c->peer))
        mk_client_drop_member(c, MK_CLOSE_NONE,
                              k->put_off > 0 ? k->said.text : "it keeps a request waiting",
                              /* lied= */ false);
}

static void client_advance(struct mk_client *c)
{
    char detail[MK_REASON_MAX];
    struct mk_link *link;

    if (c->conv != NULL && !mk_chooser_still(&c->chooser, &c->peer, detail))
        mk_client_drop_member(c, MK_CLOSE_EXPIRED, detail, /* lied= */ false);
    if (c->conv != NULL && c->turned_away[0] != '\0')
        mk_client_drop_member(c, MK_CLOSE_NONE, c->turned_away, /* lied= */ false);
    mk_list_each_of (struct mk_client_call, k, &c->calls, node) {
        if (k->begun.is_held)
            mk_begun_advance(k);
    }
    client_expire_calls(c);
    if (c->stays && !c->closed)
        client_retire_reads(c);
    if (c->closed || c->n_calls == 0)
        return;
    mk_client_move(c);
    client_leave_stuck(c);
    client_leave_unhelpful(c);
    if (c->conv == NULL) {
        link = mk_chooser_pick(&c->chooser);
        if (link != NULL)
            client_open_conv(c, link);
        else if (mk_chooser_hopeless(&c->chooser))
            client_refuse_calls(c);
    }
    if (c->closed)
        return;
    if (c->conv != NULL)
        client_send(c);
    client_arm(c);
}

static void client_task_cb(struct mk_task *t)
{
    struct mk_client *c = mk_container_of(t, struct mk_client, task);

    mk_client_enter(c);
    client_advance(c);
    mk_client_leave(c);
}

static void client_timer_cb(struct mk_timer *t)
{
    client_task_cb(&mk_container_of(t, struct mk_client, timer)->task);
}

static void client_up_cb(struct mk_net_watch *w, struct mk_link *l)
{
    struct mk_client *c = mk_container_of(w, struct mk_client, watch);

    (void)l;
    mk_client_wake(c);
    mk_lookups_link_up(c);
    mk_polls_look_again(c);
}

/* --- calls ----------------------------------------------------------------------------------- */

int mk_client_call_start(struct mk_client *c, struct mk_call *user, struct mk_client_call **ret,
                         struct mk_bytes bytes, uint32_t timeout_ms)
{
    struct mk_client_call *k;

    if (c->closed)
        return MK_ECLOSED;
    if (bytes.n > MK_COMMAND_MAX)
        return MK_ELIMIT;
    if (c->n_calls >= MK_CALLS_MAX)
        return MK_EFULL;
    k = mk_alloc(sizeof *k);
    k->client = c;
    k->user = user;
    k->id = ++c->ids;
    k->timeout_ms = timeout_ms;
    k->began_ns = mk_now(c->env);
    k->deadline_ns = mk_clock(c->env) + timeout_ms * MK_MS; /* a callback may have taken long */
    if (c->n_calls == 0) {
        c->oldest_ns = k->began_ns;
        mk_chooser_forgive_unenrolled(&c->chooser);
    }
    user->impl = k;
    mk_list_add_tail(&c->calls, &k->node);
    c->n_calls++;
    mk_client_wake(c);
    *ret = k;
    return 0;
}

int mk_client_execute(struct mk_client *c, struct mk_call *user, struct mk_bytes command,
                      enum mk_want want, uint32_t timeout_ms)
{
    struct mk_client_call *k;
    int rv = mk_client_call_start(c, user, &k, command, timeout_ms);

    if (rv != 0)
        return rv;
    k->certified = want == MK_WANT_CERTIFIED;
    mk_client_session_use(k, mk_client_session_take(c), command);
    return 0;
}

int mk_client_barrier(struct mk_client *c, struct mk_call *user, const struct mk_id *surface,
                      uint32_t timeout_ms)
{
    int rv = c->component.trust.rule == MK_TRUST_ALL
                 ? MK_ENOTSUP
                 : mk_client_execute(c, user, MK_ID_BYTES(surface), MK_WANT_CERTIFIED, timeout_ms);

    if (rv == 0)
        ((struct mk_client_call *)user->impl)->barrier = true;
    return rv;
}

int mk_client_query(struct mk_client *c, struct mk_call *user, struct mk_bytes query,
                    enum mk_read read, uint32_t timeout_ms)
{
    struct mk_exec_request r = {.tag = mk_exec_request_Query};
    struct mk_client_call *k;
    int rv = mk_client_call_start(c, user, &k, query, timeout_ms);

    if (rv != 0)
        return rv;
    k->query = true;
    r.u.query = (struct mk_exec_query){.id = k->id, .read = (uint8_t)read, .query = query};
    mk_encode(&k->request, &mk_exec_request_type, &r);
    return 0;
}

/* --- open and close -------------------------------------------------------------------------- */

int mk_client_open(struct mk_env *e, struct mk_net *net, struct mk_client **ret,
                   const struct mk_component *component, struct mk_reader_memory *memory,
                   struct mk_client_report *report)
{
    struct mk_client *c = mk_alloc(sizeof *c);

    c->env = e;
    c->net = net;
    c->memory = memory;
    mk_component_copy(&c->component, component, &c->arena);
    c->receipts_id = mk_receipts_id(&c->component.stable_id);
    mk_chooser_init(&c->chooser, e, net, memory, &c->component, report, &c->task);
    mk_list_init(&c->calls);
    mk_list_init(&c->sessions);
    mk_list_init(&c->lookups);
    c->task.cb = client_task_cb;
    c->timer.cb = client_timer_cb;
    c->watch = (struct mk_net_watch){.up = client_up_cb};
    mk_net_watch(net, &c->watch);
    *ret = c;
    return 0;
}

void mk_client_inherit(struct mk_client *c, const struct mk_component *component,
                       struct mk_reader_memory *memory)
{
    struct mk_client_report *report = c->chooser.report;

    if (c->conv != NULL)
        mk_conv_close(c->conv, MK_CLOSE_NONE, NULL);
    client_leave_member(c);
    mk_direct_close(c);
    mk_list_each_of (struct mk_client_call, k, &c->calls, node) {
        mk_begun_release(k);
        k->inherited = (k->inherited || k->exposed) && !k->query && !k->barrier && !k->retired;
        k->exposed = k->retired = k->asks_time = k->may_be_held = k->cancels = false;
        k->tries = k->overdue = 0;
        k->said = (struct mk_fault){""};
        mk_buf_clear(&k->turned);
    }
    mk_receipt_run_done(&c->receipts);
    mk_buf_clear(&c->proven);
    if (c->time.is_fast) /* it went by the certificates of the old memory */
        mk_writer_time_forget(c);
    c->stuck = 0;
    c->memory = memory;
    mk_chooser_done(&c->chooser);
    mk_arena_done(&c->arena);
    mk_component_copy(&c->component, component, &c->arena);
    c->receipts_id = mk_receipts_id(&c->component.stable_id);
    mk_chooser_init(&c->chooser, c->env, c->net, memory, &c->component, report, &c->task);
    mk_lookups_inherit(c);
    mk_polls_inherit(c);
}

void mk_client_stay(struct mk_client *c)
{
    c->stays = true;
    mk_lookups_inherit(c);
    mk_polls_look_again(c);
    mk_client_wake(c);
}

bool mk_client_is_busy(const struct mk_client *c)
{
    mk_list_each_of (const struct mk_lookups, l, &c->lookups, node) {
        if (l->n_gets > 0)
            return true;
    }
    return c->n_calls > 0 || mk_polls_are_open(c);
}

void mk_client_trust(struct mk_client *c, const struct mk_trust *trust)
{
    c->component.trust = *trust;
}

void mk_client_close(struct mk_client *c)
{
    struct mk_fault fault;
    struct mk_list *at;

    if (c == NULL || c->closed)
        return;
    c->closed = true;
    mk_client_enter(c);
    if (c->conv != NULL)
        mk_conv_close(c->conv, MK_CLOSE_NONE, NULL);
    c->conv = NULL;
    mk_direct_close(c);
    mk_net_unwatch(&c->watch);
    mk_chooser_done(&c->chooser);
    mk_later_cancel(&c->task);
    mk_timer_stop(&c->timer);
    mk_fault(&fault, MK_ECANCELED, "%s", mk_strerror(MK_ECANCELED));
    while (!mk_list_empty(&c->calls))
        mk_client_call_end(mk_container_of(c->calls.next, struct mk_client_call, node),
                           MK_ECANCELED, NULL, &fault);
    mk_lookups_close(c);
    mk_polls_close(c);
    while ((at = mk_list_pop(&c->sessions)) != NULL)
        mk_free(mk_container_of(at, struct mk_client_session, node));
    mk_receipt_run_done(&c->receipts);
    mk_buf_done(&c->proven);
    mk_proof_pieces_done(&c->pieces);
    mk_arena_done(&c->arena);
    mk_client_leave(c);
}
