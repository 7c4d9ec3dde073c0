/* lanes.c - runs the paced queries (pacing.h), one at a time. Each client has a queue, its lane,
 * and the lanes take turns.
 *
 * A module's query runs in slices, and stays BEGUN until the last. Queries and entries take turns:
 * neither begins while the other is suspended. */
#include "group/requests/lanes.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/slice.h"
#include "group/core/wake.h"
#include "state/revision.h"

#include <mosaik/cause.h>

#define LANES_WITHHELD_NS (5 * MK_MS) /* until the state is looked at again */

static struct mk_query_lane *lanes_of(struct mk_group *g, const struct mk_query *q)
{
    if (q->x != NULL)
        return &q->x->lane;
    return q->is_local ? &g->lanes.driver_lane : &g->lanes.members_lane;
}

static void lanes_leave(struct mk_group *g, struct mk_query *q)
{
    struct mk_query_lane *lane = lanes_of(g, q);

    mk_list_del(&q->in_lane);
    if (--lane->n == 0)
        mk_list_del(&lane->node);
    q->where = MK_QUERY_WAITS;
}

/* A query is charged also if it is cancelled, or a client could avoid the pauses by leaving. */
static void lanes_end_run(struct mk_group *g, struct mk_query *q)
{
    MK_ASSERT(g->lanes.begun == q);
    if (mk_state_is_queried(g->st))
        mk_state_cancel(g->st);
    if (q->has_started)
        q->was_slow = mk_pacing_end(g, &q->paced, mk_clock(g->env) - q->spent_ns);
    q->has_started = false;
    q->spent_ns = 0;
    g->lanes.begun = NULL;
}

static void lanes_evaluate_begun(void *group)
{
    struct mk_group *g = group;
    struct mk_query *q = g->lanes.begun;
    const struct mk_query_hooks *hooks = mk_pacing_hooks(g);

    if (hooks->set_risky != NULL)
        hooks->set_risky(mk_state_own_machine(g->st), mk_pacing_is_risky(g, &q->paced));
    hooks->set_sender(mk_state_own_machine(g->st), q->has_sender ? &q->paced.sender : NULL);
    mk_query_evaluate(g, MK_BYTES(q->p, q->n), &q->outcome);
    if (mk_fiber_is_cancelled())
        mk_buf_done(&q->outcome);
    hooks->set_sender(mk_state_own_machine(g->st), NULL);
}

static bool lanes_is_kept(const struct mk_group *g, uint64_t id, const struct mk_paced *q)
{
    const struct mk_kept_outcome *k = &g->lanes.kept;

    return k->outcome.n > 0 && k->id == id && k->arguments == q->by_arguments &&
           mk_peer_eq(&k->sender, &q->sender);
}

static void lanes_run_begun(struct mk_group *g, struct mk_query *q)
{
    struct mk_group_slice slice = mk_slice_begin(g);
    const bool has_ended = q->has_started
                               ? mk_state_continue_query(g->st, &slice.base)
                               : mk_state_begin_query(g->st, lanes_evaluate_begun, g, &slice.base);

    MK_ORDER_NOTIFY(g, MK_ORDER_COMPUTED);
    q->has_started = true;
    q->spent_ns += mk_slice_spent_ns(&slice);
    if (has_ended) {
        lanes_end_run(g, q);
        mk_query_conclude(g, q);
    } else {
        mk_pacing_suspend(g);
    }
}

bool mk_query_recall(struct mk_exec_conv *x, const struct mk_exec_query *request)
{
    struct mk_group *g = x->g;
    const struct mk_paced paced = mk_pacing_describe(mk_link_peer(x->conv->link), request->query);
    struct mk_fault why;

    if (lanes_is_kept(g, request->id, &paced) && !g->lanes.kept.is_vouch) {
        mk_exec_plain(x, request->id, 1, mk_buf_bytes(&g->lanes.kept.outcome));
        return true;
    }
    if ((request->read & MK_READ_NO_RUN) == 0)
        return false;
    mk_fault_for(&why, 0, MK_CAUSE_RULE_FAILED, MK_QUERY_LOST_TEXT " %.16s",
                 MK_HEX(mk_net_self(g->net)));
    mk_exec_fault(x, request->id, 1, MK_EREFUSED, &why);
    return true;
}

static void lanes_say_begun(struct mk_group *g, const struct mk_query *q)
{
    uint8_t bytes[16];
    struct mk_buf step = {.p = bytes, .cap = sizeof bytes}, b = {0};

    if (q->x == NULL || q->x->conv == NULL)
        return;
    mk_put_varint(&step, mk_pacing_hooks(g)->deadline_ms(mk_state_own_machine(g->st)));
    mk_buf_put_u8(&step, mk_pacing_was_quick(g, &q->paced));
    mk_outcome_put(&b, 0, "", MK_BYTES(NULL, 0), 0, mk_buf_bytes(&step));
    mk_exec_plain(q->x, q->id, MK_EXEC_STEP_BEGUN, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

/* A client asks again, and soon another member. The driver has no other, so its query waits. */
static void lanes_put_off(struct mk_group *g, struct mk_query *q, uint64_t rest_ns)
{
    struct mk_fault why;

    mk_fault(&why, 0, "busy: this query has been slow, so it is paused; try again in %llu s",
             (unsigned long long)((rest_ns + MK_S - 1) / MK_S));
    if (q->is_local)
        mk_group_wake(g);
    else
        mk_query_fail(g, q, MK_EFULL, why.text);
}

/* The first query of the next lane, which then goes to the back. */
static struct mk_query *lanes_take_ready(struct mk_group *g)
{
    struct mk_list *first = mk_list_pop(&g->lanes.ready);
    struct mk_query_lane *lane = mk_container_of(first, struct mk_query_lane, node);
    struct mk_query *q = mk_container_of(lane->queries.next, struct mk_query, in_lane);

    mk_list_add_tail(&g->lanes.ready, &lane->node);
    lanes_leave(g, q);
    return q;
}

/* Announces the next query. It runs in the loop's next turn, when the announcement has left. */
static void lanes_begin_next(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);
    const uint64_t next_ns = mk_query_must_wait(g) ? now + LANES_WITHHELD_NS : mk_pacing_next_ns(g);

    while (next_ns <= now && g->lanes.begun == NULL && !mk_list_empty(&g->lanes.ready)) {
        struct mk_query *q = lanes_take_ready(g);
        const uint64_t rest_ns = mk_pacing_rest_ns(g, &q->paced);

        if (rest_ns > 0) {
            lanes_put_off(g, q, rest_ns);
            continue;
        }
        if (lanes_is_kept(g, q->id, &q->paced)) /* a new client counts its ids from 1 again */
            mk_buf_clear(&g->lanes.kept.outcome);
        q->where = MK_QUERY_BEGUN;
        g->lanes.begun = q;
        mk_pacing_begin(g);
        lanes_say_begun(g, q);
    }
    if (g->lanes.begun != NULL || !mk_list_empty(&g->lanes.ready))
        mk_timer_start(g->env, &g->lanes.timer,
                       mk_state_is_queried(g->st) ? now : mk_max(now, next_ns));
}

/* The state may have changed since the query was announced, or been replaced since it started. */
static bool lanes_may_run(struct mk_group *g, const struct mk_query *q)
{
    if (q->has_started)
        return mk_state_is_queried(g->st);
    return !mk_query_must_wait(g) && q->index <= mk_state_index(g->st) &&
           (q->is_local || g->life.state != MK_GROUP_DAMAGED);
}

void mk_query_continue(struct mk_group *g)
{
    struct mk_query *q = g->lanes.begun;

    if (g->life.state == MK_GROUP_FAILED || g->query.n == 0)
        return;
    if (q != NULL && lanes_may_run(g, q)) {
        lanes_run_begun(g, q);
    } else if (q != NULL && mk_group_may(g, MK_INSPECT)) {
        lanes_end_run(g, q);
        mk_query_start_over(g, q);
    }
    lanes_begin_next(g);
}

static void lanes_timer_cb(struct mk_timer *t)
{
    mk_query_continue(mk_container_of(t, struct mk_group, lanes.timer));
}

void mk_lanes_add(struct mk_group *g, struct mk_query *q)
{
    struct mk_query_lane *lane = lanes_of(g, q);
    /* The first query after a pause may be slow again. */
    const bool goes_first =
        mk_pacing_next_ns(g) > mk_now(g->env) && mk_pacing_was_quick(g, &q->paced);

    if (lane->n++ == 0) {
        mk_list_init(&lane->queries);
        mk_list_add_tail(goes_first ? g->lanes.ready.next : &g->lanes.ready, &lane->node);
    }
    mk_list_add_tail(&lane->queries, &q->in_lane);
    q->where = MK_QUERY_READY;
    /* Nothing may be answered here, since the caller may be going through the list of all. */
    if (!g->lanes.timer.armed)
        mk_timer_start(g->env, &g->lanes.timer, mk_now(g->env));
}

void mk_lanes_remove(struct mk_group *g, struct mk_query *q)
{
    if (g->lanes.begun == q)
        lanes_end_run(g, q);
    if (q->where == MK_QUERY_READY)
        lanes_leave(g, q);
}

void mk_lanes_keep(struct mk_group *g, const struct mk_query *q, struct mk_bytes outcome)
{
    struct mk_kept_outcome *k = &g->lanes.kept;

    *k = (struct mk_kept_outcome){q->paced.sender, q->id, q->paced.by_arguments, k->outcome,
                                  q->polled.is_on};
    mk_buf_clear(&k->outcome);
    mk_buf_put(&k->outcome, outcome.p, outcome.n);
}

struct mk_bytes mk_lanes_kept_vouch(const struct mk_exec_conv *x,
                                    const struct mk_exec_poll *request)
{
    const struct mk_kept_outcome *k = &x->g->lanes.kept;
    const struct mk_paced paced = mk_pacing_describe(mk_link_peer(x->conv->link), request->query);

    return k->is_vouch && lanes_is_kept(x->g, request->id, &paced) ? mk_buf_bytes(&k->outcome)
                                                                   : MK_BYTES(NULL, 0);
}

void mk_lanes_init(struct mk_group *g)
{
    mk_list_init(&g->lanes.ready);
    g->lanes.timer.cb = lanes_timer_cb;
}

void mk_lanes_close(struct mk_group *g)
{
    mk_timer_stop(&g->lanes.timer);
    mk_buf_done(&g->lanes.kept.outcome);
}
