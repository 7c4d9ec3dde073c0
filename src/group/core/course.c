/* course.c - what became of the last changes of the roster and of its seats, as this member saw it.
 *
 * A change goes through the hands of all: it is proposed, signed by majorities of two rosters,
 * certified, and then the leader moves one Raft id after the other. If it stalls, the steps show at
 * which member. They are rare, so each member keeps the newest MK_COURSE_MAX of them, with the time
 * of its own clock, and shows them in its status (`coalition committee --trace` puts those of all
 * side by side). A group whose roster never changed keeps none. */
#include "group/core/core.h"

#include <string.h>

struct mk_coursing {
    struct mk_course v[MK_COURSE_MAX];
    unsigned first, n;
};

void mk_course_add(struct mk_group *g, const struct mk_course *x)
{
    struct mk_coursing *c = g->course.steps;

    if (c == NULL)
        c = g->course.steps = mk_alloc(sizeof *c);
    c->v[(c->first + c->n) % MK_COURSE_MAX] = *x;
    c->v[(c->first + c->n) % MK_COURSE_MAX].unix_ms = mk_wall_ms(g->env);
    if (c->n < MK_COURSE_MAX)
        c->n++;
    else
        c->first = (c->first + 1) % MK_COURSE_MAX;
}

void mk_course_epoch(struct mk_group *g, enum mk_course_step step, uint64_t epoch)
{
    mk_course_add(g, &(struct mk_course){.step = step, .epoch = epoch});
}

/* --- ids ---------------------------------------------------------------------------------- */

void mk_course_close(struct mk_group *g)
{
    mk_free(g->course.steps);
    g->course.steps = NULL;
}

/* --- telling ------------------------------------------------------------------------------- */

bool mk_group_course(const struct mk_group *g, unsigned i, struct mk_course *ret)
{
    const struct mk_coursing *c = g->course.steps;

    if (c == NULL || i >= c->n)
        return false;
    *ret = c->v[(c->first + i) % MK_COURSE_MAX];
    return true;
}

const char *mk_course_step_name(enum mk_course_step s)
{
    static const char *const names[MK_COURSE_STEPS] = {"shown",   "proposed", "signed", "certified",
                                                       "learner", "voter",    "removed"};

    return names[s];
}
