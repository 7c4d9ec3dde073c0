/* settle.c - what the votes on one request amount to (state.h). */
#include "broker/state.h"

const struct broker_vote *broker_vote_of(struct broker_votes votes, size_t worker)
{
    for (size_t i = 0; i < votes.n; i++)
        if (votes.v[i].worker == worker)
            return &votes.v[i];
    return NULL;
}

bool broker_votes_add(struct broker_votes *io, const struct broker_vote *vote,
                      struct mk_arena *arena)
{
    struct broker_vote *longer;

    if (io->n == BROKER_WORKERS_MAX || broker_vote_of(*io, vote->worker) != NULL)
        return false;
    longer = mk_arena_take(arena, (io->n + 1) * sizeof *longer);
    for (size_t i = 0; i < io->n; i++)
        longer[i] = io->v[i];
    longer[io->n++] = *vote;
    io->v = longer;
    return true;
}

static bool settle_alike(const struct broker_outcome *x, const struct broker_outcome *y)
{
    if (x->tag != y->tag)
        return false;
    if (x->tag == broker_outcome_Declined)
        return mk_str_eq(x->u.declined.rule, y->u.declined.rule);
    return x->tag == broker_outcome_Agreed && mk_peer_eq(&x->u.agreed.digest, &y->u.agreed.digest);
}

/* The first outcome to reach `needs` wins, so later votes never change it. */
static struct broker_outcome settle_outcome(struct broker_votes votes, size_t workers,
                                            unsigned needs)
{
    for (size_t i = 0; i < votes.n; i++) {
        unsigned alike = 0;

        for (size_t k = 0; k <= i; k++)
            alike += settle_alike(&votes.v[k].outcome, &votes.v[i].outcome);
        if (alike >= needs)
            return votes.v[i].outcome;
    }
    return (struct broker_outcome){votes.n >= workers ? broker_outcome_Split : broker_outcome_Late};
}

bool broker_spends(const struct broker_result *r)
{
    return r->outcome.tag == broker_outcome_Agreed || r->outcome.tag == broker_outcome_Split;
}

void broker_settle(struct broker_result *io, struct broker_votes votes, size_t workers,
                   unsigned needs, struct mk_arena *arena)
{
    uint8_t *agree = mk_arena_take(arena, workers), *dissent = mk_arena_take(arena, workers);

    io->outcome = settle_outcome(votes, workers, needs);
    io->agree = (struct broker_numbers){agree, 0};
    io->dissent = (struct broker_numbers){dissent, 0};
    if (io->outcome.tag == broker_outcome_Late || io->outcome.tag == broker_outcome_Declined)
        return;
    for (uint8_t worker = 0; worker < workers; worker++) {
        const struct broker_vote *vote = broker_vote_of(votes, worker);

        if (vote == NULL || vote->outcome.tag != broker_outcome_Agreed)
            continue;
        if (settle_alike(&vote->outcome, &io->outcome))
            agree[io->agree.n++] = worker;
        else
            dissent[io->dissent.n++] = worker;
    }
}
