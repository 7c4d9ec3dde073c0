/* jobs.h - a state machine whose runs take virtual time, or end the member's process.
 *
 * An input is the number of a job, which says how its run behaves. A run that finishes appends its
 * step (outcomes.h) to a stream, and answers with it. A query answers with the last step.
 *
 * The machine also does what the guard of a real organism does: it ends a run at the limit, and
 * keeps a note of a run in which the process dies. */
#ifndef SIM_SKIPS_JOBS_H
#define SIM_SKIPS_JOBS_H

#include "cluster.h"

#define JOBS_MAX 1024u
#define JOBS_SLOWEST 20u /* so that a borderline job fits the largest limit */
/* An organism's texts, since below protocol 8 a refusal's cause is known only by them. */
#define JOBS_REFUSAL "failed: the rule job did not finish and changed nothing; see a member's log"
#define JOBS_BUG "failed: the rule has a bug and changed nothing; see a member's log"

enum job_kind {
    JOB_GOOD,       /* at most a tenth of the limit, at speed 1 */
    JOB_BORDERLINE, /* up to three times the limit */
    JOB_UNEVEN,     /* free on one member, and twice the limit on the others */
    JOB_FLAKY,      /* expensive, and half of its first attempts halt, also on a replay */
    JOB_ENDLESS,
    JOB_CRASH,
    JOB_HALT,
    JOB_DEPENDENT, /* endless after an odd number of finished runs, and otherwise free */
    JOB_KINDS
};

struct job {
    enum job_kind kind;
    unsigned percent; /* of the limit, if it is good or borderline */
    unsigned fast;    /* the member, if it is uneven */
    unsigned timers;  /* it schedules that many of the next jobs, all for one moment */
    bool has_bug;     /* as a command, it is refused without a run */
};

/** A member's host. */
struct job_host {
    unsigned slowness; /* a factor on the time of its runs */
    bool restarts;     /* a run that times out can only be ended with the process */
    bool reckless;     /* a liar's: any run ends either way, at once */
    bool fails;        /* every run is abandoned at once */
    bool drifts;       /* its runs append other values than everybody else's */
    bool upgraded;     /* from its next start on, it has revision 1 */
    bool yields;       /* its runs and queries can be suspended, as a module's */
};

struct job_counts {
    uint64_t deaths, retries, timers, upgrades, later_runs; /* the last: not an entry's first */
    uint64_t yields, cancelled, query_yields, cancelled_queries;
};

/** Whether the next cluster's queries are paced, like those of an author's organism. */
extern bool jobs_pace_queries;
/** The time that a query takes on a host that yields. jobs_open() sets it to 0. */
extern uint64_t jobs_query_ms;

/** A cluster of that machine, one at a time. o.applied must be set. counts is added to. */
struct cluster *jobs_open(struct cluster_options o, uint64_t limit_ms, struct job_counts *counts);
void jobs_close(void);

uint32_t jobs_add(struct job j);
const struct job *jobs_get(uint32_t job);
uint32_t jobs_count(void);
/** The job of the first attempt at revision 1. Later attempts are good. */
void jobs_set_upgrade(struct job j);
struct job_host *jobs_host(unsigned member);

/** Starts a member unless it is up. One that a run has ended is started again by itself. */
void jobs_start(unsigned member);
/** The node that holds its disk. That is another while the member is in a run that will end it. */
unsigned jobs_disk_node(unsigned member);
/** The member is down, and gets an empty disk. */
void jobs_wipe(unsigned member);

/** A machine for a replay, in which a run takes no time. Those that cannot finish are counted. */
struct mk_machine *jobs_replayer(uint64_t *io_endless);
/** The last step of that machine. */
uint64_t jobs_step(const struct mk_machine *m);
bool jobs_has_timers(const struct mk_machine *m);

#endif
