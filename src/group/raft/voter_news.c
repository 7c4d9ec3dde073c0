/* voter_news.c - tells core/course.c who has gained or lost a vote.
 *
 * Each committed configuration is compared with the one before. Entries that were in the log when
 * the member opened are not reported again. */
#include "group/core/core.h"
#include "group/raft/raft_int.h"

struct place {
    struct mk_server server;
    bool known;
    struct mk_peer peer; /* whose it was when it came */
};

static void voter_news_name_place(const struct mk_group *g, struct place *p)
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

static const struct place *voter_news_place_of(const struct mk_group *g, uint64_t id)
{
    const struct place *v = g->voter_news.places;

    for (unsigned i = 0; i < g->voter_news.n_places; i++)
        if (v[i].server.id == id)
            return &v[i];
    return NULL;
}

static void voter_news_tell(struct mk_group *g, enum mk_course_step step, const struct place *p)
{
    mk_course_add(g, &(struct mk_course){.step = step,
                                         .epoch = g->reseat.roster.epoch,
                                         .raft_id = p->server.id,
                                         .peer_known = p->known,
                                         .peer = p->peer});
}

static void voter_news_compare(struct mk_group *g, const struct mk_configuration *now)
{
    const struct place *before = g->voter_news.places;
    struct place *next = mk_alloc((now->n + 1) * sizeof *next);

    for (unsigned i = 0; i < now->n; i++) {
        const struct place *p = voter_news_place_of(g, now->servers[i].id);

        if (p != NULL)
            next[i] = *p;
        next[i].server = now->servers[i];
        voter_news_name_place(g, &next[i]);
        if (before != NULL && (p == NULL || p->server.role != now->servers[i].role))
            voter_news_tell(
                g, now->servers[i].role == MK_SERVER_VOTER ? MK_COURSE_VOTER : MK_COURSE_LEARNER,
                &next[i]);
    }
    for (unsigned i = 0; before != NULL && i < g->voter_news.n_places; i++)
        if (mk_configuration_find(now, before[i].server.id) == NULL)
            voter_news_tell(g, MK_COURSE_REMOVED, &before[i]);
    mk_free(g->voter_news.places);
    g->voter_news.places = next;
    g->voter_news.n_places = now->n;
}

void mk_voter_news_turn(struct mk_group *g)
{
    uint64_t at = mk_consensus_changed_at(g->drive.raft);

    if (at == g->voter_news.index || mk_consensus_changing(g->drive.raft) != 0)
        return;
    g->voter_news.index = at;
    voter_news_compare(g, mk_consensus_configuration(g->drive.raft));
}

void mk_voter_news_close(struct mk_group *g)
{
    mk_free(g->voter_news.places);
    g->voter_news = (struct mk_voter_news_part){0};
}
