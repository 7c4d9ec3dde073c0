/* reads.c - linearizable reads. One round of questions serves all reads that began before it.
 *
 * A quorum has stored the notarization of each finalized block, so every quorum has an honest
 * member that reports its view or a later one. A round ends when the log has reached the views that
 * some quorum has reported. A liar's view needs no proof: one that is too high is never counted.
 *
 * The first round also tells a member that has been away when it has caught up. */
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/requests/query.h"
#include "group/simplex/driver_int.h"

/* false: this member may have forgotten a notarization. */
static bool reads_own_highest(const struct mk_sx *x, struct mk_sx_highest *ret, uint64_t round)
{
    const struct mk_simplex_cert *c;

    if (!mk_sx_status(x).voting)
        return false;
    c = mk_simplex_highest(x->current->core);
    *ret = (struct mk_sx_highest){round, x->current->roster.epoch,
                                  mk_max(c != NULL ? c->says.block.view : 0, x->current->tip.view)};
    return true;
}

void mk_sx_read(struct mk_group *g, struct mk_query *q)
{
    struct mk_sx *x = g->simplex;

    q->where = MK_QUERY_CONFIRMING;
    q->ticket = x->reads.round + 1;
    x->reads.is_wanted = true;
    mk_group_wake(g);
}

/* Any answer to a round is recent enough, so the lowest counts. A member is asked repeatedly, since
 * a recovery may drop the view that it has reported. */
void mk_sx_reads_answered(struct mk_member *m, const struct mk_sx_highest *h)
{
    struct mk_sx_highest *kept = &m->g->simplex->peers[m->i].highest;

    if (h->round != kept->round || (h->epoch == kept->epoch && h->view < kept->view))
        *kept = *h;
}

/* A question stays open until this member votes. */
static void reads_answer(struct mk_sx *x)
{
    for (unsigned i = 0; i < x->g->members.n; i++) {
        struct mk_sx_message msg = {mk_sx_message_Highest};
        struct mk_sx_peer *p = &x->peers[i];

        if (p->asks == 0 || !reads_own_highest(x, &msg.u.highest, p->asks))
            continue;
        p->asks = 0;
        if (i == x->g->members.self)
            mk_sx_reads_answered(x->g->members.v[i], &msg.u.highest);
        else
            (void)mk_sx_send(x->g->members.v[i], &msg);
    }
}

static bool reads_is_confirmed(const struct mk_sx *x)
{
    const struct mk_sx_instance *in = x->current;
    unsigned n = 0;

    for (unsigned i = 0; i < x->g->members.n; i++) {
        const struct mk_sx_highest *h = &x->peers[i].highest;

        n += h->round == x->reads.round && mk_roster_has(&in->roster, &x->g->members.v[i]->peer) &&
             (h->epoch < in->roster.epoch ||
              (h->epoch == in->roster.epoch && h->view <= in->tip.view));
    }
    return n >= mk_sx_quorum(in);
}

static void reads_end_round(struct mk_sx *x)
{
    x->reads.is_asking = false;
    if (x->reads.first_goal == 0)
        x->reads.first_goal = mk_sx_last(x);
    if (x->reads.goal == 0) {
        x->reads.goal = mk_sx_last(x);
        mk_group_changed(x->g);
    }
    mk_list_each_of (struct mk_query, q, &x->g->query.all, node) {
        if (q->where == MK_QUERY_CONFIRMING && q->ticket <= x->reads.round) {
            q->where = MK_QUERY_APPLYING;
            q->index = mk_sx_last(x);
        }
    }
    mk_query_applied(x->g);
}

static void reads_ask(struct mk_sx *x)
{
    const struct mk_sx_message msg = {mk_sx_message_AskHighest, .u.ask_highest = x->reads.round};

    for (unsigned i = 0; i < x->g->members.n; i++) {
        if (x->peers[i].highest.round == x->reads.round)
            x->peers[i].needs_repair = true; /* it may know of a block that this member does not */
        if (i == x->g->members.self)
            x->peers[i].asks = x->reads.round;
        else
            (void)mk_sx_send(x->g->members.v[i], &msg);
    }
    x->reads.again_ns = mk_now(x->g->env) + mk_sx_timeout_ns(x);
    mk_group_wake(x->g);
}

void mk_sx_reads_turn(struct mk_sx *x)
{
    reads_answer(x);
    if (!mk_sx_is_available(x)) {
        x->reads.goal = 0;
        x->reads.is_asking = false; /* the next round serves its reads too */
        return;
    }
    if (x->reads.is_asking && reads_is_confirmed(x))
        reads_end_round(x);
    if (!x->reads.is_asking && (x->reads.is_wanted || x->reads.goal == 0)) {
        x->reads.round++;
        x->reads.is_asking = true;
        x->reads.is_wanted = false;
        x->reads.again_ns = 0;
    }
    if (!x->reads.is_asking)
        return;
    if (mk_now(x->g->env) >= x->reads.again_ns)
        reads_ask(x);
    mk_sx_wake_at(x, x->reads.again_ns);
}
