/* throttle.c - see throttle.h. */
#include "group/requests/throttle.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/requests/costs.h"
#include "group/requests/exec.h"
#include "group/requests/pacing.h"
#include "group/requests/pending.h"
#include "state/writes.h"

#include <mosaik/cause.h>

#define THROTTLE_WINDOW_NS (100 * MK_MS)
#define THROTTLE_TRIPS 4U /* that the window grows by, so that distance costs no throughput */
#define THROTTLE_WRITE_NS (250 * MK_MS) /* of commands under one signature */
#define THROTTLE_WAIT_NS MK_S /* a client does not say when it gives up, so it must ask again */
#define THROTTLE_QUEUE_BYTES (MK_PROPOSED_MAX / 2)
#define THROTTLE_ABSENT_MAX 1024U

/* One sender's waiting commands. A client that waits tries the other members meanwhile. So a queue
 * that has emptied without being served is kept as absent, and its sender returns to its place. */
struct mk_throttle_queue {
    struct mk_table_node by_sender;
    struct mk_list node; /* in `waiting` or `absent` */
    struct mk_list commands;
    struct mk_peer sender;
    size_t bytes;
    uint64_t start, finish; /* of its next command, in virtual time */
};

struct mk_throttle {
    struct mk_costs costs;
    uint64_t began_ns;   /* of the entry that is being applied */
    uint64_t charged_ns; /* for admitted commands that are still pending */
    uint64_t orphans_ns; /* for those that are not, */
    uint64_t orphans_at; /* until this entry is applied */
    uint64_t virtual_time;
    struct mk_table queues;
    struct mk_list waiting; /* by finish */
    struct mk_list absent;  /* the oldest first */
    unsigned n_absent;
    const struct mk_pending *of_operator; /* admitted outside the window; or NULL */
    uint64_t operator_at; /* if that became an orphan, the next one waits for this entry */
};

static struct mk_throttle *throttle_of(struct mk_group *g)
{
    struct mk_throttle *t = g->throttle.active;

    if (t == NULL) {
        t = g->throttle.active = mk_alloc(sizeof *t);
        t->queues.seed = g->pending.table.seed;
        mk_list_init(&t->waiting);
        mk_list_init(&t->absent);
    }
    return t;
}

/* --- the window ------------------------------------------------------------------------------- */

static struct mk_bytes throttle_entry(const struct mk_pending *p)
{
    return MK_BYTES(p->input.entry->p, p->input.entry->n);
}

static uint64_t throttle_cost_ns(struct mk_group *g, const struct mk_pending *p)
{
    return mk_costs_estimate_ns(&g->throttle.active->costs, throttle_entry(p), mk_now(g->env));
}

static uint64_t throttle_last_entry(const struct mk_group *g)
{
    return g->order.is_open ? mk_order_index(g, MK_ORDER_LAST) : 0;
}

/* A new leader may have shortened the log. */
static bool throttle_has_applied(const struct mk_group *g, uint64_t index)
{
    return mk_state_index(g->st) >= mk_min(index, throttle_last_entry(g));
}

static bool throttle_has_room(struct mk_group *g)
{
    struct mk_throttle *t = g->throttle.active;
    const struct mk_link *l;

    if (t->orphans_ns > 0 && throttle_has_applied(g, t->orphans_at))
        t->orphans_ns = 0;
    if (t->charged_ns + t->orphans_ns < THROTTLE_WINDOW_NS)
        return true;
    l = mk_members_majority_link(g);
    return l != NULL && t->charged_ns + t->orphans_ns <
                            THROTTLE_WINDOW_NS + THROTTLE_TRIPS * MK_MS * mk_link_least_rtt_ms(l);
}

static void throttle_charge(struct mk_group *g, struct mk_pending *p)
{
    p->throttled.is_admitted = true;
    p->throttled.charged_ns = throttle_cost_ns(g, p);
    g->throttle.active->charged_ns += p->throttled.charged_ns;
}

/* --- the senders' queues ---------------------------------------------------------------------- */

static struct mk_throttle_queue *throttle_queue_at(struct mk_list *node)
{
    return mk_container_of(node, struct mk_throttle_queue, node);
}

static struct mk_pending *throttle_first(const struct mk_throttle_queue *q)
{
    return mk_container_of(q->commands.next, struct mk_pending, throttled.node);
}

static void throttle_queue_free(struct mk_throttle *t, struct mk_throttle_queue *q)
{
    MK_ASSERT(q->bytes == 0);
    t->n_absent--;
    mk_list_del(&q->node);
    mk_table_del(&t->queues, &q->by_sender);
    mk_free(q);
}

/* A new one is absent. */
static struct mk_throttle_queue *throttle_queue_of(struct mk_throttle *t,
                                                   const struct mk_peer *sender)
{
    const uint64_t hash = mk_table_hash(&t->queues, sender, 0, 0);
    struct mk_throttle_queue *q;

    for (struct mk_table_node *n = mk_table_first(&t->queues, hash); n; n = mk_table_next(n)) {
        q = mk_container_of(n, struct mk_throttle_queue, by_sender);
        if (mk_peer_eq(&q->sender, sender))
            return q;
    }
    if (t->n_absent >= THROTTLE_ABSENT_MAX)
        throttle_queue_free(t, throttle_queue_at(t->absent.next));
    q = mk_alloc(sizeof *q);
    q->sender = *sender;
    q->start = t->virtual_time;
    mk_list_init(&q->commands);
    mk_list_add_tail(&t->absent, &q->node);
    t->n_absent++;
    mk_table_add(&t->queues, &q->by_sender, hash);
    return q;
}

/* Its first command has changed. */
static void throttle_schedule(struct mk_group *g, struct mk_throttle_queue *q)
{
    struct mk_throttle *t = g->throttle.active;
    struct mk_list *before = &t->waiting;

    mk_list_del(&q->node);
    if (mk_list_empty(&q->commands)) {
        mk_list_add_tail(&t->absent, &q->node);
        t->n_absent++;
        return;
    }
    q->finish = q->start + throttle_cost_ns(g, throttle_first(q));
    while (before->prev != &t->waiting && throttle_queue_at(before->prev)->finish > q->finish)
        before = before->prev;
    mk_list_add_tail(before, &q->node);
}

static void throttle_enqueue(struct mk_group *g, struct mk_pending *p)
{
    struct mk_throttle *t = g->throttle.active;
    struct mk_throttle_queue *q = throttle_queue_of(t, &p->sender);

    p->throttled.queue = q;
    q->bytes += p->input.entry->n;
    mk_list_add_tail(&q->commands, &p->throttled.node);
    if (throttle_first(q) == p) {
        t->n_absent--;
        throttle_schedule(g, q);
    }
    mk_group_wake(g);
}

static void throttle_dequeue(struct mk_group *g, struct mk_pending *p)
{
    struct mk_throttle_queue *q = p->throttled.queue;
    bool was_first;

    if (q == NULL)
        return;
    was_first = throttle_first(q) == p;
    p->throttled.queue = NULL;
    q->bytes -= p->input.entry->n;
    mk_list_del(&p->throttled.node);
    if (was_first)
        throttle_schedule(g, q);
}

/* --- admission -------------------------------------------------------------------------------- */

static bool throttle_applies_to(const struct mk_group *g, const struct mk_pending *p)
{
    if (p->throttled.is_admitted || mk_pacing_hooks(g) == NULL || p->is_barrier)
        return false;
    mk_list_each_of (const struct mk_waiter, w, &p->waiters, node) {
        if (w->kind != MK_WAITER_CLIENT)
            return false;
    }
    return true;
}

/* A Write is applied as a whole. A client that is told `busy` signs its commands singly. */
static bool throttle_must_split(struct mk_group *g, const struct mk_pending *p)
{
    const struct mk_conv *c =
        mk_container_of(p->waiters.next, struct mk_waiter, node)->client->conv;
    const struct mk_bytes entry = throttle_entry(p);

    return mk_entry_weight(entry) > 1 && c != NULL &&
           mk_costs_measured_ns(&g->throttle.active->costs, entry, mk_now(g->env)) >
               THROTTLE_WRITE_NS &&
           !mk_costs_is_repeat(g->st, &p->sender, entry);
}

static int throttle_exempt(struct mk_group *g, struct mk_pending *p)
{
    throttle_dequeue(g, p);
    p->throttled.is_admitted = true;
    return 0;
}

static int throttle_busy(struct mk_fault *reterr)
{
    return mk_fault_for(
        reterr, MK_EFULL, MK_CAUSE_BUSY,
        "busy: commands come faster than the rules run; send fewer, or wait longer");
}

int mk_throttle_admit(struct mk_group *g, struct mk_pending *p, struct mk_fault *reterr)
{
    const bool is_new = p->throttled.queue == NULL;
    struct mk_throttle *t;

    if (!throttle_applies_to(g, p))
        return throttle_exempt(g, p);
    if (mk_list_empty(&p->waiters))
        return mk_fault(reterr, MK_ECANCELED, "nobody waits for it");
    t = throttle_of(g);
    if (throttle_must_split(g, p))
        return throttle_busy(reterr);
    if (mk_list_empty(&t->waiting) && throttle_has_room(g)) {
        throttle_charge(g, p);
        return 0;
    }
    if (mk_costs_is_repeat(g->st, &p->sender, throttle_entry(p)))
        return throttle_exempt(g, p);
    if (is_new)
        throttle_enqueue(g, p);
    if (t->of_operator == NULL && throttle_first(p->throttled.queue) == p &&
        throttle_has_applied(g, t->operator_at) && mk_group_is_operator(g, &p->sender)) {
        t->of_operator = p;
        return throttle_exempt(g, p);
    }
    if ((is_new ? p->throttled.queue->bytes > THROTTLE_QUEUE_BYTES
                : mk_now(g->env) >= p->since_ns + THROTTLE_WAIT_NS) &&
        mk_throttle_why(g, p, reterr) != 0)
        return MK_EFULL;
    return MK_THROTTLE_WAIT;
}

struct mk_pending *mk_throttle_next(struct mk_group *g)
{
    struct mk_throttle *t = g->throttle.active;
    struct mk_throttle_queue *q;
    struct mk_pending *p;

    if (t == NULL || mk_list_empty(&t->waiting) || !throttle_has_room(g))
        return NULL;
    q = throttle_queue_at(t->waiting.next);
    p = throttle_first(q);
    if (mk_list_empty(&p->waiters) || (throttle_applies_to(g, p) && throttle_must_split(g, p))) {
        throttle_dequeue(g, p); /* it will be turned away, and its sender keeps its place */
        return p;
    }
    q->start = t->virtual_time = mk_max(t->virtual_time, q->finish);
    throttle_dequeue(g, p);
    if (mk_list_empty(&q->commands))
        throttle_queue_free(t, q);
    throttle_charge(g, p);
    return p;
}

void mk_throttle_release(struct mk_group *g, struct mk_pending *p, bool is_applied)
{
    struct mk_throttle *t = g->throttle.active;

    if (t == NULL)
        return;
    throttle_dequeue(g, p);
    p->throttled.is_admitted = true;
    if (t->of_operator == p) {
        t->of_operator = NULL;
        t->operator_at = is_applied ? 0 : throttle_last_entry(g);
    }
    if (p->throttled.charged_ns == 0)
        return;
    MK_ASSERT(t->charged_ns >= p->throttled.charged_ns);
    t->charged_ns -= p->throttled.charged_ns;
    if (!is_applied) {
        t->orphans_ns += p->throttled.charged_ns;
        t->orphans_at = throttle_last_entry(g);
    }
    p->throttled.charged_ns = 0;
}

/* The window also stays full without a quorum or during a vote on a rule, and then the client must
 * hear of that. */
int mk_throttle_why(const struct mk_group *g, const struct mk_pending *p, struct mk_fault *reterr)
{
    return p->throttled.queue != NULL && mk_order_is(g, MK_ORDER_AVAILABLE) &&
                   mk_group_may_show(g, 0)
               ? throttle_busy(reterr)
               : 0;
}

void mk_throttle_applying(struct mk_group *g, uint64_t slice_began_ns)
{
    if (mk_pacing_hooks(g) != NULL && throttle_of(g)->began_ns < slice_began_ns)
        throttle_of(g)->began_ns = slice_began_ns;
}

void mk_throttle_applied(struct mk_group *g, struct mk_bytes entry, const struct mk_applied *a)
{
    struct mk_throttle *t = g->throttle.active;
    uint64_t now;

    if (t == NULL)
        return;
    now = mk_clock(g->env);
    mk_costs_learn(&t->costs, entry, a, now - t->began_ns, now);
    t->began_ns = now;
}

void mk_throttle_close(struct mk_group *g)
{
    struct mk_throttle *t = g->throttle.active;

    if (t == NULL)
        return;
    MK_ASSERT(t->charged_ns == 0 && mk_list_empty(&t->waiting));
    mk_list_each_of (struct mk_throttle_queue, q, &t->absent, node)
        throttle_queue_free(t, q);
    mk_table_done(&t->queues);
    mk_free(t);
    g->throttle.active = NULL;
}
