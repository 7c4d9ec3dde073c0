/* begun.c - a query that a member has begun to run stays with that member.
 *
 * A member that runs a slow query is as silent as a dead one, and the query would block the next
 * member too. So a member says when it begins a query of an author's. If the client then leaves it,
 * the other calls move on, and the query keeps the conversation:
 *
 *   the member answers      That is the outcome.
 *   the conversation ends   The same member is asked again. It keeps the outcome of a slow query,
 *                           and runs a query that has crashed it in a child process.
 *   neither, for too long   The member is dead. If the conversation ended after the query's
 *                           deadline, the query was the cause, and fails. Otherwise it may be
 *                           harmless, and goes to another member, once. */
#include "reader/client_int.h"

#include "base/assert.h"

#include <mosaik/values.h>

#define BEGUN_GRACE_MS 4000u  /* after the deadline, for the member to end the query or itself */
#define BEGUN_RETURN_MS 6000u /* for a member to restart */
#define BEGUN_RETRY_MS 100u
#define BEGUN_DEADLINE_MAX_MS 3600000u
#define BEGUN_LOSSES_MAX 2u

/* A query that has been quick was probably not the cause, so it keeps time for another member. */
static void begun_hold(struct mk_client_call *k, uint64_t ms)
{
    const uint64_t now = mk_now(k->client->env);
    uint64_t ns = ms * MK_MS;

    if (k->begun.was_quick)
        ns = mk_min(ns, mk_sub_sat(k->deadline_ns, now) / 2);
    k->begun.until_ns = now + ns;
}

void mk_begun_note(struct mk_client_call *k, const struct mk_peer *member, struct mk_bytes step)
{
    struct mk_reader in = {step.p, step.n};
    const uint64_t claimed_ms = mk_read_varint(&in);
    const uint64_t deadline_ms = mk_min(claimed_ms, BEGUN_DEADLINE_MAX_MS);

    k->begun.member = *member;
    k->begun.was_quick = mk_read_u8(&in) != 0;
    k->begun.runs = true;
    k->begun.late_ns = mk_now(k->client->env) + deadline_ms * MK_MS;
    begun_hold(k, deadline_ms + BEGUN_GRACE_MS);
}

void mk_begun_release(struct mk_client_call *k)
{
    if (k->begun.conv != NULL)
        mk_conv_close(k->begun.conv, MK_CLOSE_NONE, NULL);
    k->begun.conv = NULL;
    k->begun.is_held = k->begun.runs = false;
    if (k->client->begun == k)
        k->client->begun = NULL;
}

static void begun_move_on(struct mk_client_call *k)
{
    mk_begun_release(k);
    k->client->oldest_ns = mk_now(k->client->env);
    mk_client_wake(k->client);
}

static void begun_count_loss(struct mk_client_call *k, bool was_the_cause)
{
    k->begun.runs = false;
    k->begun.losses = was_the_cause ? BEGUN_LOSSES_MAX : k->begun.losses + 1;
}

static void begun_closed_cb(struct mk_conv *conv, unsigned close, const char *detail)
{
    struct mk_client_call *k = conv->owner;

    (void)close;
    (void)detail;
    mk_begun_lost(k);
}

void mk_begun_lost(struct mk_client_call *k)
{
    const uint64_t now = mk_now(k->client->env);

    k->begun.conv = NULL;
    k->begun.is_held = true;
    k->begun.ask_ns = now + BEGUN_RETRY_MS * MK_MS;
    if (k->begun.runs) {
        begun_count_loss(k, now >= k->begun.late_ns);
        begun_hold(k, k->begun.was_quick ? BEGUN_RETURN_MS / 2 : BEGUN_RETURN_MS);
    }
    mk_client_wake(k->client);
}

static void begun_conclude(struct mk_client_call *k, const struct mk_outcome *o)
{
    if (k->begun.losses >= BEGUN_LOSSES_MAX && mk_client_asks_again(o)) {
        k->begun.until_ns = 0;
        mk_client_wake(k->client);
        return;
    }
    begun_move_on(k);
    mk_client_conclude(k, o);
}

static void begun_message_cb(struct mk_conv *conv, struct mk_bytes bytes)
{
    struct mk_client_call *k = conv->owner;
    struct mk_client *c = k->client;
    struct mk_arena arena = {0};
    const struct mk_exec_answer *a = mk_decode_in(&arena, &mk_exec_answer_type, bytes);

    mk_client_enter(c);
    mk_conv_consumed(conv, bytes.n);
    if (a != NULL && a->id == k->id && a->step == MK_EXEC_STEP_BEGUN && !k->begun.runs) {
        mk_begun_note(k, &k->begun.member, a->outcome.answer);
        mk_client_wake(c);
    } else if (a != NULL && a->id == k->id && a->step == 0 && !k->begun.runs &&
               !k->begun.was_quick) {
        begun_hold(k, BEGUN_RETURN_MS); /* it is back, and catches up */
    } else if (a != NULL && a->id == k->id && a->step == 1) {
        begun_conclude(k, &a->outcome);
    }
    mk_arena_done(&arena);
    mk_client_leave(c);
}

static void begun_writable_cb(struct mk_conv *conv)
{
    (void)conv;
}

static const struct mk_conv_cbs begun_conv_cbs = {
    .message = begun_message_cb, .writable = begun_writable_cb, .closed = begun_closed_cb};

void mk_begun_keep(struct mk_client_call *k, struct mk_conv *conv)
{
    MK_ASSERT(k->query && k->begun.runs && k->begun.conv == NULL);
    k->begun.is_held = true;
    k->begun.conv = conv;
    conv->cbs = &begun_conv_cbs;
    conv->owner = k;
}

static void begun_ask_again(struct mk_client_call *k)
{
    struct mk_client *c = k->client;
    struct mk_link *link = mk_net_link(c->net, &k->begun.member);
    struct mk_exec_request *r;
    struct mk_arena arena = {0};

    k->begun.ask_ns = mk_now(c->env) + BEGUN_RETRY_MS * MK_MS;
    if (link == NULL || mk_client_greet(c, link, &k->begun.conv, &begun_conv_cbs, k) != 0)
        return;
    r = mk_decode_in(&arena, &mk_exec_request_type, mk_buf_bytes(&k->request));
    MK_ASSERT(r != NULL && r->tag == mk_exec_request_Query);
    r->u.query.read |= MK_READ_AGAIN | (k->begun.losses < BEGUN_LOSSES_MAX ? 0 : MK_READ_NO_RUN);
    (void)mk_conv_send(k->begun.conv, mk_encode_in(&arena, &mk_exec_request_type, r));
    mk_arena_done(&arena);
}

void mk_begun_advance(struct mk_client_call *k)
{
    const uint64_t now = mk_now(k->client->env);

    if (now >= k->begun.until_ns && k->begun.runs)
        begun_count_loss(k, /* was_the_cause= */ false);
    if (now >= k->begun.until_ns && k->begun.losses >= BEGUN_LOSSES_MAX)
        k->deadline_ns = now;
    else if (now >= k->begun.until_ns)
        begun_move_on(k);
    else if (k->begun.conv == NULL && now >= k->begun.ask_ns)
        begun_ask_again(k);
}

uint64_t mk_begun_deadline(const struct mk_client_call *k)
{
    return k->begun.conv != NULL ? k->begun.until_ns : mk_min(k->begun.until_ns, k->begun.ask_ns);
}

int mk_begun_why(const struct mk_client_call *k, struct mk_fault *ret)
{
    char hex[MK_ID_HEX];

    mk_peer_hex(&k->begun.member, hex);
    if (k->begun.losses >= BEGUN_LOSSES_MAX)
        return mk_fault_for(ret, MK_EREFUSED, MK_CAUSE_RULE_FAILED, MK_QUERY_LOST_TEXT " %.16s",
                            hex);
    return mk_fault(ret, MK_ETIMEDOUT,
                    "no answer within %u ms; member %.16s has begun to run this query",
                    k->timeout_ms, hex);
}
