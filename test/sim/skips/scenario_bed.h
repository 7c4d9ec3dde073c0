/* scenario_bed.h - one committee that runs jobs, for the directed scenarios. */
#ifndef SKIPS_SCENARIO_BED_H
#define SKIPS_SCENARIO_BED_H

#include "group/requests/ask.h"
#include "jobs.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define LIMIT_MS 500u
#define PATIENCE_MS 300000u

struct sent {
    struct mk_submit submit;
    bool ended;
    int status;
};

struct asked {
    struct mk_ask ask;
    uint64_t step; /* 0: it has no answer yet */
};

/* Valid from found() until finish(). */
extern struct cluster *c;
extern struct job_counts counts;

struct mk_state *state_of(unsigned i);
struct sent *send_job(unsigned member, struct job j);
void run_until(bool (*holds)(void *arg), void *arg);
bool has_ended(void *sent);
int await(struct sent *x);
void asked_ended(struct mk_ask *x, int status, struct mk_bytes answer);
bool has_answer(void *asked);
bool all_agree(void *members);
void await_agreement(unsigned bits);
bool is_certified(void *member);
void expect_writes(unsigned member);
unsigned found(struct cluster_options o, uint64_t limit_ms);
void finish(void);
unsigned leader(void);

#endif
