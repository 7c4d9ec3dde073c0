/* Reads. A weak one is answered from what is applied here. A linearizable one runs once
 * this member has applied all that was committed when it came. The ordering finds that index, or
 * has another member answer (core/order.h).
 *
 *   WAITS --> FORWARDED --> its answer
 *       \---> CONFIRMING --> APPLYING --> answer
 *
 * A change of role or link sends everything back to WAITS: a read can be repeated. A driver's query
 * to one member (ask.h) stays ASKED until that member answers or its time is up.
 *
 * An author's query is paced (lanes.c), and only the member that the client has asked runs it. A
 * follower asks the leader only up to where it must apply. So no member names a sender to another,
 * and a change of leader repeats nothing.
 *
 *   FORWARDED --> APPLYING --> READY --> BEGUN (the client is told) --> answer
 *
 * After an expensive run, the state may be shown only once a quorum has the same result. Under a
 * steady flow of such runs that is never true of the newest state. So the query runs at once, and
 * its answer is HELD until the state that it saw is agreed. */
#include "group/requests/query.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/present.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/requests/ask.h"
#include "group/requests/exec.h"
#include "group/requests/lanes.h"
#include "group/requests/pacing.h"
#include "group/requests/polled.h"
#include "reader/newest.h"
#include "state/retirement.h"
#include "state/revision.h"

#include <internal/cause.h>
#include <mosaik/values.h>
#include <string.h>

#define QUERY_LIFE_NS (10 * MK_S)
#define QUERY_RETRY_NS (100 * MK_MS) /* and the client is told that it waits */
#define QUERY_HELD_NS (3 * MK_S)     /* a client would soon take a begun query for lost (begun.c) */
#define QUERY_HELD_BYTES (16u << 20) /* of held answers, above which no further query runs */
#define QUERIES_MAX 65536u

static void query_answer_member(struct mk_member *m, uint64_t id, struct mk_bytes outcome)
{
    uint8_t head[16];
    struct mk_buf h = {.p = head, .cap = sizeof head};
    struct mk_bytes parts[2];

    mk_put_varint(&h, mk_member_message_Forwarded);
    mk_put_varint(&h, id);
    parts[0] = mk_buf_bytes(&h);
    parts[1] = outcome;
    mk_member_put(m, parts, 2);
}

static void query_answer_to(struct mk_exec_conv *x, struct mk_member *m, uint64_t id,
                            struct mk_bytes outcome)
{
    if (x != NULL)
        mk_exec_plain(x, id, 1, outcome);
    else
        query_answer_member(m, id, outcome);
}

/* The result is given. */
static struct mk_buf query_take_outcome(struct mk_group *g, struct mk_query *q)
{
    const struct mk_buf outcome = q->outcome;

    MK_ASSERT(g->query.held_bytes >= outcome.n);
    g->query.held_bytes -= outcome.n;
    q->outcome = (struct mk_buf){0};
    return outcome;
}

static void query_drop_outcome(struct mk_group *g, struct mk_query *q)
{
    struct mk_buf outcome = query_take_outcome(g, q);

    mk_buf_done(&outcome);
}

void mk_query_drop(struct mk_group *g, struct mk_query *q)
{
    mk_lanes_remove(g, q);
    if (q->polled.is_on)
        mk_polled_remove(g, q);
    query_drop_outcome(g, q);
    if (q->x != NULL)
        q->x->n_waiting--;
    if (q->ask != NULL)
        q->ask->impl = NULL;
    g->query.n--;
    mk_list_del(&q->node);
    mk_free(q);
}

static void query_end_ask(struct mk_group *g, struct mk_query *q, int status,
                          struct mk_bytes answer)
{
    struct mk_ask *x = q->ask;

    mk_query_drop(g, q);
    if (x != NULL)
        x->cb(x, status, answer);
}

static void query_answer_driver(struct mk_group *g, struct mk_query *q, struct mk_bytes outcome)
{
    struct mk_arena arena = {0};
    const struct mk_outcome *o = mk_decode_in(&arena, &mk_outcome_type, outcome);

    MK_ASSERT(o != NULL);
    query_end_ask(g, q, -(int)o->status, o->status == 0 ? o->answer : mk_str_bytes(o->rule));
    mk_arena_done(&arena);
}

static void query_answer(struct mk_group *g, struct mk_query *q, struct mk_bytes outcome)
{
    struct mk_exec_conv *x = q->x;
    struct mk_member *m = q->m;
    uint64_t id = q->id;

    if (q->is_local) {
        query_answer_driver(g, q, outcome);
        return;
    }
    mk_query_drop(g, q);
    query_answer_to(x, m, id, outcome);
}

static void query_fail_for(struct mk_group *g, struct mk_query *q, int err, const char *text,
                           struct mk_cause_tag cause)
{
    struct mk_buf b = {0};

    if (q->where == MK_QUERY_ASKED) {
        query_end_ask(g, q, err, MK_BYTES(NULL, 0));
        return;
    }
    mk_outcome_put_tagged(&b, err, text, cause);
    query_answer(g, q, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

void mk_query_fail(struct mk_group *g, struct mk_query *q, int err, const char *text)
{
    query_fail_for(g, q, err, text, MK_TAG_OF(NONE));
}

int mk_query_check_retired(const struct mk_group *g, struct mk_fault *reterr)
{
    if (g->operate.tick_reached)
        return mk_retired_fault(reterr, mk_state_marker(g->st));
    return mk_state_over(g->st) ? mk_state_retired_fault(g->st, reterr) : 0;
}

void mk_query_evaluate(struct mk_group *g, struct mk_bytes query, struct mk_buf *outcome)
{
    struct mk_buf answer = {0};
    struct mk_fault f = {{0}};
    int rv = mk_query_check_retired(g, &f);

    if (rv == 0)
        rv = mk_state_query(g->st, query, &answer, &f);
    if (rv == 0 && answer.n > MK_ANSWER_MAX)
        rv = mk_fault(&f, MK_ELIMIT, "the answer is over %u bytes", MK_ANSWER_MAX);
    if (rv == 0) {
        mk_outcome_plain(outcome, 0, "");
        outcome->n--; /* an empty answer's length */
        mk_put_varint(outcome, answer.n);
        mk_buf_put(outcome, answer.p, answer.n);
    } else {
        const bool has_text = f.text[0] != 0 || mk_fault_cause(&f) == MK_CAUSE_RULE;

        mk_outcome_put_tagged(outcome, rv, has_text ? f.text : mk_strerror(rv),
                              mk_cause_tag_of(&f));
    }
    mk_buf_done(&answer);
}

/* The surface that a query for the newest commit names; NULL: it is another query. */
static const struct mk_surface *query_newest_surface(struct mk_group *g, struct mk_id *ret_id,
                                                     struct mk_bytes query)
{
    const size_t prefix = sizeof MK_QUERY_NEWEST - 1;

    if (query.n != prefix + sizeof ret_id->b || memcmp(query.p, MK_QUERY_NEWEST, prefix) != 0)
        return NULL;
    memcpy(ret_id->b, query.p + prefix, sizeof ret_id->b);
    return mk_surfaces_find(mk_state_surfaces(g->st), ret_id);
}

/* false: it is a query for the machine. */
static bool query_newest(struct mk_group *g, struct mk_bytes query, struct mk_buf *outcome)
{
    struct mk_commit_ref last;
    const struct mk_surface *s = query_newest_surface(g, &last.surface, query);

    if (s == NULL)
        return false;
    last.index = s->index;
    last.commit = MK_ZERO_ID; /* the ACL may keep this surface from the client */
    mk_encode(outcome, &mk_outcome_type, &(struct mk_outcome){.commits = {&last, 1}});
    return true;
}

static bool query_asks_index(const struct mk_query *q)
{
    return q->m != NULL && q->read != MK_READ_WEAK &&
           mk_bytes_eq(MK_BYTES(q->p, q->n), mk_str_bytes(QUERY_INDEX));
}

/* The follower would otherwise learn of that commit some milliseconds later. */
static void query_index(struct mk_group *g, const struct mk_query *q, struct mk_buf *outcome)
{
    uint8_t bytes[16];
    struct mk_buf index = {.p = bytes, .cap = sizeof bytes};

    MK_ORDER_NOTIFY(g, MK_ORDER_MEMBER_READS, q->m);
    mk_group_wake(g);
    mk_put_varint(&index, q->index);
    mk_outcome_put(outcome, 0, "", MK_BYTES(NULL, 0), 0, mk_buf_bytes(&index));
}

/* --- held answers ----------------------------------------------------------------------------- */

/* A state in doubt will probably be undone, so it is not worth a run. */
bool mk_query_must_wait(const struct mk_group *g)
{
    if (!mk_group_may(g, MK_SERVE))
        return true;
    return mk_group_withholds(g) && (!mk_group_may(g, MK_INSPECT) || !mk_group_may_show(g, 0) ||
                                     g->query.held_bytes >= QUERY_HELD_BYTES);
}

static void query_release(struct mk_group *g, struct mk_query *q)
{
    struct mk_buf b = query_take_outcome(g, q);

    mk_shown_up_to(g, q->ran_at);
    if (q->was_slow && q->x != NULL && !q->polled.is_on)
        mk_lanes_keep(g, q, mk_buf_bytes(&b));
    if (!q->polled.is_on)
        query_answer(g, q, mk_buf_bytes(&b));
    else if (!mk_polled_answer(g, q, mk_buf_bytes(&b)))
        mk_query_drop(g, q);
    mk_buf_done(&b);
}

void mk_query_conclude(struct mk_group *g, struct mk_query *q)
{
    q->where = MK_QUERY_HELD;
    q->ran_at = mk_state_index(g->st);
    q->ran_ns = mk_now(g->env);
    q->needed = mk_group_show_needs(g);
    g->query.held_bytes += q->outcome.n;
    if (q->polled.is_on)
        mk_polled_note_run(g, q);
    if (!mk_group_withholds(g))
        query_release(g, q);
}

/* A client that was told of the run asks again itself, so that no query runs twice unannounced. */
void mk_query_start_over(struct mk_group *g, struct mk_query *q)
{
    query_drop_outcome(g, q);
    q->where = MK_QUERY_WAITS;
    mk_group_wake(g);
    if ((q->is_paced && !q->is_local) || q->polled.is_on)
        mk_query_fail(g, q, MK_ENOTLEADER, "this member cannot show its state at present");
}

void mk_query_answer_held(struct mk_group *g)
{
    if (g->query.held_bytes == 0)
        return;
    mk_list_each_of (struct mk_query, q, &g->query.all, node) {
        if (q->where != MK_QUERY_HELD)
            continue;
        if (mk_group_may_show(g, q->needed))
            query_release(g, q);
        else if (q->is_paced && q->x != NULL && mk_now(g->env) >= q->ran_ns + QUERY_HELD_NS)
            mk_query_start_over(g, q);
    }
}

void mk_query_forget_held(struct mk_group *g)
{
    mk_list_each_of (struct mk_query, q, &g->query.all, node) {
        if (q->where == MK_QUERY_HELD)
            mk_query_start_over(g, q);
    }
}

/* --- running ---------------------------------------------------------------------------------- */

void mk_query_run(struct mk_group *g, struct mk_query *q)
{
    struct mk_buf b = {0};

    if (q->is_paced) {
        mk_lanes_add(g, q);
    } else if (query_asks_index(q)) {
        query_index(g, q, &b);
        query_answer(g, q, mk_buf_bytes(&b));
    } else if (!mk_query_must_wait(g)) { /* else it is tried again */
        if (!query_newest(g, MK_BYTES(q->p, q->n), &q->outcome))
            mk_query_evaluate(g, MK_BYTES(q->p, q->n), &q->outcome);
        mk_query_conclude(g, q);
    }
    mk_buf_done(&b);
}

/* The state is recent enough for q, but its time may not be. */
static void query_reached(struct mk_group *g, struct mk_query *q)
{
    if (q->is_paced && mk_present_holds_query(g))
        q->where = MK_QUERY_APPLYING;
    else if (!q->polled.is_on || !mk_polled_takes_over(g, q))
        mk_query_run(g, q);
}

/* --- finding its way -------------------------------------------------------------------- */

static void query_route(struct mk_group *g, struct mk_query *q)
{
    if (q->where == MK_QUERY_ASKED || q->where == MK_QUERY_READY || q->where == MK_QUERY_BEGUN ||
        q->where == MK_QUERY_HELD || q->where == MK_QUERY_DEFERRED ||
        q->where == MK_QUERY_FOLLOWING)
        return;
    q->where = MK_QUERY_WAITS;
    if (q->read == MK_READ_WEAK)
        query_reached(g, q);
    else if (mk_polled_is_recent(g, q))
        mk_query_readable(g, q, mk_state_index(g->st));
    else
        g->ordering->read(g, q);
}

static struct mk_query *query_new(struct mk_group *g, enum mk_read read, struct mk_bytes query)
{
    struct mk_query *q = mk_alloc(sizeof *q + query.n);

    q->read = read;
    q->since_ns = mk_now(g->env);
    q->n = query.n;
    for (size_t i = 0; i < query.n; i++)
        q->p[i] = query.p[i];
    mk_list_add_tail(&g->query.all, &q->node);
    g->query.n++;
    return q;
}

/* sender is the peer of the link. A member that forwards a query does not speak for its client. */
void mk_query_begin(struct mk_group *g, struct mk_query *q, const struct mk_peer *sender)
{
    const struct mk_query_hooks *hooks = mk_pacing_hooks(g);
    const struct mk_bytes query = MK_BYTES(q->p, q->n);
    struct mk_id surface;

    q->is_paced = hooks != NULL && !query_asks_index(q) && !q->polled.begins &&
                  (q->read == MK_READ_WEAK || query_newest_surface(g, &surface, query) == NULL);
    if (q->is_paced) {
        q->has_sender = q->m == NULL || q->read == MK_READ_WEAK;
        q->paced = mk_pacing_describe(sender, query);
        (void)mk_present_request(g);
    }
    query_route(g, q);
}

struct mk_query *mk_query_add(struct mk_exec_conv *x, uint64_t id, struct mk_bytes query)
{
    struct mk_query *q;

    if (x->g->query.n >= QUERIES_MAX)
        return NULL;
    q = query_new(x->g, MK_READ_LINEAR, query);
    q->x = x;
    q->id = id;
    x->n_waiting++;
    return q;
}

void mk_query_start(struct mk_group *g, struct mk_exec_conv *x, struct mk_member *m, uint64_t id,
                    enum mk_read read, struct mk_bytes query)
{
    struct mk_buf b = {0};
    struct mk_query *q;
    bool at_once;

    if (read == MK_READ_WEAK && x != NULL && g->restored.listens)
        read = MK_READ_LINEAR; /* nothing is applied yet, and the log may be outdated */
    at_once =
        read == MK_READ_WEAK &&
        ((mk_pacing_hooks(g) == NULL && mk_group_may(g, MK_INSPECT) && mk_group_may(g, MK_SERVE)) ||
         g->life.state == MK_GROUP_DAMAGED);
    if (at_once || g->query.n >= QUERIES_MAX) {
        if (g->life.state == MK_GROUP_DAMAGED)
            mk_outcome_put_tagged(&b, MK_ENOTLEADER, g->notices.damage, MK_TAG_OF(NONE));
        else if (!at_once)
            mk_outcome_put_tagged(&b, MK_EFULL, MK_QUERY_FULL_TEXT, MK_TAG_OF(NONE));
        else
            mk_query_evaluate(g, query, &b);
        query_answer_to(x, m, id, mk_buf_bytes(&b));
        mk_buf_done(&b);
        return;
    }
    q = query_new(g, read, query);
    q->x = x;
    q->m = m;
    q->id = id;
    if (x != NULL)
        x->n_waiting++;
    mk_query_begin(g, q, x != NULL ? mk_link_peer(x->conv->link) : &m->peer);
}

int mk_group_query(struct mk_group *g, struct mk_ask *x, struct mk_bytes query)
{
    struct mk_query *q;

    MK_ASSERT(mk_pacing_hooks(g) != NULL);
    if (g->life.state == MK_GROUP_FAILED)
        return MK_ECLOSED;
    x->impl = q = query_new(g, MK_READ_WEAK, query);
    q->ask = x;
    q->is_local = true;
    mk_query_begin(g, q, mk_net_self(g->net));
    return 0;
}

int mk_group_ask(struct mk_group *g, struct mk_ask *x, const struct mk_peer *member,
                 struct mk_bytes query)
{
    struct mk_member_message msg = {.tag = mk_member_message_Forward};
    struct mk_member *m = mk_member_of_peer(g, member);
    struct mk_query *q;

    if (query.n > MK_COMMAND_MAX)
        return MK_ELIMIT;
    msg.u.forward = (struct mk_forward){mk_members_forward_id(g),
                                        MK_FORWARD_ASK,
                                        {.sender = *mk_net_self(g->net), .command = query}};
    if (m == NULL || !m->up || !mk_member_send(m, &msg))
        return MK_EUNREACHABLE;
    x->impl = q = mk_alloc(sizeof *q);
    q->ask = x;
    q->asked = m;
    q->where = MK_QUERY_ASKED;
    q->forward_id = msg.u.forward.id;
    q->since_ns = mk_now(g->env);
    mk_list_add_tail(&g->query.all, &q->node);
    g->query.n++;
    mk_group_wake(g);
    return 0;
}

void mk_ask_cancel(struct mk_ask *x)
{
    struct mk_query *q = x->impl;

    if (q != NULL)
        q->ask = NULL;
    x->impl = NULL;
}

/* --- events -------------------------------------------------------------------------------- */

void mk_query_applied(struct mk_group *g)
{
    mk_list_each_of (struct mk_query, q, &g->query.all, node) {
        if (q->where == MK_QUERY_APPLYING && q->index <= mk_state_index(g->st))
            query_reached(g, q);
    }
}

void mk_query_readable(struct mk_group *g, struct mk_query *q, uint64_t index)
{
    q->where = MK_QUERY_APPLYING;
    q->index = index;
    if (index <= mk_state_index(g->st))
        query_reached(g, q);
}

static void query_await_index(struct mk_group *g, struct mk_query *q, struct mk_bytes answer)
{
    struct mk_reader in = {answer.p, answer.n};
    const uint64_t index = mk_read_varint(&in);

    if (in.failed)
        q->where = MK_QUERY_WAITS;
    else
        mk_query_readable(g, q, index);
}

void mk_query_forwarded(struct mk_member *from, uint64_t id, const struct mk_outcome *outcome)
{
    struct mk_group *g = from->g;
    struct mk_buf b = {0};

    mk_list_each_of (struct mk_query, q, &g->query.all, node) {
        if ((q->where != MK_QUERY_FORWARDED && q->where != MK_QUERY_ASKED) || q->forward_id != id ||
            q->asked != from)
            continue;
        if (q->where == MK_QUERY_ASKED) {
            query_end_ask(g, q, (int)(0u - outcome->status), outcome->answer);
            break;
        }
        if (outcome->status == (uint32_t)-MK_ENOTLEADER) {
            q->where = MK_QUERY_WAITS;
            break;
        }
        if (q->wants_index && outcome->status == 0) {
            query_await_index(g, q, outcome->answer);
            break;
        }
        mk_encode(&b, &mk_outcome_type, outcome);
        MK_ASSERT(!q->polled.is_on || outcome->status != 0);
        query_answer(g, q, mk_buf_bytes(&b));
        break;
    }
    mk_buf_done(&b);
}

void mk_query_role_changed(struct mk_group *g)
{
    mk_list_each_of (struct mk_query, q, &g->query.all, node)
        query_route(g, q);
}

static const struct mk_fault *query_why(const struct mk_group *g, const struct mk_query *q,
                                        const struct mk_fault *otherwise)
{
    static const struct mk_fault applying = {"busy: it waits for a rule that is still running"};
    static const struct mk_fault unagreed = {
        "the members have not yet agreed on the result of a slow or failed rule"};
    static const struct mk_fault queued = {"busy: it waits behind slow queries"};
    static const struct mk_fault compared = {"it waits for the other members to answer alike"};

    if (mk_group_is(g, MK_RESTRAINT_APPLYING))
        return &applying;
    if (mk_group_withholds(g))
        return &unagreed;
    if (q->where == MK_QUERY_DEFERRED || q->where == MK_QUERY_FOLLOWING)
        return &compared;
    return q->where == MK_QUERY_READY || q->where == MK_QUERY_BEGUN ? &queued : otherwise;
}

void mk_query_turn(struct mk_group *g, const struct mk_fault *why)
{
    uint64_t now = mk_now(g->env);
    unsigned said = 0;

    g->query.due_ns = now + QUERY_RETRY_NS;
    mk_list_each_of (struct mk_query, q, &g->query.all, node) {
        if (now >= q->since_ns + QUERY_LIFE_NS && !mk_exec_in_time(g, q->since_ns) &&
            !q->is_local && q->where != MK_QUERY_BEGUN)
            query_fail_for(g, q, MK_ETIMEDOUT, query_why(g, q, why)->text,
                           mk_cause_tag_of(query_why(g, q, why)));
        else if (q->where == MK_QUERY_WAITS)
            query_route(g, q);
        else if (q->where == MK_QUERY_APPLYING && q->is_paced && q->index <= mk_state_index(g->st))
            query_reached(g, q); /* no entry comes if the awaited readings are missing */
    }
    mk_list_each_of (struct mk_query, q, &g->query.all, node) {
        if (now < q->since_ns + QUERY_RETRY_NS)
            break;
        if (q->x != NULL)
            mk_exec_say_fault(q->x, q->id, said++, query_why(g, q, why),
                              mk_exec_in_time(g, q->since_ns));
    }
}

uint64_t mk_query_deadline(const struct mk_group *g)
{
    return mk_list_empty(&g->query.all) ? UINT64_MAX : g->query.due_ns;
}

void mk_query_forget(struct mk_group *g, const struct mk_exec_conv *x, struct mk_member *m)
{
    if (m != NULL)
        mk_pacing_member_down(m);
    mk_list_each_of (struct mk_query, q, &g->query.all, node) {
        if (q->where != MK_QUERY_ASKED && q->x == x && q->m == m)
            mk_query_drop(g, q);
    }
}

void mk_query_init(struct mk_group *g)
{
    mk_list_init(&g->query.all);
    mk_lanes_init(g);
    mk_polled_init(g);
}

void mk_query_close(struct mk_group *g)
{
    mk_list_each_of (struct mk_query, q, &g->query.all, node) {
        if (q->is_local)
            mk_query_fail(g, q, MK_ECANCELED, "the member is stopping or starting over");
        else
            mk_query_drop(g, q);
    }
    mk_lanes_close(g);
    mk_pacing_close(g);
}
