/* life.h - one seed: a committee gets bad inputs while it suffers faults, and must settle. */
#ifndef SIM_SKIPS_LIFE_H
#define SIM_SKIPS_LIFE_H

#include "jobs.h"
#include "liar.h"
#include "replays.h"

/** What has happened in all seeds so far, to show that the test is not idle. */
struct life_counts {
    struct job_counts jobs;
    struct liar_counts lies;
    struct replay_counts replays;
    uint64_t ran[JOB_KINDS], skipped[JOB_KINDS];
    uint64_t liars, restarts, partitions, snapshots, wipes, replacements;
};
extern struct life_counts life_counts;

struct life_options {
    bool switches; /* four honest members are upgraded from Raft while their jobs run */
    bool liar;     /* every seed has one; otherwise three in eight do */
    bool print;    /* the entries that members apply, and the faults */
};

/** Aborts at a violation. Returns a hash of all that happened. */
uint64_t life_run(uint64_t seed, const struct life_options *o);

#endif
