/* polled.c - see polled.h.
 *
 * A following query runs at the first marked entry after each multiple of a stride. The stride is a
 * power of two that grows with the distance from the query's start. So a member's entries are among
 * those of any member that began later, and the runs are few. It also runs when the log rests. */
#include "group/requests/polled.h"

#include "base/planted.h"
#include "group/core/core.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/readers/held.h"
#include "group/requests/awaiting.h"
#include "group/requests/lanes.h"
#include "state/retirement.h"

#define POLLED_FOLLOWING_MAX 4096u
#define POLLED_FOLLOWING_OF_CLIENT_MAX 256u
#define POLLED_RUNS_MAX 16u
#define POLLED_REST_NS (20 * MK_MS)
#define POLLED_SLOW_START_NS (100 * MK_MS) /* the stride is then longer than most members' lag */
#define POLLED_HOLD_NS (50 * MK_MS)
#define POLLED_HOLD_DEBT_NS (400 * MK_MS)
#define POLLED_HOLD_SHARE 4u /* readers hold up the log for at most this part of the time */

static bool polled_has(const struct mk_query *q, enum mk_poll_flag flag)
{
    return (q->polled.flags & flag) != 0;
}

/* --- answers ---------------------------------------------------------------------------------- */

/* Clients count by the newest roster that they can verify. */
static uint64_t polled_epoch(const struct mk_group *g)
{
    return g->reseat.roster.epoch - (mk_state_draft(g->st) != NULL);
}

static struct mk_held_moment polled_now(const struct mk_group *g)
{
    return (struct mk_held_moment){polled_epoch(g), mk_state_index(g->st), mk_state_time_ms(g->st)};
}

static void polled_sign(const struct mk_group *g, struct mk_vouch *io, const struct mk_query *q)
{
    const struct mk_vouch_subject subject = {g->deployment, *mk_link_peer(q->x->conv->link),
                                             mk_hash(MK_BYTES(q->p, q->n)), mk_hash(io->outcome)};
    const struct mk_head head = mk_vouch_head(&subject, io->epoch, io->entry, io->time_ms);

    io->signature.some = true;
    mk_head_sign(g->key, &head, &io->signature.v);
}

static struct mk_vouch polled_vouch(const struct mk_query *q, struct mk_bytes outcome)
{
    const struct mk_held_moment *at = &q->polled.ran;

    return (struct mk_vouch){at->epoch, at->entry, at->time_ms, q->polled.needs_quorum,
                             .outcome = outcome};
}

static void polled_send(struct mk_group *g, const struct mk_query *q, struct mk_vouch vouch)
{
    struct mk_buf pc = {0}, step = {0};

    mk_exec_send_chain(q->x, q->id);
    if (q->x->conv == NULL)
        return;
    if (polled_has(q, MK_POLL_SIGN) && vouch.epoch == g->reseat.roster.epoch &&
        mk_group_may(g, MK_SIGN_HEAD))
        polled_sign(g, &vouch, q);
    mk_encode(&pc, &mk_vouch_type, &vouch);
    mk_outcome_put(&step, 0, "", MK_BYTES(NULL, 0), 0, mk_buf_bytes(&pc));
    mk_exec_plain(q->x, q->id, MK_EXEC_STEP_VOUCH, mk_buf_bytes(&step));
    mk_buf_done(&pc);
    mk_buf_done(&step);
}

void mk_polled_note_run(struct mk_group *g, struct mk_query *q)
{
    q->polled.ran = polled_now(g);
    q->polled.runs++;
    if (g->polled.hold_ns != 0)
        mk_group_wake(g);
}

bool mk_polled_answer(struct mk_group *g, struct mk_query *q, struct mk_bytes outcome)
{
    const struct mk_vouch vouch = polled_vouch(q, outcome);
    struct mk_buf pc = {0};

    MK_ASSERT_RULE(q->polled.ran.entry >= q->index);
    if (q->was_slow) {
        mk_encode(&pc, &mk_vouch_type, &vouch);
        mk_lanes_keep(g, q, mk_buf_bytes(&pc));
        mk_buf_done(&pc);
    }
    polled_send(g, q, vouch);
    q->where = MK_QUERY_FOLLOWING;
    return polled_has(q, MK_POLL_FOLLOW);
}

/* A client that does not read its answers gets no further ones. */
static bool polled_is_congested(const struct mk_query *q)
{
    return q->x->conv == NULL || q->x->out.held.n > q->x->out.at;
}

static void polled_offer(struct mk_group *g, struct mk_query *q)
{
    struct mk_bytes outcome;

    while (!polled_is_congested(q) &&
           mk_held_next(g->serve, &q->polled.ran, &outcome,
                        mk_max(q->polled.ran.entry, mk_sub_sat(q->index, 1))))
        polled_send(g, q, polled_vouch(q, outcome));
}

/* --- following -------------------------------------------------------------------------------- */

static void polled_refuse(struct mk_group *g, struct mk_query *q, int err,
                          const struct mk_fault *why)
{
    mk_exec_fault(q->x, q->id, 1, err, why);
    mk_query_drop(g, q);
}

static void polled_fork(struct mk_group *g, struct mk_query *q)
{
    const struct mk_held_moment now = polled_now(g);
    struct mk_fault why;
    const int rv = mk_query_check_retired(g, &why);

    if (rv != 0) {
        polled_refuse(g, q, rv, &why);
        return;
    }
    if (g->polled.forked_at != now.entry || g->polled.forked_ns != mk_now(g->env))
        mk_held_fork(g->serve, &now);
    g->polled.forked_at = now.entry;
    g->polled.forked_ns = mk_now(g->env);
    polled_offer(g, q);
    mk_group_wake(g);
}

static bool polled_may_hold(struct mk_group *g, const struct mk_query *q)
{
    const uint64_t now = mk_now(g->env);

    if (mk_pacing_rest_ns(g, &q->paced) > 0 || mk_pacing_next_ns(g) > now + POLLED_HOLD_NS ||
        g->polled.debt_ns > now + POLLED_HOLD_DEBT_NS)
        return false;
    if (g->polled.hold_ns == 0)
        g->polled.hold_ns = now + POLLED_HOLD_NS;
    return true;
}

/* It is left out where it cannot run now, since a later entry will do as well. */
static void polled_run_here(struct mk_group *g, struct mk_query *q)
{
    if (q->where != MK_QUERY_FOLLOWING || q->polled.tried_at == mk_state_index(g->st) ||
        mk_now(g->env) < q->polled.from_ns || polled_is_congested(q) ||
        !mk_group_may(g, MK_INSPECT) || mk_query_must_wait(g) ||
        (q->is_paced && !polled_may_hold(g, q)))
        return;
    q->polled.tried_at = mk_state_index(g->st);
    if (q->polled.begins)
        polled_fork(g, q);
    else if (q->polled.runs >= POLLED_RUNS_MAX)
        mk_query_fail(g, q, MK_ETIMEDOUT, "the members have not answered at the same entry");
    else
        mk_query_run(g, q);
}

static bool polled_crosses_stride(const struct mk_query *q, uint64_t from, uint64_t to)
{
    const uint64_t half = mk_sub_sat(to, q->polled.start) / 2;
    const unsigned bits = half > 1 ? 63u - (unsigned)__builtin_clzll(half) : 0;

    return from >> bits != to >> bits;
}

void mk_polled_marked(struct mk_group *g)
{
    const uint64_t from = g->polled.marked_at;

    g->polled.marked_at = mk_state_index(g->st);
    mk_list_each_of (struct mk_query, q, &g->polled.following, polled.node) {
        if (polled_crosses_stride(q, from, g->polled.marked_at))
            polled_run_here(g, q);
    }
}

static bool polled_awaits_lane(const struct mk_group *g)
{
    mk_list_each_of (const struct mk_query, q, &g->polled.following, polled.node) {
        if (q->where == MK_QUERY_READY || q->where == MK_QUERY_BEGUN)
            return true;
    }
    return false;
}

uint64_t mk_polled_hold_ns(const struct mk_group *g)
{
    return g->polled.hold_ns != 0 && polled_awaits_lane(g) ? g->polled.hold_ns : 0;
}

bool mk_polled_holds_log(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env), until_ns = g->polled.hold_ns;

    if (until_ns == 0 || now < mk_polled_hold_ns(g))
        return until_ns != 0;
    g->polled.hold_ns = 0;
    g->polled.debt_ns = mk_max(g->polled.debt_ns, now) +
                        POLLED_HOLD_SHARE * (mk_min(now, until_ns) - (until_ns - POLLED_HOLD_NS));
    return false;
}

void mk_polled_turn(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);
    const bool is_due = now >= g->polled.rest_ns;
    const bool rests = is_due && g->polled.seen_at == mk_state_index(g->st);
    uint64_t wanted_from = UINT64_MAX;

    (void)mk_polled_holds_log(g); /* ends a hold for which no entry has waited */
    if (is_due) {
        g->polled.seen_at = mk_state_index(g->st);
        g->polled.rest_ns = now + POLLED_REST_NS;
    }
    mk_list_each_of (struct mk_query, q, &g->polled.following, polled.node) {
        if (q->polled.begins)
            wanted_from = mk_min(wanted_from, q->index);
        if (rests)
            polled_run_here(g, q);
    }
    mk_held_turn(g->serve, wanted_from);
    mk_list_each_of (struct mk_query, q, &g->polled.following, polled.node) {
        if (q->polled.begins)
            polled_offer(g, q);
    }
}

uint64_t mk_polled_deadline(const struct mk_group *g)
{
    return mk_list_empty(&g->polled.following) ? UINT64_MAX : g->polled.rest_ns;
}

static void polled_begin_following(struct mk_group *g, struct mk_query *q)
{
    q->polled.start = mk_state_index(g->st);
    q->polled.from_ns = mk_now(g->env) + (polled_has(q, MK_POLL_SLOW) ? POLLED_SLOW_START_NS : 0);
    q->paced.is_repeat = true;
    q->where = MK_QUERY_FOLLOWING;
    mk_list_del(&q->polled.node);
    mk_list_add_tail(&g->polled.following, &q->polled.node);
    mk_group_wake(g);
    polled_run_here(g, q);
}

/* The client checks that the entry is not before that of this member's first answer. */
bool mk_polled_is_recent(const struct mk_group *g, const struct mk_query *q)
{
    return polled_has(q, MK_POLL_RECENT) && !g->restored.listens && mk_group_may(g, MK_INSPECT) &&
           (g->life.state == MK_GROUP_LEADING || g->life.state == MK_GROUP_FOLLOWING);
}

bool mk_polled_takes_over(struct mk_group *g, struct mk_query *q)
{
    if (mk_group_is(g, MK_RESTRAINT_EPOCH_ENDED))
        mk_query_fail(g, q, MK_ENOTLEADER, "this member has not reached the newest roster");
    else if (q->is_paced && polled_has(q, MK_POLL_DEFER) &&
             !mk_pacing_knows_arguments(g, &q->paced))
        q->where = MK_QUERY_DEFERRED;
    else if (polled_has(q, MK_POLL_FOLLOW))
        polled_begin_following(g, q);
    else
        return false;
    return true;
}

/* --- requests --------------------------------------------------------------------------------- */

static void polled_say_defers(struct mk_exec_conv *x)
{
    struct mk_buf step = {0};

    x->knows_of_deferring = true;
    mk_outcome_put(&step, 0, "", MK_BYTES(NULL, 0), 0, MK_BYTES(NULL, 0));
    mk_exec_plain(x, 0, MK_EXEC_STEP_DEFERS, mk_buf_bytes(&step));
    mk_buf_done(&step);
}

/* A client replaces its link to a member that a query keeps silent. True: it has its answer. */
static bool polled_recall(struct mk_group *g, const struct mk_query *q,
                          const struct mk_exec_poll *request)
{
    struct mk_vouch vouch;

    if (!polled_has(q, MK_POLL_AGAIN) ||
        mk_decode(&vouch, &mk_vouch_type, mk_lanes_kept_vouch(q->x, request), NULL, NULL) != 0)
        return false;
    polled_send(g, q, vouch);
    return true;
}

void mk_polled_start(struct mk_exec_conv *x, const struct mk_exec_poll *request)
{
    struct mk_group *g = x->g;
    /* A machine never gets that query, or its answer's proof could pass for a transaction's. */
    const bool begins = mk_bytes_eq(request->query, mk_str_bytes(MK_STR(MK_QUERY_READ)));
    const bool follows = begins || (request->flags & MK_POLL_FOLLOW) != 0;
    const bool is_full = follows && (g->polled.n_following >= POLLED_FOLLOWING_MAX ||
                                     x->n_following >= POLLED_FOLLOWING_OF_CLIENT_MAX);
    struct mk_query *q = is_full ? NULL : mk_query_add(x, request->id, request->query);

    if (q == NULL) {
        mk_exec_error(x, request->id, 1, MK_EFULL, MK_QUERY_FULL_TEXT);
        return;
    }
    q->polled.is_on = true;
    q->polled.flags = request->flags | (follows ? MK_POLL_FOLLOW : 0);
    q->polled.begins = begins;
    mk_list_init(&q->polled.node);
    mk_list_add_tail(&x->polled, &q->polled.of_client);
    g->polled.n_following += follows;
    x->n_following += follows;
    if ((polled_recall(g, q, request) && !follows) || x->conv == NULL) {
        mk_query_drop(g, q);
        return;
    }
    mk_query_begin(g, q, mk_link_peer(x->conv->link));
    if (mk_pacing_hooks(g) != NULL && !x->knows_of_deferring)
        polled_say_defers(x);
}

void mk_polled_remove(struct mk_group *g, struct mk_query *q)
{
    const bool follows = polled_has(q, MK_POLL_FOLLOW);

    mk_list_del(&q->polled.node);
    mk_list_del(&q->polled.of_client);
    g->polled.n_following -= follows;
    q->x->n_following -= follows;
    if (follows)
        mk_group_wake(g); /* it may have held the log, or a transaction */
}

static struct mk_query *polled_find(const struct mk_exec_conv *x, uint64_t id)
{
    mk_list_each_of (struct mk_query, q, &x->polled, polled.of_client) {
        if (q->id == id)
            return q;
    }
    return NULL;
}

/* The client may have heard enough members before this one has forked its maps. */
static void polled_keep(struct mk_exec_conv *x, const struct mk_exec_steer *request, bool was_asked)
{
    struct mk_group *g = x->g;
    const struct mk_peer *client = mk_link_peer(x->conv->link);
    const bool is_again = request->what == MK_STEER_KEEP_AGAIN;
    const struct mk_held_moment now = polled_now(g);

    if (mk_held_keep(g->serve, &request->transaction.v, client, is_again) || !was_asked ||
        !mk_group_may(g, MK_INSPECT) || mk_query_must_wait(g) ||
        mk_query_check_retired(g, NULL) != 0)
        return;
    mk_held_fork(g->serve, &now);
    (void)mk_held_keep(g->serve, &request->transaction.v, client, is_again);
}

void mk_polled_steer(struct mk_exec_conv *x, const struct mk_exec_steer *request)
{
    struct mk_group *g = x->g;
    const struct mk_peer *client = mk_link_peer(x->conv->link);
    struct mk_query *q = request->what != MK_STEER_RELEASE ? polled_find(x, request->id) : NULL;

    if (request->what != MK_STEER_RELEASE && request->what != MK_STEER_RUN)
        mk_awaiting_cancel(x, request->id);
    if (request->transaction.some && mk_exec_permits(x, MK_SCOPE_READ, MK_BYTES(NULL, 0)) &&
        (request->what == MK_STEER_KEEP || request->what == MK_STEER_KEEP_AGAIN))
        polled_keep(x, request, q != NULL && q->polled.begins);
    if (request->transaction.some && request->what == MK_STEER_RELEASE) {
        mk_held_release(g->serve, &request->transaction.v, client);
        mk_group_wake(g);
    }
    if (q == NULL)
        return;
    if (request->what != MK_STEER_RUN) {
        mk_query_drop(g, q);
        return;
    }
    q->polled.flags &= (uint8_t)~MK_POLL_DEFER;
    if (q->where == MK_QUERY_DEFERRED)
        mk_query_readable(g, q, q->index);
}

void mk_polled_init(struct mk_group *g)
{
    mk_list_init(&g->polled.following);
    mk_awaiting_init(g);
}
