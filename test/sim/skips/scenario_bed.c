/* scenario_bed.c - see scenario_bed.h. */
#include "scenario_bed.h"

#include "base/protocol.h"
#include "group/core/order.h"
#include "group/group_int.h"
#include "outcomes.h"

#include <inttypes.h>
#include <string.h>

struct cluster *c;
struct job_counts counts;

static void ignore(void *process, uint64_t index)
{
    (void)process;
    (void)index;
}

struct mk_state *state_of(unsigned i)
{
    return cluster_group(c, i)->st;
}

/* --- commands and queries, as a member's driver sends them ------------------------------------ */

static void sent_ended(struct mk_submit *s, int status, const struct mk_outcome *o)
{
    struct sent *x = mk_container_of(s, struct sent, submit);

    (void)o;
    x->ended = true;
    x->status = status;
}

struct sent *send_job(unsigned member, struct job j)
{
    static struct sent all[JOBS_MAX];
    const uint32_t job = jobs_add(j);

    all[job] = (struct sent){{sent_ended}};
    assert_int_equal(mk_group_submit(cluster_group(c, member), &all[job].submit, job + 1, 1,
                                     MK_BYTES(&job, sizeof job)),
                     0);
    return &all[job];
}

void run_until(bool (*holds)(void *arg), void *arg)
{
    struct mk_group_status s;

    if (world_run_until(c->w, holds, arg, PATIENCE_MS))
        return;
    for (unsigned i = 0; i < c->n; i++) {
        if (cluster_group(c, i) == NULL)
            continue;
        cluster_status(c, i, &s);
        print_error("member %u: %s, applied %" PRIu64 " of %" PRIu64 ": %s\n", i,
                    mk_group_state_name(s.state), s.applied, s.last, s.why);
    }
    fail_msg("seed %" PRIu64 ", %u members, trust %d", c->o.seed, c->n, c->o.trust);
}

bool has_ended(void *sent)
{
    return ((struct sent *)sent)->ended;
}

int await(struct sent *x)
{
    run_until(has_ended, x);
    return x->status;
}

void asked_ended(struct mk_ask *x, int status, struct mk_bytes answer)
{
    struct asked *a = mk_container_of(x, struct asked, ask);

    assert_int_equal(status, 0);
    assert_int_equal(answer.n, sizeof a->step);
    memcpy(&a->step, answer.p, sizeof a->step);
}

bool has_answer(void *asked)
{
    return ((struct asked *)asked)->step != 0;
}

/* --- conditions ------------------------------------------------------------------------------- */

bool all_agree(void *members)
{
    const unsigned bits = *(unsigned *)members;
    struct mk_id first = MK_ZERO_ID;

    for (unsigned i = 0; i < c->n; i++) {
        const struct mk_group *g = cluster_group(c, i);
        struct mk_id hash;

        if ((bits >> i & 1) == 0)
            continue;
        if (g == NULL || !g->order.is_open || mk_group_withholds(g) ||
            mk_group_level(g) < MK_PROTOCOL_SKIPS ||
            mk_state_index(g->st) < mk_order_index(g, MK_ORDER_LAST))
            return false;
        hash = mk_state_hash(g->st);
        if (!mk_id_is_zero(&first) && !mk_id_eq(&first, &hash))
            return false;
        first = hash;
    }
    return cluster_leader(c) >= 0;
}

void await_agreement(unsigned bits)
{
    run_until(all_agree, &bits);
}

bool is_certified(void *member)
{
    struct mk_group *g = cluster_group(c, *(unsigned *)member);
    const struct mk_surface *steps = mk_state_surface(g->st, 0);
    const struct mk_certificate *newest;

    return mk_group_certificate(g, &steps->id, &newest) == 0 && newest->head.index == steps->index;
}

void expect_writes(unsigned member)
{
    assert_int_equal(await(send_job(member, (struct job){JOB_GOOD})), 0);
    run_until(is_certified, &member);
}

/* --- committees ------------------------------------------------------------------------------- */

unsigned found(struct cluster_options o, uint64_t limit_ms)
{
    const unsigned all = (1u << o.n) - 1;

    o.applied = ignore;
    counts = (struct job_counts){0};
    c = jobs_open(o, limit_ms, &counts);
    outcomes_open(c, 0);
    for (unsigned i = 0; i < c->n; i++)
        jobs_host(i)->slowness = 1;
    await_agreement(all);
    expect_writes(0);
    world_run(c->w, 2000);
    await_agreement(all);
    return all;
}

void finish(void)
{
    jobs_close();
    outcomes_close();
}

unsigned leader(void)
{
    assert_true(cluster_leader(c) >= 0);
    return (unsigned)cluster_leader(c);
}
