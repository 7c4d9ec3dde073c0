/* outcomes.c - see outcomes.h. */
#include "outcomes.h"
#include "group/group_int.h"
#include "jobs.h"
#include "state/skips.h"

#include <inttypes.h>
#include <string.h>

struct step {
    uint64_t id, before;
    uint32_t job;
    enum outcome outcome;
};

struct shown {
    struct mk_id commit;
    uint64_t step;
    unsigned signers; /* members, as bits */
};

struct final {
    enum outcome outcome;
    uint64_t step; /* 0: only the outcome is known */
    const char *by;
};

static struct {
    struct cluster *c;
    unsigned liars;
    struct mk_buf steps, commits;
    struct final finals[JOBS_MAX];
    struct mk_skip skips[JOBS_MAX]; /* by their number */
} seen;

void outcomes_open(struct cluster *c, unsigned liars)
{
    memset(&seen, 0, sizeof seen);
    seen.c = c;
    seen.liars = liars;
}

void outcomes_close(void)
{
    mk_buf_done(&seen.steps);
    mk_buf_done(&seen.commits);
}

/* --- the tree --------------------------------------------------------------------------------- */

static const struct step *outcomes_find_step(uint64_t id)
{
    const struct step *v = (const struct step *)(const void *)seen.steps.p;

    for (size_t i = seen.steps.n / sizeof *v; i > 0; i--)
        if (v[i - 1].id == id)
            return &v[i - 1];
    return NULL;
}

static struct shown *outcomes_find_commit(const struct mk_id *commit)
{
    struct shown *v = (struct shown *)(void *)seen.commits.p;

    for (size_t i = seen.commits.n / sizeof *v; i > 0; i--)
        if (mk_id_eq(&v[i - 1].commit, commit))
            return &v[i - 1];
    return NULL;
}

uint64_t outcomes_step(uint64_t before, uint32_t job, enum outcome outcome)
{
    struct step s = {0, before, job, outcome};
    const struct mk_id hash = mk_hash(MK_BYTES(&s, sizeof s));

    memcpy(&s.id, hash.b, sizeof s.id);
    if (outcomes_find_step(s.id) == NULL)
        mk_buf_put(&seen.steps, &s, sizeof s);
    return s.id;
}

void outcomes_commit(const struct mk_id *commit, uint64_t step)
{
    if (outcomes_find_commit(commit) == NULL)
        mk_buf_put(&seen.commits, &(struct shown){*commit, step}, sizeof(struct shown));
}

uint64_t outcomes_skips(uint64_t step)
{
    uint64_t n = 0;

    for (const struct step *s = outcomes_find_step(step); s != NULL;
         s = outcomes_find_step(s->before))
        n += s->outcome == OUTCOME_SKIPPED;
    return n;
}

/* --- what is final ---------------------------------------------------------------------------- */

static void outcomes_fix(uint32_t job, struct final now)
{
    static const char *const words[] = {"is open", "ran", "was skipped"};
    struct final *was = &seen.finals[job];

    if (now.outcome == OUTCOME_SKIPPED && jobs_get(job)->kind == JOB_GOOD)
        cluster_violation("the good job %u was skipped, according to %s", job, now.by);
    if (was->outcome != OUTCOME_OPEN && was->outcome != now.outcome)
        cluster_violation("job %u %s according to %s, but %s according to %s", job,
                          words[was->outcome], was->by, words[now.outcome], now.by);
    if (was->step != 0 && now.step != 0 && was->step != now.step)
        cluster_violation("job %u has one result according to %s, and another according to %s", job,
                          was->by, now.by);
    if (was->step == 0)
        *was = now;
}

void outcomes_finalize(uint64_t step, const char *by)
{
    while (step != 0) {
        const struct step *s = outcomes_find_step(step);

        if (s == NULL)
            cluster_violation("%s shows a state that no member has had", by);
        if (seen.finals[s->job].step == step)
            return;
        outcomes_fix(s->job, (struct final){s->outcome, step, by});
        step = s->before;
    }
}

void outcomes_finalize_skip(uint32_t job, const char *by)
{
    outcomes_fix(job, (struct final){OUTCOME_SKIPPED, 0, by});
}

enum outcome outcomes_of(uint32_t job)
{
    return seen.finals[job].outcome;
}

/* Where a minority may lie, no honest signature may be void. Under the default trust one that never
 * gets a quorum may be. Signatures of any time are added up, which is stricter than a reader is. */
void outcomes_signed(unsigned member, const struct mk_head *h)
{
    struct shown *x = outcomes_find_commit(&h->commit);

    if (x == NULL || (seen.liars >> member & 1) != 0)
        return;
    x->signers |= 1u << member;
    if (seen.c->o.trust != MK_TRUST_ALL)
        outcomes_finalize(x->step, "an honest member's signature");
    else if ((size_t)__builtin_popcount(x->signers) > seen.c->roster.peers.n / 2)
        outcomes_finalize(x->step, "a certificate");
}

/* A lying leader can show a member any decision that is not sealed. */
void outcomes_applied(const struct process *p)
{
    const struct mk_group *g = p->group;
    const struct mk_skips all = mk_state_skips(g->st);

    for (size_t i = 0; i < all.n && (seen.liars >> p->i & 1) == 0; i++) {
        const struct mk_skip *own = &all.v[i];
        struct mk_skip *known = &seen.skips[own->place.skips];

        if (seen.liars != 0 && own->decided_at > g->seals.sealed.point.index)
            return;
        if (known->decided_at == 0)
            *known = *own;
        if (known->decided_at != own->decided_at || !mk_run_place_eq(&known->place, &own->place))
            cluster_violation("member %u skips a run of entry %" PRIu64
                              " where another skips one of entry %" PRIu64,
                              p->i, own->place.index, known->place.index);
    }
}
