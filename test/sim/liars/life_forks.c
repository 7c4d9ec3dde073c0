/* life_forks.c - runs in which the liars can fork the history, and must then be identified. */
#include "life_int.h"

#include "ledger.h"

#include <mosaik/conflict.h>
#include <mosaik/network.h>
#include <mosaik/replay.h>

/* false: its log was cut, and may not reach back to the fork. */
static bool add_store(struct life *x, struct mk_inquiry *q, unsigned i)
{
    struct cluster *c = x->c;
    struct mk_replay_options o = {c->stable_id, c->deployment, &c->roster, ledger_new(),
                                  cluster_trust(c)};
    struct mk_replay *r;
    struct mk_fault f;
    bool whole;

    world_disk_copy(c->w, WORLD_NODES_MAX - 1 - i, i, NULL);
    if (mk_replay_open(world_node(c->w, WORLD_NODES_MAX - 1 - i), &r, &o, &f) != 0)
        cluster_violation("the store of member %u cannot be read: %s", i, f.text);
    mk_inquiry_add_store(q, r);
    whole = mk_replay_snapshot(r) == 0;
    mk_replay_close(r);
    return whole;
}

static void check_verdict(struct life *x)
{
    struct cluster *c = x->c;
    struct mk_inquiry *q = mk_inquiry_new();
    struct mk_conflict verdict;
    bool whole = true, convicted = false;
    int rv;

    for (unsigned i = 0; i < c->n; i++)
        if (life_has(life_honest(x), i))
            whole = add_store(x, q, i) && whole;
    rv = mk_inquiry_judge(q, &verdict,
                          &(struct mk_reference){
                              .has_version0 = true, .roster = c->roster, .trust = cluster_trust(c)},
                          NULL);
    MK_ASSERT(rv == 0);
    mk_inquiry_free(q);
    for (unsigned i = 0; i < c->n; i++) {
        if (mk_conflict_blame(&verdict, &c->peers[i]) != MK_BLAME_GUILTY)
            continue;
        if (!life_has(x->liar_bits, i))
            cluster_violation("honest member %u is convicted: %s", i, verdict.what);
        convicted = verdict.finding == MK_FINDING_FORK;
    }
    if (!audit_forked(x->audit))
        return;
    if ((whole || world_uses_simplex()) && !convicted) /* its certificates outlast the log */
        cluster_violation("a fork convicts nobody: %s", verdict.what);
    tally.events[EVENT_FORK]++;
    tally.events[EVENT_CONVICTION] += convicted;
}

/* A member that lost its disk looks like a liar, so none does here. */
void live_with_forks(struct life *x)
{
    life_storm(x, false);
    check_verdict(x);
}
