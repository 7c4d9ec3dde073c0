/* liveness.c - see liveness.h. Sets of members are bits. */
#include "liveness.h"
#include "consensus/core.h"
#include "group/group_int.h"
#include "prng.h"

#include <stdio.h>
#include <string.h>

#define BURST_WRITES 80u /* enough for majority-first replication to begin */

enum fate { FATE_CRASH, FATE_KILL, FATE_HANG, FATE_CUT, FATE_SLOW_DISK, FATE_SLOW_LINK, FATES };

struct phase {
    struct cluster *c;
    const struct plan *plan;
    unsigned failed;
    unsigned wanted; /* the roster that is asked for */
    size_t from;     /* operations of the history before this one do not count */
    uint64_t index;  /* of the map; a certificate must go beyond it */
};

static struct {
    unsigned runs, preparing, logged, thrifty, changes;
} covered;

void liveness_print_coverage(void)
{
    printf("# last phase: %u runs; members failed while a change was prepared in %u, after it was "
           "logged in %u, under majority-first replication in %u; %u changes afterwards\n",
           covered.runs, covered.preparing, covered.logged, covered.thrifty, covered.changes);
}

void liveness_plan(struct plan *plan, bool trust)
{
    struct prng p = prng_of(plan->o.seed, 80);

    plan->o.n = 3 + (unsigned)prng_below(&p, 5);
    plan->o.spares = plan->o.n == 7 ? 1 : 1 + (unsigned)prng_below(&p, 2);
    plan->o.clients = 1;
    plan->o.loyal_clients = true; /* waiting for spares would take most of a run */
    plan->o.old = 0;
    plan->faults = (unsigned)prng_below(&p, 4);
    plan->mean_ms = 60;
    plan->pause_ms = trust ? 400 : 100;
    plan->kinds &= ~(1u << FAULT_FLOOD | 1u << FAULT_SNATCH);
    plan->reader = plan->early = false;
    if (trust) {
        plan->o.trust = prng_one_in(&p, 5) ? MK_TRUST_TWO_THIRDS : MK_TRUST_MAJORITY;
    } else if (prng_one_in(&p, 3)) { /* one rack, where the leader sends to a majority first */
        plan->link = (struct world_link){20, 60, 0, 0};
        plan->sync_us = 1;
    }
}

/* --- who is who ------------------------------------------------------------------------------- */

static unsigned count(unsigned set)
{
    return (unsigned)__builtin_popcount(set);
}

/* One of the set; 0 if it is empty. */
static unsigned draw(struct cluster *c, unsigned set)
{
    for (uint64_t skip = set == 0 ? 0 : world_chaos(c->w, count(set)); skip > 0; skip--)
        set &= set - 1;
    return set & -set;
}

static struct mk_group *leader_of(struct cluster *c)
{
    int leader = cluster_leader(c);

    return leader < 0 ? NULL : cluster_group(c, (unsigned)leader);
}

static unsigned roster_at(const struct cluster *c, const struct mk_group *g)
{
    unsigned set = 0;

    for (unsigned i = 0; i < c->n; i++)
        set |= (unsigned)mk_roster_has(mk_group_roster(g), &c->peers[i]) << i;
    return set;
}

/* How many members a roster can do without. */
static unsigned tolerance(const struct cluster *c, unsigned roster)
{
    const struct mk_trust trust = cluster_trust(c);
    const struct mk_roster r = {.epoch = 1, .peers = {c->peers, count(roster)}};

    return count(roster) - (unsigned)mk_trust_quorum(&trust, &r);
}

/* Another roster whose healthy members make a quorum; 0: none was found. */
static unsigned draw_roster(const struct phase *x, unsigned now)
{
    struct cluster *c = x->c;
    const unsigned spares = ((1u << c->n) - 1) & ~now & ~x->failed & ~c->old;
    const unsigned least = c->o.trust != MK_TRUST_ALL || x->failed == 0 ? 3 : 2;

    for (unsigned tries = 0; tries < 64; tries++) {
        unsigned next = now;

        for (uint64_t k = world_chaos(c->w, 3); k > 0; k--)
            next |= draw(c, spares);
        for (uint64_t k = world_chaos(c->w, 3); k > 0; k--)
            next &= ~draw(c, now);
        if (next != now && count(next) >= least && count(next & x->failed) <= tolerance(c, next))
            return next;
    }
    return 0;
}

/* --- failing ---------------------------------------------------------------------------------- */

static void fail_member(struct cluster *c, unsigned i)
{
    const struct world_link crawl = {400000, 450000, 0, 0};

    switch ((enum fate)world_chaos(c->w, FATES)) {
    case FATE_CRASH:
        world_crash(c->w, i);
        break;
    case FATE_KILL:
        world_kill(c->w, i);
        break;
    case FATE_HANG:
        world_pause(c->w, i);
        break;
    case FATE_CUT:
        world_isolate(c->w, i);
        break;
    case FATE_SLOW_DISK:
        world_disk_speed(c->w, i, 5000000, 20000000);
        break;
    case FATE_SLOW_LINK:
    case FATES:
        world_link(c->w, i, WORLD_ALL, crawl);
        world_link(c->w, WORLD_ALL, i, crawl);
        break;
    }
}

static bool holds_entries_back(void *arg)
{
    const struct mk_group *g = leader_of(arg);

    return g != NULL && g->simplex == NULL && mk_core_thrifty_deadline(g->drive.raft) != UINT64_MAX;
}

static bool has_logged(void *arg)
{
    const struct phase *x = arg;
    const struct mk_group *g = leader_of(x->c);

    return g == NULL || roster_at(x->c, g) == x->wanted;
}

/* Runs up to some moment of a change to x->wanted. Events are counted, since the time that its
 * steps take differs a thousandfold between plans. */
static void begin_change(struct phase *x)
{
    struct cluster *c = x->c;

    if (cluster_propose(c, x->wanted) != 0)
        return;
    if (world_chaos(c->w, 3) > 0)
        world_run_until(c->w, has_logged, x, plan_patience_ms(x->plan, 3000, 30));
    for (uint64_t k = world_chaos(c->w, (uint64_t)c->n << (3 + world_chaos(c->w, 4))); k > 0; k--)
        world_step(c->w);
}

static void fail_minority(struct phase *x)
{
    struct cluster *c = x->c;
    const unsigned now = roster_at(c, leader_of(c));
    const struct mk_group *g;
    unsigned most = tolerance(c, now);

    x->wanted = world_chaos(c->w, 4) > 0 ? draw_roster(x, now) : 0;
    if (x->plan->sync_us == 1)
        for (unsigned k = 0; k < BURST_WRITES && !holds_entries_back(c); k++)
            (void)cluster_set(c, "burst", "1", 100);
    if (x->wanted != 0 && (!holds_entries_back(c) || world_chaos(c->w, 2) == 0)) {
        most = mk_min(most, tolerance(c, x->wanted));
        begin_change(x);
    }
    g = leader_of(c);
    if (g != NULL && most > 0) {
        covered.preparing += g->prepare.change != NULL;
        covered.logged += g->prepare.change == NULL && !mk_group_settled(g);
        covered.thrifty += holds_entries_back(c);
    }
    while (count(x->failed) < most)
        x->failed |= draw(c, now | x->wanted);
    for (unsigned i = 0; i < c->n; i++)
        if ((x->failed >> i & 1) != 0)
            fail_member(c, i);
}

/* --- demands ---------------------------------------------------------------------------------- */

static bool is_whole(void *arg)
{
    struct cluster *c = arg;
    const struct mk_group *g = leader_of(c);

    if (g == NULL || !mk_group_settled(g))
        return false;
    for (unsigned i = 0, roster = roster_at(c, g); i < c->n; i++) {
        const struct mk_group *m = cluster_group(c, i);

        if ((roster >> i & 1) != 0 && (m == NULL || m->rejoin.sign_wait))
            return false;
    }
    return true;
}

static bool has_served(void *arg)
{
    const struct phase *x = arg;
    const struct operation *ops = (const struct operation *)(const void *)x->c->history.p;
    bool written = false, read = false;

    for (size_t i = x->from; i < x->c->history.n / sizeof *ops && !(written && read); i++) {
        written |= ops[i].kind == OP_SET && ops[i].returned != UINT64_MAX;
        read |= ops[i].kind == OP_GET && ops[i].returned != UINT64_MAX;
    }
    return written && read;
}

static bool has_certified(void *arg)
{
    const struct phase *x = arg;

    for (unsigned i = 0; i < x->c->n; i++) {
        struct mk_group *g = cluster_group(x->c, i);
        const struct mk_certificate *cert;

        if ((x->failed >> i & 1) == 0 && g != NULL &&
            mk_group_certificate(g, &mk_group_surfaces(g)->v[CLUSTER_MAP].id, &cert) == 0 &&
            cert->head.index > x->index)
            return leader_of(x->c) != NULL;
    }
    return false;
}

static const char *demand_service(struct phase *x, uint64_t ms)
{
    struct cluster *c = x->c;

    x->from = c->history.n / sizeof(struct operation);
    for (unsigned i = 0; i < c->n; i++)
        if (cluster_group(c, i) != NULL)
            x->index =
                mk_max(x->index, mk_group_surfaces(cluster_group(c, i))->v[CLUSTER_MAP].index);
    cluster_workload(c, x->plan->keys, 20);
    if (!world_run_until(c->w, has_served, x, ms))
        return "a write and a read without the failed minority";
    cluster_workload_stop(c);
    for (uint64_t until = world_time(c->w) + ms; !has_certified(x); world_run(c->w, 10))
        if (world_time(c->w) > until)
            return "a certificate of a new write without the failed minority";
    return NULL;
}

/* The roster is certified and its healthy members vote. So does nobody else, unless a failed member
 * of it never got its vote. */
static bool has_changed(void *arg)
{
    const struct phase *x = arg;
    const struct mk_group *g = leader_of(x->c);
    unsigned voters = 0;

    if (g == NULL || roster_at(x->c, g) != x->wanted || mk_state_draft(g->st) != NULL)
        return false;
    if (g->simplex != NULL) /* the whole roster votes from the change on */
        return true;
    for (unsigned i = 0; i < x->c->n; i++) {
        const struct mk_server *s = mk_configuration_find(mk_consensus_configuration(g->drive.raft),
                                                          mk_state_seat(g->st, &x->c->peers[i]));

        voters |= (unsigned)(s != NULL && s->role == MK_SERVER_VOTER) << i;
    }
    return voters == x->wanted ? mk_group_settled(g) : (x->wanted & ~voters & ~x->failed) == 0;
}

/* Asks again and again, as the command does. The earlier change may still come first. */
static bool demand_change(struct phase *x, uint64_t ms)
{
    struct cluster *c = x->c;
    const uint64_t until = world_time(c->w) + ms;
    unsigned from = 0;

    while (world_time(c->w) < until) {
        const unsigned now = leader_of(c) != NULL ? roster_at(c, leader_of(c)) : from;

        if (from == 0 || (x->wanted & x->failed & ~now) != 0) {
            from = now;
            x->wanted = draw_roster(x, now);
        }
        if (x->wanted == 0)
            return true; /* too few healthy nodes are left for any other roster */
        (void)cluster_propose(c, x->wanted);
        if (world_run_until(c->w, has_changed, x, 500)) {
            covered.changes++;
            return true;
        }
    }
    return false;
}

const char *liveness_run(struct cluster *c, const struct plan *plan)
{
    const uint64_t ms = plan_patience_ms(plan, 120000, 200);
    struct phase x = {.c = c, .plan = plan};
    const char *missing;

    /* An idle spare notices an earlier disk fault only when it next writes. */
    for (unsigned i = 0; i < c->n; i++)
        if (cluster_group(c, i) != NULL && mk_store_status(cluster_process(c, i)->store) != 0)
            world_crash(c->w, i);
    heal_all(c);
    if (!world_run_until(c->w, is_whole, c, ms))
        return "every member signs before the last phase";
    covered.runs++;
    cluster_workload(c, plan->keys, plan->pause_ms);
    fail_minority(&x);
    missing = demand_service(&x, ms);
    if (missing == NULL && !demand_change(&x, ms))
        missing = "one more roster change without the failed minority";
    if (missing == NULL)
        missing = demand_service(&x, ms);
    if (missing != NULL)
        fprintf(stderr, "  failed members: 0x%x; wanted roster: 0x%x\n", x.failed, x.wanted);
    return missing;
}
