/* run.h - one plan, played in a process of its own. Nothing of a run is freed. */
#ifndef SIM_GENERATED_RUN_H
#define SIM_GENERATED_RUN_H

#include "plan.h"

#define RUN_USERS_NODE 30u /* of the first */

#define FAILURES(F)                                                         \
    F(none)                                                                 \
    F(crash)    /* an assertion, a signal or the limit on processor time */ \
    F(setup)    /* before the first lie */                                  \
    F(late)     /* a call exceeds the bound */                              \
    F(error)    /* a call that must succeed has failed */                   \
    F(effect)   /* a command's effects contradict its answer */             \
    F(untrue)   /* a certified answer is false or stale */                  \
    F(unproven) /* its proof is invalid */                                  \
    F(fallback) /* a query is not certified */                              \
    F(moment)   /* a transaction's read is of another */                    \
    F(fork)     /* of honest members' logs */                               \
    F(stopped)  /* an honest member has */                                  \
    F(behind)   /* the returning host does not catch up */                  \
    F(accusal)  /* an honest member accuses another */                      \
    F(missed)   /* it does not report a stall */                            \
    F(blame)    /* it names only honest hosts for one */
#define FAILURE_ENUM(name) FAILURE_##name,
enum failure { FAILURES(FAILURE_ENUM) };

/** It is written during the run, so a crash leaves it too. */
struct outcome {
    enum failure failure;
    char text[1024];
    bool was_used[PLAN_RULES_MAX];
    unsigned calls;
    unsigned answers;         /* that the askers have checked */
    unsigned slowest_percent; /* of the bound */
    bool has_stalled;         /* while an honest host was down, so the verdict was checked */
};

struct run {
    const struct plan *plan;
    struct outcome *outcome;
    bool is_verbose;
    struct cluster *c;
    uint64_t bound_ms; /* of one call */
    uint64_t lies_ms;  /* when they began; 0: they have not */
    uint64_t whole_ms; /* since when no honest host is absent; UINT64_MAX: one is */
};

extern struct run run;

/** Does not return. */
void run_play(const struct plan *p, struct outcome *ret, bool is_verbose) __attribute__((noreturn));
void run_fail(enum failure failure, const char *format, ...)
    __attribute__((format(printf, 2, 3), noreturn));
/** Prints a line in a verbose run. */
void run_note(const char *format, ...) __attribute__((format(printf, 1, 2)));

/** An honest member that is running; otherwise NULL. */
static inline struct mk_group *run_honest(unsigned i)
{
    return plan_is_liar(run.plan, i) ? NULL : cluster_group(run.c, i);
}

#endif
