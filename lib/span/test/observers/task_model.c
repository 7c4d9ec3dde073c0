/* task_model.c - the section `board` of society.json: a discrete-event model of the second society,
 * in which agents choose by board_order() and see the board a little late. The section has no
 * inputs, so they stand here. long_societies.py runs the society itself. */
#include "judge.h"

#include "board/board.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { AGENTS = 50, KILLER = AGENTS, TASKS = 1000 };
enum {
    LEASE_MS = 5000,
    LAG_MS = 50,
    IDLE_MS = 20,
    CLAIM_MS = 5,
    WORK_MS = 100,
    WORK_MORE_MS = 400,
    KILL_MS = 300,
    RESTART_MS = 1000
};

struct choice {
    struct board_order order;
    unsigned task, avoid_until;
};

/* Each actor has one next step, so a kill just replaces it. */
struct actor {
    enum { LOOK, CLAIM, FINISH, KILL } step;
    unsigned at, serial, fence;
    struct choice choices[TASKS], *first, *chosen; /* those before `first` are known to be done */
};

struct model {
    bool claims;
    uint64_t seed;
    unsigned now, serial, done, begun, refused, vain, killed;
    struct actor actors[AGENTS + 1];
    struct board_task tasks[TASKS]; /* at_ms: when its state last changed */
};

static unsigned model_below(struct model *m, unsigned n) /* SplitMix64 */
{
    uint64_t z = m->seed += 0x9e3779b97f4a7c15;

    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
    z = (z ^ z >> 27) * 0x94d049bb133111eb;
    return (unsigned)((z ^ z >> 31) % n);
}

static void model_plan(struct model *m, struct actor *a, unsigned step, unsigned after_ms)
{
    a->step = step;
    a->at = m->now + after_ms;
    a->serial = m->serial++;
}

static void model_look(struct model *m, struct actor *a)
{
    for (a->chosen = a->first; a->chosen < a->choices + TASKS; a->chosen++) {
        const struct board_task *t = &m->tasks[a->chosen->task];
        bool seen = t->at_ms + LAG_MS <= m->now;

        /* With claims, an agent that has not seen the end yet still sees the lease. */
        if (t->state.tag == board_state_Done && (seen || m->claims))
            a->first += a->chosen == a->first;
        else if (a->chosen->avoid_until <= m->now && (!seen || board_claimable(t, m->now)))
            break;
    }
    if (a->chosen < a->choices + TASKS)
        model_plan(m, a, CLAIM, CLAIM_MS);
    else
        model_plan(m, a, LOOK, IDLE_MS);
}

static void model_claim(struct model *m, struct actor *a)
{
    struct board_task *t = &m->tasks[a->chosen->task];

    if (m->claims && !board_claimable(t, m->now)) {
        m->refused++;
        a->chosen->avoid_until = m->now + LAG_MS;
        model_plan(m, a, LOOK, 1);
        return;
    }
    if (m->claims)
        *t = (struct board_task){.state = {board_state_Held, .u.held.until_ms = m->now + LEASE_MS},
                                 .fence = t->fence + 1,
                                 .at_ms = m->now};
    a->fence = t->fence;
    m->begun++;
    model_plan(m, a, FINISH, WORK_MS + model_below(m, WORK_MORE_MS + 1));
}

static void model_finish(struct model *m, struct actor *a)
{
    struct board_task *t = &m->tasks[a->chosen->task];

    if (t->state.tag != board_state_Done && t->fence == a->fence) {
        t->state.tag = board_state_Done;
        t->at_ms = m->now;
        m->done++;
    } else {
        m->vain++;
    }
    model_plan(m, a, LOOK, 1);
}

static void model_kill(struct model *m, struct actor *killer)
{
    m->killed++;
    model_plan(m, killer, KILL, KILL_MS);
    model_plan(m, &m->actors[model_below(m, AGENTS)], LOOK, RESTART_MS);
}

static void model_step(struct model *m)
{
    static void (*const steps[])(struct model *m, struct actor *a) = {model_look, model_claim,
                                                                      model_finish, model_kill};
    struct actor *next = m->actors;

    for (struct actor *a = m->actors; a <= &m->actors[KILLER]; a++)
        if (a->at < next->at || (a->at == next->at && a->serial < next->serial))
            next = a;
    m->now = next->at;
    steps[next->step](m, next);
}

static struct mk_id model_id(const char *kind, unsigned number)
{
    char text[32];

    snprintf(text, sizeof text, "%s %u", kind, number);
    return mk_id_of_text(mk_str_of(text));
}

static int model_by_order(const void *x, const void *y)
{
    return memcmp(x, y, sizeof(struct board_order));
}

static void model_run(struct judge *j, json_t *c, bool nearest, bool claims)
{
    struct model *m = mk_arena_take(judge_arena(j), sizeof *m);
    struct mk_id ids[TASKS];

    m->seed = 1;
    m->claims = claims;
    for (unsigned t = 0; t < TASKS; t++)
        ids[t] = model_id("task", t);
    for (unsigned i = 0; i < AGENTS; i++) {
        struct actor *a = &m->actors[i];
        struct mk_id name = model_id("agent", i);
        struct mk_peer key;

        memcpy(key.b, name.b, sizeof key.b);
        for (unsigned t = 0; t < TASKS; t++)
            a->choices[t] = (struct choice){board_order(&ids[t], &m->tasks[t], &key, 0, 1), t};
        if (nearest)
            qsort(a->choices, TASKS, sizeof *a->choices, model_by_order);
        a->first = a->choices;
        model_plan(m, a, LOOK, model_below(m, LAG_MS));
    }
    model_plan(m, &m->actors[KILLER], KILL, KILL_MS);
    while (m->done < TASKS)
        model_step(m);
    judge_same_integer(j, c, "done", m->done);
    judge_same_integer(j, c, "begun", m->begun);
    judge_same_integer(j, c, "refused", m->refused);
    judge_same_integer(j, c, "vain", m->vain);
    judge_same_integer(j, c, "killed", m->killed);
    judge_same_integer(j, c, "ms", m->now);
}

static void model_section(struct judge *j, json_t *c)
{
    model_run(j, judge_object(j, c, "claims"), /* nearest= */ true, /* claims= */ true);
    model_run(j, judge_object(j, c, "same_order"), /* nearest= */ false, /* claims= */ true);
    model_run(j, judge_object(j, c, "no_claims"), /* nearest= */ true, /* claims= */ false);
}
JUDGE_SECTION("board", "claims", model_section)
