/* trial.c - see trial.h. */
#include "trial.h"

#include "base/assert.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define TRIAL_CPU_S 120u /* a run that takes longer is in a loop */

struct outcome trial_play(const struct plan *p, enum mk_planted bug, enum trial_output output)
{
    struct outcome *shared =
        mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct outcome o;
    pid_t child;
    int status;

    MK_ASSERT(shared != MAP_FAILED);
    shared->failure = FAILURE_crash;
    (void)fflush(stdout);
    child = fork();
    MK_ASSERT(child >= 0);
    if (child == 0) {
        (void)setrlimit(RLIMIT_CPU, &(struct rlimit){TRIAL_CPU_S, TRIAL_CPU_S + 1});
        (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
        if (output == TRIAL_SILENT)
            (void)dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO);
        MK_ASSERT(bug == MK_PLANTED_NONE || mk_plant(bug));
        run_play(p, shared, output == TRIAL_VERBOSE);
    }
    MK_ASSERT(waitpid(child, &status, 0) == child);
    o = *shared;
    (void)munmap(shared, sizeof *shared);
    if (o.failure == FAILURE_crash)
        (void)snprintf(o.text, sizeof o.text, "%s",
                       WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "it exited early");
    return o;
}

struct trial {
    struct plan *plan;
    struct outcome *outcome;
    enum mk_planted bug;
};

/* true: the smaller plan has taken the place of the present one. */
static bool trial_try(const struct trial *t, const struct plan *smaller)
{
    const struct outcome o = trial_play(smaller, t->bug, TRIAL_SILENT);

    if (o.failure != t->outcome->failure)
        return false;
    *t->plan = *smaller;
    *t->outcome = o;
    return true;
}

static void trial_drop_unused(const struct trial *t)
{
    struct plan p = *t->plan;

    p.n_rules = 0;
    for (size_t i = 0; i < t->plan->n_rules; i++)
        if (t->outcome->was_used[i])
            p.rules[p.n_rules++] = t->plan->rules[i];
    (void)trial_try(t, &p);
}

/* A failing run is the expensive one, so it tries large steps first. */
static void trial_drop_rules(const struct trial *t, size_t step)
{
    for (size_t at = 0; at < t->plan->n_rules;) {
        struct plan p = *t->plan;
        const size_t n = mk_min(step, p.n_rules - at);

        p.n_rules -= n;
        memmove(&p.rules[at], &p.rules[at + n], (p.n_rules - at) * sizeof *p.rules);
        at += trial_try(t, &p) ? 0 : n;
    }
}

/* Sets one number of the plan. */
static void trial_set(const struct trial *t, unsigned *number, unsigned value)
{
    const unsigned before = *number;
    struct plan p;

    *number = value;
    p = *t->plan;
    *number = before;
    if (value != before)
        (void)trial_try(t, &p);
}

static void trial_simplify(const struct trial *t)
{
    struct plan *p = t->plan;

    trial_set(t, &p->stopping, PLAN_NOBODY);
    trial_set(t, &p->returning, PLAN_NOBODY);
    trial_set(t, &p->has_acl, 0);
    trial_set(t, &p->entries, 0);
    trial_set(t, &p->is_paced, 0);
    trial_set(t, &p->outdated, 0);
    if (p->outdated == 0)
        trial_set(t, &p->is_early, 0);
    trial_set(t, &p->has_askers, 0);
    for (unsigned i = 0; i < p->n; i++) {
        struct plan plain = *p;

        plain.hosts[i] = plan_plain_host;
        plain.hosts[i].kb_per_s = i == p->returning ? p->hosts[i].kb_per_s : 0;
        (void)trial_try(t, &plain);
    }
    for (size_t i = 0; i < p->n_rules; i++) {
        trial_set(t, &p->rules[i].from_ms, 0);
        trial_set(t, &p->rules[i].phase_ms, 0);
    }
}

void trial_shrink(struct plan *io, struct outcome *io_outcome, enum mk_planted bug)
{
    const struct trial t = {io, io_outcome, bug};

    trial_drop_unused(&t);
    for (size_t step = io->n_rules / 2; step > 1; step /= 2)
        trial_drop_rules(&t, step);
    trial_drop_rules(&t, 1);
    trial_simplify(&t);
    trial_drop_rules(&t, 1);
}
