/* Reads. A weak one is answered from what is applied here. A linearizable one goes to
 * the leader, which, after it arrives, has a majority confirm that it still leads
 * (mk_consensus_read: messages, no disk) and has applied all that was committed then.
 *
 * Under a lease (MK_READ_LEASE, where the group has leases) it need not ask while it holds one.
 *
 *   WAITS (no leader) --> FORWARDED --> its answer
 *                   \---> CONFIRMING --> APPLYING --> answer
 *
 * A change of role or link sends everything back to WAITS: a read can be repeated. A driver's query
 * to one member (ask.h) stays ASKED until that member answers or its time is up. */
#include "group/requests/ask.h"
#include "group/requests/exec.h"
#include "reader/newest.h"
#include "state/retirement.h"

#include <string.h>

#define QUERY_LIFE_NS (10 * MK_S)
#define QUERY_RETRY_NS (100 * MK_MS) /* and the client is told that it waits */
#define QUERIES_MAX 65536u

enum where { WAITS, FORWARDED, CONFIRMING, APPLYING, ASKED };

struct query {
    struct mk_list node;
    struct mk_exec_conv *x; /* or */
    struct mk_member *m;    /* or */
    struct mk_ask *ask;     /* NULL once it is canceled */
    uint64_t id;
    enum where where;
    enum mk_read read;
    uint64_t ticket, index, forward_id;
    uint64_t since_ns;
    size_t n;
    uint8_t p[];
};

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

static void query_free(struct mk_group *g, struct query *q)
{
    if (q->x != NULL)
        q->x->n_waiting--;
    if (q->ask != NULL)
        q->ask->impl = NULL;
    g->query.n--;
    mk_list_del(&q->node);
    mk_free(q);
}

static void query_answer(struct mk_group *g, struct query *q, struct mk_bytes outcome)
{
    struct mk_exec_conv *x = q->x;
    struct mk_member *m = q->m;
    uint64_t id = q->id;

    query_free(g, q);
    query_answer_to(x, m, id, outcome);
}

static void query_end_ask(struct mk_group *g, struct query *q, int status, struct mk_bytes answer)
{
    struct mk_ask *x = q->ask;

    query_free(g, q);
    if (x != NULL)
        x->cb(x, status, answer);
}

static void query_fail(struct mk_group *g, struct query *q, int err, const char *text)
{
    struct mk_buf b = {0};

    if (q->where == ASKED) {
        query_end_ask(g, q, err, MK_BYTES(NULL, 0));
        return;
    }
    mk_outcome_plain(&b, err, text);
    query_answer(g, q, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

/* The machine's answer, as pc(Outcome). */
static void query_evaluate(struct mk_group *g, struct mk_bytes query, struct mk_buf *outcome)
{
    struct mk_buf answer = {0};
    struct mk_fault f = {{0}};
    int rv = g->operate.tick_reached ? mk_retired_fault(&f, mk_state_marker(g->st))
                                     : mk_state_query(g->st, query, &answer, &f);

    if (rv == 0 && answer.n > MK_ANSWER_MAX)
        rv = mk_fault(&f, MK_ELIMIT, "the answer is over %u bytes", MK_ANSWER_MAX);
    if (rv == 0) {
        mk_outcome_plain(outcome, 0, "");
        outcome->n--; /* an empty answer's length */
        mk_put_varint(outcome, answer.n);
        mk_buf_put(outcome, answer.p, answer.n);
    } else {
        mk_outcome_plain(outcome, rv, f.text[0] != 0 ? f.text : mk_strerror(rv));
    }
    mk_buf_done(&answer);
}

/* false: it is a query for the machine. */
static bool query_newest(struct mk_group *g, struct mk_bytes query, struct mk_buf *outcome)
{
    const size_t prefix = sizeof MK_QUERY_NEWEST - 1;
    const struct mk_surface *s;
    struct mk_commit_ref last;

    if (query.n != prefix + sizeof last.surface.b || memcmp(query.p, MK_QUERY_NEWEST, prefix) != 0)
        return false;
    memcpy(last.surface.b, query.p + prefix, sizeof last.surface.b);
    s = mk_surfaces_find(mk_state_surfaces(g->st), &last.surface);
    if (s == NULL)
        return false;
    last.index = s->index;
    last.commit = MK_ZERO_ID; /* the ACL may keep this surface from the client */
    mk_encode(outcome, &mk_outcome_type, &(struct mk_outcome){.commits = {&last, 1}});
    return true;
}

static void query_run(struct mk_group *g, struct query *q)
{
    struct mk_buf b = {0};

    if (!query_newest(g, MK_BYTES(q->p, q->n), &b))
        query_evaluate(g, MK_BYTES(q->p, q->n), &b);
    query_answer(g, q, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

/* --- finding its way -------------------------------------------------------------------- */

static void query_forward(struct mk_group *g, struct query *q, struct mk_member *leader)
{
    struct mk_member_message msg = {.tag = mk_member_message_Forward};
    struct mk_forward *f = &msg.u.forward;

    f->id = q->forward_id = mk_members_forward_id(g);
    f->query = (uint8_t)q->read;
    f->execute.sender = *mk_net_self(g->net);
    f->execute.command = MK_BYTES(q->p, q->n);
    q->where = mk_member_send(leader, &msg) ? FORWARDED : WAITS;
}

/* This member leads: it confirms that with a round, or with the lease that it holds. */
static void query_confirm(struct mk_group *g, struct query *q)
{
    uint64_t now_ms = mk_drive_now_ms(g);
    int rv = q->read == MK_READ_LEASE ? mk_consensus_read_leased(g->drive.raft, &q->ticket, now_ms)
                                      : mk_consensus_read(g->drive.raft, &q->ticket, now_ms);

    mk_group_wake(g);
    if (rv != 0)
        return;
    q->where = CONFIRMING;
    if (q->ticket != 0)
        return;
    g->query.n_leased++;
    q->where = APPLYING;
    q->index = mk_consensus_commit(g->drive.raft);
    if (q->index <= mk_state_index(g->st))
        query_run(g, q);
}

static void query_route(struct mk_group *g, struct query *q)
{
    struct mk_member *leader = mk_member_leader(g);

    if (q->where == ASKED)
        return;
    q->where = WAITS;
    if (mk_group_leads(g)) {
        query_confirm(g, q);
    } else if (q->m != NULL) {
        query_fail(g, q, MK_ENOTLEADER, "not the leader");
    } else if (leader != NULL && leader->up) {
        query_forward(g, q, leader);
    }
}

void mk_query_start(struct mk_group *g, struct mk_exec_conv *x, struct mk_member *m, uint64_t id,
                    enum mk_read read, struct mk_bytes query)
{
    struct mk_buf b = {0};
    struct query *q;

    if (read == MK_READ_WEAK && x != NULL && g->restored.listens)
        read = MK_READ_LINEAR; /* nothing is applied yet, and the log may be outdated */
    if (read == MK_READ_WEAK || g->query.n >= QUERIES_MAX) {
        if (g->life.state == MK_GROUP_DAMAGED)
            mk_outcome_plain(&b, MK_ENOTLEADER, g->mend.damage);
        else if (read != MK_READ_WEAK)
            mk_outcome_plain(&b, MK_EFULL, "too many reads in flight here");
        else
            query_evaluate(g, query, &b);
        query_answer_to(x, m, id, mk_buf_bytes(&b));
        mk_buf_done(&b);
        return;
    }
    q = mk_alloc(sizeof *q + query.n);
    q->x = x;
    q->m = m;
    q->id = id;
    q->read = read;
    q->since_ns = mk_now(g->env);
    q->n = query.n;
    for (size_t i = 0; i < query.n; i++)
        q->p[i] = query.p[i];
    mk_list_add_tail(&g->query.all, &q->node);
    g->query.n++;
    if (x != NULL)
        x->n_waiting++;
    query_route(g, q);
}

int mk_group_ask(struct mk_group *g, struct mk_ask *x, const struct mk_peer *member,
                 struct mk_bytes query)
{
    struct mk_member_message msg = {.tag = mk_member_message_Forward};
    struct mk_member *m = mk_member_of_peer(g, member);
    struct query *q;

    if (query.n > MK_COMMAND_MAX)
        return MK_ELIMIT;
    msg.u.forward = (struct mk_forward){mk_members_forward_id(g),
                                        MK_FORWARD_ASK,
                                        {.sender = *mk_net_self(g->net), .command = query}};
    if (m == NULL || !m->up || !mk_member_send(m, &msg))
        return MK_EUNREACHABLE;
    x->impl = q = mk_alloc(sizeof *q);
    q->ask = x;
    q->where = ASKED;
    q->forward_id = msg.u.forward.id;
    q->since_ns = mk_now(g->env);
    mk_list_add_tail(&g->query.all, &q->node);
    g->query.n++;
    mk_group_wake(g);
    return 0;
}

void mk_ask_cancel(struct mk_ask *x)
{
    struct query *q = x->impl;

    if (q != NULL)
        q->ask = NULL;
    x->impl = NULL;
}

/* --- events -------------------------------------------------------------------------------- */

void mk_query_confirmed(struct mk_group *g, uint64_t ticket, uint64_t index)
{
    bool any = false;

    mk_list_each_of (struct query, q, &g->query.all, node) {
        if (q->where != CONFIRMING || q->ticket > ticket)
            continue;
        q->where = APPLYING;
        q->index = index;
        any = true;
    }
    if (any)
        mk_query_applied(g);
}

void mk_query_applied(struct mk_group *g)
{
    mk_list_each_of (struct query, q, &g->query.all, node) {
        if (q->where == APPLYING && q->index <= mk_state_index(g->st))
            query_run(g, q);
    }
}

void mk_query_forwarded(struct mk_group *g, uint64_t id, const struct mk_outcome *outcome)
{
    struct mk_buf b = {0};

    mk_list_each_of (struct query, q, &g->query.all, node) {
        if ((q->where != FORWARDED && q->where != ASKED) || q->forward_id != id)
            continue;
        if (q->where == ASKED) {
            query_end_ask(g, q, (int)(0u - outcome->status), outcome->answer);
            break;
        }
        if (outcome->status == (uint32_t)-MK_ENOTLEADER) {
            q->where = WAITS;
            break;
        }
        mk_encode(&b, &mk_outcome_type, outcome);
        query_answer(g, q, mk_buf_bytes(&b));
        break;
    }
    mk_buf_done(&b);
}

void mk_query_role_changed(struct mk_group *g)
{
    mk_list_each_of (struct query, q, &g->query.all, node)
        query_route(g, q);
}

void mk_query_turn(struct mk_group *g)
{
    uint64_t now = mk_now(g->env);
    unsigned said = 0;
    char why[256];

    if (mk_list_empty(&g->query.all) || now < mk_query_deadline(g))
        return;
    g->query.due_ns = now + QUERY_RETRY_NS;
    mk_group_why(g, why);
    mk_list_each_of (struct query, q, &g->query.all, node) {
        if (now >= q->since_ns + QUERY_LIFE_NS && !mk_exec_in_time(g, q->since_ns))
            query_fail(g, q, MK_ETIMEDOUT, why);
        else if (q->where == WAITS)
            query_route(g, q);
    }
    mk_list_each_of (struct query, q, &g->query.all, node) {
        if (now < q->since_ns + QUERY_RETRY_NS)
            break;
        if (q->x != NULL)
            mk_exec_say(q->x, q->id, said++, why, mk_exec_in_time(g, q->since_ns));
    }
}

uint64_t mk_query_deadline(const struct mk_group *g)
{
    return mk_list_empty(&g->query.all) ? UINT64_MAX : g->query.due_ns;
}

void mk_query_forget(struct mk_group *g, const struct mk_exec_conv *x, const struct mk_member *m)
{
    mk_list_each_of (struct query, q, &g->query.all, node) {
        if (q->where != ASKED && q->x == x && q->m == m)
            query_free(g, q);
    }
}

void mk_query_init(struct mk_group *g)
{
    mk_list_init(&g->query.all);
}

void mk_query_close(struct mk_group *g)
{
    mk_list_each_of (struct query, q, &g->query.all, node)
        query_free(g, q);
}
