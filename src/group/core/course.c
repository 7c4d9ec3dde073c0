/* course.c - what became of the last changes of the roster and of its seats, as this member saw it.
 *
 * A change goes through the hands of all: it is proposed, signed by majorities of two rosters,
 * certified, and then the leader moves one Raft id after the other. If it stalls, the steps show at
 * which member. They are rare, so each member keeps the newest MK_COURSE_MAX of them, with the time
 * of its own clock, and shows them in its status (`coalition committee --trace` puts those of all
 * side by side). A group whose roster never changed keeps none.
 *
 * Which ids vote is looked at when a configuration was committed, and compared with the one before;
 * entries that were in the log when it opened are not reported again. */
#include "group/group_int.h"

#include <string.h>

struct place {
    struct mk_server server;
    bool known;
    struct mk_peer peer; /* whose it was when it came */
};

struct mk_coursing {
    struct mk_course v[MK_COURSE_MAX];
    unsigned first, n;
};

static void course_add(struct mk_group *g, const struct mk_course *x)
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
    course_add(g, &(struct mk_course){.step = step, .epoch = epoch});
}

/* --- ids ---------------------------------------------------------------------------------- */

static void course_name_place(const struct mk_group *g, struct place *p)
{
    uint64_t id = p->server.id;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];
        uint64_t named = i == g->members.self ? g->found.raft_id : m->raft_id;

        if (!m->used || (named != id && mk_state_seat(g->st, &m->peer) != id))
            continue;
        p->known = true;
        p->peer = m->peer;
    }
}

static const struct place *course_place_of(const struct mk_group *g, uint64_t id)
{
    const struct place *v = g->course.places;

    for (unsigned i = 0; i < g->course.n_places; i++)
        if (v[i].server.id == id)
            return &v[i];
    return NULL;
}

static void course_tell(struct mk_group *g, enum mk_course_step step, const struct place *p)
{
    course_add(g, &(struct mk_course){.step = step,
                                      .epoch = g->reseat.roster.epoch,
                                      .raft_id = p->server.id,
                                      .peer_known = p->known,
                                      .peer = p->peer});
}

static void course_compare(struct mk_group *g, const struct mk_configuration *now)
{
    const struct place *before = g->course.places;
    struct place *next = mk_alloc((now->n + 1) * sizeof *next);

    for (unsigned i = 0; i < now->n; i++) {
        const struct place *p = course_place_of(g, now->servers[i].id);

        if (p != NULL)
            next[i] = *p;
        next[i].server = now->servers[i];
        course_name_place(g, &next[i]);
        if (before != NULL && (p == NULL || p->server.role != now->servers[i].role))
            course_tell(
                g, now->servers[i].role == MK_SERVER_VOTER ? MK_COURSE_VOTER : MK_COURSE_LEARNER,
                &next[i]);
    }
    for (unsigned i = 0; i < g->course.n_places; i++)
        if (mk_configuration_find(now, before[i].server.id) == NULL)
            course_tell(g, MK_COURSE_REMOVED, &before[i]);
    mk_free(g->course.places);
    g->course.places = next;
    g->course.n_places = now->n;
}

void mk_course_turn(struct mk_group *g)
{
    uint64_t at = mk_consensus_changed_at(g->drive.raft);

    if (at == g->course.index || mk_consensus_changing(g->drive.raft) != 0)
        return;
    g->course.index = at;
    course_compare(g, mk_consensus_configuration(g->drive.raft));
}

void mk_course_close(struct mk_group *g)
{
    mk_free(g->course.steps);
    mk_free(g->course.places);
    g->course.steps = NULL;
    g->course.places = NULL;
    g->course.n_places = 0;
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
