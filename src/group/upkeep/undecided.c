/* undecided.c - see undecided.h. */
#include "group/upkeep/undecided.h"

#include "group/admin/code_in_force.h"
#include "group/core/restraints.h"

#include <inttypes.h>
#include <stdio.h>

const struct mk_state *mk_group_state(const struct mk_group *g)
{
    return g->st;
}

static unsigned undecided_count(const struct mk_group *g, const struct mk_run_place *place,
                                bool own)
{
    const struct mk_peers *peers = &mk_state_roster(g->st)->peers;
    unsigned n = 0;

    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_skip_ballot *b = mk_state_ballot(g->st, &peers->v[i]);

        n += (own && mk_peer_eq(&peers->v[i], mk_net_self(g->net))) ||
             (b != NULL && mk_run_place_eq(&b->place, place));
    }
    return n;
}

/* A member that is busy with a run answers no pings. */
static unsigned undecided_answering(const struct mk_group *g)
{
    unsigned n = 1;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        n += i != g->members.self && m->in_roster && m->up && !mk_link_is_silent(m->conv->link);
    }
    return n;
}

/* A ballot stays in the tally after its run has got a result. A liar can name any run, so the one
 * with the most ballots is taken. */
static const struct mk_run_place *undecided_of_others(const struct mk_group *g)
{
    const struct mk_peers *peers = &mk_state_roster(g->st)->peers;
    const struct mk_run_place *most = NULL;

    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_skip_ballot *b = mk_state_ballot(g->st, &peers->v[i]);

        if (b != NULL && b->place.index > g->results.agreed &&
            (most == NULL || undecided_count(g, &b->place, /* own= */ false) >
                                 undecided_count(g, most, /* own= */ false)))
            most = &b->place;
    }
    return most;
}

bool mk_group_undecided(const struct mk_group *g, struct mk_undecided *ret)
{
    const struct mk_doubt *d = mk_state_doubt(g->st, 0);
    const bool own = d != NULL && d->foreseen == 0;
    const struct mk_run_place *place = own ? &d->place : undecided_of_others(g);
    const size_t quorum = mk_group_quorum(g);

    if (place == NULL || mk_code_in_force_has_stopped(g))
        return false;
    *ret = (struct mk_undecided){*place, own, undecided_count(g, place, own)};
    ret->blocks = ret->unfinished + quorum > mk_state_roster(g->st)->peers.n ||
                  undecided_answering(g) < quorum + (own ? 0 : ret->unfinished);
    return true;
}

bool mk_undecided_why(const struct mk_group *g, char ret[MK_REASON_MAX], bool only_blocking)
{
    const size_t members = mk_state_roster(g->st)->peers.n;
    char rule[MK_RULE_NAME_MAX];
    struct mk_undecided u;

    if (!mk_group_undecided(g, &u) || (!u.blocks && (only_blocking || !u.own)))
        return false;
    mk_run_place_rule(&u.place, rule);
    if (u.blocks)
        (void)snprintf(ret, MK_REASON_MAX,
                       "rule %s in entry %" PRIu64
                       " has not finished on %u of %zu members, and %zu "
                       "must agree to skip it or on its result; %s",
                       rule, u.place.index, u.unfinished, members, mk_group_quorum(g),
                       undecided_answering(g) < members
                           ? "the silent ones are still running it, or are down and must be started"
                           : "if this lasts, see `coalition doctor`");
    else if (!mk_doubts_lags(g, ret))
        (void)snprintf(ret, MK_REASON_MAX,
                       "rule %s in entry %" PRIu64 " has not finished on this member; the others "
                       "will skip it too, or it tries again with larger limits",
                       rule, u.place.index);
    return true;
}
